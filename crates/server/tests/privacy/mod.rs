//! With default settings, neither another account nor the network can read or change a cluster's data.

use std::fs::{self, Permissions};
use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex};
use std::thread;

use crate::cluster::folders::everyone;
use crate::cluster::{Cluster, PROGRAM, Running, free_ports};
use crate::waiting::{Folder, wait_for};

/// A command of the user with this home folder, who names no secret.
fn as_user(cluster: &Cluster, home: &Path, words: &str) -> Command {
    let mut command = cluster.processes.command();
    command.env_remove("SHARDSCOPE_SECRET").env_remove("XDG_CONFIG_HOME").env("HOME", home);
    command.current_dir(home).args(words.split(' '));
    command
}

/// The path and everything in it.
fn tree(path: &Path) -> Vec<PathBuf> {
    let entries = path.read_dir().into_iter().flatten().flatten();
    entries.flat_map(|it| tree(&it.path())).chain([path.to_owned()]).collect()
}

fn open_to_others(path: &Path) -> Vec<PathBuf> {
    let is_open = |it: &PathBuf| it.metadata().is_ok_and(|it| it.permissions().mode() & 0o077 != 0);
    tree(path).into_iter().filter(is_open).collect()
}

#[test]
fn a_default_cluster_serves_only_its_user() {
    let (cluster, [own, other]) = (Cluster::create(PROGRAM, &[]), [Folder::new(), Folder::new()]);
    let run =
        |home: &Folder, words| as_user(&cluster, home.path(), words).output().expect("it runs");
    let _running =
        Running::start(as_user(&cluster, own.path(), "cluster data").stdout(Stdio::null()));
    wait_for("it serves", || {
        let put = run(&own, "put 300 7");
        put.status.success().then_some(()).ok_or(format!("{put:?}"))
    });

    for words in ["get 300", "scan", "put 300 666", "status", "backup stolen", "split 500"] {
        let output = run(&other, words);
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && output.stdout.is_empty(), "{words}");
        assert!(
            error.starts_with("error") && error.contains("different secret"),
            "{words}: {error}"
        );
    }
    assert_eq!(run(&own, "get 300").stdout, b"7\n");
    assert!(run(&own, "backup saved").status.success());
    for name in ["data", "saved", ".config/shardscope"] {
        assert!(own.path().join(name).exists());
        assert_eq!(open_to_others(&own.path().join(name)), [""; 0].map(PathBuf::from));
    }
}

#[test]
fn the_folders_of_an_earlier_version_become_private() {
    let mut cluster = Cluster::start();
    cluster.put(1, 1);
    cluster.processes.kill_all();
    let (data, shared) =
        (cluster.processes.folder().to_owned(), PathBuf::from(cluster.path("data/n1")));
    fs::write(shared.join("notes.txt"), "").expect("a writable folder");
    let secret = cluster.processes.addresses().secret.file().to_owned();
    for path in tree(&data).into_iter().chain([secret.clone()]) {
        fs::set_permissions(path, Permissions::from_mode(0o755)).expect("it is our file");
    }
    cluster.processes.start_all().expect("the processes start");
    cluster.wait_until_healthy();
    assert_eq!(open_to_others(&data), [shared.join("notes.txt")]);
    assert_eq!(secret.metadata().expect("it exists").permissions().mode() & 0o007, 0);
}

/// Forwards connections, and records each direction of each.
fn tap(listen: &str, target: String, streams: Arc<Mutex<Vec<Vec<u8>>>>) {
    let listener = TcpListener::bind(listen).expect("the port is free");
    let copy = move |mut from: TcpStream, mut to: TcpStream| {
        let streams = Arc::clone(&streams);
        thread::spawn(move || {
            let (mut seen, mut buffer) = (Vec::new(), [0; 4_096]);
            while let Ok(length @ 1..) = from.read(&mut buffer) {
                seen.extend(&buffer[..length]);
                drop(to.write_all(&buffer[..length]));
            }
            drop(to.shutdown(Shutdown::Both));
            streams.lock().expect("no panic").push(seen);
        })
    };
    thread::spawn(move || {
        for near in listener.incoming().flatten() {
            let Ok(far) = TcpStream::connect(&target) else { continue };
            let [near_too, far_too] = [&near, &far].map(|it| it.try_clone().expect("it is open"));
            copy(near, far);
            copy(far_too, near_too);
        }
    });
}

#[test]
fn a_capture_of_all_traffic_has_no_key_and_no_value() {
    const PAIR: [u64; 2] = [0x1234_5678_9abc_def1, 0x0fed_cba9_8765_4321];
    let (mut cluster, streams) = (Cluster::create(PROGRAM, &[]), Arc::<Mutex<Vec<_>>>::default());
    let addresses = cluster.processes.addresses().clone();
    for ((process, public), port) in addresses.all().zip(free_ports(everyone().len() as u16)) {
        let own = format!("127.0.0.1:{port}");
        cluster.processes.set_listen_address(process, own.parse().expect("an address"));
        tap(public.as_str(), own, Arc::clone(&streams));
    }
    cluster.processes.start_all().expect("the processes start");
    cluster.wait_until_healthy();

    cluster.put(PAIR[0], PAIR[1]);
    cluster.insist(&["move", "a", "3,4,5", "--wait"]);
    cluster.run(&["split", &PAIR[0].to_string(), "--wait"]);
    cluster.run(&["backup", &cluster.path("backup")]);
    assert_eq!(cluster.scan(), [PAIR.into()]);
    cluster.processes.kill_all();

    // The test, each tap and each open stream have a reference.
    wait_for("all streams have ended", || {
        let open = Arc::strong_count(&streams) - 1 - everyone().len();
        (open == 0).then_some(()).ok_or(format!("{open} are open"))
    });
    let captured = streams.lock().expect("no panic").concat();
    assert!(captured.len() > 10_000);
    for number in PAIR {
        let varint = postcard::to_stdvec(&number).expect("it can be encoded");
        let (little, big, text) = (number.to_le_bytes(), number.to_be_bytes(), number.to_string());
        for form in [&varint[..], &little, &big, text.as_bytes()] {
            assert!(!captured.windows(form.len()).any(|it| it == form), "{number} as {form:?}");
        }
    }
}

#[test]
fn metrics_stay_on_this_machine_unless_the_network_is_trusted() {
    let cluster = Cluster::create(PROGRAM, &[]);
    // The folder is wrong on purpose, so that the node stops before it listens.
    let node = ["node", "--id=2", "--data", &cluster.path("data/n1"), "--metrics=0.0.0.0:9464"];
    assert!(cluster.refusal(&node).contains("add --trust-network"));
    assert!(cluster.refusal(&[&node[..], &["--trust-network"]].concat()).contains("n1"));
}

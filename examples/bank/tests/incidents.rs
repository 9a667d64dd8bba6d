//! Real processes of the bank with real faults: their recordings show what happened, and how long the outage lasted.

use std::io::{BufRead as _, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use bank::Request;
use bank::network::{Answer, Connection, Question};
use openraft_recorder::Recording;
use shardscope_engine::view::{DiskFault, Fault};
use shardscope_incident::Incident;
use tempfile::TempDir;

/// How long a fault lasts.
const FAULT: Duration = Duration::from_millis(1_500);

/// Other tests can delay the clients by this much.
const BUSY_MACHINE: Duration = Duration::from_millis(250);

/// How long the clients go on after the cluster has recovered, so that the recordings show the recovery.
const AFTERMATH: Duration = Duration::from_secs(3);

/// Three nodes and their clients.
struct Stage {
    folder: TempDir,
    base: u16,
    nodes: Vec<Child>,
}

fn bank(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_bank"));
    command.args(arguments).stderr(Stdio::null());
    command
}

impl Stage {
    fn new(base: u16) -> Self {
        // In memory if possible, because a busy disk would add faults of its own.
        let folder = TempDir::new_in("/dev/shm").or_else(|_| TempDir::new());
        let folder = folder.expect("the system has a temporary folder");
        let mut stage = Self { folder, base, nodes: Vec::new() };
        stage.nodes = (1..=3).map(|id| stage.start(id)).collect();
        stage
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn start(&self, id: usize) -> Child {
        let folder = self.folder.path().display().to_string();
        let arguments = ["node", &id.to_string(), &folder, &self.base.to_string()];
        bank(&arguments).spawn().expect("the program starts")
    }

    fn signal(&self, id: usize, signal: &str) {
        let process = self.nodes[id - 1].id().to_string();
        let done = Command::new("kill").args([signal, &process]).status();
        assert!(done.expect("there is such a program").success());
    }

    /// Sends these nodes a signal that ends them, and restarts them after this time.
    fn restart(&mut self, ids: &[usize], signal: &str, after: Duration) {
        ids.iter().for_each(|id| self.signal(*id, signal));
        thread::sleep(after);
        for id in ids {
            self.nodes[id - 1].wait().expect("it has ended");
            self.nodes[id - 1] = self.start(*id);
        }
    }

    /// Waits until one node accepts a payment, and the others know a leader.
    #[tokio::main(flavor = "current_thread")]
    async fn wait_until_healthy(&self) {
        let (began, pay) = (Instant::now(), Question::Pay(Request { from: 0, to: 1, amount: 0 }));
        loop {
            let (mut leaders, mut followers) = (0, 0);
            for id in 1..=3 {
                match Connection::new(self.base + id).ask(&pay, FAULT).await {
                    Ok(Answer::Paid(_)) => leaders += 1,
                    Ok(Answer::NotLeader(Some(_))) => followers += 1,
                    _ => {}
                }
            }
            if (leaders, followers) == (1, 2) {
                return;
            }
            assert!(began.elapsed().as_secs() < 60, "{leaders} leaders and {followers} followers");
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    /// Writes to a file for the duration of a fault.
    fn write(&self, name: &str, text: &str, time: Duration) {
        let write = |text| std::fs::write(self.path(name), text).expect("the folder is writable");
        write(text);
        thread::sleep(time);
        write("");
    }
}

impl Drop for Stage {
    fn drop(&mut self) {
        for node in &mut self.nodes {
            // One of them may have ended before.
            let _ = node.kill();
            let _ = node.wait();
        }
        if thread::panicking() {
            self.folder.disable_cleanup(true);
            println!("The recordings are kept in {}", self.folder.path().display());
        }
    }
}

/// A name, the first port, what breaks, and the faults that the recordings have to name.
type Staged<'a> = (&'a str, u16, fn(&mut Stage), &'a [Fault]);

/// Runs clients while `break_it` injects a fault into the first leader, n1, or into other nodes. Returns the stage, the
/// recordings, and the longest outage that the clients saw.
fn stage(base: u16, break_it: fn(&mut Stage)) -> (Stage, Vec<Recording>, Duration) {
    let mut stage = Stage::new(base);
    let clients = bank(&["clients", &base.to_string(), "3", "90"]).stdout(Stdio::piped()).spawn();
    let mut clients = clients.expect("the program starts");
    let output = clients.stdout.take().expect("it is a pipe");
    let mut lines = BufReader::new(output).lines().map(|line| line.expect("it prints text"));
    lines.next().expect("somebody could pay");
    // A payment needs only two nodes, so the third may not have joined yet.
    stage.wait_until_healthy();
    thread::sleep(Duration::from_secs(1));
    break_it(&mut stage);
    stage.wait_until_healthy();
    thread::sleep(AFTERMATH);
    clients.kill().expect("the clients are running");
    let pause = |line: String| {
        line.strip_prefix("nobody could pay for ")?.strip_suffix(" ms")?.parse().ok()
    };
    let longest = lines.filter_map(pause).max().unwrap_or_default();
    clients.wait().expect("the clients end");
    // Stop all nodes before reading their files. If the leader's recording ended first, the analysis could see an outage.
    stage.nodes.iter_mut().for_each(|node| node.kill().expect("the node is running"));
    let read = |id: usize| std::fs::read(stage.path(&format!("{id}.flight"))).expect("it is there");
    let decode = |bytes: Vec<u8>| Recording::from_bytes(&bytes).expect("it is a recording");
    let recordings = [1, 2, 3].map(read).map(decode).into();
    (stage, recordings, Duration::from_millis(longest))
}

/// Checks that the recordings name exactly these faults, and an outage as long as the one that the clients saw.
fn check(name: &str, recordings: Vec<Recording>, felt: Duration, expected: &[Fault]) {
    let Incident { faults, outages, notes, .. } =
        Incident::new(recordings).expect("there are recordings");
    let found: Vec<&Fault> = faults.iter().map(|fault| &fault.fault).collect();
    // The disk can be slow at any time.
    let is_other = |fault: &Fault| !matches!(fault, Fault::Disk { .. });
    let others = found.iter().filter(|fault| is_other(fault)).count();
    let are_right = expected.iter().all(|fault| found.contains(&fault))
        && others == expected.iter().filter(|fault| is_other(fault)).count();
    let caused = faults.iter().filter_map(|fault| fault.outage_ns).max().unwrap_or_default();
    let recorded = Duration::from_nanos(caused);
    println!("{name}: clients waited for {felt:.3?}, the recordings say {recorded:.3?}");
    let is_right = recorded.abs_diff(felt) < BUSY_MACHINE + felt / 10;
    let is_complete = outages
        .iter()
        .filter(|outage| outage.leader_before.is_some())
        .all(|outage| outage.length_ns().is_some_and(|length| length <= caused));
    // While the leader is gone, clients ask the other nodes.
    let is_refused = notes.iter().any(|note| note.contains("writes of clients were refused"));
    assert!(is_refused || !name.starts_with("killed"), "{name}: {notes:#?}");
    assert!(
        are_right && is_right && is_complete,
        "{name}: clients waited for {felt:?}, but {faults:#?} {outages:#?} {notes:#?}"
    );
}

/// Changes a recording as if its node's clock had been set back before the second start.
fn set_clock_back(recording: &mut Recording, by: Duration) {
    for record in recording.records.iter_mut().filter(|record| record.start > 1) {
        record.time_ns -= by.as_nanos() as u64;
    }
    recording.records.sort_by_key(|record| record.time_ns);
}

#[test]
fn recordings_name_the_fault_and_its_outage() {
    let crash = |node| Fault::Crash { node };
    let stages: [Staged<'_>; 7] = [
        ("killed", 21_100, |stage| stage.restart(&[1], "-KILL", FAULT), &[crash(1)]),
        (
            "frozen",
            21_200,
            |stage| {
                stage.signal(1, "-STOP");
                thread::sleep(FAULT);
                stage.signal(1, "-CONT");
            },
            &[Fault::Pause { node: 1 }],
        ),
        (
            "cut off",
            21_300,
            |stage| stage.write("cut", "1", FAULT),
            &[Fault::Isolation { node: 1 }],
        ),
        (
            "slow log",
            21_400,
            |stage| stage.write("slow-1", "1200", Duration::from_millis(100)),
            &[Fault::Disk { node: 1, state: DiskFault::Stuck }],
        ),
        (
            "two of three down",
            21_500,
            |stage| stage.restart(&[1, 2], "-KILL", FAULT),
            &[crash(1), crash(2)],
        ),
        (
            "leader hears nobody",
            21_600,
            // Long enough that the followers would start an election if they got no heartbeats.
            |stage| stage.write("cut", "2 1\n3 1", 2 * FAULT),
            &[Fault::Links { links: vec![(2, 1), (3, 1)] }],
        ),
        (
            "rolling restart",
            21_700,
            |stage| {
                for id in 1..=3 {
                    stage.restart(&[id], "-TERM", FAULT / 3);
                    thread::sleep(Duration::from_secs(1));
                }
            },
            &[crash(1), crash(2), crash(3)],
        ),
    ];
    thread::scope(|scope| {
        let staged = stages.map(|(name, base, break_it, expected)| {
            (name, scope.spawn(move || stage(base, break_it)), expected)
        });
        for (name, result, expected) in staged {
            let (_stage, mut recordings, felt) = result.join().expect("it was staged");
            check(name, recordings.clone(), felt, expected);
            set_clock_back(&mut recordings[0], Duration::from_secs(5));
            check(&format!("{name}, clock set back"), recordings, felt, expected);
        }
    });
}

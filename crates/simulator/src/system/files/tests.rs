use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, IoSlice, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use shardscope_runtime::runtime::{Runtime, WakeOrder};
use tempfile::TempDir;

use crate::system::{Host, PowerLoss};

const STRICT: PowerLoss = PowerLoss { strict_directories: true, torn_writes: false };
const TORN: PowerLoss = PowerLoss { strict_directories: false, torn_writes: true };

fn host(power_loss: Option<PowerLoss>) -> Arc<Host> {
    Host::new(power_loss, Runtime::new(1, WakeOrder::Fifo).rng("power loss", &[]))
}

/// A node with a folder.
fn node(loses_power: bool) -> (Arc<Host>, TempDir) {
    node_with(loses_power.then(PowerLoss::default))
}

fn node_with(power_loss: Option<PowerLoss>) -> (Arc<Host>, TempDir) {
    let host = host(power_loss);
    let folder = host.files.make_disk(|| TempDir::new().expect("there is a temporary folder"));
    assert!(host.files.exist());
    (host, folder)
}

fn crash(host: &Host) {
    host.files.crash();
    host.files.restore();
}

/// The hint for a call that has read these files.
fn hint_after_reading(host: &Host, folder: &TempDir, names: &[&str]) -> String {
    host.files.begin_call("read");
    host.files.set_reader(Some("read"));
    for name in names {
        host.files.with_hints(&folder.path().join(name), |hints, name| hints.read(name, 1));
    }
    host.files.hint_for_result("read", "it")
}

#[test]
fn a_power_loss_leaves_what_was_flushed() -> io::Result<()> {
    let (host, folder) = node(true);
    let path = |name: &str| folder.path().join(name);
    let create = |name: &str, text: &str| {
        let mut file = File::create(path(name))?;
        file.write_all(text.as_bytes())?;
        io::Result::Ok(file)
    };
    let mut renamed = create("old name", "flushed")?;
    renamed.sync_all()?;
    fs::rename(path("old name"), path("new name"))?;
    renamed.write_all(b", and more")?;
    let cut = create("cut", "flushed")?;
    cut.sync_data()?;
    cut.set_len(2)?;
    create("never flushed", "text")?;
    let mut options = File::options();
    options.write(true).create(true).custom_flags(libc::O_DSYNC);
    options.open(path("synchronous"))?.write_all(b"flushed")?;

    crash(&host);

    for name in ["new name", "cut", "synchronous"] {
        assert_eq!(fs::read_to_string(path(name))?, "flushed", "{name}");
    }
    assert_eq!(fs::read_to_string(path("never flushed"))?, "");
    assert!(!path("old name").exists());
    // A second crash during the restart must not hide the first one.
    crash(&host);
    let hint = hint_after_reading(&host, &folder, &["cut", "new name", "synchronous"]);
    assert!(hint.ends_with("changes to `cut`, `new name`, which it has read"), "{hint}");
    Ok(())
}

#[cfg(all(target_os = "linux", target_pointer_width = "64"))]
#[test]
fn a_flush_of_the_file_system_covers_all_files_of_the_node() -> io::Result<()> {
    let (host, folder) = node(true);
    let [before, after] = ["before", "after"].map(|name| folder.path().join(name));
    fs::write(&before, "flushed")?;
    let any = File::open(folder.path())?;
    // SAFETY: the call takes no pointer.
    assert_eq!(unsafe { libc::syncfs(any.as_raw_fd()) }, 0);
    fs::write(&after, "lost")?;
    crash(&host);
    assert_eq!([fs::read_to_string(before)?, fs::read_to_string(after)?], ["flushed", ""]);
    Ok(())
}

#[cfg(all(target_os = "linux", target_pointer_width = "64"))]
#[test]
fn flushes_and_changes_count_however_the_file_is_reached() -> io::Result<()> {
    let (host, folder) = node(true);
    let path = |name: &str| folder.path().join(name);
    let [unlinked, linked, truncated] =
        ["first name", "linked", "truncated"].map(|name| File::create(path(name)));
    fs::hard_link(path("first name"), path("second name"))?;
    fs::remove_file(path("first name"))?;
    for mut file in [unlinked?, linked?, truncated?] {
        file.write_all(b"flushed")?;
        file.sync_all()?;
    }
    std::os::unix::fs::symlink(path("linked"), path("link"))?;
    fs::write(path("link"), "new")?;
    fs::remove_file(path("link"))?;
    let truncated = std::ffi::CString::new(path("truncated").as_os_str().as_encoded_bytes())?;
    let (synchronous, parts) = (File::create(path("synchronous"))?, [IoSlice::new(b"flushed")]);
    // SAFETY: the path is a C string, and an `IoSlice` has the layout of an `iovec`.
    unsafe {
        assert_eq!(libc::truncate(truncated.as_ptr(), 2), 0);
        let file = synchronous.as_raw_fd();
        assert_eq!(libc::pwritev2(file, parts.as_ptr().cast(), 1, -1, libc::RWF_DSYNC), 7);
    }

    crash(&host);

    for name in ["second name", "linked", "truncated", "synchronous"] {
        assert_eq!(fs::read_to_string(path(name))?, "flushed", "{name}");
    }
    Ok(())
}

#[test]
fn a_write_that_was_cut_off_is_remembered_after_other_errors() -> io::Result<()> {
    let (host, folder) = node(false);
    host.files.set_room(Some(3));
    for name in ["log", "other"] {
        assert!(fs::write(folder.path().join(name), "record").is_err());
    }
    let hint = || hint_after_reading(&host, &folder, &["log"]);
    assert_eq!(hint(), ". A full disk had cut off a write to `log`, which it has read");
    fs::remove_file(folder.path().join("log"))?;
    assert_eq!(hint(), "");
    Ok(())
}

/// Given random changes of a file, when the power fails, then the file equals a copy that was made at its last flush.
#[test]
fn a_power_loss_takes_back_any_change() -> io::Result<()> {
    let mut rng = Runtime::new(1, WakeOrder::Fifo).rng("changes", &[]);
    let (host, folder) = node(true);
    let [path, other] = ["file", "other"].map(|name| folder.path().join(name));
    for round in 0..300 {
        let open = || File::options().write(true).create(true).truncate(false).open(&path);
        let (mut file, mut flushed) = (open()?, fs::read(&path)?);
        for _ in 0..rng.below(12) {
            let bytes = vec![1 + rng.below(255) as u8; rng.index(6_000)];
            fs::write(&other, &bytes)?;
            match rng.below(9) {
                0 => file.write_all(&bytes)?,
                1 => file.write_all_at(&bytes, rng.below(40_000))?,
                2 => drop(file.write_vectored(&[IoSlice::new(&bytes), IoSlice::new(b"end")])?),
                3 => file.set_len(rng.below(40_000))?,
                4 => fs::write(&path, &bytes)?,
                5 => File::options().append(true).open(&path)?.write_all(&bytes)?,
                6 => drop(fs::copy(&other, &path)?),
                7 => drop(io::copy(&mut File::open(&other)?, &mut file)?),
                _ => (file.sync_data()?, flushed = fs::read(&path)?).0,
            }
        }
        crash(&host);
        assert!(fs::read(&path)? == flushed, "round {round}");
    }
    Ok(())
}

#[cfg(target_os = "linux")]
#[test]
fn a_copy_is_cut_off_on_a_full_disk() -> io::Result<()> {
    let (host, folder) = node(false);
    let [from, to] = ["from", "to"].map(|name| folder.path().join(name));
    fs::write(&from, "snapshot")?;
    host.files.set_room(Some(4));
    assert_eq!(fs::copy(&from, &to).map_err(|error| error.kind()), Err(io::ErrorKind::StorageFull));
    assert_eq!(fs::read_to_string(&to)?, "snap");
    Ok(())
}

#[cfg(target_os = "linux")]
#[test]
fn the_cost_of_power_losses_follows_the_bytes_written() -> io::Result<()> {
    let bytes_read = || {
        let counts = fs::read_to_string("/proc/thread-self/io").expect("Linux counts them");
        counts.split_whitespace().nth(1).and_then(|count| count.parse::<u64>().ok()).expect("rchar")
    };
    let (host, folder) = node(true);
    let mut journal = File::create(folder.path().join("journal"))?;
    journal.set_len(64 << 20)?;
    let before = bytes_read();
    for _ in 0..100 {
        journal.write_all(&[7; 100])?;
        journal.sync_all()?;
    }
    crash(&host);
    let read = bytes_read() - before;
    assert!((1..1 << 20).contains(&read), "{read} bytes");
    assert_eq!(fs::metadata(folder.path().join("journal"))?.len(), 64 << 20);
    Ok(())
}

#[test]
fn a_power_loss_leaves_what_was_flushed_in_memory() -> io::Result<()> {
    let (host, folder) = node(true);
    let path = folder.path().join("mapped");
    let file = File::options().read(true).write(true).create_new(true).open(&path)?;
    file.set_len(4)?;
    let protection = libc::PROT_READ | libc::PROT_WRITE;
    // SAFETY: the mapping has the size of the file, and stays until the test ends.
    let bytes = unsafe {
        let start = std::ptr::null_mut();
        let start = libc::mmap(start, 4, protection, libc::MAP_SHARED, file.as_raw_fd(), 0);
        assert_ne!(start, libc::MAP_FAILED);
        std::slice::from_raw_parts_mut(start.cast::<u8>(), 4)
    };
    bytes.copy_from_slice(b"1234");
    // SAFETY: it is this mapping.
    assert_eq!(unsafe { libc::msync(bytes.as_mut_ptr().cast(), 4, libc::MS_SYNC) }, 0);
    bytes.copy_from_slice(b"5678");

    crash(&host);

    assert_eq!(fs::read_to_string(path)?, "1234");
    Ok(())
}

#[test]
fn a_full_disk_cuts_off_the_last_write_and_refuses_others() -> io::Result<()> {
    let (host, folder) = node(false);
    let path = folder.path().join("file");
    let mut file = File::create(&path)?;
    host.files.set_room(Some(10));
    file.write_all(b"12345")?;
    assert!(!host.files.has_failed());
    assert_eq!(file.write_vectored(&[IoSlice::new(b"678"), IoSlice::new(b"9012")])?, 5);
    let errors =
        [file.write(b"!"), file.write_at(b"!", 10), file.write_vectored(&[IoSlice::new(b"!")])];
    for error in errors {
        assert_eq!(error.map_err(|error| error.kind()), Err(io::ErrorKind::StorageFull));
    }
    assert!(host.files.has_failed());
    host.files.set_room(None);
    file.write_all(b"!")?;
    assert_eq!(fs::read_to_string(&path)?, "1234567890!");
    Ok(())
}

#[test]
fn what_a_destructor_writes_after_a_crash_is_taken_back() -> io::Result<()> {
    let (host, folder) = node(false);
    let path = folder.path().join("file");
    fs::write(&path, "not flushed")?;
    std::os::unix::fs::symlink("file", folder.path().join("link"))?;
    host.files.crash();
    fs::write(&path, "written by a destructor")?;
    fs::write(folder.path().join("new"), "")?;
    host.files.restore();
    assert_eq!(fs::read_to_string(path)?, "not flushed");
    assert_eq!(fs::read_link(folder.path().join("link"))?.to_str(), Some("file"));
    assert!(!folder.path().join("new").exists());
    Ok(())
}

#[test]
fn a_crash_leaves_the_folders_of_other_nodes_alone() -> io::Result<()> {
    let base = TempDir::new()?;
    let folder = |node: &str| base.path().join("cluster").join(node);
    let hosts = ["1", "2"].map(|node| (host(Some(PowerLoss::default())), node));
    for (host, node) in &hosts {
        host.files.make_disk(|| fs::create_dir_all(folder(node)))?;
        fs::write(folder(node).join("file"), "not flushed")?;
    }
    crash(&hosts[0].0);
    assert_eq!(fs::read_to_string(folder("1").join("file"))?, "");
    assert_eq!(fs::read_to_string(folder("2").join("file"))?, "not flushed");
    Ok(())
}

#[cfg(target_os = "linux")]
#[test]
fn msync_flushes_only_its_range() -> io::Result<()> {
    const PAGE: usize = 4_096;
    let (host, folder) = node(true);
    let path = folder.path().join("mapped");
    let file = File::options().read(true).write(true).create_new(true).open(&path)?;
    file.set_len(4 * PAGE as u64)?;
    let (start, access) = (std::ptr::null_mut(), libc::PROT_READ | libc::PROT_WRITE);
    // SAFETY: the mapping has the last three pages of the file, and stays until the test ends.
    unsafe {
        let start =
            libc::mmap(start, 3 * PAGE, access, libc::MAP_SHARED, file.as_raw_fd(), PAGE as _);
        assert_ne!(start, libc::MAP_FAILED);
        start.write_bytes(7, 3 * PAGE);
        assert_eq!(libc::msync(start.byte_add(PAGE), 1, libc::MS_SYNC), 0);
    }
    crash(&host);
    assert!(fs::read(path)? == [[0; PAGE], [0; PAGE], [7; PAGE], [0; PAGE]].concat());
    Ok(())
}

/// Given random writes, of which some are synchronous, when the power fails: then the file has what its last flush or
/// synchronous write left in each page, and at least the length that these need.
#[cfg(target_os = "linux")]
#[test]
fn a_synchronous_write_flushes_only_its_pages() -> io::Result<()> {
    const PAGE: usize = 4_096;
    let mut rng = Runtime::new(1, WakeOrder::Fifo).rng("changes", &[]);
    let (host, folder) = node(true);
    let path = folder.path().join("file");
    for round in 0..300 {
        let open = |flags| {
            File::options().write(true).create(true).truncate(false).custom_flags(flags).open(&path)
        };
        let (plain, synchronous) = (open(0)?, open(libc::O_DSYNC)?);
        let (mut durable, mut shrunk_to) = (fs::read(&path)?, usize::MAX);
        for _ in 0..rng.below(10) {
            let (bytes, at) =
                (vec![1 + rng.below(255) as u8; 1 + rng.index(5_000)], rng.index(30_000));
            match rng.below(8) {
                0 => (plain.set_len(at as u64)?, shrunk_to = shrunk_to.min(at)).0,
                1 => (plain.sync_data()?, (durable, shrunk_to) = (fs::read(&path)?, usize::MAX)).0,
                2..5 => plain.write_all_at(&bytes, at as u64)?,
                _ => {
                    synchronous.write_all_at(&bytes, at as u64)?;
                    let now = fs::read(&path)?;
                    let pages =
                        at / PAGE * PAGE..(at + bytes.len()).next_multiple_of(PAGE).min(now.len());
                    durable.truncate(std::mem::replace(&mut shrunk_to, usize::MAX));
                    durable.resize(durable.len().max(pages.end), 0);
                    durable[pages.clone()].copy_from_slice(&now[pages]);
                }
            }
        }
        crash(&host);
        let left = fs::read(&path)?;
        let is_zeros = |rest: &[u8]| rest.iter().all(|byte| *byte == 0);
        assert!(left.strip_prefix(&durable[..]).is_some_and(is_zeros), "round {round}");
    }
    Ok(())
}

/// Each file below this folder, with its text.
fn files_in(folder: &Path) -> Vec<String> {
    let files = super::identity::list(&[folder.to_owned()]).into_iter();
    let text = |(path, _): (PathBuf, _)| {
        let name = path.strip_prefix(folder).ok()?.display();
        Some(format!("{name}={}", fs::read_to_string(&path).ok()?))
    };
    files.filter_map(text).collect()
}

fn write_flushed(path: impl AsRef<Path>, text: &str) -> io::Result<()> {
    fs::write(&path, text)?;
    File::open(path)?.sync_all()
}

/// Gives the path of a name in the node's folder.
type Paths<'a> = &'a dyn Fn(&str) -> PathBuf;

/// All that power losses leave after `change`, in a folder that has the durable files `a/old` and `b/other`.
fn outcomes(change: impl Fn(Paths<'_>) -> io::Result<()>) -> io::Result<Vec<String>> {
    let (host, folder) = node_with(Some(STRICT));
    let (path, mut found) = (|name: &str| folder.path().join(name), BTreeSet::new());
    for _ in 0..30 {
        fs::read_dir(folder.path())?.try_for_each(|entry| fs::remove_dir_all(entry?.path()))?;
        ["a", "b"].iter().try_for_each(|name| fs::create_dir(path(name)))?;
        fs::write(path("a/old"), "1")?;
        fs::write(path("b/other"), "2")?;
        host.files.with_flushed(|flushed| flushed.reset(&[folder.path().to_owned()]));
        change(&path)?;
        crash(&host);
        found.insert(files_in(folder.path()).join(" "));
    }
    Ok(found.into_iter().collect())
}

#[cfg(target_os = "linux")]
#[test]
fn a_name_is_durable_only_once_its_directory_is_flushed() -> io::Result<()> {
    type Change<'a> = &'a dyn Fn(Paths<'_>) -> io::Result<()>;
    const BEFORE: &str = "a/old=1 b/other=2";
    let create = |path: Paths<'_>| write_flushed(path("a/new"), "3");
    let replace =
        |path: Paths<'_>| create(path).and_then(|()| fs::rename(path("a/new"), path("a/old")));
    let remove = |path: Paths<'_>| fs::remove_file(path("a/old"));
    let move_out = |path: Paths<'_>| fs::rename(path("a/old"), path("b/moved"));
    let remove_unseen = |path: Paths<'_>| crate::system::bypass(|| remove(path));
    let changes: [(Change<'_>, &str); 5] = [
        (&create, "a/new=3 a/old=1 b/other=2"),
        (&replace, "a/old=3 b/other=2"),
        (&remove, "b/other=2"),
        (&remove_unseen, "b/other=2"),
        (&move_out, "b/moved=1 b/other=2"),
    ];
    for (change, after) in changes {
        let then_flush =
            |name| outcomes(|path| change(path).and_then(|()| File::open(path(name))?.sync_all()));
        assert_eq!(then_flush("a")?, [after]);
        assert_eq!(BTreeSet::from_iter(then_flush(".")?), [BEFORE, after].map(String::from).into());
    }
    let in_new_directory = outcomes(|path| {
        fs::create_dir(path("c"))?;
        write_flushed(path("c/new"), "3")?;
        File::open(path("c"))?.sync_all()
    });
    assert_eq!(in_new_directory?, [BEFORE, "a/old=1 b/other=2 c/new=3"]);
    Ok(())
}

#[test]
fn a_rename_that_changes_nothing_loses_nothing() -> io::Result<()> {
    let (host, folder) = node(true);
    let path = folder.path().join("file");
    write_flushed(&path, "flushed")?;
    fs::rename(&path, &path)?;
    assert!(fs::rename(folder.path().join("missing"), &path).is_err());
    crash(&host);
    assert_eq!(fs::read_to_string(path)?, "flushed");
    Ok(())
}

/// The first byte of each sector in all that power losses leave, after these writes to a file of two flushed sectors.
fn torn(writes: &[(u64, &str)]) -> io::Result<Vec<String>> {
    let (host, folder) = node_with(Some(TORN));
    let (path, mut found) = (folder.path().join("file"), BTreeSet::new());
    for _ in 0..200 {
        write_flushed(&path, &"-".repeat(1_024))?;
        let file = File::options().write(true).open(&path)?;
        for (sector, letters) in writes {
            let bytes: Vec<u8> = letters.bytes().flat_map(|letter| [letter; 512]).collect();
            file.write_all_at(&bytes, sector * 512)?;
        }
        crash(&host);
        let left = fs::read(&path)?;
        assert!(left.chunks(512).all(|sector| *sector == [sector[0]; 512]), "a sector is torn");
        found.insert(left.chunks(512).map(|sector| char::from(sector[0].max(b' '))).collect());
    }
    Ok(found.into_iter().collect())
}

#[cfg(target_os = "linux")]
#[test]
fn a_power_loss_can_tear_and_reorder_unflushed_writes() -> io::Result<()> {
    assert_eq!(torn(&[])?, ["--"]);
    assert_eq!(torn(&[(0, "ab")])?, ["--", "-b", "a-", "ab"]);
    assert_eq!(torn(&[(0, "a"), (0, "b")])?, ["--", "a-", "b-"]);
    assert_eq!(torn(&[(2, "ab")])?, ["--", "--  ", "--a", "--ab"]);
    assert_eq!(torn(&[(2, "a"), (3, "b")])?, ["--", "-- ", "--  ", "-- b", "--a", "--a ", "--ab"]);
    Ok(())
}

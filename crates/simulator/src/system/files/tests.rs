use std::fs::{self, File};
use std::io::{self, IoSlice, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::sync::Arc;

use shardscope_runtime::runtime::{Runtime, WakeOrder};
use tempfile::TempDir;

use crate::system::Host;

/// A node with a folder.
fn node(loses_power: bool) -> (Arc<Host>, TempDir) {
    let host = Host::new(loses_power);
    let folder = host.files.make_disk(|| TempDir::new().expect("there is a temporary folder"));
    assert!(host.files.exist());
    (host, folder)
}

fn crash(host: &Host) {
    host.files.crash();
    host.files.restore();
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
    let remarks = host.files.remarks();
    assert!(remarks.ends_with("changes to `cut`, `never flushed`, `new name`"), "{remarks}");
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
    assert!(host.files.remarks().ends_with("cut off a write to `log`"), "{}", host.files.remarks());
    fs::remove_file(folder.path().join("log"))?;
    assert!(!host.files.remarks().contains("cut off"), "{}", host.files.remarks());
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
    let hosts = ["1", "2"].map(|node| (Host::new(true), node));
    for (host, node) in &hosts {
        host.files.make_disk(|| fs::create_dir_all(folder(node)))?;
        fs::write(folder(node).join("file"), "not flushed")?;
    }
    crash(&hosts[0].0);
    assert_eq!(fs::read_to_string(folder("1").join("file"))?, "");
    assert_eq!(fs::read_to_string(folder("2").join("file"))?, "not flushed");
    Ok(())
}

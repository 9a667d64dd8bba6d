//! Finds out whether a folder is on a disk. Benchmarks refuse folders in memory, because an fsync costs nothing there.

use std::path::Path;

/// The file systems that keep their files in memory.
const IN_MEMORY: [&str; 2] = ["tmpfs", "ramfs"];

/// Checks that `folder` is on a disk. `mounts` is the content of `/proc/mounts`; it is empty on systems other than
/// Linux.
///
/// # Errors
/// If the folder is in memory.
pub fn check(folder: &Path, mounts: &str) -> Result<(), String> {
    let mounts = mounts.lines().filter_map(|line| {
        let mut words = line.split(' ').skip(1);
        Some((words.next()?, words.next()?))
    });
    // If several are mounted at the same place, the last one is visible.
    let mounted = mounts.filter(|(at, _)| folder.starts_with(at)).max_by_key(|(at, _)| at.len());
    match mounted {
        Some((_, kind)) if IN_MEMORY.contains(&kind) => Err(format!(
            "{} is in memory ({kind}), where an fsync costs nothing: set TMPDIR to a folder on a disk",
            folder.display()
        )),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_in_memory_is_refused() {
        let mounts =
            "/dev/sda1 / ext4 rw 0 0\ntmpfs /tmp tmpfs rw 0 0\n/dev/sdb1 /tmp/disk ext4 rw 0 0\n";
        let check = |folder: &str| check(Path::new(folder), mounts);
        let refused = check("/tmp/a").expect_err("it is in memory");
        assert!(refused.starts_with("/tmp/a is in memory (tmpfs)"), "{refused}");
        assert_eq!(
            [check("/tmp/disk/a"), check("/tmpfiles"), check("/home")],
            [Ok(()), Ok(()), Ok(())]
        );
    }
}

//! Lists files, and identifies them across renames.

use std::fs::{self, FileType, Metadata};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// Identifies a file or a directory, even after a rename. A new file may reuse the inode number of a deleted one.
pub(super) type FileId = (u64, u64, Option<SystemTime>);

pub(super) fn id_of(found: &Metadata) -> FileId {
    let (device, inode, _) = numbers(found);
    (device, inode, found.created().ok())
}

/// The id and the length of a file. `None` if the path does not lead to a regular file.
pub(super) fn identify_file(path: &Path) -> Option<(FileId, u64)> {
    let found = fs::metadata(path).ok().filter(Metadata::is_file)?;
    Some((id_of(&found), found.len()))
}

/// Whether removing this name deletes a file.
pub(super) fn is_last_name(path: &Path) -> bool {
    fs::symlink_metadata(path).is_ok_and(|found| found.is_file() && numbers(&found).2 == 1)
}

/// The device of a file, its inode, and its link count.
#[cfg(unix)]
fn numbers(file: &Metadata) -> (u64, u64, u64) {
    use std::os::unix::fs::MetadataExt;
    (file.dev(), file.ino(), file.nlink())
}

#[cfg(not(unix))]
fn numbers(_: &Metadata) -> (u64, u64, u64) {
    (0, 0, 0)
}

/// Everything in these folders, in the order of the paths.
pub(super) fn list(folders: &[PathBuf]) -> Vec<(PathBuf, FileType)> {
    let (mut found, mut unread) = (Vec::new(), folders.to_vec());
    while let Some(folder) = unread.pop() {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            let Ok(kind) = entry.file_type() else { continue };
            unread.extend(kind.is_dir().then(|| entry.path()));
            found.push((entry.path(), kind));
        }
    }
    found.sort_by(|(one, _), (other, _)| one.cmp(other));
    found
}

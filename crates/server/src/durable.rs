//! Makes the names of new files and folders durable. An fsync of a file does not cover its name.

use std::fs::File;
use std::io::{self, ErrorKind};
use std::path::Path;

#[cfg(test)]
thread_local! {
    /// The folders that this thread has flushed. A test cannot see that in the file system.
    pub(crate) static SYNCED: std::cell::RefCell<Vec<std::path::PathBuf>> = const { std::cell::RefCell::new(Vec::new()) };
}

/// Makes the name of a new file durable.
pub(crate) fn sync_name(path: &Path) -> io::Result<()> {
    sync(&path.with_file_name("."))
}

/// Makes the whole path to `folder` durable. Any part of it can be new, even if this process has not created it.
pub(crate) fn sync_ancestors(folder: &Path) -> io::Result<()> {
    // An empty path means the working directory, but cannot be resolved.
    for ancestor in folder.join(".").canonicalize()?.ancestors().skip(1) {
        sync(ancestor).or_else(|error| match error.kind() {
            // An ancestor can be on a file system without fsync, such as a read-only root.
            ErrorKind::InvalidInput | ErrorKind::ReadOnlyFilesystem | ErrorKind::Unsupported => {
                Ok(())
            }
            _ => Err(error),
        })?;
    }
    Ok(())
}

fn sync(folder: &Path) -> io::Result<()> {
    // Not every system can open a folder.
    let Ok(file) = File::open(folder) else { return Ok(()) };
    #[cfg(test)]
    SYNCED.with_borrow_mut(|synced| synced.push(folder.to_owned()));
    file.sync_all()
}

//! Makes a finished file durable, and gives it its name.
//!
//! Backups often go to network shares and FUSE mounts, which lack some of the calls that a local disk has. No error here
//! deletes a file that is complete and flushed.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::Path;

use tempfile::{NamedTempFile, PersistError};

use super::file::FileError;
use crate::durable::sync_name;

/// The calls that differ between file systems.
pub(super) struct Mount {
    /// On macOS, it also empties the disk's cache.
    flush_fully: fn(&File) -> io::Result<()>,
    flush: fn(&File) -> io::Result<()>,
    /// Fails if the name is taken. It needs `RENAME_NOREPLACE` or hard links.
    name_if_free: fn(NamedTempFile, &Path) -> Result<File, PersistError>,
    rename: fn(&Path, &Path) -> io::Result<()>,
    flush_name: fn(&Path) -> io::Result<()>,
}

/// Whether a published file survives a power loss.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Durability {
    Flushed,
    /// Its file system cannot flush it or its name.
    Unknown,
}

impl Mount {
    pub(super) const REAL: Self = Self {
        flush_fully: File::sync_all,
        #[cfg(unix)]
        flush: |file| Ok(rustix::fs::fsync(file)?),
        #[cfg(not(unix))]
        flush: File::sync_data,
        name_if_free: |file, path| file.persist_noclobber(path),
        rename: |from, to| fs::rename(from, to),
        flush_name: sync_name,
    };

    pub(super) fn publish(
        &self,
        file: NamedTempFile,
        path: &Path,
    ) -> Result<Durability, FileError> {
        let flush = |call: fn(&File) -> io::Result<()>| {
            is_supported(call(file.as_file())).map_err(|e| FileError::Write(path.to_owned(), e))
        };
        let is_flushed = flush(self.flush_fully)? || flush(self.flush)?;
        self.name(file, path)?;
        match is_supported((self.flush_name)(path)) {
            Ok(true) if is_flushed => Ok(Durability::Flushed),
            Ok(_) => Ok(Durability::Unknown),
            Err(error) => Err(FileError::NameNotFlushed(path.to_owned(), error)),
        }
    }

    fn name(&self, file: NamedTempFile, path: &Path) -> Result<(), FileError> {
        let Err(PersistError { file, .. }) = (self.name_if_free)(file, path) else { return Ok(()) };
        // An empty file reserves the name, so that the rename replaces nothing else.
        let renamed = File::create_new(path).map(drop).and_then(|()| {
            (self.rename)(file.path(), path).inspect_err(|_| drop(fs::remove_file(path)))
        });
        let mut temporary = file.into_temp_path();
        temporary.disable_cleanup(true);
        renamed.map_err(|error| FileError::Unnamed(temporary.to_path_buf(), path.to_owned(), error))
    }
}

/// False if the file system lacks the call that has returned this.
fn is_supported(result: io::Result<()>) -> io::Result<bool> {
    let Err(error) = result else { return Ok(true) };
    // On macOS, Rust has no `ErrorKind` for these.
    #[cfg(unix)]
    if let Some(rustix::io::Errno::NOTSUP | rustix::io::Errno::NOTTY) =
        rustix::io::Errno::from_io_error(&error)
    {
        return Ok(false);
    }
    match error.kind() {
        ErrorKind::InvalidInput | ErrorKind::Unsupported => Ok(false),
        _ => Err(error),
    }
}

#[cfg(all(test, unix))]
mod tests {
    use std::io::Write as _;

    use rustix::io::Errno;

    use super::*;

    const CONTENT: &str = "all keys";
    const WITHOUT_LINKS: Mount = Mount {
        name_if_free: |file, _| Err(PersistError { error: Errno::PERM.into(), file }),
        ..Mount::REAL
    };

    /// Publishes a file as `backup`, which may exist. Returns the result, and the name and the content of each file.
    fn publish(
        mount: &Mount,
        old: Option<&str>,
    ) -> (Result<Durability, String>, Vec<(String, String)>) {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = folder.path().join("backup");
        old.inspect(|old| fs::write(&path, old).expect("it is writable"));
        let mut file = NamedTempFile::new_in(&folder).expect("it is writable");
        file.write_all(CONTENT.as_bytes()).expect("it is writable");
        let result = mount.publish(file, &path).map_err(|error| error.to_string());
        let files = fs::read_dir(&folder).expect("it exists").flatten().map(|file| {
            let content = fs::read_to_string(file.path()).expect("it is text");
            (file.file_name().display().to_string(), content)
        });
        (result, files.collect())
    }

    fn only(content: &str) -> Vec<(String, String)> {
        vec![("backup".to_owned(), content.to_owned())]
    }

    #[test]
    fn a_backup_is_saved_on_a_mount_that_lacks_a_call() {
        let without_full_flush =
            Mount { flush_fully: |_| Err(Errno::NOTSUP.into()), ..Mount::REAL };
        for (mount, durability) in [
            (WITHOUT_LINKS, Durability::Flushed),
            (
                Mount { flush: |_| Err(Errno::NOSYS.into()), ..without_full_flush },
                Durability::Unknown,
            ),
            (without_full_flush, Durability::Flushed),
            (
                Mount { flush_name: |_| Err(Errno::INVAL.into()), ..Mount::REAL },
                Durability::Unknown,
            ),
        ] {
            assert_eq!(publish(&mount, None), (Ok(durability), only(CONTENT)));
        }
    }

    #[test]
    fn no_file_is_replaced_with_or_without_links() {
        for mount in [Mount::REAL, WITHOUT_LINKS] {
            let (result, files) = publish(&mount, Some("older"));
            assert!(result.is_err_and(|text| text.contains("is complete, but cannot be renamed")));
            assert!(files.len() == 2 && files.contains(&only("older")[0]), "{files:?}");
        }
    }

    #[test]
    fn an_error_names_the_complete_file_that_it_leaves() {
        for mount in [
            Mount { rename: |_, _| Err(Errno::NOSYS.into()), ..WITHOUT_LINKS },
            Mount { flush_name: |_| Err(Errno::IO.into()), ..Mount::REAL },
        ] {
            let (result, files) = publish(&mount, None);
            let ([(name, content)], Err(text)) = (&files[..], &result) else {
                panic!("{result:?} {files:?}")
            };
            assert!(content == CONTENT && text.contains(&format!("{name} is complete")), "{text}");
        }
    }

    #[test]
    fn a_file_that_the_disk_has_failed_to_store_is_no_backup() {
        let failing = Mount { flush_fully: |_| Err(Errno::IO.into()), ..Mount::REAL };
        let (result, files) = publish(&failing, None);
        assert!(result.is_err_and(|text| text.contains("cannot write")) && files.is_empty());
    }
}

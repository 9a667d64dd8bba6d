//! Opens the folder of a stopped process without changing it.

use std::fs::File;
use std::io::{self, ErrorKind};
use std::ops::Bound::Unbounded;
use std::path::{Path, PathBuf};

use redb::backends::FileBackend;
use redb::{BackendError, Database, StorageBackend};
use shardscope_core::id::NodeId;
use shardscope_core::traffic::Endpoint;
use thiserror::Error;

use super::overlay::Overlay;
use super::{
    CACHE_BYTES, FILE_NAME, OpenFile, Store, StoreError, describe, is_corrupt, read_metadata,
    reading,
};

/// Why the folder of a stopped process cannot be read. Convert a [`StoreError`] to this one before you show it: its own
/// advice is meant for a process that starts.
#[derive(Debug, Error)]
pub(crate) enum ReadError {
    #[error(
        "{0} has no data of a node or of placement: leave it out, or name a folder such as data/n1"
    )]
    NoData(PathBuf),
    #[error("{0} is in use by a running process: stop that process first")]
    InUse(PathBuf),
    #[error("cannot read {0}: {1}")]
    Unreadable(PathBuf, io::Error),
    #[error("{0} is damaged: leave out its folder, or use another copy of it")]
    Damaged(PathBuf),
    #[error(transparent)]
    Other(StoreError),
}

impl From<StoreError> for ReadError {
    fn from(error: StoreError) -> Self {
        match error {
            StoreError::Damaged(path) => Self::Damaged(path),
            StoreError::Database(path, redb::Error::Io(error)) => Self::Unreadable(path, error),
            StoreError::Database(path, redb::Error::DatabaseAlreadyOpen) => Self::InUse(path),
            error => Self::Other(error),
        }
    }
}

impl Store {
    /// Opens the files in `folder` for reading only, and returns the store and its owner.
    ///
    /// The store works like any other, but all writes stay in memory, including those of a repair or a migration. No
    /// process can start with the folder until the store is closed, or it and its disk are dropped.
    pub(crate) fn open_unchanged(folder: &Path) -> Result<(Self, Endpoint), ReadError> {
        let path = folder.join(FILE_NAME);
        let no_data = || ReadError::NoData(folder.to_owned());
        let file = File::open(&path).map_err(|error| match error.kind() {
            ErrorKind::NotFound | ErrorKind::NotADirectory => no_data(),
            _ => ReadError::Unreadable(path.clone(), error),
        })?;
        let open = || {
            let file = OpenFile::new(path.clone(), open_overlay(file)?);
            Ok((is_corrupt(&path), read_metadata(&file, "owner")?.zip(Some(file))))
        };
        let (is_corrupt, found) = reading(&path, open).map_err(|e| describe(&path, e))?;
        let damaged = || ReadError::Damaged(path.clone());
        // A process that is killed during its first start can leave a file without an owner.
        let (name, file) = found.ok_or_else(|| if is_corrupt { damaged() } else { no_data() })?;
        let store = Self { is_unchanged: true, ..Self::with_file(file, &name, is_corrupt)? };
        Ok((store, parse_owner(&name).ok_or_else(damaged)?))
    }
}

fn open_overlay(file: File) -> Result<Database, redb::Error> {
    let file = FileBackend::new(file);
    // A shared lock needs no write access, and conflicts with the lock of a running process.
    match file.try_lock_shared_range(Unbounded, Unbounded) {
        Ok(true) | Err(BackendError::Unsupported) => {}
        Ok(false) => return Err(redb::Error::DatabaseAlreadyOpen),
        Err(error) => return Err(error.into()),
    }
    // Redb would create a new database in an empty file.
    if file.len()? == 0 {
        return Err(redb::Error::Corrupted("the file is empty".into()));
    }
    Ok(Database::builder().set_cache_size(CACHE_BYTES).create_with_backend(Overlay::new(file)?)?)
}

fn parse_owner(name: &str) -> Option<Endpoint> {
    if name == Endpoint::Placement.to_string() {
        return Some(Endpoint::Placement);
    }
    Some(Endpoint::Node(NodeId(name.strip_prefix('n')?.parse().ok()?)))
}

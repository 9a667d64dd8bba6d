//! The backup file. After [`MAGIC`], it consists of 64-bit numbers in little-endian order:
//!
//! ```text
//! format
//! number of ranges, and for each: first key, coverage
//! for each pair, in key order: key, value
//! 2^64 - 1, which is no key
//! XXH3 of all earlier bytes
//! ```

use std::fs::File;
use std::io::{self, BufReader, BufWriter, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};

use shardscope_core::id::ShardId;
use shardscope_core::key::{Epoch, Key, KeyRange};
use shardscope_core::raft::bootstrap::add_pairs;
use shardscope_core::raft::state::ShardState;
use tempfile::NamedTempFile;
use thiserror::Error;
use xxhash_rust::xxh3::Xxh3;

use super::publish::{Durability, Mount};
use crate::create::ALL_KEYS;

const MAGIC: &[u8] = b"ShardScope backup\n";
pub(crate) const FORMAT: u64 = 1;
const END: u64 = ALL_KEYS.end.0;

/// How much of a range a backup has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Coverage {
    Complete = 0,
    MayLackWrites = 1,
    Missing = 2,
}

/// The ranges of a backup. They are in order, and cover all keys.
pub(crate) type Ranges = Vec<(KeyRange, Coverage)>;

#[derive(Debug, Error)]
pub(crate) enum FileError {
    #[error("{0} already exists: choose a new name")]
    Exists(PathBuf),
    #[error("cannot write {0}: {1}")]
    Write(PathBuf, io::Error),
    #[error("the backup in {0} is complete, but cannot be renamed to {1}: {2}")]
    Unnamed(PathBuf, PathBuf, io::Error),
    #[error("the backup in {0} is complete, but its folder cannot be flushed: {1}")]
    NameNotFlushed(PathBuf, io::Error),
    #[error("cannot read {0}: {1}")]
    Read(PathBuf, io::Error),
    #[error("{0} is not a backup: name a file that the command `backup` has written")]
    Foreign(PathBuf),
    #[error(
        "{0} has format {1}, but this version reads format {FORMAT}: use the version that wrote it"
    )]
    Format(PathBuf, u64),
    #[error("{0} is damaged or incomplete: use another copy of it")]
    Damaged(PathBuf),
}

/// Writes a backup under a temporary name, which is removed if the writer is dropped.
pub(crate) struct Writer {
    path: PathBuf,
    file: BufWriter<NamedTempFile>,
    checksum: Box<Xxh3>,
    pub(crate) pairs: u64,
}

impl Writer {
    pub(crate) fn create(path: &Path) -> Result<Self, FileError> {
        if path.symlink_metadata().is_ok() {
            return Err(FileError::Exists(path.to_owned()));
        }
        let folder = path.with_file_name(".");
        let file = folder
            .metadata()
            .and_then(|_| NamedTempFile::with_prefix_in("unfinished-backup-", folder));
        let file = file.map_err(|error| FileError::Write(path.to_owned(), error))?;
        Ok(Self {
            path: path.to_owned(),
            file: BufWriter::new(file),
            checksum: Box::default(),
            pairs: 0,
        })
    }

    pub(crate) fn begin(&mut self, ranges: &Ranges) -> Result<(), FileError> {
        self.write(MAGIC)?;
        let each = ranges.iter().flat_map(|(range, coverage)| [range.start.0, *coverage as u64]);
        let mut numbers = [FORMAT, ranges.len() as u64].into_iter().chain(each);
        numbers.try_for_each(|number| self.write(&number.to_le_bytes()))
    }

    pub(crate) fn add(&mut self, key: Key, value: u64) -> Result<(), FileError> {
        self.pairs += 1;
        self.write([key.0.to_le_bytes(), value.to_le_bytes()].as_flattened())
    }

    /// Starts again with an empty file.
    pub(crate) fn discard(&mut self) -> Result<(), FileError> {
        *self = Self::create(&self.path)?;
        Ok(())
    }

    /// Makes the file durable, and gives it its name.
    pub(crate) fn finish(mut self) -> Result<Durability, FileError> {
        self.write(&END.to_le_bytes())?;
        self.write(&self.checksum.digest().to_le_bytes())?;
        let file = self.file.into_inner();
        let file = file.map_err(|error| FileError::Write(self.path.clone(), error.into()))?;
        Mount::REAL.publish(file, &self.path)
    }

    fn write(&mut self, bytes: &[u8]) -> Result<(), FileError> {
        self.checksum.update(bytes);
        self.file.write_all(bytes).map_err(|error| FileError::Write(self.path.clone(), error))
    }
}

/// Reads and checks a whole backup. Returns its ranges, and a shard for each.
pub(crate) fn read(path: &Path) -> Result<(Ranges, Vec<ShardState>), FileError> {
    let describe = |error: io::Error| match error.kind() {
        ErrorKind::UnexpectedEof | ErrorKind::InvalidData => FileError::Damaged(path.to_owned()),
        ErrorKind::IsADirectory => FileError::Foreign(path.to_owned()),
        _ => FileError::Read(path.to_owned(), error),
    };
    let (mut file, mut magic) = (BufReader::new(File::open(path).map_err(describe)?), Vec::new());
    file.by_ref().take(MAGIC.len() as u64).read_to_end(&mut magic).map_err(describe)?;
    if !MAGIC.starts_with(&magic) {
        return Err(FileError::Foreign(path.to_owned()));
    }
    let mut reader = Reader { file, checksum: Xxh3::new() };
    reader.checksum.update(MAGIC);
    match reader.number().map_err(describe)? {
        FORMAT => reader.content().map_err(describe),
        other => Err(FileError::Format(path.to_owned(), other)),
    }
}

struct Reader {
    file: BufReader<File>,
    checksum: Xxh3,
}

impl Reader {
    fn content(mut self) -> io::Result<(Ranges, Vec<ShardState>)> {
        let (ranges, mut shards) = (self.ranges()?, Vec::new());
        let mut key = self.number()?;
        for (id, (range, _)) in (1..).zip(&ranges) {
            let mut pairs = Vec::new();
            while key < range.end.0 {
                pairs.push((Key(key), self.number()?));
                let before = std::mem::replace(&mut key, self.number()?);
                require(before < key)?;
            }
            let mut shard =
                ShardState::empty(ShardId(id), *range, Epoch { version: 1, conf_ver: 1 });
            add_pairs(&mut shard, &pairs);
            shards.push(shard);
        }
        require(self.checksum.digest() == self.number()? && self.file.read(&mut [0])? == 0)?;
        Ok((ranges, shards))
    }

    fn ranges(&mut self) -> io::Result<Ranges> {
        let mut ranges = Ranges::new();
        for _ in 0..self.number()? {
            let (start, code) = (Key(self.number()?), self.number()?);
            let known = [Coverage::Complete, Coverage::MayLackWrites, Coverage::Missing];
            let coverage =
                known.into_iter().find(|it| *it as u64 == code).ok_or(ErrorKind::InvalidData)?;
            if let Some((before, _)) = ranges.last_mut() {
                (*before, _) = before.split_at(start).ok_or(ErrorKind::InvalidData)?;
            }
            ranges.push((KeyRange { start, ..ALL_KEYS }, coverage));
        }
        require(ranges.first().is_some_and(|(first, _)| first.start == ALL_KEYS.start))?;
        Ok(ranges)
    }

    fn number(&mut self) -> io::Result<u64> {
        let mut bytes = [0; 8];
        self.file.read_exact(&mut bytes)?;
        self.checksum.update(&bytes);
        Ok(u64::from_le_bytes(bytes))
    }
}

fn require(is_valid: bool) -> io::Result<()> {
    if is_valid { Ok(()) } else { Err(ErrorKind::InvalidData.into()) }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    /// A file of format 1, built without the writer.
    fn sample() -> Vec<u8> {
        let numbers =
            [1, 3, 0, 0, 10, 2, 20, 1, 0, 7, 9, END, END - 1, 0, END].map(u64::to_le_bytes);
        let content = [b"ShardScope backup\n", numbers.as_flattened()].concat();
        [&content[..], &xxhash_rust::xxh3::xxh3_64(&content).to_le_bytes()].concat()
    }

    #[test]
    fn a_file_of_format_1_is_read_and_written() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let [old, new] = ["old", "new"].map(|name| folder.path().join(name));
        fs::write(&old, sample()).expect("it is writable");
        let (ranges, shards) = read(&old).expect("it is valid");
        assert_eq!(ranges[1], (KeyRange::inclusive(10, 19), Coverage::Missing));
        assert!(shards.iter().map(|shard| shard.data.len()).eq([2, 0, 1]));
        assert!(shards.iter().all(|shard| shard.data_digest == shard.summed_data_digest()));

        let mut writer = Writer::create(&new).expect("the name is free");
        writer.begin(&ranges).expect("it is writable");
        for (key, value) in shards.iter().flat_map(|shard| shard.data.iter()) {
            writer.add(key, value.value).expect("it is writable");
        }
        assert!(!new.exists());
        writer.finish().expect("it is writable");
        assert!(matches!(Writer::create(&new), Err(FileError::Exists(_))));
        assert_eq!(fs::read(&new).expect("it exists"), sample());
        assert_eq!(fs::read_dir(folder.path()).expect("it exists").count(), 2);
    }

    #[test]
    fn every_flipped_bit_and_every_other_length_is_refused() {
        let (folder, whole) = (tempfile::tempdir().expect("a temporary folder"), sample());
        let flipped = (0..whole.len() * 8).map(|bit| {
            let mut bytes = whole.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            bytes
        });
        let cut = (0..whole.len()).map(|end| whole[..end].to_vec());
        for (number, bytes) in flipped.chain(cut).chain([whole.repeat(2)]).enumerate() {
            let path = folder.path().join(number.to_string());
            fs::write(&path, &bytes).expect("it is writable");
            assert!(read(&path).is_err(), "{bytes:?}");
        }
    }
}

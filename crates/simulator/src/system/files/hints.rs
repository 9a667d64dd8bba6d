//! Which files each call of a store has read, and what faults had done to them.
//!
//! Faults damage many files without harm. So a report names only those that the failing call has read.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::Operation;

/// The maximum number of files that a sentence names.
const NAMED_MAX: usize = 5;

/// What a fault has done to a file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Damage {
    ReadFailed,
    WriteFailed,
    FlushFailed,
    CutOff,
    Discarded,
    /// Likewise, although the store had waited for `sync_file_range`.
    OnlyWrittenBack,
    Torn,
    NameUndone,
}

/// Paths are relative to the node's folder.
#[derive(Default)]
pub(super) struct Hints {
    /// The last damage to each file, unless it has been replaced since.
    damaged: BTreeMap<PathBuf, Damage>,
    /// The files for which `sync_file_range` has waited since their last flush.
    written_back: BTreeSet<PathBuf>,
    /// The call whose reads are recorded now.
    pub(super) reader: Option<&'static str>,
    /// What each call read when it last ran, since the node started.
    reads: BTreeMap<&'static str, Reads>,
}

#[derive(Default)]
struct Reads {
    damaged: BTreeMap<PathBuf, Damage>,
    /// The names that a power loss has changed in the directories that the call has listed. Most are temporary files,
    /// so they are a hint only if there is no other.
    listed: BTreeSet<PathBuf>,
    /// The last file, with its length.
    last: Option<(PathBuf, u64)>,
}

impl Hints {
    pub(super) fn begin_call(&mut self, call: &'static str) {
        self.reads.remove(call);
    }

    fn reads(&mut self) -> Option<&mut Reads> {
        Some(self.reads.entry(self.reader?).or_default())
    }

    pub(super) fn read(&mut self, path: &Path, length: u64) {
        let damage = self.damaged.get(path).copied();
        let Some(reads) = self.reads() else { return };
        reads.last = Some((path.to_owned(), length));
        damage.map(|damage| reads.damaged.entry(path.to_owned()).or_insert(damage));
    }

    /// The application opens a file that may be missing, or lists a directory.
    #[cfg(all(target_os = "linux", target_pointer_width = "64"))]
    pub(super) fn looked_up(&mut self, path: &Path) {
        let undone = self.damaged.iter().filter(|(_, damage)| **damage == Damage::NameUndone);
        let Some(reads) = self.reader.map(|call| self.reads.entry(call).or_default()) else {
            return;
        };
        for (name, damage) in undone {
            if name == path {
                reads.damaged.insert(name.clone(), *damage);
            } else if name.parent() == Some(path) {
                reads.listed.insert(name.clone());
            }
        }
    }

    pub(super) fn failed(&mut self, path: &Path, operation: &Operation) {
        let damage = match operation {
            Operation::Read => {
                self.reads().map(|reads| reads.damaged.insert(path.to_owned(), Damage::ReadFailed));
                return;
            }
            Operation::Flush | Operation::FlushRange(_) | Operation::FlushAll => {
                Damage::FlushFailed
            }
            _ => Damage::WriteFailed,
        };
        // A write that is cut off is followed by one that fails.
        self.damaged.entry(path.to_owned()).or_insert(damage);
    }

    /// `fitting` is the number of bytes for which the disk has room.
    pub(super) fn succeeded(&mut self, path: &Path, operation: &Operation, fitting: u64) {
        match operation {
            Operation::Write(bytes) if fitting < bytes.end - bytes.start => {
                self.damaged.insert(path.to_owned(), Damage::CutOff);
            }
            Operation::Empty | Operation::Remove => drop(self.damaged.remove(path)),
            Operation::Flush => drop(self.written_back.remove(path)),
            Operation::FlushAll => self.written_back.clear(),
            _ => {}
        }
    }

    pub(super) fn renamed(&mut self, from: &Path, to: &Path) {
        let damage = self.damaged.remove(from);
        self.damaged.remove(to);
        self.damaged.extend(damage.map(|damage| (to.to_owned(), damage)));
        let is_written_back = self.written_back.remove(from);
        self.written_back.remove(to);
        self.written_back.extend(is_written_back.then(|| to.to_owned()));
    }

    #[cfg(all(target_os = "linux", target_pointer_width = "64"))]
    pub(super) fn written_back(&mut self, path: &Path) {
        self.written_back.insert(path.to_owned());
    }

    pub(super) fn lost_power(&mut self, path: &Path, damage: Damage) {
        let damage = match damage {
            Damage::Discarded if self.written_back.contains(path) => Damage::OnlyWrittenBack,
            other => other,
        };
        self.damaged.insert(path.to_owned(), damage);
    }

    pub(super) fn crashed(&mut self) {
        self.written_back.clear();
        self.reads.clear();
        self.reader = None;
    }

    /// The stores have passed the checks of a restart, so they did not need what was lost. A partial record can still
    /// hide those after it.
    pub(super) fn recovered(&mut self) {
        use Damage::{Discarded, NameUndone, OnlyWrittenBack};
        self.damaged
            .retain(|_, damage| !matches!(damage, Discarded | OnlyWrittenBack | NameUndone));
    }

    pub(super) fn has_read(&self, call: &str) -> bool {
        self.reads.get(call).is_some_and(|reads| {
            reads.last.is_some() || !reads.damaged.is_empty() || !reads.listed.is_empty()
        })
    }

    /// Sentences about the damaged files that a call has read, each preceded by a full stop. `reader` names the call.
    pub(super) fn of_result(&self, call: &str, reader: &str) -> String {
        let Some(Reads { damaged, listed, .. }) = self.reads.get(call) else {
            return String::new();
        };
        let mut by_damage = BTreeMap::<Damage, Vec<&Path>>::new();
        let listed = listed.iter().filter(|_| damaged.is_empty());
        for (path, damage) in damaged.iter().chain(listed.map(|path| (path, &Damage::NameUndone))) {
            by_damage.entry(*damage).or_default().push(path);
        }
        by_damage.into_iter().map(|(damage, paths)| damage.sentence(&paths, reader)).collect()
    }

    /// Likewise for a call that has failed. A store usually gives up right after the file that it cannot use.
    pub(super) fn of_error(&self, call: &str, reader: &str) -> String {
        let Some(Reads { damaged, last: Some((path, length)), .. }) = self.reads.get(call) else {
            return self.of_result(call, reader);
        };
        let size = if *length == 0 { "is empty".to_owned() } else { format!("has {length} bytes") };
        let last = format!(". The last file that it read is {}, which {size}", names(&[path]));
        match damaged.get(path) {
            Some(damage) => last + &damage.sentence(&[path], ""),
            None if *length == 0 => last,
            None => {
                Some(self.of_result(call, reader)).filter(|hint| !hint.is_empty()).unwrap_or(last)
            }
        }
    }
}

impl Damage {
    /// `reader` is empty if the report has said who read the files.
    fn sentence(self, paths: &[&Path], reader: &str) -> String {
        let read = |verb| {
            if reader.is_empty() { String::new() } else { format!(", which {reader} {verb}") }
        };
        let (names, read, needed) = (names(paths), read("has read"), read("has looked for"));
        match self {
            Self::ReadFailed => format!(". A read of {names} had failed with an I/O error (EIO)"),
            Self::WriteFailed => format!(". An error had hit an earlier write to {names}{read}"),
            Self::FlushFailed => format!(". An error had hit an earlier flush of {names}{read}"),
            Self::CutOff => format!(". A full disk had cut off a write to {names}{read}"),
            Self::Discarded => {
                format!(". A power loss had discarded unflushed changes to {names}{read}")
            }
            Self::OnlyWrittenBack => format!(
                "{}. The store had called `sync_file_range` instead, which does not make data durable",
                Self::Discarded.sentence(paths, reader)
            ),
            Self::Torn => {
                format!(
                    ". A power loss had discarded some or all unflushed changes to {names}{read}"
                )
            }
            Self::NameUndone => format!(
                ". A power loss had undone the creation, renaming or removal of {names}{needed}. Only a flush of the directory \
                 makes such a change durable"
            ),
        }
    }
}

fn names(paths: &[&Path]) -> String {
    let named = paths.iter().take(NAMED_MAX).map(|path| format!("`{}`", path.display()));
    let named = named.collect::<Vec<_>>().join(", ");
    match paths.len().saturating_sub(NAMED_MAX) {
        0 => named,
        more => format!("{named} and {more} more"),
    }
}

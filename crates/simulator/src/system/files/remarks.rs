//! What has happened to the files of a node that may explain a failure.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::{Error, Operation};

/// The maximum number of files that a sentence names.
const NAMED_MAX: usize = 3;

/// Paths are relative to the node's folder.
#[derive(Default)]
pub(super) struct Remarks {
    /// The last failed operation, and the number of crashes since.
    error: Option<(String, u32)>,
    /// The last file that got a partial write, unless it was emptied or removed since.
    cut_off: Option<PathBuf>,
    /// The files for which `sync_file_range` was called after their last flush.
    written_back: BTreeSet<PathBuf>,
    /// One such file at the time of the last power loss.
    lost: Option<PathBuf>,
    /// The files that lost changes in the last power loss that discarded any.
    unflushed: Vec<PathBuf>,
}

impl Remarks {
    pub(super) fn failed(&mut self, path: &Path, operation: &Operation, error: &Error) {
        let action = match operation {
            Operation::Read => "a read of",
            Operation::Flush | Operation::FlushAll => "a flush of",
            Operation::Write(_) => "a write to",
            _ => "a change of",
        };
        let reason = match error {
            Error::DiskFull => "an out-of-space error (ENOSPC)",
            Error::Device => "an I/O error (EIO)",
        };
        let name = match path.as_os_str().is_empty() {
            true => "its folder".to_owned(),
            false => format!("`{}`", path.display()),
        };
        self.error = Some((format!("{action} {name} had failed with {reason}"), 0));
    }

    #[cfg(all(target_os = "linux", target_pointer_width = "64"))]
    pub(super) fn written_back(&mut self, path: PathBuf) {
        self.written_back.insert(path);
    }

    /// `fitting` is the number of bytes for which the disk has room.
    pub(super) fn succeeded(&mut self, path: &Path, operation: &Operation, fitting: u64) {
        match operation {
            Operation::Write(bytes) if fitting < bytes.end - bytes.start => {
                self.cut_off = Some(path.to_owned());
            }
            Operation::Empty | Operation::Replace => drop(self.cut_off.take_if(|cut| cut == path)),
            _ => {}
        }
        match operation {
            Operation::Flush | Operation::Replace => drop(self.written_back.remove(path)),
            Operation::FlushAll => self.written_back.clear(),
            _ => {}
        }
    }

    pub(super) fn discarded(&mut self, paths: Vec<PathBuf>) {
        if !paths.is_empty() {
            self.unflushed = paths;
        }
    }

    pub(super) fn crashed(&mut self, is_power_loss: bool) {
        if let Some((_, crashes)) = &mut self.error {
            *crashes += 1;
        }
        self.lost = std::mem::take(&mut self.written_back).pop_first().filter(|_| is_power_loss);
    }

    /// Sentences to append to a report. Each is preceded by a full stop.
    pub(super) fn text(&self) -> String {
        let error = self.error.as_ref().map_or_else(String::new, |(error, crashes)| {
            let when = match crashes {
                0 => "since it last started",
                1 => "before its last crash",
                _ => "before an earlier crash",
            };
            format!(". This may be related: {when}, {error}")
        });
        let lost = self.lost.as_ref().map(|path| {
            format!(
                ". Before its last power loss, it had called `sync_file_range` for `{}`, as sled does. That does not make data durable",
                path.display()
            )
        });
        let cut_off = self.cut_off.as_ref().map(|path| {
            format!(". At some time, a full disk had cut off a write to `{}`", path.display())
        });
        error + &cut_off.unwrap_or_default() + &lost.unwrap_or_else(|| self.unflushed_text())
    }

    fn unflushed_text(&self) -> String {
        if self.unflushed.is_empty() {
            return String::new();
        }
        let names =
            self.unflushed.iter().take(NAMED_MAX).map(|path| format!("`{}`", path.display()));
        let more = self.unflushed.len().saturating_sub(NAMED_MAX);
        let more = if more > 0 { format!(" and {more} more") } else { String::new() };
        let names = names.collect::<Vec<_>>().join(", ");
        format!(". A power loss had discarded unflushed changes to {names}{more}")
    }
}

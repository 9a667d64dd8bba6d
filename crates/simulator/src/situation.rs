//! The situations in which stores tend to have bugs. A check counts them, and each seed aims at one.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::fault::StoreCall;

/// A fault that meets a certain call of a store, or a certain state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Situation {
    /// A node crashes during this call, or at its end. A truncation counts only if it removes several entries.
    CrashIn(StoreCall),
    /// Likewise, when the node purges its log or stores a snapshot for the first time.
    CrashInFirst(StoreCall),
    /// A node crashes after a truncation, once it has acknowledged one more entry.
    CrashAfterTruncation,
    /// A file operation fails during this call.
    ErrorIn(StoreCall),
    /// A node restarts, and finds its log in this state.
    Restart(LogState),
    /// A node installs a snapshot while it builds an older one.
    InstallDuringBuild,
    /// A write does not fit on the disk.
    FullDisk,
    /// All nodes are down at once.
    Blackout,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum LogState {
    /// It has never had an entry.
    Empty,
    Unpurged,
    PartlyPurged,
    FullyPurged,
}

impl Situation {
    /// Seeds aim at these in turn. Short checks should differ much, so neighbours have little in common.
    pub(crate) const ALL: [Self; 28] = {
        use LogState::*;
        use Situation::*;
        use StoreCall::*;
        [
            CrashIn(InstallSnapshot),
            CrashIn(Truncate),
            Restart(Unpurged),
            CrashIn(ApplyMembership),
            ErrorIn(Open),
            InstallDuringBuild,
            CrashAfterTruncation,
            CrashIn(BuildSnapshot),
            Restart(Empty),
            ErrorIn(Append),
            CrashIn(Purge),
            Blackout,
            CrashIn(SaveVote),
            ErrorIn(InstallSnapshot),
            CrashIn(Apply),
            Restart(FullyPurged),
            FullDisk,
            CrashIn(AppendMembership),
            ErrorIn(Truncate),
            CrashInFirst(BuildSnapshot),
            CrashIn(Open),
            ErrorIn(Apply),
            CrashIn(Append),
            ErrorIn(Purge),
            CrashInFirst(Purge),
            ErrorIn(SaveVote),
            Restart(PartlyPurged),
            ErrorIn(BuildSnapshot),
        ]
    };

    /// The situation at which this seed aims.
    pub(crate) fn of_seed(seed: u64) -> Self {
        Self::ALL[(seed.wrapping_sub(1) % Self::ALL.len() as u64) as usize]
    }

    pub(crate) fn needs_files(self) -> bool {
        matches!(self, Self::ErrorIn(_) | Self::FullDisk)
    }

    pub(crate) fn needs_snapshots(self) -> bool {
        use StoreCall::{BuildSnapshot, InstallSnapshot, Purge};
        match self {
            Self::CrashIn(call) | Self::CrashInFirst(call) | Self::ErrorIn(call) => {
                matches!(call, Purge | BuildSnapshot | InstallSnapshot)
            }
            Self::Restart(log) => matches!(log, LogState::PartlyPurged | LogState::FullyPurged),
            Self::InstallDuringBuild => true,
            Self::CrashAfterTruncation | Self::FullDisk | Self::Blackout => false,
        }
    }
}

impl fmt::Display for Situation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = match self {
            Self::CrashIn(StoreCall::Truncate) => "a crash while a node truncates several entries",
            Self::CrashIn(call) => return write!(f, "a crash while a node {}", call.action()),
            Self::CrashInFirst(call) => {
                return write!(f, "a crash while a node {} for the first time", call.action());
            }
            Self::ErrorIn(call) => return write!(f, "a file error while a node {}", call.action()),
            Self::CrashAfterTruncation => "a crash soon after a truncation",
            Self::Restart(LogState::Empty) => "a restart before the first entry",
            Self::Restart(LogState::Unpurged) => "a restart before the first purge",
            Self::Restart(LogState::PartlyPurged) => "a restart after a purge",
            Self::Restart(LogState::FullyPurged) => "a restart with all entries purged",
            Self::InstallDuringBuild => "a snapshot that is installed while another is built",
            Self::FullDisk => "a write to a full disk",
            Self::Blackout => "a crash of all nodes",
        };
        f.write_str(text)
    }
}

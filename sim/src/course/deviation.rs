//! Where OpenRaft and ShardScope differ from the Raft paper and from TiKV. The page has a row for each.

use serde::{Deserialize, Serialize};

/// A difference that a sentence depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Deviation {
    /// A replica asks before it raises its term.
    PreVote,
    /// A follower votes for nobody while its leader's lease lasts.
    Lease,
    /// A leader without a majority steps down.
    StepDown,
    /// A leader takes writes only during its lease.
    LeasedWrites,
    /// A voter that refuses keeps its term.
    RefusalTerm,
    /// A term always comes with a vote.
    StoredVote,
    /// OpenRaft can allow several leaders in a term.
    OneLeader,
    /// A new leader appends an empty entry.
    EmptyEntry,
    /// How a leader finds the last common entry.
    NextIndex,
    /// A shard from a split starts at term 5 and index 5.
    FirstTerm,
    /// A leader corrects the writes that a split overtakes.
    SplitWrites,
    /// A configuration takes effect when it is appended.
    Configuration,
}

//! What a backup and a node say to each other. `backup/moment.rs` describes the protocol.

use serde::{Deserialize, Serialize};
use shardscope_core::key::{Key, KeyRange};

use super::identity::Identity;

/// A request of a backup.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum BackupRequest {
    /// Copies the shards that the node leads. The copies replace those of the last such request.
    Copy {
        /// Whether new writes wait from now on, until [`Release`](Self::Release) or a time limit.
        holds_writes: bool,
    },
    /// Lets writes continue. It has no response.
    Release,
    /// Reads a page of the copy with this range, from this key on.
    Read(KeyRange, Key),
}

/// What a node sends to a backup.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum BackupResponse {
    /// The first frame, with the node's cluster.
    Ready(Identity),
    /// Answers [`BackupRequest::Copy`].
    Copies(Vec<CopySummary>),
    /// Answers [`BackupRequest::Read`].
    Page {
        /// Keys and their values, in order.
        pairs: Vec<(Key, u64)>,
        /// Where the next page begins. After the last page, this is the end of the range.
        next: Key,
    },
}

/// Describes the copy of a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct CopySummary {
    /// The shard's range.
    pub range: KeyRange,
    /// The digest of its state. Every write changes it, even one that restores an earlier value.
    pub digest: u64,
    /// The number of its keys.
    pub keys: u64,
}

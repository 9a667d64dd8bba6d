//! Client operations and their results.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::key::Key;

/// An operation on a key, or on a range that starts there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Operation {
    /// Reads the value.
    Read,
    /// Changes the value.
    Write(Change),
    /// Reads all pairs up to, but not including, `end`.
    ///
    /// The client reads shard by shard, and each shard page by page. Each page is linearizable. The
    /// scan as a whole is not a snapshot: a concurrent write may be visible in a later page and
    /// missing from an earlier one, as with TiKV's `RawScan`.
    Scan {
        /// The first key after the range.
        end: Key,
    },
}

/// A change of one key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Change {
    /// Sets the value.
    Put {
        /// The new value.
        value: u64,
    },
    /// Deletes the key.
    Delete,
    /// Sets the value if the current one is `expected` (TiKV: `RawCompareAndSwap`).
    CompareAndSet {
        /// The expected value; `None` if the key must be absent.
        expected: Option<u64>,
        /// The new value.
        value: u64,
    },
}

/// The result of a write. A retry gets the same result from the client's session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WriteAnswer {
    /// The key is changed.
    Done,
    /// The current value was not the expected one; nothing is changed.
    Unequal {
        /// The current value.
        found: Option<u64>,
    },
}

/// The result of a completed operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    /// The value that a read found.
    Value(Option<u64>),
    /// The result of a write.
    Written(WriteAnswer),
    /// A scan is complete. Its pairs were recorded page by page.
    Scanned {
        /// Number of pairs found.
        pairs: u64,
    },
}

/// How a replica ensures that a read is linearizable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReadPolicy {
    /// The leader asks a quorum whether it still leads (Ongaro's thesis, section 6.4).
    #[default]
    ReadIndex,
    /// The leader relies on its lease and asks a quorum only when the lease has expired.
    ///
    /// This can return stale data if a follower's clock jumps ahead or drifts too far. The follower may then elect
    /// another leader while the old one still serves reads.
    Lease,
}

/// Which replica serves a client's reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReadFrom {
    /// The leader.
    #[default]
    Leader,
    /// A follower, a different one for each client. It asks the leader for a read index and waits
    /// until it has applied it (TiKV: `replica_read`). If no follower answers, the client asks the
    /// leader.
    Follower,
    /// The voter with the shortest round trip to this client (TiKV: `closest-replicas`).
    Nearest,
}

/// How a node must serve a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReadMode {
    /// How the replica ensures that the read is linearizable.
    pub policy: ReadPolicy,
    /// Whether a follower may serve the read.
    #[serde(rename = "anywhere")]
    pub allow_follower: bool,
}

impl Operation {
    /// Whether the operation changes a key.
    #[must_use]
    pub fn is_write(&self) -> bool {
        matches!(self, Self::Write(_))
    }

    /// The operation's name in event texts.
    #[must_use]
    pub fn verb(&self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Write(Change::Put { .. }) => "write",
            Self::Write(Change::Delete) => "delete",
            Self::Write(Change::CompareAndSet { .. }) => "compare and set",
            Self::Scan { .. } => "scan",
        }
    }
}

impl Change {
    /// Applies the change to the current value. Returns the new value and the result.
    #[must_use]
    pub fn applied_to(&self, found: Option<u64>) -> (Option<u64>, WriteAnswer) {
        match *self {
            Self::Put { value } => (Some(value), WriteAnswer::Done),
            Self::Delete => (None, WriteAnswer::Done),
            Self::CompareAndSet { expected, value } if expected == found => {
                (Some(value), WriteAnswer::Done)
            }
            Self::CompareAndSet { .. } => (found, WriteAnswer::Unequal { found }),
        }
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Put { value } => write!(f, "= {value}"),
            Self::Delete => f.write_str("deleted"),
            Self::CompareAndSet { expected: Some(expected), value } => {
                write!(f, "= {value} if it is {expected}")
            }
            Self::CompareAndSet { expected: None, value } => {
                write!(f, "= {value} if there is none")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_returns_the_new_value_and_its_result() {
        let set = Change::CompareAndSet { expected: None, value: 2 };
        assert_eq!(Change::Put { value: 1 }.applied_to(None), (Some(1), WriteAnswer::Done));
        assert_eq!(Change::Delete.applied_to(Some(1)), (None, WriteAnswer::Done));
        assert_eq!(set.applied_to(None), (Some(2), WriteAnswer::Done));
        let unequal = WriteAnswer::Unequal { found: Some(1) };
        assert_eq!(set.applied_to(Some(1)), (Some(1), unequal));
    }
}

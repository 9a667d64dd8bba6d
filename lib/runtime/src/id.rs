//! Ids of nodes, shards, replicas and clients. Shard, replica and client ids are never reused.

use std::cell::RefCell;
use std::fmt;
use std::hash::{Hash, Hasher};

use serde::{Deserialize, Serialize};

macro_rules! id {
    ($(#[$doc:meta])* $name:ident($inner:ty) $(, $prefix:literal)?) => {
        $(#[$doc])*
        #[derive(
            Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
        )]
        #[cfg_attr(feature = "types", derive(ts_rs::TS))]
        #[serde(transparent)]
        pub struct $name(pub $inner);

        $(impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, concat!($prefix, "{}"), self.0)
            }
        })?
    };
}

id!(
    /// A node, such as `n1`.
    NodeId(u16)
);

thread_local! {
    /// See [`NodeId::with_names`].
    static NODE_NAMES: RefCell<Vec<(NodeId, String)>> = const { RefCell::new(Vec::new()) };
}

impl NodeId {
    /// Displays these nodes with these names while `write` runs. Recorded nodes can have ids of any type, and all texts
    /// use those.
    #[doc(hidden)]
    pub fn with_names<T>(names: Vec<(Self, String)>, write: impl FnOnce() -> T) -> T {
        let before = NODE_NAMES.replace(names);
        let written = write();
        NODE_NAMES.set(before);
        written
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        NODE_NAMES.with_borrow(|names| match names.iter().find(|(node, _)| node == self) {
            Some((_, name)) => f.write_str(name),
            None => write!(f, "n{}", self.0),
        })
    }
}

id!(
    /// A replica, such as `r9`. A shard that returns to a node gets a new replica id there (TiKV:
    /// peer id).
    ReplicaId(u64), "r"
);
/// A client, such as `c1`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(transparent)]
pub struct ClientId(pub u64);

impl ClientId {
    /// The client's index in a list of clients whose first one has the id 1.
    #[must_use]
    #[doc(hidden)]
    pub fn position(self) -> usize {
        usize::try_from(self.0.saturating_sub(1)).unwrap_or(usize::MAX)
    }
}

impl fmt::Display for ClientId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "c{}", self.0)
    }
}

/// Ids up to 65,535 are hashed as 16 bits. Nodes have stored digests of sessions with such ids.
impl Hash for ClientId {
    fn hash<H: Hasher>(&self, state: &mut H) {
        match u16::try_from(self.0) {
            Ok(id) => id.hash(state),
            Err(_) => self.0.hash(state),
        }
    }
}

/// A shard. The first 26 are called `shard_a` to `shard_z`.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(transparent)]
pub struct ShardId(pub u64);

impl ShardId {
    /// The only raft group of an application without shards.
    #[doc(hidden)]
    pub const GROUP: Self = Self((1 << 32) + 1);
}

impl fmt::Display for ShardId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Self::GROUP {
            return f.write_str("the group");
        }
        match u8::try_from(self.0) {
            Ok(n @ 1..=26) => write!(f, "shard_{}", char::from(b'a' + n - 1)),
            _ => write!(f, "shard_{}", self.0),
        }
    }
}

/// The factor that combines a term and a node into one number. With OpenRaft's default leader ids, several nodes can
/// lead in one term. The checkers identify a term by its number, so each of these leaders gets its own.
#[doc(hidden)]
pub const LEADERS_PER_TERM: u64 = 1 << 32;

/// The raft term in a number that may combine a term and a node.
#[must_use]
#[doc(hidden)]
pub fn term_of(number: u64) -> u64 {
    if number < LEADERS_PER_TERM { number } else { number / LEADERS_PER_TERM }
}

impl From<u64> for ReplicaId {
    fn from(id: u64) -> Self {
        Self(id)
    }
}

/// A replica together with its shard and node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ReplicaAddress {
    /// The node that holds the replica.
    pub node: NodeId,
    /// The shard that the replica belongs to.
    pub shard: ShardId,
    /// The replica's id.
    pub replica: ReplicaId,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_have_short_names() {
        let names = format!("{} {} {} {}", NodeId(4), ShardId(2), ReplicaId(9), ClientId(1));
        assert_eq!(names, "n4 shard_b r9 c1");
        assert_eq!(ShardId(27).to_string(), "shard_27");
        assert_eq!(ShardId::GROUP.to_string(), "the group");
    }
}

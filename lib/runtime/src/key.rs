//! Keys, key ranges, epochs and shard descriptors.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::id::{NodeId, ReplicaId, ShardId};

/// A key. Keys are unsigned integers.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(transparent)]
pub struct Key(pub u64);

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

/// The half-open range of keys `start..end`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct KeyRange {
    /// The first key.
    pub start: Key,
    /// The first key after the range.
    pub end: Key,
}

impl KeyRange {
    /// The keys from `first` to `last`, inclusive.
    #[must_use]
    pub const fn inclusive(first: u64, last: u64) -> Self {
        Self { start: Key(first), end: Key(last + 1) }
    }

    /// Whether the range contains `key`.
    #[must_use]
    pub fn contains(&self, key: Key) -> bool {
        self.start <= key && key < self.end
    }

    /// Whether the two ranges have a key in common.
    #[must_use]
    pub fn overlaps(&self, other: &Self) -> bool {
        self.start < other.end && other.start < self.end
    }

    /// The last key, inclusive.
    #[must_use]
    pub fn last(&self) -> Key {
        Key(self.end.0.saturating_sub(1))
    }

    /// The number of keys in the range.
    #[must_use]
    pub fn width(&self) -> u64 {
        self.end.0.saturating_sub(self.start.0)
    }

    /// Splits the range at `at`, which becomes the first key of the right half. Returns `None` if a
    /// half would be empty.
    #[must_use]
    pub fn split_at(&self, at: Key) -> Option<(Self, Self)> {
        (self.start < at && at < self.end)
            .then_some((Self { end: at, ..*self }, Self { start: at, ..*self }))
    }

    /// The keys that both ranges contain; `None` if there are none.
    pub fn intersection(&self, other: &Self) -> Option<Self> {
        let common = Self { start: self.start.max(other.start), end: self.end.min(other.end) };
        (common.start < common.end).then_some(common)
    }

    /// The parts of this range before and after `other`, without empty ones.
    pub fn difference(&self, other: &Self) -> impl Iterator<Item = Self> + use<> {
        let before = Self { start: self.start, end: self.end.min(other.start) };
        let after = Self { start: self.start.max(other.end), end: self.end };
        [before, after].into_iter().filter(|part| part.start < part.end)
    }
}

impl fmt::Display for KeyRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "[{}..{}]", self.start, self.last())
    }
}

/// The version of a shard's range and membership (TiKV: `RegionEpoch`). It only grows.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Epoch {
    /// Grows with each split and each merge, also with a cancelled one.
    pub version: u64,
    /// Number of membership changes. Entering and leaving a joint configuration count as one each.
    pub conf_ver: u64,
}

impl fmt::Display for Epoch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} (config {})", self.version, self.conf_ver)
    }
}

/// A replica as listed in a descriptor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Member {
    /// The replica's id.
    pub replica: ReplicaId,
    /// The node that holds it.
    pub node: NodeId,
    /// Whether it votes, in either half of a joint configuration. Learners do not.
    pub voter: bool,
}

/// A shard's range, epoch and replicas (TiKV: `metapb::Region`).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Descriptor {
    /// The shard's id.
    pub shard: ShardId,
    /// The keys that the shard holds.
    pub range: KeyRange,
    /// The version of `range` and `members`.
    pub epoch: Epoch,
    /// The replicas, ordered by id.
    pub members: Vec<Member>,
    /// Whether the membership is a joint configuration.
    pub joint: bool,
}

impl Descriptor {
    /// The replica on `node`, if there is one.
    #[must_use]
    pub fn member_on(&self, node: NodeId) -> Option<Member> {
        self.members.iter().copied().find(|m| m.node == node)
    }

    /// Whether this descriptor proves that the `other` shard was absorbed in a merge. A shard keeps its first key for
    /// as long as it exists, and the version under which a key is served only grows.
    #[must_use]
    pub fn supersedes(&self, other: &Self) -> bool {
        self.shard != other.shard
            && self.range.contains(other.range.start)
            && self.epoch.version > other.epoch.version
    }
}

impl fmt::Display for Descriptor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} epoch {} on", self.shard, self.range, self.epoch)?;
        for m in &self.members {
            write!(f, " {}{}", m.node, if m.voter { "" } else { "(learner)" })?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn split_at_returns_two_adjacent_non_empty_halves() {
        let all = KeyRange::inclusive(1, 200);
        let (left, right) = all.split_at(Key(101)).expect("101 is inside");
        assert_eq!((left, right), (KeyRange::inclusive(1, 100), KeyRange::inclusive(101, 200)));
        assert!(!left.overlaps(&right) && left.end == right.start);
        assert_eq!(all.split_at(Key(1)), None);
        assert_eq!(all.split_at(Key(201)), None);
    }

    #[test]
    fn difference_returns_the_parts_on_both_sides() {
        let all = KeyRange::inclusive(1, 200);
        let left = |first, last| {
            let parts = all.difference(&KeyRange::inclusive(first, last));
            parts.map(|part| (part.start.0, part.last().0)).collect::<Vec<_>>()
        };
        assert_eq!(left(51, 100), [(1, 50), (101, 200)]);
        assert_eq!(left(1, 100), [(101, 200)]);
        assert_eq!(left(0, 300), []);
        assert_eq!(left(201, 300), [(1, 200)]);
    }
}

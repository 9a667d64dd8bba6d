//! The range of each shard, now and before its splits and merges.

use std::time::Duration;

use litemap::LiteMap;

use crate::cluster::Cluster;
use crate::view::FormerRange;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Descriptor, KeyRange};
use shardscope_core::runtime::Time;

/// Maximum number of former ranges that are kept: more than a timeline can show.
const FORMER_MAX: usize = 512;
/// Even without a fault, a replica has missed a change that it has not applied after this time. A healthy follower needs
/// one message.
const MISSED_AFTER: Duration = Duration::from_millis(200);

/// The ranges of all shards, according to the replica that has applied the most.
#[derive(Default)]
pub(super) struct RangeHistory {
    current: LiteMap<ShardId, Current>,
    former: Vec<FormerRange>,
}

struct Current {
    /// `None` once the shard is absorbed in a merge.
    range: Option<KeyRange>,
    version: u64,
    since_ns: u64,
    /// When each member is due to have this range.
    due: Vec<(NodeId, Time)>,
}

/// A change of a shard that its first replica has just applied.
#[derive(Clone, Copy)]
pub(crate) struct Applied<'a> {
    /// The shard whose log has the change.
    pub(crate) shard: ShardId,
    pub(crate) by: NodeId,
    pub(crate) at: Time,
    pub(crate) simulated: Option<&'a Cluster>,
}

impl Applied<'_> {
    /// From when on a node has missed the change, unless it has applied it: at once, if a fault keeps the entry from it.
    pub(crate) fn due_on(self, node: NodeId) -> Time {
        let Self { shard, by, at, simulated } = self;
        let is_reached = node == by || simulated.is_none_or(|it| it.can_replicate(shard, by, node));
        if is_reached { at + MISSED_AFTER } else { at }
    }
}

impl RangeHistory {
    pub(super) fn note(&mut self, event: &Event, simulated: Option<&Cluster>) {
        let applied = |by, shard| Applied { shard, by, at: event.time, simulated };
        match event.kind {
            EventKind::ReplicaStarted { shard, range: range @ Some(_), epoch, .. } => {
                self.current.entry(shard).or_insert(Current {
                    range,
                    version: epoch.version,
                    since_ns: 0,
                    due: Vec::new(),
                });
            }
            EventKind::SplitApplied { node, ref parent, ref child, .. } => {
                let split = applied(node, parent.shard);
                self.change(parent.shard, parent, split);
                self.change(child.shard, child, split);
            }
            EventKind::MergeApplied { node, ref merged, ref absorbed, .. } => {
                let merge = applied(node, merged.shard);
                self.change(merged.shard, merged, merge);
                self.change(absorbed.shard, merged, merge);
            }
            _ => {}
        }
    }

    /// Notes that the keys of `shard` are now those of `owner`, which is another shard if that has absorbed it.
    fn change(&mut self, shard: ShardId, owner: &Descriptor, applied: Applied<'_>) {
        let (version, since_ns) = (owner.epoch.version, applied.at.as_nanos());
        if self.current.get(&shard).is_some_and(|it| it.range.is_none() || it.version >= version) {
            return;
        }
        let now = Current {
            range: (owner.shard == shard).then_some(owner.range),
            version,
            since_ns,
            due: owner.members.iter().map(|it| (it.node, applied.due_on(it.node))).collect(),
        };
        let Some(Current { range: Some(range), since_ns: from_ns, .. }) =
            self.current.insert(shard, now)
        else {
            return;
        };
        if self.former.len() == FORMER_MAX {
            self.former.remove(0);
        }
        let (first, last) = (range.start.0, range.last().0);
        self.former.push(FormerRange { shard: shard.0, first, last, from_ns, to_ns: since_ns });
    }

    /// From when on a replica that lacks the current range of its shard has missed it.
    pub(super) fn due_on(&self, node: NodeId, shard: ShardId) -> Time {
        let due = self.current.get(&shard).and_then(|it| it.due.iter().find(|it| it.0 == node));
        due.map_or(Time::ZERO, |it| it.1)
    }

    /// All shards that have ever existed, by id.
    pub(super) fn shards(&self) -> impl Iterator<Item = ShardId> {
        self.current.keys().copied()
    }

    pub(super) fn range(&self, shard: ShardId) -> Option<KeyRange> {
        self.current.get(&shard)?.range
    }

    pub(super) fn is_absorbed(&self, shard: ShardId) -> bool {
        self.current.get(&shard).is_some_and(|known| known.range.is_none())
    }

    /// When the shard got its current range.
    pub(super) fn since_ns(&self, shard: ShardId) -> u64 {
        self.current.get(&shard).map_or(0, |known| known.since_ns)
    }

    /// The former ranges that begin in `range`.
    pub(super) fn former_in(&self, range: KeyRange) -> Vec<FormerRange> {
        self.former
            .iter()
            .filter(|one| (range.start.0..range.end.0).contains(&one.first))
            .copied()
            .collect()
    }
}

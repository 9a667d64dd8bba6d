//! What placement is changing and why, as plain data for the page. No decision depends on it.

use std::fmt;
use std::mem::discriminant;
use std::sync::Arc;
use std::time::Duration;

use super::state::{State, Task};
use super::store::MergeIntent;
use super::{Layout, NodeState};
use crate::event::PlacementStep;
use crate::id::{NodeId, ShardId};
use crate::key::Key;
use crate::message::ShardLocation;
use crate::runtime::Time;

/// A change of a shard that placement has not finished.
#[derive(Clone, Debug)]
pub struct Change {
    /// What placement knows of the shard.
    pub known: ShardLocation,
    /// What placement wants to achieve.
    pub goal: Goal,
    /// The nodes that may still have a removed replica.
    pub removed: Vec<NodeId>,
    /// What placement has in memory about the change.
    pub notes: ChangeNotes,
}

/// The purpose of a change.
#[derive(Clone, Debug)]
pub enum Goal {
    /// Split the shard at this key.
    Split(Key),
    /// Let the shard absorb this neighbour.
    Merge(ShardId),
    /// Reach this target.
    Move(Arc<Layout>),
    /// Give the leadership to another voter.
    Transfer,
    /// The shard has reached its target, and only removed replicas are left.
    CleanUp,
}

/// The history of a shard's newest change. A crash loses it.
#[derive(Clone, Debug, Default)]
pub struct ChangeNotes {
    /// When it began, or when placement resumed it.
    pub began_at: Time,
    /// `None` if an operator has asked for it.
    pub reason: Option<Reason>,
    /// The newest order of each kind.
    pub ordered: Vec<PlacementStep>,
}

/// Why placement has started a change by itself, with the figures that it has compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names of the fields say what they hold")]
pub enum Reason {
    /// The shard serves too many requests.
    Hot { operations_per_second: u32, limit: u32 },
    /// The shard has too many keys.
    Large { keys: u64, limit: u64 },
    /// Two neighbours are small, and have been cold for this long.
    Cold { keys: u64, limit: u64, time: Duration },
    /// The requests per second of the shards that each of two nodes leads.
    UnevenLoad([(NodeId, u32); 2]),
    /// The number of shards that each of two nodes leads.
    UnevenLeaders([(NodeId, u32); 2]),
    /// The number of replicas on each of two nodes.
    UnevenReplicas([(NodeId, u32); 2]),
    /// A node may not keep its replica.
    Unfit(NodeId, NodeState),
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (verb, unit, [(one, more), (other, less)]) = match *self {
            Self::Hot { operations_per_second, limit } => {
                return write!(f, "{operations_per_second} requests/s, and the limit is {limit}");
            }
            Self::Large { keys, limit } => {
                return write!(f, "{keys} keys, and the limit is {limit}");
            }
            Self::Cold { keys, limit, time } => {
                return write!(f, "cold for {time:?}, with {keys} of at most {limit} keys");
            }
            // Such a node still sends heartbeats.
            Self::Unfit(node, state) if state < NodeState::Draining => {
                return write!(f, "{node} does not answer its leader");
            }
            Self::Unfit(node, state) => return write!(f, "{node} {state}"),
            Self::UnevenLoad(nodes) => ("serves", "requests/s", nodes),
            Self::UnevenLeaders(nodes) => ("leads", "shards", nodes),
            Self::UnevenReplicas(nodes) => ("has", "replicas", nodes),
        };
        write!(f, "{one} {verb} {more} {unit}, and {other} {verb} {less}")
    }
}

impl State {
    /// Starts new notes for a shard.
    pub(super) fn note_change(&mut self, shard: ShardId) {
        self.work.changes.insert(shard, ChangeNotes { began_at: self.now(), ..Default::default() });
    }

    /// Call this after the change has begun.
    pub(super) fn note_reason(&mut self, shard: ShardId, reason: Reason) {
        self.work.changes.entry(shard).or_default().reason = Some(reason);
    }

    pub(super) fn note_order(&mut self, shard: ShardId, step: &PlacementStep) {
        let ordered = &mut self.work.changes.entry(shard).or_default().ordered;
        ordered.retain(|earlier| discriminant(earlier) != discriminant(step));
        ordered.push(step.clone());
    }

    pub(super) fn reason(&self, shard: ShardId) -> Option<Reason> {
        self.work.changes.get(&shard)?.reason
    }

    /// While placement is down, these are the changes that its disk has.
    pub(super) fn changes(&self) -> Vec<Change> {
        let (merges, removed) = (self.store.merges(), self.store.removed_replicas());
        let change = |known: ShardLocation| {
            let shard = known.descriptor.shard;
            let removed = removed.iter().filter(|it| it.1.shard == shard);
            let removed: Vec<_> = removed.map(|it| it.1.node).collect();
            let is_driven = self.work.drivers.contains_key(&shard);
            let mut notes = self.work.changes.get(&shard).cloned().unwrap_or_default();
            let goal = if let Some((key, _)) = self.store.requested_split(shard) {
                Goal::Split(key)
            } else if let Some(MergeIntent { right, .. }) =
                merges.iter().find(|it| it.left == shard)
            {
                // The orders of a merge go to both shards.
                let of_right = self.work.changes.get(right).into_iter().flat_map(|it| &it.ordered);
                notes.ordered.extend(of_right.cloned());
                Goal::Merge(*right)
            } else if let Some(target) = self
                .target(shard)
                .filter(|it| is_driven || !it.is_reached(&known.descriptor.members))
            {
                Goal::Move(target)
            } else if self.is_running(Task::Transfer(shard)) {
                Goal::Transfer
            } else {
                removed.first().map(|_| Goal::CleanUp)?
            };
            Some(Change { known, goal, removed, notes })
        };
        self.shards().into_iter().filter_map(change).collect()
    }
}

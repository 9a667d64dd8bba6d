//! The faults that have begun and not ended.

use super::{Effect, Fault, Health};
use crate::command::Command;
use crate::event::Event;
use crate::id::{NodeId, ShardId};
use crate::runtime::Time;

/// The active faults of nodes, replicas and placement, according to the events. Those of links are the state of the
/// network, which also knows the traffic that each one affects.
#[derive(Clone, Debug)]
pub struct ActiveFaults {
    /// Each with the time at which it began, oldest first.
    faults: Vec<(Fault, Time)>,
    usual_flush_ns: u64,
}

impl Default for ActiveFaults {
    fn default() -> Self {
        Self::new(Command::FAST_FLUSH_NS)
    }
}

impl ActiveFaults {
    /// No faults. A disk counts as slow if a flush takes longer than `usual_flush_ns`.
    #[must_use]
    pub fn new(usual_flush_ns: u64) -> Self {
        Self { faults: Vec::new(), usual_flush_ns }
    }

    /// Adds the next event. Returns whether a fault has begun or ended.
    pub fn note(&mut self, event: &Event) -> bool {
        if !event.kind.is_major() {
            return false;
        }
        let begun =
            Fault::begun_by(&event.kind, self.usual_flush_ns).filter(|it| !it.is_of_links());
        let count = self.faults.len();
        self.faults.retain(|(it, _)| !it.is_ended_by(&event.kind) && Some(it) != begun.as_ref());
        let has_changed = self.faults.len() < count || begun.is_some();
        self.faults.extend(begun.map(|fault| (fault, event.time)));
        has_changed
    }

    /// The faults, oldest first.
    pub fn iter(&self) -> impl Iterator<Item = &Fault> {
        self.faults.iter().map(|(fault, _)| fault)
    }

    /// The health of a node, including all its replicas.
    #[must_use]
    pub fn health(&self, node: NodeId) -> Health {
        Health::of(self.iter().filter(|fault| fault.node() == Some(node)))
    }

    /// The health of a node's replica of a shard.
    #[must_use]
    pub fn replica_health(&self, node: NodeId, shard: ShardId) -> Health {
        Health::of(self.of_replica(node, shard).map(|(fault, _)| fault))
    }

    /// Since when a fault has had this effect on a node's replica of a shard.
    #[must_use]
    pub fn since(&self, node: NodeId, shard: ShardId, effect: Effect) -> Option<Time> {
        self.of_replica(node, shard).find(|(fault, _)| fault.has(effect)).map(|(_, since)| *since)
    }

    fn of_replica(&self, node: NodeId, shard: ShardId) -> impl Iterator<Item = &(Fault, Time)> {
        self.faults.iter().filter(move |(fault, _)| {
            fault.node() == Some(node) && fault.shard().is_none_or(|only| only == shard)
        })
    }
}

//! The nodes whose answers have reached each candidate, for the page.
//!
//! An answer to an earlier campaign that arrives late counts for the present one.

use std::collections::BTreeSet;

use litemap::LiteMap;

use crate::event::{Event, EventKind, Role};
use crate::id::{NodeId, ShardId};
use crate::traffic::{Endpoint, MessageKind};

/// For each candidate, the nodes that have answered it.
#[derive(Default)]
pub struct VoteCounts(LiteMap<(NodeId, ShardId), BTreeSet<NodeId>>);

impl VoteCounts {
    /// Adds the next event.
    pub fn note(&mut self, event: &Event) {
        match event.kind {
            EventKind::RoleChanged { node, shard, role: Role::Candidate, .. } => {
                self.0.insert((node, shard), BTreeSet::from([node]));
            }
            EventKind::RoleChanged { node, shard, .. }
            | EventKind::ReplicaDestroyed { node, shard, .. } => _ = self.0.remove(&(node, shard)),
            EventKind::NodeCrashed { node, .. } | EventKind::ProcessEnded { node, .. } => {
                self.0.retain(|(at, _), _| *at != node);
            }
            EventKind::MessageDelivered {
                kind: MessageKind::Vote,
                reply: true,
                shard: Some(shard),
                from: Endpoint::Node(voter),
                to: Endpoint::Node(candidate),
                ..
            } => {
                if let Some(heard) = self.0.get_mut(&(candidate, shard)) {
                    heard.insert(voter);
                }
            }
            _ => {}
        }
    }

    /// The nodes that have answered the candidate on `node`, itself included; empty if there is none.
    pub fn voters(&self, node: NodeId, shard: ShardId) -> Vec<u16> {
        self.0.get(&(node, shard)).into_iter().flatten().map(|voter| voter.0).collect()
    }
}

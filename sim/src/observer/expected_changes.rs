//! The moves and splits that placement has accepted, until replicas have applied them. So the checkers notice a change
//! that placement drops.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::cluster::Cluster;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::Descriptor;
use shardscope_core::order::inserted;
use shardscope_core::placement::OperatorRequest::{self, Move, Split};
use shardscope_core::runtime::Time;

/// Each request, and when it is durable at the latest.
#[derive(Default)]
pub(super) struct ExpectedChanges(Vec<(OperatorRequest, Time)>);

impl ExpectedChanges {
    pub(super) fn add_accepted(&mut self, cluster: &Cluster) {
        for request in cluster.operator.accepted.take() {
            let (Move(shard, _) | Split(shard, _)) = request else { continue };
            self.0.retain(
                |(old, _)| !matches!((old, &request), (Move(of, _), Move(..)) if *of == shard),
            );
            if !cluster.shards().iter().any(|shard| is_done(&request, shard)) {
                // Another flush may be in progress.
                let flushes = Duration::from_nanos(2 * cluster.options.flush_latency_ns);
                self.0.push((request, cluster.runtime.now() + flushes));
            }
        }
    }

    pub(super) fn note(&mut self, event: &Event) {
        match &event.kind {
            EventKind::MembershipApplied { descriptor, .. } => {
                self.0.retain(|it| !is_done(&it.0, descriptor));
            }
            EventKind::SplitApplied { parent, .. } => self.0.retain(|it| !is_done(&it.0, parent)),
            EventKind::PlacementCrashed { .. } => {
                self.0.retain(|(_, durable)| *durable < event.time);
            }
            // Placement may have redirected these moves, and `update` can miss a short drain.
            EventKind::DrainEnded { node } => self.0.retain(|it| !nodes(&it.0).contains(node)),
            EventKind::PlacementDiskReplaced { .. } => self.0.clear(),
            _ => {}
        }
    }

    /// Forgets the changes that are done, and the moves that placement may redirect because of a node that has failed.
    pub(super) fn update(&mut self, shards: &[Descriptor], trusted: &BTreeSet<NodeId>) {
        self.0.retain(|(request, _)| {
            nodes(request).is_subset(trusted) && !shards.iter().any(|shard| is_done(request, shard))
        });
    }

    /// The nodes that the shard must reach; empty if it must only be split.
    pub(super) fn target(&self, shard: ShardId) -> Option<BTreeSet<NodeId>> {
        self.0.iter().find(|it| it.0.shards() == [shard]).map(|it| nodes(&it.0))
    }
}

fn nodes(request: &OperatorRequest) -> BTreeSet<NodeId> {
    let Move(_, layout) = request else { return BTreeSet::new() };
    inserted(layout.voters.iter().chain(&layout.learners).copied())
}

fn is_done(request: &OperatorRequest, shard: &Descriptor) -> bool {
    match request {
        Split(id, key) if *id == shard.shard => !shard.range.contains(*key),
        Move(id, layout) if *id == shard.shard => {
            let role = |is_voter| if is_voter { &layout.voters } else { &layout.learners };
            !shard.joint
                && shard.members.len() == nodes(request).len()
                && shard.members.iter().all(|it| role(it.voter).contains(&it.node))
        }
        _ => false,
    }
}

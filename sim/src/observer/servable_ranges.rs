//! Which keys the cluster can serve, whether clients use them or not. The checker for response times needs
//! this.
//!
//! A key can be served if some replica of its shard can be elected and commit. That replica votes or leads, is healthy
//! and applies entries, reaches a quorum of healthy voters of the newest membership in its log, and its log is at
//! least as long as theirs. A replica is healthy if it is initialized and has no stuck snapshot, and its node runs,
//! flushes in reasonable time and reaches clients. A disk that is too slow for an election does no harm while the shard
//! has a leader. The keys of a frozen shard also need the left shard, whose log decides the merge.
//! A shard is judged again only after an event that may affect it. While the election timers are held, the cluster
//! cannot replace a leader by itself, so no key counts.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use litemap::LiteMap;

use crate::cluster::Cluster;
use crate::view::Fault;
use shardscope_core::event::{Event, EventKind, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Descriptor, KeyRange};
use shardscope_core::node::Node;
use shardscope_core::node::status::shards;
use shardscope_core::raft::state::has_quorum;
use shardscope_core::raft::types::LogId;
use shardscope_core::replica::ReplicaStatus;
use shardscope_core::traffic::{Endpoint, MessageKind};

/// How many delayed messages are remembered.
const DELAYED_MAX: usize = 1 << 10;

/// The ranges that the cluster can serve.
pub(crate) struct ServableRanges {
    served: Rc<Vec<KeyRange>>,
    leaders: LiteMap<ShardId, NodeId>,
    /// Shards whose leader has just been deposed by an operator or hit by a fault, or of which a delayed message has
    /// arrived. That may be a heartbeat of a leader that is gone. They count as unavailable until the next update: each
    /// time, clients may have to wait for another election.
    disturbed: Vec<ShardId>,
    /// Nodes whose clock has just been set, or that have received a delayed message about all their sleeping shards.
    /// All shards with a replica there are disturbed.
    disturbed_nodes: Vec<NodeId>,
    /// The delayed messages that are still in flight.
    delayed: BTreeSet<u64>,
    /// The shards in key order.
    verdicts: Vec<Verdict>,
    /// Whether all shards must be judged again.
    is_outdated: bool,
    /// The shards that must be judged again otherwise.
    changed: Vec<ShardId>,
}

struct Verdict {
    shard: ShardId,
    range: KeyRange,
    /// The shard that is to absorb this frozen one.
    left: Option<ShardId>,
    works: bool,
}

impl Default for ServableRanges {
    fn default() -> Self {
        Self {
            served: Rc::default(),
            leaders: LiteMap::new(),
            disturbed: Vec::new(),
            disturbed_nodes: Vec::new(),
            delayed: BTreeSet::new(),
            verdicts: Vec::new(),
            is_outdated: true,
            changed: Vec::new(),
        }
    }
}

impl ServableRanges {
    pub(crate) fn note(&mut self, event: &Event) {
        match event.kind {
            EventKind::ElectionForced { shard, .. } => self.disturbed.push(shard),
            EventKind::RoleChanged { node, shard, role: Role::Leader, .. } => {
                self.leaders.insert(shard, node);
            }
            EventKind::ClockSet { node, .. } => self.disturbed_nodes.push(node),
            EventKind::MessageDelayed { id, .. } => {
                self.delayed.insert(id);
                if self.delayed.len() > DELAYED_MAX {
                    self.delayed.pop_first();
                }
            }
            EventKind::MessageDelivered { id, shard, from, to, .. } if self.delayed.remove(&id) => {
                self.is_outdated = true;
                match (shard, from, to) {
                    (Some(shard), ..) => self.disturbed.push(shard),
                    (None, Endpoint::Node(_), Endpoint::Node(to)) => self.disturbed_nodes.push(to),
                    (None, ..) => {}
                }
            }
            _ => {}
        }
        if let Some(fault) = Fault::of(&event.kind) {
            let hit = self.leaders.iter().filter(|(_, node)| fault.is_at(**node));
            self.disturbed.extend(hit.map(|(shard, _)| *shard));
        }
        if let Some(shard) = only_shard_affected(&event.kind) {
            self.changed.push(shard);
            self.is_outdated |= !self.disturbed.is_empty();
            return;
        }
        self.is_outdated |= !matches!(
            event.kind,
            EventKind::MessageSent { .. }
                | EventKind::MessageDelivered { .. }
                | EventKind::MessageDropped { .. }
                | EventKind::MessageDelayed { .. }
                | EventKind::MessageDuplicated { .. }
                | EventKind::MessageReleased { .. }
                | EventKind::Applied { .. }
                | EventKind::WriteApplied { .. }
                | EventKind::StaleRefused { .. }
                | EventKind::SnapshotTaken { .. }
                | EventKind::Invoked { .. }
                | EventKind::Scanned { .. }
                | EventKind::Completed { .. }
                | EventKind::RouteRepaired { .. }
                | EventKind::PlacementStep { .. }
                | EventKind::PlacementReached { .. }
                | EventKind::ShardHot { .. }
                | EventKind::HotSpotMoves { .. }
                | EventKind::ShardLarge { .. }
                | EventKind::StepRefused { .. }
                | EventKind::RequestEnded { .. }
        );
    }

    /// The ranges that the cluster can serve now, if they have changed.
    pub(crate) fn update(&mut self, cluster: &Cluster) -> Option<Rc<Vec<KeyRange>>> {
        if !self.is_outdated && self.changed.is_empty() {
            return None;
        }
        let changed = std::mem::take(&mut self.changed);
        if self.is_outdated || !changed.iter().all(|shard| self.judge_one(cluster, *shard)) {
            self.judge_all(cluster);
        }
        let works = |shard| self.verdicts.iter().any(|it| it.shard == shard && it.works);
        let served = self.verdicts.iter().filter(|it| it.works && it.left.is_none_or(works));
        if self.served.iter().eq(served.clone().map(|it| &it.range)) {
            return None;
        }
        self.served = Rc::new(served.map(|it| it.range).collect());
        Some(Rc::clone(&self.served))
    }

    /// Returns false if the shard is new or has another range, because that affects others.
    fn judge_one(&mut self, cluster: &Cluster, shard: ShardId) -> bool {
        let replicas: Vec<ReplicaStatus> =
            cluster.nodes.iter().filter_map(|node| node.replica_status(shard)).collect();
        let newest = shards(replicas.iter().filter_map(|r| r.descriptor.clone())).pop();
        let known = self.verdicts.iter_mut().find(|it| it.shard == shard);
        let Some((newest, known)) =
            newest.zip(known).filter(|(new, known)| new.range == known.range)
        else {
            return false;
        };
        *known = judge(cluster, &newest, &replicas);
        true
    }

    fn judge_all(&mut self, cluster: &Cluster) {
        let replicas: Vec<ReplicaStatus> =
            cluster.nodes.iter().flat_map(Node::replica_statuses).collect();
        let mut disturbed = std::mem::take(&mut self.disturbed);
        let nodes = std::mem::take(&mut self.disturbed_nodes);
        let on_nodes = replicas.iter().filter(|r| nodes.contains(&r.address.node));
        disturbed.extend(on_nodes.map(|r| r.address.shard));
        self.is_outdated = !disturbed.is_empty();
        let shards = shards(replicas.iter().filter_map(|r| r.descriptor.clone()));
        self.verdicts = shards.iter().map(|shard| judge(cluster, shard, &replicas)).collect();
        self.verdicts.iter_mut().for_each(|it| it.works &= !disturbed.contains(&it.shard));
    }
}

fn only_shard_affected(event: &EventKind) -> Option<ShardId> {
    match event {
        EventKind::MessageDelivered { kind: MessageKind::Snapshot, .. }
        | EventKind::ReplicaStarted { .. }
        | EventKind::ReplicaDestroyed { .. }
        | EventKind::ReplicaSlept { .. }
        | EventKind::ReplicaWoke { .. }
        | EventKind::RoleChanged { .. }
        | EventKind::SteppedDown { .. }
        | EventKind::TransferStarted { .. }
        | EventKind::SnapshotInstalled { .. }
        | EventKind::MembershipApplied { .. } => event.shard(),
        _ => None,
    }
}

/// `replicas` may include those of other shards.
fn judge(cluster: &Cluster, descriptor: &Descriptor, replicas: &[ReplicaStatus]) -> Verdict {
    let Descriptor { shard, range, .. } = *descriptor;
    let own: Vec<_> = replicas.iter().filter(|r| r.address.shard == shard).collect();
    let left = cluster.nodes.iter().find_map(|node| node.merge_target(descriptor));
    Verdict { shard, range, left, works: !cluster.holds_timers() && can_serve(cluster, &own) }
}

/// Whether one of a shard's replicas can be elected and commit.
fn can_serve(cluster: &Cluster, replicas: &[&ReplicaStatus]) -> bool {
    let election_flush = Duration::from_nanos(cluster.options.longest_flush_ns());
    let healthy: Vec<Healthy<'_>> =
        replicas.iter().filter_map(|replica| Healthy::check(cluster, replica)).collect();
    let is_connected = |one: NodeId, other: NodeId| {
        one == other || cluster.wire.is_healthy(one, other) && cluster.wire.is_healthy(other, one)
    };
    let can_lead = |candidate: &Healthy<'_>| {
        let address = candidate.status.address;
        let can_follow = |other: &Healthy<'_>| {
            let flushes_in_time = other.flush_latency <= election_flush || candidate.leads(other);
            let is_behind = other.last_entry <= candidate.last_entry;
            flushes_in_time && is_behind && is_connected(address.node, other.status.address.node)
        };
        let is_live = |replica| {
            healthy.iter().any(|other| other.status.address.replica == replica && can_follow(other))
        };
        let node = cluster.node(address.node).ok();
        let membership = node.and_then(|node| node.newest_membership(address.shard));
        membership.is_some_and(|membership| {
            let is_voter = membership.voter_ids().any(|voter| voter == address.replica);
            (is_voter || candidate.status.leads()) && has_quorum(&membership, is_live)
        })
    };
    healthy.iter().any(|candidate| !candidate.status.is_apply_held && can_lead(candidate))
}

/// An initialized replica that can store entries, and whose node runs, flushes its disk and reaches clients.
struct Healthy<'a> {
    status: &'a ReplicaStatus,
    /// The last entry in its log.
    last_entry: Option<LogId>,
    flush_latency: Duration,
}

impl<'a> Healthy<'a> {
    fn check(cluster: &Cluster, status: &'a ReplicaStatus) -> Option<Self> {
        let is_initialized = status.raft.is_some() && status.descriptor.is_some();
        let node = cluster.node(status.address.node).ok().filter(|_| is_initialized)?;
        let is_healthy = cluster.faults().health(node.id()).can_serve()
            && !node.has_stuck_snapshot(status.address.shard);
        is_healthy.then(|| Self {
            status,
            last_entry: node.last_log_id(status.address),
            flush_latency: cluster.medium(node).latency(),
        })
    }

    /// Whether it leads, and the other replica follows it.
    fn leads(&self, other: &Self) -> bool {
        let leader = other.status.raft.as_ref().and_then(|raft| raft.leader);
        self.status.leads() && leader == Some(self.status.address.replica)
    }
}

#[cfg(test)]
mod tests {
    use shardscope_core::runtime::Time;

    use super::*;
    use crate::options::Options;

    /// Given two shards on `n1` to `n3`: the first keys of those that can still be served after `events`.
    fn servable_after(events: &[EventKind]) -> Vec<u64> {
        let options = Options { initial_shards: 2, ..Options::seeded(1) };
        let cluster = Cluster::new(&options, false).expect("the options are valid");
        while cluster.runtime.fire_next(Time::from_nanos(500_000_000)).is_some() {}
        let mut ranges = ServableRanges::default();
        assert_eq!(ranges.update(&cluster).map(|served| served.len()), Some(2));
        for kind in events {
            ranges.note(&Event { seq: 0, time: cluster.runtime.now(), kind: kind.clone() });
        }
        ranges.update(&cluster);
        ranges.served.iter().map(|range| range.start.0).collect()
    }

    #[test]
    fn a_clock_change_disturbs_only_the_shards_on_its_node() {
        let set = |node| EventKind::ClockSet { node: NodeId(node), offset_ns: 1, drift_ppm: 0 };
        assert_eq!(servable_after(&[set(5)]), [1, 101]);
        assert!(servable_after(&[set(3)]).is_empty());
    }

    #[test]
    fn a_delayed_message_disturbs_only_its_shard() {
        let delayed = EventKind::MessageDelayed { id: 7, by_ns: 3_000_000_000 };
        let (from, to) = (Endpoint::Node(NodeId(1)), Endpoint::Node(NodeId(2)));
        let (kind, shard) = (MessageKind::Heartbeat, Some(ShardId(1)));
        let delivered =
            |id| EventKind::MessageDelivered { id, kind, reply: false, shard, from, to };
        assert_eq!(servable_after(&[delayed.clone(), delivered(8)]), [1, 101]);
        assert_eq!(servable_after(&[delayed, delivered(7)]), [101]);
    }
}

//! What placement learns from heartbeats and replies.
//!
//! A crash loses all of it except the descriptors, which `store` keeps. Placement needs the old
//! descriptor to notice which members have left a shard.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use litemap::LiteMap;

use super::health::{Evidence, HEARTBEAT_TTL, NodeState, REPORT_TTL};
use super::store::ReplicaLocation;
use super::{Layout, OWNER, Placement};
use crate::id::{NodeId, ReplicaId, ShardId};
use crate::key::{Descriptor, Key, Member};
use crate::message::{Heartbeat, LedShard, Message, ShardLocation};
use crate::network::{Envelope, ReplyTo};
use crate::runtime::Time;
use crate::traffic::Endpoint;

/// What placement has learned since it started.
#[derive(Default)]
pub(super) struct HeartbeatState {
    started_at: Time,
    /// When each node last reported that it holds a replica.
    held_at: LiteMap<NodeId, Time>,
    leaders: LiteMap<ShardId, KnownLeader>,
    /// For each node, the first replica id that can be on its current disk.
    min_replica_ids: LiteMap<NodeId, ReplicaId>,
    /// For each node, the replicas whose rows it cannot read.
    damaged: LiteMap<NodeId, Vec<ReplicaId>>,
}

/// The last known leader of a shard.
#[derive(Clone, Copy)]
struct KnownLeader {
    node: NodeId,
    term: u64,
    reported_at: Time,
    /// Since when the shard's leaders have reported without a gap.
    in_contact_since: Time,
}

impl HeartbeatState {
    pub(super) fn new(started_at: Time) -> Self {
        Self { started_at, ..Self::default() }
    }

    pub(super) fn forget(&mut self, shard: ShardId) {
        self.leaders.remove(&shard);
    }
}

impl Placement {
    /// Whether the node has sent a heartbeat recently.
    pub fn is_live(&self, node: NodeId) -> bool {
        self.0.health.borrow().is_live(node, self.0.runtime.now())
    }

    /// What placement thinks of the node.
    pub fn node_state(&self, node: NodeId) -> NodeState {
        self.0.health.borrow().state(node, self.is_draining(node), self.0.runtime.now())
    }

    pub(super) fn record(&self, node: NodeId, evidence: Evidence) {
        self.0.health.borrow_mut().record(node, evidence, self.0.runtime.now());
    }

    /// Whether the node has recently reported a replica, or has had no time to.
    pub(super) fn holds_replicas(&self, node: NodeId) -> bool {
        let HeartbeatState { held_at, started_at, .. } = &*self.0.heartbeats.borrow();
        self.0.runtime.now().since(*held_at.get(&node).unwrap_or(started_at)) <= REPORT_TTL
    }

    /// How long ago a leader of the shard last reported, or placement started.
    pub(super) fn unreported_for(&self, shard: ShardId) -> Duration {
        let HeartbeatState { leaders, started_at, .. } = &*self.0.heartbeats.borrow();
        self.0
            .runtime
            .now()
            .since(leaders.get(&shard).map_or(*started_at, |known| known.reported_at))
    }

    /// Whether the shard's leaders have been reporting for so long that all its members could have sent a heartbeat.
    pub(super) fn is_in_contact(&self, shard: ShardId) -> bool {
        let now = self.0.runtime.now();
        self.0.heartbeats.borrow().leaders.get(&shard).is_some_and(|known| {
            now.since(known.reported_at) <= REPORT_TTL
                && now.since(known.in_contact_since) >= HEARTBEAT_TTL
        })
    }

    /// The last known leader of the shard.
    pub(super) fn leader(&self, shard: ShardId) -> Option<NodeId> {
        self.0.heartbeats.borrow().leaders.get(&shard).map(|known| known.node)
    }

    /// Records the leader of a shard. Returns false if another node has led it in a newer term (PD
    /// also ignores region heartbeats with an older term).
    pub(super) fn record_leader(&self, shard: ShardId, leader: NodeId, term: u64) -> bool {
        let mut heartbeats = self.0.heartbeats.borrow_mut();
        let (known, now) = (heartbeats.leaders.get(&shard).copied(), self.0.runtime.now());
        let leads = known.is_none_or(|known| term >= known.term);
        plant!(DeposedLeaderBelieved => let leads = true);
        if leads {
            let recent = known.filter(|known| now.since(known.reported_at) <= REPORT_TTL);
            let in_contact_since = recent.map_or(now, |known| known.in_contact_since);
            let known = KnownLeader { node: leader, term, reported_at: now, in_contact_since };
            heartbeats.leaders.insert(shard, known);
        }
        leads
    }

    /// The members that were on a disk that their node has lost, or whose rows are damaged.
    pub(super) fn lost_with_disk(&self, descriptor: &Descriptor) -> BTreeSet<ReplicaId> {
        let HeartbeatState { min_replica_ids, damaged, .. } = &*self.0.heartbeats.borrow();
        let lost = |m: &&Member| {
            min_replica_ids.get(&m.node).is_some_and(|min_replica_id| m.replica < *min_replica_id)
                || damaged.get(&m.node).is_some_and(|damaged| damaged.contains(&m.replica))
        };
        descriptor.members.iter().filter(lost).map(|m| m.replica).collect()
    }

    /// Whether a majority of the voters count towards a quorum, and have not lost their data.
    #[doc(hidden)]
    pub fn has_quorum(&self, descriptor: &Descriptor) -> bool {
        let (lost, voters) =
            (self.lost_with_disk(descriptor), descriptor.members.iter().filter(|m| m.voter));
        let usable = voters.clone().filter(|m| {
            self.node_state(m.node).rights().counts_for_quorum && !lost.contains(&m.replica)
        });
        2 * usable.count() > voters.count()
    }

    /// The location of a removed replica that may be destroyed now. An old or damaged one stays until the shard that has
    /// its keys works, because it may be part of the only backup.
    pub(super) fn destroyable(&self, replica: ReplicaId) -> Option<ReplicaLocation> {
        let store = &self.0.store;
        let location = store.removed_replica(replica)?;
        if !self.0.heartbeats.borrow().damaged.get(&location.node)?.contains(&replica) {
            return Some(location);
        }
        let works =
            |shard: &Arc<Descriptor>| self.leader(shard.shard).is_some() && self.has_quorum(shard);
        // Any shard may have the keys of one that was absorbed.
        let heirs = store.shard(location.shard).map_or_else(|| store.shards(), |shard| vec![shard]);
        heirs.iter().all(works).then_some(location)
    }

    pub(super) fn receive(&self, envelope: &Envelope<Message>) {
        match (&envelope.payload, envelope.from) {
            (Message::Heartbeat(heartbeat), Endpoint::Node(node)) => {
                self.handle_heartbeat(node, heartbeat);
            }
            (Message::Restarted, Endpoint::Node(node)) => {
                self.record(node, Evidence::Restarted);
                self.resync(node);
            }
            (Message::Guard(message), Endpoint::Node(node)) => self.testify(node, message),
            (Message::SlowNodes(nodes), _) => {
                nodes.iter().for_each(|node| self.record(*node, Evidence::Slow));
            }
            (Message::Locate(key), client) => {
                self.0.load.borrow_mut().demand.record_lookup(client, *key, self.0.runtime.now());
                let answer = Message::LocateReply(self.locate(*key));
                self.0.network.reply(&ReplyTo::from(envelope), answer);
            }
            (Message::Join, Endpoint::Node(node)) => {
                self.resync(node);
                self.0.runtime.spawn(OWNER, self.clone().handle_join(ReplyTo::from(envelope)));
            }
            _ => {}
        }
    }

    /// Replies to a node with an empty disk with a new replica id.
    async fn handle_join(self, reply_to: ReplyTo) {
        // Otherwise the node asks again.
        if self.secure_ids(None, 1).await {
            self.0.network.reply(&reply_to, Message::JoinReply(self.0.store.allocate_replica()));
        }
    }

    /// Updates placement's state, and replies with the replicas that the node must destroy.
    fn handle_heartbeat(&self, node: NodeId, heartbeat: &Heartbeat) {
        self.record(node, Evidence::Heartbeat { is_stuck: heartbeat.stalled });
        self.record_replicas(node, heartbeat);
        self.record_min_replica_id(node, heartbeat.min_replica_id);
        self.record_follower_loads(node, &heartbeat.follows);
        for led @ LedShard { descriptor, term, load, silent } in &heartbeat.leads {
            if self.update_shard(descriptor, node, *term) {
                self.0.health.borrow_mut().record_report(descriptor, silent, self.0.runtime.now());
                self.report_leader(descriptor.shard);
                self.record_load(descriptor, load);
                self.check_size(node, led);
            }
        }
        self.sync(node);
        if self.is_recovering() {
            return;
        }
        if !heartbeat.damaged.is_empty() {
            self.replace_lost_replicas();
        }
        self.find_strays(node, &heartbeat.holds);
        self.destroy_removed_replicas(node);
        self.schedule();
        let held = heartbeat.holds.iter().copied();
        let gone: Vec<(ShardId, ReplicaId)> =
            held.filter(|(_, replica)| self.destroyable(*replica).is_some()).collect();
        if !gone.is_empty() {
            let (from, to) = (Endpoint::Placement, Endpoint::Node(node));
            self.0.network.send(Envelope::new(from, to, None, Message::DestroyReplicas(gone)));
        }
    }

    fn record_replicas(&self, node: NodeId, heartbeat: &Heartbeat) {
        let mut heartbeats = self.0.heartbeats.borrow_mut();
        heartbeats.damaged.insert(node, heartbeat.damaged.clone());
        if !heartbeat.holds.is_empty() {
            heartbeats.held_at.insert(node, self.0.runtime.now());
        }
    }

    fn record_min_replica_id(&self, node: NodeId, min_replica_id: ReplicaId) {
        let before = self
            .0
            .heartbeats
            .borrow_mut()
            .min_replica_ids
            .insert(node, min_replica_id)
            .unwrap_or_default();
        // A node that has checked its disk may be back with an earlier one.
        let is_back = (ReplicaId(1)..before).contains(&min_replica_id);
        if before >= min_replica_id && !is_back {
            // The heartbeat was delayed, or its node has not joined yet.
            self.0.heartbeats.borrow_mut().min_replica_ids.insert(node, before);
            return;
        }
        self.replace_lost_replicas();
    }

    pub(super) fn replace_lost_replicas(&self) {
        for known in self.0.store.shards() {
            if !self.lost_with_disk(&known).is_empty() {
                self.ensure_driver(known.shard);
            }
        }
    }

    fn locate(&self, key: Key) -> Option<ShardLocation> {
        let holds = |d: &Arc<Descriptor>| d.range.contains(key);
        let found = self.0.store.shards().into_iter().filter(holds).max_by_key(|d| d.epoch)?;
        let leader = self.leader(found.shard);
        Some(ShardLocation { descriptor: (*found).clone(), leader })
    }

    /// Records a descriptor that any replica has applied, unless placement knows a newer one.
    pub(super) fn learn_shard(&self, descriptor: &Descriptor) {
        let (store, shard) = (&self.0.store, descriptor.shard);
        if store.shard(shard).is_none_or(|old| old.epoch < descriptor.epoch)
            && !store.is_absorbed(shard)
        {
            self.store_shard(descriptor);
        }
    }

    fn store_shard(&self, descriptor: &Descriptor) {
        let gone = self.0.store.update_shard(descriptor);
        gone.into_iter().for_each(|replica| self.ensure_destroyed(replica));
    }

    /// Records a shard's descriptor as reported by its leader. Returns false if placement knows a
    /// newer descriptor or leader.
    pub(super) fn update_shard(&self, descriptor: &Descriptor, leader: NodeId, term: u64) -> bool {
        let shard = descriptor.shard;
        let old = self.0.store.shard(shard);
        let outdated = old.as_ref().is_some_and(|old| old.epoch > descriptor.epoch);
        if outdated || self.0.store.is_absorbed(shard) || !self.record_leader(shard, leader, term) {
            return false;
        }
        if old.is_none_or(|old| *old != *descriptor) {
            self.store_shard(descriptor);
        }
        // Only a target gives a shard learners. If placement has lost it, the shard stays as it is.
        let has_learners = !descriptor.joint && descriptor.members.iter().any(|m| !m.voter);
        if has_learners && !self.is_recovering() && self.0.store.layout(shard).is_none() {
            self.0.store.set_layout(shard, Layout::of(descriptor));
        }
        // The driver that started this change may be gone, and the child of a split has never had one. If a driver
        // is running, it finishes the change.
        let target = self.0.store.layout(shard);
        // A learner that was ordered can exist without being a member: its entry was not committed.
        let misses_target = target.is_some_and(|layout| {
            !layout.is_reached(&descriptor.members)
                || !self.0.store.ordered_learners(shard).is_empty()
        });
        plant!(ChildInheritsLayout => let misses_target = false);
        let unfinished =
            descriptor.joint || misses_target || !self.lost_with_disk(descriptor).is_empty();
        if unfinished && !self.0.active.borrow().drivers.contains_key(&shard) {
            self.ensure_driver(shard);
        }
        true
    }
}

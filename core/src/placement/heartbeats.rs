//! What placement learns from heartbeats and replies.
//!
//! A crash loses all of it except the descriptors, which `store` keeps. Placement needs the old
//! descriptor to notice which members have left a shard.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use litemap::LiteMap;

use super::driver::DriverHandle;
use super::health::{Evidence, HEARTBEAT_TTL, NodeState, REPORT_TTL};
use super::state::State;
use super::store::ReplicaLocation;
use super::{Layout, OWNER, Placement};
use crate::guard::GuardMessage;
use crate::id::{NodeId, ReplicaId, ShardId};
use crate::key::{Descriptor, Key, Member};
use crate::majority::has_majority;
use crate::message::{Heartbeat, LedShard, Message, ShardLocation};
use crate::network::{Envelope, ReplyTo};
use crate::runtime::Time;
use crate::traffic::Endpoint;

/// What placement has learned since it started.
#[derive(Default)]
pub(super) struct Reports {
    started_at: Time,
    /// When each node last reported that it holds a replica.
    held_at: LiteMap<NodeId, Time>,
    pub(super) leaders: LiteMap<ShardId, KnownLeader>,
    /// For each node, the first replica id that can be on its current disk.
    min_replica_ids: LiteMap<NodeId, ReplicaId>,
    /// For each node, the replicas whose rows it cannot read.
    damaged: LiteMap<NodeId, Vec<ReplicaId>>,
}

/// The last known leader of a shard.
#[derive(Clone, Copy)]
pub(super) struct KnownLeader {
    node: NodeId,
    term: u64,
    reported_at: Time,
    /// Since when the shard's leaders have reported without a gap.
    in_contact_since: Time,
}

impl Reports {
    pub(super) fn new(started_at: Time) -> Self {
        Self { started_at, ..Self::default() }
    }
}

impl State {
    pub(super) fn is_live(&self, node: NodeId) -> bool {
        self.health.is_live(node, self.now())
    }

    pub(super) fn node_state(&self, node: NodeId) -> NodeState {
        self.health.state(node, self.is_draining(node), self.now())
    }

    pub(super) fn record(&mut self, node: NodeId, evidence: Evidence) {
        self.health.record(node, evidence, self.now());
    }

    /// Whether the node has recently reported a replica, or has had no time to.
    pub(super) fn holds_replicas(&self, node: NodeId) -> bool {
        let Reports { held_at, started_at, .. } = &self.reports;
        self.now().since(*held_at.get(&node).unwrap_or(started_at)) <= REPORT_TTL
    }

    /// How long ago a leader of the shard last reported, or placement started.
    pub(super) fn unreported_for(&self, shard: ShardId) -> Duration {
        let Reports { leaders, started_at, .. } = &self.reports;
        self.now().since(leaders.get(&shard).map_or(*started_at, |known| known.reported_at))
    }

    /// Whether the shard's leaders have been reporting for so long that all its members could have sent a heartbeat.
    pub(super) fn is_in_contact(&self, shard: ShardId) -> bool {
        let now = self.now();
        self.reports.leaders.get(&shard).is_some_and(|known| {
            now.since(known.reported_at) <= REPORT_TTL
                && now.since(known.in_contact_since) >= HEARTBEAT_TTL
        })
    }

    /// The last known leader of the shard.
    pub(super) fn leader(&self, shard: ShardId) -> Option<NodeId> {
        self.leader_and_term(shard).map(|(node, _)| node)
    }

    pub(super) fn leader_and_term(&self, shard: ShardId) -> Option<(NodeId, u64)> {
        self.reports.leaders.get(&shard).map(|known| (known.node, known.term))
    }

    /// Records the leader of a shard. Returns false if another node has led it in a newer term (PD
    /// also ignores region heartbeats with an older term).
    pub(super) fn record_leader(&mut self, shard: ShardId, leader: NodeId, term: u64) -> bool {
        let (known, now) = (self.reports.leaders.get(&shard).copied(), self.now());
        let leads = known.is_none_or(|known| term >= known.term);
        plant!(DeposedLeaderBelieved => let leads = true);
        if leads {
            let recent = known.filter(|known| now.since(known.reported_at) <= REPORT_TTL);
            let in_contact_since = recent.map_or(now, |known| known.in_contact_since);
            let known = KnownLeader { node: leader, term, reported_at: now, in_contact_since };
            self.reports.leaders.insert(shard, known);
        }
        leads
    }

    /// The members that were on a disk that their node has lost, or whose rows are damaged.
    pub(super) fn lost_with_disk(&self, descriptor: &Descriptor) -> BTreeSet<ReplicaId> {
        let Reports { min_replica_ids, damaged, .. } = &self.reports;
        let lost = |m: &&Member| {
            min_replica_ids.get(&m.node).is_some_and(|min_replica_id| m.replica < *min_replica_id)
                || damaged.get(&m.node).is_some_and(|damaged| damaged.contains(&m.replica))
        };
        descriptor.members.iter().filter(lost).map(|m| m.replica).collect()
    }

    /// Whether a majority of the voters count towards a quorum, and have not lost their data.
    pub(super) fn has_quorum(&self, descriptor: &Descriptor) -> bool {
        let (lost, voters) =
            (self.lost_with_disk(descriptor), descriptor.members.iter().filter(|m| m.voter));
        has_majority(voters, |m| {
            self.node_state(m.node).rights().counts_for_quorum && !lost.contains(&m.replica)
        })
    }

    /// The location of a removed replica that may be destroyed now. An old or damaged one stays until the shard that has
    /// its keys works, because it may be part of the only backup.
    pub(super) fn destroyable(&self, replica: ReplicaId) -> Option<ReplicaLocation> {
        let store = &self.store;
        let location = store.removed_replica(replica)?;
        if !self.reports.damaged.get(&location.node)?.contains(&replica) {
            return Some(location);
        }
        let works =
            |shard: &Arc<Descriptor>| self.leader(shard.shard).is_some() && self.has_quorum(shard);
        // Any shard may have the keys of one that was absorbed.
        let heirs = store.shard(location.shard).map_or_else(|| store.shards(), |shard| vec![shard]);
        heirs.iter().all(works).then_some(location)
    }

    /// Updates placement's state, and returns the replicas that the node must destroy.
    fn handle_heartbeat(&mut self, node: NodeId, beat: &Heartbeat) -> Vec<(ShardId, ReplicaId)> {
        self.record(node, Evidence::Heartbeat { is_stuck: beat.stalled });
        self.reports.damaged.insert(node, beat.damaged.clone());
        if !beat.holds.is_empty() {
            self.reports.held_at.insert(node, self.now());
        }
        self.record_min_replica_id(node, beat.min_replica_id);
        self.work.load.record_followers(node, &beat.follows, self.now());
        let mut wishes = Vec::new();
        for led @ LedShard { descriptor, term, silent, .. } in &beat.leads {
            if self.update_shard(descriptor, node, *term) {
                self.health.record_report(descriptor, silent, self.now());
                self.update_driver(descriptor.shard, DriverHandle::report_leader);
                wishes.extend(self.record_load(led));
                self.check_size(node, led);
            }
        }
        self.sync(node);
        if self.is_recovering() {
            return Vec::new();
        }
        if !beat.damaged.is_empty() {
            self.replace_lost_replicas();
        }
        self.clean_up(node, &beat.holds);
        self.schedule(wishes);
        self.finish_drains();
        beat.holds.iter().copied().filter(|it| self.destroyable(it.1).is_some()).collect()
    }

    fn record_min_replica_id(&mut self, node: NodeId, min_replica_id: ReplicaId) {
        let known = self.reports.min_replica_ids.entry(node).or_default();
        // A node that has checked its disk may be back with an earlier one. Id 0 means that it has not joined yet.
        if min_replica_id != *known && min_replica_id > ReplicaId(0) {
            *known = min_replica_id;
            self.replace_lost_replicas();
        }
    }

    pub(super) fn replace_lost_replicas(&mut self) {
        for known in self.store.shards() {
            if !self.lost_with_disk(&known).is_empty() {
                self.ensure_driver(known.shard);
            }
        }
    }

    fn locate(&self, key: Key) -> Option<ShardLocation> {
        let holds = |d: &Arc<Descriptor>| d.range.contains(key);
        let found = self.store.shards().into_iter().filter(holds).max_by_key(|d| d.epoch)?;
        Some(self.location(&found))
    }

    /// Records a descriptor that any replica has applied, unless placement knows a newer one.
    pub(super) fn learn_shard(&mut self, descriptor: &Descriptor) {
        let (store, shard) = (&self.store, descriptor.shard);
        if store.shard(shard).is_none_or(|old| old.epoch < descriptor.epoch)
            && !store.is_absorbed(shard)
        {
            self.store_shard(descriptor);
        }
    }

    fn store_shard(&mut self, descriptor: &Descriptor) {
        let gone = self.store.update_shard(descriptor);
        gone.into_iter().for_each(|replica| self.ensure_destroyed(replica));
    }

    /// Records a shard's descriptor as reported by its leader. Returns false if placement knows a
    /// newer descriptor or leader.
    pub(super) fn update_shard(
        &mut self,
        descriptor: &Descriptor,
        leader: NodeId,
        term: u64,
    ) -> bool {
        let shard = descriptor.shard;
        let old = self.store.shard(shard);
        let outdated = old.as_ref().is_some_and(|old| old.epoch > descriptor.epoch);
        if outdated || self.store.is_absorbed(shard) || !self.record_leader(shard, leader, term) {
            return false;
        }
        if old.is_none_or(|old| *old != *descriptor) {
            self.store_shard(descriptor);
        }
        // Only a target gives a shard learners. If placement has lost it, the shard stays as it is.
        let has_learners = !descriptor.joint && descriptor.members.iter().any(|m| !m.voter);
        if has_learners && !self.is_recovering() && self.store.layout(shard).is_none() {
            self.store.set_layout(shard, Layout::of(descriptor));
        }
        // The driver that started this change may be gone, and the child of a split has never had one. If a driver
        // is running, it finishes the change.
        let target = self.store.layout(shard);
        // A learner that was ordered can exist without being a member: its entry was not committed.
        let misses_target = target.is_some_and(|layout| {
            !layout.is_reached(&descriptor.members)
                || !self.store.ordered_learners(shard).is_empty()
        });
        plant!(ChildInheritsLayout => let misses_target = false);
        let unfinished =
            descriptor.joint || misses_target || !self.lost_with_disk(descriptor).is_empty();
        if unfinished && !self.work.drivers.contains_key(&shard) {
            self.ensure_driver(shard);
        }
        true
    }
}

impl Placement {
    pub(super) fn receive(&self, envelope: &Envelope<Message>) {
        match (&envelope.payload, envelope.from) {
            (Message::Heartbeat(heartbeat), Endpoint::Node(node)) => {
                let gone = self.state().handle_heartbeat(node, heartbeat);
                if !gone.is_empty() {
                    self.send(node, Message::DestroyReplicas(gone));
                }
            }
            (Message::Restarted, Endpoint::Node(node)) => {
                self.state().record(node, Evidence::Restarted);
                self.state().resync(node);
            }
            // Placement is a witness of the node's disk.
            (Message::Guard(message), Endpoint::Node(node)) => {
                let stamps = match message {
                    GuardMessage::AskStamps => self.state().store.stamps(node, None),
                    GuardMessage::Announce(own) => self.state().store.stamps(node, Some(own)),
                    _ => return,
                };
                self.send(node, Message::Guard(GuardMessage::Stamps(stamps)));
            }
            (Message::SlowNodes(nodes), _) => {
                nodes.iter().for_each(|node| self.state().record(*node, Evidence::Slow));
            }
            (Message::Locate(key), client) => {
                self.state().work.load.demand.record_lookup(client, *key, self.0.runtime.now());
                let answer = Message::LocateReply(self.state().locate(*key));
                self.0.network.reply(&ReplyTo::from(envelope), answer);
            }
            (Message::Join, Endpoint::Node(node)) => {
                self.state().resync(node);
                self.0.runtime.spawn(OWNER, self.clone().handle_join(ReplyTo::from(envelope)));
            }
            _ => {}
        }
    }

    /// Replies to a node with an empty disk with a new replica id.
    async fn handle_join(self, reply_to: ReplyTo) {
        // Otherwise the node asks again.
        if self.secure_ids(None, 1).await {
            let replica = self.state().store.allocate_replica();
            self.0.network.reply(&reply_to, Message::JoinReply(replica));
        }
    }
}

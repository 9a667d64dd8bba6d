//! Puts idle shards to sleep and wakes them (TiKV: hibernated regions; CockroachDB: quiesced ranges).
//!
//! A sleeping replica has stopped its raft, so it needs no timer and sends no message. `replica/sleep.rs` decides
//! whether a replica is idle, and `replica/wake.rs` starts it again. Nodes that share shards exchange one heartbeat for
//! all of them (`neighbours.rs`).
//!
//! The leader decides when its shard sleeps. The shard must have had no request for a while, and every member whose
//! node is up must have the whole log. Then the leader's node asks the other nodes to put their replicas to sleep, for
//! many shards at once. When all of them sleep, the leader falls asleep too. If one refuses, or a request arrives
//! meanwhile, the leader's next heartbeat wakes the others.
//!
//! Any message wakes a replica, and waits until the replica is awake. Unless the message is from its leader, a follower
//! that wakes also wakes the leader, which wakes all others. When a missing node returns, it wakes the shards in which
//! it lacks a replica or entries. A node that restarts leads nothing, so it wakes the followers of the shards that it
//! led.

use std::time::Duration;

use futures::future::join_all;
use litemap::LiteMap;

use super::Node;
use super::replicas::add_nodes;
use crate::event::{Origin, Role};
use crate::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use crate::key::{Descriptor, Member};
use crate::message::{Message, PlacementOrder, SleepRequest};
use crate::network::{Envelope, ReplyTo};
use crate::raft::log_store::LogStore;
use crate::raft::rows;
use crate::raft::state::has_quorum;
use crate::replica::{FaultError, Replica, SleepState, Start, WakeReason};
use crate::runtime::Time;
use crate::traffic::Endpoint;

/// Maximum number of shards that a node puts to sleep at a time. This bounds the size of a message.
const SLEEP_REQUESTS_MAX: usize = 256;

/// A leader whose shard has had no requests for a while.
struct IdleLeader {
    leader: Replica,
    state: SleepState,
    /// The other members whose nodes are up. All of them must sleep before the leader does.
    followers: Vec<Member>,
}

impl Node {
    /// Wakes replicas that have lost their leader or their quorum, and puts idle shards to sleep.
    pub(super) fn check_sleeping_shards(&self) {
        let Some(sleep_after) = self.0.sleep_after else { return };
        self.send_node_up();
        self.wake_after_node_loss();
        self.wake_for_returned_nodes();
        self.wake_leaders_of_learners();
        let now = self.0.context.runtime.now();
        let idle = self.find_idle_leaders(now, sleep_after);
        if !idle.is_empty() {
            self.0.context.spawn(self.clone().put_to_sleep(idle, now));
        }
    }

    /// The leaders on this node whose shards have had no requests for `sleep_after`. Marks them as used
    /// `now`, so that the next check does not find them again.
    fn find_idle_leaders(&self, now: Time, sleep_after: Duration) -> Vec<IdleLeader> {
        let mut idle = Vec::new();
        for replica in self.awake_replicas() {
            if now.since(replica.last_used()) >= sleep_after && replica.is_leader() {
                replica.set_used_at(now);
                idle.extend(self.idle_state(&replica).map(|state| {
                    let others = other_members(&state.descriptor, self.id());
                    let followers = others.filter(|m| !self.is_missing(m.node)).copied().collect();
                    IdleLeader { leader: replica, state, followers }
                }));
                if idle.len() == SLEEP_REQUESTS_MAX {
                    break;
                }
            }
        }
        idle
    }

    /// The replica's state, if it may sleep.
    fn idle_state(&self, replica: &Replica) -> Option<SleepState> {
        replica.idle(|node| self.is_missing(node))
    }

    fn is_missing(&self, node: NodeId) -> bool {
        self.0.neighbours.borrow().is_missing(node)
    }

    /// Puts the followers of these leaders to sleep, and then the leaders.
    async fn put_to_sleep(self, idle: Vec<IdleLeader>, since: Time) {
        let context = &self.0.context;
        let mut requests: LiteMap<NodeId, Vec<SleepRequest>> = LiteMap::new();
        for IdleLeader { leader, state, followers } in &idle {
            // A heartbeat after the request would wake the followers.
            leader.set_heartbeats(false);
            for member in followers {
                requests.entry(member.node).or_default().push(SleepRequest {
                    shard: state.descriptor.shard,
                    replica: member.replica,
                    leader: leader.address().replica,
                    term: state.raft.term,
                    last: state.raft.last_log,
                });
            }
        }
        // The request must end before a follower notices that it has no leader.
        let timeout = Duration::from_millis(context.raft.election_timeout_min);
        let answers = join_all(requests.into_iter().map(async |(node, requests)| {
            let from = Endpoint::Node(context.node);
            let to = Endpoint::Node(node);
            let question = Message::Sleep(requests);
            match context.network.call(from, to, None, question, timeout).await {
                Ok(Message::SleepReply(shards)) => {
                    self.record_contact(node);
                    (node, shards)
                }
                _ => (node, Vec::new()),
            }
        }));
        let answers: Vec<(NodeId, Vec<ShardId>)> = answers.await;
        for IdleLeader { leader, state: before, followers } in idle {
            let ReplicaAddress { shard, replica, .. } = leader.address();
            let sleeps =
                |node| answers.iter().any(|(of, shards)| *of == node && shards.contains(&shard));
            let all_sleep = followers.iter().all(|m| sleeps(m.node));
            let is_unused = leader.last_used() == since;
            let state = self.idle_state(&leader).filter(|now| {
                all_sleep
                    && is_unused
                    && now.follows(replica, before.raft.term, before.raft.last_log)
            });
            match state {
                Some(state) => self.fall_asleep(&leader, state),
                None => leader.set_heartbeats(true),
            }
        }
    }

    /// Puts replicas to sleep at the request of their leaders, if they are idle and have the whole log.
    /// Replies with those that sleep.
    pub(super) fn sleep_if_idle(&self, reply_to: &ReplyTo, requests: &[SleepRequest]) {
        let mut asleep = Vec::new();
        for request in requests {
            let address = self.address(request.shard, request.replica);
            let here = self.replica(request.shard).filter(|here| here.address() == address);
            let Some(replica) = here else { continue };
            let agrees =
                |state: &SleepState| state.follows(request.leader, request.term, request.last);
            let idle = self.idle_state(&replica);
            if let Some(state) = idle.filter(|state| agrees(state) && !state.leads()) {
                self.fall_asleep(&replica, state);
            } else if !replica.asleep().is_some_and(|state| agrees(&state)) {
                continue;
            }
            asleep.push(request.shard);
        }
        if let Endpoint::Node(leader) = reply_to.requester() {
            self.record_contact(leader);
        }
        self.0.context.network.reply(reply_to, Message::SleepReply(asleep));
    }

    /// Adds a replica that sleeps from the beginning, if the cluster is new and its shards may sleep. Returns
    /// whether it did.
    pub(super) fn start_asleep(&self, address: ReplicaAddress, origin: Origin) -> bool {
        if self.0.sleep_after.is_none() || origin != Origin::Bootstrap {
            return false;
        }
        let Some(state) = SleepState::unused(address, self.disk()) else { return false };
        let replica = Replica::new(address, self.0.context.clone());
        self.0.replicas.insert(replica.clone());
        replica.record_start(&state);
        self.fall_asleep(&replica, state);
        true
    }

    fn fall_asleep(&self, replica: &Replica, state: SleepState) {
        replica.fall_asleep(state);
        self.0.replicas.forget_summary();
    }

    fn record_contact(&self, node: NodeId) {
        let now = self.0.context.runtime.now();
        self.0.neighbours.borrow_mut().record_contact(node, now);
    }

    /// Wakes the replica that must handle a message, and holds the message until the replica is awake.
    /// Returns the message if it does not have to wait.
    pub(super) fn hold_until_awake(
        &self,
        envelope: Envelope<Message>,
    ) -> Option<Envelope<Message>> {
        // Raft messages are admitted first. A replica need not wake to be destroyed, or to count its keys.
        let needs_raft = !matches!(
            envelope.payload,
            Message::Raft(_)
                | Message::Order(
                    PlacementOrder::Destroy { .. }
                        | PlacementOrder::CountKeys
                        | PlacementOrder::Measure
                )
        );
        let replica = envelope.shard.filter(|_| needs_raft).and_then(|shard| self.replica(shard));
        let Some(replica) = replica else { return Some(envelope) };
        replica.set_used();
        let leader = replica.asleep().and_then(|state| state.leader_node());
        let is_from_leader = matches!(envelope.payload, Message::Wake)
            && leader.map(Endpoint::Node) == Some(envelope.from);
        self.wake(
            &replica,
            if is_from_leader { WakeReason::LeaderMessage } else { WakeReason::Needed },
        );
        replica.hold_until_awake(envelope)
    }

    /// Wakes a replica, if it is asleep.
    pub(super) fn wake(&self, replica: &Replica, reason: WakeReason) {
        let Some(slept) = replica.wake(reason, self.leader_heard(replica)) else { return };
        self.0.replicas.forget_summary();
        if slept.leads() {
            // If its disk is stuck, the leader cannot ask for votes. Then its followers must elect another one.
            self.wake_members(&slept.descriptor, |_| true);
        }
        let campaigns = reason == WakeReason::ForcedElection
            || (slept.leads() && reason != WakeReason::QuorumLost);
        self.run(replica, Start { origin: Origin::Restart, campaigns });
        if reason == WakeReason::Needed {
            let leader = slept.leader_node();
            let leader = leader.filter(|node| !self.is_missing(*node));
            self.wake_members(&slept.descriptor, |node| Some(node) == leader);
        }
    }

    /// Whether a replica that has led is about to start as a follower, while its followers may sleep.
    pub(super) fn forgets_leadership(&self, replica: &Replica, start: Start) -> bool {
        let id = replica.address().replica;
        let vote = || LogStore::new(self.disk().clone(), id).vote();
        self.0.sleep_after.is_some()
            && !start.campaigns
            && replica.slept().is_none()
            && vote().is_some_and(|vote| vote.committed && vote.leader_id.voted_for == id)
    }

    /// Wakes the followers of a former leader. Otherwise they would mistake the `NodeUp` messages of its node for
    /// heartbeats.
    pub(super) fn wake_followers(&self, replica: &Replica) {
        if let Some(descriptor) = replica.descriptor() {
            self.wake_members(&descriptor, |_| true);
        }
    }

    /// Wakes a shard's replicas on other nodes.
    fn wake_members(&self, descriptor: &Descriptor, is_due: impl Fn(NodeId) -> bool) {
        let context = &self.0.context;
        for member in other_members(descriptor, context.node).filter(|m| is_due(m.node)) {
            let from = Endpoint::Node(context.node);
            let to = Endpoint::Node(member.node);
            let shard = Some(descriptor.shard);
            context.network.send(Envelope::new(from, to, shard, Message::Wake));
        }
    }

    /// Wakes all sleeping replicas for which `is_due` is true.
    fn wake_where(&self, reason: WakeReason, is_due: impl Fn(&SleepState) -> bool) {
        let due =
            self.0.replicas.filter(|replica| replica.asleep().is_some_and(|state| is_due(&state)));
        due.iter().for_each(|replica| self.wake(replica, reason));
    }

    /// When a replica last heard from its leader. While the replica sleeps, any message of the leader's node
    /// counts.
    pub(super) fn leader_heard(&self, replica: &Replica) -> Option<Time> {
        let leader = replica.asleep().and_then(|state| state.leader_node());
        let heard = leader.and_then(|node| self.0.neighbours.borrow().last_heard(node));
        heard.max(replica.leader_heard())
    }

    /// Tells the nodes with which this one shares shards that it is up.
    fn send_node_up(&self) {
        let context = &self.0.context;
        let summary = self.0.replicas.summary();
        let mut sharing = summary.sleeping_nodes.clone();
        for descriptor in summary.awake.iter().filter_map(Replica::descriptor) {
            add_nodes(&mut sharing, descriptor.members.iter());
        }
        sharing.retain(|node| *node != context.node);
        let mut neighbours = self.0.neighbours.borrow_mut();
        neighbours.update(&sharing, context.runtime.now());
        let min_replica_id = rows::min_replica_id(&context.disk).unwrap_or_default();
        for (node, is_missing) in neighbours.nodes() {
            if is_missing || neighbours.is_slow(node) {
                context.spawn(self.clone().look_for(node));
            }
            if !is_missing {
                let from = Endpoint::Node(context.node);
                let to = Endpoint::Node(node);
                let message = Message::NodeUp { min_replica_id };
                context.network.send(Envelope::new(from, to, None, message));
            }
        }
    }

    /// Finds out whether a slow node is fast again, or a missing one is back. If that does not know that it shares a
    /// shard with this one, it sends no `NodeUp` by itself.
    async fn look_for(self, node: NodeId) {
        let context = &self.0.context;
        let from = Endpoint::Node(context.node);
        let to = Endpoint::Node(node);
        let timeout = Duration::from_millis(context.raft.election_timeout_min);
        // Any node answers a request to put no replica to sleep.
        let (question, asked) = (Message::Sleep(Vec::new()), context.runtime.now());
        if context.network.call(from, to, None, question, timeout).await.is_ok() {
            self.record_contact(node);
            let is_slow = context.runtime.now().since(asked)
                > context.timeouts.slow_round_trip(&context.raft);
            self.0.neighbours.borrow_mut().set_slow(node, is_slow);
        }
    }

    /// Handles a `NodeUp` message. If its sender has lost a disk, wakes the replicas whose leaders were on
    /// it.
    pub(super) fn receive_node_up(&self, from: Endpoint, min_replica_id: ReplicaId) {
        let Endpoint::Node(node) = from else { return };
        let now = self.0.context.runtime.now();
        let has_new_disk = self.0.neighbours.borrow_mut().record_node_up(node, min_replica_id, now);
        if has_new_disk {
            self.wake_where(WakeReason::Needed, |state| {
                let is_lost = state.raft.leader.is_some_and(|leader| leader < min_replica_id);
                is_lost && state.leader_node() == Some(node)
            });
        }
    }

    /// Wakes followers whose leader's node is missing, and leaders that have lost their quorum.
    fn wake_after_node_loss(&self) {
        let raft = &self.0.context.raft;
        // Followers campaign an election timeout after the lease has run out. With one more check in between,
        // they would wake too late for that.
        let timeout = raft.election_timeout_max.saturating_sub(raft.heartbeat_interval);
        let now = self.0.context.runtime.now();
        let timeout = Duration::from_millis(timeout);
        let has_new = self.0.neighbours.borrow_mut().find_missing(now, timeout);
        plant!(SleeperNeverWakes => return);
        if !has_new {
            return;
        }
        let own = self.id();
        let is_here = |node: NodeId| node == own || !self.is_missing(node);
        self.wake_where(WakeReason::Needed, |state| {
            !state.leads() && !state.leader_node().is_some_and(is_here)
        });
        // If such a leader continued to lead, followers that hear it would not elect another one, even if it
        // does not hear them.
        self.wake_where(WakeReason::QuorumLost, |state| {
            let members = &state.descriptor.members;
            let is_live = |replica| members.iter().any(|m| m.replica == replica && is_here(m.node));
            state.leads() && !has_quorum(state.membership.membership(), is_live)
        });
    }

    /// Wakes leaders whose shards fell asleep without a member that is up now. Otherwise that member would lack
    /// entries, or not even exist, until a client uses the shard.
    fn wake_for_returned_nodes(&self) {
        if self.0.replicas.summary().lagging_nodes.iter().all(|node| self.is_missing(*node)) {
            return;
        }
        self.wake_where(WakeReason::Needed, |state| {
            state.leads() && state.lagging_members().any(|member| !self.is_missing(member.node))
        });
    }

    /// Wakes the leaders of learners that hear from no leader: the learner's node has restarted while the
    /// shard slept. A learner cannot campaign, so it would stay without a leader.
    fn wake_leaders_of_learners(&self) {
        let context = &self.0.context;
        let now = context.runtime.now();
        let timeout = Duration::from_millis(context.raft.election_timeout_max);
        for replica in self.awake_replicas() {
            let Some(raft) = replica.raft().filter(|raft| raft.status().role == Role::Learner)
            else {
                continue;
            };
            let last = replica.last_used().max(replica.leader_heard().unwrap_or_default());
            if now.since(last) >= timeout {
                // Otherwise the next check would find this replica again.
                replica.set_used();
                if let Some(descriptor) = raft.machine().descriptor() {
                    self.wake_members(&descriptor, |_| true);
                }
            }
        }
    }

    /// Makes the replica of `shard` campaign now, in the next term. With `pre_vote`, it first asks whether it could win.
    #[doc(hidden)]
    pub fn elect(&self, shard: ShardId, pre_vote: bool) -> Result<(), FaultError> {
        let replica = self.replica(shard).ok_or(FaultError::NoReplica)?;
        replica.force_election(pre_vote)?;
        self.wake(&replica, WakeReason::ForcedElection);
        Ok(())
    }

    /// If `hold`, the replica of `shard` stops applying entries, but still appends them to its log. Otherwise
    /// it applies them again.
    #[doc(hidden)]
    pub fn hold_apply(&self, shard: ShardId, hold: bool) -> Result<(), FaultError> {
        self.replica(shard).ok_or(FaultError::NoReplica)?.hold_apply(hold)
    }
}

/// The members on nodes other than `own`.
fn other_members(descriptor: &Descriptor, own: NodeId) -> impl Iterator<Item = &Member> {
    descriptor.members.iter().filter(move |member| member.node != own)
}

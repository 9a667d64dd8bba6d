//! Decides whether a replica may sleep, and keeps its state while it sleeps.
//!
//! A sleeping replica has no raft, so it needs no timer and sends no message. Its rows do not change, so its
//! last state stays correct.

use std::rc::Rc;

use super::{Replica, Stage, node_of};
use crate::event::{EventKind, Origin, Role};
use crate::id::{NodeId, ReplicaAddress, ReplicaId};
use crate::key::{Descriptor, Key, Member};
use crate::raft::log_store::LogStore;
use crate::raft::types::{NodeDisk, StoredMembership};
use crate::raft::{RaftStatus, rows};

/// The state of a replica when it fell asleep.
#[derive(Clone)]
pub(crate) struct SleepState {
    /// The shard as the replica had applied it.
    pub(crate) descriptor: Descriptor,
    /// The replica's role, term and log. All entries are applied.
    pub(crate) raft: RaftStatus,
    /// The newest membership.
    pub(crate) membership: StoredMembership,
    /// Number of keys.
    pub(crate) keys: u64,
    /// The first key of their upper half.
    pub(super) middle: Option<Key>,
}

impl SleepState {
    /// The state of a replica that starts asleep; `None` for every other replica. Only replicas of a new cluster start
    /// asleep: their shard has an elected leader, and nothing is written yet.
    ///
    /// After a restart nothing starts asleep, because the node does not know what happened in its shards meanwhile.
    pub(crate) fn unused(address: ReplicaAddress, disk: &NodeDisk) -> Option<Self> {
        let log = LogStore::new(disk.clone(), address.replica);
        let vote = log.vote().filter(|vote| vote.committed)?;
        let last_log = log.last_log_id().map_or(0, |id| id.index);
        if log.last().is_some() {
            return None;
        }
        let snapshot = rows::snapshot(disk, address.replica)?;
        let membership = snapshot.meta.last_membership.clone();
        let descriptor = snapshot.state.descriptor(membership.membership());
        let leader = vote.leader_id.voted_for;
        let leads = leader == address.replica;
        let followers = descriptor.members.iter().filter(|m| leads && m.replica != leader);
        let raft = RaftStatus {
            role: if leads { Role::Leader } else { Role::Follower },
            term: vote.leader_id.term,
            leader: Some(leader),
            last_log,
            committed: last_log,
            applied: last_log,
            snapshot: last_log,
            matched: followers.map(|m| (m.replica, last_log)).collect(),
        };
        let data = &snapshot.state.data;
        Some(Self { descriptor, raft, membership, keys: data.len() as u64, middle: data.middle() })
    }

    /// Whether the replica led when it fell asleep.
    pub(crate) fn leads(&self) -> bool {
        self.raft.role == Role::Leader
    }

    /// The node of the replica's leader.
    pub(crate) fn leader_node(&self) -> Option<NodeId> {
        node_of(&self.descriptor, self.raft.leader?)
    }

    /// For a leader: the other members that did not have the whole log.
    pub(crate) fn lagging_members(&self) -> impl Iterator<Item = &Member> {
        let RaftStatus { last_log, ref matched, leader, .. } = self.raft;
        let others = self.descriptor.members.iter().filter(move |m| Some(m.replica) != leader);
        others.filter(move |member| !matched.contains(&(member.replica, last_log)))
    }

    /// Whether the replica followed `leader` in `term`, and `last_log` is its last entry.
    pub(crate) fn follows(&self, leader: ReplicaId, term: u64, last_log: u64) -> bool {
        (self.raft.leader, self.raft.term, self.raft.last_log) == (Some(leader), term, last_log)
    }
}

impl Replica {
    /// The replica's state, if it may sleep: all its entries are applied, and no change is in progress. For a
    /// leader, the other members must also have the whole log, unless their nodes are missing.
    pub(crate) fn idle(&self, is_missing: impl Fn(NodeId) -> bool) -> Option<SleepState> {
        let raft = self.raft()?;
        let descriptor =
            raft.machine().descriptor().filter(|d| !d.joint && self.frozen().is_none())?;
        let status = raft.status();
        let last = status.last_log;
        let is_applied = status.committed == last && status.applied == last;
        let has_leader = match status.role {
            Role::Leader => raft.can_execute_orders() && !raft.is_transferring(),
            Role::Follower | Role::Learner => status.leader.is_some(),
            Role::Candidate => false,
        };
        if !is_applied || !has_leader || raft.machine().gate().is_closed() {
            return None;
        }
        let membership = raft.machine().membership();
        let (keys, middle) = raft.machine().state(|s| (s.data.len() as u64, s.data.middle()))?;
        let state = SleepState { descriptor, raft: status, membership, keys, middle };
        let is_complete =
            !state.leads() || state.lagging_members().all(|member| is_missing(member.node));
        is_complete.then_some(state)
    }

    /// Starts or stops a leader's heartbeats.
    pub(crate) fn set_heartbeats(&self, on: bool) {
        if let Some(raft) = self.raft() {
            raft.set_heartbeats(on);
        }
    }

    /// Stops the replica's raft.
    pub(crate) fn fall_asleep(&self, state: SleepState) {
        let context = &self.0.context;
        let ReplicaAddress { node, shard, replica } = self.0.address;
        debug_assert!(
            state.descriptor.member_on(node).is_some_and(|member| member.replica == replica),
            "only members sleep, because no leader would wake {replica}"
        );
        context.runtime.kill_scope(context.owner(replica));
        let stopped = self.0.stage.replace(Stage::Asleep(Rc::new(state)));
        drop(stopped);
        // The node does not check a sleeping replica, so the time asleep would otherwise count as a stall.
        self.0.apply_stall.reset();
        context.trace.record(EventKind::ReplicaSlept { node, shard, replica });
    }

    /// Records the start of a replica that sleeps from the beginning, as if it had just heard from its
    /// leader.
    pub(crate) fn record_start(&self, state: &SleepState) {
        let (trace, ReplicaAddress { node, shard, replica }) =
            (&self.0.context.trace, self.0.address);
        let origin = Origin::Bootstrap;
        let range = Some(state.descriptor.range);
        let epoch = state.descriptor.epoch;
        let role = state.raft.role;
        let term = state.raft.term;
        self.0.leader_heard.set(Some(self.0.context.runtime.now()));
        trace.record(EventKind::ReplicaStarted { node, shard, replica, origin, range, epoch });
        trace.record(EventKind::RoleChanged { node, shard, replica, role, term });
    }

    /// The replica's state if it is asleep.
    pub(crate) fn asleep(&self) -> Option<Rc<SleepState>> {
        match &*self.0.stage.borrow() {
            Stage::Asleep(state) => Some(Rc::clone(state)),
            Stage::Starting { .. } | Stage::Running(_) => None,
        }
    }

    /// The replica's state if it is asleep or still waking up.
    pub(crate) fn slept(&self) -> Option<Rc<SleepState>> {
        match &*self.0.stage.borrow() {
            Stage::Asleep(state) | Stage::Starting { slept: Some(state), .. } => {
                Some(Rc::clone(state))
            }
            Stage::Starting { slept: None, .. } | Stage::Running(_) => None,
        }
    }
}

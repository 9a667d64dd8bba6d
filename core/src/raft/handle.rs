//! One running `openraft::Raft` with its storage, behind an interface of this project's types.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{LinearizableReadError, RaftError};
use openraft::membership::{RaftMembership as _, RaftMembershipEdit as _};
use openraft::raft::linearizable_read::Linearizer;
use openraft::raft::{AppendEntriesRequest, SnapshotResponse};
use openraft::type_config::TypeConfigExt;
use openraft::{ChangeMembers, Config, Precondition, Raft, RaftMetrics, ServerState};
pub use shardscope_runtime::status::RaftStatus;

use super::candidates::{Candidate, RecentCandidates};
use super::compaction::Compaction;
use super::config::UNAPPLIED_MAX;
use super::entry::{Applied, Proposal};
use super::error::{ReadError, WriteError, read_error, stopped, write_error};
use super::log_store::LogStore;
use super::message::{AppendEntriesResponse, C, RaftReply, Rpc};
use super::prompt_replies::PromptReplies;
use super::state::votes;
use super::state_machine::StateMachine;
use super::to_node::NotifyNode;
use super::transport::{Carrier, Transport};
use super::types::{EntryPayload, LogId, Membership, NodeDisk, ReplicaNode, Snapshot};
use super::unanswered::{Busy, Workload};
use crate::event::Role;
use crate::id::{NodeId, ReplicaAddress, ReplicaId};
use crate::key::Epoch;
use crate::operation::ReadPolicy;
use crate::probe::{Probe, ProofKind, ReplyProof};
use crate::runtime::LocalInstant;
use crate::trace::Trace;
use crate::traffic::MessageKind;

/// A handle on a replica's running raft; cheap to clone.
#[derive(Clone)]
pub struct RaftHandle {
    pub(super) address: ReplicaAddress,
    pub(super) raft: Raft<C, StateMachine>,
    pub(super) machine: StateMachine,
    log: LogStore,
    candidates: RecentCandidates,
    pub(super) prompt_replies: PromptReplies,
    /// When the replica's role last changed, by its node's clock; `None` before it has a role.
    pub(super) role_since: Rc<Cell<Option<LocalInstant>>>,
    /// Since when a follower has had entries to store without storing any.
    storing_since: Rc<Cell<Option<LocalInstant>>>,
    /// The entries and offers of a leader that the replica has not answered yet.
    workload: Workload,
    /// When the replica last started to transfer its leadership.
    pub(super) transfer_started: Rc<Cell<Option<LocalInstant>>>,
    timer: Rc<Cell<ElectionTimer>>,
    /// Whether an election that was forced still waits in OpenRaft's queue.
    is_election_queued: Rc<Cell<bool>>,
}

/// The replica campaigns after a timeout only if its timer is on, and not held.
#[derive(Clone, Copy, Default)]
struct ElectionTimer {
    is_on: bool,
    is_held: bool,
}

/// What a replica needs to start its raft.
#[derive(Clone)]
pub struct RaftParts<P> {
    /// OpenRaft's configuration.
    pub config: Arc<Config>,
    /// Holds the replica's rows.
    pub disk: NodeDisk,
    /// Reaches the other replicas.
    pub transport: Transport<P>,
    /// Records events.
    pub trace: Trace,
    /// Reports facts to the checkers that no event contains.
    pub probe: Probe,
    /// Reports to the node.
    pub notify: NotifyNode,
}

impl RaftHandle {
    /// Starts the replica of `address` from its rows on the disk.
    pub async fn start<P: Carrier>(
        address: ReplicaAddress,
        parts: RaftParts<P>,
    ) -> Result<Self, String> {
        let log = LogStore::new(parts.disk.clone(), address.replica);
        Self::start_with(address, parts, log).await
    }

    /// Like [`start`](Self::start), with this view of its vote and log.
    pub(crate) async fn start_with<P: Carrier>(
        address: ReplicaAddress,
        parts: RaftParts<P>,
        log: LogStore,
    ) -> Result<Self, String> {
        let RaftParts { config, disk, transport, trace, probe, notify } = parts;
        plant!(ApplyQueueTooShort => let config = Self::with_short_queue(&config));
        let compaction = Compaction::new(config.max_in_snapshot_log_to_keep);
        let machine = StateMachine::new(address, disk, (trace, probe), notify, compaction);
        let candidates = RecentCandidates::new(&config);
        let prompt_replies = PromptReplies::new(&config, transport.slow_round_trip);
        let network = transport.for_replica(address.shard, &machine, &candidates, &prompt_replies);
        let raft = Raft::new(address.replica, config, network, log.clone(), machine.clone())
            .await
            .map_err(|fatal| fatal.to_string())?;
        let handle = Self {
            address,
            raft,
            machine,
            log,
            candidates,
            prompt_replies,
            role_since: Rc::default(),
            storing_since: Rc::default(),
            workload: Workload::default(),
            transfer_started: Rc::default(),
            timer: Rc::default(),
            is_election_queued: Rc::default(),
        };
        // An uninitialized replica votes and follows, but never campaigns.
        handle.set_ticking(handle.machine.is_initialized());
        plant!(LeaderRestoredInItsTerm => handle.resume_leading().await);
        Ok(handle)
    }

    /// Starts or stops the replica's timers. Without them it neither campaigns nor sends heartbeats.
    pub(crate) fn set_ticking(&self, on: bool) {
        self.raft.runtime_config().tick(on);
        self.set_elections(on);
    }

    /// Starts or stops a leader's heartbeats.
    pub(crate) fn set_heartbeats(&self, on: bool) {
        self.raft.runtime_config().heartbeat(on);
    }

    /// Sets whether the replica campaigns after an election timeout.
    pub(crate) fn set_elections(&self, on: bool) {
        self.set_timer(ElectionTimer { is_on: on, ..self.timer.get() });
    }

    pub(crate) fn hold_timer(&self, is_held: bool) {
        self.set_timer(ElectionTimer { is_held, ..self.timer.get() });
    }

    fn set_timer(&self, timer: ElectionTimer) {
        self.timer.set(timer);
        self.raft.runtime_config().elect(timer.is_on && !timer.is_held);
    }

    /// Shard, node and id of the replica.
    pub fn address(&self) -> ReplicaAddress {
        self.address
    }

    /// The replica's state machine.
    pub fn machine(&self) -> &StateMachine {
        &self.machine
    }

    /// The newest membership in the log. Raft uses a membership as soon as it is appended.
    pub(crate) fn newest_membership(&self) -> Membership {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.membership_config.membership().clone()
    }

    /// The replica's vote and log on the disk.
    pub fn log(&self) -> &LogStore {
        &self.log
    }

    /// Tells the leader to keep waiting for the reply to its request, until the result is dropped.
    pub(crate) fn mark_busy(&self) -> Busy {
        self.workload.add()
    }

    /// Answers a request of another replica.
    pub async fn answer(&self, kind: MessageKind, rpc: Rpc) -> RaftReply {
        let stopped = || RaftReply::NotNow { kind };
        match rpc {
            Rpc::Append(r) => self.append(r).await.map_or_else(stopped, RaftReply::Append),
            Rpc::Vote(r) => {
                // OpenRaft compares the candidate's last entry, which the request names, with its own.
                let r = r.for_voter(self.log.vote());
                lesson_plant!(VoteIgnoresLog => let r = self.pretend_longer_log(r));
                plant!(VoteGrantedTwice => return self.grant_second_vote(kind, r).await);
                let answered = self.raft.vote(r).await;
                answered.map_or_else(|_| stopped(), |response| RaftReply::Vote { kind, response })
            }
            Rpc::PreVote(r) => {
                let candidate = Candidate::from(&r);
                let answered = self.raft.pre_vote(r.for_voter(None)).await;
                answered.map_or_else(
                    |_| stopped(),
                    |mut response| {
                        response.vote_granted =
                            response.vote_granted && self.candidates.admit(candidate);
                        RaftReply::Vote { kind, response }
                    },
                )
            }
            Rpc::Offer { vote, last, .. } => {
                let _busy = self.mark_busy();
                // An append without entries conflicts if and only if this log does not reach up to `last`.
                let append = AppendEntriesRequest {
                    vote,
                    prev_log_id: last,
                    entries: Vec::new(),
                    leader_commit: None,
                };
                let answered = self.raft.append_entries(append).await;
                // The reply that this log has all entries promises as much as an installed snapshot. So the
                // entries must be durable.
                self.log.wait_until_durable().await;
                answered.map_or_else(|_| stopped(), |result| RaftReply::Offer(result.into()))
            }
            Rpc::Snapshot { vote, meta, state } => {
                let snapshot = Snapshot { meta, snapshot: state };
                let installed = self.raft.install_full_snapshot(vote, snapshot).await;
                let taken = |by: &SnapshotResponse<C>| by.vote == vote;
                installed.map_or_else(
                    |_| stopped(),
                    |response| RaftReply::Snapshot { taken: taken(&response), response },
                )
            }
            Rpc::HealthCheck => {
                self.wait_until_healthy().await;
                RaftReply::Healthy
            }
            Rpc::Ping => RaftReply::Healthy,
            // These need messages to other replicas, which only a node's replica can send.
            Rpc::SpeedCheck | Rpc::RequestTransfer => RaftReply::NotNow { kind },
            Rpc::Transfer(r) => self
                .raft
                .handle_transfer_leader(r)
                .await
                .map_or_else(|_| stopped(), RaftReply::Transfer),
        }
    }

    /// Stores entries, or answers a heartbeat. `None` if the raft has stopped.
    async fn append(&self, mut request: AppendEntriesRequest<C>) -> Option<AppendEntriesResponse> {
        if self.unapplied() >= UNAPPLIED_MAX {
            // The entries are stored, and the leader repeats up to where they are committed.
            request.leader_commit = None;
        }
        let (has_entries, previous) = (!request.entries.is_empty(), request.prev_log_id);
        let busy = has_entries.then(|| self.mark_busy());
        if has_entries {
            self.storing_since.update(|since| since.or_else(|| Some(C::now())));
        }
        let result = self.raft.append_entries(request).await.ok();
        let interval = Duration::from_millis(self.raft.config().heartbeat_interval);
        drop(busy);
        if has_entries {
            // A later append may still wait for the disk.
            self.storing_since.set(self.workload.is_busy().then(C::now));
        } else if self.storing_since.get().is_some_and(|since| C::now() - since > interval) {
            // OpenRaft answers heartbeats although the disk is stuck. A leader that needs this replica for its quorum
            // would then never step down, even if other replicas could commit without it.
            self.log.wait_until_durable().await;
        }
        Some(match result? {
            Ok(_) if !has_entries && self.workload.is_busy() => {
                AppendEntriesResponse::PartialSuccess(previous)
            }
            result => result.into(),
        })
    }

    /// Proposes an entry and waits until this replica has applied it, at most for `timeout`. Returns the
    /// entry's term and its result.
    pub(crate) async fn propose(
        &self,
        proposal: Proposal,
        timeout: Duration,
    ) -> Result<(u64, Applied), WriteError> {
        let done = C::timeout(timeout, self.raft.client_write(proposal)).await;
        let done = done.map_err(|_| WriteError::NotYet)?.map_err(write_error)?;
        Ok((done.log_id.leader_id.term, done.data))
    }

    /// Waits until a read of this leader's applied state is linearizable. Returns the proof.
    pub(crate) async fn read_barrier(
        &self,
        policy: ReadPolicy,
        timeout: Duration,
    ) -> Result<ReplyProof, ReadError> {
        let replica = self.address.replica;
        plant!(LeaseKeptAfterTransfer if self.keeps_lease() => return self.claim_lease());
        lesson_plant!(ReadWithoutReadIndex if self.is_leader() => return self.claim_quorum());
        let (linearizer, kind) = self.linearizer(policy).await?;
        // A leader reads no earlier than its own first entry, so this is the leader's term.
        let term = linearizer.read_log_id().committed_leader_id().term;
        // Does not use OpenRaft's timeout: its error contains the time of day, which wasm cannot read.
        match C::timeout(timeout, linearizer.await_ready(&self.raft)).await {
            Ok(Ok(_)) => Ok(ReplyProof { replica, term, kind }),
            Ok(Err(_)) => Err(ReadError::NotLeader(None)),
            Err(_) => Err(ReadError::Behind),
        }
    }

    /// The read index: a replica that has applied this entry can serve a read that arrives now. Only a leader
    /// answers.
    pub(crate) async fn read_index(&self, policy: ReadPolicy) -> Result<u64, ReadError> {
        Ok(self.linearizer(policy).await?.0.read_log_id().index())
    }

    /// Returns once this replica has applied the entry at `index`.
    pub(crate) async fn wait_until_applied(
        &self,
        index: u64,
        timeout: Duration,
    ) -> Result<(), ReadError> {
        let wait = self.raft.wait(None);
        let applied = wait.applied_index_at_least(Some(index), "a follower's read");
        match C::timeout(timeout, applied).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(_)) | Err(_) => Err(ReadError::Behind),
        }
    }

    async fn linearizer(
        &self,
        policy: ReadPolicy,
    ) -> Result<(Linearizer<C>, ProofKind), ReadError> {
        // A leader that is no longer a voter asks a quorum. Its lease would depend on the remaining voters alone, and a
        // single voter needs no other node to elect itself.
        let is_voter = || votes(&self.newest_membership(), self.address.replica);
        if policy == ReadPolicy::Lease && is_voter() {
            match self.raft.get_read_linearizer(openraft::ReadPolicy::LeaseRead).await {
                // The lease has expired: ask a quorum.
                Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(_))) => {}
                found => return found.map(|l| (l, ProofKind::Lease)).map_err(read_error),
            }
        }
        let found = self.raft.get_read_linearizer(openraft::ReadPolicy::ReadIndex).await;
        found.map(|l| (l, ProofKind::Quorum)).map_err(read_error)
    }

    /// Fails unless `epoch` is the one that this replica has applied.
    fn check_epoch(&self, epoch: Epoch) -> Result<(), WriteError> {
        plant!(StepWithoutPrecondition => return Ok(()));
        if self.machine.state(|s| s.epoch) == Some(epoch) { Ok(()) } else { Err(WriteError::Stale) }
    }

    /// Changes the membership if it is still the one that this replica has applied, at `epoch`.
    async fn change(
        &self,
        epoch: Epoch,
        change: ChangeMembers<ReplicaId, ReplicaNode>,
        keep_removed: bool,
    ) -> Result<(), WriteError> {
        self.check_epoch(epoch)?;
        // A membership is in force as soon as it is in the log, so the state machine could not refuse it.
        if self.machine.frozen().is_some() || self.machine.unapplied_merge_steps().next().is_some()
        {
            return Err(WriteError::Refused("the shard is being merged".into()));
        }
        let applied = self.machine.membership();
        let (old, mut last) = (applied.membership(), *applied.log_id());
        let new =
            change.apply(old, keep_removed).map_err(|e| WriteError::Refused(e.to_string()))?;
        // Voters always change through a joint configuration, also where OpenRaft would skip it.
        if old.get_joint_config().last() != new.get_joint_config().last() {
            last = Some(self.append_membership(old.joint_with(&new), last).await?);
        }
        self.append_membership(new, last).await.map(drop)
    }

    /// Commits a membership if the newest one still has the log id `last`. Returns its own log id.
    async fn append_membership(
        &self,
        new: Membership,
        last: Option<LogId>,
    ) -> Result<LogId, WriteError> {
        let unchanged = Some(Precondition::LastMembershipLogId { last_membership_log_id: last });
        plant!(StepWithoutPrecondition => let unchanged = None);
        let appended = self.raft.append_membership(new, EntryPayload::Blank, unchanged).await;
        Ok(appended.map_err(write_error)?.log_id)
    }

    /// Adds a learner on `node`.
    pub(crate) async fn add_learner(
        &self,
        epoch: Epoch,
        replica: ReplicaId,
        node: NodeId,
    ) -> Result<(), WriteError> {
        let added = BTreeMap::from([(replica, ReplicaNode { node })]);
        self.change(epoch, ChangeMembers::AddNodes(added), true).await
    }

    /// Makes learners voters, if the voters have a live quorum before and after.
    pub(crate) async fn promote(
        &self,
        epoch: Epoch,
        replicas: BTreeSet<ReplicaId>,
    ) -> Result<(), WriteError> {
        self.check_epoch(epoch)?;
        let voters = self.machine.membership().voter_ids().chain(replicas.clone()).collect();
        self.check_quorums(voters).await?;
        self.change(epoch, ChangeMembers::AddVoterIds(replicas), true).await
    }

    /// Removes voters and learners, if the remaining voters have a live quorum.
    pub async fn remove(
        &self,
        epoch: Epoch,
        replicas: BTreeSet<ReplicaId>,
    ) -> Result<(), WriteError> {
        self.check_epoch(epoch)?;
        let membership = self.machine.membership();
        let (voters, learners): (BTreeSet<_>, BTreeSet<_>) =
            replicas.into_iter().partition(|r| votes(membership.membership(), *r));
        let change = if voters.is_empty() {
            ChangeMembers::RemoveNodes(learners)
        } else {
            let left = membership.voter_ids().filter(|v| !voters.contains(v)).collect();
            self.check_quorums(left).await?;
            ChangeMembers::RemoveVoters(voters)
        };
        self.change(epoch, change, false).await
    }

    /// Leaves a joint configuration for its newer half.
    pub(crate) async fn leave_joint(&self, epoch: Epoch) -> Result<(), WriteError> {
        // OpenRaft flattens a joint configuration when the next change adds nobody.
        self.change(epoch, ChangeMembers::AddVoterIds(BTreeSet::new()), false).await
    }

    /// Starts to transfer leadership to `to`.
    pub async fn transfer(&self, to: ReplicaId) -> Result<(), WriteError> {
        self.transfer_started.set(Some(C::now()));
        self.raft.trigger().transfer_leader(to).await.map_err(|e| stopped(&e))
    }

    /// Campaigns now. With a pre-vote, it does so only if a quorum would vote for it. A learner does nothing.
    pub async fn campaign(&self, pre_vote: bool) -> Result<(), WriteError> {
        self.raft.trigger().elect(pre_vote).await.map_err(|e| stopped(&e))
    }

    /// Campaigns, unless an earlier call is still waiting. Each election takes a flush, so on a slow
    /// disk they would otherwise pile up.
    pub(crate) async fn force_election(&self, pre_vote: bool) {
        if !self.is_election_queued.replace(true) {
            // Both calls fail only if the replica has stopped. OpenRaft answers the second after the first.
            drop(self.campaign(pre_vote).await);
            drop(self.raft.with_raft_state(|_| ()).await);
            self.is_election_queued.set(false);
        }
    }

    /// Whether the replica believes that it leads. There may be a newer leader.
    pub(crate) fn is_leader(&self) -> bool {
        self.raft.is_leader()
    }

    /// The replica's role, term and log positions.
    pub fn status(&self) -> RaftStatus {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let index = |id: &Option<LogId>| id.map_or(0, |id| id.index);
        RaftStatus {
            role: role(metrics.state),
            term: metrics.current_term,
            leader: metrics.current_leader,
            last_log: metrics.last_log_index.unwrap_or(0),
            committed: index(&metrics.local_committed),
            applied: index(&metrics.last_applied),
            snapshot: index(&metrics.snapshot),
            matched: metrics
                .replication
                .iter()
                .flatten()
                .filter(|(replica, _)| **replica != self.address.replica)
                .map(|(replica, matched)| (*replica, index(matched)))
                .collect(),
        }
    }

    /// For a leader: the latest time at which a quorum still accepted its leadership, by its node's clock.
    pub(crate) fn last_quorum_ack(&self) -> Option<LocalInstant> {
        self.raft.metrics().borrow_watched().last_quorum_acked.map(|at| *at)
    }

    /// Calls `changed` with role and term, now and after each change, until the replica stops.
    pub(crate) async fn watch_role(self, mut changed: impl FnMut(Role, u64)) {
        let mut watch = self.raft.server_metrics();
        let role_since = Rc::clone(&self.role_since);
        // The handle must not keep its own raft alive.
        drop(self);
        let mut last = None;
        loop {
            let (role, term) = {
                let m = watch.borrow_and_update();
                (role(m.state), m.vote.leader_id.term)
            };
            if last.replace((role, term)) != Some((role, term)) {
                role_since.set(Some(C::now()));
            }
            changed(role, term);
            if watch.changed().await.is_err() {
                return;
            }
        }
    }

    /// Waits until a restarted replica has its role again, at most for `timeout`. A leader has it again when
    /// a quorum has answered it.
    pub(crate) async fn wait_for_role(&self, timeout: Duration) {
        // The metrics show term 0 until OpenRaft has read the vote.
        self.wait_until_serving(timeout, |metrics| metrics.current_term > 0).await;
    }

    /// Like [`wait_for_role`](Self::wait_for_role), but also waits until a leader has committed an entry of its term.
    pub(crate) async fn wait_for_leader(&self, timeout: Duration) {
        self.wait_until_serving(timeout, |metrics| {
            let committed_term = metrics.local_committed.map(|id| id.leader_id.term);
            // A former leader can still have its own vote.
            let has_leader = metrics.state == ServerState::Leader
                || metrics.current_leader.is_some_and(|leader| leader != metrics.id);
            has_leader && committed_term == Some(metrics.current_term)
        })
        .await;
    }

    async fn wait_until_serving(&self, timeout: Duration, has_role: fn(&RaftMetrics<C>) -> bool) {
        let mut watch = self.raft.metrics();
        let restored = async {
            loop {
                {
                    let metrics = watch.borrow_and_update();
                    let leads = metrics.state == ServerState::Leader;
                    let serves = !leads || metrics.last_quorum_acked.is_some();
                    if has_role(&metrics) && serves {
                        return;
                    }
                }
                if watch.changed().await.is_err() {
                    return;
                }
            }
        };
        // After a timeout, the caller also continues, and replies according to the current role.
        _ = C::timeout(timeout, restored).await;
    }
}

fn role(state: ServerState) -> Role {
    match state {
        ServerState::Leader => Role::Leader,
        ServerState::Candidate => Role::Candidate,
        ServerState::Follower => Role::Follower,
        ServerState::Learner | ServerState::Shutdown => Role::Learner,
    }
}

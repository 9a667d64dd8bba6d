//! Checks before an irreversible step that the required replicas can take part (TiKV: `check_conf_change`,
//! `pre_transfer_leader` and `ready_to_transfer_leader` in `fsm/peer.rs`).
//!
//! A membership is in force as soon as it is in the log, committed or not. A leader that transfers its
//! leadership accepts no writes until there is a new leader. So a step that fails halfway stops the shard
//! until a node comes back. To prevent that, the leader first appends an empty entry and waits until the
//! required replicas have stored it. A heartbeat proves less: a replica that answers it may have a stuck
//! disk, or wait for the split that creates it. The same is true of the leader itself.

use std::collections::BTreeSet;
use std::pin::pin;
use std::time::Duration;

use futures::future::{Either, select};
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use openraft::{ServerState, metrics::RaftMetrics};

use super::error::WriteError;
use super::handle::RaftHandle;
use super::message::C;
use super::state::{has_quorum, votes};
use super::types::LogId;
use crate::event::Refusal;
use crate::id::ReplicaId;
use crate::majority::is_majority;
use crate::runtime::LocalInstant;

/// Heartbeat intervals that the search for a faster leader can take: one until it starts, one for the pings of each
/// side, and the rest for the slow round trip.
const SEARCH_HEARTBEATS: u64 = 6;

/// What the leader knows of other replicas since it appended the empty entry.
struct Progress<'a> {
    metrics: &'a RaftMetrics<C>,
    started: LocalInstant,
    /// Index of the empty entry.
    index: u64,
}

impl Progress<'_> {
    /// Whether the replica has answered anything since.
    fn has_answered(&self, replica: ReplicaId) -> bool {
        let times = self.metrics.heartbeat.as_ref().and_then(|times| times.get(&replica));
        times.is_some_and(|at| at.as_ref().is_some_and(|at| **at >= self.started))
    }

    /// How many entries the replica lacks, up to and including the empty one.
    fn missing_entries(&self, replica: ReplicaId) -> u64 {
        plant!(HeartbeatTakenForHealth if self.has_answered(replica) => return 0);
        plant!(HeartbeatTakenForHealth if replica == self.metrics.id => return 0);
        let matched = self.metrics.replication.as_ref().and_then(|all| all.get(&replica));
        self.index.saturating_sub(matched.and_then(|id| id.as_ref()).map_or(0, |id| id.index))
    }
}

impl RaftHandle {
    /// Checks that a majority of the current voters can store an entry now, and also a majority of the voters
    /// `after` a change.
    pub(super) async fn check_quorums(&self, after: BTreeSet<ReplicaId>) -> Result<(), WriteError> {
        plant!(QuorumNotMinded => return Ok(()));
        let now: BTreeSet<ReplicaId> = self.machine.membership().voter_ids().collect();
        let count = |n: usize| u16::try_from(n).unwrap_or(u16::MAX);
        let missing_quorum = |progress: &Progress<'_>| {
            [&now, &after].into_iter().find_map(|voters| {
                let live = voters.iter().filter(|v| progress.missing_entries(**v) == 0).count();
                (!is_majority(live, voters.len()))
                    .then_some(Refusal::NoQuorum { live: count(live), voters: count(voters.len()) })
            })
        };
        self.replicate_empty_entry(missing_quorum).await.map_err(WriteError::Harmful)
    }

    /// Checks that this leader can transfer its leadership to `to`.
    ///
    /// # Errors
    /// The reason why it cannot. Nothing has changed.
    pub(crate) async fn check_transfer_target(&self, to: ReplicaId) -> Result<(), Refusal> {
        self.check_voter(to)?;
        if to == self.address.replica {
            return Ok(());
        }
        let obstacle = |progress: &Progress<'_>| match progress.missing_entries(to) {
            0 => None,
            missing if progress.has_answered(to) => {
                let newer =
                    progress.metrics.last_log_index.unwrap_or(0).saturating_sub(progress.index);
                Some(Refusal::Behind { entries: missing + newer })
            }
            _ => Some(Refusal::Silent),
        };
        // A replica that is removed meanwhile no longer answers, but its node may.
        self.replicate_empty_entry(obstacle).await.map_err(|why| {
            self.check_voter(to).err().filter(|now| *now == Refusal::NotAMember).unwrap_or(why)
        })
    }

    /// Whether `to`, which has just proved to be healthy, can take over. Once the lease of a slow leader has expired,
    /// OpenRaft refuses the empty entry, so it is enough that `to` has the whole log. Until then the entry is needed: a
    /// follower that has just woken takes over only after it has stored one.
    pub(crate) async fn can_transfer_to_healthy(&self, to: ReplicaId) -> bool {
        if self.leads_a_quorum() {
            return self.check_transfer_target(to).await.is_ok();
        }
        let last = self.raft.metrics().borrow_watched().last_log_index;
        last.is_some_and(|last| self.status().matched.contains(&(to, last)))
            && self.check_voter(to).is_ok()
    }

    /// Checks that `to` votes in the newest membership, and that this is committed. It need not be applied: a leader
    /// that cannot apply entries must be able to hand over.
    fn check_voter(&self, to: ReplicaId) -> Result<(), Refusal> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let newest = &metrics.membership_config;
        if newest.get_node(&to).is_none() {
            return Err(Refusal::NotAMember);
        }
        if !votes(newest.membership(), to) {
            return Err(Refusal::Learner);
        }
        if *newest.log_id() > metrics.local_committed {
            return Err(Refusal::ChangePending);
        }
        Ok(())
    }

    /// Appends an empty entry and waits until `obstacle` returns `None`. If that takes longer than the
    /// longest election timeout, returns the last obstacle as the error.
    async fn replicate_empty_entry<E>(
        &self,
        obstacle: impl Fn(&Progress<'_>) -> Option<E>,
    ) -> Result<(), E> {
        let started = C::now();
        let deadline = started + self.longest_election_timeout();
        let mut watch = self.raft.metrics();
        let index = watch.borrow_watched().last_log_index.map_or(0, |last| last + 1);
        let replicated = async {
            loop {
                let found = {
                    let metrics = &*watch.borrow_and_update();
                    obstacle(&Progress { metrics, started, index })
                };
                let Some(found) = found else { return Ok(()) };
                // The watch also fails when this replica has stopped: no reply will follow.
                let has_changed =
                    matches!(C::timeout_at(deadline, watch.changed()).await, Ok(Ok(())));
                // After a pause, replies can be ready together with the timer. They no longer show who can store an
                // entry now.
                if !has_changed || C::now() > deadline {
                    return Err(found);
                }
            }
        };
        match select(pin!(self.append_empty_entry()), pin!(replicated)).await {
            // The entry is committed, or this replica no longer leads. Either way the metrics decide.
            Either::Left(((), replicated)) => replicated.await,
            Either::Right((replicated, _)) => replicated,
        }
    }

    /// A leader that has just woken or won refuses entries until a quorum has answered it. Then it tries once more.
    async fn append_empty_entry(&self) {
        let mut watch = self.raft.metrics();
        let is_new = watch.borrow_watched().last_quorum_acked.is_none();
        if self.raft.write_blank().await.is_ok() || !is_new {
            return;
        }
        while watch.borrow_and_update().last_quorum_acked.is_none() {
            if watch.changed().await.is_err() {
                return;
            }
        }
        drop(self.raft.write_blank().await);
    }

    /// Returns once the replica has flushed its disk and could apply an entry. If its disk or apply loop is
    /// stuck, it may still answer heartbeats (TiKV: `LatencyInspector`).
    pub async fn wait_until_healthy(&self) {
        self.log().wait_until_durable().await;
        self.machine.gate().pass().await;
    }

    /// Number of entries that the replica knows to be committed and has not applied.
    pub(crate) fn unapplied(&self) -> u64 {
        let committed = self.raft.metrics().borrow_watched().local_committed;
        committed.map_or(0, |id| id.index).saturating_sub(self.machine.applied_index())
    }

    /// Number of entries in the log that the replica has not applied.
    pub(crate) fn unfinished(&self) -> u64 {
        let last_log = self.raft.metrics().borrow_watched().last_log_index;
        last_log.unwrap_or(0).saturating_sub(self.machine.applied_index())
    }

    /// The index of the last applied entry, if there are committed entries after it.
    pub(crate) fn apply_backlog(&self) -> Option<u64> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let index = |id: Option<LogId>| id.map_or(0, |id| id.index);
        let applied = index(metrics.last_applied);
        (index(metrics.local_committed) > applied).then_some(applied)
    }

    /// Whether the log has a newer membership than the applied one.
    pub(crate) fn has_unapplied_membership(&self) -> bool {
        self.raft.metrics().borrow_watched().membership_config.log_id()
            > self.machine.membership().log_id()
    }

    /// Whether the replica leads and may change its shard. A leader that has applied its own removal may only
    /// transfer its leadership.
    pub(crate) fn can_execute_orders(&self) -> bool {
        self.leads_a_quorum() && !self.machine.is_removed()
    }

    /// Whether the replica leads, and a quorum has answered it within the longest election timeout. After
    /// that, its lease has expired, and there may be another leader (etcd: `CheckQuorum`).
    ///
    /// A leader that started a transfer that long ago also counts as deposed if there is no new leader.
    pub(crate) fn leads_a_quorum(&self) -> bool {
        self.leads_a_quorum_despite(Duration::ZERO)
    }

    /// Like `leads_a_quorum`, for a replica whose node has just been paused. The `pause` does not count.
    pub(crate) fn leads_a_quorum_despite(&self, pause: Duration) -> bool {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let membership = metrics.membership_config.membership();
        let is_only_voter = membership.voter_ids().all(|voter| voter == self.address.replica);
        let confirmed = metrics.last_quorum_acked.map(|at| *at).max(self.role_since.get());
        let is_recent = |at: LocalInstant| C::now() - at <= self.longest_election_timeout() + pause;
        let has_quorum = is_only_voter || confirmed.is_some_and(is_recent);
        plant!(DeposedLeaderBelieved => let has_quorum = true);
        let transfer = self.transfer_started.get().filter(|at| Some(*at) > self.role_since.get());
        metrics.state == ServerState::Leader && has_quorum && transfer.is_none_or(is_recent)
    }

    /// The other members that have not answered this leader within the shortest election timeout. The list is empty for
    /// a leader that won or woke more recently than that.
    pub fn silent(&self) -> Vec<ReplicaId> {
        let now = C::now();
        let timeout = Duration::from_millis(self.raft.config().election_timeout_min);
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let others = metrics.heartbeat.iter().flatten();
        let others = others.filter(|(replica, _)| **replica != self.address.replica);
        let silent = others.filter(|(_, answered)| {
            let since = answered.map(|at| *at).max(self.role_since.get());
            since.is_some_and(|at| now - at > timeout)
        });
        silent.map(|(replica, _)| *replica).collect()
    }

    /// Whether another member has answered this leader, and did so within the shortest election timeout.
    pub(crate) fn hears_from(&self, member: ReplicaId) -> bool {
        let timeout = Duration::from_millis(self.raft.config().election_timeout_min);
        let metrics = self.raft.metrics();
        let answered =
            metrics.borrow_watched().heartbeat.as_ref().and_then(|times| *times.get(&member)?);
        answered.is_some_and(|at| C::now() - *at <= timeout)
    }

    /// Whether another member has given this leader no prompt reply within the shortest election timeout.
    pub(crate) fn is_slow(&self, member: ReplicaId) -> bool {
        member != self.address.replica && self.prompt_replies.is_slow(member, self.role_since.get())
    }

    /// Whether the replica leads, and the members that answer promptly are no quorum.
    pub(crate) fn is_slow_leader(&self) -> bool {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.state == ServerState::Leader
            && !has_quorum(metrics.membership_config.membership(), |member| !self.is_slow(member))
    }

    /// Whether this leader was elected recently, and a quorum has answered it since, but never promptly. The time is
    /// enough to notice that, and to ask the followers for their speed.
    pub(crate) fn is_new_slow_leader(&self) -> bool {
        let Some(since) = self.role_since.get() else { return false };
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let was_prompt = |member| {
            member == self.address.replica || self.prompt_replies.was_prompt(member, since)
        };
        let config = self.raft.config();
        let search_ms = config.election_timeout_min + SEARCH_HEARTBEATS * config.heartbeat_interval;
        C::now() - since <= Duration::from_millis(search_ms)
            && metrics.last_quorum_acked.is_some()
            && !has_quorum(metrics.membership_config.membership(), was_prompt)
    }

    /// Whether the replica has started to transfer its leadership since it became leader.
    pub(crate) fn is_transferring(&self) -> bool {
        self.transfer_started.get().is_some_and(|at| Some(at) > self.role_since.get())
    }

    fn longest_election_timeout(&self) -> Duration {
        Duration::from_millis(self.raft.config().election_timeout_max)
    }
}

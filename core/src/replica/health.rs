//! Health checks: whether a replica stores entries, applies them and answers.
//!
//! Heartbeats do not show that. A replica with a stuck apply loop still answers them, and so does one with a stuck disk
//! until it gets entries. So before a step that needs a quorum or a new leader, the shard's leader sends a health
//! check. A replica answers it after it has flushed its disk and could apply an entry.

use std::cell::Cell;
use std::time::Duration;

use futures::StreamExt;
use futures::future::{Either, select};
use futures::stream::FuturesUnordered;
use openraft::network::RPCOption;
use openraft::type_config::TypeConfigExt;

use super::Replica;
use crate::event::Refusal;
use crate::id::ReplicaId;
use crate::key::Member;
use crate::message::Message;
use crate::raft::message::{C, RaftMessage, RaftReply, Rpc};
use crate::raft::state::{has_quorum, members};
use crate::raft::{RaftHandle, WriteError};
use crate::runtime::Time;
use crate::traffic::Endpoint;

/// Detects work that makes no progress.
#[derive(Default)]
pub(crate) struct StallDetector(Cell<Option<(u64, Time)>>);

impl StallDetector {
    /// Returns how long no work has been finished. `progress` must grow with each finished piece of work.
    /// `None` means that there is no work.
    pub(crate) fn stalled_for(&self, progress: Option<u64>, now: Time) -> Duration {
        let before = self.0.get().filter(|(last, _)| Some(*last) == progress);
        let current = before.or(progress.map(|progress| (progress, now)));
        self.0.set(current);
        current.map_or(Duration::ZERO, |(_, since)| now.since(since))
    }

    pub(super) fn reset(&self) {
        self.0.take();
    }
}

impl Replica {
    /// How long the replica has had committed entries to apply without applying any.
    pub(crate) fn apply_stalled_for(&self) -> Duration {
        let progress = self.raft().and_then(|raft| raft.apply_backlog());
        self.0.apply_stall.stalled_for(progress, self.0.context.runtime.now())
    }

    /// Whether this replica shows within `timeout` that it can store and apply entries.
    pub(super) async fn is_healthy_here(&self, raft: &RaftHandle, timeout: Duration) -> bool {
        let timer = std::pin::pin!(self.0.context.runtime.sleep(timeout));
        let check = std::pin::pin!(raft.wait_until_healthy());
        matches!(select(check, timer).await, Either::Left(_))
    }

    /// Whether `member` confirms within `timeout` that it passes `check`. This replica checks itself without a message.
    async fn passes(
        &self,
        raft: &RaftHandle,
        member: Member,
        check: Rpc,
        timeout: Duration,
    ) -> bool {
        let context = &self.0.context;
        if member.replica == self.0.address.replica {
            return matches!(check, Rpc::Ping) || self.is_healthy_here(raft, timeout).await;
        }
        let from = Endpoint::Node(context.node);
        let to = Endpoint::Node(member.node);
        let check =
            RaftMessage { to: member.replica, from: raft.machine().as_sender(), rpc: check };
        let shard = Some(self.0.address.shard);
        let answer = context.network.call(from, to, shard, Message::Raft(check), timeout).await;
        matches!(answer, Ok(Message::RaftReply(RaftReply::Healthy)))
    }

    /// Checks all `members` at once, until those that have passed are `enough`, or until all have answered or timed
    /// out. Returns those that have passed.
    pub(super) async fn check_members(
        &self,
        raft: &RaftHandle,
        members: &[Member],
        (check, timeout): (Rpc, Duration),
        enough: &dyn Fn(&[ReplicaId]) -> bool,
    ) -> Vec<ReplicaId> {
        let deadline = C::now() + timeout;
        let checks = members.iter().map(async |member| {
            let passes = self.passes(raft, *member, check.clone(), timeout).await;
            // After a pause, a reply can be ready together with its timer. The earlier replies are then out of date.
            (passes && C::now() <= deadline).then_some(member.replica)
        });
        let mut checks: FuturesUnordered<_> = checks.collect();
        let mut passed = Vec::new();
        while !enough(&passed)
            && let Some(member) = checks.next().await
        {
            passed.extend(member);
        }
        passed
    }

    /// Checks that a quorum of the shard passes `check` within `timeout`.
    async fn check_quorum(
        &self,
        raft: &RaftHandle,
        check: Rpc,
        timeout: Duration,
    ) -> Result<(), Refusal> {
        let membership = raft.machine().membership();
        let is_quorum =
            |passed: &[ReplicaId]| has_quorum(membership.membership(), |r| passed.contains(&r));
        let voters = raft.machine().descriptor().into_iter().flat_map(|shard| shard.members);
        let voters: Vec<Member> = voters.filter(|member| member.voter).collect();
        // Pings end quickly, and a reply that no caller awaits would show as a dropped message.
        let waits_for_all = matches!(check, Rpc::Ping);
        let is_enough = |passed: &[ReplicaId]| !waits_for_all && is_quorum(passed);
        let passed = self.check_members(raft, &voters, (check, timeout), &is_enough).await;
        let count = |n: usize| u16::try_from(n).unwrap_or(u16::MAX);
        let refusal = Refusal::NoQuorum { live: count(passed.len()), voters: count(voters.len()) };
        if is_quorum(&passed) { Ok(()) } else { Err(refusal) }
    }

    /// Whether a quorum of the shard answers this replica within `round_trip`.
    pub(super) async fn reaches_quorum(&self, raft: &RaftHandle, round_trip: Duration) -> bool {
        self.check_quorum(raft, Rpc::Ping, round_trip).await.is_ok()
    }

    /// Whether the leader answers this replica within the timeout of a heartbeat.
    pub(super) async fn reaches_leader(&self, raft: &RaftHandle) -> bool {
        let heartbeat = Duration::from_millis(self.0.context.raft.heartbeat_interval);
        let mut members = self.descriptor().into_iter().flat_map(|shard| shard.members);
        let Some(leader) = members.find(|m| Some(m.replica) == self.leader(raft)) else {
            return false;
        };
        self.passes(raft, leader, Rpc::Ping, RPCOption::new(heartbeat).soft_ttl()).await
    }

    /// Checks that a quorum of the shard stores and applies entries now. A split needs such a quorum, because
    /// each replica creates a replica of the new shard when it applies the split.
    pub(super) async fn check_working_quorum(&self, raft: &RaftHandle) -> Result<(), WriteError> {
        plant!(SplitWithoutQuorum => return Ok(()));
        let timeout = Duration::from_millis(self.0.context.raft.election_timeout_max);
        self.check_quorum(raft, Rpc::HealthCheck, timeout).await.map_err(WriteError::Harmful)?;
        // That was a quorum of the applied membership. A leader that lags can have a newer one in its log.
        if raft.newest_membership() == *raft.machine().membership().membership() {
            Ok(())
        } else {
            Err(WriteError::Harmful(Refusal::ChangePending))
        }
    }

    /// How long the target of a transfer may take to flush its disk.
    ///
    /// A candidate stores its vote before it asks for others. If its disk needs more than half of the shortest
    /// election timeout for that, other replicas campaign before it has won, and the shard stays without a
    /// leader (PD: `evict-slow-store-scheduler`).
    pub(super) fn vote_time_max(&self) -> Duration {
        Duration::from_millis(self.0.context.raft.election_timeout_min / 2)
    }

    /// Checks that this leader can transfer its leadership to `to`.
    pub(super) async fn check_transfer_target(
        &self,
        raft: &RaftHandle,
        to: ReplicaId,
    ) -> Result<(), Refusal> {
        let member =
            members(&raft.newest_membership()).into_iter().find(|member| member.replica == to);
        let health = async {
            match member {
                Some(member) => {
                    self.passes(raft, member, Rpc::HealthCheck, self.vote_time_max()).await
                }
                None => true,
            }
        };
        let (can_take_over, is_healthy) =
            futures::future::join(raft.check_transfer_target(to), health).await;
        can_take_over?;
        if is_healthy { Ok(()) } else { Err(Refusal::Stalled) }
    }
}

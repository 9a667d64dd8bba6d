//! Leadership transfers that placement does not order from the leader.
//!
//! * A leader whose disk or apply loop is stuck, or whose node is about to stop, hands over to a healthy follower.
//! * A leader with slow links hands over if a follower measures that it reaches a quorum faster. The leader then has an
//!   election timeout for the transfer before it must step down.
//! * Placement can tell a follower to ask for the leadership (`placement/leaders.rs`).

use std::cmp::Reverse;
use std::time::Duration;

use futures::future::join;

use super::Replica;
use super::serve::member_node;
use crate::event::{EventKind, Role};
use crate::id::ReplicaId;
use crate::key::Member;
use crate::message::Message;
use crate::network::Envelope;
use crate::order::Order;
use crate::raft::message::{RaftMessage, Rpc};
use crate::raft::state::members;
use crate::raft::{RaftHandle, WriteError};
use crate::traffic::Endpoint;

const POLL_INTERVAL: Duration = Duration::from_millis(5);

impl Replica {
    /// Starts the transfer to `to`, which the caller has checked.
    pub(super) async fn start_transfer(
        &self,
        raft: &RaftHandle,
        to: ReplicaId,
    ) -> Result<(), WriteError> {
        if let Some(to) = member_node(raft, to) {
            let (node, shard) = (self.0.address.node, self.0.address.shard);
            self.0.context.trace.record(EventKind::TransferStarted { node, shard, to });
        }
        raft.transfer(to).await
    }

    /// The other voters, including those whose promotion a stuck leader has not applied. The one with the most entries
    /// comes first.
    fn successors(&self, raft: &RaftHandle) -> Vec<Member> {
        let members = members(&raft.newest_membership());
        let mut matched = raft.status().matched;
        matched.order_by_key(|(_, index)| Reverse(*index));
        let voter =
            |(id, _): &(ReplicaId, u64)| members.iter().find(|m| m.replica == *id && m.voter);
        matched.iter().filter_map(voter).copied().collect()
    }

    /// Transfers the leadership to a healthy follower, because this leader is stuck.
    pub(crate) async fn hand_over(&self) {
        let Some(raft) = self.raft().filter(RaftHandle::is_leader) else { return };
        for to in self.successors(&raft) {
            if self.check_transfer_target(&raft, to.replica).await.is_ok() {
                // Fails only if the replica has stopped meanwhile.
                return drop(self.start_transfer(&raft, to.replica).await);
            }
        }
    }

    /// Transfers the leadership to the first follower that proves healthy, and waits until that one leads.
    pub(crate) async fn hand_over_before_stop(&self) {
        // A leader that has slept must be elected first.
        self.wait_until(&|| self.is_leader() || !self.leads_or_campaigns()).await;
        let Some(raft) = self.raft().filter(Self::may_transfer) else {
            return self.wait_until(&|| !self.leads_or_campaigns()).await;
        };
        self.set_used();
        let (successors, check) =
            (self.successors(&raft), (Rpc::HealthCheck, self.vote_time_max()));
        let healthy =
            self.check_members(&raft, &successors, check, &|passed| !passed.is_empty()).await;
        if let Some(&to) = healthy.first()
            && raft.check_transfer_target(to).await.is_ok()
            && self.start_transfer(&raft, to).await.is_ok()
        {
            self.wait_until(&|| raft.status().leader == Some(to)).await;
        }
    }

    pub(crate) fn leads_or_campaigns(&self) -> bool {
        let is_waking = self.0.held.borrow().is_some();
        is_waking
            || self
                .raft_status()
                .is_some_and(|raft| matches!(raft.role, Role::Leader | Role::Candidate))
    }

    /// Waits for at most the shortest election timeout.
    async fn wait_until(&self, is_met: &dyn Fn() -> bool) {
        let context = &self.0.context;
        let deadline =
            context.runtime.now() + Duration::from_millis(context.raft.election_timeout_min);
        while !is_met() && context.runtime.now() < deadline {
            context.runtime.sleep(POLL_INTERVAL).await;
        }
    }

    /// Looks for a faster leader if no quorum has recently answered this one promptly, at most once in an election
    /// timeout.
    pub(crate) fn hand_over_if_slow(&self) {
        plant!(SlowLeaderStays => return);
        let context = &self.0.context;
        let now = context.runtime.now();
        let slow = self.raft().filter(RaftHandle::is_slow_leader);
        if let Some(raft) = slow.filter(|_| now >= self.0.next_speed_check.get()) {
            let pause = Duration::from_millis(context.raft.election_timeout_max);
            self.0.next_speed_check.set(now + pause);
            self.spawn(self.clone().hand_over_to_faster(raft));
        }
    }

    /// Both sides measure. Otherwise the leadership would circulate for ever if all links were slow.
    async fn hand_over_to_faster(self, raft: RaftHandle) {
        let context = &self.0.context;
        if self.reaches_quorum(&raft, context.timeouts.slow_round_trip(&context.raft)).await {
            return;
        }
        let timeout = Duration::from_millis(context.raft.election_timeout_max);
        let successors = self.successors(&raft);
        let check = (Rpc::SpeedCheck, timeout);
        let faster =
            self.check_members(&raft, &successors, check, &|passed| !passed.is_empty()).await;
        let Some(&to) = faster.first() else { return };
        let grace = Duration::from_millis(context.raft.election_timeout_min);
        self.0.hands_over_until.set(context.runtime.now() + grace);
        if raft.can_transfer_to_healthy(to).await && Self::may_transfer(&raft) {
            // Fails only if the replica has stopped meanwhile.
            drop(self.start_transfer(&raft, to).await);
        }
    }

    /// Whether this slow leader has just found a faster one, or has had no time to look for one. If it stepped down
    /// now, it could win the next election again.
    pub(crate) fn may_hand_over_soon(&self) -> bool {
        self.0.context.runtime.now() < self.0.hands_over_until.get()
            || self.raft().is_some_and(|raft| raft.is_new_slow_leader())
    }

    /// Answers a [`Rpc::SpeedCheck`]. A candidate must also store its vote in time.
    pub(super) async fn could_lead_promptly(&self, raft: &RaftHandle) -> bool {
        let round_trip = self.0.context.timeouts.usual_round_trip_max(&self.0.context.raft);
        let is_healthy = self.is_healthy_here(raft, self.vote_time_max());
        join(is_healthy, self.reaches_quorum(raft, round_trip)).await == (true, true)
    }

    /// Asks the leader to transfer its leadership to this follower (etcd: a follower forwards `MsgTransferLeader`).
    pub(super) fn request_leadership(&self, raft: &RaftHandle) {
        let Some(leader) = self.leader(raft) else { return };
        let Some(node) = member_node(raft, leader) else { return };
        let context = &self.0.context;
        let (from, rpc) = (raft.machine().as_sender(), Rpc::RequestTransfer);
        let request = Message::Raft(RaftMessage { to: leader, from, rpc });
        let (from, to) = (Endpoint::Node(context.node), Endpoint::Node(node));
        context.network.send(Envelope::new(from, to, Some(self.0.address.shard), request));
    }

    /// Carries out a [`Rpc::RequestTransfer`] of `to`, if that replica can take over.
    pub(super) async fn grant_leadership(self, raft: RaftHandle, to: ReplicaId) {
        // The request may have woken this leader.
        raft.wait_for_leader(Duration::from_millis(self.0.context.raft.election_timeout_max)).await;
        if Self::may_transfer(&raft)
            && to != self.0.address.replica
            && self.check_transfer_target(&raft, to).await.is_ok()
            && Self::may_transfer(&raft)
        {
            // Fails only if the replica has stopped meanwhile.
            drop(self.start_transfer(&raft, to).await);
        }
    }

    fn may_transfer(raft: &RaftHandle) -> bool {
        raft.is_leader() && !raft.is_transferring()
    }
}

//! Faults that an operator injects into a single replica.

use super::Replica;
use crate::event::EventKind;
use crate::id::ReplicaAddress;

/// Why a fault cannot be injected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultError {
    /// The node runs no replica of the shard.
    NoReplica,
    /// The replica is asleep.
    Asleep,
    /// The replica is not a voter.
    NotAVoter,
    /// The replica already leads.
    AlreadyLeads,
    /// The replica has already stopped applying entries.
    ApplyAlreadyHeld,
    /// The replica applies entries.
    ApplyNotHeld,
}

impl Replica {
    /// Forces the replica to campaign. One that sleeps does so when it is woken, and cannot hold a pre-vote.
    pub(crate) fn force_election(&self, pre_vote: bool) -> Result<(), FaultError> {
        let ReplicaAddress { node, shard, replica } = self.0.address;
        let raft = self.raft_status().ok_or(FaultError::NoReplica)?;
        let here = self.descriptor().and_then(|d| d.member_on(node));
        if here.is_none_or(|m| !m.voter || m.replica != replica) {
            return Err(FaultError::NotAVoter);
        }
        if raft.role == crate::event::Role::Leader {
            return Err(FaultError::AlreadyLeads);
        }
        if pre_vote && self.raft().is_none() {
            return Err(FaultError::Asleep);
        }
        self.0.context.trace.record(EventKind::ElectionForced { node, shard, replica });
        if let Some(raft) = self.raft() {
            self.spawn(async move { raft.force_election(pre_vote).await });
        }
        Ok(())
    }

    /// If `hold`, stops applying committed entries. Otherwise applies them again.
    pub(crate) fn hold_apply(&self, hold: bool) -> Result<(), FaultError> {
        let raft = self.raft().ok_or(match self.slept() {
            Some(_) => FaultError::Asleep,
            None => FaultError::NoReplica,
        })?;
        let gate = raft.machine().gate();
        match (gate.is_closed(), hold) {
            (false, true) => gate.close(),
            (true, false) => gate.open(),
            (true, true) => return Err(FaultError::ApplyAlreadyHeld),
            (false, false) => return Err(FaultError::ApplyNotHeld),
        }
        let ReplicaAddress { node, shard, replica } = self.0.address;
        self.0.context.trace.record(if hold {
            EventKind::ApplyHeld { node, shard, replica }
        } else {
            EventKind::ApplyReleased { node, shard, replica }
        });
        Ok(())
    }
}

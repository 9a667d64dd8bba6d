//! A replica's part in a merge: the leader proposes its steps, and every member confirms its own state.

use std::time::Duration;

use super::Replica;
use super::orders::COMMIT_TIMEOUT;
use crate::event::{EventKind, MergeStep};
use crate::id::ReplicaAddress;
use crate::key::Epoch;
use crate::raft::entry::{Applied, Merge, Proposal};
use crate::raft::{RaftHandle, WriteError};

impl Replica {
    /// The merge for which the running replica is frozen.
    pub(crate) fn frozen(&self) -> Option<Merge> {
        self.raft()?.machine().frozen()
    }

    /// How long the replica has been frozen, counted from the first call that found it frozen.
    pub(crate) fn frozen_for(&self) -> Duration {
        let version = self.frozen().map(|merge| merge.right_epoch.version);
        self.0.freeze.stalled_for(version, self.0.context.runtime.now())
    }

    /// Proposes a step of a merge and waits until it is applied here.
    pub(super) async fn propose_merge_step(
        &self,
        raft: &RaftHandle,
        step: MergeStep,
        merge: Merge,
    ) -> Result<(), WriteError> {
        // An early check, to save the trip through the log. The state machine checks again.
        if !raft.machine().can_apply(step, &merge) {
            return Err(WriteError::Stale);
        }
        // Placement and several nodes may ask for the same step.
        if raft.machine().unapplied_merge_steps().any(|pending| pending == step) {
            return Err(WriteError::NotYet);
        }
        let (trace, ReplicaAddress { node, shard, .. }) = (&self.0.context.trace, self.0.address);
        trace.record(EventKind::MergeProposed { node, shard, step, other: merge.shards(step).1 });
        let done = raft.propose(Proposal::Merge(step, merge), COMMIT_TIMEOUT).await;
        if matches!(done, Err(WriteError::NotLeader(_))) {
            trace.record(EventKind::MergeDropped { node, shard });
        }
        if done?.1 == Applied::MergeStep { Ok(()) } else { Err(WriteError::Stale) }
    }

    /// Whether the replica has durably reached this state. A follower applies an entry later than its leader, so it
    /// waits for a moment.
    pub(super) async fn confirm(&self, raft: &RaftHandle, epoch: Epoch, is_frozen: bool) -> bool {
        let (context, machine) = (&self.0.context, raft.machine());
        let is_reached = || {
            machine.state(|state| state.epoch) == Some(epoch)
                && machine.frozen().is_some() == is_frozen
        };
        let deadline =
            context.runtime.now() + Duration::from_millis(context.raft.election_timeout_max);
        let time_left = || deadline.since(context.runtime.now());
        while !is_reached() {
            if raft.wait_until_applied(machine.applied_index() + 1, time_left()).await.is_err() {
                return false;
            }
        }
        plant!(FreezeConfirmedBeforeFlush => return true);
        if !is_frozen && !self.reaches_leader(raft).await {
            return false;
        }
        let flush_time_max = if is_frozen { time_left() } else { self.vote_time_max() };
        // This flushes the disk. No membership change may be waiting in the log: it could remove this replica.
        self.is_healthy_here(raft, flush_time_max).await
            && machine.conf_ver_in_log() == Some(epoch.conf_ver)
    }
}

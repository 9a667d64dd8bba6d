//! Samples the Raft state ten times a second and at each change, so a gap shows that the process was not running.

use std::pin::pin;

use futures::future::{Either, select};
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::errors::{ClientWriteError, Fatal, RaftError};
use openraft::raft::ClientWriteResponse;
use openraft::storage::RaftStateMachine;
use openraft::type_config::TypeConfigExt as _;
use openraft::vote::RaftTerm as _;
use openraft::{LogId, Raft, RaftMetrics, RaftTypeConfig, ServerState};

use super::index_of;
use crate::format::State;
use crate::states::{Sample, StateRecorder, Timeouts};
use crate::{Recorder, TICK};

impl Recorder {
    /// Spawns a task that records the state and the membership of `raft` until it stops. Call it once, after
    /// `Raft::new`.
    pub fn watch<C: RaftTypeConfig, S: RaftStateMachine<C>>(&self, raft: &Raft<C, S>) {
        if self.ring().is_none() {
            return;
        }
        let (mut changes, mut metrics) = (raft.server_metrics(), raft.metrics());
        let (flushed, config) = (raft.watch_log_progress(), raft.config());
        let timeouts = Timeouts {
            can_elect: config.enable_elect,
            election_max_ms: config.election_timeout_max,
            heartbeat_ms: u64::from(config.enable_heartbeat) * config.heartbeat_interval,
        };
        let mut states = StateRecorder::new(self.clone(), timeouts);
        // Dropping the handle detaches the task.
        drop(C::spawn(async move {
            // Until raft reports for the first time, its metrics are those of an empty node.
            _ = metrics.changed().await;
            // At first, that is the end of the log with which raft began.
            let mut on_disk = metrics.borrow_watched().last_log_index.unwrap_or(0);
            loop {
                let flush = flushed.get().and_then(|point| point.last_log_id);
                on_disk = flush.as_ref().map_or(on_disk, LogId::index);
                if !note(&mut states, &metrics.borrow_watched(), on_disk) {
                    break;
                }
                let (change, tick) = (pin!(changes.changed()), pin!(C::sleep(TICK)));
                if matches!(select(change, tick).await, Either::Left((Err(_), _))) {
                    break;
                }
            }
            let last = metrics.borrow_watched().running_state.clone();
            states.note_stop(last, |error| matches!(error, Fatal::Stopped));
        }));
    }

    /// Calls [`Raft::client_write`], and counts the writes that Raft refuses. `shardscope incident` then reports how
    /// many each node refused during outages.
    ///
    /// [`watch`](Self::watch) records only their number, so a flood of retries cannot overwrite the recorded messages.
    ///
    /// # Errors
    /// As for [`Raft::client_write`].
    pub async fn client_write<C: RaftTypeConfig, S: RaftStateMachine<C>>(
        &self,
        raft: &Raft<C, S>,
        request: C::D,
    ) -> Result<ClientWriteResponse<C>, RaftError<C, ClientWriteError<C>>> {
        self.count_refusal(raft.client_write(request).await)
    }
}

/// Records a state. Returns whether raft still runs.
fn note<C: RaftTypeConfig>(
    states: &mut StateRecorder<C::NodeId>,
    now: &RaftMetrics<C>,
    on_disk: u64,
) -> bool {
    let state = match now.state {
        _ if now.running_state.is_err() => return false,
        ServerState::Learner => State::Learner,
        ServerState::Follower => State::Follower,
        ServerState::Candidate => State::Candidate,
        ServerState::Leader => State::Leader,
        ServerState::Shutdown => return false,
    };
    // The snapshot of a leader replaces the entries up to its end, and these are never flushed.
    let snapshot = index_of::<C>(now.snapshot.as_ref());
    let installed = Some(snapshot).filter(|last| *last > states.recorder.get(|own| &own.appended));
    states.note_state(&Sample {
        state,
        leader: now.current_leader.as_ref(),
        term: now.current_term.as_u64().unwrap_or(0),
        last: now.last_log_index.unwrap_or(0),
        on_disk: on_disk.max(installed.unwrap_or(0)),
        committed: index_of::<C>(now.local_committed.as_ref()),
        applied: index_of::<C>(now.last_applied.as_ref()),
        since_quorum_ack: now.last_quorum_acked.as_ref().map(|at| C::now() - **at),
    });
    let (index, members) = (now.membership_config.log_id(), now.membership_config.membership());
    // The analysis assumes majority quorums, so other membership types are not recorded.
    #[cfg(feature = "openraft-0.10")]
    let Some(members) =
        (members as &dyn std::any::Any).downcast_ref::<openraft::Membership<C::NodeId, C::Node>>()
    else {
        return true;
    };
    let voters = members.get_joint_config();
    states.note_members(
        index.as_ref().map(LogId::index),
        voters,
        members
            .nodes()
            .map(|(id, _)| id.clone())
            .filter(|id| !voters.iter().any(|set| set.contains(id))),
    );
    true
}

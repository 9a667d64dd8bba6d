//! Samples the Raft state ten times a second and at each change, so a gap shows that the process was not running.

use std::pin::pin;
use std::time::Duration;

use futures::future::{Either, select};
use openraft_0_9::error::{ClientWriteError, Fatal, RaftError};
use openraft_0_9::raft::ClientWriteResponse;
use openraft_0_9::raft::responder::Responder;
use openraft_0_9::{AsyncRuntime, OptionalSend, Raft, RaftMetrics, RaftTypeConfig, ServerState};

use super::index_of;
use crate::format::State;
use crate::states::{Sample, StateRecorder, Timeouts};
use crate::{Recorder, TICK};

type Refusal<C> = ClientWriteError<<C as RaftTypeConfig>::NodeId, <C as RaftTypeConfig>::Node>;

impl Recorder {
    /// Spawns a task that records the state and the membership of `raft` until it stops. Call it once, after
    /// `Raft::new`.
    pub fn watch<C: RaftTypeConfig>(&self, raft: &Raft<C>) {
        if self.ring().is_none() {
            return;
        }
        let (mut changes, mut metrics, config) =
            (raft.server_metrics(), raft.metrics(), raft.config());
        let timeouts = Timeouts {
            can_elect: config.enable_elect,
            election_max_ms: config.election_timeout_max,
            heartbeat_ms: u64::from(config.enable_heartbeat) * config.heartbeat_interval,
        };
        let mut states = StateRecorder::new(self.clone(), timeouts);
        // Dropping the handle detaches the task.
        drop(C::AsyncRuntime::spawn(async move {
            // Until raft reports for the first time, its metrics are those of an empty node.
            _ = metrics.changed().await;
            let mut acked_ns = None;
            loop {
                let now_ns = states.recorder.now_ns();
                {
                    let now = metrics.borrow_and_update();
                    // The metrics hold the age of the last quorum acknowledgement, which is not updated while Raft is
                    // blocked.
                    if now.has_changed() {
                        let ago_ns =
                            now.millis_since_quorum_ack.map(|ms| ms.saturating_mul(1_000_000));
                        acked_ns = ago_ns.map(|ago_ns| now_ns.saturating_sub(ago_ns));
                    }
                    let ago = acked_ns.map(|at_ns| Duration::from_nanos(now_ns - at_ns));
                    if !note::<C>(&mut states, &now, ago) {
                        break;
                    }
                }
                let (change, tick) = (pin!(changes.changed()), pin!(C::AsyncRuntime::sleep(TICK)));
                if matches!(select(change, tick).await, Either::Left((Err(_), _))) {
                    break;
                }
            }
            let last = metrics.borrow().running_state.clone();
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
    pub async fn client_write<C: RaftTypeConfig, E: std::error::Error + OptionalSend>(
        &self,
        raft: &Raft<C>,
        request: C::D,
    ) -> Result<ClientWriteResponse<C>, RaftError<C::NodeId, Refusal<C>>>
    where
        <C::Responder as Responder<C>>::Receiver:
            Future<Output = Result<Result<ClientWriteResponse<C>, Refusal<C>>, E>>,
    {
        self.count_refusal(raft.client_write(request).await)
    }
}

/// Records a state. Returns whether raft still runs.
fn note<C: RaftTypeConfig>(
    states: &mut StateRecorder<C::NodeId>,
    now: &RaftMetrics<C::NodeId, C::Node>,
    since_quorum_ack: Option<Duration>,
) -> bool {
    let state = match now.state {
        _ if now.running_state.is_err() => return false,
        ServerState::Learner => State::Learner,
        ServerState::Follower => State::Follower,
        ServerState::Candidate => State::Candidate,
        ServerState::Leader => State::Leader,
        ServerState::Shutdown => return false,
    };
    let (on_disk, applied) = (now.last_log_index.unwrap_or(0), index_of(now.last_applied.as_ref()));
    let recorder = &states.recorder;
    let (appended, committed) =
        (recorder.get(|own| &own.appended), recorder.get(|own| &own.committed));
    states.note_state(&Sample {
        state,
        leader: now.current_leader.as_ref(),
        term: now.current_term,
        // Raft waits for the flush of an entry before it reports it.
        last: on_disk.max(appended),
        on_disk,
        committed: committed.max(applied),
        applied,
        since_quorum_ack,
    });
    let (entry, members) = (now.membership_config.log_id(), now.membership_config.membership());
    states.note_members(
        entry.as_ref().map(|id| id.index),
        members.get_joint_config(),
        members.learner_ids(),
    );
    true
}

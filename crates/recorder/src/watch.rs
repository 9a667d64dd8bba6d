//! Records the state of raft, ten times a second and at each change. So a gap tells that the process did not run.

use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::future::{Either, select};
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::storage::RaftStateMachine;
use openraft::type_config::TypeConfigExt as _;
use openraft::vote::RaftTerm as _;
use openraft::{Membership, Raft, RaftMetrics, RaftTypeConfig, ServerState};

use crate::format::{Kind, NEVER_ANSWERED, State};
use crate::ring::Entry;
use crate::{Recorder, index_of};

/// The longest time between two states in a recording, while its process runs.
pub const TICK: Duration = Duration::from_millis(100);

/// The members are recorded again after so many states.
pub const STATES_PER_MEMBERS: u64 = 600;

/// What was recorded last, so that nothing has to be looked up or written again.
struct Known<C: RaftTypeConfig> {
    leader: Option<C::NodeId>,
    leader_name: u32,
    /// The entry with the newest membership.
    members_at: Option<u64>,
    /// The last entry on the disk: at first that of the log with which raft began.
    on_disk: Option<u64>,
    /// See [`Kind::Members`].
    campaigns_after_ms: u64,
    heartbeat_ms: u64,
    /// The number of states so far.
    states: u64,
}

impl Recorder {
    /// Records the state of this raft until it stops, in a task of its own.
    pub fn watch<C: RaftTypeConfig, S: RaftStateMachine<C>>(&self, raft: &Raft<C, S>) {
        if self.ring.is_none() {
            return;
        }
        let recorder = self.clone();
        let (mut changes, metrics) = (raft.server_metrics(), raft.metrics());
        let flushed = raft.watch_log_progress();
        let config = raft.config();
        let mut known = Known {
            leader: None,
            leader_name: u32::MAX,
            members_at: None,
            on_disk: None,
            heartbeat_ms: config.heartbeat_interval,
            states: 0,
            // OpenRaft waits for the end of the leader's lease, and then for an election timeout.
            campaigns_after_ms: u64::from(config.enable_elect) * 2 * config.election_timeout_max,
        };
        // The task goes on without its handle.
        drop(C::spawn(async move {
            loop {
                let flush = flushed.get().and_then(|point| point.last_log_id);
                known.on_disk = flush.as_ref().map(openraft::LogId::index).or(known.on_disk);
                let is_running = recorder.note_state(&metrics.borrow_watched(), &mut known);
                recorder.note_refused_writes();
                let change = std::pin::pin!(changes.changed());
                let tick = std::pin::pin!(C::sleep(TICK));
                let is_gone = matches!(select(change, tick).await, Either::Left((Err(_), _)));
                if is_gone || !is_running {
                    break;
                }
            }
            let flag = State::Stopped as u8;
            recorder.write(&Entry { flag, peer: u32::MAX, ..Entry::new(Kind::State, [0; 5]) });
        }));
    }

    fn note_refused_writes(&self) {
        let count =
            self.ring.as_ref().map_or(0, |ring| ring.refused_writes.swap(0, Ordering::Relaxed));
        if count > 0 {
            self.write(&Entry::new(Kind::RefusedWrites, [count, 0, 0, 0, 0]));
        }
    }

    /// Returns whether raft still runs.
    fn note_state<C: RaftTypeConfig>(&self, now: &RaftMetrics<C>, known: &mut Known<C>) -> bool {
        if known.leader != now.current_leader {
            known.leader = now.current_leader.clone();
            known.leader_name = now.current_leader.as_ref().map_or(u32::MAX, |id| self.name(id));
        }
        let state = match now.state {
            ServerState::Learner => State::Learner,
            ServerState::Follower => State::Follower,
            ServerState::Candidate => State::Candidate,
            ServerState::Leader => State::Leader,
            ServerState::Shutdown => State::Stopped,
        };
        let last = now.last_log_index.unwrap_or(0);
        // A snapshot replaces the entries up to its end, and these are never flushed.
        let on_disk = *known.on_disk.get_or_insert(last);
        let waiting = last.saturating_sub(on_disk.max(index_of::<C>(now.snapshot.as_ref())));
        let acked = now.last_quorum_acked.as_ref().map(|at| C::now() - **at);
        let acked_us =
            acked.and_then(|ago| u32::try_from(ago.as_micros()).ok()).unwrap_or(NEVER_ANSWERED);
        let fields = [
            now.current_term.as_u64().unwrap_or(0),
            last,
            index_of::<C>(now.local_committed.as_ref()),
            index_of::<C>(now.last_applied.as_ref()),
            u64::from(acked_us) | waiting.min(u32::MAX.into()) << 32,
        ];
        let flag = state as u8;
        self.write(&Entry { flag, peer: known.leader_name, ..Entry::new(Kind::State, fields) });
        let members_at = now.membership_config.log_id().as_ref().map(openraft::LogId::index);
        known.states += 1;
        if known.members_at != members_at || known.states.is_multiple_of(STATES_PER_MEMBERS) {
            known.members_at = members_at;
            let text = self.describe::<C>(now.membership_config.membership());
            let fields =
                [0, members_at.unwrap_or(0), known.campaigns_after_ms, known.heartbeat_ms, 0];
            self.write(&Entry { text: &text, ..Entry::new(Kind::Members, fields) });
        }
        if now.running_state.is_err() {
            self.note_failure("raft has stopped", &"see the log of the application");
        }
        now.running_state.is_ok() && state != State::Stopped
    }

    /// The numbers of the voters' names, and then those of the learners: `0,1,2;3`.
    fn describe<C: RaftTypeConfig>(&self, members: &Membership<C::NodeId, C::Node>) -> String {
        let list = |ids: &mut dyn Iterator<Item = C::NodeId>| {
            ids.map(|id| self.name(&id).to_string()).collect::<Vec<_>>().join(",")
        };
        format!("{};{}", list(&mut members.voter_ids()), list(&mut members.learner_ids()))
    }
}

//! Records the states of raft and its members, for any version of OpenRaft.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::format::{Kind, NEVER_ANSWERED, State};
use crate::ring::Entry;
use crate::{Recorder, STATES_PER_MEMBERS, writer};

/// The state of raft at one moment. See [`RaftState`](crate::RaftState).
pub(crate) struct Sample<'a, Id> {
    pub(crate) state: State,
    pub(crate) leader: Option<&'a Id>,
    pub(crate) term: u64,
    pub(crate) last: u64,
    pub(crate) on_disk: u64,
    pub(crate) committed: u64,
    pub(crate) applied: u64,
    pub(crate) since_quorum_ack: Option<Duration>,
}

/// The timeouts of a node. See [`Members`](crate::Members).
pub(crate) struct Timeouts {
    pub(crate) can_elect: bool,
    pub(crate) election_max_ms: u64,
    pub(crate) heartbeat_ms: u64,
}

/// Records the states of one Raft instance, and finally that it has stopped.
pub(crate) struct StateRecorder<Id> {
    pub(crate) recorder: Recorder,
    timeouts: Timeouts,
    /// The last leader with the number of its name, so that it is not looked up again.
    leader: Option<(Id, u32)>,
    /// The entry with the newest membership.
    members_at: Option<u64>,
    /// The number of states so far.
    states: u64,
}

impl<Id: Clone + Display + PartialEq> StateRecorder<Id> {
    pub(crate) fn new(recorder: Recorder, timeouts: Timeouts) -> Self {
        Self { recorder, timeouts, leader: None, members_at: None, states: 0 }
    }

    pub(crate) fn note_state(&mut self, now: &Sample<'_, Id>) {
        let recorder = &self.recorder;
        if self.leader.as_ref().map(|(id, _)| id) != now.leader {
            self.leader = now.leader.map(|id| (id.clone(), recorder.name(id)));
        }
        let acked_us = now.since_quorum_ack.and_then(|ago| u32::try_from(ago.as_micros()).ok());
        let unflushed = now.last.saturating_sub(now.on_disk).min(u32::MAX.into());
        let acked_and_unflushed = u64::from(acked_us.unwrap_or(NEVER_ANSWERED)) | unflushed << 32;
        let fields = [now.term, now.last, now.committed, now.applied, acked_and_unflushed];
        let peer = self.leader.as_ref().map_or(u32::MAX, |(_, name)| *name);
        recorder.write(&Entry { flag: now.state as u8, peer, ..Entry::new(Kind::State, fields) });
        self.states += 1;
        let refused =
            recorder.shared.as_ref().map(|own| own.refused_writes.swap(0, Ordering::Relaxed));
        if let Some(count @ 1..) = refused {
            recorder.write(&Entry::new(Kind::RefusedWrites, [count, 0, 0, 0, 0]));
        }
    }

    /// Records the members of the entry with this index, if they are new or it is time to repeat them.
    pub(crate) fn note_members(
        &mut self,
        index: Option<u64>,
        voters: &[BTreeSet<Id>],
        learners: impl Iterator<Item = Id>,
    ) {
        if self.members_at == index && self.states % STATES_PER_MEMBERS != 1 {
            return;
        }
        self.members_at = index;
        let (recorder, Timeouts { can_elect, election_max_ms, heartbeat_ms }) =
            (&self.recorder, &self.timeouts);
        let list = |ids: &mut dyn Iterator<Item = Id>| {
            ids.map(|id| recorder.name(&id).to_string()).collect::<Vec<_>>().join(",")
        };
        let group = recorder.group.as_deref().unwrap_or_default();
        let voters: Vec<String> = voters.iter().map(|set| list(&mut set.iter().cloned())).collect();
        let text = format!("{};{};{group}", voters.join("|"), list(&mut { learners }));
        // OpenRaft waits for the end of the leader's lease, and then for an election timeout.
        let campaigns_after_ms = u64::from(*can_elect) * 2 * election_max_ms;
        let has_log =
            recorder.shared.as_ref().is_some_and(|own| own.has_log.load(Ordering::Relaxed));
        let fields = [0, index.unwrap_or(0), campaigns_after_ms, *heartbeat_ms, has_log.into()];
        recorder.write(&Entry { text: &text, ..Entry::new(Kind::Members, fields) });
    }

    /// Records that Raft has stopped. `last` is the running state from its last metrics, and `is_shutdown` recognizes
    /// the error of a regular shutdown.
    pub(crate) fn note_stop<E: Display>(
        self,
        last: Result<(), E>,
        is_shutdown: impl Fn(&E) -> bool,
    ) {
        match last {
            Ok(()) => self
                .recorder
                .note_failure("raft's task ended without a shutdown, probably with a panic"),
            Err(error) if is_shutdown(&error) => {}
            Err(error) => self.recorder.note_error("raft stopped with an error", &error),
        }
        let flag = State::Stopped as u8;
        self.recorder.write(&Entry { flag, peer: u32::MAX, ..Entry::new(Kind::State, [0; 5]) });
        writer::wake();
    }
}

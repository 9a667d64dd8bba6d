//! Reads the status of a replica and the end of its log, for views, metrics and checkers.

use serde::{Deserialize, Serialize};

use super::{Replica, ReplicaStatus};
use crate::event::{EntryKind, Role};
use crate::id::{ReplicaAddress, ReplicaId};
use crate::raft::entry::entry_kind;
use crate::raft::log_store::LogStore;
use crate::raft::types::{LogId, NodeDisk, Part, ReplicaRows, Row, Vote};
use crate::raft::{RaftHandle, RaftStatus, rows};

/// The status of a replica that does not run, from its rows on the disk.
pub fn stored_status(address: ReplicaAddress, disk: &NodeDisk) -> ReplicaStatus {
    let log = LogStore::new(disk.clone(), address.replica);
    let stored = rows::snapshot(disk, address.replica);
    let index = |id: Option<LogId>| id.map_or(0, |id| id.index);
    let committed = match disk.get(&address.replica.row(Part::Committed)) {
        Some(Row::LogId(id)) => index(id),
        _ => 0,
    };
    let snapshot = index(stored.as_ref().and_then(|stored| stored.meta.last_log_id));
    let vote = log.vote();
    let raft = RaftStatus {
        role: Role::Follower,
        term: vote.map_or(0, |vote| vote.leader_id.term),
        leader: None,
        last_log: index(log.last_log_id()),
        committed,
        applied: snapshot,
        snapshot,
        matched: Vec::new(),
    };
    ReplicaStatus {
        address,
        descriptor: rows::descriptor(disk, address.replica),
        raft: Some(raft),
        since_leader_message: None,
        since_quorum_ack: None,
        vote: vote.map(term_and_candidate),
        keys: stored.map_or(0, |stored| stored.state.data.len() as u64),
        is_apply_held: false,
        is_asleep: false,
    }
}

/// The end of a replica's log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogTail {
    /// The replica.
    pub address: ReplicaAddress,
    /// Index of the last purged entry; 0 if there is none.
    pub purged: u64,
    /// Index, term and kind of the last entries, oldest first.
    pub entries: Vec<(u64, u64, EntryKind)>,
}

impl LogTail {
    /// The last `limit` entries of a replica's log on `disk`.
    pub fn read(address: ReplicaAddress, disk: &NodeDisk, limit: usize) -> Self {
        let log = LogStore::new(disk.clone(), address.replica);
        let entries = log.tail(limit, |e| (e.log_id.index, e.log_id.leader_id.term, entry_kind(e)));
        Self { address, purged: log.purged(), entries }
    }
}

impl Replica {
    /// The replica's current status.
    pub(crate) fn status(&self) -> ReplicaStatus {
        let address = self.0.address;
        let context = &self.0.context;
        let raft = self.raft();
        let slept = self.slept();
        let has_started = self.has_started();
        let keys = match &raft {
            Some(raft) => raft.machine().state(|s| s.data.len() as u64),
            None => slept.as_ref().map(|slept| slept.keys),
        };
        // While a raft waits for its disk, its metrics are not updated, but its state machine keeps applying entries.
        let applied = raft.as_ref().map_or(0, |raft| raft.machine().applied_index());
        let with_applied = |status: RaftStatus| RaftStatus {
            last_log: status.last_log.max(applied),
            committed: status.committed.max(applied),
            applied: status.applied.max(applied),
            ..status
        };
        let log = LogStore::new(context.disk.clone(), address.replica);
        let quorum_ack = raft.as_ref().and_then(RaftHandle::last_quorum_ack);
        ReplicaStatus {
            address,
            descriptor: match has_started {
                true => self.descriptor(),
                false => rows::descriptor(&context.disk, address.replica),
            },
            raft: self.raft_status().map(with_applied),
            since_leader_message: self
                .0
                .leader_heard
                .get()
                .map(|at| context.runtime.now().since(at)),
            since_quorum_ack: quorum_ack.map(|at| context.runtime.elapsed_on(address.node.0, at)),
            vote: log.vote().filter(|_| has_started).map(term_and_candidate),
            keys: keys.unwrap_or(0),
            is_apply_held: raft.is_some_and(|raft| raft.machine().gate().is_closed()),
            is_asleep: slept.is_some(),
        }
    }

    /// Whether a snapshot waits for a stuck apply loop. OpenRaft installs it only after the entries that are committed
    /// already.
    pub(crate) fn has_stuck_snapshot(&self) -> bool {
        !self.0.installing.borrow().is_empty()
            && self.raft().is_some_and(|raft| {
                let machine = raft.machine();
                machine.gate().is_closed() && machine.applied_index() < raft.status().committed
            })
    }

    /// The replica's current role, term and log, or those with which it fell asleep.
    pub(super) fn raft_status(&self) -> Option<RaftStatus> {
        match self.raft() {
            Some(raft) => Some(raft.status()),
            None => self.slept().map(|slept| slept.raft.clone()),
        }
    }
}

fn term_and_candidate(vote: Vote) -> (u64, ReplicaId) {
    (vote.leader_id.term, vote.leader_id.voted_for)
}

//! Turns what one replica does into the records of `openraft_recorder`, which name nodes instead of replicas.

use std::collections::BTreeMap;
use std::ops::Bound;

use openraft_recorder::{
    ASLEEP, Kind, NEVER_ANSWERED, OpenRecord, Outcome, Recorder, Request, STATES_PER_MEMBERS, State,
};
use shardscope_core::disk::RowChange;
use shardscope_core::event::Role;
use shardscope_core::id::{NodeId, ReplicaId};
use shardscope_core::key::Descriptor;
use shardscope_core::raft::config::RaftOptions;
use shardscope_core::raft::message::Rpc;
use shardscope_core::raft::types::{LogId, Part, Row, RowKey};
use shardscope_core::replica::ReplicaStatus;

/// The number for an unknown node.
const NOBODY: u32 = u32::MAX;

/// The recording of one shard on this node.
pub(super) struct ShardRecorder {
    recorder: Recorder,
    /// The number of each node in the file.
    names: BTreeMap<NodeId, u32>,
    /// The replica on this node and its applied descriptor, as of the last status.
    replica: Option<ReplicaId>,
    descriptor: Option<Descriptor>,
    /// The last entry that is known to be durable.
    on_disk: u64,
    states: u64,
    has_failed: bool,
}

/// A vote or entries that are not durable yet.
pub(super) struct Unflushed {
    record: OpenRecord,
    last_entry: Option<u64>,
}

impl ShardRecorder {
    pub(super) fn new(recorder: Recorder) -> Self {
        Self {
            recorder,
            names: BTreeMap::new(),
            replica: None,
            descriptor: None,
            on_disk: 0,
            states: 0,
            has_failed: false,
        }
    }

    fn name(&mut self, node: NodeId) -> u32 {
        *self.names.entry(node).or_insert_with(|| self.recorder.name(&node.0))
    }

    fn name_of(&mut self, replica: ReplicaId) -> u32 {
        let mut members = self.descriptor.iter().flat_map(|descriptor| &descriptor.members);
        let node = members.find(|member| member.replica == replica).map(|member| member.node);
        node.map_or(NOBODY, |node| self.name(node))
    }

    /// Records that the node has no replica of this shard.
    pub(super) fn note_absence(&mut self) {
        (self.replica, self.descriptor, self.on_disk) = (None, None, 0);
        self.has_failed = false;
        self.recorder.record(Kind::State, State::Absent as u8, NOBODY, [0; 5], "");
    }

    /// Records that the node refuses to run its replica. The reason is recorded once.
    pub(super) fn note_failure(&mut self, reason: impl FnOnce() -> String) {
        if !std::mem::replace(&mut self.has_failed, true) {
            self.recorder.record(Kind::Failed, 0, NOBODY, [0; 5], &reason());
        }
        self.recorder.record(Kind::State, State::Stopped as u8, NOBODY, [0; 5], "");
    }

    pub(super) fn note_status(&mut self, status: &ReplicaStatus, options: &RaftOptions) {
        // Without an absence between them, a new replica would seem to have lost the log of the old one.
        if self.has_failed || self.replica.is_some_and(|replica| replica != status.address.replica)
        {
            self.note_absence();
        }
        self.replica = Some(status.address.replica);
        self.states += 1;
        if self.descriptor != status.descriptor || self.states.is_multiple_of(STATES_PER_MEMBERS) {
            self.descriptor.clone_from(&status.descriptor);
            self.note_members(status, options);
        }
        let Some(raft) = &status.raft else {
            // This record shows that the process is running.
            self.recorder.record(Kind::State, State::Starting as u8, NOBODY, [0; 5], "");
            return;
        };
        let state = match raft.role {
            Role::Leader => State::Leader,
            Role::Follower => State::Follower,
            Role::Candidate => State::Candidate,
            Role::Learner => State::Learner,
        };
        let acked_us = status.since_quorum_ack.and_then(|ago| u32::try_from(ago.as_micros()).ok());
        let acked_us = if status.is_asleep { ASLEEP } else { acked_us.unwrap_or(NEVER_ANSWERED) };
        let waiting = raft.last_log.saturating_sub(self.on_disk).min(u32::MAX.into());
        let fields = [
            raft.term,
            raft.last_log,
            raft.committed,
            raft.applied,
            u64::from(acked_us) | waiting << 32,
        ];
        let leader = raft.leader.map_or(NOBODY, |leader| self.name_of(leader));
        self.recorder.record(Kind::State, state as u8, leader, fields, "");
    }

    fn note_members(&mut self, status: &ReplicaStatus, options: &RaftOptions) {
        let Some(descriptor) = &status.descriptor else { return };
        let lists = [true, false].map(|votes| {
            let members = descriptor.members.iter().filter(|member| member.voter == votes);
            members.map(|member| self.name(member.node).to_string()).collect::<Vec<_>>().join(",")
        });
        // A follower waits for the end of the lease, and then for its election timeout.
        let fields = [
            0,
            descriptor.epoch.conf_ver,
            2 * options.election_timeout_ms.1,
            options.heartbeat_ms,
            0,
        ];
        self.recorder.record(
            Kind::Members,
            0,
            0,
            fields,
            &format!("{};{}", lists.join(";"), descriptor.shard),
        );
    }

    pub(super) fn note_request(&mut self, to: NodeId, rpc: &Rpc) -> Option<OpenRecord> {
        let index = |id: Option<LogId>| id.map_or(0, |id| id.index);
        let (request, fields) = match rpc {
            Rpc::Append(append) => {
                let before = index(append.prev_log_id);
                let last = append.entries.last().map_or(before, |entry| entry.log_id.index);
                (
                    Request::Append,
                    [append.vote.leader_id.term, before, last, 0, index(append.leader_commit)],
                )
            }
            Rpc::Vote(vote) | Rpc::PreVote(vote) => {
                let request =
                    if matches!(rpc, Rpc::Vote(_)) { Request::Vote } else { Request::PreVote };
                let last = index(vote.last_log_id);
                (request, [vote.vote.leader_id.term, last, last, 0, 0])
            }
            Rpc::Snapshot { vote, meta, .. } => {
                (Request::Snapshot, [vote.leader_id.term, 0, index(meta.last_log_id), 0, 0])
            }
            Rpc::Transfer(_) => (Request::Transfer, [0; 5]),
            Rpc::Offer { .. }
            | Rpc::HealthCheck
            | Rpc::Ping
            | Rpc::SpeedCheck
            | Rpc::RequestTransfer => return None,
        };
        let to = self.name(to);
        Some(self.recorder.record(Kind::Exchange, request as u8, to, fields, ""))
    }

    /// Records a batch if the log store of this replica has written it.
    pub(super) fn note_batch(&mut self, changes: &[RowChange<RowKey, Row>]) -> Option<Unflushed> {
        let (key, row) = match changes.first()? {
            RowChange::Put(key, row) => (key, Some(row)),
            RowChange::DeleteRange(Bound::Included(key), _) => (key, None),
            RowChange::DeleteRange(..) => return None,
        };
        self.replica.filter(|replica| *replica == key.replica)?;
        let (kind, index) = match (key.part, row) {
            (_, Some(Row::Entry(_))) => return self.note_entries(changes),
            (_, Some(Row::Vote(vote))) => {
                let (peer, fields) =
                    (self.name_of(vote.leader_id.voted_for), [vote.leader_id.term, 0, 0, 0, 0]);
                let record =
                    self.recorder.record(Kind::Vote, vote.committed.into(), peer, fields, "");
                return Some(Unflushed { record, last_entry: None });
            }
            (Part::Entry(first), None) => {
                let last = first.saturating_sub(1);
                self.on_disk = self.on_disk.min(last);
                (Kind::Truncated, last)
            }
            (Part::Purged, Some(Row::LogId(Some(last)))) => (Kind::Purged, last.index),
            _ => return None,
        };
        self.recorder.record(kind, 0, 0, [0, index, 0, 0, 0], "");
        None
    }

    /// The entries of each term have their own record.
    fn note_entries(&self, changes: &[RowChange<RowKey, Row>]) -> Option<Unflushed> {
        let id = |change: &RowChange<RowKey, Row>| match change {
            RowChange::Put(_, Row::Entry(entry)) => {
                Some((entry.log_id.leader_id.term, entry.log_id.index))
            }
            _ => None,
        };
        let mut ids = changes.iter().filter_map(id);
        let (mut term, mut first) = ids.next()?;
        let mut last = first;
        for next in ids {
            if next.0 != term {
                self.recorder.record(Kind::Append, 1, 0, [term, first, last, 0, 0], "");
                (term, first) = next;
            }
            last = next.1;
        }
        let record = self.recorder.record(Kind::Append, 0, 0, [term, first, last, 0, 0], "");
        Some(Unflushed { record, last_entry: Some(last) })
    }

    pub(super) fn note_slow_flush(&self) -> OpenRecord {
        self.recorder.record(Kind::SlowFlush, 0, 0, [0; 5], "")
    }

    pub(super) fn note_durable(&mut self, Unflushed { record, last_entry }: Unflushed) {
        record.end(Outcome::Done);
        self.on_disk = last_entry.unwrap_or(self.on_disk);
    }
}

//! Decodes the raw fields of a record.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::format::{ALIVE, ASLEEP, Call, Kind, NEVER_ANSWERED, Request, State};
use crate::recording::Record;

/// The decoded contents of a [`Record`].
///
/// The peer is [`Record::peer`]. For requests and calls, [`Record::ending`] has the outcome and the duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs, reason = "each variant says what its fields are")]
pub enum Content<'a> {
    /// The process started.
    Started,
    /// The Raft state, sampled ten times a second and whenever the role, the vote or the leader changes. The peer is
    /// the leader that the node knows.
    State(RaftState),
    /// The node stored a vote for the peer. `is_elected` is true once the peer has won the election.
    Vote { term: u64, is_elected: bool },
    /// The node appended the entries `first` to `last`. If `continues` is true, the same call also wrote the next such
    /// record, which has its ending.
    Append { term: u64, first: u64, last: u64, continues: bool },
    /// The node truncated its log after `last_kept`.
    Truncated { last_kept: u64 },
    /// The node purged its log up to `last`.
    Purged { last: u64 },
    /// The node applied the entries `first` to `last`. Requires a recorded state machine.
    Applied { term: u64, first: u64, last: u64 },
    /// The node sent a request to the peer. An append carries the entries after `before`, up to `last`.
    Exchange { request: Request, term: u64, before: u64, last: u64, committed: u64 },
    /// The node built a snapshot up to the entry `last`. Requires a recorded state machine.
    SnapshotBuilt { last: u64 },
    /// The node installed the leader's snapshot up to the entry `last`. Requires a recorded state machine.
    SnapshotInstalled { last: u64 },
    /// The group's membership, recorded when it changes and once a minute.
    Members(Members<'a>),
    /// A store call failed, or Raft stopped with an error.
    Failed { reason: &'a str },
    /// A disk flush was slow. It may have been for another group on the same disk.
    SlowFlush,
    /// A store call took more than 50 ms, or has not returned.
    SlowCall(Call),
    /// The process is alive, but Raft reports no state: it has stopped, or its threads are blocked.
    Alive,
    /// Raft refused `count` client writes since the last state. Requires `Recorder::client_write`.
    RefusedWrites { count: u64 },
    /// A record that this version cannot decode.
    Unknown,
}

/// A sample of a node's Raft state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RaftState {
    /// The node's role, or the reason why it has none.
    pub state: State,
    /// The current term.
    pub term: u64,
    /// The index of the last log entry.
    pub last: u64,
    /// The index of the last entry that is flushed to disk.
    pub on_disk: u64,
    /// The index of the last entry that the node knows to be committed.
    pub committed: u64,
    /// The index of the last applied entry.
    pub applied: u64,
    /// For a leader: when a majority last answered it.
    pub quorum_ack: QuorumAck,
}

/// When a majority last answered a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QuorumAck {
    /// This long before the record was written.
    Ago(Duration),
    /// The node is not the leader, or no majority has answered it yet.
    Never,
    /// The leader sends nothing, because its group is idle.
    Asleep,
}

/// The members of the group, and the timeouts of the node that recorded them.
///
/// They are not recorded if the type configuration replaces OpenRaft's default `Membership`, because the analysis
/// assumes majority quorums.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Members<'a> {
    /// Increases with each membership change.
    pub version: u64,
    /// The longest time that the node waits for its leader before it campaigns; 0 if it never campaigns.
    pub election_timeout_ms: u64,
    /// The heartbeat interval; 0 if heartbeats are disabled.
    pub heartbeat_ms: u64,
    records_calls: bool,
    voters: &'a str,
    learners: &'a str,
    group: &'a str,
}

impl<'a> Members<'a> {
    /// The name of the group, if the application has given it one.
    #[must_use]
    pub fn group(&self) -> Option<&'a str> {
        Some(self.group).filter(|name| !name.is_empty())
    }

    /// Whether every call to the log store is recorded, so that none can hang unnoticed.
    #[doc(hidden)]
    #[must_use]
    pub fn records_calls(&self) -> bool {
        self.records_calls
    }
}

impl Members<'_> {
    /// The voters, as indexes into [`Recording::names`](crate::Recording::names).
    pub fn voters(&self) -> impl Iterator<Item = usize> {
        self.voter_sets().flatten().collect::<BTreeSet<usize>>().into_iter()
    }

    /// The sets of voters that each need a majority: two in a joint configuration, and otherwise one.
    pub fn voter_sets(&self) -> impl Iterator<Item = impl Iterator<Item = usize>> {
        self.voters.split('|').map(positions)
    }

    /// The learners, as indexes into [`Recording::names`](crate::Recording::names).
    pub fn learners(&self) -> impl Iterator<Item = usize> {
        positions(self.learners)
    }
}

fn positions(list: &str) -> impl Iterator<Item = usize> {
    list.split(',').filter_map(|position| position.parse().ok())
}

impl Record {
    /// Decodes the record.
    #[must_use]
    pub fn content(&self) -> Content<'_> {
        let [a, b, c, d, e] = self.fields;
        match self.kind {
            Kind::Started => Content::Started,
            Kind::State if self.flag == ALIVE => Content::Alive,
            Kind::State => {
                let Some(state) = State::from_number(self.flag) else { return Content::Unknown };
                let quorum_ack = match e as u32 {
                    NEVER_ANSWERED => QuorumAck::Never,
                    ASLEEP => QuorumAck::Asleep,
                    micros => QuorumAck::Ago(Duration::from_micros(micros.into())),
                };
                let on_disk = b.saturating_sub(e >> 32);
                Content::State(RaftState {
                    state,
                    term: a,
                    last: b,
                    on_disk,
                    committed: c,
                    applied: d,
                    quorum_ack,
                })
            }
            Kind::Vote => Content::Vote { term: a, is_elected: self.flag == 1 },
            Kind::Append => {
                Content::Append { term: a, first: b, last: c, continues: self.flag == 1 }
            }
            Kind::Truncated => Content::Truncated { last_kept: b },
            Kind::Purged => Content::Purged { last: b },
            Kind::Applied => Content::Applied { term: a, first: b, last: c },
            Kind::Exchange => Request::from_number(self.flag).map_or(Content::Unknown, |request| {
                Content::Exchange { request, term: a, before: b, last: c, committed: e }
            }),
            Kind::SnapshotBuilt => Content::SnapshotBuilt { last: b },
            Kind::SnapshotInstalled => Content::SnapshotInstalled { last: b },
            Kind::Members => {
                let mut parts = self.text.splitn(3, ';');
                let [voters, learners, group] = [(); 3].map(|()| parts.next().unwrap_or_default());
                Content::Members(Members {
                    version: b,
                    election_timeout_ms: c,
                    heartbeat_ms: d,
                    records_calls: e & 1 == 1,
                    voters,
                    learners,
                    group,
                })
            }
            Kind::Failed => Content::Failed { reason: &self.text },
            Kind::SlowFlush if self.flag == 0 => Content::SlowFlush,
            Kind::SlowFlush => {
                Call::from_number(self.flag).map_or(Content::Unknown, Content::SlowCall)
            }
            Kind::RefusedWrites => Content::RefusedWrites { count: a },
            Kind::Text => Content::Unknown,
        }
    }
}

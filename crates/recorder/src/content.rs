//! What a record says. Readers use this instead of its numbers.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::format::{ALIVE, ASLEEP, Call, Kind, NEVER_ANSWERED, Request, State};
use crate::recording::Record;

/// What a record says. The other node that it is about is [`Record::peer`], and how it ended is [`Record::ending`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs, reason = "each variant says what its fields are")]
pub enum Content<'a> {
    /// The process started.
    Started,
    /// The state of raft. The peer is the leader that it knows.
    State(RaftState),
    /// A vote for the peer is stored.
    Vote { term: u64, is_elected: bool },
    /// The entries `first` to `last` are appended. If `continues`, the next record belongs to the same call, and has its ending.
    Append { term: u64, first: u64, last: u64, continues: bool },
    /// The log lost its entries after `last_kept`.
    Truncated { last_kept: u64 },
    /// The log lost its entries up to `last`.
    Purged { last: u64 },
    /// The entries `first` to `last` are applied.
    Applied { term: u64, first: u64, last: u64 },
    /// A request to the peer. It brings the entries after `before`, up to `last`.
    Exchange { request: Request, term: u64, before: u64, last: u64, committed: u64 },
    /// A snapshot up to the entry `last` was taken.
    SnapshotBuilt { last: u64 },
    /// A snapshot of the leader up to the entry `last` was installed.
    SnapshotInstalled { last: u64 },
    /// Who belongs to the group.
    Members(Members<'a>),
    /// A call of a store has failed, or raft has stopped.
    Failed { reason: &'a str },
    /// The disk takes long for a flush, which may be that of another group.
    SlowFlush,
    /// A call of a store took more than 50 ms, or has not returned.
    SlowCall(Call),
    /// The process runs, but raft reports no state: it has stopped, or its threads are blocked.
    Alive,
    /// Raft has refused so many writes of clients since the last state.
    RefusedWrites { count: u64 },
    /// Something that this version does not understand.
    Unknown,
}

/// The state of a node's raft at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RaftState {
    /// Its role, or why it has none.
    pub state: State,
    /// Its term.
    pub term: u64,
    /// The last entry of its log.
    pub last: u64,
    /// The last entry that is on its disk.
    pub on_disk: u64,
    /// The last entry that it knows to be committed.
    pub committed: u64,
    /// The last entry that it has applied.
    pub applied: u64,
    /// For a leader: when a majority last answered it.
    pub quorum_ack: QuorumAck,
}

/// When a majority last answered a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QuorumAck {
    /// So long before the record.
    Ago(Duration),
    /// The node does not lead, or no majority has answered it yet.
    Never,
    /// The leader sends nothing, because nobody uses its group.
    Asleep,
}

/// The members of the group, and the timeouts of the node that recorded them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Members<'a> {
    /// Grows with each change of the members.
    pub version: u64,
    /// After how long without its leader the node asks for votes at the latest; 0 if it never does.
    pub election_timeout_ms: u64,
    /// The interval of its heartbeats; 0 if it sends none.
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

    /// Whether every call of the log store is recorded, so that none can hang unseen.
    #[must_use]
    pub fn records_calls(&self) -> bool {
        self.records_calls
    }
}

impl Members<'_> {
    /// The positions of the voters in [`Recording::names`](crate::Recording::names).
    pub fn voters(&self) -> impl Iterator<Item = usize> {
        self.voter_sets().flatten().collect::<BTreeSet<usize>>().into_iter()
    }

    /// The sets of voters that each need a majority: two while the voters change, and otherwise one.
    pub fn voter_sets(&self) -> impl Iterator<Item = impl Iterator<Item = usize>> {
        self.voters.split('|').map(positions)
    }

    /// The positions of the learners.
    pub fn learners(&self) -> impl Iterator<Item = usize> {
        positions(self.learners)
    }
}

fn positions(list: &str) -> impl Iterator<Item = usize> {
    list.split(',').filter_map(|position| position.parse().ok())
}

impl Record {
    /// What it says.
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

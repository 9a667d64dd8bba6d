//! Raft's data, independent of the version of OpenRaft. Nodes are identified by their numbers, from 1.

use std::any::Any;
use std::fmt;
use std::rc::Rc;
use std::time::Duration;

use shardscope_engine::view::LogEntryKind;
use shardscope_runtime::event::Role;
use shardscope_runtime::id::{NodeId, ReplicaId, term_of};
use shardscope_runtime::majority::has_majority;
use shardscope_runtime::probe::{Config, LogPoint, VoteFact};

/// The maximum number of characters that a report quotes from a request.
const QUOTED_CHARS_MAX: usize = 160;

/// The leader of a term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Leader {
    /// The value that the checkers compare. With OpenRaft's default leader ids it includes the node, because a term can
    /// have several leaders.
    pub(crate) number: u64,
    /// As OpenRaft prints it.
    pub(crate) name: &'static str,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LogId {
    pub(crate) leader: Leader,
    pub(crate) index: u64,
}

impl LogId {
    pub(crate) fn point(self) -> LogPoint {
        LogPoint { term: self.leader.number, index: self.index }
    }
}

impl fmt::Display for LogId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.leader.name, self.index)
    }
}

/// The index after this entry.
pub(crate) fn next_index(id: Option<LogId>) -> u64 {
    id.map_or(0, |id| id.index + 1)
}

/// Such as "entry T1-N1.5" or "no entry".
pub(crate) fn entry_text(id: Option<LogId>) -> String {
    id.map_or("no entry".to_owned(), |id| format!("entry {id}"))
}

/// Names a membership by its entry.
pub(crate) fn membership_text(id: Option<LogId>) -> String {
    id.map_or("a membership without a log id".to_owned(), |id| {
        format!("the membership of entry {id}")
    })
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Vote {
    /// See [`Leader::number`].
    pub(crate) number: u64,
    pub(crate) candidate: u16,
    /// Whether a quorum has granted it.
    pub(crate) is_committed: bool,
}

impl Vote {
    pub(crate) fn fact(self) -> VoteFact {
        let candidate = ReplicaId(self.candidate.into());
        VoteFact { term: self.number, candidate, won: self.is_committed }
    }
}

impl fmt::Display for Vote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = if self.is_committed { "a committed" } else { "an uncommitted" };
        let term = term_of(self.number);
        match self.candidate {
            0 => write!(f, "{kind} vote in term {term} that names no node of the cluster"),
            node => write!(f, "{kind} vote for n{node} in term {term}"),
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Members {
    /// The voters of each configuration. There are two while they change.
    pub(crate) voters: Vec<Vec<u16>>,
    /// Voters and learners.
    pub(crate) nodes: Vec<u16>,
}

impl Members {
    pub(crate) fn learners(&self) -> Vec<u16> {
        let is_voter = |node: &&u16| self.voters.iter().any(|voters| voters.contains(node));
        self.nodes.iter().filter(|node| !is_voter(node)).copied().collect()
    }

    /// Whether the voters that `has` accepts are a majority of each configuration.
    pub(crate) fn has_quorum(&self, has: impl Fn(u16) -> bool) -> bool {
        self.voters.iter().all(|set| has_majority(set, |node| has(*node)))
    }

    pub(crate) fn fact(&self) -> Rc<Config> {
        let replica = |node: &u16| ReplicaId((*node).into());
        Rc::new(Config {
            voters: self.voters.iter().map(|voters| voters.iter().map(replica).collect()).collect(),
            nodes: self.nodes.iter().map(|node| (replica(node), NodeId(*node))).collect(),
        })
    }
}

impl fmt::Display for Members {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let list = |nodes: &Vec<u16>| {
            nodes.iter().map(|node| format!("n{node}")).collect::<Vec<_>>().join(" ")
        };
        match self.voters.iter().map(list).collect::<Vec<_>>().join(" → ") {
            voters if voters.is_empty() => f.write_str("no voters")?,
            voters => write!(f, "voters {voters}")?,
        }
        match self.learners() {
            learners if learners.is_empty() => Ok(()),
            learners => write!(f, ", learners {}", list(&learners)),
        }
    }
}

/// The applied state of a state machine or a snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Applied {
    pub(crate) last: Option<LogId>,
    /// The entry with the last membership.
    pub(crate) membership: Option<LogId>,
    pub(crate) members: Members,
    /// The digest of that membership, including the addresses of its nodes.
    pub(crate) digest: u64,
}

/// The last entry in the snapshot that a state machine returns.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum SnapshotEnd {
    #[default]
    Missing,
    Empty,
    At(LogId),
}

impl SnapshotEnd {
    pub(crate) fn of(snapshot: Option<&Applied>) -> Self {
        snapshot.map_or(Self::Missing, |snapshot| snapshot.last.map_or(Self::Empty, Self::At))
    }

    pub(crate) fn last(self) -> Option<LogId> {
        match self {
            Self::At(last) => Some(last),
            Self::Missing | Self::Empty => None,
        }
    }
}

impl fmt::Display for SnapshotEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Missing => f.write_str("no snapshot"),
            Self::Empty => f.write_str("a snapshot whose `last_log_id` is `None`"),
            Self::At(last) => write!(f, "a snapshot up to entry {last}"),
        }
    }
}

/// An entry of the log.
#[derive(Clone)]
pub(crate) struct Entry {
    pub(crate) id: LogId,
    pub(crate) digest: u64,
    pub(crate) kind: LogEntryKind,
    pub(crate) members: Option<Members>,
    /// The digest of its membership, as in [`Applied::digest`]; 0 without one.
    pub(crate) members_digest: u64,

    /// Its request or membership, as the application prints it. Empty if no report or page will show it.
    pub(crate) text: String,
}

impl Entry {
    /// Describes this entry and a changed copy of it, so that the first difference is visible.
    pub(crate) fn contrast(&self, changed: &Self) -> [String; 2] {
        if self.text == changed.text || changed.text.is_empty() {
            return [self.to_string(), "it with different content".to_owned()];
        }
        let equal = self.text.chars().zip(changed.text.chars()).take_while(|(a, b)| a == b).count();
        [self, changed].map(|entry| match equal.checked_sub(QUOTED_CHARS_MAX / 2) {
            None | Some(0) => entry.to_string(),
            Some(skipped) => {
                let text = "…".chars().chain(entry.text.chars().skip(skipped)).collect();
                Self { text, ..entry.clone() }.to_string()
            }
        })
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "entry {}", self.id)?;
        match self.text.char_indices().nth(QUOTED_CHARS_MAX) {
            _ if self.text.is_empty() => Ok(()),
            Some((end, _)) => write!(f, " ({}…)", &self.text[..end]),
            None => write!(f, " ({})", self.text),
        }
    }
}

/// The status that a running Raft instance reports.
pub(crate) struct Status {
    /// `None` once it has stopped.
    pub(crate) role: Option<Role>,
    pub(crate) vote: Vote,
    pub(crate) last_index: Option<u64>,
    pub(crate) applied: Option<LogId>,
    pub(crate) snapshot_index: u64,
    /// The entry with its membership.
    pub(crate) membership: Option<LogId>,
    pub(crate) members: Members,
    /// For a leader: the last index that each node has.
    pub(crate) progress: Vec<(u16, u64)>,
    pub(crate) since_quorum_ack: Option<Duration>,
}

/// A request of the application.
#[derive(Clone)]
pub(crate) struct Request {
    pub(crate) value: Rc<dyn Any>,
    pub(crate) text: fn(&dyn Any) -> String,
}

impl Request {
    pub(crate) fn get<D: 'static>(&self) -> &D {
        self.value.downcast_ref().expect("a run has one type of request")
    }
}

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&(self.text)(&*self.value))
    }
}

/// The application's answer to a request.
pub(crate) type Answer = Box<dyn AnyAnswer>;

pub(crate) trait AnyAnswer: Any + fmt::Debug {}

impl<T: Any + fmt::Debug> AnyAnswer for T {}

impl Status {
    /// The leader that this node follows. Early 0.9 versions do not name a leader that has become a learner, although
    /// it still leads.
    pub(crate) fn leader(&self) -> Option<u16> {
        self.vote.is_committed.then_some(self.vote.candidate)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_at_the_end_of_a_long_entry_is_visible() {
        let entry = |end| Entry {
            id: LogId { leader: Leader { number: 1, name: "T1" }, index: 5 },
            digest: 0,
            kind: LogEntryKind::Data,
            members: None,
            members_digest: 0,
            text: "é".repeat(500) + end,
        };
        let [old, new] = entry("old").contrast(&entry("new"));
        assert!(old.starts_with("entry T1.5 (…é") && old.ends_with("éold)"), "{old}");
        assert!(new.ends_with("énew)"), "{new}");
    }
}

//! What has happened in a run, as far as a claim can ask about it.
//!
//! Every run keeps this history, from all its commands and events, whatever the stage shows. A part that has had to forget
//! something says so, and a claim that depends on it is undecided.

mod entries;
mod occurrences;
mod requests;
mod split_votes;
mod stale_reads;
mod stored_log;

use litemap::LiteMap;

use crate::cluster::Cluster;
use crate::command::Command;
use crate::course::topic::Topic;
pub(crate) use entries::Entries;
pub(crate) use occurrences::{Kind, Occurrences};
pub(crate) use requests::{Request, Requests, written_value};
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::NodeId;
use shardscope_core::runtime::{Time, nanos};
use shardscope_core::traffic::MessageKind;
use split_votes::SplitVotes;
pub(crate) use split_votes::{SplitVote, passes_votes, voters_of};
pub(crate) use stale_reads::StaleRead;
use stale_reads::StaleReads;
pub use stored_log::StoredLog;

/// The history of a run.
pub(crate) struct RunHistory {
    pub(crate) requests: Requests,
    stale_reads: StaleReads,
    /// The last stale read. The reader of an exercise starts without one.
    pub(crate) stale_read: Option<StaleRead>,
    /// Whether each node has accepted the last AppendEntries or RequestVote that it has answered.
    pub(crate) answers: LiteMap<NodeId, bool>,
    pub(crate) downtimes: LiteMap<NodeId, Downtime>,
    pub(crate) entries: Entries,
    /// The events and steps since the last stop of a lesson.
    pub(crate) occurrences: Occurrences,
    split_votes: SplitVotes,
    /// Whether the clients send requests of their own.
    pub(crate) has_load: bool,
}

/// What an event means, besides what it says.
#[derive(Default)]
pub(crate) struct Meaning {
    /// The node that answers an AppendEntries or a RequestVote, and whether it accepts.
    pub(crate) answer: Option<(NodeId, bool)>,
    pub(crate) stale_read: Option<StaleRead>,
    pub(crate) split_vote: Option<SplitVote>,
}

/// How long a node has been down.
#[derive(Clone, Copy, Default)]
pub(crate) struct Downtime {
    /// `None` while it runs.
    pub(crate) since: Option<Time>,
    /// The longest time from a crash to a restart.
    pub(crate) longest_ns: u64,
}

impl RunHistory {
    pub(crate) fn new(cluster: &Cluster) -> Self {
        Self {
            requests: Requests::default(),
            stale_reads: StaleReads::default(),
            stale_read: None,
            answers: LiteMap::new(),
            downtimes: LiteMap::new(),
            entries: Entries::at_start(cluster),
            occurrences: Occurrences::default(),
            split_votes: SplitVotes::default(),
            has_load: false,
        }
    }

    /// Notes a command that the cluster has accepted.
    pub(crate) fn note_command(&mut self, command: &Command, cluster: &Cluster) {
        if let Command::Load { on } = *command {
            self.has_load = on;
        }
        if let Some((key, operation)) = command.operation() {
            self.requests.add(cluster.chosen_client.get(), key, operation, cluster.runtime.now());
        }
    }

    /// Notes an event. `cluster` is in the state after all events of this instant.
    pub(crate) fn note(&mut self, event: &Event, cluster: &Cluster) -> Meaning {
        let mut meaning = Meaning::default();
        self.occurrences.note(&event.kind);
        match event.kind {
            EventKind::MessageSent {
                kind: kind @ (MessageKind::Append | MessageKind::Vote),
                reply: true,
                ..
            } => {
                meaning.answer = event.kind.node().zip(cluster.tap.next_reply());
                if let Some((node, accepts)) = meaning.answer {
                    self.answers.insert(node, accepts);
                    if accepts && kind == MessageKind::Vote {
                        self.split_votes.note_grant(&event.kind, cluster);
                    }
                }
            }
            EventKind::MessageDelivered {
                kind: MessageKind::Vote,
                reply: true,
                shard: Some(shard),
                ..
            } => {
                meaning.split_vote = self.split_votes.find_new(shard, cluster);
                if let Some(vote) = &meaning.split_vote {
                    self.occurrences.add(Kind::Step(Topic::SplitVote), &vote.candidates);
                }
            }
            EventKind::Invoked { .. } | EventKind::Completed { .. } => {
                meaning.stale_read = self.stale_reads.note(event);
                self.requests.note(event, meaning.stale_read);
                if meaning.stale_read.is_some() {
                    self.stale_read = meaning.stale_read;
                    self.occurrences.add(Kind::Step(Topic::StaleRead), &[]);
                }
            }
            EventKind::NodeCrashed { node, .. } => {
                self.downtimes.entry(node).or_default().since = Some(event.time);
            }
            EventKind::NodeStarted { node, .. } => {
                let downtime = self.downtimes.entry(node).or_default();
                if let Some(since) = downtime.since.take() {
                    downtime.longest_ns = downtime.longest_ns.max(nanos(event.time.since(since)));
                    self.occurrences.add(Kind::Step(Topic::Restart), &[node]);
                }
            }
            EventKind::PhaseStarted { phase: 1 } => self.has_load = true,
            _ => self.entries.note(&event.kind),
        }
        meaning
    }

    /// Call this after the events of each step.
    pub(crate) fn update(&mut self, cluster: &Cluster) {
        cluster.tap.read_entries(|replica, id| self.entries.note_written(replica, id));
    }
}

//! The checkers. Each file checks one property, and cites its source.
//!
//! Checkers read only events from the trace and facts from the probe, so their cost depends on what happens in a run,
//! not on the size of the cluster. Each checker counts its comparisons, because a property that compared nothing was
//! not tested.
//!
//! This module has the properties of Raft itself. Applications add their own by implementing [`Property`].

mod applied_in_order;
mod committed_history;
pub mod disks;
mod durable_before_reply;
mod durable_on_quorum;
mod election_safety;
mod leader_appends;
mod leader_completeness;
pub mod log_history;
mod log_matching;
mod monotonic_state;
mod one_membership_change;
mod purge_covered;
mod state_machine_safety;
#[cfg(any(test, feature = "testing"))]
pub mod test_events;
#[cfg(any(test, feature = "testing"))]
pub mod test_facts;

use serde::{Deserialize, Serialize};

use crate::event::{Event, EventKind};
use crate::id::ClientId;
use crate::key::KeyRange;
use crate::probe::{Config, Fact, Probe, RowFact, Timed};
use crate::trace::Trace;

use disks::Disks;
pub use one_membership_change::OneMembershipChange;

/// Raft's own properties, `R1` to `R11`.
pub fn raft_properties() -> Vec<Box<dyn Property>> {
    vec![
        Box::new(election_safety::ElectionSafety::default()),
        Box::new(leader_appends::LeaderAppends::default()),
        Box::new(log_matching::LogMatching::default()),
        Box::new(leader_completeness::LeaderCompleteness::default()),
        Box::new(state_machine_safety::StateMachineSafety::default()),
        Box::new(durable_on_quorum::DurableOnQuorum::default()),
        Box::new(committed_history::CommittedHistory::default()),
        Box::new(applied_in_order::AppliedInOrder::default()),
        Box::new(monotonic_state::MonotonicState::default()),
        Box::new(durable_before_reply::DurableBeforeReply::default()),
        Box::new(purge_covered::PurgeCovered),
    ]
}

/// Lists ids as in `n1 n2 n3`.
pub fn names(ids: impl IntoIterator<Item = impl ToString>) -> String {
    ids.into_iter().map(|id| id.to_string()).collect::<Vec<_>>().join(" ")
}

/// Lists the voters of a membership. A joint one has two groups.
pub fn voter_names(config: &Config) -> String {
    config.voters.iter().map(names).collect::<Vec<_>>().join(" and ")
}

/// A violation of a property.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Violation {
    /// The property's id, such as `R1`.
    pub id: &'static str,
    /// The property's name, such as `election safety`.
    pub name: &'static str,
    /// What is wrong, in a sentence without a full stop.
    pub text: String,
    /// The event that violated the property.
    pub event: Event,
    /// The client and serial of the incorrect operation, followed by those of the operation that it contradicts, if
    /// known. Empty if the violation is not about a client operation.
    pub operations: Vec<(ClientId, u64)>,
}

/// A class of events or facts. Each property subscribes to the topics that it needs, because some
/// topics have thousands of events a second.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Topic {
    /// Event: a message was sent.
    MessageSent,
    /// Event: a message was delivered.
    MessageDelivered,
    /// Events: a client called an operation or received a response.
    ClientOperation,
    /// Event: a replica applied an entry.
    EntryApplied,
    /// Event: a replica applied a write, with its result.
    WriteApplied,
    /// All other events.
    OtherEvent,
    /// Fact: a batch was written that only appends to or commits a log. Most batches do.
    LogRowsWritten,
    /// Fact: any other batch was written.
    OtherRowsWritten,
    /// Fact: a batch became durable that only appends to or commits a log.
    LogRowsDurable,
    /// Fact: any other batch became durable.
    OtherRowsDurable,
    /// Facts: a disk lost the rows that were not durable, or all rows.
    DiskReset,
    /// Fact: the digest of an applied entry.
    EntryDigest,
    /// Fact: a replica's response left its node.
    ReplySent,
    /// Fact: what a node found on its disk when it started.
    NodeStarted,
    /// Fact: the replica that a message was delivered to.
    MessageRouted,
    /// Fact: the size and digest of a replica's data.
    StateContents,
    /// Fact: a response to a client left a node.
    ClientAnswered,
    /// Fact: the keys that can be served.
    ServableKeys,
    /// Facts: the state of the whole cluster, and an operator's commands.
    ClusterState,
    /// Fact: what is left of a destroyed replica.
    ReplicaRemains,
}

impl Topic {
    const COUNT: usize = Self::ReplicaRemains as usize + 1;

    fn of_event(event: &EventKind) -> Self {
        match event {
            EventKind::MessageSent { .. } => Self::MessageSent,
            EventKind::MessageDelivered { .. } => Self::MessageDelivered,
            EventKind::Invoked { .. } | EventKind::Scanned { .. } | EventKind::Completed { .. } => {
                Self::ClientOperation
            }
            EventKind::Applied { .. } => Self::EntryApplied,
            EventKind::WriteApplied { .. } => Self::WriteApplied,
            _ => Self::OtherEvent,
        }
    }

    fn of_fact(fact: &Fact) -> Self {
        match fact {
            Fact::Written { rows, .. } if only_extend_log(rows) => Self::LogRowsWritten,
            Fact::Written { .. } => Self::OtherRowsWritten,
            Fact::Durable { rows, .. } if only_extend_log(rows) => Self::LogRowsDurable,
            Fact::Durable { .. } => Self::OtherRowsDurable,
            Fact::Crashed { .. } | Fact::DiskLost { .. } | Fact::ReplicaLost { .. } => {
                Self::DiskReset
            }
            Fact::Applied { .. } => Self::EntryDigest,
            Fact::ReplySent { .. } => Self::ReplySent,
            Fact::NodeStarted { .. } => Self::NodeStarted,
            Fact::MessageRouted { .. } => Self::MessageRouted,
            Fact::StateContents { .. } => Self::StateContents,
            Fact::Answered { .. } => Self::ClientAnswered,
            Fact::ServableKeys { .. } => Self::ServableKeys,
            Fact::ClusterState(_) | Fact::CommandGiven { .. } | Fact::CommandEnded { .. } => {
                Self::ClusterState
            }
            Fact::ReplicaRemains { .. } => Self::ReplicaRemains,
        }
    }
}

/// Whether the rows are only commit indices and entries that change no membership.
fn only_extend_log(rows: &[RowFact]) -> bool {
    rows.iter().all(|row| match row {
        RowFact::Entry { entry, .. } => entry.config.is_none(),
        RowFact::Committed { .. } => true,
        _ => false,
    })
}

impl Violation {
    /// Whether the cluster has only failed to make progress. The ids of these properties begin with `T`.
    #[must_use]
    pub fn is_about_progress(&self) -> bool {
        self.id.starts_with('T')
    }
}

/// Describes a property.
pub struct PropertyInfo {
    /// Its short id, as in `docs/verification.md`.
    pub id: &'static str,
    /// Its name, as shown to users.
    pub name: &'static str,
    /// The topics that it subscribes to. It receives no other events or facts.
    pub topics: &'static [Topic],
}

/// A safety or liveness property.
pub trait Property {
    /// Its id, name and topics.
    fn info(&self) -> PropertyInfo;

    /// Checks an event, and adds the number of comparisons to `compared`. The error describes the violation.
    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        let _ = (event, compared);
        Ok(())
    }

    /// Checks a fact, like `check_event`. The fact has already been applied to `disks`.
    fn check_fact(&mut self, fact: &Fact, disks: &Disks, compared: &mut u64) -> Result<(), String> {
        let _ = (fact, disks, compared);
        Ok(())
    }

    /// The client operations involved in the last violation that an event caused. See [`Violation::operations`].
    fn operations(&self) -> Vec<(ClientId, u64)> {
        Vec::new()
    }

    /// The keys that a replica has last served although another one had taken them over.
    fn contested_keys(&self) -> Option<KeyRange> {
        None
    }
}

/// Runs a set of properties and collects their violations. The default has no properties.
#[derive(Default)]
pub struct Checkers {
    /// Each property, with its number of comparisons.
    properties: Vec<(Box<dyn Property>, u64)>,
    /// For each [`Topic`], the indices of the properties that need it.
    subscribers: [Vec<usize>; Topic::COUNT],
    disks: Disks,
    violations: Violations,
}

#[derive(Default)]
struct Violations {
    kept: Vec<Violation>,
    omitted: u64,
}

/// After this many violations, only the first one of each further property is kept. The first of all matters most, and
/// the next few help to explain it.
const REPEATS_UNTIL: usize = 16;

impl Violations {
    fn add(&mut self, violation: Violation) {
        if self.kept.len() < REPEATS_UNTIL || self.kept.iter().all(|it| it.id != violation.id) {
            self.kept.push(violation);
        } else {
            self.omitted += 1;
        }
    }
}

impl Checkers {
    /// Creates checkers for these properties.
    pub fn new(properties: Vec<Box<dyn Property>>) -> Self {
        let mut checkers = Self::default();
        for (index, property) in properties.into_iter().enumerate() {
            for topic in property.info().topics {
                checkers.subscribers[*topic as usize].push(index);
            }
            checkers.properties.push((property, 0));
        }
        checkers
    }

    /// Checks an event.
    pub(crate) fn check_event(&mut self, event: &Event) {
        self.disks.now = event.time;
        for index in &self.subscribers[Topic::of_event(&event.kind) as usize] {
            let (property, compared) = &mut self.properties[*index];
            if let Err(text) = property.check_event(event, compared) {
                let PropertyInfo { id, name, .. } = property.info();
                let (event, operations) = (event.clone(), property.operations());
                self.violations.add(Violation { id, name, text, event, operations });
            }
        }
    }

    /// Checks a fact. `last_event` returns the event that was recorded right before it.
    pub(crate) fn check_fact(&mut self, fact: &Fact, last_event: impl Fn() -> Event) {
        self.disks.on_fact(fact);
        for index in &self.subscribers[Topic::of_fact(fact) as usize] {
            let (property, compared) = &mut self.properties[*index];
            if let Err(text) = property.check_fact(fact, &self.disks, compared) {
                let PropertyInfo { id, name, .. } = property.info();
                let (event, operations) = (last_event(), Vec::new());
                self.violations.add(Violation { id, name, text, event, operations });
            }
        }
    }

    /// Checks all new events and facts in the order in which they happened, and passes each event to `on_event`.
    /// `facts` is a scratch buffer that saves allocations; it is empty before and after the call.
    pub fn run(
        &mut self,
        trace: &Trace,
        probe: &Probe,
        facts: &mut Vec<Timed>,
        mut on_event: impl FnMut(&Event),
    ) {
        // The event with that number, or the oldest one that the trace still has.
        let event_at = |seq: u64| {
            let event = trace.since(seq.saturating_sub(1), 1).pop();
            event.expect(
                "a run begins with the starts of its nodes, and the trace keeps the newest events",
            )
        };
        probe.take(facts);
        let mut next = facts.iter().peekable();
        trace.observe(|event| {
            while let Some((after, fact)) = next.next_if(|(after, _)| *after < event.seq) {
                self.check_fact(fact, || event_at(*after));
            }
            self.check_event(event);
            on_event(event);
        });
        for (after, fact) in next {
            self.check_fact(fact, || event_at(*after));
        }
        facts.clear();
    }

    /// The first 16 violations, and the first one of each further property.
    pub fn violations(&self) -> &[Violation] {
        &self.violations.kept
    }

    /// The number of repeated violations that were not kept.
    pub fn omitted_violations(&self) -> u64 {
        self.violations.omitted
    }

    /// The keys that two replicas have served.
    pub fn contested_keys(&self) -> Vec<KeyRange> {
        self.properties.iter().filter_map(|(property, _)| property.contested_keys()).collect()
    }

    /// Each property's id and name, with its number of comparisons.
    pub fn counts(&self) -> impl Iterator<Item = (&'static str, &'static str, u64)> {
        self.properties.iter().map(|(property, compared)| {
            let PropertyInfo { id, name, .. } = property.info();
            (id, name, *compared)
        })
    }
}

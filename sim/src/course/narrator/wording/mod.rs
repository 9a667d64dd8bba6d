//! Gives each step its words and its subject. A step has the same sentence in a phase, in a scenario and after a command.

mod catch_up;
mod changes;
mod clients;
mod elections;
mod faults;
mod hops;
mod phases;
mod serving;

use std::time::Duration;

use super::nodes::Nodes;
use super::step::Step;
use crate::course::deviation::Deviation;
use crate::course::stage::Subject;
use crate::course::topic::Topic;
use crate::view::CaptionView;
pub(super) use phases::{FIGURES, of_phase, script_waits};
use shardscope_core::id::{ClientId, NodeId, ShardId};
use shardscope_core::raft::types::Entry;
use shardscope_core::runtime::Time;

/// In a lesson, a message is about halfway after this time, and no flush has ended yet.
pub(super) const HOLD: Hold = Hold::After(Duration::from_millis(1));

/// A call of OpenRaft as the code has it, and its item in OpenRaft's documentation.
type Call = (&'static str, &'static str);

/// The words of a step, and what its picture shows. `**…**` marks important words.
#[derive(Clone)]
pub(super) struct Sentence {
    pub(super) topic: Topic,
    pub(super) text: String,
    pub(super) details: String,
    /// The OpenRaft call behind it, and TiKV's term.
    pub(super) names: (Call, &'static str),
    pub(super) shard: Option<ShardId>,
    pub(super) nodes: Nodes,
    /// The client whose map the stage shows.
    pub(super) client: Option<ClientId>,
    /// `None` keeps the subject of the sentence before it.
    pub(super) subject: Option<Subject>,
    /// The entries that are the subject. The logs may lose them.
    pub(super) entries: Vec<Entry>,
    pub(super) hold: Hold,
    /// Whether a person who holds the timers may want to act at this very moment.
    pub(super) is_decisive: bool,
    /// What a person can do next, if they may time a node out. The text itself names no control.
    pub(super) election_hint: &'static str,
    pub(super) deviation: Option<Deviation>,
}

const CLICK_A_TIMER: &str = "**Click a timer** to start an election.";

/// When the picture of a sentence is clearest. The page shows the sentence, plays up to there, and then holds.
#[derive(Clone, Copy)]
pub(super) enum Hold {
    After(Duration),
    /// While a message carries the subject.
    InFlight,
}

impl Sentence {
    pub(super) fn new(topic: Topic, text: impl Into<String>, details: impl Into<String>) -> Self {
        Self {
            topic,
            text: text.into(),
            details: details.into(),
            names: (("", ""), ""),
            shard: None,
            nodes: Nodes::default(),
            client: None,
            subject: Some(Subject::Load),
            entries: Vec::new(),
            hold: Hold::After(Duration::ZERO),
            is_decisive: false,
            election_hint: "",
            deviation: None,
        }
    }

    pub(super) fn caption(&self, id: String, phase: u8, at: Time) -> CaptionView {
        CaptionView {
            id,
            phase,
            text: self.text.clone(),
            details: self.details.clone(),
            call: self.names.0.0.into(),
            tikv: self.names.1.into(),
            shown_ns: Some(at.as_nanos()),
            statement: None,
        }
    }

    fn with_names(self, call: Call, tikv: &'static str) -> Self {
        Self { names: (call, tikv), ..self }
    }

    fn in_tikv(self, term: &'static str) -> Self {
        self.with_names(("", ""), term)
    }

    fn about(self, shard: ShardId) -> Self {
        Self { shard: Some(shard), ..self }
    }

    fn on(self, nodes: impl IntoIterator<Item = NodeId>) -> Self {
        Self { nodes: nodes.into_iter().collect(), ..self }
    }

    fn of_client(self, client: ClientId) -> Self {
        Self { client: Some(client), ..self }
    }

    /// Shows a client's map, while its message travels.
    fn follows(self, client: ClientId) -> Self {
        self.of_client(client).shows_in_flight(Subject::Routes(client))
    }

    fn shows(self, subject: Subject) -> Self {
        Self { subject: Some(subject), ..self }
    }

    fn depends_on(self, deviation: impl Into<Option<Deviation>>) -> Self {
        Self { deviation: deviation.into(), ..self }
    }

    fn decisive(self) -> Self {
        Self { is_decisive: true, ..self }
    }

    fn hints(self, election_hint: &'static str) -> Self {
        Self { election_hint, ..self }
    }

    fn shows_in_flight(self, subject: Subject) -> Self {
        Self { hold: Hold::InFlight, ..self.shows(subject) }
    }
}

pub(super) fn of(step: &Step) -> Sentence {
    match *step {
        Step::Phase(step) => of_phase(step),
        Step::Election(shard, ref step) => elections::election(shard, step).about(shard),
        Step::Takeover(shard, ref step) => elections::takeover(shard, step).about(shard),
        Step::Divergence { shard, node, ref entries, overwritten_by } => {
            faults::divergence(shard, node, entries, overwritten_by).about(shard)
        }
        Step::Setback(shard, ref what) => faults::setback(shard, what).about(shard),
        Step::Background(step) => faults::background(step),
        Step::SplitRequested(shard, key) => changes::split_request(shard, key).about(shard),
        Step::Split(cut, step) => changes::split(cut, step).about(cut.child),
        Step::Move(shard, step) => changes::relocation(shard, step).about(shard),
        Step::Merge { left, right, index, step } => {
            changes::merge(left, right, index, step).about(right)
        }
        Step::Drain(node, ref step) => changes::drain(node, step),
        Step::Request(ref exchange, step) => clients::request(exchange, step),
        Step::Hop(client, key, ref hop) => hops::hop(client, key, hop).follows(client),
        Step::CatchUp(node, shard, step) => {
            catch_up::catch_up(node, shard, step).about(shard).on([node])
        }
        Step::Overloaded(shard, reason) => changes::overloaded(shard, reason).about(shard),
        Step::Drop(flight, step) => faults::dropped(flight, step).about(flight.shard),
        Step::Write(shard, ref entry, step) => serving::write(shard, entry, step).about(shard),
        Step::Confirming(shard, node) => serving::confirming(shard, node).about(shard),
        Step::Load { is_on } => clients::load(is_on),
    }
}

//! The names of earlier versions. They keep existing code working.
#![allow(missing_docs, reason = "the notes name the documented items")]
#![allow(deprecated, reason = "deprecated items use each other")]

use crate::engine::{Recording, ReplayPlan};
use crate::error::Error;
use crate::moment::SeekTarget;
use crate::narrator::CaptionTimes;
use crate::observer;
use crate::options::Options;
use crate::phase::{ExpectedReplica, ObservedReplica, PhasePlan, PlacementMismatch};
use crate::replay::{
    ConfidenceInterval, DecisionPoint, DecisionSearch, DistinguishingEvent, Question, ReplayEvent,
    ReplayOutcome, ReplayRequest,
};
use crate::run::{BranchTree, RecordedCommand, StartedScript, StopConditions, StopReason};
use crate::scenario::{SCENARIOS, Scenario};
use crate::script::{EventMatcher, MessageMatcher, NodeBinding, RoleSelector};
use crate::session::SeekPlan;
use crate::simulation::Simulation;
use crate::view::MessageHistoryView;
use serde::{Deserialize, Serialize};
use shardscope_core::event::Event;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Key, KeyRange};
use shardscope_core::runtime::Time;
use shardscope_engine::cluster::TimedCommand;
use shardscope_engine::difference::{ComparedEvent, RunSummary};

#[deprecated(note = "renamed to `LinearizabilityChecker`")]
pub type Histories = crate::checker::LinearizabilityChecker;
#[deprecated(note = "renamed to `OperationOutcome`")]
pub type Outcome = shardscope_core::event::OperationOutcome;
#[deprecated(note = "renamed to `PlacementStep`")]
pub type Step = shardscope_core::event::PlacementStep;
#[deprecated(note = "renamed to `LinkFaults`")]
pub type Lossy = shardscope_core::traffic::LinkFaults;
#[deprecated(note = "renamed to `ExternalPeer`")]
pub type Outside = shardscope_core::traffic::ExternalPeer;
#[deprecated(note = "renamed to `ComparedEvent`")]
pub type Beside = ComparedEvent;
#[deprecated(note = "renamed to `RunSummary`")]
pub type Summary = RunSummary;
#[deprecated(note = "renamed to `ConfidenceInterval`")]
pub type Band = ConfidenceInterval;
#[deprecated(note = "renamed to `ReplayEvent`")]
pub type Happened = ReplayEvent;
#[deprecated(note = "renamed to `ReplayOutcome`")]
pub type Retold = ReplayOutcome;
#[deprecated(note = "renamed to `ReplayPlan`")]
pub type Tale = ReplayPlan;
#[deprecated(note = "renamed to `TimedCommand`")]
pub type Timed = TimedCommand;
#[deprecated(note = "renamed to `StartedScript`")]
pub type Begun = StartedScript;
#[deprecated(note = "renamed to `RecordedCommand`")]
pub type Given = RecordedCommand;
#[deprecated(note = "renamed to `SeekTarget`")]
pub type Goal = SeekTarget;
#[deprecated(note = "renamed to `StopReason`")]
pub type Stop = StopReason;
#[deprecated(note = "renamed to `StopConditions`")]
pub type Stops = StopConditions;
#[deprecated(note = "renamed to `BranchTree`")]
pub type Tree = BranchTree;
#[deprecated(note = "renamed to `CaptionTimes`")]
pub type Captions = CaptionTimes;
#[deprecated(note = "renamed to `ObservedReplica`")]
pub type Held<'a> = ObservedReplica<'a>;
#[deprecated(note = "renamed to `PlacementMismatch`")]
pub type Misplaced = PlacementMismatch;
#[deprecated(note = "renamed to `PhasePlan`")]
pub type Plan = PhasePlan;
#[deprecated(note = "renamed to `Scenario`")]
pub type Story = Scenario;
#[deprecated(note = "renamed to `ExpectedReplica`")]
pub type Wanted = ExpectedReplica;
#[deprecated(note = "renamed to `EventMatcher`")]
pub type Awaited = EventMatcher;
#[deprecated(note = "renamed to `NodeBinding`")]
pub type Cast = NodeBinding;
#[deprecated(note = "renamed to `MessageMatcher`")]
pub type InFlight = MessageMatcher;
#[deprecated(note = "renamed to `RoleSelector`")]
pub type Whoever = RoleSelector;
#[deprecated(note = "renamed to `SeekPlan`")]
pub type Way = SeekPlan;
#[deprecated(note = "renamed to `CheckerSummary`")]
pub type Judged = observer::CheckerSummary;
#[deprecated(note = "renamed to `ClusterHistory`")]
pub type Past = observer::ClusterHistory;
#[deprecated(note = "renamed to `ClusterSnapshot`")]
pub type Present = observer::ClusterSnapshot;
#[deprecated(note = "renamed to `ClientSnapshot`")]
pub type Seat = observer::ClientSnapshot;
#[deprecated(note = "renamed to `SCENARIOS`")]
pub const STORIES: &[Scenario] = SCENARIOS;

#[doc(hidden)]
impl Simulation {
    #[deprecated(note = "renamed to `message_history`")]
    #[must_use]
    pub fn crossings(&self, span_ns: u64) -> MessageHistoryView {
        self.message_history(span_ns)
    }
    #[deprecated(note = "renamed to `without_checkers`")]
    pub fn unchecked(options: &Options) -> Result<Self, Error> {
        Self::without_checkers(options)
    }
    #[deprecated(note = "renamed to `has_wanted_layout`")]
    #[must_use]
    pub fn is_as_wanted(&self, shard: ShardId) -> bool {
        self.has_wanted_layout(shard)
    }
    #[deprecated(note = "renamed to `extend_recording`")]
    pub fn go_on_with(&self, recording: &mut Recording) {
        self.extend_recording(recording);
    }
}

#[deprecated(note = "replaced by `DistinguishingEvent`, whose fields have other names")]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct Separating {
    pub text: String,
    pub times: u32,
    pub such: (u32, u32),
    pub others: (u32, u32),
}

impl Separating {
    #[must_use]
    pub fn of(
        outcomes: &[ReplayOutcome],
        matches: impl Fn(&ReplayOutcome) -> bool,
    ) -> Option<Self> {
        let DistinguishingEvent { text, times, matching: such, others } =
            DistinguishingEvent::find(outcomes, matches)?;
        Some(Self { text, times, such, others })
    }
}

#[deprecated(note = "replaced by `DecisionPoint`, whose fields have other names")]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct Point {
    pub at_ns: Option<u64>,
    pub asked: u32,
    pub such: u32,
    pub told: u32,
    pub band: ConfidenceInterval,
}

impl From<&DecisionPoint> for Point {
    fn from(point: &DecisionPoint) -> Self {
        let DecisionPoint { at_ns, replays, counted, matching, confidence } = *point;
        Self { at_ns, asked: counted, such: matching, told: replays, band: confidence }
    }
}

#[deprecated(note = "replaced by `ReplayRequest`, whose fields have other names")]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct Ask {
    pub at_ns: Option<u64>,
    pub from: u32,
    pub count: u32,
}

#[deprecated(note = "replaced by `DecisionSearch`")]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Decided {
    search: DecisionSearch,
    /// The points of `search`, because `points` returns a slice.
    points: Vec<Point>,
}

impl Decided {
    #[must_use]
    pub fn at(question: Question, became_true_ns: u64) -> Self {
        let search = DecisionSearch::new(question, became_true_ns);
        let mut decided = Self { search, points: Vec::new() };
        decided.update_points();
        decided
    }
    fn update_points(&mut self) {
        self.points = self.search.points().iter().map(Point::from).collect();
    }
    #[must_use]
    pub fn points(&self) -> &[Point] {
        &self.points
    }
    pub fn note(&mut self, at_ns: Option<u64>, outcome: &ReplayOutcome) {
        self.search.record(at_ns, outcome);
        self.update_points();
    }
    #[must_use]
    pub fn no_return_ns(&self) -> Option<u64> {
        self.search.point_of_no_return_ns()
    }
    pub fn wanted(&mut self) -> Vec<Ask> {
        let requests = self.search.next_requests();
        self.update_points();
        let ask = |request: &ReplayRequest| {
            let ReplayRequest { at_ns, first_salt: from, count } = *request;
            Ask { at_ns, from, count }
        };
        requests.iter().map(ask).collect()
    }
}

impl PhasePlan {
    #[deprecated(note = "renamed to `INITIAL_NODES`")]
    pub const FIRST: [NodeId; 3] = Self::INITIAL_NODES;
    #[deprecated(note = "renamed to `NEW_NODES`")]
    pub const NEWCOMERS: [NodeId; 2] = Self::NEW_NODES;
    #[deprecated(note = "renamed to `split_key`")]
    #[must_use]
    pub fn middle(&self) -> Key {
        self.split_key()
    }
    #[deprecated(note = "renamed to `first_mismatch`")]
    #[must_use]
    pub fn misplaced(
        &self,
        phase: u8,
        replicas: &[ObservedReplica<'_>],
    ) -> Option<PlacementMismatch> {
        self.first_mismatch(phase, replicas)
    }
}

#[doc(hidden)]
impl Options {
    #[deprecated(note = "renamed to `supports_phases`")]
    #[must_use]
    pub fn fit_the_phases(&self) -> bool {
        self.supports_phases()
    }
}

impl crate::checker::LinearizabilityChecker {
    #[deprecated(note = "renamed to `check`")]
    pub fn note(&mut self, event: &Event) -> Result<(), String> {
        self.check(event)
    }
}

impl observer::ClusterHistory {
    #[deprecated(note = "renamed to `update`")]
    pub fn look(&mut self, now: Time, range: impl Fn(NodeId, ShardId) -> Option<KeyRange>) {
        self.update(now, range);
    }

    #[deprecated(note = "renamed to `invalidate`")]
    pub fn doubt(&mut self) {
        self.invalidate();
    }
}

impl observer::CheckerSummary {
    #[must_use]
    #[deprecated(note = "renamed to `new`")]
    pub fn of(
        compared: impl Iterator<Item = u64>,
        violation: Option<&observer::Violation>,
    ) -> Self {
        Self::new(compared, violation)
    }
}

//! Tells what happens outside the four phases, step by step: elections, splits, moves, merges and single requests.
//!
//! The narrator follows one election and one change of a shard at a time, so that their steps read as a story. It
//! changes nothing in the cluster. `wording` puts the steps into words, and `commentary` chooses the headline.

mod benefit;
mod change;
mod commentary;
mod drain;
mod election;
mod merge;
mod relocation;
mod requests;
mod split;
mod step;
mod wording;

use std::collections::VecDeque;

use crate::cluster::Cluster;
use crate::command::Command;
use crate::observer::ClusterHistory;
use crate::scenario::Scenario;
use benefit::Measurement;
use change::Changes;
pub(crate) use commentary::AwaitedPhase;
pub use commentary::Commentary;
use election::Elections;
use requests::Requests;
use shardscope_core::event::Event;
use shardscope_core::runtime::Time;
use split::SplitEntry;
use step::Step;

/// Maximum number of steps that are kept. The page remembers those that it has shown.
const STEPS_MAX: usize = 32;

/// Turns the commands and events of a run into steps.
#[derive(Default)]
pub(crate) struct Narrator {
    told: VecDeque<ToldStep>,
    elections: Elections,
    changes: Changes,
    drain: drain::Drain,
    requests: Requests,
    measurement: Option<Measurement>,
    /// The number of the last event at the last update.
    seen: u64,
    /// Whether a command has followed the newest step.
    is_overtaken: bool,
    last_repair: Time,
}

struct ToldStep {
    /// Counts the steps of the run, from 1.
    number: u64,
    at: Time,
    event: u64,
    step: Step,
}

impl Narrator {
    pub(crate) fn new(cluster: &Cluster) -> Self {
        let benefit = Scenario::named(&cluster.options.scenario).and_then(|it| it.benefit);
        Self { measurement: benefit.map(Measurement::new), ..Self::default() }
    }

    /// The number of the last event before the newest step.
    pub(crate) fn last_told_event(&self) -> u64 {
        self.told.back().map_or(0, |last| last.event)
    }

    /// Notes a command that the cluster has accepted.
    pub(crate) fn note_command(&mut self, command: &Command, cluster: &Cluster) {
        self.is_overtaken = true;
        if command.is_repair() {
            self.last_repair = cluster.runtime.now();
            self.changes.expect_progress();
            self.requests.expect_answer(self.last_repair);
        }
        let step = self.changes.note_command(command, cluster);
        let step = step.or_else(|| self.requests.note_command(command, cluster.runtime.now()));
        self.tell(step, cluster);
    }

    /// Notes an event. `cluster` is in the state after all events of this instant.
    pub(crate) fn note(&mut self, event: &Event, cluster: &Cluster) {
        let step = self.elections.note(&event.kind, cluster);
        self.tell(step, cluster);
        let step = self.changes.note(&event.kind, cluster);
        self.tell(step, cluster);
        let step = self.drain.note(&event.kind);
        self.tell(step, cluster);
        let step = self.requests.note(event);
        self.tell(step, cluster);
    }

    /// Looks for the steps that no single event marks, such as the end of a move.
    pub(crate) fn update(&mut self, cluster: &Cluster, history: &ClusterHistory) {
        // The page can stop only at an event.
        if std::mem::replace(&mut self.seen, cluster.trace.seq()) == self.seen {
            return;
        }
        let step = self.elections.update(cluster, history);
        self.tell(step, cluster);
        let last_told = self.told.back().map_or(Time::ZERO, |last| last.at);
        let step = self.changes.update(cluster, history, last_told.max(self.last_repair));
        self.tell(step, cluster);
        let step = self.drain.update(cluster, last_told);
        self.tell(step, cluster);
        let step = self.requests.update(cluster.runtime.now());
        self.tell(step, cluster);
        if let Some(measurement) = &mut self.measurement {
            measurement.update(history, cluster.runtime.now());
        }
    }

    /// Tells the result of a scenario that measures a benefit.
    pub(crate) fn end_script(&mut self, cluster: &Cluster, history: &ClusterHistory) {
        let step = self.measurement.take().and_then(|it| it.finish(history, cluster.runtime.now()));
        self.tell(step, cluster);
    }

    /// Whether a command still lacks the step that says how it ended, or why it is stuck.
    fn owes_answer(&self) -> bool {
        self.changes.is_under_way()
            || self.requests.owe_answer()
            || self.drain.owes_answer()
            || self.elections.is_ordered()
    }

    fn tell(&mut self, step: Option<Step>, cluster: &Cluster) {
        let Some(step) = step else { return };
        self.is_overtaken = false;
        let number = self.told.back().map_or(1, |last| last.number + 1);
        if self.told.len() == STEPS_MAX {
            self.told.pop_front();
        }
        self.told.push_back(ToldStep {
            number,
            at: cluster.runtime.now(),
            event: cluster.trace.seq(),
            step,
        });
    }
}

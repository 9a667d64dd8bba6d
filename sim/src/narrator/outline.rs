//! The outline of a built-in scenario: which of the narrator's steps it tells, and the answer with which it ends.

use std::collections::VecDeque;
use std::time::Duration;

use super::measurements::{Measurement, Measurements};
use super::nodes::Nodes;
use super::prediction::{Prediction, PredictionView};
use super::step::{Background, ElectionStep, Reroute, Step};
use super::topic::Topic;
use super::wording::{self, Sentence};
use crate::cluster::Cluster;
use crate::command::Command;
use crate::observer::ClusterHistory;
use crate::script::Script;
use crate::stage::{Exchange, Subject};
use shardscope_core::client::Client;
use shardscope_core::event::{Event, EventKind, OperationOutcome, Role};
use shardscope_core::id::ClientId;
use shardscope_core::runtime::Time;

/// A step that a scenario tells, once the earlier ones are told.
#[derive(Debug)]
pub(crate) struct Stop {
    /// The id of its caption.
    pub(crate) id: &'static str,
    pub(crate) matches: fn(Cue<'_>) -> bool,
    /// Whether later stops do not wait for it, because their order depends on the seed.
    pub(crate) is_optional: bool,
    pub(crate) variant: Variant,
    pub(crate) words: Words,
}

/// What a stop can wait for.
#[derive(Clone, Copy)]
pub(crate) enum Cue<'a> {
    Step(&'a Step),
    Command(&'a Command),
    Event(&'a EventKind),
    /// `load on` while the load is on. That changes nothing, so a script marks a moment with it.
    Measure(&'a Measurement),
}

/// Which runs of a lesson have a stop or a question: the first one, which has its rule, the second one, or both.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Variant {
    Both,
    With,
    Without,
}

/// What a stop says.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Words {
    /// The sentence that its step has in every run.
    OfStep,
    /// A sentence and its details. `{node}` stands for the node of the event.
    Own(&'static str, &'static str),
    /// The same, with the picture of its step.
    Reworded(&'static str, &'static str),
    /// The same, with the subject of the sentence before it.
    Continued(&'static str, &'static str),
    /// A sentence about what the clients have got, and its details.
    Measured(fn(&Measurements) -> String, &'static str),
    /// What became of the client's last request, and these details.
    Verdict(&'static str),
}

/// The last sentence of a scenario.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Ending {
    /// A sentence about the impact on clients. Without a subject, it keeps that of the sentence before it.
    Answer(fn(&Impact) -> String, Option<Subject>),
    /// The throughput at this time and at the end.
    Throughput(Duration),
    /// A client's median latency at this time and at the end.
    Latency(ClientId, Duration),
    /// The last stop is the ending. Such a scenario tells all of its faults itself.
    LastStop,
}

/// What the clients have noticed of a scenario.
pub(crate) struct Impact {
    /// The longest time in which some keys could not be written.
    pub(crate) pause_ns: u64,
    pub(crate) failed: u64,
}

/// The part of a scenario that is still to be told.
pub(crate) struct Outline {
    stops: Vec<&'static Stop>,
    commands: VecDeque<Command>,
    ending: Ending,
    details: &'static str,
    /// The first figure of the ending.
    before: Option<u64>,
    clocks_ahead: Nodes,
    prediction: Option<&'static Prediction>,
    /// For each of its answers, whether it was right, and why.
    results: Vec<(bool, &'static str)>,
    pub(super) measurements: Measurements,
}

impl Outline {
    pub(crate) fn new(
        script: &str,
        stops: Vec<&'static Stop>,
        ending: Ending,
        details: &'static str,
        prediction: Option<&'static Prediction>,
    ) -> Self {
        let steps = Script::parse(script).expect("a test runs each scenario").steps;
        let commands = steps.into_iter().filter_map(|step| step.command).collect();
        Self {
            stops,
            commands,
            ending,
            details,
            before: None,
            clocks_ahead: Nodes::default(),
            prediction,
            results: Vec::new(),
            measurements: Measurements::default(),
        }
    }

    /// Settles the prediction if this stop decides it. `last` is the client's last request.
    pub(super) fn decide(&mut self, stop: &Stop, last: Option<&Exchange>, cluster: &Cluster) {
        if let Some(prediction) = self.prediction.filter(|it| it.stops.1 == stop.id) {
            self.results = prediction.decide(last, &self.measurements, cluster);
        }
    }

    pub(super) fn prediction(&self) -> Option<PredictionView> {
        self.prediction.map(|it| it.view(&self.results))
    }

    /// Whether this is the script's next command. After any other, the ending may be false.
    pub(super) fn expects(&mut self, command: &Command) -> bool {
        // A script describes a message, whose id only the run knows.
        let mut scripted = command.clone();
        if let Some(id) = scripted.message_mut() {
            *id = 0;
        }
        command.is_narration() || self.commands.pop_front() == Some(scripted)
    }

    pub(super) fn is_over(&self) -> bool {
        self.stops.is_empty()
    }

    pub(super) fn tells_everything(&self) -> bool {
        matches!(self.ending, Ending::LastStop)
    }

    /// The stop that the scenario tells now, if it has waited for this cue.
    pub(super) fn take(&mut self, cue: Cue<'_>) -> Option<&'static Stop> {
        let at = self.stops.iter().position(|stop| (stop.matches)(cue) || !stop.is_optional)?;
        let stop = (self.stops[at].matches)(cue).then(|| self.stops.remove(at))?;
        if let Cue::Measure(measurement) = cue {
            self.measurements.add(stop.id, measurement.clone());
        }
        Some(stop)
    }

    pub(super) fn note_command(&mut self, command: &Command, cluster: &Cluster) -> Option<Step> {
        if let Command::SetClock { node, offset_ns: 1.., .. } = *command {
            self.clocks_ahead.insert(node);
            return Some(Step::Background(Background::ClocksAhead(self.clocks_ahead)));
        }
        Background::of(command, cluster).map(Step::Background)
    }

    pub(super) fn step_of(event: &Event) -> Option<Step> {
        Some(Step::Background(match event.kind {
            EventKind::RoleChanged { node, shard, role: Role::Leader, .. } => {
                return Some(Step::Election(shard, ElectionStep::Won(node)));
            }
            EventKind::Completed {
                client,
                key,
                operation,
                outcome: outcome @ OperationOutcome::Ok,
                answer,
                ..
            } if operation.is_write() => {
                let outcome = Some(outcome);
                Background::Written(Exchange {
                    outcome,
                    answer,
                    ..Exchange::new(client, key, operation)
                })
            }
            EventKind::RouteRepaired { client, from, to, .. } if from < to => {
                Background::Rerouted(Reroute { client, version: from })
            }
            EventKind::SnapshotTaken { node, shard, .. } => Background::Compacted(shard, node),
            EventKind::ShardHot { shard, .. } => Background::Hot(shard),
            EventKind::ReplicaWoke { shard, .. } => Background::Woke(shard),
            EventKind::ReplicaSlept { shard, .. } => Background::Slept(shard),
            _ => return None,
        }))
    }

    pub(super) fn measure(&mut self, history: &ClusterHistory, now: Time) {
        let (Ending::Throughput(after) | Ending::Latency(_, after)) = self.ending else { return };
        if self.before.is_none() && now > Time::ZERO + after {
            self.before = Some(self.figure(history, Time::ZERO + after));
        }
    }

    fn figure(&self, history: &ClusterHistory, at: Time) -> u64 {
        match self.ending {
            Ending::Latency(client, _) => history.load.latency_of(&[client], at).median_ns,
            _ => history.load.all(at).0.into(),
        }
    }

    /// The last sentence; `None` if the run has not gone as the outline says.
    pub(super) fn ending(&self, cluster: &Cluster, history: &ClusterHistory) -> Option<Sentence> {
        if self.stops.iter().any(|stop| !stop.is_optional) {
            return None;
        }
        let now = cluster.runtime.now();
        let after = self.figure(history, now);
        Some(match self.ending {
            Ending::LastStop => return None,
            Ending::Throughput(_) => wording::throughput(self.before?, after),
            Ending::Latency(client, _) => wording::latency(client, self.before?, after),
            Ending::Answer(text, subject) => {
                let clients = cluster.clients.iter().map(Client::activity);
                let failed = clients.map(|client| client.failed + client.unknown).sum();
                let impact = Impact { pause_ns: history.longest_gap(now), failed };
                Sentence { subject, ..Sentence::new(Topic::Ending, text(&impact), self.details) }
            }
        })
    }
}

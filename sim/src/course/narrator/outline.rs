//! Follows the stops of a lesson or a scenario: which one a command, an event or a step reaches, and its sentence.

use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;

use super::nodes::Nodes;
use super::step::{Background, ElectionStep, MoveStep, Reroute, Step};
use super::wording::{self, Hold, Sentence};
use crate::cluster::Cluster;
use crate::command::Command;
use crate::course::lesson::{BALANCING, Cue, Facts, Known, Lesson, LessonRun, Stop, Style, Words};
use crate::course::run_history::{Meaning, Occurrences, RunHistory};
use crate::course::stage::{Call, Exchange, Subject};
use crate::course::topic::Topic;
use crate::observer::ClusterHistory;
use shardscope_core::event::{Event, EventKind, OperationOutcome, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::placement::changes::Reason;

/// Something that has happened, and that a stop may wait for.
#[derive(Clone, Copy)]
pub(super) enum Occurrence<'a> {
    Command(&'a Command),
    Event(&'a EventKind, &'a Meaning),
    Step(&'a Step),
}

pub(crate) struct Outline {
    lesson: Rc<Lesson>,
    run: usize,
    /// The number of the script's commands so far.
    given: usize,
    /// For each stop, the number of its cues that have come.
    progress: Vec<usize>,
    /// Those of each stop that the run has reached.
    facts: Vec<Option<Facts>>,
    /// The last cue that has come, and the number of the newest event then. Two steps can report the same election.
    last: Option<(Cue, u64)>,
    /// The stops that this instant has reached, until they are told.
    reached: VecDeque<Reached>,
    clocks_ahead: Nodes,
    /// The shards that have answered a scan.
    scanned: Vec<ShardId>,
}

struct Reached {
    stop: usize,
    /// The node of its cue.
    node: Option<NodeId>,
    /// The sentence of its cue, if that is a step.
    of_step: Option<Sentence>,
    call: Option<Call>,
}

impl Outline {
    pub(crate) fn new(lesson: Rc<Lesson>, run: usize) -> Self {
        let stops = lesson.runs[run].stops.len();
        Self {
            lesson,
            run,
            given: 0,
            progress: vec![0; stops],
            facts: vec![None; stops],
            last: None,
            reached: VecDeque::new(),
            clocks_ahead: Nodes::default(),
            scanned: Vec::new(),
        }
    }

    fn script(&self) -> &LessonRun {
        &self.lesson.runs[self.run]
    }

    pub(super) fn known(&self) -> Known<'_> {
        Known { stops: &self.script().stops, facts: &self.facts }
    }

    /// Whether the run has a goal, and has had all commands of its file. A link can lack the last marks.
    pub(super) fn is_at_goal(&self, needs_marks: bool) -> bool {
        let LessonRun { goal, commands, .. } = self.script();
        goal.is_some()
            && commands[self.given..].iter().all(|it| *it == Command::Mark && !needs_marks)
    }

    /// Whether the file tells all faults itself.
    pub(super) fn tells_everything(&self) -> bool {
        self.lesson.style != Style::Story
    }

    /// Whether this is the script's next command. After any other, the later stops may be false.
    pub(super) fn expects(&mut self, command: &Command) -> bool {
        // A script describes a message, whose id only the run knows, and can name a node by its role.
        let mut scripted = command.clone();
        if let Some(id) = scripted.message_mut() {
            *id = 0;
        }
        let next = self.script().commands.get(self.given);
        if let (Some(node), Some(NodeId(0))) =
            (scripted.node_mut(), next.cloned().and_then(|mut it| it.node_mut().copied()))
        {
            *node = NodeId(0);
        }
        let is_next = next == Some(&scripted);
        let is_earlier_phase = matches!((command, next), (Command::Phase { phase }, Some(Command::Phase { phase: last })) if phase < last);
        self.given += usize::from(is_next);
        is_next || is_earlier_phase || command.is_narration()
    }

    /// Returns whether this reaches a stop. `call` is the one that the current event belongs to.
    pub(super) fn note(
        &mut self,
        what: Occurrence<'_>,
        call: Option<&Call>,
        cluster: &Cluster,
    ) -> bool {
        if let Occurrence::Event(&EventKind::Scanned { start, .. }, _) = what {
            let shard = cluster.shards().into_iter().find(|it| it.range.contains(start));
            let new = shard.map(|it| it.shard).filter(|it| !self.scanned.contains(it));
            self.scanned.extend(new);
        }
        let Some(stop) = self.advance(what, cluster) else { return false };
        let (of_step, node) = match what {
            Occurrence::Step(step) => (Some(wording::of(step)), None),
            Occurrence::Event(event, _) => (None, event.node()),
            Occurrence::Command(_) => (None, None),
        };
        let node = node.or(of_step.as_ref().and_then(|it| it.nodes.iter().next()));
        self.reached.push_back(Reached { stop, node, of_step, call: call.cloned() });
        true
    }

    /// Counts the cue that this is, and returns its stop if it was the last one there.
    fn advance(&mut self, what: Occurrence<'_>, cluster: &Cluster) -> Option<usize> {
        let (stops, seq) = (&self.script().stops, cluster.trace.seq());
        let cue_of = |at: usize| stops[at].cues.get(self.progress[at]);
        let is_reached = |at: usize| {
            let is_again = |cue: &Cue| matches!((cue, &self.last), (Cue::Step(name, _), Some((Cue::Step(last, _), then))) if (name, seq) == (last, *then));
            cue_of(at).is_some_and(|cue| self.matches(&stops[at], cue, what) && !is_again(cue))
        };
        let mut open = (0..stops.len()).filter(|at| cue_of(*at).is_some());
        let at = open.find(|at| is_reached(*at) || !stops[*at].is_optional)?;
        let (cue, cues) = (cue_of(at).filter(|_| is_reached(at))?.clone(), stops[at].cues.len());
        self.last = Some((cue, seq));
        self.progress[at] += 1;
        (self.progress[at] == cues).then_some(at)
    }

    fn matches(&self, stop: &Stop, cue: &Cue, what: Occurrence<'_>) -> bool {
        let is_on = |place: &Option<String>, nodes: Nodes, shard: Option<ShardId>| {
            let names = nodes.iter().map(|it| it.to_string());
            let mut names = names.chain(shard.map(|it| it.to_string()));
            place.as_ref().is_none_or(|place| names.any(|name| name == *place))
        };
        match (cue, what) {
            _ if self.given < stop.after => false,
            (Cue::Mark, Occurrence::Command(Command::Mark)) => self.given == stop.after,
            (Cue::Command(wanted), Occurrence::Command(_)) => {
                self.script().commands[..self.given].last() == Some(wanted)
            }
            (Cue::Event(name, place), Occurrence::Event(event, _)) => {
                event.name() == *name
                    && is_on(place, event.node().into_iter().collect(), event.shard())
            }
            (Cue::Step(name, place), Occurrence::Step(step)) => {
                let Sentence { topic, nodes, shard, .. } = wording::of(step);
                let is_kind = matches!(step, Step::Move(_, MoveStep::Balancing { is_replica, .. }) if BALANCING[usize::from(*is_replica)] == *name);
                (topic.name() == *name || is_kind) && is_on(place, nodes, shard)
            }
            (&Cue::Message { node, is_received, kind, is_reply }, Occurrence::Event(event, _)) => {
                let (arrives, actual, reply) = match *event {
                    EventKind::MessageSent { kind, reply, .. } => (false, kind, reply),
                    EventKind::MessageDelivered { kind, reply, .. } => (true, kind, reply),
                    _ => return false,
                };
                (event.node(), arrives, reply) == (Some(node), is_received, is_reply)
                    && actual.to_string() == kind
            }
            (&Cue::Answer { node, accepts }, Occurrence::Event(_, meaning)) => {
                meaning.answer == Some((node, accepts))
            }
            _ => false,
        }
    }

    /// Takes the facts of the next stop that was reached, and returns its id, its sentence and its call.
    pub(super) fn tell(
        &mut self,
        has_load: bool,
        run: &mut RunHistory,
        cluster: &Cluster,
        history: &ClusterHistory,
    ) -> Option<(String, Sentence, Option<Call>)> {
        let Reached { stop: at, node, of_step, call } = self.reached.pop_front()?;
        self.facts[at] = Some(Facts::read(cluster, history, run).at_stop(node, self.scanned.len()));
        run.occurrences = Occurrences::default();
        let stops = &self.script().stops;
        let (stop, known) = (&stops[at], Known { stops: &stops[..=at], facts: &self.facts });
        let (text, details) = match &stop.words {
            Words::None => return self.tell(has_load, run, cluster, history),
            Words::OfStep => return Some((stop.id.clone(), of_step?, call)),
            Words::Own { text, details } => (text, details),
        };
        let topic = if self.tells_everything() { Topic::Lesson } else { Topic::Ending };
        let mut own = Sentence::new(topic, known.fill(text), known.fill(details));
        if let Some(Sentence { subject, entries, deviation, client, .. }) = of_step {
            own = Sentence { subject, entries, deviation, client, ..own };
        }
        if let Some(subject) = stop.picture {
            (own.subject, own.entries) = (subject, Vec::new());
            if let Some(Subject::Routes(client)) = subject {
                own.client = Some(client);
            }
        }
        // Under load, the figures are true only at this instant.
        let is_instant = has_load || !self.tells_everything();
        own.hold = if is_instant { Hold::After(Duration::ZERO) } else { wording::HOLD };
        own.deviation = stop.deviation.or(own.deviation);
        Some((stop.id.clone(), own, call))
    }

    pub(super) fn note_command(&mut self, command: &Command, cluster: &Cluster) -> Option<Step> {
        if let Command::SetClock { node, offset_ns: 1.., .. } = *command {
            self.clocks_ahead.insert(node);
            return Some(Step::Background(Background::ClocksAhead(self.clocks_ahead)));
        }
        Background::of(command, cluster).map(Step::Background)
    }

    pub(super) fn step_of(event: &Event, cluster: &Cluster) -> Option<Step> {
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
            EventKind::RouteRepaired { client, shard, from, to } if from < to => {
                // One refusal can correct several routes.
                let status = cluster.clients.get(client.position())?.status();
                let key = status.activity.pending?.key;
                let mut known = status.routes.iter().map(|it| &it.descriptor);
                known.find(|it| it.shard == shard && it.range.contains(key))?;
                Background::Rerouted(Reroute { client, shard })
            }
            EventKind::SnapshotTaken { node, shard, .. } => Background::Compacted(shard, node),
            EventKind::ShardHot { shard, operations_per_second, .. } => {
                let limit = cluster.options.placement_policy().hot_operations_per_second;
                return Some(Step::Overloaded(shard, Reason::Hot { operations_per_second, limit }));
            }
            EventKind::ReplicaWoke { shard, .. } => Background::Woke(shard),
            EventKind::ReplicaSlept { shard, .. } => Background::Slept(shard),
            _ => return None,
        }))
    }
}

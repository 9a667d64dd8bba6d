//! Tells a run step by step: the four phases, a built-in scenario, and the effects of commands and of placement.
//!
//! A follower for each kind of change turns events into typed [`Step`]s, each at the event that makes it true. The
//! narrator follows one election and one change of a shard at a time, so that their steps read as a story. `wording`
//! gives each step its words and its subject, the `outline` of a lesson selects its stops, and `headline` chooses the
//! sentence on top. Nothing here changes the cluster.

mod change;
mod commentary;
mod divergence;
mod drain;
mod dropped;
mod election;
mod headline;
mod hops;
mod latecomers;
mod merge;
mod nodes;
mod outline;
mod phase_result;
mod phases;
mod relocation;
mod requests;
mod split;
pub(crate) mod step;
mod takeover;
mod wording;
mod write_path;

use std::time::Duration;

use crate::cluster::Cluster;
use crate::command::Command;
use crate::course::lesson::Known;
use crate::course::run_history::{Meaning, RunHistory};
use crate::course::stage::{Call, Exchange, Past, Subject, Which};
use crate::course::topic::Topic;
use crate::observer::ClusterHistory;
use crate::view::{CaptionView, View};
pub use commentary::{Commentary, LessonView};
pub(crate) use commentary::{Context, PhaseState};
pub use headline::Reading;
pub(crate) use nodes::Nodes;
use outline::Occurrence;
pub(crate) use outline::Outline;
pub use phases::CaptionTimes;
use shardscope_core::event::Event;
use shardscope_core::id::NodeId;
use shardscope_core::runtime::Time;
use split::SplitEntry;
use step::{Background, ElectionStep, MoveStep, PhaseStep, Step};
use wording::{Hold, Sentence};

/// Maximum number of steps that are kept, besides the story. The page remembers those that it has shown.
const STEPS_MAX: usize = 32;
/// A sentence waits this long for the message that carries its subject.
const DEPARTURE_MAX: Duration = Duration::from_millis(100);

/// Turns the commands and events of a run into steps.
#[derive(Default)]
pub(crate) struct Narrator {
    told: Vec<ToldStep>,
    /// The number of steps so far.
    count: u64,
    /// `None` without a scenario, after a command that is not in its script, and in the reader's turn.
    outline: Option<Outline>,
    /// When the reader of an exercise has taken over, and the outline that has ended then.
    turn: Option<(Turn, Outline)>,
    /// The number of commands so far.
    commands: usize,
    /// The steps that the run's history has not got yet, whether they were told or not.
    unreported: Vec<(Topic, Nodes)>,
    phases: phases::Phases,
    /// The end of a phase, until `update` has looked at its result.
    phase_end: Option<PhaseStep>,
    elections: election::Elections,
    divergences: divergence::Divergences,
    takeovers: takeover::Takeovers,
    changes: change::Changes,
    drain: drain::Drain,
    latecomers: latecomers::Latecomers,
    requests: requests::Requests,
    dropped: dropped::DroppedMessages,
    /// `Some` if the stage shows every entry and message: in a lesson, with given logs, or once the timers were held.
    past: Option<Past>,
    /// The number of the last event at the last update.
    seen: u64,
    /// The number of the last event at which the page must stop: for a new step, or to learn when that holds.
    last_told_event: u64,
    /// When a follower last had a step, whether it was told or not.
    last_step: Time,
    /// Whether a command has followed the newest step.
    is_overtaken: bool,
    last_repair: Time,
}

#[derive(Clone)]
struct ToldStep {
    id: String,
    part: Part,
    at: Time,
    /// When its picture is clearest; `None` until that is known.
    holds_at: Option<Time>,
    /// The call at whose event it was told.
    call: Option<Call>,
    sentence: Sentence,
}

/// The beginning of a reader's turn.
#[derive(Clone, Copy)]
pub(crate) struct Turn {
    pub(crate) time: Time,
    /// The number of commands before it.
    pub(crate) commands: usize,
}

/// When a sentence of the story appears, and when its picture is clearest.
pub(crate) struct Picture {
    pub(crate) id: String,
    pub(crate) told_ns: u64,
    pub(crate) holds_ns: u64,
}

/// How a step belongs to the narration.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Part {
    /// It belongs to this phase, or with 0 to the scenario. The view has these steps.
    Story(u8),
    /// It interrupts even the captions of a script.
    Setback,
    /// It says why a shard has no leader, and stays the headline for that long.
    Waiting,
    Passing,
    /// It is only ever the headline, and no link leads back to it.
    Unlisted,
}

impl Narrator {
    pub(crate) fn new(outline: Option<Outline>, is_detailed: bool) -> Self {
        Self { outline, past: is_detailed.then(Past::default), ..Self::default() }
    }

    pub(crate) fn last_told_event(&self) -> u64 {
        self.last_told_event
    }

    /// Whether the clients have met the split of phase 2. That depends only on the events, and not on what was told.
    pub(crate) fn has_followed_split(&self) -> bool {
        self.phases.split.is_over
    }

    /// The captions of the phases or of the scenario so far.
    pub(crate) fn story(&self) -> Vec<CaptionView> {
        self.told.iter().filter(|told| told.is_story()).map(ToldStep::caption).collect()
    }

    /// Takes those voters from each candidate's count that have stored its vote without sending it.
    pub(crate) fn remove_unsent_votes(&self, view: &mut View) {
        let Some(past) = &self.past else { return };
        for candidate in view.replicas.iter_mut().filter(|it| !it.votes_granted.is_empty()) {
            let granted = candidate.votes_granted.iter().copied();
            candidate.votes_granted = granted
                .filter(|it| past.has_granted(NodeId(*it), NodeId(candidate.node), candidate.term))
                .collect();
        }
    }

    pub(crate) fn pictures(&self) -> Vec<Picture> {
        let picture = |told: &ToldStep| Picture {
            id: told.id.clone(),
            told_ns: told.at.as_nanos(),
            holds_ns: told.holds_at.unwrap_or(told.at).as_nanos(),
        };
        self.told.iter().filter(|told| told.is_story()).map(picture).collect()
    }

    /// Returns the lesson's stops, with the facts recorded at each stop that the run has reached.
    pub(crate) fn known(&self) -> Option<Known<'_>> {
        self.outline.as_ref().or(self.turn.as_ref().map(|it| &it.1)).map(Outline::known)
    }

    pub(crate) fn turn(&self) -> Option<Turn> {
        self.turn.as_ref().map(|it| it.0)
    }

    /// Ends the outline if it has given all its commands, and a goal follows.
    fn begin_turn(&mut self, needs_marks: bool, cluster: &Cluster, run: &mut RunHistory) {
        if let Some(outline) = self.outline.take_if(|it| it.is_at_goal(needs_marks)) {
            self.turn =
                Some((Turn { time: cluster.runtime.now(), commands: self.commands }, outline));
            run.stale_read = None;
        }
    }

    /// Notes what a command may destroy.
    pub(crate) fn expect_command(&mut self, command: &Command, cluster: &Cluster) {
        self.dropped.expect_command(command, cluster);
        if let Some(past) = &mut self.past {
            past.look_at_memory(cluster);
        }
    }

    /// Notes a command that the cluster has accepted.
    pub(crate) fn note_command(
        &mut self,
        command: &Command,
        cluster: &Cluster,
        history: &ClusterHistory,
        run: &mut RunHistory,
    ) {
        self.is_overtaken = true;
        self.phases.is_authored |= command.is_narration() && *command != Command::Mark;
        if self.outline.as_mut().is_some_and(|outline| !outline.expects(command)) {
            self.begin_turn(false, cluster, run);
            self.outline = None;
        }
        self.commands += 1;
        if cluster.holds_timers() {
            self.past.get_or_insert_default();
        }
        if command.is_repair() {
            self.last_repair = cluster.runtime.now();
            self.changes.expect_progress();
            self.requests.expect_answer(self.last_repair);
            self.latecomers.expect_return(self.last_repair);
        }
        let step = self.changes.note_command(command, cluster);
        let step = step.or_else(|| self.requests.note_command(command, cluster));
        let step = step.or_else(|| self.dropped.note_command(cluster.runtime.now()));
        let step = step.or_else(|| self.outline.as_mut()?.note_command(command, cluster));
        if *command == Command::HoldTimers {
            // Timers that were released at this very moment have not run.
            self.told
                .retain(|it| it.sentence.topic != Topic::Timers || it.at < cluster.runtime.now());
        }
        // The engine's statements expect timers that run.
        let is_told = cluster.holds_timers() || *command == Command::ReleaseTimers;
        let step = step
            .or_else(|| Background::of(command, cluster).filter(|_| is_told).map(Step::Background));
        self.offer(step, cluster);
        self.reach(Occurrence::Command(command), cluster);
        self.tell_stops(cluster, history, run);
        self.begin_turn(true, cluster, run);
    }

    /// Notes an event. `cluster` is in the state after all events of this instant.
    pub(crate) fn note(
        &mut self,
        event: &Event,
        meaning: &Meaning,
        cluster: &Cluster,
        run: &mut RunHistory,
    ) {
        if let Some(past) = &mut self.past {
            past.note(&event.kind, cluster);
            if !self.requests.has_load() {
                past.calls.note(&event.kind, cluster);
            }
        }
        if cluster.options.supports_phases()
            && let Some((phase, step)) = self.phases.note(&event.kind, Some(cluster))
        {
            match step {
                PhaseStep::End { .. } => self.phase_end = Some(step),
                _ => self.tell_phase(phase, step, cluster),
            }
        }
        let step = self.elections.note(
            &event.kind,
            meaning.split_vote.as_ref(),
            cluster,
            self.past.as_ref(),
        );
        self.offer(step, cluster);
        let step = match self.shows_every_entry() {
            true => self.takeovers.note(
                &event.kind,
                self.current_call().and_then(Call::mismatch),
                cluster,
            ),
            false => self.divergences.note(&event.kind, cluster),
        };
        self.offer(step, cluster);
        let step = self.changes.note(&event.kind, cluster);
        self.offer(step, cluster);
        let step = self.drain.note(&event.kind);
        self.offer(step, cluster);
        let step = self.latecomers.note(event, cluster);
        self.offer(step, cluster);
        let step = self.requests.note(event, meaning.stale_read, cluster);
        self.offer(
            step.filter(|it| !matches!(it, Step::Hop(..)) || self.tells_hops(cluster)),
            cluster,
        );
        let step = self.dropped.note(&event.kind, cluster);
        self.offer(step, cluster);
        self.reach(Occurrence::Event(&event.kind, meaning), cluster);
        if let Some(step) = self.outline.as_ref().and_then(|_| Outline::step_of(event, cluster)) {
            self.select(&step, None, cluster);
        }
        self.report_steps(run);
    }

    /// While a shard elects a leader, or a person runs a single one by hand, a client's search for it would interrupt.
    fn tells_hops(&self, cluster: &Cluster) -> bool {
        !self.elections.is_under_way() && (!cluster.holds_timers() || cluster.shards().len() > 1)
    }

    fn report_steps(&mut self, run: &mut RunHistory) {
        for (topic, nodes) in self.unreported.drain(..) {
            run.occurrences.note_told(topic, &nodes.iter().collect::<Vec<_>>());
        }
    }

    /// Looks for the steps that no single event marks, such as the end of a move.
    pub(crate) fn update(
        &mut self,
        cluster: &Cluster,
        history: &ClusterHistory,
        run: &mut RunHistory,
    ) {
        self.tell_stops(cluster, history, run);
        self.update_calls(cluster);
        // The page can stop only at an event.
        if std::mem::replace(&mut self.seen, cluster.trace.seq()) == self.seen {
            return;
        }
        if let Some(PhaseStep::End { phase, keys, .. }) = self.phase_end.take() {
            // The step of a command that ends the story would hide that ending.
            self.told.retain(|it| it.part != Part::Passing || it.at < cluster.runtime.now());
            let (leaders, result) = phase_result::read(phase, cluster, history);
            self.tell_phase(phase, PhaseStep::End { phase, leaders, keys, result }, cluster);
        }
        let step = self.elections.update(cluster, history);
        let awaits_reader = step.is_some() && cluster.holds_timers();
        self.offer(step, cluster);
        let step = self.changes.update(cluster, history, self.last_step.max(self.last_repair));
        self.offer(step, cluster);
        let step = self.drain.update(cluster, self.last_step);
        self.offer(step, cluster);
        let step = self.requests.update(cluster.runtime.now()).filter(|_| !awaits_reader);
        self.offer(step, cluster);
        let step = self.dropped.update(cluster.runtime.now());
        self.offer(step, cluster);
        self.tell_stops(cluster, history, run);
        if let Some(newest) = self.told.last_mut().filter(|it| it.holds_at.is_none())
            && newest.find_subject(cluster)
        {
            self.last_told_event = self.seen;
        }
    }

    fn update_calls(&mut self, cluster: &Cluster) {
        let Some(past) = self.past.as_mut().filter(|_| !self.requests.has_load()) else {
            return;
        };
        past.calls.look_at_receivers(cluster);
        // Later calls displace that of the headline.
        if let Some(own) = self.told.last_mut().and_then(|it| it.call.as_mut())
            && let Some(newer) = past.calls.find(own.id)
        {
            own.clone_from(newer);
        }
    }

    fn current_call(&self) -> Option<&Call> {
        self.past.as_ref()?.calls.current()
    }

    /// Whether a command still lacks the step that says how it ended, or why it is stuck.
    fn owes_answer(&self, cluster: &Cluster) -> bool {
        self.outline.is_none()
            && (self.changes.is_under_way()
                || self.requests.owe_answer()
                || self.latecomers.owe_answer(cluster)
                || self.dropped.owes_answer()
                || self.drain.owes_answer()
                || self.elections.is_ordered())
    }

    fn tell_phase(&mut self, phase: u8, step: PhaseStep, cluster: &Cluster) {
        let phase = Some(phase).filter(|_| cluster.options.scenario.is_empty());
        self.select(&Step::Phase(step), phase, cluster);
    }

    fn offer(&mut self, step: Option<Step>, cluster: &Cluster) {
        let Some(step) = step else { return };
        self.last_step = cluster.runtime.now();
        self.select(&step, None, cluster);
    }

    /// Tells a step, unless the scenario leaves it out.
    fn select(&mut self, step: &Step, phase: Option<u8>, cluster: &Cluster) {
        let mut sentence = wording::of(step);
        self.unreported.push((sentence.topic, sentence.nodes));
        if self.reach(Occurrence::Step(step), cluster) || self.is_in_lesson() {
            return;
        }
        let part = match step {
            Step::Setback(..) => Part::Setback,
            _ if self.outline.is_some() => return,
            Step::Election(_, ElectionStep::Silence(_) | ElectionStep::HalfLost(_)) => {
                Part::Waiting
            }
            _ => Part::Passing,
        };
        let entry = || sentence.subject?.find_entry(cluster);
        if sentence.topic == Topic::ProposeSplit && entry().is_none() {
            // A leader that is handing over refuses its own proposal.
            return;
        }
        if matches!(step, Step::Move(_, MoveStep::Done { .. } | MoveStep::Leads(_)))
            && self.changes.is_commanded
        {
            // A person wants to see what the command has gained.
            (sentence.hold, sentence.subject) = (wording::FIGURES, Some(Subject::Load));
        }
        if let Step::Request(Exchange { entry: Some((shard, index)), .. }, _) = *step
            && self.shows_every_entry()
        {
            // The logs can also have retries of this write, and later writes.
            sentence.subject = Some(Subject::Entry(shard, Which::At(index)));
        }
        if cluster.holds_timers() && matches!(step, Step::Election(_, ElectionStep::Won(_))) {
            // A person can act after the winner has flushed its first entry, and before a follower has it.
            sentence.hold = wording::HOLD;
        }
        let (topic, call) = (sentence.topic.name(), self.current_call().cloned());
        // A disturbed phase can repeat a step many times.
        match phase.filter(|_| self.told.iter().all(|told| told.id != topic)) {
            Some(phase) => self.tell(sentence, Some(topic), Part::Story(phase), call, cluster),
            None => self.tell(sentence, None, part, call, cluster),
        }
    }

    fn shows_every_entry(&self) -> bool {
        self.past.is_some() && !self.requests.has_load()
    }

    fn is_in_lesson(&self) -> bool {
        self.outline.as_ref().is_some_and(Outline::tells_everything)
    }

    /// Returns whether this reaches a stop of the outline.
    fn reach(&mut self, what: Occurrence<'_>, cluster: &Cluster) -> bool {
        let call = self.past.as_ref().and_then(|it| it.calls.current());
        self.outline.as_mut().is_some_and(|it| it.note(what, call, cluster))
    }

    /// Tells the stops that this instant has reached. Their figures need the history of all its events.
    fn tell_stops(&mut self, cluster: &Cluster, history: &ClusterHistory, run: &mut RunHistory) {
        self.report_steps(run);
        while let Some(outline) = &mut self.outline
            && let Some((id, mut sentence, call)) =
                outline.tell(self.requests.has_load(), run, cluster, history)
        {
            if sentence.topic == Topic::Crash && self.changes.is_under_way() {
                // What matters is how far the change has come.
                sentence.subject = None;
            }
            self.tell(sentence, Some(&id), Part::Story(0), call, cluster);
        }
    }

    fn tell(
        &mut self,
        mut sentence: Sentence,
        id: Option<&str>,
        part: Part,
        call: Option<Call>,
        cluster: &Cluster,
    ) {
        let last = self.told.last().map(|last| &last.sentence);
        if !self.is_overtaken
            && !self.is_in_lesson()
            && last.is_some_and(|it| it.text == sentence.text)
        {
            return;
        }
        if let Some(last) = last.filter(|_| sentence.subject.is_none()) {
            (sentence.subject, sentence.entries) = (last.subject, last.entries.clone());
            sentence.client = last.client;
        }
        (self.is_overtaken, self.last_told_event) = (false, cluster.trace.seq());
        self.count += 1;
        let mut others = (0..self.told.len()).rev().filter(|at| !self.told[*at].is_story());
        if let Some(oldest) = others.nth(STEPS_MAX - 1) {
            self.told.remove(oldest);
        }
        let id = id.map_or_else(|| format!("{}-{}", sentence.topic.name(), self.count), Into::into);
        let at = cluster.runtime.now();
        let mut told = ToldStep { id, part, at, holds_at: None, call, sentence };
        told.find_subject(cluster);
        self.told.push(told);
    }
}

impl ToldStep {
    fn is_story(&self) -> bool {
        matches!(self.part, Part::Story(_))
    }

    fn subject(&self) -> Subject {
        self.sentence.subject.unwrap_or(Subject::Load)
    }

    fn caption(&self) -> CaptionView {
        let phase = if let Part::Story(phase) = self.part { phase } else { 0 };
        self.sentence.caption(self.id.clone(), phase, self.at)
    }

    /// Looks for the subject in the logs and on the wire. Returns whether the time of the picture is known.
    fn find_subject(&mut self, cluster: &Cluster) -> bool {
        let (subject, now) = (self.subject(), cluster.runtime.now());
        let entries = &mut self.sentence.entries;
        if entries.is_empty() {
            entries.extend(subject.find_entry(cluster));
        }
        self.holds_at = match self.sentence.hold {
            Hold::After(time) => Some(now + time),
            Hold::InFlight => {
                let carriers = subject.carriers(entries, cluster);
                let halfway =
                    carriers.iter().map(|it| it.sent + it.due.since(it.sent) * 3 / 5).min();
                let latest = self.at + DEPARTURE_MAX;
                halfway.or((now >= latest).then_some(now)).map(|it| it.min(latest).max(now))
            }
        };
        self.holds_at.is_some()
    }
}

//! The simulation: the façade that the page, the tests and the native tools drive.
//!
//! It owns the cluster and the observer, counts steps and records commands.

mod futures;
mod logs;
mod operation_trials;
mod operations;
mod search;
mod simulated_cluster;
mod time_out;
mod usage;

use std::rc::Rc;
use std::time::Duration;

pub use futures::{Futures, Outcome};
pub use usage::{NodeUsage, Usage};

use crate::cluster::{Cluster, CommandResult};
use crate::command::Command;
use crate::course::lesson::Style;
use crate::course::narrator::{Commentary, Context, Narrator, Outline, Reading};
use crate::course::run_history::RunHistory;
use crate::course::scenario::{Phases, Scenario, lesson_about};
use crate::error::{CommandError, Error};
use crate::moment::{Moment, RunOutcome};
use crate::observer::{Narration, Observer, SceneDetails, Violation, shard_without_quorum};
use crate::options::Options;
use crate::view::{
    AvailabilityChange, CauseView, Interruption, MessageDiagram, Outage, OutcomeView, View,
};
use shardscope_core::client::Client;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Descriptor, Key};
use shardscope_core::raft::salvage::StoppedNode;
use shardscope_core::runtime::{Owner, Time};
use shardscope_core::trace::Digest;
use shardscope_engine::cluster::{EVENTS_MAX, Recording, RunLog, SimulatedCluster};
use shardscope_engine::difference::RunSummary;
use shardscope_engine::session::Session;
use shardscope_engine::statements::add_own_captions;

/// Maximum number of timers that one [`Simulation::step`] fires while none records an event. An idle cluster
/// has far fewer timers between two events.
const SILENT_TIMERS_MAX: u64 = 100_000;

/// One run of the sharded cluster, in virtual time.
///
/// Time passes only in [`step`](Self::step), [`advance`](Self::advance) and [`run_until`](Self::run_until), or while a
/// script runs. Inject faults with [`submit`](Self::submit), and check the result with
/// [`violations`](Self::violations), [`outcome`](Self::outcome) and [`view`](Self::view).
pub struct Simulation {
    cluster: Cluster,
    observer: Observer,
    history: RunHistory,
    phases: Phases,
    narrator: Narrator,
    log: RunLog,
    listener: Option<Listener>,
}

/// Gets each accepted command and each event of a run, in order.
#[doc(hidden)]
pub type Listener = Rc<dyn Fn(Happening<'_>)>;

/// What a [`Listener`] gets.
#[doc(hidden)]
pub enum Happening<'a> {
    /// A command, and the time at which it was given.
    Command(Time, &'a Command),
    /// An event.
    Event(&'a Event),
}

/// What [`Simulation::run_until`] has seen of its condition.
struct Wait {
    /// The last event.
    seen: u64,
    /// A shard that was not settled. It is checked first, because checking all shards takes longer than a step.
    unsettled: Option<ShardId>,
}

/// The result of [`Simulation::advance`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// Virtual time now.
    pub time: Time,
    /// Steps taken so far.
    pub steps: u64,
    /// Whether the whole duration has passed. Otherwise the budget ran out.
    pub done: bool,
    /// How many violations the checkers have found so far.
    pub violations: usize,
}

/// Limits of one call of [`Simulation::advance`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Budget {
    /// Maximum number of timers to fire.
    pub timers: u64,
    /// Whether to stop at the step that completes a phase or violates a property.
    pub stops_early: bool,
}

impl Budget {
    /// Only the duration limits the call.
    pub const UNBOUNDED: Self = Self { timers: u64::MAX, stops_early: false };
}

/// A condition for [`Simulation::run_until`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Condition {
    /// This phase is complete.
    Phase(u8),
    /// An event with this name happens after the call.
    Event(&'static str),
    /// A client operation completes after the call.
    NextCommit,
    /// Placement has no work left, and no client has a queued operation.
    Settled,
}

impl Simulation {
    /// Starts a run: the nodes are up, the clients are idle.
    ///
    /// # Errors
    /// [`Error::Options`] names the option that is out of range.
    pub fn new(options: &Options) -> Result<Self, Error> {
        Self::start(options, true)
    }

    /// Starts a run without checkers, to measure their cost. It finds no violations.
    ///
    /// # Errors
    /// See [`new`](Self::new).
    #[doc(hidden)]
    pub fn without_checkers(options: &Options) -> Result<Self, Error> {
        Self::start(options, false)
    }

    fn start(options: &Options, checked: bool) -> Result<Self, Error> {
        let cluster = Cluster::new(options, checked)?;
        let phases = Phases::new(options).map_err(Error::Options)?;
        let observer = Observer::new(&cluster, checked);
        let log = RunLog::start(cluster.runtime.clone(), cluster.trace.clone());
        let scenario = phases.scenario.as_ref();
        let outline = scenario.map(|it| Outline::new(Rc::clone(&it.lesson), it.run));
        let narrator = Narrator::new(outline, Scenario::is_detailed(scenario, options));
        let history = RunHistory::new(&cluster);
        let mut simulation =
            Self { cluster, observer, history, phases, narrator, log, listener: None };
        simulation.observe();
        Ok(simulation)
    }

    /// Carries out a command and records it.
    ///
    /// # Errors
    /// [`CommandError`] says why the command is refused. Nothing has changed then, and the command
    /// is not recorded.
    pub fn submit(&mut self, command: Command) -> Result<(), CommandError> {
        let Self { cluster, phases, observer, history, narrator, log, listener } = self;
        log.submit(command, |command| {
            narrator.expect_command(command, cluster);
            match command {
                Command::NextPhase => phases.start_next(cluster, observer),
                Command::Phase { phase } => phases.start(*phase, cluster, observer),
                command => cluster.apply(command),
            }?;
            listener.iter().for_each(|it| it(Happening::Command(cluster.runtime.now(), command)));
            if command.is_narration() {
                observer.history.note_caption();
            }
            phases.note_command(command, cluster, observer);
            history.note_command(command, cluster);
            narrator.note_command(command, cluster, &observer.history, history);
            Ok(())
        })?;
        self.observe();
        Ok(())
    }

    /// Takes one step: fires timers until one records an event, and runs everything that follows at
    /// that instant. A message delivery is a timer as well. Returns the new time; `None` if no
    /// timer is left.
    pub fn step(&mut self) -> Option<Time> {
        let before = self.steps();
        for _ in 0..SILENT_TIMERS_MAX {
            let due = self.cluster.runtime.next_due()?;
            self.fire(due)?;
            if self.steps() > before {
                return Some(due);
            }
        }
        Some(self.time())
    }

    /// Advances virtual time by `duration`, or less if `budget` runs out.
    pub fn advance(&mut self, duration: Duration, budget: Budget) -> Progress {
        let limit = self.time() + duration;
        let (phase, violations) = (self.phase(), self.violation_count());
        let mut done = false;
        for _ in 0..budget.timers {
            if self.fire(limit).is_none() {
                done = true;
                break;
            }
            let has_reason = || self.phase() > phase || self.violation_count() > violations;
            if budget.stops_early && has_reason() {
                break;
            }
        }
        let violations = self.violation_count();
        Progress { time: self.time(), steps: self.steps(), done, violations }
    }

    /// Advances virtual time until `condition` holds, by at most `limit`. Returns the time at which it holds.
    ///
    /// # Errors
    /// [`Error::TimedOut`] describes the cluster at the limit.
    pub fn run_until(&mut self, condition: Condition, limit: Duration) -> Result<Time, Error> {
        let end = self.time() + limit;
        let mut wait = Wait { seen: self.cluster.trace.seq(), unsettled: None };
        while !self.holds(condition, &mut wait) {
            if self.fire(end).is_none() {
                let what = format!("{condition:?}");
                let limit_ms = u64::try_from(limit.as_millis()).unwrap_or(u64::MAX);
                return Err(Error::TimedOut { what, limit_ms, state: self.state_line() });
            }
        }
        Ok(self.time())
    }

    fn holds(&self, condition: Condition, wait: &mut Wait) -> bool {
        let mut happened = |matches: &dyn Fn(&EventKind) -> bool| {
            let mut found = false;
            self.cluster.trace.for_each_since(wait.seen, |event| found |= matches(&event.kind));
            wait.seen = self.cluster.trace.seq();
            found
        };
        match condition {
            Condition::Phase(phase) => self.phases.completed() >= phase,
            Condition::Event(name) => happened(&|kind| kind.name() == name),
            Condition::NextCommit => happened(&|kind| matches!(kind, EventKind::Completed { .. })),
            Condition::Settled => {
                if self.cluster.clients.iter().any(|c| c.queued() > 0) {
                    return false;
                }
                let is_unsettled = |shard: &ShardId| !self.cluster.is_settled(*shard);
                if !wait.unsettled.as_ref().is_some_and(is_unsettled) {
                    let mut shards = self.cluster.shards().into_iter().map(|d| d.shard);
                    wait.unsettled = shards.find(is_unsettled);
                }
                wait.unsettled.is_none()
            }
        }
    }

    /// The shards and what placement does, on one line.
    fn state_line(&self) -> String {
        let shards: Vec<String> = self.cluster.shards().iter().map(ToString::to_string).collect();
        let (waiting_for, note) = (self.phases.waiting_for(), self.cluster.placement_note());
        format!("at {}: {}; {waiting_for} {note}", self.time(), shards.join("; "))
    }

    /// Passes the events so far to `listener`, and from now on all commands and events.
    #[doc(hidden)]
    pub fn set_listener(&mut self, listener: Listener) {
        self.cluster.trace.for_each_since(0, |event| listener(Happening::Event(event)));
        self.listener = Some(listener);
    }

    fn observe(&mut self) {
        observe(
            &self.cluster,
            &mut self.observer,
            &mut self.history,
            &mut self.phases,
            &mut self.narrator,
            self.listener.as_ref(),
        );
    }

    /// Virtual time now.
    #[must_use]
    pub fn time(&self) -> Time {
        self.cluster.runtime.now()
    }

    /// Steps taken so far.
    #[must_use]
    pub fn steps(&self) -> u64 {
        self.log.steps()
    }

    /// The current moment.
    #[must_use]
    pub fn moment(&self) -> Moment {
        self.log.moment()
    }

    /// The outcome so far: the longest outage, and the numbers of failed operations and of violations.
    #[must_use]
    pub fn outcome(&self) -> RunOutcome {
        SimulatedCluster::outcome(self)
    }

    /// How many operations have ended, successfully or not. Unlike a view, this counts all clients.
    #[must_use]
    #[doc(hidden)]
    pub fn operations_ended(&self) -> u64 {
        let clients = self.cluster.clients.iter().map(Client::activity);
        clients.map(|client| client.ok + client.failed + client.unknown).sum()
    }

    /// The outcome so far, as the page shows it.
    #[must_use]
    #[doc(hidden)]
    pub fn outcome_view(&self) -> OutcomeView {
        let clients = self.cluster.clients.iter().map(Client::activity);
        OutcomeView {
            failed_operations: clients.map(|client| client.failed + client.unknown).sum(),
            violations: self.violation_count(),
            ..self.observer.history.outcome(self.time())
        }
    }

    /// The periods in which some keys could not be written: past ones ordered by their end, then ongoing ones.
    /// [`interruptions`](Self::interruptions) also says which were measured.
    #[must_use]
    pub fn outages(&self) -> Vec<Outage> {
        self.observer.history.outages.outages(self.time())
    }

    /// The measured outages so far, and then the inferred interruptions that these do not cover.
    #[must_use]
    pub fn interruptions(&self) -> Vec<Interruption> {
        SimulatedCluster::interruptions(self)
    }

    /// The options of this run.
    #[must_use]
    pub fn options(&self) -> &Options {
        &self.cluster.options
    }

    /// The state of nodes, shards, replicas and clients as plain data. The page draws this.
    #[must_use]
    pub fn view(&self) -> View {
        self.view_with(true)
    }

    /// The view, with or without the replicas' logs. With many shards, logs are most of the data.
    #[must_use]
    #[doc(hidden)]
    pub fn view_with(&self, logs: bool) -> View {
        let mut narration = self.phases.view(&self.cluster, &self.observer, self.narrator.story());
        let Narration { phase, scenario, captions } = &mut narration;
        add_own_captions(phase, scenario, captions, self.log.commands());
        let mut view = self.observer.view(
            &self.cluster,
            narration,
            self.phases.awaited_node(),
            self.steps(),
            logs,
        );
        self.narrator.remove_unsent_votes(&mut view);
        view
    }

    /// What the page's scene draws besides the view.
    #[must_use]
    #[doc(hidden)]
    pub fn scene_details(&self) -> SceneDetails {
        self.observer.scene_details(&self.cluster)
    }

    /// The accepted splits, moves, merges, transfers and drains with their results, oldest first.
    #[must_use]
    #[doc(hidden)]
    pub fn command_results(&self) -> Vec<CommandResult> {
        self.cluster.command_results(usize::MAX)
    }

    /// What a power cut would leave on the nodes' disks, unless a disk is an old copy or was erased.
    #[must_use]
    #[doc(hidden)]
    pub fn stopped_nodes(&self) -> Vec<StoppedNode> {
        self.cluster.stopped_nodes()
    }

    /// The key of each request that was served in the last second.
    #[must_use]
    #[doc(hidden)]
    pub fn recent_keys(&self) -> Vec<Key> {
        self.observer.history.load.keys(self.time()).collect()
    }

    pub(crate) fn narrator(&self) -> &Narrator {
        &self.narrator
    }

    pub(crate) fn scenario(&self) -> Option<&Scenario> {
        self.phases.scenario.as_ref()
    }

    /// What the narrator has told about the run of a session.
    #[must_use]
    #[doc(hidden)]
    pub fn commentary(session: &Session<Self>) -> Commentary {
        Self::narrated_view(session, false).1
    }

    /// The view of a session, with or without logs, and its commentary.
    #[must_use]
    #[doc(hidden)]
    pub fn narrated_view(session: &Session<Self>, logs: bool) -> (View, Commentary) {
        Self::narrated_view_for(Reading::default(), session, logs)
    }

    /// The same for the page's reader.
    #[must_use]
    #[doc(hidden)]
    pub fn narrated_view_for(
        reading: Reading,
        session: &Session<Self>,
        logs: bool,
    ) -> (View, Commentary) {
        let (Self { cluster, narrator, phases, .. }, view) =
            (session.run().simulation(), session.view(logs));
        let scenario = phases.scenario.as_ref();
        let context = Context {
            authored_until: Time::from_nanos(session.authored_until_ns()),
            phase: phases.state(session.run().script_awaits_phase()),
            reading,
            lesson_run: scenario.filter(|it| it.lesson.style == Style::Article).map(|it| it.run),
            is_about_shards: scenario.is_some_and(|it| it.lesson.is_about_shards()),
            rule_off: Scenario::rule_off(scenario, &cluster.options),
            lesson_about,
        };
        let commentary = narrator.commentary(cluster, &view, &context);
        (view, commentary)
    }

    /// The events after number `seq` that the trace still keeps, oldest first. Returns at most
    /// [`EVENTS_MAX`]: call again with the last number for more.
    #[must_use]
    pub fn events_since(&self, seq: u64) -> Vec<Event> {
        self.cluster.trace.since(seq, EVENTS_MAX)
    }

    /// The latest major events after number `seq`, oldest first, at most [`EVENTS_MAX`]. The trace
    /// keeps major events longer than others; see [`EventKind::is_major`].
    #[must_use]
    pub fn major_events_since(&self, seq: u64) -> Vec<Event> {
        self.cluster.trace.major_since(seq, EVENTS_MAX)
    }

    /// A summary for comparisons with other runs.
    #[must_use]
    #[doc(hidden)]
    pub fn summary(&self) -> RunSummary {
        RunSummary::of(self)
    }

    /// The changes in whether keys have a working leader, starting with change number `from`.
    #[must_use]
    #[doc(hidden)]
    pub fn availability_since(&self, from: u64) -> Vec<AvailabilityChange> {
        self.observer.history.availability_since(from)
    }

    /// The digest of all events so far.
    #[must_use]
    pub fn digest(&self) -> Digest {
        self.cluster.trace.digest()
    }

    /// The violations that the checkers have found so far: the first 16, and the first one of each further property.
    #[must_use]
    pub fn violations(&self) -> Vec<Violation> {
        self.observer.violations()
    }

    /// How many repeats [`violations`](Self::violations) leaves out.
    #[must_use]
    pub fn omitted_violations(&self) -> u64 {
        self.observer.omitted_violations()
    }

    pub(crate) fn violation_count(&self) -> usize {
        self.observer.violation_count()
    }

    /// The id and name of each property, and how many comparisons its checker made. A property
    /// without comparisons has not been tested.
    #[must_use]
    pub fn property_counts(&self) -> Vec<(&'static str, &'static str, u64)> {
        self.observer.property_counts()
    }

    /// The newest applied descriptor of each shard, by range.
    #[must_use]
    pub fn descriptors(&self) -> Vec<Descriptor> {
        self.cluster.shards()
    }

    /// A shard that would have no quorum if only the nodes `up` ran. During a membership change,
    /// the old and the new members count. `None` if every shard would have a quorum.
    #[must_use]
    #[doc(hidden)]
    pub fn shard_without_quorum(&self, up: &[NodeId]) -> Option<ShardId> {
        shard_without_quorum(&self.cluster, up)
    }

    /// Whether placement could create shards and replicas if only the nodes `up` ran.
    #[must_use]
    #[doc(hidden)]
    pub fn has_ledger_majority(&self, up: &[NodeId]) -> bool {
        self.cluster.has_ledger_majority(&|node| up.contains(&node), &[])
    }

    /// Whether placement has learned which ids are in use, and every running node has joined.
    #[must_use]
    #[doc(hidden)]
    pub fn has_recovered(&self) -> bool {
        let Cluster { placement, nodes, .. } = &self.cluster;
        !placement.is_recovering()
            && !nodes
                .iter()
                .any(|it| self.cluster.is_up(it.id()) && self.cluster.has_wrong_disk(it))
    }

    /// The view without logs, and with the messages of the guards.
    #[must_use]
    #[doc(hidden)]
    pub fn view_of_all_messages(&self) -> View {
        let mut view = self.view_with(false);
        view.messages.extend(self.cluster.wire.background_views());
        view
    }

    /// Whether the shard has the layout that placement wants, as far as placement knows.
    #[must_use]
    pub fn has_wanted_layout(&self, shard: ShardId) -> bool {
        self.cluster.is_reconciled(shard)
    }

    /// The last complete phase; 0 before the first one.
    #[must_use]
    pub fn phase(&self) -> u8 {
        self.phases.completed()
    }

    /// The recording of this run.
    #[must_use]
    pub fn recording(&self) -> Recording<Options> {
        self.log.recording(self.options())
    }

    /// Extends an earlier recording of this run up to now.
    #[doc(hidden)]
    pub fn extend_recording(&self, recording: &mut Recording<Options>) {
        self.log.extend_recording(recording);
    }

    /// The chain of causes of the event with this sequence number, the nearest first. The last one started the chain,
    /// unless the trace has already dropped that event. Only recent events have causes.
    #[must_use]
    pub fn causes_of(&self, event: u64) -> Vec<CauseView> {
        self.log.causes_of(event)
    }

    /// The messages in a period of any length, in nanoseconds, with its elections, splits and snapshots.
    #[must_use]
    #[doc(hidden)]
    pub fn message_diagram(&self, period: std::ops::RangeInclusive<u64>) -> MessageDiagram {
        self.log.message_diagram(&period, &self.observer.history.outages.activities)
    }
}

fn observe(
    cluster: &Cluster,
    observer: &mut Observer,
    history: &mut RunHistory,
    phases: &mut Phases,
    narrator: &mut Narrator,
    listener: Option<&Listener>,
) {
    let mut read_events = |observer: &mut Observer, narrator: &mut Narrator| {
        observer.observe(cluster, |event| {
            let meaning = history.note(event, cluster);
            narrator.note(event, &meaning, cluster, history);
            listener.inspect(|it| it(Happening::Event(event)));
        });
        history.update(cluster);
        narrator.update(cluster, &observer.history, history);
    };
    cluster.runtime.enter(Owner::WORLD, || {
        read_events(observer, narrator);
        let seen = cluster.trace.seq();
        cluster.inject_postponed();
        cluster.repeat_requests();
        phases.progress(cluster, observer, narrator);
        // If woken tasks were left for the next step, the run would depend on how far its caller advances at a time.
        cluster.runtime.run_ready();
        if cluster.trace.seq() > seen {
            read_events(observer, narrator);
        }
    });
}

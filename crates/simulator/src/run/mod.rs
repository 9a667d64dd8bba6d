//! A run as the engine sees it: it takes commands, advances, and describes the moment. It does not know the types of the
//! application.

pub(crate) mod options;
mod view;

use std::cell::Cell;
use std::rc::Rc;

use shardscope_engine::cluster::{RunLog, SimulatedCluster};
use shardscope_engine::command::Command;
use shardscope_engine::error::CommandError;
use shardscope_engine::group::{GroupHistory, GroupState};
use shardscope_engine::history::OutageHistory;
use shardscope_engine::view::{OperationsView, OutcomeView, View};
use shardscope_runtime::checker::Violation;
use shardscope_runtime::id::{NodeId, ShardId};
use shardscope_runtime::runtime::{Runtime, Time};
use shardscope_runtime::trace::Trace;
use shardscope_runtime::traffic::{Endpoint, MessageKind};

use crate::quiet::catch_panic;
use crate::record::Record;
use crate::run::options::Options;
use crate::system::threads::{Entered, Threads};
use crate::watchdog::Watchdog;

/// The nodes of a run, whatever the types of their application.
pub(crate) trait Group {
    /// Ends a step: crashes what is to crash, and runs the checkers now and then.
    fn end_step(&self);

    /// Carries out a command.
    ///
    /// # Errors
    /// [`CommandError`] says why the command is refused. Nothing has changed then.
    fn carry_out(&self, command: &Command) -> Result<(), CommandError>;

    /// Whether the leader on this node reaches a majority now.
    fn reaches_majority(&self, leader: NodeId) -> bool;

    /// The state of all nodes, with the ends of their logs or without.
    fn state(&self, logs: bool) -> GroupState;

    /// See [`SimulatedCluster::in_flight`].
    fn in_flight(&self, kind: MessageKind, reply: bool, from: Endpoint, to: Endpoint) -> Vec<u64>;

    /// The clients whose requests are on their way.
    fn clients_with_messages(&self) -> Vec<u64>;

    /// Runs the checkers on what is new. Returns the first problem so far.
    fn check(&self) -> Option<(Time, String)>;

    /// The number of properties, and of their comparisons so far.
    fn check_counts(&self) -> (u32, u64);

    /// Frees the memory of the run.
    fn shut_down(&self);
}

/// One run.
pub(crate) struct Run {
    options: Options,
    log: RunLog,
    pub(crate) group: Box<dyn Group>,
    pub(crate) record: Rc<Record>,
    pub(crate) events: GroupHistory,
    /// Ends the process if the run stands still.
    watchdog: Option<Watchdog>,
    pub(crate) tasks: Tasks,
}

/// The tasks of a run, and the threads that its stores have started.
pub(crate) struct Tasks {
    pub(crate) runtime: Runtime,
    pub(crate) threads: &'static Threads,
    /// `None` if the thread with the run has entered already, because it has several runs.
    pub(crate) _entered: Option<Entered>,
    /// Whether to wait for threads before time goes on.
    pub(crate) has_threads: bool,
    /// Whether a thread has woken a task.
    pub(crate) was_woken: Cell<bool>,
}

impl Tasks {
    /// Lets the threads finish their work, and then the tasks that they have woken.
    fn settle(&self) {
        loop {
            self.runtime.run_ready();
            if self.has_threads {
                self.threads.wait();
            }
            if !self.runtime.admit_wakes() {
                return;
            }
            self.was_woken.set(true);
        }
    }
}

/// How a run is started.
pub(crate) struct Start {
    pub(crate) options: Options,
    pub(crate) trace: Trace,
    pub(crate) record: Rc<Record>,
    pub(crate) tasks: Tasks,
    /// Whether a person looks at the run. Then nothing ends the process, and panics are shown.
    pub(crate) is_shown: bool,
}

impl Run {
    /// A run at its start. The tasks of its nodes and clients have been spawned.
    pub(crate) fn new(start: Start, group: Box<dyn Group>) -> Self {
        let Start { options, trace, record, tasks, is_shown } = start;
        let watchdog = (!is_shown).then(|| Watchdog::start(options.seed));
        let mut run = Self {
            options,
            log: RunLog::start(tasks.runtime.clone(), trace),
            group,
            record,
            events: GroupHistory::default(),
            watchdog,
            tasks,
        };
        run.tasks.settle();
        run.observe();
        run
    }

    fn observe(&mut self) {
        if !self.record.has_reader {
            return;
        }
        let Self { log, events, group, .. } = self;
        for event in self.record.operations.borrow_mut().unread.drain(..) {
            events.outages.note(&event);
        }
        events.update(log, |node| group.reaches_majority(node));
        if let Some(film) = &self.record.film {
            film.borrow_mut().follow(self);
        }
    }

    /// Runs until `is_done`, and at most until `limit`. Returns whether it is done.
    pub(crate) fn advance(&mut self, limit: Time, is_done: impl Fn(&Self) -> bool) -> bool {
        loop {
            let fired = self.fire(limit);
            if is_done(self) {
                return true;
            }
            if fired.is_none() {
                return false;
            }
        }
    }

    fn step(&mut self, limit: Time) -> Option<Time> {
        let Self { log, group, tasks, .. } = self;
        let complete = || {
            group.end_step();
            tasks.settle();
        };
        log.fire_and(limit, complete, || ())
    }

    /// What the film has got since the last call, up to this moment.
    pub(crate) fn take_film(&self) -> String {
        if let Some(film) = &self.record.film {
            film.borrow_mut().add_frame(self);
        }
        self.record.take_film()
    }

    /// What a node's panic has left cannot go on. Time can.
    fn end_after_panic(&self, text: &str) {
        self.record.report(self.log.time(), format!("a node panicked: {text}"));
        drop(catch_panic(|| self.group.shut_down()));
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        self.group.shut_down();
    }
}

impl SimulatedCluster for Run {
    type Options = Options;

    fn options(&self) -> &Options {
        &self.options
    }

    fn submit(&mut self, command: Command) -> Result<(), CommandError> {
        let (runtime, group) = (&self.tasks.runtime, &self.group);
        self.log.submit(command, |command| match command {
            Command::Luck { salt } => {
                runtime.reseed(*salt);
                Ok(())
            }
            Command::Title { .. } | Command::Say { .. } => command.check_text(),
            _ => group.carry_out(command),
        })?;
        self.tasks.settle();
        self.observe();
        Ok(())
    }

    fn fire(&mut self, limit: Time) -> Option<Time> {
        let fired = match &self.watchdog {
            Some(watchdog) => {
                watchdog.step();
                self.step(limit)
            }
            None => catch_panic(|| self.step(limit)).unwrap_or_else(|text| {
                self.end_after_panic(&text);
                None
            }),
        };
        self.record.reached.set(self.log.time());
        self.observe();
        fired
    }

    fn log(&self) -> &RunLog {
        &self.log
    }

    fn view_with(&self, logs: bool) -> View {
        self.view(logs)
    }

    fn history(&self) -> &OutageHistory {
        &self.events.outages
    }

    fn outcome_view(&self) -> OutcomeView {
        let load = self.record.load(self.log.time(), |_| true);
        OutcomeView {
            failed_operations: self.record.operations.borrow().unanswered(),
            violations: usize::from(self.record.problem.borrow().is_some()),
            operations_per_second: load.per_second,
            latency_ns: (load.per_second > 0).then_some(load.median_ns),
            ..self.events.outages.outcome_at(self.log.time())
        }
    }

    fn violations(&self) -> Vec<Violation> {
        self.record.violation().into_iter().collect()
    }

    fn in_flight(&self, kind: MessageKind, reply: bool, from: Endpoint, to: Endpoint) -> Vec<u64> {
        self.group.in_flight(kind, reply, from, to)
    }

    fn shards(&self) -> Vec<ShardId> {
        vec![ShardId::GROUP]
    }

    fn leader_of(&self, _group: ShardId) -> Option<NodeId> {
        self.group.state(false).leader.map(NodeId)
    }

    fn follower_of(&self, _group: ShardId) -> Option<NodeId> {
        let state = self.group.state(false);
        let voters = { state.voters }.into_iter().map(NodeId);
        let others = voters.filter(|node| Some(node.0) != state.leader);
        let is_up = |node: &NodeId| state.nodes.iter().any(|n| n.id == node.0 && n.is_up());
        { others }.find(is_up)
    }

    fn operations(&self, span_ns: u64) -> OperationsView {
        self.record.operations_view(self.log.time(), span_ns)
    }
}

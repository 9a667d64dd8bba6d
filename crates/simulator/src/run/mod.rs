//! A run as the engine sees it: it takes commands, advances, and reports its current state.

pub(crate) mod options;

use std::rc::Rc;
use std::sync::Arc;

use shardscope_engine::cluster::{RunLog, SimulatedCluster};
use shardscope_engine::command::Command;
use shardscope_engine::error::CommandError;
use shardscope_engine::group::GroupHistory;
use shardscope_engine::history::OutageHistory;
use shardscope_engine::view::{OperationsView, OutcomeView, SafetyView, View};
use shardscope_runtime::checker::Violation;
use shardscope_runtime::id::{NodeId, ShardId};
use shardscope_runtime::runtime::{Owner, Time};
use shardscope_runtime::traffic::{Endpoint, MessageKind};

use crate::application::Application;
use crate::cluster::Group;
use crate::record::Record;
use crate::rule::DefectId;
use crate::run::options::{Options, set_application};
use crate::system::{RunThread, catch_panic};

/// One run. Its code runs on its own thread, whichever thread calls it.
pub(crate) struct Run {
    options: Options,
    log: RunLog,
    pub(crate) group: Group,
    pub(crate) record: Rc<Record>,
    events: GroupHistory,
    /// Whether a panic outside the nodes is reported as a problem of the run. Otherwise it propagates to the test.
    catches_panics: bool,
    thread: Rc<RunThread>,
}

/// How a run is started.
pub(crate) struct Start {
    pub(crate) application: Arc<dyn Application>,
    pub(crate) options: Options,
    pub(crate) record: Record,
    pub(crate) catches_panics: bool,
}

impl Run {
    /// Starts a run. `begin` spawns the tasks that use its cluster.
    pub(crate) fn start<T>(
        thread: &Rc<RunThread>,
        start: Start,
        begin: impl FnOnce(&Group) -> T,
    ) -> (Self, T) {
        let Start { application, options, record, catches_panics } = start;
        thread.call(|| {
            set_application(Arc::clone(&application));
            let record = Rc::new(record);
            let group = Group::start(
                application,
                options.seed,
                options.plan().world,
                options.changes(),
                Rc::clone(&record),
            );
            let runtime = group.runtime().clone();
            let log = RunLog::start(runtime.clone(), group.observer().trace.clone());
            let begun =
                runtime.enter(Owner::WORLD, || group.processes().enter(0, || begin(&group)));
            let (events, thread) = (GroupHistory::default(), Rc::clone(thread));
            let mut run = Self { options, log, group, record, events, catches_panics, thread };
            run.act(|run| run.group.settle());
            (run, begun)
        })
    }

    /// Calls `act` on the run's thread, and records the effects. Returns `None` if it panics.
    fn act<T>(&mut self, act: impl FnOnce(&mut Self) -> T) -> Option<T> {
        Rc::clone(&self.thread).call(|| {
            let result =
                if self.catches_panics { catch_panic(|| act(self)) } else { Ok(act(self)) };
            if let Err(panic) = &result {
                // It can be a client, the test or the simulator. The panic's location tells which.
                let text = format!("code outside the nodes panicked: {panic}");
                self.group.observer().report(DefectId::of_panic(panic, None), text);
                // After such a panic the nodes stop; time still advances.
                drop(catch_panic(|| self.group.shut_down()));
            }
            self.record.reached.set(self.log.time());
            self.thread.step(self.log.time());
            self.observe();
            result.ok()
        })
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

    /// Runs until `is_done` or a problem, and at most until `limit`.
    pub(crate) fn advance(&mut self, limit: Time, is_done: impl Fn() -> bool) {
        while !is_done() && self.record.problem.borrow().is_none() && self.fire(limit).is_some() {}
    }

    fn step(&mut self, limit: Time) -> Option<Time> {
        let Self { log, group, record, .. } = self;
        let next = record.has_reader.then(|| group.runtime().next_timer()).flatten();
        let is_foreign = next.is_some_and(|(timer, _)| group.processes().is_foreign_timer(timer));
        let fired = log.fire_and(limit, || group.settle(), || ());
        let foreign = next.filter(|_| group.take_tcp_step() || is_foreign);
        foreign.filter(|_| fired.is_some()).inspect(|(timer, _)| log.mark_foreign_timer(*timer));
        group.observer().check_sometimes();
        fired
    }

    /// The part of the film that was recorded since the last call.
    pub(crate) fn take_film(&self) -> String {
        if let Some(film) = &self.record.film {
            film.borrow_mut().add_frame(self);
        }
        self.record.take_film()
    }

    fn view(&self, logs: bool) -> View {
        let (now, observer) = (self.log.time(), self.group.observer());
        let mut state = self.group.state(logs);
        for node in &mut state.nodes {
            node.ops_per_second = self.record.load(now, |one| one.node == node.id).per_second;
        }
        state.load = self.record.load(now, |_| true);
        state.clients = self.record.client_views(now, &self.group.clients_with_messages());
        observer.check();
        let (properties, checks) = observer.check_counts();
        state.safety = SafetyView::new(properties, checks, self.record.violation().as_ref());
        let (seed, version) = (self.options.seed.to_string(), self.group.setup().version);
        let mut view = self.events.view(&self.log, seed, version, state);
        self.group.name_removals(&mut view);
        view
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        // A panic of the test may have left the run in any state.
        drop(self.thread.call(|| catch_panic(|| self.group.shut_down())));
    }
}

impl SimulatedCluster for Run {
    type Options = Options;

    fn options(&self) -> &Options {
        &self.options
    }

    fn submit(&mut self, command: Command) -> Result<(), CommandError> {
        let submit = |Self { log, group, .. }: &mut Self| {
            log.submit(command, |command| match command {
                Command::Luck { salt } => {
                    group.runtime().reseed(*salt);
                    Ok(())
                }
                Command::Title { .. } | Command::Say { .. } | Command::Mark => command.check_text(),
                _ => group.carry_out_command(command),
            })?;
            group.settle();
            Ok(())
        };
        self.act(submit).unwrap_or(Ok(()))
    }

    fn fire(&mut self, limit: Time) -> Option<Time> {
        self.act(|run| run.step(limit)).flatten()
    }

    fn log(&self) -> &RunLog {
        &self.log
    }

    fn view_with(&self, logs: bool) -> View {
        self.thread.call(|| self.view(logs))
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
        self.thread.call(|| self.group.newest_leader()).map(NodeId)
    }

    fn follower_of(&self, _group: ShardId) -> Option<NodeId> {
        let state = self.thread.call(|| self.group.state(false));
        let voters = { state.voters }.into_iter().map(NodeId);
        let others = voters.filter(|node| Some(node.0) != state.leader);
        let is_up = |node: &NodeId| state.nodes.iter().any(|n| n.id == node.0 && n.is_up());
        { others }.find(is_up)
    }

    fn operations(&self, span_ns: u64) -> OperationsView {
        self.record.operations_view(self.log.time(), span_ns)
    }
}

//! Repeats what was recorded as a run of the engine: its events get causes, outages and sentences like those of a simulated one.

use std::collections::BTreeMap;
use std::time::Duration;

use openraft_recorder::Content;
use shardscope_engine::cluster::{Film, Filmed, RunLog};
use shardscope_engine::group::GroupHistory;
use shardscope_engine::history::OutageHistory;
use shardscope_engine::view::{OperationsView, View};
use shardscope_runtime::event::EventKind;
use shardscope_runtime::id::ShardId;
use shardscope_runtime::runtime::{Owner, Runtime, Time, WakeOrder};
use shardscope_runtime::trace::Trace;
use shardscope_runtime::traffic::Traffic;

use crate::cluster::{Cluster, Step, arrival, late_answer};
use crate::facts::Facts;
use crate::sources::Sources;

/// The version of OpenRaft that the recorder is made for.
const OPENRAFT: &str = "0.10.0-alpha.37";
/// Most messages that the page gets. If there are more, it gets those around what is worth a look.
const FLIGHTS_MAX: usize = 20_000;
/// What is around it: before, and after.
const AROUND_NS: (u64, u64) = (1_000_000_000, 2_000_000_000);

/// The recorded cluster at a moment.
pub(crate) struct Replay<'a> {
    runtime: Runtime,
    log: RunLog,
    history: GroupHistory,
    cluster: Cluster<'a>,
}

impl Filmed for Replay<'_> {
    fn log(&self) -> &RunLog {
        &self.log
    }

    fn view(&self) -> View {
        let state = self.cluster.state();
        self.history.view(&self.log, "0".into(), OPENRAFT, state)
    }

    fn history(&self) -> &OutageHistory {
        &self.history.outages
    }
}

impl<'a> Replay<'a> {
    /// Repeats everything. Returns the film, and the run at its end.
    pub(crate) fn film(
        facts: &'a Facts<'a>,
        sources: &'a Sources,
        notes: &[String],
        mut look: impl FnMut(&dyn Filmed),
    ) -> (String, Self) {
        let runtime = Runtime::new(0, WakeOrder::Fifo);
        let trace = Trace::observed();
        let mut replay = Self {
            log: RunLog::start_recorded(runtime.clone(), trace.clone()),
            history: GroupHistory::default(),
            cluster: Cluster::new(facts, sources, trace),
            runtime,
        };
        let mut film = Film::of_length(Duration::from_nanos(facts.end));
        let noted = notes.iter().map(|text| EventKind::Noted { text: text.clone() });
        let mut steps = vec![(0, Step::Events(noted.collect()))];
        steps.extend(steps_of(facts));
        steps.sort_by_key(|(at, _)| *at);
        for (at, step) in steps {
            replay.take(at, &step);
            film.follow(&replay);
            look(&replay);
        }
        replay.runtime.fire_next(Time::from_nanos(facts.end));
        film.add_frame(&replay);
        let none = |_| OperationsView { from_ns: 0, to_ns: 0, clients: 0, operations: Vec::new() };
        (film.take(none), replay)
    }

    /// Carries out a step at its time.
    fn take(&mut self, at: u64, step: &Step) {
        let Self { runtime, log, history, cluster } = self;
        let time = Time::from_nanos(at);
        runtime.at(time, Owner::WORLD, || ());
        log.fire_and(time, || cluster.take(at, step), || ());
        let reaches = |node| cluster.reaches_majority(node, at);
        history.update(log, reaches);
        // The recordings tell when entries were committed, so the leader needs no other proof.
        let availability = &mut history.outages.availability;
        match cluster.new_leader.take() {
            Some(leader) => availability.trust_leader(leader, ShardId::GROUP),
            None if matches!(step, Step::Writable) => availability.invalidate(),
            None => return,
        }
        history.update(log, |node| cluster.reaches_majority(node, at));
    }
}

/// Everything that happened, not in order.
fn steps_of(facts: &Facts<'_>) -> Vec<(u64, Step)> {
    let mut steps: Vec<(u64, Step)> = Vec::new();
    let one = |event| Step::Events(vec![event]);
    for absence in &facts.absences {
        let node = absence.node;
        if absence.was_frozen {
            steps.push((absence.period.from, one(EventKind::NodePaused { node })));
            steps.extend(absence.period.to.map(|to| (to, one(EventKind::NodeResumed { node }))));
            continue;
        }
        if absence.was_shut_down {
            let text = format!("{node} was shut down");
            steps.push((absence.period.from, one(EventKind::Noted { text })));
        }
        let may_be_frozen = absence.period.to.is_none() && !absence.was_shut_down;
        steps.push((absence.period.from, one(EventKind::ProcessEnded { node, may_be_frozen })));
    }
    let mut links: BTreeMap<u64, Vec<EventKind>> = BTreeMap::new();
    for cut in &facts.cuts {
        let traffic = Traffic::between(cut.from, cut.to);
        links.entry(cut.period.from).or_default().push(EventKind::LinkCut { traffic });
        if let Some(to) = cut.period.to {
            links.entry(to).or_default().push(EventKind::LinkHealed { traffic });
        }
    }
    steps.extend(links.into_iter().map(|(at, events)| (at, Step::Events(events))));
    for call in &facts.slow_calls {
        let node = call.node;
        steps.push((call.period.from, one(EventKind::StoreStuck { node })));
        steps.extend(call.period.to.map(|to| (to, one(EventKind::StoreReleased { node }))));
    }
    for outage in &facts.outages {
        steps.push((outage.from, Step::Writable));
        steps.extend(outage.to.map(|to| (to, Step::Writable)));
    }
    let worth: Vec<u64> = steps.iter().map(|(at, _)| *at).collect();
    let has_all = facts.flights.len() <= FLIGHTS_MAX;
    let is_close = |at: u64| {
        has_all || worth.iter().any(|one| *one < at + AROUND_NS.0 && at < one + AROUND_NS.1)
    };
    for (i, fact) in facts.facts.iter().enumerate() {
        // Entries are applied at the end of a call.
        let at = match (fact.content, fact.ended) {
            (Content::Applied { .. }, Some((ended, _))) => ended,
            _ => fact.at,
        };
        let is_shown = match fact.content {
            Content::Exchange { .. } => false,
            Content::Append { .. } | Content::Applied { .. } => is_close(at),
            _ => true,
        };
        steps.extend(is_shown.then_some((at, Step::Fact(i))));
    }
    let close = facts.flights.iter().enumerate().filter(|(_, flight)| is_close(flight.sent));
    for (i, flight) in close.take(5 * FLIGHTS_MAX) {
        steps.push((flight.sent, Step::Sent(i)));
        steps.extend(flight.ended.map(|(at, _)| (at, Step::Ended(i))));
        if let Some(at) = arrival(flight) {
            steps.push((at, Step::Arrived(i)));
            steps.extend(late_answer(flight).map(|at| (at, Step::Answered(i))));
        }
    }
    steps.retain(|(at, _)| *at <= facts.end);
    steps
}

//! Replays the records as a run of the engine, so that its events have causes like those of a simulated run.

use std::collections::BTreeMap;
use std::time::Duration;

use openraft_recorder::Content;
use shardscope_engine::cluster::{Film, Filmed, RunLog};
use shardscope_engine::group::{ALL, GroupHistory};
use shardscope_engine::history::OutageHistory;
use shardscope_engine::view::{
    EventView, Fault, IncidentView, Interruption, InterruptionKind, OperationsView, View,
};
use shardscope_runtime::event::Event;
use shardscope_runtime::id::{NodeId, ShardId};
use shardscope_runtime::runtime::{Owner, Runtime, Time, WakeOrder};
use shardscope_runtime::trace::Trace;

use super::cluster::{Cluster, Step, arrival, late_answer};
use super::headline::headline;
use crate::analysis::Analysis;
use crate::outages::WriteOutage;
use crate::timeline::Timeline;

/// Above this number of requests, the page only gets those around faults, errors and outages.
const FLIGHTS_MAX: usize = 20_000;
/// How long before and after each of them requests are kept.
const AROUND_NS: (u64, u64) = (1_000_000_000, 2_000_000_000);

/// The recorded cluster at a moment.
struct Replay<'a> {
    runtime: Runtime,
    log: RunLog,
    history: GroupHistory,
    cluster: Cluster<'a>,
    analysis: &'a Analysis,
    faults: &'a [IncidentView],
    /// The texts of fault events, by event number. The simulator's own texts would claim to know what happened.
    texts: BTreeMap<u64, String>,
}

impl Filmed for Replay<'_> {
    fn log(&self) -> &RunLog {
        &self.log
    }

    fn view(&self) -> View {
        let mut view = self.history.view(&self.log, "0".into(), "", self.cluster.state());
        let now = view.time_ns;
        let so_far = |fault: &IncidentView| IncidentView {
            ended_ns: fault.ended_ns.filter(|ns| *ns <= now),
            ..fault.clone()
        };
        view.incidents =
            self.faults.iter().take_while(|fault| fault.at_ns <= now).map(so_far).collect();
        view.set_faults(self.cluster.lasting());
        view.captions = vec![headline(self.analysis, now, self.cluster.leader())];
        view.explanations.clear();
        let lengths = self.shown_interruptions().into_iter().map(|one| one.lasted_ns(now));
        view.shards[0].longest_gap_ns = lengths.max().unwrap_or(0);
        view
    }

    fn history(&self) -> &OutageHistory {
        &self.history.outages
    }

    fn shown_interruptions(&self) -> Vec<Interruption> {
        let now = self.log.time().as_nanos();
        let so_far = self.analysis.notable_outages().take_while(|outage| outage.period.from <= now);
        let interruption = |outage: &WriteOutage| Interruption {
            kind: InterruptionKind::Outage,
            first: ALL.start.0,
            last: ALL.last().0,
            from_ns: outage.period.from,
            to_ns: outage.period.to.filter(|to| *to <= now),
            is_abandoned: false,
            explanation: None,
        };
        so_far.map(interruption).collect()
    }

    fn describe(&self, event: &Event) -> EventView {
        let view = EventView::from(event);
        EventView { text: self.texts.get(&event.seq).cloned().unwrap_or(view.text), ..view }
    }
}

/// The film of the recordings. `look` sees the run after each step.
pub(crate) fn film(
    analysis: &Analysis,
    timeline: &Timeline<'_>,
    faults: &[IncidentView],
    mut look: impl FnMut(&dyn Filmed),
) -> String {
    let (runtime, trace) = (Runtime::new(0, WakeOrder::Fifo), Trace::observed());
    let mut replay = Replay {
        log: RunLog::start_recorded(runtime.clone(), trace.clone()),
        history: GroupHistory::default(),
        cluster: Cluster::new(analysis, timeline, faults, trace),
        runtime,
        analysis,
        faults,
        texts: BTreeMap::new(),
    };
    let mut film = Film::of_length(Duration::from_nanos(analysis.length_ns));
    for (at, step) in steps_of(analysis, timeline, faults) {
        replay.take(at, &step);
        film.follow(&replay);
        look(&replay);
    }
    replay.runtime.fire_next(Time::from_nanos(analysis.length_ns));
    film.add_frame(&replay);
    film.take(|_| OperationsView { from_ns: 0, to_ns: 0, clients: 0, operations: Vec::new() })
}

impl Replay<'_> {
    /// Carries out a step at its time.
    fn take(&mut self, at: u64, step: &Step) {
        let Self { runtime, log, history, cluster, .. } = self;
        let (time, before) = (Time::from_nanos(at), log.trace().seq());
        runtime.at(time, Owner::WORLD, || ());
        log.fire_and(time, || cluster.take(at, step), || ());
        if let Step::Fault { at: i, is_over } = *step {
            let IncidentView { text: what, fault, .. } = &self.faults[i];
            let text = match *fault {
                _ if !is_over => what.clone(),
                Fault::Crash { node } | Fault::Pause { node } => {
                    format!("raft runs again on {}", NodeId(node))
                }
                _ => format!("the last sign that {what}"),
            };
            self.texts.extend((log.trace().seq() > before).then(|| (log.trace().seq(), text)));
        }
        history.update(log, |node| cluster.serves_writes(node, at));
        // The recordings show when writes completed, so the leader needs no other proof.
        let availability = &mut history.outages.availability;
        match cluster.new_leader.take() {
            Some(leader) => availability.trust_leader(leader, ShardId::GROUP),
            None if matches!(step, Step::Writable) => availability.invalidate(),
            None => return,
        }
        history.update(log, |node| cluster.serves_writes(node, at));
    }
}

/// Everything that happened, in order.
fn steps_of(
    analysis: &Analysis,
    timeline: &Timeline<'_>,
    faults: &[IncidentView],
) -> Vec<(u64, Step)> {
    let end = analysis.length_ns;
    let mut steps: Vec<(u64, Step)> = Vec::new();
    for (at, fault) in faults.iter().enumerate() {
        steps.push((fault.at_ns, Step::Fault { at, is_over: false }));
        steps.extend(fault.ended_ns.map(|ns| (ns, Step::Fault { at, is_over: true })));
    }
    for (at, alarm) in
        analysis.observations.iter().enumerate().filter(|(_, one)| one.seen.is_alarm())
    {
        steps.push((alarm.period.from.min(end), Step::Alarm(at)));
    }
    for outage in &analysis.outages {
        steps.push((outage.period.from, Step::Writable));
        steps.extend(outage.period.to.map(|to| (to, Step::Writable)));
    }
    let worth: Vec<u64> = steps.iter().map(|(at, _)| *at).collect();
    let has_all = timeline.flights.len() <= FLIGHTS_MAX;
    let is_close = |at: u64| {
        has_all || worth.iter().any(|one| *one < at + AROUND_NS.0 && at < one + AROUND_NS.1)
    };
    for (i, fact) in timeline.facts.iter().enumerate() {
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
    let close = timeline.flights.iter().enumerate().filter(|(_, flight)| is_close(flight.sent));
    for (i, flight) in close.take(5 * FLIGHTS_MAX) {
        steps.push((flight.sent, Step::Sent(i)));
        steps.extend(flight.ended.map(|(at, _)| (at, Step::Ended(i))));
        if let Some(at) = arrival(flight) {
            steps.push((at, Step::Arrived(i)));
            steps.extend(late_answer(flight).map(|at| (at, Step::Answered(i))));
        }
    }
    steps.retain(|(at, _)| *at <= end);
    steps.sort_by_key(|(at, _)| *at);
    steps
}

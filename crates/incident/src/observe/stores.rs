//! Finds faults of log stores and state machines: errors, slow calls, and entries that are not flushed or not applied.
//!
//! A call is reported if it takes more than 250 ms. So are calls of more than 50 ms that follow each other for a
//! second.

use openraft_recorder::{Call, Content, QuorumAck, RaftState, State};
use shardscope_runtime::id::NodeId;
use shardscope_runtime::runtime::nanos;

use super::{Hindrances, Observation, Presence, Seen, any_meets, overlap};
use crate::sources::printable;
use crate::timeline::{Fact, Flight, MS, NOTABLE_NS, Period, Timeline};

/// A store that stalls for this long may make its node miss the timeouts of its peers.
const STALL_NS: u64 = 50 * MS;
/// Slow calls with less time between them are reported together.
const TOGETHER_NS: u64 = 200 * MS;
/// Calls shorter than [`NOTABLE_NS`] are reported if they follow each other for this long.
const SLOW_FOR_NS: u64 = 1_000 * MS;

/// A slow call, or a slow disk flush if the call is `None`.
type SlowCall = (Option<Call>, Period);

pub(super) fn observe(
    timeline: &Timeline<'_>,
    presence: &Presence,
    all: &mut Vec<Observation>,
    hindrances: &mut Hindrances,
) {
    for node in timeline.nodes() {
        let is_pause =
            |one: &&Observation| one.node == node && matches!(one.seen, Seen::Paused { .. });
        let pauses: Vec<Period> = all.iter().filter(is_pause).map(|one| one.period).collect();
        let calls = slow_calls(timeline, presence, node, &pauses);
        let of_log = calls.iter().filter(|(call, _)| call.is_none_or(Call::is_of_log));
        hindrances.0.extend(of_log.map(|(_, period)| (node, *period)));
        let mut found = chains(node, &calls, presence.end);
        let is_hindered = hindrances.of(node);
        let unflushed =
            stalls(timeline, presence, node, |before, now| is_unflushed(timeline, before, now));
        hindrances.0.extend(unflushed.iter().map(|period| (node, *period)));
        // While raft is blocked, its last state is repeated, and may have entries that are applied by now.
        let unapplied = stalls(timeline, presence, node, |before, (fact, now)| {
            let is_waiting = before.1.applied == now.applied
                && now.applied < before.1.committed.min(before.1.on_disk);
            is_waiting && !any_meets(&is_hindered, before.0.at, fact.at)
        });
        let unapplied = unapplied
            .into_iter()
            .filter(|period| did_raft_run(timeline, node, *period, presence.end));
        let stalled =
            [(unflushed, Seen::NotFlushed, true), (unapplied.collect(), Seen::NotApplied, false)];
        for (periods, seen, is_of_log) in stalled {
            for period in
                periods.into_iter().filter(|period| period.length(presence.end) > NOTABLE_NS)
            {
                let is_same_store = |one: &&Observation| matches!(one.seen, Seen::SlowCalls { call, .. } if call.is_none_or(Call::is_of_log) == is_of_log && call != Some(Call::BuildSnapshot));
                let covered = found
                    .iter()
                    .filter(is_same_store)
                    .map(|one| overlap(one.period, period, presence.end));
                if covered.sum::<u64>() + NOTABLE_NS < period.length(presence.end) {
                    found.push(Observation { node, period, seen: seen.clone() });
                }
            }
        }
        found.extend(errors(timeline, node));
        all.append(&mut found);
    }
}

/// A node's errors. Raft's own report of a store's error is a duplicate, and is dropped.
fn errors(timeline: &Timeline<'_>, node: NodeId) -> Vec<Observation> {
    let failed = timeline.of(node).filter_map(|fact| match fact.content {
        Content::Failed { reason } => Some((fact, reason)),
        _ => None,
    });
    let mut failed: Vec<_> = failed.collect();
    failed.dedup_by(|next, first| {
        next.0.start == first.0.start && next.0.at < first.0.at + NOTABLE_NS
    });
    let error = |(fact, reason): (&Fact<'_>, &str)| {
        Observation::event(node, fact.at, Seen::Error { text: printable(reason) })
    };
    failed.into_iter().map(error).collect()
}

/// The calls that were slow while the process was running, sorted by start time.
fn slow_calls(
    timeline: &Timeline<'_>,
    presence: &Presence,
    node: NodeId,
    pauses: &[Period],
) -> Vec<SlowCall> {
    let mut calls: Vec<SlowCall> = Vec::new();
    // The process of the next write to the log that has ended. The writes before it have ended too, even if that is not
    // recorded.
    let mut finished = None;
    for fact in timeline.of(node).rev() {
        let (call, is_write) = match fact.content {
            Content::Append { continues: false, .. } => (Some(Call::Append), true),
            Content::Vote { .. } => (Some(Call::SaveVote), true),
            Content::Applied { .. } => (Some(Call::Apply), false),
            Content::SnapshotInstalled { .. } => (Some(Call::InstallSnapshot), false),
            Content::SlowCall(call) => (Some(call), false),
            Content::SlowFlush => (None, false),
            _ => continue,
        };
        let to = match fact.ended {
            Some((at, _)) => Some(at),
            None if is_write && finished == Some(fact.start) => continue,
            None => presence.end_of(node, fact.start),
        };
        if is_write && fact.ended.is_some() {
            finished = Some(fact.start);
        }
        // A pause of the process divides the call.
        let mut rest = Period { from: fact.at, to };
        for pause in pauses.iter().filter(|pause| pause.meets(fact.at, to.unwrap_or(u64::MAX))) {
            calls.push((call, Period::new(rest.from, pause.from)));
            rest.from = pause.to.unwrap_or(presence.end);
        }
        calls.push((call, rest));
    }
    calls.retain(|(_, period)| period.length(presence.end) > STALL_NS);
    calls.sort_by_key(|(_, period)| period.from);
    // Some calls have two records.
    calls.dedup_by(|next, first| next.0 == first.0 && next.1.from < first.1.from + MS);
    calls
}

/// Groups the consecutive slow calls of each store. Calls that are notable on their own are grouped separately.
fn chains(node: NodeId, calls: &[SlowCall], end: u64) -> Vec<Observation> {
    let class = |call: Option<Call>, length_ns| {
        (
            call.is_none_or(Call::is_of_log),
            call == Some(Call::BuildSnapshot),
            length_ns > NOTABLE_NS,
        )
    };
    let mut all: Vec<Observation> = Vec::new();
    for &(new, period) in calls {
        let length_ns = period.length(end);
        let continues = |one: &&mut Observation| matches!(one.seen, Seen::SlowCalls { call, longest_ns, .. } if class(call, longest_ns) == class(new, length_ns));
        let last = all.iter_mut().rev().find(continues);
        match last.filter(|last| last.period.to.is_none_or(|to| period.from <= to + TOGETHER_NS)) {
            Some(Observation {
                period: whole,
                seen: Seen::SlowCalls { call, count, longest_ns },
                ..
            }) => {
                // Calls at the same time wait for the same thing.
                *count += u32::from(!whole.has(period.from + STALL_NS));
                whole.extend(period);
                if length_ns > *longest_ns {
                    (*call, *longest_ns) = (new, length_ns);
                }
            }
            _ => all.push(Observation {
                node,
                period,
                seen: Seen::SlowCalls { call: new, count: 1, longest_ns: length_ns },
            }),
        }
    }
    all.retain(|one| {
        one.period.length(end) > SLOW_FOR_NS
            || matches!(one.seen, Seen::SlowCalls { longest_ns, .. } if longest_ns > NOTABLE_NS)
    });
    all
}

/// A state, and its record.
type Sample<'a> = (&'a Fact<'a>, RaftState);

/// The periods in which `is_stalled` holds for each state and the one before it.
fn stalls<'a>(
    timeline: &'a Timeline<'a>,
    presence: &Presence,
    node: NodeId,
    mut is_stalled: impl FnMut(Sample<'a>, Sample<'a>) -> bool,
) -> Vec<Period> {
    let states: Vec<Sample<'a>> = timeline.states(node).collect();
    let mut periods: Vec<Period> = Vec::new();
    for pair in states.windows(2) {
        let [before, now] = [pair[0], pair[1]];
        let runs = before.0.start == now.0.start && now.0.at - before.0.at < NOTABLE_NS;
        if !runs || now.1.state == State::Stopped || !is_stalled(before, now) {
            continue;
        }
        let is_last = states.last().is_some_and(|last| std::ptr::eq(last.0, now.0));
        let is_open = is_last && presence.end_of(node, now.0.start).is_none();
        let period = Period { from: before.0.at, to: (!is_open).then_some(now.0.at) };
        match periods.last_mut().filter(|last| last.to == Some(period.from)) {
            Some(last) => last.to = period.to,
            None => periods.push(period),
        }
    }
    periods.retain(|period| period.length(presence.end) > STALL_NS);
    periods
}

/// Whether entries stayed unflushed from one state to the next. OpenRaft does not report when entries of older terms
/// are flushed.
fn is_unflushed(timeline: &Timeline<'_>, before: Sample<'_>, (fact, now): Sample<'_>) -> bool {
    let is_same =
        (before.1.on_disk, before.1.term, before.0.peer) == (now.on_disk, now.term, fact.peer);
    let is_appended = || {
        let earlier =
            timeline.between(fact.node, 0, fact.at).rev().take_while(|one| one.start == fact.start);
        let last = { earlier }.find_map(|one| match one.content {
            Content::Append { term, last, .. } => Some((term, last)),
            _ => None,
        });
        last.is_some_and(|(term, last)| term == now.term && last > now.on_disk)
    };
    is_same
        && fact.peer.is_some()
        && before.1.on_disk < before.1.last
        && now.on_disk < now.last
        && is_appended()
}

/// Whether raft itself was seen to run in the second half of a period: it answered, or its state changed.
fn did_raft_run(timeline: &Timeline<'_>, node: NodeId, period: Period, end: u64) -> bool {
    let (from, to) = (period.from + period.length(end) / 2, period.to.unwrap_or(end));
    let states =
        timeline.between(node, from, to).filter_map(|fact| Some((fact.at, fact.raft_state()?)));
    let first = states.clone().next().map(|(_, raft)| (raft.term, raft.last, raft.committed));
    let has_changed = |(at, raft): (u64, RaftState)| {
        Some((raft.term, raft.last, raft.committed)) != first
            || matches!(raft.quorum_ack, QuorumAck::Ago(ago) if at.saturating_sub(nanos(ago)) > from)
    };
    let is_active = |one: &Flight| {
        one.from == node && !one.is_append()
            || one.to == node && one.answered().is_some_and(|at| at < to)
    };
    { states }.any(has_changed) || timeline.sent(from, to).iter().any(is_active)
}

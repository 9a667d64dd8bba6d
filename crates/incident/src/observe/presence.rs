//! Finds when Raft was running on each node, when it was not, and when that is unknown.
//!
//! A process that records nothing for 350 ms was paused or blocked, or has ended. If its file just ends, it counts as
//! ended only if a node that could reach it until then fails to reach it soon after. Otherwise the file may have been
//! copied early, and a note says so. A process that froze and was killed later counts as down for the whole time. A
//! node whose recording disk hangs together with Raft looks the same.
//!
//! Nothing is known of a node before its file begins, or between two processes while other nodes show that it ran.
//! Folders are often restored together, and then the witnesses lose their records too. So once one file is known to
//! lack a time, a gap at that time counts as downtime only as far as unanswered requests confirm it.

use std::collections::BTreeMap;
use std::ops::Range;

use openraft_recorder::{Content, QuorumAck, State, TICK};
use shardscope_runtime::id::NodeId;
use shardscope_runtime::majority::is_majority;
use shardscope_runtime::traffic::MessageKind;

use super::{Hindrances, Observation, Seen, witnesses};
use crate::timeline::{Fact, Flight, MS, NOTABLE_NS, Period, SILENCE_NS, Timeline};

const TICK_NS: u64 = TICK.as_nanos() as u64;
/// A process that records nothing for this long may miss requests.
const HICCUP_NS: u64 = 3 * TICK_NS / 2;
/// Files that end within this time were copied together.
const COPYING_NS: u64 = 5 * TICK_NS;
/// A process that has just started may not listen yet, and others may wait before they try it again.
const STARTING_NS: u64 = 1_000 * MS;
/// A node counts as unreachable if a request within this time gets no response, although earlier ones did.
const MISSED_WITHIN_NS: u64 = 2_500 * MS;

/// What is known about the processes.
pub(crate) struct Presence {
    /// The end of the interval that can be analysed.
    pub(crate) end: u64,
    /// When a recorded node may have run without records.
    unknown: Vec<(NodeId, Period)>,
    /// The unknown periods in which other nodes show that the node ran.
    pub(crate) lost_records: Vec<(NodeId, Range<u64>)>,
    /// The unknown periods in which the node was either down, or ran and lost its records together with another node.
    pub(crate) doubtful_gaps: Vec<(NodeId, Range<u64>)>,
    /// The nodes whose files end early without a sign that they failed, and when.
    pub(crate) early_ends: Vec<(NodeId, u64)>,
    /// When the recorded nodes dropped their replicas of the group, while their processes kept running.
    pub(crate) group_end: Option<u64>,
    /// The last sign of life of each process.
    lives: BTreeMap<(NodeId, u16), u64>,
}

impl Presence {
    pub(super) fn new(
        timeline: &Timeline<'_>,
        all: &mut Vec<Observation>,
        hindrances: &mut Hindrances,
    ) -> Self {
        let (unknown, lost_records, doubtful_gaps, early_ends, lives) = Default::default();
        let group_end = group_end(timeline);
        let end = group_end.unwrap_or(timeline.last);
        let mut presence =
            Self { end, unknown, lost_records, doubtful_gaps, early_ends, group_end, lives };
        let lost_times = &lost_times(timeline);
        for node in timeline.nodes() {
            let mut scan = Scan {
                timeline,
                node,
                lost_times,
                presence: &mut presence,
                found: Vec::new(),
                hindrances,
            };
            scan.run();
            all.append(&mut scan.found);
        }
        presence.early_ends.sort_by_key(|(_, at)| *at);
        // Without a majority of the voters, the others could write unseen.
        let known = |at: u64| {
            timeline
                .voters(at)
                .iter()
                .filter(|node| presence.is_known(timeline, **node, at))
                .count()
        };
        let has_majority = |at: u64| is_majority(known(at), timeline.voters(at).len());
        let is_blinding = |at: &u64| {
            has_majority(*at) && !has_majority(at + 1) || known(*at) > 0 && known(at + 1) == 0
        };
        let blind = presence.early_ends.iter().map(|(_, at)| *at).find(is_blinding);
        presence.end = presence.end.min(blind.unwrap_or(u64::MAX));
        hindrances.0.extend(all.iter().map(|one| (one.node, one.period)));
        presence
    }

    /// Whether the records show what a node did at a given time.
    pub(crate) fn is_known(&self, timeline: &Timeline<'_>, node: NodeId, at: u64) -> bool {
        timeline.of(node).next().is_some()
            && !self.unknown.iter().any(|(of, period)| *of == node && period.has(at))
    }

    /// The last sign of life of a process, which also ends its unfinished calls; `None` if it lived until the
    /// recordings end.
    pub(crate) fn end_of(&self, node: NodeId, start: u16) -> Option<u64> {
        self.lives.get(&(node, start)).copied().filter(|last| *last < self.end)
    }
}

/// When a majority of the voters had given up their replicas for good, as after a merge. At least one process must have
/// done so while it ran: a replica that is missing after a restart may have been lost. A replica that had failed
/// was not given up.
fn group_end(timeline: &Timeline<'_>) -> Option<u64> {
    let departure = |node| {
        let mut states = timeline.states(node).rev();
        let (mut absent, _) = states.next().filter(|(_, raft)| raft.state == State::Absent)?;
        for (fact, raft) in states {
            if raft.state != State::Absent {
                let departure = (node, absent.at, fact.start == absent.start);
                return (raft.state != State::Stopped).then_some(departure);
            }
            absent = fact;
        }
        None
    };
    let departures: Vec<(NodeId, u64, bool)> = timeline.nodes().filter_map(departure).collect();
    let is_end = |end: &u64| {
        let so_far = || departures.iter().filter(|(_, at, _)| at <= end);
        timeline.is_majority(*end, |voter| so_far().any(|(node, ..)| *node == voter))
            && so_far().any(|(node, _, has_run)| *has_run && timeline.voters(*end).contains(node))
    };
    departures.iter().map(|(_, at, _)| *at).filter(is_end).min()
}

/// The times of a node's own records, sorted, each with the number of its process.
fn signs_of_life(timeline: &Timeline<'_>, node: NodeId) -> Vec<(u64, u16)> {
    let mut signs = Vec::new();
    for fact in timeline.of(node) {
        signs.push((fact.at, fact.start));
        signs.extend(fact.ended.map(|(at, _)| (at, fact.start)));
    }
    signs.sort_unstable();
    signs
}

/// How long a node kept running after its record at `from`, judging by its responses and its election before
/// `limit`. A killed process loses its last records.
fn ran_until(timeline: &Timeline<'_>, node: NodeId, from: u64, limit: u64) -> u64 {
    let requests = timeline.sent(from, limit).iter().rev().filter(|one| one.to == node);
    let is_answered = |at: u64| at.saturating_add(TICK_NS) < limit;
    let answered = { requests }.find(|one| one.answered().is_some_and(is_answered));
    let until = limit.saturating_sub(1).min(from + HICCUP_NS);
    let election = |other| {
        timeline.between(other, from, until).find(|fact| {
            matches!(fact.content, Content::Vote { is_elected: true, .. })
                && fact.peer == Some(node)
        })
    };
    let elected = timeline.nodes().filter_map(election).map(|fact| fact.at).min();
    answered.map(|one| one.sent).max(elected).unwrap_or(from)
}

/// The last time that other nodes show a node running, between its record at `last` and the start of its next process.
fn last_seen(timeline: &Timeline<'_>, node: NodeId, last: u64, started: u64) -> u64 {
    let led = witnesses::led_until(timeline, node, last, started);
    ran_until(timeline, node, last, started).max(led.unwrap_or(0))
}

/// For each restart with an old copy of a file, a time at which the node ran and which the copy lacks.
fn lost_times(timeline: &Timeline<'_>) -> Vec<u64> {
    let mut times = Vec::new();
    for node in timeline.nodes() {
        for pair in signs_of_life(timeline, node).windows(2).filter(|pair| pair[0].1 != pair[1].1) {
            let (last, started) = (pair[0].0, pair[1].0);
            let seen = last_seen(timeline, node, last, started);
            times.extend((seen > last + COPYING_NS).then_some(seen));
        }
    }
    times
}

/// Scans the records of one node.
struct Scan<'a> {
    timeline: &'a Timeline<'a>,
    node: NodeId,
    lost_times: &'a [u64],
    presence: &'a mut Presence,
    found: Vec<Observation>,
    hindrances: &'a mut Hindrances,
}

impl Scan<'_> {
    fn run(&mut self) {
        let Self { timeline, node, .. } = *self;
        let signs = signs_of_life(timeline, node);
        self.presence.lives.extend(signs.iter().map(|(at, start)| ((node, *start), *at)));
        // Without its states, a gap in a recording proves nothing.
        let Some((first, _)) = timeline.states(node).next() else {
            return self.presence.unknown.push((node, Period { from: 0, to: None }));
        };
        self.note_first(signs[0].0, first.at);
        self.note_start(first.at);
        self.find_stops();
        for pair in signs.windows(2).filter(|pair| pair[0].0 >= first.at) {
            let [(from, start), (to, next)] = [pair[0], pair[1]];
            if start != next {
                self.note_restart(from, to);
            } else if to - from > HICCUP_NS {
                self.note_gap(from, to, start);
            }
        }
        self.find_blocks();
        self.note_last(signs.last().map_or(0, |(at, _)| *at));
    }

    fn add(&mut self, period: Period, seen: Seen) {
        self.found.push(Observation { node: self.node, period, seen });
    }

    fn is_explained(&self, at: u64) -> bool {
        self.found.iter().any(|one| one.period.has(at))
    }

    /// A file can begin late because its process did, or because the earlier records were on another disk.
    fn note_first(&mut self, begins: u64, first_state: u64) {
        let (node, sign) = (self.node, witnesses::first_sign(self.timeline, self.node, begins));
        self.presence.unknown.push((node, Period::new(0, begins)));
        self.presence.lost_records.extend(sign.map(|at| (node, at..begins)));
        self.hindrances.0.push((node, Period::new(0, sign.unwrap_or(first_state))));
        let mut ready = first_state;
        // In an idle group, only the request that filled the new disk shows when its process ran.
        if sign.is_some() && self.timeline.unaligned.contains(&node) {
            let fills = |one: &&Flight| {
                (one.to, one.kind) == (node, MessageKind::Append) && one.is_granted()
            };
            ready = self
                .timeline
                .sent(ready, u64::MAX)
                .iter()
                .rfind(fills)
                .map_or(ready, |one| one.sent);
        }
        self.hindrances.0.push((node, Period::new(begins, ready)));
    }

    /// Notes that Raft has started. Until the node first answers, it may not be listening yet.
    fn note_start(&mut self, at: u64) {
        let (timeline, node, limit) = (self.timeline, self.node, at + STARTING_NS);
        let mut requests = timeline.sent(at, limit).iter().filter(|one| one.to == node).peekable();
        let reached = if requests.peek().is_some() {
            requests.find(|one| one.answered().is_some()).map(|one| one.sent)
        } else {
            // The sender's records may be lost.
            let is_vote = |fact: &&Fact<'_>| {
                matches!(fact.content, Content::Vote { .. }) && fact.peer != Some(node)
            };
            timeline.between(node, at, limit).find(is_vote).map(|fact| fact.at)
        };
        self.hindrances.0.push((node, Period::new(at, reached.unwrap_or(limit))));
    }

    /// When raft next reports a state other than that it has stopped.
    fn next_run(&self, after: u64) -> Option<u64> {
        let mut facts = self.timeline.between(self.node, after, u64::MAX);
        facts
            .find(|fact| fact.raft_state().is_some_and(|raft| raft.state != State::Stopped))
            .map(|fact| fact.at)
    }

    fn find_stops(&mut self) {
        let Self { timeline, node, .. } = *self;
        for (stop, _) in timeline.states(node).filter(|(_, raft)| raft.state == State::Stopped) {
            if self.is_explained(stop.at) {
                continue;
            }
            let to = self.next_run(stop.at + 1);
            let until = to.unwrap_or(timeline.last);
            let mut signs =
                timeline.between(node, until.saturating_sub(COPYING_NS).max(stop.at), until);
            let did_process_run =
                signs.any(|fact| fact.content == Content::Alive && fact.start == stop.start);
            self.add(Period { from: stop.at, to }, Seen::RaftStopped { did_process_run });
            to.into_iter().for_each(|to| self.note_start(to));
        }
    }

    fn note_restart(&mut self, last: u64, started: u64) {
        let Self { timeline, node, .. } = *self;
        let seen = last_seen(timeline, node, last, started);
        let missed = witnesses::unanswered_since(timeline, node, seen, started);
        let unconfirmed = last..missed.unwrap_or(started);
        let has_run = seen > last + COPYING_NS;
        let may_be_lost = has_run
            || self.lost_times.iter().any(|at| (last + COPYING_NS..unconfirmed.end).contains(at));
        if may_be_lost {
            for stop in self.found.iter_mut().filter(|one| one.period.has(last + COPYING_NS)) {
                stop.period.to = Some(last);
            }
            let Presence { unknown, lost_records, doubtful_gaps, .. } = self.presence;
            unknown.push((node, Period::new(last, unconfirmed.end)));
            let gaps = if has_run { lost_records } else { doubtful_gaps };
            gaps.push((node, unconfirmed));
        }
        if self.is_explained(started.saturating_sub(1)) {
            return;
        }
        let mut later = timeline.between(node, started, u64::MAX);
        let to = later.find(|fact| fact.raft_state().is_some()).map(|fact| fact.at);
        let was_slow = to.unwrap_or(timeline.last).saturating_sub(started) > 2 * STARTING_NS;
        let down_since =
            if may_be_lost { missed.or(was_slow.then_some(started)) } else { Some(seen + 1) };
        match down_since {
            Some(from) => self.add(Period { from, to }, Seen::Restarted { was_slow }),
            None => self.hindrances.0.push((node, Period { from: started, to })),
        }
        to.into_iter().for_each(|to| self.note_start(to));
    }

    fn note_gap(&mut self, last: u64, to: u64, start: u16) {
        let from = ran_until(self.timeline, self.node, last, to);
        if from > last + COPYING_NS {
            return self.presence.unknown.push((self.node, Period::new(last, to)));
        }
        self.hindrances.0.push((self.node, Period::new(from, to)));
        if to - from > SILENCE_NS && !self.is_explained(from + 1) {
            let before = self.timeline.between(self.node, last.saturating_sub(SILENCE_NS), last);
            let during = before.rev().find_map(|fact| match fact.content {
                Content::SlowCall(call) if fact.start == start => {
                    fact.ended.is_none_or(|(at, _)| at >= to).then_some(call)
                }
                _ => None,
            });
            self.add(Period::new(from + 1, to), Seen::Paused { during });
        }
    }

    /// Finds the times in which only the recorder's own thread wrote states.
    fn find_blocks(&mut self) {
        let Self { timeline, node, .. } = *self;
        let beats = timeline
            .of(node)
            .filter(|fact| matches!(fact.content, Content::Alive | Content::State(_)));
        let beats: Vec<_> = beats.collect();
        for (i, alive) in
            beats.iter().enumerate().filter(|(_, fact)| fact.content == Content::Alive)
        {
            if self.is_explained(alive.at) {
                continue;
            }
            let before = beats[..i].last().map_or(0, |fact| fact.at);
            let from = before.max(alive.at.saturating_sub(SILENCE_NS - TICK_NS));
            let continues = |pair: &&[&Fact<'_>]| {
                pair[0].content == Content::Alive
                    && pair[0].start == pair[1].start
                    && pair[1].at - pair[0].at <= SILENCE_NS
            };
            let last =
                beats[i..].windows(2).take_while(continues).last().map_or(*alive, |pair| pair[1]);
            let is_open = last.content == Content::Alive && last.at + COPYING_NS >= timeline.last;
            let period = Period { from, to: (!is_open).then_some(last.at + 1) };
            self.hindrances.0.push((node, period));
            if period.length(timeline.last) > SILENCE_NS {
                self.add(period, Seen::Blocked);
            }
        }
    }

    /// A file can end because its process did, or because it was copied before the others.
    fn note_last(&mut self, last: u64) {
        if last + COPYING_NS >= self.timeline.last {
            self.presence.end = self.presence.end.min(last);
            return;
        }
        let from = ran_until(self.timeline, self.node, last, u64::MAX);
        let is_down =
            self.found.iter().any(|one| one.period.to.is_none() && one.seen != Seen::Blocked);
        if is_down && from <= last + COPYING_NS {
            return;
        }
        if from <= last + HICCUP_NS && self.is_missed(from) {
            return self.add(Period { from: from + 1, to: None }, Seen::Ended);
        }
        // If it answers, it runs again.
        let mut later = self.timeline.sent(last + COPYING_NS, u64::MAX).iter();
        let answer = later.find(|one| one.to == self.node && one.answered().is_some());
        for open in self.found.iter_mut().filter(|one| one.period.to.is_none()) {
            open.period.to = Some(answer.filter(|_| is_down).map_or(last, |one| one.sent));
        }
        self.presence.unknown.push((self.node, Period { from: last + 1, to: None }));
        self.presence.early_ends.push((self.node, last));
    }

    /// Whether the others lost contact with the node just when its recording ends.
    fn is_missed(&self, at: u64) -> bool {
        let Self { timeline, node, .. } = *self;
        let Some((_, last)) = timeline.states(node).next_back() else { return false };
        let leads = last.state == State::Leader;
        let wait_ns = timeline.longest_wait();
        let until = match last.quorum_ack {
            QuorumAck::Asleep => timeline.last,
            _ => at + wait_ns.max(MISSED_WITHIN_NS) + MISSED_WITHIN_NS,
        };
        // Once a majority has given up on a leader, its answer is overdue.
        let is_replaced = leads
            && timeline
                .nodes()
                .flat_map(|other| timeline.between(other, at + NOTABLE_NS, until))
                .any(|fact| {
                    fact.leader().is_some_and(|(other, term)| other != node && term > last.term)
                });
        let has_failed = |one: &Flight| {
            is_replaced
                || one.ended.is_some()
                || timeline.between(one.from, one.sent + COPYING_NS, u64::MAX).next().is_some()
        };
        // The last requests between the two nodes were answered, so their link worked until then.
        let was_connected = |other: NodeId| {
            let mut between = timeline.sent(0, at).iter().rev().filter(|one| {
                // The very last ones may have failed because the node had ended.
                let has_ended = one.answered().is_some()
                    || one.ended.is_some_and(|(ended, _)| ended + TICK_NS / 4 < at);
                has_ended && [(one.from, one.to), (one.to, one.from)].contains(&(other, node))
            });
            let is_recent = |one: &&Flight| one.sent + MISSED_WITHIN_NS >= at;
            let latest = between.next();
            let earlier = between.take(2).take_while(is_recent);
            (!leads || last.quorum_ack == QuorumAck::Asleep || latest.iter().any(is_recent))
                && latest.into_iter().chain(earlier).all(|one| one.answered().is_some())
        };
        // A leader is still running if others receive more entries, or follow it beyond their election timeout.
        let is_followed = |other: NodeId| {
            let states = timeline
                .between(other, at + COPYING_NS, until)
                .filter(|fact| fact.peer == Some(node));
            let mut states = states.filter_map(|fact| Some((fact.at, fact.raft_state()?.last)));
            let is_awake = last.quorum_ack != QuorumAck::Asleep
                && !self.has_voted(other, at)
                && !timeline.is_stuck(other, at + wait_ns);
            states.next().is_some_and(|(_, first)| {
                states.any(|(then, last)| last > first || is_awake && then > at + wait_ns)
            })
        };
        let mut requests = timeline.sent(at + 1, until).iter().filter(|one| one.to == node);
        requests.any(|one| has_failed(one) && was_connected(one.from))
            && !(leads && timeline.nodes().any(is_followed))
            && !(leads && last.quorum_ack != QuorumAck::Asleep && self.is_election_overdue(at))
    }

    /// Whether no node campaigned in the usual time after the file of an idle leader ended, although a follower could
    /// have. Then the leader probably failed later. Under load, the last write shows when it failed.
    fn is_election_overdue(&self, at: u64) -> bool {
        let Self { timeline, node, .. } = *self;
        let Some(election_ns) = timeline.election_ns.filter(|ns| *ns > 0) else { return false };
        let due = at + election_ns + NOTABLE_NS;
        let has_waited = |other: NodeId| {
            let states = timeline.between(other, at, due).filter(|fact| {
                fact.peer == Some(node) && matches!(fact.content, Content::State(_))
            });
            let times: Vec<u64> =
                [at].into_iter().chain(states.map(|fact| fact.at)).chain([due]).collect();
            times.windows(2).all(|two| two[1] - two[0] <= HICCUP_NS)
                && !timeline.is_stuck(other, due)
        };
        !timeline.has_load(node, at)
            && !timeline.sent(at, due).iter().any(Flight::is_campaign)
            && timeline.nodes().any(has_waited)
    }

    /// Whether a node took part in an election. It may still report its old leader, because its pre-votes failed or its
    /// store hangs.
    fn has_voted(&self, node: NodeId, after: u64) -> bool {
        self.timeline
            .between(node, after, u64::MAX)
            .any(|fact| matches!(fact.content, Content::Vote { .. }))
            || self
                .timeline
                .sent(after, u64::MAX)
                .iter()
                .any(|one| one.from == node && one.kind == MessageKind::PreVote)
    }
}

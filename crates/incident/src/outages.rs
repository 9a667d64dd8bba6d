//! Finds the intervals in which no write completed. This module reads only the progress of leaders, and never looks for
//! causes.
//!
//! A write completes when its leader applies it. An idle leader shows that a write could complete whenever a majority
//! answers it. An outage is an interval of more than 250 ms without either. While no entries are waiting, it must also
//! last three heartbeat intervals.
//!
//! The start and the end of an outage are accurate to about 100 ms. Without load, the start can be off by another three
//! heartbeat intervals. Without the new leader's file, the end can be 250 ms late. Clients can wait longer than the
//! outage lasts, because of their own timeouts.
//!
//! If a replaced leader applies its old writes, that does not end an outage, and the report says "no new write".

use std::collections::{BTreeMap, BTreeSet};

use openraft_recorder::{Content, QuorumAck, RaftState, State};
use shardscope_runtime::id::NodeId;
use shardscope_runtime::runtime::nanos;

use crate::cause::Explanation;
use crate::observe::{Observation, Observed, Presence, Seen, any_meets, overlap};
use crate::stint::Stint;
use crate::timeline::{Fact, MS, NOTABLE_NS, Period, Timeline};

/// Outages closer together than this are merged, unless a write completed between them: a leader that is deposed at
/// once has served no client.
const RESPITE_NS: u64 = 100 * MS;
/// A healthy leader is assumed to stay healthy for this long after its last state.
const AFTER_STATE_NS: u64 = 150 * MS;

/// An interval in which no write completed, and no leader showed that one could.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct WriteOutage {
    /// The start and the end of the outage.
    pub period: Period,
    /// The leader before the outage; `None` if the recordings begin with the outage.
    pub leader_before: Option<NodeId>,
    /// The leader after the outage; `None` if the outage has not ended.
    pub leader_after: Option<NodeId>,
    /// The former leaders that applied old writes of their own during it. That does not end it.
    pub former_leaders: Vec<NodeId>,
    /// Whether the records would show every write during the outage. They may not if most files are missing, if a
    /// current or former leader has no file, if a leader failed right after its election, or if the leader's Raft was
    /// blocked and its state machine is not recorded. The report then says "no write was seen to complete".
    pub is_certain: bool,
    /// Why it happened, as far as that is known.
    pub explanation: Explanation,
    /// Whether writes completed until it began. Otherwise, it may have begun up to a few heartbeats later.
    pub(crate) was_busy: bool,
}

/// A moment at which a write could complete.
#[derive(Clone, Copy)]
struct Proof {
    at: u64,
    /// The leader at that time.
    leader: NodeId,
    term: u64,
    /// Whether a write actually completed around that time.
    has_written: bool,
}

/// What the states of leaders show.
#[derive(Default)]
struct Progress {
    proofs: Vec<Proof>,
    /// Since when a leader had entries and applied none, or did not run.
    waits: Vec<(NodeId, u64)>,
}

/// The outages, without explanations. The first one is the time until a write first could complete, however short it
/// is.
pub(crate) fn find(timeline: &Timeline<'_>, observed: &Observed) -> Vec<WriteOutage> {
    let Observed { presence, hindrances, .. } = observed;
    let (mut progress, acks) = (Progress::default(), majority_acks(timeline));
    for node in timeline.nodes() {
        progress.add_leader(timeline, node, acks.get(&node).map(Vec::as_slice).unwrap_or_default());
        progress.add_writes(timeline, node);
        progress.add_follower(timeline, presence, node, &hindrances.of(node));
    }
    let Progress { mut proofs, waits } = progress;
    proofs.retain(|proof| proof.at <= presence.end);
    proofs.sort_by_key(|proof| proof.at);
    let late = take_late_proofs(timeline, observed, &mut proofs);
    let outage = |period, before: Option<&Proof>, after: Option<&Proof>| WriteOutage {
        period,
        leader_before: before.map(|proof| proof.leader),
        leader_after: after.map(|proof| proof.leader),
        former_leaders: Vec::new(),
        is_certain: true,
        explanation: Explanation::default(),
        was_busy: before.is_some_and(|proof| proof.has_written),
    };
    let mut all = vec![outage(
        Period { from: 0, to: proofs.first().map(|first| first.at) },
        None,
        proofs.first(),
    )];
    let mut written = 0;
    for (i, before) in proofs.iter().enumerate() {
        written = if before.has_written { before.at } else { written };
        let after = proofs.get(i + 1);
        let mut period = Period { from: before.at + 1, to: after.map(|proof| proof.at) };
        let length = period.length(presence.end);
        if length <= timeline.patience() {
            // With rare heartbeats, a short time without an answer is usual.
            let mut appends = timeline.between(
                before.leader,
                period.from,
                period.from + length.saturating_sub(NOTABLE_NS),
            );
            let appended = appends
                .find(|fact| matches!(fact.content, Content::Append { .. }))
                .map(|fact| fact.at);
            let is_within = |since: &u64| {
                let notable = since + NOTABLE_NS;
                length > NOTABLE_NS && period.has(notable) && notable <= presence.end
            };
            let leads =
                |node| node == before.leader || after.is_some_and(|next| next.leader == node);
            let waits = waits.iter().filter(|(node, _)| leads(*node)).map(|(_, since)| *since);
            let Some(since) = waits.chain(appended).filter(is_within).min() else {
                continue;
            };
            period.from = period.from.max(since);
        }
        let is_near = |last: &&mut WriteOutage| {
            last.leader_before.is_some()
                && last.period.to.is_some_and(|to| to + RESPITE_NS >= period.from && written < to)
        };
        match all.last_mut().filter(is_near) {
            Some(last) => {
                (last.period.to, last.leader_after) = (period.to, after.map(|proof| proof.leader));
            }
            None => all.push(outage(period, Some(before), after)),
        }
    }
    all.retain(|outage| !is_unwitnessed(timeline, observed, outage));
    for outage in &mut all {
        outage.is_certain = is_certain(timeline, observed, outage);
        let during = late.iter().filter(|write| write.has_written && outage.period.has(write.at));
        outage.former_leaders =
            Vec::from_iter(BTreeSet::from_iter(during.map(|write| write.leader)));
    }
    all
}

/// Removes the progress that a leader made after it was replaced, because that does not show that the group accepts
/// writes.
fn take_late_proofs(
    timeline: &Timeline<'_>,
    observed: &Observed,
    proofs: &mut Vec<Proof>,
) -> Vec<Proof> {
    let (mut newest, mut led) = (0, BTreeMap::new());
    let is_late = |proof: &mut Proof| {
        // If stores are lost, terms are used again, by new processes.
        let is_same_process = |since: &u64| {
            timeline
                .between(proof.leader, *since, proof.at)
                .all(|fact| fact.content != Content::Started)
        };
        // Its successor may have left no proof.
        let was_replaced = |since: &u64| {
            let silence = since + NOTABLE_NS..proof.at;
            !silence.is_empty()
                && observed.all.iter().any(|one| {
                    matches!(one.seen, Seen::Leads { term } if term > proof.term)
                        && silence.contains(&one.period.from)
                })
        };
        let is_late = led.get(&(proof.leader, proof.term)).is_some_and(|since| {
            (proof.has_written && proof.term < newest || was_replaced(since))
                && is_same_process(since)
        });
        led.extend((!is_late).then_some(((proof.leader, proof.term), proof.at)));
        newest = if is_late { newest } else { proof.term };
        is_late
    };
    proofs.extract_if(.., is_late).collect()
}

/// Whether the leader and a majority have no records, and all other voters were hindered. Then no write could show.
fn is_unwitnessed(timeline: &Timeline<'_>, observed: &Observed, outage: &WriteOutage) -> bool {
    let (Observed { presence, hindrances, .. }, period) = (observed, outage.period);
    let length = period.length(presence.end);
    let middle = period.from + length / 2;
    let is_unknown = |node| !presence.is_known(timeline, node, middle);
    // A follower that comes back needs some time to show whether it has a leader.
    let is_hindered = |node| {
        let hindered: u64 =
            hindrances.of(node).iter().map(|one| overlap(*one, period, presence.end)).sum();
        length.saturating_sub(hindered) <= hindered.min(timeline.longest_wait())
    };
    // A restart of the leader interrupts writes, even if nothing shows for how long.
    let has_restarted = |node| {
        let mut facts = timeline.between(node, period.from, period.from + length);
        timeline.between(node, 0, period.from).next().is_some()
            && facts.any(|fact| fact.content == Content::Started)
    };
    let shows_onset = |node| {
        [0, timeline.patience()]
            .iter()
            .all(|ns| presence.is_known(timeline, node, period.from + ns))
    };
    outage
        .leader_before
        .is_some_and(|leader| is_unknown(leader) && !shows_onset(leader) && !has_restarted(leader))
        && timeline.is_majority(middle, is_unknown)
        && timeline.voters(middle).iter().all(|node| is_unknown(*node) || is_hindered(*node))
}

/// See [`WriteOutage::is_certain`].
fn is_certain(timeline: &Timeline<'_>, observed: &Observed, outage: &WriteOutage) -> bool {
    let Observed { presence, hindrances, .. } = observed;
    let (from, to) = (outage.period.from, outage.period.to.unwrap_or(presence.end));
    let was_blocked = |leader: NodeId| {
        let is_long = |fact: &Fact<'_>| {
            matches!(fact.content, Content::Append { .. } | Content::SlowCall(_))
                && fact.ended.is_none_or(|(at, _)| at > from.max(fact.at + RESPITE_NS))
        };
        let (soon, later) = (from + RESPITE_NS, from + timeline.patience());
        let mut states = timeline.between(leader, soon, later).filter_map(Fact::raft_state);
        let is_silent = states.any(|raft| raft.state == State::Leader)
            && timeline.sent(soon, later).iter().all(|one| one.from != leader);
        let has_long_call =
            timeline.between(leader, from.saturating_sub(NOTABLE_NS), to).any(is_long);
        // A state machine can go on after raft has stopped.
        let states: Vec<RaftState> =
            timeline.between(leader, from, to).filter_map(Fact::raft_state).collect();
        let has_backlog = states
            .windows(2)
            .any(|two| two[1].state == State::Stopped && two[0].applied < two[0].committed);
        is_silent || has_backlog || has_long_call && any_meets(&hindrances.of(leader), from, to)
    };
    let shows_writes =
        |leader| timeline.of(leader).any(|fact| matches!(fact.content, Content::Applied { .. }));
    let can_write_unseen = |one: &Observation| {
        let Seen::Leads { term } = one.seen else { return false };
        let (leader, elected) = (one.node, one.period.from);
        !presence.is_known(timeline, leader, elected.max(from))
            || (from..to.saturating_sub(NOTABLE_NS)).contains(&elected)
                && !is_lead_recorded(timeline, presence, leader, term, elected)
    };
    let mut so_far = observed.all.iter().take_while(|one| one.period.from < to);
    (timeline.memberships.is_empty()
        || timeline.is_majority(from, |node| presence.is_known(timeline, node, to)))
        && outage.leader_before.is_none_or(|leader| {
            [from, to].iter().all(|at| presence.is_known(timeline, leader, *at))
                && (shows_writes(leader) || !was_blocked(leader))
        })
        && !so_far.any(can_write_unseen)
}

/// Whether a leader's records show its first writes. It may have stopped leading before its next state, and a killed
/// process loses its last records.
fn is_lead_recorded(
    timeline: &Timeline<'_>,
    presence: &Presence,
    leader: NodeId,
    term: u64,
    elected: u64,
) -> bool {
    let mut states = timeline.states(leader);
    let first = states.find(|(_, raft)| (raft.state, raft.term) == (State::Leader, term));
    first.is_some_and(|(fact, _)| {
        presence.end_of(leader, fact.start).is_none_or(|end| end >= elected + NOTABLE_NS)
    })
}

/// For each leader, the times at which it received a response while a majority had answered it recently.
fn majority_acks(timeline: &Timeline<'_>) -> BTreeMap<NodeId, Vec<u64>> {
    let granted = timeline.flights.iter().filter(|one| one.is_append() && one.is_granted());
    let mut answers: Vec<_> = granted.filter_map(|one| Some((one.answered()?, one))).collect();
    answers.sort_by_key(|(at, _)| *at);
    let (mut answered, mut acks) = (BTreeMap::new(), BTreeMap::<NodeId, Vec<u64>>::new());
    for (at, flight) in answers {
        let last: &mut BTreeMap<NodeId, u64> =
            answered.entry((flight.term, flight.from)).or_default();
        last.insert(flight.to, at);
        let is_fresh = |node| {
            node == flight.from
                || last.get(&node).is_some_and(|then| at - then <= timeline.patience())
        };
        if timeline.voters(at).contains(&flight.to) && timeline.is_majority(at, is_fresh) {
            acks.entry(flight.from).or_default().push(at);
        }
    }
    acks
}

impl Progress {
    /// Adds the evidence from a node's terms as leader. `acks` must be sorted.
    fn add_leader(&mut self, timeline: &Timeline<'_>, leader: NodeId, acks: &[u64]) {
        let states: Vec<(&Fact<'_>, RaftState)> = timeline.states(leader).collect();
        let acks_in = |from: u64, to: u64| {
            &acks[acks.partition_point(|at| *at <= from.min(to))
                ..acks.partition_point(|at| *at <= to)]
        };
        // The first entry of its term, and since when it has had nothing to do or has waited.
        let (mut own_first, mut idle_since, mut waiting_since) = (0, 0, None);
        // The last entry that it has passed to its log store in this term.
        let mut appended = 0;
        for (i, &(fact, now)) in
            states.iter().enumerate().filter(|(_, (_, raft))| raft.state == State::Leader)
        {
            let same_process = |(other, _): &(&Fact<'_>, RaftState)| other.start == fact.start;
            let same_lead = |other: &(&Fact<'_>, RaftState)| {
                same_process(other) && (other.1.state, other.1.term) == (now.state, now.term)
            };
            let before = states[..i].last().copied().filter(same_process);
            let from = before.map_or(fact.at, |(fact, _)| fact.at);
            // While raft waits for its log store, its state does not show the new entries.
            let appends =
                timeline.between(leader, from, fact.at).filter_map(|one| match one.content {
                    Content::Append { term, first, last, .. } if term == now.term => {
                        Some((first, last))
                    }
                    _ => None,
                });
            if !before.as_ref().is_some_and(same_lead) {
                let last = before
                    .filter(|(_, raft)| raft.term > 0)
                    .map_or(now.last, |(_, raft)| raft.last);
                // It may have stored more entries of its predecessor after that state.
                let first = appends.clone().next().map_or(0, |(first, _)| first);
                (own_first, waiting_since, appended) = (first.max(last.saturating_add(1)), None, 0);
            }
            let has_applied = before.is_some_and(|(_, raft)| now.applied > raft.applied)
                && now.applied >= own_first;
            appended = appends.map(|(_, last)| last).fold(appended, u64::max);
            let is_idle = now.last.max(appended) <= now.applied;
            let continues = states
                .get(i + 1)
                .is_some_and(|next| same_lead(next) && next.0.at - fact.at <= NOTABLE_NS);
            let mut times: Vec<u64> = Vec::new();
            // The state machine's own records have the exact times of writes.
            let is_exact = now.applied > own_first
                && timeline
                    .between(leader, from, fact.at)
                    .any(|one| matches!(one.content, Content::Applied { .. }));
            waiting_since = waiting_since.filter(|_| !has_applied && !is_idle);
            if has_applied && !is_exact || is_idle {
                times.extend(acks_in(from, fact.at));
                times.extend(
                    acked(timeline, fact.at, now)
                        .filter(|at| *at > from || is_idle && *at >= idle_since),
                );
                // After a long gap between two states, the entries were applied before it.
                let applied_at = if fact.at - from > NOTABLE_NS { from } else { fact.at };
                times.extend(
                    (has_applied && times.iter().all(|at| *at <= from)).then_some(applied_at),
                );
                times
                    .extend(acks_in(fact.at, if continues { 0 } else { fact.at + AFTER_STATE_NS }));
            }
            self.waits.extend((!continues).then_some((leader, fact.at)));
            if !is_idle {
                idle_since = fact.at;
                let since = *waiting_since.get_or_insert(fact.at);
                if fact.at - since > NOTABLE_NS && self.waits.last() != Some(&(leader, since)) {
                    self.waits.push((leader, since));
                }
            }
            let has_written = has_applied && now.applied > own_first;
            self.proofs.extend(times.into_iter().map(|at| Proof {
                at,
                leader,
                term: now.term,
                has_written,
            }));
        }
    }

    /// Adds the writes that the states of a leader show late or never: raft is too busy to report them, or it no longer
    /// leads.
    fn add_writes(&mut self, timeline: &Timeline<'_>, leader: NodeId) {
        // The entries that it has appended as the leader, and that still wait: the one before them, and the last one.
        // `first` is the last entry of its log when it began to lead.
        let (mut own, mut first, mut leads, mut start) = ((0, 0), 0, false, None);
        let mut voted = 0;
        // The commits that no state has shown yet, with their times.
        // If no state follows, they count if it had kept up with applying.
        let (mut commits, mut keeps_up): (Vec<(u64, u64)>, bool) = (Vec::new(), false);
        let (mut written, mut reported): (Vec<u64>, u64) = (Vec::new(), 0);
        for fact in timeline.of(leader) {
            if start.replace(fact.start) != Some(fact.start) {
                (own, leads, voted) = ((0, 0), false, 0);
                written.extend(commits.drain(..).filter(|_| keeps_up).map(|(at, _)| at));
            }
            match fact.content {
                // Its state shows only later that it has stepped down.
                Content::Vote { term, .. } if fact.peer != Some(leader) => {
                    (leads, voted) = (false, term);
                }
                Content::State(raft) if raft.state == State::Leader && raft.term < voted => {}
                Content::State(raft) if raft.state == State::Leader => {
                    let begins = !std::mem::replace(&mut leads, true);
                    first = if begins { raft.last } else { first };
                    let is_new = begins && own.0 >= own.1;
                    own = (
                        if is_new { raft.last } else { own.0 }.max(raft.applied),
                        own.1.max(raft.last),
                    );
                    keeps_up = raft.applied >= raft.committed;
                    let shown = commits.extract_if(.., |(_, index)| *index <= raft.committed);
                    written.extend(
                        shown.filter(|(_, index)| *index <= raft.applied).map(|(at, _)| at),
                    );
                }
                Content::State(raft) => {
                    // What it committed while it led is not late, if it had kept up with applying.
                    // A raft that has stopped may show no indexes.
                    let is_blank = (raft.state, raft.last) == (State::Stopped, 0);
                    for (at, index) in commits.drain(..).filter(|_| keeps_up) {
                        if (is_blank || index <= raft.applied) && fact.at - at <= AFTER_STATE_NS {
                            written.push(at);
                            own.0 = own.0.max(index);
                        }
                    }
                    let at = if fact.at - reported > NOTABLE_NS { reported } else { fact.at };
                    let late = (own.0 < own.1 && raft.applied > own.0).then_some(at);
                    written.extend(late);
                    self.waits.extend(late.map(|at| (leader, at)));
                    (own.0, leads) = (own.0.max(raft.applied), false);
                }
                Content::Append { last, .. } if leads => own.1 = last,
                Content::Truncated { last_kept } => own.1 = own.1.min(last_kept),
                Content::SnapshotInstalled { .. } => own = (0, 0),
                Content::Exchange { committed, .. }
                    if leads && committed > commits.last().map_or(own.0, |last| last.1) =>
                {
                    commits.push((fact.at, committed));
                }
                Content::Applied { last, .. }
                    if leads && last > first || own.0 < own.1 && last > own.0 =>
                {
                    written.extend(fact.ended.map(|(at, _)| at));
                    self.waits.extend(fact.ended.map(|(at, _)| (leader, at)).filter(|_| !leads));
                    own.0 = own.0.max(last);
                }
                _ => {}
            }
            reported = fact.raft_state().map_or(reported, |_| fact.at);
        }
        written.extend(commits.into_iter().filter(|_| keeps_up).map(|(at, _)| at));
        let led = timeline.states(leader).filter(|(_, raft)| raft.state == State::Leader);
        let terms: Vec<(u64, u64)> = led.map(|(fact, raft)| (fact.at, raft.term)).collect();
        let term = |at: u64| {
            terms[..terms.partition_point(|(since, _)| *since <= at)]
                .last()
                .map_or(0, |(_, term)| *term)
        };
        self.proofs.extend(written.into_iter().map(|at| Proof {
            at,
            leader,
            term: term(at),
            has_written: true,
        }));
    }

    /// Adds the evidence from a follower whose leader has no records.
    fn add_follower(
        &mut self,
        timeline: &Timeline<'_>,
        presence: &Presence,
        node: NodeId,
        hindered: &[Period],
    ) {
        let states: Vec<(&Fact<'_>, RaftState)> = timeline.states(node).collect();
        for stint in Stint::all(timeline, &states) {
            let leader = stint.leader;
            let is_unknown =
                |(fact, _): &&(&Fact<'_>, RaftState)| !presence.is_known(timeline, leader, fact.at);
            let mut unknown = stint.states.iter().filter(is_unknown).peekable();
            if unknown.peek().is_none() {
                continue;
            }
            let writes = stint.writes();
            let heard_until = stint.heard_until(presence, &writes);
            for (fact, now) in unknown {
                let has_written = writes.binary_search(&fact.at).is_ok();
                // At first, it may not have got the leader's entries yet.
                let is_idle = fact.at > stint.states[0].0.at
                    && now.last <= now.committed
                    && !any_meets(hindered, fact.at, fact.at);
                if has_written || is_idle && fact.at <= heard_until {
                    self.proofs.push(Proof { at: fact.at, leader, term: now.term, has_written });
                }
            }
        }
    }
}

/// When a majority last answered a leader, by its state at `at`.
fn acked(timeline: &Timeline<'_>, at: u64, raft: RaftState) -> Option<u64> {
    match raft.quorum_ack {
        // A sleeping leader sends no requests, so nothing can show an outage.
        QuorumAck::Asleep => Some(at),
        _ if timeline.heartbeat_ns == Some(0) && raft.last <= raft.applied => Some(at),
        _ if timeline.voters(at).len() == 1 => Some(at),
        QuorumAck::Never => None,
        QuorumAck::Ago(time) => Some(at.saturating_sub(nanos(time))),
    }
}

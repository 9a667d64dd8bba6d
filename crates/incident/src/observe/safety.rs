//! Checks two safety properties, as far as the records reach: a restart loses no flushed entry and no vote, and all
//! nodes apply entries of the same term at each index.

use std::collections::BTreeMap;

use openraft_recorder::{Content, Outcome, RaftState, State, TICK};
use shardscope_runtime::id::NodeId;

use super::{Observation, Seen};
use crate::timeline::{Fact, Timeline};

/// How many safety checks the recordings allowed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SafetyChecks {
    /// The restarts after which the log and the vote were compared with those before.
    pub restarts: u64,
    /// How often the term of an applied entry was compared with that on another node.
    pub entries: u64,
}

/// Entries of one term: the first index and the last.
type Run = (u64, u64);

/// What is known about a node from the records of one process.
#[derive(Default)]
struct Known {
    start: Option<u16>,
    /// The entries that this process has appended and still has, with their terms, in order.
    log: Vec<(u64, Run)>,
    applied: Option<u64>,
    last_state: Option<RaftState>,
    /// After a truncation: the last remaining entry. States say nothing about the disk until they pass the second
    /// index.
    truncated: Option<(u64, u64)>,
    /// The term of the last vote that was stored.
    voted: u64,
    /// The last entry and the term that must have survived, until they are compared.
    owed: Option<(u64, u64)>,
    first_state_at: Option<u64>,
}

#[derive(Default)]
struct Checker {
    nodes: BTreeMap<NodeId, Known>,
    /// For each term, which of its entries were applied, and by whom first.
    applied: BTreeMap<u64, (Run, NodeId)>,
    highest_term: u64,
    checks: SafetyChecks,
    found: Vec<Observation>,
}

pub(super) fn check(timeline: &Timeline<'_>, all: &mut Vec<Observation>) -> SafetyChecks {
    let mut checker = Checker::default();
    for fact in &timeline.facts {
        let mut known = checker.nodes.remove(&fact.node).unwrap_or_default();
        if known.start != Some(fact.start) {
            let owed = known.owed.or(known.durable(checker.highest_term));
            known = Known { start: Some(fact.start), owed, ..Known::default() };
        }
        checker.note(fact, &mut known);
        checker.nodes.insert(fact.node, known);
    }
    all.append(&mut checker.found);
    checker.checks
}

impl Known {
    /// The last entry and the term that are certainly on the disk.
    fn durable(&self, highest_term: u64) -> Option<(u64, u64)> {
        let state = self.last_state?;
        let on_disk = self.truncated.map_or(state.on_disk, |(kept, _)| kept.min(state.on_disk));
        // A newer leader may have removed entries just before the end, and a killed process loses its last records.
        let may_be_replaced = self.log.last().map_or(state.term, |(term, _)| *term) < highest_term;
        Some((if may_be_replaced { on_disk.min(state.committed) } else { on_disk }, self.voted))
    }

    fn keep_up_to(&mut self, last_kept: u64) {
        self.log.retain(|(_, (first, _))| *first <= last_kept);
        self.log.iter_mut().for_each(|(_, (_, last))| *last = last_kept.min(*last));
    }

    fn append(&mut self, term: u64, (first, last): Run) {
        self.keep_up_to(first.saturating_sub(1));
        match self.log.last_mut() {
            // A snapshot has replaced the log.
            Some((_, (_, before))) if before.saturating_add(1) < first => {
                self.log = vec![(term, (first, last))];
            }
            Some((same, (_, before))) if *same == term => *before = last,
            _ => self.log.push((term, (first, last))),
        }
    }
}

impl Checker {
    fn note(&mut self, fact: &Fact<'_>, known: &mut Known) {
        match fact.content {
            Content::Vote { term, .. } => {
                self.highest_term = self.highest_term.max(term);
                if matches!(fact.ended, Some((_, Outcome::Done))) {
                    known.voted = term;
                }
            }
            Content::Append { term, first, last, .. } => {
                self.compare_restart(fact, known, first.saturating_sub(1), None);
                known.append(term, (first, last));
            }
            Content::Truncated { last_kept } => {
                known.owed = None;
                known.keep_up_to(last_kept);
                let reported = known.last_state.map_or(0, |state| state.last);
                known.truncated = Some((last_kept, reported));
            }
            // Since format 2, even the first state is real. The members follow it at once.
            Content::Members(members)
                if members.records_calls() && known.first_state_at.is_some() =>
            {
                self.compare_restart(fact, known, 0, Some(0));
            }
            Content::SnapshotInstalled { .. } => known.log.clear(),
            Content::Purged { last } => {
                known.log.retain(|(_, run)| run.1 > last);
                known.log.iter_mut().for_each(|(_, run)| run.0 = run.0.max(last.saturating_add(1)));
            }
            Content::State(state) => self.note_state(fact, known, state),
            _ => {}
        }
    }

    fn note_state(&mut self, fact: &Fact<'_>, known: &mut Known, state: RaftState) {
        match state.state {
            State::Absent => return *known = Known { start: known.start, ..Known::default() },
            State::Stopped | State::Starting => return,
            _ => {}
        }
        self.highest_term = self.highest_term.max(state.term);
        // In format 1, the first state can be from before raft had read its stores.
        let since = *known.first_state_at.get_or_insert(fact.at);
        if (state.term, state.last) != (0, 0) || u128::from(fact.at - since) > TICK.as_nanos() / 2 {
            self.compare_restart(fact, known, state.last, Some(state.term));
            known.last_state = Some(state);
        }
        known.truncated = known.truncated.filter(|(_, reported)| state.on_disk <= *reported);
        let before = known.applied.replace(state.applied).unwrap_or(state.applied);
        // Otherwise, the entries came from a snapshot.
        if known.log.last().is_some_and(|(_, (_, last))| *last >= state.applied) {
            for &(term, (first, last)) in &known.log {
                self.compare_entries(
                    fact,
                    term,
                    (first.max(before.saturating_add(1)), last.min(state.applied)),
                );
            }
        }
    }

    /// Compares the first known state of a new process's log with what the previous process left.
    fn compare_restart(
        &mut self,
        fact: &Fact<'_>,
        known: &mut Known,
        last: u64,
        term: Option<u64>,
    ) {
        let Some((had, voted)) = known.owed.take() else { return };
        self.checks.restarts += 1;
        let seen = match term {
            _ if last < had => Seen::LostEntries { had, has: last },
            Some(term) if term < voted => Seen::LostVote { had: voted, has: term },
            _ => return,
        };
        self.found.push(Observation::event(fact.node, fact.at, seen));
    }

    fn compare_entries(&mut self, fact: &Fact<'_>, term: u64, (first, last): Run) {
        if first > last {
            return;
        }
        for (&other_term, &((from, to), other)) in &self.applied {
            let shared = first.max(from)..last.min(to).saturating_add(1);
            self.checks.entries =
                self.checks.entries.saturating_add(shared.end.saturating_sub(shared.start));
            let is_known = |one: &Observation| {
                one.node == fact.node && matches!(one.seen, Seen::DifferentEntry { .. })
            };
            if other_term != term && !shared.is_empty() && !self.found.iter().any(is_known) {
                let seen = Seen::DifferentEntry { index: shared.start, term, other, other_term };
                self.found.push(Observation::event(fact.node, fact.at, seen));
            }
        }
        let (run, _) = self.applied.entry(term).or_insert(((first, last), fact.node));
        *run = (run.0.min(first), run.1.max(last));
    }
}

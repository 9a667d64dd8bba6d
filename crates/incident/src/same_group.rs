//! Refuses recordings of different groups or clusters. Merged, they would show faults that never happened.

use std::collections::{BTreeMap, BTreeSet};

use openraft_recorder::{Content, RaftState, Recording, State, TICK};
use shardscope_runtime::id::NodeId;
use shardscope_runtime::runtime::nanos;

use crate::sources::{Sources, term_of};
use crate::timeline::{Fact, Flight, MS, Membership, Timeline};

/// The clock error by which an entry may seem to be stored before its request or after the response.
const CLOCK_ERROR_NS: u64 = 3 * MS;
/// Two recordings disagree if responses are inconsistent in at least this many ticks, and in more than a third of all
/// cases. Between similar clusters, up to half of them match by chance.
const TICKS_MIN: usize = 5;

/// The name that the application has given to the group of a recording.
#[must_use]
pub fn group_of(recording: &Recording) -> Option<&str> {
    recording.records.iter().rev().find_map(|record| match record.content() {
        Content::Members(members) => members.group(),
        _ => None,
    })
}

/// # Errors
/// If the recordings of two nodes do not belong together. The message names both.
pub(crate) fn check(sources: &Sources, timeline: &Timeline<'_>) -> Result<(), String> {
    let found = different_members(sources)
        .or_else(|| different_elections(timeline))
        .or_else(|| different_answers(timeline));
    found.map_or(Ok(()), |(a, b, why)| {
        Err(format!("the recordings of {a} and {b} seem to be of different groups or clusters: {why} (--force merges them anyway)"))
    })
}

fn different_members(sources: &Sources) -> Option<(NodeId, NodeId, &'static str)> {
    let mut known = Vec::new();
    for source in &sources.all {
        let members = source.recording.records.iter().filter_map(|record| match record.content() {
            Content::Members(members) => Some(Membership::new(0, &members, source)),
            _ => None,
        });
        let members: Vec<Membership> =
            members.filter(|members| !members.voters.is_empty()).collect();
        let mut nodes: Vec<NodeId> = members
            .iter()
            .flat_map(|one| one.voters.iter().chain(&one.learners))
            .copied()
            .collect();
        nodes.sort_unstable();
        nodes.dedup();
        known.push((source.node, group_of(&source.recording), nodes));
    }
    known.iter().enumerate().find_map(|(i, (a, group, nodes))| {
        known[i + 1..].iter().find_map(|(b, other_group, others)| {
            let are_strangers = !nodes.is_empty()
                && !others.is_empty()
                && nodes.iter().all(|node| !others.contains(node));
            match group.zip(*other_group) {
                Some((one, other)) if one != other => {
                    Some((*a, *b, "their groups have different names"))
                }
                _ => are_strangers.then_some((*a, *b, "they have no member in common")),
            }
        })
    })
}

/// A candidate stores its own vote before it asks for others, and before it leads.
fn different_elections(timeline: &Timeline<'_>) -> Option<(NodeId, NodeId, &'static str)> {
    let votes = |node| {
        timeline.of(node).filter_map(|fact| match fact.content {
            Content::Vote { term, .. } => Some((fact.start, term, fact.peer?)),
            _ => None,
        })
    };
    // A killed process loses its last records. So only a process that went through the term counts.
    let has_skipped = |candidate, term| {
        let is_step = |two: &[(&Fact<'_>, RaftState)]| {
            two[0].0.start == two[1].0.start
                && two[0].1.term < term
                && term <= two[1].1.term
                && votes(candidate)
                    .any(|(start, later, _)| start == two[0].0.start && later >= term)
                && !may_have_forgotten(timeline, two[0], term)
        };
        votes(candidate).all(|(_, of, voted)| (of, voted) != (term, candidate))
            && Vec::from_iter(timeline.states(candidate)).windows(2).any(is_step)
    };
    timeline.nodes().find_map(|voter| {
        let (_, _, candidate) =
            votes(voter).find(|(_, term, candidate)| has_skipped(*candidate, *term))?;
        Some((
            voter,
            candidate,
            "one voted for the other in an election that the other never called",
        ))
    })
}

/// Whether the process with this state may have lost its records of a later `term` with its disk: it joined a group
/// that had already reached that term, and had stored no entries yet.
fn may_have_forgotten(
    timeline: &Timeline<'_>,
    (state, raft): (&Fact<'_>, RaftState),
    term: u64,
) -> bool {
    let mut own =
        timeline.between(state.node, 0, state.at).filter(|fact| fact.start == state.start);
    let began = own.clone().next().map_or(state.at, |fact| fact.at);
    let (before, after) =
        timeline.facts.split_at(timeline.facts.partition_point(|fact| fact.at < began));
    !own.any(|fact| matches!(fact.content, Content::Append { term: of, .. } if of == raft.term))
        && before.iter().any(|fact| fact.node != state.node && term_of(fact.content) >= Some(term))
        && after.iter().any(|fact| fact.node != state.node)
}

/// How well the answers that one node got fit the records of the other.
#[derive(Default)]
struct Answers {
    all: usize,
    wrong: usize,
    /// The ticks in which the requests of the wrong ones were sent.
    wrong_ticks: BTreeSet<u64>,
}

fn different_answers(timeline: &Timeline<'_>) -> Option<(NodeId, NodeId, &'static str)> {
    // For each pair of nodes and each kind of evidence.
    let mut tallies: BTreeMap<(NodeId, NodeId, bool), Answers> = BTreeMap::new();
    for flight in timeline.flights.iter().filter(|one| one.is_append() && one.is_granted()) {
        for (kind, fits) in
            [(false, fits_state(timeline, flight)), (true, fits_entries(timeline, flight))]
        {
            let Some(fits) = fits else { continue };
            let answers = tallies.entry((flight.from, flight.to, kind)).or_default();
            answers.all += 1;
            if !fits {
                answers.wrong += 1;
                answers.wrong_ticks.insert(flight.sent / nanos(TICK));
            }
        }
    }
    let (&(a, b, _), _) = tallies.iter().find(|(_, answers)| {
        answers.wrong_ticks.len() >= TICKS_MIN && 3 * answers.wrong > answers.all
    })?;
    Some((a, b, "one got answers from the other that do not fit the other's records"))
}

/// Whether the receiver followed the sender after it had accepted a request; `None` if that is not recorded.
fn fits_state(timeline: &Timeline<'_>, flight: &Flight) -> Option<bool> {
    let after = flight.answered()? + CLOCK_ERROR_NS;
    let mut later = timeline.between(flight.to, after, after + 200 * MS);
    let (fact, raft) = later.find_map(|fact| Some((fact, fact.raft_state()?)))?;
    let is_running = !matches!(raft.state, State::Stopped | State::Starting | State::Absent);
    is_running.then(|| {
        raft.term == flight.term
            && fact.peer.is_none_or(|leader| leader == flight.from)
            && raft.last >= flight.entries.1
    })
}

/// Whether the receiver stored the entries before it answered; `None` if that is not recorded.
fn fits_entries(timeline: &Timeline<'_>, flight: &Flight) -> Option<bool> {
    let (from, to) =
        (flight.sent.saturating_sub(CLOCK_ERROR_NS), flight.answered()? + CLOCK_ERROR_NS);
    let is_recorded = timeline.messages_since.get(&flight.to).is_none_or(|since| *since < from)
        && timeline.between(flight.to, to, to + 200 * MS).next().is_some();
    let stores = || {
        timeline.between(flight.to, from, to).any(
            |fact| matches!(fact.content, Content::Append { last, .. } if last >= flight.entries.1),
        )
    };
    (is_recorded && (flight.done.is_some() || flight.is_repeated)).then(stores)
}

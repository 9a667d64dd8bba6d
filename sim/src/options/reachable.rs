//! Refuses a given state that Raft cannot reach, and names the rule that it breaks.
//!
//! Each rule is necessary. Together they keep the safety properties true in every run from that state.

use super::{GivenEntry, Options, StartingState};
use shardscope_core::id::NodeId;
use shardscope_core::majority::is_majority;

/// A rule about one voter's state, among those of all voters. It says what is wrong.
type Rule = fn(&StartingState, &[StartingState]) -> Option<String>;

/// A rule may assume that the earlier ones hold for all voters.
const RULES: [Rule; 6] = [terms_rise, logs_match, one_leader, vote, leaders_won, commit];

impl Options {
    pub(crate) fn check_given(&self) -> Result<(), String> {
        for (at, given) in self.given.iter().enumerate() {
            let (node, voters) = (given.node, self.voters);
            let mut keys = given.log.iter().filter_map(|it| Some(it.write?.0));
            let mut nodes = [node].into_iter().chain(given.vote);
            let reason = if self.initial_shards > 1 {
                "a given log needs a single shard".into()
            } else if let Some(NodeId(count)) = nodes.find(|it| it.0 > voters) {
                let more = if count > self.nodes { "nodes and voters" } else { "voters" };
                format!("there are only {voters} voters: set the option {more} to {count}")
            } else if self.given[..at].iter().any(|it| it.node == node) {
                "this node is given twice".into()
            } else if let Some(key) = keys.find(|key| !self.key_space().contains(*key)) {
                format!("key {key} is not among the keys {}", self.key_space())
            } else {
                continue;
            };
            return Err(format!("given {node}: {reason}"));
        }
        let all = self.starting_states();
        let broken = |rule: Rule| all.iter().find_map(|it| Some((it.node, rule(it, &all)?)));
        RULES
            .into_iter()
            .find_map(broken)
            .map_or(Ok(()), |(node, why)| Err(format!("given {node}: {why}")))
    }
}

fn terms_rise(own: &StartingState, _: &[StartingState]) -> Option<String> {
    if let Some(at) = own.log.windows(2).position(|it| it[0].term > it[1].term) {
        let (index, term, before) = (at + 2, own.log[at + 1].term, own.log[at].term);
        return Some(format!(
            "the terms in a log never fall, but entry {index} has term {term} after term {before}"
        ));
    }
    let (last, term) = (last(&own.log).0, own.term);
    (last > term).then(|| format!("a node takes the term of its leader, so with an entry of term {last} it cannot be in term {term}"))
}

fn logs_match(own: &StartingState, all: &[StartingState]) -> Option<String> {
    before(own, all).find_map(|other| {
        let pairs = || own.log.iter().zip(&other.log);
        let differs = pairs().position(|(one, other)| one != other)?;
        let (index, entry) = (1..).zip(pairs()).skip(differs).find(|(_, it)| it.0.term == it.1.term)?;
        Some(format!(
            "Log Matching: it and {} both have entry {index} of term {}, so their logs are equal up to there, \
             but entry {} differs",
            other.node,
            entry.0.term,
            differs + 1
        ))
    })
}

fn one_leader(own: &StartingState, all: &[StartingState]) -> Option<String> {
    before(own, all).find_map(|other| {
        own.log.iter().find_map(|&GivenEntry { term, .. }| {
            let first = |log: &[GivenEntry]| log.iter().position(|it| it.term == term);
            let (here, there) = (first(&own.log)? + 1, first(&other.log)? + 1);
            (here != there).then(|| {
                format!(
                    "Election Safety: term {term} has one leader, but its entries begin at index {here} here, and at \
                     {there} on {}",
                    other.node
                )
            })
        })
    })
}

fn vote(own: &StartingState, all: &[StartingState]) -> Option<String> {
    let (candidate, term) = (all.iter().find(|it| Some(it.node) == own.vote)?, own.term);
    let StartingState { node, vote, .. } = *candidate;
    if term == 0 {
        Some("the first election is in term 1, so a vote needs a term".into())
    } else if candidate.term < term {
        Some(format!("a candidate raises its own term first, but {node} is not in term {term} yet"))
    } else {
        let other = vote.filter(|other| candidate.term == term && *other != node)?;
        Some(format!(
            "a candidate votes for itself, but {node} has voted for {other} in term {term}"
        ))
    }
}

/// The leader of each term in a log has had the votes of a majority.
fn leaders_won(own: &StartingState, all: &[StartingState]) -> Option<String> {
    own.log.iter().find_map(|&GivenEntry { term, .. }| {
        let voters = || all.iter().filter(|it| it.term >= term);
        let has_won = |counts: &dyn Fn(&StartingState) -> bool| {
            is_majority(voters().filter(|it| counts(it)).count(), all.len())
        };
        let had = last(older(&own.log, term));
        let accepts_log = |voter: &StartingState| {
            let log = older(&voter.log, term);
            last(log) <= had || (term + 1..=voter.term).any(|later| may_have_sent(later, log, all))
        };
        let accepts = |candidate: &StartingState| {
            has_won(&|it| {
                accepts_log(it) && (it.term > term || it.vote.is_none_or(|it| it == candidate.node))
            })
        };
        let reason = if !has_won(&|_| true) {
            "no majority has reached that term"
        } else if !has_won(&accepts_log) {
            "a majority had newer logs, and would have refused it"
        } else if !all.iter().any(accepts) {
            "no node can have had a majority of the votes"
        } else {
            return None;
        };
        Some(format!("the entries of term {term} need an elected leader, but {reason}"))
    })
}

/// Whether the leader of `term` can have had these older entries. A term without entries says nothing against it.
fn may_have_sent(term: u64, entries: &[GivenEntry], all: &[StartingState]) -> bool {
    let witness = all.iter().find(|it| it.log.iter().any(|entry| entry.term == term));
    witness.is_none_or(|it| it.log.starts_with(entries))
}

/// An entry is committed by one at or after it, which a majority has, and which every leader of a later term had too.
fn commit(own: &StartingState, all: &[StartingState]) -> Option<String> {
    let (index, entries) = (own.commit, own.log.len());
    let Some(prefix) = usize::try_from(index).ok().and_then(|it| own.log.get(..it)) else {
        return Some(format!(
            "it cannot have committed entry {index}, because its log ends at {entries}"
        ));
    };
    let holders = |log: &[GivenEntry]| all.iter().filter(|it| it.log.starts_with(log)).count();
    let rival = |log: &[GivenEntry]| {
        all.iter().find(|it| last(&it.log).0 > last(log).0 && !it.log.starts_with(log))
    };
    let is_safe = |log: &[GivenEntry]| is_majority(holders(log), all.len()) && rival(log).is_none();
    let mut logs = all.iter().map(|it| &it.log).filter(|it| it.starts_with(prefix));
    if logs.any(|log| (prefix.len()..=log.len()).any(|end| is_safe(&log[..end]))) {
        return None;
    }
    Some(match rival(prefix).filter(|_| is_majority(holders(prefix), all.len())) {
        Some(rival) => format!(
            "Leader Completeness: entry {index} cannot be committed, because {} has a later term without it",
            rival.node
        ),
        None => format!(
            "a committed entry is on a majority, but only {} of {} have entry {index}",
            holders(prefix),
            all.len()
        ),
    })
}

fn before<'a>(
    own: &StartingState,
    all: &'a [StartingState],
) -> impl Iterator<Item = &'a StartingState> {
    all.iter().take(usize::from(own.node.0) - 1)
}

/// The entries from the terms before `term`.
fn older(log: &[GivenEntry], term: u64) -> &[GivenEntry] {
    &log[..log.partition_point(|it| it.term < term)]
}

/// The term and the index of the last entry. The greater pair is the newer log.
fn last(log: &[GivenEntry]) -> (u64, usize) {
    (log.last().map_or(0, |it| it.term), log.len())
}

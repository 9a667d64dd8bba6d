//! Says whether Raft can reach a given state, and names the rule that it breaks.
//!
//! Each rule is necessary. Together they keep the safety properties true in every run from that state, so a run can start
//! from it. Only a search for its elections proves that it is reachable.

use super::elections::{Search, last, older};
use super::{GivenEntry, Options, StartingState};
use shardscope_core::id::NodeId;
use shardscope_core::majority::is_majority;

/// A rule about one voter's state, among those of all voters. It says what is wrong.
type Rule = fn(&StartingState, &[StartingState]) -> Option<String>;

/// A rule may assume that the earlier ones hold for all voters.
const RULES: [Rule; 6] = [terms_rise, logs_match, one_leader, vote, leaders_won, commit];

/// Whether a run can lead to a given state. A reason is a sentence without its full stop.
pub(crate) enum Reachability {
    Reachable,
    Unreachable(String),
    Unknown(String),
}

impl Options {
    /// The state of each voter; empty if none is given.
    pub(crate) fn starting_states(&self) -> Vec<StartingState> {
        let highest = self.highest_given_term();
        let all = self.states_in(highest);
        if all.iter().all(|it| leaders_won(it, &all).is_none()) {
            return all;
        }
        let later =
            (highest + 1..=self.last_needed_term()).find(|it| Search::lenient(&all).succeeds(*it));
        later.map_or(all, |term| self.states_in(term))
    }

    /// Whether the given state is valid without a term that no line names.
    pub(crate) fn starts_in_highest_term(&self) -> bool {
        broken_rule(&self.states_in(self.highest_given_term())).is_none()
    }

    /// A later leader matters only if it gives another voter its log, and each voter needs that once.
    fn last_needed_term(&self) -> u64 {
        self.highest_given_term() + u64::from(self.voters)
    }

    pub(crate) fn reachability(&self) -> Reachability {
        if let Err((node, reason)) = self.check_given_nodes() {
            return Reachability::Unknown(format!("{node}: {reason}"));
        }
        let all = self.states_in(self.last_needed_term());
        if let Some((node, reason)) = broken_rule(&all) {
            return Reachability::Unreachable(format!("{node}: {reason}"));
        }
        let last_term = all.iter().map(|it| it.term).max().unwrap_or(0);
        let committing =
            all.iter().map(|own| committing(own, &all).filter(|it| last(it).0 <= own.term));
        if committing
            .collect::<Option<_>>()
            .is_some_and(|it| Search::strict(&all, it).succeeds(last_term))
        {
            Reachability::Reachable
        } else if Search::lenient(&all).succeeds(last_term) {
            Reachability::Unknown(
                "These logs break no rule, but the search has found no run that leads to them"
                    .into(),
            )
        } else {
            Reachability::Unreachable("No elections lead to these logs: a majority would have refused one of their leaders".into())
        }
    }

    pub(crate) fn check_given(&self) -> Result<(), String> {
        let misfit = self.given.iter().find_map(|given| {
            let mut keys = given.log.iter().filter_map(|it| Some(it.write?.0));
            let reason = match keys.find(|key| !self.key_space().contains(*key)) {
                _ if self.initial_shards > 1 => "a given log needs a single shard".into(),
                key => format!("key {} is not among the keys {}", key?, self.key_space()),
            };
            Some((given.node, reason))
        });
        let mistake = misfit.or(self.check_given_nodes().err());
        let mistake = mistake.or_else(|| broken_rule(&self.starting_states()));
        mistake.map_or(Ok(()), |(node, reason)| Err(format!("given {node}: {reason}")))
    }

    fn check_given_nodes(&self) -> Result<(), (NodeId, String)> {
        for (at, given) in self.given.iter().enumerate() {
            let (node, voters) = (given.node, self.voters);
            if let Some(NodeId(count)) =
                [node].into_iter().chain(given.vote).find(|it| it.0 > voters)
            {
                let more = if count > self.nodes { "nodes and voters" } else { "voters" };
                return Err((
                    node,
                    format!("there are only {voters} voters: set the option {more} to {count}"),
                ));
            }
            if self.given[..at].iter().any(|it| it.node == node) {
                return Err((node, "this node is given twice".into()));
            }
        }
        Ok(())
    }
}

fn broken_rule(all: &[StartingState]) -> Option<(NodeId, String)> {
    RULES.into_iter().find_map(|rule| all.iter().find_map(|it| Some((it.node, rule(it, all)?))))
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

/// The shortest log whose last entry can have committed a voter's commit index: a majority has it, and every leader of a
/// later term had it too.
fn committing<'a>(own: &StartingState, all: &'a [StartingState]) -> Option<&'a [GivenEntry]> {
    let prefix = own.log.get(..usize::try_from(own.commit).ok()?)?;
    let logs = all.iter().map(|it| &it.log).filter(|it| it.starts_with(prefix));
    let longer = logs.flat_map(|log| (prefix.len()..=log.len()).map(|end| &log[..end]));
    let is_safe = |log: &&[GivenEntry]| {
        is_majority(holders(log, all), all.len()) && rival(log, all).is_none()
    };
    longer.filter(is_safe).min_by_key(|it| it.len())
}

fn holders(log: &[GivenEntry], all: &[StartingState]) -> usize {
    all.iter().filter(|it| it.log.starts_with(log)).count()
}

fn rival<'a>(log: &[GivenEntry], all: &'a [StartingState]) -> Option<&'a StartingState> {
    all.iter().find(|it| last(&it.log).0 > last(log).0 && !it.log.starts_with(log))
}

fn commit(own: &StartingState, all: &[StartingState]) -> Option<String> {
    let (index, entries) = (own.commit, own.log.len());
    let Some(prefix) = usize::try_from(index).ok().and_then(|it| own.log.get(..it)) else {
        return Some(format!(
            "it cannot have committed entry {index}, because its log ends at {entries}"
        ));
    };
    if committing(own, all).is_some() {
        return None;
    }
    Some(match rival(prefix, all).filter(|_| is_majority(holders(prefix, all), all.len())) {
        Some(rival) => format!(
            "Leader Completeness: entry {index} cannot be committed, because {} has a later term without it",
            rival.node
        ),
        None => format!(
            "a committed entry is on a majority, but only {} of {} have entry {index}",
            holders(prefix, all),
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

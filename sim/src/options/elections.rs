//! Searches backwards for the elections that lead to given logs, under the rules of figure 2 in the Raft paper.
//!
//! The steps of any run can be put in the order of their terms. In each term, at most one leader wins, appends its entries,
//! and sends any parts of its log. A follower votes most freely if it gets its log as late as possible. So going back
//! through a term, each follower whose log is a prefix of the leader's needs no log before. The only choice is who leads in
//! the terms that have left no entry.

use super::{GivenEntry, StartingState};
use shardscope_core::majority::is_majority;

/// The part of its log that each voter must have at the end of a term.
type Needed<'a> = Vec<&'a [GivenEntry]>;

pub(super) struct Search<'a> {
    all: &'a [StartingState],
    /// For each commit index, the log up to the entry that commits it; `None` for a lenient search.
    committing: Option<Vec<&'a [GivenEntry]>>,
}

impl<'a> Search<'a> {
    /// A search that only finds real runs. It misses those that need an entry which was overwritten later.
    pub(super) fn strict(all: &'a [StartingState], committing: Vec<&'a [GivenEntry]>) -> Self {
        Self { all, committing: Some(committing) }
    }

    /// A search that misses no run. It ignores the voters' terms and votes, and lets anyone win a term without entries,
    /// which an entry that was overwritten later may have allowed.
    pub(super) fn lenient(all: &'a [StartingState]) -> Self {
        Self { all, committing: None }
    }

    /// Whether the terms up to `last` lead to the logs.
    pub(super) fn succeeds(&self, last: u64) -> bool {
        self.reaches(&self.all.iter().map(|it| &it.log[..]).collect(), last)
    }

    fn reaches(&self, needed: &Needed<'a>, term: u64) -> bool {
        if term == 0 {
            return needed.iter().all(|it| it.is_empty());
        }
        let voters = 0..needed.len();
        let is_of_term = |at: &usize| last(needed[*at]).0 == term;
        if let Some(longest) = voters.clone().filter(is_of_term).map(|at| needed[at].len()).max() {
            let mut leaders = voters.filter(|at| is_of_term(at) && needed[*at].len() == longest);
            let before = leaders.find_map(|at| self.before_term(needed, at, term));
            return before.is_some_and(|it| self.reaches(&it, term - 1));
        }
        let mut choices: Vec<Needed<'a>> = Vec::new();
        for before in voters.filter_map(|at| self.before_term(needed, at, term)) {
            // Voters with the same log are interchangeable in earlier terms.
            let is_same =
                |other: &Needed<'a>| before.iter().all(|it| count(it, other) == count(it, &before));
            if before != *needed && !choices.iter().any(is_same) {
                choices.push(before);
            }
        }
        if choices.is_empty() && self.are_votes_valid(needed, term) {
            return self.reaches(needed, term - 1);
        }
        choices.iter().any(|it| self.reaches(it, term - 1))
    }

    /// What is needed before a term, if `leader` can have won it.
    fn before_term(&self, needed: &Needed<'a>, leader: usize, term: u64) -> Option<Needed<'a>> {
        let (sent, had) = (needed[leader], older(needed[leader], term));
        let is_strict = self.committing.is_some();
        let takes_part = |at: usize| !is_strict || term <= self.all[at].term;
        let of_voter = |at: usize| match at {
            _ if at == leader => had,
            _ if takes_part(at) && sent.starts_with(needed[at]) => &[],
            _ => needed[at],
        };
        let before: Needed<'a> = (0..needed.len()).map(of_voter).collect();
        let votes = |at: &usize| {
            let voter = &self.all[*at];
            let is_free =
                term < voter.term || voter.vote.is_none_or(|it| it == self.all[leader].node);
            takes_part(*at) && (is_free || !is_strict) && last(before[*at]) <= last(had)
        };
        let wins =
            votes(&leader) && is_majority((0..needed.len()).filter(votes).count(), needed.len());
        let mut committed = self.committing.iter().flatten().filter(|it| last(it).0 < term);
        let is_valid =
            wins && committed.all(|it| had.starts_with(it)) && self.are_votes_valid(&before, term);
        (is_valid || !is_strict && sent == had).then_some(before)
    }

    /// Whether each vote in this term was for a candidate whose log was at least as new.
    fn are_votes_valid(&self, before: &Needed<'a>, term: u64) -> bool {
        let mut voters =
            self.all.iter().zip(before).filter(|it| self.committing.is_some() && it.0.term == term);
        voters.all(|(voter, log)| {
            voter.vote.is_none_or(|it| last(log) <= last(before[usize::from(it.0) - 1]))
        })
    }
}

fn count(log: &[GivenEntry], all: &Needed<'_>) -> usize {
    all.iter().filter(|it| **it == log).count()
}

/// The entries from the terms before `term`.
pub(super) fn older(log: &[GivenEntry], term: u64) -> &[GivenEntry] {
    &log[..log.partition_point(|it| it.term < term)]
}

/// The term and the index of the last entry. The greater pair is the newer log.
pub(super) fn last(log: &[GivenEntry]) -> (u64, usize) {
    (log.last().map_or(0, |it| it.term), log.len())
}

//! The Raft paper's answers about some logs: who can win the next election, and whether an entry can be lost.

use shardscope_core::id::{NodeId, ReplicaId};
use shardscope_core::majority::is_majority;

/// A replica that takes part in the futures.
pub(super) struct Server {
    pub(super) node: NodeId,
    pub(super) replica: ReplicaId,
    /// The terms of its entries, from index 1. A second log is what a crash would leave.
    pub(super) logs: Vec<Vec<u64>>,
    /// The last entry that it knows to be committed.
    pub(super) commit: usize,
    /// False if the rule of section 5.4.1 is switched off.
    pub(super) compares_logs: bool,
    /// The voters that it counts, with their nodes. A joint configuration has two sets.
    pub(super) voter_sets: Vec<Vec<(ReplicaId, NodeId)>>,
}

/// How an entry is lost.
pub(super) struct Loss {
    /// The node that wins without it.
    pub(super) winner: NodeId,
    /// Whether other leaders must first replace parts of some logs, so that their nodes vote for it.
    pub(super) needs_others: bool,
}

impl Server {
    pub(super) fn can_win(&self, all: &[Self]) -> bool {
        self.logs.iter().any(|log| self.wins_with(log, all))
    }

    /// Whether it would vote for a candidate with this log (section 5.4.1), if need be after a crash.
    pub(super) fn votes_for(&self, log: &[u64]) -> bool {
        !self.compares_logs || self.logs.iter().any(|own| rank(own) <= rank(log))
    }

    /// Whether it has all entries that any server knows to be committed. Only a planted bug lets it win without them.
    pub(super) fn has_all_committed(&self, all: &[Self]) -> bool {
        let has = |log: &[u64]| self.logs.iter().all(|own| own.starts_with(log));
        all.iter().all(|it| it.logs[0].get(..it.commit).is_some_and(has))
    }

    pub(super) fn is_voter(&self) -> bool {
        self.voter_sets.iter().flatten().any(|it| it.0 == self.replica)
    }

    fn wins_with(&self, log: &[u64], all: &[Self]) -> bool {
        let votes = |id: ReplicaId| all.iter().any(|it| it.replica == id && it.votes_for(log));
        let has_majority = |set: &Vec<(ReplicaId, NodeId)>| {
            is_majority(set.iter().filter(|it| votes(it.0)).count(), set.len())
        };
        self.is_voter() && self.voter_sets.iter().all(has_majority)
    }
}

/// Finds a leader without this entry, which can then overwrite it everywhere.
///
/// A follower deletes entries only for conflicting ones. So logs get older only if two nodes can win whose logs conflict:
/// they can cut all other logs down to the first entry in which they differ, and every log as new as that can then win.
pub(super) fn find_loss(all: &[Server], index: usize, term: u64) -> Option<Loss> {
    let voters: Vec<&Server> = all.iter().filter(|it| it.is_voter()).collect();
    // The last of these leaders keeps its log, so the others must be a majority.
    let can_cut = voters
        .iter()
        .flat_map(|it| &it.voter_sets)
        .all(|set| is_majority(voters.len() - 1, set.len()));
    let mut oldest_winning = None;
    loop {
        let logs =
            voters.iter().flat_map(|server| server.logs.iter().map(move |log| (*server, &log[..])));
        let wins = |(server, log): &(&Server, &[u64])| {
            server.wins_with(log, all) || oldest_winning.is_some_and(|oldest| oldest <= rank(log))
        };
        let winners: Vec<_> = logs.filter(wins).collect();
        if let Some((winner, _)) = winners.iter().find(|it| it.1.get(index - 1) != Some(&term)) {
            return Some(Loss { winner: winner.node, needs_others: oldest_winning.is_some() });
        }
        let cuts = winners.iter().flat_map(|one| {
            winners.iter().filter_map(|other| Some(rank(&one.1[..=conflict(one.1, other.1)?])))
        });
        let oldest = cuts.min().filter(|it| can_cut && Some(*it) != oldest_winning)?;
        oldest_winning = Some(oldest);
    }
}

/// The first position at which two logs have different entries.
pub(super) fn conflict(one: &[u64], other: &[u64]) -> Option<usize> {
    one.iter().zip(other).position(|(one, other)| one != other)
}

/// The term and the index of the last entry. The greater pair is the newer log.
fn rank(log: &[u64]) -> (u64, usize) {
    (log.last().copied().unwrap_or(0), log.len())
}

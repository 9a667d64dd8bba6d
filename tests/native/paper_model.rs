//! The rules of figure 2 in the Raft paper, with calls that arrive at once or never. It shares no code with the product.

use shardscope_core::runtime::{Runtime, WakeOrder};

#[derive(Clone)]
pub(crate) struct Model {
    pub servers: Vec<Server>,
}

#[derive(Clone, Default)]
pub(crate) struct Server {
    pub term: u64,
    vote: Option<usize>,
    pub log: Vec<u64>,
    commit: usize,
    /// For a leader, its matchIndex of each server.
    matched: Option<Vec<usize>>,
}

impl Server {
    fn see(&mut self, term: u64) {
        if term > self.term {
            (self.term, self.vote, self.matched) = (term, None, None);
        }
    }

    /// Section 5.4.1.
    pub(crate) fn is_at_least_as_up_to_date_as(&self, other: &Self) -> bool {
        match (self.log.last(), other.log.last()) {
            (own, theirs) if own == theirs => self.log.len() >= other.log.len(),
            (own, theirs) => own > theirs,
        }
    }
}

impl Model {
    pub(crate) fn random(seed: u64) -> Self {
        let mut rng = Runtime::new(seed, WakeOrder::Fifo).rng("model", &[]);
        let mut below = |bound: usize| usize::try_from(rng.below(bound as u64)).expect("small");
        let count = 3 + below(5);
        let mut model = Self { servers: vec![Server::default(); count] };
        for _ in 0..20 + below(60) {
            let (one, other) = (below(count), below(count));
            match below(6) {
                _ if model.servers[one].matched.is_none() && below(3) > 0 => {}
                _ if model.servers[one].matched.is_none() => {
                    model.campaign(one, (0..count).filter(|_| below(5) > 0));
                }
                0 | 1 => {
                    let leader = &mut model.servers[one];
                    leader.log.push(leader.term);
                }
                _ => model.replicate(one, other, 1 + below(8)),
            }
            // A leader is rare among the servers, so it gets extra turns.
            let leader = model.servers.iter().position(|it| it.matched.is_some());
            if let Some(leader) = leader.filter(|_| below(2) == 0) {
                let Server { log, term, .. } = &mut model.servers[leader];
                log.extend((below(2) == 0).then_some(*term));
                model.replicate(leader, other, 1 + below(8));
            }
        }
        model
    }

    fn campaign(&mut self, candidate: usize, reached: impl Iterator<Item = usize>) {
        let term = self.servers[candidate].term + 1;
        self.servers[candidate].see(term);
        self.servers[candidate].vote = Some(candidate);
        let (asker, mut votes) = (self.servers[candidate].clone(), 1);
        for voter in reached.filter(|it| *it != candidate) {
            let voter = &mut self.servers[voter];
            voter.see(term);
            if voter.term == term
                && voter.vote.is_none()
                && asker.is_at_least_as_up_to_date_as(voter)
            {
                (voter.vote, votes) = (Some(candidate), votes + 1);
            }
        }
        let count = self.servers.len();
        self.servers[candidate].matched = (2 * votes > count).then(|| vec![0; count]);
    }

    /// Copies up to `entries` entries, after the last one that both logs share.
    fn replicate(&mut self, from: usize, to: usize, entries: usize) {
        let (leader, count) = (self.servers[from].clone(), self.servers.len());
        let follower = &mut self.servers[to];
        if from == to || follower.term > leader.term {
            let term = follower.term;
            return self.servers[from].see(term);
        }
        follower.see(leader.term);
        let shared = follower.log.iter().zip(&leader.log).take_while(|(a, b)| a == b).count();
        let end = leader.log.len().min(shared + entries);
        if end > shared {
            follower.log = leader.log[..end].to_vec();
        }
        follower.commit = follower.commit.max(leader.commit.min(end));
        let Server { matched: Some(matched), commit, .. } = &mut self.servers[from] else { return };
        (matched[to], matched[from]) = (end, leader.log.len());
        let is_stored =
            |index: &usize| 2 * matched.iter().filter(|it| *it >= index).count() > count;
        let own = (1..=leader.log.len()).filter(|index| leader.log[index - 1] == leader.term);
        *commit = own.filter(is_stored).fold(*commit, usize::max);
    }

    /// The state after a candidate has won a term in which nobody had voted.
    pub(crate) fn after_win(&self, candidate: usize) -> Option<Self> {
        let mut next = self.clone();
        let highest = self.servers.iter().map(|it| it.term).max()?;
        next.servers[candidate].see(highest);
        next.campaign(candidate, 0..self.servers.len());
        next.servers[candidate].matched.is_some().then_some(next)
    }

    /// The fewest elections, one or two, that give a leader without this entry.
    pub(crate) fn elections_to_lose(&self, index: usize, term: u64) -> Option<u32> {
        let (all, count) = (0..self.servers.len(), self.servers.len());
        let lacks = |server: &Server| server.log.get(index - 1) != Some(&term);
        let winners: Vec<_> =
            all.clone().filter_map(|it| Some((it, self.after_win(it)?))).collect();
        if winners.iter().any(|it| lacks(&self.servers[it.0])) {
            return Some(1);
        }
        let allows_second = |(leader, mut first): (usize, Self)| {
            let Server { log, term, .. } = &mut first.servers[leader];
            log.push(*term);
            // Each server receives any number of entries, independently of the others.
            let states_of = |server: usize| -> Vec<Server> {
                let after = |entries| {
                    let mut next = first.clone();
                    next.replicate(leader, server, entries);
                    next.servers[server].clone()
                };
                // Unlike in the paper, OpenRaft's follower deletes a conflicting entry when it refuses a message, too.
                let mut refuser = after(0);
                let mut pairs = refuser.log.iter().zip(&first.servers[leader].log);
                let conflict = pairs.position(|(own, leaders)| own != leaders);
                refuser.log.truncate(conflict.unwrap_or(usize::MAX));
                (0..=first.servers[leader].log.len()).map(after).chain([refuser]).collect()
            };
            let states: Vec<_> = all.clone().map(states_of).collect();
            states.iter().flatten().filter(|it| lacks(it)).any(|candidate| {
                let can_vote = |own: &&Vec<Server>| {
                    own.iter().any(|it| candidate.is_at_least_as_up_to_date_as(it))
                };
                2 * states.iter().filter(can_vote).count() > count
            })
        };
        winners.into_iter().any(allows_second).then_some(2)
    }

    /// A model with these logs, in the highest term of any.
    pub(crate) fn of_logs(logs: &[Vec<u64>]) -> Self {
        let term = logs.iter().flatten().copied().max().unwrap_or(0);
        Self {
            servers: logs
                .iter()
                .map(|log| Server { term, log: log.clone(), ..Server::default() })
                .collect(),
        }
    }

    pub(crate) fn script(&self) -> String {
        let line = |(node, Server { term, vote, log, commit, .. }): (usize, &Server)| {
            let vote = vote.map(|it| format!("vote n{}", it + 1)).unwrap_or_default();
            format!("given n{node} log {log:?} term {term} {vote} commit {commit}\n")
        };
        let (count, lines) = (self.servers.len(), (1..).zip(&self.servers).map(line));
        format!(
            "option nodes = {count}\noption voters = {count}\noption clients = 0\n{}hold_timers\n",
            lines.collect::<String>()
        )
    }
}

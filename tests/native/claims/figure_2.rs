//! Enumerates the states that figure 2 of the Raft paper allows in a small cluster. It shares no code with the product.
//!
//! A call arrives at once or never. A node that refuses a vote learns nothing, and a node gives its vote only as it enters
//! a term. Neither hides a log or a leader, because a node can always time out into a term, and a lower term only allows more.

use std::collections::BTreeSet;

/// The terms of a log's entries.
pub(super) type Log = Vec<u8>;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Server {
    pub(super) log: Log,
    pub(super) term: u8,
    pub(super) leads: bool,
}

pub(super) type State = Vec<Server>;

#[derive(Clone, Copy)]
pub(super) struct Bounds {
    pub(super) entries: usize,
    pub(super) term: u8,
}

/// Servers with these logs, in the highest term of any entry, and without a leader.
pub(super) fn state_of(logs: &[Log]) -> State {
    let term = logs.iter().flatten().copied().max().unwrap_or(0);
    logs.iter().map(|log| Server { log: log.clone(), term, leads: false }).collect()
}

/// All states that follow from `start`, each with its servers in order.
pub(super) fn reachable(start: State, bounds: Bounds) -> BTreeSet<State> {
    let (mut seen, mut open) = (BTreeSet::new(), vec![start]);
    while let Some(state) = open.pop() {
        for mut next in successors(&state, bounds) {
            next.sort();
            if !seen.contains(&next) {
                seen.insert(next.clone());
                open.push(next);
            }
        }
    }
    seen
}

fn successors(state: &State, bounds: Bounds) -> Vec<State> {
    let mut all = vec![state.clone()];
    for (at, server) in state.iter().enumerate() {
        for term in server.term + 1..=bounds.term {
            all.extend(elections(state, at, term));
        }
        if !server.leads {
            continue;
        }
        if server.log.len() < bounds.entries {
            let mut next = state.clone();
            next[at].log.push(server.term);
            all.push(next);
        }
        for follower in (0..state.len()).filter(|it| *it != at && state[*it].term <= server.term) {
            // A follower deletes entries only for a conflicting one.
            for sent in (1..=server.log.len()).map(|end| &server.log[..end]) {
                if !state[follower].log.starts_with(sent) {
                    let mut next = state.clone();
                    next[follower] = Server { log: sent.to_vec(), term: server.term, leads: false };
                    all.push(next);
                }
            }
        }
    }
    all
}

/// The states in which a candidate has won this term, one for each majority.
pub(super) fn elections(state: &State, candidate: usize, term: u8) -> Vec<State> {
    let rank = |server: &Server| (server.log.last().copied(), server.log.len());
    let majorities = (0..1_u32 << state.len())
        .filter(|it| it >> candidate & 1 == 1 && it.count_ones() as usize == state.len() / 2 + 1);
    let elect = |majority: u32| {
        let mut next = state.clone();
        for (at, voter) in next.iter_mut().enumerate().filter(|it| majority >> it.0 & 1 == 1) {
            (voter.term < term && rank(voter) <= rank(&state[candidate])).then_some(())?;
            (voter.term, voter.leads) = (term, at == candidate);
        }
        Some(next)
    };
    majorities.filter_map(elect).collect()
}

//! Numbers for leader ids. The checkers compare terms as numbers.

use std::cell::RefCell;
use std::collections::BTreeMap;

use openraft::alias::{CommittedLeaderIdOf, LogIdOf, VoteOf};
use openraft::vote::{RaftLeaderId, RaftTerm, RaftVote};
use shardscope_runtime::id::{LEADERS_PER_TERM, ReplicaId};
use shardscope_runtime::probe::{LogPoint, VoteFact};

use crate::SimulatedConfig;

/// The numbers of all leader ids of a run.
pub(crate) struct Terms<C: SimulatedConfig> {
    nodes: Vec<C::NodeId>,
    /// Log ids name their leader in another form than votes do, which may not contain the node.
    committed: RefCell<BTreeMap<CommittedLeaderIdOf<C>, u64>>,
    one_leader_per_term: bool,
}

impl<C: SimulatedConfig> Terms<C> {
    pub(crate) fn new(nodes: Vec<C::NodeId>) -> Self {
        let leader = |node: &C::NodeId| C::LeaderId::new(C::Term::default(), node.clone());
        let first: Vec<_> = nodes.iter().map(|node| leader(node).to_committed()).collect();
        let one_leader_per_term = first.len() > 1 && first[0] == first[1];
        let terms = Self { nodes, committed: RefCell::default(), one_leader_per_term };
        // The initial membership has such a leader id without any vote.
        for node in &terms.nodes {
            terms.number(&leader(node));
        }
        terms
    }

    /// The position of a node, from 1.
    pub(crate) fn position(&self, node: &C::NodeId) -> u16 {
        let at = self.nodes.iter().position(|other| other == node);
        at.and_then(|at| u16::try_from(at + 1).ok()).unwrap_or(0)
    }

    fn number(&self, leader: &C::LeaderId) -> u64 {
        let term = leader.term().as_u64().unwrap_or(0);
        // Nobody was elected in term 0.
        let number = if self.one_leader_per_term || term == 0 {
            term
        } else {
            term * LEADERS_PER_TERM + u64::from(self.position(leader.node_id()))
        };
        self.committed.borrow_mut().insert(leader.to_committed(), number);
        number
    }

    /// Replaces what only the checkers know in one of their texts. They number leaders, and know several shards with
    /// replicas.
    pub(crate) fn in_words(&self, text: &str) -> String {
        let text = text.replace("the group has", "the log has").replace(" of the group", "");
        let mut words: Vec<String> = Vec::new();
        for word in text.split(' ') {
            let end = word.find(|c: char| !c.is_ascii_alphanumeric()).unwrap_or(word.len());
            let (name, rest) = word.split_at(end);
            let number = |text: &str| text.parse::<u64>().ok();
            let is_term = words.last().is_some_and(|before| before.ends_with("term"));
            words.push(match name.strip_prefix('r').and_then(number) {
                Some(node) => format!("n{node}{rest}"),
                None if is_term => match number(name).and_then(|number| self.leader(number)) {
                    Some(leader) => format!("{leader}{rest}"),
                    None => word.to_owned(),
                },
                None => word.to_owned(),
            });
        }
        let text = words.join(" ");
        let nodes = 1..=self.nodes.len();
        nodes.fold(text, |text, n| text.replace(&format!("n{n} on n{n} "), &format!("n{n} ")))
    }

    /// The leader with this number, as OpenRaft shows it.
    fn leader(&self, number: u64) -> Option<String> {
        let committed = self.committed.borrow();
        committed.iter().find(|(_, of)| **of == number).map(|(leader, _)| leader.to_string())
    }

    pub(crate) fn vote(&self, vote: &VoteOf<C>) -> VoteFact {
        let leader = vote.leader_id();
        VoteFact {
            term: self.number(leader),
            candidate: ReplicaId(self.position(leader.node_id()).into()),
            won: vote.is_committed(),
        }
    }

    pub(crate) fn log_id(&self, at: &LogIdOf<C>) -> LogPoint {
        let term = self.committed.borrow().get(at.committed_leader_id()).copied().unwrap_or(0);
        LogPoint { term, index: at.index() }
    }
}

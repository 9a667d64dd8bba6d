//! The majorities that a sentence is about: of the voters that have stored an entry, have voted, or are working.

use serde::Serialize;

use super::{Source, Subject};
use crate::cluster::{log_of, voter_sets};
use crate::view::{Effect, ReplicaView, RoleView};
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::majority::majority_of;
use shardscope_core::raft::types::{Entry, EntryPayload, Membership};
use shardscope_core::traffic::Traffic;

/// A set of voters, of which a majority is needed. A joint configuration has two.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Quorum {
    /// The nodes of the voters.
    pub nodes: Vec<u16>,
    /// Those that count so far.
    pub counted: Vec<u16>,
    /// The size of their majority.
    pub needed: usize,
    /// What the counted voters have done, such as `have it on disk`.
    pub claim: String,
    /// Whether a majority does not commit the entry, because it is from an older term than the leader.
    pub is_of_old_term: bool,
    /// Whether the log of a later leader excludes the entry, so that no count can commit it.
    pub is_replaced: bool,
}

impl Source<'_> {
    pub(super) fn quorums(&self, shard: ShardId, entry: Option<&Entry>) -> Vec<Quorum> {
        let newest = |counts: &dyn Fn(&ReplicaView) -> bool| {
            let membership = |it: &ReplicaView| {
                self.cluster.node(NodeId(it.node)).ok()?.newest_membership(shard)
            };
            let known = self.replicas(shard).filter_map(|it| Some((it, membership(it)?)));
            let best =
                known.max_by_key(|(it, _)| (counts(it), it.role == RoleView::Leader, it.last_log));
            best.map(|(_, membership)| membership)
        };
        let leaders = || self.replicas(shard).filter(|it| it.role == RoleView::Leader);
        let is_of_old_term = entry.is_some_and(|entry| {
            let (index, term) = (entry.log_id.index, entry.log_id.leader_id.term);
            let committed = self.past.and_then(|past| past.committed.get(&shard));
            self.replicas(shard).map(|it| &it.committed).chain(committed).all(|it| *it < index)
                && self.replicas(shard).any(|it| it.term > term)
                // An isolated candidate has a higher term, but the leader can still commit.
                && leaders().map(|it| it.term).max() != Some(term)
        });
        let is_replaced = entry.is_some_and(|entry| {
            let mut rivals = leaders().filter_map(|it| self.read(it, entry.log_id.index));
            rivals.any(|it| it.log_id.leader_id.term > entry.log_id.leader_id.term)
                || self.conflicts(shard, entry)
        });
        let count =
            |membership: Option<Membership>, claim: &str, counts: &dyn Fn(&ReplicaView) -> bool| {
                let quorum = |nodes: Vec<u16>| {
                    let voters = self.replicas(shard).filter(|it| nodes.contains(&it.node));
                    let counted = voters.filter(|it| counts(it)).map(|it| it.node).collect();
                    Quorum {
                        counted,
                        needed: majority_of(nodes.len()),
                        nodes,
                        claim: claim.into(),
                        is_of_old_term,
                        is_replaced,
                    }
                };
                membership.iter().flat_map(voter_sets).map(quorum).collect()
            };
        match (self.subject, entry) {
            (Subject::Votes(_, node), _) => {
                count(newest(&|_| true), "votes are in", &|it| self.has_vote_of(node, it))
            }
            (Subject::Voters(_), _) => {
                let (nodes, claim) = self.working_side(shard);
                count(newest(&|_| true), claim, &|it| nodes.contains(&it.node))
            }
            (_, Some(entry)) => {
                let index = entry.log_id.index;
                let is_in_snapshot =
                    |it: &ReplicaView| index <= it.applied && self.read(it, index).is_none();
                let has = |it: &ReplicaView| self.has_flushed(it, entry) || is_in_snapshot(it);
                let membership = match &entry.payload {
                    EntryPayload::Membership(own) => Some(own.clone()),
                    _ => newest(&has),
                };
                let mut in_row = self.replicas(shard).filter_map(|it| self.read(it, index));
                let claim = match in_row.all(|it| it.log_id == entry.log_id) {
                    true => "have it on disk".into(),
                    false => format!("have the entry of term {}", entry.log_id.leader_id.term),
                };
                count(membership, &claim, &has)
            }
            (_, None) => Vec::new(),
        }
    }

    /// Whether a replica has voted for the candidate on this node, in the candidate's term.
    pub(super) fn has_voted_for(&self, node: NodeId, voter: &ReplicaView) -> bool {
        let candidate = self.replicas(ShardId(voter.shard)).find(|it| it.node == node.0);
        let vote =
            log_of(NodeId(voter.node), ShardId(voter.shard), self.cluster).and_then(|it| it.vote());
        candidate.zip(vote).is_some_and(|(candidate, vote)| {
            (vote.leader_id.term, vote.leader_id.voted_for)
                == (candidate.term, ReplicaId(candidate.id))
                && self
                    .past
                    .is_none_or(|past| past.has_granted(NodeId(voter.node), node, candidate.term))
        })
    }

    /// Whether the candidate also knows of that vote.
    fn has_vote_of(&self, node: NodeId, voter: &ReplicaView) -> bool {
        let travels = self.carriers.iter().any(|it| it.is_reply_of(NodeId(voter.node)));
        let knows = |it: &ReplicaView| {
            it.role == RoleView::Leader && !travels || it.votes_heard.contains(&voter.node)
        };
        let has_granted = |it: &ReplicaView| match self.past {
            Some(past) => past.has_granted(NodeId(voter.node), node, it.term),
            None => self.has_voted_for(node, voter),
        };
        let mut replicas = self.replicas(ShardId(voter.shard));
        voter.node == node.0 || replicas.any(|it| it.node == node.0 && has_granted(it) && knows(it))
    }

    /// The most working voters that one of them reaches, and what their count means.
    fn working_side(&self, shard: ShardId) -> (Vec<u16>, &'static str) {
        let working =
            self.replicas(shard).filter(|it| it.role != RoleView::Learner && self.works(it));
        let working: Vec<u16> = working.map(|it| it.node).collect();
        let passes =
            |from, to| self.cluster.wire.passes(&Traffic::between(NodeId(from), NodeId(to)));
        let reached = |own: &u16| -> Vec<u16> {
            working.iter().copied().filter(|it| passes(*own, *it) && passes(*it, *own)).collect()
        };
        let has_cut = self.view.links.iter().any(|link| link.cut);
        let text = if has_cut { "voters work together" } else { "voters are working" };
        (working.iter().map(reached).max_by_key(Vec::len).unwrap_or_default(), text)
    }

    fn works(&self, replica: &ReplicaView) -> bool {
        let health = self.view.health(replica.node);
        replica.range.is_some() && health.can_store() && !health.has(Effect::Isolates)
    }
}

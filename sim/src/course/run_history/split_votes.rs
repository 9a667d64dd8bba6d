//! Finds the terms in which several candidates have kept each other from a majority.

use litemap::LiteMap;

use crate::cluster::Cluster;
use shardscope_core::event::{EventKind, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::majority::is_majority;
use shardscope_core::network::Payload;
use shardscope_core::node::Node;
use shardscope_core::replica::ReplicaStatus;
use shardscope_core::traffic::{Endpoint, MessageKind, Traffic};

#[derive(Default)]
pub(super) struct SplitVotes {
    /// The term and the candidate of the last vote that each node has sent in each shard.
    grants: LiteMap<(ShardId, NodeId), (u64, NodeId)>,
    /// The term of each shard's last split vote.
    found: LiteMap<ShardId, u64>,
}

pub(crate) struct SplitVote {
    pub(crate) candidates: Vec<NodeId>,
    pub(crate) term: u64,
}

impl SplitVotes {
    /// Notes the message in which a node grants its vote.
    pub(super) fn note_grant(&mut self, event: &EventKind, cluster: &Cluster) {
        if let EventKind::MessageSent {
            shard: Some(shard),
            from: Endpoint::Node(voter),
            to: Endpoint::Node(candidate),
            ..
        } = *event
            && let Some((term, _)) = cluster.running_replica(voter, shard).and_then(|it| it.vote)
        {
            self.grants.insert((shard, voter), (term, candidate));
        }
    }

    /// A split vote is certain if the newest term has several candidates, all answers have arrived, and the voters that
    /// are left would give none of them a majority.
    pub(super) fn find_new(&mut self, shard: ShardId, cluster: &Cluster) -> Option<SplitVote> {
        let nodes = || cluster.nodes.iter().map(Node::id);
        let replicas: Vec<_> =
            nodes().filter_map(|it| cluster.running_replica(it, shard)).collect();
        let term = replicas.iter().filter_map(|it| Some(it.raft.as_ref()?.term)).max()?;
        let is_candidate = |it: &&ReplicaStatus| {
            it.raft.as_ref().is_some_and(|it| (it.role, it.term) == (Role::Candidate, term))
        };
        let candidates = || replicas.iter().filter(is_candidate);
        let has_lost = |candidate: &ReplicaStatus| {
            let own = candidate.address;
            let may_vote = |node: &NodeId| match replicas.iter().find(|it| it.address.node == *node)
            {
                Some(&ReplicaStatus { vote: Some(vote), .. }) if vote.0 == term => {
                    vote.1 == own.replica
                }
                Some(_) => passes_votes(own.node, *node, shard, cluster),
                // A vote counts even if its voter has crashed since.
                None => self.grants.get(&(shard, *node)) == Some(&(term, own.node)),
            };
            !is_majority(nodes().filter(may_vote).count(), voters_of(candidate))
        };
        // Then the candidates have lost to a wall, and not to each other.
        let leads = |it: &ReplicaStatus| {
            let is_working =
                || is_majority(cluster.reached_by(it.address.node, shard), voters_of(it));
            it.raft.as_ref().is_some_and(|raft| {
                raft.role == Role::Leader && (raft.term == term || is_working())
            })
        };
        let is_under_way = || {
            cluster.wire.in_flight(|mut all| {
                (&mut all).any(|(it, _)| {
                    it.shard == Some(shard) && it.payload.kind() == MessageKind::Vote
                })
            })
        };
        let is_split = candidates().count() > 1
            && !replicas.iter().any(leads)
            && candidates().all(has_lost)
            && !is_under_way();
        (is_split && self.found.insert(shard, term) != Some(term)).then(|| SplitVote {
            candidates: candidates().map(|it| it.address.node).collect(),
            term,
        })
    }
}

pub(crate) fn voters_of(replica: &ReplicaStatus) -> usize {
    replica.descriptor.iter().flat_map(|it| &it.members).filter(|it| it.voter).count()
}

pub(crate) fn passes_votes(from: NodeId, to: NodeId, shard: ShardId, cluster: &Cluster) -> bool {
    let votes = Traffic::between(from, to).of_shard(shard).of_kind(MessageKind::Vote);
    from == to || cluster.is_up(to) && cluster.wire.passes(&votes)
}

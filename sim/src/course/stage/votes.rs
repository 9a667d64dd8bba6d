//! Whom a replica has voted for, and why it refuses its vote.

use std::time::Duration;

use super::Past;
use crate::cluster::{Cluster, log_of};
use shardscope_core::event::Role;
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::node::Node;
use shardscope_core::plant::Plant;
use shardscope_core::raft::log_store::LogStore;
use shardscope_core::raft::rows;

/// The node that the stored vote of a replica names.
pub(crate) fn voted_for(node: NodeId, replica: ReplicaId, cluster: &Cluster) -> Option<NodeId> {
    let disk = cluster.node(node).ok()?.disk();
    let chosen = LogStore::new(disk.clone(), replica).vote()?.leader_id.voted_for;
    let shard = rows::shard_of(disk, replica);
    let mut holders = cluster.nodes.iter();
    holders.find(|it| rows::shard_of(it.disk(), chosen) == shard).map(Node::id)
}

/// The reason for a refused vote. OpenRaft's answer has none, so it is read from the voter's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NoVote {
    Leads,
    HearsLeader,
    /// Its leader is silent, but the lease has not ended.
    AwaitsLeader,
    NewerLog,
    IsCandidate,
    VotedFor(NodeId),
    /// It has learned of that node's campaign from an answer, and stored the vote that came with it.
    Adopted(NodeId),
    LaterTerm,
    /// It was given the candidate's term without a vote.
    SameTerm,
    /// The candidate has timed out again, and this is the answer to its earlier request.
    NotAsked,
}

impl NoVote {
    /// `None` if the voter has voted for the candidate, or if that node is no candidate. The checks are in OpenRaft's
    /// order.
    pub(crate) fn of(
        voter: NodeId,
        candidate: NodeId,
        shard: ShardId,
        cluster: &Cluster,
        past: Option<&Past>,
    ) -> Option<Self> {
        let (own, asker) =
            (cluster.running_replica(voter, shard)?, cluster.running_replica(candidate, shard)?);
        let (raft, term) = (own.raft?, asker.raft.filter(|it| it.role == Role::Candidate)?.term);
        if own.vote == Some((term, asker.address.replica)) {
            return None;
        }
        let follows_other = raft.leader.is_some_and(|it| it != asker.address.replica);
        let heard_within = |ms| {
            follows_other
                && own.since_leader_message.is_some_and(|it| it < Duration::from_millis(ms))
        };
        let last = |node| log_of(node, shard, cluster)?.last_log_id();
        let chosen = || {
            own.descriptor?
                .members
                .iter()
                .find(|it| own.vote == Some((term, it.replica)))
                .map(|it| it.node)
        };
        Some(match () {
            () if raft.role == Role::Leader => Self::Leads,
            () if heard_within(cluster.options.heartbeat_ms * 3 / 2) => Self::HearsLeader,
            () if heard_within(cluster.options.election_timeout_ms.1) => Self::AwaitsLeader,
            () if last(voter) > last(candidate)
                && cluster.options.plant != Some(Plant::VoteIgnoresLog) =>
            {
                Self::NewerLog
            }
            () if raft.term > term => Self::LaterTerm,
            () if (raft.role, raft.term) == (Role::Candidate, term) => Self::IsCandidate,
            // After a restart, a follower waits for a whole lease.
            () if follows_other && raft.term < term => Self::AwaitsLeader,
            () => match chosen() {
                Some(node) if past.is_some_and(|it| !it.grants(voter, node, term)) => {
                    Self::Adopted(node)
                }
                Some(node) => Self::VotedFor(node),
                None if own.vote == Some((term, rows::NODE)) => Self::SameTerm,
                None => Self::NotAsked,
            },
        })
    }

    /// As the end of a sentence, and as two labels.
    pub(crate) fn words(self) -> [String; 3] {
        match self {
            Self::Leads => ["it is the leader", "is the leader", "leads"],
            Self::HearsLeader => ["it still hears a leader", "hears a leader", "no: leader"],
            Self::AwaitsLeader => {
                ["it still waits for its last leader", "awaits its leader", "no: lease"]
            }
            Self::NewerLog => ["its own log is newer", "own log is newer", "no: newer"],
            Self::IsCandidate => ["it has voted for itself", "voted for itself", "for itself"],
            Self::LaterTerm => ["it is in a later term", "later term", "no: term"],
            Self::SameTerm => ["it is already in that term", "same term", "no: term"],
            Self::NotAsked => {
                ["the newest request has not reached it", "not asked yet", "not asked"]
            }
            Self::Adopted(node) => {
                return [
                    format!("it has adopted another node's vote for {node}"),
                    format!("bound to {node}"),
                    "no: bound".into(),
                ];
            }
            Self::VotedFor(node) => {
                return [
                    format!("it has voted for {node} in this term"),
                    format!("voted for {node}"),
                    format!("for {node}"),
                ];
            }
        }
        .map(Into::into)
    }
}

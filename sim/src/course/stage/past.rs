//! What a lesson shows of the past, so that its last picture explains itself: lost data, skipped entries and elections.

use litemap::LiteMap;

use super::calls::Calls;
use super::entries::{SEARCHED_ENTRIES, has_flushed_entry, serial_of};
use super::votes::NoVote;
use crate::cluster::{Cluster, log_of};
use crate::phase::PhasePlan;
use shardscope_core::event::{EventKind, Role};
use shardscope_core::id::{ClientId, NodeId, ShardId};
use shardscope_core::message::Message;
use shardscope_core::node::Node;
use shardscope_core::operation::WriteAnswer;
use shardscope_core::raft::message::RaftReply;
use shardscope_core::raft::types::{Entry, EntryPayload, Part, ReplicaRows};
use shardscope_core::traffic::{Endpoint, MessageKind};

/// More skipped entries than the logs of a lesson show.
const SKIPPED_MAX: usize = 16;

#[derive(Default)]
pub(crate) struct Past {
    /// The entries that were applied without an effect: shard, index, and a word for that.
    pub(super) skipped: Vec<(u64, u64, &'static str)>,
    pub(super) nodes: LiteMap<NodeId, NodePast>,
    /// The last index that a replica of each shard has applied. A leader that crashes may be the only one that knew.
    pub(super) committed: LiteMap<ShardId, u64>,
    pub(crate) calls: Calls,
}

#[derive(Default)]
pub(super) struct NodePast {
    /// The newest write or replica that was only in memory before the last command.
    unflushed: Option<Unflushed>,
    /// The same at its last crash, until the node gets it back.
    pub(super) lost: Option<Unflushed>,
    /// The term in which it leads the first shard.
    leads_in: Option<u64>,
    /// The higher term that has ended its last leadership.
    pub(super) deposed_by: Option<u64>,
    /// The elections that it has started since it last won one.
    pub(super) campaigns: u32,
    /// Its last answer to each candidate: the term, and the reason if it refused.
    answers: LiteMap<NodeId, (u64, Result<(), NoVote>)>,
    /// The sender of each request for a vote that it has not answered yet.
    asked_by: Vec<NodeId>,
}

pub(super) enum Unflushed {
    Entry(Entry),
    Replica(ShardId),
}

impl Unflushed {
    /// The client and the number of a write; `None` for a split or its new replica.
    fn serial(&self) -> Option<(ClientId, u64)> {
        let Self::Entry(entry) = self else { return None };
        serial_of(entry)
    }
}

impl Past {
    /// Whether a voter has sent its vote. One that learns of the campaign from others stores that vote, but never does.
    pub(crate) fn has_granted(&self, voter: NodeId, candidate: NodeId, term: u64) -> bool {
        voter == candidate || self.answer(voter, candidate, term) == Some(Ok(()))
    }

    /// The same, or it is about to.
    pub(super) fn grants(&self, voter: NodeId, candidate: NodeId, term: u64) -> bool {
        self.has_granted(voter, candidate, term)
            || self.nodes.get(&voter).is_some_and(|it| it.asked_by.contains(&candidate))
    }

    /// Why a voter has refused a candidate.
    pub(super) fn refusal(&self, voter: NodeId, candidate: NodeId, term: u64) -> Option<NoVote> {
        self.answer(voter, candidate, term)?.err()
    }

    /// What a voter has answered a candidate in a term. It may have voted in a later one since.
    fn answer(&self, voter: NodeId, candidate: NodeId, term: u64) -> Option<Result<(), NoVote>> {
        let (asked_in, answer) = self.nodes.get(&voter)?.answers.get(&candidate)?;
        (*asked_in == term).then_some(*answer)
    }

    pub(crate) fn note(&mut self, event: &EventKind, cluster: &Cluster) {
        if let EventKind::MessageSent {
            kind: MessageKind::Vote,
            reply: true,
            shard: Some(shard),
            from: Endpoint::Node(voter),
            to: Endpoint::Node(node),
            id,
            ..
        } = *event
        {
            let asked_by = &mut self.nodes.entry(voter).or_default().asked_by;
            asked_by.iter().position(|it| *it == node).map(|at| asked_by.remove(at));
            let refusal = || {
                let why = NoVote::of(voter, node, shard, cluster, Some(self))?;
                Some((cluster.running_replica(node, shard)?.raft?.term, Err(why)))
            };
            if let Some(answer) =
                granted_term(id, cluster).map(|term| (term, Ok(()))).or_else(refusal)
            {
                self.nodes.entry(voter).or_default().answers.insert(node, answer);
            }
        }
        if let EventKind::MessageDelivered {
            kind: MessageKind::Vote,
            reply: false,
            from: Endpoint::Node(node),
            to: Endpoint::Node(voter),
            ..
        } = *event
        {
            self.nodes.entry(voter).or_default().asked_by.push(node);
        }
        let Some(past) = event.node().map(|node| self.nodes.entry(node).or_default()) else {
            return;
        };
        match *event {
            EventKind::RoleChanged { shard: PhasePlan::PARENT, role, term, .. } => {
                if past.leads_in.take().is_some_and(|led| led < term) {
                    past.deposed_by = Some(term);
                }
                past.campaigns += u32::from(role == Role::Candidate);
                if role == Role::Leader {
                    (past.leads_in, past.deposed_by, past.campaigns) = (Some(term), None, 0);
                }
            }
            EventKind::Applied { shard, index, .. } => {
                let committed = self.committed.entry(shard).or_default();
                *committed = index.max(*committed);
            }
            EventKind::TransferStarted { .. } => past.leads_in = None,
            EventKind::NodeCrashed { .. } => {
                (past.lost, past.leads_in) = (past.unflushed.take(), None);
                past.asked_by.clear();
            }
            EventKind::WriteApplied { shard, index, fresh: false, .. } => {
                self.skip((shard.0, index, "skipped"));
            }
            EventKind::StaleRefused { shard, index, .. } => self.skip((shard.0, index, "refused")),
            EventKind::WriteApplied {
                shard, index, answer: WriteAnswer::Unequal { .. }, ..
            } => self.skip((shard.0, index, "no match")),
            EventKind::WriteApplied { client, serial, .. } => {
                drop(past.lost.take_if(|it| it.serial() == Some((client, serial))));
            }
            EventKind::SplitApplied { .. } => drop(past.lost.take_if(|it| it.serial().is_none())),
            _ => {}
        }
    }

    fn skip(&mut self, skipped: (u64, u64, &'static str)) {
        if !self.skipped.contains(&skipped) {
            self.skipped.truncate(SKIPPED_MAX - 1);
            self.skipped.insert(0, skipped);
        }
    }

    /// Call this before each command, because a flush has no event.
    pub(crate) fn look_at_memory(&mut self, cluster: &Cluster) {
        for node in &cluster.nodes {
            self.nodes.entry(node.id()).or_default().unflushed = unflushed(node, cluster);
        }
    }
}

fn unflushed(node: &Node, cluster: &Cluster) -> Option<Unflushed> {
    node.replica_statuses().iter().rev().find_map(|replica| {
        let address = replica.address;
        let record = address.replica.row(Part::Record);
        if !node.disk().has_flushed(&(record..=record)) {
            return Some(Unflushed::Replica(address.shard));
        }
        let entries = log_of(node.id(), address.shard, cluster)?
            .tail(SEARCHED_ENTRIES as usize, Entry::clone);
        let last = entries.iter().rfind(|it| matches!(it.payload, EntryPayload::Normal(_)))?;
        (!has_flushed_entry(node.id(), address.replica, last, cluster))
            .then(|| Unflushed::Entry(last.clone()))
    })
}

/// The term of the vote that a travelling message grants.
fn granted_term(id: u64, cluster: &Cluster) -> Option<u64> {
    cluster.read_message(id, |message| match &message.payload {
        Message::RaftReply(RaftReply::Vote { response, .. }) if response.vote_granted => {
            Some(response.vote.leader_id.term)
        }
        _ => None,
    })
}

//! The latest calls between replicas, each with the state in which it found its receiver, and its reply.
//!
//! OpenRaft's replies give no reasons, and a follower cuts its log in the step in which it finds a conflict. So the
//! receiver's state is read before each step, until the request arrives.

use std::collections::VecDeque;

use litemap::LiteMap;

use super::entries::read;
use super::votes::voted_for;
use crate::cluster::Cluster;
use shardscope_core::event::EventKind;
use shardscope_core::id::{NodeId, ReplicaId};
use shardscope_core::message::Message;
use shardscope_core::network::{CallId, Envelope};
use shardscope_core::raft::log_store::LogStore;
use shardscope_core::raft::message::{AppendEntriesResponse, RaftMessage, RaftReply, Rpc};
use shardscope_core::raft::types::LogId;
use shardscope_core::traffic::Endpoint;

/// More calls than nine nodes have under way.
const CALLS_MAX: usize = 32;

#[derive(Default)]
pub(crate) struct Calls {
    pub(super) latest: VecDeque<Call>,
    /// The term of the last entries that were sent to each replica, and the index of the first of them.
    pub(super) sent_from: LiteMap<ReplicaId, (u64, u64)>,
    /// The request of the call that the current event belongs to.
    current: Option<u64>,
}

#[derive(Clone)]
pub(crate) struct Call {
    /// The id of the request.
    pub(crate) id: u64,
    /// What its reply names.
    number: Option<CallId>,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) request: RaftMessage,
    pub(super) receiver: Receiver,
    pub(super) has_arrived: bool,
    /// With the id of its message.
    pub(super) reply: Option<(u64, RaftReply)>,
}

/// What a replica compares a request with.
#[derive(Clone, Copy, Default)]
pub(super) struct Receiver {
    pub(super) term: u64,
    pub(super) voted_for: Option<NodeId>,
    /// Whether it knows the leader of that term.
    pub(super) has_leader: bool,
    /// The term and the index of its last entry.
    pub(super) last: (u64, u64),
    /// The term of its entry before the new ones; `None` if its log has none there.
    pub(super) previous_term: Option<u64>,
}

/// A follower has refused entries, because it lacks the leader's entry before them.
#[derive(Clone, Copy)]
pub(crate) struct Mismatch {
    pub(crate) node: NodeId,
    pub(crate) index: u64,
    /// Whether it has an entry of another term there.
    pub(crate) has_other: bool,
    /// The leader's term.
    pub(crate) term: u64,
}

impl Calls {
    pub(crate) fn note(&mut self, event: &EventKind, cluster: &Cluster) {
        self.current = match *event {
            EventKind::MessageSent { id, .. } => cluster.read_message(id, |it| self.add(it)),
            EventKind::MessageDelivered { id, .. } => {
                let is_it =
                    |it: &&mut Call| it.id == id || it.reply.as_ref().is_some_and(|it| it.0 == id);
                self.latest.iter_mut().find(is_it).map(|call| {
                    call.has_arrived = true;
                    call.id
                })
            }
            _ => None,
        };
    }

    /// Returns the request of the call that the message belongs to.
    fn add(&mut self, message: &Envelope<Message>) -> Option<u64> {
        let (Endpoint::Node(from), Endpoint::Node(to)) = (message.from, message.to) else {
            return None;
        };
        let request = match &message.payload {
            Message::Raft(request) => request.clone(),
            Message::RaftReply(reply) => {
                let call = self.latest.iter_mut().find(|it| it.number == message.in_reply_to)?;
                call.reply.get_or_insert((message.id, reply.clone()));
                return Some(call.id);
            }
            _ => return None,
        };
        match &request.rpc {
            Rpc::Append(append) => {
                if let Some(first) = append.entries.first() {
                    self.sent_from
                        .insert(request.to, (append.vote.leader_id.term, first.log_id.index));
                }
            }
            Rpc::Vote(_) | Rpc::PreVote(_) | Rpc::Snapshot { .. } => {}
            _ => return None,
        }
        if self.latest.len() == CALLS_MAX {
            self.latest.pop_front();
        }
        let (id, receiver) = (message.id, Receiver::default());
        self.latest.push_back(Call {
            id,
            number: message.call,
            from,
            to,
            request,
            receiver,
            has_arrived: false,
            reply: None,
        });
        Some(id)
    }

    /// Call this after the events of each step.
    pub(crate) fn look_at_receivers(&mut self, cluster: &Cluster) {
        self.current = None;
        for call in self.latest.iter_mut().filter(|it| !it.has_arrived) {
            call.receiver = Receiver::of(call, cluster).unwrap_or_default();
        }
    }

    /// The call that the current event belongs to.
    pub(crate) fn current(&self) -> Option<&Call> {
        self.find(self.current?)
    }

    pub(crate) fn find(&self, request: u64) -> Option<&Call> {
        self.latest.iter().find(|it| it.id == request)
    }
}

impl Call {
    pub(crate) fn mismatch(&self) -> Option<Mismatch> {
        let (Rpc::Append(append), Some((_, RaftReply::Append(AppendEntriesResponse::Conflict)))) =
            (&self.request.rpc, &self.reply)
        else {
            return None;
        };
        let (index, has_other) = (append.prev_log_id?.index, self.receiver.previous_term.is_some());
        // A new replica refuses everything until it has a snapshot.
        (index > 0).then_some(Mismatch {
            node: self.to,
            index,
            has_other,
            term: append.vote.leader_id.term,
        })
    }
}

impl Receiver {
    fn of(call: &Call, cluster: &Cluster) -> Option<Self> {
        let (node, replica) = (call.to, call.request.to);
        let log = LogStore::new(cluster.node(node).ok()?.disk().clone(), replica);
        let previous = match &call.request.rpc {
            Rpc::Append(append) => append.prev_log_id,
            _ => None,
        };
        let entry = previous.and_then(|it| read(cluster, node, replica, it.index));
        // A snapshot has only committed entries, so they are the leader's.
        let covered = previous.filter(|it| log.last_log_id().is_some() && it.index <= log.purged());
        let own = entry.map(|it| it.log_id).or(covered);
        let vote = log.vote()?;
        Some(Self {
            term: vote.leader_id.term,
            voted_for: voted_for(node, replica, cluster),
            has_leader: vote.committed,
            last: term_and_index(log.last_log_id()),
            previous_term: own.map(|it| it.leader_id.term),
        })
    }
}

/// Zeros for an empty log, as in the Raft paper.
pub(super) fn term_and_index(id: Option<LogId>) -> (u64, u64) {
    id.map_or((0, 0), |it| (it.leader_id.term, it.index))
}

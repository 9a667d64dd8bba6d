//! Serves the reads and writes of clients.
//!
//! Reads are linearizable on every replica. A follower asks its leader for a read index and waits until it
//! has applied that entry (TiKV: `replica_read`).

use std::time::Duration;

use super::{Replica, node_of};
use crate::id::{NodeId, ReplicaId};
use crate::key::Key;
use crate::message::{Message, PAGE_PAIRS_MAX, Reply, Request};
use crate::operation::{ReadMode, ReadPolicy, WriteAnswer};
use crate::probe::{ProofKind, ReplyProof};
use crate::raft::config::UNAPPLIED_MAX;
use crate::raft::entry::{Applied, Proposal, Write};
use crate::raft::{RaftHandle, ReadError, WriteError};
use crate::traffic::Endpoint;

impl Replica {
    /// Proposes a write, and waits until it is committed and applied on this replica. Returns the answer and its proof.
    ///
    /// # Errors
    /// The reply for the client, if the write is not known to be applied.
    pub(crate) async fn write(&self, write: Write) -> Result<(WriteAnswer, ReplyProof), Reply> {
        let raft = self.raft().ok_or(Reply::ShardNotFound)?;
        lesson_plant!(WriteAnsweredBeforeCommit if raft.is_leader() => {
            let proof = self.proof(&raft, ProofKind::AppliedEntry);
            self.spawn(async move { _ = raft.propose(Proposal::Write(write), Duration::MAX).await });
            return Ok((WriteAnswer::Done, proof));
        });
        let answered = raft.machine().answered(&write);
        plant!(DoneWriteProposedAnew => let answered = None);
        if let Some(answer) = answered {
            // This is a retry of a write that is already applied.
            return Ok((answer, self.proof(&raft, ProofKind::RetriedWrite)));
        }
        lesson_plant!(OldEntryCounted if raft.counts_old_entry(&write, self.0.context.timeouts.serve).await => {
            return Ok((WriteAnswer::Done, self.proof(&raft, ProofKind::RetriedWrite)));
        });
        // While a disk or the apply loop is stuck, clients retry, and each attempt adds an entry.
        if raft.unfinished() >= UNAPPLIED_MAX {
            return Err(Reply::Busy);
        }
        match raft.propose(Proposal::Write(write), self.0.context.timeouts.serve).await {
            Ok((term, Applied::Written { answer, .. })) => {
                let replica = self.0.address.replica;
                Ok((answer, ReplyProof { replica, term, kind: ProofKind::AppliedEntry }))
            }
            Ok((_, Applied::SessionExpired)) => Err(Reply::SessionExpired),
            Ok((_, Applied::Frozen)) => Err(Reply::NotReady),
            Ok(_) => Err(Reply::EpochNotMatch(Vec::new())),
            Err(WriteError::NotLeader(leader)) => Err(self.not_leader(&raft, leader)),
            // The raft of a follower with a stuck disk answers nothing while it stores a vote.
            Err(WriteError::NotYet) if !raft.is_leader() => Err(self.not_leader(&raft, None)),
            // A leader with a stuck disk cannot even store that it has handed over.
            Err(WriteError::NotYet) if raft.is_transferring() => Err(Reply::Unknown),
            Err(WriteError::NotYet) => Err(Reply::NotYet),
            Err(_) => Err(Reply::Unknown),
        }
    }

    /// Waits until a read of the applied state is linearizable. Returns the proof.
    ///
    /// # Errors
    /// The reply for the client.
    pub(crate) async fn read_barrier(&self, mode: ReadMode) -> Result<ReplyProof, Reply> {
        let raft = self.raft().ok_or(Reply::ShardNotFound)?;
        plant!(WokenLeaderBelieved if self.is_woken_leader(&raft) => {
            return Ok(self.proof(&raft, ProofKind::Quorum));
        });
        let ready = if mode.allow_follower && !raft.is_leader() {
            let ready = self.follower_read_barrier(&raft, mode.policy).await;
            let kind = ProofKind::FollowerRead { lease: mode.policy == ReadPolicy::Lease };
            ready.map(|()| self.proof(&raft, kind))
        } else {
            raft.read_barrier(mode.policy, self.0.context.timeouts.serve).await
        };
        ready.map_err(|error| match error {
            ReadError::NotLeader(leader) => self.not_leader(&raft, leader),
            ReadError::NoQuorum | ReadError::Behind => Reply::NotReady,
        })
    }

    /// Asks the leader for the read index, and waits until this replica has applied it.
    async fn follower_read_barrier(
        &self,
        raft: &RaftHandle,
        policy: ReadPolicy,
    ) -> Result<(), ReadError> {
        let context = &self.0.context;
        let leader = self.leader(raft).filter(|_| self.hears_from_leader());
        let leader = leader.ok_or(ReadError::NoQuorum)?;
        let node = member_node(raft, leader).ok_or(ReadError::NoQuorum)?;
        let from = Endpoint::Node(context.node);
        let to = Endpoint::Node(node);
        let request = Message::ReadIndex { leader, policy };
        let shard = Some(self.0.address.shard);
        let timeout = context.timeouts.serve;
        match context.network.call(from, to, shard, request, timeout).await {
            Ok(Message::ReadIndexReply(Some(index))) => {
                plant!(FollowerReadsTooEarly => return Ok(()));
                raft.wait_until_applied(index, timeout).await
            }
            _ => Err(ReadError::NoQuorum),
        }
    }

    /// The read index for a follower that serves a read; `None` if this replica cannot prove that it leads.
    pub(crate) async fn read_index(&self, policy: ReadPolicy) -> Option<u64> {
        self.raft()?.read_index(policy).await.ok()
    }

    /// Answers a read or a scan from the applied state.
    pub(crate) fn read(&self, request: &Request) -> Reply {
        let Some(raft) = self.raft() else { return Reply::NotReady };
        match *request {
            Request::Scan { start, end, .. } => page(&raft, start, end),
            Request::Read { key, .. } | Request::Write(Write { key, .. }) => {
                Reply::Value(raft.machine().get(key).map(|v| v.value))
            }
        }
    }

    /// Whether the replica holds `key` and has applied the epoch `version`; `None` if it is not running or
    /// uninitialized.
    pub(crate) fn serves(&self, key: Key, version: u64) -> Option<bool> {
        let raft = self.raft()?;
        raft.machine().state(|s| s.epoch.version == version && s.range.contains(key))
    }

    /// The node of the leader, if this replica knows it.
    pub(crate) fn leader_node(&self) -> Option<NodeId> {
        let raft = self.raft()?;
        member_node(&raft, self.leader(&raft)?)
    }

    /// The node of the leader, if this replica follows it and has no better reply to `request`. It has one if it may
    /// serve the read, has applied the write already, or knows another epoch.
    pub(crate) fn redirection(&self, request: &Request) -> Option<NodeId> {
        let (version, needs_leader) = match request {
            Request::Write(write) => {
                (write.version, self.raft()?.machine().answered(write).is_none())
            }
            Request::Read { version, mode, .. } | Request::Scan { version, mode, .. } => {
                (*version, !mode.allow_follower)
            }
        };
        let leader = self.leader_node().filter(|node| *node != self.0.address.node)?;
        let is_route_current = self.serves(request.keys().start, version)?;
        (needs_leader && is_route_current && self.hears_from_leader()).then_some(leader)
    }

    /// Whether a message of a leader arrived within the shortest election timeout. If not, the replica may
    /// soon have another leader.
    fn hears_from_leader(&self) -> bool {
        let context = &self.0.context;
        let timeout = Duration::from_millis(context.raft.election_timeout_min);
        let heard = self.0.leader_heard.get();
        heard.is_some_and(|at| context.runtime.now().since(at) < timeout)
    }

    fn not_leader(&self, raft: &RaftHandle, leader: Option<ReplicaId>) -> Reply {
        match leader {
            // This is a new leader whose lease has not started yet.
            None if raft.is_leader() => Reply::NotReady,
            leader => {
                let leader =
                    leader.or_else(|| self.leader(raft)).filter(|_| self.hears_from_leader());
                Reply::NotLeader(leader.and_then(|leader| member_node(raft, leader)))
            }
        }
    }

    /// The proof for an answer of this replica in its current term.
    fn proof(&self, raft: &RaftHandle, kind: ProofKind) -> ReplyProof {
        ReplyProof { replica: self.0.address.replica, term: raft.status().term, kind }
    }
}

/// The pairs from `start` to `end`, up to the end of the shard or of a page.
fn page(raft: &RaftHandle, start: Key, end: Key) -> Reply {
    let page = raft.machine().state(|state| {
        let last = end.min(state.range.end).max(start);
        let mut rest = state.data.range(start..last).map(|(key, v)| (key, v.value));
        let pairs: Vec<(Key, u64)> = rest.by_ref().take(PAGE_PAIRS_MAX).collect();
        let next = rest.next().map_or(last, |(key, _)| key);
        plant!(ScanMissesBorder if last < end && next == last => let next = Key(next.0 + 1));
        Reply::Page { pairs, next }
    });
    page.unwrap_or(Reply::NotReady)
}

/// The node of a member, by the applied membership.
pub(super) fn member_node(raft: &RaftHandle, replica: ReplicaId) -> Option<NodeId> {
    node_of(&raft.machine().descriptor()?, replica)
}

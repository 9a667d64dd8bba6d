//! Serves client requests: finds the replica that holds a key, or tells the client where the key is now.

use openraft::type_config::TypeConfigExt;

use super::Node;
use super::turns::Turn;
use crate::id::{NodeId, ReplicaId, ShardId};
use crate::key::{Key, KeyRange};
use crate::message::{Message, Reply, Request, Retry, ShardLocation};
use crate::network::ReplyTo;
use crate::operation::{ReadMode, ReadPolicy};
use crate::probe::{Answered, Fact, ReplyProof};
use crate::raft::entry::Write;
use crate::raft::message::C;
use crate::replica::Replica;
use crate::runtime::Time;
use crate::traffic::Endpoint;

/// The replica that served a request, the request with the version under which it did, its reply, and the proof that
/// the reply is correct.
pub(super) type Served = (Replica, Request, Reply, ReplyProof);

impl Node {
    /// Serves a client's request and replies.
    pub(super) async fn serve(self, reply_to: ReplyTo, shard: ShardId, request: Request) {
        let arrived = self.0.context.runtime.now();
        let served = match request {
            Request::Write(write) => self.write_across_split(shard, write).await,
            Request::Read { key, version, mode }
            | Request::Scan { start: key, version, mode, .. } => {
                self.read(shard, (key, version), mode, request).await
            }
        };
        let reply = match served {
            Ok((replica, request, reply, proof)) => {
                self.report_answer(&replica, arrived, (&request, &reply), proof);
                reply
            }
            Err(Reply::EpochNotMatch(_)) => {
                Reply::EpochNotMatch(self.current_shards(shard, request.keys().start))
            }
            Err(refused) => refused,
        };
        let write = matches!(request, Request::Write(_));
        self.0.context.network.reply(&reply_to, Message::Reply { write, reply });
    }

    /// Serves a write. If a split has outdated its route, and this node leads the half with its key, the write goes
    /// there instead of back to its client.
    async fn write_across_split(&self, shard: ShardId, write: Write) -> Result<Served, Reply> {
        self.0.writes.pass().await;
        let context = &self.0.context;
        let deadline = context.runtime.now() + context.timeouts.serve;
        let first = self.write(shard, write).await;
        let passing = self
            .after_split(shard, write)
            .filter(|_| matches!(first, Err(Reply::EpochNotMatch(_))));
        let Some((half, write)) = passing else { return first };
        plant!(PassingWriteAnsweredEarly => if let Some(served) = self.answer_early(&half, write) {
            return Ok(served);
        });
        half.set_used();
        let second = async {
            match half.leads_after_first_election().await {
                true => self.write(half.address().shard, write).await,
                false => first,
            }
        };
        C::timeout(deadline.since(context.runtime.now()), second)
            .await
            .unwrap_or(Err(Reply::NotYet))
    }

    /// The replica and the version for a write whose route a split on this node has outdated.
    pub(super) fn after_split(&self, shard: ShardId, write: Write) -> Option<(Replica, Write)> {
        let (half, write) = self.replica(shard)?.after_split(write)?;
        Some((self.replica(half)?, write))
    }

    pub(super) async fn write(&self, shard: ShardId, write: Write) -> Result<Served, Reply> {
        let replica = self.find(shard, write.key, write.version)?;
        let write = replica.behind_split(write);
        let (answer, proof) = replica.write(write).await?;
        Ok((replica, Request::Write(write), Reply::Written(answer), proof))
    }

    pub(super) async fn read(
        &self,
        shard: ShardId,
        (key, version): (Key, u64),
        mode: ReadMode,
        request: Request,
    ) -> Result<Served, Reply> {
        lesson_plant!(EpochCheckedOnlyForWrites => if let Some(replica) = self.replica(shard) {
            let proof = replica.read_barrier(mode).await?;
            return Ok((replica.clone(), request, replica.read(&request), proof));
        });
        let replica = self.find(shard, key, version)?;
        let proof = replica.read_barrier(mode).await?;
        plant!(ReadNotRechecked => return Ok((replica.clone(), request, replica.read(&request), proof)));
        // The shard may have been split or frozen while the read waited, or a newer replica may have replaced this one.
        // The newer replica may have less data, and the barrier does not hold for it.
        let now = self.find(shard, key, version)?;
        plant!(NewerReplicaReads => let replica = now.clone());
        if now.address() != replica.address() {
            return Err(Reply::NotReady);
        }
        let reply = now.read(&request);
        Ok((now, request, reply, proof))
    }

    /// The replica of `shard`, if it holds `key` at the epoch `version`, and is not frozen.
    fn find(&self, shard: ShardId, key: Key, version: u64) -> Result<Replica, Reply> {
        let replica = self.replica(shard);
        let serves = replica.as_ref().and_then(|replica| replica.serves(key, version));
        let is_frozen = replica.as_ref().and_then(Replica::frozen).is_some();
        plant!(FrozenShardServesReads => let is_frozen = false);
        match (replica, serves) {
            (_, Some(true)) if is_frozen => Err(Reply::NotReady),
            (Some(replica), Some(true)) => Ok(replica),
            (_, None) if self.locate(key).is_none() => Err(Reply::ShardNotFound),
            _ => Err(Reply::EpochNotMatch(Vec::new())),
        }
    }

    /// The shard that holds `key` here.
    pub(super) fn locate(&self, key: Key) -> Option<ShardLocation> {
        self.replicas().iter().find(|replica| replica.holds(key))?.located()
    }

    /// The shards from which a client can repair its stale route: `shard` as this node knows it, and the
    /// shard that now holds `key`.
    fn current_shards(&self, shard: ShardId, key: Key) -> Vec<ShardLocation> {
        let running = self.replica(shard).filter(|replica| replica.raft().is_some());
        let mut located: Vec<ShardLocation> =
            running.and_then(|r| r.located()).into_iter().collect();
        if !located.iter().any(|l| l.descriptor.range.contains(key)) {
            located.extend(self.locate(key));
        }
        located
    }

    /// Forwards a request if the client asks for that and another node leads. Otherwise it serves the request.
    pub(super) fn receive_retry(&self, reply_to: ReplyTo, shard: ShardId, retry: Retry) {
        let context = &self.0.context;
        let leader = retry.forward.then(|| self.replica(shard)?.leader_node()).flatten();
        match leader.filter(|node| *node != context.node) {
            Some(leader) => context.spawn(self.clone().forward(leader, reply_to, shard, retry)),
            None => self.enqueue(
                Turn::of(&retry, context.runtime.now()),
                reply_to,
                shard,
                retry.request,
            ),
        }
    }

    /// Forwards a request to a leader that the client cannot reach (TiKV's clients: `enable-forwarding`).
    async fn forward(self, leader: NodeId, reply_to: ReplyTo, shard: ShardId, retry: Retry) {
        let context = &self.0.context;
        let from = Endpoint::Node(context.node);
        let to = Endpoint::Node(leader);
        let timeout = context.timeouts.forwarded();
        let request_sent = Message::Retry(Retry { forward: false, ..retry });
        let answer = context.network.call(from, to, Some(shard), request_sent, timeout).await;
        let write = matches!(retry.request, Request::Write(_));
        let no_answer = Message::Reply { write, reply: Reply::Unknown };
        context.network.reply(&reply_to, answer.unwrap_or(no_answer));
    }

    /// Replies to a follower with the read index, if the replica that the follower believes to lead is on
    /// this node.
    pub(super) async fn answer_read_index(
        self,
        reply_to: ReplyTo,
        shard: ShardId,
        leader: ReplicaId,
        policy: ReadPolicy,
    ) {
        let index = match self.replica(shard).filter(|r| r.address().replica == leader) {
            Some(replica) => replica.read_index(policy).await,
            None => None,
        };
        self.0.context.network.reply(&reply_to, Message::ReadIndexReply(index));
    }

    /// Reports to the checkers a reply that the node is about to send.
    fn report_answer(
        &self,
        replica: &Replica,
        arrived: Time,
        (request, reply): (&Request, &Reply),
        proof: ReplyProof,
    ) {
        self.0.context.probe.record(|| {
            let (mut keys, version) = (request.keys(), request.version());
            if let Reply::Page { next, .. } = reply {
                keys = KeyRange { end: *next, ..keys };
            }
            let start = self.starts();
            let left = self.0.context.runtime.now();
            let descriptor = replica.descriptor().filter(|d| d.epoch.version == version);
            let range = descriptor.map(|d| d.range);
            let answered = Answered { start, arrived, left, keys, version, range, proof };
            Fact::Answered { address: replica.address(), answered }
        });
    }
}

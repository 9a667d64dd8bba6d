//! The subject of a sentence, and its picture: an entry in the logs, a quorum, or a key.
//!
//! A step of the narration names a [`Subject`]. The picture is read from the cluster at each moment, so a bracket fills
//! while the run plays. Nothing here changes the cluster.

mod board;
mod clients;
mod entries;
mod picture;
mod replicas;

use crate::cluster::Cluster;
use crate::view::{ReplicaView, View};
pub(crate) use board::{Board, BoardPast};
pub(crate) use clients::Exchange;
pub(crate) use entries::{SEARCHED_ENTRIES, Which, has_flushed_entry, log_of};
pub(crate) use picture::CloseUp;
use shardscope_core::id::{ClientId, NodeId, ShardId};
use shardscope_core::key::Key;
use shardscope_core::message::Message;
use shardscope_core::network::Envelope;
use shardscope_core::raft::message::{RaftMessage, RaftReply, Rpc};
use shardscope_core::raft::types::Entry;
use shardscope_core::runtime::Time;
use shardscope_core::traffic::Endpoint;

/// What a sentence is about.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Subject {
    /// The queues and the load of the nodes, which the scene itself shows.
    Load,
    /// An entry, in the logs of all replicas.
    Entry(ShardId, Which),
    /// The entries that only this former leader had.
    Divergence(ShardId, NodeId),
    /// The replicas that have confirmed an entry.
    Quorum(ShardId, Which),
    /// The voters that can take part in a write.
    Voters(ShardId),
    /// The votes for a candidate.
    Votes(ShardId, NodeId),
    /// The followers' election timeouts.
    Timeouts(ShardId),
    /// The leadership, or else a replica, on its way to a node.
    Handover {
        shard: ShardId,
        from: NodeId,
        to: NodeId,
        is_replica: bool,
    },
    /// The keys of two shards, or twice the same one, on each node.
    Ranges(ShardId, ShardId),
    /// The data of each replica, and the snapshots in flight.
    Data(ShardId),
    /// How much of the leader's log each replica has.
    Lag(ShardId),
    Clocks,
    /// The value of a key on each replica, and what a client wrote and read.
    Key(ClientId, Key),
    /// A client's routes, which replace this version of a shard.
    Routes(ClientId, ShardId, u64),
    /// Requests per second, before and after a change.
    Throughput(u64, u64),
    /// A median latency in nanoseconds, before and after a change.
    Latency(u64, u64),
}

/// What a picture needs from the past, because the cluster may no longer have it.
#[derive(Clone, Default)]
pub(crate) struct Remembered {
    /// The entries that are the subject.
    pub(crate) entries: Vec<Entry>,
    pub(crate) exchanges: Vec<Exchange>,
}

/// A message in flight that carries the subject.
pub(crate) struct Carrier {
    id: u64,
    from: Endpoint,
    to: Endpoint,
    content: String,
    pub(crate) sent: Time,
    pub(crate) due: Time,
}

/// The cluster at the moment of a picture.
struct Source<'a> {
    cluster: &'a Cluster,
    view: &'a View,
    carriers: &'a [Carrier],
}

impl Subject {
    /// The entry that it names, once a log has it.
    pub(crate) fn find_entry(self, cluster: &Cluster) -> Option<Entry> {
        let (Self::Entry(shard, which) | Self::Quorum(shard, which)) = self else { return None };
        which.find(shard, cluster)
    }

    /// The messages that carry it, oldest first.
    pub(crate) fn carriers(self, past: &Remembered, cluster: &Cluster) -> Vec<Carrier> {
        cluster.wire.in_flight(|messages| {
            let carriers = messages.filter(|(_, is_held)| !is_held).filter_map(|(message, _)| {
                let Envelope { id, from, to, sent, due, .. } = *message;
                Some(Carrier { id, from, to, sent, due, content: self.content_of(message, past)? })
            });
            carriers.collect()
        })
    }

    fn content_of(self, message: &Envelope<Message>, past: &Remembered) -> Option<String> {
        if message.shard != self.shards().first().copied() {
            return None;
        }
        let is_to = |node| message.to == Endpoint::Node(node);
        let rpc = match (self, &message.payload) {
            (_, Message::Raft(RaftMessage { rpc, .. })) => rpc,
            (Self::Votes(_, node), reply) if is_to(node) => return election_label(reply),
            _ => return None,
        };
        match (self, rpc) {
            (Self::Entry(..) | Self::Quorum(..), Rpc::Append(request)) => {
                let id = past.entries.first()?.log_id;
                request.entries.iter().find(|entry| entry.log_id == id).map(entries::content)
            }
            // The scene draws a snapshot with its keys.
            (Self::Data(_), Rpc::Snapshot { .. }) => Some(String::new()),
            (Self::Timeouts(_), Rpc::PreVote(_)) | (Self::Votes(..), Rpc::Vote(_)) => {
                election_label(&message.payload)
            }
            (Self::Handover { to, .. }, Rpc::Transfer(_)) if is_to(to) => Some("take over".into()),
            _ => None,
        }
    }

    fn shards(self) -> Vec<ShardId> {
        match self {
            Self::Entry(shard, _)
            | Self::Divergence(shard, _)
            | Self::Quorum(shard, _)
            | Self::Voters(shard)
            | Self::Votes(shard, _)
            | Self::Timeouts(shard)
            | Self::Handover { shard, .. }
            | Self::Data(shard)
            | Self::Lag(shard) => vec![shard],
            Self::Ranges(left, right) => vec![left, right],
            _ => Vec::new(),
        }
    }

    /// Its picture now; `None` if the scene itself is the picture, or the subject does not exist.
    pub(crate) fn close_up(
        self,
        past: &Remembered,
        cluster: &Cluster,
        view: &View,
    ) -> Option<CloseUp> {
        let carriers = self.carriers(past, cluster);
        let source = Source { cluster, view, carriers: &carriers };
        let picture = match (self, past.entries.first()) {
            (Self::Load, _) => return None,
            (Self::Entry(shard, _), entry) => source.entry(shard, entry?),
            (Self::Divergence(shard, node), _) => source.divergence(shard, node, &past.entries)?,
            (Self::Quorum(shard, _), Some(entry)) => source.quorum(shard, entry),
            (Self::Quorum(shard, _) | Self::Voters(shard), _) => source.voters(shard),
            (Self::Votes(shard, node), _) => source.votes(shard, node)?,
            (Self::Timeouts(shard), _) => source.timeouts(shard),
            (Self::Handover { shard, from, to, is_replica }, _) => {
                source.handover(shard, from, to, is_replica)
            }
            (Self::Ranges(left, right), _) => source.ranges([left, right]),
            (Self::Data(shard), _) => source.data(shard),
            (Self::Lag(shard), _) => source.lag(shard),
            (Self::Clocks, _) => source.clocks(),
            (Self::Key(client, key), _) => source.key(client, key, &past.exchanges),
            (Self::Routes(client, shard, version), _) => source.routes(client, shard, version)?,
            (Self::Throughput(before, after), _) => clients::throughput(before, after),
            (Self::Latency(before, after), _) => clients::latency(before, after),
        };
        let shards = self.shards().iter().map(|shard| shard.0).collect();
        let messages = carriers.into_iter().map(|it| (it.id, it.content)).collect();
        Some(CloseUp { shards, messages, ..picture })
    }
}

impl Source<'_> {
    fn replicas(&self, shard: ShardId) -> impl Iterator<Item = &ReplicaView> {
        self.view.replicas.iter().filter(move |replica| replica.shard == shard.0)
    }

    fn leader(&self, shard: ShardId) -> Option<&ReplicaView> {
        let node = self.view.shards.iter().find(|it| it.id == shard.0)?.leader?;
        self.replicas(shard).find(|replica| replica.node == node)
    }

    fn is_on_its_way_to(&self, node: u16) -> bool {
        self.carriers.iter().any(|carrier| carrier.to == Endpoint::Node(NodeId(node)))
    }
}

fn holds(replica: &ReplicaView, key: u64) -> bool {
    replica.range.is_some_and(|(first, last)| (first..=last).contains(&key))
}

/// The words on a request for a vote, or on its reply.
fn election_label(message: &Message) -> Option<String> {
    let label = match message {
        Message::Raft(RaftMessage { rpc: Rpc::PreVote(_), .. }) => "would you elect me?",
        Message::Raft(RaftMessage { rpc: Rpc::Vote(_), .. }) => "vote for me",
        Message::RaftReply(RaftReply::Vote { response, .. }) if response.vote_granted => "yes",
        Message::RaftReply(RaftReply::Vote { .. }) => "no",
        _ => return None,
    };
    Some(label.into())
}

//! The latest attempts of the requests that commands have given to clients, each with what its node has compared.

use std::collections::VecDeque;

use serde::Serialize;

use crate::checker::display_value;
use crate::cluster::Cluster;
use shardscope_core::event::Role;
use shardscope_core::id::{ClientId, NodeId, ShardId};
use shardscope_core::key::{Key, KeyRange};
use shardscope_core::message::{Message, Reply, Request, Retry};
use shardscope_core::network::{CallId, Envelope};
use shardscope_core::traffic::Endpoint;

/// Only the attempts whose messages are in flight can be opened.
const ATTEMPTS_MAX: usize = 8;

#[derive(Default)]
pub(crate) struct Attempts(VecDeque<Attempt>);

/// One message of a client to one node, and its reply.
#[derive(Clone)]
pub(crate) struct Attempt {
    id: u64,
    call: Option<CallId>,
    pub(crate) client: ClientId,
    pub(crate) node: NodeId,
    pub(crate) shard: ShardId,
    pub(crate) request: Request,
    pub(crate) response: Option<Response>,
}

#[derive(Clone)]
pub(crate) struct Response {
    id: u64,
    pub(crate) reply: Reply,
    /// What the node had of the shard when it replied.
    pub(crate) held: Held,
}

/// What a node has of a shard.
#[derive(Clone, Copy)]
pub(crate) enum Held {
    Nothing,
    Tombstone,
    Replica { range: KeyRange, version: u64, is_leader: bool },
}

/// An attempt as the page opens it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct OpenRequest {
    /// The ids of the request, and of the reply once that is sent.
    pub messages: Vec<u64>,
    /// Such as `Read`.
    pub name: &'static str,
    /// The sender.
    pub client: u64,
    /// The node of the receiver.
    pub to: u16,
    /// The key, and the route that the client has for it.
    pub fields: Vec<(&'static str, String)>,
    /// Whether each check has passed, and the check in the receiver's words. Empty until the reply is sent.
    pub checks: Vec<(bool, String)>,
    /// The result. Empty until the reply is sent.
    pub reply: Vec<(&'static str, String)>,
}

impl Attempts {
    /// Notes a message that a client has sent, or that is sent to it. Returns the attempt that it belongs to.
    pub(crate) fn note(
        &mut self,
        message: &Envelope<Message>,
        cluster: &Cluster,
    ) -> Option<&Attempt> {
        match (&message.payload, message.from, message.to) {
            (
                &(Message::Request(request)
                | Message::Retry(Retry { request, forward: false, .. })),
                Endpoint::Client(client),
                Endpoint::Node(node),
            ) => {
                let Envelope { id, call, shard, .. } = *message;
                self.0.truncate(ATTEMPTS_MAX - 1);
                self.0.push_front(Attempt {
                    id,
                    call,
                    client,
                    node,
                    shard: shard?,
                    request,
                    response: None,
                });
                self.0.front()
            }
            (Message::Reply { reply, .. }, _, Endpoint::Client(_)) => {
                let attempt = self.0.iter_mut().find(|it| it.call == message.in_reply_to)?;
                let held = Held::on(attempt.node, attempt.shard, cluster);
                attempt.response = Some(Response { id: message.id, reply: reply.clone(), held });
                Some(attempt)
            }
            _ => None,
        }
    }

    pub(crate) fn newest_of(&self, client: ClientId) -> Option<&Attempt> {
        self.0.iter().find(|it| it.client == client)
    }

    pub(crate) fn opened(&self) -> Vec<OpenRequest> {
        self.0.iter().map(Attempt::opened).collect()
    }
}

impl Held {
    pub(crate) fn on(node: NodeId, shard: ShardId, cluster: &Cluster) -> Self {
        let Some(status) = cluster.running_replica(node, shard) else {
            let has_tombstone = cluster
                .node(node)
                .is_ok_and(|it| it.tombstones().iter().any(|it| it.shard == shard));
            return if has_tombstone { Self::Tombstone } else { Self::Nothing };
        };
        status.descriptor.zip(status.raft).map_or(Self::Nothing, |(own, raft)| Self::Replica {
            range: own.range,
            version: own.epoch.version,
            is_leader: raft.role == Role::Leader,
        })
    }
}

impl Attempt {
    pub(crate) fn key(&self) -> Key {
        self.request.keys().start
    }

    fn opened(&self) -> OpenRequest {
        let name = match self.request {
            Request::Write(_) => "Write",
            Request::Read { .. } => "Read",
            Request::Scan { .. } => "Scan",
        };
        let response = self.response.iter();
        OpenRequest {
            messages: [self.id].into_iter().chain(response.clone().map(|it| it.id)).collect(),
            name,
            client: self.client.0,
            to: self.node.0,
            fields: vec![
                ("key", self.key().to_string()),
                ("shard", self.shard.to_string()),
                ("epoch", self.request.version().to_string()),
            ],
            checks: response.clone().flat_map(|it| self.checks(it)).collect(),
            reply: response.map(|it| ("", label_of_reply(&it.reply))).collect(),
        }
    }

    fn checks(&self, Response { reply, held, .. }: &Response) -> Vec<(bool, String)> {
        let (key, shard, named) = (self.key(), self.shard, self.request.version());
        let Held::Replica { range, version, is_leader } = *held else {
            let what = if matches!(held, Held::Tombstone) { "only a tombstone" } else { "no data" };
            return vec![(false, format!("I have {what} of {shard}"))];
        };
        let is = if range.contains(key) { "is" } else { "is not" };
        let epoch = if version == named { "too".into() } else { format!("and not {named}") };
        let mut checks = vec![
            (
                range.contains(key),
                format!("key {key} {is} in my keys {}–{}", range.start, range.last()),
            ),
            (version == named, format!("my epoch is {version} {epoch}")),
        ];
        match (reply, checks.iter().all(|it| it.0)) {
            (Reply::Written(_), false) => {
                checks.push((true, "but I made the split, and correct the write".into()));
            }
            (Reply::NotLeader(_), _) => checks.push((false, format!("I do not lead {shard}"))),
            (_, true) if is_leader => checks.push((true, format!("I lead {shard}"))),
            _ => {}
        }
        checks
    }
}

/// The words on a node's reply to a client.
pub(super) fn label_of_reply(reply: &Reply) -> String {
    match reply {
        Reply::Value(value) => return display_value(*value),
        Reply::NotLeader(Some(leader)) => return format!("ask {leader}"),
        Reply::NotLeader(None) => "not the leader",
        Reply::EpochNotMatch(_) => "old route",
        Reply::ShardNotFound => "no such shard",
        Reply::Written(_) | Reply::Page { .. } => "done",
        Reply::NotReady | Reply::Busy | Reply::NotYet | Reply::Unknown | Reply::SessionExpired => {
            "try again"
        }
    }
    .into()
}

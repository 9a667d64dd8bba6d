//! The messages between nodes. A request carries a closure for its receiver to run, so the links need none of
//! OpenRaft's types.

use std::any::Any;
use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use shardscope_runtime::id::{NodeId, ShardId};
use shardscope_runtime::network::{HEADER_BYTES, Network, Payload};
use shardscope_runtime::traffic::{Endpoint, MessageKind};

use crate::raft::{Answer, LogId, Request, Status};

/// The assumed size of an application's request.
const ENTRY_BYTES: u64 = 64;
/// The lowest and the highest latency of a healthy link.
pub(crate) const LATENCY_NS: (u64, u64) = (300_000, 900_000);

/// The running Raft instance of a node. Its methods return `None` or `false` if it is not the leader, or has stopped.
pub(crate) trait Replica: Any {
    fn status(&self) -> Status;

    /// The addresses of the members, if the test knows how to read them.
    fn addresses(&self) -> Vec<String>;

    /// Calls `changed` at once, and after each change of role or vote. Returns the error that stopped Raft.
    fn watch<'a>(&'a self, changed: &'a mut dyn FnMut()) -> LocalBoxFuture<'a, Option<String>>;

    /// Initializes the cluster with the first `count` nodes.
    fn initialize(&self, count: u16) -> LocalBoxFuture<'_, ()>;

    fn write(&self, request: &Request) -> LocalBoxFuture<'_, Option<(LogId, Answer)>>;

    fn change_members(&self, change: MemberChange) -> LocalBoxFuture<'_, bool>;

    fn campaign(&self) -> LocalBoxFuture<'_, ()>;

    fn transfer_leader(&self, to: u16) -> LocalBoxFuture<'_, ()>;

    /// Answers a request of the application's own network layer or client.
    fn serve(&self, path: String, body: Vec<u8>) -> LocalBoxFuture<'static, Vec<u8>>;
}

#[derive(Clone)]
pub(crate) enum MemberChange {
    AddLearner(u16),
    Promote(u16),
    /// The node becomes a learner.
    Demote(u16),
    /// All others become learners.
    SetVoters(Vec<u16>),
}

/// What the links and the page know of a message.
#[derive(Clone)]
pub(crate) enum Content {
    /// Entries with these indices.
    Entries(u64, u64),
    Write(Request),
    /// This many bytes of the application's own network layer or client.
    Bytes(MessageKind, usize),
    Other(MessageKind),
}

impl Content {
    /// An append with the entries from the first index to the second, or a heartbeat.
    pub(crate) fn of_append(indices: Option<(u64, u64)>) -> Self {
        indices
            .map_or(Self::Other(MessageKind::Heartbeat), |(first, last)| Self::Entries(first, last))
    }

    pub(crate) fn kind(&self) -> MessageKind {
        match self {
            Self::Entries(..) => MessageKind::Append,
            Self::Write(_) => MessageKind::Write,
            Self::Bytes(kind, _) | Self::Other(kind) => *kind,
        }
    }

    pub(crate) fn bytes(&self) -> u64 {
        let content = match *self {
            Self::Entries(first, last) => (last - first + 1) * ENTRY_BYTES,
            Self::Write(_) => ENTRY_BYTES,
            Self::Bytes(_, bytes) => bytes as u64,
            Self::Other(_) => 0,
        };
        HEADER_BYTES + content
    }

    pub(crate) fn summary(&self) -> String {
        match self {
            Self::Entries(first, last) if first == last => format!("entry {first}"),
            Self::Entries(first, last) => format!("entries {first}..{last}"),
            Self::Write(request) => request.to_string(),
            _ => self.kind().to_string(),
        }
    }
}

/// A request to a node, or its reply.
#[derive(Clone)]
pub(crate) struct Message {
    content: Content,
    body: Body,
}

#[derive(Clone)]
enum Body {
    Request(Rc<Serve>),
    /// Only the first copy that arrives is read.
    Reply(Rc<Cell<Option<Box<dyn Any>>>>),
    Refusal,
}

/// Handles a request. Returns `None` for a duplicate of a request that is handled only once.
type Serve = dyn Fn(Rc<dyn Replica>) -> Option<LocalBoxFuture<'static, Option<Box<dyn Any>>>>;

impl Message {
    /// Lets the receiver handle this request. Returns the reply, if there is one.
    pub(crate) async fn answer(self, receiver: Rc<dyn Replica>) -> Option<Self> {
        let Body::Request(serve) = self.body else { return None };
        let (kind, reply) = (self.content.kind(), serve(receiver)?.await);
        let content = match reply.as_ref().and_then(|reply| reply.downcast_ref::<Vec<u8>>()) {
            Some(bytes) => Content::Bytes(kind, bytes.len()),
            None => Content::Other(kind),
        };
        let body =
            reply.map_or(Body::Refusal, |reply| Body::Reply(Rc::new(Cell::new(Some(reply)))));
        Some(Self { content, body })
    }
}

impl Payload for Message {
    fn kind(&self) -> MessageKind {
        self.content.kind()
    }

    fn bytes(&self) -> u64 {
        self.content.bytes()
    }

    fn summary(&self) -> String {
        self.content.summary()
    }

    fn ok(&self) -> bool {
        !matches!(self.body, Body::Refusal)
    }
}

/// Why a request got no answer.
#[derive(Clone, Copy, Debug, thiserror::Error)]
pub(crate) enum CallError {
    #[error("no reply in time")]
    TimedOut,
    #[error("the node does not answer such requests now")]
    Refused,
}

/// The endpoint through which a node or a client calls nodes.
#[derive(Clone)]
pub(crate) struct Port {
    pub(crate) network: Network<Message>,
    pub(crate) from: Endpoint,
}

impl Port {
    /// Runs `serve` on another node. It runs again if the link duplicates the request.
    pub(crate) fn call<
        T: 'static,
        F: AsyncFnOnce(Rc<dyn Replica>) -> Option<T> + Clone + 'static,
    >(
        &self,
        to: u16,
        content: Content,
        timeout: Duration,
        serve: F,
    ) -> impl Future<Output = Result<T, CallError>> + use<T, F> {
        let reply = self.send(
            to,
            content,
            timeout,
            Rc::new(move |receiver| Some(erased(serve.clone(), receiver))),
        );
        typed(reply)
    }

    /// Like [`call`](Self::call), but a duplicate is ignored, as over one connection.
    pub(crate) fn call_once<T: 'static, F: AsyncFnOnce(Rc<dyn Replica>) -> Option<T> + 'static>(
        &self,
        to: u16,
        content: Content,
        timeout: Duration,
        serve: F,
    ) -> impl Future<Output = Result<T, CallError>> + use<T, F> {
        let serve = Cell::new(Some(serve));
        let reply = self.send(
            to,
            content,
            timeout,
            Rc::new(move |receiver| Some(erased(serve.take()?, receiver))),
        );
        typed(reply)
    }

    fn send(&self, to: u16, content: Content, timeout: Duration, serve: Rc<Serve>) -> Reply {
        let (Self { network, from }, to) = (self.clone(), Endpoint::Node(NodeId(to)));
        let request = Message { content, body: Body::Request(serve) };
        Box::pin(async move {
            let reply = network.call(from, to, Some(ShardId::GROUP), request, timeout).await;
            match reply.map_err(|_| CallError::TimedOut)?.body {
                Body::Reply(reply) => reply.take().ok_or(CallError::Refused),
                _ => Err(CallError::Refused),
            }
        })
    }
}

type Reply = LocalBoxFuture<'static, Result<Box<dyn Any>, CallError>>;

fn erased<T: 'static>(
    serve: impl AsyncFnOnce(Rc<dyn Replica>) -> Option<T> + 'static,
    receiver: Rc<dyn Replica>,
) -> LocalBoxFuture<'static, Option<Box<dyn Any>>> {
    Box::pin(async move { serve(receiver).await.map(|reply| Box::new(reply) as Box<dyn Any>) })
}

async fn typed<T: 'static>(reply: Reply) -> Result<T, CallError> {
    Ok(*reply.await?.downcast().expect("a reply has the type of its request"))
}

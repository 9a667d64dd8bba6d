//! The application's own network layer: starts raft with it, and checks what it does.

use std::fmt::Display;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use futures::future::{FutureExt, LocalBoxFuture};
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use shardscope_runtime::traffic::MessageKind;

use super::OnNode;
use super::replica::Parts;
use super::version::{self, NetworkFor, SimulatedRaft, SimulatedTypes, StartError};
use crate::application::Program;
use crate::links::{Links, Purpose};
use crate::message::Content;
use crate::network_calls::{Channel, OpenCall};
use crate::rule::{Call, Rule};
use crate::system::InRun;

/// The application's own network layer.
pub(crate) struct OwnNetwork<C: SimulatedTypes, L: 'static, S: RaftStateMachine<C>> {
    pub(crate) address: AddressOf<C::Node>,
    pub(super) start: Start<C, L, S>,
    pub(crate) server: Server<C, S>,
}

/// How a node receives requests.
pub(crate) enum Server<C: SimulatedTypes, S: RaftStateMachine<C>> {
    /// It answers each request that comes through [`Links`].
    Handler(Serve<C, S>),
    /// It listens on a socket at this address.
    Sockets(Listen<C, S>),
}

/// The address of a node.
pub(crate) type AddressOf<N> = Arc<dyn Fn(&N) -> String + Send + Sync>;
/// Starts raft with the network layer.
type Start<C, L, S> =
    Arc<dyn Fn(Parts<C, L, S>, Links) -> LocalBoxFuture<'static, Started<C, S>> + Send + Sync>;
pub(super) type Started<C, S> = Result<SimulatedRaft<C, S>, StartError<C>>;
/// Answers a request with this path and body.
pub(crate) type Serve<C, S> = Arc<
    dyn Fn(SimulatedRaft<C, S>, String, Vec<u8>) -> LocalBoxFuture<'static, Vec<u8>> + Send + Sync,
>;
type Listen<C, S> = Arc<
    dyn Fn(SimulatedRaft<C, S>, <C as openraft::RaftTypeConfig>::NodeId, String) -> Program
        + Send
        + Sync,
>;

impl<C: SimulatedTypes, L: 'static, S: RaftStateMachine<C>> Clone for OwnNetwork<C, L, S> {
    fn clone(&self) -> Self {
        let server = match &self.server {
            Server::Handler(serve) => Server::Handler(Arc::clone(serve)),
            Server::Sockets(listen) => Server::Sockets(Arc::clone(listen)),
        };
        Self { address: Arc::clone(&self.address), start: Arc::clone(&self.start), server }
    }
}

impl<C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C>> OwnNetwork<C, L, S> {
    pub(crate) fn new<N: NetworkFor<C, S>>(
        address: impl Fn(&C::Node) -> String + Send + Sync + 'static,
        factory: impl Fn(C::NodeId, Links) -> N + Send + Sync + 'static,
        server: Server<C, S>,
    ) -> Self {
        let start = move |parts: Parts<C, L, S>, links: Links| -> LocalBoxFuture<'static, _> {
            let factory = factory(parts.id.clone(), links);
            Box::pin(start_with(parts, factory))
        };
        Self { address: Arc::new(address), start: Arc::new(start), server }
    }
}

/// Starts raft with the application's network factory.
pub(super) async fn start_with<C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C>>(
    parts: Parts<C, L, S>,
    factory: impl NetworkFor<C, S>,
) -> Started<C, S> {
    let node = parts.log.node.clone();
    version::new_raft(parts, CheckedFactory { factory, node }).await
}

/// The application's network factory.
pub(super) struct CheckedFactory<C: SimulatedTypes, N> {
    pub(super) factory: N,
    node: OnNode<C>,
}

impl<C: SimulatedTypes, N> CheckedFactory<C, N> {
    pub(super) fn connection<T>(
        &self,
        target: &C::NodeId,
        connection: T,
    ) -> CheckedConnection<C, T> {
        CheckedConnection {
            connection,
            calls: Calls { target: target.clone(), node: self.node.clone() },
        }
    }
}

/// The application's connection to one node.
pub(super) struct CheckedConnection<C: SimulatedTypes, N> {
    pub(super) connection: N,
    pub(super) calls: Calls<C>,
}

/// The calls of a connection.
pub(super) struct Calls<C: SimulatedTypes> {
    node: OnNode<C>,
    target: C::NodeId,
}

impl<C: SimulatedTypes> Calls<C> {
    fn to(&self) -> u16 {
        self.node.names.number(&self.target)
    }

    #[cfg(feature = "alpha-25")]
    pub(super) fn uses_sockets(&self) -> bool {
        self.node.calls.is_some()
    }

    /// Runs a part of the network layer that sends this kind of message.
    pub(super) fn during<T>(&self, kind: MessageKind, run: impl FnOnce() -> T) -> T {
        Purpose { kind, to: self.to() }.during(run)
    }

    /// Records the start of a call, if the network layer uses sockets. A call without content opens a stream.
    pub(super) fn begin(
        &self,
        method: &'static str,
        content: Option<Content>,
    ) -> Option<InRun<OpenCall>> {
        let (calls, kind) = (self.node.calls.as_ref()?, content.as_ref().map(Content::kind));
        let (from, to) = (self.node.stores.node.0, self.to());
        let channel = Channel { from, to, kind: kind.unwrap_or(MessageKind::Append), method };
        Some(InRun::new(calls.begin(channel, content)))
    }

    pub(super) fn complete<T, E: Display>(
        &self,
        method: &'static str,
        content: Content,
        call: impl Future<Output = Result<T, E>>,
    ) -> impl Future<Output = Result<T, E>> {
        let (kind, open) = (content.kind(), self.begin(method, Some(content)));
        async move {
            let mut call = pin!(call);
            let result = poll_fn(|context| self.during(kind, || call.as_mut().poll(context))).await;
            if let Some(reply) = open.and_then(|open| open.end(result.as_ref().err())) {
                let _ = reply.await;
            }
            result
        }
    }

    /// The network layer has ended a snapshot with `StreamingError::Closed`.
    pub(super) fn check_closed(&self, was_cancelled: &AtomicBool) {
        if !was_cancelled.load(Ordering::Relaxed) {
            self.node.stores.report(Rule::SnapshotClosed, Call("full_snapshot"), format_args!(
                "'s network returned `StreamingError::Closed` for a snapshot to n{}, which OpenRaft had not cancelled. After this \
                 error, OpenRaft does not send it again",
                self.to()
            ));
        }
    }
}

/// Wraps the future, and returns a flag that is set when it completes.
pub(super) fn watched<F: Future>(cancel: F) -> (impl Future<Output = F::Output>, Arc<AtomicBool>) {
    let has_completed = Arc::new(AtomicBool::default());
    let flag = Arc::clone(&has_completed);
    (cancel.inspect(move |_| flag.store(true, Ordering::Relaxed)), has_completed)
}

//! The application's own network layer: starts raft with it, and checks what it does.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use futures::future::{FutureExt, LocalBoxFuture};
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use shardscope_runtime::traffic::MessageKind;

use super::OnNode;
use super::replica::Parts;
use super::version::{self, NetworkFor, SimulatedRaft, SimulatedTypes};
use crate::links::{Links, Purpose};
use crate::rule::{Call, Rule};

/// The application's own network layer.
pub(crate) struct OwnNetwork<C: SimulatedTypes, L: 'static, S: RaftStateMachine<C>> {
    pub(crate) address: AddressOf<C::Node>,
    pub(super) start: Start<C, L, S>,
    pub(super) serve: Serve<C, S>,
}

/// The address of a node.
type AddressOf<N> = Arc<dyn Fn(&N) -> String + Send + Sync>;
/// Starts raft with the network layer.
type Start<C, L, S> =
    Arc<dyn Fn(Parts<C, L, S>, Links) -> LocalBoxFuture<'static, Started<C, S>> + Send + Sync>;
type Started<C, S> = Result<SimulatedRaft<C, S>, String>;
/// Answers a request with this path and body.
pub(super) type Serve<C, S> = Arc<
    dyn Fn(SimulatedRaft<C, S>, String, Vec<u8>) -> LocalBoxFuture<'static, Vec<u8>> + Send + Sync,
>;

impl<C: SimulatedTypes, L: 'static, S: RaftStateMachine<C>> Clone for OwnNetwork<C, L, S> {
    fn clone(&self) -> Self {
        Self {
            address: Arc::clone(&self.address),
            start: Arc::clone(&self.start),
            serve: Arc::clone(&self.serve),
        }
    }
}

impl<C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C>> OwnNetwork<C, L, S> {
    pub(crate) fn new<N: NetworkFor<C, S>>(
        address: impl Fn(&C::Node) -> String + Send + Sync + 'static,
        factory: impl Fn(Links) -> N + Send + Sync + 'static,
        serve: impl AsyncFn(SimulatedRaft<C, S>, String, Vec<u8>) -> Vec<u8> + Send + Sync + 'static,
    ) -> Self {
        let start = move |parts: Parts<C, L, S>, links: Links| -> LocalBoxFuture<'static, _> {
            let factory = CheckedFactory {
                factory: factory(links.clone()),
                links,
                node: parts.log.node.clone(),
            };
            Box::pin(version::new_raft(parts, factory))
        };
        let serve = Arc::new(serve);
        let serve = move |raft, path, body| -> LocalBoxFuture<'static, _> {
            let serve = Arc::clone(&serve);
            Box::pin(async move { serve(raft, path, body).await })
        };
        Self { address: Arc::new(address), start: Arc::new(start), serve: Arc::new(serve) }
    }
}

/// The application's network factory.
pub(super) struct CheckedFactory<C: SimulatedTypes, N> {
    pub(super) factory: N,
    links: Links,
    node: OnNode<C>,
}

impl<C: SimulatedTypes, N> CheckedFactory<C, N> {
    pub(super) fn connection<T>(
        &self,
        target: &C::NodeId,
        connection: T,
    ) -> CheckedConnection<C, T> {
        let (links, node) = (self.links.clone(), self.node.clone());
        CheckedConnection {
            connection,
            calls: Calls { to: node.names.number(target), links, node },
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
    links: Links,
    node: OnNode<C>,
    to: u16,
}

impl<C: SimulatedTypes> Calls<C> {
    /// Runs a part of the network layer that sends this kind of message.
    pub(super) fn during<T>(&self, kind: MessageKind, run: impl FnOnce() -> T) -> T {
        self.links.during(Purpose { kind, to: self.to }, run)
    }

    pub(super) async fn complete<F: Future>(&self, kind: MessageKind, call: F) -> F::Output {
        let mut call = pin!(call);
        poll_fn(|context| self.during(kind, || call.as_mut().poll(context))).await
    }

    /// The network layer has ended a snapshot with `StreamingError::Closed`.
    pub(super) fn check_closed(&self, was_cancelled: &AtomicBool) {
        if !was_cancelled.load(Ordering::Relaxed) {
            self.node.stores.report(Rule::SnapshotClosed, Call("full_snapshot"), format_args!(
                "'s network returned `StreamingError::Closed` for a snapshot to n{}, which OpenRaft had not cancelled. After this \
                 error, OpenRaft does not send it again",
                self.to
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

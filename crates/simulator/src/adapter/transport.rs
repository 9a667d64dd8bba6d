//! OpenRaft's network on the simulated links.

use std::marker::PhantomData;
use std::time::Duration;

use openraft::storage::RaftStateMachine;
use shardscope_runtime::probe::Promise;
use shardscope_runtime::traffic::MessageKind;

use super::OnNode;
use super::replica::Running;
use super::version::{self, SimulatedTypes, VoteOf};
use crate::message::{CallError, Content, Port};
use crate::system::InRun;

/// A node's network factory. `S` is the type of the state machines.
pub(super) struct Transport<C: SimulatedTypes, S> {
    port: InRun<Port>,
    node: OnNode<C>,
    machine: PhantomData<fn() -> S>,
}

/// A node's connection to another one.
pub(super) struct Connection<C: SimulatedTypes, S> {
    port: InRun<Port>,
    #[allow(dead_code, reason = "only the errors of chunks name the node")]
    pub(super) target: C::NodeId,
    to: u16,
    machine: PhantomData<fn() -> S>,
}

impl<C: SimulatedTypes, S> Transport<C, S> {
    pub(super) fn new(port: Port, node: OnNode<C>) -> Self {
        Self { port: InRun::new(port), node, machine: PhantomData }
    }

    pub(super) fn connect(&self, target: C::NodeId) -> Connection<C, S> {
        Connection {
            port: self.port.clone(),
            to: self.node.names.number(&target),
            target,
            machine: PhantomData,
        }
    }
}

impl<C: SimulatedTypes, S: RaftStateMachine<C>> Connection<C, S> {
    /// Runs `serve` on the other node. `serve` returns `None` if Raft has stopped there.
    pub(super) async fn ask<T: 'static>(
        &self,
        content: Content,
        timeout: Duration,
        serve: impl AsyncFnOnce(&Running<C, S>) -> Option<T> + Clone + 'static,
    ) -> Result<T, CallError> {
        self.port
            .call(self.to, content, timeout, async move |other| serve(&Running::of(other)).await)
            .await
    }

    /// Like [`ask`](Self::ask), for a snapshot or a part of one. These cannot be copied.
    pub(super) async fn send_snapshot<T: 'static>(
        &self,
        timeout: Duration,
        serve: impl AsyncFnOnce(&Running<C, S>) -> Option<T> + 'static,
    ) -> Result<T, CallError> {
        let content = Content::Other(MessageKind::Snapshot);
        self.port
            .call_once(self.to, content, timeout, async move |other| {
                serve(&Running::of(other)).await
            })
            .await
    }

    pub(super) async fn append(
        &self,
        request: version::AppendRequest<C>,
        timeout: Duration,
    ) -> Result<version::AppendResponse<C>, CallError> {
        let content = Content::of_append(indices_in::<C>(&request));
        let last = request.entries.last().map(version::id_of::<C>);
        let serve = async move |Running { raft, node, .. }: &Running<C, S>| {
            let response = raft.append_entries(request).await.ok()?;
            if let Some(last) = last.filter(|_| version::is_success::<C>(&response)) {
                node.stores.promise(Promise::Log(node.names.log_id(&last).point()));
            }
            Some(response)
        };
        self.ask(content, timeout, serve).await
    }

    pub(super) async fn request_vote(
        &self,
        request: version::VoteRequest<C>,
        timeout: Duration,
    ) -> Result<version::VoteResponse<C>, CallError> {
        let asked: VoteOf<C> = request.vote.clone();
        let serve = async move |Running { raft, node, .. }: &Running<C, S>| {
            let response = raft.vote(request).await.ok()?;
            if response.vote_granted {
                let asked = node.names.vote(&asked).fact();
                node.stores.promise(Promise::Vote { term: asked.term, candidate: asked.candidate });
            }
            Some(response)
        };
        self.ask(Content::Other(MessageKind::Vote), timeout, serve).await
    }
}

/// The first and the last index of its entries, if it has any.
pub(super) fn indices_in<C: SimulatedTypes>(
    request: &version::AppendRequest<C>,
) -> Option<(u64, u64)> {
    let index = |entry| version::id_of::<C>(entry).index;
    request.entries.first().map(index).zip(request.entries.last().map(index))
}

/// A deposed leader must not begin to send a snapshot: `docs/findings/fixed.md`.
#[cfg(any(feature = "alpha-25", feature = "generic-snapshot-data"))]
pub(super) async fn unless_cancelled<T, E>(
    cancel: impl Future<Output = E>,
    send: impl Future<Output = T>,
) -> Result<T, E> {
    use futures::future::{Either, select};
    match select(std::pin::pin!(cancel), std::pin::pin!(send)).await {
        Either::Left((closed, _)) => Err(closed),
        Either::Right((sent, _)) => Ok(sent),
    }
}

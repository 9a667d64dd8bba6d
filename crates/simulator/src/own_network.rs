//! The application's own network layer: starts raft with it, and checks what it does.

use std::cell::Cell;
use std::future::{Future, poll_fn};
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use futures::future::{FutureExt, LocalBoxFuture};
use futures::stream::{self, Stream, StreamExt};
use openraft::alias::{SnapshotOf, VoteOf};
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{Fatal, RPCError, ReplicationClosed, StreamingError};
use openraft::network::{
    Backoff, NetBackoff, NetSnapshot, NetStreamAppend, NetTransferLeader, NetVote, RPCOption,
    RaftNetworkFactory, RaftNetworkV2,
};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, StreamAppendResult,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{Config, OptionalSend};
use shardscope_runtime::id::NodeId;
use shardscope_runtime::runtime::OnThread;
use shardscope_runtime::traffic::MessageKind;

use crate::SimulatedConfig;
use crate::links::Links;
use crate::log::SimulatedLog;
use crate::machine::{SimulatedMachine, SimulatedRaft};
use crate::observer::Observer;

/// The application's own network layer.
pub(crate) struct OwnNetwork<C: SimulatedConfig, L: 'static, S: RaftStateMachine<C>> {
    pub(crate) address: AddressOf<C::Node>,
    pub(crate) start: Start<C, L, S>,
    pub(crate) serve: Serve<C, S>,
}

/// The address of a node.
type AddressOf<N> = Arc<dyn Fn(&N) -> String + Send + Sync>;
/// Starts raft with the network layer.
type Start<C, L, S> = Arc<
    dyn Fn(Node<C, L, S>, Links, Sender<C>) -> LocalBoxFuture<'static, Started<C, S>> + Send + Sync,
>;
type Started<C, S> = Result<SimulatedRaft<C, S>, Fatal<C>>;
/// Answers a request with this path and body.
type Serve<C, S> = Arc<
    dyn Fn(SimulatedRaft<C, S>, String, Vec<u8>) -> LocalBoxFuture<'static, Vec<u8>> + Send + Sync,
>;

/// What raft needs apart from its network.
pub(crate) struct Node<C: SimulatedConfig, L: 'static, S: 'static> {
    pub(crate) id: C::NodeId,
    pub(crate) config: Arc<Config>,
    pub(crate) log: SimulatedLog<C, L>,
    pub(crate) machine: SimulatedMachine<C, S>,
}

impl<C: SimulatedConfig, L: 'static, S: RaftStateMachine<C>> Clone for OwnNetwork<C, L, S> {
    fn clone(&self) -> Self {
        Self {
            address: Arc::clone(&self.address),
            start: Arc::clone(&self.start),
            serve: Arc::clone(&self.serve),
        }
    }
}

impl<C: SimulatedConfig, L: RaftLogStorage<C>, S: RaftStateMachine<C>> OwnNetwork<C, L, S> {
    pub(crate) fn new<N>(
        address: impl Fn(&C::Node) -> String + Send + Sync + 'static,
        factory: impl Fn(Links) -> N + Send + Sync + 'static,
        serve: impl AsyncFn(SimulatedRaft<C, S>, String, Vec<u8>) -> Vec<u8> + Send + Sync + 'static,
    ) -> Self
    where
        N: RaftNetworkFactory<C, Network: NetSnapshot<C, SnapshotData = S::SnapshotData>>,
    {
        let start = move |node: Node<C, L, S>, links, sender| -> LocalBoxFuture<'static, _> {
            let factory = CheckedFactory { factory: factory(links), sender };
            let Node { id, config, log, machine } = node;
            Box::pin(SimulatedRaft::new(id, config, factory, log, machine))
        };
        let serve = Arc::new(serve);
        let serve = move |raft, path, body| -> LocalBoxFuture<'static, _> {
            let serve = Arc::clone(&serve);
            Box::pin(async move { serve(raft, path, body).await })
        };
        Self { address: Arc::new(address), start: Arc::new(start), serve: Arc::new(serve) }
    }
}

/// What OpenRaft sends right now, and to which node.
#[derive(Clone, Copy)]
pub(crate) struct Purpose {
    pub(crate) kind: MessageKind,
    /// The node's position, from 1.
    pub(crate) to: u16,
}

/// A node whose network layer sends requests.
pub(crate) struct Sender<C: SimulatedConfig> {
    pub(crate) observer: OnThread<Rc<Observer<C>>>,
    pub(crate) node: NodeId,
    /// `None` while the network layer is not called.
    pub(crate) purpose: OnThread<Rc<Cell<Option<Purpose>>>>,
}

impl<C: SimulatedConfig> Clone for Sender<C> {
    fn clone(&self) -> Self {
        let Self { observer, node, purpose } = self;
        Self { observer: observer.clone(), node: *node, purpose: purpose.clone() }
    }
}

impl<C: SimulatedConfig> Sender<C> {
    /// Runs a part of the network layer for this purpose.
    fn during<T>(&self, purpose: Purpose, run: impl FnOnce() -> T) -> T {
        self.observer.threads.have_work.store(true, Ordering::SeqCst);
        let before = self.purpose.replace(Some(purpose));
        let result = run();
        self.purpose.set(before);
        result
    }
}

/// The application's network factory.
struct CheckedFactory<C: SimulatedConfig, N> {
    factory: N,
    sender: Sender<C>,
}

impl<C: SimulatedConfig, N: RaftNetworkFactory<C>> CheckedFactory<C, N> {
    fn connection(
        &self,
        target: &C::NodeId,
        connection: N::Network,
    ) -> CheckedConnection<C, N::Network> {
        let to = self.sender.observer.terms.position(target);
        CheckedConnection { connection, calls: Calls { sender: self.sender.clone(), to } }
    }
}

impl<C: SimulatedConfig, N: RaftNetworkFactory<C>> RaftNetworkFactory<C> for CheckedFactory<C, N> {
    type Network = CheckedConnection<C, N::Network>;

    async fn new_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let connection = self.factory.new_client(target.clone(), node).await;
        self.connection(&target, connection)
    }

    async fn new_heartbeat_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let connection = self.factory.new_heartbeat_client(target.clone(), node).await;
        self.connection(&target, connection)
    }

    async fn new_snapshot_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let connection = self.factory.new_snapshot_client(target.clone(), node).await;
        self.connection(&target, connection)
    }
}

/// The application's connection to one node.
struct CheckedConnection<C: SimulatedConfig, N> {
    connection: N,
    calls: Calls<C>,
}

/// The calls of a connection.
struct Calls<C: SimulatedConfig> {
    sender: Sender<C>,
    /// The position of the node that it is for.
    to: u16,
}

impl<C: SimulatedConfig> Calls<C> {
    async fn complete<F: Future>(&self, kind: MessageKind, call: F) -> F::Output {
        let purpose = Purpose { kind, to: self.to };
        let mut call = pin!(call);
        poll_fn(|context| self.sender.during(purpose, || call.as_mut().poll(context))).await
    }
}

impl<C, N> RaftNetworkV2<C> for CheckedConnection<C, N>
where
    C: SimulatedConfig,
    N: NetBackoff<C> + NetStreamAppend<C> + NetVote<C> + NetSnapshot<C> + NetTransferLeader<C>,
{
    type SnapshotData = N::SnapshotData;

    async fn append_entries(
        &mut self,
        _: AppendEntriesRequest<C>,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<C>, RPCError<C>> {
        unreachable!("OpenRaft appends only with `stream_append`")
    }

    fn stream_append<'s, I>(
        &'s mut self,
        input: I,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Result<StreamAppendResult<C>, RPCError<C>>>, RPCError<C>>>
    where
        I: Stream<Item = AppendEntriesRequest<C>> + OptionalSend + Unpin + 'static,
    {
        let Self { connection, calls } = self;
        let calls: &'s Calls<C> = calls;
        Box::pin(async move {
            let answers = connection.stream_append(input, option);
            let mut answers = calls.complete(MessageKind::Append, answers).await?;
            let purpose = Purpose { kind: MessageKind::Append, to: calls.to };
            let answers = stream::poll_fn(move |context| {
                calls.sender.during(purpose, || answers.poll_next_unpin(context))
            });
            let answers: BoxStream<'s, _> = Box::pin(answers);
            Ok(answers)
        })
    }

    async fn vote(
        &mut self,
        request: VoteRequest<C>,
        option: RPCOption,
    ) -> Result<VoteResponse<C>, RPCError<C>> {
        let Self { connection, calls } = self;
        calls.complete(MessageKind::Vote, connection.vote(request, option)).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<C>,
        option: RPCOption,
    ) -> Result<VoteResponse<C>, RPCError<C>> {
        let Self { connection, calls } = self;
        calls.complete(MessageKind::PreVote, connection.pre_vote(request, option)).await
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<C>,
        snapshot: SnapshotOf<C, N::SnapshotData>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<C>, StreamingError<C>> {
        let Self { connection, calls } = self;
        let was_cancelled = Arc::new(AtomicBool::default());
        let cancelled = Arc::clone(&was_cancelled);
        let cancel = cancel.inspect(move |_| cancelled.store(true, Ordering::Relaxed));
        let sent = connection.full_snapshot(vote, snapshot, cancel, option);
        let result = calls.complete(MessageKind::Snapshot, sent).await;
        if matches!(result, Err(StreamingError::Closed(_)))
            && !was_cancelled.load(Ordering::Relaxed)
        {
            let Sender { observer, node, .. } = &calls.sender;
            observer.report(format!(
                "{node}'s network returned `StreamingError::Closed` for a snapshot to {}, which OpenRaft had not \
                 cancelled. After this error, OpenRaft does not send it again",
                NodeId(calls.to)
            ));
        }
        result
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<C>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<C>, RPCError<C>> {
        let Self { connection, calls } = self;
        calls.complete(MessageKind::Transfer, connection.transfer_leader(request, option)).await
    }

    fn backoff(&self) -> Option<Backoff> {
        self.connection.backoff()
    }
}

//! Answers the administrative requests to placement.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use shardscope_core::event::EventKind;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::placement::{
    Layout, OWNER, OperatorRequest, Placement, PlacementDisk, RequestRefusal,
};
use tokio::sync::mpsc;
use tokio::task::spawn_local;
use tokio::time::{Instant, sleep};

use super::merge_gate::MergeGate;
use super::sessions::Sessions;
use crate::admin::{AdminError, AdminRequest, AdminResponse, ClusterStatus};
use crate::host::RuntimeHandle;
use crate::wire::{PendingRequest, TcpWire};

/// How long a request waits until placement has heard from enough nodes. Its connection times out after five seconds.
pub(super) const NODES_WAIT: Duration = Duration::from_secs(4);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Passes administrative requests to the layer's placement.
pub(super) struct AdminHandler {
    pub(super) placement: Placement,
    pub(super) disk: PlacementDisk,
    pub(super) wire: TcpWire,
    pub(super) handle: RuntimeHandle,
    pub(super) merge_gate: Rc<MergeGate>,
    pub(super) node_count: u16,
    pub(super) sessions: Sessions,
    /// For each shard, the last refusal or cancellation since its last request.
    pub(super) failures: RefCell<BTreeMap<ShardId, String>>,
}

impl AdminHandler {
    pub(super) async fn run(self: Rc<Self>, mut requests: mpsc::Receiver<PendingRequest>) {
        while let Some(PendingRequest { request, reply }) = requests.recv().await {
            let handler = Rc::clone(&self);
            // Sending fails if the client has disconnected.
            spawn_local(async move { drop(reply.send(handler.handle(request).await)) });
        }
    }

    async fn handle(&self, request: AdminRequest) -> Result<AdminResponse, AdminError> {
        if matches!(
            request,
            AdminRequest::Split { .. }
                | AdminRequest::Move { .. }
                | AdminRequest::Merge { .. }
                | AdminRequest::Transfer { .. }
                | AdminRequest::Drain { .. }
                | AdminRequest::Undrain { .. }
        ) {
            self.wait_for(|| (!self.placement.is_recovering()).then_some(())).await?;
        }
        let child = match request {
            AdminRequest::Progress { shard } => {
                let (is_changing, failure) = (
                    !self.placement.is_reconciled(shard),
                    self.failures.borrow().get(&shard).cloned(),
                );
                return Ok(AdminResponse::Progress { is_changing, failure });
            }
            AdminRequest::Status => return Ok(AdminResponse::Status(self.status())),
            AdminRequest::Nodes => {
                let nodes = (1..=self.node_count).map(NodeId);
                let states = nodes.map(|node| (node, self.placement.node_state(node))).collect();
                return Ok(AdminResponse::Nodes { states, drains: self.placement.drains() });
            }
            AdminRequest::Drain { node } | AdminRequest::Undrain { node } => {
                let is_drain = matches!(request, AdminRequest::Drain { .. });
                self.submit(if is_drain {
                    OperatorRequest::Drain(node)
                } else {
                    OperatorRequest::Undrain(node)
                })?;
                // Then it survives the loss of placement's folder. It has taken effect even without a majority.
                drop(self.wait_for(|| self.placement.is_all_recorded().then_some(())).await);
                None
            }
            AdminRequest::AllocateSession => {
                return self
                    .wait_for(|| self.sessions.allocate(&self.placement, &self.wire))
                    .await
                    .map(AdminResponse::Session);
            }
            AdminRequest::Split { key } => {
                let mut shards = self.placement.shards().into_iter().map(|it| it.descriptor);
                let holder =
                    shards.find(|it| it.range.contains(key)).ok_or(AdminError::NoSuchKey(key))?;
                self.submit(OperatorRequest::Split(holder.shard, key))?
            }
            AdminRequest::Move { shard, voters, learners } => {
                self.submit(OperatorRequest::Move(shard, Layout { voters, learners }))?
            }
            AdminRequest::Merge { shard, with } => self.merge([shard, with]).await?,
            AdminRequest::Transfer { shard, node } => {
                self.submit(OperatorRequest::Transfer(shard, node))?
            }
        };
        // An empty batch becomes durable after the change: an accepted request survives a crash.
        self.disk.write_durable(Default::default()).await;
        Ok(AdminResponse::Started { child })
    }

    fn status(&self) -> ClusterStatus {
        let mut shards = self.placement.shards();
        shards.sort_by_key(|l| l.descriptor.range);
        let nodes = (1..=self.node_count).map(NodeId);
        let silent_nodes = nodes.filter(|node| !self.placement.is_live(*node)).collect();
        let mut notes = self.placement.proposals();
        notes.extend(Some(self.placement.note()).filter(|note| !note.is_empty()));
        ClusterStatus { shards, silent_nodes, note: notes.join("; ") }
    }

    /// Gives a placement that has just started time to hear from the nodes.
    async fn wait_for<T>(&self, attempt: impl Fn() -> Option<T>) -> Result<T, AdminError> {
        let started = Instant::now();
        while started.elapsed() < NODES_WAIT {
            if let Some(result) = attempt() {
                return Ok(result);
            }
            sleep(POLL_INTERVAL).await;
        }
        let awaited = self.placement.awaited_nodes();
        Err(AdminError::Waiting(
            awaited.unwrap_or_else(|| "waiting for the nodes to store its next ids".into()),
        ))
    }

    pub(super) fn note_failure(&self, event: &EventKind) {
        let (shard, why) = match event {
            EventKind::StepRefused { shard, why, .. } => (shard, why.to_string()),
            EventKind::MergeCancelled { left, why, .. } => (left, why.to_string()),
            EventKind::TransferDropped { shard, .. } => {
                (shard, "the leader changed or did not answer".into())
            }
            _ => return,
        };
        self.failures.borrow_mut().insert(*shard, why);
    }

    async fn merge(&self, shards: [ShardId; 2]) -> Result<Option<ShardId>, AdminError> {
        self.answer(self.placement.check(&OperatorRequest::Merge(shards, 0)))?;
        if let Some(node) = self.merge_gate.blocking_node(&self.placement) {
            return Err(AdminError::NotUpgraded(node));
        }
        let placement = self.placement.clone();
        let count = async move { placement.count_merged_keys(shards[0], shards[1]).await };
        self.submit(OperatorRequest::Merge(shards, self.handle.complete(OWNER, count).await?))
    }

    /// Starts a change, and forgets how the last one of its shards failed.
    fn submit(&self, request: OperatorRequest) -> Result<Option<ShardId>, AdminError> {
        let (shards, mut result) = (request.shards().to_vec(), Ok(None));
        self.handle.run_as(OWNER, || result = self.placement.submit(request));
        let child = self.answer(result)?;
        self.failures.borrow_mut().retain(|shard, _| !shards.contains(shard));
        Ok(child)
    }

    fn answer<T: Default>(&self, result: Result<T, RequestRefusal>) -> Result<T, AdminError> {
        use RequestRefusal as R;
        result.or_else(|refusal| {
            Err(match refusal {
                // A client repeats its request if the reply is lost.
                R::Unchanged(_) => return Ok(T::default()),
                R::Starting => AdminError::Waiting(self.placement.note()),
                R::NoSuchShard(shard) => AdminError::NoSuchShard(shard),
                R::NoSuchNode(node) => AdminError::NoSuchNode(node, NodeId(self.node_count)),
                R::SplitKey(shard, _, range) => AdminError::SplitAtStart { shard, range },
                R::Busy(shard) => AdminError::Busy(shard),
                R::Unavailable(shard) => AdminError::Unavailable(shard),
                R::DuplicateNode(node) => AdminError::DuplicateNode(node),
                R::NoQuorum(_, voters, silent) => {
                    AdminError::NoQuorum { silent: silent.len(), voters }
                }
                R::NotAVoter(shard, node) => AdminError::NotAVoter { node, shard },
                R::NotLive(shard, node) => AdminError::Waiting(format!(
                    "not hearing from {node}, and only a live node can lead {shard}"
                )),
                R::Draining(node) => AdminError::Draining(node),
                R::Merge(error) => error.into(),
            })
        })
    }
}

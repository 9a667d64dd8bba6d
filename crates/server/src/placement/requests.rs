//! Answers the administrative requests to placement.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use shardscope_core::event::EventKind;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Descriptor, Key};
use shardscope_core::message::ShardLocation;
use shardscope_core::placement::{Layout, OWNER, Placement, PlacementDisk};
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

/// Checks administrative requests and passes them to the layer's placement.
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
                self.check_node(node)?;
                let is_draining = matches!(request, AdminRequest::Drain { .. });
                self.handle.run_as(OWNER, || self.placement.set_draining(node, is_draining));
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
            AdminRequest::Split { key } => Some(self.split(key)?),
            AdminRequest::Move { shard, voters, learners } => {
                self.move_shard(shard, Layout { voters, learners })?;
                None
            }
            AdminRequest::Merge { shard, with } => {
                self.merge(shard, with).await?;
                None
            }
            AdminRequest::Transfer { shard, node } => {
                self.transfer(shard, node)?;
                None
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

    /// Refuses to change a shard without a quorum. Otherwise forgets how its last change failed.
    fn begin_change(&self, shard: ShardId) -> Result<(), AdminError> {
        if !self.placement.has_quorum(&self.descriptor(shard)?) {
            return Err(AdminError::Unavailable(shard));
        }
        self.failures.borrow_mut().remove(&shard);
        Ok(())
    }

    fn split(&self, key: Key) -> Result<ShardId, AdminError> {
        let holds_key = |l: &ShardLocation| l.descriptor.range.contains(key);
        let found = self.placement.shards().into_iter().find(holds_key);
        let Descriptor { shard, range, .. } = found.ok_or(AdminError::NoSuchKey(key))?.descriptor;
        if range.split_at(key).is_none() {
            return Err(AdminError::SplitAtStart { shard, range });
        }
        self.begin_change(shard)?;
        self.check_idle(shard)?;
        let mut child = ShardId::default();
        self.handle.run_as(OWNER, || child = self.placement.request_split(shard, key));
        Ok(child)
    }

    async fn merge(&self, one: ShardId, other: ShardId) -> Result<(), AdminError> {
        self.begin_change(one)?;
        self.begin_change(other)?;
        if let Some(node) = self.merge_gate.blocking_node(&self.placement) {
            return Err(AdminError::NotUpgraded(node));
        }
        let placement = self.placement.clone();
        let request = async move {
            let keys = placement.count_merged_keys(one, other).await?;
            placement.request_merge(one, other, keys)
        };
        Ok(self.handle.complete(OWNER, request).await?)
    }

    fn move_shard(&self, shard: ShardId, layout: Layout) -> Result<(), AdminError> {
        self.descriptor(shard)?;
        if self.placement.is_merging(shard) {
            return Err(AdminError::Busy(shard));
        }
        let Layout { voters, learners } = &layout;
        let mut named = BTreeSet::new();
        for node in voters.iter().chain(learners) {
            self.check_in_service(*node)?;
            if !named.insert(node) {
                return Err(AdminError::DuplicateNode(*node));
            }
        }
        let silent = voters.iter().filter(|node| !self.placement.is_live(**node)).count();
        if silent * 2 >= voters.len() {
            return Err(AdminError::NoQuorum { silent, voters: voters.len() });
        }
        self.begin_change(shard)?;
        self.handle.run_as(OWNER, || self.placement.set_layout(shard, layout));
        Ok(())
    }

    fn transfer(&self, shard: ShardId, node: NodeId) -> Result<(), AdminError> {
        self.check_in_service(node)?;
        let member = self.descriptor(shard)?.member_on(node).filter(|m| m.voter);
        let member = member.ok_or(AdminError::NotAVoter { node, shard })?;
        self.begin_change(shard)?;
        // A membership change transfers leadership itself, when it removes the leader.
        self.check_idle(shard)?;
        self.handle.run_as(OWNER, || self.placement.transfer(shard, member));
        Ok(())
    }

    fn descriptor(&self, shard: ShardId) -> Result<Descriptor, AdminError> {
        let found = self.placement.shards().into_iter().find(|l| l.descriptor.shard == shard);
        found.map(|l| l.descriptor).ok_or(AdminError::NoSuchShard(shard))
    }

    fn check_node(&self, node: NodeId) -> Result<(), AdminError> {
        let exists = (1..=self.node_count).contains(&node.0);
        exists.then_some(()).ok_or(AdminError::NoSuchNode(node, NodeId(self.node_count)))
    }

    fn check_in_service(&self, node: NodeId) -> Result<(), AdminError> {
        self.check_node(node)?;
        (!self.placement.is_draining(node)).then_some(()).ok_or(AdminError::Draining(node))
    }

    fn check_idle(&self, shard: ShardId) -> Result<(), AdminError> {
        let idle = self.placement.is_reconciled(shard);
        idle.then_some(()).ok_or(AdminError::Busy(shard))
    }
}

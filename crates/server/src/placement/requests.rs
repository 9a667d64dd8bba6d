//! Answers the administrative requests to placement.

use std::rc::Rc;
use std::time::Duration;

use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::placement::{
    Layout, OWNER, OperatorRequest, Placement, PlacementDisk, RequestRefusal,
};
use tokio::sync::mpsc;
use tokio::task::spawn_local;
use tokio::time::{Instant, sleep};

use super::sessions::Sessions;
use crate::admin::{AdminError, AdminRequest, AdminResponse, ClusterStatus};
use crate::host::RuntimeHandle;
use crate::wire::AdminCall;

/// How long a request waits until placement has heard from enough nodes. Its connection times out after five seconds.
pub(super) const NODES_WAIT: Duration = Duration::from_secs(4);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Passes administrative requests to the layer's placement.
pub(super) struct AdminHandler {
    pub(super) placement: Placement,
    pub(super) disk: PlacementDisk,
    pub(super) handle: RuntimeHandle,
    pub(super) node_count: u16,
    pub(super) sessions: Sessions,
}

impl AdminHandler {
    pub(super) async fn run(self: Rc<Self>, mut requests: mpsc::Receiver<AdminCall>) {
        while let Some(AdminCall { request, reply }) = requests.recv().await {
            let handler = Rc::clone(&self);
            // Sending fails if the client has disconnected.
            spawn_local(async move { drop(reply.send(handler.handle(request).await)) });
        }
    }

    async fn handle(&self, request: AdminRequest) -> Result<AdminResponse, AdminError> {
        Ok(match request {
            AdminRequest::Status => AdminResponse::Status(self.status()),
            AdminRequest::Progress { shard } => self.progress(shard),
            AdminRequest::Nodes => {
                let nodes = (1..=self.node_count).map(NodeId);
                let states = nodes.map(|node| (node, self.placement.node_state(node))).collect();
                AdminResponse::Nodes { states, drains: self.placement.drains() }
            }
            AdminRequest::AllocateSession => {
                let allocate = || self.sessions.allocate(&self.placement);
                AdminResponse::Session(self.wait_for(allocate).await?)
            }
            change => self.start(change).await?,
        })
    }

    async fn start(&self, change: AdminRequest) -> Result<AdminResponse, AdminError> {
        self.wait_for(|| (!self.placement.is_recovering()).then_some(())).await?;
        let request = match change {
            AdminRequest::Drain { node } => OperatorRequest::Drain(node),
            AdminRequest::Undrain { node } => OperatorRequest::Undrain(node),
            AdminRequest::Split { key } => {
                let mut shards = self.placement.shards().into_iter().map(|it| it.descriptor);
                let holder =
                    shards.find(|it| it.range.contains(key)).ok_or(AdminError::NoSuchKey(key))?;
                OperatorRequest::Split(holder.shard, key)
            }
            AdminRequest::Move { shard, voters, learners, allows_fewer_voters } => {
                let after = voters.len();
                let request = OperatorRequest::Move(shard, Layout { voters, learners });
                self.placement.check(&request).map_err(|it| self.explain(it))?;
                let before = self.wanted_voters(shard);
                if resilience(after) < resilience(before) && !allows_fewer_voters {
                    return Err(AdminError::FewerVoters { shard, before, after });
                }
                request
            }
            AdminRequest::Merge { shard, with } => self.merge([shard, with]).await?,
            AdminRequest::Transfer { shard, node } => OperatorRequest::Transfer(shard, node),
            _ => unreachable!("{change:?} changes nothing"),
        };
        let mut submitted = Err(RequestRefusal::Starting);
        self.handle.run_as(OWNER, || submitted = self.placement.submit(request.clone()));
        let (ticket, child) = submitted.map_err(|refusal| self.explain(refusal))?;
        if request.shards().is_empty() {
            // Then a drain survives the loss of placement's folder. It has taken effect even without a majority.
            drop(self.wait_for(|| self.placement.is_all_recorded().then_some(())).await);
        }
        // An empty batch becomes durable after the change: an accepted request survives a crash.
        self.disk.write_durable(Default::default()).await;
        Ok(AdminResponse::Started { ticket, child })
    }

    /// The number of voters in the shard's target. During a move or a repair, the shard itself has more or fewer.
    fn wanted_voters(&self, shard: ShardId) -> usize {
        let current = || {
            let mut all = self.placement.shards().into_iter().map(|it| it.descriptor);
            all.find(|it| it.shard == shard).map_or(0, |it| Layout::of(&it).voters.len())
        };
        self.placement.target(shard).map_or_else(current, |target| target.voters.len())
    }

    fn progress(&self, shard: ShardId) -> AdminResponse {
        let all = self.placement.requests();
        let mut own = all.iter().filter(|it| it.request.shards().contains(&shard));
        let is_changing = !self.placement.is_reconciled(shard) || own.any(|it| it.result.is_none());
        AdminResponse::Progress { is_changing }
    }

    fn status(&self) -> ClusterStatus {
        let mut shards = self.placement.shards();
        shards.sort_by_key(|l| l.descriptor.range);
        let nodes = (1..=self.node_count).map(NodeId);
        let silent_nodes = nodes.filter(|node| !self.placement.is_live(*node)).collect();
        let mut notes = self.placement.proposals();
        notes.extend(Some(self.placement.note()).filter(|note| !note.is_empty()));
        let requests = self.placement.requests().to_vec();
        ClusterStatus { shards, silent_nodes, note: notes.join("; "), requests }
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

    async fn merge(&self, shards: [ShardId; 2]) -> Result<OperatorRequest, AdminError> {
        self.placement.check(&OperatorRequest::Merge(shards, 0)).map_err(|it| self.explain(it))?;
        let placement = self.placement.clone();
        let count = async move { placement.count_merged_keys(shards[0], shards[1]).await };
        Ok(OperatorRequest::Merge(shards, self.handle.complete(OWNER, count).await?))
    }

    fn explain(&self, refusal: RequestRefusal) -> AdminError {
        use RequestRefusal as R;
        match refusal {
            R::Starting => AdminError::Waiting(self.placement.note()),
            R::NoSuchShard(shard) => AdminError::NoSuchShard(shard),
            R::NoSuchNode(node) => AdminError::NoSuchNode(node, NodeId(self.node_count)),
            R::SplitKey(shard, _, range) => AdminError::SplitAtStart { shard, range },
            R::Busy(shard) => AdminError::Busy(shard),
            R::Unavailable(shard) => AdminError::Unavailable(shard),
            R::DuplicateNode(node) => AdminError::DuplicateNode(node),
            R::NoQuorum(_, voters, silent) => AdminError::NoQuorum { silent: silent.len(), voters },
            R::NotAVoter(shard, node) => AdminError::NotAVoter { node, shard },
            R::NotLive(shard, node) => AdminError::Waiting(format!(
                "not hearing from {node}, and only a live node can lead {shard}"
            )),
            R::Draining(node) => AdminError::Draining(node),
            R::Merge(error) => error.into(),
        }
    }
}

/// How many of these voters can fail while the shard serves, and whether a second copy of its data exists.
fn resilience(voters: usize) -> (usize, bool) {
    (voters.saturating_sub(1) / 2, voters > 1)
}

//! The process of placement: runs the layer's placement, and answers administrative requests.

mod merge_gate;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Descriptor, Key};
use shardscope_core::message::ShardLocation;
use shardscope_core::placement::hot::AutoSplit;
use shardscope_core::placement::{Layout, OWNER, Placement, PlacementDisk, Policy};
use shardscope_core::runtime::Runtime;
use shardscope_core::traffic::Endpoint;
use tokio::sync::{mpsc, oneshot};
use tokio::task::spawn_local;
use tracing::info;

use self::merge_gate::MergeGate;
use crate::addresses::Addresses;
use crate::admin::{AdminError, AdminRequest, AdminResponse, ClusterStatus};
use crate::client::FIRST_OWN_ID;
use crate::host::{Host, RuntimeHandle};
use crate::metrics;
use crate::node::run_until_stopped;
use crate::process::{ProcessConfig, ServeError, bind};
use crate::store::Store;
use crate::watch::ProcessStatus;
use crate::wire::{PendingRequest, Services, TcpWire, WatchSource};

/// Maximum number of waiting requests. Most come from clients that are about to write and need a session.
const PENDING_REQUESTS_MAX: usize = 256;

/// The sequence of session numbers in placement's file.
pub(crate) const SESSIONS: &str = "sessions";

/// How many session numbers one write reserves. A restart skips those that are left.
const SESSIONS_RESERVED: u64 = 1_024;

/// The automatic actions of placement.
#[derive(Clone, Copy, Debug, clap::Args)]
pub struct PlacementConfig {
    /// What to do with a shard that stays hot: nothing, show a split key in `status`, or split it
    #[arg(long, value_name = "off|propose|split", default_value = "off", value_parser = parse_auto_split)]
    pub auto_split: AutoSplit,
    /// A shard is hot if it gets this many client operations per second for two seconds
    #[arg(long, value_name = "OPERATIONS", default_value_t = HOT_OPERATIONS_DEFAULT)]
    pub hot_operations: u32,
    /// Balance leaders and replicas over the nodes, by number and by load
    ///
    /// Placement makes one move at a time.
    #[arg(long)]
    pub balance: bool,
    /// Replace the replicas on a node that is down for this many seconds; 0 means never
    ///
    /// Each replacement needs a healthy node that has no replica of the shard yet. A node also counts as down while it
    /// is starting.
    #[arg(long, value_name = "SECONDS", default_value_t = REPLACE_AFTER_DEFAULT)]
    pub replace_after: u32,
    /// Merge small neighbours that stay cold
    #[arg(long)]
    pub auto_merge: bool,
    /// With --auto-merge: how long both shards must have been cold since their last split or merge
    #[arg(long, value_name = "SECONDS", default_value_t = MERGE_AFTER_DEFAULT, requires = "auto_merge", value_parser = clap::value_parser!(u32).range(1..))]
    pub merge_after: u32,
}

/// As in TiKV (`split.qps-threshold`).
const HOT_OPERATIONS_DEFAULT: u32 = 3_000;

/// As in CockroachDB (`server.time_until_store_dead`): longer than a restart of the machine.
const REPLACE_AFTER_DEFAULT: u32 = 300;

/// An operator may split a shard ahead of expected load. This gives that load time to arrive.
const MERGE_AFTER_DEFAULT: u32 = 600;

/// A snapshot of the largest shard can take 100 s.
const LEARNER_TIMEOUT: Duration = Duration::from_secs(120);

impl Default for PlacementConfig {
    fn default() -> Self {
        Self {
            auto_split: AutoSplit::Off,
            hot_operations: HOT_OPERATIONS_DEFAULT,
            balance: false,
            replace_after: REPLACE_AFTER_DEFAULT,
            auto_merge: false,
            merge_after: MERGE_AFTER_DEFAULT,
        }
    }
}

impl PlacementConfig {
    /// The arguments that give a process this configuration.
    pub(crate) fn to_args(self) -> Vec<String> {
        let Self { auto_split, hot_operations, balance, replace_after, auto_merge, merge_after } =
            self;
        let action = AUTO_SPLIT_NAMES.iter().find(|(_, action)| *action == auto_split);
        let action = action.map_or("off", |(name, _)| name);
        let mut args = vec![
            format!("--auto-split={action}"),
            format!("--hot-operations={hot_operations}"),
            format!("--replace-after={replace_after}"),
        ];
        args.extend(balance.then(|| "--balance".into()));
        if auto_merge {
            args.extend(["--auto-merge".into(), format!("--merge-after={merge_after}")]);
        }
        args
    }

    fn policy(self) -> Policy {
        let replace_after = Duration::from_secs(self.replace_after.into());
        Policy {
            auto_split: self.auto_split,
            hot_operations_per_second: self.hot_operations,
            balance: self.balance,
            replace_after: Some(replace_after).filter(|after| !after.is_zero()),
            learner_timeout: LEARNER_TIMEOUT,
            ..Policy::default()
        }
    }
}

const AUTO_SPLIT_NAMES: [(&str, AutoSplit); 3] =
    [("off", AutoSplit::Off), ("propose", AutoSplit::Propose), ("split", AutoSplit::Split)];

fn parse_auto_split(text: &str) -> Result<AutoSplit, String> {
    let found = AUTO_SPLIT_NAMES.iter().find(|(name, _)| *name == text);
    found.map(|(_, action)| *action).ok_or_else(|| "expected off, propose or split".into())
}

/// Runs placement on the data in its folder, until Ctrl-C or SIGTERM.
///
/// # Errors
/// If it cannot start, or when its disk fails.
pub async fn run(
    process: &ProcessConfig,
    addresses: &Addresses,
    config: PlacementConfig,
) -> Result<(), ServeError> {
    let own = Endpoint::Placement;
    let host = Host::new(own)?;
    let store = Store::open(&process.folder, &own.to_string())?;
    let (disk, failure): (PlacementDisk, _) = store.open_disk(host.handle.clone(), OWNER)?;
    if disk.row_counts().0 == 0 {
        return Err(ServeError::NoCluster(process.folder.display().to_string()));
    }
    let listener = bind(&process.listen).await?;
    let (runtime, network) = (host.runtime.clone(), host.network.clone());
    let placement = host
        .runtime
        .enter(OWNER, || Placement::open(disk.clone(), runtime, network, host.trace.clone()));
    placement.set_policy(config.policy());
    let merge_gate = MergeGate::load(&store, host.wire.clone(), addresses.node_count()).await?;
    let merge_after = config.auto_merge.then(|| Duration::from_secs(config.merge_after.into()));
    spawn_local(Rc::clone(&merge_gate).watch(store.clone(), placement.clone(), merge_after));
    let observed = placement.clone();
    let watch = WatchSource::new(host.trace.clone(), move || status(&observed))?;
    metrics::start(process, &host.wire, &watch).await?;
    let (sender, requests) = mpsc::channel(PENDING_REQUESTS_MAX);
    let handler = AdminHandler {
        placement,
        disk,
        store: store.clone(),
        wire: host.wire.clone(),
        handle: host.handle.clone(),
        node_count: addresses.node_count(),
        free_sessions: RefCell::default(),
        merge_gate,
        runtime: host.runtime.clone(),
    };
    spawn_local(handler.run(requests));
    host.wire.connect(addresses);
    let services = Services { watch, admin: Some(sender), breakable: None };
    spawn_local(host.wire.clone().listen(listener, addresses.secret.clone(), services));
    info!("placement listens on {}; its data is in {}", process.listen, process.folder.display());
    run_until_stopped(&host, &failure, &store).await
}

fn status(placement: &Placement) -> ProcessStatus {
    let shards = placement.shards().into_iter().map(|l| l.descriptor.shard);
    let unsettled = shards.filter(|shard| !placement.is_settled(*shard)).collect();
    ProcessStatus::Placement { note: placement.note(), unsettled }
}

/// Checks administrative requests and passes them to the layer's placement, one after the other.
struct AdminHandler {
    placement: Placement,
    disk: PlacementDisk,
    store: Store,
    wire: TcpWire,
    handle: RuntimeHandle,
    runtime: Runtime,
    merge_gate: Rc<MergeGate>,
    node_count: u16,
    /// Session numbers that are reserved on disk and not allocated yet.
    free_sessions: RefCell<Range<u64>>,
}

impl AdminHandler {
    async fn run(self, mut requests: mpsc::Receiver<PendingRequest>) {
        while let Some(PendingRequest { request, reply }) = requests.recv().await {
            // Fails if the client has disconnected.
            drop(reply.send(self.handle(request).await));
        }
    }

    async fn handle(&self, request: AdminRequest) -> Result<AdminResponse, AdminError> {
        let child = match request {
            AdminRequest::Status => return Ok(AdminResponse::Status(self.status())),
            AdminRequest::AllocateSession => {
                return self.allocate_session().await.map(AdminResponse::Session);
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

    async fn allocate_session(&self) -> Result<u64, AdminError> {
        loop {
            let next = self.free_sessions.borrow_mut().next();
            match next {
                // The upgrade of an old cluster is complete: skips all numbers of sessions with a shared client id.
                Some(number) if number < FIRST_OWN_ID && self.wire.all_nodes_are_upgraded() => {
                    self.reserve_sessions(FIRST_OWN_ID).await?;
                    self.free_sessions.take();
                }
                Some(number) => return Ok(number),
                None => {
                    let reserved = self.reserve_sessions(SESSIONS_RESERVED).await?;
                    self.free_sessions.replace(reserved);
                }
            }
        }
    }

    async fn reserve_sessions(&self, count: u64) -> Result<Range<u64>, AdminError> {
        self.store.reserve(SESSIONS, count).await.map_err(|_| AdminError::Disk)
    }

    fn split(&self, key: Key) -> Result<ShardId, AdminError> {
        let holds_key = |l: &ShardLocation| l.descriptor.range.contains(key);
        let found = self.placement.shards().into_iter().find(holds_key);
        let Descriptor { shard, range, .. } = found.ok_or(AdminError::NoSuchKey(key))?.descriptor;
        if range.split_at(key).is_none() {
            return Err(AdminError::SplitAtStart { shard, range });
        }
        self.check_idle(shard)?;
        let mut child = ShardId::default();
        self.handle.run_as(OWNER, || child = self.placement.request_split(shard, key));
        Ok(child)
    }

    async fn merge(&self, one: ShardId, other: ShardId) -> Result<(), AdminError> {
        self.descriptor(one)?;
        self.descriptor(other)?;
        if let Some(node) = self.merge_gate.blocking_node() {
            return Err(AdminError::NotUpgraded(node));
        }
        let (placement, (sender, result)) = (self.placement.clone(), oneshot::channel());
        let request = async move {
            let keys = placement.count_merged_keys(one, other).await;
            _ = sender.send(keys.and_then(|keys| placement.request_merge(one, other, keys)));
        };
        self.handle.run_as(OWNER, || _ = self.runtime.spawn(OWNER, request));
        // The task is dropped only when the process stops.
        Ok(result.await.map_err(|_| AdminError::Busy(one))??)
    }

    fn move_shard(&self, shard: ShardId, layout: Layout) -> Result<(), AdminError> {
        self.descriptor(shard)?;
        if self.placement.is_merging(shard) {
            return Err(AdminError::Busy(shard));
        }
        let Layout { voters, learners } = &layout;
        let mut named = BTreeSet::new();
        for node in voters.iter().chain(learners) {
            self.check_node(*node)?;
            if !named.insert(node) {
                return Err(AdminError::DuplicateNode(*node));
            }
        }
        let silent = voters.iter().filter(|node| !self.placement.is_live(**node)).count();
        if silent * 2 >= voters.len() {
            return Err(AdminError::NoQuorum { silent, voters: voters.len() });
        }
        self.handle.run_as(OWNER, || self.placement.set_layout(shard, layout));
        Ok(())
    }

    fn transfer(&self, shard: ShardId, node: NodeId) -> Result<(), AdminError> {
        self.check_node(node)?;
        let member = self.descriptor(shard)?.member_on(node).filter(|m| m.voter);
        let member = member.ok_or(AdminError::NotAVoter { node, shard })?;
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

    fn check_idle(&self, shard: ShardId) -> Result<(), AdminError> {
        let idle = self.placement.is_reconciled(shard);
        idle.then_some(()).ok_or(AdminError::Busy(shard))
    }
}

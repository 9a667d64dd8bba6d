//! The process of a node: runs the layer's node on a machine's clock, files and sockets.

use std::cell::Cell;
use std::convert::Infallible;
use std::ops::ControlFlow;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use shardscope_core::event::{Event, EventKind, Origin};
use shardscope_core::guard::{Greeting, Halt, History, HistoryOwner};
use shardscope_core::id::{NodeId, ReplicaId};
use shardscope_core::node::{Node, NodeOptions};
use shardscope_core::probe::Probe;
use shardscope_core::raft::config::{RaftOptions, raft_config};
use shardscope_core::raft::rows;
use shardscope_core::raft::types::RowKey;
use shardscope_core::runtime::Owner;
use shardscope_core::timeouts::Timeouts;
use shardscope_core::traffic::Endpoint;
use tokio::task::spawn_local;
use tracing::{debug, error, info, warn};

use crate::addresses::Addresses;
use crate::copies::Copies;
use crate::frame::inspection::Inspection;
use crate::host::{Host, RuntimeHandle, stop_signal};
pub use crate::process::{ProcessConfig, ServeError};
use crate::process::{admission, bind, parent_ended, scarce_bytes};
use crate::store::{DiskFailure, OpenedDisk, Store};
use crate::watch::ProcessStatus;
use crate::wire::{BackupService, Services, WatchSource};
use crate::{flight, metrics};

/// Maximum expected delay of a small message between two nodes, on a busy machine with a slow disk. The layer derives
/// its timeouts from it.
pub(crate) const MESSAGE_DELAY_MAX: Duration = Duration::from_millis(100);

/// Bounds of OpenRaft's election timeout. Replacing a failed leader takes about two seconds: followers first wait for
/// its lease (the upper bound) to expire, and then for their own timeout.
pub const ELECTION_TIMEOUT_MS: (u64, u64) = (600, 1_200);

/// How many entries at the end of each log a node includes in its status.
const LOG_ENTRIES_SHOWN: usize = 32;

/// OpenRaft's settings. The timeouts are the simulator's defaults. Snapshots are rare, because each one writes the
/// whole shard.
const RAFT: RaftOptions = RaftOptions {
    heartbeat_ms: 200,
    election_timeout_ms: ELECTION_TIMEOUT_MS,
    pre_vote: true,
    snapshot_every: 8_192,
    log_kept: 1_024,
    writes_max: 1_024,
    leader_restore: false,
};

/// Time limit for the leader transfers after SIGTERM. Docker kills a process after ten seconds.
const HAND_OVER_TIMEOUT: Duration = Duration::from_secs(8);

const SLEEP_AFTER_DEFAULT: u32 = 10;

/// Settings of a node.
#[derive(Clone, Copy, Debug, clap::Args)]
pub struct NodeConfig {
    /// Maximum number of client operations per second; 0 means no limit
    ///
    /// Further operations wait in a queue. If the wait would be too long, the node replies that it is busy, and the
    /// client retries.
    #[arg(long, value_name = "OPERATIONS", default_value_t = 0)]
    pub capacity: u32,
    /// Put a shard to sleep after this many seconds without requests; 0 means never
    ///
    /// A sleeping shard has no timers, sends no messages and keeps no raft group in memory. It wakes when it gets a
    /// request, when its leader's node fails, or when a node that lacks some of its entries returns. Its leader must
    /// then be elected again, so the first request waits for two more round trips and their flushes, even if it is a
    /// read.
    #[arg(long, value_name = "SECONDS", default_value_t = SLEEP_AFTER_DEFAULT)]
    pub sleep_after: u32,
    /// For fault tests: allow anyone who knows the secret to cut this node's links to other nodes, and to slow its disk
    #[arg(long)]
    pub breakable: bool,
}

impl Default for NodeConfig {
    fn default() -> Self {
        Self { capacity: 0, sleep_after: SLEEP_AFTER_DEFAULT, breakable: false }
    }
}

/// Runs node `id` on the data in its folder, until Ctrl-C or SIGTERM. If the folder is empty, the node joins the
/// cluster without any shards, and placement moves shards to it.
///
/// # Errors
/// If it cannot start, or when its disk fails.
pub async fn run(
    id: NodeId,
    process: &ProcessConfig,
    addresses: &Addresses,
    config: NodeConfig,
) -> Result<(), ServeError> {
    let own = Endpoint::Node(id);
    let host = Host::new(own)?;
    let store = Store::open(&process.folder, &own.to_string())?;
    let breakable = config.breakable.then(|| store.flush_delay());
    let owner = Owner { node: id.0, scope: 0 };
    let OpenedDisk { disk, failure, damaged } =
        store.open_damaged_disk(host.handle.clone(), owner)?;
    let damaged = damaged_replicas(&damaged).ok_or_else(|| store.damaged())?;
    host.wire.set_admission(admission(&store, disk.row_counts().0 > 0, addresses.node_count())?);
    let listener = bind(&process.listen).await?;
    let options = NodeOptions {
        raft: raft_config(&RAFT).map_err(ServeError::Raft)?,
        capacity: config.capacity,
        timeouts: Timeouts::of(MESSAGE_DELAY_MAX, Duration::ZERO),
        sleep_after: (config.sleep_after > 0)
            .then(|| Duration::from_secs(config.sleep_after.into())),
    };
    let (runtime, network) = (host.runtime.clone(), host.network.clone());
    let observers = (host.trace.clone(), Probe::default());
    let node = Node::new(id, runtime, network, disk, observers, options);
    for replica in &damaged {
        error!(
            "{id} cannot read all rows of its replica {replica}. It does not start this replica, and placement \
             replaces it"
        );
    }
    flight::record(&node, &host, &process.folder, RAFT);
    host.handle.run_as(Owner::WORLD, || {
        node.fence_off(damaged);
        node.set_node_count(addresses.node_count());
        node.start(Origin::Restart, |_| false);
    });
    log_halt(&node);
    host.wire.set_history_owner(HostedNode(node.clone(), host.handle.clone()));
    let (folder, known_nodes) = (process.folder.clone(), addresses.node_count());
    let (inspected, stopping) = (node.clone(), node.clone());
    let (copied, handle) = (node.clone(), host.handle.clone());
    let backup: BackupService = Rc::new(move |connection, identity| {
        Box::pin(Copies::new(copied.clone(), handle.clone()).serve(connection, identity))
    });
    let serves_clients = Rc::new(once_started(node.clone()));
    let inspect = Rc::new(move || inspect(&inspected, &folder, known_nodes));
    let status = move || ProcessStatus::Node(node.report(LOG_ENTRIES_SHOWN));
    let watch = WatchSource::new(host.trace.clone(), status)?;
    metrics::start(process, &host.wire, &watch).await?;
    host.wire.connect(addresses);
    let services =
        Services { watch, inspect, serves_clients, admin: None, backup: Some(backup), breakable };
    spawn_local(host.wire.clone().listen(listener, addresses.secret.clone(), services));
    info!("{id} listens on {}; its data is in {}", process.listen, process.folder.display());
    run_until_stopped(&host, &failure, &store, hand_over(&host, stopping)).await
}

/// While its replicas replay their logs, a node answers nothing. A client that is not connected asks another node at once,
/// instead of waiting for its timeout.
fn once_started(node: Node) -> impl Fn() -> bool {
    let has_started = Cell::new(false);
    move || {
        has_started.update(|before| before || node.has_started());
        has_started.get() && node.halted().is_none()
    }
}

async fn hand_over(host: &Host, node: Node) {
    info!("hands over the shards that it leads; a second signal stops it at once");
    let left = host
        .handle
        .complete(Owner { node: node.id().0, scope: 0 }, async move { node.prepare_stop().await });
    match tokio::time::timeout(HAND_OVER_TIMEOUT, left).await {
        Ok(0) => info!("leads no shard any more"),
        Ok(left) => warn!("found no healthy successor for {left} of its shards"),
        Err(_) => warn!("could not hand over all its shards within {HAND_OVER_TIMEOUT:?}"),
    }
}

struct HostedNode(Node, RuntimeHandle);

impl HistoryOwner for HostedNode {
    fn greeting(&self) -> Greeting {
        self.0.greeting()
    }

    fn learn(&self, history: &History) {
        self.0.learn(history);
    }

    fn meet(&self, peer: Endpoint, history: &History, is_fork: bool) -> bool {
        let (Self(node, handle), mut has_given_up) = (self, false);
        handle.run_as(Owner::WORLD, || has_given_up = node.meet(peer, history, is_fork));
        if has_given_up {
            log_halt(node);
        }
        has_given_up
    }
}

fn log_halt(node: &Node) {
    if let Some(halt) = node.halted() {
        error!("{}. Run `status` to see what to do", describe_halt(node.id(), halt));
    }
}

fn describe_halt(node: NodeId, halt: Halt) -> String {
    match halt {
        Halt::UsedOldCopy(witness) => format!(
            "{node} has only an old copy of its folder: {witness} has seen a later state. The copy may have new \
             writes, so {node} keeps it, and has stopped serving"
        ),
        Halt::OtherHistory(peer) => format!(
            "{node} has met {peer}, which had another history of the cluster. {node} keeps its data, and has \
             stopped serving"
        ),
    }
}

fn inspect(node: &Node, folder: &Path, known_nodes: u16) -> Inspection {
    let (id, replicas) = (node.id(), node.replica_statuses());
    let obstacle = if let Some(halt) = node.halted() {
        Some(describe_halt(id, halt))
    } else if node.is_checking_disk() {
        Some(format!("{id} waits for other processes to confirm that its folder is no old copy"))
    } else {
        node.is_stalled().then(|| format!("{id} is stuck: it cannot store or apply entries"))
    };
    let shards = replicas.iter().filter_map(|replica| replica.descriptor.as_ref());
    let frozen =
        shards.filter(|shard| node.merge_target(shard).is_some()).map(|it| it.shard).collect();
    Inspection {
        obstacle,
        replicas,
        damaged: node.damaged(),
        distrusted_by: rows::distrusted_by(node.disk()),
        frozen,
        greeting: node.greeting(),
        known_nodes,
        scarce_bytes: scarce_bytes(folder),
        ..Inspection::default()
    }
}

/// Runs the layer until Ctrl-C, SIGTERM or a failure of the disk. Then closes the file. After a signal, the layer keeps
/// running during `prepare_stop`.
pub(crate) async fn run_until_stopped(
    host: &Host,
    failure: &DiskFailure,
    store: &Store,
    prepare_stop: impl Future<Output = ()>,
) -> Result<(), ServeError> {
    let admission = host.wire.admission();
    let stop = async {
        stop_signal().await?;
        tokio::select! {
            () = prepare_stop => Ok(()),
            again = stop_signal() => again,
        }
    };
    tokio::select! {
        never = host.run(log_event) => match never {},
        other = admission.outvoted() => {
            store.close().await?;
            return Err(ServeError::OtherCluster(admission.identity(), other));
        }
        () = parent_ended() => {}
        error = failure.wait() => return Err(error.into()),
        stopped = stop => stopped.map_err(ServeError::Signal)?,
    }
    info!("stops, and closes its data");
    Ok(store.close().await?)
}

/// The replicas to which these rows belong; `None` if one belongs to the node itself, which cannot run without it.
fn damaged_replicas(unreadable: &[RowKey]) -> Option<Vec<ReplicaId>> {
    let mut replicas: Vec<ReplicaId> = unreadable.iter().map(|key| key.replica).collect();
    replicas.dedup();
    (!replicas.contains(&rows::NODE)).then_some(replicas)
}

/// Logs an event, and always continues.
fn log_event(event: &Event) -> ControlFlow<Infallible> {
    if matches!(event.kind, EventKind::OldDiskFound { .. } | EventKind::ReplicaLost { .. }) {
        error!("{}", event.kind);
    } else if event.kind.is_major() {
        info!("{}", event.kind);
    } else {
        debug!("{}", event.kind);
    }
    ControlFlow::Continue(())
}

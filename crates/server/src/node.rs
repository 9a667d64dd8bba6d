//! The process of a node: runs the layer's node on a machine's clock, files and sockets.

use std::convert::Infallible;
use std::ops::ControlFlow;
use std::time::Duration;

use shardscope_core::event::{Event, Origin};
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
use tracing::{debug, error, info};

use crate::addresses::Addresses;
use crate::host::{Host, stop_signal};
use crate::process::bind;
pub use crate::process::{ProcessConfig, ServeError};
use crate::store::{DiskFailure, OpenedDisk, Store};
use crate::watch::ProcessStatus;
use crate::wire::{Services, WatchSource};
use crate::{flight, metrics};

#[doc(hidden)]
pub use crate::deprecated::node::*;

/// Maximum expected delay of a small message between two nodes, on a busy machine with a slow disk. The layer derives
/// its timeouts from it.
pub const MESSAGE_DELAY_MAX: Duration = Duration::from_millis(100);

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
    node.fence_off(damaged);
    host.handle.run_as(Owner::WORLD, || node.start(Origin::Restart, |_| false));
    let status = move || ProcessStatus::Node(node.report(LOG_ENTRIES_SHOWN));
    let watch = WatchSource::new(host.trace.clone(), status)?;
    metrics::start(process, &host.wire, &watch).await?;
    host.wire.connect(addresses);
    let services = Services { watch, admin: None, breakable };
    spawn_local(host.wire.clone().listen(listener, addresses.secret.clone(), services));
    info!("{id} listens on {}; its data is in {}", process.listen, process.folder.display());
    run_until_stopped(&host, &failure, &store).await
}

/// Runs the layer until Ctrl-C, SIGTERM or a failure of the disk. Then closes the file.
pub(crate) async fn run_until_stopped(
    host: &Host,
    failure: &DiskFailure,
    store: &Store,
) -> Result<(), ServeError> {
    tokio::select! {
        never = host.run(log_event) => match never {},
        error = failure.wait() => return Err(error.into()),
        stopped = stop_signal() => stopped.map_err(ServeError::Signal)?,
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
    if event.kind.is_major() {
        info!("{}", event.kind);
    } else {
        debug!("{}", event.kind);
    }
    ControlFlow::Continue(())
}

//! The process of placement: runs the layer's placement, and answers administrative requests.

mod requests;
mod sessions;

use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use shardscope_core::guard::HistoryOwner;
use shardscope_core::placement::hot::AutoSplit;
use shardscope_core::placement::{OWNER, Placement, PlacementDisk, Policy};
use shardscope_core::traffic::Endpoint;
use tokio::sync::mpsc;
use tokio::task::spawn_local;
use tracing::{info, warn};

use self::requests::{AdminHandler, NODES_WAIT};
pub(crate) use self::sessions::SESSIONS;
use self::sessions::Sessions;
use crate::addresses::Addresses;
use crate::frame::MOVABLE_KEYS_MAX;
use crate::frame::inspection::Inspection;
use crate::host::Host;
use crate::metrics;
use crate::node::run_until_stopped;
use crate::process::{ProcessConfig, ServeError, admission, bind, scarce_bytes};
use crate::store::Store;
use crate::watch::ProcessStatus;
use crate::wire::{Services, WatchSource};

/// Maximum number of waiting requests. Most come from clients that are about to write and need a session.
const PENDING_REQUESTS_MAX: usize = 256;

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
    /// Replace a replica that is down, stuck or cut off for this many seconds; 0 means never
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
    /// Split a shard in the middle when it has more keys than this; 0 means never
    ///
    /// A split or a move writes a whole shard at once, so larger shards pause writes for longer.
    #[arg(long, value_name = "KEYS", default_value_t = SHARD_KEYS_MAX_DEFAULT, value_parser = clap::value_parser!(u64).range(..=MOVABLE_KEYS_MAX))]
    pub shard_keys_max: u64,
}

/// Such a shard has at most 2.5 MB on disk.
const SHARD_KEYS_MAX_DEFAULT: u64 = 100_000;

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
            shard_keys_max: SHARD_KEYS_MAX_DEFAULT,
        }
    }
}

impl PlacementConfig {
    /// The arguments that give a process this configuration.
    pub(crate) fn to_args(self) -> Vec<String> {
        let Self {
            auto_split,
            hot_operations,
            balance,
            replace_after,
            auto_merge,
            merge_after,
            shard_keys_max,
        } = self;
        let action = AUTO_SPLIT_NAMES.iter().find(|(_, action)| *action == auto_split);
        let action = action.map_or("off", |(name, _)| name);
        let mut args = vec![
            format!("--auto-split={action}"),
            format!("--hot-operations={hot_operations}"),
            format!("--replace-after={replace_after}"),
        ];
        args.extend(balance.then(|| "--balance".into()));
        if shard_keys_max != SHARD_KEYS_MAX_DEFAULT {
            args.push(format!("--shard-keys-max={shard_keys_max}"));
        }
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
    let has_rows = disk.row_counts().0 > 0;
    host.wire.set_admission(admission(&store, has_rows, addresses.node_count())?);
    let listener = bind(&process.listen).await?;
    let (runtime, network) = (host.runtime.clone(), host.network.clone());
    let placement = host.runtime.enter(OWNER, || {
        let placement = Placement::open(disk.clone(), runtime, network, host.trace.clone());
        placement.set_node_count(addresses.node_count());
        placement
    });
    placement.set_policy(config.policy());
    placement.set_shard_keys_max(Some(config.shard_keys_max).filter(|keys| *keys > 0));
    let merge_after = config.auto_merge.then(|| Duration::from_secs(config.merge_after.into()));
    placement.set_auto_merge(merge_after);
    let observed = placement.clone();
    let watch = WatchSource::new(host.trace.clone(), move || status(&observed))?;
    metrics::start(process, &host.wire, &watch).await?;
    let (sender, requests) = mpsc::channel(PENDING_REQUESTS_MAX);
    host.wire.set_history_owner(placement.clone());
    let (inspected, folder, known_nodes) =
        (placement.clone(), process.folder.clone(), addresses.node_count());
    let inspect = Rc::new(move || inspect(&inspected, &folder, known_nodes));
    let handler = Rc::new(AdminHandler {
        placement: placement.clone(),
        disk,
        handle: host.handle.clone(),
        node_count: addresses.node_count(),
        sessions: Sessions::new(host.runtime.rng("sessions", &[])),
    });
    spawn_local(Rc::clone(&handler).run(requests));
    host.wire.connect(addresses);
    let serves_clients = Rc::new(|| true);
    let services = Services {
        watch,
        inspect,
        serves_clients,
        admin: Some(sender),
        backup: None,
        breakable: None,
    };
    spawn_local(host.wire.clone().listen(listener, addresses.secret.clone(), services));
    info!("placement listens on {}; its data is in {}", process.listen, process.folder.display());
    spawn_local(log_waiting(placement.clone()));
    tokio::select! {
        result = run_until_stopped(&host, &failure, &store, async {}) => result,
        Err(error) = handler.sessions.refill(&store, &placement, &host.handle, !has_rows) => Err(error.into()),
    }
}

fn inspect(placement: &Placement, folder: &Path, known_nodes: u16) -> Inspection {
    let shards = placement.shards().into_iter().map(|it| it.descriptor.shard);
    let wanted = |shard| Some((shard, placement.target(shard)?.voters.len()));
    Inspection {
        obstacle: placement.awaited_nodes().map(|waiting| format!("placement is {waiting}")),
        greeting: placement.greeting(),
        known_nodes,
        scarce_bytes: scarce_bytes(folder),
        wanted_voters: shards.filter_map(wanted).collect(),
        ..Inspection::default()
    }
}

/// Logs for which nodes placement waits, whenever that changes.
async fn log_waiting(placement: Placement) {
    let mut logged = None;
    loop {
        tokio::time::sleep(NODES_WAIT).await;
        if std::mem::replace(&mut logged, placement.awaited_nodes()) != logged
            && let Some(awaited) = &logged
        {
            warn!("{awaited}");
        }
    }
}

fn status(placement: &Placement) -> ProcessStatus {
    let shards = placement.shards().into_iter().map(|l| l.descriptor.shard);
    let unsettled = shards.filter(|shard| !placement.is_settled(*shard)).collect();
    ProcessStatus::Placement { note: placement.note(), unsettled }
}

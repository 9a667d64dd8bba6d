//! Derives OpenRaft's configuration in a run from that of the application.

use openraft::{Config, SnapshotPolicy};
use shardscope_engine::cluster::ElectionSettings;

use crate::adapter::version;
use crate::application::ElectionChanges;
use crate::world::{Setting, Value, World};

/// An application that keeps this many entries means never to purge, and its store may be unable to.
const NEVER_PURGED: u64 = u32::MAX as u64;

/// The number of entries between two snapshots, and the number that a node keeps before its snapshot. They replace
/// OpenRaft's defaults, which short runs would never reach.
#[derive(Clone, Copy)]
pub(super) struct Snapshots {
    interval: u64,
    kept: u64,
}

impl Snapshots {
    /// With these, a node that is down for half a second needs a snapshot to catch up.
    pub(super) const UNDER_LOAD: Self = Self { interval: 50, kept: 10 };
    /// A test with its own steps may count its writes and rely on these numbers.
    pub(super) const OF_STEPS: Self = Self { interval: 100, kept: 20 };
}

/// The configuration in this world.
pub(super) fn in_world(own: &Config, world: &World, usual: Snapshots) -> Config {
    let (mut config, default) = (own.clone(), Config::default());
    config.snapshot_policy = match world.get(Setting::SnapshotEvery) {
        _ if own.snapshot_policy == SnapshotPolicy::Never => SnapshotPolicy::Never,
        Some(Value::Never) => SnapshotPolicy::Never,
        Some(Value::Number(interval)) => SnapshotPolicy::LogsSinceLast(interval),
        None if own.snapshot_policy == default.snapshot_policy => {
            SnapshotPolicy::LogsSinceLast(usual.interval)
        }
        _ => config.snapshot_policy,
    };
    let own_kept = own.max_in_snapshot_log_to_keep;
    config.max_in_snapshot_log_to_keep = match world.get(Setting::KeptEntries) {
        Some(Value::Number(kept)) if own_kept < NEVER_PURGED => kept,
        None if own_kept == default.max_in_snapshot_log_to_keep => usual.kept,
        _ => own_kept,
    };
    config.purge_batch_size = world.number(Setting::PurgeBatch).unwrap_or(own.purge_batch_size);
    // The application's network may be unable to carry more.
    config.max_payload_entries =
        own.max_payload_entries.min(world.number(Setting::AppendBatch).unwrap_or(u64::MAX));
    version::avoid_defects(&mut config);
    config
}

/// The configuration with these changes, and its settings for elections.
pub(super) fn with_elections(
    own: &Config,
    changes: ElectionChanges,
) -> Result<(Config, ElectionSettings), String> {
    let mut config = own.clone();
    let settings = ElectionSettings {
        heartbeat_ms: changes.heartbeat_ms.unwrap_or(own.heartbeat_interval),
        election_timeout_ms: changes
            .election_timeout_ms
            .unwrap_or((own.election_timeout_min, own.election_timeout_max)),
        pre_vote: version::set_pre_vote(&mut config, changes.pre_vote)?,
    };
    config.heartbeat_interval = settings.heartbeat_ms;
    (config.election_timeout_min, config.election_timeout_max) = settings.election_timeout_ms;
    Ok((config.validate().map_err(|error| error.to_string())?, settings))
}

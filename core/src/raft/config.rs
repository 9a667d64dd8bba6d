//! OpenRaft's configuration.

use std::sync::Arc;

use openraft::{Config, SnapshotPolicy, StepDownPolicy};

/// Maximum number of entries that wait in a replica's apply loop. Beyond it, a follower only stores further entries,
/// and a leader accepts no writes. So this is also the maximum number of clients that can write to a shard at the same
/// time.
///
/// A follower with a stuck apply loop keeps storing entries and voting, because its shard may need its log.
pub(crate) const UNAPPLIED_MAX: u64 = 1 << 14;

/// Size of OpenRaft's queue to the apply loop, in commands. OpenRaft answers no message while the queue is full, so it
/// must never fill up. [`UNAPPLIED_MAX`] ensures that, since each entry adds at most one command. The remaining
/// capacity is for entries other than writes, of which a stuck leader appends a few a minute.
const STATE_MACHINE_QUEUE: u64 = 1 << 20;

/// OpenRaft's validated configuration, shared by all replicas.
pub type RaftConfig = Arc<Config>;

/// The options that a host can choose.
#[derive(Clone, Copy, Debug)]
pub struct RaftOptions {
    /// Interval of a leader's heartbeats.
    pub heartbeat_ms: u64,
    /// Shortest and longest election timeout.
    pub election_timeout_ms: (u64, u64),
    /// Whether a replica holds a pre-vote before it starts an election.
    pub pre_vote: bool,
    /// A snapshot is taken after this many entries.
    pub snapshot_every: u64,
    /// How many entries before a snapshot stay in the log.
    pub log_kept: u64,
    /// Maximum number of concurrent writes.
    pub writes_max: u64,
    /// Whether a restarted leader campaigns at once, without a pre-vote.
    pub leader_restore: bool,
}

impl Default for RaftOptions {
    /// Suits a small cluster on one machine or in one data centre, with up to 64 concurrent writes.
    fn default() -> Self {
        Self {
            heartbeat_ms: 200,
            election_timeout_ms: (600, 1_200),
            pre_vote: true,
            snapshot_every: 64,
            log_kept: 16,
            writes_max: 64,
            leader_restore: false,
        }
    }
}

/// OpenRaft's configuration with these options.
///
/// # Errors
/// OpenRaft's reason, if it rejects the configuration.
pub fn raft_config(options: &RaftOptions) -> Result<RaftConfig, String> {
    let (election_timeout_min, election_timeout_max) = options.election_timeout_ms;
    let config = Config {
        cluster_name: "shardscope".into(),
        heartbeat_interval: options.heartbeat_ms,
        election_timeout_min,
        election_timeout_max,
        // OpenRaft may drop a transfer after this time. The transport has its own timeouts, which grow with the
        // snapshot and must end first.
        install_snapshot_timeout: 120_000,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(options.snapshot_every),
        max_in_snapshot_log_to_keep: options.log_kept,
        // A leader sends one append at a time to each follower. With a lower bound, a distant follower could
        // not keep up with many writes: it would fall behind for ever, and the leader could not purge its
        // log.
        max_payload_entries: options.writes_max,
        state_machine_channel_size: Some(STATE_MACHINE_QUEUE),
        // Pauses after a peer has refused a request for now, for example a snapshot whose range it still holds.
        backoff: Some("10ms 20ms 40ms ..160ms".into()),
        // Short, because a removed leader carries out no order of placement.
        removed_leader_step_down: StepDownPolicy::After(20),
        enable_pre_vote: Some(options.pre_vote),
        enable_leader_restore: Some(options.leader_restore),
        ..Config::default()
    };
    let config = config.validate().map_err(|e| e.to_string())?;
    Ok(Arc::new(config))
}

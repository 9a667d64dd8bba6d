//! The operator's settings for automatic splits, balancing and repairs.

use std::time::Duration;

use super::hot::{AutoSplit, HOT_OPERATIONS_PER_SECOND};

/// The settings for the changes that placement makes without a request.
#[derive(Clone, Copy, Debug)]
pub struct Policy {
    /// What placement does about hot shards.
    pub auto_split: AutoSplit,
    /// A shard with at least this many client operations per second is hot (TiKV: `split.qps-threshold`).
    pub hot_operations_per_second: u32,
    /// Whether placement balances leaders and replicas over the nodes.
    pub balance: bool,
    /// Placement replaces a replica that has been down, stuck or cut off for this long. `None` means never (PD:
    /// `max-store-down-time`; CockroachDB: `server.time_until_store_dead`).
    pub replace_after: Option<Duration>,
    /// A learner has caught up if it lacks no entry that is older than this. Must exceed two round
    /// trips: a leader sends one append at a time.
    pub learner_lag_max: Duration,
    /// A learner that makes no progress for this long is removed. Must exceed the time that a snapshot takes.
    /// Placement then adds another learner, with a new id, as soon as the node is live.
    pub learner_timeout: Duration,
}

impl Default for Policy {
    fn default() -> Self {
        Self {
            auto_split: AutoSplit::Off,
            hot_operations_per_second: HOT_OPERATIONS_PER_SECOND,
            balance: false,
            replace_after: None,
            learner_lag_max: Duration::from_millis(400),
            learner_timeout: Duration::from_secs(10),
        }
    }
}

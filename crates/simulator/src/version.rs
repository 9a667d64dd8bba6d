//! What depends on the version of OpenRaft: the one in `Cargo.toml` is 0.10.0-alpha.37.
//!
//! Some of its defects make correct applications fail. They are avoided here.

use openraft::alias::LogIdOf;
use openraft::raft::AppendEntriesResponse;
use openraft::{Config, RaftTypeConfig, SnapshotPolicy};

/// The version, for people.
pub(crate) const OPENRAFT: &str = "0.10.0-alpha.37";

/// The configuration of simulated nodes. What equals OpenRaft's default gets a value that suits short runs.
pub(crate) fn simulated(config: Config) -> Config {
    let default = Config::default();
    let mut simulated = config;
    if simulated.snapshot_policy == default.snapshot_policy {
        simulated.snapshot_policy = SnapshotPolicy::LogsSinceLast(100);
    }
    if simulated.max_in_snapshot_log_to_keep == default.max_in_snapshot_log_to_keep {
        simulated.max_in_snapshot_log_to_keep = 20;
    }
    // A leader that has lost entries in a crash would lead in the same term again, and give their log ids to others.
    simulated.enable_leader_restore = simulated.enable_leader_restore.or(Some(false));
    simulated
}

/// A node may know that an entry is committed before its log store has flushed it. If a crash takes the entry, OpenRaft
/// does not start with such a commit index.
pub(crate) fn usable_committed<T: Ord>(committed: Option<T>, last: Option<T>) -> Option<T> {
    committed.min(last)
}

/// Whether the follower has the entries now.
pub(crate) fn is_appended<C: RaftTypeConfig>(response: &AppendEntriesResponse<C>) -> bool {
    response.is_success()
}

/// The index after this entry.
pub(crate) fn next_index<C: RaftTypeConfig>(log_id: Option<&LogIdOf<C>>) -> u64 {
    log_id.map_or(0, |log_id| log_id.index() + 1)
}

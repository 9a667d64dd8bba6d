//! Merges small, cold neighbours (PD: `merge_checker.go`).
//!
//! Placement merges two neighbours if all of this holds:
//!
//! * Both have been cold for the configured time (`load.rs` defines cold). That time restarts with each new version,
//!   after a cancelled merge, and when placement restarts. So placement never undoes a fresh split.
//! * During that time, every shard had a leader, and clients were not held up (`demand.rs`).
//! * They have at most [`SMALL_KEYS_MAX`] keys together, and at most half of the keys at which a shard is split.
//! * They have equal numbers of voters and of learners. Their nodes may differ, so a merge can undo a move of the right
//!   shard. But the left shard, whose nodes get all keys, survives the loss of as many sites as the right one.
//! * Their nodes may get replicas (`health.rs`).

use super::Layout;
use super::view::{ClusterView, ShardView};
use crate::key::Descriptor;
use crate::order::Order;

/// Maximum number of merges at a time, because each may first have to move a shard.
const MERGES_MAX: usize = 16;
/// Two shards are small if they have at most this many keys together. Such a shard still moves quickly.
pub(super) const SMALL_KEYS_MAX: u64 = 100_000;

/// The neighbours to merge, if they turn out to be small.
pub(super) fn pairs(view: &ClusterView) -> Vec<[&Descriptor; 2]> {
    let is_due = |shard: &&ShardView| {
        let mut members = shard.descriptor.members.iter();
        shard.is_cold && shard.is_reconciled && members.all(|it| view.state(it.node).is_sound())
    };
    let mut due: Vec<_> = view.shards.iter().filter(is_due).map(|it| &*it.descriptor).collect();
    due.order_by_key(|shard| shard.range.start);
    let survived = |shard| view.sites.survived(&Layout::of(shard).voters, &[]);
    let runs = due.chunk_by(|left, right| {
        left.range.end == right.range.start
            && replica_counts(left) == replica_counts(right)
            && survived(left) >= survived(right)
    });
    runs.flat_map(|run| run.as_chunks().0)
        .copied()
        .take(MERGES_MAX.saturating_sub(view.merges))
        .collect()
}

/// The numbers of voters and learners. An automatic merge must not change them for any key.
fn replica_counts(shard: &Descriptor) -> (usize, usize) {
    let Layout { voters, learners } = Layout::of(shard);
    (voters.len(), learners.len())
}

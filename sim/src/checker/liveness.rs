//! Helpers for the liveness properties: how long conditions have held, and which shards are healthy.
//!
//! `T4` to `T8` apply only while a majority of the nodes is healthy, and ignore a shard that has lost the disks of most of
//! its replicas. A damaged replica is no part of a healthy quorum, even on a healthy node. `T4` to `T6` do not expect a
//! drained node to get replicas.

use std::time::Duration;

use litemap::LiteMap;

use shardscope_core::probe::{ClusterState, ShardFact};
use shardscope_core::runtime::Time;

/// The conditions that hold now, each with the time at which it began to hold.
pub(super) struct ConditionTimers<K>(LiteMap<K, Time>);

impl<K: Ord> Default for ConditionTimers<K> {
    fn default() -> Self {
        Self(LiteMap::new())
    }
}

impl<K: Ord + Clone> ConditionTimers<K> {
    /// Sets which conditions hold at `now`. Returns those that no longer hold.
    pub(super) fn update(&mut self, now: Time, holding: impl IntoIterator<Item = K>) -> Vec<K> {
        let before = std::mem::take(&mut self.0);
        for condition in holding {
            let since = before.get(&condition).copied().unwrap_or(now);
            self.0.insert(condition, since);
        }
        let ended = before.into_iter().map(|(condition, _)| condition);
        ended.filter(|condition| !self.0.contains_key(condition)).collect()
    }

    /// Returns a condition that has held for longer than `bound`, and restarts its timer.
    pub(super) fn take_overdue(&mut self, now: Time, bound: Duration) -> Option<K> {
        let (condition, since) = self.0.iter_mut().find(|(_, since)| now.since(**since) > bound)?;
        *since = now;
        Some(condition.clone())
    }
}

/// Whether a majority of the shard's voters are on healthy nodes.
pub(super) fn has_healthy_quorum(shard: &ShardFact, state: &ClusterState) -> bool {
    let voters = shard.members.iter().filter(|member| member.voter);
    let (all, healthy) = voters.fold((0, 0), |(all, healthy), member| {
        (all + 1, healthy + usize::from(state.healthy.contains(&member.node)))
    });
    healthy * 2 > all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_condition_is_overdue_when_it_has_held_without_interruption() {
        let at = |seconds: u64| Time::from_nanos(seconds * 1_000_000_000);
        let bound = Duration::from_secs(5);
        let mut timers = ConditionTimers::default();
        assert!(timers.update(at(0), ["a", "b"]).is_empty());
        assert_eq!(timers.update(at(3), ["b"]), ["a"]);
        timers.update(at(4), ["a", "b"]);
        assert_eq!(timers.take_overdue(at(6), bound), Some("b"));
        assert_eq!(timers.take_overdue(at(6), bound), None);
        assert_eq!(timers.take_overdue(at(10), bound), Some("a"));
    }
}

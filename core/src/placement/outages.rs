//! Detects nodes that fail repeatedly. Moving a leader to such a node would soon cost its shard an election
//! (redpanda#18497).

use std::time::Duration;

use litemap::LiteMap;

use crate::id::NodeId;
use crate::runtime::Time;

/// A node is unstable if it returns from two outages within this time.
const REPEATED_WITHIN: Duration = Duration::from_secs(120);
/// It stays unstable for this long after the second one.
const UNSTABLE_FOR: Duration = Duration::from_secs(60);
/// Returns within this time count once: a node announces its restart, and then ends the gap in its heartbeats.
const SAME_RETURN: Duration = Duration::from_secs(1);

/// When each node last returned from an outage.
#[derive(Default)]
pub(super) struct Outages(LiteMap<NodeId, LastReturn>);

struct LastReturn {
    at: Time,
    is_repeated: bool,
}

impl Outages {
    /// Records that `node` is back after a restart or a silence.
    pub(super) fn record_return(&mut self, node: NodeId, now: Time) {
        let since = self.0.get(&node).map(|last| now.since(last.at));
        if since.is_none_or(|since| since > SAME_RETURN) {
            let is_repeated = since.is_some_and(|since| since < REPEATED_WITHIN);
            self.0.insert(node, LastReturn { at: now, is_repeated });
        }
    }

    /// Whether the balancer must avoid `node` now.
    pub(super) fn is_unstable(&self, node: NodeId, now: Time) -> bool {
        self.0.get(&node).is_some_and(|last| last.is_repeated && now.since(last.at) < UNSTABLE_FOR)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_is_unstable_for_a_minute_after_its_second_outage() {
        let (mut outages, node) = (Outages::default(), NodeId(2));
        let at = |ms: u64| Time::from_nanos(ms * 1_000_000);
        outages.record_return(node, at(0));
        outages.record_return(node, at(500));
        assert!(!outages.is_unstable(node, at(600)), "that was one outage");
        outages.record_return(node, at(100_000));
        assert!(outages.is_unstable(node, at(159_000)));
        assert!(!outages.is_unstable(node, at(160_000)));
        outages.record_return(node, at(300_000));
        assert!(!outages.is_unstable(node, at(300_000)), "the last one is long ago");
    }
}

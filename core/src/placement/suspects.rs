//! Keeps the balancer away from slow nodes while shards sleep.
//!
//! Only a leader that is awake reports a follower as slow. So before the balancer chooses a node that was slow, it
//! wakes a leader with a follower on that node, and waits for its reports.

use std::collections::BTreeSet;
use std::time::Duration;

use litemap::LiteMap;

use super::backoffs::Backoffs;
use super::{OWNER, Placement};
use crate::id::NodeId;
use crate::message::LedShard;
use crate::runtime::Time;

/// For this long after a node has restarted, reports of its silence are about its outage.
const REPORT_DELAY: Duration = Duration::from_secs(2);

/// The nodes that may still be slow.
#[derive(Default)]
pub(super) struct Suspects {
    /// Reported as silent or slow since their last probe or restart.
    reported: BTreeSet<NodeId>,
    restarted_at: LiteMap<NodeId, Time>,
    probes: Backoffs,
}

impl Suspects {
    pub(super) fn record_report(&mut self, shard: &LedShard, now: Time) {
        // A new learner is silent at first.
        let votes = |node: &&NodeId| shard.descriptor.member_on(**node).is_some_and(|m| m.voter);
        for node in shard.silent.iter().filter(votes) {
            if self.restarted_at.get(node).is_none_or(|at| now.since(*at) > REPORT_DELAY) {
                self.reported.insert(*node);
            }
        }
    }

    pub(super) fn record_restart(&mut self, node: NodeId, now: Time) {
        self.reported.remove(&node);
        self.restarted_at.insert(node, now);
    }

    /// Whether the balancer must wait for the result of a probe, or for the next one.
    pub(super) fn is_probed(&self, node: NodeId, now: Time) -> bool {
        self.probes.is_backing_off(node, now)
    }
}

impl Placement {
    /// Starts a probe of `node` if it may still be slow. Returns whether it did.
    pub(super) fn probe_if_suspect(&self, node: NodeId) -> bool {
        let mut suspects = self.0.suspects.borrow_mut();
        if !suspects.reported.remove(&node) {
            suspects.probes.record_success(node);
            return false;
        }
        let followed = self.0.store.shards().into_iter().find(|known| {
            known.member_on(node).is_some_and(|m| m.voter) && self.leader(known.shard) != Some(node)
        });
        let Some(followed) = followed else { return false };
        suspects.probes.record_failure(node, self.0.runtime.now());
        let placement = self.clone();
        self.0
            .runtime
            .spawn(OWNER, async move { drop(placement.ask_leader(followed.shard).await) });
        true
    }
}

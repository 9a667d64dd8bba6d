//! Gray failures: a node is up but does not do its job. Its disk is stuck, it applies nothing,
//! or its peers do not hear it. The other nodes must take over, and no client may wait for it.
//! (Huang et al., *Gray Failure: The Achilles' Heel of Cloud-Scale Systems*, HotOS 2017.)
//!
//! Besides the time limits of properties `T1` to `T7`, these rules hold with the default options:
//!
//! - A leader hands over to a working replica if it has entries to store or apply, and finishes none for the maximum
//!   election timeout.
//! - No leadership is transferred to a node whose disk is too slow for an election.
//! - A shard is split only if a quorum of its replicas stores and applies entries, because each replica creates its own
//!   part of the new shard.
//! - A move that cannot complete, or a node that accepts no replica, blocks neither balancing nor the split of a hot
//!   shard.
//!
//! The tests in `user_reports` cover slow links, stuck apply loops and nodes that placement cannot reach.

mod balancing;
mod catch_up;
mod clients;
mod clocks;
mod dead_voters;
mod hot_reads;
mod leaders;
mod retries;
mod splits;

use std::time::Duration;

use shardscope_sim::{Command, EventKind, NodeId, OperationOutcome, ShardId};

use crate::world::World;

/// Longest time to an answer from a shard that has enough healthy nodes, with the default
/// options.
const ANSWER_MS: u64 = 5_000;

impl World {
    /// Asserts that each key can be written within [`ANSWER_MS`].
    fn assert_writable(&mut self, keys: &[u64]) {
        for key in keys {
            let start = self.event_count();
            let asked = self.sim.time();
            self.submit(Command::Write { key: shardscope_sim::Key(*key), value: *key });
            let is_done = |kind: &EventKind| matches!(kind, EventKind::Completed { key: k, outcome: OperationOutcome::Ok, .. } if k.0 == *key);
            while !self.events_since(start).any(is_done) {
                let waited = self.sim.time().since(asked);
                assert!(
                    waited < Duration::from_millis(ANSWER_MS),
                    "key {key} is not written after {waited:?}; {} {}",
                    self.placement_row(ShardId(1)),
                    self.sim.view().placement_note
                );
                self.advance_ms(10);
            }
        }
        self.assert_safe();
    }

    /// Submits a command that may be refused.
    fn try_submit(&mut self, command: Command) {
        drop(self.sim.submit(command));
        self.advance_ms(1);
    }

    /// Waits until `is` returns true, for `seconds` at most.
    fn wait_until(&mut self, seconds: u64, what: &str, is: impl Fn(&Self) -> bool) {
        for _ in 0..seconds * 10 {
            if is(self) {
                return;
            }
            self.advance_ms(100);
        }
        let rows: Vec<String> =
            self.sim.descriptors().iter().map(|d| self.placement_row(d.shard)).collect();
        panic!("not after {seconds} s: {what}; {rows:?}; {}", self.sim.view().placement_note);
    }

    /// How many replicas a node has, and how many shards it leads.
    fn load_share(&self, node: NodeId) -> (usize, usize) {
        let view = self.sim.view();
        let replicas = view.replicas.iter().filter(|r| r.node == node.0).count();
        (replicas, view.shards.iter().filter(|s| s.leader == Some(node.0)).count())
    }
}

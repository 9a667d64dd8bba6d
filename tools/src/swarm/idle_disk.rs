//! A move onto a leader whose disk is stuck. Without load, nothing has waited for that disk, so neither the node nor
//! placement knows. Only the leader's own check can keep the shard's quorum (property `S22`).

use shardscope_sim::view::View;
use shardscope_sim::{Command, NodeId, ShardId};

use super::run::Runner;
use super::verdict::Verdict;

/// The time for the last writes to end, and for a change to be proposed.
const MARGIN_MS: u64 = 300;

impl Runner {
    pub(super) fn move_to_idle_disk(&mut self, view: &View) -> Option<Verdict> {
        let now = self.rng.choose(&view.shards);
        let (shard, node) = (ShardId(now.id), NodeId(now.leader?));
        let stuck_after_ms = self.plan.options.election_timeout_ms.1;
        let steps = [
            (Command::Load { on: false }, MARGIN_MS),
            (Command::HoldDisk { node }, stuck_after_ms),
            (Command::Move { shard, voters: vec![node], learners: Vec::new() }, MARGIN_MS),
            (Command::ReleaseDisk { node }, 0),
            (Command::Load { on: true }, 0),
        ];
        steps.into_iter().find_map(|(command, then_ms)| {
            self.submit(command);
            self.advance(self.now_ns() + then_ms * 1_000_000)
        })
    }
}

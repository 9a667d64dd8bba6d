//! Gives nodes and placement old, empty and damaged disks, amid the other faults.
//!
//! Placement's disk is replaced at any time, and by a copy of any age. A node gets only a copy that the healthy cluster
//! has had time to outgrow, because the check needs a witness that has seen a later state.

use shardscope_sim::Command;

use super::action::Action;
use super::change;
use super::run::Runner;
use super::targets::Targets;
use super::verdict::Verdict;

/// Enough for a node to announce its progress, and for its witnesses to store that, with the slowest disks.
const ANNOUNCED_NS: u64 = 2_500_000_000;

impl Runner {
    /// Makes the first backup, during a change of a shard.
    pub(super) fn back_up(&mut self) -> Option<Verdict> {
        for _ in 0..2 {
            let view = self.simulation.view_with(false);
            let mut targets = Targets { rng: &mut self.rng, view: &view, focus: self.plan.focus };
            for command in change::draw(&mut targets, self.plan.shards_max).begin {
                self.submit(command);
            }
            let until_ns = self.now_ns() + self.rng.log_uniform(1_000_000, 300_000_000);
            if let Some(found) = self.advance(until_ns) {
                return Some(found);
            }
        }
        self.submit(Command::BackUp);
        self.advance(self.now_ns() + ANNOUNCED_NS)
    }

    pub(super) fn use_wrong_disk(&mut self) -> Option<Verdict> {
        let view = self.simulation.view_with(false);
        let (node, shard) =
            Targets { rng: &mut self.rng, view: &view, focus: self.plan.focus }.replica()?;
        let restart = Command::Restart { node };
        let fault = match self.rng.below(6) {
            0 => Action::until(Command::LosePlacement, Command::RestartPlacement),
            1 => Action::until(Command::RestorePlacement, Command::RestartPlacement),
            // No further node loses its data, so later backups are only for placement.
            _ if self.disk_lost => Action::once(Command::BackUp),
            2 | 3 => Action::until(Command::RestoreDisk { node }, restart),
            _ => Action::until(Command::FlipBit { node, shard }, restart),
        };
        if self.may_happen(&fault) && self.submit(fault.begin[0].clone()) {
            self.schedule(fault.end, Vec::new(), 0);
        }
        None
    }

    /// How many nodes placement can do without. One that has lost its disk does not count towards its majority.
    pub(super) fn spare_nodes(&self) -> usize {
        usize::from((self.plan.options.nodes - 1) / 2).saturating_sub(self.disk_lost.into())
    }
}

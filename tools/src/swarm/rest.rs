//! Runs in which a machine fails for a few seconds while shards split and move, and then nothing changes for most of a
//! minute. All shards must settle with all their replicas, and clients must read from the near ones (properties `T8` to
//! `T10`). Finally, a sleeping leader crashes (`T2`).

use std::time::Duration;

use shardscope_sim::view::RoleView;
use shardscope_sim::{AutoSplit, Command, Key, NodeId, ReadFrom, ShardId};

use super::fault::end_of;
use super::plan::RunPlan;
use super::rng::SwarmRng;
use super::run::Runner;
use super::verdict::Verdict;

/// The length of a run. Its quiet period is longer than the time limit of any property.
const LENGTH: Duration = Duration::from_secs(50);
/// Bounds of the time between two commands, in microseconds.
const PAUSE_US: (u64, u64) = (1_000, 3_000_000);
/// When the first fault begins: all shards have a leader by then.
const BEGIN_NS: u64 = 1_000_000_000;
/// The number of machine failures in a run.
const FAULTS: u8 = 2;
/// Longer than the failover of a sleeping shard may take.
const FAILOVER_NS: u64 = 8_000_000_000;
const SHARDS_MAX: usize = 5;
const FAR_NS: u64 = 40_000_000;

impl RunPlan {
    /// Replaces the plan's faults with a few that end early, and lets shards sleep.
    pub(super) fn come_to_rest(&mut self, rng: &mut SwarmRng) {
        (self.rests, self.phases) = (true, false);
        (self.focus, self.length) = (None, LENGTH);
        let options = &mut self.options;
        (options.voters, options.last_key, options.node_capacity) = (3, 200, 0);
        (options.clients, options.think_ns) = (rng.choose(&[3, 8, 12]), 8_000_000);
        options.initial_shards = rng.choose(&[1, 1, 3]);
        options.write_percent = rng.choose(&[5, 60]);
        options.auto_split = rng.choose(&[AutoSplit::Off, AutoSplit::Split]);
        (options.balance, options.flush_latency_ns) = (false, 200_000);
        options.sleep_after_ms = rng.choose(&[options.sleep_after_ms, 1_500, 1_500]);
        (options.far_nodes, options.far_latency_ns) = (Vec::new(), 0);
        if rng.chance(1, 3) {
            options.read_from = ReadFrom::Nearest;
            self.move_away(rng.choose(&[[1, 2, 3], [2, 3, 4]]).map(NodeId).to_vec(), FAR_NS);
        }
    }
}

impl Runner {
    /// Runs instead of the safety phase.
    pub(super) fn rest_phase(&mut self) -> Option<Verdict> {
        self.submit(Command::Load { on: true });
        let mut found = self.advance(BEGIN_NS).or_else(|| self.back_up());
        for _ in 0..FAULTS {
            let nodes: Vec<NodeId> = (1..=self.plan.options.nodes).map(NodeId).collect();
            let node = self.rng.choose(&nodes);
            let begin = self.rng.choose(&[
                Command::Crash { node },
                Command::Pause { node },
                Command::Isolate { node },
            ]);
            let end = end_of(&begin, &self.plan.options);
            let order = self.draw_rest_order();
            let mut commands = vec![order, begin, self.draw_rest_order()];
            if self.rng.chance(1, 2) {
                // Shards fall asleep without the machine.
                commands.push(Command::Load { on: false });
                commands.push(self.draw_rest_order());
            }
            commands.extend(end);
            for command in commands {
                self.swap_disk();
                // Refused if it does not apply now.
                self.submit(command);
                let (low, high) = PAUSE_US;
                let next_ns = self.now_ns() + self.rng.log_uniform(low, high) * 1_000;
                found = found.or_else(|| self.advance(next_ns));
            }
        }
        // The load continues in the quiet period only if there are far nodes, because only then does `T10` apply.
        let on = self.plan.options.far_latency_ns > 0;
        self.submit(Command::Load { on });
        if on {
            // Moves two voters and the leadership next to the clients, which then have to find them.
            let leader = self.simulation.view_with(false).shards.first().and_then(|it| it.leader);
            let mut voters: Vec<NodeId> = (1..=self.plan.options.nodes).map(NodeId).collect();
            let far = &self.plan.options.far_nodes;
            voters.sort_by_key(|node| (far.contains(node), Some(node.0) == leader));
            voters.truncate(3);
            self.submit(Command::Move { shard: ShardId(1), voters, learners: Vec::new() });
        }
        let found =
            found.or_else(|| self.advance(u64::try_from(LENGTH.as_nanos()).unwrap_or(u64::MAX)));
        found.or_else(|| self.crash_sleeping_leader())
    }

    /// Crashes the node of a sleeping leader, if there is one, and waits for the failover that `T2` checks.
    fn crash_sleeping_leader(&mut self) -> Option<Verdict> {
        let replicas = self.simulation.view_with(false).replicas;
        let leader = replicas.iter().find(|r| r.sleeps && r.role == RoleView::Leader)?;
        self.submit(Command::Crash { node: NodeId(leader.node) });
        self.advance(self.now_ns() + FAILOVER_NS)
    }

    /// Draws a merge, a split or a move.
    fn draw_rest_order(&mut self) -> Command {
        if let Some(order) = self.draw_drain(3).or_else(|| self.draw_merge()) {
            return order;
        }
        let view = self.simulation.view_with(false);
        let rng = &mut self.rng;
        let shard = rng.choose(&view.shards);
        let id = ShardId(shard.id);
        if shard.last > shard.first && view.shards.len() < SHARDS_MAX && rng.chance(1, 2) {
            let key = Key(shard.first + (shard.last - shard.first).div_ceil(2));
            return Command::Split { shard: id, key };
        }
        let mut voters: Vec<NodeId> = (1..=self.plan.options.nodes).map(NodeId).collect();
        rng.shuffle(&mut voters);
        voters.truncate(rng.choose(&[3, 3, 4]));
        Command::Move { shard: id, voters, learners: Vec::new() }
    }
}

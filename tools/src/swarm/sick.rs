//! Runs in which one or two machines are sick for most of a minute: they run, but a fault makes them useless. Meanwhile
//! an operator moves and splits shards, and placement splits hot shards, balances the nodes and replaces lost replicas.
//! The sick machines must not delay this work on the healthy ones (properties `T1` to `T7`).

use std::time::Duration;

use shardscope_sim::{AutoSplit, Command, Condition, Key, NodeId, ReadFrom, ShardId};

use super::ending::Ending;
use super::plan::RunPlan;
use super::rng::SwarmRng;
use super::run::Runner;
use super::targets::nodes;
use super::verdict::Verdict;

/// How long the machines are sick. This is longer than every time limit of a property.
const LENGTH: Duration = Duration::from_secs(45);
/// How long the operator gives orders. Balancing settles afterwards.
const OPERATOR_TIME: Duration = Duration::from_secs(15);
/// When the machines become sick. All shards have a leader by then.
const BEGIN_NS: u64 = 1_000_000_000;
/// Bounds of the time between two orders of the operator, in microseconds.
const PAUSE_US: (u64, u64) = (100_000, 8_000_000);
/// How long a membership change is stalled: about as long as a leader stays without a quorum.
const STALL_TIME: Duration = Duration::from_secs(1);
const SHARDS_MAX: usize = 8;

/// What placement has to do meanwhile. Each theme leads to many checks of one property.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Theme {
    /// Move a shard to a distant node while clients write to it all the time.
    FarMoves,
    /// Split a hot shard that clients read from several replicas.
    HotReads,
    /// Spread the shards of three nodes over five, while a move to a sick machine cannot end. There are no further
    /// orders, because they would spread shards too.
    Balance,
    /// Anything, after a membership change that stalls.
    Mixed,
}

impl Theme {
    fn of(seed: u64) -> Self {
        let all = [Self::FarMoves, Self::HotReads, Self::Balance, Self::Mixed];
        SwarmRng::new(seed ^ 0x7e3e).choose(&all)
    }
}

impl RunPlan {
    /// Replaces the plan's faults with sick machines, and draws which changes placement makes by itself.
    pub(super) fn use_sick_machines(&mut self, rng: &mut SwarmRng) {
        (self.sick, self.phases) = (true, false);
        (self.focus, self.length) = (None, LENGTH);
        let options = &mut self.options;
        (options.voters, options.last_key) = (3, 200);
        (options.clients, options.think_ns) = (rng.choose(&[1, 3, 8]), 8_000_000);
        options.initial_shards = rng.choose(&[1, 3, 5]);
        options.write_percent = rng.choose(&[5, 60, 100]);
        options.node_capacity = rng.choose(&[150, 1_000]);
        options.auto_split = rng.choose(&[AutoSplit::Off, AutoSplit::Split]);
        options.balance = rng.chance(1, 2);
        options.replace_after_ms = rng.choose(&[3_000, 10_000]);
        match Theme::of(options.seed) {
            Theme::FarMoves => {
                (options.initial_shards, options.clients, options.write_percent) = (1, 8, 100);
                (options.node_capacity, options.auto_split) = (1_000, AutoSplit::Off);
                (options.balance, options.flush_latency_ns) = (false, 200_000);
                self.move_away(vec![NodeId(4)], 40_000_000);
            }
            Theme::HotReads => {
                (options.initial_shards, options.clients, options.write_percent) = (1, 8, 5);
                (options.auto_split, options.node_capacity) = (AutoSplit::Split, 1_000);
                options.read_from = rng.choose(&[ReadFrom::Follower, ReadFrom::Nearest]);
                (options.far_nodes, options.far_latency_ns) = (Vec::new(), 0);
            }
            Theme::Balance => {
                (options.initial_shards, options.balance) = (5, true);
                // A repair would redirect the move that is to be stuck.
                (options.auto_split, options.replace_after_ms) = (AutoSplit::Off, 0);
            }
            Theme::Mixed => {}
        }
    }
}

impl Runner {
    /// Runs instead of the safety phase.
    pub(super) fn sick_phase(&mut self) -> Option<Verdict> {
        let is_mixed = Theme::of(self.seed) == Theme::Mixed;
        let found = is_mixed.then(|| self.stall_membership_change()).flatten();
        self.submit(Command::Load { on: true });
        let found = found.or_else(|| self.advance(BEGIN_NS)).or_else(|| self.back_up());
        if found.is_some() {
            return found;
        }
        let count = self.rng.choose(&[1, 1, 2]);
        let sick = Ending::draw_nodes(&mut self.rng, &self.simulation, count, true);
        for command in sick.commands(&self.simulation) {
            self.submit(command);
        }
        self.submit_first_order(&sick);
        let is_balanced = Theme::of(self.seed) == Theme::Balance;
        let operator_time = if is_balanced { Duration::ZERO } else { OPERATOR_TIME };
        let operator_until_ns = BEGIN_NS + nanoseconds(operator_time);
        while self.now_ns() < operator_until_ns {
            self.swap_disk();
            let order = self.draw_order(&sick);
            self.submit(order);
            let (low, high) = PAUSE_US;
            let next_ns = self.now_ns() + self.rng.log_uniform(low, high) * 1_000;
            let found = self.advance(next_ns);
            if found.is_some() {
                return found;
            }
        }
        self.advance(nanoseconds(self.plan.length))
    }

    /// Stops the disks of all nodes while a shard is in a joint configuration, and restarts placement. It then orders
    /// the same step again and again, which `T3` checks.
    fn stall_membership_change(&mut self) -> Option<Verdict> {
        let voters = [1, 2, 4].map(NodeId).to_vec();
        self.submit(Command::Move { shard: ShardId(1), voters, learners: Vec::new() });
        while !self.simulation.descriptors()[0].joint {
            let changed = Condition::Event("membership_applied");
            self.simulation.run_until(changed, STALL_TIME).ok()?;
        }
        let nodes = nodes(&self.simulation.view_with(false));
        let hold = nodes.iter().map(|node| Command::HoldDisk { node: *node });
        for command in hold.chain([Command::CrashPlacement, Command::RestartPlacement]) {
            self.submit(command);
        }
        let found = self.advance(self.now_ns() + nanoseconds(STALL_TIME));
        for node in nodes {
            self.submit(Command::ReleaseDisk { node });
        }
        found
    }

    /// Orders a move that fits the theme of the run.
    fn submit_first_order(&mut self, sick: &Ending) {
        let mut voters = sick.healthy.clone();
        match (Theme::of(self.seed), sick.lasting.first()) {
            (Theme::FarMoves, _) => voters.sort_by_key(|node| *node != NodeId(4)),
            (Theme::Balance, Some((node, _))) => voters.insert(0, *node),
            _ => return,
        }
        voters.truncate(3);
        self.submit(Command::Move { shard: ShardId(1), voters, learners: Vec::new() });
    }

    /// Draws an operator's order. Most orders concern only healthy machines.
    fn draw_order(&mut self, sick: &Ending) -> Command {
        if let Some(order) = self.draw_drain(3).or_else(|| self.draw_merge()) {
            return order;
        }
        let view = self.simulation.view_with(false);
        let rng = &mut self.rng;
        let shard = rng.choose(&view.shards);
        let id = ShardId(shard.id);
        let mut nodes: Vec<NodeId> = sick.healthy.clone();
        if rng.chance(1, 5) {
            nodes.extend(sick.lasting.iter().map(|(node, _)| *node));
        }
        rng.shuffle(&mut nodes);
        match rng.below(4) {
            0 if shard.last > shard.first && view.shards.len() < SHARDS_MAX => Command::Split {
                shard: id,
                key: Key(shard.first + (shard.last - shard.first).div_ceil(2)),
            },
            1 => Command::TransferLeader { shard: id, node: nodes[0] },
            _ => {
                nodes.truncate(3);
                Command::Move { shard: id, voters: nodes, learners: Vec::new() }
            }
        }
    }
}

fn nanoseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

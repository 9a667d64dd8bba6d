//! Merges shards, with a fault at one of the merge's steps. A merge is too short for faults at random times to hit it.

use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_sim::{Command, Descriptor, Key, NodeId, ShardId};

use super::run::{Runner, Trigger};
use super::verdict::Verdict;

/// The events of a merge without faults, in order.
const STEPS: [&str; 5] =
    ["merge_proposed", "shard_frozen", "placement_step", "merge_proposed", "merge_applied"];

/// How long the run waits for each step.
const STEP_NS: u64 = 400_000_000;

/// How long the fault lasts. The longer times let the nodes cancel the merge, and clients exceed their bound.
const FAULT_NS: [u64; 6] =
    [5_000_000, 50_000_000, 300_000_000, 700_000_000, 2_500_000_000, 7_000_000_000];

/// How long a healed cluster gets to elect leaders, and to move two neighbours to the same nodes.
const RECOVERY_NS: u64 = 3_000_000_000;

/// How long a merge is left without placement: longer than `T1` lets a client wait.
const ABANDONED_NS: u64 = 7_000_000_000;

impl Runner {
    /// Merges two neighbours, and often splits them again at the same key. If there is only one shard, splits it
    /// instead.
    pub(super) fn merge_shards(&mut self) -> Option<Verdict> {
        let Some(pair) = self.draw_neighbours() else {
            let key = Key(2 + self.rng.below(self.plan.options.last_key - 1));
            self.submit(Command::Split { shard: ShardId(1), key });
            return None;
        };
        let (shard, key) = (pair[0].shard, pair[1].range.start);
        if !self.submit(Command::Merge { shard, with: pair[1].shard }) {
            return None;
        }
        let steps = &STEPS[..self.rng.choose(&[0, 1, 1, 2, 2, 3, 4, 5])];
        steps.iter().find_map(|event| self.wait_for_step(event)).or_else(|| {
            let target = self.rng.choose(&pair);
            let focus = Some((self.rng.choose(&target.members).node, target.shard));
            let duration_ns = self.rng.choose(&FAULT_NS);
            self.start_fault(focus, duration_ns);
            let found = self.wait_for_step("merge_completed");
            if self.rng.chance(1, 2) {
                self.submit(Command::Split { shard, key });
            }
            found
        })
    }

    /// Ends all faults, and starts a merge that placement or a leader leaves. Happens in the runs with merges whose faults
    /// would end now anyway.
    pub(super) fn abandon_merge(&mut self) -> Option<Verdict> {
        if !(self.plan.merges && self.plan.healed_first) {
            return None;
        }
        let leave =
            if self.rng.chance(1, 2) { Self::crash_placement } else { Self::outlive_absorb };
        self.end_faults();
        self.advance(self.now_ns() + RECOVERY_NS).or_else(|| {
            let pair = self.draw_neighbours()?;
            self.submit(Command::Merge { shard: pair[0].shard, with: pair[1].shard });
            let frozen = Trigger { event: "shard_frozen", shard: Some(pair[1].shard) };
            let found = self.advance_to_trigger(self.now_ns() + RECOVERY_NS, Some(&frozen));
            found.or_else(|| leave(self, &pair))
        })
    }

    /// Amid other faults, `T1` would rarely notice a shard that stays frozen.
    fn crash_placement(&mut self, pair: &[Descriptor]) -> Option<Verdict> {
        self.submit(Command::CrashPlacement);
        self.submit(Command::Write { key: pair[1].range.start, value: 1 });
        self.advance(self.now_ns() + ABANDONED_NS)
    }

    /// Only the left shard's leader gets the entry that absorbs the right shard. The others cancel the merge, and the right
    /// shard moves away. That leader's disk then contradicts the history.
    fn outlive_absorb(&mut self, pair: &[Descriptor]) -> Option<Verdict> {
        let (left, right) = (&pair[0], pair[1].shard);
        let leader = self.simulation.leader_of(left.shard)?;
        let ordered = Trigger { event: "placement_step", shard: Some(left.shard) };
        self.advance_to_trigger(self.now_ns() + STEP_NS, Some(&ordered)).or_else(|| {
            self.submit(Command::Isolate { node: leader });
            let cancelled = Trigger { event: "merge_cancelled", shard: None };
            self.advance_to_trigger(self.now_ns() + ABANDONED_NS, Some(&cancelled)).or_else(|| {
                let others = (1..=self.plan.options.nodes).map(NodeId);
                let voters = others.filter(|node| left.member_on(*node).is_none()).collect();
                self.submit(Command::Move { shard: right, voters, learners: Vec::new() });
                self.advance(self.now_ns() + RECOVERY_NS)
            })
        })
    }

    /// Draws a merge with a probability of one in three, if the plan has merges.
    pub(super) fn draw_merge(&mut self) -> Option<Command> {
        let pair =
            (self.plan.merges && self.rng.chance(1, 3)).then(|| self.draw_neighbours())??;
        Some(Command::Merge { shard: pair[0].shard, with: pair[1].shard })
    }

    fn draw_neighbours(&mut self) -> Option<Vec<Descriptor>> {
        let pairs: Vec<_> = self.simulation.descriptors().windows(2).map(<[_]>::to_vec).collect();
        (!pairs.is_empty()).then(|| self.rng.choose(&pairs))
    }

    fn wait_for_step(&mut self, event: &'static str) -> Option<Verdict> {
        self.advance_to_trigger(self.now_ns() + STEP_NS, Some(&Trigger { event, shard: None }))
    }
}

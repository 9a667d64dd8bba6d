//! The plan of a run: everything that a seed determines before the run starts.

use std::cmp::Reverse;
use std::time::Duration;

use shardscope_sim::{
    AutoSplit, Key, KeyPattern, NodeId, Options, Plant, ReadFrom, ReadPolicy, WakeOrder,
};

use super::fault::FaultKind;
use super::modes;
use super::rng::SwarmRng;
use super::settings::RunSettings;
use super::targets::{self, Focus};

/// Faults that make lease reads unsafe. A drifting clock shortens a lease. A follower that is forced to campaign
/// ignores the lease.
const LEASE_BREAKING_FAULTS: [FaultKind; 2] = [FaultKind::SetClock, FaultKind::Elect];

/// The maximum latency of far nodes: about the time that a signal takes to travel halfway around the world.
const FAR_MAX_MS: u64 = 100;

/// Lasting faults start before this time. It does not depend on the length of a run, so that a short run is the
/// beginning of a longer one.
const LASTING_FAULTS_UNTIL_NS: u64 = 2_000_000_000;

/// Other heartbeat intervals and election timeouts, which one of four runs uses.
const TIMEOUTS_MS: [(u64, (u64, u64)); 4] =
    [(50, (150, 300)), (50, (150, 1_500)), (100, (300, 600)), (100, (1_000, 1_200))];

/// The maximum flush latency.
const FLUSH_MAX_MS: u64 = 400;

/// The options and the faults of a run.
#[derive(Clone, Debug, Default)]
pub struct RunPlan {
    /// The options of the simulation.
    pub options: Options,
    /// The faults that can happen.
    pub faults: Vec<FaultKind>,
    /// Whether the run goes through the four phases of the reference scenario.
    pub phases: bool,
    /// The node and the shard that most commands target, if any.
    pub focus: Focus,
    /// The start times of the faults that last for the whole safety phase, in descending order. They start early, so
    /// that they affect most of the run.
    pub lasting_faults_ns: Vec<u64>,
    /// How long faults happen, in virtual time.
    pub length: Duration,
    /// Bounds of the time between two commands, in microseconds.
    pub pause_us: (u64, u64),
    /// The percentage of commands that are faults.
    pub fault_percent: u64,
    /// Whether the cluster is healed and idle for a while before the liveness phase.
    pub healed_first: bool,
    /// Whether some faults stay forever. The remaining nodes must still serve clients.
    pub faults_stay: bool,
    /// No shard is split once there are this many.
    pub shards_max: usize,
    /// Whether shards change and change back while messages wait.
    pub races: bool,
    /// Whether the new shard of a split is split again, while a follower lags.
    pub splits_twice: bool,
    /// Whether a shard is to depend on a disk that is stuck, although nothing has waited for it yet.
    pub holds_idle_disks: bool,
    /// Whether shards are merged.
    pub merges: bool,
    /// Whether some machines are sick all the time, instead of the other faults.
    pub sick: bool,
    /// Whether the faults end early, and then nothing changes for most of a minute.
    pub rests: bool,
    /// Whether disks are replaced by old or empty ones, and bits flip.
    pub wrong_disks: bool,
    /// Whether nodes are drained.
    pub drains: bool,
}

impl RunPlan {
    /// The plan for a seed.
    #[must_use]
    pub fn of(seed: u64, length: Duration, plant: Option<Plant>) -> Self {
        Self::draw(seed, &RunSettings { plant, ..RunSettings::of(length) })
    }

    pub(super) fn draw(seed: u64, settings: &RunSettings) -> Self {
        let rng = &mut SwarmRng::new(seed);
        let mut plan = Self::draw_without_modes(seed, settings, rng);
        if settings.all_faults {
            plan.use_all_faults();
        }
        modes::draw(seed, settings).for_each(|mode| (mode.apply)(&mut plan, rng));
        // The four phases would give each client only half of the keys.
        if plan.phases {
            let Options { first_key, last_key, clients, .. } = plan.options;
            plan.options.client_keys = vec![(Key(first_key), Key(last_key)); clients.into()];
        }
        plan
    }

    fn draw_without_modes(
        seed: u64,
        &RunSettings { length, plant, .. }: &RunSettings,
        rng: &mut SwarmRng,
    ) -> Self {
        let phases = rng.chance(1, 4);
        let voters = if phases { 3 } else { rng.choose(&[1, 3, 3, 3, 3, 5]) };
        let options = Options {
            voters,
            clients: rng.choose(&[1, 2, 3, 5, 8]),
            last_key: if phases { 200 } else { rng.choose(&[12, 40, 200]) },
            initial_shards: if phases { 1 } else { rng.choose(&[1, 2, 3, 5]) },
            link_latency_ns: rng.choose(&[(200_000, 400_000), (1_500_000, 3_500_000)]),
            link_jitter_ns: rng.choose(&[0, 400_000, 2_000_000]),
            flush_latency_ns: rng.choose(&[20_000, 200_000, 2_000_000]),
            // The last values are those of real processes.
            snapshot_every: rng.choose(&[4, 4, 8, 8, 16, 16, 64, 8_192]),
            log_kept: rng.choose(&[0, 0, 1, 1, 4, 4, 16, 1_024]),
            think_ns: rng.choose(&[1_000_000, 4_000_000, 8_000_000, 30_000_000]),
            write_percent: rng.choose(&[30, 60, 90]),
            wake_order: rng.choose(&[WakeOrder::Fifo, WakeOrder::Seeded]),
            plant,
            ..Options::seeded(seed)
        };
        let mut plan = Self {
            options,
            faults: draw_faults(rng),
            phases,
            length,
            pause_us: rng.choose(&[(500, 50_000), (1_000, 200_000), (5_000, 600_000)]),
            fault_percent: rng.choose(&[40, 60, 80]),
            healed_first: rng.chance(1, 2),
            faults_stay: rng.chance(1, 2),
            shards_max: rng.choose(&[5, 8, 16, 48]),
            ..Self::default()
        };
        let breaks = plan.faults.iter().any(|fault| LEASE_BREAKING_FAULTS.contains(fault));
        if rng.chance(1, 2) && !breaks {
            plan.options.read_policy = ReadPolicy::Lease;
        }
        // The timeouts limit the latencies, so they come first.
        if rng.chance(1, 4) {
            (plan.options.heartbeat_ms, plan.options.election_timeout_ms) =
                rng.choose(&TIMEOUTS_MS);
        }
        plan.draw_load(rng);
        plan.draw_operations(rng);
        plan.draw_places(rng);
        plan.draw_disks(rng);
        plan.focus = targets::draw_focus(rng, &plan.options);
        let lasting_count = rng.choose(&[0, 0, 1, 2]);
        plan.lasting_faults_ns =
            (0..lasting_count).map(|_| rng.below(LASTING_FAULTS_UNTIL_NS + 1)).collect();
        plan.lasting_faults_ns.sort_unstable_by_key(|at| Reverse(*at));
        plan
    }

    /// Gives the run many more clients than a node can queue.
    pub(super) fn overload(&mut self, rng: &mut SwarmRng) {
        (self.options.clients, self.options.node_capacity) =
            rng.choose(&[(16, 10), (30, 20), (40, 40), (60, 150)]);
        self.options.last_key = 200;
    }

    /// Gives the first three nodes a site each, and adds the others to any of these. Unless the run has another plan for
    /// placement, it often balances and repairs.
    pub(super) fn use_sites(&mut self, rng: &mut SwarmRng) {
        let site = |node| if node <= 3 { node } else { rng.choose(&[1, 2, 3]) };
        self.options.sites = (1..=self.options.nodes).map(site).collect();
        if !(self.phases || self.sick) {
            self.options.balance |= rng.chance(1, 2);
            self.options.replace_after_ms = rng.choose(&[3_000, 30_000]);
        }
    }

    /// Lets all clients use the newest keys, often enough to make their shard hot.
    pub(super) fn use_increasing_keys(&mut self, _: &mut SwarmRng) {
        self.options.key_pattern = KeyPattern::Increasing;
        if !self.phases && self.options.auto_split == AutoSplit::Off {
            self.options.auto_split = AutoSplit::Split;
        }
    }

    /// The phases need the names that placement gives to shards if it never restarts.
    pub(super) fn use_wrong_disks(&mut self, _: &mut SwarmRng) {
        (self.wrong_disks, self.phases) = (true, false);
    }

    /// Lets the operator merge shards, and sometimes placement too.
    pub(super) fn merge_shards(&mut self, rng: &mut SwarmRng) {
        self.merges = true;
        self.options.auto_merge = !self.phases && rng.chance(1, 3);
    }

    /// Lets shards sleep as early as possible. Few clients with long pauses leave them time for it.
    pub(super) fn let_shards_sleep(&mut self, rng: &mut SwarmRng) {
        self.phases = false;
        let longest_timeout = self.options.election_timeout_ms.1;
        self.options.sleep_after_ms = rng.choose(&[1_200, 1_200, 2_000]).max(longest_timeout);
        let (few, for_long) =
            (rng.choose(&[1, 2, 3]), rng.choose(&[300_000_000, 1_000_000_000, 3_000_000_000]));
        self.pause_us = rng.choose(&[self.pause_us, (5_000, 1_000_000), (50_000, 3_000_000)]);
        if self.options.read_policy == ReadPolicy::Lease {
            self.faults.retain(|fault| !LEASE_BREAKING_FAULTS.contains(fault));
            self.options.read_from = ReadFrom::Nearest;
            (self.options.clients, self.options.think_ns) = (8, 5_000_000);
            // A client that waits for a write to an isolated leader no longer reads from it.
            self.options.write_percent = 10;
            self.options.far_nodes = (1..=self.options.nodes).map(NodeId).collect();
            self.options.far_latency_ns = self.furthest_ms() * 1_000_000;
        } else {
            (self.options.clients, self.options.think_ns) = (few, for_long);
        }
        self.faults.extend([FaultKind::PauseClients; 2]);
    }

    /// Moves some nodes far away in one of four runs, as far as the options allow.
    fn draw_places(&mut self, rng: &mut SwarmRng) {
        if !rng.chance(1, 4) {
            return;
        }
        let mut nodes: Vec<NodeId> = (1..=self.options.nodes).map(NodeId).collect();
        rng.shuffle(&mut nodes);
        nodes.truncate(usize::from(rng.choose(&[1_u8, 2, 2, 3])));
        self.options.far_nodes = nodes;
        let furthest = self.furthest_ms();
        self.options.far_latency_ns = rng.choose(&[furthest / 4, furthest, furthest]) * 1_000_000;
    }

    /// Moves `nodes` away by `latency_ns`, or as far as the timeouts allow.
    pub(super) fn move_away(&mut self, nodes: Vec<NodeId>, latency_ns: u64) {
        self.options.far_nodes = nodes;
        self.options.far_latency_ns = latency_ns.min(self.furthest_ms() * 1_000_000);
    }

    /// The maximum latency of far nodes that the options allow.
    fn furthest_ms(&self) -> u64 {
        let far = |far_latency_ns| Options { far_latency_ns, ..self.options.clone() };
        max_valid_ms(FAR_MAX_MS, far)
    }

    /// Makes disks as slow as the options allow in one of eight runs.
    fn draw_disks(&mut self, rng: &mut SwarmRng) {
        if rng.chance(1, 8) {
            let slow = |flush_latency_ns| Options { flush_latency_ns, ..self.options.clone() };
            self.options.flush_latency_ns = max_valid_ms(FLUSH_MAX_MS, slow) * 1_000_000;
        }
    }

    /// Draws the share of deletes, updates and scans, and which replicas clients read from.
    fn draw_operations(&mut self, rng: &mut SwarmRng) {
        use ReadFrom::{Follower, Leader, Nearest};
        self.options.read_from = rng.choose(&[Leader, Leader, Follower, Nearest]);
        self.options.delete_percent = rng.choose(&[0, 0, 10, 30]);
        self.options.update_percent = rng.choose(&[0, 0, 20, 50]);
        self.options.scan_percent = rng.choose(&[0, 0, 10, 30]);
    }

    /// Answers reads from leases, under the faults that would make them stale if a lease were forgotten: isolated
    /// leaders and restarts.
    pub(super) fn read_on_leases(&mut self, _: &mut SwarmRng) {
        self.options.read_policy = ReadPolicy::Lease;
        self.options.read_from = ReadFrom::Leader;
        // With three nodes and one shard, crashes often hit exactly the nodes that granted the lease.
        (self.options.nodes, self.options.voters, self.options.initial_shards) = (3, 3, 1);
        (self.options.far_nodes, self.options.far_latency_ns) = (Vec::new(), 0);
        (self.options.auto_split, self.options.balance) = (AutoSplit::Off, false);
        (self.options.node_capacity, self.phases) = (0, false);
        (self.focus, self.lasting_faults_ns) = (None, Vec::new());
        // A client that writes to an isolated leader soon looks for another one. With many clients that rarely write,
        // and few keys, some clients still read from the old leader what others write to the new one.
        (self.options.clients, self.options.last_key) = (8, 4);
        (self.options.think_ns, self.options.write_percent) = (30_000_000, 5);
        // A lease lasts for the longest election timeout. A node that has forgotten it campaigns after the shortest
        // one. The larger the difference, the longer two leaders coexist.
        (self.options.heartbeat_ms, self.options.election_timeout_ms) = (50, (150, 1_500));
        self.options.flush_latency_ns = 200_000;
        // Two of three faults are crashes, because a stale read needs two of them. Then there must be time for it.
        self.faults = vec![FaultKind::Crash, FaultKind::Crash, FaultKind::Isolate];
        (self.pause_us, self.fault_percent) = ((2_000, 2_000_000), 95);
    }

    /// Uses exactly five shards and every kind of fault.
    fn use_all_faults(&mut self) {
        self.faults = FaultKind::ALL.to_vec();
        (self.fault_percent, self.phases) = (80, false);
        (self.options.initial_shards, self.shards_max) = (5, 5);
        self.options.read_policy = ReadPolicy::ReadIndex;
    }

    /// Draws the capacity of nodes and placement's automatic changes. The four phases prescribe a layout, so there
    /// placement makes none.
    fn draw_load(&mut self, rng: &mut SwarmRng) {
        self.options.node_capacity = rng.choose(&[0, 0, 40, 150, 1_000]);
        if !self.phases {
            self.options.auto_split =
                rng.choose(&[AutoSplit::Off, AutoSplit::Propose, AutoSplit::Split]);
            self.options.balance = rng.chance(1, 3);
        }
    }
}

/// The largest number of milliseconds up to `max_ms` with which the options are valid. `with` takes nanoseconds.
fn max_valid_ms(max_ms: u64, with: impl Fn(u64) -> Options) -> u64 {
    (0..=max_ms).rev().find(|ms| with(ms * 1_000_000).validate().is_ok()).unwrap_or(0)
}

/// Draws the kinds of faults. One of eight runs has none, one of eight has all. In the others each kind has a chance of
/// one half, because one kind of fault can hide the effects of another.
fn draw_faults(rng: &mut SwarmRng) -> Vec<FaultKind> {
    let mut faults: Vec<FaultKind> = match rng.below(8) {
        0 => Vec::new(),
        1 => FaultKind::ALL.to_vec(),
        _ => FaultKind::ALL.into_iter().filter(|_| rng.chance(1, 2)).collect(),
    };
    // Delayed messages are drawn more often. They end soon, affect few messages, and are part of most races.
    if faults.contains(&FaultKind::DelayMessage) {
        faults.extend([FaultKind::DelayMessage; 6]);
    }
    faults
}

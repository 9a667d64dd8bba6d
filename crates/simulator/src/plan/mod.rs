//! Draws the world and the faults of a seed.
//!
//! Uniform runs never reach some states, such as a restart before the first purge. So each seed
//! draws its own world, uses only some kinds of faults, and aims at one [`Situation`]. A plan depends on nothing but the
//! seed and the test's options, so that a seed can run alone.

mod bootstrap;
mod episodes;
mod large_state;
mod worlds;

use std::time::Duration;

use shardscope_runtime::runtime::{Rng, Runtime, WakeOrder};

use crate::fault::{FAULT_MAX_MS, Fault, StoreCall, TimedFault};
use crate::situation::Situation;
use crate::world::{Setting, Value, World};
use episodes::Episodes;

/// How long a fault lasts that begins after the time at which its world ends all faults.
const LATE_FAULT_MS: u64 = 2_000;
/// Plans are drawn for OpenRaft's default election timeout, and stretched for longer ones.
const ELECTION_TIMEOUT_MS: u64 = 300;
/// With this, stretched times stay within the limits of their settings.
const STRETCH_MAX: u64 = 100;

/// One in this many seeds has power losses, beginning with the first. It must not divide the number of situations.
const POWER_LOSS_EVERY: u64 = 3;

/// Most seeds also aim at one of these. They are seldom reached by chance, and their bugs need a crash at one step.
const SECOND_AIMS: [Option<Situation>; 8] = {
    use Situation::{CrashAfterTruncation, CrashIn};
    use StoreCall::{ApplyMembership, InstallSnapshot, Truncate};
    [
        Some(CrashIn(Truncate)),
        Some(CrashIn(Truncate)),
        Some(CrashAfterTruncation),
        Some(CrashIn(InstallSnapshot)),
        Some(CrashIn(InstallSnapshot)),
        Some(CrashIn(ApplyMembership)),
        None,
        None,
    ]
};

/// The world and the faults of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Plan {
    pub(crate) world: World,
    pub(crate) faults: Vec<TimedFault>,
}

/// What a test has fixed for all of its plans.
#[derive(Clone)]
pub(crate) struct Bounds {
    /// The number of initial members.
    pub(crate) member_count: u16,
    /// The number of nodes, including those that join.
    pub(crate) node_count: u16,
    /// The longest election timeout.
    pub(crate) election_timeout_ms: u64,
    /// `None` unless the test can make requests of a given size.
    pub(crate) request_bytes_max: Option<u64>,
    /// `None` unless the test can write a large state.
    pub(crate) state_bytes: Option<u64>,
    pub(crate) has_sockets: bool,
    /// Whether the nodes form their cluster themselves.
    pub(crate) has_own_bootstrap: bool,
    /// The settings that seeds do not draw.
    pub(crate) world: World,
    /// The faults that plans leave out.
    pub(crate) left_out: Vec<fn(Fault) -> bool>,
}

impl Plan {
    pub(crate) fn of_seed(seed: u64, bounds: &Bounds) -> Self {
        let runtime = Runtime::new(seed, WakeOrder::Fifo);
        let second = pick(&mut runtime.rng("second aim", &[]), &SECOND_AIMS);
        let aims: Vec<_> = [Situation::of_seed(seed)].into_iter().chain(second).collect();
        let stretch =
            bounds.election_timeout_ms.div_ceil(ELECTION_TIMEOUT_MS).clamp(1, STRETCH_MAX);
        let large = large_state::world(seed, bounds);
        let is_large = large.is_some();
        let mut world =
            large.unwrap_or_else(|| worlds::draw(&mut runtime.rng("world", &[]), &aims, bounds));
        if bounds.has_sockets && !is_large {
            worlds::draw_sockets(&mut runtime.rng("resets", &[]), &mut world);
        }
        world.set(Setting::PowerLoss, (seed % POWER_LOSS_EVERY == 1).then_some(Value::On));
        let world = worlds::stretched(world, stretch).with(&bounds.world);
        let (end_ms, mut rng) = (world.end_ms(), runtime.rng("faults", &[]));
        if is_large {
            return Self { world, faults: large_state::outage(&mut rng, bounds, end_ms) };
        }
        let mut faults = Episodes::draw(rng, &aims, bounds, end_ms / stretch);
        faults.iter_mut().for_each(|timed| timed.at_ms *= stretch);
        let mut rng = runtime.rng("bootstrap", &[]);
        if bounds.has_own_bootstrap && rng.chance(1, 3) {
            faults.extend(bootstrap::draw(&mut rng, bounds.member_count, stretch));
        }
        faults.retain(|timed| timed.at_ms < end_ms && !bounds.leaves_out(timed.fault));
        faults.sort_by_key(|timed| timed.at_ms);
        Self { world, faults }
    }

    /// When all faults end.
    pub(crate) fn end(&self) -> Duration {
        let end_ms = self.world.end_ms();
        let last_ms = self.faults.iter().map(|timed| timed.at_ms.min(FAULT_MAX_MS)).max();
        let late_ms = last_ms.filter(|ms| *ms > end_ms);
        Duration::from_millis(late_ms.map_or(end_ms, |ms| ms + LATE_FAULT_MS))
    }

    /// The Rust source of the calls that run this plan, and fail if the run does.
    pub(crate) fn repeat_call(&self, seed: u64) -> String {
        let pair = |TimedFault { at_ms, fault }: &TimedFault| match fault {
            Fault::CrashIn(call, steps) => {
                format!("({at_ms}, Fault::CrashIn(StoreCall::{call:?}, {steps}))")
            }
            Fault::CrashAfter(call) => format!("({at_ms}, Fault::CrashAfter(StoreCall::{call:?}))"),
            _ => format!("({at_ms}, Fault::{fault:?})"),
        };
        let pairs: Vec<String> = self.faults.iter().map(pair).collect();
        let world = match self.world.is_default() {
            true => String::new(),
            false => format!("world(\"{}\").", self.world),
        };
        format!("{world}repeat({seed}, &[{}]).unwrap()", pairs.join(", "))
    }
}

impl Bounds {
    /// A filter for crashes in `apply` also covers those that wait for a membership, and likewise for `append`.
    fn leaves_out(&self, fault: Fault) -> bool {
        let general = match fault {
            Fault::CrashIn(call, steps) => Fault::CrashIn(call.general(), steps),
            Fault::CrashAfter(call) => Fault::CrashAfter(call.general()),
            other => other,
        };
        self.left_out.iter().any(|is_left_out| is_left_out(fault) || is_left_out(general))
    }
}

fn pick_member(rng: &mut Rng, member_count: u16) -> u16 {
    rng.below(member_count.into()) as u16 + 1
}

fn pick<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    choices[rng.index(choices.len())]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bounds(election_timeout_ms: u64, world: &str) -> Bounds {
        Bounds {
            member_count: 3,
            node_count: 4,
            election_timeout_ms,
            request_bytes_max: Some(4_096),
            state_bytes: None,
            has_sockets: false,
            has_own_bootstrap: false,
            world: world.parse().expect("it is a world"),
            left_out: Vec::new(),
        }
    }

    fn plans(election_timeout_ms: u64, world: &str) -> Vec<Plan> {
        let bounds = bounds(election_timeout_ms, world);
        (1..=200).map(|seed| Plan::of_seed(seed, &bounds)).collect()
    }

    #[test]
    fn seeds_differ_in_their_worlds_and_in_their_kinds_of_faults() {
        let plans = plans(300, "");
        let varies = |has: &dyn Fn(&Plan) -> bool| plans.iter().any(has) && !plans.iter().all(has);
        for (setting, value) in [
            (Setting::SnapshotEvery, Value::Never),
            (Setting::SnapshotEvery, Value::Own),
            (Setting::KeptEntries, Value::Number(0)),
            (Setting::AppendBatch, Value::Number(1)),
            (Setting::Clients, Value::Number(0)),
            (Setting::RequestBytes, Value::Number(4_096)),
        ] {
            assert!(varies(&|plan| plan.world.get(setting) == Some(value)), "{setting:?}={value}");
        }
        let has = |plan: &Plan, is: fn(&TimedFault) -> bool| plan.faults.iter().any(is);
        assert!(varies(&|plan| has(plan, |timed| matches!(timed.fault, Fault::Crash(_)))));
        assert!(varies(&|plan| has(plan, |timed| timed.at_ms < 10)));
    }

    #[test]
    fn each_drawn_world_can_be_written_and_read_again() {
        for plan in [1, 300, 3_000, u64::MAX].into_iter().flat_map(|timeout| plans(timeout, "")) {
            assert_eq!(plan.world.to_string().parse(), Ok(plan.world.clone()));
        }
    }

    #[test]
    fn a_plan_is_printed_as_rust() {
        let faults = [(2_456, Fault::Crash(3)), (3_000, Fault::CrashIn(StoreCall::Append, 3))];
        let faults = faults.map(|(at_ms, fault)| TimedFault { at_ms, fault }).to_vec();
        let mut plan = Plan { faults, ..Plan::default() };
        let call = "repeat(2, &[(2456, Fault::Crash(3)), (3000, Fault::CrashIn(StoreCall::Append, 3))]).unwrap()";
        assert_eq!(plan.repeat_call(2), call);
        plan.world.set(Setting::SnapshotEvery, Some(Value::Never));
        assert_eq!(plan.repeat_call(2), format!("world(\"snapshot_every=never\").{call}"));
    }

    #[test]
    fn a_node_is_down_before_the_large_state_is_written_however_short_the_run() {
        for (timeout_ms, world) in [(300, ""), (3_000, ""), (3_000, "end_ms=12000")] {
            let bounds = Bounds { state_bytes: Some(1 << 20), ..bounds(timeout_ms, world) };
            let Plan { world, faults } = Plan::of_seed(2, &bounds);
            assert_eq!(world.number(Setting::StateBytes), Some(1 << 20));
            assert!(
                matches!(faults[..], [TimedFault { at_ms, fault: Fault::Crash(_) }] if at_ms < world.end_ms() / 4)
            );
        }
    }

    #[test]
    fn a_setting_of_the_test_holds_for_all_seeds() {
        for plan in plans(300, "clients=7 end_ms=100") {
            assert_eq!(plan.world.number(Setting::Clients), Some(7));
            assert_eq!(plan.end(), Duration::from_millis(100));
        }
    }
}

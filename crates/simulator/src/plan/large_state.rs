//! Draws the plan of a seed that writes a large state. Such a run is slow, so it has one outage and few other writes.

use shardscope_runtime::runtime::Rng;

use super::{Bounds, Plan};
use crate::fault::{Fault, TimedFault};
use crate::world::Value::{Never, Number, On};
use crate::world::{Setting, World};

/// It has no common divisor with the number of situations, so these seeds replace no aim more than the others.
const SEED_INTERVAL: u64 = 9;
const FIRST_SEED: u64 = 2;
/// The outage begins before the state is written, which is after a quarter of the run.
const OUTAGE_MS: u64 = 700;
const END_MS: u64 = 4_000;

/// `None` for the other seeds.
pub(super) fn draw(seed: u64, rng: &mut Rng, bounds: &Bounds) -> Option<Plan> {
    let bytes = bounds.state_bytes.filter(|_| seed % SEED_INTERVAL == FIRST_SEED)?;
    // In turn, the node catches up from a snapshot and from the log.
    let needs_snapshot = (seed / SEED_INTERVAL).is_multiple_of(2);
    let mut world = World::default();
    for (setting, value) in [
        (Setting::StateBytes, Number(bytes)),
        (Setting::SnapshotEvery, if needs_snapshot { Number(20) } else { Never }),
        (Setting::KeptEntries, Number(0)),
        (Setting::Clients, Number(1)),
        (Setting::PauseMs, Number(200)),
        (Setting::CompareOnRestart, On),
        (Setting::EndMs, Number(END_MS)),
    ] {
        world.set(setting, Some(value));
    }
    let node = rng.below(bounds.member_count.into()) as u16 + 1;
    let outages = [Fault::Crash(node), Fault::Isolate(node)].into_iter();
    let fault = { outages }.find(|fault| !bounds.leaves_out(*fault));
    let faults = fault.map(|fault| TimedFault { at_ms: OUTAGE_MS, fault }).into_iter().collect();
    Some(Plan { world, faults })
}

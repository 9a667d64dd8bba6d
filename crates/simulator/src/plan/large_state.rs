//! Draws the plan of a seed that writes a large state. Such a run is slow, so it has one outage and no other writes
//! until that ends.

use shardscope_runtime::runtime::Rng;

use super::Bounds;
use crate::fault::{Fault, TimedFault};
use crate::world::Value::{Never, Number, On};
use crate::world::{STATE_PARTS, Setting, World};

/// It has no common divisor with the number of situations, so these seeds replace no aim more than the others.
const SEED_INTERVAL: u64 = 9;
const FIRST_SEED: u64 = 2;
const END_MS: u64 = 4_000;

/// `None` for the other seeds.
pub(super) fn world(seed: u64, bounds: &Bounds) -> Option<World> {
    let bytes = bounds.state_bytes.filter(|_| seed % SEED_INTERVAL == FIRST_SEED)?;
    // In turn, the node catches up from a snapshot and from the log.
    let needs_snapshot = (seed / SEED_INTERVAL).is_multiple_of(2);
    let mut world = World::default();
    for (setting, value) in [
        (Setting::StateBytes, Number(bytes)),
        (Setting::SnapshotEvery, if needs_snapshot { Number(STATE_PARTS / 2) } else { Never }),
        (Setting::KeptEntries, Number(0)),
        (Setting::PurgeBatch, Number(1)),
        (Setting::Clients, Number(0)),
        (Setting::CompareOnRestart, On),
        (Setting::EndMs, Number(END_MS)),
    ] {
        world.set(setting, Some(value));
    }
    Some(world)
}

/// A node is down from before the state is written, after a quarter of the run, until all faults end.
pub(super) fn outage(rng: &mut Rng, bounds: &Bounds, end_ms: u64) -> Vec<TimedFault> {
    let node = super::pick_member(rng, bounds.member_count);
    let mut outages = [Fault::Crash(node), Fault::Isolate(node)].into_iter();
    let fault = outages.find(|fault| !bounds.leaves_out(*fault));
    fault.map(|fault| TimedFault { at_ms: end_ms / 5, fault }).into_iter().collect()
}

//! Draws faults for the time in which whole nodes find each other and form their cluster.

use shardscope_runtime::runtime::Rng;

use super::pick;
use crate::fault::{Fault, TimedFault};

/// Some nodes start late, crash in their first moments, or cannot reach the others at first.
///
/// Discovery takes a few round trips however long the election timeout is, so `stretch` applies only to the later times.
pub(super) fn draw(rng: &mut Rng, member_count: u16, stretch: u64) -> Vec<TimedFault> {
    let (mut faults, first) = (Vec::new(), super::pick_member(rng, member_count));
    for node in 1..=member_count {
        if node != first && rng.chance(1, 2) {
            continue;
        }
        let latest_ms = pick(rng, &[0, 4, 10, 300 * stretch]);
        let longest_ms = pick(rng, &[50, 1_500]) * stretch;
        let (at_ms, lasts_ms) = (rng.below(latest_ms + 1), 1 + rng.below(longest_ms));
        let (fault, end) = match rng.chance(1, 3) {
            true => (Fault::Isolate(node), Fault::HealLinks),
            false => (Fault::Crash(node), Fault::Restart(node)),
        };
        faults.push(TimedFault { at_ms, fault });
        faults.push(TimedFault { at_ms: at_ms + lasts_ms, fault: end });
    }
    faults
}

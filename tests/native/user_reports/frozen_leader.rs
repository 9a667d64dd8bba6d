//! A leader that wakes before its followers have campaigned goes on.

use shardscope_sim::{EventKind, Options};

use super::{count, observe, run};

#[test]
fn a_leader_that_was_frozen_briefly_stays() {
    for load in ["on", "off"] {
        for frozen_ms in [1_100, 1_300, 1_500] {
            for (seed, offset_ms) in (1..).zip((0..600).step_by(70)) {
                let script = format!("load {load}\nwait {} ms", 1_000 + offset_ms);
                let mut simulation = run(&Options::seeded(seed), &script);
                let freeze = format!("pause n1\nwait {frozen_ms} ms\nresume n1");
                let events = observe(&mut simulation, &freeze, 1);
                let steps = count(&events, |kind| matches!(kind, EventKind::SteppedDown { .. }));
                assert_eq!(steps, 0, "load {load}, seed {seed}, frozen for {frozen_ms} ms");
            }
        }
    }
}

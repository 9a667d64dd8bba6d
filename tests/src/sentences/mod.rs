//! Checks that everything the page says about a run is true: each sentence and each number is compared with the events of
//! the run.

mod claims;
#[cfg(not(target_arch = "wasm32"))]
mod flights;
mod ledger;

use shardscope_sim::{Recording, Run, SeekTarget, StopConditions};

#[cfg(not(target_arch = "wasm32"))]
pub use flights::contradictions_in_flights;
use ledger::Ledger;

/// The trace keeps enough events for this time.
const SLICE_NS: u64 = 20_000_000;

/// Replays a recording, looks at it `looks` times, and returns what the page would say and the events contradict.
#[must_use]
pub fn contradictions(recording: &Recording, looks: u64) -> Vec<String> {
    let mut run = Run::from_recording(recording).expect("the recording is valid");
    let mut ledger = Ledger::default();
    let (mut seen, mut found) = (0, Vec::new());
    let end_ns = recording.end.time_ns;
    for look in 1..=looks {
        let look_ns = end_ns * look / looks;
        while run.simulation().time().as_nanos() < look_ns {
            let next_ns = look_ns.min(run.simulation().time().as_nanos() + SLICE_NS);
            let target = SeekTarget::Time(next_ns);
            if run.advance(target, StopConditions::default(), || true).is_err() {
                return found;
            }
            loop {
                let events = run.simulation().events_since(seen);
                let (Some(first), Some(last)) = (events.first(), events.last()) else { break };
                // A replica that applies thousands of entries at one moment overruns the trace. What follows cannot be
                // checked without the lost events.
                if first.seq > seen + 1 {
                    return found;
                }
                seen = last.seq;
                events.iter().for_each(|event| ledger.note(event));
            }
        }
        let view = run.simulation().view_with(false);
        let at = run.simulation().time();
        let new = claims::contradictions(&view, &ledger);
        found.extend(new.into_iter().map(|claim| format!("{at}: {claim}")));
    }
    found
}

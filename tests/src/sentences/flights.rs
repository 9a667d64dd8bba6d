//! Checks what the page says about the flight recordings of real nodes.

use openraft_recorder::Recording;
use shardscope_incident::Incident;

use super::ledger::Ledger;
use super::{SLICE_NS, claims};

/// Returns what the page would say and the records contradict. It looks after each major event, and every 20 ms.
#[must_use]
pub fn contradictions_in_flights(recordings: Vec<Recording>) -> Vec<String> {
    let mut ledger = Ledger::default();
    let (mut seen, mut next_ns, mut found) = (0, 0, Vec::new());
    let incident = Incident::with_observer(recordings, |run| {
        let (log, at) = (run.log(), run.log().time());
        let is_due = log.has_major_event_since(seen) || at.as_nanos() >= next_ns;
        log.trace().for_each_since(seen, |event| ledger.note(event));
        seen = log.trace().seq();
        if is_due {
            let view = run.view();
            view.nodes.iter().for_each(|node| _ = ledger.nodes.entry(node.id).or_default());
            let new = claims::contradictions(&view, &ledger).into_iter();
            let violation = view.safety.violation.map(|violation| violation.text);
            found.extend(new.chain(violation).map(|claim| format!("{at}: {claim}")));
            next_ns = at.as_nanos() + SLICE_NS;
        }
    });
    found.extend(incident.err());
    found
}

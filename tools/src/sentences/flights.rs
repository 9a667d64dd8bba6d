//! Checks what the page says about the flight recordings of real nodes.

use openraft_recorder::Recording;
use shardscope_incident::Incident;

use super::ledger::Ledger;
use super::{SLICE_NS, SentenceCheck, claims};

/// Compares the page's statements with the records, after each major event and every 20 ms.
#[must_use]
pub fn check_flights(recordings: Vec<Recording>) -> SentenceCheck {
    let mut ledger = Ledger::default();
    let (mut seen, mut next_ns, mut check) = (0, 0, SentenceCheck::default());
    let incident = Incident::with_observer(recordings, |run| {
        let (log, at) = (run.log(), run.log().time());
        let is_due = log.has_major_event_since(seen) || at.as_nanos() >= next_ns;
        log.trace().for_each_since(seen, |event| ledger.note(event));
        seen = log.trace().seq();
        if is_due {
            let view = run.view();
            view.nodes.iter().for_each(|node| _ = ledger.nodes.entry(node.id).or_default());
            claims::compare(&view, &ledger, &mut check);
            let violation = view.safety.violation;
            check.failures.extend(violation.map(|violation| format!("{at}: {}", violation.text)));
            next_ns = at.as_nanos() + SLICE_NS;
        }
    });
    check.failures.extend(incident.err());
    check
}

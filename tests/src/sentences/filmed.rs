//! Checks what the page says about a run that cannot be replayed, such as the flight recordings of real nodes.

use shardscope_engine::cluster::Filmed;

use super::ledger::Ledger;
use super::{SLICE_NS, SentenceCheck, claims};

/// Compares the page's statements with the events, after each major event and every 20 ms.
#[derive(Default)]
pub struct FilmChecker {
    ledger: Ledger,
    /// The sequence number of the last event in the ledger.
    seen: u64,
    next_ns: u64,
    check: SentenceCheck,
}

impl FilmChecker {
    /// Reads the new events of the run, and compares its view with them if that is due.
    pub fn observe(&mut self, run: &dyn Filmed) {
        let Self { ledger, seen, next_ns, check } = self;
        let (log, at) = (run.log(), run.log().time());
        let is_due = log.has_major_event_since(*seen) || at.as_nanos() >= *next_ns;
        log.trace().for_each_since(*seen, |event| ledger.note(event));
        *seen = log.trace().seq();
        if is_due {
            let view = run.view();
            view.nodes.iter().for_each(|node| _ = ledger.nodes.entry(node.id).or_default());
            claims::compare(&view, ledger, check);
            let violation = view.safety.violation;
            check.failures.extend(violation.map(|violation| format!("{at}: {}", violation.text)));
            *next_ns = at.as_nanos() + SLICE_NS;
        }
    }

    /// The result of all comparisons.
    #[must_use]
    pub fn finish(self) -> SentenceCheck {
        self.check
    }
}

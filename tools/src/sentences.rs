//! Checks the page's sentences about the flight recordings of real nodes.

use openraft_recorder::Recording;
use shardscope_incident::Incident;
use shardscope_tests::sentences::{FilmChecker, SentenceCheck};

/// Compares the page's statements with the records, after each major event and every 20 ms.
#[must_use]
pub fn check_flights(recordings: Vec<Recording>) -> SentenceCheck {
    let mut checker = FilmChecker::default();
    let incident = Incident::with_observer(recordings, |run| checker.observe(run));
    let mut check = checker.finish();
    check.failures.extend(incident.err());
    check
}

//! The failure of a run that a search for causes is about.

use serde::{Deserialize, Serialize};

use crate::cluster::SimulatedCluster;
use crate::view::OUTAGE_MIN_NS;

/// The worst failure of a run, if it has a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Subject {
    pub(crate) from_ns: u64,
    /// When it ended. Later commands had no effect on it.
    pub(crate) to_ns: Option<u64>,
    /// Whether it is an inferred interval without a working leader, rather than an outage or a violation.
    pub(crate) is_inferred: bool,
    /// Whether another interruption had ended before it began.
    pub(crate) is_preceded: bool,
    /// Its first and last key, if other keys can fail apart from them.
    #[serde(default)]
    pub(crate) keys: Option<(u64, u64)>,
}

impl Subject {
    /// The last time at which a command can have caused it. A fault can come shortly after the last acknowledgement.
    pub(super) fn latest_cause_ns(self) -> u64 {
        self.from_ns + OUTAGE_MIN_NS
    }

    /// The first violation, or else the longest ongoing interruption, or else the longest one.
    pub(super) fn of(run: &impl SimulatedCluster) -> Option<Self> {
        if let Some(violation) = run.violations().first() {
            let at_ns = violation.event.time.as_nanos();
            return Some(Self {
                from_ns: at_ns,
                to_ns: Some(at_ns),
                is_inferred: false,
                is_preceded: false,
                keys: None,
            });
        }
        let (all, now_ns) = (run.interruptions(), run.log().time().as_nanos());
        let failures = all.iter().filter(|one| one.is_failure());
        let worst = failures.clone().max_by_key(|one| (one.is_open(), one.lasted_ns(now_ns)))?;
        let has_other_keys =
            run.shards().len() > 1 || all.iter().any(|one| !one.touches(worst.first, worst.last));
        Some(Self {
            keys: has_other_keys.then_some((worst.first, worst.last)),
            from_ns: worst.from_ns,
            to_ns: worst.to_ns,
            is_inferred: !worst.is_measured(),
            is_preceded: failures
                .clone()
                .any(|one| one.to_ns.is_some_and(|ns| ns <= worst.from_ns)),
        })
    }
}

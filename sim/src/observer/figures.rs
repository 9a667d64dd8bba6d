//! Throughput and latency of clients in each phase.
//!
//! All latencies on the page are measured in one way: the median of the operations that were answered in the last
//! second, with their retries. A mean would be dominated by the few clients that waited for the end of an outage.
//!
//! The figures of a phase last until the next phase starts. The phase itself is often complete after a few
//! round trips, too soon to show its effect on clients.

use std::collections::VecDeque;
use std::time::Duration;

use litemap::LiteMap;

use crate::view::Fault;
use shardscope_core::event::{Event, EventKind, OperationOutcome};
use shardscope_core::id::ClientId;
use shardscope_core::key::Key;
use shardscope_core::runtime::Time;

/// Latency and throughput are measured over this time.
pub(crate) const WINDOW: Duration = Duration::from_secs(1);
/// Maximum number of operations in the window: more than the cluster can serve in that time.
pub(crate) const OPERATIONS_MAX: usize = 1 << 16;

/// The figures of all phases.
#[derive(Default)]
pub(crate) struct PhaseLatencies {
    phases: LiteMap<u8, Phase>,
}

/// A successful operation.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ServedOperation {
    pub(crate) at: Time,
    pub(crate) client: ClientId,
    pub(crate) key: Key,
    pub(crate) took_ns: u64,
}

struct Phase {
    since: Time,
    /// When the next phase started or something failed. Later operations do not count for this phase.
    until: Option<Time>,
    operations: u64,
    /// The operations of its last second.
    last: VecDeque<ServedOperation>,
}

/// The latency of some operations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Latency {
    pub(crate) median_ns: u64,
    pub(crate) p99_ns: u64,
}

/// Throughput and latency in a phase.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct PhaseFigures {
    pub(crate) operations: u64,
    pub(crate) operations_per_second: u64,
    pub(crate) latency: Latency,
}

impl Latency {
    /// Zero without operations.
    pub(crate) fn of(took_ns: impl IntoIterator<Item = u64>) -> Self {
        let mut took_ns: Vec<u64> = took_ns.into_iter().collect();
        took_ns.sort_unstable();
        // The smallest latency that at least this percentage of the operations does not exceed.
        let percentile = |percent: usize| {
            let at = (took_ns.len() * percent).div_ceil(100).saturating_sub(1);
            took_ns.get(at).copied().unwrap_or(0)
        };
        Self { median_ns: percentile(50), p99_ns: percentile(99) }
    }
}

impl PhaseLatencies {
    /// Records an event. If it completes an operation successfully, returns that operation with the latency `took_ns`.
    pub(crate) fn note(&mut self, event: &Event, took_ns: Option<u64>) -> Option<ServedOperation> {
        match event.kind {
            EventKind::Completed { client, key, outcome, .. } => {
                let served = ServedOperation { at: event.time, client, key, took_ns: took_ns? };
                (outcome == OperationOutcome::Ok).then(|| self.add(served))
            }
            EventKind::PhaseStarted { phase } => {
                if let Some(before) = self.phases.get_mut(&(phase - 1)) {
                    before.until.get_or_insert(event.time);
                }
                self.phases.insert(phase, Phase::since(event.time));
                None
            }
            _ => {
                if Fault::of(&event.kind).is_some()
                    && let Some((_, phase)) = self.phases.iter_mut().next_back()
                {
                    phase.until.get_or_insert(event.time);
                }
                None
            }
        }
    }

    fn add(&mut self, served: ServedOperation) -> ServedOperation {
        let last = self.phases.iter_mut().next_back().map(|(_, phase)| phase);
        if let Some(phase) = last.filter(|phase| phase.until.is_none()) {
            phase.operations += 1;
            push_recent(&mut phase.last, served);
        }
        served
    }

    /// The figures of a phase: those of its last second, up to the start of the next one, the first fault or up to now.
    pub(crate) fn of_phase(&self, phase: u8, now: Time) -> PhaseFigures {
        let Some(phase) = self.phases.get(&phase) else {
            return PhaseFigures::default();
        };
        let until = phase.until.unwrap_or(now);
        let last = phase.last.iter().filter(|served| until.since(served.at) <= WINDOW);
        let took_ns: Vec<u64> = last.map(|served| served.took_ns).collect();
        let over = until.since(phase.since).min(WINDOW).as_nanos();
        let rate = (took_ns.len() as u128 * 1_000_000_000).checked_div(over).unwrap_or(0);
        PhaseFigures {
            operations: phase.operations,
            operations_per_second: u64::try_from(rate).unwrap_or(0),
            latency: Latency::of(took_ns),
        }
    }
}

/// Adds an operation, and removes those that are older than [`WINDOW`].
pub(crate) fn push_recent(operations: &mut VecDeque<ServedOperation>, served: ServedOperation) {
    if operations.len() == OPERATIONS_MAX {
        operations.pop_front();
    }
    operations.push_back(served);
    while operations.front().is_some_and(|first| served.at.since(first.at) > WINDOW) {
        operations.pop_front();
    }
}

impl Phase {
    fn since(since: Time) -> Self {
        Self { since, until: None, operations: 0, last: VecDeque::new() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_percentile_is_a_value_that_was_seen() {
        let of = |took: &[u64]| Latency::of(took.iter().copied());
        assert_eq!(of(&[]), Latency { median_ns: 0, p99_ns: 0 });
        assert_eq!(of(&[7]), Latency { median_ns: 7, p99_ns: 7 });
        let hundred: Vec<u64> = (1..=100).rev().collect();
        assert_eq!(of(&hundred), Latency { median_ns: 50, p99_ns: 99 });
        let more: Vec<u64> = (1..=101).collect();
        assert_eq!(of(&more).p99_ns, 100);
    }
}

//! Throughput and latency of clients in each phase.
//!
//! A phase is often complete after a few round trips, too soon to show its effect on clients. So its figures are those
//! that the scene shows when the next phase starts, or at the first fault.

use litemap::LiteMap;

use super::recent_load::{Latency, RecentLoad};
use crate::view::Fault;
use shardscope_core::event::{Event, EventKind, OperationOutcome};
use shardscope_core::runtime::Time;

/// The figures of all phases.
#[derive(Default)]
pub(crate) struct PhaseLatencies {
    phases: LiteMap<u8, Phase>,
}

#[derive(Default)]
struct Phase {
    operations: u64,
    /// Throughput and latency when the next phase started or something failed.
    at_end: Option<(u32, Latency)>,
}

/// Throughput and latency in a phase.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct PhaseFigures {
    pub(crate) operations: u64,
    pub(crate) operations_per_second: u64,
    pub(crate) latency: Latency,
}

impl PhaseLatencies {
    pub(crate) fn note(&mut self, event: &Event, load: &RecentLoad) {
        // A phase that was done by hand has no start.
        let next = match event.kind {
            EventKind::PhaseStarted { phase } | EventKind::PhaseCompleted { phase } => {
                Some(phase).filter(|phase| !self.phases.contains_key(phase))
            }
            _ => None,
        };
        if let Some((number, phase)) =
            self.phases.iter_mut().next_back().filter(|(_, it)| it.at_end.is_none())
        {
            let is_over = next.is_some()
                || *number == 1 && matches!(event.kind, EventKind::SplitProposed { .. })
                || Fault::of(&event.kind).is_some();
            phase.at_end = is_over.then(|| load.all(event.time));
            phase.operations += u64::from(matches!(
                event.kind,
                EventKind::Completed { outcome: OperationOutcome::Ok, .. }
            ));
        }
        if let Some(phase) = next {
            self.phases.insert(phase, Phase::default());
        }
    }

    pub(crate) fn of_phase(&self, phase: u8, load: &RecentLoad, now: Time) -> PhaseFigures {
        let Some(phase) = self.phases.get(&phase) else {
            return PhaseFigures::default();
        };
        let (rate, latency) = phase.at_end.unwrap_or_else(|| load.all(now));
        PhaseFigures { operations: phase.operations, operations_per_second: rate.into(), latency }
    }
}

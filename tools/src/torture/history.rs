//! Records what the clients did, and checks that it is linearizable.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use shardscope_core::event::{Event, EventKind, OperationOutcome};
use shardscope_core::id::ClientId;
use shardscope_core::runtime::Time;
use shardscope_sim::LinearizabilityChecker;

use super::second_opinion::SecondOpinion;

/// The history of all clients.
#[derive(Default)]
pub(super) struct History {
    checker: LinearizabilityChecker,
    pub(super) second_opinion: SecondOpinion,
    /// When each client started its current operation, on its own clock.
    started: BTreeMap<ClientId, Time>,
    longest: Duration,
    ok: u64,
    failed: u64,
    unknown: u64,
}

impl History {
    /// Adds an event of a client. Events must arrive in the order in which they happened.
    pub(super) fn record(&mut self, event: &Event) -> Result<(), String> {
        match event.kind {
            EventKind::Invoked { client, .. } => _ = self.started.insert(client, event.time),
            EventKind::Completed { client, outcome, .. } => {
                let started = self.started.remove(&client).unwrap_or(event.time);
                self.longest = self.longest.max(event.time.since(started));
                match outcome {
                    OperationOutcome::Ok => self.ok += 1,
                    OperationOutcome::Failed => self.failed += 1,
                    OperationOutcome::Unknown => self.unknown += 1,
                }
            }
            _ => {}
        }
        self.second_opinion.record(&event.kind);
        self.checker.check(event)
    }

    /// The number of answers that were checked.
    pub(super) fn compared(&self) -> u64 {
        self.checker.compared()
    }
}

impl fmt::Display for History {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { checker, longest, ok, failed, unknown, .. } = self;
        writeln!(
            f,
            "{ok} operations succeeded, {failed} failed, {unknown} with an unknown outcome"
        )?;
        writeln!(f, "the longest took {:.1} s", longest.as_secs_f64())?;
        write!(f, "linearizable: {} answers checked", checker.compared())
    }
}

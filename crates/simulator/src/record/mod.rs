//! The record of a run: its problem, the requests of its clients, and a film. It survives a panic.

pub(crate) mod operations;

use std::cell::{Cell, RefCell};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use shardscope_engine::cluster::Film;
use shardscope_runtime::checker::Violation;
use shardscope_runtime::event::{Event, EventKind};
use shardscope_runtime::runtime::Time;
use shardscope_runtime::trace::Trace;

use crate::problem::Problem;
use crate::record::operations::Operations;

/// For how long before a failure the film shows every step, and for how long after it.
const DETAILS_NS: u64 = 200_000_000;
const END: Duration = Duration::from_millis(1);

/// The record of one run.
#[derive(Default)]
pub(crate) struct Record {
    /// Whether a report or a page will show the run. If not, only the problem is recorded.
    pub(crate) has_reader: bool,
    /// The first problem that was found.
    pub(crate) problem: RefCell<Option<Problem>>,
    /// Its backtrace, if it is the panic of a node.
    pub(crate) backtrace: Cell<Option<String>>,
    /// The last event when it was found.
    found_at: Cell<u64>,
    /// The time that the run has reached.
    pub(crate) reached: Cell<Time>,
    pub(crate) trace: RefCell<Trace>,
    pub(crate) operations: RefCell<Operations>,
    /// All events, if they are to be compared with those of another run.
    pub(crate) events: RefCell<Option<Vec<Event>>>,
    /// All responses to the simulator's clients, for the same purpose.
    pub(crate) responses: RefCell<Option<Vec<Response>>>,
    /// Changes the random numbers that the nodes get from the system.
    pub(crate) salt: u64,
    /// The page's view at each moment, if the page needs to show the past.
    pub(crate) film: Option<RefCell<Film>>,
}

/// The response to an entry.
#[derive(Serialize, Deserialize)]
pub(crate) struct Response {
    pub(crate) index: u64,
    /// The digest of the log up to that entry.
    pub(crate) log: u64,
    /// The digest of the response, which ignores the order of maps.
    pub(crate) digest: u64,
    pub(crate) text: String,
}

impl Record {
    /// A record that a report or a page will show.
    pub(crate) fn with_reader() -> Self {
        Self { has_reader: true, ..Self::default() }
    }

    /// A record with all events.
    pub(crate) fn with_events() -> Self {
        Self { events: RefCell::new(Some(Vec::new())), ..Self::default() }
    }

    /// A record with all responses.
    pub(crate) fn with_responses(salt: u64) -> Self {
        Self { responses: RefCell::new(Some(Vec::new())), salt, ..Self::default() }
    }

    /// A record with a film, which shows every step shortly before a failure at this time.
    pub(crate) fn with_film(failed: Time) -> Self {
        let before = failed.as_nanos().saturating_sub(DETAILS_NS);
        let film = Film::with_details(Time::from_nanos(before)..failed + END);
        Self { film: Some(RefCell::new(film)), ..Self::with_reader() }
    }

    /// The part of the film that was recorded since the last call, as JSON.
    pub(crate) fn take_film(&self) -> String {
        let operations = |span_ns| self.operations_view(self.reached.get(), span_ns);
        self.film.as_ref().map_or_else(String::new, |film| film.borrow_mut().take(operations))
    }

    /// Reports a problem. Only the first one is kept, because others may follow from it.
    pub(crate) fn report(&self, problem: Problem) {
        let mut first = self.problem.borrow_mut();
        if first.is_none() {
            *first = Some(problem);
            self.found_at.set(self.trace.borrow().seq());
        }
    }

    /// The first problem, as the engine's `Violation`.
    pub(crate) fn violation(&self) -> Option<Violation> {
        let Problem { time, text, .. } = self.problem.borrow().clone()?;
        let kind = EventKind::Noted { text: "found here".into() };
        let event = Event { seq: self.found_at.get(), time, kind };
        // The text is a full description, so it needs no id or name.
        Some(Violation { id: "", name: "", text, event, operations: Vec::new() })
    }
}

//! What happens in a run, as events and facts for the checkers.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::rc::Rc;

use openraft::entry::RaftEntry;
use openraft::raft::ClientWriteResponse;
use shardscope_runtime::checker::{Checkers, Property, raft_properties};
use shardscope_runtime::event::Event;
use shardscope_runtime::id::{NodeId, ShardId};
use shardscope_runtime::probe::{LogPoint, Probe, Timed};
use shardscope_runtime::runtime::{Runtime, Time};
use shardscope_runtime::trace::Trace;

use crate::SimulatedConfig;
use crate::model::Model;
use crate::record::Record;
use crate::states::States;
use crate::system::threads::Threads;
use crate::terms::Terms;

/// The checkers know shards. An application is a single one.
pub(crate) const SHARD: ShardId = ShardId::GROUP;
/// Number of events after which the checkers run.
const BATCH: u64 = 500;

/// Raft's properties, except three. An application's state machine may forget what it has applied, which would violate
/// R8 and R9. This crate compares states (R5) itself, because its reports show them.
fn properties() -> Vec<Box<dyn Property>> {
    let mut properties = raft_properties();
    properties.retain(|property| !["R5", "R8", "R9"].contains(&property.info().id));
    properties
}

/// Collects what happens in one run, and checks it.
pub(crate) struct Observer<C: SimulatedConfig> {
    pub(crate) runtime: Runtime,
    pub(crate) trace: Trace,
    pub(crate) probe: Probe,
    pub(crate) terms: Rc<Terms<C>>,
    checked_until: Cell<u64>,
    /// The entries that some node has begun to apply, by index.
    applied: RefCell<BTreeMap<u64, LogPoint>>,
    model: RefCell<Option<Box<dyn Model<C>>>>,
    /// The last entry that a client has got an answer to.
    answered: Cell<u64>,
    checkers: RefCell<(Checkers, Vec<Timed>)>,
    /// The threads that the stores have started.
    pub(crate) threads: &'static Threads,
    pub(crate) states: States,
    /// Whether the next node that removes the end of its log crashes.
    pub(crate) crashes_at_truncation: Cell<bool>,
    /// Whether a file operation fails when a node with files next installs a snapshot.
    pub(crate) fails_at_install: Cell<bool>,
    /// The node that does so now, and is to crash.
    pub(crate) truncating: Cell<Option<NodeId>>,
    pub(crate) record: Rc<Record>,
    /// All events, if they are to be compared with those of another run.
    pub(crate) recorded: RefCell<Option<Vec<Event>>>,
}

impl<C: SimulatedConfig> Observer<C> {
    pub(crate) fn new(
        runtime: Runtime,
        terms: Rc<Terms<C>>,
        model: Option<Box<dyn Model<C>>>,
        records: bool,
        record: Rc<Record>,
        threads: &'static Threads,
    ) -> Self {
        let trace = if record.has_reader { Trace::observed() } else { Trace::only_observed() };
        record.trace.replace(trace.clone());
        Self {
            probe: Probe::attached_to(&trace),
            trace,
            runtime,
            terms,
            checked_until: Cell::default(),
            applied: RefCell::default(),
            model: RefCell::new(model),
            answered: Cell::default(),
            checkers: RefCell::new((Checkers::new(properties()), Vec::new())),
            threads,
            states: States::default(),
            crashes_at_truncation: Cell::default(),
            fails_at_install: Cell::default(),
            truncating: Cell::default(),
            record,
            recorded: RefCell::new(records.then(Vec::new)),
        }
    }

    /// Reports what must not happen. Only the first problem counts: others may follow from it.
    pub(crate) fn report(&self, text: impl Into<String>) {
        let text: String = text.into();
        self.record.report(self.runtime.now(), self.terms.in_words(&text));
    }

    /// Runs the checkers on what is new. Returns the first problem.
    pub(crate) fn check(&self) -> Option<(Time, String)> {
        let mut checkers = self.checkers.borrow_mut();
        let (checkers, facts) = &mut *checkers;
        let mut recorded = self.recorded.borrow_mut();
        checkers.run(&self.trace, &self.probe, facts, |event| {
            if let Some(recorded) = &mut *recorded {
                recorded.push(event.clone());
            }
        });
        if let Some(found) = checkers.violations().first() {
            let text = format!("{} is false: {}", found.name, found.text);
            self.record.report(found.event.time, self.terms.in_words(&text));
        }
        self.record.problem.borrow().clone()
    }

    /// The number of properties, and of their comparisons so far.
    pub(crate) fn check_counts(&self) -> (u32, u64) {
        let checkers = self.checkers.borrow();
        checkers.0.counts().fold((0, 0), |(count, sum), (_, _, more)| (count + 1, sum + more))
    }

    /// An answer as text, if the test has a model of the application.
    pub(crate) fn describe(&self, answer: &C::R) -> Option<String> {
        let is_read = self.record.has_reader;
        self.model.borrow().as_ref().filter(|_| is_read).map(|model| model.describe(answer))
    }

    /// Runs the checkers if much has happened since they last did.
    pub(crate) fn check_sometimes(&self) {
        if self.trace.seq() > self.checked_until.get() + BATCH {
            self.checked_until.set(self.trace.seq());
            self.check();
        }
    }

    /// A node begins to apply an entry.
    pub(crate) fn begin_apply(&self, entry: &C::Entry) {
        let at = self.terms.log_id(&entry.log_id());
        if let Entry::Vacant(first) = self.applied.borrow_mut().entry(at.index) {
            first.insert(at);
            if let Some(model) = &mut *self.model.borrow_mut() {
                model.apply(entry);
            }
        }
    }

    /// The last entry that a client has got an answer to.
    pub(crate) fn last_answered(&self) -> u64 {
        self.answered.get()
    }

    /// One of the application's own clients is asked to send a request.
    pub(crate) fn sent(&self, request: &C::D) {
        if let Some(model) = &mut *self.model.borrow_mut() {
            model.sent(request);
        }
    }

    /// One of the application's own clients got an answer. When it was asked to send the request, `last_answered` had
    /// been answered.
    pub(crate) fn client_answered(&self, last_answered: u64, request: &C::D, answer: &C::R) {
        let Some(model) = &mut *self.model.borrow_mut() else { return };
        match model.check_request(last_answered, request, answer) {
            Ok(Some(index)) => self.answered.set(self.answered.get().max(index)),
            Ok(None) => {}
            Err(wrong) => self.report(wrong),
        }
    }

    /// A client got an answer. When it sent the request, `last_answered` had been answered.
    pub(crate) fn answered(&self, last_answered: u64, response: &ClientWriteResponse<C>) {
        let at = self.terms.log_id(&response.log_id);
        let LogPoint { term, index } = at;
        self.answered.set(self.answered.get().max(index));
        let applied = self.applied.borrow().get(&index).copied();
        if applied != Some(at) {
            self.report(format!(
                "a client got the answer to entry {index} of term {term}, but the nodes applied \
                 another one there: {applied:?}"
            ));
        }
        if index <= last_answered {
            self.report(format!(
                "a client's request became entry {index}, but entry {last_answered} had been \
                 answered before it was sent"
            ));
        }
        if let Some(model) = &mut *self.model.borrow_mut()
            && let Err(wrong) = model.check(index, &response.data)
        {
            self.report(wrong);
        }
    }
}

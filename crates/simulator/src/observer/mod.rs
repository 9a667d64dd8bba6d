//! Collects the events and facts of a run, and passes them to the checkers.

mod model;
mod state;
mod states;
mod terms;

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet, btree_map};
use std::rc::Rc;

use shardscope_runtime::checker::{Checkers, Property, raft_properties};
use shardscope_runtime::event::Event;
use shardscope_runtime::id::NodeId;
use shardscope_runtime::probe::{Probe, Timed};
use shardscope_runtime::runtime::Runtime;
use shardscope_runtime::trace::{Trace, digest_of};

use crate::debug_digest::debug_digest;
use crate::problem::Problem;
use crate::raft::{AnyAnswer, Entry, LogId, Request, entry_text};
use crate::record::{Record, Response};
use crate::rule::{DefectId, Rule};
use crate::system::Limit;

pub(crate) use model::{Comparisons, Model, Replay};
pub(crate) use state::State;
pub(crate) use states::{Difference, Reload, Source, States};
pub(crate) use terms::Terms;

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
pub(crate) struct Observer {
    pub(crate) runtime: Runtime,
    pub(crate) trace: Trace,
    pub(crate) probe: Probe,
    terms: Rc<Terms>,
    checked_until: Cell<u64>,
    /// Whether any node has crashed yet.
    pub(crate) has_crash: Cell<bool>,
    /// The entries that some node has begun to apply, by index.
    applied: RefCell<BTreeMap<u64, LogId>>,
    /// The digest of the log up to each of them.
    logs: RefCell<BTreeMap<u64, u64>>,
    /// Those of them that contain a membership.
    memberships: RefCell<Vec<Entry>>,
    /// The first entry of each node that has one, which `Raft::initialize` has written.
    first_entries: RefCell<BTreeMap<NodeId, Entry>>,
    model: RefCell<Option<Box<dyn Model>>>,
    /// The last entry for which a client has received a response.
    answered: Cell<u64>,
    checkers: RefCell<(Checkers, Vec<Timed>)>,
    pub(crate) states: States,
    pub(crate) record: Rc<Record>,
}

impl Observer {
    pub(crate) fn new(
        runtime: Runtime,
        terms: Rc<Terms>,
        model: Option<Box<dyn Model>>,
        record: Rc<Record>,
    ) -> Self {
        let trace = if record.has_reader { Trace::observed() } else { Trace::only_observed() };
        record.trace.replace(trace.clone());
        Self {
            probe: Probe::attached_to(&trace),
            trace,
            runtime,
            terms,
            checked_until: Cell::default(),
            has_crash: Cell::default(),
            applied: RefCell::default(),
            logs: RefCell::default(),
            memberships: RefCell::default(),
            first_entries: RefCell::default(),
            model: RefCell::new(model),
            answered: Cell::default(),
            checkers: RefCell::new((Checkers::new(properties()), Vec::new())),
            states: States::default(),
            record,
        }
    }

    /// Reports a problem. Only the first one is kept, because others may follow from it.
    pub(crate) fn report(&self, id: impl Into<DefectId>, text: impl Into<String>) {
        // The checkers run in batches, so they may not have seen an earlier one yet.
        self.check();
        let (time, text) = (self.runtime.now(), text.into());
        self.record.report(match Limit::of_error(&text).filter(|_| self.has_crash.get()) {
            Some(limit) => Problem::of_limit(time, 0, limit),
            None => Problem { time, id: id.into(), text },
        });
    }

    /// Runs the checkers on what is new. Returns the first problem.
    pub(crate) fn check(&self) -> Option<Problem> {
        let (checkers, facts) = &mut *self.checkers.borrow_mut();
        let mut events = self.record.events.borrow_mut();
        let keep = |event: &Event| events.iter_mut().for_each(|events| events.push(event.clone()));
        checkers.run(&self.trace, &self.probe, facts, keep);
        if let Some(found) = checkers.violations().first() {
            let text = self.terms.in_words(&format!("\"{}\" is false: {}", found.name, found.text));
            let id = Rule::Guarantee.at(found.id);
            self.record.report(Problem { time: found.event.time, id, text });
        }
        self.record.problem.borrow().clone()
    }

    /// The number of properties, and of their comparisons so far.
    pub(crate) fn check_counts(&self) -> (u32, u64) {
        let checkers = self.checkers.borrow();
        checkers.0.counts().fold((0, 0), |(count, sum), (_, _, more)| (count + 1, sum + more))
    }

    /// How many responses to the application's own clients were compared with the model.
    pub(crate) fn comparisons(&self) -> Comparisons {
        self.model.borrow().as_ref().map(|model| model.comparisons()).unwrap_or_default()
    }

    /// An answer as text, if the test has a model of the application.
    pub(crate) fn describe(&self, answer: &dyn Any) -> Option<String> {
        let is_read = self.record.has_reader;
        self.model.borrow().as_ref().filter(|_| is_read).map(|model| model.describe(answer))
    }

    /// Runs the checkers if a full batch of events is waiting.
    pub(crate) fn check_sometimes(&self) {
        if self.trace.seq() > self.checked_until.get() + BATCH {
            self.checked_until.set(self.trace.seq());
            self.check();
        }
    }

    /// A node appends the entry with the first membership of its cluster.
    pub(crate) fn begin_cluster(&self, node: NodeId, entry: &Entry) {
        let mut all = self.first_entries.borrow_mut();
        all.insert(node, entry.clone());
        if let Some((other, known)) =
            all.iter().find(|(_, own)| own.members_digest != entry.members_digest)
        {
            let [theirs, own] =
                [known, entry].map(|entry| entry.members.clone().unwrap_or_default());
            let own = if own == theirs {
                "the same voters at other addresses".to_owned()
            } else {
                own.to_string()
            };
            let text = format!(
                "the nodes have formed two clusters: {other} began with {theirs}, and {node} with {own}"
            );
            self.report(Rule::TwoClusters, text);
        }
    }

    /// A node has restarted without any entry.
    pub(crate) fn forget_cluster(&self, node: NodeId) {
        self.first_entries.borrow_mut().remove(&node);
    }

    pub(crate) fn has_cluster(&self) -> bool {
        !self.first_entries.borrow().is_empty()
    }

    /// A node begins to apply an entry. `request` reads its request, if it has one.
    pub(crate) fn begin_apply(&self, entry: &Entry, request: impl FnOnce() -> Option<Request>) {
        if let btree_map::Entry::Vacant(first) = self.applied.borrow_mut().entry(entry.id.index) {
            first.insert(entry.id);
            let mut logs = self.logs.borrow_mut();
            let log = digest_of(&(logs.values().next_back(), entry.id.to_string(), entry.digest));
            logs.insert(entry.id.index, log);
            self.memberships.borrow_mut().extend(entry.members.as_ref().map(|_| entry.clone()));
            if let Some(model) = &mut *self.model.borrow_mut()
                && let Some(request) = request()
            {
                model.apply(entry.id.index, &request);
            }
        }
    }

    /// The last entry with a membership, up to this one.
    pub(crate) fn membership_at(&self, last: Option<LogId>) -> Option<LogId> {
        let last = last?.index;
        self.memberships.borrow().iter().rfind(|entry| entry.id.index <= last).map(|entry| entry.id)
    }

    /// The nodes that an applied membership has had, and that the newest one lacks.
    pub(crate) fn removed_nodes(&self) -> Vec<NodeId> {
        let entries = self.memberships.borrow();
        let mut all = entries.iter().filter_map(|entry| entry.members.as_ref());
        let Some(newest) = all.next_back() else { return Vec::new() };
        let former: BTreeSet<u16> = all.flat_map(|members| members.nodes.clone()).collect();
        former.into_iter().filter(|node| !newest.nodes.contains(node)).map(NodeId).collect()
    }

    /// The applied entry with this id, if it has a membership.
    pub(crate) fn membership_in(&self, id: LogId) -> Option<Entry> {
        self.memberships.borrow().iter().find(|entry| entry.id == id).cloned()
    }

    /// The entry at this index, if some node has begun to apply it.
    pub(crate) fn applied_at(&self, index: u64) -> Option<LogId> {
        self.applied.borrow().get(&index).copied()
    }

    /// The number of entries that some node has begun to apply.
    pub(crate) fn applied_count(&self) -> u64 {
        self.applied.borrow().len() as u64
    }

    /// The last entry for which a client has received a response.
    pub(crate) fn last_answered(&self) -> u64 {
        self.answered.get()
    }

    /// One of the application's own clients is asked to send a request.
    pub(crate) fn sent(&self, request: &Request) {
        if let Some(model) = &mut *self.model.borrow_mut() {
            model.sent(request);
        }
    }

    /// One of the application's own clients got an answer. When it was asked to send the request, `last_answered` had
    /// been answered.
    pub(crate) fn client_answered(&self, last_answered: u64, request: &Request, answer: &dyn Any) {
        let Some(model) = &mut *self.model.borrow_mut() else { return };
        match model.check_request(last_answered, request, answer) {
            Ok(Some(index)) => self.answered.set(self.answered.get().max(index)),
            Ok(None) => {}
            Err(wrong) => self.report(Rule::WrongResponse, wrong),
        }
    }

    /// A client got the answer to this entry. When it sent the request, `last_answered` had been answered.
    pub(crate) fn answered(&self, last_answered: u64, id: LogId, answer: &dyn AnyAnswer) {
        let index = id.index;
        if let Some(responses) = &mut *self.record.responses.borrow_mut() {
            let log = self.logs.borrow().get(&index).copied().unwrap_or_default();
            responses.push(Response {
                index,
                log,
                digest: debug_digest(&answer),
                text: format!("{answer:?}"),
            });
        }
        self.answered.set(self.answered.get().max(index));
        let applied = self.applied_at(index);
        if applied != Some(id) {
            let text = format!(
                "a client got the answer to entry {id}, but the nodes applied {} there",
                entry_text(applied)
            );
            self.report(Rule::Guarantee.at("answered"), text);
        }
        if index <= last_answered {
            let text = format!(
                "a client's request became entry {index}, but entry {last_answered} had been answered before it was sent"
            );
            self.report(Rule::Guarantee.at("order"), text);
        }
        if let Some(model) = &mut *self.model.borrow_mut()
            && let Err(wrong) = model.check(index, answer)
        {
            self.report(Rule::WrongResponse, wrong);
        }
    }
}

//! Compares the answers that clients get with those of a model.
//!
//! A history is linearizable if some order of its requests explains all answers, and no request comes before one that
//! had been answered when it was sent. The log gives this order, so the model makes one step for each entry.
//!
//! A request that a client has resent can have several entries, and only one of them may take effect. The model assumes
//! that this is the first. Only if that does not explain an answer does it look for another choice: a read, for
//! example, is answered by its last entry.

mod course;
mod search;
#[cfg(test)]
mod tests;

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::marker::PhantomData;
use std::rc::Rc;

use serde::{Deserialize, Serialize};

use crate::debug_digest::debug_digest;
use crate::raft::Request;
use course::{Course, Skipped};

/// A model of the application in one run.
pub(crate) trait Model {
    /// The nodes begin to apply the next entry with a request. The test's model runs later, outside the node, so that
    /// its panics are not blamed on the node.
    fn apply(&mut self, index: u64, request: &Request);

    /// A client got this answer to the entry at `index`. The error says why it is wrong.
    fn check(&mut self, index: u64, answer: &dyn Any) -> Result<(), String>;

    /// An answer as text.
    fn describe(&self, answer: &dyn Any) -> String;

    /// The application's own client is asked to send a request.
    fn sent(&mut self, request: &Request);

    /// The application's own client returned this answer. `after` had been answered when it was asked. Returns the
    /// index of an entry that explains the answer, or `None` if no node has applied such a request yet or an earlier
    /// answer was wrong.
    fn check_request(
        &mut self,
        after: u64,
        request: &Request,
        answer: &dyn Any,
    ) -> Result<Option<u64>, String>;

    /// What `check_request` has done so far.
    fn comparisons(&self) -> Comparisons;
}

/// How many answers to the application's own clients were compared with a model.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Comparisons {
    pub(crate) made: u64,
    /// The answers to requests that no node had applied by then.
    pub(crate) missed: u64,
    /// The first of those requests.
    pub(crate) example: Option<String>,
}

/// A model with the state `M`, for requests `D` and answers `R`.
pub(crate) struct Replay<D, R, M, F> {
    requests: PhantomData<D>,
    apply: F,
    /// The entries that contain a request. Positions are indices into this list.
    log: Vec<Logged>,
    /// The requests of the application's own clients, by their digest.
    sent: BTreeMap<u64, Sent>,
    /// The answers that those clients have received, each with the entries that may have produced it.
    answers: Vec<(Vec<usize>, Rc<R>)>,
    course: Course<R, M>,
    comparisons: Comparisons,
    /// After a wrong answer, nothing is compared: each further one would take a whole search, and only the first is
    /// reported.
    has_failed: bool,
}

/// An entry with a request.
struct Logged {
    index: u64,
    request: Request,
    /// Its key in `sent`.
    digest: Option<u64>,
}

/// Equal requests of the application's own clients.
#[derive(Default)]
struct Sent {
    count: usize,
    /// How many of them are not in the log yet. Any further entry comes from a resend.
    open: usize,
    /// The positions of their entries.
    entries: Vec<usize>,
}

impl<D, R, M: Default, F> Replay<D, R, M, F> {
    pub(crate) fn new(apply: F) -> Self {
        Self {
            requests: PhantomData,
            apply,
            log: Vec::new(),
            sent: BTreeMap::new(),
            answers: Vec::new(),
            course: Course::new(Skipped::new()),
            comparisons: Comparisons::default(),
            has_failed: false,
        }
    }

    /// The requests that equal that of a skipped entry.
    fn sent_of(&self, skipped: usize) -> &Sent {
        &self.sent[&self.log[skipped].digest.expect("only a request that was sent can be repeated")]
    }

    /// A sentence to append to a report, about the last resend of this request, or else of any request.
    fn repetition(&self, digest: u64) -> String {
        let mut repeated = self.course.skipped.iter().rev().copied();
        let own = repeated.clone().find(|at| self.log[*at].digest == Some(digest));
        let Some(at) = own.or_else(|| repeated.next()) else { return String::new() };
        // Name the entries only for a unique request: the log does not say which of several equal requests an entry
        // belongs to.
        let entries = match self.sent_of(at) {
            Sent { count: 1, entries, .. } => {
                let [first, again] = [0, 1].map(|nth| self.log[entries[nth]].index);
                format!(": it is in entry {first} and in entry {again}")
            }
            _ => String::new(),
        };
        let lead = if own.is_some() {
            "Before that,"
        } else {
            "This or an earlier repetition may be related:"
        };
        let request = &self.log[at].request;
        format!(
            ". {lead} \"{request}\" came into the log more often than the test had made that request{entries}"
        )
    }
}

fn typed<R: 'static>(answer: &dyn Any) -> &R {
    answer.downcast_ref().expect("a run has one type of answer")
}

impl<D, R, M, F> Model for Replay<D, R, M, F>
where
    D: Debug + 'static,
    R: PartialEq + Debug + 'static,
    M: Default,
    F: Fn(&mut M, &D, u64) -> R,
{
    fn apply(&mut self, index: u64, request: &Request) {
        let digest = (!self.sent.is_empty()).then(|| debug_digest(request.get::<D>()));
        if let Some(sent) = digest.and_then(|digest| self.sent.get_mut(&digest)) {
            sent.entries.push(self.log.len());
            match sent.open {
                0 => drop(self.course.skipped.insert(self.log.len())),
                _ => sent.open -= 1,
            }
        }
        self.log.push(Logged { index, request: request.clone(), digest });
    }

    fn check(&mut self, index: u64, answer: &dyn Any) -> Result<(), String> {
        // An answer to an entry that no node has applied is reported by the caller.
        let Ok(at) = self.log.binary_search_by_key(&index, |entry| entry.index) else {
            return Ok(());
        };
        self.course.catch_up(&self.log, &self.apply);
        let (answer, request) = (typed::<R>(answer), &self.log[at].request);
        match self.course.answers[at].as_deref() {
            Some(expected) if expected != answer => Err(format!(
                "a client got the answer {answer:?} to entry {index}, \"{request}\". By the model, it is {expected:?}"
            )),
            _ => Ok(()),
        }
    }

    fn describe(&self, answer: &dyn Any) -> String {
        format!("{:?}", typed::<R>(answer))
    }

    fn sent(&mut self, request: &Request) {
        let sent = self.sent.entry(debug_digest(request.get::<D>())).or_default();
        sent.count += 1;
        sent.open += 1;
    }

    fn check_request(
        &mut self,
        after: u64,
        request: &Request,
        answer: &dyn Any,
    ) -> Result<Option<u64>, String> {
        if self.has_failed {
            return Ok(None);
        }
        let (answer, digest) = (typed::<R>(answer), debug_digest(request.get::<D>()));
        let mut entries =
            self.sent.get(&digest).map(|sent| sent.entries.clone()).unwrap_or_default();
        if entries.is_empty() {
            self.comparisons.missed += 1;
            self.comparisons.example.get_or_insert_with(|| request.to_string());
            return Ok(None);
        }
        self.comparisons.made += 1;
        self.course.catch_up(&self.log, &self.apply);
        entries.retain(|at| self.log[*at].index > after);
        let found = self.course.take(&entries, answer).or_else(|| {
            let (course, at) = self.search(&entries, answer)?;
            self.course = course;
            Some(at)
        });
        if let Some(at) = found {
            self.answers.extend(self.course.answers[at].clone().map(|answer| (entries, answer)));
            return Ok(Some(self.log[at].index));
        }
        self.has_failed = true;
        let reason = match entries.iter().find_map(|at| self.course.free_answer(*at)) {
            Some(expected) => format!(". By the model, it is {expected:?}"),
            None => ", but each entry with that request is too old for it, belongs to another answer, or must have no \
                     effect. If such a request may bypass the log, it needs an id to be told from equal ones".to_owned(),
        };
        let repetition = self.repetition(digest);
        Err(format!("a client got the answer {answer:?} to \"{request}\"{reason}{repetition}"))
    }

    fn comparisons(&self) -> Comparisons {
        self.comparisons.clone()
    }
}

//! Compares the answers that clients get with those of a model.
//!
//! A history is linearizable if some order of its requests explains all answers, and no request comes before one that
//! had been answered when it was sent. The log gives this order. So the model makes one step for each entry, and no order
//! has to be searched.

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::marker::PhantomData;

use crate::debug_digest::debug_digest;
use crate::raft::Request;

/// A model of the application in one run.
pub(crate) trait Model {
    /// The nodes begin to apply the next entry with a request.
    fn apply(&mut self, index: u64, request: &Request);

    /// A client got this answer to the entry at `index`. The error says why it is wrong.
    fn check(&mut self, index: u64, answer: &dyn Any) -> Result<(), String>;

    /// An answer as text.
    fn describe(&self, answer: &dyn Any) -> String;

    /// The application's own client is asked to send a request.
    fn sent(&mut self, request: &Request);

    /// The application's own client returned this answer. `after` had been answered when it was asked. Returns the index
    /// of an entry that explains the answer, if the log shows which entries are of this request.
    fn check_request(
        &mut self,
        after: u64,
        request: &Request,
        answer: &dyn Any,
    ) -> Result<Option<u64>, String>;
}

/// A model with the state `M`, for requests `D` and answers `R`.
pub(crate) struct Replay<D, R, M, F> {
    requests: PhantomData<D>,
    state: M,
    apply: F,
    /// The requests that no client has got an answer to so far, with the right answers.
    expected: BTreeMap<u64, (Request, R)>,
    /// The requests of the application's own clients, by their digest.
    sent: BTreeMap<u64, Sent>,
    /// The last entry with a request that was in the log before.
    repeated: Option<String>,
}

/// Equal requests of the application's own clients.
#[derive(Default)]
struct Sent {
    count: usize,
    /// The entries with this request.
    entries: Vec<u64>,
}

impl<D, R, M: Default, F> Replay<D, R, M, F> {
    pub(crate) fn new(apply: F) -> Self {
        Self {
            requests: PhantomData,
            state: M::default(),
            apply,
            expected: BTreeMap::new(),
            sent: BTreeMap::new(),
            repeated: None,
        }
    }
}

impl<D: Debug + 'static, R, M, F> Replay<D, R, M, F> {
    /// Whether the log has more entries with a request than clients were asked to send. Then one of them has sent it
    /// again, which must change nothing.
    fn is_repeated(&mut self, request: &Request, index: u64) -> bool {
        if self.sent.is_empty() {
            return false;
        }
        let Some(sent) = self.sent.get_mut(&debug_digest(request.get::<D>())) else { return false };
        if sent.entries.len() < sent.count {
            sent.entries.push(index);
            return false;
        }
        let first = sent.entries.last().copied().unwrap_or_default();
        self.repeated = Some(format!(
            "a client sent \"{request}\" once more: it is in entry {first} and in entry {index}"
        ));
        true
    }
}

fn typed<R: 'static>(answer: &dyn Any) -> &R {
    answer.downcast_ref().expect("a run has one type of answer")
}

impl<D, R, M, F> Model for Replay<D, R, M, F>
where
    D: Debug + 'static,
    R: PartialEq + Debug + 'static,
    F: Fn(&mut M, &D, u64) -> R,
{
    fn apply(&mut self, index: u64, request: &Request) {
        if !self.is_repeated(request, index) {
            let answer = (self.apply)(&mut self.state, request.get(), index);
            self.expected.insert(index, (request.clone(), answer));
        }
    }

    fn check(&mut self, index: u64, answer: &dyn Any) -> Result<(), String> {
        let answer = typed::<R>(answer);
        match self.expected.remove(&index) {
            Some((request, expected)) if expected != *answer => Err(format!(
                "a client got the answer {answer:?} to entry {index}, \"{request}\". By the model, it is {expected:?}"
            )),
            _ => Ok(()),
        }
    }

    fn describe(&self, answer: &dyn Any) -> String {
        format!("{:?}", typed::<R>(answer))
    }

    fn sent(&mut self, request: &Request) {
        self.sent.entry(debug_digest(request.get::<D>())).or_default().count += 1;
    }

    fn check_request(
        &mut self,
        after: u64,
        request: &Request,
        answer: &dyn Any,
    ) -> Result<Option<u64>, String> {
        let answer = typed::<R>(answer);
        let sent = self.sent.get(&debug_digest(request.get::<D>()));
        let entries = sent.map(|sent| sent.entries.clone()).unwrap_or_default();
        if entries.is_empty() {
            // The client may have changed the request before it sent it.
            return Ok(None);
        }
        let expected = |index: &u64| self.expected.get(index).map(|(_, expected)| expected);
        let explains = |index: &&u64| **index > after && expected(index) == Some(answer);
        if let Some(index) = entries.iter().find(explains).copied() {
            self.expected.remove(&index);
            return Ok(Some(index));
        }
        let expected = entries.iter().find_map(expected);
        let expected = expected.map_or("no more answers".to_owned(), |right| format!("{right:?}"));
        let repeated = self.repeated.as_ref();
        let repeated = repeated.map_or(String::new(), |text| format!(". Before that, {text}"));
        Err(format!(
            "a client got the answer {answer:?} to \"{request}\". By the model, it is {expected}{repeated}"
        ))
    }
}

//! Compares the answers that clients get with those of a model.
//!
//! A history is linearizable if some order of its requests explains all answers, and no request comes before one that
//! had been answered when it was sent. The log gives this order. So the model makes one step for each entry, and no order
//! has to be searched.

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt::{self, Debug};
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
    /// The last request that came into the log once too often.
    repeated: Option<Repetition>,
}

/// Equal requests of the application's own clients.
#[derive(Default)]
struct Sent {
    count: usize,
    /// The entries with this request.
    entries: Vec<u64>,
    /// The last time that it came into the log once too often.
    repeated: Option<Repetition>,
}

/// A request that is in the log more often than clients were asked to send it.
#[derive(Clone)]
struct Repetition {
    request: Request,
    entries: [u64; 2],
}

impl fmt::Display for Repetition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { request, entries: [first, again] } = self;
        write!(
            f,
            "a client sent \"{request}\" once more: it is in entry {first} and in entry {again}"
        )
    }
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
        sent.repeated = Some(Repetition { request: request.clone(), entries: [first, index] });
        self.repeated.clone_from(&sent.repeated);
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
        let repeated = match (sent.and_then(|sent| sent.repeated.as_ref()), &self.repeated) {
            (Some(own), _) => format!(". Before that, {own}"),
            (None, Some(other)) => {
                format!(". This or an earlier repetition may be related: {other}")
            }
            (None, None) => String::new(),
        };
        Err(format!(
            "a client got the answer {answer:?} to \"{request}\". By the model, it is {expected}{repeated}"
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_answer_names_the_repetition_of_its_own_request_first() {
        let mut model = Replay::new(|(): &mut (), _: &&str, _| 0_u8);
        let [own, other, single] = ["own", "other", "single"]
            .map(|name| Request { value: std::rc::Rc::new(name), text: |_| String::new() });
        [&own, &other, &single].into_iter().for_each(|request| model.sent(request));
        for (index, request) in (1..).zip([&own, &own, &other, &other, &single]) {
            model.apply(index, request);
        }
        let mut report = |request| model.check_request(0, request, &1_u8).expect_err("it is wrong");
        let (of_own, of_single) = (report(&own), report(&single));
        assert!(of_own.contains("Before that") && of_own.ends_with("1 and in entry 2"), "{of_own}");
        assert!(of_single.contains("may be related"), "{of_single}");
    }
}

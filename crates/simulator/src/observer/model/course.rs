//! The answers of a model, with one choice of the entries that take effect.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::Logged;

/// The positions of the entries that must have no effect.
pub(super) type Skipped = BTreeSet<usize>;

/// The result of running the model on the log, with one choice of entries.
pub(super) struct Course<R, M> {
    pub(super) skipped: Skipped,
    state: M,
    /// The answers by position, as far as the model has run.
    pub(super) answers: Vec<Option<Rc<R>>>,
    /// The positions of the entries that already explain an answer to a client.
    taken: BTreeSet<usize>,
}

impl<R, M: Default> Course<R, M> {
    pub(super) fn new(skipped: Skipped) -> Self {
        Self { skipped, state: M::default(), answers: Vec::new(), taken: BTreeSet::new() }
    }

    /// The answer of an entry that takes effect, and is not taken.
    pub(super) fn free_answer(&self, at: usize) -> Option<&Rc<R>> {
        self.answers[at].as_ref().filter(|_| !self.taken.contains(&at))
    }

    /// Takes the first of these entries that has this answer.
    pub(super) fn take(&mut self, entries: &[usize], answer: &R) -> Option<usize>
    where
        R: PartialEq,
    {
        let explains = |at: &usize| self.free_answer(*at).is_some_and(|own| **own == *answer);
        let at = entries.iter().copied().find(explains)?;
        self.taken.insert(at);
        Some(at)
    }

    pub(super) fn catch_up<D: 'static>(
        &mut self,
        log: &[Logged],
        apply: impl Fn(&mut M, &D, u64) -> R,
    ) {
        for (at, entry) in log.iter().enumerate().skip(self.answers.len()) {
            let step = || Rc::new(apply(&mut self.state, entry.request.get(), entry.index));
            self.answers.push((!self.skipped.contains(&at)).then(step));
        }
    }
}

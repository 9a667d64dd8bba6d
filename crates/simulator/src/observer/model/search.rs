//! Chooses which entries of resent requests take effect, if the current choice does not explain an answer.

use std::cmp::Reverse;
use std::collections::{BTreeSet, VecDeque};
use std::fmt::Debug;

use super::course::{Course, Skipped};
use super::{Replay, Sent};

/// The most choices of entries that are tried for one answer. Each takes a replay of the log.
const CHOICES_MAX: usize = 1_000;

impl<D, R, M, F> Replay<D, R, M, F>
where
    D: 'static,
    R: PartialEq + Debug,
    M: Default,
    F: Fn(&mut M, &D, u64) -> R,
{
    /// Looks for another choice of entries that explains all earlier answers, and this one by one of the `own` entries.
    /// Tries the choices with few changes first.
    pub(super) fn search(&self, own: &[usize], answer: &R) -> Option<(Course<R, M>, usize)> {
        let mut choices = VecDeque::from(self.exchanges(&self.course, own));
        let mut seen = BTreeSet::from([self.course.skipped.clone()]);
        while let Some(skipped) = choices.pop_front().filter(|_| seen.len() <= CHOICES_MAX) {
            if !seen.insert(skipped.clone()) {
                continue;
            }
            let mut course = Course::new(skipped);
            course.catch_up(&self.log, &self.apply);
            let mut unexplained = None;
            for (entries, earlier) in &self.answers {
                if course.take(entries, earlier).is_none() {
                    unexplained.get_or_insert(entries.as_slice());
                }
            }
            match course.take(own, answer) {
                Some(at) if unexplained.is_none() => return Some((course, at)),
                _ if choices.len() > CHOICES_MAX => {}
                _ => choices.extend(self.exchanges(&course, unexplained.unwrap_or(own))),
            }
        }
        None
    }

    /// The choices in which one skipped entry replaces a free one. Those for the `own` entries of an unexplained answer
    /// come first, and then the newest.
    ///
    /// Other entries matter only if they are writes. A write can be deduplicated only if no other request equals it.
    fn exchanges(&self, course: &Course<R, M>, own: &[usize]) -> Vec<Skipped> {
        // An answer to an equal request may have taken one of them because its own entry is skipped or taken, and so
        // on.
        let mut own: BTreeSet<_> = own.iter().collect();
        for (entries, _) in self.answers.iter().rev() {
            if entries.iter().any(|at| own.contains(at)) {
                own.extend(entries);
            }
        }
        let matters = |at: &usize| own.contains(at) || self.sent_of(*at).count == 1;
        let mut entries: Vec<_> = course.skipped.iter().copied().filter(matters).collect();
        entries.sort_by_key(|at| (!own.contains(at), Reverse(*at)));
        let exchange = |used| {
            let Sent { count, entries, .. } = self.sent_of(used);
            // What an earlier search has chosen may have fitted only by chance.
            let is_guess =
                |at: usize| *count == 1 && at != entries[0] && !course.skipped.contains(&at);
            let free =
                entries.iter().find(|at| is_guess(**at) || course.free_answer(**at).is_some())?;
            Some(course.skipped.iter().filter(|at| **at != used).chain([free]).copied().collect())
        };
        entries.into_iter().filter_map(exchange).collect()
    }
}

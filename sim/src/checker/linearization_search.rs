//! Searches for an order of one key's operations that explains all responses: each operation takes
//! effect at one instant between its call and its response (Herlihy and Wing).
//!
//! This is Wing and Gong's search with Lowe's cache (*Testing for linearizability*, 2017), as in Porcupine and Knossos,
//! but it runs breadth-first and online, as the history unfolds (Lowe's "just-in-time linearization"). A configuration
//! is a possible value of the key, with the pending writes that have taken effect. A response keeps the configurations
//! that allow it; if there is none, no order explains the response. The set of configurations replaces the history, so
//! no history is stored.
//!
//! Only writes are ordered. An operation that changes nothing, a read or a failed comparison, does not constrain the
//! others. Instead, each configuration holds the answers that such operations could have received before it was
//! reached.
//!
//! An operation of unknown outcome stays pending forever: it may take effect late, or never.
//!
//! Used by `linearizability`.

use std::collections::BTreeSet;

use shardscope_core::operation::{Answer, Operation, WriteAnswer};

use super::display_value;
use shardscope_core::order::inserted;

/// Maximum number of pending operations on a key, including those of unknown outcome. The search tries their
/// orders, so many more would take too long.
const PENDING_MAX: usize = 64;
/// Maximum number of configurations in one search, which then takes a few milliseconds. The search gives up on a key
/// that needs more. `client_histories` still checks it: it knows the order of writes and needs no search.
const CONFIGURATIONS_MAX: usize = 1_024;

/// Identifies an operation: client and serial.
pub(super) type OperationId = (u64, u64);

/// A set of pending operations, one bit each.
type Bits = u64;

/// The search for one key.
pub(super) struct LinearizationSearch {
    pending: Vec<Pending>,
    /// All possible configurations, without redundant ones.
    configurations: Vec<Configuration>,
    /// Whether there were too many operations or configurations. Then the key is no longer checked.
    given_up: bool,
}

/// An operation that may still take effect.
#[derive(Clone, Copy)]
struct Pending {
    id: OperationId,
    operation: Operation,
    /// Its bit in a [`Bits`].
    bit: Bits,
    /// Whether its client still waits for the response.
    awaited: bool,
}

/// A possible state of the key.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Configuration {
    value: Option<u64>,
    /// The pending writes that have taken effect.
    applied: Bits,
    /// The answers that other pending operations could have received earlier, without changing the value. Answers that
    /// follow from the current `value` are not listed.
    past_answers: Vec<(Bits, Answer)>,
}

impl Default for LinearizationSearch {
    fn default() -> Self {
        let empty = Configuration { value: None, applied: 0, past_answers: Vec::new() };
        Self { pending: Vec::new(), configurations: vec![empty], given_up: false }
    }
}

impl LinearizationSearch {
    /// A client calls an operation.
    pub(super) fn begin(&mut self, id: OperationId, operation: Operation) {
        if self.pending.len() == PENDING_MAX {
            self.give_up();
        }
        if !self.given_up {
            let used = self.pending.iter().fold(0, |used, p| used | p.bit);
            let bit = 1 << used.trailing_ones();
            self.pending.push(Pending { id, operation, bit, awaited: true });
        }
    }

    /// An operation returns `answer`. Returns whether the search could check it, and an error if no
    /// order explains the answer.
    pub(super) fn answered(&mut self, id: OperationId, answer: Answer) -> Result<bool, String> {
        if self.given_up {
            return Ok(false);
        }
        let operation = self.find(id).ok_or("returned, but was never called")?;
        let Some(explained) = self.explain(operation, answer) else {
            self.give_up();
            return Ok(false);
        };
        if explained.is_empty() {
            let before = self.describe_values();
            self.give_up();
            let answer = match answer {
                Answer::Value(value) => display_value(value),
                other => format!("{other:?}"),
            };
            return Err(format!(
                "returned {answer}, which no order explains: before, the key held {before}"
            ));
        }
        self.configurations = explained;
        self.remove(operation.bit);
        Ok(true)
    }

    /// An operation failed and has certainly not taken effect.
    pub(super) fn failed(&mut self, id: OperationId) -> Result<(), String> {
        if self.given_up {
            return Ok(());
        }
        let operation = self.find(id).ok_or("failed, but was never called")?;
        self.configurations.retain(|c| c.applied & operation.bit == 0);
        if self.configurations.is_empty() {
            self.give_up();
            return Err("was reported as failed, but other operations have seen its effect".into());
        }
        self.remove(operation.bit);
        Ok(())
    }

    /// The outcome of an operation will never be known.
    pub(super) fn abandoned(&mut self, id: OperationId) {
        let Some(pending) = self.pending.iter_mut().find(|p| p.id == id) else {
            return;
        };
        pending.awaited = false;
        let Pending { bit, operation, .. } = *pending;
        if operation.is_write() {
            for configuration in &mut self.configurations {
                configuration.past_answers.retain(|(of, _)| *of != bit);
            }
            self.prune();
        } else {
            self.remove(bit);
        }
    }

    fn find(&self, id: OperationId) -> Option<Pending> {
        self.pending.iter().find(|p| p.id == id).copied()
    }

    /// The operations whose clients wait for a response.
    fn awaited(&self) -> Bits {
        self.pending.iter().filter(|p| p.awaited).fold(0, |awaited, p| awaited | p.bit)
    }

    /// The configurations in which `operation` may just have returned `answer`; `None` if there are
    /// too many to search.
    fn explain(&self, operation: Pending, answer: Answer) -> Option<Vec<Configuration>> {
        let awaited = self.awaited();
        let is_change = answer == Answer::Written(WriteAnswer::Done);
        // The other answers that `operation` could have returned no longer matter.
        let others = self.pending.iter().filter(|p| p.awaited && p.bit != operation.bit);
        let others: Vec<Pending> = others.copied().collect();
        let (mut explained, mut reached) = (Vec::new(), Vec::new());
        for known in &self.configurations {
            let has_changed = known.applied & operation.bit != 0;
            if has_changed || !is_change && known.past_answers.contains(&(operation.bit, answer)) {
                if has_changed == is_change {
                    explained.push(known.clone());
                }
            } else {
                reached.push(known.clone().without_answers_of(operation.bit));
            }
        }
        let mut next = 0;
        while let Some(from) = reached.get(next).cloned() {
            next += 1;
            if !is_change && execute(operation.operation, from.value).1 == answer {
                explained.push(from);
                continue;
            }
            for write in &self.pending {
                let Some(after) = from.after(write, &others) else {
                    continue;
                };
                if write.bit == operation.bit {
                    if is_change {
                        explained.push(after);
                    }
                } else if !reached.iter().any(|other| other.subsumes(&after, awaited)) {
                    reached.push(after);
                }
            }
            if reached.len() > CONFIGURATIONS_MAX {
                return None;
            }
        }
        Some(explained)
    }

    /// Removes an operation that is no longer pending.
    fn remove(&mut self, bit: Bits) {
        self.pending.retain(|p| p.bit != bit);
        for configuration in &mut self.configurations {
            configuration.applied &= !bit;
            configuration.past_answers.retain(|(of, _)| *of != bit);
        }
        self.prune();
    }

    /// Drops redundant configurations, and the abandoned writes that have taken effect in all of
    /// them.
    fn prune(&mut self) {
        let awaited = self.awaited();
        let mut at = 0;
        while let Some(one) = self.configurations.get(at) {
            let mut others = self.configurations.iter().enumerate();
            if others.any(|(i, other)| i != at && other.subsumes(one, awaited)) {
                self.configurations.swap_remove(at);
            } else {
                at += 1;
            }
        }
        let settled = self.configurations.iter().fold(!awaited, |settled, c| settled & c.applied);
        if settled != 0 {
            self.pending.retain(|p| p.bit & settled == 0);
            for configuration in &mut self.configurations {
                configuration.applied &= !settled;
            }
        }
    }

    fn give_up(&mut self) {
        self.given_up = true;
        self.pending.clear();
        self.configurations.clear();
    }

    /// Describes the possible values of the key, for violation messages.
    fn describe_values(&self) -> String {
        let values: BTreeSet<Option<u64>> = inserted(self.configurations.iter().map(|c| c.value));
        let values: Vec<String> = values.into_iter().map(display_value).collect();
        format!("{} (pending operations: {})", values.join(" or "), self.pending.len())
    }
}

/// The value that an operation leaves behind, and its answer.
fn execute(operation: Operation, found: Option<u64>) -> (Option<u64>, Answer) {
    match operation {
        Operation::Write(change) => {
            let (value, answer) = change.applied_to(found);
            (value, Answer::Written(answer))
        }
        Operation::Read | Operation::Scan { .. } => (found, Answer::Value(found)),
    }
}

impl Configuration {
    fn without_answers_of(mut self, bit: Bits) -> Self {
        self.past_answers.retain(|(of, _)| *of != bit);
        self
    }

    /// The configuration after a pending write has taken effect, while `others` await their
    /// responses; `None` if the write has taken effect before, or would change nothing.
    fn after(&self, write: &Pending, others: &[Pending]) -> Option<Self> {
        const DONE: Answer = Answer::Written(WriteAnswer::Done);
        let (value, answer) = execute(write.operation, self.value);
        if self.applied & write.bit != 0 || answer != DONE {
            return None;
        }
        let applied = self.applied | write.bit;
        let mut after = Self { value, applied, ..self.clone() }.without_answers_of(write.bit);
        for other in others.iter().filter(|p| applied & p.bit == 0) {
            let past = (other.bit, execute(other.operation, self.value).1);
            if past.1 != DONE && !after.past_answers.contains(&past) {
                after.past_answers.push(past);
            }
        }
        Some(after)
    }

    /// Whether everything that can follow from `other` can also follow from this configuration. That is so if both have
    /// the same value, `other` differs only by abandoned writes that have taken effect, and each of its past answers is
    /// possible here too.
    fn subsumes(&self, other: &Self, awaited: Bits) -> bool {
        self.value == other.value
            && self.applied & !other.applied == 0
            && other.applied & !self.applied & awaited == 0
            && other.past_answers.iter().all(|past| self.past_answers.contains(past))
    }
}

#[cfg(test)]
#[path = "linearization_search_tests.rs"]
mod tests;

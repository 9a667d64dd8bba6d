//! Checks the history once more with the crate `todc-utils`, which shares no code with our own checker.

use std::collections::BTreeMap;

use shardscope_core::event::{EventKind, OperationOutcome};
use shardscope_core::id::ClientId;
use shardscope_core::key::Key;
use shardscope_core::operation::{Answer, Change, Operation, WriteAnswer};
use todc_utils::{Action, History, Specification, WGLChecker};

/// One key.
struct Register;

impl Specification for Register {
    type State = Option<u64>;
    /// The answer is `None` if the outcome is unknown.
    type Operation = (Operation, Option<Answer>);

    fn init() -> Option<u64> {
        None
    }

    fn apply(&(operation, answer): &Self::Operation, &found: &Option<u64>) -> (bool, Option<u64>) {
        let done = Answer::Written(WriteAnswer::Done);
        let (right_answer, next) = match operation {
            Operation::Write(Change::CompareAndSet { expected, .. }) if expected != found => {
                (Answer::Written(WriteAnswer::Unequal { found }), found)
            }
            Operation::Write(Change::Put { value } | Change::CompareAndSet { value, .. }) => {
                (done, Some(value))
            }
            Operation::Write(Change::Delete) => (done, None),
            Operation::Read | Operation::Scan { .. } => (Answer::Value(found), found),
        };
        (answer.is_none_or(|answer| answer == right_answer), next)
    }
}

/// The start or the end of an operation, with the operation's number.
type Entry = (usize, Action<(Operation, Option<Answer>)>);

#[derive(Default)]
pub(super) struct SecondOpinion {
    /// Counts the events.
    now: usize,
    invoked: BTreeMap<ClientId, usize>,
    /// The entries of each key, by their time.
    keys: BTreeMap<Key, BTreeMap<usize, Entry>>,
}

impl SecondOpinion {
    pub(super) fn record(&mut self, event: &EventKind) {
        self.now += 1;
        match *event {
            EventKind::Invoked { client, .. } => _ = self.invoked.insert(client, self.now),
            EventKind::Completed { client, key, operation, outcome, answer, .. } => {
                let start =
                    self.invoked.remove(&client).expect("an operation begins before it ends");
                let end = match outcome {
                    OperationOutcome::Ok => self.now,
                    OperationOutcome::Unknown if operation.is_write() => usize::MAX - self.now,
                    _ => return,
                };
                let entries = self.keys.entry(key).or_default();
                let number = entries.len() / 2;
                entries.insert(start, (number, Action::Call((operation, answer))));
                entries.insert(end, (number, Action::Response((operation, answer))));
            }
            _ => {}
        }
    }

    /// Returns the number of operations, if they are linearizable.
    pub(super) fn check(&self) -> Result<usize, String> {
        match self.keys.iter().find(|(_, entries)| !is_linearizable(entries.values())) {
            Some((key, _)) => {
                Err(format!("todc-utils finds the history of key {key} not linearizable"))
            }
            None => Ok(self.keys.values().map(|entries| entries.len() / 2).sum()),
        }
    }
}

/// The checker's memory grows with the square of a history's length. So a long one is cut at each put that overlaps no
/// other operation, because nothing before such a put matters after it.
fn is_linearizable<'a>(entries: impl Iterator<Item = &'a Entry>) -> bool {
    const LONG: usize = 1_000;
    let check = |part| WGLChecker::<Register>::is_linearizable(History::from_actions(part));
    let (mut part, mut open) = (Vec::new(), 0);
    for entry in entries {
        open += if matches!(entry.1, Action::Call(_)) { 1 } else { -1 };
        part.push(entry.clone());
        let ends_with_put = matches!(
            part[..],
            [.., (_, Action::Call((Operation::Write(Change::Put { .. }), _))), _]
        );
        if open == 0
            && ends_with_put
            && part.len() > LONG
            && !check(part.drain(..part.len() - 2).collect())
        {
            return false;
        }
    }
    check(part)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_write_may_be_missing_only_if_it_was_not_acknowledged() {
        for written in [None, Some(Answer::Written(WriteAnswer::Done))] {
            let (mut opinion, client, key) = (SecondOpinion::default(), ClientId(1), Key(2));
            let write = Operation::Write(Change::Put { value: 200 });
            for (serial, operation, answer) in
                [(1, write, written), (2, Operation::Read, Some(Answer::Value(None)))]
            {
                let outcome = answer.map_or(OperationOutcome::Unknown, |_| OperationOutcome::Ok);
                opinion.record(&EventKind::Invoked { client, serial, key, operation });
                opinion.record(&EventKind::Completed {
                    client,
                    serial,
                    key,
                    operation,
                    outcome,
                    answer,
                    attempts: 1,
                });
            }
            assert_eq!(opinion.check().is_ok(), written.is_none());
        }
    }
}

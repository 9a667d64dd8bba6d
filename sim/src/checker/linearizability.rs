//! S27, client histories are linearizable, checked by search: for each key, some order of its
//! operations explains every response (Wing and Gong; Lowe; see `linearization_search`).
//!
//! Uses only the calls and responses that clients saw. Unlike `client_histories`, it does not assume that the order in
//! which replicas apply writes is the right one. It cannot tell which operation went wrong first. Scans are left to
//! `client_histories`.

use std::collections::BTreeMap;

use super::linearization_search::LinearizationSearch;
use super::{Property, PropertyInfo, Topic};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind, OperationOutcome};
use shardscope_core::id::ClientId;
use shardscope_core::key::Key;
use shardscope_core::operation::{Answer, Operation, WriteAnswer};

/// The checker for `S27`.
#[derive(Default)]
pub(crate) struct Linearizability {
    /// One search for each key that any client has used.
    keys: BTreeMap<Key, LinearizationSearch>,
    /// The operation of the last violation.
    wrong: Option<(ClientId, u64)>,
}

impl Linearizability {
    /// A given write that is committed has been answered. Any other one may still take effect.
    pub(super) fn new(options: &Options) -> Self {
        let mut new = Self::default();
        for (write, is_committed) in options.given_writes() {
            let (search, id) =
                (new.keys.entry(write.key).or_default(), (write.client.0, write.serial));
            search.begin(id, Operation::Write(write.change));
            if is_committed {
                search
                    .answered(id, Answer::Written(WriteAnswer::Done))
                    .expect("a put always succeeds");
            } else {
                search.abandoned(id);
            }
        }
        new
    }
}

impl Property for Linearizability {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S27",
            name: "an order explains the histories",
            topics: &[Topic::ClientOperation],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        match event.kind {
            EventKind::Invoked { operation: Operation::Scan { .. }, .. }
            | EventKind::Completed { operation: Operation::Scan { .. }, .. } => Ok(()),
            EventKind::Invoked { client, serial, key, operation } => {
                self.keys.entry(key).or_default().begin((client.0, serial), operation);
                Ok(())
            }
            EventKind::Completed { client, serial, key, operation, outcome, answer, .. } => {
                let search = self.keys.entry(key).or_default();
                let name = (client.0, serial);
                let result = match (outcome, answer) {
                    (OperationOutcome::Ok, Some(answer)) => {
                        search.answered(name, answer).map(|searched| {
                            *compared += u64::from(searched);
                        })
                    }
                    (OperationOutcome::Failed, _) => search.failed(name),
                    (OperationOutcome::Unknown, _) | (OperationOutcome::Ok, None) => {
                        search.abandoned(name);
                        Ok(())
                    }
                };
                let verb = operation.verb();
                result.map_err(|why| {
                    self.wrong = Some((client, serial));
                    format!("{client}'s operation {serial} ({verb} {key}) {why}")
                })
            }
            _ => Ok(()),
        }
    }

    fn operations(&self) -> Vec<(ClientId, u64)> {
        self.wrong.into_iter().collect()
    }
}

/// Checks that the operations of any cluster's clients, simulated or not, are linearizable. Needs
/// only the clients' events.
#[derive(Default)]
pub struct LinearizabilityChecker {
    property: Linearizability,
    compared: u64,
}

impl LinearizabilityChecker {
    /// Checks the next client event, in the order of calls and responses.
    ///
    /// # Errors Fails at the first response that no order of the operations can explain.
    pub fn check(&mut self, event: &Event) -> Result<(), String> {
        self.property.check_event(event, &mut self.compared)
    }

    /// How many responses were checked.
    #[must_use]
    pub fn compared(&self) -> u64 {
        self.compared
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, ended, invoked};
    use super::*;
    use shardscope_core::operation::Change;

    const READ: Operation = Operation::Read;

    fn put(value: u64) -> Operation {
        Operation::Write(Change::Put { value })
    }

    fn read(client: u64, serial: u64, found: Option<u64>) -> EventKind {
        ended(client, serial, 50, READ, OperationOutcome::Ok, Some(Answer::Value(found)))
    }

    fn written(client: u64, serial: u64, value: u64) -> EventKind {
        let answer = Some(Answer::Written(WriteAnswer::Done));
        ended(client, serial, 50, put(value), OperationOutcome::Ok, answer)
    }

    /// Client 1 has written 10, then 20. A read of client 2 is pending.
    fn new_checker() -> CheckerTest<Linearizability> {
        let mut checker = CheckerTest::new(Linearizability::default());
        for (serial, value) in [(1, 10), (2, 20)] {
            checker.accepts(invoked(1, serial, 50, put(value)));
            checker.accepts(written(1, serial, value));
        }
        checker.accepts(invoked(2, 1, 50, READ));
        checker
    }

    #[test]
    fn rejects_a_stale_read() {
        let mut checker = new_checker();
        checker.accepts(read(2, 1, Some(20)));
        assert_eq!(checker.compared, 3);
        new_checker().rejects(read(2, 1, Some(10)), "the key held 20");
        new_checker().rejects(read(2, 1, None), "no order explains");
    }

    #[test]
    fn keys_are_independent_and_scans_are_ignored() {
        let mut checker = new_checker();
        let scan = Operation::Scan { end: Key(60) };
        checker.accepts(invoked(3, 1, 50, scan));
        checker.accepts(invoked(4, 1, 51, READ));
        checker.accepts(ended(4, 1, 51, READ, OperationOutcome::Ok, Some(Answer::Value(None))));
        let answer = Some(Answer::Scanned { pairs: 7 });
        checker.accepts(ended(3, 1, 50, scan, OperationOutcome::Ok, answer));
    }
}

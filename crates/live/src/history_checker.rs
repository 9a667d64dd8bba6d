//! Checks that the answers to the page's clients are linearizable, with the simulator's checker.
//!
//! Commands in a terminal can write too, and their histories are unknown. So keys that others have written are no
//! longer checked. Each answer waits until the nodes have reported who wrote its key.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::ClientId;
use shardscope_core::key::Key;
use shardscope_core::runtime::Time;
use shardscope_sim::{CheckerSummary, LinearizabilityChecker, Violation};

/// How long an event waits before it is checked. Nodes report their writes several times per second.
const CHECK_DELAY: Duration = Duration::from_secs(1);

/// Collects the clients' events and checks them after a delay.
#[derive(Default)]
pub(crate) struct HistoryChecker {
    histories: LinearizabilityChecker,
    waiting: VecDeque<Event>,
    /// Keys that other clients have written.
    excluded: BTreeSet<Key>,
    /// No checked client has a greater id.
    last_client: ClientId,
    violation: Option<Violation>,
}

impl HistoryChecker {
    /// Starts checking this client. Clients must be added in the order of their ids.
    pub(crate) fn add_client(&mut self, id: ClientId) {
        self.last_client = id;
    }

    /// Adds an event of a checked client. Events must arrive in the order in which they happened.
    pub(crate) fn note_client(&mut self, event: Event) {
        self.waiting.push_back(event);
    }

    /// Looks for writes of other clients in the event of a node. Such clients got their id later, so it is greater.
    /// Clients with smaller ids have left.
    pub(crate) fn note_node(&mut self, kind: &EventKind) {
        if let EventKind::WriteApplied { client, key, .. } = *kind
            && client > self.last_client
        {
            self.excluded.insert(key);
        }
    }

    /// Checks the events that have waited for [`CHECK_DELAY`].
    pub(crate) fn check(&mut self, now: Time) {
        while let Some(event) = self.waiting.pop_front_if(|e| now.since(e.time) >= CHECK_DELAY) {
            let key = match event.kind {
                EventKind::Invoked { key, .. } | EventKind::Completed { key, .. } => key,
                _ => continue,
            };
            if self.excluded.contains(&key) {
                continue;
            }
            if let Err(text) = self.histories.check(&event)
                && self.violation.is_none()
            {
                let (id, name) = ("S27", "an order explains the histories");
                self.violation = Some(Violation { id, name, text, event, operations: Vec::new() });
            }
        }
    }

    /// The result for the page: how many answers were checked, and the first violation.
    pub(crate) fn result(&self) -> CheckerSummary {
        CheckerSummary::new([self.histories.compared()].into_iter(), self.violation.as_ref())
    }
}

#[cfg(test)]
mod tests {
    use shardscope_core::event::OperationOutcome;
    use shardscope_core::id::{ClientId, NodeId, ReplicaId, ShardId};
    use shardscope_core::operation::{Answer, Change, Operation, WriteAnswer};

    use super::*;

    const KEY: Key = Key(30);

    /// Client 1 writes 5, and then reads 7.
    fn checker_with_unexplained_read() -> HistoryChecker {
        let mut checker = HistoryChecker::default();
        checker.add_client(ClientId(1));
        let put = Operation::Write(Change::Put { value: 5 });
        let done = Answer::Written(WriteAnswer::Done);
        let steps = [(1, put, done), (2, Operation::Read, Answer::Value(Some(7)))];
        for (serial, operation, answer) in steps {
            let client = ClientId(1);
            let invoked = EventKind::Invoked { client, serial, key: KEY, operation };
            let (outcome, answer, attempts) = (OperationOutcome::Ok, Some(answer), 1);
            let completed = EventKind::Completed {
                client,
                serial,
                key: KEY,
                operation,
                outcome,
                answer,
                attempts,
            };
            for kind in [invoked, completed] {
                checker.note_client(Event { seq: serial, time: Time::ZERO, kind });
            }
        }
        checker
    }

    #[test]
    fn a_value_that_no_client_wrote_is_a_violation() {
        let mut checker = checker_with_unexplained_read();
        checker.check(Time::ZERO);
        assert!(checker.violation.is_none(), "it waits for the reports of the nodes");
        checker.check(Time::ZERO + CHECK_DELAY);
        assert!(checker.violation.is_some_and(|found| found.text.contains("no order explains")));
    }

    #[test]
    fn a_key_that_another_client_wrote_is_not_checked() {
        let mut checker = checker_with_unexplained_read();
        checker.note_node(&EventKind::WriteApplied {
            node: NodeId(1),
            shard: ShardId(1),
            replica: ReplicaId(1),
            index: 9,
            client: ClientId(2),
            serial: 1,
            key: KEY,
            change: Change::Put { value: 7 },
            answer: WriteAnswer::Done,
            version: 1,
            fresh: true,
        });
        checker.check(Time::ZERO + CHECK_DELAY);
        assert!(checker.violation.is_none());
    }
}

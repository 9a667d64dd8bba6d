//! The clients' operations in a period, each from its invocation to its completion, as Jepsen's
//! timelines show them.

use std::collections::VecDeque;

use litemap::LiteMap;

use super::Simulation;
use crate::checker::display_value;
use crate::observer::Violation;
use crate::view::{OperationStatus, OperationView, OperationsView};
use shardscope_core::client::{ClientActivity, PendingOperation};
use shardscope_core::event::{Event, EventKind, OperationOutcome};
use shardscope_core::id::{ClientId, NodeId, ShardId};
use shardscope_core::key::Key;
use shardscope_core::operation::{Answer, Change, Operation, WriteAnswer};
use shardscope_core::order::Order;
use shardscope_core::runtime::Time;
use shardscope_core::traffic::Endpoint;

/// Maximum number of completed operations in one view. If there are more, the view covers a shorter period.
const OPERATIONS_MAX: usize = 600;

/// What the trace records about an operation in progress.
#[derive(Clone, Copy, Default)]
struct Invocation {
    at: Option<Time>,
    /// The shard and the node of the last request.
    target: Option<(ShardId, NodeId)>,
}

impl Simulation {
    /// The operations that were in progress during the last `span_ns` nanoseconds, as far as the
    /// trace keeps their events.
    #[must_use]
    pub fn operations(&self, span_ns: u64) -> OperationsView {
        let to_ns = self.time().as_nanos();
        let mut from_ns = to_ns.saturating_sub(span_ns);
        let mut invoked: LiteMap<ClientId, Invocation> = LiteMap::new();
        let mut completed = VecDeque::new();
        let mut is_first = true;
        self.cluster.trace.for_each_since(0, |event| {
            if std::mem::take(&mut is_first) && event.seq > 1 {
                from_ns = from_ns.max(event.time.as_nanos());
            }
            match event.kind {
                EventKind::Invoked { client, .. } => {
                    invoked.insert(client, Invocation { at: Some(event.time), target: None });
                }
                EventKind::MessageSent {
                    from: Endpoint::Client(client),
                    to: Endpoint::Node(node),
                    shard: Some(shard),
                    ..
                } => invoked.entry(client).or_default().target = Some((shard, node)),
                EventKind::Completed { client, .. } => {
                    let invocation = invoked.remove(&client).unwrap_or_default();
                    if event.time.as_nanos() >= from_ns {
                        completed.extend(completed_view(event, invocation));
                    }
                }
                _ => {}
            }
            if completed.len() > OPERATIONS_MAX {
                let dropped = completed.pop_front().and_then(|dropped| dropped.ended_ns);
                from_ns = dropped.unwrap_or(from_ns);
            }
        });
        let pending = self.cluster.clients.iter().filter_map(|client| {
            let ClientActivity { pending, attempts, .. } = client.activity();
            let PendingOperation { serial, key, operation, since } = pending?;
            let target = invoked.get(&client.id()).and_then(|invocation| invocation.target);
            let started_ns = Some(since.as_nanos());
            let view = pending_view((client.id(), serial), key, operation, target);
            Some(OperationView { started_ns, attempts, ..view })
        });
        let mut operations: Vec<OperationView> = completed.into_iter().chain(pending).collect();
        operations.order_by_key(|operation| (operation.client, operation.serial));
        for violation in self.violations() {
            mark_violation(&violation, &mut operations);
        }
        let clients = self.cluster.clients.len();
        OperationsView { from_ns, to_ns, clients, operations }
    }
}

/// An operation in progress. `target` is the shard and the node of its last request.
fn pending_view(
    (client, serial): (ClientId, u64),
    key: Key,
    operation: Operation,
    target: Option<(ShardId, NodeId)>,
) -> OperationView {
    OperationView {
        client: client.0,
        serial,
        text: describe_operation(key, operation),
        key: key.0,
        is_write: operation.is_write(),
        shard: target.map(|(shard, _)| shard.0),
        node: target.map(|(_, node)| node.0),
        started_ns: None,
        ended_ns: None,
        completed: None,
        fate: OperationStatus::Waiting,
        attempts: 0,
        violation: None,
        contradicts: None,
    }
}

/// An operation that completed with this event, and its client. If it did not succeed, the text says so.
pub(super) fn describe_completion(kind: &EventKind) -> Option<String> {
    let EventKind::Completed { client, key, operation, outcome, answer, .. } = *kind else {
        return None;
    };
    let operation = describe_operation(key, operation);
    Some(match (outcome, answer) {
        (OperationOutcome::Ok, Some(answer)) => {
            format!("{client} {operation}{}", describe_answer(answer))
        }
        (OperationOutcome::Ok, None) => format!("{client} {operation}"),
        (OperationOutcome::Failed, _) => format!("{client} {operation}: failed"),
        (OperationOutcome::Unknown, _) => {
            format!("{client} {operation}: no answer; it may have taken effect")
        }
    })
}

/// An operation that completed with this event.
fn completed_view(event: &Event, invocation: Invocation) -> Option<OperationView> {
    let EventKind::Completed { client, serial, key, operation, outcome, answer, attempts } =
        event.kind
    else {
        return None;
    };
    let fate = match outcome {
        OperationOutcome::Ok => OperationStatus::Done,
        OperationOutcome::Failed => OperationStatus::Failed,
        OperationOutcome::Unknown => OperationStatus::Unknown,
    };
    Some(OperationView {
        text: describe_operation(key, operation) + &answer.map(describe_answer).unwrap_or_default(),
        started_ns: invocation.at.map(Time::as_nanos),
        ended_ns: Some(event.time.as_nanos()),
        completed: Some(event.seq),
        fate,
        attempts,
        ..pending_view((client, serial), key, operation, invocation.target)
    })
}

/// Marks the operation that violates a property, and names the operation that it contradicts.
fn mark_violation(violation: &Violation, operations: &mut [OperationView]) {
    let mut involved = violation.operations.iter().map(|(client, serial)| (client.0, *serial));
    let find = |(client, serial): (u64, u64), operations: &[OperationView]| {
        operations.binary_search_by_key(&(client, serial), |o| (o.client, o.serial)).ok()
    };
    let Some(wrong) = involved.next().and_then(|wrong| find(wrong, operations)) else { return };
    let other = involved.next();
    let known = other.and_then(|other| find(other, operations)).map(|at| &operations[at]);
    let sentence = match known {
        Some(known) => format!(
            "A stale value: client {} completed \"{}\" before this operation began.",
            known.client, known.text
        ),
        None => format!("{}.", violation.text),
    };
    let operation = &mut operations[wrong];
    if operation.violation.is_none() {
        (operation.violation, operation.contradicts) = (Some(sentence), other);
    }
}

fn describe_operation(key: Key, operation: Operation) -> String {
    let verb = operation.verb();
    match operation {
        Operation::Read | Operation::Write(Change::Delete) => format!("{verb} {key}"),
        Operation::Write(Change::Put { value }) => {
            format!("{verb} {key} = {}", display_value(Some(value)))
        }
        Operation::Write(Change::CompareAndSet { expected, value }) => {
            format!("write {key} = {} if {}", display_value(Some(value)), display_value(expected))
        }
        Operation::Scan { end } => format!("{verb} {key}–{}", end.0.saturating_sub(1)),
    }
}

/// The answer, to be appended to the operation.
fn describe_answer(answer: Answer) -> String {
    match answer {
        Answer::Value(value) => format!(": {}", display_value(value)),
        Answer::Written(WriteAnswer::Done) => String::new(),
        Answer::Written(WriteAnswer::Unequal { found: value }) => {
            format!(": it was {}", display_value(value))
        }
        Answer::Scanned { pairs: 1 } => ": 1 pair".to_owned(),
        Answer::Scanned { pairs } => format!(": {pairs} pairs"),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::{Budget, Options, ReadPolicy, Scenario, Script};

    const LIMIT: Duration = Duration::from_secs(60);
    const SECOND_NS: u64 = 1_000_000_000;

    fn run(options: &Options, script: &str) -> Simulation {
        let mut run = Simulation::new(options).expect("the options are valid");
        let script = Script::parse(script).expect("the script is valid");
        script.run(&mut run, LIMIT).expect("no command is refused");
        run
    }

    #[test]
    fn an_operation_shows_its_request_and_its_answer() {
        let options = Options { clients: 1, ..Options::seeded(7) };
        let script = "write 42 7\nread 42\nread 43\nscan 40 50\ndelete 42\nwait 1 s";
        let seen = run(&options, script).operations(u64::MAX);
        let texts: Vec<&str> = seen.operations.iter().map(|o| o.text.as_str()).collect();
        let expected =
            ["write 42 = 7", "read 42: 7", "read 43: nothing", "scan 40–49: 1 pair", "delete 42"];
        assert_eq!(texts, expected);
        assert!(
            seen.operations.iter().all(|o| (o.shard, o.fate) == (Some(1), OperationStatus::Done))
        );
        let is_one_at_a_time = seen.operations.is_sorted_by(|a, b| a.ended_ns <= b.started_ns);
        assert!(is_one_at_a_time);
    }

    /// Given no quorum, then a write waits, and times out with an unknown outcome.
    #[test]
    fn a_write_without_a_quorum_waits_and_ends_unknown() {
        let options = Options { clients: 1, ..Options::seeded(7) };
        let script = "write 1 1\nwhen completed crash n2\ncrash n3\nwrite 42 7\nwait 20 s";
        let mut run = run(&options, script);
        let operations = |run: &Simulation| run.operations(SECOND_NS).operations;
        let waiting = operations(&run);
        assert_eq!((waiting.len(), waiting[0].fate), (1, OperationStatus::Waiting), "{waiting:?}");
        let since = waiting[0].started_ns.expect("the client knows when it started");
        assert!(run.time().as_nanos() - since > 19 * SECOND_NS);
        run.run_until(crate::Condition::NextCommit, LIMIT).expect("the client gives up");
        let ended = operations(&run);
        assert_eq!((ended.len(), ended[0].fate), (1, OperationStatus::Unknown), "{ended:?}");
    }

    #[test]
    fn a_view_with_too_many_operations_covers_a_shorter_period() {
        // Lease reads record the fewest events, so the trace keeps the most operations.
        let options = Options {
            clients: 64,
            write_percent: 0,
            read_policy: ReadPolicy::Lease,
            node_capacity: 0,
            ..Options::seeded(7)
        };
        let seen = run(&options, "load on\nwait 5 s").operations(5 * SECOND_NS);
        assert!((OPERATIONS_MAX..OPERATIONS_MAX + 64).contains(&seen.operations.len()));
        assert!(seen.to_ns - seen.from_ns < 5 * SECOND_NS);
        let ends = seen.operations.iter().filter_map(|o| o.ended_ns);
        assert!(ends.min() >= Some(seen.from_ns));
    }

    /// Given a stale read, then the read is marked and names the write that it contradicts.
    #[test]
    fn a_stale_read_names_the_write_that_it_contradicts() {
        let scenario = Scenario::named("stale-lease-read");
        let scenario = scenario.expect("one scenario shows a violation");
        for seed in [7, 8, 9] {
            let mut run = run(&scenario.options(seed), scenario.script());
            run.advance(Duration::from_secs(1), Budget::UNBOUNDED);
            let seen = run.operations(10 * SECOND_NS).operations;
            let wrong: Vec<&OperationView> =
                seen.iter().filter(|o| o.violation.is_some()).collect();
            assert_eq!(wrong.len(), 1, "{seen:?}");
            assert_eq!(wrong[0].text, "read 42: 1");
            let text =
                "A stale value: client 1 completed \"write 42 = 2\" before this operation began.";
            assert_eq!(wrong[0].violation.as_deref(), Some(text));
            let other = seen.iter().find(|o| Some((o.client, o.serial)) == wrong[0].contradicts);
            assert_eq!(other.map(|o| o.text.as_str()), Some("write 42 = 2"));
            let causes = run.causes_of(wrong[0].completed.expect("the read completed"));
            assert!(causes.len() > 1, "{causes:?}");
        }
    }
}

//! The requests of clients and their answers, for the page.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use shardscope_engine::group::{ALL, Load};
use shardscope_engine::view::{ClientView, OperationStatus, OperationView, OperationsView};
use shardscope_runtime::event::{Event, EventKind, OperationOutcome};
use shardscope_runtime::id::{ClientId, ShardId};
use shardscope_runtime::operation::{Change, Operation as ClientOperation};
use shardscope_runtime::runtime::{Time, nanos};

use crate::record::Record;

/// Maximum number of operations that are kept.
const OPERATIONS_MAX: usize = 100_000;
/// A client's pending operation is among this many of the newest operations.
const PENDING_MAX: usize = 64;
/// The window over which rates and latencies are measured.
const SECOND: Duration = Duration::from_secs(1);

/// A request of a client.
#[derive(Clone, Debug)]
pub(crate) struct Operation {
    pub(crate) client: u64,
    pub(crate) serial: u64,
    /// The request as the application prints it.
    pub(crate) request: String,
    /// The answer, if the application can print it.
    pub(crate) answer: Option<String>,
    pub(crate) started: Time,
    pub(crate) ended: Option<Time>,
    /// The last event when it ended.
    pub(crate) ended_at_event: u64,
    /// The node that was asked last.
    pub(crate) node: u16,
    pub(crate) attempts: u32,
    pub(crate) status: OperationStatus,
}

/// The operations of a run, ordered by start time.
#[derive(Default)]
pub(crate) struct Operations {
    /// The most recent operations.
    kept: VecDeque<Operation>,
    clients: BTreeMap<u64, Totals>,
    /// The starts and ends that the run's history has not read yet. The trace has no events of clients.
    pub(crate) unread: Vec<Event>,
}

/// The history treats every request as a write to a single key, which represents the whole application.
const WRITE: ClientOperation = ClientOperation::Write(Change::Put { value: 0 });

/// How many operations a client has had.
#[derive(Clone, Copy, Default)]
struct Totals {
    started: u64,
    done: u64,
    unknown: u64,
}

impl Operations {
    /// The number of operations that got no response.
    pub(crate) fn unanswered(&self) -> u64 {
        self.clients.values().map(|client| client.unknown).sum()
    }
}

/// Identifies an operation of a run.
#[derive(Clone, Copy)]
pub(crate) struct OperationId {
    client: u64,
    serial: u64,
}

impl Record {
    /// A client begins to send a request.
    pub(crate) fn start_operation(
        &self,
        client: u64,
        now: Time,
        request: impl FnOnce() -> String,
    ) -> Option<OperationId> {
        if !self.has_reader {
            return None;
        }
        let mut operations = self.operations.borrow_mut();
        let Operations { kept, clients, unread } = &mut *operations;
        let totals = clients.entry(client).or_default();
        totals.started += 1;
        let serial = totals.started;
        let kind = EventKind::Invoked {
            client: ClientId(client),
            serial,
            key: ALL.start,
            operation: WRITE,
        };
        unread.push(Event { seq: 0, time: now, kind });
        if kept.len() == OPERATIONS_MAX {
            kept.pop_front();
        }
        kept.push_back(Operation {
            client,
            serial,
            request: request(),
            answer: None,
            started: now,
            ended: None,
            ended_at_event: 0,
            node: 0,
            attempts: 0,
            status: OperationStatus::Waiting,
        });
        Some(OperationId { client, serial })
    }

    /// The client asks a node.
    pub(crate) fn ask(&self, id: Option<OperationId>, node: u16) {
        self.change(id, |operation| {
            operation.node = node;
            operation.attempts += 1;
        });
    }

    /// The client has got an answer, or gives up. `answer` is its text, if the application can print it.
    pub(crate) fn end_operation(
        &self,
        id: Option<OperationId>,
        now: Time,
        is_answered: bool,
        answer: Option<String>,
    ) {
        let event = self.trace.borrow().seq();
        let status = if is_answered { OperationStatus::Done } else { OperationStatus::Unknown };
        self.change(id, |operation| {
            operation.ended = Some(now);
            operation.ended_at_event = event;
            operation.status = status;
            operation.answer = answer;
        });
        let mut operations = self.operations.borrow_mut();
        let Some(OperationId { client, serial }) = id else { return };
        let totals = operations.clients.entry(client).or_default();
        totals.done += u64::from(is_answered);
        totals.unknown += u64::from(!is_answered);
        let outcome = if is_answered { OperationOutcome::Ok } else { OperationOutcome::Unknown };
        let (client, key, operation) = (ClientId(client), ALL.start, WRITE);
        let kind = EventKind::Completed {
            client,
            serial,
            key,
            operation,
            outcome,
            answer: None,
            attempts: 0,
        };
        operations.unread.push(Event { seq: 0, time: now, kind });
    }

    fn change(&self, id: Option<OperationId>, change: impl FnOnce(&mut Operation)) {
        let Some(OperationId { client, serial }) = id else { return };
        let mut operations = self.operations.borrow_mut();
        let mut newest = operations.kept.iter_mut().rev();
        if let Some(found) = newest.find(|one| (one.client, one.serial) == (client, serial)) {
            change(found);
        }
    }

    /// The load of the last second, counting only the operations that `is_counted` accepts.
    pub(crate) fn load(&self, now: Time, is_counted: impl Fn(&Operation) -> bool) -> Load {
        let operations = self.operations.borrow();
        // Operations are ordered by start time, and none takes longer than a second or two.
        let newest = operations.kept.iter().rev();
        let recent = newest.take_while(|one| now.since(one.started) < 4 * SECOND);
        let done = recent.filter(|one| one.status == OperationStatus::Done && is_counted(one));
        let times = done.filter_map(|one| Some((one.ended?, one.started)));
        let times = times.filter(|(ended, _)| now.since(*ended) < SECOND);
        let mut took: Vec<u64> =
            times.map(|(ended, started)| nanos(ended.since(started))).collect();
        took.sort_unstable();
        let at = |percent: usize| took.get(took.len() * percent / 100).copied().unwrap_or_default();
        Load {
            per_second: u32::try_from(took.len()).unwrap_or(u32::MAX),
            median_ns: at(50),
            p99_ns: at(99),
        }
    }

    /// Views of all clients. Those in `sending` have a request in flight.
    pub(crate) fn client_views(&self, now: Time, sending: &[u64]) -> Vec<ClientView> {
        let operations = self.operations.borrow();
        let view = |(id, totals): (&u64, &Totals)| {
            let (id, Totals { done, unknown, .. }) = (*id, *totals);
            let newest = operations.kept.iter().rev().take(PENDING_MAX);
            let pending = { newest }.find(|one| one.client == id && one.ended.is_none());
            ClientView {
                id,
                routes: Vec::new(),
                pending: pending.map_or_else(String::new, |one| one.request.clone()),
                target: pending.map(|one| one.node).filter(|node| *node > 0),
                queue_position: pending
                    .filter(|one| one.node > 0 && !sending.contains(&id))
                    .map(|_| 0),
                attempts: pending.map_or(0, |one| one.attempts),
                last_error: String::new(),
                last_route_update: String::new(),
                since_route_update_ns: None,
                home: None,
                latency_ns: self.load(now, |one| one.client == id).median_ns,
                ok: done,
                failed: 0,
                unknown,
            }
        };
        operations.clients.iter().map(view).collect()
    }

    /// The operations of the last `span_ns` nanoseconds.
    pub(crate) fn operations_view(&self, now: Time, span_ns: u64) -> OperationsView {
        let to_ns = now.as_nanos();
        let from_ns = to_ns.saturating_sub(span_ns);
        let all = self.operations.borrow();
        let recent = |one: &&Operation| one.ended.is_none_or(|at| at.as_nanos() >= from_ns);
        let view = |one: &Operation| OperationView {
            client: one.client,
            serial: one.serial,
            text: match &one.answer {
                Some(answer) => format!("{}: {answer}", one.request),
                None => one.request.clone(),
            },
            key: 0,
            is_write: true,
            shard: Some(ShardId::GROUP.0),
            node: Some(one.node).filter(|node| *node > 0),
            started_ns: Some(one.started.as_nanos()),
            ended_ns: one.ended.map(Time::as_nanos),
            completed: one.ended.map(|_| one.ended_at_event),
            fate: one.status,
            attempts: one.attempts,
            violation: None,
            contradicts: None,
        };
        let mut operations: Vec<OperationView> = all.kept.iter().filter(recent).map(view).collect();
        operations.sort_by_key(|one| (one.client, one.serial));
        OperationsView { from_ns, to_ns, clients: all.clients.len(), operations }
    }
}

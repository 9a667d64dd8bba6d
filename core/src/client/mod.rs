//! A client, which runs one operation at a time and retries it until it succeeds or times out.
//!
//! Give a [`Client`] its work with [`Client::enqueue`]. It records each result as a `Completed` event in its trace.
//!
//! All attempts of an operation carry the same serial number, so a retried write is applied once, even across a split.
//! A client learns where shards are from replies, and never reads a node's state.

// `attempt` has a single attempt of an operation, and `load` the background load.

mod attempt;
mod failed_attempt;
mod load;
mod refresh;
mod round_trips;

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;

use futures::StreamExt;
use futures::channel::mpsc::{Receiver, Sender, channel};
use litemap::LiteMap;
use serde::{Deserialize, Serialize};

use attempt::{AttemptResult, OperationState};
use failed_attempt::FailedAttempt;
#[doc(hidden)]
pub use load::KeyPattern;
use load::TaskKind;
pub use load::{ClientTask, LoadOptions};
use round_trips::RoundTrips;

use crate::event::{EventKind, OperationOutcome};
use crate::id::{ClientId, NodeId, ShardId};
use crate::key::{Key, KeyRange};
use crate::message::{Message, ShardLocation};
use crate::network::Network;
use crate::operation::{Answer, Change, Operation};
use crate::router::{Repair, Route, Router};
use crate::runtime::{Owner, Runtime, Time};
use crate::trace::Trace;

/// Maximum duration of an operation; for a scan, of each page.
const OPERATION_BUDGET: Duration = Duration::from_secs(30);
/// First and longest pause before a retry, in nanoseconds. The pause doubles each time.
const PAUSE_NS: (u64, u64) = (2_000_000, 64_000_000);
/// Maximum number of queued tasks.
pub(crate) const QUEUE_MAX: usize = 1 << 16;

/// A handle on a client; cheap to clone.
#[derive(Clone)]
pub struct Client(Rc<Inner>);

struct Inner {
    id: ClientId,
    runtime: Runtime,
    network: Network<Message>,
    trace: Trace,
    load: LoadOptions,
    /// Wakes the client to look for its next task. Holds at most one wake-up.
    wake: RefCell<Sender<()>>,
    state: RefCell<State>,
}

#[derive(Default)]
struct State {
    router: Router,
    serial: u64,
    /// Number of background tasks started.
    background_tasks: u64,
    queue: VecDeque<ClientTask>,
    /// Whether the current task came from the queue.
    has_queued_task: bool,
    round_trips: RoundTrips,
    /// Nodes that failed to answer the last request, and when.
    silent: LiteMap<NodeId, Time>,
    /// Nodes that refused the last read of a shard, and when. They may serve other shards well.
    refusing: LiteMap<(ShardId, NodeId), Time>,
    /// When the client last asked for the members of each shard.
    refreshed: LiteMap<ShardId, Time>,
    /// Whether a shard is being looked up in the background.
    is_locating: bool,
    generates_load: bool,
    key_pattern: KeyPattern,
    /// The part of its key space to which random keys are limited.
    load_keys: Option<KeyRange>,
    activity: ClientActivity,
}

/// How long the client avoids a node that failed to answer, or that refused a read. Meanwhile it prefers
/// other nodes, and asks them to forward its requests to a silent leader.
const AVOIDED_FOR: Duration = Duration::from_secs(2);
/// After this time, the client checks in the background whether a node that failed to answer is back. A node
/// that serves no reads may still answer that, and then costs the client another timeout.
const SILENT_NODE_CHECKED_AFTER: Duration = Duration::from_secs(4);

impl State {
    /// Whether the node recently failed to answer.
    fn is_silent(&self, node: NodeId, now: Time) -> bool {
        self.silent.get(&node).is_some_and(|at| now.since(*at) < AVOIDED_FOR)
    }

    /// Whether the node recently refused a read of `shard`.
    fn refuses(&self, shard: ShardId, node: NodeId, now: Time) -> bool {
        self.refusing.get(&(shard, node)).is_some_and(|at| now.since(*at) < AVOIDED_FOR)
    }

    /// Whether the client has to measure the round trip to the node.
    fn must_measure(&self, node: NodeId, now: Time) -> bool {
        let waits = |at: &Time| now.since(*at) < SILENT_NODE_CHECKED_AFTER;
        !self.round_trips.has_distance(node) && !self.silent.get(&node).is_some_and(waits)
    }
}

/// A client's complete state, for observers in this or another process.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[doc(hidden)]
pub struct ClientStatus {
    /// The current operation, and counters.
    pub activity: ClientActivity,
    /// The cached routes, ordered by first key.
    pub routes: Vec<Route>,
    /// Number of queued tasks, including the current one.
    pub queued: usize,
    /// The current time on the client's clock.
    pub now: Time,
}

/// What a client is doing, and how its operations ended.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[doc(hidden)]
pub struct ClientActivity {
    /// The operation in progress.
    pub pending: Option<PendingOperation>,
    /// The node that got its last request.
    pub asked_node: Option<NodeId>,
    /// Whether the client is waiting for that node's reply. False between two attempts.
    pub awaits_reply: bool,
    /// Number of attempts of the current operation, or of the last one if there is none.
    pub attempts: u32,
    /// Why the last attempt of the current operation failed.
    pub last_failure: Option<FailedAttempt>,
    /// The last route that changed, and when.
    pub last_repair: Option<(Time, Repair)>,
    /// Number of successful operations.
    pub ok: u64,
    /// Number of operations that were certainly not applied.
    pub failed: u64,
    /// Number of operations that were possibly applied.
    pub unknown: u64,
}

/// A client's operation in progress.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[doc(hidden)]
pub struct PendingOperation {
    /// Its serial number.
    pub serial: u64,
    /// Its key.
    pub key: Key,
    /// What it does with the key.
    pub operation: Operation,
    /// When it started.
    pub since: Time,
}

impl Client {
    /// Starts a client with the `known` routes. It stays idle until it gets tasks or background
    /// load.
    pub fn new(
        id: ClientId,
        runtime: Runtime,
        network: Network<Message>,
        trace: Trace,
        load: LoadOptions,
        known: &[ShardLocation],
    ) -> Self {
        let (wake, woken) = channel(0);
        let wake = RefCell::new(wake);
        let mut state = State::default();
        state.router.repair(known);
        let state = RefCell::new(state);
        let client = Self(Rc::new(Inner { id, runtime, network, trace, load, wake, state }));
        client.spawn(client.clone().run(woken));
        client
    }

    fn spawn(&self, task: impl Future<Output = ()> + 'static) {
        self.0.runtime.spawn(Owner { scope: self.0.id.0, ..Owner::WORLD }, task);
    }

    /// The client's id.
    pub fn id(&self) -> ClientId {
        self.0.id
    }

    /// Adds tasks to the queue. Returns false if the queue is full.
    pub fn enqueue(&self, tasks: impl IntoIterator<Item = ClientTask>) -> bool {
        let mut tasks = tasks.into_iter();
        let mut state = self.0.state.borrow_mut();
        let free = QUEUE_MAX.saturating_sub(state.queue.len());
        state.queue.extend(tasks.by_ref().take(free));
        drop(state);
        self.wake();
        tasks.next().is_none()
    }

    /// Starts or stops the background load.
    #[doc(hidden)]
    pub fn set_background_load(&self, on: bool) {
        self.0.state.borrow_mut().generates_load = on;
        self.wake();
    }

    /// Sets how the background load chooses its keys.
    #[doc(hidden)]
    pub fn set_key_pattern(&self, pattern: KeyPattern) {
        self.0.state.borrow_mut().key_pattern = pattern;
    }

    /// Limits random keys to the lower half of the key space if `position` is even, and otherwise to the upper half.
    /// The keys keep their relative popularity.
    ///
    /// A client waits for each reply. So one that uses two shards stops using the healthy one when the other fails.
    #[doc(hidden)]
    pub fn use_half_of_keys(&self, position: usize) {
        let space = self.0.load.key_space;
        let halves = space.split_at(Key(space.start.0 + space.width() / 2));
        self.0.state.borrow_mut().load_keys = halves.map(|(low, high)| [low, high][position % 2]);
    }

    fn wake(&self) {
        // Fails if a wake-up is already pending or the client is gone.
        drop(self.0.wake.borrow_mut().try_send(()));
    }

    /// Number of queued tasks, including the current one.
    pub fn queued(&self) -> usize {
        let state = self.0.state.borrow();
        state.queue.len() + usize::from(state.has_queued_task)
    }

    /// What the client is doing, and how its operations ended.
    #[doc(hidden)]
    pub fn activity(&self) -> ClientActivity {
        self.0.state.borrow().activity.clone()
    }

    /// The client's complete state.
    #[doc(hidden)]
    pub fn status(&self) -> ClientStatus {
        let state = self.0.state.borrow();
        ClientStatus {
            activity: state.activity.clone(),
            routes: state.router.routes().cloned().collect(),
            queued: self.queued(),
            now: self.0.runtime.now(),
        }
    }

    async fn run(self, mut woken: Receiver<()>) {
        loop {
            let next = {
                let mut state = self.0.state.borrow_mut();
                let queued = state.queue.pop_front().map(|task| (task, None));
                state.has_queued_task = queued.is_some();
                queued
                    .or_else(|| state.generates_load.then(|| self.next_background_task(&mut state)))
            };
            match next {
                Some((task, pause)) => {
                    self.run_task(task).await;
                    if let Some(pause) = pause {
                        self.0.runtime.sleep(pause).await;
                    }
                }
                None => {
                    if woken.next().await.is_none() {
                        return;
                    }
                }
            }
        }
    }

    /// The keys of the next `count` tasks of the background load; none without that load.
    #[doc(hidden)]
    pub fn upcoming_keys(&self, count: u64) -> Vec<Key> {
        let state = self.0.state.borrow();
        let tasks = (1..=count).filter(|_| state.generates_load);
        tasks.map(|it| self.background_task(state.background_tasks + it, &state).0.key).collect()
    }

    fn next_background_task(&self, state: &mut State) -> (ClientTask, Option<Duration>) {
        state.background_tasks += 1;
        self.background_task(state.background_tasks, state)
    }

    /// Draws the background task with this number, and the pause after it.
    fn background_task(&self, number: u64, state: &State) -> (ClientTask, Option<Duration>) {
        let mut rng = self.0.runtime.rng("own task", &[self.0.id.0, number]);
        let LoadOptions { think_ns, key_space, .. } = self.0.load;
        let pause = Some(Duration::from_nanos(think_ns / 2 + rng.below(think_ns + 1)));
        if let Some(key) = state.key_pattern.key(key_space, self.0.id, number, self.0.runtime.now())
        {
            return (self.0.load.draw_for(key, &mut rng), pause);
        }
        loop {
            let task = self.0.load.draw(&mut rng);
            if state.load_keys.is_none_or(|keys| keys.contains(task.key)) {
                return (task, pause);
            }
        }
    }

    async fn run_task(&self, ClientTask { key, kind }: ClientTask) {
        let serial = self.next_serial();
        match kind {
            TaskKind::Exactly(operation) => {
                self.perform(serial, key, operation).await;
            }
            TaskKind::FreshPut => {
                let change = Change::Put { value: self.unique_value(serial) };
                self.perform(serial, key, Operation::Write(change)).await;
            }
            TaskKind::Delete => {
                self.perform(serial, key, Operation::Write(Change::Delete)).await;
            }
            TaskKind::Scan { end } => {
                self.perform(serial, key, Operation::Scan { end }).await;
            }
            TaskKind::Update => {
                let found = self.perform(serial, key, Operation::Read).await;
                if let Some(Answer::Value(expected)) = found {
                    let serial = self.next_serial();
                    let value = self.unique_value(serial);
                    let change = Change::CompareAndSet { expected, value };
                    self.perform(serial, key, Operation::Write(change)).await;
                }
            }
        }
    }

    fn next_serial(&self) -> u64 {
        let mut state = self.0.state.borrow_mut();
        state.serial += 1;
        state.serial
    }

    /// A value that no client has written before.
    fn unique_value(&self, serial: u64) -> u64 {
        (self.0.id.0 << 32) | (serial & u64::from(u32::MAX))
    }

    /// The client and serial that generated `value`; `None` if no client generated it.
    #[must_use]
    #[doc(hidden)]
    pub fn author_of(value: u64) -> Option<(ClientId, u64)> {
        let client = ClientId(value >> 32);
        (client.0 > 0).then_some((client, value & u64::from(u32::MAX)))
    }

    /// Retries an operation until it succeeds or times out. Returns the answer if it succeeded.
    async fn perform(&self, serial: u64, key: Key, operation: Operation) -> Option<Answer> {
        self.begin(serial, key, operation);
        let (pairs, attempts, requests, via, waits_for_turn) = (0, 0, 0, None, false);
        let mut op = OperationState {
            serial,
            key,
            operation,
            pairs,
            attempts,
            requests,
            via,
            waits_for_turn,
        };
        let mut deadline = self.0.runtime.now() + OPERATION_BUDGET;
        let mut pause_ns = PAUSE_NS.0;
        let mut pauses = self.0.runtime.rng("pauses", &[self.0.id.0, serial]);
        let outcome = loop {
            self.0.state.borrow_mut().activity.attempts += 1;
            match self.attempt(&mut op).await {
                AttemptResult::Done(answer) => break Ok(answer),
                AttemptResult::Continue => {
                    deadline = self.0.runtime.now() + OPERATION_BUDGET;
                    pause_ns = PAUSE_NS.0;
                    op.attempts = 0;
                    continue;
                }
                AttemptResult::RetryNow => {}
                AttemptResult::Refused => break Err(outcome_without_answer(&op, 1)),
                AttemptResult::RetryLater => {
                    plant!(UnknownTakenForFailed => break Err(OperationOutcome::Failed));
                    let pause = pause_ns + pauses.below(pause_ns);
                    self.0.runtime.sleep(Duration::from_nanos(pause)).await;
                    pause_ns = (pause_ns * 2).min(PAUSE_NS.1);
                }
            }
            op.attempts += 1;
            if self.0.runtime.now() >= deadline {
                break Err(outcome_without_answer(&op, 0));
            }
        };
        self.end(serial, key, operation, outcome);
        outcome.ok()
    }

    fn begin(&self, serial: u64, key: Key, operation: Operation) {
        let mut state = self.0.state.borrow_mut();
        let since = self.0.runtime.now();
        state.activity.pending = Some(PendingOperation { serial, key, operation, since });
        state.activity.asked_node = None;
        state.activity.attempts = 0;
        state.activity.last_failure = None;
        let client = self.0.id;
        self.0.trace.record(EventKind::Invoked { client, serial, key, operation });
    }

    fn end(
        &self,
        serial: u64,
        key: Key,
        operation: Operation,
        ended: Result<Answer, OperationOutcome>,
    ) {
        let mut state = self.0.state.borrow_mut();
        let attempts = state.activity.attempts;
        state.activity.pending = None;
        let outcome = ended.err().unwrap_or(OperationOutcome::Ok);
        match outcome {
            OperationOutcome::Ok => state.activity.ok += 1,
            OperationOutcome::Failed => state.activity.failed += 1,
            OperationOutcome::Unknown => state.activity.unknown += 1,
        }
        let (client, answer) = (self.0.id, ended.ok());
        self.0.trace.record(EventKind::Completed {
            client,
            serial,
            key,
            operation,
            outcome,
            answer,
            attempts,
        });
    }
}

/// The outcome of an operation without an answer. `without_effect` is the number of its requests that can
/// never take effect. All others may: even if a node has refused a request, the network may still deliver a
/// copy that the node accepts.
fn outcome_without_answer(op: &OperationState, without_effect: u32) -> OperationOutcome {
    let unknown = op.operation.is_write() && op.requests > without_effect;
    if unknown { OperationOutcome::Unknown } else { OperationOutcome::Failed }
}

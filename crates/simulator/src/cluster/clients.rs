//! The requests that clients and tests send to the leader.

use std::future::poll_fn;
use std::rc::Rc;
use std::time::Duration;

use futures::future::{Either, LocalBoxFuture, join_all, select};
use shardscope_runtime::id::ClientId;
use shardscope_runtime::runtime::Time;
use shardscope_runtime::traffic::Endpoint;

use super::socket_links::RECENT;
use super::{Group, POLL_INTERVAL};
use crate::application::{OwnClient, TestOption};
use crate::message::{Content, MemberChange, Replica};
use crate::raft::{Answer, Request};
use crate::world::STATE_PARTS;

/// How long a client keeps retrying a request, and how long it waits for each attempt.
const GIVE_UP: Duration = Duration::from_secs(1);
const ATTEMPT: Duration = Duration::from_millis(300);
/// How long a part of a large state waits for its acknowledgement, before it is written again.
const PART_MAX: Duration = Duration::from_secs(10);

impl Group {
    /// Sends random requests, until one that was sent after `goes_on` turned false gets a response. `name` starts with
    /// the number of the client, and seeds the requests.
    pub(super) async fn run_client(
        &self,
        name: &[u64],
        own_client: Option<&OwnClient>,
        goes_on: impl Fn() -> bool,
    ) {
        // Separate random streams keep the times of the requests the same for all applications.
        let [mut times, mut requests] =
            ["client", "requests"].map(|kind| self.runtime().rng(kind, name));
        let (client, record) = (name[0], &self.observer().record);
        let write = async |request: Request| {
            let operation =
                record.start_operation(client, self.runtime().now(), || request.to_string());
            let answer = match own_client {
                Some(write) => self.write_through(write, request).await,
                None => self.write_from(client, request, |node| record.ask(operation, node)).await,
            };
            let text = answer.as_deref().and_then(|answer| self.observer().describe(answer));
            record.end_operation(operation, self.runtime().now(), answer.is_some(), text);
            answer.is_some()
        };
        loop {
            let is_last = !goes_on();
            // Sometimes several at once, so that state machines get batches.
            let count = if times.chance(1, 4) { self.0.world.burst() } else { 1 };
            let writes = (0..count).map(|_| {
                let (request, bytes) = self.instance().random_request(&mut requests);
                self.count_request(bytes);
                write(request)
            });
            if join_all(writes).await.contains(&true) && is_last {
                return;
            }
            self.sleep(Duration::from_millis(5 + times.below(self.0.world.pause_ms()))).await;
        }
    }

    /// Writes the parts of a large state in turn, each until it is acknowledged.
    pub(super) async fn write_large_state(&self, bytes: u64) {
        for number in 0..STATE_PARTS {
            let request = self.instance().state_request(number, bytes / STATE_PARTS);
            loop {
                self.count_request(bytes / STATE_PARTS);
                if self.write(request.clone(), PART_MAX).await.is_some() {
                    break;
                }
            }
        }
    }

    fn count_request(&self, bytes: u64) {
        self.0.sockets.iter().for_each(|sockets| sockets.calls.add_request(bytes));
    }

    /// Sends a request to the leader, with retries. Without a response, it may or may not have taken effect.
    async fn write_from(
        &self,
        client: u64,
        request: Request,
        asks: impl Fn(u16),
    ) -> Option<Answer> {
        let (runtime, port) = (self.runtime(), self.port(Endpoint::Client(ClientId(client))));
        let until = runtime.now() + GIVE_UP;
        while runtime.now() < until {
            if let Some(leader) = self.leader() {
                asks(leader);
                let (last_answered, sent) = (self.observer().last_answered(), request.clone());
                let write = async move |raft: Rc<dyn Replica>| raft.write(&sent).await;
                if let Ok((id, answer)) =
                    port.call(leader, Content::Write(request.clone()), ATTEMPT, write).await
                {
                    self.observer().answered(last_answered, id, &*answer);
                    return Some(answer);
                }
            }
            self.sleep(POLL_INTERVAL).await;
        }
        None
    }

    /// Writes through the application's own client.
    async fn write_through(&self, write: &OwnClient, request: Request) -> Option<Answer> {
        let last_answered = self.observer().last_answered();
        self.observer().sent(&request);
        self.0.own_writes.borrow_mut().push((self.runtime().now(), request.clone()));
        let answer = write(request.clone()).await;
        self.0.own_writes.borrow_mut().retain(|(_, open)| !Rc::ptr_eq(&open.value, &request.value));
        // Without an answer, a write may or may not have taken effect.
        let answer = answer?;
        self.observer().client_answered(last_answered, &request, &*answer);
        Some(answer)
    }

    /// A sentence about an own client that gets no answer, preceded by a full stop.
    pub(super) fn own_client_hint(&self) -> String {
        let is_old = |(since, _): &&(Time, _)| self.runtime().now().since(*since) > RECENT;
        match self.0.own_writes.borrow().first().filter(is_old) {
            Some((since, request)) => {
                format!(
                    ". Your client has been sending \"{:.80}\" since {since}, so it may lack a timeout",
                    request.to_string()
                )
            }
            None => ". Your client keeps returning `None`".to_owned(),
        }
    }

    /// Writes on the leader's node, without a message.
    pub(crate) async fn write(&self, request: Request, timeout: Duration) -> Option<Answer> {
        let write = async |raft: Rc<dyn Replica>| {
            let last_answered = self.observer().last_answered();
            Some((last_answered, raft.write(&request).await?))
        };
        let (last_answered, (id, answer)) = self.ask_leader(timeout, write).await?;
        self.observer().answered(last_answered, id, &*answer);
        Some(answer)
    }

    /// Returns whether the change was acknowledged in time. A new learner is started first.
    pub(crate) async fn change_members(&self, change: MemberChange, timeout: Duration) -> bool {
        if let MemberChange::AddLearner(node) = change
            && !self.node(node).has_started()
        {
            self.start_node(node);
        }
        // The id of a whole node is known only once it has started.
        let is_ready = || match change {
            MemberChange::AddLearner(node) if self.setup().has(TestOption::WholeNodes) => {
                self.node(node).has_had_replica.get()
            }
            _ => true,
        };
        let change = async |raft: Rc<dyn Replica>| {
            (is_ready() && raft.change_members(change.clone()).await).then_some(())
        };
        self.ask_leader(timeout, change).await.is_some()
    }

    /// Calls `ask` on the current leader, and retries until it gets a response or times out.
    async fn ask_leader<T>(
        &self,
        timeout: Duration,
        ask: impl AsyncFn(Rc<dyn Replica>) -> Option<T>,
    ) -> Option<T> {
        let runtime = self.runtime();
        let until = runtime.now() + timeout;
        while runtime.now() < until {
            if let Some((leader, raft)) =
                self.leader().and_then(|node| Some((node, self.node(node).replica()?)))
            {
                let asked = self.while_up(leader, Box::pin(ask(raft)));
                match select(asked, runtime.sleep(until.since(runtime.now()))).await {
                    Either::Left((Some(answer), _)) => return Some(answer),
                    // The leader has changed, or there is none.
                    Either::Left((None, _)) => {}
                    Either::Right(_) => break,
                }
            }
            self.sleep(POLL_INTERVAL).await;
        }
        None
    }

    /// Polls a future in the context of this node. It resolves to `None` if the node crashes.
    fn while_up<T>(
        &self,
        node: u16,
        mut future: LocalBoxFuture<'_, Option<T>>,
    ) -> impl Future<Output = Option<T>> + Unpin {
        let (state, starts) = (self.node(node), self.node(node).starts.get());
        poll_fn(move |task| match state.is_up.get() && state.starts.get() == starts {
            true => {
                self.processes().look_for_timers(node);
                self.on_node(node, || future.as_mut().poll(task))
            }
            false => None.into(),
        })
    }
}

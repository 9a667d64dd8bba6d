//! The clients of a random run.

use std::time::Duration;

use futures::future::join_all;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use shardscope_runtime::id::{ClientId, NodeId};
use shardscope_runtime::traffic::Endpoint;

use super::{Cluster, POLL};
use crate::SimulatedConfig;
use crate::message::Message;
use crate::observer::SHARD;
use crate::own_client::{MakeRequest, Write};

/// How long a client tries to get an answer, and how long it waits for one node.
const GIVE_UP: Duration = Duration::from_secs(1);
const ATTEMPT: Duration = Duration::from_millis(300);

impl<C, D, L, S> Cluster<C, D, L, S>
where
    C: SimulatedConfig,
    D: 'static,
    L: RaftLogStorage<C>,
    S: RaftStateMachine<C>,
{
    /// Sends random requests while `goes_on` says so. `name` begins with the number of the client, and decides the requests.
    pub(crate) async fn run_client(
        &self,
        name: &[u64],
        request: &MakeRequest<C::D>,
        own_client: Option<&Write<C>>,
        goes_on: impl Fn() -> bool,
    ) {
        let mut rng = self.runtime().rng("client", name);
        let client = name[0];
        while goes_on() {
            // Sometimes several at once, so that state machines get batches.
            let count = if rng.chance(1, 4) { 3 } else { 1 };
            let requests: Vec<C::D> = (0..count).map(|_| request(&mut rng)).collect();
            let write = async |request: C::D| {
                let record = &self.observer().record;
                let started = self.runtime().now();
                let operation = record.start_operation(client, started, || request.to_string());
                let answer = match own_client {
                    Some(write) => self.write_through(write, request).await,
                    None => {
                        let asks = |node| record.ask(operation, node);
                        self.write_from(client, request, asks).await
                    }
                };
                let text = answer.as_ref().and_then(|answer| self.observer().describe(answer));
                record.end_operation(operation, self.runtime().now(), answer.is_some(), text);
            };
            join_all(requests.into_iter().map(write)).await;
            self.sleep(Duration::from_millis(5 + rng.below(20))).await;
        }
    }

    /// Sends a request to the leader until an answer comes. Without one, it may or may not have taken effect.
    async fn write_from(&self, client: u64, request: C::D, asks: impl Fn(u16)) -> Option<C::R> {
        let runtime = self.runtime();
        let until = runtime.now() + GIVE_UP;
        while runtime.now() < until {
            if let Some(leader) = self.current_leader().map(|leader| self.position(&leader)) {
                asks(leader);
                let last_answered = self.observer().last_answered();
                let [from, to] =
                    [Endpoint::Client(ClientId(client)), Endpoint::Node(NodeId(leader))];
                let (message, network) = (Message::Write(request.clone()), &self.0.parts.network);
                let reply = network.call(from, to, Some(SHARD), message, ATTEMPT).await;
                if let Ok(Message::Written(response)) = reply
                    && let Some(response) = response.take()
                {
                    self.observer().answered(last_answered, &response);
                    return Some(response.data);
                }
            }
            self.sleep(POLL).await;
        }
        None
    }
}

//! Orders a leadership transfer once, and finds out whether one that an operator has requested takes place.

use std::time::Duration;

use super::health::Evidence;
use super::state::{State, Task};
use super::{OperatorRequest, Placement, RequestResult};
use crate::event::{EventKind, PlacementStep};
use crate::id::{NodeId, ShardId};
use crate::key::Member;
use crate::message::{OrderReply, PlacementOrder};

/// Delay before placement asks who leads. It doubles each time, until the transfer is overdue.
const POLL_DELAY: Duration = Duration::from_millis(20);
const OVERDUE_AFTER: Duration = Duration::from_secs(4);

impl State {
    pub(super) fn transfer(&mut self, shard: ShardId, to: Member) {
        self.accept(&OperatorRequest::Transfer(shard, to.node));
        self.store.commit_requests();
        self.spawn_transfer(shard, to);
    }

    pub(super) fn spawn_transfer(&mut self, shard: ShardId, to: Member) {
        self.spawn_once(Task::TransferTo(to.replica), async move |placement| {
            let request = OperatorRequest::Transfer(shard, to.node);
            let open_ticket = || placement.state().open_ticket(&request);
            loop {
                match (open_ticket(), placement.order_transfer(shard, to).await, open_ticket()) {
                    (.., None) => return,
                    // This attempt began before the request.
                    (before, _, now) if before != now => {}
                    (_, Err(result), _) => return placement.state().finish(&request, &result),
                    (_, Ok(from), Some(ticket)) => {
                        let watch =
                            placement.clone().watch_transfer(shard, Some(from), to.node, ticket);
                        return placement.state().spawn(watch);
                    }
                }
            }
        });
    }
}

impl Placement {
    /// Returns the old leader if the transfer may have started, and otherwise the result.
    async fn order_transfer(&self, shard: ShardId, to: Member) -> Result<NodeId, RequestResult> {
        let dropped = |reason| {
            self.state().trace.record(EventKind::TransferDropped { shard, to: to.node });
            RequestResult::Cancelled(reason)
        };
        let leader = self.ask_leader(shard).await;
        let (leader, _) =
            leader.ok_or_else(|| dropped(format!("no leader of {shard} answered")))?;
        if leader == to.node {
            return Err(RequestResult::Done);
        }
        self.wait_until_durable().await;
        let step = PlacementStep::Transfer { to: to.node };
        self.state().record_step(shard, step.clone());
        match self.order(shard, leader, PlacementOrder::Transfer { to: to.replica }).await {
            Some(OrderReply::Refused(why)) => {
                self.state().record(to.node, Evidence::Failed);
                self.state().trace.record(EventKind::StepRefused { shard, step, why });
                Err(RequestResult::Refused(why.to_string()))
            }
            Some(OrderReply::NotLeader(_)) => Err(dropped(format!("{leader} had stopped leading"))),
            // The transfer may have started even without a reply.
            _ => Ok(leader),
        }
    }

    /// Ends the request with this `ticket`, unless a later one replaces it.
    pub(super) async fn watch_transfer(
        self,
        shard: ShardId,
        from: Option<NodeId>,
        to: NodeId,
        ticket: u64,
    ) {
        let (runtime, request) = (&self.0.runtime, OperatorRequest::Transfer(shard, to));
        let (mut delay, deadline) = (POLL_DELAY, runtime.now() + OVERDUE_AFTER);
        let result = loop {
            runtime.sleep(delay.min(deadline.since(runtime.now()))).await;
            delay *= 2;
            let leader = self.ask_leader(shard).await.map(|(leader, _)| leader);
            if let Some(from) = from.filter(|_| leader == Some(to)) {
                self.state().record(from, Evidence::Relieved);
            }
            match leader {
                _ if self.state().open_ticket(&request) != Some(ticket) => return,
                Some(leader) if leader == to => break RequestResult::Done,
                _ if runtime.now() < deadline => {}
                Some(leader) => break RequestResult::Cancelled(format!("{leader} leads instead")),
                None => break RequestResult::Cancelled(format!("no leader of {shard} answered")),
            }
        };
        self.state().finish(&request, &result);
    }
}

//! Orders a leadership transfer once, and finds out whether one that an operator has requested takes place.
//!
//! The transfers of a shard run one after the other. So a late one cannot undo the one that has replaced it.

use std::time::Duration;

use super::health::Evidence;
use super::state::{State, Task};
use super::{OperatorRequest, Placement, RequestResult};
use crate::event::{EventKind, PlacementStep, Refusal};
use crate::id::{NodeId, ShardId};
use crate::message::{OrderReply, PlacementOrder};

/// Delay before placement asks who leads. It doubles each time, up to [`OVERDUE_AFTER`].
const POLL_DELAY: Duration = Duration::from_millis(20);
const OVERDUE_AFTER: Duration = Duration::from_secs(4);

/// The first order that can have carried out a requested transfer. A move or a take-over can give it too.
#[derive(Clone, Copy)]
pub(super) struct FirstOrder {
    ticket: u64,
    /// Who led at that time, and in which term.
    leader: (NodeId, u64),
}

impl State {
    /// The target and the ticket of the shard's open transfer.
    fn open_transfer(&self, shard: ShardId) -> Option<(NodeId, Option<u64>)> {
        self.open_requests().into_iter().find_map(|it| match it.request {
            OperatorRequest::Transfer(of, to) if of == shard => Some((to, Some(it.ticket))),
            _ => None,
        })
    }

    pub(super) fn record_transfer_order(&mut self, shard: ShardId, to: NodeId) {
        if let Some((target, Some(ticket))) = self.open_transfer(shard)
            && target == to
            && self.leader_at_first_order(shard).is_none()
            && let Some(leader) = self.leader_and_term(shard)
        {
            self.work.first_orders.insert(shard, FirstOrder { ticket, leader });
        }
    }

    /// Who led when the shard's open transfer was first ordered, and in which term.
    fn leader_at_first_order(&self, shard: ShardId) -> Option<(NodeId, u64)> {
        let (order, (_, ticket)) =
            (self.work.first_orders.get(&shard)?, self.open_transfer(shard)?);
        (Some(order.ticket) == ticket).then_some(order.leader)
    }

    /// After a restart, a transfer may be ordered already, and one that it has replaced may still be on its way.
    pub(super) fn spawn_transfer(&mut self, shard: ShardId, to: NodeId, mut is_ordered: bool) {
        if !self.work.drivers.contains_key(&shard) {
            self.note_change(shard);
        }
        self.spawn_once(Task::Transfer(shard), async move |placement| {
            let open = || placement.state().open_transfer(shard);
            let mut next = open().or(Some((to, None)));
            while let Some((to, _)) = next {
                let result = match std::mem::take(&mut is_ordered) {
                    true => {
                        placement.0.runtime.sleep(OVERDUE_AFTER).await;
                        placement.watch_transfer(shard, None, to).await
                    }
                    false => placement.order_transfer(shard, to).await,
                };
                if open() == next {
                    placement.state().finish(&OperatorRequest::Transfer(shard, to), &result);
                }
                next = open().filter(|open| Some(*open) != next);
            }
            placement.state().work.first_orders.remove(&shard);
        });
    }
}

impl Placement {
    async fn order_transfer(&self, shard: ShardId, to: NodeId) -> RequestResult {
        let record_drop = || self.state().trace.record(EventKind::TransferDropped { shard, to });
        let own = self.state().open_transfer(shard);
        let ordered = || self.state().leader_at_first_order(shard);
        let Some((leader, report)) = self.ask_leader(shard).await else {
            if ordered().is_some() {
                return self.watch_transfer(shard, ordered(), to).await;
            }
            record_drop();
            return RequestResult::Cancelled(format!("no leader of {shard} answered"));
        };
        if leader == to {
            return RequestResult::Done;
        }
        self.wait_until_durable().await;
        // A later request has replaced this one, and this order would falsify its result.
        if self.state().open_transfer(shard) != own {
            return RequestResult::Unknown;
        }
        let step = PlacementStep::Transfer { to };
        self.state().record_step(shard, step.clone());
        let reply = match report.descriptor.member_on(to) {
            Some(it) => {
                self.order(shard, leader, PlacementOrder::Transfer { to: it.replica }).await
            }
            None => Some(OrderReply::Refused(Refusal::NotAMember)),
        };
        match reply {
            Some(OrderReply::Refused(why)) => {
                self.state().record(to, Evidence::Failed);
                self.state().trace.record(EventKind::StepRefused { shard, step, why });
                return RequestResult::Refused(why.to_string());
            }
            Some(OrderReply::NotLeader(_)) => record_drop(),
            _ => {}
        }
        // The balancer judges its transfers by the heartbeats.
        if self.state().open_transfer(shard).is_none() {
            return RequestResult::Unknown;
        }
        // The transfer may have started whatever the reply says, because the network can repeat an order.
        self.watch_transfer(shard, ordered(), to).await
    }

    /// Waits until a leader's report shows the result. `ordered` is the leader at the first order, and its term.
    async fn watch_transfer(
        &self,
        shard: ShardId,
        ordered: Option<(NodeId, u64)>,
        to: NodeId,
    ) -> RequestResult {
        let (runtime, open) = (&self.0.runtime, || self.state().open_transfer(shard));
        let (mut delay, deadline, own) = (POLL_DELAY, runtime.now() + OVERDUE_AFTER, open());
        loop {
            let left = Some(deadline.since(runtime.now())).filter(|left| !left.is_zero());
            runtime.sleep(left.map_or(delay, |left| left.min(delay))).await;
            delay = (delay * 2).min(OVERDUE_AFTER);
            match self.ask_leader(shard).await {
                Some((leader, _)) if leader == to => {
                    ordered.inspect(|(from, _)| self.state().record(*from, Evidence::Relieved));
                    return RequestResult::Done;
                }
                _ if runtime.now() < deadline => {}
                // No term lies between the two leaders, so the target has never led.
                Some((leader, now)) if ordered.is_some_and(|(_, term)| now.term <= term + 1) => {
                    return RequestResult::Cancelled(format!("{leader} leads instead"));
                }
                None if open() == own && !self.is_absorbed(shard) => {}
                _ => return RequestResult::Unknown,
            }
        }
    }
}

//! Follows the reads and writes that commands have given to the first client.

use std::collections::VecDeque;
use std::time::Duration;

use super::step::{RequestStep, Step};
use super::write_path::WritePath;
use crate::cluster::Cluster;
use crate::command::Command;
use crate::stage::Exchange;
use shardscope_core::event::{Event, EventKind, Role};
use shardscope_core::id::{ClientId, NodeId, ShardId};
use shardscope_core::operation::{Answer, ReadPolicy, WriteAnswer};
use shardscope_core::plant::Plant;
use shardscope_core::runtime::Time;
use shardscope_core::traffic::{Endpoint, MessageKind};

/// The client that carries out commands.
pub(super) const CLIENT: ClientId = ClientId(1);

/// A request is late after this time, which is enough for an election. The client keeps trying for much longer.
const LATE_AFTER: Duration = Duration::from_secs(5);
/// Maximum number of waiting requests that are followed, and of answered ones that are remembered.
const REQUESTS_MAX: usize = 16;

#[derive(Default)]
pub(super) struct Requests {
    /// The waiting requests in their order.
    pending: VecDeque<Exchange>,
    answered: VecDeque<Exchange>,
    /// Whether the client has sent the first waiting request. It has one operation at a time.
    has_begun: bool,
    /// When that request counts as late; `None` once the narrator has reported that.
    due: Option<Time>,
    /// The way of that request, if it is a write and no other one waits.
    path: Option<WritePath>,
    /// Whether clients have also sent requests that are not followed.
    has_load: bool,
}

impl Requests {
    /// The latest requests; `None` if there were others among them.
    pub(super) fn history(&self) -> Option<Vec<Exchange>> {
        (!self.has_load).then(|| self.answered.iter().chain(&self.pending).copied().collect())
    }

    pub(super) fn last(&self) -> Option<Exchange> {
        self.history()?.pop()
    }

    pub(super) fn has_load(&self) -> bool {
        self.has_load
    }

    pub(super) fn owe_answer(&self) -> bool {
        self.due.is_some()
    }

    pub(super) fn expect_answer(&mut self, now: Time) {
        self.due = self.pending.front().map(|_| now + LATE_AFTER);
    }

    pub(super) fn update(&mut self, now: Time) -> Option<Step> {
        self.due.take_if(|due| *due <= now)?;
        let has_begun = self.has_begun && self.pending.len() == 1;
        Some(Step::Request(*self.pending.back()?, RequestStep::Late { has_begun }))
    }

    pub(super) fn note_command(&mut self, command: &Command, now: Time) -> Option<Step> {
        self.has_load |= matches!(
            command,
            Command::Load { on: true } | Command::Phase { .. } | Command::NextPhase
        );
        if let Command::Load { on } = *command {
            return self.has_load.then_some(Step::Load { is_on: on });
        }
        let (key, operation) = command.operation()?;
        let exchange = Exchange { since: now, ..Exchange::new(key, operation) };
        if self.pending.len() == REQUESTS_MAX {
            // The history of a key must have no gaps.
            *self = Self { has_load: true, ..Self::default() };
        }
        self.pending.push_back(exchange);
        self.expect_answer(now);
        Some(Step::Request(exchange, RequestStep::Queued))
    }

    pub(super) fn note(&mut self, event: &Event, cluster: &Cluster) -> Option<Step> {
        let is_alone = self.pending.len() == 1;
        let first = self.pending.front_mut()?;
        if let EventKind::WriteApplied { client: CLIENT, serial, shard, index, fresh: true, .. } =
            event.kind
            && first.serial == Some(serial)
        {
            first.entry = Some((shard, index));
        }
        match event.kind {
            EventKind::Invoked { client: CLIENT, serial, key, operation } => {
                self.has_begun = (key, operation) == (first.key, first.operation);
                first.serial = Some(serial).filter(|_| self.has_begun);
                self.path = (is_alone && operation.is_write()).then(|| WritePath::new(serial));
                None
            }
            _ if !self.has_begun => None,
            EventKind::MessageDelivered {
                from: Endpoint::Client(CLIENT),
                to: Endpoint::Node(node),
                shard: Some(shard),
                kind,
                ..
            } => {
                let is_first_read =
                    first.reached.replace((node, shard)).is_none() && kind == MessageKind::Read;
                (is_alone && is_first_read && will_confirm(node, shard, cluster))
                    .then_some(Step::Confirming(shard, node))
            }
            // A follower has forwarded it.
            EventKind::MessageDelivered {
                kind: MessageKind::Write | MessageKind::Read,
                reply: false,
                to: Endpoint::Node(node),
                shard,
                ..
            } if !self.has_load => {
                first.reached = Some((node, shard?));
                None
            }
            EventKind::RoleChanged { role: Role::Leader, .. } => {
                first.saw_election = true;
                None
            }
            EventKind::Completed { client: CLIENT, outcome, answer, .. } => {
                let took_ns = event.time.as_nanos() - first.since.as_nanos();
                let mut exchange = Exchange { outcome: Some(outcome), answer, took_ns, ..*first };
                exchange.missed_value = self.missed_value(&exchange);
                let step = Step::Request(exchange, RequestStep::Answered);
                if self.answered.len() == REQUESTS_MAX {
                    self.answered.pop_front();
                }
                self.answered.push_back(exchange);
                self.pending.pop_front();
                self.has_begun = false;
                self.expect_answer(event.time);
                Some(step)
            }
            _ => self.path.as_mut()?.note(&event.kind, cluster),
        }
    }

    /// If a read has returned a value that its own client had overwritten, the newer value.
    fn missed_value(&self, read: &Exchange) -> Option<u64> {
        let Some(Answer::Value(found)) = read.answer else { return None };
        let mut writes =
            self.answered.iter().filter(|it| it.key == read.key && it.operation.is_write());
        let is_done = |it: &Exchange| it.answer == Some(Answer::Written(WriteAnswer::Done));
        let last = writes.next_back().filter(|it| is_done(it) && it.value() != found)?;
        // Another client can delete a key, but cannot write the same value.
        let is_old = if found.is_none() {
            !self.has_load
        } else {
            writes.clone().any(|it| it.value() == found)
        };
        last.value().filter(|_| is_old && writes.all(is_done))
    }
}

/// Whether a node asks other voters before it answers a read.
fn will_confirm(node: NodeId, shard: ShardId, cluster: &Cluster) -> bool {
    let raft = cluster.running_replica(node, shard).and_then(|replica| replica.raft);
    raft.is_some_and(|raft| raft.role == Role::Leader)
        && cluster.options.read_policy == ReadPolicy::ReadIndex
        && cluster.options.plant != Some(Plant::ReadWithoutReadIndex)
}

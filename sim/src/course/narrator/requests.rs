//! Follows the reads and writes that commands have given to the clients.

use std::collections::VecDeque;
use std::time::Duration;

use super::hops::Hops;
use super::step::{RequestStep, Step};
use super::write_path::WritePath;
use crate::cluster::Cluster;
use crate::command::Command;
use crate::course::run_history::StaleRead;
use crate::course::stage::{Attempt, Exchange, Held, OpenRequest};
use shardscope_core::event::{Event, EventKind, Role};
use shardscope_core::operation::ReadPolicy;
use shardscope_core::plant::Plant;
use shardscope_core::runtime::Time;
use shardscope_core::traffic::{Endpoint, MessageKind};

/// A request is late after this time, which is enough for an election. The client keeps trying for much longer.
const LATE_AFTER: Duration = Duration::from_secs(5);
/// Maximum number of waiting requests that are followed, and of answered ones that are remembered.
const REQUESTS_MAX: usize = 16;

#[derive(Default)]
pub(super) struct Requests {
    /// The waiting requests in their order.
    pending: VecDeque<Exchange>,
    answered: VecDeque<Exchange>,
    /// When the newest of them counts as late; `None` once the narrator has reported that.
    due: Option<Time>,
    /// The way of that request, if it is a write and no other one waits.
    path: Option<WritePath>,
    hops: Hops,
    /// Whether the narrator has told that a leader confirms that request, if it is a read.
    is_confirmed: bool,
    /// Whether clients have also sent requests that are not followed.
    has_load: bool,
}

impl Requests {
    /// The latest requests; `None` if there were others among them.
    pub(super) fn history(&self) -> Option<Vec<Exchange>> {
        (!self.has_load).then(|| self.answered.iter().chain(&self.pending).copied().collect())
    }

    pub(super) fn opened(&self) -> Vec<OpenRequest> {
        self.hops.attempts.opened()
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
        let newest = *self.pending.back()?;
        Some(Step::Request(newest, RequestStep::Late { has_begun: newest.serial.is_some() }))
    }

    pub(super) fn note_command(&mut self, command: &Command, cluster: &Cluster) -> Option<Step> {
        let now = cluster.runtime.now();
        self.has_load |= matches!(
            command,
            Command::Load { on: true } | Command::Phase { .. } | Command::NextPhase
        );
        if let Command::Load { on } = *command {
            return self.has_load.then_some(Step::Load { is_on: on });
        }
        let (key, operation) = command.operation()?;
        let exchange =
            Exchange { since: now, ..Exchange::new(cluster.chosen_client.get(), key, operation) };
        if self.pending.len() == REQUESTS_MAX {
            // The stage shows all requests or none.
            *self = Self { has_load: true, ..Self::default() };
        }
        self.pending.push_back(exchange);
        self.expect_answer(now);
        Some(Step::Request(exchange, RequestStep::Queued))
    }

    pub(super) fn note(
        &mut self,
        event: &Event,
        stale_read: Option<StaleRead>,
        cluster: &Cluster,
    ) -> Option<Step> {
        let is_alone = self.pending.len() == 1;
        match event.kind {
            EventKind::Invoked { client, serial, key, operation } => {
                let first = self.pending.iter_mut().find(|it| it.client == client)?;
                first.serial = ((key, operation) == (first.key, first.operation)).then_some(serial);
                let is_followed = is_alone && first.serial.is_some() && operation.is_write();
                self.path = is_followed.then(|| WritePath::new(client, serial));
                self.is_confirmed = false;
                self.hops.begin();
                return None;
            }
            EventKind::MessageSent { id, from: Endpoint::Client(client), .. }
            | EventKind::MessageSent { id, to: Endpoint::Client(client), .. } => {
                let own =
                    self.pending.iter().find(|it| it.client == client && it.serial.is_some())?;
                let hop = cluster.read_message(id, |it| self.hops.note(client, it, cluster));
                return hop.filter(|_| is_alone).map(|hop| Step::Hop(client, own.key, hop));
            }
            EventKind::Completed { client, outcome, answer, .. } => {
                let at = self
                    .pending
                    .iter()
                    .position(|it| it.client == client && it.serial.is_some())?;
                let request = self.pending.remove(at)?;
                let took_ns = event.time.as_nanos() - request.since.as_nanos();
                let exchange =
                    Exchange { outcome: Some(outcome), answer, stale_read, took_ns, ..request };
                if self.answered.len() == REQUESTS_MAX {
                    self.answered.pop_front();
                }
                self.answered.push_back(exchange);
                self.path = None;
                self.expect_answer(event.time);
                return Some(Step::Request(exchange, RequestStep::Answered));
            }
            _ => {}
        }
        self.note_progress(event, cluster)
    }

    /// Follows the requests that are under way.
    fn note_progress(&mut self, event: &Event, cluster: &Cluster) -> Option<Step> {
        let is_alone = self.pending.len() == 1;
        for request in self.pending.iter_mut().filter(|it| it.serial.is_some()) {
            match event.kind {
                EventKind::WriteApplied { client, serial, shard, index, fresh: true, .. }
                    if (client, Some(serial)) == (request.client, request.serial) =>
                {
                    request.entry = Some((shard, index));
                }
                EventKind::MessageDelivered {
                    from: Endpoint::Client(client),
                    to: Endpoint::Node(node),
                    shard: Some(shard),
                    kind,
                    ..
                } if client == request.client => {
                    request.reached = Some((node, shard));
                    let attempt =
                        self.hops.attempts.newest_of(client).filter(|it| it.node == node)?;
                    let confirms =
                        is_alone && kind == MessageKind::Read && will_confirm(attempt, cluster);
                    return (confirms && !std::mem::replace(&mut self.is_confirmed, true))
                        .then_some(Step::Confirming(shard, node));
                }
                // A follower has forwarded it.
                EventKind::MessageDelivered {
                    kind: MessageKind::Write | MessageKind::Read,
                    reply: false,
                    from: Endpoint::Node(_),
                    to: Endpoint::Node(node),
                    shard: Some(shard),
                    ..
                } if !self.has_load => request.reached = Some((node, shard)),
                EventKind::RoleChanged { role: Role::Leader, .. } => request.saw_election = true,
                _ => {}
            }
        }
        self.path.as_mut()?.note(&event.kind, cluster)
    }
}

/// Whether a node accepts a read, and asks other voters before it answers.
fn will_confirm(read: &Attempt, cluster: &Cluster) -> bool {
    matches!(Held::on(read.node, read.shard, cluster), Held::Replica { range, version, is_leader: true }
        if range.contains(read.key()) && version == read.request.version())
        && cluster.options.read_policy == ReadPolicy::ReadIndex
        && cluster.options.plant != Some(Plant::ReadWithoutReadIndex)
}

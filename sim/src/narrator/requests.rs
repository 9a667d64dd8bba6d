//! Follows the reads and writes that commands have given to the first client.

use std::collections::VecDeque;
use std::time::Duration;

use super::step::{RequestStep, Step};
use crate::close_up::Exchange;
use crate::command::Command;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::ClientId;
use shardscope_core::operation::{Answer, Change, Operation, WriteAnswer};
use shardscope_core::runtime::Time;

/// The client that carries out commands.
pub(super) const CLIENT: ClientId = ClientId(1);

/// A request is late after this time, which is enough for an election. The client keeps trying for much longer.
const LATE_AFTER: Duration = Duration::from_secs(5);
/// Maximum number of waiting requests that are followed, and of answered ones that are remembered.
const REQUESTS_MAX: usize = 16;

#[derive(Default)]
pub(super) struct Requests {
    /// The waiting requests in their order, each with the time of its command.
    pending: VecDeque<(Exchange, Time)>,
    answered: VecDeque<Exchange>,
    /// Whether the client has sent the first waiting request. It has one operation at a time.
    has_begun: bool,
    /// When that request counts as late; `None` once the narrator has reported that.
    due: Option<Time>,
}

impl Requests {
    pub(super) fn owe_answer(&self) -> bool {
        self.due.is_some()
    }

    pub(super) fn expect_answer(&mut self, now: Time) {
        self.due = self.pending.front().map(|_| now + LATE_AFTER);
    }

    pub(super) fn update(&mut self, now: Time) -> Option<Step> {
        self.due.take_if(|due| *due <= now)?;
        let has_begun = self.has_begun && self.pending.len() == 1;
        Some(self.step(self.pending.back()?.0, RequestStep::Late { has_begun }))
    }

    pub(super) fn note_command(&mut self, command: &Command, now: Time) -> Option<Step> {
        let (key, operation) = match *command {
            Command::Load { on } => return Some(Step::Load { is_on: on }),
            Command::Read { key } => (key, Operation::Read),
            Command::Scan { start, end } => (start, Operation::Scan { end }),
            Command::Write { key, value } => (key, Operation::Write(Change::Put { value })),
            Command::Delete { key } => (key, Operation::Write(Change::Delete)),
            Command::CompareAndSet { key, expected, value } => {
                (key, Operation::Write(Change::CompareAndSet { expected, value }))
            }
            _ => return None,
        };
        let exchange = Exchange::new(key, operation);
        if self.pending.len() == REQUESTS_MAX {
            // The history of a key must have no gaps.
            *self = Self::default();
        }
        self.pending.push_back((exchange, now));
        self.expect_answer(now);
        Some(self.step(exchange, RequestStep::Queued))
    }

    pub(super) fn note(&mut self, event: &Event) -> Option<Step> {
        let (first, since) = *self.pending.front()?;
        match event.kind {
            EventKind::Invoked { client: CLIENT, key, operation, .. } => {
                self.has_begun = (key, operation) == (first.key, first.operation);
                None
            }
            EventKind::Completed { client: CLIENT, outcome, answer, .. } if self.has_begun => {
                let mut exchange = Exchange { outcome: Some(outcome), answer, ..first };
                exchange.missed_value = self.missed_value(&exchange);
                let took_ns = event.time.as_nanos() - since.as_nanos();
                let step = self.step(exchange, RequestStep::Answered { took_ns });
                if self.answered.len() == REQUESTS_MAX {
                    self.answered.pop_front();
                }
                self.answered.push_back(exchange);
                self.pending.pop_front();
                self.has_begun = false;
                self.expect_answer(event.time);
                Some(step)
            }
            _ => None,
        }
    }

    /// If a read has returned a value that its own client had overwritten, the newer value.
    fn missed_value(&self, read: &Exchange) -> Option<u64> {
        let Some(Answer::Value(found @ Some(_))) = read.answer else { return None };
        let mut writes =
            self.answered.iter().filter(|it| it.key == read.key && it.operation.is_write());
        let is_done = |it: &Exchange| it.answer == Some(Answer::Written(WriteAnswer::Done));
        let last = writes.next_back().filter(|it| is_done(it) && it.value() != found)?;
        last.value().filter(|_| writes.clone().all(is_done) && writes.any(|it| it.value() == found))
    }

    fn step(&self, newest: Exchange, step: RequestStep) -> Step {
        let earlier = self.answered.iter().copied().filter(|it| it.key == newest.key);
        Step::Request(earlier.chain([newest]).collect(), step)
    }
}

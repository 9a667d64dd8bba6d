//! Follows the newest read or write that a command has given to the first client.

use std::time::Duration;

use super::step::{Reply, Step};
use crate::command::Command;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::ClientId;
use shardscope_core::key::Key;
use shardscope_core::operation::{Change, Operation};
use shardscope_core::runtime::Time;

/// The client that carries out commands.
const CLIENT: ClientId = ClientId(1);

/// A request is late after this time, which is enough for an election. The client keeps trying for much longer.
const LATE_AFTER: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct Requests {
    pending: Option<(Key, Operation)>,
    requested_at: Time,
    /// A client has one operation at a time.
    has_begun: bool,
    /// When the request counts as late; `None` once the narrator has reported that.
    due: Option<Time>,
}

impl Requests {
    pub(super) fn owe_answer(&self) -> bool {
        self.due.is_some()
    }

    pub(super) fn expect_answer(&mut self, now: Time) {
        self.due = self.pending.map(|_| now + LATE_AFTER);
    }

    pub(super) fn update(&mut self, now: Time) -> Option<Step> {
        self.due.take_if(|due| *due <= now)?;
        self.pending.map(|(key, operation)| Step::Late {
            key,
            operation,
            has_begun: self.has_begun,
        })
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
        *self = Self { pending: Some((key, operation)), requested_at: now, ..Self::default() };
        self.expect_answer(now);
        Some(Step::Requested(key, operation))
    }

    pub(super) fn note(&mut self, event: &Event) -> Option<Step> {
        let pending = self.pending?;
        match event.kind {
            EventKind::Invoked { client: CLIENT, key, operation, .. }
                if (key, operation) == pending =>
            {
                self.has_begun = true;
                None
            }
            EventKind::Completed { client: CLIENT, key, operation, outcome, answer, .. }
                if self.has_begun =>
            {
                let took_ns = event.time.as_nanos() - self.requested_at.as_nanos();
                *self = Self::default();
                Some(Step::Answered { key, operation, reply: Reply { outcome, answer, took_ns } })
            }
            _ => None,
        }
    }
}

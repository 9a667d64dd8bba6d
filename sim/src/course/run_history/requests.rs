//! The last request that a command has given to a client, and what has become of it.

use std::collections::VecDeque;

use litemap::LiteMap;

use super::StaleRead;
use crate::checker::display_value;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::ClientId;
use shardscope_core::key::Key;
use shardscope_core::operation::{Answer, Change, Operation, WriteAnswer};
use shardscope_core::runtime::{Time, nanos};

#[derive(Default)]
pub(crate) struct Requests {
    pub(crate) last: Option<Request>,
    /// The requests that each client has not begun. A client bounds its queue, and begins these before any of its own.
    queued: LiteMap<ClientId, VecDeque<(Key, Operation)>>,
}

#[derive(Clone, Copy)]
pub(crate) struct Request {
    client: ClientId,
    key: Key,
    pub(crate) operation: Operation,
    /// The time of its command.
    since: Time,
    /// `None` while the client waits.
    pub(crate) ended: Option<Time>,
    /// `None` also if the client has given up.
    pub(crate) answer: Option<Answer>,
    stale_read: Option<StaleRead>,
}

impl Requests {
    pub(super) fn add(&mut self, client: ClientId, key: Key, operation: Operation, since: Time) {
        self.queued.entry(client).or_default().push_back((key, operation));
        let (ended, answer, stale_read) = (None, None, None);
        self.last = Some(Request { client, key, operation, since, ended, answer, stale_read });
    }

    pub(super) fn note(&mut self, event: &Event, stale_read: Option<StaleRead>) {
        match event.kind {
            EventKind::Invoked { client, key, operation, .. } => {
                if let Some(queue) = self.queued.get_mut(&client) {
                    queue.pop_front_if(|first| *first == (key, operation));
                }
            }
            EventKind::Completed { client, answer, .. } => {
                let has_begun = self.queued.get(&client).is_some_and(VecDeque::is_empty);
                let is_it = |it: &&mut Request| it.client == client && it.ended.is_none();
                if let Some(last) = self.last.as_mut().filter(is_it).filter(|_| has_begun) {
                    *last = Request { ended: Some(event.time), answer, stale_read, ..*last };
                }
            }
            _ => {}
        }
    }
}

impl Request {
    /// How long it took, or has taken so far.
    pub(crate) fn took_ns(&self, now: Time) -> u64 {
        nanos(self.ended.unwrap_or(now).since(self.since))
    }

    /// What has become of it, in a sentence.
    pub(crate) fn describe(&self) -> String {
        let value = written_value(self.operation).map(|it| format!(" of {it}"));
        let request =
            format!("The client's {}{}", self.operation.verb(), value.unwrap_or_default());
        match (self.answer, self.stale_read) {
            (_, Some(read)) => read.describe(),
            (Some(Answer::Value(found)), None) => {
                format!("The client has read {} from key {}.", display_value(found), self.key)
            }
            (Some(Answer::Written(WriteAnswer::Unequal { found })), _) => {
                format!("{request} has found {}, and written nothing.", display_value(found))
            }
            (Some(_), _) => format!("{request} is done."),
            (None, _) if self.ended.is_some() => format!("{request} has ended without an answer."),
            (None, _) => format!("{request} has no answer yet."),
        }
    }
}

/// The value that an operation gives its key; `None` for a delete, and for a read.
pub(crate) fn written_value(operation: Operation) -> Option<u64> {
    match operation {
        Operation::Write(Change::Put { value } | Change::CompareAndSet { value, .. }) => {
            Some(value)
        }
        Operation::Write(Change::Delete) | Operation::Read | Operation::Scan { .. } => None,
    }
}

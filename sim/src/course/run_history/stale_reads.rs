//! Finds the reads that return an overwritten value, from what the clients were told.
//!
//! A value is overwritten if a write was acknowledged before the read began, and every write of that value had been
//! acknowledged before this write began. Writes that overlap may take effect in either order, so neither overwrites the other.

use std::collections::BTreeMap;

use super::written_value;
use crate::checker::display_value;
use shardscope_core::event::{Event, EventKind, OperationOutcome};
use shardscope_core::id::ClientId;
use shardscope_core::key::Key;
use shardscope_core::operation::{Answer, Operation, WriteAnswer};

#[derive(Default)]
pub(super) struct StaleReads(BTreeMap<Key, KeyHistory>);

#[derive(Clone, Copy)]
pub(crate) struct StaleRead {
    key: Key,
    found: Option<u64>,
    /// The value that had replaced it; `None` after a delete.
    pub(crate) missed: Option<u64>,
    /// Whether the reader itself had written that.
    is_own: bool,
}

#[derive(Default)]
struct KeyHistory {
    /// The writes whose value a read can still return.
    writes: Vec<Write>,
    /// Of the acknowledged writes, the one that began last.
    newest: Option<Write>,
    /// Each open read, with what `newest` was when it began.
    reads: Vec<(ClientId, Write)>,
}

/// Its beginning and its end are numbers of events.
#[derive(Clone, Copy)]
struct Write {
    client: ClientId,
    value: Option<u64>,
    began: u64,
    /// `u64::MAX` until it is acknowledged. A write without an answer can take effect at any later time.
    ended: u64,
}

impl StaleReads {
    /// Returns the stale read that ends with this event.
    pub(super) fn note(&mut self, event: &Event) -> Option<StaleRead> {
        match event.kind {
            EventKind::Invoked {
                client, key, operation: operation @ Operation::Write(_), ..
            } => {
                let write = Write {
                    client,
                    value: written_value(operation),
                    began: event.seq,
                    ended: u64::MAX,
                };
                self.0.entry(key).or_default().writes.push(write);
            }
            EventKind::Invoked { client, key, operation: Operation::Read, .. } => {
                let history = self.0.get_mut(&key)?;
                history.reads.push((client, history.newest?));
            }
            EventKind::Completed {
                client,
                key,
                operation: Operation::Write(_),
                outcome,
                answer,
                ..
            } if outcome != OperationOutcome::Unknown => {
                let is_done = answer == Some(Answer::Written(WriteAnswer::Done));
                self.0.get_mut(&key)?.end_write(client, is_done.then_some(event.seq));
            }
            EventKind::Completed { client, key, operation: Operation::Read, answer, .. } => {
                let KeyHistory { writes, reads, .. } = self.0.get_mut(&key)?;
                let (_, newer) = reads.swap_remove(reads.iter().position(|it| it.0 == client)?);
                let Answer::Value(found) = answer? else { return None };
                let is_current =
                    writes.iter().any(|it| it.value == found && it.ended > newer.began);
                let (missed, is_own) = (newer.value, newer.client == client);
                return (!is_current).then_some(StaleRead { key, found, missed, is_own });
            }
            _ => {}
        }
        None
    }
}

impl KeyHistory {
    /// `acknowledged` is `None` if the write has certainly changed nothing.
    fn end_write(&mut self, client: ClientId, acknowledged: Option<u64>) {
        let at = self.writes.iter().rposition(|it| it.client == client).expect("it has begun");
        let Some(ended) = acknowledged else {
            self.writes.remove(at);
            return;
        };
        self.writes[at].ended = ended;
        let own = self.writes[at];
        let newest =
            *self.newest.insert(self.newest.filter(|it| it.began > own.began).unwrap_or(own));
        let needed = self.reads.iter().fold(newest.began, |began, it| began.min(it.1.began));
        self.writes.retain(|it| it.ended > needed);
    }
}

impl StaleRead {
    pub(crate) fn describe(&self) -> String {
        let (key, found) = (self.key, display_value(self.found));
        let who = if self.is_own { "it" } else { "another client" };
        let told = match self.missed {
            Some(_) => format!("{} is written", display_value(self.missed)),
            None => "the key is deleted".into(),
        };
        format!("The client has read {found} from key {key}, although {who} was told that {told}.")
    }
}

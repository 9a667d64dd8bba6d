//! S16, client histories are linearizable for each key, also across splits, moves and leadership
//! transfers, and a retried write takes effect once (Herlihy and Wing; Raft, section 8; the
//! "version oracle" of Elle and of TigerBeetle's auditor: when the order of writes is known, one
//! lookup for each response is enough).
//!
//! The order of a key's writes is the order in which any replica applies them first. Within a shard that is log order.
//! A split passes the order on to the child, whose log starts after the split. A read, from any replica, must return a
//! value at least as new as every value that a client had observed before the read began, from a write or another read.
//! Each part of a scan reads every key in its range, absent ones included, and the parts leave no gap.
//!
//! Writes obey these rules:
//!
//! - An acknowledged write has been applied.
//! - A write takes effect once, in one place.
//! - A write of unknown outcome takes effect late or never.
//! - A failed write, or one that no client issued, never takes effect.
//! - A compare-and-set sees the value of the write before it. Retries return the first result.

use std::collections::BTreeMap;

use litemap::LiteMap;

use super::client_operations::{AppliedWrite, ClientOperations, PendingOperation, describe_answer};
use super::key_history::KeyHistory;
use super::scans::Scans;
use super::{Property, PropertyInfo, Topic, display_value};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind, OperationOutcome};
use shardscope_core::id::{ClientId, ShardId};
use shardscope_core::key::Key;
use shardscope_core::operation::{Answer, Operation, WriteAnswer};

/// The checker for `S16`.
#[derive(Default)]
pub(crate) struct ClientHistories {
    /// One row for each key that any client has used.
    keys: BTreeMap<Key, KeyHistory>,
    clients: LiteMap<ClientId, ClientOperations>,
    scans: Scans,
    /// Index of the newest write applied in each shard. Other replicas apply the same writes later.
    newest: LiteMap<ShardId, u64>,
    /// The number of the current event.
    seq: u64,
    /// The operation of the last violation.
    wrong: Option<(ClientId, u64)>,
    /// The operation that had observed a newer value before `wrong` began.
    contradicts: Option<(ClientId, u64)>,
}

impl ClientHistories {
    /// Given writes have an unknown outcome. `linearizability` checks that the committed ones stay.
    pub(super) fn new(options: &Options) -> Self {
        let mut new = Self::default();
        for (write, _) in options.given_writes() {
            let operations = new.clients.entry(write.client).or_default();
            operations.add_given(write.serial, write.key, write.change);
        }
        new
    }

    fn invoke(&mut self, client: ClientId, serial: u64, key: Key, operation: Operation) {
        let (oldest, oldest_from) = match operation {
            Operation::Scan { end } => {
                self.scans.begin(client, serial, (key, end), self.seq);
                (0, None)
            }
            Operation::Read => {
                let history = self.keys.entry(key).or_default();
                history.begin_read();
                (history.observed(), history.observed_by())
            }
            Operation::Write(_) => (0, None),
        };
        let applied = None;
        let pending = PendingOperation { serial, key, operation, oldest, oldest_from, applied };
        self.clients.entry(client).or_default().pending = Some(pending);
    }

    /// A replica applies a write. Only the first replica to do so changes the key's history.
    fn apply(&mut self, client: ClientId, write: AppliedWrite, fresh: bool) -> Result<(), String> {
        let newest = self.newest.entry(write.shard).or_insert(0);
        if write.index <= *newest {
            return Ok(());
        }
        *newest = write.index;
        if !fresh {
            return Ok(());
        }
        let history = self.keys.entry(write.key).or_default();
        let (found, last) = history.latest();
        let (left, answer) = write.change.applied_to(found);
        // A failed comparison does not change the key, but it has read the latest value.
        let position = if answer == WriteAnswer::Done { history.push(left) } else { last };
        self.forget_old_values(write.key);
        self.clients.entry(client).or_default().apply(write, position)?;
        if answer == write.answer {
            return Ok(());
        }
        let (got, found) = (describe_answer(write.answer), display_value(found));
        Err(format!("{got}, but the key held {found}"))
    }

    fn complete(
        &mut self,
        client: ClientId,
        serial: u64,
        outcome: OperationOutcome,
        answer: Option<Answer>,
    ) -> Result<(), String> {
        let operations = self.clients.entry(client).or_default();
        let Some(pending) = operations.pending.take().filter(|pending| pending.serial == serial)
        else {
            return Err("completed, but was not in progress".into());
        };
        let PendingOperation { key, oldest, oldest_from, .. } = pending;
        let reader = (client, serial);
        match (pending.operation, answer) {
            (Operation::Write(change), answer) => {
                let answer = match answer {
                    Some(Answer::Written(answer)) => Some(answer),
                    _ => None,
                };
                if let Some(position) = operations.end_write(pending, change, outcome, answer)? {
                    self.observe(key, position, reader);
                }
                Ok(())
            }
            (Operation::Read, answer) => {
                let history = self.keys.entry(key).or_default();
                history.end_read();
                if let Some(Answer::Value(value)) = answer {
                    let position = history.find(value, oldest).inspect_err(|_| {
                        self.contradicts = oldest_from.filter(|_| history.is_stale(value, oldest));
                    })?;
                    self.observe(key, position, reader);
                }
                self.forget_old_values(key);
                Ok(())
            }
            (Operation::Scan { .. }, answer) => {
                let scan = self.scans.end(client);
                match (scan, answer) {
                    (Some(scan), Some(Answer::Scanned { pairs }))
                        if (scan.next, scan.pairs) != (scan.end, pairs) =>
                    {
                        let (received, next) = (scan.pairs, scan.next);
                        Err(format!(
                            "completed with {pairs} pairs, but its parts had {received} pairs up \
                             to key {next}"
                        ))
                    }
                    _ => Ok(()),
                }
            }
        }
    }

    /// A scan receives its next part. Returns how many keys were compared.
    fn take_part(
        &mut self,
        (client, serial): (ClientId, u64),
        (start, next): (Key, Key),
        pairs: &[(Key, u64)],
    ) -> Result<u64, String> {
        let Some(scan) = self.scans.get(client).filter(|scan| scan.serial == serial) else {
            return Err("received a part, but was not in progress".into());
        };
        if start != scan.next || next <= start || next > scan.end {
            return Err(format!(
                "received keys from {start} up to {next}, but its next part starts at {}",
                scan.next
            ));
        }
        let inside = |(key, _): &(Key, u64)| start <= *key && *key < next;
        if !pairs.iter().all(inside) || !pairs.is_sorted_by(|a, b| a.0 < b.0) {
            return Err(format!("received unordered pairs for keys from {start} up to {next}"));
        }
        let found =
            |key: Key| pairs.binary_search_by_key(&key, |pair| pair.0).ok().map(|at| pairs[at].1);
        let known: Vec<Key> = self.keys.range(start..next).map(|(key, _)| *key).collect();
        let unknown = pairs.iter().map(|pair| pair.0).filter(|key| !self.keys.contains_key(key));
        let keys: Vec<Key> = unknown.chain(known).collect();
        let compared = keys.len() as u64;
        for key in keys {
            let history = self.keys.entry(key).or_default();
            let oldest = self.scans.observed_at_start(&scan, key, history.observed());
            let position = history
                .find(found(key), oldest)
                .map_err(|why| format!("scanned key {key} and {why}"))?;
            self.observe(key, position, (client, serial));
        }
        self.scans.advance(client, next, pairs.len() as u64, self.seq);
        Ok(compared)
    }

    /// The response to operation `by` shows that the value at `position` of the key was written.
    fn observe(&mut self, key: Key, position: u64, by: (ClientId, u64)) {
        let history = self.keys.entry(key).or_default();
        let before = history.observed();
        if position > before {
            history.observe(position, by);
            self.scans.record_observation(key, before, self.seq);
        }
        self.forget_old_values(key);
    }

    fn forget_old_values(&mut self, key: Key) {
        if !self.scans.any()
            && let Some(history) = self.keys.get_mut(&key)
        {
            history.forget_old();
        }
    }
}

impl Property for ClientHistories {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S16",
            name: "linearizable histories",
            topics: &[Topic::ClientOperation, Topic::WriteApplied],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        (self.seq, self.contradicts) = (event.seq, None);
        let (client, serial, key, result) = match event.kind {
            EventKind::Invoked { client, serial, key, operation } => {
                self.invoke(client, serial, key, operation);
                return Ok(());
            }
            EventKind::WriteApplied {
                shard,
                index,
                client,
                serial,
                key,
                change,
                answer,
                fresh,
                ..
            } => {
                let write = AppliedWrite { shard, index, serial, key, change, answer };
                (client, serial, key, self.apply(client, write, fresh))
            }
            EventKind::Scanned { client, serial, start, next, ref pairs } => {
                let keys = self.take_part((client, serial), (start, next), pairs);
                *compared += *keys.as_ref().unwrap_or(&0);
                (client, serial, start, keys.map(|_| ()))
            }
            EventKind::Completed { client, serial, key, outcome, answer, .. } => {
                *compared += u64::from(outcome == OperationOutcome::Ok);
                (client, serial, key, self.complete(client, serial, outcome, answer))
            }
            _ => return Ok(()),
        };
        result.map_err(|why| {
            self.wrong = Some((client, serial));
            format!("{client}'s operation {serial} on key {key} {why}")
        })
    }

    fn operations(&self) -> Vec<(ClientId, u64)> {
        self.wrong.into_iter().chain(self.contradicts).collect()
    }
}

#[cfg(test)]
#[path = "client_histories_tests.rs"]
mod tests;

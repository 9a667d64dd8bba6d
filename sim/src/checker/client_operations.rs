//! The operations of one client: the pending one, and which of its writes took effect where.
//!
//! `client_histories` uses this, and keeps the history of each key.

use std::collections::VecDeque;

use shardscope_core::event::OperationOutcome;
use shardscope_core::id::{ClientId, ShardId};
use shardscope_core::key::Key;
use shardscope_core::operation::{Change, Operation, WriteAnswer};

use super::display_value;

/// Maximum number of writes without a response that are remembered for each client. A client retries each for
/// half a minute.
const UNANSWERED_MAX: usize = 64;
/// Maximum number of applied writes that are remembered for each client. A client has one operation at a
/// time, so a write that takes effect twice does so soon after the first time.
const APPLIED_MAX: usize = 64;

/// The operations of one client.
#[derive(Default)]
pub(super) struct ClientOperations {
    pub(super) pending: Option<PendingOperation>,
    /// Writes that ended before any replica applied them: serial, key and change, and the outcome
    /// that the client saw.
    unanswered: VecDeque<(u64, (Key, Change), OperationOutcome)>,
    /// The last writes that took effect: serial, shard and index.
    applied: VecDeque<(u64, ShardId, u64)>,
}

/// The operation whose response a client waits for.
#[derive(Clone, Copy)]
pub(super) struct PendingOperation {
    pub(super) serial: u64,
    pub(super) key: Key,
    pub(super) operation: Operation,
    /// The oldest position in the key's history that it may return.
    pub(super) oldest: u64,
    /// The operation that had observed that position.
    pub(super) oldest_from: Option<(ClientId, u64)>,
    /// For a write that took effect: its position in the key's history, and its first result.
    pub(super) applied: Option<(u64, WriteAnswer)>,
}

/// A write as a replica applied it.
#[derive(Clone, Copy)]
pub(super) struct AppliedWrite {
    pub(super) shard: ShardId,
    pub(super) index: u64,
    pub(super) serial: u64,
    pub(super) key: Key,
    pub(super) change: Change,
    pub(super) answer: WriteAnswer,
}

impl ClientOperations {
    /// Adds a write from before the run, which may take effect.
    pub(super) fn add_given(&mut self, serial: u64, key: Key, change: Change) {
        self.unanswered.push_back((serial, (key, change), OperationOutcome::Unknown));
    }

    /// A write of this client takes effect at `position` of the key's history.
    pub(super) fn apply(&mut self, write: AppliedWrite, position: u64) -> Result<(), String> {
        let AppliedWrite { shard, index, serial, key, change, answer } = write;
        let first = self.applied.iter().find(|(known, ..)| *known == serial).copied();
        self.applied.push_back((serial, shard, index));
        if self.applied.len() > APPLIED_MAX {
            self.applied.pop_front();
        }
        if let Some((_, first_shard, first_index)) = first {
            return Err(format!(
                "took effect twice: at index {first_index} of {first_shard} and at index {index} \
                 of {shard}"
            ));
        }
        let pending = self.pending.as_mut().filter(|pending| pending.serial == serial);
        if let Some(pending) = pending {
            pending.applied = Some((position, answer));
            if (pending.key, pending.operation) == (key, Operation::Write(change)) {
                return Ok(());
            }
            return Err(format!("took effect as a different write: key {key} {change}"));
        }
        let at = self.unanswered.iter().position(|(known, ..)| *known == serial);
        match at.and_then(|at| self.unanswered.remove(at)) {
            Some((_, _, OperationOutcome::Failed)) => {
                Err("took effect, although its client was told that it failed".into())
            }
            Some((_, asked, _)) if asked == (key, change) => Ok(()),
            Some(_) => Err(format!("took effect as a different write: key {key} {change}")),
            None if self.unanswered.len() == UNANSWERED_MAX => Ok(()),
            None => Err("took effect, but no client issued it".into()),
        }
    }

    /// The pending write has ended. Returns the position in the key's history that the client has
    /// now observed.
    pub(super) fn end_write(
        &mut self,
        pending: PendingOperation,
        change: Change,
        outcome: OperationOutcome,
        answered: Option<WriteAnswer>,
    ) -> Result<Option<u64>, String> {
        match (outcome, pending.applied) {
            (OperationOutcome::Ok, Some((position, first))) if answered == Some(first) => {
                return Ok(Some(position));
            }
            (OperationOutcome::Ok, Some((_, first))) => {
                let returned = answered.map_or("returned nothing".to_owned(), describe_answer);
                let first = describe_answer(first);
                return Err(format!("{returned}, but {first} when it was first applied"));
            }
            (OperationOutcome::Ok, None) => {
                return Err("was acknowledged, but never applied".into());
            }
            (OperationOutcome::Failed, Some(_)) => {
                return Err("was reported as failed, but took effect".into());
            }
            (OperationOutcome::Unknown, Some(_)) => {}
            (OperationOutcome::Failed | OperationOutcome::Unknown, None) => {
                self.unanswered.push_back((pending.serial, (pending.key, change), outcome));
                if self.unanswered.len() > UNANSWERED_MAX {
                    self.unanswered.pop_front();
                }
            }
        }
        Ok(None)
    }
}

/// Describes what a write returned, for violation messages.
pub(super) fn describe_answer(answer: WriteAnswer) -> String {
    match answer {
        WriteAnswer::Done => "succeeded".to_owned(),
        WriteAnswer::Unequal { found } => {
            format!("failed its comparison with {}", display_value(found))
        }
    }
}

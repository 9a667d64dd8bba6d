//! The values that one key has had, in the order in which they took effect, and which of them a
//! read may return.
//!
//! Positions count the key's effective writes from 1; 0 is the initial state without a value. Used
//! by `client_histories`.

use std::collections::VecDeque;

use shardscope_core::id::ClientId;

use super::display_value;

/// Maximum number of values that are kept while reads of the key are in progress: far more than are written
/// during one operation.
const VALUES_MAX: usize = 4_096;
/// How many stale values are kept, to tell a stale read from one of a value that was never written.
const STALE_KEPT: u64 = 8;

/// The values that one key has had.
pub(super) struct KeyHistory {
    /// The position of the first of `values`.
    first: u64,
    values: VecDeque<Option<u64>>,
    /// The newest position that a client has observed. Reads that begin now must not return an
    /// older value.
    observed: u64,
    /// The operation that observed it, by client and serial.
    observed_by: Option<(ClientId, u64)>,
    /// The number of reads in progress.
    reads: u32,
}

impl Default for KeyHistory {
    fn default() -> Self {
        let observed = Default::default();
        let observed_by = Default::default();
        let reads = Default::default();
        Self { first: 0, values: VecDeque::from([None]), observed, observed_by, reads }
    }
}

impl KeyHistory {
    /// Appends the key's value after a write, and returns its position.
    pub(super) fn push(&mut self, value: Option<u64>) -> u64 {
        self.values.push_back(value);
        while self.values.len() > VALUES_MAX {
            self.pop();
        }
        self.last()
    }

    /// The newest value and its position.
    pub(super) fn latest(&self) -> (Option<u64>, u64) {
        (self.at(self.last()), self.last())
    }

    /// Operation `by` has observed `position`, which must be newer than the last one.
    pub(super) fn observe(&mut self, position: u64, by: (ClientId, u64)) {
        (self.observed, self.observed_by) = (position, Some(by));
    }

    /// The oldest position that an operation that begins now may return.
    pub(super) fn observed(&self) -> u64 {
        self.observed
    }

    /// The operation that observed that position.
    pub(super) fn observed_by(&self) -> Option<(ClientId, u64)> {
        self.observed_by
    }

    /// A read begins. `end_read` must follow.
    pub(super) fn begin_read(&mut self) {
        self.reads += 1;
    }

    /// A read has ended.
    pub(super) fn end_read(&mut self) {
        self.reads = self.reads.saturating_sub(1);
    }

    /// Finds the position of the `value` that a read returned, if the read began when `oldest` was
    /// the newest observed position. Returns the first match, because a value may have been written
    /// more than once and the first one constrains later reads least.
    pub(super) fn find(&self, value: Option<u64>, oldest: u64) -> Result<u64, String> {
        let from = oldest.max(self.first);
        if let Some(position) = (from..=self.last()).find(|at| self.at(*at) == value) {
            return Ok(position);
        }
        if oldest < self.first {
            // It may be a value that was dropped because of `VALUES_MAX`.
            return Ok(oldest);
        }
        let why = if self.is_stale(value, oldest) {
            "which was overwritten before it began"
        } else {
            "which was never written"
        };
        Err(format!("read {}, {why}", display_value(value)))
    }

    /// Whether the key had this value before position `oldest`, as far as that is remembered.
    pub(super) fn is_stale(&self, value: Option<u64>, oldest: u64) -> bool {
        (self.first..oldest).any(|at| self.at(at) == value)
    }

    fn at(&self, position: u64) -> Option<u64> {
        let at = usize::try_from(position.checked_sub(self.first)?).ok()?;
        *self.values.get(at)?
    }

    fn last(&self) -> u64 {
        self.first + self.values.len() as u64 - 1
    }

    /// Forgets old values that no read may return. Must not be called while a scan is in progress.
    pub(super) fn forget_old(&mut self) {
        while self.reads == 0 && self.first + STALE_KEPT < self.observed {
            self.pop();
        }
    }

    fn pop(&mut self) {
        self.values.pop_front();
        self.first += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BY: (ClientId, u64) = (ClientId(1), 1);

    #[test]
    fn a_read_finds_the_observed_value_or_a_newer_one() {
        let mut history = KeyHistory::default();
        assert_eq!(history.find(None, 0), Ok(0));
        let positions: Vec<u64> = [10, 20, 10, 30].map(|value| history.push(Some(value))).into();
        assert_eq!(positions, [1, 2, 3, 4]);
        history.observe(2, BY);
        assert_eq!(history.find(Some(10), 0), Ok(1));
        assert_eq!(history.find(Some(10), history.observed()), Ok(3));
        let stale = history.find(None, 2).expect_err("the value is stale");
        assert!(stale.contains("overwritten before it began"), "{stale}");
        let phantom = history.find(Some((3 << 32) | 17), 0).expect_err("nobody wrote it");
        assert_eq!(
            phantom, "read c3·17, which was never written",
            "written by operation 17 of client 3"
        );
    }

    #[test]
    fn old_values_are_forgotten_when_no_read_is_pending() {
        let mut history = KeyHistory::default();
        history.begin_read();
        for value in 1..=100 {
            let position = history.push(Some(value));
            history.observe(position, BY);
            history.forget_old();
        }
        assert_eq!(history.find(Some(1), 0), Ok(1), "a read from the start is pending");
        history.end_read();
        history.forget_old();
        assert_eq!((history.first, history.last()), (92, 100));
    }

    #[test]
    fn a_read_of_a_dropped_value_is_accepted() {
        let mut history = KeyHistory::default();
        history.begin_read();
        for value in 1..=VALUES_MAX as u64 * 2 {
            history.push(Some(value));
        }
        assert_eq!(history.values.len(), VALUES_MAX);
        assert_eq!(history.find(Some(1), 0), Ok(0));
    }
}

//! Gives out session numbers: a counter, with random bits below it.
//!
//! A shard would take the write of a second client with the same number for a retry, and drop it. The random bits
//! prevent that even if an old folder repeats the counter, so placement need not wait for any node. The counter orders
//! the sessions, because a shard forgets the oldest first. The nodes remember it in case placement's folder is lost.

use std::cell::RefCell;
use std::convert::Infallible;
use std::ops::Range;

use shardscope_core::placement::{OWNER, Placement};
use shardscope_core::runtime::Rng;
use tokio::sync::Notify;

use crate::client::FIRST_OWN_ID;
use crate::host::RuntimeHandle;
use crate::store::{Store, StoreError};

/// The sequence of session numbers in placement's file.
pub(crate) const SESSIONS: &str = "sessions";

/// How many session numbers are reserved at a time. A restart skips those that are left.
const RESERVED: u64 = 8_192;

/// Two clients with the same count get the same number once in a billion times. This leaves 34 bits for the counter.
const RANDOM_BITS: u32 = 30;

/// The first number of an empty folder. An older version may have used numbers that the nodes know nothing of.
const FIRST_OF_EMPTY_FOLDER: u64 = FIRST_OWN_ID + (1 << 30);

/// The numbers that are reserved and not allocated yet.
pub(super) struct Sessions {
    free: RefCell<Range<u64>>,
    used_up: Notify,
    random: RefCell<Rng>,
}

impl Sessions {
    pub(super) fn new(random: Rng) -> Self {
        Self { free: RefCell::default(), used_up: Notify::new(), random: random.into() }
    }

    /// `None` until more numbers are reserved.
    pub(super) fn allocate(&self, placement: &Placement) -> Option<u64> {
        let mut free = self.free.borrow_mut();
        let is_current = free.end >= placement.first_free_client_id();
        let Some(count) = free.next().filter(|_| is_current) else {
            *free = 0..0;
            self.used_up.notify_waiters();
            return None;
        };
        let random = self.random.borrow_mut().below(1 << RANDOM_BITS);
        Some(FIRST_OWN_ID + ((count - FIRST_OWN_ID) << RANDOM_BITS | random))
    }

    /// Reserves numbers whenever none are left.
    pub(super) async fn refill(
        &self,
        store: &Store,
        placement: &Placement,
        handle: &RuntimeHandle,
        is_empty: bool,
    ) -> Result<Infallible, StoreError> {
        let mut stored = store.reserve(SESSIONS, 0).await?.start;
        let least = if is_empty && stored == 0 { FIRST_OF_EMPTY_FOLDER } else { FIRST_OWN_ID };
        loop {
            let first = stored.max(least).max(placement.first_free_client_id());
            stored = store.reserve(SESSIONS, first + RESERVED - stored).await?.end;
            handle.run_as(OWNER, || placement.announce_client_ids(stored));
            self.free.replace(first..stored);
            self.used_up.notified().await;
        }
    }
}

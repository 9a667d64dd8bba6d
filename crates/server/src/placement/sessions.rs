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
use crate::wire::TcpWire;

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
    pub(super) fn allocate(&self, placement: &Placement, wire: &TcpWire) -> Option<u64> {
        let mut free = self.free.borrow_mut();
        let is_current = free.end >= placement.first_free_client_id();
        // Once the upgrade of an old cluster is complete, no more sessions share a client id.
        let fits =
            |count: &u64| is_current && (*count >= FIRST_OWN_ID || !wire.all_nodes_are_upgraded());
        let Some(count) = free.next().filter(fits) else {
            *free = 0..0;
            self.used_up.notify_waiters();
            return None;
        };
        let random = self.random.borrow_mut().below(1 << RANDOM_BITS);
        Some(
            count
                .checked_sub(FIRST_OWN_ID)
                .map_or(count, |it| FIRST_OWN_ID + (it << RANDOM_BITS | random)),
        )
    }

    /// Reserves numbers whenever none are left.
    pub(super) async fn refill(
        &self,
        store: &Store,
        placement: &Placement,
        (handle, wire): (&RuntimeHandle, &TcpWire),
        is_empty: bool,
    ) -> Result<Infallible, StoreError> {
        let mut stored = store.reserve(SESSIONS, 0).await?.start;
        let least = if is_empty && stored == 0 { FIRST_OF_EMPTY_FOLDER } else { 0 };
        loop {
            let mut first = stored.max(least).max(placement.first_free_client_id());
            if wire.all_nodes_are_upgraded() {
                first = first.max(FIRST_OWN_ID);
            }
            let reserved = if first < FIRST_OWN_ID {
                // Shared ids have no room for random bits, so only the nodes can vouch for them.
                let placement = placement.clone();
                handle
                    .complete(
                        OWNER,
                        async move { placement.reserve_client_ids(first, RESERVED).await },
                    )
                    .await
            } else {
                stored = store.reserve(SESSIONS, first + RESERVED - stored).await?.end;
                handle.run_as(OWNER, || placement.announce_client_ids(stored));
                first..stored
            };
            self.free.replace(reserved);
            self.used_up.notified().await;
        }
    }
}

//! Gives out session numbers. They are reserved on the nodes too, so a placement with an empty or old folder repeats
//! none. A shard would take the write of a second client with the same number for a retry, and drop it.

use std::cell::RefCell;
use std::convert::Infallible;
use std::ops::Range;

use shardscope_core::placement::{OWNER, Placement};
use tokio::sync::Notify;

use crate::client::FIRST_OWN_ID;
use crate::host::RuntimeHandle;
use crate::store::{Store, StoreError};
use crate::wire::TcpWire;

/// The sequence of session numbers in placement's file.
pub(crate) const SESSIONS: &str = "sessions";

/// How many session numbers are reserved at a time. A restart skips those that are left.
const RESERVED: u64 = 8_192;

/// The first number of an empty folder. An older version may have used numbers that the nodes know nothing of.
const FIRST_OF_EMPTY_FOLDER: u64 = FIRST_OWN_ID + (1 << 30);

/// The numbers that are reserved and not allocated yet.
#[derive(Default)]
pub(super) struct Sessions {
    free: RefCell<Range<u64>>,
    used_up: Notify,
}

impl Sessions {
    /// `None` until more numbers are reserved.
    pub(super) fn allocate(&self, wire: &TcpWire) -> Option<u64> {
        let mut free = self.free.borrow_mut();
        // Once the upgrade of an old cluster is complete, no more sessions share a client id.
        let next =
            free.next().filter(|number| *number >= FIRST_OWN_ID || !wire.all_nodes_are_upgraded());
        if next.is_none() {
            *free = 0..0;
            self.used_up.notify_waiters();
        }
        next
    }

    /// Reserves numbers whenever none are left.
    pub(super) async fn refill(
        &self,
        store: &Store,
        placement: &Placement,
        (handle, wire): (&RuntimeHandle, &TcpWire),
        is_empty: bool,
    ) -> Result<Infallible, StoreError> {
        let mut first = store.reserve(SESSIONS, 0).await?.start;
        if is_empty && first == 0 {
            first = store.reserve(SESSIONS, FIRST_OF_EMPTY_FOLDER).await?.end;
        }
        loop {
            if wire.all_nodes_are_upgraded() {
                first = first.max(FIRST_OWN_ID);
            }
            let placement = placement.clone();
            let reserved = handle
                .complete(OWNER, async move { placement.reserve_client_ids(first, RESERVED).await })
                .await;
            self.free.replace(reserved);
            self.used_up.notified().await;
        }
    }
}

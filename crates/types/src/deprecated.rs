//! The names of earlier versions. They keep existing code working.
//!
//! Each module here holds the old names of one public module, which re-exports them. Some methods take types of
//! `shardscope-core`, which implements the traits here.
#![allow(missing_docs, reason = "the notes name the documented items")]
#![allow(deprecated, reason = "deprecated items use each other")]

use std::ops::RangeInclusive;

use crate::event::Event;
use crate::id::{ReplicaAddress, ReplicaId};
use crate::key::KeyRange;
use crate::status::ReplicaStatus;
use crate::trace::Trace;

#[doc(hidden)]
impl KeyRange {
    #[deprecated(note = "renamed to `intersection`")]
    #[must_use]
    pub fn both(&self, other: &Self) -> Option<Self> {
        self.intersection(other)
    }

    #[deprecated(note = "renamed to `difference`")]
    pub fn without(&self, other: &Self) -> impl Iterator<Item = Self> + use<> {
        self.difference(other)
    }
}

pub trait StoresReplicas {
    fn stored_status(&self, address: ReplicaAddress) -> ReplicaStatus;
}

#[doc(hidden)]
impl ReplicaStatus {
    #[deprecated(note = "moved to `shardscope_core::replica::stored_status`")]
    pub fn from_disk(address: ReplicaAddress, disk: &impl StoresReplicas) -> Self {
        disk.stored_status(address)
    }
}

/// Has one implementation, so callers need not name `Part` and `RowKey`.
pub trait HasRows<Part, RowKey> {
    fn row_key(self, part: Part) -> RowKey;
    fn row_keys(self) -> RangeInclusive<RowKey>;
}

// These take `&self`, so that the methods of `ReplicaRows`, which take `self`, come first where that trait is in scope.
#[doc(hidden)]
impl ReplicaId {
    #[deprecated(note = "moved to the trait `shardscope_core::raft::types::ReplicaRows`")]
    pub fn row<Part, RowKey>(&self, part: Part) -> RowKey
    where
        Self: HasRows<Part, RowKey>,
    {
        self.row_key(part)
    }
    #[deprecated(note = "moved to the trait `shardscope_core::raft::types::ReplicaRows`")]
    pub fn rows<Part, RowKey>(&self) -> RangeInclusive<RowKey>
    where
        Self: HasRows<Part, RowKey>,
    {
        self.row_keys()
    }
}

#[doc(hidden)]
impl Trace {
    #[deprecated(note = "renamed to `for_each_since`")]
    pub fn each_since(&self, seq: u64, read: impl FnMut(&Event)) {
        self.for_each_since(seq, read);
    }
}

pub(crate) mod event {
    #[deprecated(note = "renamed to `OperationOutcome`")]
    #[doc(hidden)]
    pub type Outcome = crate::event::OperationOutcome;
    #[deprecated(note = "renamed to `PlacementStep`")]
    #[doc(hidden)]
    pub type Step = crate::event::PlacementStep;
}

pub(crate) mod id {
    #[deprecated(note = "renamed to `ReplicaAddress`")]
    #[doc(hidden)]
    pub type Address = crate::id::ReplicaAddress;
}

pub(crate) mod trace {
    #[deprecated(note = "renamed to `EVENTS_KEPT`")]
    #[doc(hidden)]
    pub const KEPT: usize = crate::trace::EVENTS_KEPT;
    #[deprecated(note = "renamed to `MAJOR_EVENTS_KEPT`")]
    #[doc(hidden)]
    pub const KEPT_MAJOR: usize = crate::trace::MAJOR_EVENTS_KEPT;
}

pub(crate) mod traffic {
    #[deprecated(note = "renamed to `LinkFaults`")]
    #[doc(hidden)]
    pub type Lossy = crate::traffic::LinkFaults;
    #[deprecated(note = "renamed to `ExternalPeer`")]
    #[doc(hidden)]
    pub type Outside = crate::traffic::ExternalPeer;
}

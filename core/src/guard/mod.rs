//! Guards against wrong disks. A disk cannot show that it is an old copy, so others keep the evidence.
//!
//! * Each node announces the [`Lineage`] of its disk, and the other nodes and placement are its witnesses
//!   (`node/disk_check.rs`).
//! * Placement stores its [`Ledger`] on a majority of the nodes (`placement/recovery.rs`).
//! * Processes compare their [`History`] before they talk. The host's wire must give each one a [`Greeter`] for that.

mod handshake;
mod history;
mod ledger;
mod lineage;

use serde::{Deserialize, Serialize};

use crate::id::ReplicaId;
use crate::key::Descriptor;
pub use handshake::{Greeter, Greeting, Handshake, HistoryOwner};
pub use history::{Halt, History, OldCopy};
pub use ledger::Ledger;
pub(crate) use ledger::{Drains, OpenMerge, Target};
pub use lineage::{Lineage, Stamp};
pub(crate) use lineage::{Verdict, newest_stamps};

/// A message of the guards.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum GuardMessage {
    /// A node that is starting asks a witness what it knows about the node's disks.
    AskStamps,
    /// A node tells a witness how far its disk has come.
    Announce(Box<Lineage>),
    /// The answer to both: the newest stamp of each disk that the node has used.
    Stamps(Vec<Stamp>),
    /// A leader tells a follower that it lacks entries which it has acknowledged.
    LostEntries(ReplicaId),
    /// Placement asks a node what is on its disk.
    AskInventory,
    /// The reply.
    Inventory(Box<Inventory>),
    /// Placement gives a node its ledger.
    StoreLedger(Box<Ledger>),
    /// The reply, once the ledger is durable.
    LedgerStored,
    /// Placement asks a leader whether an existing replica can never be a member of its shard again.
    AskRemoved(ReplicaId),
    /// The reply. It is false if the node is not sure.
    Removed(bool),
}

/// What placement can learn from a node's disk.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Inventory {
    /// Whether the disk is empty or an old copy, so that the node may have forgotten a ledger.
    pub(crate) has_forgotten: bool,
    /// The stored ledger, raised to cover all ids on the disk.
    pub(crate) ledger: Ledger,
    pub(crate) shards: Vec<Descriptor>,
}

impl GuardMessage {
    /// Whether placement, and whether a node, may send this.
    #[must_use]
    pub fn senders(&self) -> (bool, bool) {
        match self {
            Self::Stamps(_) => (true, true),
            Self::AskInventory | Self::StoreLedger(_) | Self::AskRemoved(_) => (true, false),
            _ => (false, true),
        }
    }

    pub(crate) fn summary(&self) -> &'static str {
        match self {
            Self::AskStamps => "is my disk an old copy?",
            Self::Announce(_) => "my disk has come this far",
            Self::Stamps(_) => "this is how far your disk had come",
            Self::LostEntries(_) => "you lack entries that you have acknowledged",
            Self::AskInventory => "what is on your disk?",
            Self::Inventory(_) => "these shards and ids are on my disk",
            Self::StoreLedger(_) => "remember that these ids are taken",
            Self::LedgerStored => "remembered",
            Self::AskRemoved(_) => "was this replica removed?",
            Self::Removed(true) => "it was removed",
            Self::Removed(false) => "it may be a member",
        }
    }
}

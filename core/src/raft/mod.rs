//! OpenRaft, with the log store, the state machine and the network that it runs on.
//!
//! A host needs [`config`] for the options of its nodes, [`types`] for their disks, and [`bootstrap`] for the first
//! rows of a new cluster.

// `RaftHandle` is one running `openraft::Raft` with its storage. Its interface for `replica` and `node` uses this
// project's types. The storage takes the runtime as a type parameter, so that a benchmark can run it on tokio.

mod acknowledged;
pub mod bootstrap;
mod candidates;
mod checks;
#[doc(hidden)]
pub mod chunked_map;
mod compaction;
pub mod config;
#[doc(hidden)]
pub mod entry;
mod error;
mod first_writes;
pub(crate) mod frozen;
#[doc(hidden)]
pub mod gate;
#[doc(hidden)]
pub mod handle;
#[doc(hidden)]
pub mod log_store;
#[doc(hidden)]
pub mod message;
#[cfg(feature = "plants")]
#[path = "../plant/in_raft.rs"]
mod planted;
#[path = "../plant/in_lessons.rs"]
mod planted_in_lessons;
mod prompt_replies;
#[doc(hidden)]
pub mod row_facts;
#[doc(hidden)]
pub mod rows;
#[doc(hidden)]
pub mod salvage;
mod snapshot_sender;
#[doc(hidden)]
pub mod state;
#[doc(hidden)]
pub mod state_machine;
#[doc(hidden)]
pub mod to_node;
#[doc(hidden)]
pub mod transport;
pub mod types;
mod unanswered;
mod wire;

#[doc(hidden)]
pub use error::{ReadError, WriteError};
#[doc(hidden)]
pub use handle::RaftHandle;
#[doc(inline)]
pub use handle::RaftStatus;
#[doc(hidden)]
pub use message::{RaftMessage, RaftReply};
#[doc(hidden)]
pub use to_node::{NotifyNode, ToNode};

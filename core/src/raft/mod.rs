//! OpenRaft, with the log store, the state machine and the network that it runs on.
//!
//! [`RaftHandle`] is one running `openraft::Raft` with its storage. Its interface for `replica` and `node`
//! uses this project's types. The storage takes the runtime as a type parameter, so that a benchmark can run
//! it on tokio.

pub mod bootstrap;
mod candidates;
mod checks;
pub mod chunked_map;
mod compaction;
pub mod config;
pub mod entry;
mod error;
pub(crate) mod frozen;
pub mod gate;
pub mod handle;
pub mod log_store;
pub mod message;
#[cfg(feature = "plants")]
#[path = "../plant/in_raft.rs"]
mod planted;
mod prompt_replies;
pub mod row_facts;
pub mod rows;
pub mod state;
pub mod state_machine;
pub mod to_node;
pub mod transport;
pub mod types;
mod wire;

pub use error::{ReadError, WriteError};
pub use handle::{RaftHandle, RaftStatus};
pub use message::{RaftMessage, RaftReply};
pub use to_node::{NotifyNode, ToNode};

#[doc(hidden)]
pub use crate::deprecated::raft::*;

//! Channels and locks for tasks on one thread, for OpenRaft.
//!
//! They behave like tokio's, for which openraft is written, but without locks and atomics, and they
//! wake tasks in a deterministic order.

pub mod mpsc;
pub mod mutex;
mod semaphore;
#[cfg(test)]
mod testing;
mod waker_slot;
pub mod watch;

/// The other side of the channel is gone.
#[derive(Copy, Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("the sending side of the channel is gone")]
pub struct Closed;

//! What a raft node runs on: tasks, timers and a network, and the checkers of Raft's guarantees.
//!
//! The same code runs in virtual time and on a real clock. To test an application, use the crate `openraft-simulator`.
//! This one is for hosts of their own.
//!
//! ```
//! use std::time::Duration;
//! use shardscope_runtime::runtime::{Owner, Runtime, Time, WakeOrder};
//!
//! let runtime = Runtime::new(7, WakeOrder::Fifo);
//! let clock = runtime.clone();
//! runtime.spawn(Owner::WORLD, async move {
//!     clock.sleep(Duration::from_secs(3_600)).await;
//!     println!("an hour later, at once");
//! });
//! while runtime.fire_next(Time::MAX).is_some() {}
//! ```

#![forbid(unsafe_code)]

pub mod checker;
pub mod network;
pub mod probe;
pub mod runtime;
pub mod wire;

pub use shardscope_types::{
    event, id, key, majority, operation, status, time_text, trace, traffic,
};

//! What a raft node runs on: tasks, timers and a network, the checkers of Raft's guarantees, and the plain data that all
//! parts of ShardScope share, such as ids, keys and events.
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
pub mod event;
pub mod id;
pub mod key;
pub mod majority;
pub mod network;
pub mod operation;
pub mod order;
pub mod probe;
pub mod runtime;
pub mod status;
mod time;
pub mod time_text;
pub mod trace;
pub mod traffic;
pub mod wire;

//! What a raft node runs on, and what it reports: tasks, timers and a network; events and statuses.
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

pub mod checker;
#[doc(hidden)]
pub mod deprecated;
pub mod event;
pub mod id;
pub mod insertion_sort;
pub mod key;
pub mod network;
pub mod operation;
pub mod probe;
pub mod runtime;
pub mod status;
pub mod time_text;
pub mod trace;
pub mod traffic;
pub mod wire;

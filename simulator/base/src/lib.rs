//! What every simulated OpenRaft application needs: time, network, events and checkers; and its runs, with scripts,
//! branches, recordings and replays.
//!
//! An application that implements the traits of [`cluster`] has a [`session::Session`].
//!
//! To test an application, use the crate `openraft-simulator`. This one is for hosts of their own.
//!
//! ```
//! use std::time::Duration;
//! use openraft_simulator_base::runtime::{Owner, Runtime, Time, WakeOrder};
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
pub mod cluster;
pub mod command;
mod deprecated;
pub mod difference;
pub mod error;
pub mod event;
pub mod export;
#[cfg(not(target_arch = "wasm32"))]
pub mod film_page;
pub mod group;
pub mod history;
pub mod id;
pub mod insertion_sort;
pub mod key;
pub mod moment;
pub mod network;
pub mod operation;
pub mod probe;
pub mod replay;
pub mod report;
pub mod run;
pub mod runtime;
pub mod rust_test;
pub mod script;
pub mod session;
pub mod statements;
pub mod trace;
pub mod traffic;
pub mod typed_text;
pub mod view;
pub mod wire;

//! Tests an [OpenRaft](openraft) application under faults, as it is: with its own types, log store and state machine.
//!
//! All nodes run in virtual time. They crash and restart, links are cut, disks fail, and clocks jump. Everything follows from a
//! seed, so each failure can be repeated. On Linux, that includes tokio's tasks and timers, threads, the clock and random numbers.
//!
//! ```text
//! #[test]
//! fn survives_200_seeds() {
//!     Simulation::with_folders(
//!         (1..=3).map(|n| (n, BasicNode::default())),
//!         async |_node, folder| kv::open_stores(folder).await.unwrap(),
//!         |rng| Request::set(format!("k{}", rng.below(8)), rng.next_u64().to_string()),
//!     )
//!     .power_loss()
//!     .check(200);
//! }
//! ```
//!
//! A feature chooses the version of OpenRaft: `openraft-0.10`, `openraft-0.9`, or one of `alpha-25` to `alpha-37`.

#[cfg(not(any(feature = "openraft-0.9", feature = "alpha-25")))]
compile_error!(
    "choose the feature of your version of OpenRaft: `openraft-0.10`, `openraft-0.9`, or one of `alpha-25` to `alpha-37`"
);

#[cfg(all(feature = "openraft-0.9", not(feature = "alpha-25")))]
extern crate openraft_0_9 as openraft;

// Only these two know OpenRaft.
mod adapter;
mod simulation;

mod application;
mod cargo;
mod check;
mod cluster;
mod debug_digest;
mod failure;
mod fault;
mod folder;
mod links;
mod message;
mod observer;
mod page;
mod problem;
mod raft;
mod record;
mod run;
mod stores;
mod system;

#[cfg(feature = "alpha-37")]
pub use adapter::version::SimulatedConfig;
pub use adapter::version::{SimulatedRaft, SimulatedTypes};
pub use failure::Failure;
pub use fault::{Fault, StoreCall, TimedFault};
pub use folder::Folder;
pub use links::{Links, RequestError};
#[cfg(feature = "alpha-37")]
pub use shardscope_runtime::runtime::RaftRuntime;
pub use shardscope_runtime::runtime::{Rng, Time};
pub use simulation::{Cluster, Simulation, WriteError};

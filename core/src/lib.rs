//! Range-sharded, multi-raft key-value storage on OpenRaft, modelled on TiKV.
//!
//! Start with the example `split`, which runs a split and a migration on five nodes. A split is applied by `apply_split`
//! in `raft/state_machine.rs`.
//!
//! This crate depends neither on the simulation's engine nor on sockets. A host provides three traits: a clock
//! ([`runtime::Clock`]), a wire ([`network::Wire`]) and a medium ([`disk::Medium`]).
//!
//! The modules, from the top layer down. No module imports one above it:
//!
//! ```text
//! client, node        clients; one machine with its replicas, client requests and placement orders
//! replica             one shard on one node
//! placement, router   the cluster's scheduler; a client's cache of shard locations
//! message             all messages between nodes, clients and placement
//! raft                OpenRaft with its log store, state machine and transport
//! disk                rows in atomic batches
//! plant               planted bugs, in builds with that feature
//! ```
//!
//! The other modules, such as `runtime`, `network` and `event`, are those of the crate `shardscope-runtime`.

#![forbid(unsafe_code)]

// First, so that the macro `plant!` is defined in all other modules.
#[macro_use]
pub mod plant;

pub mod client;
mod deprecated;
pub mod disk;
pub mod message;
pub mod node;
pub mod placement;
pub mod raft;
pub mod replica;
pub mod router;
pub mod timeouts;

pub use shardscope_runtime::{
    checker, event, id, insertion_sort, key, network, operation, probe, runtime, trace, traffic,
    wire,
};

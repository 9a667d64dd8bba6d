//! Tests an [OpenRaft](openraft) application under faults: its own types, log store and state machine.
//!
//! All nodes run in one thread and in virtual time. Nodes crash and restart, links are cut, disks are slow, and
//! clocks jump. Everything follows from a seed, so each failure can be repeated. Only the runtime of the
//! application differs: it is [`RaftRuntime`].
//!
//! ```text
//! openraft::declare_raft_types!(pub Simulated: D = Request, R = Response, AsyncRuntime = RaftRuntime);
//!
//! /// What survives a crash of a node.
//! #[derive(Default)]
//! struct Disk { log: LogStore<Simulated>, machine: StateMachineStore<Simulated> }
//!
//! fn kv() -> Simulation<Simulated, Disk, LogStore<Simulated>, StateMachineStore<Simulated>> {
//!     Simulation::new(
//!         (1..=5).map(|n| (n, BasicNode::default())),
//!         |disk: &Disk| (disk.log.clone(), disk.machine.clone()),
//!         |rng| Request::set(format!("k{}", rng.below(8)), rng.next_u64().to_string()),
//!     )
//! }
//!
//! #[test]
//! fn survives_200_seeds() { kv().check(200); }
//! ```

mod calls;
mod cluster;
mod debug_digest;
mod failure;
mod fault;
mod links;
mod load;
mod log;
mod log_model;
mod machine;
mod message;
mod model;
mod node_records;
mod observer;
mod own_client;
mod own_network;
mod page;
mod quiet;
mod record;
mod run;
mod simulation;
mod state_checks;
mod states;
mod system;
mod terms;
mod transport;
mod undropped;
mod version;
mod watchdog;

pub use cluster::{Cluster, WriteError};
pub use failure::Failure;
pub use fault::{Fault, TimedFault};
pub use links::{Links, RequestError};
pub use machine::SimulatedRaft;
pub use shardscope_runtime::runtime::{RaftRuntime, Rng, Time};
pub use simulation::Simulation;

use openraft::RaftTypeConfig;

/// The types of an application that can be simulated. Every [`RaftTypeConfig`] with [`RaftRuntime`] is one if
/// its requests and entries can be cloned.
pub trait SimulatedConfig:
    RaftTypeConfig<
        AsyncRuntime = RaftRuntime,
        Entry: Clone,
        D: Clone,
        NodeId: Send + Sync,
        Node: Default + Send + Sync,
    >
{
}

impl<C> SimulatedConfig for C where
    C: RaftTypeConfig<
            AsyncRuntime = RaftRuntime,
            Entry: Clone,
            D: Clone,
            NodeId: Send + Sync,
            Node: Default + Send + Sync,
        >
{
}

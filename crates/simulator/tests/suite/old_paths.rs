//! The public paths of earlier versions of this crate still exist.
#![allow(unused_imports, reason = "the build fails if a path is missing")]

use openraft_simulator::{
    Cluster, Failure, Fault, Links, RaftRuntime, RequestError, Rng, SimulatedConfig, SimulatedRaft,
    Simulation, Time, TimedFault, WriteError,
};

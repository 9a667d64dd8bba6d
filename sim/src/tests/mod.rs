//! Tests of the engine with the sharded cluster.

mod command_reference;
mod explanations;
mod exports;
mod message_history;
mod own_captions;
mod replays;
mod scripts;

use shardscope_engine::cluster::SimulatedCluster as _;

use crate::{Event, Simulation};

/// All events that the run still keeps.
fn kept_events(run: &Simulation) -> Vec<Event> {
    run.log().trace().since(0, usize::MAX)
}

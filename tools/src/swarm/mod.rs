//! The swarm runs the cluster under random faults and checks it. During the faults, all safety properties must hold.
//! After the faults, the cluster must make progress again.
//!
//! A seed determines the options, the load, the faults and their order, so it is all that is needed to repeat a run. A
//! failing run is also kept as a recording, and reduced to the commands that cause the failure.
//!
//! ```text
//! plan, modes           draw what a seed determines before the run
//! run                   draws and carries out the commands of a run
//! fault, change, race   the commands that it draws
//! ending                the faults that stay forever
//! sick                  runs in which some machines are alive and useless
//! rest                  runs in which everything comes to rest after a few faults
//! drain                 runs in which nodes are taken out of service
//! wrong_disks           runs with old, empty and damaged disks
//! liveness, operator    what must still work after that
//! rescue                what a backup from some of the disks would have
//! verdict, coverage     the result of a run, and what it has reached
//! script                repeats a run from its commands
//! minimise              reduces a failing script
//! guard                 turns a panic into a verdict
//! batch                 `cargo xtask swarm`: runs many seeds in parallel
//! ```
//!
//! The ideas come from TigerBeetle's simulator (a safety phase, then a liveness phase in which only some nodes are
//! healed), swarm testing (Groce and others, 2012: each run draws from its own subset of faults) and delta debugging.

mod action;
mod batch;
mod change;
mod coverage;
mod drain;
mod ending;
mod fault;
mod guard;
mod idle_disk;
mod liveness;
mod merge;
mod minimise;
mod modes;
mod operator;
mod plan;
mod race;
mod rescue;
mod rest;
pub(crate) mod rng;
mod run;
mod script;
mod settings;
mod sick;
mod targets;
mod verdict;
mod wrong_disks;

pub use batch::{BatchConfig, SwarmBatch, main, write_recording};
pub use coverage::Coverage;
pub use ending::{Ending, LastingFault};
pub use fault::FaultKind;
pub use guard::silence_panics_of_runs;
pub use minimise::minimise;
pub use plan::RunPlan;
pub use rescue::Rescues;
pub use run::{SwarmRun, run, run_seed};
pub use script::RunScript;
pub use settings::{RunMode, RunSettings};
pub use verdict::Verdict;

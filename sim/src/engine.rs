//! The engine's types for the sharded cluster. The engine itself is the crate `shardscope-engine`, and works with other applications too.

use shardscope_engine::{cluster, replay, run, script, session};

use crate::options::Options;
use crate::simulation::Simulation;

/// A run and its branches. One branch is current; the run stands somewhere on it.
pub type Session = session::Session<Simulation>;
/// A simulation with the scripts and commands that are scheduled for it.
pub type Run = run::Run<Simulation>;
/// A run as data.
pub type Recording = cluster::Recording<Options>;
/// The commands of a run, to be replayed with other random choices.
pub type ReplayPlan = replay::ReplayPlan<Options>;
/// A script with the options that it depends on.
pub type ScriptFile = script::ScriptFile<Options>;

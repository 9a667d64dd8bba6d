//! The engine's types for the sharded cluster. The engine itself is the crate `shardscope-engine`, and works with other
//! applications too.

use shardscope_engine::{cluster, replay, run, script, session};

use crate::options::Options;
use crate::simulation::Simulation;

/// A run and its branches. The run is at some moment of the current branch.
pub type Session = session::Session<Simulation>;
/// A [`Simulation`] with the scripts and commands that are scheduled for it.
///
/// `Run::replay` repeats a [`Recording`], and `simulation()` returns the state at its end.
pub type Run = run::Run<Simulation>;
/// The options and timed commands of a run, with digests that show whether a replay is the same run.
///
/// [`Simulation::recording`] creates one, and `Recording::from_text` reads one that was saved as text.
pub type Recording = cluster::Recording<Options>;
/// The commands of a run, to be replayed with other random choices.
pub type ReplayPlan = replay::ReplayPlan<Options>;
/// A script with its `option` lines, as in a file.
///
/// `ScriptFile::parse` reads it, and `options_from` applies its options. The field `script` has the commands.
pub type ScriptFile = script::ScriptFile<Options>;

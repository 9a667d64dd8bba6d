//! A deterministic simulation of a range-sharded, multi-raft key-value cluster that runs the real
//! OpenRaft.
//!
//! Start with [`Simulation`]. The page, the tests and the native tools all drive it.
//! `shardscope_core` is the cluster itself; this crate simulates its network, disks and clocks,
//! injects faults and checks properties.
//!
//! ```
//! use std::time::Duration;
//! use shardscope_sim::{Options, Script, Simulation};
//!
//! let mut simulation = Simulation::new(&Options::seeded(7))?;
//! let script = Script::parse("phase 1\nafter 100 ms crash leader of shard_a\nwait 5 s")?;
//! script.run(&mut simulation, Duration::from_secs(10))?;
//! assert!(simulation.violations().is_empty());
//! # Ok::<(), shardscope_sim::Error>(())
//! ```
//!
//! The modules, from the outside in. No module imports one above it.
//!
//! ```text
//! engine         sessions, runs, recordings, replays and scripts: those of the engine, for this cluster
//! simulation     the façade: submit, step, advance, view, digest, recording
//! scenario       carries out the four phases and the built-in scenarios
//! observer       load, availability and the page's view      checker   one property a file
//! phase          what the four phases do, and their captions
//! cluster        nodes, clients, placement and network; carries out commands
//! medium         simulated disks, with their faults
//! ```
//!
//! This is not a database: there is no real network or disk, values are integers, and all nodes
//! share one thread and one virtual clock.

#![forbid(unsafe_code)]

mod checker;
mod cluster;
mod deprecated;
mod engine;
mod medium;
mod observer;
mod options;
mod phase;
mod scenario;
mod simulation;
#[cfg(test)]
mod tests;
mod version;

pub use shardscope_engine::view;
use shardscope_engine::{command, error, moment, replay, report, run, script, session};

pub use shardscope_core::event::{
    DropReason, EntryKind, Event, EventKind, MergeFailure, MergeStep, OperationOutcome, Origin,
    PlacementStep, Refusal, Role,
};
pub use shardscope_core::id::{ClientId, NodeId, ReplicaId, ShardId};
pub use shardscope_core::key::{Descriptor, Epoch, Key, KeyRange, Member};
pub use shardscope_core::operation::{
    Answer, Change, Operation, ReadFrom, ReadPolicy, WriteAnswer,
};
pub use shardscope_core::placement::hot::AutoSplit;
pub use shardscope_core::plant::{Plant, PlantError};
pub use shardscope_core::runtime::{Time, WakeOrder};
pub use shardscope_core::trace::Digest;
pub use shardscope_core::traffic::{Endpoint, ExternalPeer, LinkFaults, MessageKind, Traffic};

pub use shardscope_engine::cluster::{Checkpoint, EVENTS_MAX, TimedCommand};
pub use shardscope_engine::difference::{ComparedEvent, Comparison, Difference, RunSummary};
pub use shardscope_engine::export::Export;
pub use shardscope_engine::rust_test::TestAssertions;

pub use checker::LinearizabilityChecker;
pub use command::Command;
pub use deprecated::*;
pub use engine::{Recording, ReplayPlan, Run, ScriptFile, Session};
pub use error::{CommandError, Error, ScriptError};
pub use moment::{Moment, RunOutcome, SeekTarget};
pub use observer::{
    CheckerSummary, ClientSnapshot, ClusterHistory, ClusterSnapshot, Narration, Violation,
};
pub use options::Options;
pub use phase::{CaptionTimes, ExpectedReplica, ObservedReplica, PhasePlan, PlacementMismatch};
pub use replay::{
    CauseSearch, CauseSearchView, ChangedReplay, ChangedReplays, ConfidenceInterval,
    Countermeasure, DecisionPoint, DecisionSearch, DecisionSearchView, DistinguishingEvent,
    Experiment, MeasuredReplay, Question, Removal, RemovedCommand, ReplayComparison, ReplayCount,
    ReplayEvent, ReplayFrom, ReplayOutcome, ReplayRequest, ReplayStatistics, ReplaySummary,
    Setting, Symptom,
};
pub use report::{Prevention, ReplayFindings, Report, ReportSection, ReportView};
pub use run::{
    BRANCHES_MAX, Branch, BranchTree, RecordedCommand, StartedScript, StopConditions, StopReason,
};
pub use scenario::{SCENARIOS, Scenario};
pub use script::{
    CommandReference, EventMatcher, MessageMatcher, NodeBinding, RoleSelector, Script, ScriptStep,
};
pub use session::{BranchView, Position, SeekPlan, Timeline};
pub use simulation::{Budget, Condition, NodeUsage, Progress, Simulation, Usage};
pub use version::{OPENRAFT_VERSION, SOURCE_DIGEST, VERSION};

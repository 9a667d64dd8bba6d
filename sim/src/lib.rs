//! Tests a range-sharded, multi-raft key-value cluster under faults, in a deterministic simulation.
//!
//! The cluster is `shardscope-core`, which runs the real OpenRaft. This crate simulates its network, disks and clocks,
//! injects faults, and checks its properties. The same options and commands always give the same run.
//!
//! ```
//! use std::time::Duration;
//! use shardscope_sim::{Options, Run, Script, Simulation};
//!
//! // Put one shard under load, and crash its leader.
//! let mut simulation = Simulation::new(&Options::seeded(7))?;
//! let script = Script::parse("phase 1\nafter 100 ms crash leader of shard_a\nwait 5 s")?;
//! script.run(&mut simulation, Duration::from_secs(10))?;
//!
//! // No property is violated, and another node takes over within four seconds.
//! assert!(simulation.violations().is_empty());
//! assert!(Duration::from_nanos(simulation.outcome().outage_ns) < Duration::from_secs(4));
//!
//! // The recording repeats the run exactly.
//! let replay = Run::replay(&simulation.recording())?;
//! assert_eq!(replay.simulation().digest(), simulation.digest());
//! # Ok::<(), shardscope_sim::Error>(())
//! ```
//!
//! # Where to start
//!
//! | to | use |
//! | --- | --- |
//! | start a cluster | [`Simulation::new`] with [`Options`] |
//! | inject a fault, or split, merge or move a shard | [`Simulation::submit`] with a [`Command`] |
//! | give commands as text | [`Script`], or [`ScriptFile`] if the text also sets options |
//! | advance virtual time | [`Simulation::advance`], [`Simulation::run_until`] |
//! | check the result | [`Simulation::violations`], [`Simulation::outcome`] |
//! | inspect the cluster | [`Simulation::view`], [`Simulation::events_since`] |
//! | start from any logs, or read them | [`Given`], [`Simulation::logs`] |
//! | repeat a run | [`Recording`], [`Run`] |
//!
//! `docs/scripts.md` in the repository lists the commands of a script. To test your own OpenRaft application, use the
//! crate `openraft-simulator` instead.
//!
//! # Limits
//!
//! There is no real network or disk, keys and values are integers, and all nodes share one thread and one virtual
//! clock.

// The modules, from the outside in. No module imports one above it.
//
// replay_study   replays a run with many seeds, on all cores
// engine         sessions, runs, recordings, replays and scripts: those of the engine, for this cluster
// simulation     the façade: submit, step, advance, view, digest, recording
// course         lessons, their narration and their tasks; its modules that play a run import `simulation`
// observer       load, availability and the page's view
// checker        one property a file
// phase          what the four phases do
// cluster        nodes, clients, placement and network; carries out commands
// medium         simulated disks, with their faults

#![forbid(unsafe_code)]

mod checker;
mod cluster;
mod course;
mod engine;
mod medium;
mod observer;
mod options;
mod phase;
#[cfg(not(target_arch = "wasm32"))]
#[doc(hidden)]
pub mod replay_study;
mod simulation;
#[cfg(test)]
mod tests;
mod version;

#[doc(hidden)]
pub use shardscope_engine::fault;
pub use shardscope_engine::view;
use shardscope_engine::{command, error, moment, replay, report, run, script, session};

pub use shardscope_core::client::KeyPattern;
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
pub use shardscope_core::runtime::{Time, WakeOrder};
pub use shardscope_core::trace::Digest;
pub use shardscope_core::traffic::{Endpoint, ExternalPeer, LinkFaults, MessageKind, Traffic};

pub use shardscope_engine::cluster::{Checkpoint, EVENTS_MAX, TimedCommand};

pub use command::Command;
pub use course::scenario::Scenario;
pub use engine::{Recording, Run, ScriptFile};
pub use error::{CommandError, Error, ScriptError};
pub use moment::{Moment, RunOutcome, SeekTarget};
pub use observer::Violation;
pub use options::{Given, Options};
pub use run::{StopConditions, StopReason};
pub use script::Script;
pub use simulation::{Budget, Condition, Happening, Listener, Progress, Simulation};
pub use version::{OPENRAFT_VERSION, VERSION};

// Only the page and the tools need the rest.

#[doc(hidden)]
pub use shardscope_core::{
    placement::RequestResult,
    plant::{Plant, PlantError},
};

#[doc(hidden)]
pub use shardscope_engine::{
    difference::{ComparedEvent, Comparison, Difference, RunSummary},
    export::Export,
    rust_test::TestAssertions,
};

#[doc(hidden)]
pub use self::{
    checker::LinearizabilityChecker,
    cluster::CommandResult,
    course::article::{
        Article, ArticleGoal, ArticleHomework, ArticleQuestion, ArticleSection, ArticleStop,
        ArticleTask,
    },
    course::exercise::{Check, Verdict, WithRule},
    course::homework::{Homework, Marks, StudentCopy, Submission, TaskWork, Variant},
    course::lesson::{Lesson, Prose, Truth},
    course::narrator::{CaptionTimes, Commentary, LessonView, Reading},
    course::run_history::StoredLog,
    course::scenario::{CourseUnit, HotKeys, Load},
    engine::{ReplayPlan, Session},
    observer::{
        CheckerSummary, ClientSnapshot, ClusterHistory, ClusterSnapshot, Narration, PendingRequest,
        PhaseProgress, SceneDetails,
    },
    phase::{ExpectedReplica, ObservedReplica, PhasePlan, PlacementMismatch},
    replay::{
        CauseSearch, CauseSearchView, ChangedReplay, ChangedReplays, ConfidenceInterval,
        Countermeasure, DecisionPoint, DecisionSearch, DecisionSearchView, DistinguishingEvent,
        Experiment, MeasuredReplay, Question, Removal, RemovedCommand, ReplayComparison,
        ReplayCount, ReplayEvent, ReplayFrom, ReplayOutcome, ReplayRequest, ReplayStatistics,
        ReplaySummary, Setting, Symptom,
    },
    report::{Prevention, ReplayFindings, Report, ReportSection, ReportView},
    run::{BRANCHES_MAX, Branch, BranchTree, RecordedCommand, StartedScript},
    script::{
        CommandReference, EventMatcher, MessageMatcher, NodeBinding, RoleSelector, ScriptStep,
    },
    session::{Bookmark, BranchView, Position, ReaderState, SeekPlan, Timeline},
    simulation::{Futures, NodeUsage, Outcome, Usage},
    version::SOURCE_DIGEST,
};

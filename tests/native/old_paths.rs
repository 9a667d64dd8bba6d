//! The public paths of earlier versions still exist, and old methods still do what they did.
//!
//! The other crates have an `old_paths.rs` among their own tests, or in `tests/browser` or `tools/tests/suite`.
//!
//! A public name that changes stays as a deprecated alias, and these tests fail to compile if an old path is removed.
//! They and `stable_api` also call some of the old methods.
//! Code for earlier commits can meet these:
//!
//! - The enums of messages, commands, entries and events, such as `Message`, `EventKind` and `Handover`, have more variants.
//!   A `match` on them needs a wildcard arm.
//! - `Options`, `PlacementConfig` and `ShardView` have more fields. Their literals need `..Default::default()`.
//! - `shardscope-core` uses the types of OpenRaft 0.10.2. `Rpc` and `RaftReply` contain the `VoteRequest` and
//!   `AppendEntriesResponse` of `raft::message`, which have the fields and variants of those in alpha.37. `Connection`
//!   implements `RaftNetworkV2` instead of the `GroupRouter` of `openraft-multi`.
//! - The hidden `Commentary`, which only the page reads, has no `board`, and its steps have no `close_up`.
//! - The helper package `shardscope-cli` is named `shardscope-io`, and its `media_type` is in `shardscope-page-server`.
//! - The server's `node::run` and `placement::run` return `Ok(())` after a stop. Earlier versions never returned `Ok`.
//! - Code written for the first release may need changes that no alias can avoid. That release has other message
//!   variants, some other fields and signatures, 16-bit client ids, and other methods on the wasm class. It also
//!   exposes eleven internals of `shardscope-core` that are gone, such as `replica::Replica`.
#![allow(deprecated, reason = "the deprecated names are what is tested")]

use std::time::Duration;

use futures::FutureExt;
use shardscope_core::id::ReplicaId;
use shardscope_core::message::{Reply, ShardLoad};
use shardscope_core::placement::hot::{HOT_OPERATIONS, Streak};
use shardscope_core::raft::birth;
use shardscope_core::raft::types::{NodeBatch, NodeDisk, Part, RowKey};
use shardscope_core::runtime::channel::{Closed, oneshot};
use shardscope_core::runtime::{Owner, Runtime, WakeOrder};
use shardscope_sim::Question;

#[test]
fn a_oneshot_channel_delivers_its_value_or_reports_that_the_other_side_is_gone() {
    let (sender, mut receiver) = oneshot::channel();
    assert_eq!((&mut receiver).now_or_never(), None);
    assert_eq!(sender.send(3), Ok(()));
    assert_eq!(receiver.now_or_never(), Some(Ok(3)));

    let (_, receiver) = oneshot::channel::<u8>();
    assert_eq!(receiver.now_or_never(), Some(Err(Closed)));
    let (sender, _) = oneshot::channel();
    assert_eq!(sender.send(3), Err(3));
}

#[test]
fn timer_numbers_name_the_next_timer_and_count_all() {
    let runtime = Runtime::new(1, WakeOrder::Fifo);
    assert_eq!(runtime.timer_numbers(), (None, 0));
    let sleep = |seconds| Box::pin(runtime.sleep(Duration::from_secs(seconds)));
    runtime.enter(Owner::WORLD, || {
        let (mut late, mut early) = (sleep(2), sleep(1));
        assert_eq!(((&mut late).now_or_never(), (&mut early).now_or_never()), (None, None));
        assert_eq!(runtime.timer_numbers(), (Some(1), 2));
    });
}

#[test]
fn a_replica_id_names_its_rows_without_a_trait_in_scope() {
    let replica = ReplicaId(3);
    assert!(replica.row(Part::Floor) == RowKey { replica, part: Part::MinReplicaId });
    assert!(replica.rows().contains(&replica.row(Part::Vote)));
    assert!(!replica.rows().contains(&ReplicaId(4).row(Part::Vote)));
}

#[test]
fn a_floor_is_stored_until_the_disk_is_lost() {
    let (disk, mut batch) = (NodeDisk::immediate(), NodeBatch::default());
    birth::put_floor(&mut batch, ReplicaId(7));
    disk.write(batch, None);
    assert_eq!(birth::floor(&disk), Some(ReplicaId(7)));
    disk.lose();
    assert_eq!(birth::floor(&disk), None);
}

#[test]
fn a_streak_uses_the_default_threshold() {
    let becomes_hot = |operations_per_second| {
        let (mut streak, load) =
            (Streak::default(), ShardLoad { operations_per_second, ..ShardLoad::default() });
        (0..100).any(|_| streak.note(&load).is_some())
    };
    assert!(becomes_hot(HOT_OPERATIONS) && !becomes_hot(HOT_OPERATIONS - 1));
}

#[test]
fn old_variants_are_patterns() {
    assert!(matches!(Question::FaultError, Question::NotDone));
    assert!(matches!((Reply::ShardNotFound, Reply::NotReady), (Reply::NotHere, Reply::NotNow)));
}

#[allow(unused_imports, reason = "the build fails if a path is missing")]
mod core_paths {
    use shardscope_core::checker::disks::{Disks, Image, Rows};
    use shardscope_core::checker::log_history::LogHistory;
    use shardscope_core::checker::{
        Checkers, OneMembershipChange, Property, PropertyInfo, Topic, Violation, raft_properties,
    };
    use shardscope_core::client::{
        Client, ClientActivity, ClientFacts, ClientStanding, ClientStatus, ClientTask, LoadOptions,
        Pending, PendingOperation, QUEUE_MAX, Task,
    };
    use shardscope_core::disk::{
        Batch, Change, Disk, DiskObserver, Done, FlushCallback, Medium, RowChange, Watcher,
    };
    use shardscope_core::event::{
        DropReason, EntryKind, Event, EventKind, OperationOutcome, Origin, Outcome, PlacementStep,
        Refusal, Role, Step,
    };
    use shardscope_core::id::{
        Address, ClientId, LEADERS_PER_TERM, NodeId, ReplicaAddress, ReplicaId, ShardId, term_of,
    };
    use shardscope_core::insertion_sort::by_key;
    use shardscope_core::key::{Descriptor, Epoch, Key, KeyRange, Member};
    use shardscope_core::message::{
        Admin, AdminReply, Heartbeat, Led, LedShard, Located, Message, OrderReply, PAGE_PAIRS_MAX,
        PlacementOrder, Reply, Request, Rest, SAMPLES_MAX, ShardLoad, ShardLocation, ShardReport,
        SleepRequest,
    };
    use shardscope_core::network::{
        Arrivals, CallId, Dispatcher, Envelope, HEADER_BYTES, Network, Payload, Port, Recipient,
        ReplyTo, RequestHandler, Route, Wire,
    };
    use shardscope_core::node::standing::{LogTail, NodeStanding, ReplicaStanding, leader, shards};
    use shardscope_core::node::status::{LogTail as _, NodeReport, leader as _, shards as _};
    use shardscope_core::node::{FaultError, Node, NodeOptions, NodeStatus, NotDone};
    use shardscope_core::operation::{
        Answer, Change as _, Operation, ReadFrom, ReadMode, ReadPolicy, WriteAnswer,
    };
    use shardscope_core::placement::hot::{
        AutoSplit, HOT_OPERATIONS, HOT_OPERATIONS_PER_SECOND, HotStreak, Streak, best_key,
        best_split_key,
    };
    use shardscope_core::placement::{
        CAUGHT_UP_WITHIN, LEARNER_LAG_MAX, Layout, OWNER, Placement, PlacementDisk, Policy,
        first_rows, voters_after,
    };
    use shardscope_core::plant::{Plant, PlantError, check, is};
    #[cfg(not(feature = "plants"))]
    use shardscope_core::plant::{has_lease, keep_lease};
    use shardscope_core::probe::{
        Answered, Basis, ClusterState, Config, EntryFact, Fact, Found, Grounds, Holds, LogPoint,
        Probe, Promise, ProofKind, ReplyProof, RowFact, ShardFact, SnapshotFact, StateContents,
        Timed, VoteFact, births, created_replicas,
    };
    use shardscope_core::raft::birth::{
        INITIAL_INDEX, INITIAL_TERM, catalog, child_membership, descriptor, first_leader,
        first_rows as _, first_shards, first_vote, floor, is_initialized, is_untouched, membership,
        put_first_rows, put_floor, range, snapshot,
    };
    use shardscope_core::raft::bootstrap::{
        INITIAL_INDEX as _, INITIAL_TERM as _, child_membership as _, first_leader as _,
        first_rows as _, first_shards as _, first_vote as _, has_first_vote, membership as _,
        put_first_rows as _, vote_of_child,
    };
    use shardscope_core::raft::chunked_map::ChunkedMap;
    use shardscope_core::raft::config::{
        RaftConfig, RaftOptions, UNAPPLIED_MAX, of_woken_leader, raft_config,
    };
    use shardscope_core::raft::effect::{Effect, Sender, TellNode};
    use shardscope_core::raft::entry::{Applied, Proposal, Split, Write, digest, entry_kind};
    use shardscope_core::raft::gate::Gate;
    use shardscope_core::raft::group::{Group as _, GroupStatus as _, Parts};
    use shardscope_core::raft::handle::{RaftHandle as _, RaftParts, RaftStatus as _};
    use shardscope_core::raft::log_store::LogStore;
    use shardscope_core::raft::message::{C, RaftMessage as _, RaftReply as _, Rpc, Sender as _};
    use shardscope_core::raft::row_facts::{RowFacts, found, point};
    use shardscope_core::raft::rows::{
        NODE, catalog as _, descriptor as _, fence_off, is_damaged, is_initialized as _, live,
        min_replica_id, put_min_replica_id, range as _, snapshot as _,
    };
    use shardscope_core::raft::state::{
        ClientSession, Halves, Pairs, SESSIONS_MAX, Session, ShardState, SplitResult, Value,
        has_quorum, members, pair_digest, votes,
    };
    use shardscope_core::raft::state_machine::StateMachine;
    use shardscope_core::raft::to_node::{NotifyNode as _, ToNode as _};
    use shardscope_core::raft::transport::{
        Carrier, Connection, Lane, ReplicaTransport, Transport,
    };
    use shardscope_core::raft::types::{
        Entry, EntryPayload, LogId, Membership, NodeBatch, NodeDisk, Part, Record, RecordState,
        ReplicaNode, ReplicaRows, Row, RowKey, Snapshot, SnapshotMeta, StoredMembership,
        StoredSnapshot, Types, Vote, log_id,
    };
    use shardscope_core::raft::{
        Group, GroupStatus, NotifyNode, RaftHandle, RaftMessage, RaftReply, RaftStatus, ReadError,
        ToNode, WriteError,
    };
    use shardscope_core::replica::{FaultError as _, LogTail as _, ReplicaStatus, WAITING_MAX};
    use shardscope_core::router::{Repair, Route as _, Router};
    use shardscope_core::runtime::channel::Closed;
    use shardscope_core::runtime::channel::mpsc::{
        Receiver, Sender as _, Sending, TryRecvError, WeakSender, channel,
    };
    use shardscope_core::runtime::channel::mutex::{Guard, Mutex};
    use shardscope_core::runtime::channel::oneshot::{Receiver as _, Sender as _, channel as _};
    use shardscope_core::runtime::channel::watch::{
        Changed, Receiver as _, Sender as _, channel as _,
    };
    use shardscope_core::runtime::{
        Clock, DRIFT_PPM_MAX, FutureOnThread, LocalInstant, OnThread, Owner, RaftRuntime, Rng,
        Runtime, Sleep, Time, TimerId, WakeOrder, nanos, on_thread,
    };
    use shardscope_core::timeouts::Timeouts;
    use shardscope_core::trace::{
        Digest, EVENTS_KEPT, KEPT, KEPT_MAJOR, LittleEndian, MAJOR_EVENTS_KEPT, Trace, digest_of,
    };
    use shardscope_core::traffic::{
        Endpoint, ExternalPeer, LinkFaults, Lossy, MessageKind, Outside, Traffic,
    };
    use shardscope_core::wire::{LinkFault, LinkOptions, Locations, SentTotals, SimulatedWire};
}

#[allow(unused_imports, reason = "the build fails if a path is missing")]
mod sim_paths {
    use shardscope_sim::view::{
        Activity, ActivityKind, Availability, AvailabilityChange, CaptionView, CauseView,
        ClientView, CrossingView, CrossingsView, DiskFault, EventView, ExplanationView, Fate,
        Fault, Handover, IncidentView, KeySpaceView, LinkView, LogEntryKind, LogEntryView, LogView,
        MessageDiagram, MessageHistoryView, MessageView, MissingVoter, NextPhaseView, NodeStatus,
        NodeView, Obstacle, OperationStatus, OperationView, OperationsView, OriginView, Outage,
        OutcomeView, PhaseCostView, PhaseView, PlacementRow, ProgressView, ReplicaView, RoleView,
        RouteView, SafetyView, ScenarioView, SentMessageView, ShardView, SleepersView,
        SleepingRangeView, Statement, TrafficView, Trouble, View, ViolationView, WhyView,
        set_title,
    };
    use shardscope_sim::{
        Answer, Ask, AutoSplit, Awaited, BRANCHES_MAX, Band, Begun, Beside, Branch, BranchTree,
        BranchView, Budget, CaptionTimes, Captions, Cast, CauseSearch, CauseSearchView, Change,
        ChangedReplay, ChangedReplays, CheckerSummary, Checkpoint, ClientId, ClientSnapshot,
        ClusterHistory, ClusterSnapshot, Command, CommandError, CommandReference, ComparedEvent,
        Comparison, Condition, ConfidenceInterval, Countermeasure, Decided, DecisionPoint,
        DecisionSearch, DecisionSearchView, Descriptor, Difference, Digest, DistinguishingEvent,
        DropReason, EVENTS_MAX, Endpoint, EntryKind, Epoch, Error, Event, EventKind, EventMatcher,
        ExpectedReplica, Experiment, Export, ExternalPeer, Given, Goal, Happened, Held, Histories,
        InFlight, Judged, Key, KeyRange, LinearizabilityChecker, LinkFaults, Lossy, MeasuredReplay,
        Member, MessageKind, MessageMatcher, Misplaced, Moment, Narration, NodeBinding, NodeId,
        NodeUsage, OPENRAFT_VERSION, ObservedReplica, Operation, OperationOutcome, Options, Origin,
        Outcome, Outside, Past, PhasePlan, PlacementMismatch, PlacementStep, Plan, Plant,
        PlantError, Point, Position, Present, Prevention, Progress, Question, ReadFrom, ReadPolicy,
        RecordedCommand, Recording, Refusal, Removal, RemovedCommand, ReplayComparison,
        ReplayCount, ReplayEvent, ReplayFindings, ReplayFrom, ReplayOutcome, ReplayPlan,
        ReplayRequest, ReplayStatistics, ReplaySummary, ReplicaId, Report, ReportSection,
        ReportView, Retold, Role, RoleSelector, Run, RunOutcome, RunSummary, SCENARIOS,
        SOURCE_DIGEST, STORIES, Scenario, Script, ScriptError, ScriptFile, ScriptStep, Seat,
        SeekPlan, SeekTarget, Separating, Session, Setting, ShardId, Simulation, StartedScript,
        Step, Stop, StopConditions, StopReason, Stops, Story, Summary, Symptom, Tale,
        TestAssertions, Time, Timed, TimedCommand, Timeline, Traffic, Tree, Usage, VERSION,
        Violation, WakeOrder, Wanted, Way, Whoever, WriteAnswer,
    };
}

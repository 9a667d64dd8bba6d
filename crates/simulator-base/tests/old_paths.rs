//! What moved out of this crate keeps its old path and its old methods.
#![allow(deprecated, reason = "the deprecated names are what is tested")]

use openraft_simulator_base::command::Command;
use openraft_simulator_base::error::CommandError;
use openraft_simulator_base::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use openraft_simulator_base::runtime::{Owner, RaftRuntime, Runtime, WakeOrder};
use openraft_simulator_base::statements::CAUGHT_UP_WITHIN;
use openraft_simulator_base::view::{LinkView, ReplicaView, RoleView};
use openraft_simulator_base::wire::{LinkOptions, Locations};
use shardscope_core::message::Message;
use shardscope_core::placement::LEARNER_LAG_MAX;
use shardscope_core::raft::types::NodeDisk;
use shardscope_core::replica::ReplicaStatus;
use shardscope_core::trace::Trace;
use shardscope_core::wire::SimulatedWire;

const _: Option<RaftRuntime> = None;
const _: () = assert!(CAUGHT_UP_WITHIN == LEARNER_LAG_MAX);

#[test]
fn a_wire_carries_out_commands_and_has_views() {
    let runtime = Runtime::new(1, WakeOrder::Fifo);
    let places = Locations::default();
    let options = LinkOptions { seed: 1, latency_ns: (1, 2), jitter_ns: 0, ns_per_byte: 0, places };
    runtime.enter(Owner::WORLD, || {
        let wire = SimulatedWire::<Message>::new(
            runtime.clone(),
            Trace::default(),
            options,
            Default::default(),
        );
        let isolate = |node| wire.carry_out(2, &Command::Isolate { node: NodeId(node) });
        assert_eq!(isolate(3), Some(Err(CommandError::NoSuchNode(NodeId(3), NodeId(2)))));
        assert_eq!(isolate(1), Some(Ok(())));
        let links: Vec<LinkView> = wire.link_views();
        assert_eq!(links.iter().filter(|link| link.cut).count(), 2);
    });
}

#[test]
fn a_status_is_read_from_a_disk_and_becomes_a_view() {
    let address = ReplicaAddress { shard: ShardId(1), node: NodeId(2), replica: ReplicaId(3) };
    let view = ReplicaView::from(&ReplicaStatus::from_disk(address, &NodeDisk::immediate()));
    assert_eq!((view.node, view.role), (2, RoleView::Uninitialized));
}

#[allow(unused_imports, reason = "the build fails if a path is missing")]
mod paths {
    use openraft_simulator_base::checker::disks::{Disks, Image, Rows};
    use openraft_simulator_base::checker::log_history::LogHistory;
    use openraft_simulator_base::checker::{
        Checkers, OneMembershipChange, Property, PropertyInfo, Topic, Violation, raft_properties,
    };
    use openraft_simulator_base::cluster::{
        CAUSES_MAX, Checkpoint, EVENTS_MAX, ElectionSettings, Film, Filmed, Recording, RunLog,
        RunOptions, SimulatedCluster, TimedCommand,
    };
    use openraft_simulator_base::command::{Command, CommandReference};
    use openraft_simulator_base::difference::{
        ComparedEvent, Comparison, Difference, RangeComparison, RunSummary,
    };
    use openraft_simulator_base::error::{CommandError, Error, ScriptError};
    use openraft_simulator_base::event::{
        DropReason, EntryKind, Event, EventKind, OperationOutcome, Origin, PlacementStep, Refusal,
        Role,
    };
    use openraft_simulator_base::export::Export;
    use openraft_simulator_base::film_page::{FilmPage, PageFiles};
    use openraft_simulator_base::group::{ALL, GroupHistory, GroupReplica, GroupState, Load};
    use openraft_simulator_base::history::{
        Activities, Availability, Incidents, OutageHistory, Segment, TrafficCounts, VoteCounts,
    };
    use openraft_simulator_base::id::{
        ClientId, LEADERS_PER_TERM, NodeId, ReplicaAddress, ReplicaId, ShardId, term_of,
    };
    use openraft_simulator_base::insertion_sort::by_key;
    use openraft_simulator_base::key::{Descriptor, Epoch, Key, KeyRange, Member};
    use openraft_simulator_base::moment::{Moment, RunOutcome, SeekTarget};
    use openraft_simulator_base::network::{
        CallId, Dispatcher, Envelope, HEADER_BYTES, Network, Payload, Recipient, ReplyTo,
        RequestHandler, Wire,
    };
    use openraft_simulator_base::operation::{
        Answer, Change, Operation, ReadFrom, ReadMode, ReadPolicy, WriteAnswer,
    };
    use openraft_simulator_base::probe::{
        Answered, ClusterState, Config, EntryFact, Fact, Found, LogPoint, Probe, Promise,
        ProofKind, ReplyProof, RowFact, ShardFact, SnapshotFact, StateContents, Timed, VoteFact,
        created_replicas,
    };
    use openraft_simulator_base::replay::{
        CauseSearch, CauseSearchView, ChangedReplay, ChangedReplays, ConfidenceInterval,
        Countermeasure, DecisionPoint, DecisionSearch, DecisionSearchView, DistinguishingEvent,
        Experiment, ForeignSetting, MeasuredReplay, Question, Removal, RemovedCommand,
        ReplayComparison, ReplayCount, ReplayEvent, ReplayFrom, ReplayOutcome, ReplayPlan,
        ReplayRequest, ReplayStatistics, ReplaySummary, Setting, Symptom,
    };
    use openraft_simulator_base::report::{
        Prevention, ReplayFindings, Report, ReportSection, ReportView,
    };
    use openraft_simulator_base::run::{
        BRANCHES_MAX, Branch, BranchTree, RecordedCommand, Run, StartedScript, StopConditions,
        StopReason,
    };
    use openraft_simulator_base::runtime::channel::Closed;
    use openraft_simulator_base::runtime::channel::mpsc::{
        Receiver, Sender, Sending, TryRecvError, WeakSender, channel,
    };
    use openraft_simulator_base::runtime::channel::mutex::{Guard, Mutex};
    use openraft_simulator_base::runtime::channel::oneshot::{
        Receiver as _, Sender as _, channel as _,
    };
    use openraft_simulator_base::runtime::channel::watch::{
        Changed, Receiver as _, Sender as _, channel as _,
    };
    use openraft_simulator_base::runtime::{
        Clock, DRIFT_PPM_MAX, FutureOnThread, LocalInstant, OnThread, Owner, RaftRuntime, Rng,
        Runtime, Sleep, Time, TimerId, WakeOrder, nanos, on_thread,
    };
    use openraft_simulator_base::rust_test::TestAssertions;
    use openraft_simulator_base::script::{
        CommandReference as _, EventMatcher, MessageMatcher, NodeBinding, RoleSelector, Script,
        ScriptFile, ScriptStep,
    };
    use openraft_simulator_base::session::{BranchView, Position, SeekPlan, Session, Timeline};
    use openraft_simulator_base::statements::{
        CAUGHT_UP_WITHIN, add_headline, add_own_captions, caption, explanations, leaders,
        leaders_text, newest_statement, present, texts,
    };
    use openraft_simulator_base::trace::{
        Digest, EVENTS_KEPT, LittleEndian, MAJOR_EVENTS_KEPT, Trace, digest_of,
    };
    use openraft_simulator_base::traffic::{
        Endpoint, ExternalPeer, LinkFaults, MessageKind, Traffic,
    };
    use openraft_simulator_base::typed_text::{plain, to_plain};
    use openraft_simulator_base::view::{
        Activity, ActivityKind, Availability as _, AvailabilityChange, CaptionView, CauseView,
        ClientView, CrossingView, CrossingsView, DiskFault, EventView, ExplanationView, Fate,
        Fault, Handover, IncidentView, KeySpaceView, LinkView, LogEntryKind, LogEntryView, LogView,
        MessageDiagram, MessageHistoryView, MessageView, MissingVoter, NextPhaseView, NodeStatus,
        NodeView, Obstacle, OperationStatus, OperationView, OperationsView, OriginView, Outage,
        OutcomeView, PhaseCostView, PhaseView, PlacementRow, ProgressView, ReplicaView, RoleView,
        RouteView, SafetyView, ScenarioView, SentMessageView, ShardView, SleepersView,
        SleepingRangeView, Statement, TrafficView, Trouble, View, ViolationView, WhyView,
        set_title,
    };
    use openraft_simulator_base::wire::{
        LinkFault, LinkOptions, Locations, SentTotals, SimulatedWire,
    };
}

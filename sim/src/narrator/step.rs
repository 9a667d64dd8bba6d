//! The steps that the narrator tells, as data. Each describes the cluster at the moment of its creation.

use crate::scenario::Figure;
use shardscope_core::event::{MergeFailure, OperationOutcome, PlacementStep, Refusal};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Key, KeyRange};
use shardscope_core::operation::{Answer, Operation};
use shardscope_core::placement::{Layout, NodeState};

pub(super) enum Step {
    Election(ShardId, ElectionStep),
    Split {
        parent: ShardId,
        child: ShardId,
        key: Key,
        step: SplitStep,
    },
    Move(ShardId, MoveStep),
    Drain(NodeId, DrainStep),
    Merge {
        left: ShardId,
        right: ShardId,
        step: MergeProgress,
    },
    /// Something did not go as planned. The narrator reports it even if a phase or a script has its own captions.
    Setback(ShardId, Setback),
    /// A command has asked for a split, and placement has not named the new shard yet.
    SplitRequested(ShardId, Key),
    Requested(Key, Operation),
    Late {
        key: Key,
        operation: Operation,
        has_begun: bool,
    },
    Answered {
        key: Key,
        operation: Operation,
        reply: Reply,
    },
    Load {
        is_on: bool,
    },
    Benefit {
        figure: Figure,
        before: u64,
        after: u64,
    },
}

#[derive(Clone, PartialEq, Eq)]
pub(super) enum ElectionStep {
    /// These followers hear from no leader, and are enough to elect one.
    Silence(Vec<NodeId>),
    PreVote(NodeId),
    Campaign {
        node: NodeId,
        term: u64,
    },
    Vote {
        voter: NodeId,
        candidate: NodeId,
        is_granted: bool,
    },
    Won(NodeId),
    /// A command made this node campaign, and no new leader was elected.
    NotWon(NodeId),
}

pub(super) enum DrainStep {
    Started,
    Complete,
    Ended,
    /// The text is placement's own note.
    Stuck(String),
}

pub(super) enum SplitStep {
    Proposed,
    FirstApplied(NodeId),
    AllApplied,
    ChildLeads,
    RouteRefused,
    Done { left: KeyRange, right: KeyRange },
}

pub(super) enum MoveStep {
    Requested(Layout),
    TransferRequested(NodeId),
    Balancing { from: NodeId, to: NodeId, is_replica: bool },
    Created(NodeId),
    SnapshotInstalled(NodeId),
    CaughtUp(Vec<NodeId>),
    Promoted(Vec<NodeId>),
    LeftJoint { voters: usize },
    Transferring(NodeId),
    Removed(Vec<NodeId>),
    Deleted(Vec<NodeId>),
    Done { layout: Layout, leader: NodeId },
    Leads(NodeId),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum MergeProgress {
    Started,
    FreezeProposed,
    Frozen,
    Confirmed,
    AbsorbProposed,
    Absorbed,
    Done,
}

#[derive(Clone, PartialEq, Eq)]
pub(super) enum Setback {
    /// A new leader proposes a split whose first entry never reached its log.
    SplitLost {
        first: NodeId,
        again: NodeId,
    },
    MergeCancelled(MergeFailure),
    LearnerGivenUp(NodeId),
    Replacing {
        lost: NodeId,
        state: NodeState,
        spare: NodeId,
    },
    Refused(PlacementStep, Refusal),
    TransferFailed(NodeId),
    /// A change makes no progress. The text is placement's own note.
    Stuck(String),
}

/// How a request ended.
pub(super) struct Reply {
    pub(super) outcome: OperationOutcome,
    pub(super) answer: Option<Answer>,
    pub(super) took_ns: u64,
}

//! The steps that the narrator tells, as data. Each describes the cluster at the moment of its creation.

use super::nodes::Nodes;
use crate::cluster::Cluster;
use crate::command::Command;
use crate::course::stage::{Attempt, Exchange, Mismatch, NoVote};
use shardscope_core::event::{MergeFailure, PlacementStep, Refusal, Role};
use shardscope_core::id::{ClientId, NodeId, ShardId};
use shardscope_core::key::{Key, KeyRange};
use shardscope_core::majority::is_majority;
use shardscope_core::message::ShardLocation;
use shardscope_core::placement::RequestResult;
use shardscope_core::placement::changes::Reason;
use shardscope_core::raft::rows::min_replica_id;
use shardscope_core::raft::types::Entry;
use shardscope_core::traffic::{Endpoint, ExternalPeer, MessageKind};

pub(crate) enum Step {
    Phase(PhaseStep),
    Election(ShardId, ElectionStep),
    Takeover(ShardId, TakeoverStep),
    Split(Cut, SplitStep),
    Move(ShardId, MoveStep),
    Drain(NodeId, DrainStep),
    /// `index` is that of the merge's last applied entry.
    Merge {
        left: ShardId,
        right: ShardId,
        index: u64,
        step: MergeProgress,
    },
    /// A former leader has entries that the new one lacks.
    Divergence {
        shard: ShardId,
        node: NodeId,
        entries: Vec<Entry>,
        /// What has overwritten them: the new leader's `log` or its `snapshot`.
        overwritten_by: Option<&'static str>,
    },
    /// Something did not go as planned. The narrator reports it even if a scenario or a script leaves it out.
    Setback(ShardId, Setback),
    /// A command has asked for a split, and placement has not named the new shard yet.
    SplitRequested(ShardId, Key),
    /// A request that a command has given to a client.
    Request(Exchange, RequestStep),
    /// A message of that request, on its way to the replica that serves it.
    Hop(ClientId, Key, Hop),
    /// What becomes of a replica that has missed a change.
    CatchUp(NodeId, ShardId, CatchUpStep),
    /// Placement has found that a shard needs a split.
    Overloaded(ShardId, Reason),
    /// A command has dropped this message.
    Drop(Flight, DropStep),
    /// The way of that client's write through the log, as this entry.
    Write(ShardId, Entry, WriteStep),
    /// The leader has received that client's read.
    Confirming(ShardId, NodeId),
    Load {
        is_on: bool,
    },
    Background(Background),
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum PhaseStep {
    Start,
    Elected(NodeId),
    Committed { index: u64 },
    Split(Cut, SplitStep),
    Move(MoveStep),
    End { phase: u8, leaders: Nodes, keys: u64, result: PhaseResult },
}

/// What a phase has left.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PhaseResult {
    AsPlanned,
    /// Commands have given the cluster another layout.
    OwnLayout,
    /// After the last phase, this node still gets most requests.
    Uneven(NodeId),
    /// After the last phase, one node still gets all requests, because they are for this key.
    OneKey(Key),
    /// After the last phase, one shard at a time gets all requests, because the keys only increase.
    IncreasingKeys,
}

/// A step that is told only if a scenario asks for it. Otherwise it would be noise, or the engine's statement says it.
#[derive(Clone, Copy)]
pub(crate) enum Background {
    Crashed(NodeId),
    /// With held timers, after which no node leads, but a majority can elect one.
    LeftLeaderless(NodeId),
    LostDisk(NodeId),
    Restarted(NodeId),
    RestartedEmpty(NodeId),
    Isolated(NodeId),
    /// The first side of a partition, all other nodes, and the number of sides.
    Separated(Nodes, Nodes, usize),
    Timers {
        are_held: bool,
    },
    Healed,
    ClocksAhead(Nodes),
    Written(Exchange),
    Rerouted(Reroute),
    Compacted(ShardId, NodeId),
    Woke(ShardId),
    Slept(ShardId),
}

impl Background {
    pub(super) fn of(command: &Command, cluster: &Cluster) -> Option<Self> {
        let needs_election = || {
            let roles: Vec<_> = cluster
                .replicas()
                .iter()
                .filter_map(|it| Some((it.address.node.0, it.raft.as_ref()?.role)))
                .collect();
            let has_majority = |side: &Vec<u16>| {
                let here = roles.iter().filter(|it| side.contains(&it.0)).count();
                is_majority(here, cluster.options.voters.into())
            };
            roles.iter().all(|it| it.1 != Role::Leader)
                && cluster.connected_groups().iter().any(has_majority)
        };
        Some(match *command {
            Command::Crash { node } if cluster.holds_timers() && needs_election() => {
                Self::LeftLeaderless(node)
            }
            Command::Crash { node } => Self::Crashed(node),
            Command::LoseDisk { node } => Self::LostDisk(node),
            Command::Restart { node }
                if cluster.node(node).is_ok_and(|it| min_replica_id(it.disk()).is_none()) =>
            {
                Self::RestartedEmpty(node)
            }
            Command::Restart { node } => Self::Restarted(node),
            Command::Isolate { node } if cluster.wire.is_connected(node, ExternalPeer::Clients) => {
                Self::Isolated(node)
            }
            Command::Isolate { .. } | Command::Separate { .. } => {
                let sides = cluster.connected_groups();
                let (first, others) = sides.split_first().filter(|_| sides.len() > 1)?;
                let nodes = |ids: &[u16]| ids.iter().copied().map(NodeId).collect();
                Self::Separated(nodes(first), nodes(&others.concat()), sides.len())
            }
            Command::Heal => Self::Healed,
            Command::HoldTimers => Self::Timers { are_held: true },
            Command::ReleaseTimers => Self::Timers { are_held: false },
            _ => return None,
        })
    }
}

/// A client has replaced its route to a shard.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Reroute {
    pub(super) client: ClientId,
    pub(super) shard: ShardId,
}

pub(crate) enum Hop {
    /// The node sends the response of this attempt.
    Refusal(Attempt),
    Lookup(Endpoint),
    Located(Endpoint, Option<ShardLocation>),
    /// `silent` has not answered the attempt before this one.
    Retry {
        attempt: Attempt,
        silent: Option<NodeId>,
    },
}

#[derive(Clone, Copy)]
pub(crate) enum CatchUpStep {
    /// It has applied the split that creates this shard.
    Split(ShardId),
    /// It has applied the entry that absorbs this shard.
    Merge(ShardId),
    /// A snapshot has given it this range instead of its old one.
    Snapshot(KeyRange),
    /// A snapshot has given the node these keys of a shard that was split off meanwhile.
    SecondSnapshot(KeyRange),
    /// The message with this id tells it of its removal.
    Told(u64),
    Destroyed {
        had_data: bool,
    },
    /// Its tombstone refuses a message of this node, with the reply that has this id.
    Refuses(NodeId, u64),
}

/// A message between two replicas, without its content.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Flight {
    pub(super) shard: ShardId,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) kind: MessageKind,
    pub(super) is_reply: bool,
}

#[derive(Clone, Copy)]
pub(crate) enum DropStep {
    Lost,
    /// By the message with this id.
    Replaced(u64),
    NotReplaced,
}

#[derive(Clone, Copy)]
pub(crate) enum RequestStep {
    Queued,
    Late { has_begun: bool },
    Answered,
}

#[derive(Clone, Copy)]
pub(crate) enum WriteStep {
    Logged(NodeId),
    Copied(NodeId),
    Majority {
        flushed: usize,
        voters: usize,
    },
    /// The leader reaches no further voter.
    Minority {
        flushed: usize,
        voters: usize,
    },
    Applied(NodeId),
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum ElectionStep {
    /// These followers hear from no leader, and are enough to elect one.
    Silence(Nodes),
    /// The same while their timers are held.
    Held(Nodes),
    /// The shard has two voters, and this one is down.
    HalfLost(NodeId),
    PreVote(NodeId),
    Campaign {
        node: NodeId,
        term: u64,
    },
    Vote {
        voter: NodeId,
        candidate: NodeId,
        refusal: Option<NoVote>,
    },
    /// None of these candidates can win this term.
    SplitVote(Nodes, u64),
    Won(NodeId),
    /// A command made this node campaign, and no new leader was elected.
    NotWon {
        node: NodeId,
        is_held: bool,
    },
}

pub(crate) enum TakeoverStep {
    SteppedDown(NodeId),
    /// With held timers, a leader without a majority stays, but refuses writes.
    LeaseEnded(NodeId),
    /// The leader has seen this higher term.
    Deposed(NodeId, u64),
    /// A majority has this entry of an older term, but none of the leader's own.
    OldEntry {
        entry: Entry,
        flushed: usize,
        voters: usize,
    },
    /// The leader has applied its empty entry, which has this index.
    FirstCommit(NodeId, u64),
    Mismatch(Mismatch),
    /// A follower has lost this entry. The flag says whether a majority had it.
    Overwritten(NodeId, Entry, bool),
}

pub(crate) enum DrainStep {
    Started,
    Complete,
    Ended,
    /// The text is placement's own note.
    Stuck(String),
}

/// Where a split divides which shard.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cut {
    pub(super) parent: ShardId,
    pub(super) child: ShardId,
    pub(super) key: Key,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum SplitStep {
    Proposed,
    FirstApplied {
        node: NodeId,
        index: u64,
    },
    AllApplied,
    ChildLeads(NodeId),
    /// The leader has applied a write of this client under the new version, which the client does not know.
    WritePassed(ClientId, Key, ShardId, u64),
    /// A node refuses this client's request for a key that has moved.
    Refusing(ClientId, Key, NodeId),
    Rerouted(Reroute),
    Done {
        left: KeyRange,
        right: KeyRange,
    },
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum MoveStep {
    Requested { voters: Nodes, learners: Nodes },
    TransferRequested(NodeId),
    Balancing { from: NodeId, to: NodeId, is_replica: bool, reason: Reason },
    Created(NodeId),
    SnapshotSent,
    HasData(Nodes),
    Promoting(Nodes),
    Joint { index: u64 },
    LeftJoint { index: u64, voters: usize },
    Transferring { from: NodeId, to: NodeId },
    Removed(Nodes),
    Deleted(Nodes),
    Done { voters: Nodes, learners: Nodes, leader: NodeId },
    Leads(NodeId),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum MergeProgress {
    Started,
    FreezeProposed,
    Frozen,
    Confirmed,
    AbsorbProposed,
    Absorbed,
    Done,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Setback {
    /// A new leader proposes a split whose first entry never reached its log.
    SplitLost {
        first: NodeId,
        again: NodeId,
    },
    MergeCancelled(MergeFailure),
    LearnerGivenUp(NodeId),
    Replacing {
        reason: Reason,
        spare: NodeId,
    },
    /// Placement has crashed during a change.
    PlacementDown,
    PlacementBack,
    Refused(PlacementStep, Refusal),
    TransferFailed(NodeId),
    /// The result of a command, if no event has told it.
    NotCarriedOut(RequestResult),
    /// A change makes no progress. The text is placement's own note.
    Stuck(String),
}

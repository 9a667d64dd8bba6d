//! The events of a run, as plain data with stable names.
//!
//! Nodes, clients and placement record them in a trace. The checkers, the page and tests read them. The digest of a run
//! covers these values, so their integers have a fixed width.

mod merge;
mod properties;
mod request_result;
mod table;
mod text;

use serde::{Deserialize, Serialize};

pub use merge::{MergeFailure, MergeStep};
pub use request_result::RequestResult;
#[doc(hidden)]
pub use text::HOT_SPOT_MOVES;

use table::events;

use crate::id::{ClientId, NodeId, ReplicaId, ShardId};
use crate::key::{Descriptor, Epoch, Key, KeyRange};
use crate::operation::{Answer, Change, Operation, WriteAnswer};
use crate::time::Time;
use crate::traffic::{Endpoint, ExternalPeer, LinkFaults, MessageKind, Traffic};

/// Something that happened during a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// Sequence number, from 1.
    pub seq: u64,
    /// When it happened.
    pub time: Time,
    /// What happened.
    pub kind: EventKind,
}

/// The content of a log entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum EntryKind {
    /// A client's write.
    Data,
    /// A membership change.
    Membership,
    /// A split.
    Split,
    /// The empty first entry of a new leader.
    Blank,
    /// A step of a merge.
    Merge(MergeStep),
}

/// The raft role of a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Role {
    /// Leads the shard and serves clients.
    Leader,
    /// Follows the leader and votes.
    Follower,
    /// Asks for votes.
    Candidate,
    /// Follows the leader without voting.
    Learner,
}

/// How a replica was created or started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Origin {
    /// As part of the initial cluster.
    Bootstrap,
    /// By a split.
    Split,
    /// By the first message for it, without data.
    Message,
    /// From the disk, when its node started or it stepped down.
    Restart,
}

/// Why a message was dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum DropReason {
    /// Its link was cut.
    LinkCut,
    /// The receiver is not running.
    NobodyThere,
    /// It is a reply, and its caller has stopped waiting.
    TooLate,
    /// Its link loses some messages.
    Lost,
    /// A command dropped the message.
    Taken,
}

/// How a client's operation ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum OperationOutcome {
    /// Applied and acknowledged.
    Ok,
    /// Certainly not applied.
    Failed,
    /// Possibly applied.
    Unknown,
}

// Each kind with its fields, its stable name, and its text. A text that needs more than the fields is in `text.rs`.
// New kinds come last: the digests of saved runs depend on the order.
events! {
    /// A phase of the reference scenario started.
    PhaseStarted { phase: u8 } => "phase_started", "phase {phase} started";
    /// A phase of the reference scenario completed.
    PhaseCompleted { phase: u8 } => "phase_completed", "phase {phase} complete";
    /// A node started from its disk.
    NodeStarted { node: NodeId, replicas: u32 } => "node_started";
    /// A node crashed.
    NodeCrashed { node: NodeId, unflushed: u32 } => "node_crashed";
    /// A node was paused.
    NodePaused { node: NodeId } => "node_paused", "{node} paused";
    /// A paused node was resumed.
    NodeResumed { node: NodeId } => "node_resumed", "{node} resumed";
    /// A link was cut, or a part of its traffic.
    LinkCut { traffic: Traffic } => "link_cut", "link {traffic} cut";
    /// A node was cut off from all clients or from placement.
    NodeCutOff { node: NodeId, from: ExternalPeer } => "node_cut_off", "{node} cut off from {from}";
    /// A node can reach the clients or placement again.
    NodeReconnected { node: NodeId, to: ExternalPeer } => "node_reconnected", "{node} reconnected to {to}";
    /// All faults of all links were removed.
    LinksHealed {} => "links_healed", "all links healed";
    /// A replica was created, or started from disk.
    ReplicaStarted {
        node: NodeId,
        shard: ShardId,
        replica: ReplicaId,
        origin: Origin,
        range: Option<KeyRange>,
        epoch: Epoch,
    } => "replica_started";
    /// A replica was destroyed. Its id is never reused.
    ReplicaDestroyed { node: NodeId, shard: ShardId, replica: ReplicaId, epoch: Epoch } => "replica_destroyed",
        "{node} destroyed {shard} {replica}";
    /// A leader restarted as a follower, because it had lost contact with its quorum or could not complete a transfer.
    SteppedDown { node: NodeId, shard: ShardId, replica: ReplicaId } => "stepped_down",
        "{node} stepped down as leader of {shard}";
    /// A replica's role or term changed.
    RoleChanged { node: NodeId, shard: ShardId, replica: ReplicaId, role: Role, term: u64 } => "role_changed";
    /// A replica applied an entry. `digest` covers its data and does not depend on their order.
    Applied {
        node: NodeId,
        shard: ShardId,
        replica: ReplicaId,
        index: u64,
        term: u64,
        kind: EntryKind,
        digest: u64,
    } => "applied", "{node} applied {shard} entry {index} ({kind:?})";
    /// A replica applied a client's write. `version` is the epoch version that the write named.
    /// `fresh` is false for a retry, which returns the stored answer.
    WriteApplied {
        node: NodeId,
        shard: ShardId,
        replica: ReplicaId,
        index: u64,
        client: ClientId,
        serial: u64,
        key: Key,
        change: Change,
        answer: WriteAnswer,
        version: u64,
        fresh: bool,
    } => "write_applied";
    /// A replica applied an entry that named a stale epoch, without effect.
    StaleRefused { node: NodeId, shard: ShardId, index: u64, epoch: Epoch, current: Epoch } => "stale_refused",
        "{node} {shard}: an entry had no effect: it names epoch {epoch}, but the epoch is {current}";
    /// A leader proposed a split. Until the split is applied, the shard accepts no writes.
    SplitProposed { node: NodeId, shard: ShardId, key: Key, child: ShardId } => "split_proposed",
        "{node} proposes to split {shard} at {key} into {child}";
    /// A leader started to transfer its leadership. Until there is a new leader, the shard accepts
    /// no writes.
    TransferStarted { node: NodeId, shard: ShardId, to: NodeId } => "transfer_started",
        "{node} transfers the leadership of {shard} to {to}";
    /// A replica applied a split. `before` is the digest of the parent's data before the split,
    /// `left` and `right` are the digests of the two halves. `born` is whether the split created
    /// the child's replica on this node.
    SplitApplied {
        node: NodeId,
        parent: Box<Descriptor>,
        child: Box<Descriptor>,
        replica: ReplicaId,
        index: u64,
        born: bool,
        before: u64,
        left: u64,
        right: u64,
    } => "split_applied";
    /// A replica applied a membership change.
    MembershipApplied { node: NodeId, descriptor: Descriptor, replica: ReplicaId, index: u64 } => "membership_applied";
    /// A replica's snapshot became durable.
    SnapshotTaken { node: NodeId, shard: ShardId, replica: ReplicaId, index: u64 } => "snapshot_taken",
        "{node} took a snapshot of {shard} at entry {index}";
    /// A replica installed a snapshot from its leader, and it became durable.
    SnapshotInstalled {
        node: NodeId,
        shard: ShardId,
        replica: ReplicaId,
        index: u64,
        term: u64,
        range: KeyRange,
        epoch: Epoch,
        keys: u64,
        digest: u64,
    } => "snapshot_installed";
    /// A node refused a snapshot because its range overlaps another replica on the node.
    SnapshotRefused { node: NodeId, shard: ShardId, overlaps: ShardId } => "snapshot_refused",
        "{node} refused a snapshot of {shard}, because it overlaps {overlaps} on this node";
    /// A message was sent.
    MessageSent {
        id: u64,
        kind: MessageKind,
        reply: bool,
        shard: Option<ShardId>,
        from: Endpoint,
        to: Endpoint,
        bytes: u32,
    } => "message_sent";
    /// A message arrived.
    MessageDelivered {
        id: u64,
        kind: MessageKind,
        reply: bool,
        shard: Option<ShardId>,
        from: Endpoint,
        to: Endpoint,
    } => "message_delivered";
    /// A message was dropped.
    MessageDropped { id: u64, reason: DropReason } => "message_dropped", "message {id} dropped: {reason}";
    /// A client started an operation. `key` is the first key of a scan.
    Invoked { client: ClientId, serial: u64, key: Key, operation: Operation } => "invoked";
    /// A client received a page of a scan: all pairs from `start` up to, but not including, `next`.
    Scanned { client: ClientId, serial: u64, start: Key, next: Key, pairs: Vec<(Key, u64)> } => "scanned";
    /// A client's operation ended. `answer` is set if the operation succeeded.
    Completed {
        client: ClientId,
        serial: u64,
        key: Key,
        operation: Operation,
        outcome: OperationOutcome,
        answer: Option<Answer>,
        attempts: u32,
    } => "completed";
    /// A client updated a route from a reply.
    RouteRepaired { client: ClientId, shard: ShardId, from: u64, to: u64 } => "route_repaired";
    /// Placement ordered a step.
    PlacementStep { shard: ShardId, step: PlacementStep } => "placement_step", "placement, {shard}: {step}";
    /// A shard was hot for several reports in a row. A split at `key` would divide the load.
    ShardHot { shard: ShardId, operations_per_second: u32, key: Key } => "shard_hot",
        "placement: {shard} is hot, {operations_per_second} operations/s: a split at {key} would balance it";
    /// Placement moves a replica, or only the leadership, to balance the nodes.
    BalanceMoves { shard: ShardId, from: NodeId, to: NodeId, replica: bool } => "balance_moves";
    /// A shard has reached its target layout.
    PlacementReached { shard: ShardId } => "placement_reached", "placement, {shard}: target reached";
    /// The faults of one link were removed, or of a part of its traffic.
    LinkHealed { traffic: Traffic } => "link_healed", "link {traffic} healed";
    /// The messages on a link are held back, or a part of them.
    LinkHeld { traffic: Traffic } => "link_held", "link {traffic} held";
    /// The messages on a link are no longer held back.
    LinkReleased { traffic: Traffic } => "link_released", "link {traffic} released";
    /// A link's latency was increased by `by_ns`.
    LinkSlowed { from: NodeId, to: NodeId, by_ns: u64 } => "link_slowed";
    /// A link started to lose, duplicate and reorder messages.
    LinkSpoiled { from: NodeId, to: NodeId, lossy: LinkFaults } => "link_spoiled";
    /// A message was delayed by `by_ns`.
    MessageDelayed { id: u64, by_ns: u64 } => "message_delayed";
    /// A message was duplicated. `copy` is the id of the second one.
    MessageDuplicated { id: u64, copy: u64 } => "message_duplicated", "message {id} duplicated as {copy}";
    /// A held message was released.
    MessageReleased { id: u64 } => "message_released", "message {id} released";
    /// The flush latency of a disk was changed.
    DiskSlowed { node: NodeId, flush_latency_ns: u64 } => "disk_slowed";
    /// A disk stopped flushing: nothing becomes durable.
    DiskHeld { node: NodeId } => "disk_held", "{node}'s disk is stuck";
    /// A disk flushes again.
    DiskReleased { node: NodeId } => "disk_released", "{node}'s disk works again";
    /// A disk is full.
    DiskFilled { node: NodeId } => "disk_filled", "{node}'s disk is full";
    /// A disk has free space again.
    DiskFreed { node: NodeId } => "disk_freed", "{node}'s disk has free space again";
    /// A disk lost all its data.
    DiskLost { node: NodeId } => "disk_lost", "{node}'s disk lost all its data";
    /// Placement told a node with an empty disk the first replica id that can be on that disk.
    NodeJoined {
        node: NodeId,
        #[serde(rename = "floor")]
        min_replica_id: ReplicaId,
    } => "node_joined", "{node} joined with an empty disk: it accepts only replicas from {min_replica_id} on";
    /// A node's clock was set.
    ClockSet { node: NodeId, offset_ns: i64, drift_ppm: i32 } => "clock_set";
    /// A command triggered a replica's election timeout.
    ElectionForced { node: NodeId, shard: ShardId, replica: ReplicaId } => "election_forced",
        "a command made {node} campaign for {shard}";
    /// A replica stopped applying entries. It still appends them to its log.
    ApplyHeld { node: NodeId, shard: ShardId, replica: ReplicaId } => "apply_held", "{node} stopped applying {shard}";
    /// A replica applies entries again.
    ApplyReleased { node: NodeId, shard: ShardId, replica: ReplicaId } => "apply_released",
        "{node} applies {shard} again";
    /// Placement or a leader refused a step as unsafe.
    StepRefused { shard: ShardId, step: PlacementStep, why: Refusal } => "step_refused",
        "placement, {shard}: refused to {step}, because {why}";
    /// Placement crashed.
    PlacementCrashed { unflushed: u32 } => "placement_crashed";
    /// Placement restarted from its disk.
    PlacementRestarted {} => "placement_restarted", "placement restarted from its disk";
    /// An idle replica went to sleep: its raft group was stopped.
    ReplicaSlept { node: NodeId, shard: ShardId, replica: ReplicaId } => "replica_slept", "{node} lets {shard} sleep";
    /// A sleeping replica was woken by a request, or because it lost its leader. It restarts from
    /// its disk.
    ReplicaWoke { node: NodeId, shard: ShardId, replica: ReplicaId } => "replica_woke", "{node} wakes {shard}";
    /// A node dropped a split that it had proposed: it does not lead, or no quorum has answered it recently.
    SplitDropped { node: NodeId, shard: ShardId } => "split_dropped",
        "{node} does not split {shard}: it does not lead, or has lost its quorum";
    /// An event that is specific to the application, described in its own words.
    Noted { text: String } => "noted";
    /// A node's process started. Only recordings of real processes have this event and the next three.
    ProcessStarted { node: NodeId } => "process_started", "a process of {node} is recorded from here on";
    /// A node's process ended, for any reason. If it recorded nothing afterwards, it may be paused instead.
    ProcessEnded { node: NodeId, may_be_frozen: bool } => "process_ended";
    /// A node's store is stuck: its writes or applies do not complete.
    StoreStuck { node: NodeId } => "store_stuck", "the log store of {node} is stuck";
    /// A node's store works again after it was stuck.
    StoreReleased { node: NodeId } => "store_released", "the log store of {node} works again";
    /// Placement began to merge two shards.
    MergeStarted { left: ShardId, right: ShardId } => "merge_started", "placement begins to merge {right} into {left}";
    /// A leader proposed a step of a merge with the `other` shard.
    MergeProposed { node: NodeId, shard: ShardId, step: MergeStep, other: ShardId } => "merge_proposed";
    /// A node could not commit a merge step that it had proposed: it does not lead, or no quorum has answered it
    /// recently.
    MergeDropped { node: NodeId, shard: ShardId } => "merge_dropped",
        "{node} could not commit its proposal in {shard}: it does not lead, or has lost its quorum";
    /// A replica applied the entry that freezes its shard at `version`. It serves no request from now on.
    ShardFrozen {
        node: NodeId,
        shard: ShardId,
        replica: ReplicaId,
        index: u64,
        version: u64,
        into: ShardId,
    } => "shard_frozen", "{node} applied the freeze of {shard} for the merge into {into}";
    /// A replica applied the entry that absorbs its right neighbour.
    MergeApplied {
        node: NodeId,
        merged: Box<Descriptor>,
        absorbed: Box<Descriptor>,
        replica: ReplicaId,
        index: u64,
    } => "merge_applied";
    /// A replica applied an entry that raises its shard's version, so that a pending merge cannot take effect.
    ShardFenced { node: NodeId, descriptor: Descriptor, replica: ReplicaId, index: u64 } => "shard_fenced";
    /// A frozen replica applied the entry that thaws its shard. That raises the version too.
    ShardThawed { node: NodeId, descriptor: Descriptor, replica: ReplicaId, index: u64 } => "shard_thawed";
    /// Placement learned that the merge is applied.
    MergeCompleted { left: ShardId, right: ShardId } => "merge_completed", "placement: {right} is merged into {left}";
    /// Placement cancelled a merge. Both shards remain, and neither is frozen.
    MergeCancelled { left: ShardId, right: ShardId, why: MergeFailure } => "merge_cancelled",
        "the merge of {right} into {left} is cancelled, because {why}";
    /// Placement abandoned a leadership transfer, because no leader answered or the leader changed meanwhile.
    TransferDropped { shard: ShardId, to: NodeId } => "transfer_dropped",
        "placement, {shard}: gave up the transfer to {to}, because no leader answered, or the leader changed meanwhile";
    /// A node's disk was replaced by an old copy of it.
    DiskRestored { node: NodeId } => "disk_restored", "{node}'s disk was replaced by an old copy";
    /// Placement's disk was replaced by an empty one, or by an old copy.
    PlacementDiskReplaced { is_empty: bool } => "placement_disk_replaced";
    /// A bit flipped in the stored rows of a replica.
    BitFlipped { node: NodeId, shard: ShardId, replica: ReplicaId } => "bit_flipped",
        "a bit of {shard} flipped on {node}'s disk";
    /// A node began to ask whether its disk is an old copy. It starts once it knows.
    DiskCheckStarted { node: NodeId } => "disk_check_started", "{node} asks the others whether its data are up to date";
    /// A node learned from `witness` that its disk is an old copy.
    OldDiskFound { node: NodeId, witness: Endpoint } => "old_disk_found",
        "{node}'s data are an old copy: {witness} has seen a later state";
    /// A node gave up a replica whose rows are damaged or old.
    ReplicaLost { node: NodeId, shard: ShardId, replica: ReplicaId } => "replica_lost",
        "{node} does not use its replica {replica} of {shard}, which is damaged or old";
    /// Placement found its disk empty or old, and has learned its state from the nodes.
    PlacementRebuilt {} => "placement_rebuilt",
        "placement's data were missing or old, so it has rebuilt them from the nodes";
    /// An operator took a node out of service.
    DrainStarted { node: NodeId } => "drain_started", "placement drains {node}";
    /// A node that is out of service has no replicas left.
    NodeDrained { node: NodeId } => "node_drained", "{node} is drained";
    /// An operator returned a node to service.
    DrainEnded { node: NodeId } => "drain_ended", "{node} is in service again";
    /// A shard has too many keys, so placement splits it at `key`.
    ShardLarge { shard: ShardId, keys: u64, key: Key } => "shard_large",
        "placement: {shard} has {keys} keys, and will be split at {key}";
    /// Placement has stored the result of an operator's request. `change` names the request in a few words.
    RequestEnded { ticket: u64, change: String, result: RequestResult } => "request_ended";
    /// No replica campaigns because of a timeout from now on.
    TimersHeld {} => "timers_held", "the election timers are held";
    /// The election timers run again.
    TimersReleased {} => "timers_released", "the election timers run again";
    /// A shard is hot, but its requests move through the keys, so placement does not split it.
    HotSpotMoves { shard: ShardId, operations_per_second: u32 } => "hot_spot_moves";
}

/// A single change that placement orders.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs, reason = "the names of the fields say what they hold")]
pub enum PlacementStep {
    /// Split a shard.
    Split { key: Key, child: ShardId },
    /// Add a learner.
    AddLearner { node: NodeId, replica: ReplicaId },
    /// Turn learners into voters.
    Promote { nodes: Vec<NodeId> },
    /// Transfer leadership.
    Transfer { to: NodeId },
    /// Remove replicas from the membership.
    Remove { nodes: Vec<NodeId> },
    /// Leave a joint configuration that an interrupted change left behind.
    LeaveJoint {},
    /// Destroy a replica that is no longer a member.
    Destroy { node: NodeId, replica: ReplicaId },
    /// Remove a learner that does not catch up.
    RollBack { node: NodeId, replica: ReplicaId },
    /// Take a step of a merge with the `other` shard.
    Merge { step: MergeStep, other: ShardId },
}

/// Why a step was refused. Nothing was done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Refusal {
    /// Too few voters are live (TiKV: `check_conf_change` in `fsm/peer.rs`).
    NoQuorum {
        /// Number of live voters.
        live: u16,
        /// Number of all voters.
        voters: u16,
    },
    /// The transfer's target has not answered for too long.
    Silent,
    /// The transfer's target did not confirm in time that it can store and apply entries.
    Stalled,
    /// The transfer's target is too far behind.
    Behind {
        /// Number of missing entries.
        entries: u64,
    },
    /// The transfer's target is a learner.
    Learner,
    /// The transfer's target is not a member of the shard.
    NotAMember,
    /// Another membership change is in progress.
    ChangePending,
    /// The order gives a new shard or replica an id that is already in use.
    IdInUse,
}

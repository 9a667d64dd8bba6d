//! Collects facts for the checkers that are not events, such as rows on disks and promises between replicas.
//!
//! A host passes `Probe::default()`, which is off and creates no fact.
//!
//! The checkers see facts and events together, in the order in which they happened. Facts are in no digest and no
//! recording, and nothing in the cluster depends on them, so a run is the same with or without a probe.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;

use crate::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use crate::key::{Key, KeyRange, Member};
use crate::runtime::{Owner, Time};
use crate::trace::Trace;

/// A handle that collects the facts of one run; cheap to clone. The default is off.
#[derive(Clone, Default)]
pub struct Probe(Option<Rc<Listener>>);

struct Listener {
    trace: Trace,
    facts: RefCell<Vec<Timed>>,
}

/// A fact, and how many events there were before it.
#[doc(hidden)]
pub type Timed = (u64, Fact);

impl Probe {
    /// A probe that is on. Its facts are ordered among the events of `trace`.
    #[doc(hidden)]
    pub fn attached_to(trace: &Trace) -> Self {
        Self(Some(Rc::new(Listener { trace: trace.clone(), facts: RefCell::default() })))
    }

    /// Whether the probe is on.
    #[doc(hidden)]
    pub fn is_on(&self) -> bool {
        self.0.is_some()
    }

    /// Records a fact, if the probe is on.
    #[doc(hidden)]
    pub fn record(&self, fact: impl FnOnce() -> Fact) {
        if let Some(listener) = &self.0 {
            let fact = fact();
            listener.facts.borrow_mut().push((listener.trace.seq(), fact));
        }
    }

    /// Swaps the collected facts, in order, with the empty list `facts`.
    #[doc(hidden)]
    pub fn take(&self, facts: &mut Vec<Timed>) {
        if let Some(listener) = &self.0 {
            std::mem::swap(&mut *listener.facts.borrow_mut(), facts);
        }
    }
}

/// Something that the checkers must know and that is not an event.
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum Fact {
    /// A node wrote a batch of rows to its disk. It is not durable yet.
    Written {
        /// The node with the disk.
        node: NodeId,
        /// The owner of the task that wrote it: the node or one of its replicas.
        by: Owner,
        /// The changes, in order.
        rows: Rc<Vec<RowFact>>,
    },
    /// The oldest batch that was not durable is durable now.
    Durable {
        /// The node with the disk.
        node: NodeId,
        /// The changes, as in [`Written`](Self::Written).
        rows: Rc<Vec<RowFact>>,
    },
    /// A node crashed and lost what was not durable.
    Crashed {
        /// The node.
        node: NodeId,
    },
    /// A node lost its disk.
    DiskLost {
        /// The node.
        node: NodeId,
    },
    /// The rows of a replica can no longer be used.
    ReplicaLost {
        /// The replica's node.
        node: NodeId,
        /// The replica.
        replica: ReplicaId,
    },
    /// A replica applied an entry.
    Applied {
        /// The replica.
        address: ReplicaAddress,
        /// Term and index of the entry.
        at: LogPoint,
        /// Digest of the entry.
        digest: u64,
    },
    /// A replica sends a reply to another one that contains a promise.
    ReplySent {
        /// The replica that answers.
        address: ReplicaAddress,
        /// The promise. What it claims must be durable by now.
        promise: Promise,
    },
    /// A node starts from its disk.
    NodeStarted {
        /// The node.
        node: NodeId,
        /// The live replicas on its disk.
        found: Vec<Found>,
    },
    /// A raft message reaches a replica.
    MessageRouted {
        /// The replica that receives it.
        address: ReplicaAddress,
        /// The shard that the message is for.
        shard: ShardId,
        /// The replica that the message is for.
        to: ReplicaId,
        /// The sender; `None` if it is not a member yet.
        from: Option<ReplicaId>,
    },
    /// The contents of a replica's state.
    StateContents {
        /// The replica.
        address: ReplicaAddress,
        /// Index of the last entry that it has applied.
        index: u64,
        /// The contents.
        contents: StateContents,
    },
    /// A node tells a client that an operation is done.
    Answered {
        /// The replica that served it.
        address: ReplicaAddress,
        /// The operation and its reply.
        answered: Answered,
    },
    /// From now on, the cluster can serve exactly these keys.
    ServableKeys {
        /// The ranges of their shards.
        ranges: Rc<Vec<KeyRange>>,
        /// The time of the change.
        at: Time,
    },
    /// The state of the whole cluster, at intervals.
    ClusterState(Rc<ClusterState>),
    /// An operator's command was accepted.
    CommandGiven {
        /// Counts these commands.
        number: usize,
        /// What it asks for.
        goal: Rc<Goal>,
    },
    /// The operator has learned the result of a command.
    CommandEnded {
        /// As in [`CommandGiven`](Self::CommandGiven).
        number: usize,
        /// What the result says.
        claim: Claim,
    },
    /// What is left of a replica after the step in which it was destroyed.
    ReplicaRemains {
        /// The replica.
        address: ReplicaAddress,
        /// How many of its tasks still run.
        tasks: usize,
        /// How many of its timers are still set.
        timers: usize,
        /// Whether its node still holds it.
        held: bool,
    },
}

/// What an operator's command asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum Goal {
    /// The shard is split at this key.
    Split(ShardId, Key),
    /// The shard has replicas on exactly these nodes, and those with `true` vote.
    Layout(ShardId, BTreeSet<(NodeId, bool)>),
    /// One of the shards absorbs the other.
    Merge([ShardId; 2]),
    /// The node leads the shard.
    Leader(ShardId, NodeId),
    /// The node has no replicas.
    Drained(NodeId),
    /// A node is in service, which needs no step.
    InService,
}

/// What the result of a command says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum Claim {
    /// The goal was reached.
    Done,
    /// The attempt has failed.
    Cancelled,
    /// The command was refused or replaced. Another one may have reached its goal.
    Abandoned,
    /// Nobody knows.
    Unknown,
}

/// The state of the whole cluster at a moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[doc(hidden)]
pub struct ClusterState {
    /// The time of the run.
    pub at: Time,
    /// The nodes that run, flush their disks and apply entries, and that reach each other, clients and
    /// placement without much delay.
    pub healthy: BTreeSet<NodeId>,
    /// The healthy nodes that placement has no reason to avoid, because they are in service and were not sick recently.
    pub trusted: BTreeSet<NodeId>,
    /// All nodes that are not healthy.
    pub sick: BTreeSet<NodeId>,
    /// The sick nodes that placement counts as down: they do not run, or do not reach it.
    pub down: BTreeSet<NodeId>,
    /// Whether placement runs, and most nodes are healthy enough to store its ledger.
    pub has_placement: bool,
    /// All shards.
    pub shards: Vec<ShardFact>,
}

/// A shard, and placement's target for it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub struct ShardFact {
    /// The shard.
    pub shard: ShardId,
    /// Its range.
    pub range: KeyRange,
    /// Its replicas.
    pub members: Vec<Member>,
    /// While a change of the shard is due: the nodes of its target. Empty if it is only to be split.
    pub target: Option<BTreeSet<NodeId>>,
    /// The nodes that lack a replica of the shard, or have one that they should not have.
    pub misplaced: BTreeSet<NodeId>,
}

impl ShardFact {
    /// Whether the shard has a replica on `node`.
    pub fn is_on(&self, node: NodeId) -> bool {
        self.members.iter().any(|member| member.node == node)
    }
}

/// A live replica on the disk of a node that starts.
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub struct Found {
    /// Its id.
    pub replica: ReplicaId,
    /// Its shard.
    pub shard: ShardId,
    /// Its vote; `None` if it has never voted.
    pub vote: Option<VoteFact>,
    /// The last entry in its snapshot; `None` while it is uninitialized.
    pub snapshot: Option<LogPoint>,
    /// Index of the last entry in its log; 0 if the log is empty.
    pub last: u64,
}

/// The contents of a replica's state, counted key by key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub struct StateContents {
    /// Its range.
    pub range: KeyRange,
    /// How many keys have a value.
    pub keys: u64,
    /// The first and the last key with a value.
    pub outermost: Option<(Key, Key)>,
    /// The sum of the digests of all pairs.
    pub digest: u64,
}

/// An operation that a node has served.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub struct Answered {
    /// How many times its node had started.
    pub start: u32,
    /// When the request reached the node.
    pub arrived: Time,
    /// When the reply leaves the node. The client may know the result from then on.
    pub left: Time,
    /// The keys that the operation reads or writes.
    pub keys: KeyRange,
    /// The epoch version in the request.
    pub version: u64,
    /// The shard's range at that version; `None` if it has changed since.
    pub range: Option<KeyRange>,
    /// The proof that the reply is correct.
    pub proof: ReplyProof,
}

/// The proof that a reply is correct. By the time the reply leaves, the replica may be in a newer term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub struct ReplyProof {
    /// The replica that has the proof.
    pub replica: ReplicaId,
    /// The term of the entry, or of the confirmed leader.
    pub term: u64,
    /// The kind of proof.
    pub kind: ProofKind,
}

/// Kinds of proofs that a reply is correct.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum ProofKind {
    /// The write's entry is applied.
    AppliedEntry,
    /// The write's entry was applied before this retry. Its result is final, even if another replica leads now.
    RetriedWrite,
    /// A quorum confirmed the leader.
    Quorum,
    /// The leader's lease was valid.
    Lease,
    /// The leader sent its follower a read index.
    FollowerRead {
        /// Whether a valid lease was enough for the leader.
        lease: bool,
    },
}

/// A change to the rows of a replica.
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum RowFact {
    /// Its record in the node's catalog.
    Record {
        /// The replica.
        replica: ReplicaId,
        /// Its shard.
        shard: ShardId,
        /// Whether it is destroyed.
        destroyed: bool,
    },
    /// Its vote.
    Vote {
        /// The replica.
        replica: ReplicaId,
        /// The vote.
        vote: VoteFact,
    },
    /// The last entry that it knows to be committed.
    Committed {
        /// The replica.
        replica: ReplicaId,
        /// Term and index of the entry.
        at: LogPoint,
    },
    /// The last purged entry of its log.
    Purged {
        /// The replica.
        replica: ReplicaId,
        /// Term and index of the entry.
        at: LogPoint,
    },
    /// Its snapshot.
    Snapshot {
        /// The replica.
        replica: ReplicaId,
        /// The snapshot.
        snapshot: SnapshotFact,
    },
    /// An entry of its log.
    Entry {
        /// The replica.
        replica: ReplicaId,
        /// Index of the entry.
        index: u64,
        /// The entry.
        entry: EntryFact,
    },
    /// The deletion of some of its entries.
    EntriesDeleted {
        /// The replica.
        replica: ReplicaId,
        /// Index of the first deleted entry.
        from: u64,
        /// Index of the last deleted entry; `u64::MAX` for the end of the log.
        to: u64,
    },
    /// The deletion of all its rows.
    Deleted {
        /// The replica.
        replica: ReplicaId,
    },
}

impl RowFact {
    /// The replica that the row belongs to.
    pub fn replica(&self) -> ReplicaId {
        match self {
            Self::Record { replica, .. }
            | Self::Vote { replica, .. }
            | Self::Committed { replica, .. }
            | Self::Purged { replica, .. }
            | Self::Snapshot { replica, .. }
            | Self::Entry { replica, .. }
            | Self::EntriesDeleted { replica, .. }
            | Self::Deleted { replica } => *replica,
        }
    }
}

/// Term and index of a log entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[doc(hidden)]
pub struct LogPoint {
    /// Term of the entry.
    pub term: u64,
    /// Index of the entry; 0 if there is none.
    pub index: u64,
}

/// A vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub struct VoteFact {
    /// Its term.
    pub term: u64,
    /// The replica that gets the vote.
    pub candidate: ReplicaId,
    /// Whether the candidate is known to have won.
    pub won: bool,
}

impl VoteFact {
    /// Whether a replica may replace the vote `before` by this one. The term never decreases. In the same
    /// term the candidate may only change to one that has won.
    pub fn may_follow(&self, before: &Self) -> bool {
        let winner_now_known = self.won && !before.won;
        let same = self.candidate == before.candidate && self.won == before.won;
        self.term > before.term || (self.term == before.term && (winner_now_known || same))
    }

    /// Whether `replica` has won the election with it.
    pub fn is_won_by(&self, replica: ReplicaId) -> bool {
        self.won && self.candidate == replica
    }
}

/// The replicas that a batch creates with data, each with its shard.
#[doc(hidden)]
pub fn created_replicas(rows: &[RowFact]) -> Vec<(ReplicaId, ShardId)> {
    let mut created: Vec<(ReplicaId, ShardId)> = rows.iter().filter_map(live_record).collect();
    if !created.is_empty() {
        let with_state: BTreeSet<ReplicaId> = rows.iter().filter_map(with_snapshot).collect();
        created.retain(|(replica, _)| with_state.contains(replica));
    }
    created
}

fn live_record(row: &RowFact) -> Option<(ReplicaId, ShardId)> {
    match *row {
        RowFact::Record { replica, shard, destroyed: false } => Some((replica, shard)),
        _ => None,
    }
}

fn with_snapshot(row: &RowFact) -> Option<ReplicaId> {
    matches!(row, RowFact::Snapshot { .. }).then(|| row.replica())
}

/// A log entry.
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub struct EntryFact {
    /// Its term.
    pub term: u64,
    /// Digest of its content.
    pub digest: u64,
    /// The new membership, if it changes the membership.
    pub config: Option<Rc<Config>>,
}

/// A snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub struct SnapshotFact {
    /// The last entry that it covers.
    pub at: LogPoint,
    /// The shard's range at that point.
    pub range: KeyRange,
    /// The shard's membership at that point.
    pub config: Rc<Config>,
}

/// A membership.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[doc(hidden)]
pub struct Config {
    /// The voters of each configuration. A joint membership has two.
    pub voters: Vec<Vec<ReplicaId>>,
    /// All members, learners included, each with its node.
    pub nodes: Vec<(ReplicaId, NodeId)>,
}

impl Config {
    /// Whether the voters that `has` accepts are a majority of each configuration.
    pub fn has_quorum(&self, mut has: impl FnMut(ReplicaId, NodeId) -> bool) -> bool {
        let mut of = |id: ReplicaId| self.node_of(id).is_some_and(|node| has(id, node));
        self.voters.iter().all(|voters| {
            let those = voters.iter().filter(|id| of(**id)).count();
            those * 2 > voters.len()
        })
    }

    /// The node of a member.
    pub fn node_of(&self, replica: ReplicaId) -> Option<NodeId> {
        self.nodes.iter().find(|(id, _)| *id == replica).map(|(_, node)| *node)
    }
}

/// A promise to another replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum Promise {
    /// The replica votes for this candidate in this term.
    Vote {
        /// The term of the vote.
        term: u64,
        /// The candidate.
        candidate: ReplicaId,
    },
    /// The replica has all entries up to this one.
    Log(LogPoint),
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::EventKind;

    const NODE: NodeId = NodeId(1);

    #[test]
    fn facts_are_ordered_among_events() {
        let trace = Trace::observed();
        let probe = Probe::attached_to(&trace);
        probe.record(|| Fact::Crashed { node: NODE });
        trace.record(EventKind::NodePaused { node: NODE });
        probe.record(|| Fact::Crashed { node: NODE });
        let mut facts = Vec::new();
        probe.take(&mut facts);
        assert_eq!(facts.iter().map(|(seq, _)| *seq).collect::<Vec<_>>(), [0, 1]);
        facts.clear();
        probe.take(&mut facts);
        assert!(facts.is_empty());
    }

    #[test]
    fn a_probe_that_is_off_creates_no_facts() {
        let probe = Probe::default();
        probe.record(|| panic!("the probe is off"));
        let mut facts = Vec::new();
        probe.take(&mut facts);
        assert!(facts.is_empty());
    }

    #[test]
    fn a_joint_configuration_needs_a_majority_of_both_halves() {
        let voters = vec![[1, 2, 3].map(ReplicaId).to_vec(), [3, 4, 5].map(ReplicaId).to_vec()];
        let node = |id: u16| (ReplicaId(u64::from(id)), NodeId(id));
        let config = Config { voters, nodes: (1..=9).map(node).collect() };
        let quorum = |ids: &[u64]| config.has_quorum(|id, _| ids.contains(&id.0));
        assert!(quorum(&[1, 3, 5]));
        assert!(!quorum(&[1, 2, 3]));
        assert!(!quorum(&[1, 5, 6, 7, 8, 9]));
    }
}

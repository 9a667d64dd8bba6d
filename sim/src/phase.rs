//! What the four phases do: their names, the shards and nodes that they use, and where replicas
//! must be at their end.
//!
//! The simulation and the page for real processes both follow this plan. It must not know how a
//! phase is carried out.

use std::fmt;

use crate::view::NextPhaseView;
use shardscope_core::event::Role;
use shardscope_core::id::{NodeId, ReplicaAddress, ShardId};
use shardscope_core::key::{Descriptor, Key, KeyRange};
use shardscope_core::replica::ReplicaStatus;

const NAMES: [&str; 4] = ["One hot shard", "Split the shard", "Add two learners", "Move shard_b"];
/// The text of the button that starts each phase.
const ACTIONS: [&str; 4] = [
    "Fill one shard with keys",
    "Split the hot shard in two",
    "Add n4 and n5 as learners",
    "Move shard_b to n4 and n5",
];

/// The four phases for a key space.
#[derive(Clone, Copy, Debug)]
pub struct PhasePlan {
    /// The key space.
    pub space: KeyRange,
}

/// What the plan needs to know of a replica.
#[derive(Clone, Copy, Debug)]
pub struct ObservedReplica<'a> {
    /// Its shard, node and id.
    pub address: ReplicaAddress,
    /// Its role; `None` until its raft group has started.
    pub role: Option<Role>,
    /// Its shard's descriptor, as far as it knows.
    pub descriptor: Option<&'a Descriptor>,
}

impl<'a> From<&'a ReplicaStatus> for ObservedReplica<'a> {
    fn from(r: &'a ReplicaStatus) -> Self {
        let role = r.raft.as_ref().map(|raft| raft.role);
        Self { address: r.address, role, descriptor: r.descriptor.as_ref() }
    }
}

impl PhasePlan {
    /// The initial shard.
    pub const PARENT: ShardId = ShardId(1);
    /// The shard that phase 2 splits off.
    pub const CHILD: ShardId = ShardId(2);
    /// The nodes of the initial shard.
    pub const INITIAL_NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
    /// The nodes that copy the child shard in phase 3, and are its only nodes after phase 4.
    pub const NEW_NODES: [NodeId; 2] = [NodeId(4), NodeId(5)];

    /// The names of the phases.
    #[must_use]
    pub fn names() -> Vec<String> {
        NAMES.map(Into::into).to_vec()
    }

    /// The key at which phase 2 splits the shard.
    #[must_use]
    pub fn split_key(&self) -> Key {
        Key(self.space.start.0 + self.space.width() / 2)
    }

    /// What the next phase does after `completed` phases; `None` after the last one.
    #[must_use]
    pub fn next(&self, completed: u8) -> Option<NextPhaseView> {
        let phase = completed + 1;
        let about = ACTIONS.get(usize::from(completed)).copied()?;
        let new_nodes = Self::NEW_NODES.map(|node| node.0).to_vec();
        Some(NextPhaseView {
            about: about.into(),
            shard: if phase <= 2 { Self::PARENT.0 } else { Self::CHILD.0 },
            key: (phase == 2).then(|| self.split_key().0),
            nodes: if phase > 2 { new_nodes } else { Vec::new() },
        })
    }

    /// The nodes of a shard's voters and learners at the end of a phase.
    #[must_use]
    pub fn nodes_of(shard: ShardId, phase: u8) -> (&'static [NodeId], &'static [NodeId]) {
        match phase {
            3 if shard == Self::CHILD => (&Self::INITIAL_NODES, &Self::NEW_NODES),
            4 if shard == Self::CHILD => (&Self::NEW_NODES, &[]),
            _ => (&Self::INITIAL_NODES, &[]),
        }
    }

    /// The nodes that hold data at the end of a phase. It does not need the others.
    pub fn nodes(phase: u8) -> impl Iterator<Item = NodeId> {
        let new: &[NodeId] = if phase > 2 { &Self::NEW_NODES } else { &[] };
        Self::INITIAL_NODES.into_iter().chain(new.iter().copied())
    }

    /// The first difference between the replicas and the layout at the end of a phase. Any voter
    /// may lead, as a crash can change the leader.
    #[must_use]
    pub fn first_mismatch(
        &self,
        phase: u8,
        replicas: &[ObservedReplica<'_>],
    ) -> Option<PlacementMismatch> {
        self.first_mismatch_without(None, self.split_key(), phase, replicas)
    }

    /// The first difference on the nodes other than `spared`.
    pub(crate) fn first_mismatch_without(
        &self,
        spared: Option<NodeId>,
        split_key: Key,
        phase: u8,
        replicas: &[ObservedReplica<'_>],
    ) -> Option<PlacementMismatch> {
        let (child_voters, child_learners) = match phase {
            1 => (&[][..], &[][..]),
            _ => Self::nodes_of(Self::CHILD, phase),
        };
        let halves = self.space.split_at(split_key).unwrap_or((self.space, self.space));
        let parent_range = if phase == 1 { self.space } else { halves.0 };
        let expected = Self::INITIAL_NODES
            .iter()
            .map(|node| (node, Self::PARENT, parent_range, true))
            .chain(child_voters.iter().map(|node| (node, Self::CHILD, halves.1, true)))
            .chain(child_learners.iter().map(|node| (node, Self::CHILD, halves.1, false)))
            .map(|(node, shard, range, voter)| ExpectedReplica {
                node: *node,
                shard,
                range,
                voter,
            });
        let expected: Vec<ExpectedReplica> = expected.collect();
        let is_there = |e: &ExpectedReplica| replicas.iter().any(|r| e.is_at(r) && e.accepts(r));
        let missing = expected.iter().find(|e| Some(e.node) != spared && !is_there(e));
        let mut others = replicas.iter().filter(|r| Some(r.address.node) != spared);
        let stray = others.find(|r| !expected.iter().any(|e| e.is_at(r)));
        let missing = missing.map(|e| PlacementMismatch::Missing(*e));
        missing.or_else(|| stray.map(|r| PlacementMismatch::Stray(r.address)))
    }
}

/// A replica that differs from the layout at the end of a phase.
#[derive(Clone, Copy, Debug)]
pub enum PlacementMismatch {
    /// This replica does not exist, or has another role or range.
    Missing(ExpectedReplica),
    /// This replica must be removed.
    Stray(ReplicaAddress),
}

impl fmt::Display for PlacementMismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Missing(ExpectedReplica { node, shard, voter, .. }) => {
                let role = if *voter { "voter" } else { "learner" };
                write!(f, "{node} is not a {role} of {shard} yet")
            }
            Self::Stray(ReplicaAddress { node, shard, .. }) => {
                write!(f, "{node} still has a replica of {shard}")
            }
        }
    }
}

/// A replica that must exist at the end of a phase.
#[derive(Clone, Copy, Debug)]
pub struct ExpectedReplica {
    /// Its node.
    pub node: NodeId,
    /// Its shard.
    pub shard: ShardId,
    /// Its key range.
    pub range: KeyRange,
    /// Whether it votes. Otherwise it is a learner.
    pub voter: bool,
}

impl ExpectedReplica {
    fn is_at(&self, replica: &ObservedReplica<'_>) -> bool {
        (replica.address.node, replica.address.shard) == (self.node, self.shard)
    }

    fn accepts(&self, replica: &ObservedReplica<'_>) -> bool {
        let is_voter = matches!(replica.role, Some(Role::Leader | Role::Follower));
        let is_learner = replica.role == Some(Role::Learner);
        let has_range = replica.descriptor.is_some_and(|d| d.range == self.range && !d.joint);
        has_range && if self.voter { is_voter } else { is_learner }
    }
}

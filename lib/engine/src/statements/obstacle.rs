//! Finds out why a shard cannot be written. Headline and explanations use the same answer.

use crate::majority::majority_of;
use crate::traffic::MessageKind;
use crate::view::{
    Availability, DiskFault, Effect, Fault, HANDOVER_MAX_NS, Handover, LinkView, MissingVoter,
    NodeStatus, Obstacle, ReplicaView, RoleView, ShardView, Trouble, View,
};

const ENTRIES: [MessageKind; 1] = [MessageKind::Append];
const ELECTION: [MessageKind; 2] = [MessageKind::PreVote, MessageKind::Vote];

/// Why a shard cannot be written; `None` if it can.
pub(super) fn obstacle(view: &View, shard: &ShardView) -> Option<Obstacle> {
    match shard.availability {
        Availability::Writable => return None,
        Availability::Readable => {
            let handover = shard.handover.unwrap_or(Handover::Transfer);
            return Some(Obstacle::Handover { handover });
        }
        Availability::Unavailable => {}
    }
    if shard.is_joint {
        let trouble = |node: &u16| {
            Some(MissingVoter { node: *node, trouble: own_trouble(view, shard, *node)? })
        };
        let missing = shard.voters.iter().filter_map(trouble).collect();
        return Some(Obstacle::JointConfiguration { missing });
    }
    if shard.voters.is_empty() {
        return Some(Obstacle::NoLeader { failed: None, next: None });
    }
    let needed = majority_of(shard.voters.len());
    let can_lead = |node: u16| reached_by(view, shard, node, &ENTRIES).len() >= needed;
    if !shard.voters.iter().copied().any(can_lead) {
        return Some(missing_quorum(view, shard, needed));
    }
    // A working leader would not be enough.
    if let Some(handover @ Handover::Frozen) = shard.handover {
        return Some(Obstacle::Handover { handover });
    }
    let replicas: Vec<&ReplicaView> =
        shard.voters.iter().filter_map(|node| replica_on(view, shard.id, *node)).collect();
    if let Some(node) = shard.leader {
        let cut_off = || (!can_lead(node)).then_some(Trouble::Unreachable);
        return Some(match own_trouble(view, shard, node).or_else(cut_off) {
            Some(trouble) => Obstacle::StuckLeader { leader: MissingVoter { node, trouble } },
            None => Obstacle::UnconfirmedLeader { node },
        });
    }
    let can_win = |r: &&&ReplicaView| can_lead(r.node);
    let candidate = replicas.iter().filter(can_win).find(|r| r.role == RoleView::Candidate);
    if let Some(candidate) = candidate {
        return Some(Obstacle::Campaign { node: candidate.node, term: candidate.term });
    }
    let next = replicas.iter().filter(can_win).filter(|r| r.election_left_permille.is_some());
    let next = next.filter(|r| reached_by(view, shard, r.node, &ELECTION).len() >= needed);
    let next = next.min_by_key(|r| r.election_left_permille).map(|r| r.node);
    let has_fault = |node: &u16| match own_trouble(view, shard, *node) {
        // A healthy node lacks the data if it has yet to apply a split, or if the shard has moved away.
        Some(Trouble::NoData) => {
            view.nodes.iter().any(|n| n.id == *node && n.status != NodeStatus::Up)
        }
        trouble => trouble.is_some(),
    };
    let failed = shard.last_leader.filter(has_fault);
    if shard.handover == Some(Handover::Wake)
        && failed.is_none()
        && shard.since_ns <= HANDOVER_MAX_NS
    {
        return Some(Obstacle::Handover { handover: Handover::Wake });
    }
    Some(Obstacle::NoLeader { failed, next })
}

pub(super) fn replica_on(view: &View, shard: u64, node: u16) -> Option<&ReplicaView> {
    view.replicas.iter().find(|r| r.shard == shard && r.node == node)
}

/// The local reason why a node cannot store a write for a shard; `None` if it can.
pub(super) fn own_trouble(view: &View, shard: &ShardView, node: u16) -> Option<Trouble> {
    let (status, health) = (view.nodes.iter().find(|n| n.id == node)?.status, view.health(node));
    let replica = replica_on(view, shard.id, node);
    let is_leader = shard.leader == Some(node);
    let is_empty = replica.is_none_or(|r| r.role == RoleView::Uninitialized);
    let is_full = view.has_fault(&Fault::Disk { node, state: DiskFault::Full });
    Some(match status {
        // Restarting the node would not help.
        _ if is_empty && has_lost_disk(view, node) => Trouble::NoData,
        NodeStatus::Down => Trouble::Down,
        NodeStatus::Paused => Trouble::Paused,
        // The only voter needs no other node.
        NodeStatus::Up if health.has(Effect::Isolates) && shard.voters != [node] => Trouble::CutOff,
        NodeStatus::Up if is_full => Trouble::DiskFull,
        NodeStatus::Up if !health.can_store() => Trouble::DiskStuck,
        NodeStatus::Up if is_empty => Trouble::NoData,
        NodeStatus::Up if shard.stuck_snapshots.contains(&node) => Trouble::SnapshotStuck,
        NodeStatus::Up if is_leader && replica.is_some_and(|r| r.apply_held) => Trouble::ApplyStuck,
        NodeStatus::Up => return None,
    })
}

pub(super) fn has_lost_disk(view: &View, node: u16) -> bool {
    view.incidents.iter().any(|it| it.node == Some(node) && it.fault.has(Effect::LosesData))
}

/// Whether a link loses or holds a shard's messages of these kinds.
fn is_broken(link: &LinkView, from: u16, to: u16, shard: u64, kinds: &[MessageKind]) -> bool {
    let is_it = (link.from, link.to) == (from, to) && (link.cut || link.held);
    let has_kind = link.kind.is_none_or(|kind| kinds.contains(&kind));
    is_it && has_kind && link.shard.is_none_or(|only| only == shard)
}

/// The voters that this node reaches with these messages, and that can store what it sends. One that applies nothing
/// still stores entries.
fn reached_by(view: &View, shard: &ShardView, by: u16, kinds: &[MessageKind]) -> Vec<u16> {
    let stores =
        |node: u16| own_trouble(view, shard, node).is_none_or(|t| t == Trouble::ApplyStuck);
    let is_connected = |node: u16| {
        let is_broken = |link: &LinkView| {
            is_broken(link, by, node, shard.id, kinds) || is_broken(link, node, by, shard.id, kinds)
        };
        node == by || !view.links.iter().any(is_broken)
    };
    let is_reached = |node: &u16| stores(by) && stores(*node) && is_connected(*node);
    shard.voters.iter().copied().filter(is_reached).collect()
}

/// The obstacle when no voter reaches a quorum. It names the largest remaining group; on a tie, the leader's.
fn missing_quorum(view: &View, shard: &ShardView, needed: usize) -> Obstacle {
    let groups = shard
        .voters
        .iter()
        .rev()
        .chain(&shard.leader)
        .map(|by| reached_by(view, shard, *by, &ENTRIES));
    let left = groups.max_by_key(Vec::len).unwrap_or_default();
    let missing =
        shard.voters.iter().filter(|node| !left.contains(node)).map(|node| MissingVoter {
            node: *node,
            trouble: own_trouble(view, shard, *node)
                .filter(|t| *t != Trouble::ApplyStuck)
                .unwrap_or(Trouble::Unreachable),
        });
    Obstacle::NoQuorum { missing: missing.collect(), left, needed }
}

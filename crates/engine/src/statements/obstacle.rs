//! Finds out why a shard cannot be written. Headline and explanations use the same answer.

use crate::traffic::MessageKind;
use crate::view::{
    Availability, DiskFault, Fault, Handover, LinkView, MissingVoter, NodeStatus, Obstacle,
    ReplicaView, RoleView, ShardView, Trouble, View,
};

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
    if let Some(obstacle) = missing_quorum(view, shard) {
        return Some(obstacle);
    }
    let replicas: Vec<&ReplicaView> =
        shard.voters.iter().filter_map(|node| replica_on(view, shard.id, *node)).collect();
    if let Some(node) = shard.leader {
        return Some(match own_trouble(view, shard, node) {
            Some(trouble) => Obstacle::StuckLeader { leader: MissingVoter { node, trouble } },
            None => Obstacle::UnconfirmedLeader { node },
        });
    }
    let is_up = |r: &&&ReplicaView| own_trouble(view, shard, r.node).is_none();
    let candidate = replicas.iter().filter(is_up).find(|r| r.role == RoleView::Candidate);
    if let Some(candidate) = candidate {
        return Some(Obstacle::Campaign { node: candidate.node, term: candidate.term });
    }
    let next = replicas.iter().filter(is_up).filter(|r| r.election_left_permille.is_some());
    let next = next.min_by_key(|r| r.election_left_permille).map(|r| r.node);
    let failed = shard.last_leader.filter(|node| own_trouble(view, shard, *node).is_some());
    Some(Obstacle::NoLeader { failed, next })
}

pub(super) fn replica_on(view: &View, shard: u64, node: u16) -> Option<&ReplicaView> {
    view.replicas.iter().find(|r| r.shard == shard && r.node == node)
}

/// Why a node alone cannot store a write of a shard; `None` if it can.
pub(super) fn own_trouble(view: &View, shard: &ShardView, node: u16) -> Option<Trouble> {
    let at = view.nodes.iter().find(|n| n.id == node)?;
    let replica = replica_on(view, shard.id, node);
    let is_leader = shard.leader == Some(node);
    let is_empty = replica.is_none_or(|r| r.role == RoleView::Uninitialized);
    Some(match at.status {
        // It would not help if the node came back.
        _ if is_empty && has_lost_disk(view, node) => Trouble::NoData,
        NodeStatus::Down => Trouble::Down,
        NodeStatus::Paused => Trouble::Paused,
        NodeStatus::Up if at.isolated => Trouble::CutOff,
        NodeStatus::Up if at.disk_full => Trouble::DiskFull,
        NodeStatus::Up if at.disk_held => Trouble::DiskStuck,
        NodeStatus::Up if is_empty => Trouble::NoData,
        NodeStatus::Up if is_leader && replica.is_some_and(|r| r.apply_held) => Trouble::ApplyStuck,
        NodeStatus::Up => return None,
    })
}

pub(super) fn has_lost_disk(view: &View, node: u16) -> bool {
    let lost = Fault::Disk { node, state: DiskFault::Lost };
    view.incidents.iter().any(|incident| incident.fault == lost)
}

/// Whether a link loses or holds the log entries of a shard.
fn is_broken(link: &LinkView, from: u16, to: u16, shard: u64) -> bool {
    let is_it = (link.from, link.to) == (from, to) && (link.cut || link.held);
    let has_entries = link.kind.is_none_or(|kind| kind == MessageKind::Append);
    is_it && has_entries && link.shard.is_none_or(|only| only == shard)
}

/// The largest group of voters that can store a write together, if it is too small.
fn missing_quorum(view: &View, shard: &ShardView) -> Option<Obstacle> {
    let needed = shard.voters.len() / 2 + 1;
    let is_connected = |a: u16, b: u16| {
        let is_broken =
            |link: &LinkView| is_broken(link, a, b, shard.id) || is_broken(link, b, a, shard.id);
        a == b || !view.links.iter().any(is_broken)
    };
    let is_healthy = |node: &u16| own_trouble(view, shard, *node).is_none();
    let healthy: Vec<u16> = shard.voters.iter().copied().filter(is_healthy).collect();
    let reached = |by: u16| -> Vec<u16> {
        healthy.iter().copied().filter(|node| is_connected(by, *node)).collect()
    };
    // A leader that is in place decides who is reached.
    let leader = shard.leader.filter(|leader| healthy.contains(leader));
    let left = match leader {
        Some(leader) => reached(leader),
        None => {
            healthy.iter().map(|node| reached(*node)).rev().max_by_key(Vec::len).unwrap_or_default()
        }
    };
    if left.len() >= needed {
        return None;
    }
    let missing =
        shard.voters.iter().filter(|node| !left.contains(node)).map(|node| MissingVoter {
            node: *node,
            trouble: own_trouble(view, shard, *node).unwrap_or(Trouble::Unreachable),
        });
    Some(Obstacle::NoQuorum { missing: missing.collect(), left, needed })
}

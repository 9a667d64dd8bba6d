//! The replicas, their logs and the placement table in the page's view.

use std::time::Duration;

use super::ClusterSnapshot;
use crate::cluster::Cluster;
use crate::view::{
    Effect, LogEntryKind, LogEntryView, LogView, NodeView, PlacementRow, ProgressView, ReplicaView,
    RoleView,
};
use shardscope_core::event::{EntryKind, MergeStep, Role};
use shardscope_core::id::{ReplicaAddress, ReplicaId};
use shardscope_core::key::Descriptor;
use shardscope_core::order::Order;
use shardscope_core::placement::LEARNER_LAG_MAX;
use shardscope_core::raft::RaftStatus;
use shardscope_core::replica::{LogTail, ReplicaStatus};
use shardscope_core::runtime::nanos;
use shardscope_engine::history::VoteCounts;

/// All live replicas, those on nodes that are down, and those destroyed a moment ago, by shard and node.
pub(super) fn replica_views(
    snapshot: &ClusterSnapshot,
    votes: &VoteCounts,
    simulated: Option<&Cluster>,
) -> Vec<ReplicaView> {
    let live = snapshot.replicas.iter().map(|r| (r.address, Shown::Live(r)));
    let mut shown: Vec<((u64, u16), Shown<'_>)> =
        live.map(|(address, shown)| (place(address), shown)).collect();
    shown.extend(snapshot.asleep.iter().map(|r| ((r.shard, r.node), Shown::Asleep(r))));
    for address in &snapshot.destroyed {
        if !shown.iter().any(|(other, _)| *other == place(*address)) {
            shown.push((place(*address), Shown::Destroyed(*address)));
        }
    }
    // Sorted before the views are made, because views are far larger.
    shown.order_by_key(|(place, _)| *place);
    let view = |(_, shown): (_, Shown<'_>)| match shown {
        Shown::Live(r) => replica_view(r, snapshot, votes, simulated),
        Shown::Asleep(r) => r.clone(),
        Shown::Destroyed(address) => ReplicaView::blank(address, RoleView::Tombstone),
    };
    shown.into_iter().map(view).collect()
}

fn place(address: ReplicaAddress) -> (u64, u16) {
    (address.shard.0, address.node.0)
}

/// The source of a replica's view.
enum Shown<'a> {
    Live(&'a ReplicaStatus),
    Asleep(&'a ReplicaView),
    Destroyed(ReplicaAddress),
}

fn replica_view(
    r: &ReplicaStatus,
    snapshot: &ClusterSnapshot,
    votes: &VoteCounts,
    simulated: Option<&Cluster>,
) -> ReplicaView {
    let basic = ReplicaView::from(r);
    let (Some(raft), Some(d)) = (&r.raft, &r.descriptor) else { return basic };
    let peers = snapshot.replicas.iter().filter(|p| p.address.shard == r.address.shard);
    let peers: Vec<&ReplicaStatus> = peers.collect();
    // The nodes of other replicas may be down, and then they report nothing.
    let node_of =
        |replica: ReplicaId| d.members.iter().find(|m| m.replica == replica).map(|m| m.node.0);
    let progress = |(replica, matched): &(ReplicaId, u64)| {
        Some(ProgressView { node: node_of(*replica)?, matched: *matched })
    };
    let (shortest_ms, lease_ms) = snapshot.election_timeout_ms;
    let drawn_ms = simulated.and_then(|it| it.drawn_timeout_ms(r.address.node, r.address.replica));
    ReplicaView {
        leader: raft.leader.and_then(node_of),
        election_left_permille: time_left(r, d, raft, (drawn_ms.unwrap_or(shortest_ms), lease_ms)),
        catch_up_permille: catch_up(raft, &peers),
        votes_granted: votes_granted(r, raft, &peers, simulated),
        votes_heard: votes.voters(r.address.node, r.address.shard),
        progress: raft.matched.iter().filter_map(progress).collect(),
        ..basic
    }
}

/// For a learner: how much of the leader's log it has, in thousandths. 1000 once it is close enough to be
/// promoted.
fn catch_up(raft: &RaftStatus, peers: &[&ReplicaStatus]) -> Option<u32> {
    let leaders = peers.iter().filter_map(|p| p.raft.as_ref()).filter(|s| s.role == Role::Leader);
    let last = leaders.map(|s| s.last_log).max().unwrap_or(0).max(1);
    let caught_up = raft.last_log > 0 && raft.last_log + LEARNER_LAG_MAX >= last;
    let has = if caught_up { last } else { raft.last_log };
    let learner = raft.role == Role::Learner;
    learner.then(|| u32::try_from((has * 1000 / last).min(1000)).unwrap_or(1000))
}

/// For a candidate: the nodes that have voted for it, even if it does not know yet. A vote counts once it is on disk.
fn votes_granted(
    r: &ReplicaStatus,
    raft: &RaftStatus,
    peers: &[&ReplicaStatus],
    simulated: Option<&Cluster>,
) -> Vec<u16> {
    if raft.role != Role::Candidate {
        return Vec::new();
    }
    let own = Some((raft.term, r.address.replica));
    let stores =
        |node| simulated.is_none_or(|it| !it.faults().health(node).has(Effect::StopsFlushes));
    let voted = peers.iter().filter(|p| p.vote == own).map(|p| p.address.node);
    voted.filter(|node| *node == r.address.node || stores(*node)).map(|node| node.0).collect()
}

/// The rest of a leader's lease, or of the time until a follower without a leader campaigns, in thousandths.
///
/// OpenRaft's lease is the longest election timeout, counted from the last message that a quorum has
/// acknowledged. A follower waits until the lease is over, and then for the timeout that it has drawn.
fn time_left(
    r: &ReplicaStatus,
    d: &Descriptor,
    raft: &RaftStatus,
    (timeout_ms, lease_ms): (u64, u64),
) -> Option<u32> {
    let (whole_ms, passed) = match raft.role {
        _ if r.is_asleep => return None,
        Role::Learner => return None,
        // A single voter needs no confirmation.
        Role::Leader if d.members.iter().filter(|m| m.voter).count() == 1 => return Some(1000),
        Role::Leader => (lease_ms, r.since_quorum_ack),
        Role::Follower | Role::Candidate => (lease_ms + timeout_ms, r.since_leader_message),
    };
    let whole = Duration::from_millis(whole_ms);
    let left = passed.map_or(Duration::ZERO, |passed| whole.saturating_sub(passed));
    u32::try_from(nanos(left) * 1000 / nanos(whole)).ok()
}

/// The end of each log, by shard and node.
pub(super) fn log_views(mut tails: Vec<LogTail>) -> Vec<LogView> {
    tails.order_by_key(|tail| place(tail.address));
    tails.into_iter().map(log_view).collect()
}

fn log_view(LogTail { address, purged, entries }: LogTail) -> LogView {
    let entry = |(index, term, kind)| LogEntryView {
        index,
        term,
        kind: match kind {
            EntryKind::Data => LogEntryKind::Data,
            EntryKind::Membership => LogEntryKind::Membership,
            EntryKind::Split => LogEntryKind::Split,
            EntryKind::Blank => LogEntryKind::Blank,
            EntryKind::Merge(MergeStep::Freeze) => LogEntryKind::Freeze,
            EntryKind::Merge(MergeStep::Absorb) => LogEntryKind::Absorb,
            EntryKind::Merge(MergeStep::Fence) => LogEntryKind::Fence,
            EntryKind::Merge(MergeStep::Thaw) => LogEntryKind::Thaw,
        },
        text: String::new(),
    };
    LogView {
        replica: address.replica.0,
        shard: address.shard.0,
        node: address.node.0,
        purged,
        entries: entries.into_iter().map(entry).collect(),
    }
}

/// One row of the placement table.
pub(super) fn placement_row(d: &Descriptor, snapshot: &ClusterSnapshot) -> PlacementRow {
    let cell = |node: &NodeView| {
        if let Some(here) =
            snapshot.asleep.iter().find(|r| (r.shard, r.node) == (d.shard.0, node.id))
        {
            return asleep_letter(d, ReplicaId(here.id));
        }
        let here = |r: &&ReplicaStatus| place(r.address) == (d.shard.0, node.id);
        match snapshot.replicas.iter().find(here) {
            None => "–",
            Some(ReplicaStatus { descriptor: None, .. } | ReplicaStatus { raft: None, .. }) => "U",
            Some(ReplicaStatus { raft: Some(raft), .. }) => match raft.role {
                Role::Leader => "L",
                Role::Follower => "F",
                Role::Candidate => "C",
                Role::Learner => "N",
            },
        }
    };
    let cells = snapshot.nodes.iter().map(|node| cell(node).to_string()).collect();
    PlacementRow { shard: d.shard.0, name: d.shard.to_string(), cells }
}

/// The role that a replica on a node that is down will have when the node is back.
fn asleep_letter(d: &Descriptor, replica: ReplicaId) -> &'static str {
    match d.members.iter().find(|m| m.replica == replica) {
        Some(member) if member.voter => "F",
        Some(_) => "N",
        None => "–",
    }
}

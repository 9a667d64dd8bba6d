//! The first rows of a replica: those of a new cluster, and those that a split writes for the new shard.
//!
//! Every replica of a new shard starts with the same rows: a log that is purged up to the initial log
//! id, a vote of that term that nobody has won, and a snapshot at that log id with range,
//! membership and data. So no `initialize()` is needed: one replica campaigns, and a learner that is
//! added later gets a snapshot.
//!
//! An empty cluster starts at term 0 and index 0, so it counts both from 1, as the Raft paper does. A shard that can have
//! data from the start begins at TiKV's `RAFT_INIT_LOG_TERM` and `RAFT_INIT_LOG_INDEX`
//! (`components/raftstore/src/store/peer_storage.rs`). That keeps its log ahead of a replica that has no data yet.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::entry::Split;
use super::rows::{
    NODE, catalog, is_damaged, is_initialized, may_be_elsewhere, min_replica_id, put_min_replica_id,
};
use super::state::{ShardState, Value};
use super::types::{
    LogId, Membership, NodeBatch, NodeDisk, Part, Record, RecordState, ReplicaNode, ReplicaRows,
    Row, SnapshotMeta, StoredMembership, StoredSnapshot, Vote, log_id,
};
use crate::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use crate::key::{Descriptor, Epoch, Key, KeyRange, Member};
use crate::order::inserted;

/// Term of the initial log id and vote of a shard that starts with data.
#[doc(hidden)]
pub const INITIAL_TERM: u64 = 5;
/// Index of that log id.
#[doc(hidden)]
pub const INITIAL_INDEX: u64 = 5;

/// The shards of a new cluster: `count` equal parts of `keys`, each on the first `voters` nodes. The first unused
/// replica id is `count * voters + 1`.
#[must_use]
pub fn first_shards(count: u16, voters: u16, keys: KeyRange) -> Vec<Descriptor> {
    let count = u64::from(count);
    let size = u64::from(voters);
    // `width * i` could overflow.
    let part = keys.width() / count;
    let rest = keys.width() % count;
    let at = |i: u64| Key(keys.start.0 + part * i + rest * i / count);
    let shard = |i: u64| {
        let replica = |n: u16| ReplicaId(i * size + u64::from(n));
        let member = |n: u16| Member { replica: replica(n), node: NodeId(n), voter: true };
        Descriptor {
            shard: ShardId(i + 1),
            range: KeyRange { start: at(i), end: at(i + 1) },
            epoch: Epoch { version: 1, conf_ver: 1 },
            members: (1..=voters).map(member).collect(),
            joint: false,
        }
    };
    (0..count).map(shard).collect()
}

/// The first leader of one of the [first shards](first_shards). The members take turns, so that leaders are
/// spread over the nodes.
#[must_use]
pub fn first_leader(shard: &Descriptor) -> Option<Member> {
    let members = &shard.members;
    let turn = shard.shard.0.saturating_sub(1) as usize % members.len().max(1);
    members.get(turn).copied()
}

/// The rows for a node's empty disk in a new cluster with these shards. Pass them to `Disk::format`.
///
/// If `elected` is true, the [first leaders](first_leader) already have their votes, so replicas can start asleep.
pub fn first_rows<'a>(
    node: NodeId,
    shards: impl Iterator<Item = &'a Descriptor>,
    elected: bool,
) -> NodeBatch {
    let mut batch = NodeBatch::default();
    put_min_replica_id(&mut batch, ReplicaId(1));
    for descriptor in shards {
        let state = ShardState::empty(descriptor.shard, descriptor.range, descriptor.epoch);
        let Some(here) = descriptor.member_on(node) else { continue };
        let (start, vote) = match first_leader(descriptor).filter(|_| elected) {
            // The leader's empty entry is committed.
            Some(leader) => (log_id(1, 1), Vote::new_committed(1, leader.replica)),
            None => (log_id(0, 0), no_vote(0)),
        };
        put_rows_at(start, &mut batch, here.replica, state, membership_of(descriptor), vote);
    }
    batch
}

/// What a replica stores if it knows a term, but has not voted in it. OpenRaft's votes always name a candidate.
#[doc(hidden)]
#[must_use]
pub fn no_vote(term: u64) -> Vote {
    Vote::new(term, NODE)
}

/// Adds the rows of one shard of a new cluster, with its data, if `node` is a member.
#[doc(hidden)]
pub fn put_first_shard(batch: &mut NodeBatch, node: NodeId, shard: &Descriptor, state: ShardState) {
    let Some(here) = shard.member_on(node) else { return };
    let vote = first_vote(here.replica, None);
    put_first_rows(batch, here.replica, state, membership_of(shard), vote);
}

fn membership_of(shard: &Descriptor) -> Membership {
    let voters = shard.members.iter().map(|m| m.replica).collect();
    let nodes = inserted(shard.members.iter().map(|m| (m.replica, ReplicaNode { node: m.node })));
    membership(vec![voters], nodes)
}

/// Adds pairs to a shard of a new cluster.
#[doc(hidden)]
pub fn add_pairs(state: &mut ShardState, pairs: &[(Key, u64)]) {
    let data = Arc::make_mut(&mut state.data);
    data.extend(pairs.iter().map(|&(key, value)| (key, Value { value, index: INITIAL_INDEX })));
    state.data_digest = data.digest();
}

/// Adds the first rows of `replica` to `batch`.
#[doc(hidden)]
pub fn put_first_rows(
    batch: &mut NodeBatch,
    replica: ReplicaId,
    state: ShardState,
    membership: Membership,
    vote: Vote,
) {
    put_rows_at(log_id(INITIAL_TERM, INITIAL_INDEX), batch, replica, state, membership, vote);
}

fn put_rows_at(
    start: LogId,
    batch: &mut NodeBatch,
    replica: ReplicaId,
    state: ShardState,
    membership: Membership,
    vote: Vote,
) {
    let initial = Some(start);
    let shard = state.shard;
    let last_membership = StoredMembership::new(initial, membership);
    let meta = SnapshotMeta { last_log_id: initial, last_membership };
    let snapshot = StoredSnapshot { meta, state: Arc::new(state) };
    batch
        .put(replica.row(Part::Record), Row::Record(Record { shard, state: RecordState::Live }))
        .put(replica.row(Part::Vote), Row::Vote(vote))
        .put(replica.row(Part::Committed), Row::LogId(initial))
        .put(replica.row(Part::Purged), Row::LogId(initial))
        .put(replica.row(Part::Snapshot), Row::Snapshot(Arc::new(snapshot)));
}

/// The first vote of `replica`: the vote that it has already `given` if that one is greater than the initial
/// vote, else the initial vote.
#[must_use]
#[doc(hidden)]
pub fn first_vote(replica: ReplicaId, given: Option<Vote>) -> Vote {
    let initial = Vote::new(INITIAL_TERM, replica);
    plant!(SplitLowersVote => return initial);
    given.filter(|given| *given > initial).unwrap_or(initial)
}

/// Whether a replica still has its initial vote. Then it has not campaigned, voted for another replica, or
/// heard from a leader.
#[must_use]
pub(crate) fn has_first_vote(disk: &NodeDisk, replica: ReplicaId) -> bool {
    let initial = Vote::new(INITIAL_TERM, replica);
    matches!(disk.get(&replica.row(Part::Vote)), Some(Row::Vote(vote)) if vote == initial)
}

/// The first vote of a replica that a split creates on this disk; `None` if the split must not create it.
///
/// The split must not create the replica if the catalog has a newer replica of the shard, or if this replica
/// is already initialized or destroyed. Then the split is late or applied again (TiKV: `check_need_skip` in
/// `fsm/apply.rs`).
#[must_use]
pub(crate) fn vote_of_child(disk: &NodeDisk, child: ReplicaAddress) -> Option<Vote> {
    let ReplicaAddress { shard, replica, .. } = child;
    if min_replica_id(disk).is_some_and(|min| replica < min)
        || is_damaged(disk, replica)
        || may_be_elsewhere(disk, replica)
    {
        return None;
    }
    for (known, record) in catalog(disk).into_iter().filter(|(_, r)| r.shard == shard) {
        let is_uninitialized = record.state == RecordState::Live && !is_initialized(disk, known);
        let is_late = known > replica || (known == replica && !is_uninitialized);
        plant!(SplitOverwritesChild => let is_late = false);
        if is_late {
            return None;
        }
    }
    let given = match disk.get(&replica.row(Part::Vote)) {
        Some(Row::Vote(vote)) => Some(vote),
        _ => None,
    };
    Some(first_vote(replica, given))
}

/// The membership of a split's new shard: that of the parent with the new replica id of each node.
#[must_use]
pub(crate) fn child_membership(parent: &Membership, split: &Split) -> Membership {
    let new_id = |at: &ReplicaNode| {
        split.replicas.iter().find(|(node, _)| *node == at.node).map(|(_, replica)| *replica)
    };
    let replaced = |old| new_id(parent.get_node(old)?);
    let configs = parent.get_joint_config().iter();
    let configs = configs.map(|voters| voters.iter().filter_map(replaced).collect()).collect();
    membership(configs, inserted(parent.nodes().filter_map(|(_, at)| Some((new_id(at)?, *at)))))
}

/// Makes a membership. Panics if a voter is not among the `nodes`.
#[doc(hidden)]
pub fn membership(
    configs: Vec<BTreeSet<ReplicaId>>,
    nodes: BTreeMap<ReplicaId, ReplicaNode>,
) -> Membership {
    Membership::new(configs, nodes).expect("every voter was given a node together with its id")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::key::{Epoch, Key};

    fn begin(disk: &NodeDisk, replica: u64, given: Option<Vote>) {
        let state = ShardState::empty(ShardId(2), KeyRange::inclusive(1, 9), Epoch::default());
        let mut batch = NodeBatch::default();
        let vote = first_vote(ReplicaId(replica), given);
        put_first_rows(&mut batch, ReplicaId(replica), state, Membership::default(), vote);
        disk.write(batch, None);
    }

    fn vote_of(disk: &NodeDisk, replica: u64) -> Vote {
        match disk.get(&ReplicaId(replica).row(Part::Vote)) {
            Some(Row::Vote(vote)) => vote,
            other => panic!("no vote but {other:?}"),
        }
    }

    #[test]
    fn a_split_never_lowers_the_childs_vote() {
        let disk = NodeDisk::immediate();
        let given = Vote::new(6, ReplicaId(4));
        begin(&disk, 5, Some(given));
        assert_eq!(vote_of(&disk, 5), given);
        begin(&disk, 6, Some(Vote::new(1, ReplicaId(4))));
        assert_eq!(vote_of(&disk, 6), Vote::new(INITIAL_TERM, ReplicaId(6)));
    }

    #[test]
    fn a_late_split_does_not_recreate_its_child() {
        let disk = NodeDisk::immediate();
        let may = |id| {
            let child =
                ReplicaAddress { node: NodeId(1), shard: ShardId(2), replica: ReplicaId(id) };
            vote_of_child(&disk, child).is_some()
        };
        let record = |replica: u64, state| {
            let mut batch = NodeBatch::default();
            let row = Row::Record(Record { shard: ShardId(2), state });
            batch.put(ReplicaId(replica).row(Part::Record), row);
            disk.write(batch, None);
        };
        assert!(may(5), "it is unknown");
        record(5, RecordState::Live);
        assert!(may(5), "it is uninitialized, so the split initializes it");
        begin(&disk, 5, None);
        assert!(!may(5), "it is initialized");
        assert!(may(8), "it is newer");
        record(5, RecordState::Tombstone(Epoch::default()));
        assert!(!may(5), "it was destroyed");
        record(7, RecordState::Live);
        assert!(!may(6), "there is a newer one");
    }

    #[test]
    fn a_child_has_the_parents_membership_with_new_ids() {
        let at = |n| ReplicaNode { node: NodeId(n) };
        let nodes: BTreeMap<_, _> = (1..=4).map(|n| (ReplicaId(u64::from(n)), at(n))).collect();
        let configs = vec![[1, 2, 3].map(ReplicaId).into(), [1, 2].map(ReplicaId).into()];
        let parent = membership(configs, nodes);
        let split = Split {
            epoch: Epoch::default(),
            key: Key(5),
            child: ShardId(2),
            replicas: (1..=4).map(|n| (NodeId(n), ReplicaId(10 + u64::from(n)))).collect(),
        };
        let child = child_membership(&parent, &split);
        let configs = child.get_joint_config();
        assert_eq!(configs[0], [11, 12, 13].map(ReplicaId).into());
        assert_eq!(configs[1], [11, 12].map(ReplicaId).into());
        assert_eq!(child.non_write_voter_ids().collect::<Vec<_>>(), [ReplicaId(14)]);
        assert_eq!(child.get_node(&ReplicaId(14)), Some(&at(4)));
    }
}

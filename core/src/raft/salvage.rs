//! Finds the newest data of each key on the disks of stopped nodes, without a quorum.
//!
//! Of each shard, the replica that would win an election applies its whole log, because the others may have committed
//! any of its entries. Where ranges overlap, the higher version is the later one.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use super::compaction::Compaction;
use super::entry::Proposal;
use super::log_store::LogStore;
use super::rows;
use super::state::{Pairs, ShardState, has_quorum};
use super::state_machine::StateMachine;
use super::types::{Entry, EntryPayload, LogId, NodeDisk, Part, ReplicaRows, Row};
use crate::guard::{History, OldCopy};
use crate::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use crate::key::KeyRange;

/// A copy of a stopped node's disk, which [`salvage`] may change.
pub struct StoppedNode {
    /// The owner of the disk.
    pub node: NodeId,
    /// The rows that could be read.
    pub disk: NodeDisk,
    /// The replicas that have other rows too.
    pub damaged: Vec<ReplicaId>,
}

impl StoppedNode {
    /// The evidence in `history` that the disk is an old copy.
    #[must_use]
    pub fn find_old_copy(&self, history: &History) -> Option<OldCopy> {
        history.find_old_copy(self.node, &rows::lineage(&self.disk)?)
    }
}

/// The newest data of some keys.
pub struct Salvaged {
    /// These keys.
    pub range: KeyRange,
    /// Their values, and perhaps those of other keys.
    pub pairs: Arc<Pairs>,
    /// Whether the disks prove that no acknowledged write is missing.
    pub is_complete: bool,
}

struct StoredReplica<'a> {
    address: ReplicaAddress,
    disk: &'a NodeDisk,
    /// The entries after its snapshot, up to the first one that is missing.
    entries: Vec<Entry>,
    last: Option<LogId>,
    /// Whether it has all that it has ever acknowledged.
    is_intact: bool,
}

/// A state that a replica has passed through.
struct Candidate {
    state: ShardState,
    index: u64,
    is_complete: bool,
}

/// The data on these disks, in key order. They must share one `history`. Keys that no disk has are left out.
#[must_use]
pub fn salvage(nodes: &[StoppedNode], history: &History) -> Vec<Salvaged> {
    let mut shards = BTreeMap::<ShardId, Vec<_>>::new();
    for replica in nodes.iter().flat_map(|node| replicas_of(node, history)) {
        shards.entry(replica.address.shard).or_default().push(replica);
    }
    let mut candidates = Vec::new();
    for replicas in shards.values() {
        let newest = replicas.iter().filter_map(|replica| replica.last).max();
        let intact =
            replicas.iter().filter(|it| it.is_intact).map(|it| it.address.replica).collect();
        for replica in replicas {
            replica.replay(replica.last == newest, &intact, &mut candidates);
        }
    }
    choose(&candidates)
}

fn replicas_of<'a>(
    stopped @ StoppedNode { node, disk, damaged }: &'a StoppedNode,
    history: &History,
) -> Vec<StoredReplica<'a>> {
    let current = rows::lineage(disk).filter(|_| stopped.find_old_copy(history).is_none());
    let read = |address: ReplicaAddress| {
        let mut last = rows::snapshot(disk, address.replica)?.meta.last_log_id;
        let mut entries =
            LogStore::new(disk.clone(), address.replica).tail(usize::MAX, Entry::clone);
        entries.retain(|Entry { log_id, .. }| {
            let follows = last.is_some_and(|last| log_id.index == last.index + 1 && *log_id > last);
            last = if follows { Some(*log_id) } else { last };
            follows
        });
        let is_intact = current.as_ref().is_some_and(|lineage| address.replica >= lineage.disk)
            && !damaged.contains(&address.replica);
        Some(StoredReplica { address, disk, entries, last, is_intact })
    };
    rows::live(*node, disk).into_iter().filter_map(read).collect()
}

impl StoredReplica<'_> {
    /// Adds the replica's last state, and that before each split, whose new shard may be on none of the disks.
    fn replay(&self, is_newest: bool, intact: &BTreeSet<ReplicaId>, found: &mut Vec<Candidate>) {
        let (disk, no_node) = (self.disk.clone(), Rc::new(|_| {}));
        let committed = match disk.get(&self.address.replica.row(Part::Committed)) {
            Some(Row::LogId(id)) => id,
            _ => None,
        };
        let machine =
            StateMachine::new(self.address, disk, Default::default(), no_node, Compaction::new(0));
        let mut add = |is_complete| {
            let index = machine.applied_index();
            found.extend(machine.state(|state| Candidate {
                state: state.clone(),
                index,
                is_complete,
            }));
        };
        let could_be_bypassed =
            || has_quorum(machine.membership().membership(), |voter| !intact.contains(&voter));
        let mut is_complete = is_newest;
        for entry in &self.entries {
            let is_committed = Some(entry.log_id) <= committed;
            if !is_committed && !is_newest || machine.lacks_copy_for(entry) {
                return add(false);
            }
            match entry.payload {
                EntryPayload::Normal(Proposal::Split(_)) => add(false),
                // The earlier voters may have continued without this entry.
                EntryPayload::Membership(_) if !is_committed => is_complete &= !could_be_bypassed(),
                _ => {}
            }
            machine.apply_entry(entry.clone());
        }
        add(is_complete && !could_be_bypassed() && machine.frozen().is_none());
    }
}

/// Gives each key to the latest state that holds it.
fn choose(candidates: &[Candidate]) -> Vec<Salvaged> {
    let ends = candidates.iter().flat_map(|it| [it.state.range.start, it.state.range.end]);
    let borders: Vec<_> = ends.collect::<BTreeSet<_>>().into_iter().collect();
    let mut chosen: Vec<(KeyRange, &Candidate)> = Vec::new();
    for range in borders.windows(2).map(|pair| KeyRange { start: pair[0], end: pair[1] }) {
        let holders = candidates.iter().filter(|it| it.state.range.contains(range.start));
        let latest = holders.max_by_key(|it| (it.state.epoch.version, it.index, it.is_complete));
        match (latest, chosen.last_mut()) {
            (Some(latest), Some((keys, before))) if std::ptr::eq(latest, *before) => {
                keys.end = range.end;
            }
            (latest, _) => chosen.extend(latest.map(|latest| (range, latest))),
        }
    }
    let salvaged = |(range, it): (KeyRange, &Candidate)| Salvaged {
        range,
        pairs: Arc::clone(&it.state.data),
        is_complete: it.is_complete && range == it.state.range,
    };
    chosen.into_iter().map(salvaged).collect()
}

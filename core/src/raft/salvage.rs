//! Finds the newest data of each key on the disks of stopped nodes, without a quorum.
//!
//! Each replica applies its whole log, because the others may have committed any of its entries. The result is *complete*
//! if no leader can have committed anything without it. That is so if it would win an election against enough intact
//! replicas to block every quorum. More disks can only add to this proof.
//!
//! A complete state beats all others. Otherwise, the one with the higher committed version is the later one. An entry
//! that may never have been committed raises no version, because the shard may have taken another course.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use super::compaction::Compaction;
use super::entry::Proposal;
use super::log_store::LogStore;
use super::rows;
use super::state::Pairs;
use super::state_machine::StateMachine;
use super::types::{
    Entry, EntryPayload, LogId, Membership, NodeDisk, Part, ReplicaRows, Row, RowKey,
};
use crate::disk::{FlushCallback, Medium, RowChange};
use crate::event::MergeStep;
use crate::guard::{History, OldCopy};
use crate::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use crate::key::{Key, KeyRange};
use crate::majority::has_majority;

/// A copy of a stopped node's disk, for [`salvage`].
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

struct StoredReplica {
    address: ReplicaAddress,
    /// Its node's rows, on [`Scratch`].
    disk: NodeDisk,
    /// The entries after its snapshot, up to the first one that is missing.
    entries: Vec<Entry>,
    last: Option<LogId>,
    /// The last entry that it knows to be committed.
    committed: Option<LogId>,
    /// Whether it has all that it has ever acknowledged.
    is_intact: bool,
}

/// Makes nothing durable, so that a crash undoes what a replica has applied.
struct Scratch;

impl Medium<RowKey, Row> for Scratch {
    fn write(&self, _: &[RowChange<RowKey, Row>]) {}

    fn flush(&self, _: bool, _: FlushCallback) -> bool {
        false
    }

    fn crashed(&self) {}
}

/// Data that a replica has passed through.
struct Candidate {
    data: Salvaged,
    /// The committed version of these keys, and the last applied index.
    age: (u64, u64),
    /// An age that these keys have certainly reached.
    committed: (u64, u64),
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
        for replica in replicas {
            replica.replay(replicas, &mut candidates);
            replica.disk.crash();
        }
    }
    choose(&candidates)
}

fn replicas_of(stopped: &StoppedNode, history: &History) -> Vec<StoredReplica> {
    let disk = NodeDisk::with_medium(Rc::new(Scratch));
    disk.format(stopped.disk.durable_rows());
    let current = rows::lineage(&disk).filter(|_| stopped.find_old_copy(history).is_none());
    let read = |address: ReplicaAddress| {
        let mut last = rows::snapshot(&disk, address.replica)?.meta.last_log_id;
        let committed = match disk.get(&address.replica.row(Part::Committed)) {
            Some(Row::LogId(id)) => id.max(last),
            _ => last,
        };
        let mut entries =
            LogStore::new(disk.clone(), address.replica).tail(usize::MAX, Entry::clone);
        entries.retain(|Entry { log_id, .. }| {
            let follows = last.is_some_and(|last| log_id.index == last.index + 1 && *log_id > last);
            last = if follows { Some(*log_id) } else { last };
            follows
        });
        let is_intact = current.as_ref().is_some_and(|lineage| address.replica >= lineage.disk)
            && !stopped.damaged.contains(&address.replica);
        Some(StoredReplica { address, disk: disk.clone(), entries, last, committed, is_intact })
    };
    rows::live(stopped.node, &disk).into_iter().filter_map(read).collect()
}

impl StoredReplica {
    /// Applies the log. `all` are the replicas of the shard.
    fn replay(&self, all: &[Self], found: &mut Vec<Candidate>) {
        let (disk, no_node) = (self.disk.clone(), Rc::new(|_| {}));
        let machine =
            StateMachine::new(self.address, disk, Default::default(), no_node, Compaction::new(0));
        // The newest log has all committed entries. The end of another log may have been replaced.
        let is_newest = all.iter().all(|other| other.last <= self.last);
        let committed =
            all.iter().filter(|_| is_newest).map(|it| it.committed).max().unwrap_or(self.committed);
        let (mut versions, mut is_sure, mut was_blocked) = (Versions::of(&machine), true, true);
        for entry in &self.entries {
            let is_committed = Some(entry.log_id) <= committed;
            let (is_stuck, is_usable) = (machine.lacks_copy_for(entry), is_sure || is_newest);
            // The new shard of a split may be on none of the disks.
            let is_split = matches!(entry.payload, EntryPayload::Normal(Proposal::Split(_)));
            if is_usable && (is_stuck || is_split || is_sure && !is_committed) {
                versions.add_candidates(&machine, found);
            }
            match entry.payload {
                _ if is_stuck => return,
                // Until this entry is committed, the voters before it may continue without it.
                EntryPayload::Membership(_) => {
                    was_blocked = Some(entry.log_id) <= self.committed
                        || self.blocks(machine.membership().membership(), all);
                }
                EntryPayload::Normal(Proposal::Merge(MergeStep::Absorb, ref merge))
                    if machine.can_apply(MergeStep::Absorb, merge) =>
                {
                    versions.absorbed = merge.right_epoch.version;
                }
                _ => {}
            }
            machine.apply_entry(entry.clone());
            is_sure = is_committed;
            if is_sure {
                versions = Versions::of(&machine);
            }
        }
        if was_blocked
            && self.blocks(machine.membership().membership(), all)
            && machine.frozen().is_none()
        {
            found.extend(machine.state(|state| Candidate {
                data: Salvaged { range: state.range, pairs: state.data.clone(), is_complete: true },
                age: (state.epoch.version, machine.applied_index()),
                committed: (0, 0),
            }));
        } else if is_sure || is_newest {
            versions.add_candidates(&machine, found);
        }
    }

    /// Whether these voters lack a quorum without the intact replicas that have no newer log than this one. Of a joint
    /// configuration, only the new half counts: a leader commits with that half alone as soon as it appends the next entry.
    fn blocks(&self, membership: &Membership, all: &[Self]) -> bool {
        let is_behind = |voter: &&ReplicaId| {
            all.iter()
                .any(|it| it.address.replica == **voter && it.is_intact && it.last <= self.last)
        };
        let voters = membership.get_joint_config().last();
        voters.is_some_and(|voters| !has_majority(voters, |voter| !is_behind(&voter)))
    }
}

/// The committed versions of a replica's keys.
struct Versions {
    own: u64,
    index: u64,
    /// The keys from here on come from a merge that may not be committed.
    own_end: Key,
    /// The version at which those were frozen.
    absorbed: u64,
}

impl Versions {
    fn of(machine: &StateMachine) -> Self {
        let own = machine.state(|state| (state.epoch.version, state.range.end));
        let (own, own_end) = own.unwrap_or((0, Key(0)));
        Self { own, index: machine.applied_index(), own_end, absorbed: 0 }
    }

    /// Adds the applied state, which may lack writes.
    fn add_candidates(&self, machine: &StateMachine, found: &mut Vec<Candidate>) {
        let Some((range, pairs)) = machine.state(|it| (it.range, it.data.clone())) else { return };
        let border = self.own_end.min(range.end);
        for (range, version, [committed, applied]) in [
            (KeyRange { end: border, ..range }, self.own, [self.index, machine.applied_index()]),
            // Later than the frozen shard, and earlier than a thawed one.
            (KeyRange { start: border, ..range }, self.absorbed, [0, u64::MAX]),
        ] {
            let (age, committed) = ((version, applied), (version, committed));
            let data = Salvaged { range, pairs: pairs.clone(), is_complete: false };
            found.extend((range.start < range.end).then_some(Candidate { data, age, committed }));
        }
    }
}

/// Gives each key to the best candidate that holds it.
fn choose(candidates: &[Candidate]) -> Vec<Salvaged> {
    let ends = candidates.iter().flat_map(|it| [it.data.range.start, it.data.range.end]);
    let borders: Vec<_> = ends.collect::<BTreeSet<_>>().into_iter().collect();
    let mut chosen: Vec<(KeyRange, &Candidate)> = Vec::new();
    for range in borders.windows(2).map(|pair| KeyRange { start: pair[0], end: pair[1] }) {
        let holders = candidates.iter().filter(|it| it.data.range.contains(range.start));
        // A state that lacks a committed entry only seems complete: its disks are old copies.
        let committed = holders.clone().map(|it| it.committed).max();
        let best =
            holders.max_by_key(|it| (it.data.is_complete && Some(it.age) >= committed, it.age));
        match (best, chosen.last_mut()) {
            (Some(best), Some((keys, before))) if std::ptr::eq(best, *before) => {
                keys.end = range.end;
            }
            (best, _) => chosen.extend(best.map(|best| (range, best))),
        }
    }
    let salvaged = |(range, it): (KeyRange, &Candidate)| Salvaged {
        range,
        pairs: Arc::clone(&it.data.pairs),
        is_complete: it.data.is_complete,
    };
    chosen.into_iter().map(salvaged).collect()
}

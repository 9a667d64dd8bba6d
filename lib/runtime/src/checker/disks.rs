//! Models every disk, including those of nodes that are down: what has been written, and what a crash would leave.
//!
//! The model is built from facts alone, so it is independent of what `disk` and `raft` believe. `Checkers` keeps one
//! copy, and passes it to each property after applying the current fact. It grows with the logs that replicas keep.

use std::rc::Rc;

use litemap::LiteMap;

use crate::id::{NodeId, ReplicaId, ShardId};
use crate::probe::{Config, EntryFact, Fact, LogPoint, RowFact, SnapshotFact, VoteFact};
use crate::runtime::Time;

/// The contents of every disk.
#[derive(Default)]
pub struct Disks {
    /// The time of the last event.
    pub now: Time,
    nodes: LiteMap<NodeId, DiskState>,
}

/// One node's disk.
#[derive(Default)]
struct DiskState {
    written: Image,
    durable: Image,
    /// The durable contents of the disk that the node lost most recently.
    lost: Image,
    /// The durable rows of the replicas that the node destroyed most recently, oldest first.
    destroyed: Vec<(ReplicaId, Rows)>,
}

/// Maximum number of destroyed replicas whose rows are remembered for each node.
const DESTROYED_MAX: usize = 16;

impl DiskState {
    fn make_durable(&mut self, rows: &[RowFact]) {
        for row in rows {
            if let RowFact::Deleted { replica } = *row {
                self.destroyed.extend(self.durable.remove(&replica).map(|rows| (replica, rows)));
                self.destroyed.drain(..self.destroyed.len().saturating_sub(DESTROYED_MAX));
            }
        }
        apply(&mut self.durable, rows);
    }
}

/// The rows on one disk, by replica.
pub type Image = LiteMap<ReplicaId, Rows>;

/// The rows of one replica.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rows {
    /// The replica's shard, from the node's catalog.
    pub shard: Option<ShardId>,
    /// Whether the replica is destroyed.
    pub destroyed: bool,
    /// Its vote.
    pub vote: Option<VoteFact>,
    /// The last entry that it knows to be committed.
    pub committed: LogPoint,
    /// The last purged entry.
    pub purged: LogPoint,
    /// Its snapshot.
    pub snapshot: Option<SnapshotFact>,
    /// The entries of its log, by index.
    pub log: LiteMap<u64, EntryFact>,
    /// The log indices that hold a membership, in order. They are cached because checking an applied entry needs the
    /// effective membership.
    pub config_indices: Vec<u64>,
}

impl Disks {
    /// Updates the disks with a fact.
    pub(crate) fn on_fact(&mut self, fact: &Fact) {
        match fact {
            Fact::Written { node, rows, .. } => apply(&mut self.node(*node).written, rows),
            Fact::Durable { node, rows } => self.node(*node).make_durable(rows),
            Fact::Crashed { node } => {
                let disk = self.node(*node);
                disk.written = disk.durable.clone();
            }
            Fact::DiskLost { node } => {
                let disk = self.node(*node);
                let lost = std::mem::take(&mut disk.durable);
                *disk = DiskState { lost, ..DiskState::default() };
            }
            Fact::ReplicaLost { node, replica } => {
                let disk = self.node(*node);
                disk.written.remove(replica);
                if let Some(rows) = disk.durable.remove(replica) {
                    disk.lost.insert(*replica, rows);
                }
            }
            _ => {}
        }
    }

    fn node(&mut self, node: NodeId) -> &mut DiskState {
        self.nodes.entry(node).or_default()
    }

    /// The replicas on a node's disk, with their rows as written.
    pub fn written_on(&self, node: NodeId) -> impl Iterator<Item = (&ReplicaId, &Rows)> {
        self.nodes.get(&node).into_iter().flat_map(|disk| &disk.written)
    }

    /// What a crash would leave on a node's disk.
    pub fn durable_on(&self, node: NodeId) -> Option<&Image> {
        self.nodes.get(&node).map(|disk| &disk.durable)
    }

    /// A replica's rows as written.
    pub fn written(&self, node: NodeId, replica: ReplicaId) -> Option<&Rows> {
        self.nodes.get(&node)?.written.get(&replica)
    }

    /// A replica's rows as a crash would leave them.
    pub fn durable(&self, node: NodeId, replica: ReplicaId) -> Option<&Rows> {
        self.durable_on(node)?.get(&replica)
    }

    /// A replica's durable rows, or those that were durable before its node lost the disk. The replica's
    /// acknowledgements from that time still count.
    pub fn once_durable(&self, node: NodeId, replica: ReplicaId) -> Option<&Rows> {
        let lost = || self.nodes.get(&node)?.lost.get(&replica);
        self.durable(node, replica).or_else(lost)
    }

    /// Whether an entry is durable on a replica, or was durable when the replica was lost or destroyed.
    pub(crate) fn has_stored(&self, node: NodeId, replica: ReplicaId, at: LogPoint) -> bool {
        let mut destroyed = self.nodes.get(&node).into_iter().flat_map(|disk| &disk.destroyed);
        self.once_durable(node, replica).is_some_and(|rows| rows.has_entry(at))
            || destroyed.any(|(id, rows)| *id == replica && rows.has_entry(at))
    }
}

impl Rows {
    /// The last index that the snapshot or the purged part of the log covers.
    pub fn covered_index(&self) -> u64 {
        self.snapshot.as_ref().map_or(0, |snapshot| snapshot.at.index).max(self.purged.index)
    }

    /// The index of the last entry, in the log or in the snapshot.
    pub(crate) fn last_index(&self) -> u64 {
        self.last_log_index().max(self.covered_index())
    }

    /// The index of the last entry in the log; 0 if the log is empty.
    pub fn last_log_index(&self) -> u64 {
        self.log.last().map_or(0, |(index, _)| *index)
    }

    /// Whether the replica has the entry at `at`, in its log or in its snapshot. A snapshot
    /// installed from another replica replaces the log even while older entries are still there: a
    /// restart drops them.
    pub(crate) fn has_entry(&self, at: LogPoint) -> bool {
        match self.log.get(&at.index) {
            Some(entry) if entry.term == at.term => true,
            Some(_) => at.index <= self.covered_index() && !self.log_matches_snapshot(),
            None => at.index <= self.covered_index(),
        }
    }

    /// Whether the log has the last entry of the snapshot.
    fn log_matches_snapshot(&self) -> bool {
        let last = self.snapshot.as_ref().map(|snapshot| snapshot.at);
        last.is_none_or(|last| self.log.get(&last.index).is_some_and(|e| e.term == last.term))
    }

    /// Whether the replica has a range, from its creation or from a snapshot.
    pub fn is_initialized(&self) -> bool {
        self.snapshot.is_some()
    }

    /// The membership that is effective at `index`, if the log or the snapshot has it.
    pub fn config_at(&self, index: u64) -> Option<&Rc<Config>> {
        let until = self.config_indices.partition_point(|at| *at <= index);
        let last = self.config_indices[..until].last();
        let in_log = last.and_then(|at| self.log.get(at)?.config.as_ref());
        in_log.or(self.snapshot.as_ref().map(|snapshot| &snapshot.config))
    }

    /// The memberships in the log after `index`.
    pub(crate) fn configs_after(&self, index: u64) -> impl Iterator<Item = &Rc<Config>> {
        let after = self.config_indices.partition_point(|at| *at <= index);
        self.config_indices[after..].iter().filter_map(|at| self.log.get(at)?.config.as_ref())
    }

    /// The replica's effective membership: the newest one, committed or not.
    pub fn effective_config(&self) -> Option<&Rc<Config>> {
        self.config_at(u64::MAX)
    }

    fn write(&mut self, index: u64, entry: &EntryFact) {
        if entry.config.is_some() {
            self.config_indices.push(index);
        }
        self.log.insert(index, entry.clone());
    }

    /// Deletes the entries from `from` to `to`, inclusive.
    fn delete(&mut self, from: u64, to: u64) {
        self.log.retain(|at, _| !(from..=to).contains(at));
        self.config_indices.retain(|at| !(from..=to).contains(at));
    }
}

fn apply(image: &mut Image, rows: &[RowFact]) {
    for row in rows {
        if let RowFact::Deleted { replica } = row {
            image.remove(replica);
            continue;
        }
        let rows = image.entry(row.replica()).or_default();
        match row {
            RowFact::Record { shard, destroyed, .. } => {
                rows.shard = Some(*shard);
                rows.destroyed = *destroyed;
            }
            RowFact::Vote { vote, .. } => rows.vote = Some(*vote),
            RowFact::Committed { at, .. } => rows.committed = *at,
            RowFact::Purged { at, .. } => rows.purged = *at,
            RowFact::Snapshot { snapshot, .. } => rows.snapshot = Some(snapshot.clone()),
            RowFact::Entry { index, entry, .. } => rows.write(*index, entry),
            RowFact::EntriesDeleted { from, to, .. } => rows.delete(*from, *to),
            RowFact::Deleted { .. } => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_facts::{config, durable, entry, first_rows, snapshot, written};
    use super::*;

    const NODE: NodeId = NodeId(1);
    const R: ReplicaId = ReplicaId(1);

    fn at(term: u64, index: u64) -> LogPoint {
        LogPoint { term, index }
    }

    /// Replica 1 of shard_a on `n1`. Entries 6 and 7 are durable, 8 is only written.
    fn disks() -> Disks {
        let mut disks = Disks::default();
        for rows in [first_rows((1, 1, 1)), vec![entry(1, 6, 6), entry(1, 7, 6)]] {
            disks.on_fact(&written(1, rows.clone()));
            disks.on_fact(&durable(1, rows));
        }
        disks.on_fact(&written(1, vec![entry(1, 8, 6)]));
        disks
    }

    #[test]
    fn a_crash_leaves_what_is_durable() {
        let mut disks = disks();
        let has = |disks: &Disks| {
            let rows = [disks.written(NODE, R), disks.durable(NODE, R)];
            rows.map(|rows| rows.is_some_and(|rows| rows.has_entry(at(6, 8))))
        };
        assert_eq!(has(&disks), [true, false]);
        disks.on_fact(&Fact::Crashed { node: NODE });
        assert_eq!(has(&disks), [false, false]);
        assert_eq!(disks.written(NODE, R), disks.durable(NODE, R));
    }

    #[test]
    fn snapshots_truncation_and_purging_change_the_log() {
        let mut disks = disks();
        let rows = |disks: &Disks| disks.written(NODE, R).cloned().unwrap_or_default();
        assert!(rows(&disks).has_entry(at(5, 5)), "it is the first snapshot");
        assert!(!rows(&disks).has_entry(at(5, 8)), "the term differs");
        assert!(!rows(&disks).has_entry(at(6, 9)));
        disks.on_fact(&written(1, vec![snapshot(1, 6, 8, config(&[&[1]], &[]))]));
        assert!(!rows(&disks).has_entry(at(7, 7)), "the log matches the snapshot");
        disks.on_fact(&written(1, vec![snapshot(1, 7, 8, config(&[&[1]], &[]))]));
        assert!(rows(&disks).has_entry(at(7, 7)), "the snapshot replaces the log");
        disks.on_fact(&written(1, vec![snapshot(1, 5, 5, config(&[&[1]], &[]))]));
        let cut = RowFact::EntriesDeleted { replica: R, from: 7, to: u64::MAX };
        disks.on_fact(&written(1, vec![cut]));
        assert_eq!(rows(&disks).last_index(), 6);
        let dropped = RowFact::EntriesDeleted { replica: R, from: 0, to: 6 };
        let purged = RowFact::Purged { replica: R, at: at(6, 6) };
        disks.on_fact(&written(1, vec![purged, dropped]));
        assert_eq!((rows(&disks).last_index(), rows(&disks).log.len()), (6, 0));
        disks.on_fact(&written(1, vec![RowFact::Deleted { replica: R }]));
        assert_eq!(disks.written(NODE, R), None);
    }
}

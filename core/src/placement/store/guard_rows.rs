//! The rows of the guards: placement's own ledger, and its stamps of the nodes' disks.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{MergeIntent, Row, RowKey, Store, of_all_replicas, of_all_shards, with_row};
use crate::disk::Batch;
use crate::guard::{Drains, History, Ledger, Lineage, OpenMerge, Stamp, Target, newest_stamps};
use crate::id::{NodeId, ShardId};
use crate::operator::Layout;
use crate::raft::entry::Merge;
use crate::traffic::Endpoint;

impl Store {
    /// Whether the disk has never reserved an id.
    pub(crate) fn is_empty(&self) -> bool {
        self.disk.get(&RowKey::ShardIds).is_none()
    }

    pub(crate) fn drains(&self) -> Drains {
        let Layout { voters, learners } =
            self.layout(Drains::SHARD).map(Arc::unwrap_or_clone).unwrap_or_default();
        Drains { requested: voters, released: learners }
    }

    pub(crate) fn set_drains(&mut self, Drains { requested, released }: Drains) {
        self.set_layout(Drains::SHARD, Layout { voters: requested, learners: released });
    }

    /// The ledger with its drains, but without other plans.
    pub(crate) fn ledger(&self) -> Ledger {
        let stored = match self.disk.get(&RowKey::Ledger) {
            Some(Row::Ledger(ledger)) => *ledger,
            _ => Ledger::default(),
        };
        let [shard_ids, replica_ids] =
            [RowKey::ShardIds, RowKey::ReplicaIds].map(|it| self.reserved(it));
        Ledger { shard_ids, replica_ids, targets: vec![self.drains().into()], ..stored }
    }

    /// The whole ledger. It leaves out the targets that are reached, because there can be thousands.
    pub(crate) fn ledger_with_plans(&self, is_changing: &dyn Fn(ShardId) -> bool) -> Ledger {
        let targets = self.rows(of_all_shards(RowKey::Layout), |row| {
            let (&RowKey::Layout(shard), Row::Layout(layout)) = row else { return None };
            let is_reached =
                self.shard(shard).is_some_and(|known| layout.is_reached(&known.members));
            (!is_reached || is_changing(shard)).then(|| Target {
                shard,
                voters: layout.voters.clone(),
                learners: layout.learners.clone(),
            })
        });
        let open = |intent: MergeIntent| {
            let Merge { left, left_epoch, right, right_epoch } = intent.attempt?;
            let shards = [self.shard(left)?, self.shard(right)?].map(Arc::unwrap_or_clone);
            Some(OpenMerge { shards, epochs: [left_epoch, right_epoch] })
        };
        Ledger {
            targets,
            merges: self.merges().into_iter().filter_map(open).collect(),
            ..self.ledger()
        }
    }

    /// Gives the disk of a new cluster its first ledger.
    pub(crate) fn format_ledger(&self, keepers: BTreeSet<NodeId>) {
        let ledger = Ledger { next_keepers: keepers.clone(), keepers, ..self.ledger() };
        let ledger = Ledger { version: ledger.version.max((1, 0)), ..ledger };
        self.disk.format(with_row(RowKey::Ledger, Row::Ledger(ledger.into())));
    }

    /// Continues after `found`, with a version that no earlier start has used.
    pub(crate) fn begin_ledger(&mut self, found: Ledger) {
        self.raise_ledger(Ledger { version: (found.version.0 + 1, 0), ..found });
    }

    /// Adds what another ledger knows, except its plans.
    pub(crate) fn raise_ledger(&mut self, other: Ledger) {
        let (mut ledger, mut batch) = (self.ledger(), Batch::default());
        // A node replaces its plans only for a higher version.
        let version = if other.version > ledger.version {
            (other.version.0, other.version.1 + 1)
        } else {
            ledger.version
        };
        ledger.absorb(Ledger { version, targets: Vec::new(), merges: Vec::new(), ..other });
        if ledger.shard_ids > self.reserved(RowKey::ShardIds) {
            self.next_shard = ledger.shard_ids;
        }
        if ledger.replica_ids > self.reserved(RowKey::ReplicaIds) {
            self.next_replica = ledger.replica_ids;
        }
        batch.put(RowKey::ShardIds, Row::Ids(ledger.shard_ids));
        batch.put(RowKey::ReplicaIds, Row::Ids(ledger.replica_ids));
        batch.put(RowKey::Ledger, Row::Ledger(ledger.into()));
        self.disk.write(batch, None);
    }

    /// Writes a batch that changes placement's plans, and counts that in the ledger, if there is one.
    pub(super) fn write_plans(&mut self, mut batch: Batch<RowKey, Row>) {
        if let Some(Row::Ledger(mut ledger)) = self.disk.get(&RowKey::Ledger) {
            ledger.version.1 += 1;
            batch.put(RowKey::Ledger, Row::Ledger(ledger));
        }
        self.commit(batch);
    }

    /// Drops the plans of an old disk, which may have been carried out and undone since, and takes those of `ledger`.
    pub(crate) fn replace_plans(&self, ledger: &Ledger) {
        let mut batch = Batch::default();
        for key in [RowKey::Layout, RowKey::Split, RowKey::Merge] {
            batch.delete_range(of_all_shards(key));
        }
        batch.delete_range(of_all_replicas(RowKey::LearnerOrder));
        for Target { shard, voters, learners } in ledger.targets.iter().cloned() {
            batch.put(RowKey::Layout(shard), Row::Layout(Arc::new(Layout { voters, learners })));
        }
        for OpenMerge { shards, epochs } in &ledger.merges {
            let ([left, right], [left_epoch, right_epoch]) =
                (shards.each_ref().map(|it| it.shard), *epochs);
            let attempt = Some(Merge { left, left_epoch, right, right_epoch });
            batch.put(RowKey::Merge(left), Row::Merge(MergeIntent { left, right, attempt }));
        }
        self.disk.write(batch, None);
    }

    /// The newest stamps of a node's disks, after recording the one that it has `announced`.
    pub(crate) fn stamps(&self, node: NodeId, announced: Option<&Lineage>) -> Vec<Stamp> {
        let mut stamps = match self.disk.get(&RowKey::Stamps(node)) {
            Some(Row::Stamps(stamps)) => stamps,
            _ => Vec::new(),
        };
        if announced.is_some_and(|lineage| lineage.record_in(&mut stamps)) {
            self.disk.write_and_flush(with_row(RowKey::Stamps(node), Row::Stamps(stamps.clone())));
        }
        newest_stamps(&stamps)
    }

    pub(crate) fn learn_history(&self, history: &History) {
        for (node, stamps) in self.history().news_in(history) {
            self.disk.write_and_flush(with_row(RowKey::Stamps(node), Row::Stamps(stamps)));
        }
    }

    pub(crate) fn history(&self) -> History {
        let mut history = History::default();
        self.disk.scan(RowKey::Stamps(NodeId(0)).., |rows| {
            for row in rows {
                if let (RowKey::Stamps(node), Row::Stamps(stamps)) = row {
                    history.add_stamps(*node, Endpoint::Placement, stamps);
                }
            }
        });
        history
    }
}

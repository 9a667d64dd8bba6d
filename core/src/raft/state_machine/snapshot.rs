//! Takes a snapshot: one durable row with the result of all entries applied so far.

use std::io;
use std::sync::Arc;

use openraft::{AsyncRuntime, RaftSnapshotBuilder};

use super::{
    NodeBatch, Part, ReplicaAddress, Row, ShardState, Snapshot, SnapshotMeta, StateMachine,
};
use crate::event::EventKind;
use crate::raft::rows;
use crate::raft::types::{LogId, ReplicaRows, StoredSnapshot, Types};

impl StateMachine {
    /// The last snapshot on the disk.
    pub(super) fn stored_snapshot(&self) -> Option<Snapshot> {
        let stored = rows::snapshot(&self.0.disk, self.0.address.replica)?;
        Some(Snapshot { meta: stored.meta.clone(), snapshot: Arc::clone(&stored.state) })
    }

    /// A batch that stores the current state as the snapshot up to `last_log_id`.
    pub(super) fn snapshot_batch(&self, last_log_id: Option<LogId>) -> NodeBatch {
        let applied = self.0.applied.borrow();
        let mut batch = NodeBatch::default();
        if let Some(state) = applied.shard.clone() {
            let meta = SnapshotMeta { last_log_id, last_membership: applied.membership.clone() };
            let stored = StoredSnapshot { meta, state: Arc::new(state) };
            batch.put(self.0.address.replica.row(Part::Snapshot), Row::Snapshot(Arc::new(stored)));
        }
        batch
    }
}

impl<R: AsyncRuntime> RaftSnapshotBuilder<Types<R>> for StateMachine {
    type SnapshotData = Arc<ShardState>;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        // The shard was frozen after OpenRaft had decided to take a snapshot.
        if let Some(before_freeze) = self.frozen().and_then(|_| self.stored_snapshot()) {
            self.log().wait_until_durable().await;
            return Ok(before_freeze);
        }
        let ReplicaAddress { node, shard, replica } = self.0.address;
        let (meta, state) = {
            let applied = self.0.applied.borrow();
            let Some(state) = applied.shard.clone() else {
                return Err(io::Error::other("an uninitialized replica has no state to snapshot"));
            };
            plant!(SessionsNotInSnapshot => let state = state.without_sessions());
            let last_membership = applied.membership.clone();
            (SnapshotMeta { last_log_id: applied.last, last_membership }, Arc::new(state))
        };
        let stored = StoredSnapshot { meta: meta.clone(), state: Arc::clone(&state) };
        let (key, row) = (replica.row(Part::Snapshot), Row::Snapshot(Arc::new(stored)));
        let before = self.stored_snapshot();
        let stored_index = before.as_ref().and_then(|it| it.meta.last_log_id).map(|id| id.index);
        invariant!(
            stored_index <= meta.last_log_id.map(|id| id.index),
            "a snapshot replaces an older one"
        );
        let is_durable = self.0.disk.write_in_background(&key, &row).await;
        // Meanwhile, a split, a merge or a snapshot from the leader may have stored a newer state.
        let is_newer = |now: &Snapshot| {
            before.is_none_or(|before| !Arc::ptr_eq(&before.snapshot, &now.snapshot))
        };
        if let Some(newer) = self.stored_snapshot().filter(is_newer) {
            self.log().wait_until_durable().await;
            return Ok(newer);
        }
        let mut batch = NodeBatch::default();
        batch.put(key, row);
        plant!(PurgeWithoutSnapshot => batch = NodeBatch::default());
        if is_durable {
            self.0.disk.publish(batch);
        } else {
            self.0.disk.write_durable(batch).await;
        }
        let index = meta.last_log_id.map_or(0, |id| id.index);
        self.0.compaction.snapshot_taken(index);
        self.0.trace.record(EventKind::SnapshotTaken { node, shard, replica, index });
        Ok(Snapshot { meta, snapshot: state })
    }
}

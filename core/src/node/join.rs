//! A node with an empty disk joins the cluster.
//!
//! The node may have been a member before and have lost its disk. Then other nodes still expect its old
//! replicas. If the node created one of them again, that replica could vote twice, and would lack entries
//! that it has acknowledged. So the node asks placement for a replica id that is newer than all others, and
//! refuses older ones. Placement replaces the old replicas by ordinary membership changes. (TiKV: a store
//! with an empty data directory gets a new id from PD, `check_store` and `bootstrap_store` in
//! `src/server/node.rs`.)

use std::time::Duration;

use super::Node;
use crate::event::EventKind;
use crate::id::ReplicaId;
use crate::message::Message;
use crate::raft::rows;
use crate::raft::types::{NodeBatch, Part, ReplicaRows, Row};
use crate::traffic::Endpoint;

/// Timeout of a request to join. Placement may first have to store the id on other nodes.
const TIMEOUT: Duration = Duration::from_millis(1_500);
/// Minimum time between two requests.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

impl Node {
    /// Asks placement until it answers. Until then the node accepts no message for a replica.
    pub(super) async fn join(self) {
        plant!(DiskLossForgotten => return self.set_min_replica_id(ReplicaId(1)));
        let context = &self.0.context;
        let from = Endpoint::Node(context.node);
        let to = Endpoint::Placement;
        loop {
            let asked = context.runtime.now();
            let answer = context.network.call(from, to, None, Message::Join, TIMEOUT).await;
            if let Ok(Message::JoinReply(first)) = answer {
                return self.set_min_replica_id(first);
            }
            let rest = (asked + RETRY_INTERVAL).since(context.runtime.now());
            context.runtime.sleep(rest).await;
        }
    }

    /// Makes the node refuse replicas with smaller ids from now on. There is no need to wait until this row
    /// is durable: the disk keeps the order of writes, so the row is durable before any promise of a replica.
    fn set_min_replica_id(&self, min_replica_id: ReplicaId) {
        let context = &self.0.context;
        let mut batch = NodeBatch::default();
        // A disk that was only set aside keeps its replicas.
        if let Some(mut lineage) = rows::lineage(&context.disk) {
            lineage.rejoin(min_replica_id);
            batch.put(rows::NODE.row(Part::Lineage), Row::Lineage(lineage.into()));
            return context.disk.write_and_flush(batch);
        }
        rows::put_min_replica_id(&mut batch, min_replica_id);
        context.disk.write_and_flush(batch);
        context.trace.record(EventKind::NodeJoined { node: context.node, min_replica_id });
    }
}

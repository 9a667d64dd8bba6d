//! Allows merges only when all nodes can read merge entries. Any node can get a replica later, so checking the nodes of
//! the two shards is not enough.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use shardscope_core::id::NodeId;
use shardscope_core::placement::Placement;
use shardscope_core::traffic::Endpoint;

use crate::store::{Store, StoreError};
use crate::wire::TcpWire;
use crate::wire::version_4::MERGES_SINCE;

/// A sequence in placement's file. It is above zero once all nodes have been connected with a version that merges.
const UPGRADED: &str = "nodes can merge";

const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// Tracks whether all nodes support merges.
pub(super) struct MergeGate {
    wire: TcpWire,
    node_count: u16,
    /// Whether the upgrade has ever been complete. After that, a node that is down does not block merges.
    was_open: Cell<bool>,
}

impl MergeGate {
    pub(super) async fn load(
        store: &Store,
        wire: TcpWire,
        node_count: u16,
    ) -> Result<Rc<Self>, StoreError> {
        let was_open = Cell::new(store.reserve(UPGRADED, 0).await?.start > 0);
        Ok(Rc::new(Self { wire, node_count, was_open }))
    }

    /// A node that may be unable to merge. One that is out of service and down may be gone for good, and does not count.
    pub(super) fn blocking_node(&self, placement: &Placement) -> Option<NodeId> {
        (1..=self.node_count).map(NodeId).find(|node| {
            let version = self.wire.version_of(Endpoint::Node(*node));
            let is_awaited = !self.was_open.get() && !placement.is_draining(*node);
            version.map_or(is_awaited, |version| version < MERGES_SINCE)
        })
    }

    /// Stores that the upgrade is complete, and allows automatic merges only while no node blocks them.
    pub(super) async fn watch(
        self: Rc<Self>,
        store: Store,
        placement: Placement,
        merge_after: Option<Duration>,
    ) {
        loop {
            let is_open = self.blocking_node(&placement).is_none();
            placement.set_auto_merge(merge_after.filter(|_| is_open));
            if is_open && !self.was_open.get() {
                self.was_open.set(store.reserve(UPGRADED, 1).await.is_ok());
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }
}

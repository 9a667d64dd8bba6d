//! The reported state of the clients that run in the connected page.

use std::time::Duration;

use shardscope_clients::ToWorker;
use shardscope_core::client::{ClientStatus, ClientTask};
use shardscope_core::id::{ClientId, NodeId};
use shardscope_server::wire::{SentTotals, TcpWire};
use shardscope_sim::ClientSnapshot;
use tokio::sync::mpsc;

/// The clients of the connected page.
pub(crate) struct PageClients {
    pub(crate) worker_run: u64,
    pub(crate) ids: Vec<ClientId>,
    /// The last reported state of each client; empty before the first report.
    pub(crate) statuses: Vec<ClientStatus>,
    pub(crate) wire: TcpWire,
    pub(crate) to_worker: mpsc::UnboundedSender<ToWorker>,
}

impl PageClients {
    /// Gives an operation to the first client.
    pub(crate) fn submit(&self, task: ClientTask) {
        // Fails if the page has just been closed.
        drop(self.to_worker.send(ToWorker::Task { client: 0, task }));
    }

    /// Stores the reported state of the clients.
    pub(crate) fn update(&mut self, statuses: Vec<ClientStatus>) {
        self.statuses = statuses;
    }

    /// The number of operations that wait in the clients; `None` before the first report.
    pub(crate) fn queued(&self) -> Option<usize> {
        let total = self.statuses.iter().map(|client| client.queued).sum();
        (!self.statuses.is_empty()).then_some(total)
    }

    /// A random number that identifies this group of clients.
    pub(crate) fn worker_run(&self) -> u64 {
        self.worker_run
    }

    /// What the clients have sent.
    pub(crate) fn sent(&self) -> SentTotals {
        self.wire.sent()
    }

    /// The id under which the page shows a client: its position, starting at 1.
    pub(crate) fn displayed_id(&self, id: ClientId) -> Option<ClientId> {
        let mut numbered = (1..).map(ClientId).zip(&self.ids);
        numbered.find(|(_, other)| **other == id).map(|(displayed, _)| displayed)
    }

    /// The clients as the simulator's view shows them. Nodes serve requests in the order of arrival, so a client's
    /// place in a node's queue follows from how long the clients have waited.
    pub(crate) fn snapshots(&self) -> Vec<ClientSnapshot> {
        let waits_for = |ClientStatus { now, activity, .. }: &ClientStatus| {
            let waited = now.since(activity.pending?.since);
            let node = activity.asked_node.filter(|_| activity.awaits_reply)?;
            Some((node, waited))
        };
        let waiting: Vec<Option<(NodeId, Duration)>> =
            self.statuses.iter().map(waits_for).collect();
        let queue_position = |own: &Option<(NodeId, Duration)>| {
            let (node, waited) = (*own)?;
            let ahead = waiting.iter().flatten().filter(|w| w.0 == node && w.1 > waited);
            u32::try_from(ahead.count()).ok()
        };
        let clients = (1..).map(ClientId).zip(&self.statuses).zip(&waiting);
        let snapshot = |((id, client), waits): ((_, &ClientStatus), _)| ClientSnapshot {
            id,
            client: client.clone(),
            queue_position: queue_position(waits),
            home: None,
        };
        clients.map(snapshot).collect()
    }
}

//! Reads a running cluster and its events: load, availability, incidents, the checkers, and the page's view.
//!
//! It reads the new events after each step and changes nothing in the cluster.

mod checker_batch;
mod cluster_state;
mod expected_changes;
mod figures;
mod history;
mod progress;
mod quorum;
mod ranges;
mod recent_load;
mod scene;
mod servable_ranges;
mod snapshot;
mod view;
mod writable;
mod writable_range;

pub use crate::checker::Violation;
use crate::cluster::Cluster;
use crate::view::View;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::{NodeId, ReplicaAddress};
use shardscope_core::probe::Fact;
use shardscope_core::runtime::Owner;
use shardscope_engine::history::TrafficCounts;

pub use history::ClusterHistory;
pub(crate) use progress::Meters;
pub use progress::PhaseProgress;
pub(crate) use quorum::shard_without_quorum;
pub(crate) use ranges::Applied;
pub(crate) use recent_load::Performance;
pub use scene::{PendingRequest, SceneDetails};
pub(crate) use scene::{label_of_kind, label_of_order};
pub use view::{CheckerSummary, ClientSnapshot, ClusterSnapshot, Narration};
pub(crate) use writable::is_writable;

use checker_batch::CheckerBatch;
use cluster_state::StateReporter;
use servable_ranges::ServableRanges;

/// Reads a cluster and its events.
pub(crate) struct Observer {
    pub(crate) history: ClusterHistory,
    traffic: TrafficCounts,
    servable_ranges: ServableRanges,
    state: StateReporter,
    checkers: CheckerBatch,
    /// Number of the last event that it has read.
    seen: u64,
    /// Replicas destroyed since the last call of `check_remains`.
    destroyed: Vec<ReplicaAddress>,
}

impl Observer {
    pub(crate) fn new(cluster: &Cluster, checked: bool) -> Self {
        let options = &cluster.options;
        let mut history = ClusterHistory::new(options.key_space(), options.starts_asleep());
        history.outages.clients.outage_min_ns = options.outage_min_ns();
        Self {
            history,
            traffic: TrafficCounts::default(),
            servable_ranges: ServableRanges::default(),
            state: StateReporter::default(),
            checkers: CheckerBatch::new(cluster, checked),
            seen: 0,
            destroyed: Vec::new(),
        }
    }

    /// Reads the events since the last call, and passes each of them to `each`.
    pub(crate) fn observe(&mut self, cluster: &Cluster, mut each: impl FnMut(&Event)) {
        cluster.follow_faults();
        self.state.expected.add_accepted(cluster);
        cluster.trace.for_each_since(self.seen, |event| {
            cluster.note_result(&event.kind);
            self.state.note(event);
            self.history.note_with(event, Some(cluster));
            self.traffic.note(event);
            self.servable_ranges.note(event);
            if let EventKind::ReplicaDestroyed { node, shard, replica, .. } = event.kind {
                self.destroyed.push(ReplicaAddress { node, shard, replica });
            }
            each(event);
        });
        self.seen = cluster.trace.seq();
        self.check_remains(cluster);
        self.update_servable_ranges(cluster);
        self.state.update(cluster);
        let range = |node, shard| writable_range::writable_range(cluster, node, shard);
        self.history.update(cluster.runtime.now(), range);
        self.checkers.run_if_full();
    }

    fn update_servable_ranges(&mut self, cluster: &Cluster) {
        if cluster.probe.is_on()
            && let Some(ranges) = self.servable_ranges.update(cluster)
        {
            cluster.probe.record(|| Fact::ServableKeys { ranges, at: cluster.runtime.now() });
        }
    }

    /// Reports to the checkers what is left of the replicas that were destroyed since the last call.
    fn check_remains(&mut self, cluster: &Cluster) {
        for address in self.destroyed.drain(..) {
            let ReplicaAddress { node, shard, replica } = address;
            let owner = Owner { node: node.0, scope: replica.0 };
            let tasks = cluster.runtime.scope_task_count(owner);
            let timers = cluster.runtime.scope_timer_count(owner);
            let at = cluster.nodes.iter().find(|n| n.id() == node);
            let held =
                at.and_then(|at| at.replica_status(shard)).is_some_and(|r| r.address == address);
            cluster.probe.record(|| Fact::ReplicaRemains { address, tasks, timers, held });
        }
    }

    /// The page's view. With `logs`, it includes the end of each log.
    pub(crate) fn view(
        &self,
        cluster: &Cluster,
        narration: Narration,
        awaited: Option<NodeId>,
        steps: u64,
        logs: bool,
    ) -> View {
        let checkers = self.checkers.run();
        let counts = checkers.counts().map(|(_, _, compared)| compared);
        let summary = CheckerSummary::new(counts, checkers.violations().first());
        let traffic = self.traffic.views();
        let snapshot = ClusterSnapshot { traffic, ..snapshot::take(cluster, steps, logs) };
        self.history.view_with(snapshot, narration, awaited, summary, Some(cluster))
    }

    /// What the page's scene draws besides the view.
    pub(crate) fn scene_details(&self, cluster: &Cluster) -> SceneDetails {
        SceneDetails::read(cluster, &self.history, &self.checkers.run().contested_keys())
    }

    /// All violations so far.
    pub(crate) fn violations(&self) -> Vec<Violation> {
        self.checkers.run().violations().to_vec()
    }

    /// The number of violations so far.
    pub(crate) fn violation_count(&self) -> usize {
        self.checkers.run().violations().len()
    }

    pub(crate) fn omitted_violations(&self) -> u64 {
        self.checkers.run().omitted_violations()
    }

    /// Id and name of each property, and how many comparisons it has made.
    pub(crate) fn property_counts(&self) -> Vec<(&'static str, &'static str, u64)> {
        self.checkers.run().counts().collect()
    }
}

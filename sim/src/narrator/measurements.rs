//! What the clients of a lesson with a load have got at each of its stops. Its sentences, the right answer to its
//! question, and its results all come from here.

use std::collections::BTreeSet;

use crate::cluster::Cluster;
use crate::observer::ClusterHistory;
use shardscope_core::event::EventKind;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::node::Node;
use shardscope_runtime::time_text::span;

/// One moment of a run.
#[derive(Clone, Debug)]
pub(crate) struct Measurement {
    /// The throughput in the last second.
    pub(crate) rate: u32,
    /// The median latency in the last second.
    pub(crate) latency_ns: u64,
    /// Whether every key has a working leader.
    pub(crate) is_writable: bool,
    pub(crate) down: Vec<NodeId>,
}

/// The measurements so far, by the id of their stop.
#[derive(Default)]
pub(crate) struct Measurements {
    all: Vec<(&'static str, Measurement)>,
    /// The shards that have answered a scan.
    scanned: BTreeSet<ShardId>,
}

impl Measurement {
    pub(super) fn read(cluster: &Cluster, history: &ClusterHistory) -> Self {
        let performance = history.load.performance(cluster.runtime.now());
        let nodes = cluster.nodes.iter().map(Node::id);
        Self {
            rate: performance.requests_per_second,
            latency_ns: performance.latency_ns,
            is_writable: history.unwritable().is_none(),
            down: nodes.filter(|node| !cluster.is_up(*node)).collect(),
        }
    }

    pub(crate) fn latency(&self) -> String {
        span(self.latency_ns)
    }

    /// Whether writes go on, as the end of a sentence.
    pub(crate) fn writes(&self) -> &'static str {
        match (self.is_writable, self.rate) {
            (true, _) => "**writes continue**",
            (false, 0) => "**no write** succeeds",
            (false, _) => "some keys are **unavailable**",
        }
    }
}

impl Measurements {
    pub(super) fn add(&mut self, stop: &'static str, measurement: Measurement) {
        self.all.push((stop, measurement));
    }

    pub(super) fn note(&mut self, event: &EventKind, cluster: &Cluster) {
        if let EventKind::Scanned { start, .. } = *event {
            let shards = cluster.shards().into_iter();
            self.scanned.extend(shards.filter(|it| it.range.contains(start)).map(|it| it.shard));
        }
    }

    /// The measurement at an earlier stop.
    pub(crate) fn at(&self, stop: &str) -> &Measurement {
        &self.all.iter().find(|it| it.0 == stop).expect("stops are told in their order").1
    }

    /// The newest measurement.
    pub(crate) fn now(&self) -> &Measurement {
        &self.all.last().expect("a lesson measures at its first stop").1
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Measurement> + Clone {
        self.all.iter().map(|it| &it.1)
    }

    /// The throughput now, in percent of that at an earlier stop.
    pub(crate) fn rate_percent_of(&self, stop: &str) -> u32 {
        self.now().rate * 100 / self.at(stop).rate.max(1)
    }

    pub(crate) fn scanned_shards(&self) -> usize {
        self.scanned.len()
    }
}

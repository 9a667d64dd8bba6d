//! The sites of a run, as the scene draws them.

use serde::Serialize;

use crate::cluster::Cluster;
use crate::observer::ClusterHistory;
use crate::options::Options;

/// Nodes that are near each other, and far from the rest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct Site {
    /// Its number in the option `sites`.
    number: u16,
    /// The ids of its nodes.
    pub nodes: Vec<u16>,
    /// The number of clients that are near it. They outlive its nodes, and no wall stops them.
    clients: usize,
    /// Their median latency in the last second; 0 without requests.
    latency_ns: u64,
    /// The extra time that a message takes to another site.
    distance_ns: u64,
}

/// The sites that have nodes; empty if there is only one.
pub(super) fn read(cluster: &Cluster, history: &ClusterHistory) -> Vec<Site> {
    let (options, now) = (&cluster.options, cluster.runtime.now());
    let all = options.node_sites();
    let has_nodes = |number: &u16| all.iter().any(|it| it.1 == *number);
    let site = |number| {
        let clients = options.clients_in_site(number);
        Site {
            number,
            nodes: options.nodes_in_site(number).iter().map(|node| node.0).collect(),
            clients: clients.len(),
            latency_ns: history.load.latency_of(&clients, now).median_ns,
            distance_ns: options.far_latency_ns,
        }
    };
    let numbers = (1..=Options::NODES_MAX + 1).filter(has_nodes);
    if numbers.clone().count() > 1 { numbers.map(site).collect() } else { Vec::new() }
}

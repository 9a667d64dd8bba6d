//! Measures what a write costs a follower, relative to its leader, on real processes. A node with a limited capacity
//! is charged this share (`core/src/node/following.rs`).

use std::error::Error;
use std::fs;
use std::ops::ControlFlow;
use std::time::Duration;

use shardscope_core::client::LoadOptions;
use shardscope_core::id::NodeId;
use shardscope_core::key::KeyRange;
use shardscope_core::traffic::Endpoint;
use shardscope_server::client::manual_load;
use shardscope_server::node::NodeConfig;
use shardscope_tools::figures::Figure;
use shardscope_tools::real::{Cluster, ClusterConfig, VOTERS, block_on};
use tokio::time::timeout;

use super::processes::{cpu_time, server};

/// The first port to use on this machine.
const PORT: u16 = 7_350;
/// A light load, as on the page: few writes share a batch.
const CLIENTS: u16 = 8;
const THINK_NS: u64 = 8_000_000;
/// The duration of the warm-up, and of each measurement.
const RUN: Duration = Duration::from_secs(5);

pub(crate) fn measure(runs: u32) -> Result<Vec<Figure>, String> {
    let percents = block_on(measure_shares(runs)).map_err(|error| error.to_string())?;
    Ok(vec![Figure::new("CPU time of a follower, relative to its leader", "%", percents)])
}

async fn measure_shares(runs: u32) -> Result<Vec<f64>, Box<dyn Error>> {
    let (server, node_config) = (server()?, NodeConfig::default());
    let cluster = Cluster::start(ClusterConfig {
        server,
        port: PORT,
        nodes: VOTERS,
        shards: 1,
        node_config,
    })?;
    let (key_space, think_ns) = (KeyRange::inclusive(1, 200), THINK_NS);
    let load = LoadOptions { key_space, think_ns, write_percent: 100, ..manual_load(VOTERS) };
    let host = cluster.load(CLIENTS, &load).await?;
    let write = || timeout(RUN, host.run(|_| ControlFlow::<()>::Continue(())));
    let cpu_times = || (1..=VOTERS).map(|node| cpu_time_of(&cluster, NodeId(node)));
    _ = write().await;
    let mut percents = Vec::new();
    for _ in 0..runs {
        let before = cpu_times().collect::<Result<Vec<_>, _>>()?;
        _ = write().await;
        let after = cpu_times().collect::<Result<Vec<_>, _>>()?;
        let used = after.iter().zip(before).map(|(after, before)| after - before);
        let leader = used.clone().fold(0.0, f64::max);
        let follower = (used.sum::<f64>() - leader) / f64::from(VOTERS - 1);
        percents.push(100.0 * follower / leader);
    }
    Ok(percents)
}

/// The CPU time of all threads of a node, in seconds.
fn cpu_time_of(cluster: &Cluster, node: NodeId) -> Result<f64, Box<dyn Error>> {
    let pid = cluster.processes.pid(Endpoint::Node(node)).ok_or("a node has stopped")?;
    let threads = fs::read_dir(format!("/proc/{pid}/task"))?.flatten();
    let ids: Vec<u32> = threads.filter_map(|it| it.file_name().to_str()?.parse().ok()).collect();
    Ok(cpu_time(&ids)?.as_secs_f64())
}

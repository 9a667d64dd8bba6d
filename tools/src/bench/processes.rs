//! Measures the CPU time of a thousand sleeping shards on real processes.

use std::error::Error;
use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use shardscope_core::id::NodeId;
use shardscope_server::addresses::Addresses;
use shardscope_server::node::NodeConfig;
use shardscope_server::watch::{ProcessStatus, WatchCursor, WatchUpdate, watch};
use shardscope_tools::real::{Cluster, ClusterConfig, VOTERS, block_on};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};

use shardscope_tools::figures::{Figure, Target};

const SHARDS: u16 = 1_000;
const NODES: u16 = 5;
/// The first port to use on this machine.
const PORT: u16 = 7_300;
/// The time limit until all shards sleep.
const SLEEP_TIMEOUT: Duration = Duration::from_secs(120);
/// The pause before a node that does not answer is asked again.
const RETRY_INTERVAL: Duration = Duration::from_millis(200);
/// The duration of each measurement.
const RUN: Duration = Duration::from_secs(10);
/// The maximum CPU time of all processes together, in percent of one core.
const PERCENT_MAX: f64 = 2.0;

/// Measures the server program that `SHARDSCOPE_SERVER` names.
pub(crate) fn measure(runs: u32) -> Result<Vec<Figure>, String> {
    let server = server()?;
    let percents = block_on(measure_cpu(server, runs));
    let name = format!("{SHARDS} sleeping shards, CPU use as a share of one core");
    let percents = percents.map_err(|error| error.to_string())?;
    Ok(vec![Figure::new(name, "%", percents).with_target(Target::AtMost(PERCENT_MAX))])
}

/// The server program, from the environment variable `SHARDSCOPE_SERVER`.
pub(super) fn server() -> Result<PathBuf, String> {
    let server = std::env::var_os("SHARDSCOPE_SERVER");
    Ok(server.ok_or("set SHARDSCOPE_SERVER to the program shardscope-server")?.into())
}

/// The CPU time in percent of one core, for each run.
async fn measure_cpu(server: PathBuf, runs: u32) -> Result<Vec<f64>, Box<dyn Error>> {
    let node_config = NodeConfig::default();
    let config = ClusterConfig { server, port: PORT, nodes: NODES, shards: SHARDS, node_config };
    let Cluster { addresses, processes, .. } = &Cluster::start(config)?;
    for node in (1..=VOTERS).map(NodeId) {
        timeout(SLEEP_TIMEOUT, all_sleep(addresses, node)).await?;
    }
    let pids =
        addresses.all().filter_map(|(process, _)| processes.pid(process)).collect::<Vec<_>>();
    let mut percents = Vec::new();
    for _ in 0..runs {
        let (before, started) = (cpu_time(&pids)?, Instant::now());
        sleep(RUN).await;
        let share = (cpu_time(&pids)? - before).as_secs_f64() / started.elapsed().as_secs_f64();
        percents.push(share * 100.0);
    }
    Ok(percents)
}

/// Waits until all shards on `node` sleep.
async fn all_sleep(addresses: &Addresses, node: NodeId) {
    let asleep = Notify::new();
    let on_update = |update: WatchUpdate| {
        if let ProcessStatus::Node(report) = update.status
            && report.replicas.len() == usize::from(SHARDS)
            && report.replicas.iter().all(|replica| replica.is_asleep)
        {
            asleep.notify_one();
        }
    };
    let watch_node = async {
        let address = addresses.node(node).expect("the cluster has this node");
        loop {
            // The node may still be starting.
            drop(watch(address, &addresses.secret, WatchCursor::default(), on_update).await);
            sleep(RETRY_INTERVAL).await;
        }
    };
    tokio::select! {
        () = asleep.notified() => {}
        () = watch_node => {}
    }
}

/// The total CPU time of the processes.
pub(super) fn cpu_time(pids: &[u32]) -> Result<Duration, Box<dyn Error>> {
    let mut cpu_time = Duration::ZERO;
    for pid in pids {
        let schedstat = fs::read_to_string(format!("/proc/{pid}/schedstat"))
            .map_err(|_| "the CPU time of a process is only available on Linux")?;
        let nanoseconds = schedstat.split(' ').next().unwrap_or_default().parse()?;
        cpu_time += Duration::from_nanos(nanoseconds);
    }
    Ok(cpu_time)
}

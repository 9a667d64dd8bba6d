//! Compares three nodes on real processes with three processes of etcd, on the same machine and disk.
//!
//! This program runs the clients of both, in alternation. Each client starts the next operation as soon as the last one
//! has ended. Both systems sync writes to disk before they acknowledge them, and both serve linearizable reads. All
//! requests go to the leader.

mod closed_loop;
mod kv;
mod ours;
mod theirs;

use std::error::Error;
use std::fmt;

use shardscope_tools::disk;
use shardscope_tools::real::block_on;

use closed_loop::LoadResult;
use shardscope_tools::figures::{Figure, Target, clients_label};

const NODES: u16 = 3;
/// The number of keys. The first one is 1.
const KEYS: u64 = 10_000;

/// The operation that all clients repeat.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Workload {
    Writes,
    Reads,
}

impl fmt::Display for Workload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if *self == Self::Writes { "writes" } else { "reads" })
    }
}

/// The number of clients, and the minimum ratio to etcd's throughput.
const LOADS: [(u16, f64); 3] = [(1, 0.95), (64, 1.2), (1_024, 1.2)];

/// Measures both systems.
pub(crate) fn measure(runs: u32) -> Result<Vec<Figure>, String> {
    block_on(compare(runs)).map_err(|error| error.to_string())
}

async fn compare(runs: u32) -> Result<Vec<Figure>, Box<dyn Error>> {
    let mounts = std::fs::read_to_string("/proc/mounts").unwrap_or_default();
    disk::check(&std::env::temp_dir().canonicalize()?, &mounts)?;
    let theirs = theirs::Cluster::start().await?;
    let ours = ours::Cluster::start().await?;
    let mut figures = Vec::new();
    for (workload, unit) in [(Workload::Writes, "writes/s"), (Workload::Reads, "reads/s")] {
        for (clients, minimum) in LOADS {
            let (mut own, mut other, mut ratios) = (Vec::new(), Vec::new(), Vec::new());
            for _ in 0..runs {
                let (a, b) =
                    (ours.run(workload, clients).await?, theirs.run(workload, clients).await?);
                ratios.push(a.per_second() / b.per_second());
                own.push(a);
                other.push(b);
            }
            let what = format!("{workload}, {}", clients_label(clients.into()));
            let ratio = Figure::new(format!("{what}, throughput relative to etcd"), "x", ratios);
            figures.push(ratio.with_target(Target::AtLeast(minimum)));
            for (who, results) in [("ShardScope", own), ("etcd", other)] {
                let of = |read: fn(&LoadResult) -> f64| results.iter().map(read).collect();
                figures.push(Figure::new(
                    format!("{what}, {who}"),
                    unit,
                    of(LoadResult::per_second),
                ));
                let p99 = format!("{what}, {who}, p99 latency");
                figures.push(Figure::new(p99, "ms", of(LoadResult::p99_ms)));
            }
        }
    }
    Ok(figures)
}

//! Measures the committed writes per second of one shard, on this project's runtime and on tokio.
//!
//! The two alternate, so that other load on the machine affects both.

use std::time::Duration;

use openraft::AsyncRuntime;
use openraft_rt_tokio::TokioRuntime;
use shardscope_core::runtime::RaftRuntime;
use tokio::runtime::Builder;
use tokio::task::LocalSet;

use super::group::write_all;
use shardscope_tools::figures::{Figure, Target, clients_label};

/// The number of clients, and of writes per client: a few tenths of a second in total. Each client has one write in
/// flight at a time.
const LOADS: [(u16, u64); 4] = [(1, 10_000), (64, 1_500), (1_024, 150), (4_096, 40)];

pub(crate) fn measure(runs: u32) -> Vec<Figure> {
    LOADS.into_iter().flat_map(|(clients, writes)| measure_load(clients, writes, runs)).collect()
}

fn measure_load(clients: u16, writes: u64, runs: u32) -> [Figure; 3] {
    let rate = |took: Duration| (u64::from(clients) * writes) as f64 / took.as_secs_f64();
    // The first run of each only warms up caches and the heap.
    on_sim(clients, writes);
    on_tokio(clients, writes);
    let (mut ours, mut theirs, mut ratios) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..runs {
        let (sim, tokio) = (rate(on_sim(clients, writes)), rate(on_tokio(clients, writes)));
        ours.push(sim);
        theirs.push(tokio);
        ratios.push(sim / tokio);
    }
    let name = |what: &str| format!("one shard, {}, {what}", clients_label(clients.into()));
    [
        Figure::new(name("simulator's runtime"), "writes/s", ours),
        Figure::new(name("tokio"), "writes/s", theirs),
        Figure::new(name("throughput relative to tokio"), "x", ratios)
            .with_target(Target::AtLeast(1.0)),
    ]
}

fn on_sim(clients: u16, writes: u64) -> Duration {
    RaftRuntime::new(1).block_on(write_all::<RaftRuntime>(clients, writes))
}

/// Tokio on one thread, with a clock that jumps to the next timer, as in the simulator.
fn on_tokio(clients: u16, writes: u64) -> Duration {
    let runtime = Builder::new_current_thread().enable_time().start_paused(true).build();
    let runtime = runtime.expect("a single-threaded runtime");
    LocalSet::new().block_on(&runtime, write_all::<TokioRuntime>(clients, writes))
}

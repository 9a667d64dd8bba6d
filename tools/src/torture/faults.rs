//! Injects faults into real processes, and rearranges shards. It kills, freezes or isolates one process at a time,
//! slows its disk or its link, gives it a wrong folder, or restarts placement many times.
//! It splits, merges, moves and transfers shards.

use std::collections::BTreeSet;
use std::fmt;
use std::io;
use std::num::NonZeroU64;
use std::time::Duration;

use shardscope_core::id::NodeId;
use shardscope_core::key::Key;
use shardscope_core::traffic::Endpoint;
use shardscope_server::addresses::Addresses;
use shardscope_server::admin::{AdminRequest, AdminResponse, request};
use shardscope_server::wire::{cut_links, slow_disk};
use tokio::time::{Instant, sleep, timeout};

use super::cluster::Cluster;
use super::mistakes::Mistake;
use super::{KEYS, NODES};
use crate::real::VOTERS;
use crate::swarm::rng::SwarmRng;

/// Maximum number of shards. With this many, changes often affect each other.
const SHARDS_MAX: usize = 32;

/// The number of times that placement restarts in a row. Each restart skips reserved client ids, which must not affect
/// any client.
const PLACEMENT_RESTARTS: u32 = 25;

/// The slowest and the fastest slow link.
const SLOW_LINK_KBIT_S: (u64, u64) = (50, 20_000);

/// Maximum time until a running node has received a fault.
const FAULT_TIMEOUT: Duration = Duration::from_secs(20);

/// A fault of one process.
#[derive(Clone, Copy, Debug)]
enum Fault {
    Kill,
    Freeze,
    SlowLink,
    Isolate,
    SlowDisk,
    RestartInARow,
    WrongFolder,
}

/// The faults of a node. One that is listed twice happens twice as often.
const NODE_FAULTS: &[Fault] = &[
    Fault::Kill,
    Fault::Kill,
    Fault::Kill,
    Fault::Freeze,
    Fault::SlowLink,
    Fault::Isolate,
    Fault::SlowDisk,
    Fault::WrongFolder,
    Fault::WrongFolder,
    Fault::WrongFolder,
];

/// The same for placement.
const PLACEMENT_FAULTS: &[Fault] = &[
    Fault::Kill,
    Fault::Kill,
    Fault::Freeze,
    Fault::RestartInARow,
    Fault::WrongFolder,
    Fault::WrongFolder,
    Fault::WrongFolder,
];

/// How often each fault and each change happened.
#[derive(Default)]
pub(super) struct FaultCounts {
    kills: u32,
    freezes: u32,
    cuts: u32,
    slow_disks: u32,
    slow_links: u32,
    placement_restarts: u32,
    wrong_folders: u32,
    splits: u32,
    merges: u32,
    moves: u32,
    transfers: u32,
}

/// Injects faults until `end`, and rearranges shards. All processes are running when it returns.
pub(super) async fn inject_until(
    end: Instant,
    seed: u64,
    cluster: &mut Cluster,
) -> io::Result<FaultCounts> {
    let addresses = cluster.processes.addresses().clone();
    let mut injector =
        FaultInjector { cluster, rng: SwarmRng::new(seed), counts: FaultCounts::default() };
    let inject = injector.inject_until(end);
    let rearrange = rearrange(end, SwarmRng::new(!seed), &addresses);
    let (injected, FaultCounts { splits, merges, moves, transfers, .. }) =
        tokio::join!(inject, rearrange);
    injected?;
    Ok(FaultCounts { splits, merges, moves, transfers, ..injector.counts })
}

fn all_processes() -> Vec<Endpoint> {
    (1..=NODES).map(|node| Endpoint::Node(NodeId(node))).chain([Endpoint::Placement]).collect()
}

struct FaultInjector<'a> {
    cluster: &'a mut Cluster,
    rng: SwarmRng,
    counts: FaultCounts,
}

impl FaultInjector<'_> {
    async fn inject_until(&mut self, end: Instant) -> io::Result<()> {
        let all = all_processes();
        while Instant::now() < end {
            let process = self.rng.choose(&all);
            let faults =
                if process == Endpoint::Placement { PLACEMENT_FAULTS } else { NODE_FAULTS };
            let fault = self.rng.choose(faults);
            self.cluster.log_fault(&format!("{process}: {fault:?}"))?;
            self.inject(fault, process).await?;
            self.cluster.log_fault(&format!("{process} has no fault"))?;
            self.pause(1_500).await;
            self.cluster.check_running()?;
        }
        Ok(())
    }

    /// Injects a fault, and ends it after some time.
    async fn inject(&mut self, fault: Fault, process: Endpoint) -> io::Result<()> {
        let counts = &mut self.counts;
        match (fault, process) {
            (Fault::Freeze, _) => {
                counts.freezes += 1;
                self.cluster.processes.freeze(process)?;
                // Often longer than an election timeout, and sometimes longer than the read timeout of connections.
                self.pause(7_000).await;
                self.cluster.processes.resume(process)?;
            }
            (Fault::SlowLink, Endpoint::Node(node)) => {
                counts.slow_links += 1;
                let (min, max) = SLOW_LINK_KBIT_S;
                let bytes_per_second = NonZeroU64::new(self.rng.log_uniform(min, max) * 125);
                self.cluster.link(node).limit(bytes_per_second, bytes_per_second);
                self.pause(8_000).await;
                self.cluster.link(node).limit(None, None);
            }
            (Fault::Isolate, Endpoint::Node(node)) => {
                counts.cuts += 1;
                isolate(Some(node), self.cluster.processes.addresses()).await?;
                self.pause(4_000).await;
                isolate(None, self.cluster.processes.addresses()).await?;
            }
            (Fault::SlowDisk, Endpoint::Node(node)) => {
                counts.slow_disks += 1;
                // Longer than an election timeout in half of the cases.
                let by = Duration::from_millis(self.rng.below(4_000));
                set_flush_delay(node, by, self.cluster.processes.addresses()).await?;
                self.pause(8_000).await;
                set_flush_delay(node, Duration::ZERO, self.cluster.processes.addresses()).await?;
            }
            (Fault::WrongFolder, _) => {
                counts.wrong_folders += 1;
                let mistake = self.rng.choose(&Mistake::ALL);
                self.cluster.log_fault(&format!("{process}: {mistake:?}"))?;
                mistake.make(process, &mut self.cluster.processes, &mut self.rng).await?;
            }
            (Fault::RestartInARow, _) => {
                counts.placement_restarts += PLACEMENT_RESTARTS;
                for _ in 0..PLACEMENT_RESTARTS {
                    self.cluster.processes.kill(process);
                    self.cluster.processes.start(process)?;
                    self.pause(200).await;
                }
            }
            (Fault::Kill, _) | (_, Endpoint::Placement | Endpoint::Client(_)) => {
                counts.kills += 1;
                self.restart(process).await?;
            }
        }
        Ok(())
    }

    async fn restart(&mut self, process: Endpoint) -> io::Result<()> {
        self.cluster.processes.kill(process);
        self.pause(2_000).await;
        self.cluster.processes.start(process)
    }

    /// Waits less than `max` milliseconds.
    async fn pause(&mut self, max: u64) {
        milliseconds(self.rng.below(max)).await;
    }
}

/// Cuts all links between `isolated` and the other nodes. With `None`, restores all links.
async fn isolate(isolated: Option<NodeId>, addresses: &Addresses) -> io::Result<()> {
    for node in (1..=NODES).map(NodeId) {
        let others = (1..=NODES).map(NodeId).filter(|other| *other != node);
        let is_cut = |other: &NodeId| Some(node) == isolated || Some(*other) == isolated;
        let cut_off: BTreeSet<Endpoint> = others.filter(is_cut).map(Endpoint::Node).collect();
        let Some(address) = addresses.node(node) else { continue };
        retry(node, || cut_links(address, &addresses.secret, cut_off.clone())).await?;
    }
    Ok(())
}

async fn set_flush_delay(node: NodeId, by: Duration, addresses: &Addresses) -> io::Result<()> {
    let Some(address) = addresses.node(node) else { return Ok(()) };
    retry(node, || slow_disk(address, &addresses.secret, by)).await
}

/// Sends a fault to `node` until it is accepted. Every node is running, but one may still be starting.
async fn retry<T>(node: NodeId, send: impl AsyncFn() -> Result<(), T>) -> io::Result<()> {
    let send_until_accepted = async {
        while send().await.is_err() {
            milliseconds(10).await;
        }
    };
    let no_answer = |_| {
        io::Error::other(format!("{node} does not answer, although it has no fault: see its log"))
    };
    timeout(FAULT_TIMEOUT, send_until_accepted).await.map_err(no_answer)
}

async fn milliseconds(ms: u64) {
    sleep(Duration::from_millis(ms)).await;
}

/// Splits, merges, moves and transfers shards until `end`. Counts only accepted requests: placement may refuse a
/// request or be down.
async fn rearrange(end: Instant, mut rng: SwarmRng, addresses: &Addresses) -> FaultCounts {
    let mut counts = FaultCounts::default();
    while Instant::now() < end {
        milliseconds(rng.below(1_000)).await;
        let Ok(AdminResponse::Status(status)) = request(addresses, AdminRequest::Status).await
        else {
            continue;
        };
        // Placement may have started with an empty folder.
        if status.shards.is_empty() {
            continue;
        }
        let shard = rng.choose(&status.shards).descriptor.shard;
        let mut nodes: Vec<NodeId> = (1..=NODES).map(NodeId).collect();
        rng.shuffle(&mut nodes);
        nodes.truncate(VOTERS.into());
        let (change, count) = match rng.below(6) {
            5 if status.shards.len() > 1 => {
                let pair = rng.choose(&status.shards.windows(2).collect::<Vec<_>>());
                let (shard, with) = (pair[0].descriptor.shard, pair[1].descriptor.shard);
                (AdminRequest::Merge { shard, with }, &mut counts.merges)
            }
            0 | 4 if status.shards.len() < SHARDS_MAX => {
                let key = Key(KEYS.start.0 + rng.below(KEYS.width()));
                (AdminRequest::Split { key }, &mut counts.splits)
            }
            0 | 1 => (AdminRequest::Transfer { shard, node: nodes[0] }, &mut counts.transfers),
            _ => (
                AdminRequest::Move {
                    shard,
                    voters: nodes,
                    learners: Vec::new(),
                    allows_fewer_voters: true,
                },
                &mut counts.moves,
            ),
        };
        *count += u32::from(request(addresses, change).await.is_ok());
    }
    counts
}

impl fmt::Display for FaultCounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { kills, freezes, cuts, slow_disks, slow_links, placement_restarts, .. } = self;
        let Self { wrong_folders, splits, merges, moves, transfers, .. } = self;
        write!(
            f,
            "{kills} kills, {freezes} freezes, {cuts} cuts, {slow_disks} slow disks, {slow_links} slow links, \
             {placement_restarts} restarts of placement in a row, {wrong_folders} wrong folders, \
             {splits} splits, {merges} merges, {moves} moves, {transfers} transfers"
        )
    }
}

//! Measures what a flight recorder costs: the writes per second of the bank in `examples/bank`, with a recorder and
//! without one.
//!
//! In each run, clients alternate between two groups of three processes, so that other load on the machine affects
//! both.

use std::error::Error;
use std::ffi::OsStr;
use std::process::{Child, Command};
use std::time::Duration;
use std::{fs, io};

use tempfile::TempDir;

use super::processes::cpu_time;
use shardscope_tools::figures::{Figure, Target, clients_label};

/// The numbers of clients, which write without pauses, and the number of turns per measurement. A machine's speed
/// changes within a second, so turns are short, unless many clients have to connect first.
const CLIENTS: [(u32, u32); 3] = [(1, 20), (64, 20), (1_024, 2)];
/// The first ports of both groups on this machine.
const PORTS: [u16; 2] = [7_700, 7_710];
const NODES: u16 = 3;
/// The duration of each measurement, with all its turns.
const TIME: Duration = Duration::from_secs(2);
/// The number of measurements of each group in a run. Single measurements vary by more than the recorder's overhead.
const PAIRS: u32 = 5;
/// The minimum throughput with a recorder, relative to that without one.
const RATIO_MIN: f64 = 0.98;

/// Measures the program that `SHARDSCOPE_BANK` names.
pub(crate) fn measure(runs: u32) -> Result<Vec<Figure>, String> {
    let bank = std::env::var_os("SHARDSCOPE_BANK");
    let bank = bank.ok_or("set SHARDSCOPE_BANK to the program of examples/bank")?;
    let mut pairs = CLIENTS.map(|_| Vec::new());
    for run in 0..runs {
        measure_groups(&bank, run, &mut pairs).map_err(|error| error.to_string())?;
    }
    Ok(CLIENTS
        .into_iter()
        .zip(&pairs)
        .flat_map(|((clients, _), pairs)| figures(clients, pairs))
        .collect())
}

/// The measurements with a recorder and without one.
type Pair = [Measured; 2];

/// Starts both groups, and adds measurements for each number of clients.
fn measure_groups(
    bank: &OsStr,
    run: u32,
    pairs: &mut [Vec<Pair>; CLIENTS.len()],
) -> Result<(), Box<dyn Error>> {
    let [first, second] = if run.is_multiple_of(2) { PORTS } else { [PORTS[1], PORTS[0]] };
    let recorded = Group::start(bank, first, &[])?;
    let plain = Group::start(bank, second, &["off"])?;
    // Warm up, so that each group has elected a leader.
    recorded.write(1, TIME)?;
    plain.write(1, TIME)?;
    for ((clients, turns), pairs) in CLIENTS.into_iter().zip(pairs) {
        for _ in 0..PAIRS {
            let mut pair = Pair::default();
            // Each group comes first as often as the other one.
            for side in [0, 1, 1, 0].into_iter().cycle().take(2 * turns as usize) {
                let turn = [&recorded, &plain][side].write(clients, TIME / turns)?;
                pair[side].writes += turn.writes;
                pair[side].cpu_time += turn.cpu_time;
            }
            if pair.iter().any(|measured| measured.writes == 0) {
                return Err("the bank takes no payments".into());
            }
            pairs.push(pair);
        }
    }
    Ok(())
}

fn figures(clients: u32, pairs: &[Pair]) -> [Figure; 3] {
    let clients = clients_label(clients);
    let figure = |what, unit, value: fn(&Pair) -> f64| {
        Figure::new(format!("{clients}, {what}"), unit, pairs.iter().map(value).collect())
    };
    let ratio = figure("throughput relative to no recorder", "x", |[with, without]| {
        f64::from(with.writes) / f64::from(without.writes)
    });
    [
        ratio.with_target(Target::AtLeast(RATIO_MIN)),
        figure("throughput with a recorder", "writes/s", |[with, _]| {
            f64::from(with.writes) / TIME.as_secs_f64()
        }),
        figure("CPU time per write relative to no recorder", "x", |[with, without]| {
            (with.cpu_time / with.writes).div_duration_f64(without.cpu_time / without.writes)
        }),
    ]
}

/// The completed writes, and the nodes' CPU time.
#[derive(Default)]
struct Measured {
    writes: u32,
    cpu_time: Duration,
}

/// Three nodes of the bank.
struct Group<'a> {
    bank: &'a OsStr,
    port: u16,
    nodes: Vec<Child>,
    folder: TempDir,
}

impl<'a> Group<'a> {
    fn start(bank: &'a OsStr, port: u16, options: &[&str]) -> io::Result<Self> {
        // In memory if possible: disk latency is much larger than the recorder's overhead, and it varies.
        let folder = TempDir::new_in("/dev/shm").or_else(|_| TempDir::new())?;
        let mut group = Self { bank, port, nodes: Vec::new(), folder };
        for id in 1..=NODES {
            let mut command = Command::new(bank);
            command.args(["node", &id.to_string()]).arg(group.folder.path());
            group.nodes.push(command.arg(port.to_string()).args(options).spawn()?);
        }
        Ok(group)
    }

    /// The ids of all threads of the nodes.
    fn threads(&self) -> io::Result<Vec<u32>> {
        let mut threads = Vec::new();
        for node in &self.nodes {
            for thread in fs::read_dir(format!("/proc/{}/task", node.id()))? {
                threads.extend(thread?.file_name().to_string_lossy().parse::<u32>());
            }
        }
        Ok(threads)
    }

    fn write(&self, clients: u32, time: Duration) -> Result<Measured, Box<dyn Error>> {
        let threads = self.threads()?;
        let before = cpu_time(&threads)?;
        let numbers = [self.port.to_string(), clients.to_string(), time.as_secs_f64().to_string()];
        let mut command = Command::new(self.bank);
        let output = command.arg("clients").args(numbers).arg("fast").output()?;
        let cpu_time = cpu_time(&threads)? - before;
        let text = String::from_utf8_lossy(&output.stdout);
        let writes = text.lines().find_map(|line| line.strip_suffix(" payments")?.parse().ok());
        let writes = writes.ok_or("the clients of the bank have failed")?;
        Ok(Measured { writes, cpu_time })
    }
}

impl Drop for Group<'_> {
    fn drop(&mut self) {
        for node in &mut self.nodes {
            // A node may have exited already.
            let _ = node.kill();
            let _ = node.wait();
        }
    }
}

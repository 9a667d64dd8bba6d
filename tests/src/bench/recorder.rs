//! Measures what a flight recorder costs: the writes per second of the bank in `simulator/example`, with a recorder and without one.
//!
//! In each run, clients write to two groups of three processes in turns. So other load on the machine affects both.

use std::error::Error;
use std::ffi::OsStr;
use std::process::{Child, Command};
use std::time::Duration;
use std::{fs, io};

use tempfile::TempDir;

use super::processes::cpu_time;
use super::report::{Figure, Target};

/// The numbers of clients, which write without pauses.
const CLIENTS: [u32; 3] = [1, 64, 1_024];
/// The first ports of both groups on this machine.
const PORTS: [u16; 2] = [7_700, 7_710];
const NODES: u16 = 3;
/// The duration of each measurement, in seconds.
const SECONDS: u32 = 1;
/// The number of measurements of each group in a run. Single ones differ by more than the recorder costs.
const PAIRS: u32 = 10;
/// The minimum of the writes with a recorder, compared with those without one.
const RATIO_MIN: f64 = 0.98;

/// Measures the program that `SHARDSCOPE_BANK` names.
pub(crate) fn measure(runs: u32) -> Result<Vec<Figure>, String> {
    let bank = std::env::var_os("SHARDSCOPE_BANK");
    let bank = bank.ok_or("set SHARDSCOPE_BANK to the program of simulator/example")?;
    let mut pairs = CLIENTS.map(|_| Vec::new());
    for run in 0..runs {
        measure_groups(&bank, run, &mut pairs).map_err(|error| error.to_string())?;
    }
    Ok(CLIENTS
        .into_iter()
        .zip(&pairs)
        .flat_map(|(clients, pairs)| figures(clients, pairs))
        .collect())
}

/// What clients achieved with a recorder, and without one.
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
    // The first clients elect a leader.
    recorded.measure(1)?;
    plain.measure(1)?;
    for (clients, pairs) in CLIENTS.into_iter().zip(pairs) {
        for pair in 0..PAIRS {
            let first =
                if pair.is_multiple_of(2) { Some(recorded.measure(clients)?) } else { None };
            let without = plain.measure(clients)?;
            let with = first.map_or_else(|| recorded.measure(clients), Ok)?;
            pairs.push([with, without]);
        }
    }
    Ok(())
}

fn figures(clients: u32, pairs: &[Pair]) -> [Figure; 3] {
    let figure = |what, unit, value: fn(&Pair) -> f64| {
        Figure::new(format!("{clients} clients, {what}"), unit, pairs.iter().map(value).collect())
    };
    let ratio = figure("with : without a recorder", "x", |[with, without]| {
        with.writes_per_second / without.writes_per_second
    });
    [
        ratio.with_target(Target::AtLeast(RATIO_MIN)),
        figure("with a recorder", "writes/s", |[with, _]| with.writes_per_second),
        figure("CPU time of a write, with : without", "x", |[with, without]| {
            with.cpu_per_write.div_duration_f64(without.cpu_per_write)
        }),
    ]
}

/// What clients achieved, and what it cost the nodes.
struct Measured {
    writes_per_second: f64,
    cpu_per_write: Duration,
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
        // In memory if possible: a disk takes much more time than a recorder, and never the same.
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

    fn measure(&self, clients: u32) -> Result<Measured, Box<dyn Error>> {
        let threads = self.threads()?;
        let before = cpu_time(&threads)?;
        let numbers = [self.port.to_string(), clients.to_string(), SECONDS.to_string()];
        let mut command = Command::new(self.bank);
        let output = command.arg("clients").args(numbers).arg("fast").output()?;
        let cpu_time = cpu_time(&threads)? - before;
        let text = String::from_utf8_lossy(&output.stdout);
        let writes = text.lines().find_map(|line| line.strip_suffix(" payments")?.parse().ok());
        let writes: u32 =
            writes.filter(|writes| *writes > 0).ok_or("the bank takes no payments")?;
        Ok(Measured {
            writes_per_second: f64::from(writes) / f64::from(SECONDS),
            cpu_per_write: cpu_time / writes,
        })
    }
}

impl Drop for Group<'_> {
    fn drop(&mut self) {
        for node in &mut self.nodes {
            // One of them may have ended before.
            let _ = node.kill();
            let _ = node.wait();
        }
    }
}

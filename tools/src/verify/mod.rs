//! `cargo xtask verify`: checks that the properties detect bugs.
//!
//! It plants one bug at a time and runs the swarm until a property is violated, starting with the seed that detected
//! the bug last time. It then reduces the failing run. It also runs many seeds without any bug. The results go to
//! `docs/verification.md`, and the seed of each detection to `seeds.txt`. That file only saves time: no test reads it,
//! and if a seed no longer detects its bug, the search goes on with others.
//!
//! ```text
//! search       runs seeds until a planted bug is detected
//! detections   reads and writes seeds.txt
//! properties   reads the name of each property from its source file
//! document     writes docs/verification.md
//! ```
//!
//! This is mutation testing (DeMillo, Lipton and Sayward, 1978) with the swarm in place of a test suite.

mod detections;
mod document;
mod properties;
mod search;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::Duration;

use clap::Parser;
// If nobody reads the output, the search continues, because it also writes its results to files.
use shardscope_io::println_if_read as println;
use shardscope_sim::Plant;

use crate::swarm::{
    BatchConfig, RunMode, RunSettings, SwarmBatch, Verdict, silence_panics_of_runs,
};
use detections::KnownDetection;
use search::{Detection, PlantSearch, SearchLimits};

const EXAMPLES: &str = "Examples:
  cargo xtask verify                            search for every bug, and update docs/verification.md
  cargo xtask verify --plants NAME --seeds 200  search for one bug
`cargo xtask swarm --list-plants` lists the bugs.";

/// Plant bugs one at a time, and check that the swarm detects each of them.
#[derive(Parser)]
#[command(name = "verify", bin_name = "cargo xtask verify", after_help = EXAMPLES)]
struct Cli {
    /// The maximum number of seeds for each bug
    #[arg(long, default_value_t = 500)]
    seeds: u64,
    /// The time in each run during which faults happen, in virtual seconds
    #[arg(long, default_value_t = 20)]
    seconds: u64,
    /// The maximum time for each bug, in minutes
    #[arg(long, default_value_t = 10)]
    minutes: u64,
    /// The number of parallel runs
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u64).range(1..=64))]
    jobs: u64,
    /// The maximum number of runs for reducing a failing run to fewer commands
    #[arg(long, default_value_t = 300)]
    minimise: u32,
    /// The number of seeds to run without a planted bug
    #[arg(long, default_value_t = 200)]
    clean: u64,
    /// Search only for these bugs. Their seeds are stored, but docs/verification.md is not written
    #[arg(long, value_delimiter = ',', value_name = "NAMES")]
    plants: Vec<Plant>,
    /// Only search: change neither the stored seeds nor docs/verification.md
    #[arg(long)]
    dry_run: bool,
    /// The folder for the recordings of the reduced runs
    #[arg(long, default_value = "target/plants", value_name = "FOLDER")]
    out: PathBuf,
}

impl Cli {
    fn limits(&self) -> SearchLimits {
        SearchLimits {
            seeds: self.seeds,
            length: Duration::from_secs(self.seconds),
            limit: Duration::from_secs(60 * self.minutes),
            minimise: self.minimise,
        }
    }
}

/// The results of the runs without a planted bug.
struct CleanRuns {
    batch: SwarmBatch,
    seeds: u64,
}

/// Everything that the document shows.
struct DocumentData<'a> {
    searches: &'a [PlantSearch],
    clean: &'a CleanRuns,
    /// With lease reads: the number of seeds tried, and the first failure.
    lease_reads: &'a (u64, Option<Detection>),
    properties: &'a [properties::Property],
}

/// Runs the program `verify`.
#[must_use]
pub fn main() -> ExitCode {
    let cli = Cli::parse();
    silence_panics_of_runs();
    let all = cli.plants.is_empty();
    let plants = if all { Plant::ALL } else { &cli.plants };
    let before = match read(DETECTIONS).and_then(|text| KnownDetection::parse_all(&text)) {
        Ok(before) => before,
        Err(error) => {
            eprintln!("error: {error}");
            return ExitCode::FAILURE;
        }
    };
    let searches = search_all(plants, &cli, &before);
    let undetected = searches.iter().filter(|search| search.detection.is_none()).count();
    let write_results = || {
        write(DETECTIONS, &detections::text(&searches, &before))?;
        if all { write_document(&searches, &cli) } else { Ok(()) }
    };
    if !cli.dry_run
        && let Err(error) = write_results()
    {
        eprintln!("error: {error}");
        return ExitCode::FAILURE;
    }
    println!("{} of {} planted bugs were detected", searches.len() - undetected, searches.len());
    if undetected == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Searches for several bugs in parallel. Returns the results in the order of the bugs.
fn search_all(plants: &[Plant], cli: &Cli, before: &[KnownDetection]) -> Vec<PlantSearch> {
    let limits = cli.limits();
    let (next, done) = (AtomicUsize::new(0), Mutex::new(Vec::new()));
    thread::scope(|scope| {
        for _ in 0..cli.jobs {
            scope.spawn(|| {
                while let Some(plant) = plants.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let search = PlantSearch::of(*plant, &limits, before);
                    println!("{search}");
                    search.keep_recording(&cli.out);
                    let mut done = done.lock().expect("no thread panics while it holds the lock");
                    done.push(search);
                    if !cli.dry_run {
                        // Save now, so that an interrupted search keeps its seeds. The final write reports any error.
                        drop(write(DETECTIONS, &detections::text(&done, before)));
                    }
                }
            });
        }
    });
    let mut searches = done.into_inner().expect("no thread panics while it holds the lock");
    searches.sort_by_key(|search| search.plant);
    searches
}

/// Runs seeds without a planted bug, and writes the document.
fn write_document(searches: &[PlantSearch], cli: &Cli) -> Result<(), String> {
    let config = BatchConfig {
        settings: RunSettings::of(Duration::from_secs(cli.seconds)),
        jobs: cli.jobs,
        limit: None,
        minimise: 0,
        looks: 0,
        rescues: false,
    };
    let (seeds, failures) = (cli.clean, AtomicUsize::new(0));
    let batch = SwarmBatch::run_all_modes(seeds, &config, |run, mode| {
        failures.fetch_add(1, Ordering::Relaxed);
        println!("seed {} {mode} failed without a planted bug: {}", run.seed, run.verdict);
    });
    let clean = CleanRuns { batch, seeds };
    let properties = properties::read(&root())?;
    let length = Duration::from_secs(cli.seconds);
    let mode = RunMode { lease_reads: true, ..RunMode::default() };
    let settings = RunSettings { mode, ..RunSettings::of(length) };
    let lease_reads = &Detection::first(&settings, &SearchLimits { minimise: 0, ..cli.limits() });
    let data = DocumentData { searches, clean: &clean, lease_reads, properties: &properties };
    let document = document::text(&data, cli);
    write("docs/verification.md", &document)?;
    if failures.into_inner() > 0 {
        return Err("a run without a planted bug has failed: see docs/verification.md".into());
    }
    Ok(())
}

/// The runs that detected the planted bugs.
const DETECTIONS: &str = "tools/src/verify/seeds.txt";

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

fn read(path: &str) -> Result<String, String> {
    let path = root().join(path);
    fs::read_to_string(&path).map_err(|e| format!("{}: {e}", path.display()))
}

fn write(path: &str, text: &str) -> Result<(), String> {
    let path = root().join(path);
    fs::write(&path, text).map_err(|e| format!("{}: {e}", path.display()))
}

/// The number of safety failures, liveness failures and crashes.
fn kinds(batch: &SwarmBatch) -> (usize, usize, usize) {
    let count = |is: fn(&Verdict) -> bool| batch.failed.iter().filter(|(_, v)| is(v)).count();
    (
        count(|v| matches!(v, Verdict::Safety { .. })),
        count(|v| matches!(v, Verdict::Liveness { .. })),
        count(|v| matches!(v, Verdict::Crash { .. })),
    )
}

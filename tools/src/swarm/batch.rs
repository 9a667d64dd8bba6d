//! `cargo xtask swarm`: runs many seeds on several cores and reports the results.

use std::fs;
use std::io::{IsTerminal, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use clap::Parser;
use shardscope_sim::replay_study::{LOCAL_PAGE, ReplayStudy};
use shardscope_sim::{Plant, Recording, ReplayFindings, Report, Run};

use super::coverage::Coverage;
use super::guard::silence_panics_of_runs;
use super::minimise::minimise;
use super::rescue::{self, Rescues};
use super::run::{SwarmRun, run};
use super::script::RunScript;
use super::settings::{RunMode, RunSettings};
use super::verdict::Verdict;
use crate::link::link;
use shardscope_tests::sentences::{SentenceCheck, check_sentences};

const EXAMPLES: &str = "Examples:
  cargo xtask swarm                          run seeds 1 to 200
  cargo xtask swarm --seeds 7 --seconds 60   run one seed for longer
  cargo xtask swarm --seeds 1..1001 --table  run 1,000 seeds and print what they reached";

/// Run the cluster under random faults, once for each seed, and check that all properties hold.
#[derive(Parser)]
#[command(name = "swarm", bin_name = "cargo xtask swarm", after_help = EXAMPLES)]
struct Cli {
    /// The seeds to run: one number, or a range without its end
    #[arg(long, value_parser = seeds, default_value = "1..201")]
    seeds: Range<u64>,
    /// Stop after this many minutes
    #[arg(long)]
    minutes: Option<u64>,
    /// The time in each run during which faults happen, in virtual seconds
    #[arg(long, default_value_t = 20)]
    seconds: u64,
    /// The number of parallel runs
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u64).range(1..=64))]
    jobs: u64,
    /// The maximum number of runs for reducing a failing run to fewer commands; 0 skips this
    #[arg(long, default_value_t = 300)]
    minimise: u32,
    /// How often to look at each run, and compare what the page would say with the events; 0 skips this
    #[arg(long, default_value_t = 50)]
    looks: u64,
    /// Do not check backups from subsets of the disks
    #[arg(long)]
    no_rescues: bool,
    /// The folder for the recordings of failing runs
    #[arg(long, default_value = "target/swarm", value_name = "FOLDER")]
    out: PathBuf,
    /// Plant this bug in every run
    #[arg(long, value_name = "NAME")]
    plant: Option<Plant>,
    /// List the bugs that can be planted, and exit
    #[arg(long)]
    list_plants: bool,
    /// Print how often each command, event and property check occurred
    #[arg(long)]
    table: bool,
    #[command(flatten)]
    mode: RunMode,
}

impl Cli {
    fn batch_config(&self) -> BatchConfig {
        let length = Duration::from_secs(self.seconds);
        let settings =
            RunSettings { plant: self.plant, mode: self.mode, ..RunSettings::of(length) };
        let limit = self.minutes.map(|minutes| Duration::from_secs(60 * minutes));
        let Self { jobs, minimise, looks, no_rescues, .. } = *self;
        BatchConfig { settings, jobs, limit, minimise, looks, rescues: !no_rescues }
    }
}

fn seeds(text: &str) -> Result<Range<u64>, String> {
    let number = |text: &str| text.parse::<u64>().map_err(|e| format!("{text:?}: {e}"));
    let after =
        |last: u64| last.checked_add(1).ok_or(format!("the largest seed is {}", u64::MAX - 1));
    let seeds = match text.split_once("..") {
        Some((from, to)) => match to.strip_prefix('=') {
            Some(last) => number(from)?..after(number(last)?)?,
            None => number(from)?..number(to)?,
        },
        None => number(text)?..after(number(text)?)?,
    };
    if seeds.is_empty() {
        return Err("the range has no seeds: write the smaller number first, as in 5..9".into());
    }
    Ok(seeds)
}

/// The minimum number of runs that must together reach every event and every fault.
const FULL_BATCH_MIN: u64 = 100;
/// A longer script is only written to its file: it would hide the rest of the report.
const PRINTED_COMMANDS_MAX: usize = 100;
/// The time between two progress lines.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

/// The exit codes for each kind of failure. 2 is an invalid command line.
const SAFETY: u8 = 1;
const LIVENESS: u8 = 3;
const CRASH: u8 = 4;
const UNREACHED: u8 = 5;
const SENTENCE: u8 = 6;

/// The results of the runs so far.
#[derive(Default)]
pub struct SwarmBatch {
    /// The number of runs that passed.
    pub passed: u64,
    /// The seeds and the verdicts of the other runs.
    pub failed: Vec<(u64, Verdict)>,
    /// The combined coverage of all runs.
    pub coverage: Coverage,
    /// The total virtual time of all runs.
    pub virtual_ns: u64,
}

/// The settings of a batch.
#[derive(Clone, Debug)]
pub struct BatchConfig {
    /// The settings of each run.
    pub settings: RunSettings,
    /// The number of parallel runs.
    pub jobs: u64,
    /// The maximum duration of the batch.
    pub limit: Option<Duration>,
    /// The maximum number of runs for reducing a failing run.
    pub minimise: u32,
    /// The number of moments in each run at which the page's statements are checked.
    pub looks: u64,
    /// Whether backups from subsets of the disks are checked.
    pub rescues: bool,
}

/// Fails a run that has passed if its events contradict one of the page's statements.
fn look_at(mut run: SwarmRun, looks: u64) -> SwarmRun {
    if run.verdict != Verdict::Passed || looks == 0 {
        return run;
    }
    let SentenceCheck { compared, failures } = check_sentences(&run.recording, looks);
    run.coverage.record_claims(compared);
    let verdict = failures.into_iter().next().map(|text| Verdict::Sentence { text });
    SwarmRun { verdict: verdict.unwrap_or(Verdict::Passed), ..run }
}

/// Fails a run that has passed if a backup from some of its disks would be wrong.
fn try_rescues(mut run: SwarmRun) -> SwarmRun {
    if run.verdict == Verdict::Passed {
        match rescue::check(&run.recording) {
            Ok(rescues) => run.coverage.rescues = rescues,
            Err(text) => run.verdict = Verdict::Rescue { text },
        }
    }
    run
}

/// A run that a worker has finished.
struct FinishedRun {
    run: SwarmRun,
    minimised: Option<(RunScript, Recording)>,
}

impl SwarmBatch {
    /// Runs all `seeds`. Passes each failing run to `on_failure`, with its reduced script.
    pub fn run(
        seeds: Range<u64>,
        config: &BatchConfig,
        mut on_failure: impl FnMut(&SwarmRun, Option<&(RunScript, Recording)>),
    ) -> Self {
        let &BatchConfig { ref settings, jobs, limit, minimise: minimise_runs, looks, rescues } =
            config;
        let seed_count = seeds.end - seeds.start;
        let (started, waiting, stopped) =
            (Instant::now(), Mutex::new(seeds), AtomicBool::new(false));
        let (sender, finished) = mpsc::channel::<FinishedRun>();
        let mut batch = Self::default();
        let mut last_progress = Instant::now();
        thread::scope(|scope| {
            for _ in 0..jobs {
                let (sender, waiting, stopped) = (sender.clone(), &waiting, &stopped);
                scope.spawn(move || {
                    while !stopped.load(Ordering::Relaxed) {
                        let next = waiting.lock().ok().and_then(|mut seeds| seeds.next());
                        let Some(seed) = next else { return };
                        let run = look_at(run(seed, settings), looks);
                        let run = if rescues { try_rescues(run) } else { run };
                        let minimised = match run.verdict {
                            Verdict::Passed | Verdict::Sentence { .. } | Verdict::Rescue { .. } => {
                                None
                            }
                            _ => minimise(&run.script, &run.verdict, minimise_runs),
                        };
                        if sender.send(FinishedRun { run, minimised }).is_err() {
                            return;
                        }
                    }
                });
            }
            drop(sender);
            for FinishedRun { run, minimised } in finished {
                batch.record(&run);
                if run.verdict != Verdict::Passed {
                    on_failure(&run, minimised.as_ref());
                }
                if limit.is_some_and(|limit| started.elapsed() >= limit) {
                    stopped.store(true, Ordering::Relaxed);
                }
                if last_progress.elapsed() >= PROGRESS_INTERVAL {
                    last_progress = Instant::now();
                    batch.print_progress(seed_count, started.elapsed());
                }
            }
        });
        batch.print_progress(seed_count, started.elapsed());
        batch
    }

    /// Runs `seeds` seeds, a quarter of them without special conditions and equally many in each other mode. Passes
    /// each failing run to `on_failure`.
    pub fn run_all_modes(
        seeds: u64,
        config: &BatchConfig,
        mut on_failure: impl FnMut(&SwarmRun, RunMode),
    ) -> Self {
        let modes = RunMode::ALL.len() as u64 - 1;
        let special = seeds * 3 / 4 / modes;
        let usual = seeds - special * modes;
        let mut all = Self::default();
        for mode in RunMode::ALL {
            let count = if mode == RunMode::default() { usual } else { special };
            let settings = RunSettings { mode, ..config.settings.clone() };
            let config = BatchConfig { settings, ..config.clone() };
            let batch = Self::run(1..count + 1, &config, |run, _| on_failure(run, mode));
            all.passed += batch.passed;
            all.failed.extend(batch.failed);
            all.coverage.add(&batch.coverage);
            all.virtual_ns += batch.virtual_ns;
        }
        all
    }

    fn record(&mut self, run: &SwarmRun) {
        self.coverage.add(&run.coverage);
        self.virtual_ns += run.recording.end.time_ns;
        match run.verdict {
            Verdict::Passed => self.passed += 1,
            ref verdict => self.failed.push((run.seed, verdict.clone())),
        }
    }

    /// Prints a progress line. On a terminal it replaces the previous one.
    fn print_progress(&self, seeds: u64, elapsed: Duration) {
        let done = self.passed + self.failed.len() as u64;
        let seconds = elapsed.as_secs_f64().max(0.001);
        let virtual_seconds = Duration::from_nanos(self.virtual_ns).as_secs_f64();
        let (reached, all) = self.coverage.reached();
        let mut out = std::io::stderr();
        let (before, after) = if out.is_terminal() { ("\r", "  ") } else { ("", "\n") };
        // Progress is not essential, so errors are ignored.
        drop(write!(
            out,
            "{before}{done}/{seeds} seeds, {:.1} a second, {:.0} virtual seconds a second, \
             {} failed, reached {reached} of {all}{after}",
            done as f64 / seconds,
            virtual_seconds / seconds,
            self.failed.len(),
        ));
        drop(out.flush());
    }

    /// The exit code for the most severe failure.
    fn exit_code(&self, missing: &[String]) -> u8 {
        let any = |is: fn(&Verdict) -> bool| self.failed.iter().any(|(_, v)| is(v));
        if any(|v| matches!(v, Verdict::Safety { .. } | Verdict::Rescue { .. })) {
            SAFETY
        } else if any(|v| matches!(v, Verdict::Crash { .. })) {
            CRASH
        } else if any(|v| matches!(v, Verdict::Liveness { .. })) {
            LIVENESS
        } else if !self.failed.is_empty() {
            SENTENCE
        } else if missing.is_empty() {
            0
        } else {
            UNREACHED
        }
    }
}

/// Runs the program `swarm`.
#[must_use]
pub fn main() -> ExitCode {
    let cli = Cli::parse();
    if cli.list_plants {
        list_plants();
        return ExitCode::SUCCESS;
    }
    silence_panics_of_runs();
    let batch = SwarmBatch::run(cli.seeds.clone(), &cli.batch_config(), |run, minimised| {
        report(run, minimised, &cli);
    });
    eprintln!();
    if cli.table {
        print!("{}", batch.coverage.table());
    }
    let is_default = cli.plant.is_none() && cli.mode == RunMode::default();
    let is_full_batch = is_default && batch.passed + batch.failed.len() as u64 >= FULL_BATCH_MIN;
    let missing = if is_full_batch { batch.coverage.missing() } else { Vec::new() };
    for what in &missing {
        println!("not reached: {what}");
    }
    // Missing coverage counts as one failed run.
    let failed = batch.failed.len() + usize::from(!missing.is_empty());
    let (timed, ended) = (batch.coverage.timed_percent(), batch.coverage.ended());
    println!("{} claims of the page were compared with events", batch.coverage.claims());
    let Rescues { all, in_changes, complete, lacking } = batch.coverage.rescues;
    println!(
        "{all} rescues: {in_changes} inside a change, {complete} with a complete range, {lacking} lacked a write"
    );
    println!("{timed} % of {ended} operations had a time limit");
    println!("{} passed, {failed} failed", batch.passed);
    ExitCode::from(batch.exit_code(&missing))
}

fn list_plants() {
    for plant in Plant::ALL {
        println!("{:<32} {} {:?}", plant.name(), plant.breaks(), plant.makes_false());
    }
}

/// Prints a failing run and writes its recordings.
fn report(run: &SwarmRun, minimised: Option<&(RunScript, Recording)>, cli: &Cli) {
    println!("\nseed {} failed: {}", run.seed, run.verdict);
    let seconds = cli.seconds;
    let planted = cli.plant.map(|plant| format!(" --plant {}", plant.name()));
    let planted = planted.unwrap_or_default();
    let (seed, mode) = (run.seed, cli.mode);
    let repeat = format!("cargo xtask swarm --seeds {seed} --seconds {seconds}{planted} {mode}");
    println!("  repeat: {}", repeat.trim_end());
    let name = |kind: &str| cli.out.join(format!("{}-{}{kind}.json", run.verdict.name(), run.seed));
    let planted = cli.plant.is_some();
    write_recording(&name(""), &run.recording, planted);
    match minimised {
        Some((script, recording)) => {
            println!("  reduced to {} commands:", script.commands.len());
            if script.commands.len() <= PRINTED_COMMANDS_MAX {
                script.to_text().lines().for_each(|line| println!("    {line}"));
            }
            write_recording(&name("-minimised"), recording, planted);
        }
        None if cli.minimise > 0 => println!("  its commands alone do not reproduce the failure"),
        None => {}
    }
    let recording = minimised.map_or(&run.recording, |(_, recording)| recording);
    // A run that has panicked would panic again.
    if !matches!(run.verdict, Verdict::Crash { .. }) {
        let path = name("").with_extension("html");
        match write_report(&path, &run.verdict, recording) {
            Ok(()) => println!("  report: {}", path.display()),
            Err(why) => println!("  cannot write the report to {}: {why}", path.display()),
        }
    }
    if cli.minimise > 0 && matches!(run.verdict, Verdict::Safety { .. }) {
        match ReplayStudy::of(recording, 0).and_then(|study| study.decided()) {
            Ok(decided) => print!("  {}", decided.trim_end().replace('\n', "\n  ") + "\n"),
            Err(why) => println!("  cannot find out when the outcome was decided: {why}"),
        }
    }
    // The page is built without planted bugs, so it cannot show such a run.
    if !planted {
        println!("  view it: run `cargo xtask serve` and open {}", link(recording));
    }
}

/// Writes the report of a failed run. It has no replays with other seeds, which would take minutes for each failure.
fn write_report(path: &Path, verdict: &Verdict, recording: &Recording) -> Result<(), String> {
    let run = Run::replay(recording).map_err(|e| e.to_string())?;
    let page = recording.options.plant.is_none().then_some(LOCAL_PAGE);
    let mut report = Report::of(run.simulation(), &ReplayFindings::default(), page);
    // The report finds violations by itself, but not the other kinds of failure.
    if !matches!(verdict, Verdict::Safety { .. }) {
        report.title = verdict.to_string();
    }
    fs::write(path, report.to_html()).map_err(|e| e.to_string())
}

/// Writes a recording, and prints the command that replays it.
pub fn write_recording(path: &Path, recording: &Recording, planted: bool) {
    let written = path.parent().map_or(Ok(()), fs::create_dir_all);
    match written.and_then(|()| fs::write(path, recording.to_text())) {
        Ok(()) => {
            let planted = if planted { "--planted " } else { "" };
            println!("  replay: cargo xtask replay {planted}{}", path.display());
        }
        Err(e) => println!("  cannot write the recording to {}: {e}", path.display()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_false_sentence_fails_the_batch() {
        let failed = vec![(1, Verdict::Sentence { text: "n1 is down".into() })];
        assert_eq!(SwarmBatch { failed, ..SwarmBatch::default() }.exit_code(&[]), SENTENCE);
    }

    #[test]
    fn a_range_of_seeds_is_read_as_people_type_it() {
        assert_eq!(seeds("7"), Ok(7..8));
        assert_eq!((seeds("5..9"), seeds("5..=9")), (Ok(5..9), Ok(5..10)));
        for wrong in ["9..5", "5..5", "18446744073709551615", "1..=18446744073709551615", "-1", ""]
        {
            assert!(seeds(wrong).is_err(), "{wrong}");
        }
        assert_eq!(seeds("18446744073709551614"), Ok(u64::MAX - 1..u64::MAX));
    }
}

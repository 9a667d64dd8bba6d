//! `shardscope run FILE` and `cargo xtask replay FILE`: repeats a recording, prints its events, and compares the digest
//! at each checkpoint. A script runs once, and is printed in the same way.

mod lesson;
mod named_operations;
mod printer;
mod report;

use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use shardscope_engine::cluster::RunOptions as _;
use shardscope_io::harmless;
use shardscope_sim::replay_study::{REPORT_SEEDS, ReplayStudy};
use shardscope_sim::{
    Checkpoint, ComparedEvent, Difference, Event, Options, Recording, ReplayPlan, Report, Run,
    RunOutcome, RunSummary, ScriptFile, SeekTarget, Simulation, StopConditions, StopReason, Time,
    VERSION,
};

use self::printer::Printer;
use self::report::{
    RunReport, describe_run, not_done, print_commands, print_end, print_observations,
};
use crate::outputs::check_outputs;
use crate::progress::with_progress;
use crate::text_file::read_text;

/// The end of the help text, with `program` as the command's name.
#[must_use]
pub fn examples(program: &str) -> String {
    format!(
        "\
A recording is what the page saves with \"Save as a file\". A script is a text with one command a line:
  title \"Who takes over?\"
  phase 1
  after 50 ms crash leader
  say \"Now the leader is down\"
  wait 5 s
The tab \"Script\" of the page runs the same scripts. A run ends with its script, so end with a wait to see what follows.

The result has a row for each shard, with a letter for each node: L leader, F follower, C candidate, N learner,
U a replica that is still empty or does not run, – no replica.

Exit codes:
  0  the run is the same as in the recording, or the script has ended; no property is violated
  1  the run differs, or a property is violated
  2  a file cannot be read or written, or the script did not do what it says: a command was refused or missed its
     `at` time, an `expect` line was false, or a split, move, merge, transfer or drain was not carried out

Examples:
  {program} script.txt         run a script, and say what happened
  {program} run.json           print the events
  {program} run.json --all     also print messages, log entries and operations
  {program} run.json --seed 8  compare with another seed
  {program} run.json --likely  compare with 200 seeds
  {program} script.txt --report outage.html
  {program} run.json --what-if 'heartbeat_ms = 100; election_timeout_ms = [300, 600]'
  {program} run.json --what-if 'transfer_leader shard_a follower of shard_a'"
    )
}

/// Which file to run, and what to print.
#[derive(Args)]
pub struct ReplayArgs {
    /// The file of the recording or the script
    file: PathBuf,
    /// Also print messages, log entries and operations
    #[arg(long)]
    all: bool,
    /// Print only the result
    #[arg(long)]
    quiet: bool,
    /// Print only the result, as JSON: outages, counts of operations, and violations
    #[arg(long, conflicts_with_all = ["all", "beside", "likely", "decided", "causes", "what_if"])]
    json: bool,
    /// Also print each replica's log, term, vote and commit index at the end, as `given` lines of a script
    #[arg(long)]
    logs: bool,
    /// Succeed even if a split, move, merge, transfer or drain of the script was not carried out
    #[arg(long)]
    allow_incomplete: bool,
    /// Write every event to a file, for a later `--compare`
    #[arg(long, value_name = "TRACE")]
    keep: Option<PathBuf>,
    /// Compare every event with a file written by `--keep`, and print the first difference
    #[arg(long, value_name = "TRACE")]
    compare: Option<PathBuf>,
    /// Compare with another recording, and print the events that differ
    #[arg(long, value_name = "FILE")]
    beside: Option<PathBuf>,
    /// Run a script with this seed instead of its own, or of 7. Compare a recording with a run of the same commands
    /// with this seed; both go on for a few seconds after the last one
    #[arg(long, value_name = "SEED", conflicts_with = "beside")]
    seed: Option<u64>,
    /// Replay the commands with many seeds, and print how often the run ends like this one
    #[arg(long)]
    likely: bool,
    /// Find the moment after which the outcome no longer depended on chance
    #[arg(long)]
    decided: bool,
    /// Find the commands that caused an outage or a violation: replay without each of them, with many seeds
    #[arg(long)]
    causes: bool,
    /// Replay with many seeds, with and without a change, and compare the outcomes. A change sets options or adds
    /// commands one second before the last fault. With `--report`, it is a row of the report instead
    #[arg(long, value_name = "CHANGE")]
    what_if: Option<String>,
    /// Write a report with the impact, the causes, and what would have helped. It is HTML if the name ends with
    /// `.html`, and Markdown otherwise
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// The number of seeds for `--likely` and `--what-if` [default: 200], and for each change in a report [default: 10]
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    times: Option<u32>,
}

impl ReplayArgs {
    /// Whether it needs replays with other seeds.
    fn has_study(&self) -> bool {
        self.likely
            || self.decided
            || self.causes
            || self.what_if.is_some()
            || self.report.is_some()
    }

    fn prints_events(&self) -> bool {
        !self.quiet && !self.json && (self.all || !self.has_study())
    }
}

/// The number of seeds for a question about other seeds.
const STUDY_SEEDS: u32 = 200;

/// The exit code for a violation or a different digest.
const DIFFERS: u8 = 1;
/// How long a script waits for an event or the end of a phase, in virtual time. This is far longer than any
/// of them takes.
const WAIT_MAX: Duration = Duration::from_secs(60);
/// The exit code for a file that cannot be read or run.
const UNREADABLE: u8 = 2;

/// Runs the file, and prints what happened or why it cannot be run.
#[must_use]
pub fn main(args: &ReplayArgs) -> ExitCode {
    match run(args) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::from(DIFFERS),
        Err(text) => {
            eprintln!("error: {}: {text}", args.file.display());
            ExitCode::from(UNREADABLE)
        }
    }
}

/// What a file holds.
#[derive(Clone, Copy, Debug, PartialEq)]
enum FileKind {
    Recording { checkpoints: usize },
    Script,
}

/// Whether this text is a recording. No command of a script begins like JSON, but a lesson can begin with a link.
fn is_recording(text: &str) -> bool {
    text.trim_start().starts_with(['{', '[']) && !shardscope_sim::Lesson::is_lesson(text)
}

/// The content of a file.
enum Input {
    Recording(Box<Recording>),
    Lesson(String),
    /// A script, and its simulation at the start.
    Script(ScriptFile, Box<Simulation>),
}

/// A `seed` replaces that of a script.
fn read(path: &Path, seed: Option<u64>) -> Result<Input, String> {
    let text = read_text(path)?;
    if is_recording(&text) {
        return Ok(Input::Recording(
            Recording::from_text(&text).map_err(|e| e.to_string())?.into(),
        ));
    }
    if shardscope_sim::Lesson::is_lesson(&text) {
        return Ok(Input::Lesson(text));
    }
    let file = ScriptFile::parse(&text).map_err(|e| e.to_string())?;
    if file.script.steps.is_empty() {
        return Err("it has neither a recording nor a command".into());
    }
    let mut options = file.options_from(&Options::default()).map_err(|e| e.to_string())?;
    options.seed = seed.unwrap_or(options.seed);
    Ok(Input::Script(file, Simulation::new(&options).map_err(|e| e.to_string())?.into()))
}

/// Runs a file, and returns what is compared with others.
fn summary_of(path: &Path) -> Result<RunSummary, String> {
    match read(path, None)? {
        Input::Recording(recording) => summary(&recording),
        Input::Lesson(_) => Err("a lesson cannot be compared with a run".into()),
        Input::Script(file, mut simulation) => {
            file.script.run(&mut *simulation, WAIT_MAX).map_err(|e| e.to_string())?;
            Ok(simulation.summary())
        }
    }
}

/// Runs a recording, and returns what is compared with others.
fn summary(recording: &Recording) -> Result<RunSummary, String> {
    let run = Run::replay(recording).map_err(|e| e.to_string())?;
    Ok(run.simulation().summary())
}

/// Prints the differences to another run. Returns true if there are none.
fn compare(this: &RunSummary, other: &RunSummary) -> bool {
    let Difference { rows, outcomes, .. } = Difference::between(this, other);
    let time = |at: Option<u64>| at.map_or_else(String::new, |ns| Time::from_nanos(ns).to_string());
    for ComparedEvent { at_ns, texts, .. } in &rows {
        let text = texts.iter().find(|text| !text.is_empty());
        println!("{:>12} {:>12}  {}", time(at_ns[0]), time(at_ns[1]), text.map_or("", |t| t));
    }
    for (name, outcome) in ["this", "other"].iter().zip(outcomes) {
        let RunOutcome { outage_ns, not_done, violations } = outcome;
        let outage = Time::from_nanos(outage_ns);
        println!("{name}: outage {outage}, {not_done} operations failed, {violations} violations");
    }
    rows.is_empty()
}

/// Runs the commands of a recording with a seed, and goes on for a few seconds to show their effect.
fn with_seed(recording: &Recording, seed: u64) -> Result<RunSummary, String> {
    let run = Run::replay(recording).map_err(|e| e.to_string())?;
    ReplayPlan::from_run(run.simulation()).summary(seed).map_err(|e| e.to_string())
}

/// Answers the questions about other seeds, and writes the report.
fn print_study(args: &ReplayArgs, study: &ReplayStudy) -> Result<(), String> {
    let status = || format!("replaying with other seeds: {} runs", study.replayed());
    let questions = [
        (args.likely, ReplayStudy::likely as fn(&_) -> _),
        (args.decided, ReplayStudy::decided),
        (args.causes, ReplayStudy::causes),
    ];
    for (_, answer) in questions.into_iter().filter(|(is_asked, _)| *is_asked) {
        print!("{}", with_progress(status, || answer(study))?);
    }
    match (&args.report, args.what_if.as_deref()) {
        (Some(path), what_if) => {
            let seeds = args.times.unwrap_or(REPORT_SEEDS);
            let text =
                write_report(&with_progress(status, || study.report_with(seeds, what_if))?, path)?;
            if args.json { eprintln!("{text}") } else { println!("{text}") }
        }
        (None, Some(change)) => print!("{}", with_progress(status, || study.what_if(change))?),
        (None, None) => {}
    }
    Ok(())
}

/// Writes a report as HTML if the file name ends with `.html`, and as Markdown otherwise. Returns a message for the
/// user.
pub(crate) fn write_report(report: &Report, path: &Path) -> Result<String, String> {
    let is_page = path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("html"));
    let text = if is_page { report.to_html() } else { harmless(&report.to_markdown()) };
    std::fs::write(path, text).map_err(|e| format!("cannot write {}: {e}", path.display()))?;
    Ok(format!("The report is in {}.", path.display()))
}

/// Does what the arguments ask for. Returns true if the run is the same and has no violations.
fn run(args: &ReplayArgs) -> Result<bool, String> {
    let inputs = [Some(&*args.file), args.beside.as_deref(), args.compare.as_deref()];
    let outputs = [("--keep", args.keep.as_deref()), ("--report", args.report.as_deref())];
    check_outputs(&inputs.into_iter().flatten().collect::<Vec<_>>(), &outputs)?;
    let shows_run = |is_compared: bool| {
        !is_compared || args.has_study() || args.keep.is_some() || args.compare.is_some()
    };
    let (recording, script) = match read(&args.file, args.seed)? {
        Input::Lesson(_)
            if args.has_study()
                || args.json
                || outputs[0]
                    .1
                    .or(args.compare.as_deref())
                    .or(args.beside.as_deref())
                    .is_some() =>
        {
            return Err("a lesson takes no option but --seed".into());
        }
        Input::Lesson(text) => {
            return lesson::print(&text, args.seed).map(|()| true);
        }
        Input::Recording(recording) => (*recording, None),
        Input::Script(file, mut simulation) => {
            let printer = shows_run(args.beside.is_some())
                .then(|| Printer::attach(args, &mut simulation))
                .transpose()?;
            while_running(args, || file.script.run(&mut *simulation, WAIT_MAX))
                .map_err(|e| e.to_string())?;
            (simulation.recording(), Some((simulation, printer)))
        }
    };
    let plan = script.as_ref().map(|(simulation, _)| ReplayPlan::from_run(simulation));
    let study = || ReplayStudy::of(&recording, args.times.unwrap_or(STUDY_SEEDS));
    let study = args.has_study().then(|| with_progress(running, study)).transpose()?;
    let study = study.map(|study| study.with_plan(plan));
    if let Some((study, change)) = study.as_ref().zip(args.what_if.as_ref()) {
        study.check_change(change).map_err(|reason| format!("--what-if: {reason}"))?;
    }
    if args.times.is_some()
        && !(args.likely || args.decided || args.what_if.is_some() || args.report.is_some())
    {
        eprintln!("note: --times counts only with --likely, --decided, --what-if or --report");
    }
    let pair = match (&args.beside, args.seed.filter(|_| script.is_none())) {
        (Some(other), _) => {
            let other = with_progress(running, || summary_of(other))
                .map_err(|reason| format!("--beside {}: {reason}", other.display()))?;
            Some((with_progress(running, || summary(&recording))?, other))
        }
        (None, Some(_)) if args.json || args.keep.is_some() || args.compare.is_some() => {
            return Err("--json, --keep and --compare cannot give a recording another seed".into());
        }
        (None, Some(seed)) => {
            let with = |seed| with_progress(running, || with_seed(&recording, seed));
            Some((with(recording.options.seed)?, with(seed)?))
        }
        (None, None) => None,
    };
    let mut is_good = pair.as_ref().is_none_or(|(this, other)| compare(this, other));
    is_good &= match &script {
        Some((simulation, Some(printer))) => {
            let difference = printer.borrow_mut().finish()?;
            print_result(args, FileKind::Script, simulation, printer, difference)?
        }
        None if shows_run(pair.is_some()) => replay(args, &recording)?,
        _ => true,
    };
    study.map_or(Ok(()), |study| print_study(args, &study))?;
    let incomplete = script.and_then(|(simulation, _)| not_done(&simulation).next());
    match incomplete.filter(|_| is_good && !args.allow_incomplete) {
        None => Ok(is_good),
        Some(it) => {
            let advice = if it.result.is_none() {
                "End the script with a longer wait, or pass"
            } else {
                "Pass"
            };
            Err(format!("not carried out: {it}. {advice} --allow-incomplete if you expect that"))
        }
    }
}

fn running() -> String {
    "running".into()
}

/// Shows progress during `work`, unless that prints events.
fn while_running<T>(args: &ReplayArgs, work: impl FnOnce() -> T) -> T {
    if args.prints_events() { work() } else { with_progress(running, work) }
}

/// Repeats the recording, and prints what happened. Returns true if the run is the same and has no violations.
fn replay(args: &ReplayArgs, recording: &Recording) -> Result<bool, String> {
    let mut replay = Run::from_recording(recording).map_err(|e| e.to_string())?;
    let printer = Printer::attach(args, replay.simulation_mut())?;
    let difference = while_running(args, || follow_recording(&printer, recording, &mut replay))?;
    let difference =
        difference.map(|text| text + &describe_build(&recording.build, &Recording::this_build()));
    let kind = FileKind::Recording { checkpoints: recording.checkpoints.len() + 1 };
    print_result(args, kind, replay.simulation(), &printer, difference)
}

/// Returns true if the run has neither a difference nor a violation.
fn print_result(
    args: &ReplayArgs,
    kind: FileKind,
    run: &Simulation,
    printer: &RefCell<Printer>,
    difference: Option<String>,
) -> Result<bool, String> {
    let named = std::mem::take(&mut printer.borrow_mut().named);
    let violations = run.violations();
    let is_good = difference.is_none() && violations.is_empty();
    if args.json {
        let mut report = RunReport::new(kind, difference, run, named);
        report.logs = args.logs.then(|| run.logs());
        println!("{}", serde_json::to_string_pretty(&report).map_err(|e| e.to_string())?);
        return Ok(is_good);
    }
    if let Some(difference) = difference {
        println!("{difference}");
        return Ok(false);
    }
    for result in named.results.iter().filter(|_| !args.prints_events()) {
        println!("{}  {}", result.time, named_operations::describe(&result.kind));
    }
    if let Some(warning) = run.options().warning() {
        println!("{warning}");
    }
    match kind {
        FileKind::Recording { checkpoints } => {
            println!(
                "the run is the same: {checkpoints} equal checkpoints, digest {}",
                run.digest()
            );
        }
        FileKind::Script => println!("{}", describe_run(run)),
    }
    for v in &violations {
        println!("{} {}, event {}: {}", v.id, v.name, v.event.seq, v.text);
    }
    if let count @ 1.. = run.omitted_violations() {
        println!("further violations of these properties, not shown: {count}");
    }
    print_observations(run);
    print_end(run);
    for line in if args.logs { run.logs() } else { Vec::new() } {
        println!("given {line}");
    }
    print_commands(run);
    for line in named.without_result() {
        println!("  no result before the run ended: {line}");
    }
    Ok(is_good)
}

/// If another build made a recording, says so, and how to get that build.
fn describe_build(recorded: &str, own: &str) -> String {
    if recorded == own {
        return String::new();
    }
    let version = recorded.split(' ').nth(1).unwrap_or_default();
    let commit =
        if version == VERSION { "--rev COMMIT".into() } else { format!("--tag v{version}") };
    format!(
        "\nanother build recorded this run, and only that build repeats it exactly: {recorded}\n\
         to install it: cargo install --locked --git ADDRESS {commit} shardscope"
    )
}

/// Runs a recording to its end and prints its events. Returns the first difference to the recording.
fn follow_recording(
    printer: &RefCell<Printer>,
    recording: &Recording,
    replay: &mut Run,
) -> Result<Option<String>, String> {
    let mut last: Option<Checkpoint> = None;
    for checkpoint in recording.checkpoints.iter().chain([&recording.end]) {
        let first_event = if last.is_some() { printer.borrow().seen } else { 0 };
        let is_reached = advance_to(replay, checkpoint, recording)?;
        let mut printer = printer.borrow_mut();
        let events = std::mem::take(&mut printer.recent);
        if printer.difference.is_some() || printer.failure.is_some() {
            return printer.finish();
        }
        if !is_reached || replay.simulation().digest() != checkpoint.digest {
            return Ok(Some(describe_difference(checkpoint, last, &events, first_event)));
        }
        last = Some(*checkpoint);
    }
    if let Some(last_equal_ns) = replay.diverged_after_ns() {
        let at = Time::from_nanos(last_equal_ns);
        return Ok(Some(format!(
            "the run differs: this version refuses a command of the recording, after {at}"
        )));
    }
    printer.borrow_mut().finish()
}

/// Returns false as soon as the run has passed either the time or the timers of the checkpoint. A run that differs could
/// take days to reach the other.
fn advance_to(
    replay: &mut Run,
    checkpoint: &Checkpoint,
    recording: &Recording,
) -> Result<bool, String> {
    let is_end = *checkpoint == recording.end;
    let target = if is_end { recording.end_target() } else { SeekTarget::Timers(checkpoint.fired) };
    loop {
        let stop = replay
            .advance(target, StopConditions::default(), || false)
            .map_err(|e| e.to_string())?;
        let now = replay.simulation().moment();
        let has_passed = now.fired > checkpoint.fired || now.time_ns > checkpoint.time_ns;
        if has_passed || stop != StopReason::Paused {
            return Ok(!has_passed);
        }
    }
}

/// Says where the run differs from the recording.
fn describe_difference(
    at: &Checkpoint,
    last: Option<Checkpoint>,
    events: &[Event],
    first_event: u64,
) -> String {
    let from = last.map_or(0, |last| last.fired);
    let (recorded, fired) = (at.digest, at.fired);
    let mut text = format!(
        "the run differs: after {fired} timers the digest is no longer {recorded}.\n\
         The first difference is after timer {from} and event {first_event}. To find the event, write a trace of the \
         other run with --keep and compare with --compare. The events after that point:"
    );
    for event in events {
        text += &format!("\n  {:>8} {} {}", event.seq, event.time, event.kind);
    }
    text
}

#[cfg(test)]
mod tests {
    use std::fs;

    use clap::FromArgMatches;
    use shardscope_sim::Budget;

    use super::*;

    #[test]
    fn a_recording_of_another_build_names_the_command_that_installs_it() {
        let own = format!("shardscope {VERSION} (00000001), openraft 1.0.0");
        assert_eq!(describe_build(&own, &own), "");
        let same_version = describe_build(&own.replace("00000001", "00000002"), &own);
        assert!(same_version.ends_with("--git ADDRESS --rev COMMIT shardscope"), "{same_version}");
        let older = describe_build("shardscope 0.0.9 (00000001), openraft 1.0.0", &own);
        assert!(older.contains("--tag v0.0.9 "), "{older}");
    }

    /// Given the events of a run: a replay has the same ones. If one of them is changed, exactly that one is reported.
    #[test]
    fn the_first_event_that_differs_is_reported() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let [file, trace] = ["run.json", "run.trace"].map(|name| folder.path().join(name));
        let mut simulation = Simulation::new(&Options::seeded(5)).expect("valid options");
        simulation.advance(Duration::from_millis(300), Budget::UNBOUNDED);
        fs::write(&file, simulation.recording().to_text()).expect("a writable folder");
        let args = |option: &str| {
            let words = ["".as_ref(), file.as_os_str(), "--quiet".as_ref(), option.as_ref()];
            let words = words.into_iter().chain([trace.as_os_str()]);
            let command = ReplayArgs::augment_args(clap::Command::new("replay"));
            ReplayArgs::from_arg_matches(&command.get_matches_from(words)).expect("valid options")
        };
        let replay = |option: &str| run(&args(option)).expect("a valid recording");
        assert!(replay("--keep"));
        assert!(replay("--compare"));

        let kept = fs::read_to_string(&trace).expect("the trace exists");
        let at = kept.lines().count() / 2;
        let changed = |(i, line): (usize, &str)| {
            if i == at { line.replace("\"seq\":", "\"seq\":9") } else { line.to_owned() }
        };
        let lines: Vec<String> = kept.lines().enumerate().map(changed).collect();
        fs::write(&trace, lines.join("\n")).expect("a writable folder");
        assert!(!replay("--compare"));
        let mut again = Simulation::new(&Options::seeded(5)).expect("valid options");
        let printer = Printer::attach(&args("--compare"), &mut again).expect("the trace exists");
        again.advance(Duration::from_millis(300), Budget::UNBOUNDED);
        let difference =
            printer.borrow_mut().finish().expect("it is a trace").expect("one event differs");
        assert!(difference.contains(&format!("event {} is the first", at + 1)), "{difference}");
    }
}

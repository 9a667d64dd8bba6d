//! `shardscope incident`: shows what several nodes have recorded.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use clap::Args;
use openraft_recorder::Recording;
use shardscope_engine::film_page::{FilmPage, PageFiles};
use shardscope_engine::report::Report;
use shardscope_engine::view::{IncidentView, Outage};
use shardscope_incident::Incident;
use shardscope_runtime::runtime::Time;
use shardscope_runtime::time_text::seconds;

use crate::outputs::check_outputs;
use crate::page;
use crate::replay::write_report;

/// How long before an outage the page opens.
const BEFORE_NS: u64 = 500_000_000;

/// The recordings to show.
#[derive(Args)]
pub struct IncidentArgs {
    /// The recordings of your nodes, one of each
    #[arg(required = true, value_name = "FILE")]
    recordings: Vec<PathBuf>,
    /// Write the page to this file, and do not open it
    #[arg(long, value_name = "PAGE")]
    save: Option<PathBuf>,
    /// Also write a report, with a test that lets the same faults happen to your application. As a page if the name ends with `.html`,
    /// otherwise as Markdown
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
}

/// Reads the recordings, prints what happened, and shows it in the browser.
///
/// # Errors
/// With a sentence, if a file is not a recording, or the page cannot be written.
pub fn run(args: &IncidentArgs) -> Result<(), String> {
    let inputs: Vec<&Path> = args.recordings.iter().map(PathBuf::as_path).collect();
    check_outputs(
        &inputs,
        &[("--save", args.save.as_deref()), ("--report", args.report.as_deref())],
    )?;
    let read = |path: &PathBuf| {
        Recording::read(path).map_err(|error| format!("{}: {error}", path.display()))
    };
    let recordings = args.recordings.iter().map(read).collect::<Result<Vec<_>, _>>()?;
    let incident = Incident::new(recordings)?;
    print!("{}", describe(&incident));
    let report = Report::of_recording(
        incident.length_ns,
        &incident.outages,
        &incident.faults,
        &incident.notes,
    );
    if let Some(path) = &args.report {
        println!("{}", write_report(&report, path)?);
    }
    let page = page_of(incident, report)?;
    let path = args.save.clone().unwrap_or_else(|| {
        std::env::temp_dir().join(format!("shardscope-incident-{}.html", std::process::id()))
    });
    std::fs::write(&path, page)
        .map_err(|error| format!("cannot write {}: {error}", path.display()))?;
    println!("\nThe page is in {}. You can send it to others.", path.display());
    if args.save.is_none()
        && let Err(error) = open::that_detached(&path)
    {
        eprintln!("cannot start a browser ({error}): open the file above");
    }
    Ok(())
}

/// What happened, in the order of time.
fn describe(incident: &Incident) -> String {
    let start = httpdate::fmt_http_date(UNIX_EPOCH + Duration::from_nanos(incident.start_ns));
    let mut text = format!("{} from {start} on\n\n", seconds(incident.length_ns, 3));
    let fault = |fault: &IncidentView| {
        let until =
            fault.ended_ns.map_or("until the end".into(), |ns| format!("until {}", seconds(ns, 3)));
        (fault.at_ns, format!("{}, {until}", fault.what))
    };
    let outage = |outage: &Outage| {
        let long = outage.to_ns.map(|to| seconds(to - outage.from_ns, 3));
        let then = outage.leader_after.map_or(String::new(), |node| format!(", then n{node} led"));
        let said = match long {
            Some(long) => format!("no writes were possible for {long}{then}"),
            None => "no writes were possible from here on".into(),
        };
        (outage.from_ns, said)
    };
    let was_running = |outage: &&Outage| outage.leader_before.is_some();
    let outages = incident.outages.iter().filter(was_running).map(outage);
    let mut lines: Vec<(u64, String)> = incident.faults.iter().map(fault).chain(outages).collect();
    lines.sort_by_key(|(at, _)| *at);
    if lines.is_empty() {
        text += "These recordings show no fault and no outage.\n";
    }
    for (at, line) in lines {
        writeln!(text, "{:>10}  {line}", seconds(at, 3)).expect("a string takes everything");
    }
    text += "\n";
    for note in &incident.notes {
        writeln!(text, "Note: {note}.").expect("a string takes everything");
    }
    text
}

/// The page with the recorded run, which opens before the longest outage.
fn page_of(incident: Incident, report: Report) -> Result<String, String> {
    let running = incident.outages.iter().filter(|outage| outage.leader_before.is_some());
    let longest =
        running.max_by_key(|outage| outage.to_ns.unwrap_or(incident.length_ns) - outage.from_ns);
    let first =
        longest.map(|outage| outage.from_ns).or(incident.faults.first().map(|fault| fault.at_ns));
    let opens_at = Time::from_nanos(first.unwrap_or_default().saturating_sub(BEFORE_NS));
    let (parts, report) = (&[incident.film], Some(report.into()));
    let film = FilmPage { title: "Incident", parts, opens_at, is_recorded: true, report };
    let files = files().ok_or("this program does not contain the page")?;
    files.with_film(&film).ok_or_else(|| "the page in this program is incomplete".into())
}

/// The page's files. Debug builds in the checkout read them from there.
fn files() -> Option<PageFiles> {
    if !page::is_included() {
        return PageFiles::read(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../www")).ok();
    }
    let mut files = PageFiles::default();
    for (name, file) in page::all() {
        files.add(name, &file.unpacked().ok()?);
    }
    Some(files)
}

//! `shardscope incident`: shows what several nodes have recorded.

use std::path::{Path, PathBuf};

use clap::Args;
use shardscope_engine::film_page::{FilmPage, PageFiles};
use shardscope_incident::Presentation;
use shardscope_runtime::runtime::Time;

use crate::outputs::check_outputs;
use crate::replay::write_report;
use crate::{flight_files, page};

/// The recordings to show.
#[derive(Args)]
pub struct IncidentArgs {
    /// The recordings of your nodes, one for each node, or folders that contain them
    #[arg(required = true, value_name = "FILE")]
    recordings: Vec<PathBuf>,
    /// The Raft group to show, if the files are from several groups
    #[arg(long, value_name = "NAME")]
    group: Option<String>,
    /// Merge the files even if they seem to be from different groups or clusters
    #[arg(long)]
    force: bool,
    /// Write the page to this file, and do not open it
    #[arg(long, value_name = "PAGE")]
    save: Option<PathBuf>,
    /// Also write a report, with a test that injects the same faults into your application. It is HTML if the name ends
    /// with `.html`, and Markdown otherwise
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
}

/// Reads the recordings, prints what happened, and shows it in the browser.
///
/// # Errors
/// If a file cannot be read, no recording is usable, or the page cannot be written.
pub fn run(args: &IncidentArgs) -> Result<(), String> {
    let paths = flight_files::find(&args.recordings)?;
    let inputs: Vec<&Path> = paths.iter().map(PathBuf::as_path).collect();
    check_outputs(
        &inputs,
        &[("--save", args.save.as_deref()), ("--report", args.report.as_deref())],
    )?;
    let shown =
        Presentation::new(flight_files::read_group(&paths, args.group.as_deref())?, !args.force)?;
    print!("{}", shown.analysis.to_text());
    if let Some(path) = &args.report {
        println!("\n{}", write_report(&shown.report, path)?);
    }
    let page = page_of(shown)?;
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

fn page_of(
    Presentation { report, film, labels, opens_at_ns, .. }: Presentation,
) -> Result<String, String> {
    let (parts, report, opens_at) = (&[film], Some(report.into()), Time::from_nanos(opens_at_ns));
    let film = FilmPage { title: "Incident", parts, opens_at, is_recorded: true, report };
    let files = files().ok_or("this program does not contain the page")?;
    files
        .with_recording(&film, Some(&labels))
        .ok_or_else(|| "the page in this program is incomplete".into())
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

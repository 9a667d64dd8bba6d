//! `shardscope mark`: finds the submissions in files and folders, and prints their marks.

use std::fs;
use std::panic::catch_unwind;
use std::path::{Path, PathBuf};

use clap::Args;
use shardscope_io::read_at_most;
use shardscope_sim::replay_study::in_parallel;
use shardscope_sim::{Homework, Marks};
use shardscope_submissions::{FILE_MAX, Found, find};

use crate::outputs::check_outputs;
use crate::progress::with_progress;
use crate::text_file::read_text;

/// Course platforms export a folder for each student. The limit also ends a loop of links.
const DEPTH_MAX: usize = 4;

/// Which homework to mark, and where the submissions are.
#[derive(Args)]
pub struct MarkArgs {
    /// Your own file of the homework
    homework: PathBuf,
    /// The students' files or mails, folders or zip archives of them, or lists of their links
    #[arg(required = true)]
    submissions: Vec<PathBuf>,
    /// Also write the table to this file, for a spreadsheet
    #[arg(long, value_name = "FILE")]
    csv: Option<PathBuf>,
    /// Also print why each task has its mark
    #[arg(long)]
    details: bool,
}

/// Marks all submissions. A broken one gets a row with its reason.
///
/// # Errors
/// If the homework has a mistake, a path does not exist, or the table cannot be written.
pub fn run(args: &MarkArgs) -> Result<(), String> {
    let in_homework = |reason| format!("{}: {reason}", args.homework.display());
    let text = read_text(&args.homework).map_err(in_homework)?;
    let homework = Homework::parse(&text).map_err(in_homework)?;
    let mut files = Vec::new();
    for path in &args.submissions {
        collect(path, 0, &mut files).map_err(|e| format!("{}: {e}", path.display()))?;
    }
    files.retain(|it| !same_file::is_same_file(it, &args.homework).unwrap_or(false));
    let inputs: Vec<&Path> = files.iter().chain([&args.homework]).map(PathBuf::as_path).collect();
    check_outputs(&inputs, &[("--csv", args.csv.as_deref())])?;
    let found: Vec<_> = files.iter().flat_map(|it| submissions_in(it)).collect();
    if found.is_empty() {
        return Err("these folders have no files".into());
    }
    let mark = |found: &Found| {
        // A homework cannot be shared between threads.
        let (homework, source) =
            (|| Homework::parse(&text).expect("it was read before"), &found.source);
        let marked = found.json().and_then(|json| {
            catch_unwind(|| homework().mark(source, &json))
                .map_err(|_| "These moves make the cluster panic.".into())
        });
        Ok(marked.unwrap_or_else(|reason: String| homework().broken(source, &reason)))
    };
    let all: Vec<_> = found.iter().collect();
    let rows =
        with_progress(|| format!("marking {} submissions", all.len()), || in_parallel(&all, mark))?;
    let (table, csv) = homework.table(rows);
    print_table(&table, args.details);
    let write = |path: &PathBuf| {
        fs::write(path, csv).map_err(|e| format!("cannot write {}: {e}", path.display()))
    };
    args.csv.as_ref().map_or(Ok(()), write)
}

fn collect(path: &Path, depth: usize, files: &mut Vec<PathBuf>) -> std::io::Result<()> {
    if depth == 0 {
        fs::metadata(path)?;
    }
    if depth == DEPTH_MAX || !path.is_dir() {
        files.push(path.into());
        return Ok(());
    }
    let mut entries =
        fs::read_dir(path)?.map(|it| Ok(it?.path())).collect::<std::io::Result<Vec<_>>>()?;
    entries
        .retain(|it| !it.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b".")));
    entries.sort();
    entries.iter().try_for_each(|it| collect(it, depth + 1, files))
}

fn submissions_in(path: &Path) -> Vec<Found> {
    let name = path.display().to_string();
    match read_at_most(path, FILE_MAX) {
        Ok(bytes) => find(&name, &bytes),
        Err(reason) => vec![Found::broken(&name, &format!("It cannot be read: {reason}."))],
    }
}

fn print_table(table: &[Marks], has_details: bool) {
    let width =
        |column: usize| table.iter().map(|it| it.0[column].chars().count()).max().unwrap_or(0);
    let widths: Vec<usize> = (0..table[0].0.len()).map(width).collect();
    for (row, details) in table {
        let cells = row.iter().zip(&widths).map(|(cell, width)| format!("{cell:width$}"));
        println!("{}", cells.collect::<Vec<_>>().join("  ").trim_end());
        for (number, text) in (1..).zip(details).filter(|_| has_details) {
            println!("  {number:>2}. {text}");
        }
    }
}

//! The benchmarks. Each module measures one thing and returns [`Figure`]s.
//!
//! Timings vary with the machine and its load. So a missed target is marked, and does not fail the program.

mod allocations;
mod checkers;
mod cluster;
mod etcd;
mod faults;
mod following;
mod frames;
mod futures;
mod group;
mod halves;
mod idle;
mod large;
mod links;
mod load;
mod memory;
mod moments;
mod page;
mod phases;
mod processes;
mod real_split;
mod recorder;
mod split;
mod story;
mod waiting;
mod wasm;
mod writes;

use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Parser;
use shardscope_io::print_if_read;

pub(crate) use allocations::CountingAllocator;
use shardscope_tools::figures::{Figure, Report, Section};

const EXAMPLES: &str = "Examples:
  cargo xtask bench                        measure everything, and update docs/figures.md
  cargo xtask bench --only writes --runs 1
  cargo xtask bench --json figures.json";

/// Measure the speed, the size and the memory use of ShardScope
#[derive(Parser)]
#[command(name = "bench", bin_name = "cargo xtask bench", after_help = EXAMPLES)]
struct Cli {
    /// Write the figures to this file as JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    /// Measure only this section; can be repeated
    #[arg(long, value_enum)]
    only: Vec<Section>,
    /// The number of measurements for each figure
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=1000))]
    runs: u32,
    /// Measure the page in this folder instead of building it
    #[arg(long, value_name = "FOLDER")]
    page: Option<PathBuf>,
}

/// Measures a section. If the page cannot be built, its figures are missing.
fn measure(section: Section, runs: u32, page: &mut page::Page) -> Measured {
    match section {
        Section::Writes => Measured::all([writes::measure(runs), cluster::measure(runs)]),
        Section::Idle => Measured::all([idle::measure(runs)]),
        Section::Processes => Measured::default().and(processes::measure(runs)),
        Section::Following => Measured::default().and(following::measure(runs)),
        Section::Etcd => Measured::default().and(etcd::measure(runs)),
        Section::Recorder => Measured::default().and(recorder::measure(runs)),
        Section::Checkers => Measured::all([checkers::measure(runs)]),
        Section::Memory => {
            let native = memory::measure_native();
            Measured::all([native]).and(page.with(memory::measure_wasm))
        }
        Section::Phases => Measured::all([phases::measure(), halves::measure()]),
        Section::Split => Measured::all([split::measure(runs)]).and(real_split::measure(runs)),
        Section::Large => Measured::default().and(large::measure(runs)),
        Section::Wasm => Measured::default().and(page.with(|page| wasm::measure(page, runs))),
        Section::Faults => Measured::default().and(page.with(|page| faults::measure(page, runs))),
        Section::Waiting => Measured::default().and(page.with(waiting::measure)),
        Section::Frames => Measured::default().and(page.with(frames::measure)),
        Section::Moments => Measured::default().and(page.with(moments::measure)),
        Section::Futures => Measured::default().and(page.with(futures::measure)),
        Section::Links => Measured::default().and(page.with(links::measure)),
    }
}

/// Figures, and the reasons why others are missing.
#[derive(Default)]
struct Measured {
    figures: Vec<Figure>,
    missing: Vec<String>,
}

impl Measured {
    fn all(figures: impl IntoIterator<Item = Vec<Figure>>) -> Self {
        let figures = figures.into_iter().flatten().collect();
        Self { figures, missing: Vec::new() }
    }

    fn and(mut self, more: Result<Vec<Figure>, String>) -> Self {
        match more {
            Ok(figures) => self.figures.extend(figures),
            Err(why) => self.missing.push(why),
        }
        self
    }
}

/// Runs the program `bench`.
pub(crate) fn main() -> ExitCode {
    let cli = Cli::parse();
    let mut page = page::Page::new(cli.page);
    let mut report = Report::default();
    for section in Section::ALL {
        if !cli.only.is_empty() && !cli.only.contains(&section) {
            continue;
        }
        eprintln!("measuring {section:?} ...");
        let Measured { figures, missing } = measure(section, cli.runs, &mut page);
        report.add(&section.name(), figures, missing);
    }
    // If nobody reads the output, the program continues, because it also writes the figures to files.
    print_if_read(format_args!("{report}"));
    let written = |path: &Path, outcome: io::Result<()>| {
        outcome.map_err(|why| eprintln!("cannot write {}: {why}", path.display())).is_ok()
    };
    let json = cli.json.is_none_or(|path| written(&path, report.write_json(&path)));
    let document = Path::new("docs/figures.md");
    let document = written(document, report.write_document(document));
    if json && document && !report.is_incomplete() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

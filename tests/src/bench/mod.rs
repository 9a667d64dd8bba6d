//! The benchmarks. Each module measures one thing and returns [`Figure`]s.
//!
//! Timings vary with the machine and its load. So a missed target is marked, and does not fail the program.

mod allocations;
mod checkers;
mod cluster;
mod document;
mod etcd;
mod faults;
mod frames;
mod futures;
mod group;
mod headlines;
mod idle;
mod links;
mod load;
mod memory;
mod moments;
mod page;
mod phases;
mod processes;
mod real_split;
mod recorder;
mod report;
mod sizes;
mod split;
mod story;
mod wasm;
mod writes;

use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Parser, ValueEnum};
use shardscope_io::print_if_read;

pub(crate) use allocations::CountingAllocator;
use report::{Figure, Report};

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

/// The sections of the figures.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
enum Section {
    /// Committed writes per second, compared with the same group on tokio
    Writes,
    /// Speed of an idle cluster, awake and asleep
    Idle,
    /// CPU time of a thousand sleeping shards on real processes
    Processes,
    /// Operations per second on real processes, compared with etcd
    Etcd,
    /// Writes per second with a flight recorder, compared with those without one
    Recorder,
    /// Share of the checkers in the run time
    Checkers,
    /// Memory after ten virtual minutes of load
    Memory,
    /// Effect of the four phases on clients, with a thousand seeds
    Phases,
    /// Duration of a split, and its effect on writers
    Split,
    /// Gzipped sizes of the page
    Sizes,
    /// Speed of wasm compared with native code
    Wasm,
    /// Speed under every kind of fault
    Faults,
    /// Time until the page is ready, and script time per frame
    Frames,
    /// Time to step back and to seek
    Moments,
    /// Time for 200 replays, and to find out when an outcome was decided
    Futures,
    /// Whether 200 links open identical runs in two browsers
    Links,
}

impl Section {
    const ALL: [Section; 16] = [
        Section::Writes,
        Section::Idle,
        Section::Processes,
        Section::Etcd,
        Section::Recorder,
        Section::Checkers,
        Section::Memory,
        Section::Phases,
        Section::Split,
        Section::Sizes,
        Section::Wasm,
        Section::Faults,
        Section::Frames,
        Section::Moments,
        Section::Futures,
        Section::Links,
    ];

    /// The name in `--only`, in the JSON and in the markers of the document.
    fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    /// Measures this section. If the page cannot be built, its figures are missing.
    fn measure(self, runs: u32, page: &mut page::Page) -> Measured {
        match self {
            Section::Writes => Measured::all([writes::measure(runs), cluster::measure(runs)]),
            Section::Idle => Measured::all([idle::measure(runs)]),
            Section::Processes => Measured::default().and(processes::measure(runs)),
            Section::Etcd => Measured::default().and(etcd::measure(runs)),
            Section::Recorder => Measured::default().and(recorder::measure(runs)),
            Section::Checkers => Measured::all([checkers::measure(runs)]),
            Section::Memory => {
                let native = memory::measure_native();
                Measured::all([native]).and(page.with(memory::measure_wasm))
            }
            Section::Phases => Measured::all([phases::measure()]),
            Section::Split => Measured::all([split::measure(runs)]).and(real_split::measure(runs)),
            Section::Sizes => Measured::default().and(page.with(sizes::measure)),
            Section::Wasm => Measured::default().and(page.with(|page| wasm::measure(page, runs))),
            Section::Faults => {
                Measured::default().and(page.with(|page| faults::measure(page, runs)))
            }
            Section::Frames => Measured::default().and(page.with(frames::measure)),
            Section::Moments => Measured::default().and(page.with(moments::measure)),
            Section::Futures => Measured::default().and(page.with(futures::measure)),
            Section::Links => Measured::default().and(page.with(links::measure)),
        }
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
        let Measured { figures, missing } = section.measure(cli.runs, &mut page);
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

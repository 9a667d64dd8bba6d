//! The figures that the benchmarks measure, and how they are written to `docs/figures.md`.

mod document;
mod machine;
mod report;

use clap::ValueEnum;

pub use report::{Figure, Report, Target, clients_label};

/// The sections of the figures.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub enum Section {
    /// Committed writes per second, compared with the same group on tokio
    Writes,
    /// Speed of an idle cluster, awake and asleep
    Idle,
    /// CPU time of a thousand sleeping shards on real processes
    Processes,
    /// CPU time of a follower on real processes, compared with its leader
    Following,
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
    /// Stalls, memory and rolling restarts of real processes with millions of keys
    Large,
    /// Speed of wasm compared with native code
    Wasm,
    /// Speed under every kind of fault
    Faults,
    /// Time until the page appears over a slow link, and its cost while it waits
    Waiting,
    /// Script time per frame
    Frames,
    /// Time to step back and to seek
    Moments,
    /// Time for 200 replays, and to find out when an outcome was decided
    Futures,
    /// Whether 200 links open identical runs in two browsers
    Links,
}

impl Section {
    /// All sections, in the order in which they are measured.
    pub const ALL: [Section; 18] = [
        Section::Writes,
        Section::Idle,
        Section::Processes,
        Section::Following,
        Section::Etcd,
        Section::Recorder,
        Section::Checkers,
        Section::Memory,
        Section::Phases,
        Section::Split,
        Section::Large,
        Section::Wasm,
        Section::Faults,
        Section::Waiting,
        Section::Frames,
        Section::Moments,
        Section::Futures,
        Section::Links,
    ];

    /// The name in `--only`, in the JSON and in the markers of the document.
    #[must_use]
    pub fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }
}

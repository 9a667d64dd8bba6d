//! The settings of a run, besides its seed.

use std::fmt;
use std::time::Duration;

use shardscope_sim::Plant;

/// The settings of a run, besides its seed.
#[derive(Clone, Debug)]
pub struct RunSettings {
    /// How long faults happen, in virtual time.
    pub length: Duration,
    /// The bug to plant.
    pub plant: Option<Plant>,
    /// Special conditions of the run.
    pub mode: RunMode,
    /// Whether to use five nodes, five shards and every kind of fault.
    pub all_faults: bool,
}

/// Special conditions of a run. Those in its settings are added to what its seed draws. As text, they are the options of
/// `cargo xtask swarm`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::Args)]
#[command(about = None, long_about = None, next_help_heading = "Modes, which by default each seed draws")]
pub struct RunMode {
    /// Answer reads from leases, on three nodes that crash and are isolated
    #[arg(long)]
    pub lease_reads: bool,
    /// Let shards sleep
    #[arg(long)]
    pub sleep: bool,
    /// Change shards and change them back while messages wait
    #[arg(long)]
    pub races: bool,
    /// Let some machines be alive and useless for most of a minute, while placement and an operator keep changing shards
    #[arg(long)]
    pub sick: bool,
    /// End the faults early, and then change nothing for most of a minute
    #[arg(long)]
    pub rest: bool,
    /// Merge shards, with faults between the steps
    #[arg(long)]
    pub merges: bool,
    /// Replace disks by old or empty ones, and flip bits
    #[arg(long)]
    pub wrong_disks: bool,
    /// Drain nodes, and often split shards by size
    #[arg(long)]
    pub drains: bool,
    /// Put the nodes into three sites
    #[arg(long)]
    pub sites: bool,
}

impl RunMode {
    /// The modes that tests and `cargo xtask verify` use, the usual one first. Some bugs and properties need races,
    /// sleeping shards or sick machines.
    pub(crate) const ALL: [Self; 10] = [
        Self::NONE,
        Self { races: true, ..Self::NONE },
        Self { sleep: true, ..Self::NONE },
        Self { lease_reads: true, sleep: true, ..Self::NONE },
        Self { sick: true, ..Self::NONE },
        Self { rest: true, ..Self::NONE },
        Self { merges: true, ..Self::NONE },
        Self { wrong_disks: true, ..Self::NONE },
        Self { drains: true, ..Self::NONE },
        Self { sites: true, ..Self::NONE },
    ];

    const NONE: Self = Self {
        lease_reads: false,
        sleep: false,
        races: false,
        sick: false,
        rest: false,
        merges: false,
        wrong_disks: false,
        drains: false,
        sites: false,
    };
}

impl fmt::Display for RunMode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let options = [
            (self.lease_reads, "--lease-reads"),
            (self.sleep, "--sleep"),
            (self.races, "--races"),
            (self.sick, "--sick"),
            (self.rest, "--rest"),
            (self.merges, "--merges"),
            (self.wrong_disks, "--wrong-disks"),
            (self.drains, "--drains"),
            (self.sites, "--sites"),
        ];
        let set: Vec<_> = options.iter().filter(|(is_set, _)| *is_set).map(|(_, o)| *o).collect();
        f.write_str(&set.join(" "))
    }
}

impl RunSettings {
    /// Settings without special conditions, with faults for `length` of virtual time.
    #[must_use]
    pub fn of(length: Duration) -> Self {
        Self { length, plant: None, mode: RunMode::default(), all_faults: false }
    }
}

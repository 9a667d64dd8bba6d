//! The loads of the benchmarks with a whole cluster.

use std::fmt;
use std::time::Duration;

use shardscope_sim::Options;

/// The load of a cluster.
#[derive(Clone, Copy)]
pub(crate) enum Load {
    /// The default load of the page.
    AsOnThePage,
    /// Clients that start the next operation as soon as the last one has ended.
    WithoutPause { clients: u16 },
}

impl Load {
    /// The default options of the page, with this load.
    pub(crate) fn options(self) -> Options {
        match self {
            Load::AsOnThePage => Options::default(),
            Load::WithoutPause { clients } => {
                Options { clients, think_ns: 0, ..Options::default() }
            }
        }
    }

    /// The virtual time of a measurement. It is shorter for heavier loads.
    pub(crate) fn length(self) -> Duration {
        Duration::from_secs(match self {
            Load::AsOnThePage => 10,
            Load::WithoutPause { clients: ..=64 } => 2,
            Load::WithoutPause { .. } => 1,
        })
    }
}

impl fmt::Display for Load {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let clients = self.options().clients;
        match self {
            Load::AsOnThePage => write!(f, "{clients} clients with pauses"),
            Load::WithoutPause { .. } => write!(f, "{clients} clients without pauses"),
        }
    }
}

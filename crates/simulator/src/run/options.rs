//! The options of a run, as the engine's scripts, branches and recordings know them.

use std::cell::{Cell, RefCell};
use std::hash::{DefaultHasher, Hasher};
use std::ops::RangeInclusive;
use std::rc::Rc;
use std::sync::{Arc, OnceLock};

use openraft::Config;
use serde::{Deserialize, Serialize};
use shardscope_engine::cluster::{ElectionSettings, RunOptions};
use shardscope_engine::error::Error;
use shardscope_runtime::runtime::Time;

use crate::fault::{TimedFault, repeat_call};
use crate::record::Record;
use crate::run::Run;

/// The options of a run of the application that this thread shows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Options {
    /// Everything random follows from it.
    pub(crate) seed: u64,
    /// The faults; `None` for the random ones of the seed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) faults: Option<Vec<TimedFault>>,
    /// Replaces the interval of heartbeats in the application's configuration.
    #[serde(skip_serializing_if = "Option::is_none")]
    heartbeat_ms: Option<u64>,
    /// Replaces its shortest and longest election timeout.
    #[serde(skip_serializing_if = "Option::is_none")]
    election_timeout_ms: Option<(u64, u64)>,
    /// Replaces whether it uses pre-vote.
    #[serde(skip_serializing_if = "Option::is_none")]
    pre_vote: Option<bool>,
}

impl Options {
    /// A run with the application's own configuration.
    pub(crate) fn new(seed: u64, faults: Option<Vec<TimedFault>>) -> Self {
        Self { seed, faults, ..Self::default() }
    }

    /// The application's configuration, with what these options replace.
    pub(crate) fn configure(&self, own: &Config) -> Config {
        let (election_timeout_min, election_timeout_max) = self
            .election_timeout_ms
            .unwrap_or((own.election_timeout_min, own.election_timeout_max));
        Config {
            heartbeat_interval: self.heartbeat_ms.unwrap_or(own.heartbeat_interval),
            election_timeout_min,
            election_timeout_max,
            enable_pre_vote: self.pre_vote.or(own.enable_pre_vote),
            ..own.clone()
        }
    }

    fn plan(&self) -> Vec<TimedFault> {
        self.faults.clone().unwrap_or_else(|| application().plan(self.seed))
    }

    fn validate_elections(&self) -> Result<(), Error> {
        let longest = self.election_timeout_ms.map(|(_, longest)| longest);
        if [self.heartbeat_ms, longest].iter().flatten().any(|ms| !TIMEOUTS_MS.contains(ms)) {
            let (least, most) = TIMEOUTS_MS.into_inner();
            let text = format!("heartbeat_ms and election_timeout_ms must be {least} to {most}");
            return Err(Error::Options(text));
        }
        let config = self.configure(application().raft_config());
        config.validate().map(drop).map_err(|error| Error::Options(error.to_string()))
    }
}

/// An application whose runs are shown.
pub(crate) trait Application: Send + Sync {
    /// Starts a run.
    fn start(&self, options: &Options, record: Rc<Record>) -> Run;

    /// The random faults of a seed.
    fn plan(&self, seed: u64) -> Vec<TimedFault>;

    /// The number of nodes.
    fn node_count(&self) -> u16;

    /// Its configuration of OpenRaft.
    fn raft_config(&self) -> &Config;
}

thread_local! {
    /// Options are plain data, so what they start is here.
    static APPLICATION: RefCell<Option<Arc<dyn Application>>> = const { RefCell::new(None) };
    /// When the first run failed, if runs have films.
    static FILMS: Cell<Option<Time>> = const { Cell::new(None) };
}

/// From now on, options on this thread start runs of this application. They have films if `failed` says when the first one
/// failed, or ended.
pub(crate) fn set_application(application: Arc<dyn Application>, failed: Option<Time>) {
    APPLICATION.set(Some(application));
    FILMS.set(failed);
}

fn application() -> Arc<dyn Application> {
    let application = APPLICATION.with_borrow(Clone::clone);
    application.expect("it is set before any options are used")
}

/// Most faults of a run: far more than a random one has.
const FAULTS_MAX: usize = 1_000;
/// Timeouts that can be set: longer than a round trip, and short enough to wait for.
const TIMEOUTS_MS: RangeInclusive<u64> = 5..=60_000;

impl RunOptions for Options {
    type Cluster = Run;

    const LIBRARY: (&'static str, &'static str) =
        ("openraft_simulator", r#"openraft-simulator = { git = "REPOSITORY_URL" }"#);

    /// Each build of the test program can give another run.
    fn build() -> String {
        static NAME: OnceLock<String> = OnceLock::new();
        let name = || {
            let program = std::env::current_exe().unwrap_or_default();
            let mut hasher = DefaultHasher::new();
            hasher.write(&std::fs::read(&program).unwrap_or_default());
            let stem = program.file_stem().unwrap_or_default().to_string_lossy().into_owned();
            // Cargo adds a hash of its own to the name.
            let test = stem.rsplit_once('-').map_or(&*stem, |(name, _)| name);
            let version = env!("CARGO_PKG_VERSION");
            format!("{test} ({:08x}), openraft-simulator {version}", hasher.finish() as u32)
        };
        NAME.get_or_init(name).clone()
    }

    fn start(&self) -> Result<Run, Error> {
        self.validate()?;
        let record = FILMS.get().map_or_else(Record::with_reader, Record::with_film);
        Ok(application().start(self, Rc::new(record)))
    }

    fn validate(&self) -> Result<(), Error> {
        self.validate_elections()?;
        let faults = self.faults.as_deref().unwrap_or_default();
        if faults.len() > FAULTS_MAX {
            return Err(Error::Options(format!("faults can have at most {FAULTS_MAX} entries")));
        }
        let nodes = self.nodes();
        let unknown = faults.iter().flat_map(|timed| timed.fault.nodes());
        match { unknown }.find(|node| !(1..=nodes).contains(node)) {
            Some(node) => {
                let text = format!("faults name node {node}, and there are nodes 1 to {nodes}");
                Err(Error::Options(text))
            }
            None => Ok(()),
        }
    }

    fn seed(&self) -> u64 {
        self.seed
    }

    /// The same faults happen, at the same times.
    fn with_seed(&self, seed: u64) -> Self {
        Self { seed, faults: Some(self.plan()), ..*self }
    }

    fn nodes(&self) -> u16 {
        application().node_count()
    }

    fn elections(&self) -> Option<ElectionSettings> {
        let config = self.configure(application().raft_config());
        Some(ElectionSettings {
            heartbeat_ms: config.heartbeat_interval,
            election_timeout_ms: (config.election_timeout_min, config.election_timeout_max),
            pre_vote: config.enable_pre_vote == Some(true),
        })
    }

    fn planned_faults(&self) -> Vec<(u64, String)> {
        let describe = |timed: &TimedFault| (timed.at_ms * 1_000_000, timed.fault.to_string());
        self.plan().iter().map(describe).collect()
    }

    fn remove_planned_fault(&mut self, position: usize) {
        let mut faults = self.plan();
        faults.remove(position);
        self.faults = Some(faults);
    }

    fn test_of_planned_faults(&self) -> Option<String> {
        let faults = Some(self.plan()).filter(|faults| !faults.is_empty())?;
        Some(format!(
            "#[test]\nfn survives_seed_{}() {{\n    use openraft_simulator::Fault;\n    kv().{};\n}}\n",
            self.seed,
            repeat_call(self.seed, &faults)
        ))
    }
}

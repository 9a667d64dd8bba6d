//! The options of a run, as the engine's scripts, branches and recordings store them.

use std::cell::{Cell, RefCell};
use std::hash::{DefaultHasher, Hasher};
use std::ops::RangeInclusive;
use std::rc::Rc;
use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Serialize};
use shardscope_engine::cluster::{ElectionSettings, RunOptions};
use shardscope_engine::error::Error;
use shardscope_runtime::runtime::Time;

use crate::application::{Application, ElectionChanges};
use crate::cluster::Load;
use crate::fault::{Fault, TimedFault, repeat_call};
use crate::record::Record;
use crate::run::{Run, Start};
use crate::system::RunThread;

/// The options of a run of the application that this thread shows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Options {
    /// The seed of the run.
    pub(crate) seed: u64,
    /// The faults; `None` for the random ones of the seed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) faults: Option<Vec<TimedFault>>,
    /// Overrides the heartbeat interval in the application's configuration.
    #[serde(skip_serializing_if = "Option::is_none")]
    heartbeat_ms: Option<u64>,
    /// Overrides the minimum and maximum election timeout.
    #[serde(skip_serializing_if = "Option::is_none")]
    election_timeout_ms: Option<(u64, u64)>,
    /// Overrides whether pre-vote is on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pre_vote: Option<bool>,
}

impl Options {
    /// A run with the application's own configuration.
    pub(crate) fn new(seed: u64, faults: Option<Vec<TimedFault>>) -> Self {
        Self { seed, faults, ..Self::default() }
    }

    pub(super) fn changes(&self) -> ElectionChanges {
        let Self { heartbeat_ms, election_timeout_ms, pre_vote, .. } = *self;
        ElectionChanges { heartbeat_ms, election_timeout_ms, pre_vote }
    }

    fn plan(&self) -> Vec<TimedFault> {
        self.faults.clone().unwrap_or_else(|| application().setup().plan(self.seed))
    }

    fn validate_elections(&self) -> Result<(), Error> {
        let longest = self.election_timeout_ms.map(|(_, longest)| longest);
        if [self.heartbeat_ms, longest].iter().flatten().any(|ms| !TIMEOUTS_MS.contains(ms)) {
            let (least, most) = TIMEOUTS_MS.into_inner();
            let text = format!("heartbeat_ms and election_timeout_ms must be {least} to {most}");
            return Err(Error::Options(text));
        }
        application().elections(self.changes()).map(drop).map_err(Error::Options)
    }
}

thread_local! {
    /// The application that options start. Options are plain data, so they cannot hold it.
    static APPLICATION: RefCell<Option<Arc<dyn Application>>> = const { RefCell::new(None) };
    /// When the first run failed, if runs have films.
    static FILMS: Cell<Option<Time>> = const { Cell::new(None) };
}

/// From now on, options on this thread start runs of this application.
pub(crate) fn set_application(application: Arc<dyn Application>) {
    APPLICATION.set(Some(application));
}

/// From now on, these runs have films. `failed` is when the first one failed.
pub(crate) fn record_films(failed: Time) {
    FILMS.set(Some(failed));
}

pub(crate) fn application() -> Arc<dyn Application> {
    let application = APPLICATION.with_borrow(Clone::clone);
    application.expect("it is set before any options are used")
}

/// The maximum number of faults in a run: far more than a random plan has.
const FAULTS_MAX: usize = 1_000;
/// Timeouts that can be set: longer than a round trip, and short enough to wait for.
const TIMEOUTS_MS: RangeInclusive<u64> = 5..=60_000;

impl RunOptions for Options {
    type Cluster = Run;

    const LIBRARY: (&'static str, &'static str) = (
        "openraft_simulator",
        r#"openraft-simulator = { path = "../shardscope/crates/simulator" }"#,
    );

    /// Identifies the build of the test program, because another build can give a different run.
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
        let (application, options, faults) = (application(), self.clone(), self.plan());
        let start = Start { application, options, record, catches_panics: true };
        // A person controls this run, so it may be idle for any time.
        let thread = Rc::new(RunThread::start(self.seed, false));
        Ok(Run::start(&thread, start, |group| Load::start(group, true).plan_faults(faults)).0)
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
        application().setup().node_count()
    }

    fn elections(&self) -> Option<ElectionSettings> {
        application().elections(self.changes()).ok()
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
        let has_call =
            |timed: &TimedFault| matches!(timed.fault, Fault::CrashIn(..) | Fault::CrashAfter(_));
        let names = if faults.iter().any(has_call) { "{Fault, StoreCall}" } else { "Fault" };
        Some(format!(
            "#[test]\nfn survives_seed_{}() {{\n    use openraft_simulator::{names};\n    kv().{};\n}}\n",
            self.seed,
            repeat_call(self.seed, &faults)
        ))
    }
}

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
use crate::fault::{Fault, TimedFault};
use crate::plan::Plan;
use crate::record::Record;
use crate::run::{Run, Start};
use crate::system::RunThread;
use crate::world::World;

/// The options of a run of the application that this thread shows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Options {
    /// The seed of the run.
    pub(crate) seed: u64,
    /// The faults; `None` for the random ones of the seed.
    #[serde(skip_serializing_if = "Option::is_none")]
    faults: Option<Vec<TimedFault>>,
    /// `None` for the world of the seed or, with `faults`, for the default one.
    #[serde(skip_serializing_if = "Option::is_none")]
    world: Option<World>,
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
    /// A run with the application's own timeouts. Without a plan, it has that of its seed.
    pub(crate) fn new(seed: u64, plan: Option<Plan>) -> Self {
        let options = Self { seed, ..Self::default() };
        plan.into_iter().fold(options, Self::with_plan)
    }

    fn with_plan(self, Plan { world, faults }: Plan) -> Self {
        Self { faults: Some(faults), world: (!world.is_default()).then_some(world), ..self }
    }

    pub(super) fn changes(&self) -> ElectionChanges {
        let Self { heartbeat_ms, election_timeout_ms, pre_vote, .. } = *self;
        ElectionChanges { heartbeat_ms, election_timeout_ms, pre_vote }
    }

    pub(crate) fn plan(&self) -> Plan {
        let plan = match self.faults.clone() {
            Some(faults) => Plan { faults, ..Plan::default() },
            None => Plan::of_seed(self.seed, &application().setup().bounds),
        };
        Plan { world: self.world.clone().unwrap_or(plan.world), ..plan }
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
        let (application, options, plan) = (application(), self.clone(), self.plan());
        let start = Start { application, options, record, catches_panics: true };
        // A person controls this run, so it may be idle for any time.
        let thread = Rc::new(RunThread::start(self.seed, false));
        Ok(Run::start(&thread, start, |group| Load::start(group, true).plan_faults(&plan)).0)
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

    /// The same faults happen, at the same times and in the same world.
    fn with_seed(&self, seed: u64) -> Self {
        Self { seed, ..self.clone() }.with_plan(self.plan())
    }

    fn nodes(&self) -> u16 {
        application().setup().node_count()
    }

    fn elections(&self) -> Option<ElectionSettings> {
        application().elections(self.changes()).ok()
    }

    fn planned_faults(&self) -> Vec<(u64, String)> {
        let describe = |timed: &TimedFault| (timed.at_ms * 1_000_000, timed.fault.to_string());
        self.plan().faults.iter().map(describe).collect()
    }

    fn remove_planned_fault(&mut self, position: usize) {
        let mut plan = self.plan();
        plan.faults.remove(position);
        *self = self.clone().with_plan(plan);
    }

    fn test_of_planned_faults(&self) -> Option<String> {
        let plan = Some(self.plan()).filter(|plan| !plan.faults.is_empty())?;
        let has_call =
            |timed: &TimedFault| matches!(timed.fault, Fault::CrashIn(..) | Fault::CrashAfter(_));
        let names = if plan.faults.iter().any(has_call) { "{Fault, StoreCall}" } else { "Fault" };
        Some(format!(
            "#[test]\nfn survives_seed_{}() {{\n    use openraft_simulator::{names};\n    kv().{}{};\n}}\n",
            self.seed,
            application().setup().power_loss_calls(),
            plan.repeat_call(self.seed)
        ))
    }
}

//! Runs a cluster of the application, once or with many seeds.

use crate::quiet::catch_panic;
use std::cell::{Cell, RefCell};
use std::fmt::Debug;
use std::hash::Hash;
use std::panic::Location;
use std::path::Path;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use openraft::alias::{DefaultEntryOf, EntryPayloadOf};
use openraft::network::{NetSnapshot, RaftNetworkFactory};
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{Config, RaftTypeConfig};
use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_engine::script::Script;
use shardscope_runtime::event::Event;
use shardscope_runtime::network::{Dispatcher, Network};
use shardscope_runtime::runtime::{Owner, Rng, Runtime, Time, WakeOrder};
use shardscope_runtime::wire::{LinkOptions, Locations, SimulatedWire};

use crate::SimulatedConfig;
use crate::cluster::{Cluster, MakeDisk, Open, Parts};
use crate::failure::{Failure, TestName};
use crate::fault::{FAULTS_END, Fault, TimedFault, random_plan};
use crate::links::Links;
use crate::load::{LOOK_AGAIN, Load};
use crate::machine::SimulatedRaft;
use crate::model::{MakeModel, Model, Replay};
use crate::observer::Observer;
use crate::own_client::{MakeClient, MakeRequest, make_client};
use crate::own_network::OwnNetwork;
use crate::page;
use crate::record::Record;
use crate::run::options::{Application, Options, set_application};
use crate::run::{Run, Start, Tasks};
use crate::state_checks::StateChecks;
use crate::system::threads;
use crate::terms::Terms;
use crate::version;

/// Longest virtual time of a test's own run.
const RUN_MAX: Duration = Duration::from_secs(3_600);
/// How long a script waits for an event.
const WAIT_MAX: Duration = Duration::from_secs(60);
/// Most tries to run a seed without a thread that is late.
const TRIES_MAX: usize = 5;
/// Most runs to find out which faults a failure needs.
const SHORTENING_RUNS_MAX: usize = 40;

/// An application to test: its types `C`, what survives a crash of a node (`D`), its log store `L` and its state
/// machine `S`.
pub struct Simulation<C: SimulatedConfig, D, L: 'static, S: RaftStateMachine<C>> {
    members: Vec<(C::NodeId, C::Node)>,
    joining: Vec<(C::NodeId, C::Node)>,
    make_disk: MakeDisk<C::NodeId, D>,
    open: Open<D, L, S>,
    request: MakeRequest<C::D>,
    config: Arc<Config>,
    power_loss: bool,
    checks: StateChecks<S>,
    model: Option<MakeModel<C>>,
    network: Option<OwnNetwork<C, L, S>>,
    client: Option<MakeClient<C>>,
    /// Whether threads wake tasks that the stores have started. Each run waits for threads then before time goes on.
    has_threads: Arc<AtomicBool>,
}

impl<C, D, L, S> Simulation<C, D, L, S>
where
    C: SimulatedConfig,
    D: 'static,
    L: RaftLogStorage<C>,
    S: RaftStateMachine<C>,
{
    /// Simulates a cluster of `members`. Each node starts with the disk `D::default()`. `open` opens the stores on
    /// a disk, at the start and after each crash. `request` makes a random request.
    ///
    /// The configuration is that of [`config`](Self::config) with OpenRaft's defaults.
    pub fn new(
        members: impl IntoIterator<Item = (C::NodeId, C::Node)>,
        open: impl Fn(&D) -> (L, S) + Send + Sync + 'static,
        request: impl Fn(&mut Rng) -> C::D + Send + Sync + 'static,
    ) -> Self
    where
        D: Default,
    {
        Self::with_disks(members, |_| D::default(), open, request)
    }

    /// Like [`new`](Self::new), but `disk` makes the disk of each node.
    pub fn with_disks(
        members: impl IntoIterator<Item = (C::NodeId, C::Node)>,
        disk: impl Fn(&C::NodeId) -> D + Send + Sync + 'static,
        open: impl Fn(&D) -> (L, S) + Send + Sync + 'static,
        request: impl Fn(&mut Rng) -> C::D + Send + Sync + 'static,
    ) -> Self {
        Self {
            members: members.into_iter().collect(),
            joining: Vec::new(),
            make_disk: Arc::new(disk),
            open: Arc::new(open),
            request: Arc::new(request),
            config: Arc::new(version::simulated(Config::default())),
            power_loss: false,
            checks: StateChecks::default(),
            model: None,
            network: None,
            client: None,
            has_threads: Arc::default(),
        }
    }

    /// These nodes are not members at first. In the runs of [`check`](Self::check) they join later.
    #[must_use]
    pub fn joining(self, nodes: impl IntoIterator<Item = (C::NodeId, C::Node)>) -> Self {
        Self { joining: nodes.into_iter().collect(), ..self }
    }

    /// Uses this configuration. Where it has OpenRaft's defaults, nodes take a snapshot every 100 entries and keep 20
    /// entries before it, and a restarted leader does not lead again in its old term.
    #[must_use]
    pub fn config(self, config: Config) -> Self {
        Self { config: Arc::new(version::simulated(config)), ..self }
    }

    /// Each crash is a power loss: a node also loses what it has not flushed. Of stores that keep no files, it loses the
    /// entries that the log store has not acknowledged.
    #[must_use]
    pub fn power_loss(self) -> Self {
        Self { power_loss: true, ..self }
    }

    /// Compares the states of all nodes after each call of `apply`. `state` reads what must be the same.
    #[must_use]
    pub fn same_state<T: Hash>(
        mut self,
        state: impl AsyncFn(&S) -> T + Clone + Send + Sync + 'static,
    ) -> Self {
        self.checks.compare(state);
        self
    }

    /// Checks after each call of `apply` that this holds for the node's state machine. `name` says what must hold.
    #[must_use]
    pub fn invariant(
        mut self,
        name: &str,
        holds: impl AsyncFn(&S) -> bool + Clone + Send + Sync + 'static,
    ) -> Self {
        self.checks.add_invariant(name, holds);
        self
    }

    /// Checks that the answers to all clients are linearizable. `apply` is a model of the state machine: it changes a
    /// state, and returns the right answer. It also gets the index of the entry, because some answers contain it.
    #[must_use]
    pub fn model<M: Default + 'static>(
        self,
        apply: impl Fn(&mut M, &C::D, u64) -> C::R + Clone + Send + Sync + 'static,
    ) -> Self
    where
        C: RaftTypeConfig<Entry = DefaultEntryOf<C>, Payload = EntryPayloadOf<C>>,
        C::R: PartialEq + Debug,
    {
        let make = move || -> Box<dyn Model<C>> { Box::new(Replay::new(apply.clone())) };
        Self { model: Some(Arc::new(make)), ..self }
    }

    /// Lets the application's own network layer take part. `address` reads the address of a node. `factory` makes the
    /// network factory of a node, which sends its requests through these links instead of sockets. `serve` answers a
    /// request with this path and body.
    #[must_use]
    pub fn network<N>(
        self,
        address: impl Fn(&C::Node) -> String + Send + Sync + 'static,
        factory: impl Fn(Links) -> N + Send + Sync + 'static,
        serve: impl AsyncFn(SimulatedRaft<C, S>, String, Vec<u8>) -> Vec<u8> + Send + Sync + 'static,
    ) -> Self
    where
        N: RaftNetworkFactory<C, Network: NetSnapshot<C, SnapshotData = S::SnapshotData>>,
    {
        Self { network: Some(OwnNetwork::new(address, factory, serve)), ..self }
    }

    /// Lets the application's own client send the requests of [`check`](Self::check). `client` makes one, which sends
    /// them through these links to the nodes of [`network`](Self::network). `write` writes through it, and returns the
    /// answer if it gets one. With a [`model`](Self::model), each request must then take effect only once.
    ///
    /// # Panics
    /// If the application's own network layer does not take part.
    #[must_use]
    pub fn client<K: 'static>(
        self,
        client: impl Fn(Links) -> K + Send + Sync + 'static,
        write: impl AsyncFn(&K, C::D) -> Option<C::R> + Send + Sync + 'static,
    ) -> Self {
        assert!(
            self.network.is_some(),
            "call `network` before `client`: its nodes answer the client"
        );
        Self { client: Some(make_client::<C, K>(client, write)), ..self }
    }

    /// Runs `test` with the cluster that follows from `seed`. Returns its result, or what was wrong.
    #[track_caller]
    pub fn run<T: 'static>(
        &self,
        seed: u64,
        test: impl AsyncFnOnce(Cluster<C, D, L, S>) -> T + 'static,
    ) -> Result<T, Failure> {
        let record = Rc::new(Record::with_film(Time::ZERO));
        let result = Rc::new(RefCell::new(None));
        let slot = Rc::clone(&result);
        let parts = Parts::new(self, seed, false, Rc::clone(&record));
        let options = Options::new(seed, Some(Vec::new()));
        // A test's own run is not repeated, so it waits for threads from the start.
        let (mut run, ()) = self.start(options, parts, false, true, |cluster| {
            let test = test(cluster.clone());
            cluster.runtime().spawn(Owner::WORLD, async move {
                let returned = test.await;
                *slot.borrow_mut() = Some(returned);
            });
        });
        let ended = run.advance(Time::ZERO + RUN_MAX, |run| {
            // The test itself may use threads.
            run.tasks.threads.have_work.store(true, Ordering::SeqCst);
            result.borrow().is_some()
        });
        let problem = run.group.check().or_else(|| {
            let text = "the test did not end within an hour of virtual time";
            (!ended).then(|| (run.log().time(), text.to_owned()))
        });
        if let Some(problem) = problem {
            let test = TestName::current(Location::caller());
            return Err(Failure::with_page(seed, problem, &test, "run", run.take_film()));
        }
        Ok(result.take().expect("the test has ended"))
    }

    /// Runs the cluster under load while a script breaks it. Its commands are those of the page's tab "Script", such as
    /// `at 2 s crash leader for 3 s`. After the last one, all faults end, and all nodes have to recover.
    ///
    /// # Errors
    /// What was wrong.
    ///
    /// # Panics
    /// If the script cannot be read, or if one of its commands is refused.
    #[track_caller]
    pub fn follow(&self, seed: u64, script: &str) -> Result<(), Failure> {
        let script = Script::parse(script).unwrap_or_else(|error| panic!("{error}"));
        set_application(self.shared(), None);
        let Some((problem, _)) = self.run_script(seed, &script, Record::with_reader()) else {
            return Ok(());
        };
        // A film takes longer than its run, so only a failure gets one.
        let filmed = self.run_script(seed, &script, Record::with_film(problem.0));
        let test = TestName::current(Location::caller());
        Err(match filmed {
            Some((problem, film)) => Failure::with_page(seed, problem, &test, "script", film),
            None => Failure::new(seed, problem),
        })
    }

    /// The first problem of a run that follows a script, and the film of the record.
    fn run_script(
        &self,
        seed: u64,
        script: &Script,
        record: Record,
    ) -> Option<((Time, String), String)> {
        let record = Rc::new(record);
        let parts = Parts::new(self, seed, false, Rc::clone(&record));
        let options = Options::new(seed, Some(Vec::new()));
        let (mut run, load) = self.start(options, parts, false, true, |cluster| {
            let load = Load::new(cluster.clone());
            load.expect_faults();
            load.start_clients(&self.request, self.client.as_ref(), false);
            load
        });
        let followed = catch_panic(|| {
            let followed = script.run(&mut run, WAIT_MAX);
            let end = run.log().time();
            load.end_faults_at(end);
            let is_done = |_: &Run| record.problem.borrow().is_some() || load.is_over();
            run.advance(end + load.recovery_max(), is_done);
            followed
        });
        let found = run.group.check().or_else(|| {
            let text = followed.as_ref().err()?;
            Some((run.log().time(), format!("a node panicked: {text}")))
        });
        if let (None, Ok(Err(refused))) = (&found, followed) {
            panic!("{refused}");
        }
        Some((found?, run.take_film()))
    }

    /// Runs the cluster with the seeds 1 to `seeds`, each with other random faults, and panics at the first
    /// problem. With the environment variable `SEED`, it runs that one alone.
    ///
    /// # Panics
    /// With a report, if a run finds a problem. Also if `SEED` is not a number.
    #[track_caller]
    pub fn check(&self, seeds: u64) {
        let test = TestName::current(Location::caller());
        if let Ok(shown) = std::env::var("SHOW") {
            return self.show(&shown);
        }
        if let Ok(seed) = std::env::var("SEED") {
            let seed = seed.parse().unwrap_or_else(|_| panic!("SEED={seed} is not a number"));
            let checked = self.run_plan(seed, &self.plan(seed));
            return checked.unwrap_or_else(|failure| panic!("{}", self.explain(failure, &test)));
        }
        self.check_determinism(1);
        let next = AtomicU64::new(1);
        let failed: Mutex<Vec<Failure>> = Mutex::default();
        let threads = std::thread::available_parallelism().map_or(1, usize::from);
        std::thread::scope(|scope| {
            for _ in 0..threads {
                scope.spawn(|| {
                    loop {
                        if !failed.lock().expect("no thread panics").is_empty() {
                            return;
                        }
                        let seed = next.fetch_add(1, Ordering::Relaxed);
                        if seed > seeds {
                            return;
                        }
                        if let Err(failure) = self.run_plan(seed, &self.plan(seed)) {
                            failed.lock().expect("no thread panics").push(failure);
                        }
                    }
                });
            }
        });
        // All smaller seeds have run to their end, so the report does not depend on which thread was faster.
        let failed = failed.into_inner().expect("no thread panics");
        if let Some(failure) = failed.into_iter().min_by_key(|failure| failure.seed) {
            panic!("{}", self.explain(failure, &test));
        }
    }

    /// Shows a run in the browser until the process is ended: that of a seed, or of the file of a failure.
    fn show(&self, shown: &str) {
        let (seed, plan) = match shown.trim().parse() {
            Ok(seed) => (seed, self.plan(seed)),
            Err(_) => {
                let Failure { seed, faults, .. } = Failure::read(Path::new(shown));
                (seed, faults)
            }
        };
        let mut found = self.run_plan(seed, &plan).err();
        if let Some(failure) = &mut found {
            self.shorten(failure);
        }
        let faults = found.as_ref().map_or(plan, |failure| failure.faults.clone());
        let faults = Some(faults).filter(|faults| *faults != self.plan(seed));
        let options = Options::new(seed, faults);
        page::show(
            self.shared(),
            options,
            found.as_ref().map(|found| (found.time, &*found.problem)),
        );
    }

    /// A copy for threads that outlive this value.
    fn shared(&self) -> Arc<Self> {
        Arc::new(Self {
            members: self.members.clone(),
            joining: self.joining.clone(),
            make_disk: Arc::clone(&self.make_disk),
            open: Arc::clone(&self.open),
            request: Arc::clone(&self.request),
            config: Arc::clone(&self.config),
            power_loss: self.power_loss,
            checks: self.checks.clone(),
            model: self.model.clone(),
            network: self.network.clone(),
            client: self.client.clone(),
            has_threads: Arc::clone(&self.has_threads),
        })
    }

    /// Repeats a failure from its file.
    ///
    /// # Errors
    /// The same failure, if it still happens.
    ///
    /// # Panics
    /// If the file cannot be read.
    pub fn replay(&self, file: impl AsRef<Path>) -> Result<(), Failure> {
        let Failure { seed, faults, .. } = Failure::read(file.as_ref());
        self.run_plan(seed, &faults)
    }

    /// Runs a seed under load with exactly these faults, each at its time in milliseconds. A failure prints this call, so that it can
    /// be kept as a test. All faults end after 8 s.
    ///
    /// # Errors
    /// What was wrong.
    ///
    /// # Panics
    /// If a fault names a node that does not exist.
    pub fn repeat(&self, seed: u64, faults: &[(u64, Fault)]) -> Result<(), Failure> {
        let nodes = 1..=self.node_count();
        let timed = |&(at_ms, fault): &(u64, Fault)| {
            let is_known = fault.nodes().iter().all(|node| nodes.contains(node));
            assert!(is_known, "cannot {fault}: the nodes are 1 to {}", nodes.end());
            TimedFault { at_ms, fault }
        };
        self.run_plan(seed, &faults.iter().map(timed).collect::<Vec<_>>())
    }

    /// Shortens a failure, and saves it with its page.
    fn explain(&self, mut failure: Failure, test: &TestName) -> Failure {
        self.shorten(&mut failure);
        // It fails again, and only now with the words and states that a report shows.
        let record = Rc::new(Record::with_film(failure.time));
        if let Err(same) = self.run_recorded(failure.seed, &failure.faults, &record) {
            failure = same;
        }
        failure.save(test);
        failure.save_page(test, "seed", record.take_film());
        failure
    }

    fn plan(&self, seed: u64) -> Vec<TimedFault> {
        let count = |nodes: usize| u16::try_from(nodes).expect("a cluster has few nodes");
        let members = count(self.members.len());
        let nodes = members + count(self.joining.len());
        let runtime = Runtime::new(seed, WakeOrder::Fifo);
        random_plan(&mut runtime.rng("faults", &[]), members, nodes)
    }

    /// All nodes, in the order of their numbers.
    fn nodes(&self) -> Vec<(C::NodeId, C::Node)> {
        let sorted = |nodes: &[(C::NodeId, C::Node)]| {
            let mut nodes = nodes.to_vec();
            nodes.sort_by(|(one, _), (other, _)| one.cmp(other));
            nodes
        };
        [sorted(&self.members), sorted(&self.joining)].concat()
    }

    /// Leaves out faults as long as some problem remains.
    fn shorten(&self, failure: &mut Failure) {
        let mut runs = 0..SHORTENING_RUNS_MAX;
        shardscope_engine::shrink::remove_parts(failure.faults.len(), |part| {
            runs.next()?;
            let mut fewer = failure.faults.clone();
            fewer.drain(part);
            *failure = self.run_plan(failure.seed, &fewer).err()?;
            Some(failure.faults.len())
        });
    }

    fn run_plan(&self, seed: u64, plan: &[TimedFault]) -> Result<(), Failure> {
        self.run_recorded(seed, plan, &Rc::default())
    }

    fn run_recorded(
        &self,
        seed: u64,
        plan: &[TimedFault],
        record: &Rc<Record>,
    ) -> Result<(), Failure> {
        let found = catch_panic(|| self.find_problem(seed, plan, false, record).0);
        let found = found.unwrap_or_else(|text| {
            // What was wrong before is the reason.
            let problem = record.problem.take();
            problem.or_else(|| Some((record.reached.get(), format!("a node panicked: {text}"))))
        });
        let Some((time, problem)) = found else { return Ok(()) };
        let before =
            |fault: &&TimedFault| Duration::from_millis(fault.at_ms) <= time.since(Time::ZERO);
        let faults = plan.iter().filter(before).copied().collect();
        Err(Failure { seed, time, problem, faults, file: None, page: None })
    }

    /// Runs the cluster under load with these faults. Returns the first problem, and the events if they are
    /// recorded.
    fn find_problem(
        &self,
        seed: u64,
        plan: &[TimedFault],
        records: bool,
        record: &Rc<Record>,
    ) -> (Option<(Time, String)>, Vec<Event>) {
        let threads = threads::enter().threads;
        let mut tries = 0;
        loop {
            let had_threads = self.has_threads.load(Ordering::Relaxed);
            threads.was_late.store(false, Ordering::Relaxed);
            let found = self.run_load(seed, plan, records, record);
            // Such a run has not waited for all threads, so it cannot be repeated.
            let learned = !had_threads && self.has_threads.load(Ordering::Relaxed);
            let was_late = threads.was_late.load(Ordering::Relaxed);
            tries += 1;
            if !(learned || was_late) || tries == TRIES_MAX {
                return found;
            }
            record.clear();
        }
    }

    fn run_load(
        &self,
        seed: u64,
        plan: &[TimedFault],
        records: bool,
        record: &Rc<Record>,
    ) -> (Option<(Time, String)>, Vec<Event>) {
        let options = Options::new(seed, Some(plan.to_vec()));
        let parts = Parts::new(self, seed, records, Rc::clone(record));
        let (mut run, load) = self.start_load(options, parts, false);
        let looked = Cell::new(Time::ZERO);
        let is_done = |run: &Run| {
            if record.problem.borrow().is_some() {
                return true;
            }
            // Looking at all nodes after each step would take most of the time.
            let now = run.log().time();
            if now < Time::ZERO + FAULTS_END || now.since(looked.get()) < LOOK_AGAIN {
                return false;
            }
            looked.set(now);
            load.is_over()
        };
        run.advance(Time::ZERO + FAULTS_END + load.recovery_max(), is_done);
        if run.tasks.was_woken.get() {
            self.has_threads.store(true, Ordering::Relaxed);
        }
        let problem = run.group.check();
        (problem, load.cluster.observer().recorded.take().unwrap_or_default())
    }

    /// Starts a run under load with the faults of `options`. In a run that is shown, the clients go on after all faults.
    fn start_load(
        &self,
        options: Options,
        parts: Parts<C, D, L, S>,
        is_shown: bool,
    ) -> (Run, Load<C, D, L, S>) {
        let seed = options.seed;
        let faults = options.faults.clone().unwrap_or_else(|| self.plan(seed));
        let has_threads = self.has_threads.load(Ordering::Relaxed);
        self.start(options, parts, is_shown, has_threads, |cluster| {
            let load = Load::new(cluster.clone());
            load.start_clients(&self.request, self.client.as_ref(), is_shown);
            load.plan_faults(faults);
            load
        })
    }

    /// Starts a run. `begin` spawns what uses its cluster.
    fn start<T>(
        &self,
        options: Options,
        parts: Parts<C, D, L, S>,
        is_shown: bool,
        has_threads: bool,
        begin: impl FnOnce(&Cluster<C, D, L, S>) -> T,
    ) -> (Run, T) {
        let _entered = (!is_shown).then(threads::enter);
        let observer = Rc::clone(&parts.observer);
        let runtime = observer.runtime.clone();
        let cluster = runtime.enter(Owner::WORLD, || Cluster::new(parts));
        let begun = begin(&cluster);
        let start = Start {
            options,
            trace: observer.trace.clone(),
            record: Rc::clone(&observer.record),
            tasks: Tasks {
                runtime,
                threads: observer.threads,
                _entered,
                has_threads,
                was_woken: Cell::default(),
            },
            is_shown,
        };
        (Run::new(start, Box::new(cluster)), begun)
    }

    /// Runs a seed twice.
    ///
    /// # Panics
    /// With the first difference, if there is one.
    fn check_determinism(&self, seed: u64) {
        let plan = self.plan(seed);
        let run = || catch_panic(|| self.find_problem(seed, &plan, true, &Rc::default()).1);
        let (Ok(one), Ok(other)) = (run(), run()) else { return };
        let difference = one.iter().zip(&other).find(|(one, other)| one != other);
        let Some((one, other)) = difference else { return };
        panic!(
            "two runs with seed {seed} differ, so a failure could not be repeated. The first \
             difference:\n  {} {:?}\n  {} {:?}\nUsual reasons: the order of a HashMap, the system's time, \
             random numbers that do not come from the request's `Rng`, and other threads",
            one.time, one.kind, other.time, other.kind
        );
    }
}

impl<C, D, L, S> Parts<C, D, L, S>
where
    C: SimulatedConfig,
    D: 'static,
    L: RaftLogStorage<C>,
    S: RaftStateMachine<C>,
{
    /// The parts of a run. `records` says whether to keep all events, to compare them with those of another run.
    fn new(
        simulation: &Simulation<C, D, L, S>,
        seed: u64,
        records: bool,
        record: Rc<Record>,
    ) -> Self {
        let runtime = Runtime::new(seed, WakeOrder::Fifo);
        runtime.hold_wakes();
        let nodes = simulation.nodes();
        let terms = Rc::new(Terms::new(nodes.iter().map(|(id, _)| id.clone()).collect()));
        let model = simulation.model.as_ref().map(|make| make());
        let threads = threads::enter().threads;
        let observer = Observer::new(runtime.clone(), terms, model, records, record, threads);
        let dispatcher = Rc::new(Dispatcher::default());
        let links = LinkOptions {
            seed,
            latency_ns: (300_000, 900_000),
            jitter_ns: 200_000,
            ns_per_byte: 1,
            places: Locations::default(),
        };
        let trace = observer.trace.clone();
        let wire = SimulatedWire::new(runtime, trace, links, Rc::clone(&dispatcher));
        Self {
            nodes,
            member_count: simulation.members.len(),
            make_disk: Arc::clone(&simulation.make_disk),
            open: Arc::clone(&simulation.open),
            config: Arc::clone(&simulation.config),
            power_loss: simulation.power_loss,
            checks: simulation.checks.clone(),
            own_network: simulation.network.clone(),
            observer: Rc::new(observer),
            network: Network::new(Rc::new(wire.clone()), dispatcher),
            wire,
        }
    }
}

impl<C, D, L, S> Application for Simulation<C, D, L, S>
where
    C: SimulatedConfig,
    D: 'static,
    L: RaftLogStorage<C>,
    S: RaftStateMachine<C>,
{
    fn start(&self, options: &Options, record: Rc<Record>) -> Run {
        let config = Arc::new(options.configure(&self.config));
        let parts = Parts { config, ..Parts::new(self, options.seed, false, record) };
        self.start_load(options.clone(), parts, true).0
    }

    fn plan(&self, seed: u64) -> Vec<TimedFault> {
        self.plan(seed)
    }

    fn raft_config(&self) -> &Config {
        &self.config
    }

    fn node_count(&self) -> u16 {
        u16::try_from(self.members.len() + self.joining.len()).expect("a cluster has few nodes")
    }
}

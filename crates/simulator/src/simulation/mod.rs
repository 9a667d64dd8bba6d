//! What a test says about its application, and the runs that it can ask for.

mod cluster;
mod instance;
#[cfg(not(feature = "single-threaded"))]
mod reference;

use std::fmt::Debug;
use std::hash::Hash;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{LocalBoxFuture, ready};
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{Config, SnapshotPolicy};
use shardscope_engine::script::Script;
use shardscope_runtime::runtime::Rng;

use crate::adapter::version::{self, NetworkFor, SimulatedRaft, SimulatedTypes};
use crate::adapter::{OwnNetwork, StateChecks};
use crate::application::OwnClient;
use crate::check::{Faults, Seeds, Test, Trial};
use crate::failure::Failure;
use crate::fault::{FAULT_MAX_MS, Fault, TimedFault};
use crate::folder::Folder;
use crate::links::Links;
use crate::observer::{Model, Replay};
use crate::system::SIMULATES_TOKIO;

pub use cluster::{Cluster, WriteError};

/// More nodes would only make runs slow.
const NODES_MAX: usize = 64;

/// After how many entries a node takes a snapshot, and how many it keeps before it.
#[derive(Clone, Copy)]
struct Snapshots {
    interval: u64,
    kept: u64,
}

/// A node that is down for half a second then needs a snapshot.
const SNAPSHOTS_UNDER_LOAD: Snapshots = Snapshots { interval: 50, kept: 10 };
/// A test with its own steps may count its writes and rely on these numbers.
const SNAPSHOTS_OF_STEPS: Snapshots = Snapshots { interval: 100, kept: 20 };

/// An application to test: its types `C`, what survives a crash of a node (`D`), its log store `L` and its state
/// machine `S`.
pub struct Simulation<C: SimulatedTypes, D, L: 'static, S: RaftStateMachine<C>> {
    members: Vec<(C::NodeId, C::Node)>,
    joining: Vec<(C::NodeId, C::Node)>,
    make_disk: MakeDisk<C::NodeId, D>,
    open: Open<C::NodeId, D, (L, S)>,
    request: MakeRequest<C::D>,
    config: Arc<Config>,
    power_loss: bool,
    left_out: Vec<fn(Fault) -> bool>,
    fails_on_openraft_defects: bool,
    shortening: Duration,
    checks: StateChecks<S>,
    model: Option<MakeModel>,
    network: Option<OwnNetwork<C, L, S>>,
    client: Option<MakeClient>,
}

type MakeDisk<I, D> = Arc<dyn Fn(&I) -> D + Send + Sync>;
/// Opens the stores of a node on its disk.
type Open<I, D, T> = Arc<dyn for<'a> Fn(I, &'a D) -> LocalBoxFuture<'a, T> + Send + Sync>;
type MakeRequest<D> = Arc<dyn Fn(&mut Rng) -> D + Send + Sync>;
type MakeModel = Arc<dyn Fn() -> Box<dyn Model> + Send + Sync>;
/// Makes a client that sends through these links.
type MakeClient = Arc<dyn Fn(Links) -> OwnClient + Send + Sync>;

impl<C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C>> Simulation<C, Folder, L, S> {
    /// Simulates a cluster of `members` whose stores keep files. Each node gets an empty folder. `open` opens the stores of a node in
    /// its folder, at the start and after each crash. `request` makes a random request.
    ///
    /// The configuration is that of [`config`](Self::config) with OpenRaft's defaults.
    pub fn with_folders(
        members: impl IntoIterator<Item = (C::NodeId, C::Node)>,
        open: impl AsyncFn(C::NodeId, &Path) -> (L, S) + Send + Sync + 'static,
        request: impl Fn(&mut Rng) -> C::D + Send + Sync + 'static,
    ) -> Self {
        let open = Arc::new(open);
        let open: Open<_, Folder, _> = Arc::new(move |id, folder| {
            let open = Arc::clone(&open);
            Box::pin(async move { open(id, folder).await })
        });
        Self::of(
            members.into_iter().collect(),
            Arc::new(|_| Folder::create()),
            open,
            Arc::new(request),
        )
    }
}

impl<C: SimulatedTypes, D: 'static, L: RaftLogStorage<C>, S: RaftStateMachine<C>>
    Simulation<C, D, L, S>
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
        let open: Open<_, D, _> = Arc::new(move |_, disk| Box::pin(ready(open(disk))));
        Self::of(members.into_iter().collect(), Arc::new(disk), open, Arc::new(request))
    }

    fn of(
        members: Vec<(C::NodeId, C::Node)>,
        make_disk: MakeDisk<C::NodeId, D>,
        open: Open<C::NodeId, D, (L, S)>,
        request: MakeRequest<C::D>,
    ) -> Self {
        Self {
            members,
            joining: Vec::new(),
            make_disk,
            open,
            request,
            config: Arc::default(),
            power_loss: false,
            left_out: Vec::new(),
            fails_on_openraft_defects: false,
            shortening: Duration::from_secs(20),
            checks: StateChecks::default(),
            model: None,
            network: None,
            client: None,
        }
    }

    /// These nodes are not members at first. In the runs of [`check`](Self::check) they join later.
    #[must_use]
    pub fn joining(self, nodes: impl IntoIterator<Item = (C::NodeId, C::Node)>) -> Self {
        Self { joining: nodes.into_iter().collect(), ..self }
    }

    /// Uses this configuration. Where it has OpenRaft's defaults, nodes take a snapshot every 50 entries and keep 10
    /// entries before it (100 and 20 in [`run`](Self::run)), and a restarted leader does not lead again in its old term.
    #[must_use]
    pub fn config(self, config: Config) -> Self {
        Self { config: Arc::new(config), ..self }
    }

    /// Each crash is a power loss: a node also loses what it has not flushed. Of stores that keep no files, it loses the
    /// entries that the log store has not acknowledged.
    #[must_use]
    pub fn power_loss(self) -> Self {
        Self { power_loss: true, ..self }
    }

    /// Leaves these faults out of the runs of [`check`](Self::check), so that it gets past a defect that is known.
    #[must_use]
    pub fn without(mut self, is_left_out: fn(Fault) -> bool) -> Self {
        self.left_out.push(is_left_out);
        self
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

    /// Checks that the answers to requests in the log are linearizable. `apply` is a model of the state machine: it changes a
    /// state, and returns the right answer. It also gets the index of the entry, because some answers contain it.
    ///
    /// # Panics
    /// If entries are of a type of the application's own.
    #[must_use]
    pub fn model<M: Default + 'static>(
        self,
        apply: impl Fn(&mut M, &C::D, u64) -> C::R + Clone + Send + Sync + 'static,
    ) -> Self
    where
        C::R: PartialEq + Debug,
    {
        assert!(
            version::has_usual_entries::<C>(),
            "a model needs OpenRaft's own `Entry` and `EntryPayload`, to read requests from the log"
        );
        let make = move || -> Box<dyn Model> { Box::new(Replay::new(apply.clone())) };
        Self { model: Some(Arc::new(make)), ..self }
    }

    /// Lets the application's own network layer take part. `address` reads the address of a node. `factory` makes the
    /// network factory of a node, which sends its requests through these links instead of sockets. `serve` answers a
    /// request with this path and body.
    #[must_use]
    pub fn network<N: NetworkFor<C, S>>(
        self,
        address: impl Fn(&C::Node) -> String + Send + Sync + 'static,
        factory: impl Fn(Links) -> N + Send + Sync + 'static,
        serve: impl AsyncFn(SimulatedRaft<C, S>, String, Vec<u8>) -> Vec<u8> + Send + Sync + 'static,
    ) -> Self {
        Self { network: Some(OwnNetwork::new(address, factory, serve)), ..self }
    }

    /// Lets the application's own client send the requests of [`check`](Self::check). `client` makes one, which sends
    /// them through these links to the nodes of [`network`](Self::network). `write` writes through it, and returns the
    /// answer if it gets one. With a [`model`](Self::model), each request must then take effect only once, and
    /// an answer is compared only if a node has applied its request, unchanged, by then.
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
        Self { client: Some(instance::make_client::<C, K>(client, write)), ..self }
    }

    /// Lets a defect of OpenRaft itself fail the test. Otherwise such a run ends early, and is only mentioned.
    #[must_use]
    pub fn fail_on_openraft_defects(self) -> Self {
        Self { fails_on_openraft_defects: true, ..self }
    }

    /// Sets for how long a check looks for the faults that a failure needs, in real time. The default is 20 s.
    /// A run that has begun by then is finished.
    #[must_use]
    pub fn shorten_for(self, duration: Duration) -> Self {
        Self { shortening: duration, ..self }
    }

    /// Runs the cluster with the seeds 1 to `seeds`, each with other random faults, and panics at the first
    /// problem. With the environment variable `SEED`, it runs that one alone. With `SHOW`, it shows that one in a browser.
    ///
    /// # Panics
    /// With a report, if a run finds a problem. Also if `SEED` is not a number.
    #[track_caller]
    pub fn check(&self, seeds: u64) {
        self.test().check(Seeds::Count(seeds));
    }

    /// Like [`check`](Self::check), with as many seeds as start within this much real time.
    ///
    /// # Panics
    /// As `check` does.
    #[track_caller]
    pub fn check_for(&self, duration: Duration) {
        self.test().check(Seeds::Within(duration));
    }

    /// Runs `test` with the cluster that follows from `seed`.
    ///
    /// # Errors
    /// What was wrong.
    #[track_caller]
    pub fn run<T: 'static>(
        &self,
        seed: u64,
        test: impl AsyncFnOnce(Cluster<C, D, L, S>) -> T + 'static,
    ) -> Result<T, Failure> {
        self.test_with(SNAPSHOTS_OF_STEPS)
            .run(seed, |group| Box::pin(async move { test(Cluster::new(group)).await }))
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
        Script::parse(script).unwrap_or_else(|error| panic!("{error}"));
        self.test().repeat(&Trial { seed, faults: Faults::Script(script.to_owned()) }, "script")
    }

    /// Repeats a failure from its file.
    ///
    /// # Errors
    /// The same failure, if it still happens.
    ///
    /// # Panics
    /// If the file cannot be read.
    #[track_caller]
    pub fn replay(&self, file: impl AsRef<Path>) -> Result<(), Failure> {
        let Failure { seed, faults, .. } = Failure::read(file.as_ref());
        self.repeat(
            seed,
            &faults.iter().map(|timed| (timed.at_ms, timed.fault)).collect::<Vec<_>>(),
        )
    }

    /// Runs a seed under load with exactly these faults, each at its time in milliseconds. A failure prints this call, so that it can
    /// be kept as a test. All faults end at 8 s. If one begins after that, they end 2 s after the last one.
    ///
    /// # Errors
    /// What was wrong.
    ///
    /// # Panics
    /// If a fault names a node that does not exist, or comes after more than an hour.
    #[track_caller]
    pub fn repeat(&self, seed: u64, faults: &[(u64, Fault)]) -> Result<(), Failure> {
        let count = self.members.len() + self.joining.len();
        let timed = |&(at_ms, fault): &(u64, Fault)| {
            let is_known =
                fault.nodes().iter().all(|node| (1..=count).contains(&usize::from(*node)));
            assert!(is_known, "cannot {fault}: the nodes are 1 to {count}");
            assert!(at_ms <= FAULT_MAX_MS, "cannot {fault} at {at_ms} ms: the limit is an hour");
            TimedFault { at_ms, fault }
        };
        self.test().repeat(
            &Trial { seed, faults: Faults::Plan(faults.iter().map(timed).collect()) },
            "faults",
        )
    }

    #[track_caller]
    fn test(&self) -> Test {
        self.test_with(SNAPSHOTS_UNDER_LOAD)
    }

    /// Refuses what cannot be simulated.
    #[track_caller]
    fn test_with(&self, snapshots: Snapshots) -> Test {
        let nodes = self.nodes();
        assert!(!self.members.is_empty(), "a cluster needs at least one member");
        assert!(nodes.len() <= NODES_MAX, "a cluster can have at most {NODES_MAX} nodes");
        for (at, (id, _)) in nodes.iter().enumerate() {
            assert!(nodes[..at].iter().all(|(other, _)| other != id), "two nodes have the id {id}");
        }
        if let Err(error) = Config::clone(&self.config).validate() {
            panic!("OpenRaft refuses this configuration: {error}");
        }
        assert!(
            SIMULATES_TOKIO && !cfg!(feature = "single-threaded") || !version::uses_tokio::<C>(),
            "OpenRaft's `TokioRuntime` can be simulated only on 64-bit Linux with glibc, and without the feature `single-threaded`. \
             With OpenRaft 0.10.2 or 0.10.0-alpha.37, a type configuration can have `AsyncRuntime = openraft_simulator::RaftRuntime` instead"
        );
        Test::new(Arc::new(Self {
            members: self.members.clone(),
            joining: self.joining.clone(),
            make_disk: Arc::clone(&self.make_disk),
            open: Arc::clone(&self.open),
            request: Arc::clone(&self.request),
            config: Arc::new(simulated(Config::clone(&self.config), snapshots)),
            left_out: self.left_out.clone(),
            checks: self.checks.clone(),
            model: self.model.clone(),
            network: self.network.clone(),
            client: self.client.clone(),
            ..*self
        }))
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
}

/// The configuration of simulated nodes. What equals OpenRaft's default gets a value that suits short runs.
fn simulated(mut config: Config, snapshots: Snapshots) -> Config {
    let default = Config::default();
    if config.snapshot_policy == default.snapshot_policy {
        config.snapshot_policy = SnapshotPolicy::LogsSinceLast(snapshots.interval);
    }
    if config.max_in_snapshot_log_to_keep == default.max_in_snapshot_log_to_keep {
        config.max_in_snapshot_log_to_keep = snapshots.kept;
    }
    version::avoid_defects(&mut config);
    config
}

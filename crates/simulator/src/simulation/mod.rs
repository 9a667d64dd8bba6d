//! The builder with which a test describes its application and starts runs.

mod cluster;
mod config;
mod instance;
mod network;
#[cfg(not(feature = "single-threaded"))]
mod reference;
mod whole_nodes;

use std::fmt::Debug;
use std::hash::Hash;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{LocalBoxFuture, ready};
use openraft::Config;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use shardscope_engine::script::Script;
use shardscope_runtime::runtime::Rng;

use crate::adapter::version::{self, SimulatedTypes};
use crate::adapter::{AddressOf, OwnNetwork, Server, StateChecks};
use crate::application::{Application, Ended, OwnClient};
use crate::check::{Seeds, Test, Trial};
use crate::failure::{Failure, SavedFailure};
use crate::fault::{FAULT_MAX_MS, Fault, TimedFault};
use crate::folder::Folder;
use crate::links::Links;
use crate::observer::{Model, Replay};
use crate::plan::Plan;
use crate::rule::DefectId;
use crate::system::{DATE, PowerLoss, SIMULATES_TOKIO};
use crate::tcp::Addresses;
use crate::world::{REQUEST_BYTES_MAX, Setting, World};
use config::Snapshots;

pub use cluster::{Cluster, WriteError};
pub use whole_nodes::new_raft;

/// More nodes would only make runs slow.
const NODES_MAX: usize = 64;

/// An application under test, with the options of its runs.
///
/// `C` is the type configuration, `D` is a node's disk (whatever survives a crash), `L` is the log store, and `S` is
/// the state machine.
///
/// * Create a simulation with [`with_folders`](Self::with_folders) if the stores keep files, or with [`new`](Self::new)
///   if they are in memory. [`whole_nodes`](Self::whole_nodes) runs your start-up, bootstrap and server too.
/// * Check your data with [`same_state`](Self::same_state), [`invariant`](Self::invariant) and [`model`](Self::model).
/// * Run it with random faults ([`check`](Self::check)), with given faults ([`repeat`](Self::repeat),
///   [`follow`](Self::follow)), or with your own steps ([`run`](Self::run)).
///
/// The crate's documentation has an example, and lists [what every run checks](crate#what-is-checked).
///
/// # Panics
/// Each method that starts a run panics if there is no member, if there are more than 64 nodes, if two nodes have the
/// same id, or if OpenRaft rejects the configuration. It also panics if the runtime cannot be simulated
/// [on this system](crate#other-systems).
pub struct Simulation<C: SimulatedTypes, D, L: 'static, S: RaftStateMachine<C>> {
    members: Vec<(C::NodeId, C::Node)>,
    joining: Vec<(C::NodeId, C::Node)>,
    make_disk: MakeDisk<C::NodeId, D>,
    nodes: Nodes<C, D, L, S>,
    initializes: bool,
    request: MakeRequest<C::D>,
    /// With the maximum size.
    sized_request: Option<(u64, MakeSizedRequest<C::D>)>,
    /// With its size.
    large_state: Option<(u64, MakeStateRequest<C::D>)>,
    date: Duration,
    config: Arc<Config>,
    /// Whether the test has set it.
    has_config: bool,
    snapshots: Snapshots,
    world: World,
    power_loss: Option<PowerLoss>,
    known_defects: Vec<String>,
    fails_fast: bool,
    left_out: Vec<fn(Fault) -> bool>,
    fails_on_openraft_defects: bool,
    shortening: Duration,
    checks: StateChecks<S>,
    model: Option<MakeModel>,
    network: Option<OwnNetwork<C, L, S>>,
    client: Option<MakeClient>,
}

/// What the application does when a node starts.
enum Nodes<C: SimulatedTypes, D, L, S> {
    Stores(Open<C::NodeId, D, (L, S)>),
    Whole { address: AddressOf<C::Node>, start: Open<C::NodeId, D, Ended> },
}

type MakeDisk<I, D> = Arc<dyn Fn(&I) -> D + Send + Sync>;
/// Opens the stores of a node on its disk, or starts the whole node.
type Open<I, D, T> = Arc<dyn for<'a> Fn(I, &'a D) -> LocalBoxFuture<'a, T> + Send + Sync>;
type MakeRequest<D> = Arc<dyn Fn(&mut Rng) -> D + Send + Sync>;
type MakeSizedRequest<D> = Arc<dyn Fn(&mut Rng, usize) -> D + Send + Sync>;
type MakeStateRequest<D> = Arc<dyn Fn(u64, usize) -> D + Send + Sync>;
type MakeModel = Arc<dyn Fn() -> Box<dyn Model> + Send + Sync>;
/// Creates a client that sends through these links.
type MakeClient = Arc<dyn Fn(Links) -> OwnClient + Send + Sync>;

impl<C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C>> Simulation<C, Folder, L, S> {
    /// Simulates a cluster of `members` whose stores keep files. Each node gets an empty [`Folder`].
    ///
    /// `open` opens a node's stores in its folder, at the start and after each crash. If the state machine is in memory
    /// and starts empty, create a new one there. `request` generates a random request.
    ///
    /// With `RaftStorage` on OpenRaft 0.9, return `Adaptor::new(store)` from `open`, as you do for `Raft::new`. Both
    /// store types are then `Adaptor<C, Store>`, and your checks reach the store with `machine.storage().await`. Most
    /// reports use the adaptor's method names, such as `purge` for `purge_logs_upto`.
    ///
    /// Nodes use OpenRaft's default configuration, with the changes that [`config`](Self::config) describes.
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
            Nodes::Stores(open),
            Arc::new(request),
        )
    }
}

impl<C: SimulatedTypes, D: 'static, L: RaftLogStorage<C>, S: RaftStateMachine<C>>
    Simulation<C, D, L, S>
{
    /// Simulates a cluster of `members` whose stores are in memory. Each node starts with the disk `D::default()`.
    ///
    /// `open` opens the stores on a disk, at the start and after each crash. Everything in the disk survives a crash,
    /// so such a test cannot find a missing flush. `request` generates a random request.
    ///
    /// Nodes use OpenRaft's default configuration, with the changes that [`config`](Self::config) describes.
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

    /// Like [`new`](Self::new), but `disk` creates each node's disk from its id.
    ///
    /// A disk may create a folder, such as a `TempDir`; faults then affect the files in it. `disk` is the only code
    /// that sees the real clock and real random numbers, so that such a folder gets a unique name.
    pub fn with_disks(
        members: impl IntoIterator<Item = (C::NodeId, C::Node)>,
        disk: impl Fn(&C::NodeId) -> D + Send + Sync + 'static,
        open: impl Fn(&D) -> (L, S) + Send + Sync + 'static,
        request: impl Fn(&mut Rng) -> C::D + Send + Sync + 'static,
    ) -> Self {
        let open: Open<_, D, _> = Arc::new(move |_, disk| Box::pin(ready(open(disk))));
        Self::of(
            members.into_iter().collect(),
            Arc::new(disk),
            Nodes::Stores(open),
            Arc::new(request),
        )
    }

    fn of(
        members: Vec<(C::NodeId, C::Node)>,
        make_disk: MakeDisk<C::NodeId, D>,
        nodes: Nodes<C, D, L, S>,
        request: MakeRequest<C::D>,
    ) -> Self {
        Self {
            members,
            joining: Vec::new(),
            make_disk,
            nodes,
            initializes: true,
            request,
            large_state: None,
            date: DATE,
            has_config: false,
            config: Arc::default(),
            sized_request: None,
            snapshots: Snapshots::UNDER_LOAD,
            world: World::default(),
            power_loss: None,
            known_defects: Vec::new(),
            fails_fast: false,
            left_out: Vec::new(),
            fails_on_openraft_defects: false,
            shortening: Duration::from_secs(20),
            checks: StateChecks::default(),
            model: None,
            network: None,
            client: None,
        }
    }

    /// Adds nodes that are not members at first.
    ///
    /// In [`check`](Self::check), each of them joins the running cluster: first as a learner, and then, through a joint
    /// membership, as a voter. It usually needs a snapshot to catch up. Without such nodes, membership changes only
    /// demote and promote the initial members.
    ///
    /// In [`run`](Self::run), a node joins when the test calls [`Cluster::add_learner`].
    #[must_use]
    pub fn joining(self, nodes: impl IntoIterator<Item = (C::NodeId, C::Node)>) -> Self {
        Self { joining: nodes.into_iter().collect(), ..self }
    }

    /// Uses this configuration for all nodes.
    ///
    /// In [`check`](Self::check), most seeds replace its thresholds for snapshots and purges, and its batch sizes: see
    /// [`world`](Self::world). A configuration that turns snapshots or purges off keeps them off. With longer election
    /// timeouts, all faults last longer in proportion.
    ///
    /// In other runs, only settings with OpenRaft's default values are replaced:
    ///
    /// * `snapshot_policy`: nodes take a snapshot every 50 entries, or every 100 in [`run`](Self::run).
    /// * `max_in_snapshot_log_to_keep`: nodes keep 10 entries before the snapshot, or 20 in `run`.
    ///
    /// On the 0.10 alphas, `enable_leader_restore` is off unless you set it. This avoids the defect in
    /// `docs/findings/leader-restore.md` in the repository.
    #[must_use]
    pub fn config(self, config: Config) -> Self {
        Self { config: Arc::new(config), has_config: true, ..self }
    }

    /// Fixes settings of the runs' world, such as `"snapshot_every=never clients=1"`.
    ///
    /// In [`check`](Self::check), each seed draws the other settings. Elsewhere they have their defaults, so a report
    /// prints this call if its failure needs another world.
    ///
    /// | setting | meaning | default |
    /// | --- | --- | --- |
    /// | `snapshot_every` | Entries between two snapshots, `never`, or `own` for the value in your `Config`. | see [`config`](Self::config) |
    /// | `kept_entries` | Entries that stay in the log before a snapshot, or `own`. | see `config` |
    /// | `purge_batch` | OpenRaft's `purge_batch_size`. | your own |
    /// | `append_batch` | A limit on OpenRaft's `max_payload_entries`. | your own |
    /// | `build_delay_ms` | How long half of the followers' calls of `build_snapshot` are held up, before they begin or at one of their waits. | none |
    /// | `clients` | Clients that write during the faults. It can be 0. | 3 |
    /// | `burst` | Requests that a client sometimes sends at once. | 3 |
    /// | `pause_ms` | A client waits 5 ms between its requests, and a random time up to this. | 55 |
    /// | `request_bytes` | The maximum size that [`sized_requests`](Self::sized_requests) gets. | not used |
    /// | `errors_in` | The call for which [`Fault::FailFile`] waits: `open`, `save_vote`, `append`, `truncate`, `purge`, `apply`, `build_snapshot` or `install_snapshot`. | none |
    /// | `compare_on_restart` | With `on`, as in all seeds of `check`, [`same_state`](Self::same_state) also compares a node that has just restarted. | off |
    /// | `end_ms` | When all faults end. | 8000 |
    /// | `recovery_ms` | How long the cluster has to [recover](crate#recovery) after that. | 30000 |
    /// | `state_bytes` | The size that [`large_state`](Self::large_state) writes, after a quarter of `end_ms`. | not used |
    /// | `reset_permille` | With [sockets](crate#sockets), how many segments of a thousand reset their connection until the faults end. | 0 |
    ///
    /// # Panics
    /// If a setting does not exist, or cannot have its value.
    #[must_use]
    #[track_caller]
    pub fn world(self, settings: &str) -> Self {
        match settings.parse() {
            Ok(world) => Self { world: self.world.with(&world), ..self },
            Err(error) => panic!("{error}"),
        }
    }

    /// Lets half of the seeds of [`check`](Self::check) vary the size of requests, up to `bytes_max`.
    ///
    /// `request` gets a size in bytes, and generates a random request of about that size. Large requests reach what small
    /// ones never do, such as a record that spans pages or a log segment that fills up.
    ///
    /// # Panics
    /// If `bytes_max` is more than 16 MiB.
    #[must_use]
    #[track_caller]
    pub fn sized_requests(
        self,
        bytes_max: usize,
        request: impl Fn(&mut Rng, usize) -> C::D + Send + Sync + 'static,
    ) -> Self {
        let bytes_max = bytes_max as u64;
        assert!(bytes_max <= REQUEST_BYTES_MAX, "a request can have at most 16 MiB");
        Self { sized_request: Some((bytes_max, Arc::new(request))), ..self }
    }

    /// Makes each crash a power loss, in which a node also loses what it has not
    /// [flushed](crate#what-counts-as-a-flush). A log store without files loses the entries that the simulated disk has
    /// not flushed.
    ///
    /// Without this option, a crash leaves the files as `kill -9` does. Test both: only a plain crash finds a
    /// half-rewritten file, and only a power loss finds a missing flush.
    #[must_use]
    pub fn power_loss(self) -> Self {
        Self { power_loss: Some(self.power_loss.unwrap_or_default()), ..self }
    }

    /// Makes each crash a [`power_loss`](Self::power_loss) that also undoes changes of names. A new name, a rename or a
    /// removal is durable only once its directory is flushed, as with `File::open(directory)?.sync_all()`.
    ///
    /// The names that exist once a node has first opened its stores are durable. A power loss undoes either all of a
    /// node's unflushed changes of names, or none.
    #[must_use]
    pub fn strict_directories(self) -> Self {
        let power_loss =
            PowerLoss { strict_directories: true, ..self.power_loss.unwrap_or_default() };
        Self { power_loss: Some(power_loss), ..self }
    }

    /// Makes each crash a [`power_loss`](Self::power_loss) that keeps some unflushed writes and loses others, in any
    /// order. It can also tear a write, at multiples of 512 bytes in its file.
    ///
    /// A lost part keeps its old contents, or reads as zeros if it had none. A write that extends its file is either
    /// cut short, or replaced by zeros as a whole.
    #[must_use]
    pub fn torn_writes(self) -> Self {
        let power_loss = PowerLoss { torn_writes: true, ..self.power_loss.unwrap_or_default() };
        Self { power_loss: Some(power_loss), ..self }
    }

    /// Lets [`check`](Self::check) pass despite this defect, while it still fails for any other.
    ///
    /// A report prints the id of each defect, such as `"vote-lost/read_vote"`: the rule, and the call that broke it. The
    /// start of an id names all defects that share it, as `"vote-lost"` or `"panic/apply"` do.
    ///
    /// A seed ends at its first defect, so a known one can hide others. The check says how many seeds have ended in it,
    /// or that none has. [`repeat`](Self::repeat) and the other methods still fail for a known defect.
    ///
    /// # Panics
    /// If the id does not start with a rule.
    #[must_use]
    #[track_caller]
    pub fn known_defect(mut self, id: &str) -> Self {
        assert!(
            DefectId::is_pattern(id),
            "{id:?} is not the id of a defect: copy one from a report, such as \"vote-lost/read_vote\""
        );
        self.known_defects.push(id.to_owned());
        self
    }

    /// Makes [`check`](Self::check) stop at its first failure, instead of looking for further defects.
    #[must_use]
    pub fn fail_fast(self) -> Self {
        Self { fails_fast: true, ..self }
    }

    /// Leaves the matching faults out of the runs of [`check`](Self::check).
    ///
    /// Do not leave out the end of a fault, such as [`Fault::Restart`]. This example turns off file errors, but not
    /// full disks, which are the separate fault [`Fault::FillDisk`]:
    ///
    /// ```no_run
    /// # use openraft::storage::{RaftLogStorage, RaftStateMachine};
    /// # use openraft_simulator::{Fault, Folder, SimulatedTypes, Simulation};
    /// # fn test<C, L, S>(simulation: Simulation<C, Folder, L, S>)
    /// # where C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C> {
    /// simulation.without(|fault| matches!(fault, Fault::FailFile(_) | Fault::FailSnapshot)).check(200);
    /// # }
    /// ```
    #[must_use]
    pub fn without(mut self, is_left_out: fn(Fault) -> bool) -> Self {
        self.left_out.push(is_left_out);
        self
    }

    /// Checks that all nodes have the same state after the same entry. `state` reads the part to compare: return a
    /// `BTreeMap` or a sorted list, not a `HashMap`.
    ///
    /// This finds state that depends on the clock or on the order of a map, and entries that are applied twice after a
    /// crash.
    ///
    /// States are compared after each call of `apply`, so the cause can be a few entries before the one in the report.
    /// They are not compared while a restarted node catches up to where it was, because it may legitimately hold parts
    /// of later entries. In [`check`](Self::check), a node that restarts with all its entries applied is compared at once,
    /// before a snapshot can repair it.
    ///
    /// A report names two nodes, either of which can be the wrong one. It lists the hashed values around the
    /// difference, except for `usize` and `isize`.
    #[must_use]
    pub fn same_state<T: Hash>(
        mut self,
        state: impl AsyncFn(&S) -> T + Clone + Send + Sync + 'static,
    ) -> Self {
        self.checks.compare(state);
        self
    }

    /// Checks a property of each node's state machine, after every call of `apply` or `install_snapshot`. A failure
    /// quotes `name`, so it should say what must hold.
    ///
    /// The simulator splits half of the batches into single entries, so that intermediate states are checked too.
    #[must_use]
    pub fn invariant(
        mut self,
        name: &str,
        holds: impl AsyncFn(&S) -> bool + Clone + Send + Sync + 'static,
    ) -> Self {
        self.checks.add_invariant(name, holds);
        self
    }

    /// Checks that the responses to requests in the log are linearizable.
    ///
    /// `apply` is a model of the state machine. It updates a state, which starts as `M::default()`, and returns the
    /// expected response. It also gets the index of the entry, because some responses contain it.
    ///
    /// If the state machine deduplicates requests, the model must do so too. The simulator may replay the log through
    /// the model, so `apply` must have no side effects. With your own [`client`](Self::client), further rules apply.
    ///
    /// In [`run`](Self::run), every entry is applied to the model, including retries. The responses of
    /// [`Cluster::write`] are checked, but not those to requests that are sent through [`Cluster::client`].
    ///
    /// # Panics
    /// If the application does not use OpenRaft's own `Entry` and `EntryPayload`.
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

    /// Makes a defect of OpenRaft itself fail the test.
    ///
    /// If OpenRaft panics, a guarantee of Raft is violated, or the cluster does not recover, the cause need not be in
    /// your stores. The simulator compares such a failure with the known defects of your version, and runs the same
    /// faults with its own reference stores. It blames OpenRaft if the defect is known, or if the reference stores fail
    /// in the same way but pass without faults. In the second case, your configuration can be the cause too.
    ///
    /// By default, the test reports such a run and continues with the next seed. It fails only if more than one seed
    /// ends like that, and fewer seeds pass.
    ///
    /// The reference stores use tokio, OpenRaft's default leader ids and no files. So they repeat a run exactly only if
    /// your stores never wait.
    #[must_use]
    pub fn fail_on_openraft_defects(self) -> Self {
        Self { fails_on_openraft_defects: true, ..self }
    }

    /// Limits the search for the minimal faults of each defect, in real time. The default is 20 s.
    ///
    /// The search starts no new run after that time, and the report says if it was incomplete. With fewer faults, the
    /// same rule may be broken at a different time, node or entry. A fault stays if the failure would come more than three
    /// election timeouts later without it.
    #[must_use]
    pub fn shorten_for(self, duration: Duration) -> Self {
        Self { shortening: duration, ..self }
    }

    /// Runs the seeds 1 to `seeds` in parallel, each in its own [`world`](Self::world) and with its own random faults.
    /// Seed 1 runs twice, to check that runs are deterministic.
    ///
    /// Each seed aims at one of the [situations](crate#situations). If some are still rare at the end, the check adds
    /// later seeds that aim at these: at most a quarter as many. It then prints what it has covered, and what not.
    ///
    /// A check continues after a failure, until 200 seeds have shown no new defect. Each defect is printed at once. The
    /// reports follow after the search for the minimal faults, and end with a list of all defects. A long check prints
    /// its progress when a seed ends, at most every ten seconds. What your stores print is shown if the test fails, or
    /// with `--nocapture`.
    ///
    /// # Environment variables
    ///
    /// | variable | effect |
    /// | --- | --- |
    /// | `SEED=7` | Runs only this seed. |
    /// | `SHOW=7` | Shows this seed in a browser. The path of a [`Failure::file`] works too. |
    /// | `SHOW_CHECK=2` | Shows the test's second check instead of its first. |
    /// | `SHOW_PORT=8080` | Serves the page on this port, and opens no browser. |
    ///
    /// # The page of `SHOW`
    ///
    /// A failing seed is shown with its minimal faults, shortly before the failure. A passing seed opens after all
    /// faults have ended. A run that hangs or aborts cannot be shown. The test serves the page to this machine until
    /// you press Ctrl+C, which leaves the nodes' [`Folder`]s behind.
    ///
    /// Going back in time is immediate. A command in the past reruns the application from the start, which takes as
    /// long as the first time. If the rerun diverges, the page says so, and names the first differing event if it finds
    /// one.
    ///
    /// The causes of an event are known back to the last timer of tokio or of a thread. If one of the test's faults
    /// crashes a node, they show at most what the node was doing, and do not name the fault. The list of events also
    /// says "crashed" when a node stops after an error or a panic, or because the test has failed.
    ///
    /// # Panics
    /// With the reports, if a run finds a problem. With the first pair of differing events, if the two runs of seed 1
    /// differ. Also if `SEED` is not a number.
    #[track_caller]
    pub fn check(&self, seeds: u64) {
        self.test().check(Seeds::Count(seeds));
    }

    /// Like [`check`](Self::check), but starts new seeds for this much real time, and lets the last ones finish.
    ///
    /// # Panics
    /// As `check` does.
    #[track_caller]
    pub fn check_for(&self, duration: Duration) {
        self.test().check(Seeds::Within(duration));
    }

    /// Starts the cluster with this seed, without load or random faults, and runs the test's own steps on it. Returns
    /// the result of `test`.
    ///
    /// ```no_run
    /// # use std::time::Duration;
    /// # use openraft::storage::{RaftLogStorage, RaftStateMachine};
    /// # use openraft_simulator::{Folder, SimulatedTypes, Simulation};
    /// # fn test<C, L, S>(simulation: Simulation<C, Folder, L, S>, request: C::D)
    /// # where C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C> {
    /// let written = simulation.run(7, async move |cluster| {
    ///     cluster.crash(cluster.leader().await);
    ///     cluster.write(request, Duration::from_secs(5)).await
    /// });
    /// written.expect("no check fails").expect("the new leader acknowledges the write");
    /// # }
    /// ```
    ///
    /// The run stays in the test's process, and aborts that process after 30 s of real time without progress.
    ///
    /// # Errors
    /// If a check fails, or if `test` does not end within an hour of virtual time.
    #[track_caller]
    pub fn run<T: 'static>(
        &self,
        seed: u64,
        test: impl AsyncFnOnce(Cluster<C, D, L, S>) -> T + 'static,
    ) -> Result<T, Failure> {
        Self { snapshots: Snapshots::OF_STEPS, ..self.duplicate() }
            .test()
            .run(seed, |group| Box::pin(async move { test(Cluster::new(group)).await }))
    }

    /// Runs a script while clients write. After its last command, all faults end, and the
    /// cluster has to recover.
    ///
    /// The commands are those of the page's Script tab, such as `at 2 s crash leader for 3 s`. Where a command needs a
    /// shard, write `the group` or `shard_a`. OpenRaft 0.9 has no `transfer_leader`.
    ///
    /// # Errors
    /// If a check fails.
    ///
    /// # Panics
    /// If the script cannot be parsed, or if one of its commands is refused.
    #[track_caller]
    pub fn follow(&self, seed: u64, script: &str) -> Result<(), Failure> {
        Script::parse(script).unwrap_or_else(|error| panic!("{error}"));
        let plan = Plan { world: self.world.clone(), faults: Vec::new() };
        self.test().repeat(&Trial { seed, plan, script: Some(script.to_owned()) }, "script")
    }

    /// Runs the seed, the world and the faults that a failure saved in its [`Failure::file`], with power losses if it
    /// had them. The simulation needs the other options of the one that failed.
    ///
    /// # Errors
    /// If a check still fails.
    ///
    /// # Panics
    /// If the file cannot be read, or if the failed test had an option that this one lacks, such as `same_state`.
    #[track_caller]
    pub fn replay(&self, file: impl AsRef<Path>) -> Result<(), Failure> {
        let SavedFailure { failure: Failure { seed, faults, .. }, world, power_loss, .. } =
            SavedFailure::read(file.as_ref(), &self.setup());
        let faults: Vec<_> = faults.iter().map(|timed| (timed.at_ms, timed.fault)).collect();
        let (world, power_loss) = (self.world.clone().with(&world), power_loss.or(self.power_loss));
        Self { world, power_loss, ..self.duplicate() }.repeat(seed, &faults)
    }

    /// Runs a seed under load with exactly these faults, each at its time in milliseconds.
    ///
    /// A report prints this call, so that you can keep it as a regression test. Unlike [`check`](Self::check), it does
    /// not draw a world from the seed. The simulation needs the same options as the one that failed.
    ///
    /// ```no_run
    /// # use openraft::storage::{RaftLogStorage, RaftStateMachine};
    /// # use openraft_simulator::{Fault, Folder, SimulatedTypes, Simulation, StoreCall};
    /// # fn test<C, L, S>(simulation: Simulation<C, Folder, L, S>)
    /// # where C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C> {
    /// simulation.repeat(1, &[(1647, Fault::CrashIn(StoreCall::Append, 36))]).unwrap();
    /// # }
    /// ```
    ///
    /// All faults end at 8 s, or at the `end_ms` of the [`world`](Self::world). If one begins after that, they end 2 s
    /// after the last one.
    ///
    /// # Errors
    /// If a check fails.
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
        let plan = Plan { world: self.world.clone(), faults: faults.iter().map(timed).collect() };
        self.test().repeat(&Trial::new(seed, plan), "faults")
    }

    /// Panics if this setup cannot be simulated.
    #[track_caller]
    fn test(&self) -> Test {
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
        assert!(
            self.sized_request.is_some() || self.world.get(Setting::RequestBytes).is_none(),
            "a world with `request_bytes` needs `sized_requests`"
        );
        assert!(
            self.large_state.is_some() || self.world.get(Setting::StateBytes).is_none(),
            "a world with `state_bytes` needs `large_state`"
        );
        assert!(
            !self.has_whole_nodes() || self.network.is_none() && !self.has_config,
            "whole nodes have their own configuration and network layer, so remove `config`, `sockets` and `network`"
        );
        assert!(
            SIMULATES_TOKIO || !self.has_sockets(),
            "sockets can be simulated only on 64-bit Linux with glibc"
        );
        assert!(
            self.has_sockets() || self.world.get(Setting::ResetPermille).is_none(),
            "a world with `reset_permille` needs `sockets` or `whole_nodes`"
        );
        if self.has_sockets()
            && let Err(error) = Addresses::parse(&self.setup().addresses)
        {
            panic!("{error}");
        }
        let own = self.duplicate();
        Test::new(Arc::new(if self.has_whole_nodes() { own.with_own_config() } else { own }))
    }

    fn has_whole_nodes(&self) -> bool {
        matches!(self.nodes, Nodes::Whole { .. })
    }

    fn has_sockets(&self) -> bool {
        let has_server = |own: &OwnNetwork<C, L, S>| matches!(own.server, Server::Sockets(_));
        self.has_whole_nodes() || self.network.as_ref().is_some_and(has_server)
    }

    fn duplicate(&self) -> Self {
        Self {
            members: self.members.clone(),
            joining: self.joining.clone(),
            make_disk: Arc::clone(&self.make_disk),
            nodes: match &self.nodes {
                Nodes::Stores(open) => Nodes::Stores(Arc::clone(open)),
                Nodes::Whole { address, start } => {
                    Nodes::Whole { address: Arc::clone(address), start: Arc::clone(start) }
                }
            },
            large_state: self.large_state.clone(),
            request: Arc::clone(&self.request),
            sized_request: self.sized_request.clone(),
            config: Arc::clone(&self.config),
            world: self.world.clone(),
            known_defects: self.known_defects.clone(),
            left_out: self.left_out.clone(),
            checks: self.checks.clone(),
            model: self.model.clone(),
            network: self.network.clone(),
            client: self.client.clone(),
            ..*self
        }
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

//! The builder with which a test describes its application and starts runs.

mod checks;
mod cluster;
mod config;
mod faults;
mod instance;
mod network;
#[cfg(not(feature = "single-threaded"))]
mod reference;
mod runs;
mod whole_nodes;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{LocalBoxFuture, ready};
use openraft::Config;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use shardscope_runtime::runtime::Rng;

use crate::adapter::version::SimulatedTypes;
use crate::adapter::{AddressOf, OwnNetwork, RequestIn, Server, StateChecks};
use crate::application::{Ended, OwnClient};
use crate::fault::Fault;
use crate::folder::Folder;
use crate::links::Links;
use crate::observer::Model;
use crate::system::{DATE, PowerLoss};
use crate::world::World;
use config::Snapshots;

pub use cluster::{Cluster, WriteError};
pub use whole_nodes::new_raft;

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
    /// Whether the start of a whole node is known to await.
    is_start_async: bool,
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
    request_in: Option<RequestIn<C::Entry, C::D>>,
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
            is_start_async: false,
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
            request_in: None,
            network: None,
            client: None,
        }
    }

    /// `None` unless the application's own network layer takes part.
    fn address(&self) -> Option<&AddressOf<C::Node>> {
        match &self.nodes {
            Nodes::Whole { address, .. } => Some(address),
            Nodes::Stores(_) => self.network.as_ref().map(|own| &own.address),
        }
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
            request_in: self.request_in.clone(),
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

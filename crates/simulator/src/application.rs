//! The simulator's interface to an application. `adapter` and `simulation` implement it for one version of OpenRaft.

use std::any::Any;
use std::fmt::Display;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use serde::{Deserialize, Serialize};
use shardscope_engine::cluster::ElectionSettings;
use shardscope_runtime::runtime::Rng;

use crate::links::Links;
use crate::message::{Port, Replica};
use crate::network_calls::NetworkCalls;
use crate::observer::{Model, Terms};
use crate::plan::Bounds;
use crate::raft::{Answer, Request};
use crate::rule::Call;
use crate::stores::{Begun, NodeStores};
use crate::system::PowerLoss;
use crate::world::World;

/// An application, with the options of its test.
pub(crate) trait Application: Send + Sync {
    fn setup(&self) -> Setup;

    /// The election settings after these changes, or the reason why OpenRaft rejects them.
    fn elections(&self, changes: ElectionChanges) -> Result<ElectionSettings, String>;

    /// Creates the application's state for one run. The names of its leaders are recorded in `terms`.
    fn instantiate(
        self: Arc<Self>,
        changes: ElectionChanges,
        world: &World,
        terms: Rc<Terms>,
    ) -> Rc<dyn Instance>;

    /// The same cluster with the reference stores, if this system can run them.
    fn with_reference_stores(&self) -> Option<Arc<dyn Application>>;
}

/// The settings that all runs of an application share.
#[derive(Clone)]
pub(crate) struct Setup {
    /// The ids of all nodes, in the order of their numbers.
    pub(crate) names: Vec<String>,
    /// Their addresses, if the test uses the application's own network layer.
    pub(crate) addresses: Vec<String>,
    pub(crate) bounds: Bounds,
    /// The wall clock at the start of a run, since 1970.
    pub(crate) date: Duration,
    /// `None` if crashes are like `kill -9`.
    pub(crate) power_loss: Option<PowerLoss>,
    /// The other options of the test that decide what a run does or checks.
    pub(crate) options: Vec<TestOption>,
    /// False if the application's configuration or the test's world turns snapshots off.
    pub(crate) takes_snapshots: bool,
    /// Whether OpenRaft runs on tokio, and not on `RaftRuntime`.
    pub(crate) uses_tokio: bool,
    /// Whether the start of a whole node is known to await.
    pub(crate) is_start_async: bool,
    pub(crate) fails_on_openraft_defects: bool,
    pub(crate) fails_fast: bool,
    /// Patterns of the defects that do not fail a check.
    pub(crate) known_defects: Vec<String>,
    /// The time limit of the search for the minimal faults of a failure.
    pub(crate) shortening: Duration,
    /// The version of OpenRaft.
    pub(crate) version: &'static str,
    pub(crate) can_transfer_leader: bool,
}

impl Setup {
    pub(crate) fn node_count(&self) -> u16 {
        self.bounds.node_count
    }

    pub(crate) fn member_count(&self) -> u16 {
        self.bounds.member_count
    }

    pub(crate) fn has(&self, option: TestOption) -> bool {
        self.options.contains(&option)
    }

    /// The Rust source of the calls that give a test the same crashes, each followed by a dot.
    pub(crate) fn power_loss_calls(&self) -> &'static str {
        match self.power_loss.map(|loss| (loss.strict_directories, loss.torn_writes)) {
            None => "",
            Some((false, false)) => "power_loss().",
            Some((true, false)) => "strict_directories().",
            Some((false, true)) => "torn_writes().",
            Some((true, true)) => "strict_directories().torn_writes().",
        }
    }
}

/// A method of the builder that takes the test's own code or values, so that a file cannot store it.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum TestOption {
    SameState,
    Invariant,
    Model,
    Joining,
    Network,
    Client,
    SizedRequests,
    Sockets,
    WholeNodes,
    LargeState,
}

/// The election settings that a run overrides in the application's configuration.
#[derive(Clone, Copy, Default)]
pub(crate) struct ElectionChanges {
    pub(crate) heartbeat_ms: Option<u64>,
    pub(crate) election_timeout_ms: Option<(u64, u64)>,
    pub(crate) pre_vote: Option<bool>,
}

/// The application in one run. It owns the disks of the nodes.
pub(crate) trait Instance: Any {
    fn make_disk(&self, node: u16);

    /// Opens the stores of a node, checks them, and starts Raft. An error is OpenRaft's message.
    fn start(
        self: Rc<Self>,
        node: NodeStart,
    ) -> LocalBoxFuture<'static, Result<Rc<dyn Replica>, String>>;

    /// Also returns the size of the request; 0 if it is unknown.
    fn random_request(&self, rng: &mut Rng) -> (Request, u64);

    /// The request that writes the part of a large state with this number.
    fn state_request(&self, number: u64, bytes: u64) -> Request;

    /// The application's own client, if the test uses one.
    fn client(&self, links: Links) -> Option<OwnClient>;

    fn model(&self) -> Option<Box<dyn Model>>;
}

/// What a node gets when it starts.
pub(crate) struct NodeStart {
    pub(crate) stores: Rc<NodeStores>,
    /// `None` at its first start.
    pub(crate) restart: Option<Begun>,
    pub(crate) port: Port,
    /// For the application's own network layer.
    pub(crate) links: Links,
    /// `None` unless that uses sockets.
    pub(crate) calls: Option<Rc<NetworkCalls>>,
    /// Runs a part of the application as a task of the node.
    pub(crate) spawn: Rc<dyn Fn(Call<'static>, Program)>,
}

/// The start of a whole node, or a server.
pub(crate) type Program = LocalBoxFuture<'static, Ended>;
/// A value to keep while the node runs, or the error with which it exits.
pub(crate) type Ended = Result<Box<dyn Any>, String>;

pub(crate) fn kept_or_error<T: 'static>(result: Result<T, impl Display>) -> Ended {
    // With this flag, `anyhow` also prints the causes.
    result.map(|kept| Box::new(kept) as Box<dyn Any>).map_err(|error| format!("{error:#}"))
}

/// Sends a request, and returns the answer if there is one.
pub(crate) type OwnClient = Rc<dyn Fn(Request) -> LocalBoxFuture<'static, Option<Answer>>>;

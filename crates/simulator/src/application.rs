//! The simulator's interface to an application. `adapter` and `simulation` implement it for one version of OpenRaft.

use std::any::Any;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use shardscope_engine::cluster::ElectionSettings;
use shardscope_runtime::runtime::Rng;

use crate::fault::{Fault, TimedFault, random_plan};
use crate::links::Links;
use crate::message::{Port, Replica};
use crate::observer::{Model, Terms};
use crate::raft::{Answer, Request};
use crate::stores::NodeStores;

/// An application, with the options of its test.
pub(crate) trait Application: Send + Sync {
    fn setup(&self) -> Setup;

    /// The election settings after these changes, or the reason why OpenRaft rejects them.
    fn elections(&self, changes: ElectionChanges) -> Result<ElectionSettings, String>;

    /// Creates the application's state for one run. The names of its leaders are recorded in `terms`.
    fn instantiate(self: Arc<Self>, changes: ElectionChanges, terms: Rc<Terms>)
    -> Rc<dyn Instance>;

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
    /// The number of initial members. They come first in `names`.
    pub(crate) member_count: u16,
    pub(crate) power_loss: bool,
    /// The faults that random plans leave out.
    pub(crate) left_out: Vec<fn(Fault) -> bool>,
    /// Whether OpenRaft runs on tokio, and not on `RaftRuntime`.
    pub(crate) uses_tokio: bool,
    pub(crate) fails_on_openraft_defects: bool,
    /// The time limit of the search for the minimal faults of a failure.
    pub(crate) shortening: Duration,
    /// The version of OpenRaft.
    pub(crate) version: &'static str,
    pub(crate) can_transfer_leader: bool,
}

impl Setup {
    /// The random faults of a seed.
    pub(crate) fn plan(&self, seed: u64) -> Vec<TimedFault> {
        let mut plan = random_plan(seed, self.member_count, self.node_count());
        plan.retain(|timed| !self.left_out.iter().any(|is_left_out| is_left_out(timed.fault)));
        plan
    }

    pub(crate) fn node_count(&self) -> u16 {
        u16::try_from(self.names.len()).expect("a cluster has few nodes")
    }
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

    fn random_request(&self, rng: &mut Rng) -> Request;

    /// The application's own client, if the test uses one.
    fn client(&self, links: Links) -> Option<OwnClient>;

    fn model(&self) -> Option<Box<dyn Model>>;
}

/// What a node gets when it starts.
pub(crate) struct NodeStart {
    pub(crate) stores: Rc<NodeStores>,
    pub(crate) is_restart: bool,
    pub(crate) port: Port,
    /// For the application's own network layer.
    pub(crate) links: Links,
}

/// Sends a request, and returns the answer if there is one.
pub(crate) type OwnClient = Rc<dyn Fn(Request) -> LocalBoxFuture<'static, Option<Answer>>>;

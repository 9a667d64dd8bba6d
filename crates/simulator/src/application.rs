//! What the simulator needs of an application. `adapter` and `simulation` implement it for one version of OpenRaft.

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

/// An application with its test's settings.
pub(crate) trait Application: Send + Sync {
    fn setup(&self) -> Setup;

    /// Its settings for elections with these changes, or why OpenRaft refuses them.
    fn elections(&self, changes: ElectionChanges) -> Result<ElectionSettings, String>;

    /// What one run has of it. `terms` learns the names of its leaders.
    fn instantiate(self: Arc<Self>, changes: ElectionChanges, terms: Rc<Terms>)
    -> Rc<dyn Instance>;

    /// The same cluster with stores that are known to be right, if this system can run them.
    fn with_reference_stores(&self) -> Option<Arc<dyn Application>>;
}

/// What is the same in all runs of an application.
#[derive(Clone)]
pub(crate) struct Setup {
    /// The ids of all nodes, in the order of their numbers.
    pub(crate) names: Vec<String>,
    /// Their addresses, if the application's own network layer takes part.
    pub(crate) addresses: Vec<String>,
    /// The first nodes are members from the start.
    pub(crate) member_count: u16,
    pub(crate) power_loss: bool,
    /// The faults that random plans leave out.
    pub(crate) left_out: Vec<fn(Fault) -> bool>,
    /// Whether OpenRaft runs on tokio, and not on `RaftRuntime`.
    pub(crate) uses_tokio: bool,
    pub(crate) fails_on_openraft_defects: bool,
    /// For how long runs look for the faults that a failure needs.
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

/// What a run replaces in the application's configuration.
#[derive(Clone, Copy, Default)]
pub(crate) struct ElectionChanges {
    pub(crate) heartbeat_ms: Option<u64>,
    pub(crate) election_timeout_ms: Option<(u64, u64)>,
    pub(crate) pre_vote: Option<bool>,
}

/// The application in one run. It owns the disks of the nodes.
pub(crate) trait Instance: Any {
    fn make_disk(&self, node: u16);

    /// Opens the stores of a node, checks them, and starts raft. The error is OpenRaft's.
    fn start(
        self: Rc<Self>,
        node: NodeStart,
    ) -> LocalBoxFuture<'static, Result<Rc<dyn Replica>, String>>;

    fn random_request(&self, rng: &mut Rng) -> Request;

    /// The application's own client, if it takes part.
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

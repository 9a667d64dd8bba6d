//! Hides the types of an application from the rest of the simulator.

use std::cell::OnceCell;
use std::panic::{AssertUnwindSafe, resume_unwind};
use std::rc::Rc;
use std::sync::Arc;

use futures::future::{FutureExt, LocalBoxFuture};
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{Config, SnapshotPolicy};
use shardscope_engine::cluster::ElectionSettings;
use shardscope_runtime::runtime::Rng;

use super::{MakeClient, Simulation, config};
use crate::adapter::version::{self, SimulatedTypes};
use crate::adapter::{self, Names, Stores};
use crate::application::{
    Application, ElectionChanges, Instance, NodeStart, OwnClient, Setup, TestOption,
};
use crate::links::Links;
use crate::message::Replica;
use crate::observer::{Model, Terms};
use crate::plan::Bounds;
use crate::raft::{Answer, Request};
use crate::rule::Call;
use crate::stores::NodeStores;
use crate::world::{Setting, Value, World};

/// The application in one run.
pub(super) struct TypedInstance<C: SimulatedTypes, D, L: 'static, S: RaftStateMachine<C>> {
    simulation: Arc<Simulation<C, D, L, S>>,
    config: Arc<Config>,
    pub(super) names: Rc<Names<C>>,
    disks: Vec<OnceCell<D>>,
    /// The maximum size of requests, if the world has one.
    request_bytes: Option<u64>,
    compares_on_restart: bool,
}

impl<C: SimulatedTypes, D: 'static, L: RaftLogStorage<C>, S: RaftStateMachine<C>> Application
    for Simulation<C, D, L, S>
{
    fn setup(&self) -> Setup {
        let nodes = self.nodes();
        let addresses =
            self.network.iter().flat_map(|own| nodes.iter().map(|(_, node)| (own.address)(node)));
        let count = |count: usize| u16::try_from(count).expect("a cluster has few nodes");
        let options = [
            (TestOption::SameState, self.checks.compares_states()),
            (TestOption::Invariant, self.checks.has_invariants()),
            (TestOption::Model, self.model.is_some()),
            (TestOption::Joining, !self.joining.is_empty()),
            (TestOption::Network, self.network.is_some()),
            (TestOption::Client, self.client.is_some()),
            (TestOption::SizedRequests, self.sized_request.is_some()),
        ];
        Setup {
            names: nodes.iter().map(|(id, _)| id.to_string()).collect(),
            addresses: addresses.collect(),
            bounds: Bounds {
                member_count: count(self.members.len()),
                node_count: count(nodes.len()),
                election_timeout_ms: self.config.election_timeout_max,
                request_bytes_max: self.sized_request.as_ref().map(|(bytes_max, _)| *bytes_max),
                world: self.world.clone(),
                left_out: self.left_out.clone(),
            },
            power_loss: self.power_loss,
            options: options
                .into_iter()
                .filter(|(_, is_on)| *is_on)
                .map(|(name, _)| name)
                .collect(),
            takes_snapshots: self.config.snapshot_policy != SnapshotPolicy::Never
                && self.world.get(Setting::SnapshotEvery) != Some(Value::Never),
            fails_fast: self.fails_fast,
            known_defects: self.known_defects.clone(),
            uses_tokio: version::uses_tokio::<C>(),
            fails_on_openraft_defects: self.fails_on_openraft_defects,
            shortening: self.shortening,
            version: version::NAME,
            can_transfer_leader: version::CAN_TRANSFER_LEADER,
        }
    }

    fn elections(&self, changes: ElectionChanges) -> Result<ElectionSettings, String> {
        config::with_elections(&self.config, changes).map(|(_, settings)| settings)
    }

    fn instantiate(
        self: Arc<Self>,
        changes: ElectionChanges,
        world: &World,
        terms: Rc<Terms>,
    ) -> Rc<dyn Instance> {
        let config = config::in_world(&self.config, world, self.snapshots);
        let (config, _) =
            config::with_elections(&config, changes).expect("the options were validated");
        let nodes = self.nodes();
        let disks = nodes.iter().map(|_| OnceCell::new()).collect();
        let (config, names) = (Arc::new(config), Rc::new(Names::new(nodes, terms)));
        let request_bytes = world.number(Setting::RequestBytes);
        let compares_on_restart = world.get(Setting::CompareOnRestart).is_some();
        Rc::new(TypedInstance {
            simulation: self,
            config,
            names,
            disks,
            request_bytes,
            compares_on_restart,
        })
    }

    fn with_reference_stores(&self) -> Option<Arc<dyn Application>> {
        std::cfg_select! {
            feature = "single-threaded" => { None }
            _ => { super::reference::application(&self.setup(), &self.config) }
        }
    }
}

impl<C: SimulatedTypes, D, L, S: RaftStateMachine<C>> TypedInstance<C, D, L, S> {
    pub(super) fn disk(&self, node: u16) -> &D {
        self.disks[usize::from(node) - 1].get().expect("all disks are made before the run starts")
    }

    async fn open(&self, stores: &NodeStores) -> (L, S) {
        let (id, disk) = (self.names.node(stores.node.0).0, self.disk(stores.node.0));
        let open =
            || stores.run(Call::OPEN, async { (self.simulation.open)(id.clone(), disk).await });
        stores.host.files.begin_opening();
        let opened = match AssertUnwindSafe(open()).catch_unwind().await {
            Ok(opened) => opened,
            // The stores from before a crash may have locked a file that is not in a folder of the node.
            Err(_) if stores.crashed.drop_stores() => {
                stores.host.take_panic();
                open().await
            }
            Err(panic) => resume_unwind(panic),
        };
        stores.host.files.end_opening();
        opened
    }
}

impl<C: SimulatedTypes, D: 'static, L: RaftLogStorage<C>, S: RaftStateMachine<C>> Instance
    for TypedInstance<C, D, L, S>
{
    fn make_disk(&self, node: u16) {
        self.disks[usize::from(node) - 1]
            .get_or_init(|| (self.simulation.make_disk)(&self.names.node(node).0));
    }

    fn start(
        self: Rc<Self>,
        node: NodeStart,
    ) -> LocalBoxFuture<'static, Result<Rc<dyn Replica>, String>> {
        Box::pin(async move {
            let (log, machine) = self.open(&node.stores).await;
            let Simulation { checks, network, power_loss, .. } = &*self.simulation;
            let stores = Stores {
                log,
                machine,
                checks: checks.clone(),
                network: network.clone(),
                power_loss: power_loss.is_some(),
                compares_on_restart: self.compares_on_restart,
            };
            adapter::start(node, Rc::clone(&self.names), Arc::clone(&self.config), stores).await
        })
    }

    fn random_request(&self, rng: &mut Rng) -> Request {
        Names::<C>::request(match self.simulation.sized_request.as_ref().zip(self.request_bytes) {
            Some(((_, request), bytes_max)) => {
                // Half of them have the full size, because limits are found at the extremes.
                let bytes = if rng.chance(1, 2) { bytes_max } else { rng.below(bytes_max + 1) };
                request(rng, bytes as usize)
            }
            None => (self.simulation.request)(rng),
        })
    }

    fn client(&self, links: Links) -> Option<OwnClient> {
        self.simulation.client.as_ref().map(|make| make(links))
    }

    fn model(&self) -> Option<Box<dyn Model>> {
        self.simulation.model.as_ref().map(|make| make())
    }
}

/// Combines a client `K` with the function that writes through it.
pub(super) fn make_client<C: SimulatedTypes, K: 'static>(
    client: impl Fn(Links) -> K + Send + Sync + 'static,
    write: impl AsyncFn(&K, C::D) -> Option<C::R> + Send + Sync + 'static,
) -> MakeClient {
    let write = Arc::new(write);
    Arc::new(move |links| {
        let (client, write) = (Rc::new(client(links)), Arc::clone(&write));
        Rc::new(move |request| {
            let (client, write, request) =
                (Rc::clone(&client), Arc::clone(&write), request.get::<C::D>().clone());
            Box::pin(async move {
                write(&client, request).await.map(|answer| Box::new(answer) as Answer)
            })
        })
    })
}

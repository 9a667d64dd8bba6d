//! Hides the types of an application from the rest of the simulator.

use std::any::Any;
use std::cell::OnceCell;
use std::panic::{AssertUnwindSafe, resume_unwind};
use std::rc::Rc;
use std::sync::Arc;

use futures::future::{FutureExt, LocalBoxFuture};
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{Config, SnapshotPolicy};
use shardscope_engine::cluster::ElectionSettings;
use shardscope_runtime::runtime::Rng;

use super::config::{self, Snapshots};
use super::{MakeClient, Nodes, Open, Simulation, whole_nodes};
use crate::adapter::version::{self, SimulatedTypes};
use crate::adapter::{self, Names, Readers, StateChecks, Stores};
use crate::application::{
    Application, ElectionChanges, Instance, NodeStart, OwnClient, Setup, TestOption,
};
use crate::cluster::Group;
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
    pub(super) settings: Rc<NodeSettings<C, S>>,
    disks: Vec<OnceCell<D>>,
}

/// What a node needs besides its stores. It does not depend on their types, because a whole node chooses its log store.
pub(super) struct NodeSettings<C: SimulatedTypes, S> {
    pub(super) names: Rc<Names<C>>,
    /// The configuration with which the first node has started.
    pub(super) first_own: OnceCell<Config>,
    world: World,
    snapshots: Snapshots,
    changes: ElectionChanges,
    checks: StateChecks<S>,
    power_loss: bool,
}

impl<C: SimulatedTypes, S> NodeSettings<C, S> {
    /// `own` is the application's configuration. If it is invalid, OpenRaft says so.
    pub(super) fn stores<L>(&self, log: L, machine: S, own: &Config) -> Stores<C, L, S> {
        self.first_own.get_or_init(|| own.clone());
        let config = config::in_world(own, &self.world, self.snapshots);
        let config =
            config::with_elections(&config, self.changes).map_or(config, |(config, _)| config);
        Stores {
            log,
            machine,
            names: Rc::clone(&self.names),
            config: Arc::new(config),
            checks: self.checks.clone(),
            power_loss: self.power_loss,
            compares_on_restart: self.world.get(Setting::CompareOnRestart).is_some(),
        }
    }
}

impl<C: SimulatedTypes, D: 'static, L: RaftLogStorage<C>, S: RaftStateMachine<C>> Application
    for Simulation<C, D, L, S>
{
    fn setup(&self) -> Setup {
        let nodes = self.nodes();
        let addresses =
            self.address().into_iter().flat_map(|of| nodes.iter().map(|(_, node)| of(node)));
        let count = |count: usize| u16::try_from(count).expect("a cluster has few nodes");
        let options = [
            (TestOption::SameState, self.checks.compares_states()),
            (TestOption::Invariant, self.checks.has_invariants()),
            (TestOption::Model, self.model.is_some()),
            (TestOption::Joining, !self.joining.is_empty()),
            (TestOption::Network, self.network.is_some() && !self.has_sockets()),
            (TestOption::Sockets, self.network.is_some() && self.has_sockets()),
            (TestOption::WholeNodes, self.has_whole_nodes()),
            (TestOption::LargeState, self.large_state.is_some()),
            (TestOption::Client, self.client.is_some()),
            (TestOption::SizedRequests, self.sized_request.is_some()),
        ];
        Setup {
            is_start_async: self.is_start_async,
            names: nodes.iter().map(|(id, _)| id.to_string()).collect(),
            addresses: addresses.collect(),
            bounds: Bounds {
                member_count: count(self.members.len()),
                node_count: count(nodes.len()),
                election_timeout_ms: self.config.election_timeout_max,
                request_bytes_max: self.sized_request.as_ref().map(|(bytes_max, _)| *bytes_max),
                state_bytes: self.large_state.as_ref().map(|(bytes, _)| *bytes),
                has_sockets: self.has_sockets(),
                has_own_bootstrap: !self.initializes,
                world: self.world.clone(),
                left_out: self.left_out.clone(),
            },
            date: self.date,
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
        let nodes = self.nodes();
        let disks = nodes.iter().map(|_| OnceCell::new()).collect();
        let readers =
            Readers { address: self.address().cloned(), request: self.request_in.clone() };
        let settings = Rc::new(NodeSettings {
            names: Rc::new(Names::new(nodes, self.has_whole_nodes(), terms, readers)),
            first_own: OnceCell::new(),
            world: world.clone(),
            snapshots: self.snapshots,
            changes,
            checks: self.checks.clone(),
            power_loss: self.power_loss.is_some(),
        });
        Rc::new(TypedInstance { simulation: self, settings, disks })
    }

    fn with_reference_stores(&self) -> Option<Arc<dyn Application>> {
        std::cfg_select! {
            feature = "single-threaded" => { None }
            _ => { super::reference::application(&self.setup(), &self.config) }
        }
    }
}

impl<C: SimulatedTypes, D: 'static, L, S: RaftStateMachine<C>> TypedInstance<C, D, L, S> {
    pub(super) fn of(group: &Group) -> Rc<Self> {
        (group.instance() as Rc<dyn Any>).downcast().expect("it is a run of this application")
    }

    pub(super) fn disk(&self, node: u16) -> &D {
        self.disks[usize::from(node) - 1].get().expect("all disks are made before the run starts")
    }

    async fn open(&self, open: &Open<C::NodeId, D, (L, S)>, stores: &NodeStores) -> (L, S) {
        let (id, disk) = (self.settings.names.id_in_test(stores.node.0), self.disk(stores.node.0));
        let open = || stores.run(Call::OPEN, async { open(id.clone(), disk).await });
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
            .get_or_init(|| (self.simulation.make_disk)(&self.settings.names.id_in_test(node)));
    }

    fn start(
        self: Rc<Self>,
        node: NodeStart,
    ) -> LocalBoxFuture<'static, Result<Rc<dyn Replica>, String>> {
        Box::pin(async move {
            let Simulation { nodes, config, network, .. } = &*self.simulation;
            match nodes {
                Nodes::Stores(open) => {
                    let (log, machine) = self.open(open, &node.stores).await;
                    let stores = self.settings.stores(log, machine, config);
                    adapter::start(node, stores, network.clone()).await
                }
                Nodes::Whole { start, .. } => {
                    let (own, start, number) =
                        (Rc::clone(&self), Arc::clone(start), node.stores.node.0);
                    let id = self.settings.names.id_in_test(number);
                    let program = Box::pin(async move { start(id, own.disk(number)).await });
                    whole_nodes::start(node, Rc::clone(&self.settings), program).await
                }
            }
        })
    }

    fn random_request(&self, rng: &mut Rng) -> (Request, u64) {
        let bytes_max = self.settings.world.number(Setting::RequestBytes);
        let (request, bytes) = match self.simulation.sized_request.as_ref().zip(bytes_max) {
            Some(((_, request), bytes_max)) => {
                // Half of them have the full size, because limits are found at the extremes.
                let bytes = if rng.chance(1, 2) { bytes_max } else { rng.below(bytes_max + 1) };
                (request(rng, bytes as usize), bytes)
            }
            None => ((self.simulation.request)(rng), 0),
        };
        (Names::<C>::request(request), bytes)
    }

    fn state_request(&self, number: u64, bytes: u64) -> Request {
        let (_, request) =
            self.simulation.large_state.as_ref().expect("the test has checked its world");
        Names::<C>::request(request(number, bytes as usize))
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

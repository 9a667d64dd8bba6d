//! Hides the types of an application from the rest of the simulator.

use std::cell::OnceCell;
use std::panic::{AssertUnwindSafe, resume_unwind};
use std::rc::Rc;
use std::sync::Arc;

use futures::future::{FutureExt, LocalBoxFuture};
use openraft::Config;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use shardscope_engine::cluster::ElectionSettings;
use shardscope_runtime::runtime::Rng;

use super::{MakeClient, Simulation};
use crate::adapter::version::{self, SimulatedTypes};
use crate::adapter::{self, Names, Stores};
use crate::application::{Application, ElectionChanges, Instance, NodeStart, OwnClient, Setup};
use crate::links::Links;
use crate::message::Replica;
use crate::observer::{Model, Terms};
use crate::raft::{Answer, Request};
use crate::stores::NodeStores;

/// The application in one run.
pub(super) struct TypedInstance<C: SimulatedTypes, D, L: 'static, S: RaftStateMachine<C>> {
    simulation: Arc<Simulation<C, D, L, S>>,
    config: Arc<Config>,
    pub(super) names: Rc<Names<C>>,
    disks: Vec<OnceCell<D>>,
}

impl<C: SimulatedTypes, D: 'static, L: RaftLogStorage<C>, S: RaftStateMachine<C>> Application
    for Simulation<C, D, L, S>
{
    fn setup(&self) -> Setup {
        let nodes = self.nodes();
        let addresses =
            self.network.iter().flat_map(|own| nodes.iter().map(|(_, node)| (own.address)(node)));
        Setup {
            names: nodes.iter().map(|(id, _)| id.to_string()).collect(),
            addresses: addresses.collect(),
            member_count: u16::try_from(self.members.len()).expect("a cluster has few nodes"),
            power_loss: self.power_loss,
            left_out: self.left_out.clone(),
            uses_tokio: version::uses_tokio::<C>(),
            fails_on_openraft_defects: self.fails_on_openraft_defects,
            shortening: self.shortening,
            version: version::NAME,
            can_transfer_leader: version::CAN_TRANSFER_LEADER,
        }
    }

    fn elections(&self, changes: ElectionChanges) -> Result<ElectionSettings, String> {
        configure(&self.config, changes).map(|(_, settings)| settings)
    }

    fn instantiate(
        self: Arc<Self>,
        changes: ElectionChanges,
        terms: Rc<Terms>,
    ) -> Rc<dyn Instance> {
        let (config, _) = configure(&self.config, changes).expect("the options were validated");
        let nodes = self.nodes();
        let disks = nodes.iter().map(|_| OnceCell::new()).collect();
        let (config, names) = (Arc::new(config), Rc::new(Names::new(nodes, terms)));
        Rc::new(TypedInstance { simulation: self, config, names, disks })
    }

    fn with_reference_stores(&self) -> Option<Arc<dyn Application>> {
        std::cfg_select! {
            feature = "single-threaded" => { None }
            _ => { super::reference::application(&self.setup(), &self.config) }
        }
    }
}

/// The application's configuration with these changes, and its settings for elections.
fn configure(own: &Config, changes: ElectionChanges) -> Result<(Config, ElectionSettings), String> {
    let mut config = own.clone();
    let settings = ElectionSettings {
        heartbeat_ms: changes.heartbeat_ms.unwrap_or(own.heartbeat_interval),
        election_timeout_ms: changes
            .election_timeout_ms
            .unwrap_or((own.election_timeout_min, own.election_timeout_max)),
        pre_vote: version::set_pre_vote(&mut config, changes.pre_vote)?,
    };
    config.heartbeat_interval = settings.heartbeat_ms;
    (config.election_timeout_min, config.election_timeout_max) = settings.election_timeout_ms;
    Ok((config.validate().map_err(|error| error.to_string())?, settings))
}

impl<C: SimulatedTypes, D, L, S: RaftStateMachine<C>> TypedInstance<C, D, L, S> {
    pub(super) fn disk(&self, node: u16) -> &D {
        self.disks[usize::from(node) - 1].get().expect("all disks are made before the run starts")
    }

    async fn open(&self, stores: &NodeStores) -> (L, S) {
        let (id, disk) = (self.names.node(stores.node.0).0, self.disk(stores.node.0));
        let open = || {
            stores.run("the function that opens its stores", async {
                (self.simulation.open)(id.clone(), disk).await
            })
        };
        stores.host.files.set_opening(true);
        let opened = match AssertUnwindSafe(open()).catch_unwind().await {
            Ok(opened) => opened,
            // The stores from before a crash may have locked a file that is not in a folder of the node.
            Err(_) if stores.crashed.drop_stores() => {
                stores.host.take_panic();
                open().await
            }
            Err(panic) => resume_unwind(panic),
        };
        stores.host.files.set_opening(false);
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
                power_loss: *power_loss,
            };
            adapter::start(node, Rc::clone(&self.names), Arc::clone(&self.config), stores).await
        })
    }

    fn random_request(&self, rng: &mut Rng) -> Request {
        Names::<C>::request((self.simulation.request)(rng))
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

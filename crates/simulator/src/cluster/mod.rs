//! The nodes of a run, their links and their faults. This module is independent of the version of OpenRaft.

mod clients;
pub(crate) mod commands;
mod faults;
mod load;
mod nodes;
mod remarks;
mod requests;
mod socket_links;
mod sockets;
mod view;

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use shardscope_engine::cluster::ElectionSettings;
use shardscope_runtime::id::NodeId;
use shardscope_runtime::network::{Dispatcher, Network};
use shardscope_runtime::runtime::{Owner, Runtime, Time, WakeOrder};
use shardscope_runtime::wire::{LinkOptions, Locations, SimulatedWire};

use crate::application::{Application, ElectionChanges, Instance, Setup};
use crate::message::{LATENCY_NS, Message, Replica};
use crate::observer::{Observer, Terms};
use crate::raft::{Request, Status};
use crate::record::Record;
use crate::situation::Situation;
use crate::stores::{CallFaults, NodeStores};
use crate::system::PowerLoss;
use crate::system::{Environment, Host, Processes, catch_panic, with_real_names};
use crate::tcp::{self, Addresses};
use crate::world::{Setting, World};
use sockets::Sockets;

pub(crate) use load::{Load, POLL_INTERVAL};
pub(crate) use remarks::Remark;
pub(crate) use sockets::SocketsTested;

/// The cluster of a run: a handle, cheap to clone.
#[derive(Clone)]
pub(crate) struct Group(Rc<Inner>);

struct Inner {
    setup: Setup,
    world: World,
    elections: ElectionSettings,
    /// `None` once the run has ended.
    instance: RefCell<Option<Rc<dyn Instance>>>,
    observer: Rc<Observer>,
    processes: Rc<Processes>,
    network: Network<Message>,
    wire: SimulatedWire<Message>,
    /// `None` unless the application's network layer uses them.
    sockets: Option<Sockets>,
    nodes: Vec<Node>,
    call_faults: Rc<CallFaults>,
    /// Number of membership changes in progress that are part of a run's faults.
    changes: Cell<u32>,
    /// Whether the start or the server of any node has had to wait. If not, it may be a synchronous `main` that
    /// calls `block_on` itself.
    is_program_async: Cell<bool>,
    /// The requests that the application's own clients are sending, oldest first.
    own_writes: RefCell<Vec<(Time, Request)>>,
}

struct Node {
    stores: Rc<NodeStores>,
    replica: RefCell<Option<Rc<dyn Replica>>>,
    /// Whether it has ever had one.
    has_had_replica: Cell<bool>,
    is_up: Cell<bool>,
    is_paused: Cell<bool>,
    is_disk_full: Cell<bool>,
    /// Whether a fault has ever made it a learner.
    was_demoted: Cell<bool>,
    /// The number of times that the node has started.
    starts: Cell<u32>,
    /// The last entry that the node had applied when it was last running.
    applied: Cell<u64>,
}

impl Node {
    fn has_started(&self) -> bool {
        self.starts.get() > 0
    }

    fn replica(&self) -> Option<Rc<dyn Replica>> {
        self.replica.borrow().clone()
    }
}

impl Group {
    /// Starts the members. It must be called on the run's thread.
    pub(crate) fn start(
        application: Arc<dyn Application>,
        seed: u64,
        world: World,
        changes: ElectionChanges,
        record: Rc<Record>,
    ) -> Self {
        let setup = application.setup();
        let is_program_async = Cell::new(setup.is_start_async);
        let elections = application.elections(changes).unwrap_or_else(|error| panic!("{error}"));
        let runtime = Runtime::new(seed, WakeOrder::Fifo);
        let terms = Rc::new(Terms::new(setup.node_count()));
        let instance = application.instantiate(changes, &world, Rc::clone(&terms));
        let observer = Rc::new(Observer::new(runtime.clone(), terms, instance.model(), record));
        let dispatcher = Rc::new(Dispatcher::default());
        let links = LinkOptions {
            seed,
            latency_ns: LATENCY_NS,
            jitter_ns: tcp::JITTER_NS,
            ns_per_byte: tcp::BYTE_NS,
            places: Locations::default(),
        };
        let wire = SimulatedWire::new(
            runtime.clone(),
            observer.trace.clone(),
            links,
            Rc::clone(&dispatcher),
        );
        let call_faults = Rc::new(CallFaults::new(&world));
        let power_loss =
            setup.power_loss.or(world.is_on(Setting::PowerLoss).then(PowerLoss::default));
        let node = |node: u16| {
            let host = Host::new(power_loss, runtime.rng("power loss", &[node.into()]));
            host.takes_backtraces.store(observer.record.has_reader, Relaxed);
            let make_disk = || host.files.make_disk(|| instance.make_disk(node));
            runtime.enter(Owner::WORLD, || with_real_names(setup.uses_tokio, make_disk));
            let stores =
                NodeStores::new(Rc::clone(&observer), Rc::clone(&call_faults), NodeId(node), host);
            let (replica, is_up, is_paused, is_disk_full, starts, applied) = Default::default();
            Node {
                stores: Rc::new(stores),
                replica,
                has_had_replica: Cell::default(),
                was_demoted: Cell::default(),
                is_up,
                is_paused,
                is_disk_full,
                starts,
                applied,
            }
        };
        let sockets = setup.bounds.has_sockets.then(|| {
            let addresses = Addresses::parse(&setup.addresses).expect("the test has checked them");
            Sockets::new(addresses, &world, &observer, &wire)
        });
        let tcp = sockets.as_ref().map(|sockets| Rc::clone(&sockets.tcp));
        let worker_threads = world.number(Setting::WorkerThreads).map(|count| count as usize);
        let group = Self(Rc::new(Inner {
            nodes: (1..=setup.node_count()).map(node).collect(),
            processes: Processes::new(
                &runtime,
                Environment {
                    date: setup.date,
                    tcp,
                    worker_threads,
                    allows_real_sockets: world.is_on(Setting::RealSockets),
                    salt: observer.record.salt,
                },
            ),
            setup,
            world,
            elections,
            instance: RefCell::new(Some(instance)),
            observer,
            network: Network::new(Rc::new(wire.clone()), dispatcher),
            wire,
            sockets,
            call_faults,
            changes: Cell::default(),
            is_program_async,
            own_writes: RefCell::default(),
        }));
        (1..=group.setup().member_count()).for_each(|node| group.start_node(node));
        group
    }

    pub(crate) fn setup(&self) -> &Setup {
        &self.0.setup
    }

    pub(crate) fn observer(&self) -> &Rc<Observer> {
        &self.0.observer
    }

    pub(crate) fn runtime(&self) -> &Runtime {
        &self.observer().runtime
    }

    pub(crate) fn processes(&self) -> &Processes {
        &self.0.processes
    }

    /// The situations that the run has reached, each as often as it did.
    pub(crate) fn situations(&self) -> Vec<Situation> {
        let mut reached = self.0.call_faults.reached.borrow().clone();
        // The others are counted when their nodes stop.
        let running = self.nodes().filter(|(_, node)| node.stores.host.files.errors().no_room > 0);
        reached.extend(running.map(|_| Situation::FullDisk));
        reached
    }

    pub(crate) fn has_files(&self) -> bool {
        self.nodes().any(|(_, node)| node.stores.host.files.exist())
    }

    pub(crate) fn instance(&self) -> Rc<dyn Instance> {
        self.0.instance.borrow().clone().expect("the run has not ended")
    }

    fn node(&self, node: u16) -> &Node {
        &self.0.nodes[usize::from(node) - 1]
    }

    /// All nodes with their numbers.
    fn nodes(&self) -> impl Iterator<Item = (u16, &Node)> {
        (1..).zip(&self.0.nodes)
    }

    /// Calls `run` in the context of this node, with its clock and its runtime.
    fn on_node<T>(&self, node: u16, run: impl FnOnce() -> T) -> T {
        self.runtime().enter(Owner { node, scope: 0 }, || self.processes().enter(node, run))
    }

    /// `None` if Raft is not running on the node.
    fn status(&self, node: u16) -> Option<Status> {
        let replica = self.node(node).replica()?;
        Some(self.on_node(node, || replica.status()))
    }

    /// The leader that a majority follows.
    pub(crate) fn leader(&self) -> Option<u16> {
        let statuses: Vec<_> = self.nodes().map(|(node, _)| self.status(node)).collect();
        let of = |node: u16| statuses.get(usize::from(node).checked_sub(1)?)?.as_ref();
        let leads = |leader: &u16| {
            let follows = |node| of(node).is_some_and(|status| status.leader() == Some(*leader));
            follows(*leader) && of(*leader).is_some_and(|status| status.members.has_quorum(follows))
        };
        self.nodes().map(|(node, _)| node).find(leads)
    }

    pub(crate) async fn sleep(&self, duration: Duration) {
        self.runtime().sleep(duration).await;
    }

    /// Frees the memory and the files of the run.
    pub(crate) fn shut_down(&self) {
        let (runtime, processes) = (self.runtime(), self.processes());
        for (node, state) in self.nodes() {
            let stores = &state.stores;
            let drop_rest = || {
                drop((state.replica.take(), runtime.kill_node(node), stores.crashed.drop_stores()));
            };
            runtime.enter(stores.owner(), || processes.end(node, drop_rest));
        }
        runtime.enter(Owner::WORLD, || processes.end(0, || runtime.shutdown()));
        self.0.network.shutdown();
        self.0.wire.shutdown();
        processes.finish_threads();
        self.nodes().for_each(|(_, node)| node.stores.host.files.release());
        // Panics in the destructors of disks are ignored.
        drop(catch_panic(|| runtime.enter(Owner::WORLD, || drop(self.0.instance.take()))));
    }
}

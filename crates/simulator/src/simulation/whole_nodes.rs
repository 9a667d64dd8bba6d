//! Nodes that start themselves, and hand their stores to the simulator in [`new_raft`].

use std::fmt::Display;
use std::future::{pending, poll_fn};
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::channel::oneshot;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{Config, SnapshotPolicy};
use serde::{Deserialize, Serialize};
use shardscope_runtime::runtime::{Rng, Time};

use super::instance::{NodeSettings, TypedInstance};
use super::{Nodes, Open, Simulation};
use crate::adapter::version::{self, NetworkFor, SimulatedRaft, SimulatedTypes, StartError};
use crate::application::{NodeStart, Program, kept_or_error};
use crate::message::Replica;
use crate::plan::Plan;
use crate::record::Record;
use crate::rule::{Call, Rule};
use crate::run::options::Options;
use crate::run::{Run, Start};
use crate::system::{
    AbortReason, Aborted, Host, Limit, RunThread, current_node, in_run, isolated, refuse,
};
use crate::world::World;
use crate::{adapter, folder};

/// How long a check waits for the first node's configuration.
const FIRST_START_MAX: Duration = Duration::from_secs(60);
/// If no start has awaited this long after that, it is a synchronous `main`.
const FIRST_AWAIT_MAX: Duration = Duration::from_secs(1);

/// What a node's host holds until the node calls [`new_raft`].
struct Starting<C: SimulatedTypes, S> {
    node: NodeStart,
    settings: Rc<NodeSettings<C, S>>,
    /// The node's runtime, whose tasks a crash drops.
    tokio: tokio::runtime::Handle,
    started: oneshot::Sender<Result<Rc<dyn Replica>, String>>,
}

impl<C: SimulatedTypes, D: Default + 'static, L: RaftLogStorage<C>, S: RaftStateMachine<C>>
    Simulation<C, D, L, S>
{
    /// Simulates a cluster of whole nodes, with their own start-up, configuration, bootstrap, network layer and server.
    /// They talk over [simulated sockets](crate#sockets).
    ///
    /// * `address` returns the `host:port` at which a node's peers reach it.
    /// * `start` runs a node, at the start and after each crash. It gets the node's id and its disk, which is a
    ///   [`Folder`](crate::Folder) or your own type. It must call [`new_raft`] in place of `Raft::new`.
    /// * `request` generates a random request.
    ///
    /// `start` may run for ever. If it returns a value, the node keeps that until it crashes. If it returns an error,
    /// the node exits and restarts a second later, as under a supervisor.
    ///
    /// The nodes form their cluster themselves, unless the test adds [`initialize`](Self::initialize). A node may
    /// choose another id than the one in `members`, but it has to keep that id. The configuration that it passes to
    /// `new_raft` is treated as [`config`](Self::config) describes.
    pub fn whole_nodes<T: 'static, E: Display>(
        members: impl IntoIterator<Item = (C::NodeId, C::Node)>,
        address: impl Fn(&C::Node) -> String + Send + Sync + 'static,
        start: impl AsyncFn(C::NodeId, &D) -> Result<T, E> + Send + Sync + 'static,
        request: impl Fn(&mut Rng) -> C::D + Send + Sync + 'static,
    ) -> Self {
        let start = Arc::new(start);
        let start: Open<_, D, _> = Arc::new(move |id, disk| {
            let start = Arc::clone(&start);
            Box::pin(async move { kept_or_error(start(id, disk).await) })
        });
        let nodes = Nodes::Whole { address: Arc::new(address), start };
        let make_disk = Arc::new(|_: &C::NodeId| D::default());
        let simulation =
            Self::of(members.into_iter().collect(), make_disk, nodes, Arc::new(request));
        Self { initializes: false, ..simulation }
    }
}

impl<C: SimulatedTypes, D: 'static, L: RaftLogStorage<C>, S: RaftStateMachine<C>>
    Simulation<C, D, L, S>
{
    /// Forms the cluster of [`whole_nodes`](Self::whole_nodes) as an operator would: once all members have started, the
    /// simulator calls `Raft::initialize` on the first one. Other simulations do that anyway.
    #[must_use]
    pub fn initialize(self) -> Self {
        Self { initializes: true, ..self }
    }

    /// Starts the nodes once, to learn their configuration, and whether their start awaits. The faults of a seed depend on
    /// the configuration. If no node gets that far, the runs say why.
    pub(super) fn with_own_config(self) -> Self {
        let found = self.first_start(&self.world).or_else(|aborted| match aborted.reason {
            AbortReason::Limit(Limit::OneThread) if version::uses_tokio::<C>() => {
                self.first_start(&self.world.with_workers())
            }
            _ => Err(aborted),
        });
        let (timing, is_start_async) = found.unwrap_or_default();
        let config = timing.map_or_else(|| Arc::clone(&self.config), |own| Arc::new(own.config()));
        Self { config, is_start_async, ..self }
    }

    fn first_start(&self, world: &World) -> Result<(Option<Timing>, bool), Aborted> {
        let plan = Plan { world: world.clone(), faults: Vec::new() };
        let run = |report: &mut dyn FnMut((Option<Timing>, bool))| {
            let thread = Rc::new(RunThread::start(1, true));
            thread.call(|| {
                let (application, options) =
                    (Arc::new(self.duplicate()), Options::new(1, Some(plan)));
                let start =
                    Start { application, options, record: Record::default(), catches_panics: true };
                let (mut run, settings) = Run::start(&thread, start, |group| {
                    Rc::clone(&TypedInstance::<C, D, L, S>::of(group).settings)
                });
                run.advance(Time::ZERO + FIRST_START_MAX, || settings.first_own.get().is_some());
                let group = run.group.clone();
                run.advance(group.runtime().now() + FIRST_AWAIT_MAX, || group.is_program_async());
                report((settings.first_own.get().map(Timing::of), group.is_program_async()));
            });
        };
        isolated(1, run, folder::remove_all_of).result
    }
}

/// Runs the `start` of a whole node. Returns as soon as the node has called [`new_raft`].
pub(super) async fn start<C: SimulatedTypes, S: 'static>(
    node: NodeStart,
    settings: Rc<NodeSettings<C, S>>,
    program: Program,
) -> Result<Rc<dyn Replica>, String> {
    struct Forget(Arc<Host>);
    impl Drop for Forget {
        fn drop(&mut self) {
            drop(self.0.replace_starting(None));
        }
    }
    let (host, (started, replica)) = (Arc::clone(&node.stores.host), oneshot::channel());
    node.stores.begin_own_opening();
    (node.spawn)(Call::START, program);
    let tokio = tokio::runtime::Handle::current();
    host.replace_starting(Some(Box::new(Starting { node, settings, tokio, started })));
    let _forget = Forget(host);
    match replica.await {
        Ok(started) => started,
        // The node has cancelled the call, or has panicked in it.
        Err(_) => pending().await,
    }
}

/// Takes the place of `Raft::new` in the nodes of [`Simulation::whole_nodes`], so that the simulator can check their
/// stores and their network layer.
///
/// A node may call it once in each start, on any of its threads. OpenRaft's tasks run on the runtime that the simulator
/// has built for the node, even if the caller is in another one.
///
/// Outside a simulation it calls `Raft::new`, so your other tests keep working. On OpenRaft 0.10 the result is a
/// [`SimulatedRaft`], so your code needs a type alias for it.
///
/// # Errors
/// Those of `Raft::new`.
///
/// # Panics
/// Panics if a simulated node calls it with types that differ from the simulation's.
pub async fn new_raft<C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C>>(
    id: C::NodeId,
    config: Arc<Config>,
    network: impl NetworkFor<C, S>,
    log_store: L,
    state_machine: S,
) -> Result<SimulatedRaft<C, S>, StartError<C>> {
    let Some(host) = current_node() else {
        return version::new_real_raft(id, config, network, log_store, state_machine).await;
    };
    in_run(async move {
        let Some(Starting::<C, S> { node, settings, tokio, started }) =
            host.and_then(|host| take_starting(&host))
        else {
            refuse(Limit::SecondRaft);
            return pending().await;
        };
        let stores = Rc::clone(&node.stores);
        stores.end_own_opening();
        if let Err(problem) = settings.names.adopt(stores.node.0, id) {
            stores.observer.report(Rule::WrongId, format!("{} {problem}", stores.node));
        }
        let own = settings.stores(log_store, state_machine, &config);
        let mut start = pin!(adapter::start_whole(node, own, network));
        let result = poll_fn(|task| {
            let _tokio = tokio.enter();
            start.as_mut().poll(task)
        })
        .await;
        let replica = result.as_ref().map(|(_, replica)| Rc::clone(replica));
        drop(started.send(replica.map_err(ToString::to_string)));
        result.map(|(raft, _)| raft)
    })
    .await
}

fn take_starting<C: SimulatedTypes, S: 'static>(host: &Host) -> Option<Starting<C, S>> {
    let Ok(starting) = host.replace_starting(None)?.downcast() else {
        panic!(
            "`new_raft` got the state machine {}, but the `Simulation` has another type",
            std::any::type_name::<S>()
        )
    };
    Some(*starting)
}

/// The settings of a `Config` that decide the faults of a seed, and what the reference stores do. Only with OpenRaft's
/// feature `serde` could all of it leave a run's process.
#[derive(Serialize, Deserialize)]
struct Timing {
    heartbeat_ms: u64,
    election_timeout_ms: (u64, u64),
    has_pre_vote: bool,
    install_timeout_ms: u64,
    snapshot_interval: Option<u64>,
    kept_entries: u64,
    batch_sizes: (u64, u64),
}

impl Timing {
    fn of(config: &Config) -> Self {
        Self {
            heartbeat_ms: config.heartbeat_interval,
            election_timeout_ms: (config.election_timeout_min, config.election_timeout_max),
            has_pre_vote: version::set_pre_vote(&mut config.clone(), None) == Ok(true),
            install_timeout_ms: config.install_snapshot_timeout,
            snapshot_interval: match config.snapshot_policy {
                SnapshotPolicy::LogsSinceLast(interval) => Some(interval),
                SnapshotPolicy::Never => None,
            },
            kept_entries: config.max_in_snapshot_log_to_keep,
            batch_sizes: (config.max_payload_entries, config.purge_batch_size),
        }
    }

    fn config(&self) -> Config {
        let mut config = Config {
            heartbeat_interval: self.heartbeat_ms,
            election_timeout_min: self.election_timeout_ms.0,
            election_timeout_max: self.election_timeout_ms.1,
            install_snapshot_timeout: self.install_timeout_ms,
            snapshot_policy: self
                .snapshot_interval
                .map_or(SnapshotPolicy::Never, SnapshotPolicy::LogsSinceLast),
            max_in_snapshot_log_to_keep: self.kept_entries,
            max_payload_entries: self.batch_sizes.0,
            purge_batch_size: self.batch_sizes.1,
            ..Config::default()
        };
        drop(version::set_pre_vote(&mut config, self.has_pre_vote.then_some(true)));
        config
    }
}

//! Runs a cluster of real OpenRaft nodes with recorders in virtual time, under the faults of a plan.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::channel::oneshot;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::TypeConfigExt as _;
use openraft::type_config::alias::{SnapshotOf, VoteOf};
use openraft::{AnyError, ChangeMembers, Config, ServerState, SnapshotPolicy};
use openraft_recorder::{RecordedMachine, Recorder};
use shardscope_runtime::runtime::{Owner, Rng, Runtime, Time, WakeOrder};

use crate::plan::{END_MS, Fault, Kind, LostRecords, Plan};
use crate::stores::{Disk, Store, Types};

pub(crate) const MS: u64 = 1_000_000;
/// Clients send a write this often.
const WRITE_MS: u64 = 40;
const FILE_SIZE: usize = 1 << 19;

type Raft = openraft::Raft<Types, RecordedMachine<Store>>;

pub(crate) fn now_ms() -> u64 {
    Runtime::current().now().as_nanos() / MS
}

pub(crate) async fn sleep_ms(ms: u64) {
    Types::sleep(Duration::from_millis(ms)).await;
}

/// The results of a run.
#[derive(Default)]
pub(crate) struct Outcome {
    /// The copied files.
    pub(crate) files: Vec<Vec<u8>>,
    /// When clients got an acknowledgement, and from which node.
    pub(crate) writes: Vec<(u64, u16)>,
}

#[derive(Default)]
struct Node {
    disk: Rc<RefCell<Disk>>,
    raft: Option<Raft>,
    recorder: Option<Recorder>,
    /// The file while no process writes it.
    file: Vec<u8>,
}

struct World {
    runtime: Runtime,
    plan: Rc<Plan>,
    nodes: RefCell<BTreeMap<u16, Node>>,
    latency: RefCell<Rng>,
    outcome: RefCell<Outcome>,
}

pub(crate) fn run(plan: &Rc<Plan>) -> Outcome {
    let runtime = Runtime::new(plan.seed, WakeOrder::Fifo);
    let nodes =
        (1..=plan.nodes).map(|id| (id, Node { file: vec![0; FILE_SIZE], ..Node::default() }));
    let world = Rc::new(World {
        latency: runtime.rng("latency", &[]).into(),
        runtime: runtime.clone(),
        plan: Rc::clone(plan),
        nodes: RefCell::new(nodes.collect()),
        outcome: RefCell::default(),
    });
    for &LostRecords { node: id, from_ms, to_ms } in &plan.lost_records {
        world.at(from_ms, move |world| {
            let copy = world.file(id);
            world.at(to_ms - 1, move |world| world.change(id, |node| node.file = copy));
        });
    }
    for (id, copied_ms) in (1..).zip(&plan.copied_ms) {
        world.at(0, move |world| world.start(id));
        copied_ms.iter().for_each(|ms| {
            world.at(*ms, move |world| world.outcome.borrow_mut().files.push(world.file(id)));
        });
    }
    plan.faults.iter().for_each(|fault| world.schedule(*fault));
    let mut pace = runtime.rng("writes", &[]);
    for i in (0..plan.writes_until_ms / WRITE_MS).filter(|_| plan.has_writes) {
        world.at(i * WRITE_MS + pace.below(WRITE_MS / 2), World::write);
    }
    while runtime.fire_next(Time::from_nanos(END_MS * MS)).is_some() {}
    runtime.enter(Owner::WORLD, || {
        drop(world.nodes.take());
        runtime.shutdown();
    });
    world.outcome.take()
}

impl World {
    fn at(self: &Rc<Self>, ms: u64, act: impl FnOnce(&Rc<Self>) + 'static) {
        let world = Rc::clone(self);
        self.runtime.at(Time::from_nanos(ms * MS), Owner::WORLD, move || act(&world));
    }

    /// Runs a task on a node, if its raft has started.
    fn on(&self, id: u16, task: impl AsyncFnOnce(Raft) + 'static) -> bool {
        let raft = self.nodes.borrow().get(&id).and_then(|node| node.raft.clone());
        raft.map(|raft| {
            self.runtime.spawn(Owner { node: id, scope: 0 }, async move { task(raft).await })
        })
        .is_some()
    }

    fn file(&self, id: u16) -> Vec<u8> {
        let node = &self.nodes.borrow()[&id];
        node.recorder.as_ref().map_or_else(|| node.file.clone(), Recorder::to_bytes)
    }

    fn change(&self, id: u16, change: impl FnOnce(&mut Node)) {
        change(self.nodes.borrow_mut().get_mut(&id).expect("the plan names known nodes"));
    }

    fn start(self: &Rc<Self>, id: u16) {
        let (world, plan) = (Rc::clone(self), Rc::clone(&self.plan));
        let set_back_ms = if id == 2 && now_ms() > 0 { plan.set_back_ms } else { 0 };
        let since_1970_ns =
            (1_800_000_000_000 + plan.offsets_ms[usize::from(id - 1)] - set_back_ms) * MS;
        let clock = move || since_1970_ns + Runtime::current().now().as_nanos();
        let recorder = Recorder::in_memory(&self.file(id), id, clock).expect("it is its file");
        self.change(id, |node| node.recorder = Some(recorder.clone()));
        let config = Config {
            heartbeat_interval: plan.heartbeat_ms,
            election_timeout_min: 4 * plan.heartbeat_ms,
            election_timeout_max: 8 * plan.heartbeat_ms,
            enable_pre_vote: Some(plan.has_pre_vote),
            allow_log_reversion: Some(true),
            snapshot_policy: SnapshotPolicy::LogsSinceLast(60),
            max_in_snapshot_log_to_keep: 10,
            ..Config::default()
        };
        let store = Store { node: id, disk: Rc::clone(&self.nodes.borrow()[&id].disk), plan };
        self.runtime.spawn(Owner { node: id, scope: 0 }, async move {
            let network = recorder.network(Link { world: Rc::clone(&world), from: id, to: 0 });
            let (log, machine) = (recorder.log(store.clone()), recorder.machine(store));
            let raft = Raft::new(id.into(), Arc::new(config), network, log, machine)
                .await
                .expect("raft starts");
            recorder.watch(&raft);
            world.change(id, |node| node.raft = Some(raft.clone()));
            if (id, now_ms()) == (1, 0) {
                let members: BTreeSet<u64> = (1..=world.plan.nodes).map(u64::from).collect();
                raft.initialize(members).await.expect("the node is new");
            }
            loop {
                sleep_ms(20).await;
                recorder.flush();
            }
        });
    }

    /// Kills a process. Its file stays as it was last written.
    fn kill(self: &Rc<Self>, id: u16, at_ms: u64) {
        self.at(at_ms - at_ms % 20, move |world| {
            let file = world.file(id);
            world.change(id, |node| (node.file, node.recorder) = (file, None));
        });
        self.at(at_ms, move |world| {
            world.change(id, |node| node.raft = None);
            world.runtime.kill_node(id);
        });
    }

    fn schedule(self: &Rc<Self>, Fault { node: id, kind, from_ms, to_ms }: Fault) {
        match kind {
            Kind::Crash | Kind::Wipe => self.kill(id, from_ms),
            Kind::Shutdown | Kind::FullDisk => self.kill(id, to_ms),
            _ => {}
        }
        self.at(from_ms, move |world| match kind {
            Kind::Wipe => world.change(id, |node| node.disk = Rc::default()),
            Kind::Pause => world.runtime.pause_node(id),
            Kind::Shutdown => _ = world.on(id, async |raft| _ = raft.shutdown().await),
            Kind::Elect => _ = world.on(id, async |raft| drop(raft.trigger().elect(false).await)),
            Kind::Transfer => {
                for leader in 1..=world.plan.nodes {
                    world.on(leader, async move |raft| {
                        drop(raft.trigger().transfer_leader(id.into()).await);
                    });
                }
            }
            Kind::Remove => {
                for leader in 1..=world.plan.nodes {
                    let change = ChangeMembers::RemoveVoters([id.into()].into());
                    world
                        .on(leader, async |raft| drop(raft.change_membership(change, false).await));
                }
            }
            _ => {}
        });
        self.at(to_ms, move |world| match kind {
            Kind::Crash | Kind::Wipe | Kind::Shutdown | Kind::FullDisk => world.start(id),
            Kind::Pause => world.runtime.resume_node(id),
            _ => {}
        });
    }

    /// Sends a write to each node that believes it is the leader.
    fn write(self: &Rc<Self>) {
        for id in 1..=self.plan.nodes {
            let world = Rc::clone(self);
            self.on(id, async move |raft| {
                let leads = raft.metrics().borrow_watched().state == ServerState::Leader;
                if leads && raft.client_write(0).await.is_ok() {
                    world.outcome.borrow_mut().writes.push((now_ms(), id));
                }
            });
        }
    }

    /// Waits for the latency of a message. Returns whether it arrives.
    async fn travel(&self, from: u16, to: u16) -> bool {
        let mut took = Duration::from_micros(200 + self.latency.borrow_mut().below(600));
        for fault in self.plan.during(now_ms(), now_ms()).filter(|fault| fault.hits_link(from, to))
        {
            match fault.kind {
                Kind::Delay(ms) => took += Duration::from_millis(ms),
                Kind::Lose if self.latency.borrow_mut().chance(2, 3) => {}
                _ => return false,
            }
        }
        Types::sleep(took).await;
        true
    }
}

#[derive(Clone)]
struct Link {
    world: Rc<World>,
    from: u16,
    to: u16,
}

impl Link {
    /// A request is still carried out after its sender has stopped waiting.
    async fn call<T: 'static, E>(
        &self,
        option: &RPCOption,
        serve: impl AsyncFnOnce(Raft) -> Result<T, E> + 'static,
    ) -> Result<T, Unreachable<Types>> {
        let (Self { world, from, to }, (sender, receiver)) = (self.clone(), oneshot::channel());
        self.world.runtime.spawn(Owner::WORLD, async move {
            if !world.travel(from, to).await {
                return sleep_ms(END_MS).await;
            }
            let (served, reply) = oneshot::channel();
            world.on(to, async |raft| drop(served.send(serve(raft).await.ok())));
            let reply = reply.await.ok().flatten();
            if !world.travel(to, from).await {
                return sleep_ms(END_MS).await;
            }
            drop(sender.send(reply));
        });
        let reply = Types::timeout(option.hard_ttl().min(Duration::from_secs(1)), receiver).await;
        reply
            .ok()
            .and_then(Result::ok)
            .flatten()
            .ok_or_else(|| Unreachable::new(&AnyError::error("no reply")))
    }
}

impl RaftNetworkFactory<Types> for Link {
    type Network = Self;

    async fn new_client(&mut self, target: u64, (): &()) -> Self {
        Self { to: target.try_into().expect("there are few nodes"), ..self.clone() }
    }
}

impl RaftNetworkV2<Types> for Link {
    type SnapshotData = ();

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        Ok(self.call(&option, async |raft| raft.append_entries(rpc).await).await?)
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        Ok(self.call(&option, async |raft| raft.vote(rpc).await).await?)
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        Ok(self.call(&option, async |raft| raft.pre_vote(rpc).await).await?)
    }

    async fn transfer_leader(
        &mut self,
        rpc: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, RPCError<Types>> {
        // Otherwise a leader that is removed would hand over, and cause no outage to explain.
        if self.world.plan.faults.iter().all(|fault| fault.kind != Kind::Transfer) {
            return Err(Unreachable::new(&AnyError::error("transfers are off")).into());
        }
        Ok(self.call(&option, async |raft| raft.handle_transfer_leader(rpc).await).await?)
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<Types>,
        snapshot: SnapshotOf<Types, ()>,
        _: impl Future<Output = ReplicationClosed>,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        Ok(self
            .call(&option, async move |raft| raft.install_full_snapshot(vote, snapshot).await)
            .await?)
    }
}

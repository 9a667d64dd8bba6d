//! Splits a shard and moves one half to other nodes: `cargo run -p shardscope-core --example split`.
//!
//! Five nodes, placement and a client run in this process, on the machine's clock. There is no simulator here. Messages
//! pass through a channel, and the disks are in memory. `four_phases` is the story, and `Cluster` is all that a host of
//! the sharding layer has to provide.
//!
//! The split itself is one log entry. Each replica applies it in `apply_split`, in `src/raft/state_machine.rs`.
#![allow(clippy::print_stdout, clippy::disallowed_types, reason = "this is no simulation")]

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::{Duration, Instant};

use futures::StreamExt as _;
use futures::channel::mpsc::{self, UnboundedSender};
use futures::executor::{LocalPool, LocalSpawner};
use futures::future::{Either, select};
use futures::task::LocalSpawnExt as _;
use futures_timer::Delay;
use shardscope_core::client::{Client, ClientTask, LoadOptions};
use shardscope_core::event::{EventKind, Origin, Role};
use shardscope_core::id::{ClientId, NodeId, ReplicaId, ShardId};
use shardscope_core::key::{Descriptor, Epoch, Key, KeyRange, Member};
use shardscope_core::message::{Message, ShardLocation};
use shardscope_core::network::{Dispatcher, Envelope, Network, Wire};
use shardscope_core::node::{Node, NodeOptions};
use shardscope_core::operation::{Answer, Change, Operation};
use shardscope_core::placement::{Layout, Placement, PlacementDisk};
use shardscope_core::probe::Probe;
use shardscope_core::raft::bootstrap;
use shardscope_core::raft::config::{RaftOptions, raft_config};
use shardscope_core::raft::types::NodeDisk;
use shardscope_core::runtime::{Clock, Owner, Runtime, Time};
use shardscope_core::timeouts::Timeouts;
use shardscope_core::trace::Trace;

const SHARD_A: ShardId = ShardId(1);
const LAST_KEY: u64 = 200;
/// The seed of the election timeouts and of the pauses between retries.
const SEED: u64 = 7;
/// How often `wait_until` polls the cluster, and the host checks for new work.
const POLL_INTERVAL: Duration = Duration::from_millis(2);
const PATIENCE: Duration = Duration::from_secs(60);

fn main() {
    let mut pool = LocalPool::new();
    let cluster = Cluster::start(&pool.spawner());
    pool.run_until(four_phases(cluster));
}

async fn four_phases(mut cluster: Cluster) {
    let nodes = |ids: &[u16]| ids.iter().copied().map(NodeId).collect();

    println!("Phase 1: three nodes, one shard");
    cluster.write(1..=LAST_KEY, 1_000);
    cluster.finish_phase(SHARD_A).await;

    // From now on, the client overwrites some keys during each phase. It finds their new shard by itself.
    println!("Phase 2: one log entry splits the shard");
    cluster.write((2..=LAST_KEY).step_by(10), 2_000);
    let shard_b = cluster.place(|placement| placement.request_split(SHARD_A, Key(101)));
    cluster.finish_phase(shard_b).await;

    println!("Phase 3: nodes 4 and 5 join {shard_b} as learners");
    cluster.write((3..=LAST_KEY).step_by(10), 3_000);
    let layout = Layout { voters: nodes(&[1, 2, 3]), learners: nodes(&[4, 5]) };
    cluster.place(|placement| placement.set_layout(shard_b, layout));
    cluster.finish_phase(shard_b).await;

    println!("Phase 4: {shard_b} moves to nodes 4 and 5");
    cluster.write((4..=LAST_KEY).step_by(10), 4_000);
    let layout = Layout { voters: nodes(&[4, 5]), learners: Vec::new() };
    cluster.place(|placement| placement.set_layout(shard_b, layout));
    cluster.finish_phase(shard_b).await;

    let holders = cluster.nodes.iter().filter(|node| node.replica_status(shard_b).is_some());
    assert_eq!(holders.map(Node::id).collect::<Vec<_>>(), nodes(&[4, 5]));
    println!("★ leader, F follower, L learner");
}

struct MachineClock(Instant);

impl Clock for MachineClock {
    fn now(&self) -> Time {
        Time::ZERO + self.0.elapsed()
    }
}

/// Carries all messages. A real host would serialize them and write them to sockets.
struct Channel(UnboundedSender<Envelope<Message>>);

impl Wire<Message> for Channel {
    fn carry(&self, envelope: Envelope<Message>) {
        // A wire may lose messages. This one does so only after the host has stopped.
        drop(self.0.unbounded_send(envelope));
    }
}

struct Cluster {
    runtime: Runtime,
    nodes: Vec<Node>,
    placement: Placement,
    client: Client,
    /// The client's events, which contain the answers that it gets.
    answers: Trace,
    /// What each key must hold.
    expected: BTreeMap<Key, u64>,
}

impl Cluster {
    /// Starts five nodes. The first three have `shard_a`, with all keys.
    fn start(spawner: &LocalSpawner) -> Self {
        let runtime = Runtime::with_clock(Box::new(MachineClock(Instant::now())), SEED);
        let network = Self::spawn_host(spawner, runtime.clone());
        let member = |n: u16| Member { replica: ReplicaId(n.into()), node: NodeId(n), voter: true };
        let descriptor = Descriptor {
            shard: SHARD_A,
            range: KeyRange::inclusive(1, LAST_KEY),
            epoch: Epoch { version: 1, conf_ver: 1 },
            members: (1..=3).map(member).collect(),
            joint: false,
        };
        let known = [ShardLocation { descriptor, leader: Some(NodeId(1)) }];
        let node_options = node_options();
        let client_options = LoadOptions::manual(5, node_options.timeouts);
        let start_node = |id: NodeId| {
            let (disk, has_elected_leaders) = (NodeDisk::immediate(), false);
            disk.format(bootstrap::first_rows(
                id,
                known.iter().map(|l| &l.descriptor),
                has_elected_leaders,
            ));
            let observers = (Trace::default(), Probe::default());
            let node = Node::new(
                id,
                runtime.clone(),
                network.clone(),
                disk,
                observers,
                node_options.clone(),
            );
            node.start(Origin::Bootstrap, |_| id == NodeId(1));
            node
        };
        // Replica ids are never reused, and `shard_a` has 1 to 3.
        let (disk, next_replica, answers) = (PlacementDisk::immediate(), 4, Trace::only_observed());
        // Calls into the layer are made inside its runtime. `Owner::WORLD` means that no node makes them.
        runtime.enter(Owner::WORLD, || Self {
            nodes: (1..=5).map(NodeId).map(start_node).collect(),
            placement: Placement::new(
                runtime.clone(),
                network.clone(),
                Trace::default(),
                disk,
                &known,
                next_replica,
            ),
            client: Client::new(
                ClientId(1),
                runtime.clone(),
                network.clone(),
                answers.clone(),
                client_options,
                &known,
            ),
            runtime: runtime.clone(),
            answers,
            expected: BTreeMap::new(),
        })
    }

    /// Spawns the one task that drives the layer: it runs what is due, then waits for a message or for the next timer.
    fn spawn_host(spawner: &LocalSpawner, runtime: Runtime) -> Network<Message> {
        let (sender, mut messages) = mpsc::unbounded();
        let dispatcher = Rc::new(Dispatcher::default());
        let network = Network::new(Rc::new(Channel(sender)), Rc::clone(&dispatcher));
        let host = async move {
            loop {
                let pause = runtime.run_due().map_or(POLL_INTERVAL, |due| due.min(POLL_INTERVAL));
                if let Either::Left((Some(envelope), _)) =
                    select(messages.next(), Delay::new(pause)).await
                    && let Ok(recipient) = dispatcher.recipient(&envelope)
                {
                    runtime.enter(Owner::WORLD, || recipient.deliver(envelope));
                }
            }
        };
        spawner.spawn_local(host).expect("the pool is running");
        network
    }

    /// Passes a request to placement, which then orders one step at a time until the shard has reached its target.
    fn place<T>(&self, request: impl FnOnce(&Placement) -> T) -> T {
        self.runtime.enter(Owner::WORLD, || request(&self.placement))
    }

    /// Makes the client set each of these keys to `base + key`.
    fn write(&mut self, keys: impl Iterator<Item = u64>, base: u64) {
        for (key, value) in keys.map(|key| (Key(key), base + key)) {
            self.enqueue(key, Operation::Write(Change::Put { value }));
            self.expected.insert(key, value);
        }
    }

    fn enqueue(&self, key: Key, operation: Operation) {
        self.runtime
            .enter(Owner::WORLD, || self.client.enqueue([ClientTask::exactly(key, operation)]));
    }

    /// Waits until `shard` has reached its target, reads every key, and prints the placement.
    async fn finish_phase(&self, shard: ShardId) {
        wait_until("placement", || self.placement.is_idle() && self.placement.is_settled(shard))
            .await;
        (1..=LAST_KEY).for_each(|key| self.enqueue(Key(key), Operation::Read));
        wait_until("the client", || self.client.queued() == 0).await;
        let mut found = BTreeMap::new();
        self.answers.observe(|event| {
            if let EventKind::Completed { key, answer: Some(Answer::Value(Some(value))), .. } =
                event.kind
            {
                found.insert(key, value);
            }
        });
        for (key, value) in &self.expected {
            assert_eq!(found.get(key), Some(value), "key {} has a wrong value", key.0);
        }
        self.print_placement();
        println!("All {} keys have their values.\n", found.len());
    }

    /// Draws a box for each node, from what its replicas report.
    fn print_placement(&self) {
        let row = |cell: &dyn Fn(&Node) -> String| {
            println!("{}", self.nodes.iter().map(cell).collect::<Vec<_>>().join(" "));
        };
        let text_row = |text: &dyn Fn(&Node) -> Option<String>| {
            row(&|node| format!("│{:^12}│", text(node).unwrap_or_else(|| "-".into())));
        };
        row(&|_| format!("┌{:─^12}┐", ""));
        text_row(&|node| Some(format!("Node {}", node.id().0)));
        for shard in self.placement.shards().iter().map(|known| known.descriptor.shard) {
            text_row(&|node| {
                let role = match node.replica_status(shard)?.raft?.role {
                    Role::Leader => '★',
                    Role::Learner => 'L',
                    Role::Follower | Role::Candidate => 'F',
                };
                Some(format!("{shard}: {role}"))
            });
            text_row(&|node| {
                let range = node.replica_status(shard)?.descriptor?.range;
                Some(format!("[{}..{}]", range.start.0, range.last().0))
            });
        }
        row(&|_| format!("└{:─^12}┘", ""));
    }
}

async fn wait_until(what: &str, is_done: impl Fn() -> bool) {
    let started = Instant::now();
    while !is_done() {
        assert!(started.elapsed() < PATIENCE, "{what} has not finished within {PATIENCE:?}");
        Delay::new(POLL_INTERVAL).await;
    }
}

fn node_options() -> NodeOptions {
    let raft = raft_config(&RaftOptions::default());
    let timeouts = Timeouts::of(Duration::ZERO, Duration::ZERO);
    // A capacity of 0 means that a node serves as many requests as it can.
    NodeOptions { raft: raft.expect("it is valid"), capacity: 0, timeouts, sleep_after: None }
}

#[test]
fn the_four_phases_keep_every_key() {
    main();
}

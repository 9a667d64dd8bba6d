//! An example host: runs this crate without the simulator, on its own clock, wire and medium. Also
//! used to test single nodes.
//!
//! [`TestCluster::advance`] moves the clock. The wire delivers each message at once, and the medium
//! makes each write durable at once. Both serialize what they get, to show that it can be sent and
//! stored.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::disk::{FlushCallback, Medium, RowChange};
use crate::event::Origin;
use crate::id::{NodeId, ReplicaId, ShardId};
use crate::key::{Descriptor, Epoch, KeyRange, Member};
use crate::message::{Message, Reply, Request};
use crate::network::{Dispatcher, Envelope, Network, Wire};
use crate::node::{Node, NodeOptions};
use crate::operation::{Change, ReadMode, ReadPolicy, WriteAnswer};
use crate::probe::Probe;
use crate::raft::bootstrap;
use crate::raft::config::{RaftOptions, raft_config};
use crate::raft::entry;
use crate::raft::types::{NodeBatch, NodeDisk, RowKey};
use crate::runtime::{Clock, Owner, Runtime, Time};
use crate::timeouts::Timeouts;
use crate::trace::Trace;
use crate::traffic::Endpoint;

const A: ShardId = ShardId(1);
const CLIENT: Endpoint = Endpoint::Client(crate::id::ClientId(1));

/// A clock that only [`TestCluster::advance`] moves.
#[derive(Clone, Default)]
struct ManualClock(Rc<Cell<Time>>);

impl Clock for ManualClock {
    fn now(&self) -> Time {
        self.0.get()
    }
}

/// Serializes a value and reads it back.
fn serialize_and_read<T: Serialize + DeserializeOwned>(value: &T) -> T {
    let bytes = serde_json::to_vec(value).expect("plain data can be serialized");
    serde_json::from_slice(&bytes).expect("it was just serialized")
}

/// Delivers each message at once, through its serialized form.
struct DirectWire {
    runtime: Runtime,
    dispatcher: Rc<Dispatcher<Message>>,
}

impl Wire<Message> for DirectWire {
    fn carry(&self, envelope: Envelope<Message>) {
        let dispatcher = Rc::clone(&self.dispatcher);
        let envelope = serialize_and_read(&envelope);
        self.runtime.spawn(Owner::WORLD, async move {
            if let Ok(recipient) = dispatcher.recipient(&envelope) {
                recipient.deliver(envelope);
            }
        });
    }
}

/// Stores each write in its serialized form.
#[derive(Clone)]
struct ByteMedium {
    runtime: Runtime,
    changes: Rc<RefCell<Vec<Vec<u8>>>>,
}

impl ByteMedium {
    /// Rebuilds a disk from the stored bytes.
    fn disk(&self) -> NodeDisk {
        let (disk, mut batch) = (NodeDisk::immediate(), NodeBatch::default());
        for bytes in self.changes.borrow().iter() {
            match serde_json::from_slice(bytes).expect("it was written by `write`") {
                RowChange::Put(key, row) => batch.put(key, row),
                RowChange::DeleteRange(from, to) => batch.delete_range((from, to)),
            };
        }
        disk.format(batch);
        disk
    }
}

impl<K: Serialize, V: Serialize> Medium<K, V> for ByteMedium {
    fn write(&self, changes: &[RowChange<K, V>]) {
        let bytes =
            changes.iter().map(|c| serde_json::to_vec(c).expect("plain data can be serialized"));
        self.changes.borrow_mut().extend(bytes);
    }

    fn flush(&self, _awaited: bool, done: FlushCallback) -> bool {
        self.runtime.spawn(Owner::WORLD, async move { done() });
        true
    }

    fn crashed(&self) {}
}

/// Some nodes, with one shard that has a replica on each.
pub(crate) struct TestCluster {
    pub(crate) runtime: Runtime,
    clock: ManualClock,
    network: Network<Message>,
    pub(crate) nodes: Vec<Node>,
    /// The media of the nodes' disks.
    media: Vec<ByteMedium>,
}

impl TestCluster {
    pub(crate) fn new(nodes: u16) -> Self {
        Self::with_sleep(nodes, None)
    }

    /// Nodes whose shard falls asleep after that time without requests.
    pub(crate) fn with_sleep(nodes: u16, sleep_after: Option<Duration>) -> Self {
        let clock = ManualClock::default();
        let runtime = Runtime::with_clock(Box::new(clock.clone()), 1);
        let cluster = runtime.clone();
        cluster.enter(Owner::WORLD, || {
            let dispatcher = Rc::new(Dispatcher::default());
            let wire = DirectWire { runtime: runtime.clone(), dispatcher: Rc::clone(&dispatcher) };
            let network = Network::new(Rc::new(wire), dispatcher);
            let member =
                |n: u16| Member { replica: ReplicaId(n.into()), node: NodeId(n), voter: true };
            let shard = Descriptor {
                shard: A,
                range: KeyRange::inclusive(1, 200),
                epoch: Epoch { version: 1, conf_ver: 1 },
                members: (1..=nodes).map(member).collect(),
                joint: false,
            };
            let raft = raft_config(&RaftOptions {
                heartbeat_ms: 200,
                election_timeout_ms: (600, 1_200),
                pre_vote: true,
                snapshot_every: 64,
                log_kept: 16,
                writes_max: 64,
                leader_restore: false,
            });
            let options = NodeOptions {
                raft: raft.expect("the options are valid"),
                capacity: 0,
                timeouts: Timeouts::of(Duration::ZERO, Duration::ZERO),
                sleep_after,
            };
            let node = |n: u16| {
                let medium = ByteMedium { runtime: runtime.clone(), changes: Rc::default() };
                let disk = NodeDisk::with_medium(Rc::new(medium.clone()));
                disk.write(bootstrap::first_rows(NodeId(n), std::iter::once(&shard), false), None);
                let observers = (Trace::default(), Probe::default());
                let (runtime, network) = (runtime.clone(), network.clone());
                (Node::new(NodeId(n), runtime, network, disk, observers, options.clone()), medium)
            };
            let (nodes, media): (Vec<Node>, Vec<_>) = (1..=nodes).map(node).unzip();
            for node in &nodes {
                node.start(Origin::Bootstrap, |_| node.id() == NodeId(1));
            }
            Self { runtime: runtime.clone(), clock, network, nodes, media }
        })
    }

    /// Runs the nodes for `duration`, as a host with a real clock does: it runs all due tasks, then
    /// sleeps until the next timer.
    pub(crate) fn advance(&self, duration: Duration) {
        let end = self.clock.now() + duration;
        loop {
            let idle = self.runtime.run_due();
            let next = idle.map_or(end, |idle| self.clock.now() + idle);
            if next >= end {
                break;
            }
            self.clock.0.set(next);
        }
        self.clock.0.set(end);
    }

    /// Sends `request` to a node and returns the reply, if one arrives within a second.
    fn request(&self, node: u16, request: Request) -> Option<Reply> {
        self.requests(node, request, 1).pop()
    }

    /// Sends `request` to a node `count` times at once, and returns the replies that arrive within a second.
    pub(crate) fn requests(&self, node: u16, request: Request, count: usize) -> Vec<Reply> {
        let received = Rc::new(RefCell::new(Vec::new()));
        for _ in 0..count {
            let (network, received) = (self.network.clone(), Rc::clone(&received));
            self.runtime.spawn(Owner::WORLD, async move {
                let (to, ttl) = (Endpoint::Node(NodeId(node)), Duration::from_secs(1));
                let request = Message::Request(request);
                if let Ok(Message::Reply { reply, .. }) =
                    network.call(CLIENT, to, Some(A), request, ttl).await
                {
                    received.borrow_mut().push(reply);
                }
            });
        }
        self.advance(Duration::from_secs(1));
        received.take()
    }
}

impl Drop for TestCluster {
    fn drop(&mut self) {
        self.runtime.shutdown();
        self.network.shutdown();
    }
}

/// Given two nodes on the host above, when a client writes to the leader, then both nodes store the
/// write and the follower serves a read of it.
#[test]
fn two_nodes_run_on_a_custom_host() {
    let cluster = TestCluster::new(2);
    cluster.advance(Duration::from_millis(100));
    let change = Change::Put { value: 7 };
    let (client, key) = (crate::id::ClientId(1), crate::key::Key(50));
    let write = entry::Write { client, serial: 1, key, change, version: 1 };
    assert_eq!(cluster.request(1, Request::Write(write)), Some(Reply::Written(WriteAnswer::Done)));
    for (node, medium) in cluster.nodes.iter().zip(&cluster.media) {
        let keys = |disk: &NodeDisk| -> Vec<RowKey> {
            disk.scan(.., |rows| rows.map(|(key, _)| *key).collect())
        };
        assert_eq!(keys(&medium.disk()), keys(node.disk()), "the medium has all rows");
    }
    let mode = ReadMode { policy: ReadPolicy::ReadIndex, allow_follower: true };
    let read = Request::Read { key, version: 1, mode };
    assert_eq!(
        cluster.request(2, read),
        Some(Reply::Value(Some(7))),
        "the follower serves the read"
    );
}

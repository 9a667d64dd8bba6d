//! A few nodes in virtual time, for the tests of a single node. Messages arrive at once, and writes are durable at
//! once.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use crate::event::Origin;
use crate::id::{NodeId, ReplicaId, ShardId};
use crate::key::{Descriptor, Epoch, KeyRange, Member};
use crate::message::{Message, Reply, Request};
use crate::network::{Dispatcher, Envelope, Network, Wire};
use crate::node::{Node, NodeOptions};
use crate::probe::Probe;
use crate::raft::bootstrap;
use crate::raft::config::{RaftOptions, raft_config};
use crate::raft::types::NodeDisk;
use crate::runtime::{Owner, Runtime, WakeOrder};
use crate::timeouts::Timeouts;
use crate::trace::Trace;
use crate::traffic::Endpoint;

const A: ShardId = ShardId(1);
const CLIENT: Endpoint = Endpoint::Client(crate::id::ClientId(1));

struct DirectWire {
    runtime: Runtime,
    dispatcher: Rc<Dispatcher<Message>>,
}

impl Wire<Message> for DirectWire {
    fn carry(&self, envelope: Envelope<Message>) {
        let dispatcher = Rc::clone(&self.dispatcher);
        self.runtime.spawn(Owner::WORLD, async move {
            if let Ok(recipient) = dispatcher.recipient(&envelope) {
                recipient.deliver(envelope);
            }
        });
    }
}

/// Some nodes, with one shard that has a replica on each.
pub(super) struct TestCluster {
    pub(super) runtime: Runtime,
    network: Network<Message>,
    pub(super) nodes: Vec<Node>,
}

impl TestCluster {
    pub(super) fn new(nodes: u16) -> Self {
        Self::with_sleep(nodes, None)
    }

    /// Nodes whose shard falls asleep after that time without requests.
    pub(super) fn with_sleep(nodes: u16, sleep_after: Option<Duration>) -> Self {
        let runtime = Runtime::new(1, WakeOrder::Fifo);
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
            let raft = raft_config(&RaftOptions::default());
            let options = NodeOptions {
                raft: raft.expect("the options are valid"),
                capacity: 0,
                timeouts: Timeouts::of(Duration::ZERO, Duration::ZERO),
                sleep_after,
            };
            let node = |n: u16| {
                let disk = NodeDisk::immediate();
                disk.format(bootstrap::first_rows(NodeId(n), std::iter::once(&shard), false));
                let observers = (Trace::default(), Probe::default());
                let (runtime, network) = (runtime.clone(), network.clone());
                Node::new(NodeId(n), runtime, network, disk, observers, options.clone())
            };
            let nodes: Vec<Node> = (1..=nodes).map(node).collect();
            for node in &nodes {
                node.start(Origin::Bootstrap, |_| node.id() == NodeId(1));
            }
            Self { runtime: runtime.clone(), network, nodes }
        })
    }

    /// Runs the nodes for `duration`.
    pub(super) fn advance(&self, duration: Duration) {
        let end = self.runtime.now() + duration;
        while self.runtime.fire_next(end).is_some() {}
    }

    /// Sends `request` to a node `count` times at once, and returns the replies that arrive within a second.
    pub(super) fn requests(&self, node: u16, request: Request, count: usize) -> Vec<Reply> {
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

//! Range-sharded, multi-raft key-value storage on OpenRaft, modelled on TiKV.
//!
//! A [`Node`](node::Node) holds replicas of shards, [`Placement`](placement::Placement) splits, merges and moves the
//! shards, and a [`Client`](client::Client) reads and writes their keys. Keys and values are integers.
//!
//! This example starts three nodes in virtual time, and splits their shard:
//!
//! ```
//! use std::rc::Rc;
//! use std::time::Duration;
//!
//! use shardscope_core::event::Origin;
//! use shardscope_core::id::{NodeId, ShardId};
//! use shardscope_core::key::{Key, KeyRange};
//! use shardscope_core::message::{Message, ShardLocation};
//! use shardscope_core::network::{Dispatcher, Envelope, Network, Wire};
//! use shardscope_core::node::{Node, NodeOptions};
//! use shardscope_core::placement::{Placement, PlacementDisk};
//! use shardscope_core::probe::Probe;
//! use shardscope_core::raft::bootstrap;
//! use shardscope_core::raft::config::{RaftOptions, raft_config};
//! use shardscope_core::raft::types::NodeDisk;
//! use shardscope_core::runtime::{Owner, Runtime, WakeOrder};
//! use shardscope_core::timeouts::Timeouts;
//! use shardscope_core::trace::Trace;
//!
//! // This wire delivers each message at once. A real one would write it to a socket.
//! struct DirectWire(Runtime, Rc<Dispatcher<Message>>);
//!
//! impl Wire<Message> for DirectWire {
//!     fn carry(&self, envelope: Envelope<Message>) {
//!         let dispatcher = Rc::clone(&self.1);
//!         self.0.spawn(Owner::WORLD, async move {
//!             if let Ok(recipient) = dispatcher.recipient(&envelope) {
//!                 recipient.deliver(envelope);
//!             }
//!         });
//!     }
//! }
//!
//! let runtime = Runtime::new(7, WakeOrder::Fifo);
//! let dispatcher = Rc::new(Dispatcher::default());
//! let wire = DirectWire(runtime.clone(), Rc::clone(&dispatcher));
//! let network: Network<Message> = Network::new(Rc::new(wire), dispatcher);
//! let options = NodeOptions {
//!     raft: raft_config(&RaftOptions::default()).expect("the defaults are valid"),
//!     capacity: 0,
//!     timeouts: Timeouts::of(Duration::ZERO, Duration::ZERO),
//!     sleep_after: None,
//! };
//!
//! // One shard holds the keys 1 to 200. Its replicas have the ids 1 to 3.
//! let shards = bootstrap::first_shards(1, 3, KeyRange::inclusive(1, 200));
//! let placement = runtime.enter(Owner::WORLD, || {
//!     for id in [NodeId(1), NodeId(2), NodeId(3)] {
//!         let disk = NodeDisk::immediate();
//!         disk.format(bootstrap::first_rows(id, shards.iter(), false));
//!         let observers = (Trace::default(), Probe::default());
//!         let node = Node::new(id, runtime.clone(), network.clone(), disk, observers, options.clone());
//!         node.start(Origin::Bootstrap, |_| id == NodeId(1));
//!     }
//!     let known = [ShardLocation { descriptor: shards[0].clone(), leader: Some(NodeId(1)) }];
//!     let (disk, next_replica) = (PlacementDisk::immediate(), 4);
//!     Placement::new(runtime.clone(), network.clone(), Trace::default(), disk, &known, next_replica)
//! });
//! let run_for = |seconds: u64| {
//!     let end = runtime.now() + Duration::from_secs(seconds);
//!     while runtime.fire_next(end).is_some() {}
//! };
//!
//! run_for(1);
//! runtime.enter(Owner::WORLD, || placement.request_split(ShardId(1), Key(101)));
//! run_for(5);
//!
//! let ranges: Vec<KeyRange> = placement.shards().iter().map(|shard| shard.descriptor.range).collect();
//! assert_eq!(ranges, [KeyRange::inclusive(1, 100), KeyRange::inclusive(101, 200)]);
//! runtime.shutdown();
//! network.shutdown();
//! ```
//!
//! The example `split`, in `core/examples/split.rs`, adds a client and the machine's clock, and moves the new shard to
//! other nodes. Run it with `cargo run -p shardscope-core --example split`.
//!
//! # What a host provides
//!
//! This crate opens no sockets and no files. The program that hosts it implements up to three traits:
//!
//! | trait | purpose | without it |
//! | --- | --- | --- |
//! | [`network::Wire`] | carries messages | always required |
//! | [`runtime::Clock`] | tells the time | time is virtual, and jumps from timer to timer |
//! | [`disk::Medium`] | makes writes durable | the data is only in memory |
//!
//! To test the cluster under crashes, partitions and slow disks, use the crate `shardscope-sim`.

// The modules, from the top layer down. No module imports one above it.
//
// client, node        clients; one machine with its replicas, client requests and placement orders
// replica             one shard on one node
// placement, router   the cluster's scheduler; a client's cache of shard locations
// message             all messages between nodes, clients and placement
// raft                OpenRaft with its log store, state machine and transport
// disk, guard         rows in atomic batches; the evidence by which an old disk is recognized
// plant               planted bugs, in builds with that feature
//
// The other modules, such as `runtime`, `network` and `event`, come from `shardscope-runtime`.
// Items that only the simulator, the server and the tools need are public, but hidden from the documentation.

#![forbid(unsafe_code)]

// First, so that the macro `plant!` is defined in all other modules.
#[macro_use]
#[doc(hidden)]
pub mod plant;

pub mod client;
pub mod disk;
#[doc(hidden)]
pub mod guard;
pub mod message;
pub mod node;
mod operator;
pub mod placement;
pub mod raft;
pub mod replica;
#[doc(hidden)]
pub mod router;
pub mod timeouts;

#[doc(inline)]
pub use shardscope_runtime::{event, id, key, network, operation, probe, runtime, trace, traffic};

#[doc(hidden)]
pub use shardscope_runtime::{checker, majority, order, wire};

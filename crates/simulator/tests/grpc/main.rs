//! A key-value store on OpenRaft and tonic, tested as whole nodes. It is the example of `docs/whole-nodes.md`.
//!
//! Its network layer is correct unless a test plants a [`Bug`].
#![cfg(all(target_os = "linux", feature = "openraft-0.10", not(feature = "single-threaded")))]

mod bugs;
mod causes;
#[path = "../suite/film.rs"]
mod film;
mod framed;
mod limits;
mod network;
mod node;
#[path = "../suite/printed.rs"]
mod printed;
mod remarks;
mod rpc;
mod runs;
mod store;
mod workers;

use std::fmt;
use std::sync::Arc;

use openraft::BasicNode;
use openraft_simulator::Simulation;
use serde::{Deserialize, Serialize};

use bugs::Bug;
use network::{Client, Network};
use store::{Data, Store};

openraft::declare_raft_types!(pub(crate) TypeConfig: D = Request, R = usize);

const ADDRESSES: [&str; 3] = ["node-1:4000", "node-2:4000", "node-3:4000"];

/// Sets the value of a key.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Request {
    id: u64,
    key: u64,
    value: Arc<str>,
}

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "k{} = {:.20}", self.key, self.value)
    }
}

// The types are your type configuration, a node's disk, the log store and the state machine.
fn kv(network: Network) -> Simulation<TypeConfig, Store, Store, Store> {
    Simulation::whole_nodes(
        // The id and the `Node` of each member, and how to read its address.
        (1..).zip(ADDRESSES.map(BasicNode::new)),
        |node: &BasicNode| node.addr.clone(),
        // Runs a node: at the start and after each crash.
        async move |id: u64, disk: &Store| node::start(id, disk.clone(), network).await,
        // Generates a random request.
        |rng| Request { id: rng.next_u64(), key: rng.below(8), value: "small".into() },
    )
    .large_state(5 << 20, |n, bytes| Request { id: n, key: 8 + n, value: "x".repeat(bytes).into() })
    .same_state(async |store: &Store| store.data())
}

#[test]
fn survives_crashes() {
    kv(Network::default()).check(seeds());
}

#[test]
fn survives_power_losses() {
    kv(Network::default()).power_loss().check(seeds());
}

#[test]
fn the_client_gets_linearizable_responses() {
    kv(Network::default())
        .client(
            |_| Client::new(&ADDRESSES),
            async |client: &Client, request| client.write(request).await,
        )
        .model(|data: &mut Data, request, _index| data.apply(request))
        .check(seeds());
}

#[test]
fn the_guide_quotes_this_example() {
    let guide =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/whole-nodes.md"));
    let (guide, source) = (
        guide.expect("it exists"),
        [include_str!("main.rs"), include_str!("node.rs"), include_str!("runs.rs")].concat(),
    );
    let blocks = guide.split("```rust\n").skip(1).filter_map(|rest| rest.split("```").next());
    let parts: Vec<_> = blocks.flat_map(|block| block.split("\n\n")).collect();
    assert!(!parts.is_empty());
    parts.iter().for_each(|part| assert!(source.contains(part), "{part}"));
}

/// The variable `SEEDS` can ask for more, such as 2000.
fn seeds() -> u64 {
    std::env::var("SEEDS").map_or(3, |seeds| seeds.parse().expect("SEEDS is a number"))
}

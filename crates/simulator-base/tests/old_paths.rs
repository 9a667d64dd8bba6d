//! What moved out of this crate keeps its old path and its old methods.
#![allow(deprecated, reason = "the deprecated names are what is tested")]

use openraft_simulator_base::command::Command;
use openraft_simulator_base::error::CommandError;
use openraft_simulator_base::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use openraft_simulator_base::runtime::{Owner, RaftRuntime, Runtime, WakeOrder};
use openraft_simulator_base::statements::CAUGHT_UP_WITHIN;
use openraft_simulator_base::view::{LinkView, ReplicaView, RoleView};
use openraft_simulator_base::wire::{LinkOptions, Locations};
use shardscope_core::message::Message;
use shardscope_core::placement::LEARNER_LAG_MAX;
use shardscope_core::raft::types::NodeDisk;
use shardscope_core::replica::ReplicaStatus;
use shardscope_core::trace::Trace;
use shardscope_core::wire::SimulatedWire;

const _: Option<RaftRuntime> = None;
const _: () = assert!(CAUGHT_UP_WITHIN == LEARNER_LAG_MAX);

#[test]
fn a_wire_carries_out_commands_and_has_views() {
    let runtime = Runtime::new(1, WakeOrder::Fifo);
    let places = Locations::default();
    let options = LinkOptions { seed: 1, latency_ns: (1, 2), jitter_ns: 0, ns_per_byte: 0, places };
    runtime.enter(Owner::WORLD, || {
        let wire = SimulatedWire::<Message>::new(
            runtime.clone(),
            Trace::default(),
            options,
            Default::default(),
        );
        let isolate = |node| wire.carry_out(2, &Command::Isolate { node: NodeId(node) });
        assert_eq!(isolate(3), Some(Err(CommandError::NoSuchNode(NodeId(3), NodeId(2)))));
        assert_eq!(isolate(1), Some(Ok(())));
        let links: Vec<LinkView> = wire.link_views();
        assert_eq!(links.iter().filter(|link| link.cut).count(), 2);
    });
}

#[test]
fn a_status_is_read_from_a_disk_and_becomes_a_view() {
    let address = ReplicaAddress { shard: ShardId(1), node: NodeId(2), replica: ReplicaId(3) };
    let view = ReplicaView::from(&ReplicaStatus::from_disk(address, &NodeDisk::immediate()));
    assert_eq!((view.node, view.role), (2, RoleView::Uninitialized));
}

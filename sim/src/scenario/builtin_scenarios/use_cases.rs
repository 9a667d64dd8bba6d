//! Scenarios that show the benefits of sharding in throughput and latency.
//! `tests/native/use_cases.rs` measures them.

use std::time::Duration;

use super::Scenario;
use crate::narrator::Ending;
use crate::narrator::step::Background::{Hot, Slept, Woke};
use crate::narrator::step::Step::{Background, Election, Move, Request, Split};
use crate::narrator::step::{ElectionStep, MoveStep, RequestStep, SplitStep};
use crate::options::Options;
use crate::stage::Subject;
use shardscope_core::id::{ClientId, NodeId, ShardId};
use shardscope_core::key::Key;
use shardscope_core::placement::hot::AutoSplit;

pub(super) const HORIZONTAL_SCALING: Scenario = Scenario {
    name: "horizontal-scaling",
    title: "How much do more nodes help?",
    about: "Busy shards split and move to idle nodes, and throughput rises.",
    property: "S4 a split conserves · S1 ranges tile the key space",
    finds: None,
    speeds_up: true,
    script: "# many busy clients, one shard, one node that serves them\n\
             load on\n\
             wait 1500 ms # measure before the change\n\
             when split_applied # placement splits a shard that is hot for two seconds\n\
             wait 14 s # placement balances the nodes, one move at a time",
    options: || Options {
        clients: 32,
        think_ns: 1_000_000,
        auto_split: AutoSplit::Split,
        balance: true,
        ..Options::default()
    },
    stops: stops![
        "hot": Background(Hot(_)),
        "split": Split(_, SplitStep::Done { .. }),
        "leader"? Move(_, MoveStep::Balancing { is_replica: false, .. }),
        "split-again"? Split(_, SplitStep::Done { .. }),
        "replica": Move(_, MoveStep::Balancing { is_replica: true, .. }),
        "more": Move(_, MoveStep::Done { .. }),
        "third-split"? Split(_, SplitStep::Done { .. }),
        "move-3"? Move(_, MoveStep::Balancing { .. }),
        "move-4"? Move(_, MoveStep::Balancing { .. }),
        "move-5"? Move(_, MoveStep::Balancing { .. }),
        "move-6"? Move(_, MoveStep::Balancing { .. }),
    ],
    ending: Ending::Throughput(Duration::from_millis(1_500)),
};

pub(super) const LOAD_BALANCING: Scenario = Scenario {
    name: "load-balancing",
    title: "What if two nodes are idle?",
    about: "Shards move there, one at a time, until the load is even.",
    property: "S17 one membership change at a time · S9 replica ids grow",
    finds: None,
    speeds_up: true,
    script: "# five shards on n1, n2 and n3; n4 and n5 are idle\n\
             load on\n\
             wait 1500 ms # measure before the change\n\
             when balance_moves\n\
             wait 8 s # until the load is even",
    options: || Options {
        clients: 10,
        think_ns: 1_000_000,
        initial_shards: 5,
        // Two clients use each shard.
        client_keys: (0..10).map(|c| (Key(c / 2 * 40 + 1), Key(c / 2 * 40 + 40))).collect(),
        balance: true,
        ..Options::default()
    },
    stops: stops![
        "uneven": Move(_, MoveStep::Balancing { is_replica: true, .. }),
        "add": Move(_, MoveStep::SnapshotSent),
        "done": Move(_, MoveStep::Done { .. }),
        "next": Move(_, MoveStep::Balancing { .. }),
        "move-3"? Move(_, MoveStep::Balancing { .. }),
        "move-4"? Move(_, MoveStep::Balancing { .. }),
        "move-5"? Move(_, MoveStep::Balancing { .. }),
        "move-6"? Move(_, MoveStep::Balancing { .. }),
    ],
    ending: Ending::Throughput(Duration::from_millis(1_500)),
};

pub(super) const DATA_LOCALITY: Scenario = Scenario {
    name: "data-locality",
    title: "What if the data is far away?",
    about: "Half of the keys move close to the clients that use them.",
    property: "S16 linearizable histories · S11 destroyed stays destroyed",
    finds: None,
    speeds_up: true,
    script: "# n4 and n5 are 40 ms away from n1, n2 and n3; clients 3 and 4 are next to n5\n\
             load on\n\
             wait 1 s\n\
             split shard_a 101\n\
             when placement_reached\n\
             wait 2 s # measure before the change\n\
             move shard_b n5 n4\n\
             when placement_reached\n\
             wait 2 s # measure after it",
    options: || {
        let (low, high) = ((Key(1), Key(100)), (Key(101), Key(200)));
        Options {
            clients: 4,
            client_homes: [1, 2, 5, 5].map(NodeId).to_vec(),
            client_keys: vec![low, low, high, high],
            far_nodes: [4, 5].map(NodeId).to_vec(),
            far_latency_ns: 40_000_000,
            ..Options::default()
        }
    },
    stops: stops![
        "split": Split(_, SplitStep::Done { .. }),
        "request": Move(_, MoveStep::Requested { .. }),
        "learner": Move(_, MoveStep::SnapshotSent),
        "transfer": Move(_, MoveStep::Transferring { .. }),
        "far-vote": Election(_, ElectionStep::Won(_)),
        "near": Move(_, MoveStep::Done { .. }),
    ],
    ending: Ending::Latency(ClientId(3), Duration::from_secs(3)),
};

pub(super) const RESOURCE_ISOLATION: Scenario = Scenario {
    name: "resource-isolation",
    title: "What if other clients cause a long queue?",
    about: "Six busy clients get their own nodes, and the quiet client waits less.",
    property: "S10 destroyed is silent · S2 no overlap on a node",
    finds: None,
    speeds_up: true,
    script: "# client 1 uses keys 1 to 100, six busy clients use the others\n\
             split shard_a 101\n\
             when placement_reached\n\
             load on\n\
             wait 2 s # measure before the change\n\
             move shard_b n4 n5\n\
             when placement_reached\n\
             wait 2 s # measure after it",
    options: || Options {
        clients: 7,
        think_ns: 1_000_000,
        client_keys: [vec![(Key(1), Key(100))], vec![(Key(101), Key(200)); 6]].concat(),
        ..Options::default()
    },
    stops: stops![
        "shared": Split(_, SplitStep::Done { .. }),
        "request": Move(_, MoveStep::Requested { .. }),
        "moving": Move(_, MoveStep::SnapshotSent),
        "apart": Move(_, MoveStep::Done { .. }),
    ],
    ending: Ending::Latency(ClientId(1), Duration::from_secs(2)),
};

/// The shard that all clients use.
const BUSY: ShardId = ShardId(401);
/// The shard of the single write.
const USED_ONCE: ShardId = ShardId(750);

pub(super) const THOUSAND_ASLEEP: Scenario = Scenario {
    name: "thousand-asleep",
    title: "What do a thousand shards cost?",
    about: "Nothing while they are idle: all but the busy shard sleep.",
    property: "T1 answered in time",
    finds: None,
    speeds_up: true,
    script: "# a thousand shards, of which clients use one\n\
             load on\n\
             wait 1500 ms\n\
             write 15000 7 # a key of another shard\n\
             when replica_slept\n\
             wait 500 ms",
    options: || Options {
        initial_shards: 1_000,
        last_key: 20_000,
        client_keys: vec![(Key(8_001), Key(8_020)); 6],
        sleep_after_ms: 1_500,
        ..Options::default()
    },
    stops: stops![
        "wakes": Background(Woke(BUSY)),
        "another": Background(Woke(USED_ONCE)),
        "serves": Request(_, RequestStep::Answered),
        "sleeps": Background(Slept(USED_ONCE)),
    ],
    ending: Ending::Answer(
        |_| "Only the busy shard is awake. The other 999 **send nothing**.".into(),
        Some(Subject::Load),
    ),
};

//! Scenarios that show the benefits of sharding in throughput and latency.
//! `tests/native/use_cases.rs` measures them.

use std::time::Duration;

use super::{Benefit, Figure, Scenario, caption};
use crate::options::Options;
use shardscope_core::event::{EventKind, PlacementStep, Role};
use shardscope_core::id::{ClientId, NodeId, ShardId};
use shardscope_core::key::Key;
use shardscope_core::placement::hot::AutoSplit;

fn is_split(e: &EventKind) -> bool {
    matches!(e, EventKind::SplitApplied { .. })
}

fn is_balancing(e: &EventKind) -> bool {
    matches!(e, EventKind::BalanceMoves { .. })
}

fn adds_learner(e: &EventKind) -> bool {
    matches!(e, EventKind::PlacementStep { step: PlacementStep::AddLearner { .. }, .. })
}

fn is_finished(e: &EventKind) -> bool {
    matches!(e, EventKind::PlacementReached { .. })
}

pub(super) const HORIZONTAL_SCALING: Scenario = Scenario {
    name: "horizontal-scaling",
    title: "How much do more nodes help?",
    about: "Busy shards split and move to idle nodes, and throughput rises.",
    property: "S4 a split conserves · S1 ranges tile the key space",
    finds: None,
    speeds_up: true,
    benefit: Some(Benefit {
        figure: Figure::Throughput,
        measured_at: Duration::from_millis(1_500),
    }),
    script: "# eight busy clients, one shard, one node that serves them\n\
             load on\n\
             wait 1500 ms # measure before the change\n\
             when split_applied # placement splits a shard that is hot for two seconds\n\
             wait 12 s # placement balances the nodes, one move at a time",
    options: || Options {
        clients: 8,
        think_ns: 1_000_000,
        auto_split: AutoSplit::Split,
        balance: true,
        ..Options::default()
    },
    captions: &[
        caption(
            "hot",
            [
                "Eight clients send more than n1 can serve, and **wait in its queue**.",
                "The shard was hot in four reports in a row. Placement samples its keys to find the split that halves the load.",
            ],
            ["", "AutoSplitController, split.qps-threshold"],
            |e| matches!(e, EventKind::ShardHot { .. }),
        ),
        caption(
            "split",
            [
                "Two shards now, but **the same node** leads both.",
                "A split alone does not spread the load. But each shard can now move on its own.",
            ],
            ["raft.client_write(Proposal::Split)", "BatchSplit"],
            is_split,
        ),
        caption(
            "leader",
            [
                "One shard gets **another leader**, on a node that has a replica.",
                "That takes one round trip.",
            ],
            ["raft.trigger().transfer_leader(to)", "balance-hot-region"],
            |e| matches!(e, EventKind::BalanceMoves { replica: false, .. }),
        ),
        caption(
            "replica",
            [
                "A replica moves to **an idle node**.",
                "The new replica gets the data and then a vote, and the old one is deleted.",
            ],
            ["raft.append_membership(…)", "balance-region"],
            |e| matches!(e, EventKind::BalanceMoves { to: NodeId(4 | 5), .. }),
        ),
        caption(
            "more",
            [
                "Several nodes serve requests now, each for **its own keys**.",
                "The same eight clients now get a higher throughput. The Numbers panel shows the load of each shard.",
            ],
            ["", "operator finished"],
            is_finished,
        ),
    ],
};

pub(super) const LOAD_BALANCING: Scenario = Scenario {
    name: "load-balancing",
    title: "What if two nodes are idle?",
    about: "Shards move there, one at a time, until the load is even.",
    property: "S17 one membership change at a time · S9 replica ids grow",
    finds: None,
    speeds_up: true,
    benefit: Some(Benefit {
        figure: Figure::Throughput,
        measured_at: Duration::from_millis(1_500),
    }),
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
    captions: &[
        caption(
            "uneven",
            [
                "Three nodes do all the work, and **two are idle**.",
                "Each node reports its shards and its load. Placement moves one replica at a time to even them out.",
            ],
            ["", "StoreHeartbeat, balance schedulers"],
            is_balancing,
        ),
        caption(
            "add",
            [
                "A shard moves: **first, the new node gets a learner**.",
                "A learner has no vote, so no write waits for it.",
            ],
            ["raft.append_membership(…)", "AddLearner"],
            adds_learner,
        ),
        caption(
            "done",
            [
                "The learner becomes a voter, and the old replica is **deleted**.",
                "Before the next move, placement waits for reports that show the effect of this one.",
            ],
            ["raft.append_membership(…)", "operator finished"],
            is_finished,
        ),
        caption(
            "next",
            [
                "The **next move** follows, until no move would help.",
                "Placement balances the load first, then the number of replicas.",
            ],
            ["", "balance-hot-region, balance-region"],
            is_balancing,
        ),
    ],
};

pub(super) const DATA_LOCALITY: Scenario = Scenario {
    name: "data-locality",
    title: "What if the data is far away?",
    about: "Half of the keys move close to the clients that use them.",
    property: "S16 linearizable histories · S11 destroyed stays destroyed",
    finds: None,
    speeds_up: true,
    benefit: Some(Benefit {
        figure: Figure::Latency(ClientId(3)),
        measured_at: Duration::from_millis(3_000),
    }),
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
    captions: &[
        caption(
            "split",
            [
                "The keys that the remote clients use are now **a shard of their own**.",
                "Only a whole shard can be moved.",
            ],
            ["raft.client_write(Proposal::Split)", "BatchSplit"],
            is_split,
        ),
        caption(
            "learner",
            [
                "The data crosses the long distance only **once**.",
                "After that, requests need not go that far. shard_b moves to n5, next to those clients, and to n4.",
            ],
            ["RaftNetworkV2::full_snapshot", "SnapshotTask"],
            |e| matches!(e, EventKind::SnapshotInstalled { node: NodeId(4 | 5), .. }),
        ),
        caption(
            "transfer",
            [
                "**n5 takes over**, next to the remote clients.",
                "Once the old replicas are removed, their writes only travel between nodes that are close to each other.",
            ],
            ["raft.trigger().transfer_leader(to)", "TransferLeader"],
            |e| matches!(e, EventKind::TransferStarted { to: NodeId(5), .. }),
        ),
        caption(
            "far-vote",
            [
                "The votes must cross the distance, so **writes stop** for a moment.",
                "Until n1, n2 and n3 are removed, n5 needs one of them for its election and for each write. That takes several long round trips, and the timeline can show them as a short outage.",
            ],
            ["RaftNetworkV2::vote", "MsgRequestVote"],
            |e| matches!(e, EventKind::RoleChanged { node: NodeId(5), role: Role::Candidate, .. }),
        ),
        caption(
            "near",
            [
                "Clients 3 and 4 now get their answers from **nearby nodes**.",
                "Clients 1 and 2 did not notice the move.",
            ],
            ["raft.append_membership(…)", "placement rules"],
            is_finished,
        ),
    ],
};

pub(super) const RESOURCE_ISOLATION: Scenario = Scenario {
    name: "resource-isolation",
    title: "What if other clients cause a long queue?",
    about: "Six busy clients get their own nodes, and the quiet client waits less.",
    property: "S10 destroyed is silent · S2 no overlap on a node",
    finds: None,
    speeds_up: true,
    benefit: Some(Benefit {
        figure: Figure::Latency(ClientId(1)),
        measured_at: Duration::from_millis(2_000),
    }),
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
    captions: &[
        caption(
            "shared",
            [
                "Two shards share one node, so client 1 **waits behind busy clients**.",
                "The busy clients use different keys from client 1.",
            ],
            ["", "unified read pool, scheduler"],
            is_split,
        ),
        caption(
            "moving",
            ["The busy shard **moves away** while all clients continue.", "It moves to n4 and n5."],
            ["raft.append_membership(…)", "AddLearner"],
            adds_learner,
        ),
        caption(
            "apart",
            [
                "**n1 serves client 1 alone** now. The busy clients wait elsewhere.",
                "They no longer delay client 1.",
            ],
            ["raft.append_membership(…)", "placement rules"],
            |e| matches!(e, EventKind::ReplicaDestroyed { node: NodeId(1), .. }),
        ),
    ],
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
    benefit: None,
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
    captions: &[
        caption(
            "wakes",
            [
                "A thousand shards sleep, and clients use **one** of them.",
                "The shard that they use starts from disk. Its leader asks for votes at once, without an election timeout.",
            ],
            ["Raft::new(…)", "hibernated region"],
            |e| matches!(e, EventKind::ReplicaWoke { shard: BUSY, .. }),
        ),
        caption(
            "serves",
            [
                "The other 999 shards have **no timers and send nothing**.",
                "Nodes exchange one heartbeat for all of them. If a node is silent, the shards that it led wake and elect new leaders.",
            ],
            ["", "hibernate-regions"],
            |e| matches!(e, EventKind::Completed { .. }),
        ),
        caption(
            "another",
            [
                "A client writes one other key, and **its shard wakes** as well.",
                "The write takes a few more round trips than in a shard that is awake.",
            ],
            ["Raft::new(…)", "wake_up"],
            |e| matches!(e, EventKind::ReplicaWoke { shard: USED_ONCE, .. }),
        ),
        caption(
            "sleeps",
            [
                "That shard is idle again and **falls asleep**.",
                "Its leader asks the followers first: they sleep only if they have the whole log.",
            ],
            ["", "GroupState::Idle"],
            |e| matches!(e, EventKind::ReplicaSlept { shard: USED_ONCE, .. }),
        ),
    ],
};

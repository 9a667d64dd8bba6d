//! Scenarios with crashes, partitions, splits and moves.

use super::{Scenario, caption, is_elected};
use crate::options::Options;
use shardscope_core::event::{EventKind, OperationOutcome, Origin, PlacementStep, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::operation::Operation;

fn is_written(e: &EventKind) -> bool {
    matches!(
        e,
        EventKind::Completed { operation: Operation::Write(_), outcome: OperationOutcome::Ok, .. }
    )
}

pub(super) const LEADER_CRASH: Scenario = Scenario {
    name: "leader-crash",
    title: "What if the leader dies?",
    about: "n1 crashes. Writes stop until another node is elected.",
    property: "R1 election safety · R7 committed history",
    finds: None,
    speeds_up: false,
    benefit: None,
    script: "# n1 leads shard_a. Crash it and see who takes over.\n\
             phase 1\n\
             after 60 ms crash n1\n\
             when role_changed # a follower becomes a candidate\n\
             after 500 ms restart n1\n\
             wait 400 ms",
    options: Options::default,
    captions: &[
        caption(
            "down",
            [
                "**n1 crashes**, and all writes stop.",
                "Whatever its disk had not flushed is lost. Acknowledged writes are safe, because a second disk has them too.",
            ],
            ["", "store down"],
            |e| matches!(e, EventKind::NodeCrashed { .. }),
        ),
        caption(
            "elected",
            [
                "The others hear nothing from n1 and **elect a new leader**.",
                "They wait until n1's lease has expired, then for an election timeout. Then they vote: two of three are a majority.",
            ],
            ["Config::election_timeout, elect", "campaign"],
            is_elected,
        ),
        caption(
            "goes-on",
            [
                "The clients **find the new leader** and continue.",
                "A client that was waiting for a write retries it with the same serial number, so it is applied only once.",
            ],
            ["raft.client_write(operation)", "NotLeader"],
            is_written,
        ),
        caption(
            "back",
            [
                "n1 is back, as a **follower**.",
                "It starts with the vote and the log on its disk. It no longer claims to lead.",
            ],
            ["Raft::new(…) on what the disk holds", "peer recovered"],
            |e| matches!(e, EventKind::NodeStarted { .. }),
        ),
    ],
};

pub(super) const SPLIT_UNDER_LOAD: Scenario = Scenario {
    name: "split-under-load",
    title: "Can a shard split while clients write?",
    about: "Twelve clients keep writing. Not one request fails.",
    property: "S4 a split conserves · S16 linearizable histories",
    finds: None,
    speeds_up: false,
    benefit: None,
    script: "# twelve busy clients and a split\n\
             phase 1\n\
             after 50 ms split shard_a 101\n\
             when placement_reached # both halves have leaders\n\
             wait 400 ms",
    options: || Options { clients: 12, think_ns: 4_000_000, ..Options::default() },
    captions: &[
        caption(
            "proposed",
            [
                "The split waits **in the same log** as all writes.",
                "Later writes that still name the old shard are rejected, and clients send them again to the right one.",
            ],
            ["raft.client_write(Proposal::Split)", "BatchSplit"],
            |e| matches!(e, EventKind::SplitProposed { .. }),
        ),
        caption(
            "cut",
            [
                "Each replica splits **at the same key**.",
                "Each disk saves the whole change at once. A checker compares the data before the split with both halves after it.",
            ],
            ["RaftStateMachine::apply(entries)", "exec_batch_split"],
            |e| matches!(e, EventKind::SplitApplied { .. }),
        ),
        caption(
            "both-lead",
            [
                "The new shard has a leader after **one round trip**.",
                "The node that led before the split starts an election at once.",
            ],
            ["raft.trigger().elect(false)", "maybe_campaign"],
            |e| matches!(e, EventKind::RoleChanged { role: Role::Leader, shard: ShardId(2), .. }),
        ),
        caption(
            "repaired",
            [
                "Clients learn about the split **from the reply** that refuses them.",
                "The reply carries the shard's new key range, so they can retry at once.",
            ],
            ["ForwardToLeader, then the descriptors", "EpochNotMatch"],
            |e| matches!(e, EventKind::RouteRepaired { .. }),
        ),
    ],
};

pub(super) const STALE_ROUTE: Scenario = Scenario {
    name: "stale-route",
    title: "What if a client missed the split?",
    about: "It asks the wrong shard, gets the new key ranges, and asks the right one.",
    property: "S7 a stale epoch has no effect",
    finds: None,
    speeds_up: false,
    benefit: None,
    script: "# the clients are idle while the shard splits\n\
             phase 1\n\
             load off\n\
             after 200 ms split shard_a 101\n\
             when placement_reached\n\
             after 50 ms write 150 7 # client 1 still knows the old shard\n\
             wait 100 ms",
    options: Options::default,
    captions: &[
        caption(
            "split",
            [
                "The shard is split now, and **no client knows**.",
                "The clients were idle. They remember version 1 of shard_a, and it is version 2 now.",
            ],
            ["RaftStateMachine::apply(entries)", "RegionEpoch.version"],
            |e| matches!(e, EventKind::SplitApplied { .. }),
        ),
        caption(
            "repair",
            [
                "Client 1 asks **the wrong shard** and is corrected.",
                "Key 150 is no longer in shard_a. Nothing was written, and the answer contains the key ranges of both shards.",
            ],
            ["checked when proposed and when applied", "EpochNotMatch"],
            |e| matches!(e, EventKind::RouteRepaired { .. }),
        ),
        caption(
            "done",
            [
                "It asks **the right shard**, and the write succeeds.",
                "The retry has the same serial number as the first attempt. If that had succeeded after all, the shard would recognize it.",
            ],
            ["raft.client_write(operation)", "RawPut"],
            |e| matches!(e, EventKind::Completed { operation: Operation::Write(_), .. }),
        ),
    ],
};

pub(super) const LAGGING_LEARNER: Scenario = Scenario {
    name: "lagging-learner",
    title: "What if a learner falls too far behind?",
    about: "n4 is cut off for 2 s. Then it gets a snapshot, and no client has to wait.",
    property: "S18 learners never lead · R8 applied in order",
    finds: None,
    speeds_up: false,
    benefit: None,
    script: "# n4 joins and is cut off at once\n\
             phase 1\n\
             after 50 ms move shard_a n1 n2 n3 learners n4\n\
             when replica_started on n4 isolate n4\n\
             after 2 s heal # the log that n4 needs is deleted by now\n\
             when snapshot_installed on n4\n\
             wait 300 ms",
    options: Options::default,
    captions: &[
        caption(
            "joins",
            [
                "n4 joins as a learner, which **has no vote**.",
                "A write needs two of the three voters, whatever happens to n4.",
            ],
            ["raft.append_membership(…)", "AddLearner"],
            |e| {
                matches!(e, EventKind::PlacementStep { step: PlacementStep::AddLearner { .. }, .. })
            },
        ),
        caption(
            "room",
            [
                "n4 has created an empty replica, and then it is **cut off**.",
                "The replica has no data and serves no requests.",
            ],
            ["Raft::new(…) on an empty log", "maybe_create_peer"],
            |e| matches!(e, EventKind::ReplicaStarted { origin: Origin::Message, .. }),
        ),
        caption(
            "compacted",
            [
                "The others **keep writing** and delete the log that n4 needs.",
                "They keep a snapshot instead. A learner that is cut off delays no write.",
            ],
            ["Config::snapshot_policy, purge", "CompactLog"],
            |e| matches!(e, EventKind::SnapshotTaken { .. }),
        ),
        caption(
            "snapshot",
            [
                "n4 is back and gets **a snapshot of all data**.",
                "The log entries that it lacks have been purged, so the leader sends all keys, values and members at once.",
            ],
            ["RaftNetworkV2::full_snapshot", "SnapshotTask"],
            |e| matches!(e, EventKind::SnapshotInstalled { .. }),
        ),
    ],
};

pub(super) const MINORITY: Scenario = Scenario {
    name: "minority",
    title: "What if the leader is cut off?",
    about: "It may still believe that it leads. The majority elects another leader.",
    property: "R1 election safety · S16 linearizable histories",
    finds: None,
    speeds_up: false,
    benefit: None,
    script: "# cut the leader off from the others\n\
             phase 1\n\
             after 60 ms isolate n1\n\
             when role_changed on n2 # n2 votes in a higher term or leads\n\
             wait 1500 ms\n\
             heal\n\
             wait 600 ms",
    options: Options::default,
    captions: &[
        caption(
            "cut",
            [
                "**n1 is cut off**, so it can commit **no write**.",
                "It reaches no majority. Until its lease expires, it may still believe that it leads.",
            ],
            ["raft.get_read_linearizer(ReadPolicy::ReadIndex)", "leader lease"],
            |e| matches!(e, EventKind::LinkCut { .. }),
        ),
        caption(
            "other",
            [
                "n2 and n3 are the majority, and **one of them leads** now.",
                "n1 steps down as soon as it notices that it reaches no majority.",
            ],
            ["raft.trigger().elect", "campaign"],
            is_elected,
        ),
        caption(
            "writes",
            [
                "Writes continue **where the majority is**.",
                "n1 has not committed any write since it was cut off. Its clients send them to the new leader.",
            ],
            ["raft.client_write(operation)", "Propose"],
            is_written,
        ),
        caption(
            "healed",
            [
                "n1 is connected again and **follows the new leader**.",
                "The new leader's log overwrites the writes that only n1 has.",
            ],
            ["truncate_after, append", "become_follower"],
            |e| matches!(e, EventKind::LinksHealed {}),
        ),
    ],
};

pub(super) const MOVE_BACK: Scenario = Scenario {
    name: "move-back",
    title: "Can a shard move away and come back?",
    about: "Half of the keys move to n4 and n5, and back, while clients write.",
    property: "S9 replica ids grow · S11 destroyed stays destroyed",
    finds: None,
    speeds_up: false,
    benefit: None,
    script: "phase 1\n\
             phase 2\n\
             phase 3\n\
             phase 4 # shard_b is on n4 and n5 now\n\
             after 50 ms move shard_b n1 n2 n3 # and back\n\
             when placement_reached\n\
             wait 300 ms",
    options: Options::default,
    captions: &[
        caption(
            "gone",
            [
                "shard_b has moved away. The old nodes keep a **tombstone**.",
                "It holds the id of the deleted replica, so that a late message cannot create that replica again.",
            ],
            ["the node shuts the replica's Raft down", "PeerState::Tombstone"],
            |e| matches!(e, EventKind::PhaseCompleted { phase: 4 }),
        ),
        caption(
            "learn",
            [
                "The shard returns as **new replicas**. The old ones stay deleted.",
                "The new replicas have new ids. A message for an old id is told that the replica is gone.",
            ],
            ["raft.append_membership(…)", "AddLearner"],
            |e| {
                matches!(
                    e,
                    EventKind::PlacementStep {
                        step: PlacementStep::AddLearner { node: NodeId(1), .. },
                        ..
                    }
                )
            },
        ),
        caption(
            "joint",
            [
                "For a moment, **old and new voters must agree**.",
                "Each decision needs a majority of both, so the two groups can never decide different things.",
            ],
            ["raft.append_membership(…)", "EnterJoint"],
            |e| matches!(e, EventKind::PlacementStep { step: PlacementStep::Promote { .. }, .. }),
        ),
        caption(
            "back",
            [
                "shard_b **is back**, with every write acknowledged meanwhile.",
                "Now n4 and n5 have the tombstones.",
            ],
            ["raft.append_membership(…)", "RemovePeer"],
            |e| matches!(e, EventKind::PlacementReached { shard: ShardId(2) }),
        ),
    ],
};

pub(super) const CRASH_IN_SPLIT: Scenario = Scenario {
    name: "crash-in-split",
    title: "What if the leader dies in the middle of a split?",
    about: "Either the split is completed without n1, or it never happened. A shard is never half split.",
    property: "S1 ranges tile the key space · S4 a split conserves",
    finds: None,
    speeds_up: false,
    benefit: None,
    script: "# crash the leader between proposal and commit\n\
             phase 1\n\
             after 50 ms split shard_a 101\n\
             when split_proposed after 3 ms crash n1 # the entry is on its way\n\
             when split_applied\n\
             after 500 ms restart n1\n\
             wait 1500 ms # n1 gets both shards",
    options: Options::default,
    captions: &[
        caption(
            "proposed",
            [
                "n1 has **sent the split** to the others. None has confirmed it yet.",
                "It is a log entry like any other, and no majority has it yet.",
            ],
            ["raft.client_write(Proposal::Split)", "BatchSplit"],
            |e| matches!(e, EventKind::SplitProposed { .. }),
        ),
        caption(
            "crash",
            [
                "**n1 crashes** at this very moment.",
                "If another disk has the entry, the split can still happen. If not, it never happened.",
            ],
            ["", "store down"],
            |e| matches!(e, EventKind::NodeCrashed { .. }),
        ),
        caption(
            "leader",
            [
                "The new leader continues with **its own log**.",
                "If the log contains the split, the leader completes it. If not, placement requests it again.",
            ],
            ["RaftState, blank entry", "campaign"],
            is_elected,
        ),
        caption(
            "applied",
            [
                "The shard **splits** at the same key on every node that is up.",
                "Each disk saves the whole change at once, at the same log entry.",
            ],
            ["RaftStateMachine::apply(entries)", "exec_batch_split"],
            |e| matches!(e, EventKind::SplitApplied { .. }),
        ),
        caption(
            "again",
            [
                "n1 is back and has **the same two shards**.",
                "It applies the split from its own log, or gets a later snapshot.",
            ],
            ["RaftStateMachine::apply(entries)", "exec_batch_split"],
            |e| match e {
                EventKind::SplitApplied { node, .. }
                | EventKind::SnapshotInstalled { node, .. } => *node == NodeId(1),
                _ => false,
            },
        ),
    ],
};

//! Scenarios with reads: a correct one after a restart, and a stale one after clocks have jumped.

use super::{Scenario, caption, is_elected};
use crate::options::Options;
use shardscope_core::event::{EventKind, Role};
use shardscope_core::id::NodeId;
use shardscope_core::operation::{Operation, ReadFrom, ReadPolicy};

pub(super) const READ_AFTER_RESTART: Scenario = Scenario {
    name: "read-after-restart",
    title: "Can a leader serve a read 5 ms after its crash?",
    about: "No: it has to be elected again first.",
    property: "S16 linearizable histories",
    finds: None,
    speeds_up: false,
    benefit: None,
    script: "# n1 is down for less time than a lease lasts\n\
             after 500 ms write 42 1\n\
             when completed\n\
             after 50 ms crash n1\n\
             after 5 ms restart n1\n\
             read 42 # asks n1, as the client believes that it leads\n\
             when completed\n\
             wait 300 ms",
    options: Options::default,
    captions: &[
        caption(
            "wrote",
            [
                "Client 1 has written key 42, and the write **is acknowledged**.",
                "Two of three disks have it.",
            ],
            ["raft.client_write(operation)", "RawPut"],
            |e| matches!(e, EventKind::Completed { operation: Operation::Write(_), .. }),
        ),
        caption(
            "crash",
            [
                "**n1 crashes** and forgets that it leads.",
                "It also forgets its lease, the period in which no other node can lead. Both were only in memory.",
            ],
            ["", "store down"],
            |e| matches!(e, EventKind::NodeCrashed { .. }),
        ),
        caption(
            "restart",
            [
                "It is back after 5 ms. **Can it answer?** No.",
                "It cannot know what happened in the meantime, so it starts as a follower.",
            ],
            ["Raft::new(…) on what the disk holds", "leader lease is volatile"],
            |e| matches!(e, EventKind::NodeStarted { .. }),
        ),
        caption(
            "elected",
            [
                "There is a leader again. It **confirms its leadership** before it answers.",
                "It first commits an entry of its own, so it knows every earlier write.",
            ],
            ["raft.get_read_linearizer(ReadPolicy::ReadIndex)", "ReadIndex"],
            is_elected,
        ),
        caption(
            "answer",
            [
                "The read gets **the latest value**. It had to wait for the election.",
                "n1 could have answered faster, but perhaps with an old value.",
            ],
            ["raft.get_read_linearizer(ReadPolicy::ReadIndex)", "RawGet"],
            |e| matches!(e, EventKind::Completed { operation: Operation::Read, .. }),
        ),
    ],
};

pub(super) const STALE_LEASE_READ: Scenario = Scenario {
    name: "stale-lease-read",
    title: "Can a client read an old value?",
    about: "With lease reads, yes: two clocks jump, and a lease ends too early. The checkers find it.",
    property: "S16 linearizable histories",
    finds: Some("S16"),
    speeds_up: false,
    benefit: None,
    script: "# n1 keeps its lease, but for n2 and n3 it has ended\n\
             write 42 1\n\
             when completed isolate n1\n\
             after 10 ms set_clock n2 offset_ns=4s drift_ppm=0\n\
             set_clock n3 offset_ns=4s drift_ppm=0\n\
             write 42 2\n\
             read 42\n\
             wait 3 s",
    options: || Options {
        clients: 1,
        // A lease lasts for the longer timeout. The election, the write and the read must fit into it.
        election_timeout_ms: (500, 2_400),
        read_policy: ReadPolicy::Lease,
        read_from: ReadFrom::Follower,
        ..Options::default()
    },
    captions: &[
        caption(
            "lease",
            [
                "n2 and n3 promise n1 to **elect no other leader** for a while.",
                "This promise is a lease. While it lasts, n1 answers reads without asking the others. This run uses such reads.",
            ],
            ["raft.get_read_linearizer(ReadPolicy::LeaseRead)", "LeaseRead"],
            |e| matches!(e, EventKind::Completed { operation: Operation::Write(_), .. }),
        ),
        caption(
            "cut",
            [
                "**n1 is cut off** from the others. Its client can still reach it.",
                "Its lease is still valid.",
            ],
            ["", "leader lease"],
            |e| matches!(e, EventKind::LinkCut { .. }),
        ),
        caption(
            "jump",
            [
                "The clocks of n2 and n3 jump ahead, so for them **the lease has ended**.",
                "Each node measures the lease with its own clock.",
            ],
            ["", "leader lease"],
            |e| matches!(e, EventKind::ClockSet { node: NodeId(3), .. }),
        ),
        caption(
            "other",
            [
                "So they **elect another leader**, while n1 still relies on its lease.",
                "Now both leaders answer reads.",
            ],
            ["raft.trigger().elect", "campaign"],
            |e| match e {
                EventKind::RoleChanged { node, role: Role::Leader, .. } => *node != NodeId(1),
                _ => false,
            },
        ),
        caption(
            "overwritten",
            [
                "The new leader **overwrites** key 42 and acknowledges the write.",
                "The value is 2 now.",
            ],
            ["raft.client_write(operation)", "Propose"],
            |e| matches!(e, EventKind::Completed { operation: Operation::Write(_), .. }),
        ),
        caption(
            "stale",
            [
                "The client reads from n1 and gets **the old value**.",
                "The value was overwritten before the read began. In all other scenarios the leader asks a majority first, which is safe.",
            ],
            ["raft.get_read_linearizer(ReadPolicy::LeaseRead)", "LeaseRead"],
            |e| matches!(e, EventKind::Completed { operation: Operation::Read, .. }),
        ),
    ],
};

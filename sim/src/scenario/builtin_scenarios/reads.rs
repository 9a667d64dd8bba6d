//! Scenarios with reads: a correct one after a restart, and a stale one after clocks have jumped.

use super::Scenario;
use crate::narrator::Ending;
use crate::narrator::step::Background::{ClocksAhead, Crashed, Isolated, Restarted};
use crate::narrator::step::Step::{Background, Election, Request};
use crate::narrator::step::{ElectionStep, RequestStep};
use crate::options::Options;
use shardscope_core::operation::{ReadFrom, ReadPolicy};

pub(super) const READ_AFTER_RESTART: Scenario = Scenario {
    name: "read-after-restart",
    title: "Can a leader serve a read 5 ms after its crash?",
    about: "No: it has to be elected again first.",
    property: "S16 linearizable histories",
    finds: None,
    speeds_up: false,
    script: "# n1 is down for less time than a lease lasts\n\
             after 500 ms write 42 1\n\
             when completed\n\
             after 50 ms crash n1\n\
             after 5 ms restart n1\n\
             read 42 # asks n1, as the client believes that it leads\n\
             when completed\n\
             wait 300 ms",
    options: Options::default,
    stops: stops![
        "wrote": Request(_, RequestStep::Answered),
        "crash": Background(Crashed(_)),
        "restart": Background(Restarted(_)),
        "silence"? Election(_, ElectionStep::Silence(_)),
        "elected": Election(_, ElectionStep::Won(_)),
        "answer": Request(_, RequestStep::Answered),
    ],
    ending: Ending::Answer(
        |_| "No. The read **waited for an election**, and then got the latest value.".into(),
        None,
    ),
};

pub(super) const STALE_LEASE_READ: Scenario = Scenario {
    name: "stale-lease-read",
    title: "Can a client read an old value?",
    about: "With lease reads, yes: two clocks jump, and a lease ends too early. The checkers find it.",
    property: "S16 linearizable histories",
    finds: Some("S16"),
    speeds_up: false,
    script: "# n1 keeps its lease, but for n2 and n3 it has ended\n\
             write 42 1\n\
             when completed after 1 ms isolate n1\n\
             after 9 ms set_clock n2 offset_ns=4s drift_ppm=0\n\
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
    stops: stops![
        "lease": Request(_, RequestStep::Answered),
        "cut": Background(Isolated(_)),
        "jump": Background(ClocksAhead(nodes)) if nodes.len() == 2,
        "other": Election(_, ElectionStep::Won(_)),
        "overwritten": Request(_, RequestStep::Answered),
        "stale": Request(read, _) if read.missed_value.is_some(),
    ],
    ending: Ending::Answer(
        |_| "Yes: n1 **trusted its lease**, and answered without asking the others.".into(),
        None,
    ),
};

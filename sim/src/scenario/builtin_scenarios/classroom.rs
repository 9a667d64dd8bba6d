//! The classroom: a small cluster in which nothing happens unless the teacher does it.

use super::Scenario;
use super::lessons::{COMMON, one_entry_at_a_time};
use crate::command::Command;
use crate::narrator::Cue;
use crate::narrator::Words::Own;
use crate::options::Options;

pub(super) const CLASSROOM: Scenario = Scenario {
    name: "classroom",
    title: "The classroom",
    about: "Five voters, four keys and one client. You crash nodes, build walls, and decide who times out.",
    script: "after 100 ms hold_timers\nwait 1 ms",
    // A new leader has flushed its first entry before that reaches a follower, and a teacher can act in between.
    // A leader behind a wall takes writes until its lease ends, which must take several actions.
    options: || Options {
        flush_latency_ns: 400_000,
        election_timeout_ms: (1_500, 3_000),
        ..one_entry_at_a_time()
    },
    stops: lesson_stops![
        Both "ending": Cue::Command(&Command::HoldTimers) => Own(
            "All **timers are held**, so you decide who starts an election.",
            "A node's switch crashes it. The handle between two nodes builds a wall. A click on a follower's ring \
             makes it time out, and start an election. Each message carries one entry, as in the Raft paper's \
             figure 8.",
        ),
    ],
    ..COMMON
};

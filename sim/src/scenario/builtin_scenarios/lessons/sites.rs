//! The lesson about two and three data centres.

use super::{COMMON, Choice, Lesson, Scenario, guess, trap};
use crate::command::Command as C;
use crate::narrator::Claim::Measured as Holds;
use crate::narrator::Cue::{Command, Measure};
use crate::narrator::Words::{Measured, Own};
use crate::narrator::{Measurements, Prediction, Variant, Words};
use crate::options::Options;
use shardscope_core::id::NodeId;

/// The site of each node.
const SITES: [u16; 5] = [1, 1, 2, 2, 3];

/// So many nodes in their sites, which are 20 ms apart. One client near the first site writes. More would also wait
/// for each other, because a leader sends a follower one message at a time.
pub(in crate::scenario) fn in_sites(nodes: u16) -> Options {
    Options {
        nodes,
        clients: 1,
        client_homes: vec![NodeId(1)],
        far_latency_ns: 20_000_000,
        link_latency_ns: (1_000_000, 1_000_000),
        node_capacity: 0,
        write_percent: 100,
        think_ns: 90_000_000,
        replace_after_ms: 0,
        sites: SITES[..nodes.into()].to_vec(),
        ..Options::default()
    }
}

/// The latency of a layout, and the sites without which it has stopped. `tests` has a stop for each site.
fn result(run: &Measurements, name: &str, layout: &str, tests: &[&str]) -> String {
    let needed: Vec<_> = (1..).zip(tests).filter(|(_, stop)| !run.at(stop).is_writable).collect();
    let needs = match needed[..] {
        [] => "can lose any site".into(),
        [(site, _)] => format!("needs site {site}"),
        _ => "needs both sites".into(),
    };
    format!("{name} voters: {}, {needs}", run.at(layout).latency())
}

fn with_two_sites(run: &Measurements) -> Vec<String> {
    vec![
        result(run, "2+1", "layout", &["first-off", "second-off"]),
        // With two voters each, the sites are alike, so one test stands for both.
        result(run, "2+2", "even", &["even-off"; 2]),
    ]
}

fn with_three_sites(run: &Measurements) -> Vec<String> {
    vec![result(run, "1+1+1", "layout", &["first-off", "second-off", "third-off"])]
}

const NEAR: Words = Measured(
    |run| format!("Site 1 has **two of three voters**, so a write takes {}.", run.now().latency()),
    "The leader has its majority there, and does not wait for the distant replica. The client is near site 1, but \
     outside it, so it keeps running when that site fails.",
);

pub(super) const DATA_CENTRES: Lesson = Lesson {
    scenario: Scenario {
        name: "data-centres",
        title: "I have two data centres. What if one fails?",
        about: "At most one of two sites has a majority. You need three to survive the loss of any site.",
        script: "after 100 ms load on\n\
                 after 1400 ms load on\n\
                 after 100 ms crash n3\n\
                 crash n4\n\
                 after 1 s load on\n\
                 after 100 ms restart n3\n\
                 restart n4\n\
                 after 1 s crash n1\n\
                 crash n2\n\
                 after 5 s load on\n\
                 after 100 ms restart n1\n\
                 restart n2\n\
                 after 4 s move shard_a n1 n2 n3 n4\n\
                 after 1 s transfer_leader shard_a n1\n\
                 after 2 s load on\n\
                 after 100 ms crash n3\n\
                 crash n4\n\
                 after 3 s load on\n\
                 after 100 ms load on\n\
                 wait 10 us",
        options: || in_sites(4),
        stops: lesson_stops![
            Both "layout": Measure(_) => NEAR,
            Both "second-off": Measure(_) => Measured(
                |run| format!("Site 2 is off, and {}.", run.now().writes()),
                "Site 1 has a majority on its own.",
            ),
            Both "change": Command(C::Crash { node: NodeId(2) }) => Own(
                "Site 2 is back, and now **site 1** goes off.",
                "n3 in site 2 has a replica, and will soon miss its leader.",
            ),
            Both "first-off": Measure(_) => Measured(
                |run| format!("Five seconds later, {}.", run.now().writes()),
                "n3 cannot tell a dead site from a broken link. If it took over alone, both sites could accept \
                 different writes. It may also lack the last writes that site 1 has acknowledged.",
            ),
            Both "even": Measure(_) => Measured(
                |run| format!("With **two voters in each site**, a write takes {}.", run.now().latency()),
                "A majority of four is three, so every write waits for the other site.",
            ),
            Both "even-off": Measure(_) => Measured(
                |run| format!("Now site 2 is needed too: without it, {}.", run.now().writes()),
                "Half of the voters is not a majority. An even split is slower, and survives the loss of neither site.",
            ),
            Both "ending": Measure(_) => Own(
                "With two sites, **at least one** of them must never fail.",
                "Two sites cannot both have more than half of the voters. To go on with the smaller one, an operator \
                 has to start a new group from its data, which may lack acknowledged writes.",
            ),
        ],
        ..COMMON
    },
    rule: None,
    choice: Some(Choice {
        label: "Add a third site",
        about: "One voter in each of three sites",
        headings: ["Two sites", "Three sites"],
        results: [with_two_sites, with_three_sites],
        scenario: Scenario {
            name: "three-data-centres",
            title: "What does a third data centre cost?",
            about: "The shard survives the loss of any site, and each write waits for a distant one.",
            script: "after 100 ms load on\n\
                     after 1400 ms load on\n\
                     after 100 ms move shard_a n1 n3 n5\n\
                     after 2500 ms load on\n\
                     after 100 ms crash n5\n\
                     after 1 s load on\n\
                     after 100 ms restart n5\n\
                     after 1 s crash n3\n\
                     crash n4\n\
                     after 1 s load on\n\
                     after 100 ms restart n3\n\
                     restart n4\n\
                     after 1 s crash n1\n\
                     crash n2\n\
                     after 6 s load on\n\
                     after 100 ms restart n1\n\
                     restart n2\n\
                     after 1 s transfer_leader shard_a n1\n\
                     after 2 s load on\n\
                     wait 10 us",
            options: || in_sites(5),
            stops: lesson_stops![
                Both "near": Measure(_) => NEAR,
                Both "change": Command(C::Move { .. }) => Own(
                    "One voter moves to site 3, so that **each site has one**.",
                    "The leader stays in site 1, next to the client. A message to another site takes 20 ms.",
                ),
                Both "layout": Measure(_) => Measured(
                    |run| format!("Each write waits for **another site**, and takes {}.", run.now().latency()),
                    "No site has a majority, so a write must cross a distant link and come back. It waits only for the \
                     faster of the two other sites.",
                ),
                Both "third-off": Measure(_) => Measured(
                    |run| format!("Site 3 is off, and {}.", run.now().writes()),
                    "Sites 1 and 2 are a majority.",
                ),
                Both "second-off": Measure(_) => Measured(
                    |run| format!("Site 3 is back, site 2 is off, and {}.", run.now().writes()),
                    "Sites 1 and 3 are a majority too.",
                ),
                Both "first-off": Measure(_) => Measured(
                    |run| format!("Now site 1 is off. After an election, {}.", run.now().writes()),
                    "The new leader has every acknowledged write. It is far from the client, so each write now takes \
                     two distant round trips.",
                ),
                Both "ending": Measure(_) => Measured(
                    |run| format!("Now **any one site** may fail, but each write takes {}.", run.now().latency()),
                    "No layout avoids this price: a write survives the loss of its site only if another site has it. \
                     It helps if two of the three are close together.",
                ),
            ],
            ..COMMON
        },
    }),
    predictions: &[
        Prediction {
            variant: Variant::With,
            stops: ("change", "first-off"),
            question: "Does site 2 take over?",
            guesses: &[
                trap(
                    "Yes, after an election",
                    Holds(|run| run.now().is_writable),
                    "Site 2 had only one of three voters, and an election needs two.",
                ),
                guess(
                    "No, writes stop",
                    Holds(|run| !run.now().is_writable),
                    "Site 2 had only one of three voters, which is not a majority.",
                    "Site 2 has elected a leader.",
                ),
            ],
        },
        Prediction {
            variant: Variant::Without,
            stops: ("change", "layout"),
            question: "How long will a write take?",
            guesses: &[
                trap(
                    "As long as before",
                    Holds(|run| run.now().latency_ns < 20_000_000),
                    "The leader alone is not a majority, and the next voter is 20 ms away.",
                ),
                guess(
                    "About 40 ms",
                    Holds(|run| (20_000_000..60_000_000).contains(&run.now().latency_ns)),
                    "That is one round trip to another site.",
                    "This run has other delays too.",
                ),
                trap(
                    "About 80 ms",
                    Holds(|run| run.now().latency_ns >= 60_000_000),
                    "The leader sends both copies at the same time, and needs only one reply.",
                ),
            ],
        },
    ],
    explains: &[],
};

//! The lesson about what more replicas cost, and what they are good for.

use super::{COMMON, Choice, Lesson, Scenario, busy_cluster, guess, trap};
use crate::command::Command as C;
use crate::narrator::Claim::Measured as Holds;
use crate::narrator::Cue::{Command, Measure};
use crate::narrator::Words::{Measured, Own};
use crate::narrator::{Measurements, Prediction, Variant, Words};
use shardscope_core::client::KeyPattern;

/// Both runs begin with three replicas, change their layout, and lose the same two followers.
macro_rules! script {
    ($change:literal) => {
        concat!(
            "after 100 ms load on\n\
             after 1900 ms load on\n\
             after 100 ms ",
            $change,
            "\nafter 2 s load on\n\
             after 100 ms crash n2\n\
             after 1 s load on\n\
             after 100 ms crash n3\n\
             after 3 s load on\n\
             after 100 ms load on\n\
             wait 10 us"
        )
    };
}

fn crashes_survived(run: &Measurements) -> &'static str {
    let survived = run.iter().filter(|it| it.is_writable).map(|it| it.down.len());
    ["no crash", "one crash", "two crashes"][survived.max().unwrap_or(0).min(2)]
}

fn results(run: &Measurements) -> Vec<String> {
    vec![
        format!("{} → {} requests/s", run.at("before").rate, run.at("after").rate),
        format!("Survives {}", crashes_survived(run)),
    ]
}

const BEFORE: Words = Measured(
    |run| format!("One shard with **three replicas** serves {} requests/s.", run.now().rate),
    "All requests are writes, and the leader n1 is as busy as it can be. n4 and n5 are idle.",
);

pub(super) const MORE_REPLICAS: Lesson = Lesson {
    scenario: Scenario {
        name: "more-replicas",
        title: "I added replicas. Why did it get slower?",
        about: "The one leader sends more copies of each write. Replicas add safety, and shards add throughput.",
        script: script!("move shard_a n1 n2 n3 n4 n5"),
        options: || busy_cluster(KeyPattern::Hashed),
        stops: lesson_stops![
            Both "before": Measure(_) => BEFORE,
            Both "change": Command(C::Move { .. }) => Own(
                "The idle nodes get **two more replicas** of that shard.",
                "All five nodes will store every key.",
            ),
            Both "after": Measure(_) => Measured(
                |run| format!("Five replicas are **slower**: {} requests/s.", run.now().rate),
                "n1 still handles every write, and now sends four copies instead of two. A learner costs it as much as \
                 a voter. The model charges what we measured on real processes.",
            ),
            Both "one-down": Measure(_) => Measured(
                |run| format!("n2 has crashed, and {}.", run.now().writes()),
                "A write needs three of five replicas.",
            ),
            Both "two-down": Measure(_) => Measured(
                |run| format!("n3 has crashed too, and {}.", run.now().writes()),
                "The remaining three are still a majority. With three replicas, the shard would have stopped here.",
            ),
            Both "ending": Measure(_) => Measured(
                |run| format!("Five replicas survive **{}**, but serve fewer writes.", crashes_survived(run)),
                "Every replica stores every write of its shard, so more replicas do not share the work. They can help with reads, \
                 if followers serve those.",
            ),
        ],
        ..COMMON
    },
    rule: None,
    choice: Some(Choice {
        label: "Add shards instead",
        about: "The same five nodes, with three shards",
        headings: ["Five replicas", "Three shards"],
        results: [results; 2],
        scenario: Scenario {
            name: "more-shards",
            title: "What if I add shards instead of replicas?",
            about: "Several leaders divide the writes, but each shard survives only one crash.",
            script: script!(
                "split shard_a 68\n\
                 after 300 ms split shard_b 135\n\
                 after 300 ms move shard_b n4 n2 n5\n\
                 move shard_c n5 n3 n1\n\
                 after 500 ms transfer_leader shard_c n5"
            ),
            options: || busy_cluster(KeyPattern::Hashed),
            stops: lesson_stops![
                Both "before": Measure(_) => BEFORE,
                Both "change": Command(C::Split { .. }) => Own(
                    "The shard splits into **three shards**, with three replicas each.",
                    "The idle nodes will lead the two new shards.",
                ),
                Both "after": Measure(_) => Measured(
                    |run| format!("Three shards are **faster**: {} requests/s.", run.now().rate),
                    "Each leader handles a third of the writes. A node holds replicas of several shards, so load can \
                     move in small pieces.",
                ),
                Both "one-down": Measure(_) => Measured(
                    |run| format!("n2 has crashed, and {}.", run.now().writes()),
                    "Each shard still has at least two of its three replicas.",
                ),
                Both "two-down": Measure(_) => Measured(
                    |run| format!("n3 has crashed too, and {}.", run.now().writes()),
                    "shard_a has lost two of three replicas. The other shards could serve, but each client soon needs a \
                     key of shard_a, and waits for it.",
                ),
                Both "ending": Measure(_) => Measured(
                    |run| format!("Three shards serve more writes, but survive only **{}**.", crashes_survived(run)),
                    "Choose the number of replicas by the failures that you must survive, and the number of shards by \
                     the load. The more shards there are, the likelier it is that two crashes hit the same one.",
                ),
            ],
            ..COMMON
        },
    }),
    predictions: &[Prediction {
        variant: Variant::Both,
        stops: ("change", "after"),
        question: "What happens to the throughput?",
        guesses: &[
            guess(
                "It rises",
                Holds(|run| run.rate_percent_of("before") > 105),
                "Three leaders divide the writes.",
                "The one leader still handles every write, and now sends more copies of it.",
            ),
            trap(
                "It stays the same",
                Holds(|run| (95..=105).contains(&run.rate_percent_of("before"))),
                "Throughput depends on how many leaders there are, and how many copies each one sends.",
            ),
            guess(
                "It falls",
                Holds(|run| run.rate_percent_of("before") < 95),
                "The one leader sends more copies of each write.",
                "No leader has more followers than before, and there are three leaders now.",
            ),
        ],
    }],
    explains: &[],
};

//! The lesson about keys that only increase.

use super::{COMMON, Choice, Lesson, Scenario, busy_cluster, guess, trap};
use crate::command::Command as C;
use crate::narrator::Claim::Measured as Holds;
use crate::narrator::Cue::{Command, Event, Measure};
use crate::narrator::Words::{Measured, Own};
use crate::narrator::{Measurements, Prediction, Variant};
use crate::options::Options;
use shardscope_core::client::KeyPattern;
use shardscope_core::event::EventKind as E;
use shardscope_core::operation::Operation;

/// Both runs split and move at the same keys and times, and differ only in their scan.
macro_rules! script {
    ($scan:literal) => {
        concat!(
            "after 100 ms load on\n\
             after 1900 ms load on\n\
             after 2 s split shard_a 4001 # the newest key, if ids are not hashed\n\
             after 300 ms move shard_b n4 n2 n5\n\
             after 2200 ms load on\n\
             after 1500 ms split shard_b 8001\n\
             after 300 ms move shard_c n5 n3 n1\n\
             after 2200 ms load on\n\
             after 1 ms ",
            $scan,
            "\nafter 1200 ms load on\n\
             wait 10 us"
        )
    };
}

/// A key for each millisecond of the run.
fn with_keys(pattern: KeyPattern) -> Options {
    Options { last_key: 12_000, ..busy_cluster(pattern) }
}

fn results(run: &Measurements) -> Vec<String> {
    vec![
        format!("{} → {} requests/s", run.at("one").rate, run.at("three").rate),
        format!("A scan asks {} of 3 shards", run.scanned_shards()),
    ]
}

pub(super) const INCREASING_KEYS: Lesson = Lesson {
    scenario: Scenario {
        name: "increasing-keys",
        title: "My keys only increase. Why is one node always hot?",
        about: "All new keys land in the last shard, however often it splits. Hashing spreads them, at a price.",
        script: script!("scan 10400 12001"),
        options: || with_keys(KeyPattern::Increasing),
        stops: lesson_stops![
            Both "one": Measure(_) => Measured(
                |run| format!("Each key is a **timestamp**. One leader serves {} requests/s.", run.now().rate),
                "Ids from a counter behave in the same way. All clients write the newest keys, so the hot spot moves to \
                 the right.",
            ),
            Both "split": Command(C::Split { .. }) => Own(
                "The shard **splits at the hot spot**, and does so again later.",
                "This is where a split by load would cut. Each new shard gets a leader on another node.",
            ),
            Both "two": Measure(_) => Measured(
                |run| format!("The hot spot has **moved into shard_b**: still {} requests/s.", run.now().rate),
                "All writes now go to shard_b. Nobody will write to shard_a again, so its leader is idle.",
            ),
            Both "three": Measure(_) => Measured(
                |run| format!("Three shards, but **one hot node**: {} requests/s.", run.now().rate),
                "A split divides the keys that exist. All future keys lie to the right of every cut.",
            ),
            Both "scan": Event(E::Completed { operation: Operation::Scan { .. }, .. }) => Measured(
                |run| format!("A client wants the newest ten rows, and asks **{} of 3** shards.", run.scanned_shards()),
                "Neighbouring keys are stored together, so a scan is cheap. That is why databases shard by range.",
            ),
            Both "ending": Measure(_) => Measured(
                |run| format!("Splits **do not help**: {} requests/s before, and {} after.", run.at("one").rate, run.at("three").rate),
                "The sharding layer cannot spread keys that only increase. The application has to choose other keys.",
            ),
        ],
        ..COMMON
    },
    rule: None,
    choice: Some(Choice {
        label: "Hash the ids",
        about: "The same splits, with hashed keys",
        headings: ["Timestamps", "Hashed"],
        results: [results; 2],
        scenario: Scenario {
            name: "increasing-keys-hashed",
            title: "My keys only increase. What if I hash them?",
            about: "The load spreads over all shards, but a scan has to ask all of them.",
            script: script!("scan 1 12001"),
            options: || with_keys(KeyPattern::Hashed),
            stops: lesson_stops![
                Both "one": Measure(_) => Measured(
                    |run| format!("Each key is a **hash** of the id. One leader serves {} requests/s.", run.now().rate),
                    "The clients compute the hash. The cluster is the same as before, and still stores ranges of keys.",
                ),
                Both "split": Command(C::Split { .. }) => Own(
                    "The shard **splits at the same keys**, now and again later.",
                    "Each new shard gets a leader on another node.",
                ),
                Both "two": Measure(_) => Measured(
                    |run| format!("**Both shards** get writes, and serve {} requests/s.", run.now().rate),
                    "shard_b has two thirds of the keys, so its leader is the limit.",
                ),
                Both "three": Measure(_) => Measured(
                    |run| format!("Three leaders **share the load**: {} requests/s.", run.now().rate),
                    "That is less than three times as much, because each node also follows other shards.",
                ),
                Both "scan": Event(E::Completed { operation: Operation::Scan { .. }, .. }) => Measured(
                    |run| format!("A client wants the newest ten rows, and asks **{} of 3** shards.", run.scanned_shards()),
                    "The hash has destroyed the order, so the newest rows can be anywhere. Here the client reads all \
                     keys. An index in each shard would save reading, but every shard must still be asked.",
                ),
                Both "ending": Measure(_) => Measured(
                    |run| format!("Splits **help** now: {} requests/s before, and {} after.", run.at("one").rate, run.at("three").rate),
                    "Hashing trades cheap scans for even writes. A common compromise puts a small hash in front of the \
                     timestamp: a scan then asks one range for each value of that hash.",
                ),
            ],
            ..COMMON
        },
    }),
    predictions: &[Prediction {
        variant: Variant::Both,
        stops: ("split", "three"),
        question: "How will three shards change the throughput?",
        guesses: &[
            guess(
                "It rises by half or more",
                Holds(|run| run.rate_percent_of("one") >= 150),
                "The keys are spread, so all three leaders work at the same time.",
                "Each new key is larger than all before it, so only one shard works at a time.",
            ),
            guess(
                "It stays about the same",
                Holds(|run| (75..150).contains(&run.rate_percent_of("one"))),
                "Each new key is larger than all before it, so only one shard works at a time.",
                "The hash spreads the keys, so all three leaders work at the same time.",
            ),
            trap(
                "It falls",
                Holds(|run| run.rate_percent_of("one") < 75),
                "A split and a move cost only a short pause.",
            ),
        ],
    }],
    explains: &[],
};

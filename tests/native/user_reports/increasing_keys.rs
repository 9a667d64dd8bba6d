//! Placement does not chase increasing keys with splits, and says why.

use shardscope_sim::{Options, Simulation};

use super::count;
use crate::run::run;

fn under_load(options: &str, seconds: u64) -> Simulation {
    run(&Options::seeded(7), &format!("option clients = 12; {options}; load on; wait {seconds} s"))
}

/// The keys begin again after twelve seconds.
#[test]
fn a_shard_with_increasing_keys_is_not_split() {
    for options in [
        "option auto_split = split; option last_key = 12000; option write_percent = 100",
        "option auto_split = split; option node_capacity = 1000",
        "option auto_split = propose; option read_from = follower",
    ] {
        let simulation = under_load(&format!("option key_pattern = increasing; {options}"), 17);
        let events = simulation.major_events_since(0);
        let counts =
            ["shard_hot", "hot_spot_moves"].map(|name| count(&events, |it| it.name() == name));
        let view = simulation.view();
        assert_eq!((view.shards.len(), counts), (1, [0, 1]), "{options}");
        assert!(view.proposals[0].contains("a split would not help"), "{:?}", view.proposals);
    }
}

#[test]
fn a_shard_with_hashed_keys_is_split() {
    let simulation = under_load("option key_pattern = hashed; option auto_split = split", 4);
    assert_eq!(simulation.view().shards.len(), 2);
}

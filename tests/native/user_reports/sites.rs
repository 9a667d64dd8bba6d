//! No change that placement chooses lets a shard survive the loss of fewer sites. Property `S29` watches each run too.

use std::collections::BTreeSet;

use shardscope_sim::{Options, Simulation};

use crate::run::{continue_with, run};

/// Three sites with two nodes each: n1 and n4, n2 and n5, n3 and n6.
const SIX_NODES: &str = "option nodes = 6; option sites = 1, 2, 3, 1, 2, 3; option far_latency_ns = 20 ms; \
                         option write_percent = 100; option think_ns = 90 ms";

/// The voters of each shard.
fn voters(simulation: &Simulation) -> Vec<BTreeSet<u16>> {
    simulation.view().shards.iter().map(|it| it.voters.iter().copied().collect()).collect()
}

#[track_caller]
fn assert_one_voter_in_each_site(simulation: &Simulation) {
    for nodes in voters(simulation) {
        let mut sites: Vec<_> = nodes.iter().map(|node| node % 3).collect();
        sites.sort_unstable();
        assert_eq!(sites, [0, 1, 2], "seed {}: {nodes:?}", simulation.options().seed);
    }
}

#[test]
fn a_repair_chooses_the_free_node_in_the_same_site() {
    let script = format!(
        "{SIX_NODES}; option replace_after_ms = 5000; load on; after 1 s crash n3; wait 15 s"
    );
    let mut simulation = run(&Options::seeded(7), &script);
    assert_eq!(voters(&simulation), [[1, 2, 6].into()]);
    continue_with(&mut simulation, "crash n1; crash n4; wait 5 s");
    assert!(
        simulation.interruptions().iter().all(|it| !it.is_open()),
        "it survives the loss of site 1"
    );
}

#[test]
fn a_repair_uses_another_site_if_the_whole_site_is_lost() {
    let script = format!(
        "{SIX_NODES}; option replace_after_ms = 5000; after 1 s crash n3; crash n6; wait 15 s"
    );
    assert_eq!(voters(&run(&Options::seeded(7), &script)), [[1, 2, 4].into()]);
}

#[test]
fn a_drain_keeps_the_sites_and_otherwise_waits_and_says_why() {
    let script = format!("{SIX_NODES}; option initial_shards = 3; after 1 s drain n3; wait 8 s");
    let mut simulation = run(&Options::seeded(7), &script);
    assert_eq!(voters(&simulation), vec![[1, 2, 6].into(); 3]);

    continue_with(&mut simulation, "drain n6; wait 8 s");
    assert_eq!(voters(&simulation), vec![[1, 2, 6].into(); 3]);
    let note = simulation.view().placement_note;
    assert!(note.contains("would depend on one more site"), "{note}");

    continue_with(&mut simulation, "undrain n3; wait 8 s");
    assert_eq!(voters(&simulation), vec![[1, 2, 3].into(); 3]);
}

#[test]
fn the_balancer_uses_all_nodes_and_keeps_a_voter_in_each_site() {
    for seed in [1, 4, 6] {
        let script = format!(
            "{SIX_NODES}; option initial_shards = 4; option balance = true; load on; wait 30 s"
        );
        let simulation = run(&Options::seeded(seed), &script);
        assert_one_voter_in_each_site(&simulation);
        let held = |node| voters(&simulation).iter().filter(|it| it.contains(&node)).count();
        assert_eq!([1, 2, 3, 4, 5, 6].map(held), [2; 6], "seed {seed}");
    }
}

/// The balancer is replacing n3 by n5 in the same site, and n3 would be the nearest substitute for n4.
#[test]
fn a_fault_during_a_move_does_not_cost_a_site() {
    let script = "option nodes = 6; option sites = 1, 2, 3, 2, 3, 1; option initial_shards = 5; option clients = 2; \
                  option think_ns = 50 ms; option balance = on; load on; at 4100 ms isolate n4; wait 45 s";
    for nodes in voters(&run(&Options::seeded(7), script)) {
        assert!(nodes.len() == 3 && nodes.contains(&2), "{nodes:?}");
    }
}

#[test]
fn an_automatic_merge_does_not_move_keys_to_a_worse_layout() {
    let shards_after = |moved: &str| {
        let script = format!(
            "{SIX_NODES}; option initial_shards = 2; option auto_merge = true; move {moved} n1 n2 n4; wait 25 s"
        );
        voters(&run(&Options::seeded(7), &script))
    };
    assert_eq!(shards_after("shard_a"), [[1, 2, 4].into(), [1, 2, 3].into()]);
    assert_eq!(shards_after("shard_b"), [[1, 2, 3].into()]);
}

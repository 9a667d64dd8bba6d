//! Placement cannot reach a leader that serves its clients (tikv#9003). It still reaches the followers.

use shardscope_sim::{AutoSplit, Options, Simulation};

use super::{assert_complete, run};

fn nodes_of_first_shard(simulation: &Simulation) -> Vec<u16> {
    let mut nodes: Vec<u16> =
        simulation.descriptors()[0].members.iter().map(|m| m.node.0).collect();
    nodes.sort_unstable();
    nodes
}

#[test]
fn a_move_is_carried_out() {
    let script = "write 1 1\nafter 500 ms cut_off n1 from=placement\nafter 500 ms move shard_a n2 n3 n4\nwait 10 s";
    for (seed, sleep_after_ms) in [(1, 0), (2, 0), (3, 1_500)] {
        let simulation = run(&Options { sleep_after_ms, ..Options::seeded(seed) }, script);
        assert_eq!(nodes_of_first_shard(&simulation), [2, 3, 4], "seed {seed}");
    }
}

/// Placement has never heard of this leader.
#[test]
fn a_move_is_carried_out_after_a_restart_of_placement() {
    let script = "wait 1 s\ncrash_placement\ncut_off n1 from=placement\nrestart_placement\nmove shard_a n2 n3 n4\n\
                  wait 10 s";
    assert_eq!(nodes_of_first_shard(&run(&Options::seeded(1), script)), [2, 3, 4]);
}

/// Given five voters, of which the first follower cannot take over.
#[test]
fn another_follower_takes_over_if_one_cannot() {
    let script = "wait 1 s\nhold_disk n2\ncut_off n1 from=placement\nsplit shard_a 101\nwait 15 s";
    let simulation = run(&Options { voters: 5, ..Options::seeded(1) }, script);
    assert_eq!(simulation.descriptors().len(), 2);
}

#[test]
fn a_dead_follower_is_replaced() {
    let options = Options { replace_after_ms: 10_000, nodes: 7, voters: 5, ..Options::seeded(1) };
    let simulation = run(&options, "wait 1 s\ncut_off n1 from=placement\ncrash n3\nwait 25 s");
    assert_eq!(nodes_of_first_shard(&simulation), [2, 4, 5, 6, 7]);
}

#[test]
fn a_hot_shard_is_split() {
    let options = Options { auto_split: AutoSplit::Split, ..Options::seeded(1) };
    let simulation = run(&options, "wait 1 s\ncut_off n1 from=placement\nload on\nwait 12 s");
    assert!(simulation.descriptors().len() > 1);
    assert_complete(&simulation);
}

//! The details that the page's scene draws: keys in replicas and snapshots, and the sides of a partition.

use std::collections::BTreeSet;

use shardscope_sim::{Command, Options, Simulation};

use crate::run::{continue_with, run};

/// The positions of the cells with a value, for each replica.
fn filled(run: &Simulation) -> Vec<Vec<usize>> {
    let positions = |cells: &str| cells.match_indices(['1', '2', '3']).map(|(at, _)| at).collect();
    run.scene_details().replicas.iter().map(|keys| positions(&keys.block.cells)).collect()
}

#[test]
fn a_write_fills_and_marks_its_cell_on_one_replica_after_another() {
    let mut run = run(&Options::seeded(7), "wait 100 ms; write 42 7; when write_applied");
    let marked = |run: &Simulation| -> Vec<Vec<u64>> {
        run.scene_details().replicas.into_iter().map(|keys| keys.written).collect()
    };
    assert_eq!(filled(&run), [vec![41], vec![], vec![]]);
    assert_eq!(marked(&run), [vec![42], vec![], vec![]]);
    continue_with(&mut run, "wait 1 s");
    assert_eq!(filled(&run), [[41]; 3]);
    assert!(marked(&run).concat().is_empty());
    continue_with(&mut run, "delete 42; wait 1 s");
    assert!(filled(&run).concat().is_empty());
}

#[test]
fn in_a_large_key_space_a_cell_stands_for_several_keys() {
    let options = Options { last_key: 1001, ..Options::seeded(7) };
    let run = run(&options, "wait 100 ms; write 6 1; write 7 1; write 1001 1; wait 1 s");
    assert_eq!(run.scene_details().keys_per_cell, 6);
    assert_eq!(filled(&run), [[0, 1, 166]; 3]);
}

#[test]
fn in_the_four_phases_only_the_learners_are_sent_keys() {
    let mut run = run(&Options::seeded(7), "phase 1");
    let mut sent = BTreeSet::new();
    for phase in 2..=4 {
        run.submit(Command::NextPhase).expect("the last one is complete");
        while run.phase() < phase {
            run.step();
            let snapshots = run.scene_details().snapshots.into_iter();
            sent.extend(snapshots.map(|s| (phase, s.to, s.block.first, s.block.last)));
        }
    }
    assert_eq!(sent, BTreeSet::from([(3, 4, 101, 200), (3, 5, 101, 200)]));
}

#[test]
fn a_merged_shard_stays_on_each_node_until_that_node_absorbs_it() {
    let options = Options { initial_shards: 2, ..Options::seeded(7) };
    let mut run = run(&options, "wait 100 ms; merge shard_a shard_b; when merge_applied; crash n3");
    let left = |run: &Simulation| -> Vec<_> {
        run.scene_details().unabsorbed.iter().map(|r| (r.node, r.range)).collect()
    };
    assert_eq!(left(&run), [(2, Some((101, 200))), (3, Some((101, 200)))]);
    continue_with(&mut run, "wait 1 s");
    assert_eq!(left(&run), [(3, Some((101, 200)))]);
    continue_with(&mut run, "restart n3; wait 3 s");
    assert_eq!(left(&run), []);
}

#[test]
fn the_side_with_most_running_voters_has_the_majority() {
    let mut run = run(&Options::seeded(7), "phase 3; separate groups=n1,n4,n5/n2,n3");
    let sides = |run: &Simulation| -> Vec<_> {
        run.scene_details().sides.into_iter().map(|side| (side.nodes, side.majority_of)).collect()
    };
    // The learners on n4 and n5 do not count.
    assert_eq!(sides(&run), [(vec![1, 4, 5], vec![]), (vec![2, 3], vec![1, 2])]);
    continue_with(&mut run, "crash n3");
    assert_eq!(sides(&run), [(vec![1, 4, 5], vec![]), (vec![2, 3], vec![])]);
    // A single link in one direction ends the partition.
    continue_with(&mut run, "heal_link n2 n4");
    assert_eq!(sides(&run), []);
}

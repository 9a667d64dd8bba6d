//! Once the cluster has settled, each shard has exactly its intended replicas, whether it is awake or asleep.
//!
//! A learner that has not answered its leader for the minimum election timeout is not promoted. One that failed more
//! recently can be, if a quorum remains.
//!
//! A move waits for its nodes, until a spare node replaces a dead one or the operator orders another move. Meanwhile
//! the operator cannot split or merge that shard, and its other dead replicas are not replaced.

use shardscope_sim::{AutoSplit, NodeId, Options};

use super::assert_complete;
use crate::run::{continue_with, run};

/// Twelve clients make the only shard hot, so placement splits it.
fn one_hot_shard(seed: u64) -> Options {
    Options { clients: 12, node_capacity: 0, auto_split: AutoSplit::Split, ..Options::seeded(seed) }
}

/// Given a node that missed a split and returns when the new shard is asleep: it gets its replica (tikv#9022).
#[test]
fn a_replica_that_missed_a_split_is_made_while_its_shard_sleeps() {
    let end_of_fault =
        [("isolate n3", "heal"), ("crash n3", "restart n3"), ("pause n3", "resume n3")];
    for (fault, end) in end_of_fault {
        for seed in 1..=6 {
            let options = Options { sleep_after_ms: 1_500, ..Options::seeded(seed) };
            let script = format!(
                "load on\nwait 1 s\n{fault}\nsplit shard_a 101\nwait 2 s\nload off\nwait 10 s\n{end}\nwait 60 s"
            );
            let simulation = run(&options, &script);
            assert_complete(&simulation);
            let replicas = simulation.view().replicas;
            let asleep = replicas.iter().filter(|r| r.sleeps && r.range.is_some()).count();
            assert_eq!((asleep, replicas.len()), (6, 6), "seed {seed}: {fault}");
        }
    }
}

/// Given a move that waits for a node, and a split meanwhile: both halves end with three voters (pd#2422).
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_split_during_a_stuck_move_leaves_no_learner_behind() {
    for seed in 1..=12 {
        let script = "load on\nwait 100 ms\nmove shard_a n1 n2 n4\nwhen membership_applied crash n4\n\
                      wait 6 s\nrestart n4\nload off\nwait 60 s";
        let simulation = run(&one_hot_shard(seed), script);
        assert!(simulation.descriptors().len() > 1, "seed {seed}: the shard is hot");
        assert_complete(&simulation);
    }
}

/// The node stays down, so another one takes its place.
#[test]
fn a_split_during_a_move_to_a_lost_machine_ends_on_others() {
    for seed in 1..=6 {
        let script = "load on\nwait 100 ms\nmove shard_a n1 n2 n4\nwhen membership_applied crash n4\n\
                      wait 6 s\nload off\nwait 90 s";
        assert_complete(&run(&one_hot_shard(seed), script));
    }
}

/// Given a lost node, and a spare one whose disk is too slow to become a voter: the other spare one takes its place.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_learner_that_is_too_slow_to_vote_makes_room_for_another() {
    for seed in 1..=3 {
        let options = Options {
            initial_shards: 5,
            replace_after_ms: 10_000,
            balance: true,
            node_capacity: 1_000,
            ..Options::seeded(seed)
        };
        let script = "load on\nwait 1 s\npause n1\nslow_disk n5 350 ms\nwait 40 s";
        for shard in run(&options, script).descriptors() {
            assert!(shard.member_on(NodeId(1)).is_none(), "seed {seed}: {shard:?}");
        }
    }
}

/// Given a learner whose entry was never committed, and which is no longer in the target: placement destroys it, even
/// if placement crashes meanwhile.
#[test]
fn a_learner_that_never_became_a_member_is_destroyed() {
    let script = "wait 1 s\nseparate groups=1,4/2,3 one_way=false\nmove shard_a voters n1 n2 n3 n4\nwait 200 ms\n\
                  move shard_a voters n1 n2 n3\nwait 50 ms\ncrash_placement\nwait 4 s\nheal\nwait 2 s\n\
                  restart_placement\nwait 10 s";
    for seed in 1..=3 {
        let simulation = run(&Options::seeded(seed), script);
        assert_complete(&simulation);
        assert_eq!(simulation.view().replicas.len(), 3, "seed {seed}");
    }
}

/// In an idle shard, a dead learner lacks no entry.
#[test]
fn a_dead_learner_is_promoted_only_when_it_is_back() {
    let script = "wait 1 s\nhold_disk n5\nmove shard_a n1 n4 n5\nafter 1 s crash n4\nafter 3 s release_disk n5\nwait 4 s";
    let mut simulation = run(&Options::default(), script);
    assert_eq!(simulation.view().shards[0].voters, [1, 2, 3]);
    continue_with(&mut simulation, "restart n4\nwait 3 s");
    assert_eq!(simulation.view().shards[0].voters, [1, 4, 5]);
}

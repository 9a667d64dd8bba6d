//! Placement cannot reach a leader that serves its clients (tikv#9003). It still reaches the followers.
//!
//! Placement asks the followers in turn, about every 4 s, until one takes over and keeps the leadership. The shard is
//! then moved, split and repaired like any other, provided that placement reaches a quorum of healthy voters. If it
//! does not, it asks again only once a minute.

use shardscope_sim::{AutoSplit, EventKind, Options, Simulation};

use super::{assert_complete, count, observe};
use crate::run::run;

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

/// The leader has just woken for the move, and some of its followers have not answered it yet.
#[test]
fn no_step_is_refused_while_placement_reaches_a_quorum() {
    for seed in 1..=10 {
        let options = Options { sleep_after_ms: 1_500, ..Options::seeded(seed) };
        let mut simulation = run(&options, "wait 5 s\ncut_off n1 from=placement\nwait 10 s");
        let events = observe(&mut simulation, "move shard_a n2 n3 n4", 1);
        assert_eq!(
            count(&events, |e| matches!(e, EventKind::StepRefused { .. })),
            0,
            "seed {seed}"
        );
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

/// The slow one would hand the leadership back. A sleeping leader gets the request before a quorum has answered it.
#[test]
fn the_fast_one_of_two_followers_takes_over_for_good() {
    let script = "load on\nwait 1 s\nslow_link n1 n2 by_ns=120ms\nslow_link n1 n3 by_ns=120ms\nwait 3 s\nload off\nwait 5 s\n\
                  cut_off n3 from=placement\nwait 25 s";
    for sleep_after_ms in [0, 1_200] {
        let options = Options { nodes: 3, initial_shards: 6, sleep_after_ms, ..Options::seeded(7) };
        let mut simulation = run(&options, script);
        let events = observe(&mut simulation, "", 10);
        assert_eq!(count(&events, |kind| matches!(kind, EventKind::PlacementStep { .. })), 0);
        assert!(simulation.view().shards.iter().all(|shard| shard.leader != Some(3)));
    }
}

#[test]
fn a_slow_follower_without_a_quorum_is_asked_once_a_minute() {
    let script = "wait 1 s\nslow_link n1 n2 by_ns=120ms\nslow_link n1 n3 by_ns=120ms\n\
                  cut_off n2 from=placement\ncut_off n3 from=placement";
    let options = Options { replace_after_ms: 0, ..Options::seeded(7) };
    let events = observe(&mut run(&options, script), "", 90);
    assert_eq!(count(&events, |kind| matches!(kind, EventKind::PlacementStep { .. })), 2);
}

/// Given a leader that misses one order, and four dead learners: placement does not wait for each of them before it
/// asks again.
#[test]
fn dead_members_do_not_delay_the_search_for_a_leader() {
    let script = "move shard_a n1 learners=n2,n3,n4,n5\nwait 2 s\ncrash n2\ncrash n3\ncrash n4\ncrash n5\nwait 1 s\n\
                  move shard_a n1\ncut_off n1 from=placement for 100 ms\nwait 4 s";
    let simulation = run(&Options::seeded(1), script);
    assert_eq!(simulation.descriptors()[0].members.len(), 1);
}

/// Each of the operator's commands makes placement ask the follower again.
#[test]
fn a_follower_that_was_paused_gets_one_order_to_take_over() {
    let script = format!(
        "after 1 s cut_off n1 from=placement\nafter 3400 ms pause n2\n{}wait 200 ms",
        "after 110 ms drain n5\nafter 110 ms undrain n5\n".repeat(5)
    );
    let events = observe(&mut run(&Options::seeded(7), &script), "resume n2", 1);
    assert_eq!(count(&events, |it| matches!(it, EventKind::PlacementStep { .. })), 1);
}

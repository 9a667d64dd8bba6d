//! A drained node stays empty, and the cluster no longer needs it (pegasus#1976, yugabyte-db#1479).

use shardscope_sim::Simulation;

use shardscope_sim::Options;

use super::{assert_complete, has_outage};
use crate::run::{continue_with, refusal, run};

const BALANCED: &str = "option initial_shards = 4\noption nodes = 4\noption balance = on\n";

fn is_used(run: &Simulation, node: u16) -> bool {
    run.descriptors().iter().flat_map(|shard| &shard.members).any(|member| member.node.0 == node)
}

#[test]
fn a_drained_node_stays_empty_until_it_is_undrained() {
    let mut run = run(
        &Options::default(),
        &format!("{BALANCED}load on\nafter 5 s drain n1\nwhen node_drained\nwait 5 s"),
    );
    assert!(!is_used(&run, 1));
    assert_complete(&run);
    for line in ["move shard_a n1 n2 n3", "transfer_leader shard_a n1"] {
        assert!(refusal(&mut run, line).contains("out of service"), "{line}");
    }
    continue_with(&mut run, "crash n1 for 3 s\nundrain n1\nwait 3 s");
    assert!(is_used(&run, 1) && !has_outage(&run));
}

#[test]
fn undrain_cancels_a_move_that_has_started() {
    let run =
        run(&Options::default(), "after 1 s drain n2\nwhen placement_step undrain n2\nwait 3 s");
    assert_complete(&run);
    assert!(is_used(&run, 2));
}

#[test]
fn a_node_stays_drained_while_shards_split_and_merge() {
    let mut run =
        run(&Options::default(), "back_up\nafter 1 s drain n5\nwhen node_drained\nwait 100 ms");
    for change in ["split shard_a 101", "merge shard_a shard_b"] {
        continue_with(&mut run, change);
        for _ in 0..300 {
            continue_with(&mut run, "wait 1 ms");
            assert_eq!(run.scene_details().drained, [5], "{change}");
        }
    }
    assert_eq!(run.descriptors().len(), 1);
}

#[test]
fn a_drain_survives_placement_and_its_disk() {
    for fault in ["crash_placement", "lose_placement", "restore_placement"] {
        let run = run(
            &Options::default(),
            &format!(
                "{BALANCED}back_up\nafter 2 s drain n1\nafter 30 ms {fault}\nrestart_placement\nwait 15 s"
            ),
        );
        assert!(!is_used(&run, 1), "{fault}");
        assert_eq!(run.scene_details().drained, [1], "{fault}");
    }
}

#[test]
fn without_a_spare_node_only_the_leaderships_move() {
    for sleep_ms in [0, 1_500] {
        let run = run(
            &Options::default(),
            &format!(
                "option nodes = 3\noption initial_shards = 6\noption sleep_after_ms = {sleep_ms}\nafter 3 s drain n1\nwait 3 s"
            ),
        );
        assert_complete(&run);
        assert!(run.view().shards.iter().all(|shard| matches!(shard.leader, Some(2 | 3))));
        assert_eq!(
            run.view().placement_note,
            "n1 is being drained: it has 6 replicas and leads 0 shards, and there is no spare node for 6 replicas"
        );
    }
}

#[test]
fn a_slow_spare_node_does_not_get_the_leadership() {
    let run = run(
        &Options::default(),
        "option clients = 2\noption think_ns = 30 ms\nload on\nwait 1 s\n\
         slow_disk n4 flush_latency_ns=200ms\ndrain n1\nwait 10 s",
    );
    assert!(!is_used(&run, 1) && !has_outage(&run));
}

#[test]
fn a_dead_node_is_drained_at_once() {
    let run = run(
        &Options::default(),
        "option replace_after_ms = 0\nafter 1 s crash n2\ndrain n2\nwhen node_drained",
    );
    assert_eq!(run.view().shards[0].voters, [1, 3, 4]);
}

#[test]
fn a_drain_waits_while_another_voter_is_down() {
    let mut run =
        run(&Options::default(), "option nodes = 4\nafter 1 s crash n3\ndrain n2\nwait 8 s");
    assert_eq!(
        (&run.view().shards[0].voters[..], run.scene_details().drained),
        (&[1, 2, 3, 4][..], vec![])
    );
    continue_with(&mut run, "restart n3\nwhen node_drained");
    assert_eq!(run.view().shards[0].voters, [1, 3, 4]);
}

/// With guarded disks, placement needs a majority of the nodes. Here two of six are left.
#[test]
fn all_first_nodes_can_be_removed_for_good() {
    let removals = [1, 2, 3]
        .map(|id| format!("drain n{id}\nwhen node_drained\nafter 100 ms lose_disk n{id}\n"))
        .concat();
    let run = run(
        &Options::default(),
        &format!(
            "option nodes = 6\nback_up\nwait 1 s\n{removals}crash n6\nlose_placement\nrestart_placement\n\
         after 6 s split shard_a 101\nwait 3 s"
        ),
    );
    assert_eq!(run.descriptors().len(), 2);
}

/// The drain begins and ends between two of the reports that property `T4` reads.
#[test]
fn a_move_that_a_short_drain_has_redirected_is_not_overdue() {
    let script = "after 1 s cut_off n1 from=placement; move shard_a voters n4 n2 n3; drain n3; \
                  after 100 ms undrain n3; after 1 s reconnect n1 to=placement; wait 25 s";
    assert!(!is_used(&run(&Options::default(), script), 1));
}

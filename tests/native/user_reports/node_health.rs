//! Placement judges a node by its own heartbeats and by what the leaders hear from it.

use shardscope_sim::{EventKind, Options, Role};

use super::{count, has_outage, observe};
use crate::run::{continue_with, run};

#[test]
fn a_voter_that_only_placement_cannot_reach_counts_for_the_quorum() {
    for (option, cut, voters) in [
        ("nodes = 5", 1, [2, 4, 5]),
        ("sleep_after_ms = 1500", 2, [1, 4, 5]),
        ("nodes = 4", 1, [1, 2, 4]),
    ] {
        let run = run(
            &Options::default(),
            &format!(
                "option {option}\noption replace_after_ms = 3000\nwrite 1 1\n\
             after 500 ms cut_off n{cut} from=placement\nafter 500 ms crash n3\nwait 20 s"
            ),
        );
        let mut found = run.view().shards[0].voters.clone();
        found.sort_unstable();
        assert_eq!(found, voters, "{option}");
    }
}

/// tikv#10819.
#[test]
fn a_replica_that_does_no_work_is_replaced_before_the_next_fault() {
    for fault in
        ["fill_disk n3", "hold_disk n3", "hold_apply n3 shard_a", "isolate n3", "cut n3 n1"]
    {
        let mut run = run(
            &Options::default(),
            &format!("option replace_after_ms = 3000\nload on\nafter 1 s {fault}\nwait 2500 ms"),
        );
        assert_eq!(run.view().shards[0].voters, [1, 2, 3], "{fault}");
        continue_with(&mut run, "wait 5 s");
        assert_eq!(run.view().shards[0].voters, [1, 2, 4], "{fault}");
        continue_with(&mut run, "crash n2\nwait 1 s");
        assert!(!has_outage(&run), "{fault}");
    }
}

#[test]
fn a_replica_that_is_merely_slow_stays() {
    let run = run(
        &Options::default(),
        "option replace_after_ms = 3000\nload on\nslow_link n1 n3 by_ns=120ms\nwait 8 s",
    );
    assert_eq!(run.view().shards[0].voters, [1, 2, 3]);
}

#[test]
fn no_replica_is_replaced_because_placement_itself_was_cut_off() {
    let cut_off = |nodes: &[u16]| -> String {
        nodes.iter().map(|id| format!("cut_off n{id} from=placement\n")).collect()
    };
    for (nodes, first) in [(&[1, 2, 3][..], ""), (&[1, 2, 3, 4, 5], "reconnect n4 to=placement")] {
        for sleep_ms in [0, 1_500] {
            let mut run = run(
                &Options::default(),
                &format!(
                    "option replace_after_ms = 3000\noption sleep_after_ms = {sleep_ms}\nwait 1 s\n{}wait 10 s\n{first}",
                    cut_off(nodes)
                ),
            );
            let script = "after 2 s reconnect n1 to=placement\nafter 1 s heal";
            let events = observe(&mut run, script, 8);
            let changes =
                count(&events, |kind| matches!(kind, EventKind::MembershipApplied { .. }));
            assert_eq!(changes, 0, "{nodes:?}, sleep after {sleep_ms} ms");
        }
    }
}

/// yugabyte-db#10014. The balancer orders a replica to n4 before it knows of the fault.
#[test]
fn the_balancer_never_trades_a_working_replica_for_a_dead_one() {
    for (fault, then) in [
        ("crash n1", ""),
        ("hold_disk n1", ""),
        ("crash n1", "when placement_step crash_placement for 10 ms"),
    ] {
        let mut run = run(
            &Options::default(),
            &format!(
                "option nodes = 4\noption initial_shards = 6\noption balance = on\ncrash n4\nload on\n\
             after 8 s {fault}\nrestart n4\nwhen balance_moves\n{then}"
            ),
        );
        for event in observe(&mut run, "", 8) {
            if let EventKind::MembershipApplied { descriptor, .. } = event.kind {
                let nodes: Vec<u16> =
                    descriptor.members.iter().map(|member| member.node.0).collect();
                assert!(nodes.contains(&2) && nodes.contains(&3), "{fault} {then}: {descriptor}");
            }
        }
    }
}

/// cockroach#96519.
#[test]
fn the_balancer_leaves_an_operator_time_to_stop_a_node() {
    let mut run = run(
        &Options::default(),
        "option nodes = 3\noption initial_shards = 3\noption balance = on\nafter 2 s transfer_leader shard_a n2",
    );
    for (seconds, led) in [(25, 0), (10, 1)] {
        continue_with(&mut run, &format!("wait {seconds} s"));
        assert_eq!(run.view().shards.iter().filter(|shard| shard.leader == Some(1)).count(), led);
    }
}

/// The deaf leader has the longest log, so it holds up both followers, which then retry at the same moments.
#[test]
fn a_split_vote_does_not_repeat_behind_a_one_way_partition() {
    let mut run = run(&Options::default(), include_str!("one-way-partition.txt"));
    let events = observe(&mut run, "separate groups=n1,n2,n4,n5/n3 one_way=true", 2);
    let campaigns =
        count(&events, |kind| matches!(kind, EventKind::RoleChanged { role: Role::Candidate, .. }));
    assert!((1..=3).contains(&campaigns), "{campaigns}");
}

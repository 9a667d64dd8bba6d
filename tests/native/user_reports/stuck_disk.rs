//! Clients leave a node whose disk is stuck, whatever it answers.

use shardscope_core::event::EventKind;
use shardscope_sim::Options;
use shardscope_sim::view::ClientView;

use super::{count, latencies, observe};
use crate::run::{continue_with, run};

/// Given a sleeping leader that cannot wake, because its disk is stuck with its last commit index: so many messages
/// wait that it replies "busy". Its clients still find the new leader in time, as property `T1` checks.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn clients_leave_a_leader_that_cannot_wake() {
    let script = "load on\nwait 1 s\nload off\nwait 500 ms\nwrite 150 1\nwait 6 ms\nhold_disk n2\nwait 5 s\nread 150\nwait 15 s\n\
                  load on\nwait 10 ms";
    let stuck = (1..=20).filter_map(|seed| {
        let options = Options {
            nodes: 3,
            clients: 200,
            initial_shards: 2,
            sleep_after_ms: 1_500,
            node_capacity: 0,
            ..Options::seeded(seed)
        };
        let simulation = run(&options, script);
        let is_told_busy = |client: &ClientView| client.last_error.contains("queued on n2");
        simulation.view().clients.iter().any(is_told_busy).then_some(simulation)
    });
    let mut checked = 0;
    for mut simulation in stuck.take(3) {
        continue_with(&mut simulation, "wait 6 s");
        checked += 1;
    }
    assert_eq!(checked, 3, "with most seeds, the disk stops just before that flush");
}

/// Given a leader that hands over because its disk is full, and cannot store that it no longer leads: a write that
/// reaches it afterwards goes to another node after one attempt.
#[test]
fn clients_leave_a_leader_that_has_handed_over() {
    for seed in 1..=3 {
        let script =
            "write 1 1\nwait 1 s\nfill_disk n1\nwrite 1 2\nwhen transfer_started\nwait 20 ms";
        let events = observe(&mut run(&Options::seeded(seed), script), "write 1 3", 2);
        let waits = latencies(&events);
        assert!(waits.len() == 1 && waits[0].as_millis() < 350, "seed {seed}: {waits:?}");
    }
}

/// Given a leader of five voters that reaches only two followers, one of them with a stuck disk: it can commit nothing,
/// and steps down. The other follower forms a quorum with the two that the leader cannot reach.
#[test]
fn a_leader_steps_down_if_its_quorum_needs_a_stuck_disk() {
    let script = "load on\nwait 1 s\nhold_disk n3\ncut n1 n4\ncut n1 n5\nwait 6 s";
    for seed in 1..=3 {
        let simulation = run(&Options { voters: 5, ..Options::seeded(seed) }, script);
        let leader = simulation.view().shards[0].leader;
        assert!(matches!(leader, Some(2 | 4 | 5)), "seed {seed}: {leader:?}");
    }
}

/// Given a sleeping leader that cannot store its vote when it wakes: the operator learns that the transfer did not
/// happen.
#[test]
fn a_transfer_that_reaches_no_leader_is_reported() {
    let options = Options { sleep_after_ms: 1_500, ..Options::seeded(1) };
    let mut simulation = run(&options, "wait 5 s\nhold_disk n1");
    let events = observe(&mut simulation, "transfer_leader shard_a n2", 10);
    assert_eq!(count(&events, |e| matches!(e, EventKind::TransferStarted { .. })), 0);
    assert_eq!(count(&events, |e| matches!(e, EventKind::TransferDropped { .. })), 1);
}

/// Given a follower that cannot store its vote for the new leader, and so keeps naming the old one: clients still try
/// the other voters in time, as property `T1` checks.
#[test]
fn clients_get_past_a_follower_that_names_the_old_leader() {
    for fault in ["hold_disk n1", "hold_apply n1 shard_a", "isolate n1", "crash n1"] {
        for follower in 2..=5 {
            let options = Options { voters: 5, clients: 3, ..Options::seeded(follower) };
            run(
                &options,
                &format!("load on\nwait 500 ms\nhold_disk n{follower}\n{fault}\nwait 6 s"),
            );
        }
    }
}

//! A leader with slow links hands over to a follower that reaches a quorum faster (tikv#15267).
//!
//! A leader hands over if it needs more than 100 ms to reach a quorum, and a follower needs at most 80 ms. Both limits
//! grow with the configured latency, up to three quarters and two thirds of the heartbeat interval. A leader whose
//! heartbeats time out may step down first, and be elected once more.
//!
//! If all links are slow, the leader stays, provided that a round trip fits into three quarters of the heartbeat
//! interval. Beyond that, reads fail and every leader steps down.
//!
//! The balancer gives no leadership back to a node that leaders report as slow. While these leaders sleep, their
//! nodes keep measuring it.

use std::time::Duration;

use shardscope_sim::{EventKind, Options};

use super::{count, latencies, leader, observe};
use crate::run::run;

/// Delays the messages between these pairs of nodes, in both directions.
fn slow_links(pairs: &[(u16, u16)], ms: u64) -> String {
    let both = pairs.iter().flat_map(|(one, other)| [(one, other), (other, one)]);
    both.map(|(from, to)| format!("slow_link n{from} n{to} by_ns={ms}ms"))
        .collect::<Vec<_>>()
        .join("\n")
}

fn is_transfer(kind: &EventKind) -> bool {
    matches!(kind, EventKind::TransferStarted { .. })
}

#[test]
fn a_slow_leader_hands_over() {
    for (seed, ms) in [(25, 90), (1, 60), (2, 75), (3, 120), (4, 200), (5, 400)] {
        let mut simulation = run(&Options::seeded(seed), "load on\nwait 1 s");
        observe(&mut simulation, &slow_links(&[(1, 2), (1, 3)], ms), 4);
        let waits = latencies(&observe(&mut simulation, "", 4));
        assert!(matches!(leader(&simulation), Some(2 | 3)), "{ms} ms");
        assert!(waits.last().is_some_and(|most| *most < Duration::from_millis(100)), "{ms} ms");
    }
}

/// Its heartbeats time out. If it stepped down, it would be the first to campaign, and win again.
#[test]
fn an_idle_slow_leader_with_slow_disks_hands_over() {
    for (flush_ms, wait_ms) in [(60, 2_000), (60, 2_100), (74, 2_000), (74, 2_300)] {
        let options = Options { flush_latency_ns: flush_ms * 1_000_000, ..Options::default() };
        let mut simulation = run(&options, &format!("wait {wait_ms} ms"));
        observe(&mut simulation, &slow_links(&[(1, 2), (1, 3)], 90), 3);
        assert!(matches!(leader(&simulation), Some(2 | 3)), "{flush_ms} ms, at {wait_ms} ms");
    }
}

#[test]
fn an_idle_slow_leader_is_replaced_whatever_the_timeouts() {
    let timeouts = [
        (20, 60, 120),
        (50, 150, 300),
        (50, 150, 1_500),
        (100, 1_000, 1_100),
        (200, 600, 700),
        (500, 1_500, 3_000),
    ];
    let mut restless = Vec::new();
    for (heartbeat_ms, low, high) in timeouts {
        for (seed, percent) in [(1, 40), (2, 45), (3, 50), (4, 60), (5, 75), (6, 90)] {
            let options =
                Options { heartbeat_ms, election_timeout_ms: (low, high), ..Options::seeded(seed) };
            let mut simulation = run(&options, "wait 2 s");
            let links = slow_links(&[(1, 2), (1, 3)], heartbeat_ms * percent / 100);
            let seconds = usize::try_from(high.div_ceil(100)).expect("it is small");
            let events = observe(&mut simulation, &links, seconds);
            let step_downs = count(&events, |kind| matches!(kind, EventKind::SteppedDown { .. }));
            if step_downs > 1 || !matches!(leader(&simulation), Some(2 | 3)) {
                restless.push((heartbeat_ms, high, percent, step_downs));
            }
        }
    }
    assert_eq!(restless, []);
}

#[test]
fn a_leader_stays_if_no_follower_would_be_faster() {
    for pairs in [&[(1, 2), (1, 3), (2, 3)][..], &[(1, 2)]] {
        let mut simulation = run(&Options::seeded(1), "load on\nwait 1 s");
        let events = observe(&mut simulation, &slow_links(pairs, 60), 8);
        assert_eq!((count(&events, is_transfer), leader(&simulation)), (0, Some(1)), "{pairs:?}");
    }
}

#[test]
fn the_balancer_gives_no_leader_back_to_a_slow_node() {
    let options = Options { nodes: 3, initial_shards: 3, balance: true, ..Options::seeded(1) };
    let mut simulation = run(&options, "load on\nwait 5 s");
    observe(&mut simulation, &slow_links(&[(1, 2), (1, 3)], 60), 8);
    assert_eq!(count(&observe(&mut simulation, "", 12), is_transfer), 0);
    assert!(simulation.view().shards.iter().all(|shard| shard.leader != Some(1)));
}

/// Sleeping leaders measure nothing, so they report no node as slow.
#[test]
fn sleeping_shards_return_to_a_slow_node_only_when_it_is_fast_again() {
    let options = Options {
        nodes: 3,
        initial_shards: 6,
        balance: true,
        sleep_after_ms: 2_000,
        ..Options::seeded(7)
    };
    let mut simulation = run(&options, "load on\nwait 1 s\nload off");
    observe(&mut simulation, &slow_links(&[(1, 2), (1, 3)], 65), 10);
    assert_eq!(count(&observe(&mut simulation, "", 40), is_transfer), 0);
    let gap = "cut_off n1 from=placement\nafter 6 s reconnect n1 to=placement";
    assert_eq!(count(&observe(&mut simulation, gap, 70), is_transfer), 0);
    observe(&mut simulation, "heal", 130);
    assert_eq!(simulation.view().shards.iter().filter(|shard| shard.leader == Some(1)).count(), 2);
}

#[test]
fn a_slow_leader_hands_over_while_its_shard_falls_asleep() {
    for wait_ms in (400..=900).step_by(100) {
        let options = Options { sleep_after_ms: 1_500, clients: 1, ..Options::seeded(7) };
        let mut simulation = run(&options, &format!("wait 1 s\nwrite 17 4\nwait {wait_ms} ms"));
        let script =
            "slow_link n1 n2 by_ns=120ms\nslow_link n1 n3 by_ns=120ms\nafter 1300 ms write 17 5";
        let events = observe(&mut simulation, script, 5);
        let step_downs = count(&events, |kind| matches!(kind, EventKind::SteppedDown { .. }));
        assert_eq!((count(&events, is_transfer), step_downs), (1, 0), "after {wait_ms} ms");
    }
}

//! A leader sends lost entries again after the next reply to a heartbeat, but waits for a follower's slow disk.

use shardscope_sim::{Endpoint, EventKind, MessageKind, NodeId, Options, Simulation};

use super::{count, has_outage, observe};
use crate::run::run;

fn n3_has_caught_up(simulation: &Simulation) -> bool {
    let replicas = simulation.view().replicas;
    let applied = |node| replicas.iter().find(|it| it.node == node).map(|it| it.applied);
    applied(3) == applied(1)
}

#[test]
fn a_second_crash_causes_no_outage_once_the_first_follower_is_back() {
    for seed in 1..=5 {
        let script = "option clients = 1; after 100 ms crash n3; write 1 1; after 2 s restart n3; \
                      after 500 ms crash n2; write 2 2; wait 4 s";
        assert!(!has_outage(&run(&Options::seeded(seed), script)), "seed {seed}");
    }
}

#[test]
fn a_follower_catches_up_within_three_heartbeats_however_long_it_was_away() {
    let faults = [
        ("crash n3", "restart n3"),
        ("cut n1 n3", "heal"),
        // Only the replies are lost.
        ("cut n3 n1", "heal"),
    ];
    for ((fault, end), away_ms) in
        faults.into_iter().flat_map(|it| [700, 2_000, 4_500].map(|ms| (it, ms)))
    {
        // Under load, the follower may need a snapshot.
        for writes in ["write 1 1; after 50 ms write 2 2", "load on"] {
            let script = format!(
                "after 100 ms {fault}; {writes}; after {away_ms} ms load off; {end}; wait 600 ms"
            );
            assert!(n3_has_caught_up(&run(&Options::seeded(7), &script)), "{script}");
        }
    }
}

/// The reads send a heartbeat every few milliseconds, which the follower answers while it stores the entry.
#[test]
fn entries_are_sent_only_once_to_a_follower_with_a_slow_disk() {
    for flush_ms in [150, 300] {
        let script = format!(
            "option write_percent = 0; after 100 ms slow_disk n3 {flush_ms} ms; load on; wait 1 s"
        );
        let mut simulation = run(&Options::seeded(7), &script);
        let events = observe(&mut simulation, "write 1 1", 2);
        let appends = count(&events, |it| {
            matches!(
                it,
                EventKind::MessageSent {
                    kind: MessageKind::Append,
                    reply: false,
                    to: Endpoint::Node(NodeId(3)),
                    ..
                }
            )
        });
        assert_eq!(appends, 1, "{flush_ms} ms");
    }
}

/// The leader repeats its first append at 0.86 s, with one more entry. The follower has stored the first one at 1.3 s.
#[test]
fn a_follower_that_has_stored_only_the_first_of_two_appends_stops_answering_heartbeats() {
    let script = "after 100 ms slow_disk n3 1200 ms; write 1 1; after 300 ms write 2 2; \
                  slow_disk n3 5 s; wait 1150 ms";
    let events = observe(&mut run(&Options::seeded(7), script), "", 1);
    let replies = count(&events, |it| {
        matches!(
            it,
            EventKind::MessageSent {
                kind: MessageKind::Append,
                reply: true,
                from: Endpoint::Node(NodeId(3)),
                ..
            }
        )
    });
    assert_eq!(replies, 0);
}

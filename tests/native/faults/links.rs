//! Links that are cut, held, slow or lossy, as a whole or for one shard; partitions; and single
//! messages that are dropped, delayed or duplicated.

use std::time::Duration;

use shardscope_sim::view::{Availability, MessageView, ShardView};
use shardscope_sim::{Command, Condition, MessageKind, Time, Traffic};

use super::{append, lossy, one_shard_of_writes, separate, two_shards};
use crate::world::{A, B, N1, N2, N3, World};

const LIMIT: Duration = Duration::from_secs(20);

/// If the messages of one shard no longer reach the followers, that shard gets another leader. The
/// other shard on the same nodes keeps its leader.
#[test]
fn a_cut_of_one_shard_does_not_affect_another_one() {
    let mut world = two_shards(3);
    let term = world.replica_on(N1, A).term;
    for to in [N1, N3] {
        world.submit(Command::Cut(Traffic::between(N2, to).of_shard(B)));
    }
    world.advance_ms(6_000);
    assert_eq!((world.leader(A), world.replica_on(N1, A).term), (Some(N1), term));
    let new = world.leader(B).expect("two of three can still elect one");
    assert_ne!(new, N2);
    let links = world.sim.view().links;
    assert_eq!(links.len(), 2);
    assert!(links.iter().all(|l| l.cut && l.shard == Some(B.0) && l.kind.is_none()));
    world.submit(Command::HealLink(Traffic::between(N2, N1).of_shard(B)));
    assert_eq!(world.sim.view().links.len(), 1);
    world.submit(Command::Heal);
    world.assert_all_succeed();
}

/// While the appends of a leader are held but its heartbeats arrive, no write succeeds and no other
/// replica leads.
#[test]
fn held_appends_are_delivered_after_their_release() {
    let mut world = one_shard_of_writes();
    for to in [N2, N3] {
        world.submit(Command::Hold(Traffic::between(N1, to).of_kind(MessageKind::Append)));
    }
    let held_ns = world.sim.time().as_nanos();
    let held = world.wait_for_message(|m| append(N1, N2)(m) && m.sent_ns > held_ns);
    assert_eq!(held.due_ns, None, "it waits");
    world.advance_ms(10);
    assert_eq!(world.operations_in_ms(400), 0);
    assert_eq!(world.leader(A), Some(N1));
    world.submit(Command::ReleaseMessage { id: held.id });
    let released = world.sim.time();
    assert_eq!(world.delivery_time(held.id), Ok(released), "it was due long ago");
    world.submit(Command::Heal);
    assert!(world.operations_in_ms(1_000) > 0);
    world.assert_all_succeed();
}

#[test]
fn a_slow_link_adds_its_delay_to_each_message() {
    let mut world = two_shards(3);
    let before = world.operations_in_ms(1_000);
    for (from, to) in [(N1, N2), (N1, N3), (N2, N1), (N2, N3)] {
        world.submit(Command::SlowLink { from, to, by_ns: 50_000_000 });
    }
    let slowed_ns = world.sim.time().as_nanos();
    let message = world.wait_for_message(|m| append(N1, N2)(m) && m.sent_ns > slowed_ns);
    let travels = message.due_ns.expect("it is not held") - message.sent_ns;
    assert!(travels >= 51_500_000, "{travels} ns");
    let slowed = world.operations_in_ms(1_000);
    assert!(slowed < before / 2, "{before}, then {slowed}");
    let links = world.sim.view().links;
    assert!(links.len() == 4 && links.iter().all(|l| l.slow_ns == 50_000_000 && !l.cut));
    world.submit(Command::Heal);
    assert_eq!(world.sim.view().links, []);
    world.assert_all_succeed();
}

/// The links lose, duplicate and reorder messages.
#[test]
fn operations_succeed_over_lossy_links() {
    let mut world = two_shards(3);
    for from in [N1, N2, N3] {
        for to in [N1, N2, N3].into_iter().filter(|to| *to != from) {
            world.submit(lossy(from, to, 100, 200, 5_000_000));
        }
    }
    for event in ["message_dropped", "message_duplicated"] {
        world
            .sim
            .run_until(Condition::Event(event), LIMIT)
            .expect("one message in ten is affected");
    }
    assert!(world.operations_in_ms(10_000) > 100);
    world.submit(Command::Heal);
    world.assert_all_succeed();
}

#[test]
fn a_single_message_can_be_dropped_delayed_or_duplicated() {
    let mut world = two_shards(3);
    let id = world.wait_for_message(append(N1, N2)).id;
    world.submit(Command::DropMessage { id });
    assert!(world.sim.view().messages.iter().all(|m| m.id != id));

    let message = world.wait_for_message(append(N1, N3));
    let due_ns = message.due_ns.expect("it is not held") + 7_000_000;
    world.submit(Command::DelayMessage { id: message.id, by_ns: 7_000_000 });
    assert_eq!(world.delivery_time(message.id), Ok(Time::from_nanos(due_ns)));

    let message = world.wait_for_message(append(N1, N3));
    world.submit(Command::DelayMessage { id: message.id, by_ns: 7_000_000 });
    world.submit(Command::ReleaseMessage { id: message.id });
    let due_ns = message.due_ns.expect("it is not held");
    assert_eq!(
        world.delivery_time(message.id),
        Ok(Time::from_nanos(due_ns)),
        "it arrives at its original time"
    );

    let message = world.wait_for_message(append(N1, N2));
    let twins = |world: &World| {
        let same =
            |m: &&MessageView| (&m.summary, m.sent_ns) == (&message.summary, message.sent_ns);
        world.sim.view().messages.iter().filter(same).map(|m| m.id).max()
    };
    world.submit(Command::DuplicateMessage { id: message.id });
    let copy = twins(&world).filter(|copy| *copy > message.id).expect("there are two now");
    assert!(world.delivery_time(message.id).is_ok());
    assert!(world.delivery_time(copy).is_ok());
    world.assert_all_succeed();
}

/// During the partition, a side with three of five nodes keeps serving under one leader.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn the_cluster_recovers_from_partitions_of_every_shape() {
    let shapes = [
        ("one node", separate(&[&[5]], false), true),
        ("a minority", separate(&[&[4, 5]], false), true),
        ("both leaders in the minority", separate(&[&[1, 2]], false), true),
        ("uneven, three ways", separate(&[&[1], &[2, 3, 4]], false), true),
        ("no quorum anywhere", separate(&[&[1, 2], &[3, 4]], false), false),
        ("leaders that hear nobody", separate(&[&[3, 4, 5], &[1, 2]], true), true),
        ("leaders that nobody hears", separate(&[&[1, 2]], true), true),
        ("a bridge", separate(&[&[1, 2, 3], &[3, 4, 5]], false), true),
        ("a ring", separate(&[&[1, 2], &[2, 3], &[3, 4], &[4, 5], &[5, 1]], false), true),
    ];
    for (name, command, goes_on) in shapes {
        let mut world = two_shards(5);
        world.submit(command);
        world.advance_ms(6_000);
        let writable = |s: &ShardView| s.availability == Availability::Writable;
        assert_eq!(world.sim.view().shards.iter().all(writable), goes_on, "{name}");
        world.submit(Command::Heal);
        let back = world.sim.run_until(Condition::NextCommit, LIMIT);
        back.unwrap_or_else(|e| panic!("{name}: {e}"));
        world.advance_ms(2_000);
        world.assert_all_succeed();
    }
}

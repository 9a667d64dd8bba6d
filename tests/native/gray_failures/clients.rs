//! How clients choose nodes and report outcomes while nodes refuse their requests.

use shardscope_sim::{
    Command, Endpoint, EventKind, Key, MessageKind, NodeId, OperationOutcome, Options, ReadFrom,
};

use crate::world::{A, N1, N2, N3, World};

/// Given a write that every node refuses until the client gives up, and a copy of the request that
/// is delivered later and takes effect: the client must not report that the write failed.
#[test]
fn a_write_whose_copy_may_arrive_late_has_an_unknown_outcome() {
    let mut world = World::idle();
    [N1, N2, N3].into_iter().for_each(|node| world.crash(node));
    world.restart(N1);
    world.advance_ms(100);
    world.submit(Command::Write { key: Key(50), value: 9 });
    let request = world.wait_for_message(|m| m.from == "c1" && m.to == "n1" && !m.reply);
    world.submit(Command::DuplicateMessage { id: request.id });
    world.submit(Command::DelayMessage { id: request.id, by_ns: 45_000_000_000 });
    let completed = world.wait_for("the client gives up", |kind| {
        matches!(kind, EventKind::Completed { key: Key(50), .. })
    });
    let EventKind::Completed { outcome, .. } = completed.kind else {
        unreachable!("{completed:?}")
    };
    assert_eq!(outcome, OperationOutcome::Unknown);
    [N2, N3].into_iter().for_each(|node| world.restart(node));
    world.advance_ms(20_000);
    assert_eq!(world.read(50), Some(9), "the copy took effect");
    world.assert_recovers();
}

/// Given no leader, and a follower whose raft answers nothing because it cannot store its vote: the client does not
/// mistake that follower for a slow leader, and tries the other replica just as often.
#[test]
fn clients_do_not_wait_for_a_follower_with_a_stuck_disk() {
    let mut world = World::idle();
    world.submit(Command::HoldDisk { node: N3 });
    world.crash(N1);
    world.advance_ms(5_000);
    let start = world.event_count();
    world.submit(Command::Write { key: Key(50), value: 9 });
    world.advance_ms(5_000);
    let asked: Vec<Endpoint> = world
        .events_since(start)
        .filter_map(|kind| match kind {
            EventKind::MessageSent { kind: MessageKind::Write, reply: false, to, .. } => Some(*to),
            _ => None,
        })
        .collect();
    let repeated = asked.windows(2).filter(|pair| pair[0] == pair[1]).count();
    assert!(asked.len() > 5 && repeated == 0, "{asked:?}");
    world.assert_recovers();
}

/// The clients ask another replica first, and try the nearest one only now and then.
#[test]
fn clients_avoid_a_nearest_replica_that_refuses_reads() {
    let client_homes: Vec<NodeId> = vec![N2; 6];
    let (read_from, write_percent) = (ReadFrom::Nearest, 0);
    let options = Options { read_from, write_percent, client_homes, ..Options::seeded(7) };
    let mut world = World::under_load(&options);
    world.submit(Command::HoldApply { node: N2, shard: A });
    // The leader's term has a new entry, which n2 does not apply. So it cannot serve any read.
    world.write(50, 1);
    world.advance_ms(2_000);
    let start = world.event_count();
    world.advance_ms(10_000);
    let attempts = world.events_since(start).filter_map(|kind| match kind {
        EventKind::Completed { attempts, .. } => Some(*attempts),
        _ => None,
    });
    let (retried, at_once): (Vec<u32>, Vec<u32>) = attempts.partition(|attempts| *attempts > 1);
    assert!(at_once.len() > 1_000, "{} reads succeeded at once", at_once.len());
    assert!(retried.len() <= 6 * 6, "{} reads were refused first", retried.len());
    world.assert_safe();
}

#[test]
fn clients_are_served_at_the_lowest_capacity() {
    for node_capacity in 1..=3 {
        let mut world = World::new(&Options { node_capacity, ..Options::seeded(7) });
        world.advance_ms(500);
        world.assert_writable(&[50, 150]);
        world.submit(Command::Load { on: true });
        let start = world.event_count();
        world.advance_ms(20_000);
        let is_done = |kind: &&EventKind| {
            matches!(kind, EventKind::Completed { outcome: OperationOutcome::Ok, .. })
        };
        assert!(
            world.events_since(start).filter(is_done).count() >= 10,
            "with {node_capacity} a second"
        );
        world.assert_safe();
    }
}

/// Slower links are refused.
#[test]
fn clients_are_served_over_the_slowest_allowed_links() {
    let with = |link_ns_per_byte| Options { link_ns_per_byte, ..Options::seeded(7) };
    let mut world = World::new(&with(1_000_000));
    world.advance_ms(2_000);
    world.assert_writable(&[50, 150]);
    world.advance_ms(10_000);
    world.assert_writable(&[50, 150]);
    let refused = with(10_000_000).validate().expect_err("no request would ever be served");
    assert!(refused.to_string().contains("link_ns_per_byte must be at most"), "{refused}");
}

//! Idle shards sleep, and any request wakes them.
//!
//! A shard without requests falls asleep once every replica that its leader can reach has applied the whole log. It
//! then has no timer, sends no messages and keeps no raft group in memory. A replica with a stuck disk keeps its shard
//! awake, because a sleeping leader would not send it the missing entries.
//!
//! The next request waits until the leader is elected again, and succeeds at the first attempt. The election is needed
//! because OpenRaft does not let a raft start as a leader. If the leader's node fails, the shard gets a new leader
//! within 4 s with the default options (property `T2`).

use std::time::Duration;

use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_sim::view::{Handover, InterruptionKind, RoleView};
use shardscope_sim::{
    Budget, Command, Condition, Event, EventKind, Key, MessageKind, NodeId, Options, ReadFrom,
    ReadPolicy, Role, Simulation, Traffic,
};

use crate::single_client::{
    A, B, Completion, DONE, LIMIT, answer, assert_safe, events_since, idle, last_seq, read,
    readers, run_operation, split, submit, value, write,
};

/// Much longer than a shard needs to fall asleep.
const REST: Duration = Duration::from_secs(5);
const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);
const N3: NodeId = NodeId(3);

fn options(seed: u64) -> Options {
    Options { sleep_after_ms: 1_500, ..Options::seeded(seed) }
}

fn wait(simulation: &mut Simulation, ms: u64) {
    simulation.advance(Duration::from_millis(ms), Budget::UNBOUNDED);
}

/// One sleeping shard on three nodes, led by the first one.
fn sleeping(options: &Options) -> Simulation {
    let mut simulation = idle(options);
    assert_eq!(answer(&mut simulation, write(1, 1)), DONE);
    simulation.advance(REST, Budget::UNBOUNDED);
    assert_eq!(asleep(&simulation), 3);
    simulation
}

/// How many replicas are asleep.
fn asleep(simulation: &Simulation) -> usize {
    let view = simulation.view();
    let summarized: u32 = view.nodes.iter().map(|node| node.sleeping_replicas).sum();
    view.replicas.iter().filter(|replica| replica.sleeps).count() + summarized as usize
}

fn count(simulation: &Simulation, from: u64, is: impl Fn(&EventKind) -> bool) -> usize {
    events_since(simulation, from).iter().filter(|event| is(&event.kind)).count()
}

/// The shard still has a leader and counts as writable.
#[test]
fn an_idle_shard_sends_no_messages() {
    let mut simulation = sleeping(&options(7));
    let (from, gap_ns) = (last_seq(&simulation), simulation.view().shards[0].longest_gap_ns);
    wait(&mut simulation, 60_000);
    let about = |kind: &EventKind| kind.shard().is_some();
    assert_eq!(count(&simulation, from, about), 0);
    let view = simulation.view();
    let roles: Vec<RoleView> = view.replicas.iter().map(|replica| replica.role).collect();
    assert_eq!(roles, [RoleView::Leader, RoleView::Follower, RoleView::Follower]);
    assert_eq!((view.shards[0].leader, view.shards[0].longest_gap_ns), (Some(1), gap_ns));
    assert_safe(&simulation);
}

/// The view summarizes them as one range. A write wakes only the shard of its key, and succeeds at
/// the first attempt. After a crash and a restart of a node, all shards have leaders again.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn unused_shards_sleep_from_the_start() {
    let options = Options { initial_shards: 200, last_key: 1_000, ..options(7) };
    let mut simulation = idle(&options);
    let ranges = |simulation: &Simulation| {
        let view = simulation.view();
        let runs =
            view.sleeping_ranges.iter().map(|run| (run.first, run.last, run.shards)).collect();
        let awake: Vec<u64> = view.shards.iter().map(|shard| shard.first).collect();
        (awake, runs)
    };
    assert_eq!(ranges(&simulation), (vec![], vec![(1, 1_000, 200)]));
    let Completion { answer, attempts, .. } = run_operation(&mut simulation, write(501, 1));
    assert_eq!((answer, attempts), (Some(DONE), 1));
    assert_eq!(ranges(&simulation), (vec![501], vec![(1, 500, 100), (506, 1_000, 99)]));

    submit(&mut simulation, Command::Crash { node: N1 });
    wait(&mut simulation, 5_000);
    submit(&mut simulation, Command::Restart { node: N1 });
    for key in [1, 11, 21, 31, 501] {
        assert_eq!(self::answer(&mut simulation, write(key, 2)), DONE);
    }
    simulation.advance(REST, Budget::UNBOUNDED);
    assert_eq!(ranges(&simulation), (vec![], vec![(1, 1_000, 200)]));
    assert_safe(&simulation);
}

/// Within 60 ms and with the same leader, which wins one election. The shard then falls asleep again.
#[test]
fn a_request_wakes_a_shard_and_succeeds_at_the_first_attempt() {
    for seed in 1..=10 {
        let mut simulation = sleeping(&options(seed));
        for (command, expected) in [(write(1, 2), DONE), (read(1), value(2))] {
            let (from, asked) = (last_seq(&simulation), simulation.time());
            let Completion { answer, attempts, .. } = run_operation(&mut simulation, command);
            let took = simulation.time().since(asked);
            assert_eq!((answer, attempts), (Some(expected), 1), "seed {seed}");
            assert!(took < Duration::from_millis(60), "seed {seed}: {took:?}");
            let elected = |kind: &EventKind| {
                matches!(kind, EventKind::RoleChanged { role: Role::Leader, .. })
            };
            let leader = simulation.view().shards[0].leader;
            assert_eq!((count(&simulation, from, elected), leader), (1, Some(1)), "seed {seed}");
            simulation.advance(REST, Budget::UNBOUNDED);
            assert_eq!(asleep(&simulation), 3, "seed {seed}");
        }
        assert_safe(&simulation);
    }
}

#[test]
fn the_election_of_a_leader_that_wakes_is_a_pause_and_not_spurious() {
    let simulation = sleeping(&options(7));
    let pauses: Vec<_> = simulation
        .interruptions()
        .iter()
        .map(|one| (one.kind, one.explanation.and_then(|e| e.handover)))
        .collect();
    assert_eq!(pauses, [(InterruptionKind::Pause, Some(Handover::Wake))]);
    assert_eq!(simulation.history().availability.first_false_election(), None);
}

/// The follower returns the last written value.
#[test]
fn a_read_from_a_follower_wakes_its_leader() {
    let mut simulation = sleeping(&Options { read_from: ReadFrom::Follower, ..options(7) });
    let from = last_seq(&simulation);
    assert_eq!(answer(&mut simulation, read(1)), value(1));
    assert_ne!(readers(&simulation, from), [N1]);
    assert_safe(&simulation);
}

/// If the leader's node crashes, is isolated or freezes, a write succeeds as quickly as in an awake shard, whether it
/// is sent at once or later.
#[test]
fn a_sleeping_shard_replaces_a_lost_leader_in_time() {
    let gone =
        [Command::Crash { node: N1 }, Command::Isolate { node: N1 }, Command::Pause { node: N1 }];
    for command in gone {
        for (seed, later_ms) in (1..=6).flat_map(|seed| [(seed, 0), (seed, 4_000)]) {
            let mut simulation = sleeping(&options(seed));
            submit(&mut simulation, command.clone());
            wait(&mut simulation, later_ms);
            let asked = simulation.time();
            assert_eq!(answer(&mut simulation, write(1, 2)), DONE);
            let (took, bound_ms) = (simulation.time().since(asked), 4_000 - later_ms / 2);
            assert!(took < Duration::from_millis(bound_ms), "{command:?} {seed}: {took:?}");
            assert_safe(&simulation);
        }
    }
}

/// The node is back before the others miss it, but it no longer leads. No request wakes the shard.
#[test]
fn a_short_restart_of_a_sleeping_leader_does_not_delay_the_election() {
    for (seed, down_ms) in (1..=8).flat_map(|seed| [(seed, 0), (seed, 500), (seed, 850)]) {
        let mut simulation = sleeping(&options(seed));
        submit(&mut simulation, Command::Crash { node: N1 });
        wait(&mut simulation, down_ms);
        submit(&mut simulation, Command::Restart { node: N1 });
        wait(&mut simulation, 50);
        assert_eq!(asleep(&simulation), 0, "seed {seed}, down for {down_ms} ms");
        wait(&mut simulation, 3_650 - down_ms);
        assert!(simulation.view().shards[0].leader.is_some(), "seed {seed}, down for {down_ms} ms");
        assert_safe(&simulation);
    }
}

/// The leader's messages still reach the others. They elect a new leader as quickly as they would after a crash.
#[test]
fn a_sleeping_leader_that_hears_nobody_is_replaced() {
    for seed in 1..=6 {
        let mut simulation = sleeping(&options(seed));
        let groups = vec![vec![N2, N3], vec![N1]];
        submit(&mut simulation, Command::Separate { groups, one_way: true });
        wait(&mut simulation, 3_700);
        let leader = simulation.view().shards[0].leader;
        assert!(matches!(leader, Some(2 | 3)), "seed {seed}: {leader:?}");
        assert_safe(&simulation);
    }
}

/// A learner cannot campaign. So after a restart it wakes its leader, which tells it what is
/// committed. Then all fall asleep again.
#[test]
fn a_restarted_learner_wakes_its_leader() {
    let mut simulation = sleeping(&options(7));
    let (voters, learners) = (vec![N1, N2, N3], vec![NodeId(4)]);
    submit(&mut simulation, Command::Move { shard: A, voters, learners });
    simulation.run_until(Condition::Settled, LIMIT).expect("it moves");
    simulation.advance(REST, Budget::UNBOUNDED);
    assert_eq!(asleep(&simulation), 4);
    submit(&mut simulation, Command::Crash { node: NodeId(4) });
    submit(&mut simulation, Command::Restart { node: NodeId(4) });
    simulation.advance(2 * REST, Budget::UNBOUNDED);
    assert_eq!(asleep(&simulation), 4);
    assert_safe(&simulation);
}

/// The faults begin before, while and after the shard falls asleep.
#[test]
fn a_shard_serves_and_sleeps_again_after_any_fault() {
    let one_way = |from, to| Command::Cut(Traffic::between(from, to));
    let faults: [&[Command]; 12] = [
        &[Command::Crash { node: N1 }, Command::Restart { node: N1 }],
        &[Command::Crash { node: N2 }, Command::Restart { node: N2 }],
        &[Command::Pause { node: N1 }, Command::Resume { node: N1 }],
        &[Command::Pause { node: N3 }, Command::Resume { node: N3 }],
        &[Command::Isolate { node: N1 }, Command::Heal],
        &[Command::Isolate { node: N2 }, Command::Heal],
        &[one_way(N1, N2), Command::Heal],
        &[one_way(N2, N1), Command::Heal],
        &[Command::Separate { groups: vec![vec![N1], vec![N2, N3]], one_way: true }, Command::Heal],
        &[Command::Separate { groups: vec![vec![N2, N3], vec![N1]], one_way: true }, Command::Heal],
        &[Command::LoseDisk { node: N1 }, Command::Restart { node: N1 }],
        &[Command::CrashPlacement, Command::RestartPlacement],
    ];
    for (number, fault) in faults.iter().enumerate() {
        // Just before the shard falls asleep, while it does, and long after.
        for at_ms in [2_550, 2_602, 2_604, 2_606, 2_900, 6_000] {
            for lasts_ms in [0, 300, 4_000] {
                let name = format!("fault {number}, at {at_ms} ms, for {lasts_ms} ms");
                let mut simulation = idle(&options(7));
                assert_eq!(answer(&mut simulation, write(1, 1)), DONE);
                let passed = simulation.time().as_nanos() / 1_000_000;
                wait(&mut simulation, at_ms - passed);
                submit(&mut simulation, fault[0].clone());
                wait(&mut simulation, lasts_ms);
                submit(&mut simulation, fault[1].clone());
                assert_eq!(answer(&mut simulation, write(1, 2)), DONE, "{name}");
                wait(&mut simulation, 15_000);
                assert_eq!(simulation.violations(), [], "{name}");
                assert_eq!(asleep(&simulation), 3, "{name}");
                assert_eq!(answer(&mut simulation, read(1)), value(2), "{name}");
            }
        }
    }
}

/// A split, a move, a transfer and an election all wake the shard. Afterwards all replicas sleep
/// again.
#[test]
fn placement_wakes_the_shards_that_it_changes() {
    let mut simulation = sleeping(&options(7));
    split(&mut simulation, A, 101);
    simulation.advance(REST, Budget::UNBOUNDED);
    assert_eq!(asleep(&simulation), 6);
    let voters = vec![N3, NodeId(4), NodeId(5)];
    submit(&mut simulation, Command::Move { shard: B, voters, learners: vec![] });
    simulation.run_until(Condition::Settled, LIMIT).expect("it moves");
    simulation.advance(REST, Budget::UNBOUNDED);
    assert_eq!(asleep(&simulation), 6);
    submit(&mut simulation, Command::TransferLeader { shard: A, node: N2 });
    wait(&mut simulation, 500);
    assert_eq!(simulation.view().shards[0].leader, Some(2));
    simulation.advance(REST, Budget::UNBOUNDED);
    submit(&mut simulation, Command::Elect { shard: A, node: N3 });
    assert_eq!(answer(&mut simulation, write(1, 2)), DONE);
    simulation.advance(REST, Budget::UNBOUNDED);
    assert_eq!(asleep(&simulation), 6);
    assert_safe(&simulation);
}

/// Given a leader that is isolated while its shard sleeps: when a read wakes it, it does not answer
/// with old data, because another leader may have written since.
#[test]
fn a_leader_that_wakes_up_confirms_its_leadership_before_it_reads() {
    for read_policy in [ReadPolicy::ReadIndex, ReadPolicy::Lease] {
        let mut simulation = sleeping(&Options { read_policy, ..options(7) });
        submit(&mut simulation, Command::Isolate { node: N1 });
        wait(&mut simulation, 4_000);
        for n in 2..6 {
            assert_eq!(answer(&mut simulation, write(1, n)), DONE);
            assert_eq!(answer(&mut simulation, read(1)), value(n));
        }
        assert_safe(&simulation);
    }
}

/// In one minute, nodes only exchange heartbeats and report to placement.
#[test]
fn two_hundred_sleeping_shards_fire_hardly_more_timers_than_one() {
    let timers = |initial_shards| {
        let options = Options { initial_shards, clients: 0, ..options(7) };
        let mut simulation = Simulation::new(&options).expect("valid");
        simulation.advance(2 * REST, Budget::UNBOUNDED);
        assert_eq!(asleep(&simulation), 3 * usize::from(initial_shards));
        let before = simulation.moment().fired;
        wait(&mut simulation, 60_000);
        simulation.moment().fired - before
    };
    let (one, many) = (timers(1), timers(200));
    assert!(many <= one + one / 10, "{one}, then {many}");
}

#[test]
fn two_nodes_exchange_one_heartbeat_for_all_their_sleeping_shards() {
    let options = Options { initial_shards: 8, ..options(7) };
    let mut simulation = idle(&options);
    simulation.advance(2 * REST, Budget::UNBOUNDED);
    assert_eq!(asleep(&simulation), 24);
    let from = last_seq(&simulation);
    wait(&mut simulation, 10_000);
    let is_heartbeat = |kind: &EventKind| {
        matches!(kind, EventKind::MessageSent { kind: MessageKind::Heartbeat, .. })
    };
    let pairs = 6;
    assert_eq!(count(&simulation, from, is_heartbeat), pairs * 50);
    assert_eq!(
        answer(&mut simulation, Command::Read { key: Key(3) }),
        crate::single_client::NOTHING
    );
}

/// Given a leader that is isolated while its followers are asleep and it is still awake: when
/// clients wake the followers, they elect no leader before the old lease has expired.
#[test]
fn a_follower_that_wakes_up_honours_the_lease_that_it_has_granted() {
    const HEARTBEAT_MS: u64 = 50;
    const LEASE_MS: u64 = 1_500;
    for seed in 1..=10 {
        let mut simulation = Simulation::new(&Options {
            read_policy: ReadPolicy::Lease,
            read_from: ReadFrom::Nearest,
            heartbeat_ms: HEARTBEAT_MS,
            // Without the lease, a replica would campaign long before the lease expires.
            election_timeout_ms: (150, LEASE_MS),
            clients: 8,
            ..options(seed)
        })
        .expect("valid");
        wait(&mut simulation, 2_000);
        submit(&mut simulation, Command::Load { on: false });
        while asleep(&simulation) < 2 {
            simulation.advance(Duration::from_micros(100), Budget::UNBOUNDED);
        }
        submit(&mut simulation, Command::Isolate { node: N1 });
        submit(&mut simulation, Command::Load { on: true });
        let (from, cut_off) = (last_seq(&simulation), simulation.moment().time_ns);
        wait(&mut simulation, 5_000);
        let leads = |event: &&Event| {
            matches!(event.kind, EventKind::RoleChanged { role: Role::Leader, .. })
        };
        let events = events_since(&simulation, from);
        let next = events.iter().find(leads).expect("the two others elect a leader");
        let after = Duration::from_nanos(next.time.as_nanos() - cut_off);
        assert!(after >= Duration::from_millis(LEASE_MS - HEARTBEAT_MS), "seed {seed}: {after:?}");
        assert_safe(&simulation);
    }
}

/// Given slow disks that are busy with one shard: when another shard wakes, it does not wait for them.
#[test]
fn waking_does_not_wait_for_the_writes_of_other_shards() {
    let mut simulation = idle(&Options { initial_shards: 2, ..options(7) });
    simulation.advance(REST, Budget::UNBOUNDED);
    assert_eq!(asleep(&simulation), 6);
    for node in [N1, N2, N3] {
        submit(&mut simulation, Command::SlowDisk { node, flush_latency_ns: 250_000_000 });
    }
    submit(&mut simulation, Command::Elect { node: N2, shard: A });
    wait(&mut simulation, 10);
    let from = last_seq(&simulation);
    submit(&mut simulation, read(200));
    wait(&mut simulation, 50);
    let starts = |kind: &EventKind| matches!(kind, EventKind::ReplicaStarted { shard: B, .. });
    assert_eq!(count(&simulation, from, starts), 3);
    assert_safe(&simulation);
}

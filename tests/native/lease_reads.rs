//! The risk of lease reads: a lease survives the restart of a follower, but not a jump of its clock.
//!
//! Reads that a quorum confirms (ReadIndex, the default) are never stale. Lease reads also stay correct if the leader
//! is removed (`scenarios::transfer`), but a forced election can make them stale. The page plays a clock jump as
//! `#scenario=stale-lease-read`.

use std::time::Duration;

use shardscope_sim::view::RoleView;
use shardscope_sim::{
    Budget, Command, Condition, Key, NodeId, Options, ReadFrom, ReadPolicy, Simulation, Violation,
};

const KEY: Key = Key(1);
/// Much longer than a write and a read take.
const LIMIT: Duration = Duration::from_secs(60);

/// Three replicas on three nodes, and one client that avoids the leader it knows when it reads.
fn options(seed: u64, read_policy: ReadPolicy) -> Options {
    let read_from = ReadFrom::Follower;
    Options { nodes: 3, clients: 1, read_policy, read_from, ..Options::seeded(seed) }
}

/// What happens to both followers.
#[derive(Clone, Copy)]
enum Followers {
    KeepRunning,
    Restart,
    /// Their clocks jump to the end of the lease.
    SkipTheLease,
}

/// Isolates a leader that has a lease from both followers. They elect a new leader, which accepts a write. Then the
/// client reads from the old leader. Returns the violations.
fn violations_of(options: &Options, followers: Followers) -> Vec<Violation> {
    let [n1, n2, n3] = [1, 2, 3].map(NodeId);
    let mut simulation = Simulation::new(options).expect("valid");
    simulation.advance(Duration::from_secs(1), Budget::UNBOUNDED);
    simulation.submit(Command::Write { key: KEY, value: 1 }).expect("it is a key");
    simulation.run_until(Condition::NextCommit, LIMIT).expect("it is written");
    simulation.submit(Command::Isolate { node: n1 }).expect("it exists");
    let offset_ns = (options.election_timeout_ms.1 * 1_000_000).try_into().expect("it is short");
    let faults = |node| match followers {
        Followers::KeepRunning => vec![],
        Followers::Restart => vec![Command::Crash { node }, Command::Restart { node }],
        Followers::SkipTheLease => vec![Command::SetClock { node, offset_ns, drift_ppm: 0 }],
    };
    for fault in [n2, n3].into_iter().flat_map(faults) {
        simulation.submit(fault).expect("the node exists");
    }
    simulation.submit(Command::Write { key: KEY, value: 2 }).expect("it is a key");
    simulation.submit(Command::Read { key: KEY }).expect("it is a key");
    assert!(simulation.recording().commands.len() <= 8);
    for _ in 0..2 {
        simulation.run_until(Condition::NextCommit, LIMIT).expect("a majority is up");
    }
    let view = simulation.view();
    let client = &view.clients[0];
    assert_eq!((client.ok, client.failed, client.unknown), (3, 0, 0), "seed {}", options.seed);
    simulation.violations()
}

/// The number of seeds to try: 20, or the value of `SEEDS`.
fn seeds() -> u64 {
    std::env::var("SEEDS").ok().and_then(|n| n.parse().ok()).unwrap_or(20)
}

/// The number of seeds with a stale read. Asserts that no other property is violated.
fn count_stale_reads(read_policy: ReadPolicy, followers: Followers) -> u64 {
    let found = |seed: &u64| {
        let violations = violations_of(&options(*seed, read_policy), followers);
        for violation in &violations {
            assert!(matches!(violation.id, "S16" | "S27"), "seed {seed}: {}", violation.text);
        }
        let is_stale = |v: &Violation| v.text.contains("which was overwritten before it began");
        assert_eq!(violations.iter().any(is_stale), !violations.is_empty(), "{violations:?}");
        !violations.is_empty()
    };
    (1..=seeds()).filter(found).count() as u64
}

/// Both checkers of client histories find the stale read.
#[test]
fn lease_reads_can_be_stale_after_the_clocks_of_the_followers_jump() {
    let found = count_stale_reads(ReadPolicy::Lease, Followers::SkipTheLease);
    println!("a stale read under {found} of {} seeds", seeds());
    assert!(found * 2 > seeds(), "{found} of {}", seeds());
    let violations =
        (1..).map(|seed| violations_of(&options(seed, ReadPolicy::Lease), Followers::SkipTheLease));
    let first = violations.into_iter().find(|v| !v.is_empty()).expect("most seeds have it");
    let names: Vec<&str> = first.iter().map(|violation| violation.name).collect();
    assert_eq!(names, ["linearizable histories", "an order explains the histories"]);
}

#[test]
fn lease_reads_are_correct_even_if_the_followers_restart() {
    assert_eq!(count_stale_reads(ReadPolicy::Lease, Followers::KeepRunning), 0);
    assert_eq!(count_stale_reads(ReadPolicy::Lease, Followers::Restart), 0);
}

/// While clients read with leases, the checkers compare the leases of successive leaders, and check
/// that a leader serves no read after its transfer.
#[test]
fn leases_are_checked_during_leader_transfers() {
    let read_policy = ReadPolicy::Lease;
    let mut simulation =
        Simulation::new(&Options { read_policy, ..Options::seeded(7) }).expect("valid");
    simulation.submit(Command::Load { on: true }).expect("there are clients");
    simulation.advance(Duration::from_secs(4), Budget::UNBOUNDED);
    for node in [2, 3, 1].map(NodeId) {
        let shard = shardscope_sim::ShardId(1);
        simulation.submit(Command::TransferLeader { shard, node }).expect("it votes");
        simulation.advance(Duration::from_secs(1), Budget::UNBOUNDED);
    }
    assert_eq!(simulation.violations(), []);
    for (id, name, compared) in simulation.property_counts() {
        if ["S6", "S19"].contains(&id) {
            println!("{id:>4} {name:<32} {compared:>8}");
            assert!(compared > 100, "{id}, {name}, compared only {compared}");
        }
    }
}

/// The old leader asks a quorum and gets no answer, so the client asks another node.
#[test]
fn read_index_reads_are_correct_after_restarts_and_clock_jumps() {
    assert_eq!(count_stale_reads(ReadPolicy::ReadIndex, Followers::Restart), 0);
    assert_eq!(count_stale_reads(ReadPolicy::ReadIndex, Followers::SkipTheLease), 0);
}

/// The lease expires after the longest election timeout, and the leader steps down. The new leader has a new
/// lease.
#[test]
fn the_lease_of_an_isolated_leader_expires() {
    let options = options(1, ReadPolicy::Lease);
    let mut simulation = Simulation::new(&options).expect("valid");
    let leases = |simulation: &Simulation| -> Vec<(u16, Option<u32>)> {
        let replicas = simulation.view().replicas.into_iter();
        let leaders = replicas.filter(|r| r.role == RoleView::Leader);
        leaders.map(|r| (r.node, r.election_left_permille)).collect()
    };
    simulation.advance(Duration::from_secs(1), Budget::UNBOUNDED);
    let [(1, Some(fresh))] = leases(&simulation)[..] else { panic!("{:?}", leases(&simulation)) };
    let longest = Duration::from_millis(options.election_timeout_ms.1);
    let heartbeats =
        u32::try_from(1_000 * 2 * options.heartbeat_ms / options.election_timeout_ms.1);
    assert!(1_000 - fresh <= heartbeats.expect("less than a thousand"), "{fresh} left");

    simulation.submit(Command::Isolate { node: NodeId(1) }).expect("it exists");
    simulation.advance(longest / 2, Budget::UNBOUNDED);
    let [(1, Some(1..=500))] = leases(&simulation)[..] else { panic!("{:?}", leases(&simulation)) };
    simulation.advance(5 * longest / 2, Budget::UNBOUNDED);
    let [(2 | 3, Some(1..))] = leases(&simulation)[..] else { panic!("{:?}", leases(&simulation)) };
}

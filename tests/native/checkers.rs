//! All properties hold in the four phases, which exercise 33 of the 49. The other tests reproduce bugs that the
//! checkers have found.
//!
//! Each checker also has a unit test with a violation.

use std::time::Duration;

use crate::reference::{SEED, run_phases};
use shardscope_sim::{
    Budget, Command, Condition, Endpoint, Event, EventKind, Key, MessageKind, NodeId, Options,
    ShardId, Simulation, Traffic,
};

/// Much longer than the cluster needs to recover.
const LIMIT: Duration = Duration::from_secs(120);
const A: ShardId = ShardId(1);

/// Asserts that no property is violated.
fn assert_safe(simulation: &Simulation, what: &str) {
    if let Some(v) = simulation.violations().first() {
        panic!("{what}: {} ({}), at event {}: {}", v.id, v.name, v.event.seq, v.text);
    }
}

fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

/// Properties that the four phases do not check. They concern lease reads, votes before a split, merges, wrong disks,
/// sites, automatic splits, sleeping shards, retries, changes that take longer, and stuck or distant nodes. All occur in swarm runs.
const NOT_CHECKED: [&str; 19] = [
    "S6", "S15", "S19", "S24", "S25", "S26", "S28", "S29", "S31", "T2", "T3", "T4", "T5", "T6",
    "T7", "T8", "T9", "T10", "T12",
];

#[test]
fn the_four_phases_check_most_properties() {
    let simulation = run_phases(&Options::seeded(SEED), |phase, simulation| {
        assert_safe(simulation, &format!("phase {phase}"));
    });
    for (id, name, compared) in simulation.property_counts() {
        println!("{id:>4} {name:<32} {compared:>8}");
        assert!(compared > 0 || NOT_CHECKED.contains(&id), "{id}, {name}, compared nothing");
    }
}

/// The number of the last event.
fn last_event(simulation: &Simulation) -> u64 {
    let mut seen = 0;
    while let Some(last) = simulation.events_since(seen).last() {
        seen = last.seq;
    }
    seen
}

/// Steps until the node sends a message of that kind.
fn wait_until_sent(simulation: &mut Simulation, node: NodeId, sent: MessageKind) {
    let mut seen = last_event(simulation);
    for _ in 0..10_000 {
        simulation.step();
        for event in simulation.events_since(seen) {
            seen = event.seq;
            if let EventKind::MessageSent { kind, reply: false, from, .. } = event.kind
                && (kind, from) == (sent, Endpoint::Node(node))
            {
                return;
            }
        }
    }
    panic!("{node} sends no {sent}");
}

fn first_phase() -> Simulation {
    let mut simulation = Simulation::new(&Options::seeded(SEED)).expect("valid");
    simulation.submit(Command::NextPhase).expect("it is the next phase");
    simulation.run_until(Condition::Phase(1), LIMIT).expect("it completes");
    simulation
}

/// Given a leader that crashes after it has sent an entry but before its own disk has stored it: if
/// it restarts before anyone notices, it must not reuse the entry's log id.
#[test]
fn a_leader_that_lost_unflushed_entries_starts_a_new_term() {
    let mut simulation = first_phase();
    let [n1, n2, n3, n4] = [1, 2, 3, 4].map(NodeId);
    simulation.submit(Command::Load { on: false }).expect("there are clients");
    simulation.advance(ms(500), Budget::UNBOUNDED);
    simulation.submit(Command::Write { key: Key(50), value: 7 }).expect("it is a key");
    wait_until_sent(&mut simulation, n1, MessageKind::Append);
    simulation.submit(Command::Crash { node: n1 }).expect("it is up");
    simulation.advance(ms(10), Budget::UNBOUNDED);
    simulation.submit(Command::Restart { node: n1 }).expect("it is down");
    let (voters, learners) = (vec![n1, n2, n3], vec![n4]);
    simulation.submit(Command::Move { shard: A, voters, learners }).expect("there are such nodes");
    simulation.run_until(Condition::Settled, LIMIT).expect("a learner is added");
    assert_safe(&simulation, "the leader was back at once");
}

/// Given a learner that only hears from the leader, and whose answers are lost: after a leader
/// transfer, the old leader cancels its snapshot. Otherwise it would retry with its old vote and a
/// newer snapshot, and the learner would panic.
#[test]
fn an_old_leader_stops_sending_snapshots() {
    let mut simulation = first_phase();
    let [n1, n2, n3, n4] = [1, 2, 3, 4].map(NodeId);
    for (from, to) in [(n2, n4), (n3, n4), (n4, n1), (n4, n2), (n4, n3)] {
        simulation.submit(Command::Cut(Traffic::between(from, to))).expect("there is such a link");
    }
    let (voters, learners) = (vec![n1, n2, n3], vec![n4]);
    simulation.submit(Command::Move { shard: A, voters, learners }).expect("there are such nodes");
    wait_until_sent(&mut simulation, n1, MessageKind::Snapshot);
    simulation.submit(Command::TransferLeader { shard: A, node: n2 }).expect("it votes");
    simulation.advance(ms(10_000), Budget::UNBOUNDED);
    assert_safe(&simulation, "leadership moved on");
    simulation.submit(Command::Heal).expect("links can always be healed");
    simulation.run_until(Condition::Settled, LIMIT).expect("the learner is caught up");
}

/// Given a leader that could not apply its entries, has transferred its leadership, and campaigns
/// again just when it applies them: its replies to the old writes do not count as those of a new
/// leader, so the current leader may still answer reads.
#[test]
fn a_late_reply_to_a_write_belongs_to_the_term_of_its_entry() {
    let mut simulation = first_phase();
    let [n1, n2] = [1, 2].map(NodeId);
    simulation.submit(Command::HoldApply { node: n1, shard: A }).expect("it has a replica");
    // The log has a write of each client that is not applied. The following steps take less time than a node
    // waits before it replies `NotYet`.
    simulation.advance(ms(30), Budget::UNBOUNDED);
    simulation.submit(Command::TransferLeader { shard: A, node: n2 }).expect("it votes");
    wait_until_sent(&mut simulation, n2, MessageKind::Append);
    simulation.submit(Command::Cut(Traffic::between(n2, n1))).expect("there is such a link");
    simulation.advance(ms(50), Budget::UNBOUNDED);
    simulation.submit(Command::Elect { shard: A, node: n1 }).expect("it has a replica");
    wait_until_sent(&mut simulation, n1, MessageKind::Vote);
    let before = last_event(&simulation);
    simulation.submit(Command::ReleaseApply { node: n1, shard: A }).expect("it is held");
    let answers = |event: &Event| {
        let answer = (MessageKind::Write, true, Endpoint::Node(n1));
        matches!(event.kind, EventKind::MessageSent { kind, reply, from, .. } if (kind, reply, from) == answer)
    };
    assert!(simulation.events_since(before).iter().any(answers), "it has writes to answer");
    simulation.advance(ms(1_000), Budget::UNBOUNDED);
    assert_safe(&simulation, "answers of an old term");
}

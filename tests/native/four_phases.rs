//! The reference run: the four phases of a split and a migration.
//!
//! `cargo test -p shardscope-tests four_phases -- --nocapture` prints its events, with
//! `RUST_LOG=debug` all of them.

use std::fmt::Write as _;
use std::time::Duration;

use crate::golden::compare_with_golden;
use crate::reference::{self, SEED, run_phases};
use shardscope_sim::view::PhaseCostView;
use shardscope_sim::{Budget, Command, Condition, Event, Options, Simulation};

/// The placement table at the end of each phase.
const TABLES: [&[&str]; 4] = [
    &["shard_a L F F – –"],
    &["shard_a L F F – –", "shard_b L F F – –"],
    &["shard_a L F F – –", "shard_b L F F N N"],
    &["shard_a L F F – –", "shard_b – – – L F"],
];

/// Time after the last phase, so that the figures show its effect.
const AFTERWARDS: Duration = Duration::from_secs(2);

fn table(simulation: &Simulation) -> Vec<String> {
    let rows = simulation.view().placement.into_iter();
    rows.map(|row| format!("{} {}", row.name, row.cells.join(" "))).collect()
}

fn costs(cost: &PhaseCostView) -> String {
    let PhaseCostView { duration_ns, messages, bytes, unwritable_ns, round_trip_ns, .. } = cost;
    let ms = |ns: &u64| format!("{}.{} ms", ns / 1_000_000, ns / 100_000 % 10);
    format!(
        "took {}, {messages} messages, {bytes} bytes; longest unwritable {} (a round trip is {})",
        ms(duration_ns),
        ms(unwritable_ns),
        ms(round_trip_ns)
    )
}

/// Describes the throughput and latency of a phase, from its start to the start of the next one, or until now.
fn operations_text(cost: &PhaseCostView) -> String {
    let PhaseCostView { operations, operations_per_second, latency_ns, latency_p99_ns, .. } = cost;
    let ms = |ns: &u64| format!("{}.{} ms", ns / 1_000_000, ns / 100_000 % 10);
    format!(
        "{operations} operations, {operations_per_second}/s; latency: median {}, p99 {}",
        ms(latency_ns),
        ms(latency_p99_ns)
    )
}

fn line(event: &Event) -> String {
    format!("{:>10}  {}", event.time.to_string(), event.kind)
}

#[test]
fn the_four_phases_end_with_the_expected_placement() {
    for seed in 1..=10 {
        run_phases(&Options::seeded(seed), |phase, simulation| {
            assert_eq!(table(simulation), TABLES[usize::from(phase) - 1], "seed {seed}, {phase}");
        });
    }
}

/// The events and figures are those in `tests/golden/four_phases.txt`.
#[test]
fn the_events_of_the_four_phases_are_up_to_date() {
    let detail = std::env::var("RUST_LOG").is_ok_and(|level| level == "debug" || level == "trace");
    let (mut text, mut seen, mut detail_seen) = (String::new(), 0, 0);
    let mut simulation = run_phases(&Options::seeded(SEED), |phase, simulation| {
        let events = simulation.major_events_since(seen);
        seen = events.last().map_or(seen, |e| e.seq);
        for event in &events {
            writeln!(text, "{}", line(event)).expect("writing to a string cannot fail");
        }
        for row in table(simulation) {
            writeln!(text, "{:>10}  {row}", "").expect("writing to a string cannot fail");
        }
        let cost = &simulation.view().phase.costs[usize::from(phase) - 1];
        writeln!(text, "{:>10}  {}", "", costs(cost)).expect("writing to a string cannot fail");
        writeln!(text, "{:>10}  {}\n", "", operations_text(cost))
            .expect("writing to a string cannot fail");
        if detail {
            print_all(simulation, &mut detail_seen);
        }
    });
    simulation.advance(AFTERWARDS, Budget::UNBOUNDED);
    let after = &simulation.view().phase.costs[3];
    writeln!(text, "{}  phase 4 and two seconds more", simulation.time())
        .expect("writing to a string cannot fail");
    writeln!(text, "{:>10}  {}", "", operations_text(after))
        .expect("writing to a string cannot fail");
    println!("{text}");
    compare_with_golden("four_phases.txt", &text);
}

/// Prints every event after `seen`, also messages and single entries.
fn print_all(simulation: &Simulation, seen: &mut u64) {
    loop {
        let events = simulation.events_since(*seen);
        let Some(last) = events.last() else { return };
        *seen = last.seq;
        events.iter().for_each(|e| println!("{}", line(e)));
    }
}

/// The browsers compare with the same file.
#[test]
fn the_digests_of_the_four_phases_are_up_to_date() {
    let digests: String = reference::digests().map(|digest| format!("{digest}\n")).collect();
    compare_with_golden("digests.txt", &digests);
    assert_eq!(reference::expected_digests().len(), 4);
}

/// With any of a hundred seeds: no operation fails, no outcome is unknown, and no property is violated. No key is
/// unwritable for longer than six mean round trips in the split and eight in the migration. New learners interrupt
/// nothing. The benchmark repeats this with a thousand seeds.
#[test]
fn the_four_phases_fail_no_operation_and_interrupt_writes_briefly() {
    for seed in 1..=100 {
        let simulation = run_phases(&Options::seeded(seed), |_, _| {});
        let view = simulation.view();
        for client in &view.clients {
            assert_eq!(
                (client.failed, client.unknown),
                (0, 0),
                "seed {seed}, client {}",
                client.id
            );
        }
        assert_eq!(simulation.violations(), [], "seed {seed}");
        let gap = |phase: usize| {
            let PhaseCostView { unwritable_ns, round_trip_ns, .. } = view.phase.costs[phase - 1];
            (unwritable_ns, round_trip_ns)
        };
        for (phase, round_trips) in [(2, 6), (3, 0), (4, 8)] {
            let (gap_ns, round_trip_ns) = gap(phase);
            assert!(
                gap_ns <= round_trips * round_trip_ns,
                "seed {seed}, phase {phase}: unwritable for {gap_ns} ns, allowed are {round_trips} \
                 round trips of {round_trip_ns} ns"
            );
        }
    }
}

/// The purpose of the split: one node limits the throughput of a hot shard. Once each half has its
/// own node, the same clients get a quarter more throughput and a quarter less latency.
#[test]
fn the_four_phases_improve_throughput_and_latency() {
    for seed in 1..=5 {
        let mut simulation = run_phases(&Options::seeded(seed), |_, _| {});
        simulation.advance(AFTERWARDS, Budget::UNBOUNDED);
        let costs = simulation.view().phase.costs;
        let [before, after] = [&costs[0], &costs[3]];
        println!(
            "seed {seed}, phase 1: {}; phase 4: {}",
            operations_text(before),
            operations_text(after)
        );
        let rates = (before.operations_per_second, after.operations_per_second);
        assert!(rates.1 * 4 >= rates.0 * 5, "seed {seed}: {rates:?} operations/s");
        let latency = (before.latency_ns, after.latency_ns);
        assert!(latency.1 * 4 <= latency.0 * 3, "seed {seed}: {latency:?} ns");
    }
}

/// All keys are read back after the migration, and the checkers compare the values with the
/// acknowledged writes.
#[test]
fn the_four_phases_keep_every_acknowledged_write() {
    let mut simulation = run_phases(&Options::seeded(SEED), |_, _| {});
    simulation.submit(Command::Load { on: false }).expect("always possible");
    let before = simulation.view().clients[0].ok;
    for key in 1..=200 {
        simulation
            .submit(Command::Read { key: shardscope_sim::Key(key) })
            .expect("in the key space");
    }
    simulation.run_until(Condition::Settled, reference::PHASE_LIMIT).expect("the reads complete");
    simulation.advance(std::time::Duration::from_secs(1), Budget::UNBOUNDED);
    let view = simulation.view();
    assert!(view.clients[0].ok >= before + 200, "all reads succeed");
    assert_eq!(simulation.violations(), []);
    let keys = |shard: u64| -> Vec<u64> {
        view.replicas.iter().filter(|r| r.shard == shard).map(|r| r.keys).collect()
    };
    assert_eq!((keys(1), keys(2)), (vec![100, 100, 100], vec![100, 100]));
}

/// The log that they would need is already compacted.
#[test]
fn new_learners_get_a_snapshot_in_the_four_phases() {
    let mut installed = Vec::new();
    run_phases(&Options::seeded(SEED), |phase, simulation| {
        if phase == 3 {
            installed = simulation
                .major_events_since(0)
                .iter()
                .filter(|e| e.kind.name() == "snapshot_installed")
                .filter_map(|e| e.kind.node())
                .map(|n| n.0)
                .collect();
        }
    });
    installed.sort_unstable();
    installed.dedup();
    assert_eq!(installed, [4, 5]);
}

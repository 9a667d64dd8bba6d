//! Measures how the four phases affect clients, with a thousand seeds. It uses virtual time, so the result is the same
//! on every machine. `tests/native/four_phases.rs` checks the same limits with fewer seeds.

use std::time::Duration;

use shardscope_sim::{
    Budget, Command, Condition, EventKind, NodeId, Options, PlacementStep, Simulation,
};

use shardscope_tools::figures::{Figure, Target};

/// The time limit of a phase, also while a leader is down.
const LIMIT: Duration = Duration::from_secs(10);
const SEEDS: u64 = 1_000;
/// The number of seeds that are repeated with a leader crash.
const CRASHES: u64 = 100;
/// How long the leader stays down: much longer than an election.
const DOWN: Duration = Duration::from_secs(3);
/// For each phase, the maximum write outage of a key, in mean round trips.
const BOUNDS: [(usize, &str, f64); 3] =
    [(2, "in the split", 6.0), (3, "while learners join", 0.0), (4, "in the migration", 8.0)];

/// Runs each seed once, because the result never varies.
pub(crate) fn measure() -> Vec<Figure> {
    let costs: Vec<Cost> = (1..=SEEDS).map(|seed| Cost::of(&run(seed, false))).collect();
    let total = |what: &str, count: fn(&Cost) -> f64| {
        Figure::count(format!("{what}, all {SEEDS} seeds"), costs.iter().map(count).sum())
            .with_target(Target::AtMost(0.0))
    };
    let mut figures = vec![
        total("failed operations", |cost| cost.failed),
        total("property violations", |cost| cost.violations),
    ];
    for (phase, when, maximum) in BOUNDS {
        let gaps: Vec<f64> = costs.iter().map(|cost| cost.unwritable[phase - 1]).collect();
        let worst = gaps.iter().copied().fold(0.0, f64::max);
        let name = format!("write outage {when}");
        figures.push(Figure::new(name.clone(), "round trips", gaps));
        let worst = Figure::new(format!("{name}, worst seed"), "round trips", vec![worst]);
        figures.push(worst.with_target(Target::AtMost(maximum)));
    }
    let crashed = (1..=CRASHES).map(|seed| Cost::of(&run(seed, true)).unwritable[3]).collect();
    let name = "write outage in the migration, if the leader crashes";
    figures.push(Figure::new(name, "round trips", crashed));
    figures
}

/// The effect of one run on its clients.
struct Cost {
    /// Operations that failed or have an unknown outcome.
    failed: f64,
    violations: f64,
    /// For each phase, the longest write outage of a key, in mean round trips.
    unwritable: [f64; 4],
}

impl Cost {
    #[expect(clippy::cast_precision_loss, reason = "few operations, and less than an hour")]
    fn of(run: &Simulation) -> Self {
        let view = run.view();
        let failed: u64 = view.clients.iter().map(|client| client.failed + client.unknown).sum();
        let unwritable = std::array::from_fn(|phase| {
            let cost = &view.phase.costs[phase];
            cost.unwritable_ns as f64 / cost.round_trip_ns as f64
        });
        let violations = run.violations().len() as f64;
        Self { failed: failed as f64, violations, unwritable }
    }
}

/// Runs the four phases. With `leader_crashes`, the leader crashes when it would start to transfer its leadership.
fn run(seed: u64, leader_crashes: bool) -> Simulation {
    let mut simulation = Simulation::new(&Options::seeded(seed)).expect("the defaults are valid");
    for phase in 1..=4 {
        simulation.submit(Command::NextPhase).expect("the phase before is complete");
        if phase == 4 && leader_crashes {
            run_until_transfer(&mut simulation);
            simulation.submit(Command::Crash { node: NodeId(1) }).expect("the leader is up");
            simulation.advance(DOWN, Budget::UNBOUNDED);
            simulation
                .submit(Command::Restart { node: NodeId(1) })
                .expect("the node has crashed above");
        }
        let done = simulation.run_until(Condition::Phase(phase), LIMIT);
        done.unwrap_or_else(|e| panic!("seed {seed}: {e}"));
    }
    simulation
}

fn run_until_transfer(simulation: &mut Simulation) {
    let is_transfer = |kind: &EventKind| {
        matches!(kind, EventKind::PlacementStep { step: PlacementStep::Transfer { .. }, .. })
    };
    let mut seen = simulation.view().event_seq;
    loop {
        let events = simulation.events_since(seen);
        if events.iter().any(|event| is_transfer(&event.kind)) {
            return;
        }
        seen = events.last().map_or(seen, |event| event.seq);
        simulation.step().expect("the migration is on its way");
    }
}

//! A phase waits only for the nodes that it needs. If it cannot end, it says why and what helps.

use std::time::Duration;

use shardscope_sim::{Budget, Command, Condition, NodeId, Options, Scenario, Simulation};

const LIMIT: Duration = Duration::from_secs(20);

/// A run after the first `phases`.
fn after(phases: u8, options: &Options) -> Simulation {
    let mut run = Simulation::new(options).expect("the options are valid");
    for phase in 1..=phases {
        run_next(&mut run, phase);
    }
    run
}

fn run_next(run: &mut Simulation, phase: u8) {
    submit(run, Command::NextPhase);
    run.run_until(Condition::Phase(phase), LIMIT).expect("the phase completes");
}

fn submit(run: &mut Simulation, command: Command) {
    run.submit(command).expect("it is possible now");
}

/// Starts a phase, and returns what it waits for after some time.
fn unmet(run: &mut Simulation, phase: u8) -> String {
    submit(run, Command::Phase { phase });
    run.advance(Duration::from_secs(8), Budget::UNBOUNDED);
    assert_eq!(run.view().phase.running, phase);
    run.view().phase.waiting_for
}

/// If a node without data has crashed, phase 2 completes, and phase 3 waits until the node is back.
#[test]
fn no_phase_waits_for_a_node_that_it_does_not_need() {
    for (node, seed) in [(5, 7), (4, 8), (5, 9)].map(|(node, seed)| (NodeId(node), seed)) {
        let mut run = after(1, &Options::seeded(seed));
        submit(&mut run, Command::Crash { node });
        run_next(&mut run, 2);
        assert_eq!(unmet(&mut run, 3), format!("{node} is down and must be restarted"));
        submit(&mut run, Command::Restart { node });
        run.run_until(Condition::Phase(3), LIMIT).expect("all machines are up");
        run_next(&mut run, 4);
        assert_eq!(run.violations(), []);
    }
    let mut run = Simulation::new(&Options::default()).expect("valid");
    submit(&mut run, Command::Pause { node: NodeId(4) });
    submit(&mut run, Command::Crash { node: NodeId(5) });
    run_next(&mut run, 1);
    run_next(&mut run, 2);
}

/// If the options keep the shard from becoming hot, phase 1 still completes, and the others follow.
#[test]
fn the_first_phase_ends_without_a_hot_shard() {
    let finds = Scenario::named("stale-lease-read");
    let stale_lease = finds.expect("one scenario violates a property").options(7);
    for options in [
        stale_lease,
        Options { clients: 2, ..Options::seeded(8) },
        Options { node_capacity: 60, ..Options::default() },
        Options { think_ns: 200_000_000, ..Options::default() },
    ] {
        after(4, &options);
    }
    let mut run = Simulation::new(&Options::default()).expect("valid");
    submit(&mut run, Command::NextPhase);
    submit(&mut run, Command::Load { on: false });
    run.run_until(Condition::Phase(1), LIMIT).expect("all keys are written");
}

#[test]
fn a_phase_that_cannot_end_says_why_and_what_helps() {
    let options = Options::default();
    let mut run = after(1, &options);
    submit(&mut run, Command::Pause { node: NodeId(2) });
    submit(&mut run, Command::Pause { node: NodeId(3) });
    assert_eq!(unmet(&mut run, 2), "n2 is paused and must be resumed");

    let mut run = after(2, &options);
    submit(&mut run, Command::Phase { phase: 3 });
    submit(&mut run, Command::CrashPlacement);
    run.advance(Duration::from_secs(1), Budget::UNBOUNDED);
    assert_eq!(run.view().phase.waiting_for, "placement is down and must be restarted");
    submit(&mut run, Command::RestartPlacement);
    run.run_until(Condition::Phase(3), LIMIT).expect("placement continues");
}

/// Placement's own notes, such as "shard_b: promote n4, n5 (joint)", are for operators.
#[test]
fn a_phase_says_in_plain_words_what_placement_is_doing() {
    let (mut run, mut said) = (after(1, &Options::default()), Vec::new());
    for phase in 2..=4 {
        submit(&mut run, Command::NextPhase);
        while run.phase() < phase {
            said.push(run.view().phase.waiting_for);
            run.step();
        }
    }
    said.dedup();
    for text in [
        "shard_a is still being split",
        "shard_b is still being copied to n4 and n5",
        "shard_b is still moving to n4 and n5",
    ] {
        assert!(said.iter().any(|it| it == text), "{text}: {said:#?}");
    }
    assert!(!said.concat().contains([':', '(', '[']), "{said:#?}");
}

//! The claims that answers, goals and `expect` lines make about a run.

mod all_runs;
mod expect_lines;
mod figure_2;
mod one_run;
mod oracle;
mod random_runs;
mod search;

use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_sim::Simulation;

use crate::given::try_run;

/// What an `expect` line shows of a claim and of its negation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Is {
    True,
    False,
    Undecided,
}

/// The claim must have no `and`.
fn truth(run: &Simulation, claim: &str) -> Is {
    match run.expect(claim) {
        Ok(()) => Is::True,
        Err(_) if run.expect(&format!("not {claim}")).is_ok() => Is::False,
        Err(reason) => {
            assert!(!reason.contains("is no claim"), "{reason}");
            Is::Undecided
        }
    }
}

/// Runs a script, whose lines may be separated by `; `, and judges claims about its end.
#[track_caller]
fn assert_claims(script: &str, claims: &[(&str, Is)]) -> Simulation {
    let run = try_run(&script.replace("; ", "\n")).expect(script);
    for &(claim, expected) in claims {
        assert_eq!(truth(&run, claim), expected, "{claim}: {:?}\n{script}", run.expect(claim));
    }
    run
}

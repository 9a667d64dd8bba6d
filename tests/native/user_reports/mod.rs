//! Bug reports of users of TiKV, CockroachDB and others, tried as scripts. Most of them are about a cluster that
//! serves its clients, but never comes to rest where it should.

mod many_shards;
mod moved_replicas;
mod near_reads;
mod stuck_apply;
mod stuck_disk;

use std::time::Duration;

use shardscope_sim::{Options, Script, Simulation};

/// Longer than any wait for an event in these scripts.
const LIMIT: Duration = Duration::from_secs(30);

/// Runs a script. All properties must hold.
fn run(options: &Options, script: &str) -> Simulation {
    let mut simulation = Simulation::new(options).expect("the options are valid");
    continue_with(&mut simulation, script);
    simulation
}

fn continue_with(simulation: &mut Simulation, script: &str) {
    let parsed = Script::parse(script).expect("the script has no mistake");
    let seed = simulation.options().seed;
    parsed.run(simulation, LIMIT).unwrap_or_else(|e| panic!("seed {seed}: {e}"));
    assert_eq!(simulation.violations(), [], "seed {seed}");
}

/// Asserts that each shard has three voters and no learners. Property `T8` checks that these replicas exist.
fn assert_complete(simulation: &Simulation) {
    let seed = simulation.options().seed;
    for shard in simulation.descriptors() {
        let voters = shard.members.iter().filter(|m| m.voter).count();
        assert_eq!((voters, shard.members.len()), (3, 3), "seed {seed}: {shard:?}");
    }
}

//! The four use cases of sharding, as built-in scenarios. Each test compares a figure before and after in the
//! same run. `cargo test -p shardscope-tests use_cases -- --nocapture` prints the figures.

use std::time::Duration;

use shardscope_sim::view::View;
use shardscope_sim::{Scenario, Script, Simulation};

const LIMIT: Duration = Duration::from_secs(30);

/// Runs a built-in scenario. Returns the view after its first `before` lines, when the first
/// figures are taken, and at its end.
fn run_scenario(name: &str, seed: u64, before: usize) -> [View; 2] {
    let scenario = Scenario::named(name).expect("it is in the gallery");
    let steps = Script::parse(scenario.script()).expect(name).steps;
    let mut simulation = Simulation::new(&scenario.options(seed)).expect(name);
    let (first, rest) = steps.split_at(before);
    let views = [first, rest].map(|steps| {
        let part = Script { steps: steps.to_vec() };
        part.run(&mut simulation, LIMIT).unwrap_or_else(|e| panic!("{name}, seed {seed}: {e}"));
        simulation.view()
    });
    assert_eq!(simulation.violations(), [], "{name}, seed {seed}");
    for client in &views[1].clients {
        assert_eq!((client.failed, client.unknown), (0, 0), "{name}, seed {seed}: {client:?}");
    }
    views
}

/// The operations that each node served in the last second.
fn operations_per_node(view: &View) -> Vec<u32> {
    view.nodes.iter().map(|n| n.ops_per_second).collect()
}

fn ms(ns: u64) -> String {
    shardscope_runtime::time_text::milliseconds(ns, 1)
}

/// Placement splits one hot shard and spreads the parts over five nodes.
#[test]
fn horizontal_scaling_doubles_the_throughput() {
    for seed in [7, 8, 9] {
        let [before, after] =
            run_scenario("horizontal-scaling", seed, 2).map(|view| operations_per_node(&view));
        println!("seed {seed}: operations/s by node {before:?} → {after:?}");
        let [one, more]: [u32; 2] = [before.iter().sum(), after.iter().sum()];
        assert!(more >= 2 * one, "seed {seed}: {one} operations/s before, {more} after");
    }
}

/// The excess load of the busiest node over the mean falls at least by half.
#[test]
fn load_balancing_uses_all_nodes() {
    for seed in [7, 8, 9] {
        let views = run_scenario("load-balancing", seed, 2);
        let replicas = |view: &View| {
            let of = |id| view.replicas.iter().filter(|r| r.node == id).count();
            view.nodes.iter().map(|n| of(n.id)).collect::<Vec<_>>()
        };
        println!("seed {seed}: replicas {:?} → {:?}", replicas(&views[0]), replicas(&views[1]));
        let [before, after] = views.map(|view| operations_per_node(&view));
        println!("seed {seed}: operations/s by node {before:?} → {after:?}");
        assert_eq!(before[3..], [0, 0], "n4 and n5 are idle at first");
        assert!(after.iter().all(|served| *served > 0), "seed {seed}: {after:?}");
        // By how much the busiest node's load exceeds the mean, in thousandths of the mean.
        let excess = |served: &[u32]| {
            let sum: u32 = served.iter().sum();
            let most = served.iter().max().copied().unwrap_or(0);
            (most * 5).saturating_sub(sum) * 1_000 / sum.max(1)
        };
        let (was, is) = (excess(&before), excess(&after));
        assert!(is * 2 <= was, "seed {seed}: the busiest was {was} ‰ above the mean, is {is} ‰");
    }
}

/// When a shard moves near to the clients that use it, their latency falls to a fifth. The latency
/// of the others rises by at most a quarter.
#[test]
fn data_locality_cuts_the_latency_of_distant_clients() {
    for seed in [7, 8, 9] {
        let [before, after] = run_scenario("data-locality", seed, 5);
        let of = |view: &View, client: usize| view.clients[client].latency_ns;
        for far in [2, 3] {
            let (was, is) = (of(&before, far), of(&after, far));
            println!("seed {seed}, client {}: {} → {}", far + 1, ms(was), ms(is));
            assert!(is > 0 && is * 5 <= was, "seed {seed}: {} → {}", ms(was), ms(is));
        }
        for near in [0, 1] {
            let (was, is) = (of(&before, near), of(&after, near));
            println!("seed {seed}, client {}: {} → {}", near + 1, ms(was), ms(is));
            assert!(is * 4 <= was * 5, "seed {seed}: {} → {}", ms(was), ms(is));
        }
    }
}

/// A noisy shard moves to its own nodes.
#[test]
fn resource_isolation_halves_the_latency_of_a_critical_shard() {
    for seed in [7, 8, 9] {
        let views = run_scenario("resource-isolation", seed, 4);
        let [was, is] = views.map(|view| view.shards[0].latency_p99_ns);
        println!("seed {seed}: p99 of shard_a {} → {}", ms(was), ms(is));
        assert!(is > 0 && is * 2 <= was, "seed {seed}: {} → {}", ms(was), ms(is));
    }
}

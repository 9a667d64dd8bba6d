//! Placement splits hot shards into halves of similar load, or only proposes the split. It balances leaders and
//! replicas over the nodes and then stops, even if a node crashes meanwhile.
//!
//! The balancer does not know distances, so it may move a leader to a far node.

use std::time::Duration;

use shardscope_sim::{
    AutoSplit, Budget, Command, Condition, NodeId, Options, Scenario, Simulation,
};

use crate::single_client::{LIMIT, assert_safe, submit};

fn under_load(options: &Options) -> Simulation {
    let mut simulation = Simulation::new(options).expect("valid");
    submit(&mut simulation, Command::Load { on: true });
    simulation
}

fn wait(simulation: &mut Simulation, ms: u64) {
    simulation.advance(Duration::from_millis(ms), Budget::UNBOUNDED);
}

fn count(simulation: &Simulation, name: &str) -> usize {
    simulation.major_events_since(0).iter().filter(|e| e.kind.name() == name).count()
}

/// If placement may only propose splits, it proposes one, once, near the middle of the load. It
/// withdraws the proposal when the load ends.
#[test]
fn a_split_is_proposed_at_the_key_that_balances_the_load() {
    let options = Options { auto_split: AutoSplit::Propose, ..Options::seeded(7) };
    let mut simulation = under_load(&options);
    simulation.run_until(Condition::Event("shard_hot"), LIMIT).expect("it is hot");
    let proposals = simulation.view().proposals;
    let key = proposals.first().and_then(|line| {
        let key = line.strip_prefix("shard_a is hot: a split at ")?;
        key.strip_suffix(" would balance it")?.parse::<u64>().ok()
    });
    assert!(key.is_some_and(|key| (80..=120).contains(&key)), "{proposals:?}");
    wait(&mut simulation, 3_000);
    assert_eq!((simulation.view().shards.len(), count(&simulation, "shard_hot")), (1, 1));
    submit(&mut simulation, Command::Load { on: false });
    wait(&mut simulation, 2_000);
    assert_eq!(simulation.view().proposals, Vec::<String>::new());
}

#[test]
fn a_shard_is_not_split_under_low_or_brief_load() {
    let options = Options { auto_split: AutoSplit::Split, ..Options::seeded(7) };
    let mut cool = under_load(&Options { clients: 2, ..options.clone() });
    wait(&mut cool, 8_000);
    assert_eq!(count(&cool, "shard_hot"), 0);
    let mut brief = under_load(&options);
    wait(&mut brief, 1_400);
    submit(&mut brief, Command::Load { on: false });
    wait(&mut brief, 4_000);
    assert_eq!((brief.view().shards.len(), count(&brief, "shard_hot")), (1, 0));
}

#[test]
fn a_hot_shard_is_split_into_halves_of_similar_load() {
    let options = Options { auto_split: AutoSplit::Split, ..Options::seeded(7) };
    let mut simulation = under_load(&options);
    simulation.run_until(Condition::Event("shard_hot"), LIMIT).expect("it is hot");
    wait(&mut simulation, 3_000);
    let shards = simulation.view().shards;
    let loads: Vec<u32> = shards.iter().map(|s| s.ops_per_second).collect();
    assert_eq!((loads.len(), count(&simulation, "shard_hot")), (2, 1), "{loads:?}");
    let [one, other] = [loads[0].min(loads[1]), loads[0].max(loads[1])];
    assert!(one * 2 > other, "{loads:?}");
    assert_safe(&simulation);
}

/// If a node crashes while the shards are moved, and restarts, no operation fails. In the end all
/// nodes have their share, and the moves stop.
#[test]
fn balancing_completes_after_a_crash() {
    let scenario = Scenario::named("load-balancing").expect("it is in the gallery");
    let mut simulation = under_load(&scenario.options(3));
    wait(&mut simulation, 3_050);
    assert!(count(&simulation, "balance_moves") > 0);
    submit(&mut simulation, Command::Crash { node: NodeId(4) });
    wait(&mut simulation, 3_000);
    submit(&mut simulation, Command::Restart { node: NodeId(4) });
    wait(&mut simulation, 15_000);
    let moves = count(&simulation, "balance_moves");
    wait(&mut simulation, 5_000);
    assert_eq!(count(&simulation, "balance_moves"), moves, "the moves have stopped");
    let view = simulation.view();
    for node in &view.nodes {
        let replicas = view.replicas.iter().filter(|r| r.node == node.id).count();
        assert_eq!(replicas, 3, "{} holds its share of 15 replicas", node.name);
        assert!(node.ops_per_second >= 50, "{} serves {}", node.name, node.ops_per_second);
    }
    for client in &view.clients {
        assert_eq!((client.failed, client.unknown), (0, 0), "{client:?}");
    }
    assert_safe(&simulation);
}

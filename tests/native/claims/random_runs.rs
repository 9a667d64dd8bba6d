//! Compares every kind of claim with the oracle, in random runs with several clients, snapshots, splits and faults.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_runtime::runtime::{Rng, Runtime, WakeOrder};
use shardscope_sim::{NodeId, Options, Script, ScriptFile, Simulation};

use super::oracle::Oracle;
use super::{Is, truth};

/// Without a rule, clients get stale reads.
const PLANTS: [&str; 4] = ["", "", "read-without-read-index", "epoch-checked-only-for-writes"];
const EVENTS: [&str; 8] = [
    "won",
    "node_crashed",
    "node_started",
    "split_applied",
    "snapshot_taken",
    "snapshot_installed",
    "role_changed",
    "applied",
];

fn start(seed: u64, rng: &mut Rng) -> Simulation {
    let plant = Some(PLANTS[rng.index(PLANTS.len())]).filter(|it| !it.is_empty());
    let lines = format!(
        "option clients = 3\noption last_key = 4\noption snapshot_every = {}\noption log_kept = 2\n{}",
        4 + rng.below(12),
        plant.map(|it| format!("option plant = {it}")).unwrap_or_default()
    );
    let options = ScriptFile::parse(&lines).and_then(|it| it.options_from(&Options::seeded(seed)));
    Simulation::without_checkers(&options.expect(&lines)).expect(&lines)
}

fn request(rng: &mut Rng) -> String {
    let (key, value) = (2 + rng.below(2), 1 + rng.below(3));
    let request = match rng.below(8) {
        0..3 => format!("write {key} {value}"),
        3..6 => format!("read {key}"),
        6 => format!("delete {key}"),
        _ => format!("compare_and_set key={key} value={value} expected={}", 1 + rng.below(3)),
    };
    format!("client {}\n{request}\n", 1 + rng.below(3))
}

fn random_lines(rng: &mut Rng) -> String {
    let node = format!("n{}", 1 + rng.below(3));
    match rng.below(20) {
        0..5 => request(rng),
        5..7 => (0..rng.below(60)).map(|_| request(rng)).collect(),
        7 => format!("crash {node}"),
        8 => format!("isolate {node}"),
        9 => format!("pause {node}"),
        10 => format!("elect shard_a {node}"),
        11 => format!("restart {node}\nresume {node}"),
        12 => "heal\nrestart n1\nrestart n2\nrestart n3\nresume n1\nresume n2\nresume n3\nwait 7 s"
            .into(),
        13 => format!("split shard_a {}", 2 + rng.below(3)),
        14 => format!("move shard_a {}", ["n1 n2", "n1 n2 n3", "n1 n2 n3 n4"][rng.index(3)]),
        15 => "load on\nwait 300 ms\nload off".into(),
        _ => format!("wait {} ms", [1, 30, 400, 2_500][rng.index(4)]),
    }
}

/// Returns each result that the oracle has demanded, with its claim's words.
fn compare(seed: u64) -> Vec<(String, Is)> {
    let mut rng = Runtime::new(seed, WakeOrder::Fifo).rng("claims", &[]);
    let (mut run, oracle) = (start(seed, &mut rng), Rc::new(RefCell::new(Oracle::default())));
    let listener = Rc::clone(&oracle);
    run.set_listener(Rc::new(move |it| listener.borrow_mut().note(&it)));
    let (mut script, mut demanded) = (String::from("wait 100 ms"), Vec::new());
    let mut given = 0;
    for look in 1..=5 {
        script.extend((0..6).map(|_| format!("\n{}", random_lines(&mut rng))));
        for line in script[given..].lines() {
            // A command that does not fit the moment is left out.
            drop(Script::parse(line).expect(line).run(&mut run, Duration::ZERO));
        }
        given = script.len();
        let (oracle, now_ns) = (oracle.borrow(), run.time().as_nanos());
        let mut all =
            [oracle.about_requests(now_ns), oracle.about_load(now_ns), oracle.about_nodes(now_ns)]
                .concat();
        all.extend(oracle.about_entry(rng.below(1_000)));
        for length in [1, 2, 3, 4] {
            let link = |_| {
                (
                    EVENTS[rng.index(EVENTS.len())],
                    Some(NodeId(rng.below(4) as u16)).filter(|it| it.0 > 0),
                )
            };
            all.push(oracle.about_chain(&(0..length).map(link).collect::<Vec<_>>()));
        }
        if look == 5 {
            all.extend(oracle.about_futures(now_ns, 1 + rng.below(3) as u16));
        }
        for (claim, allowed) in all {
            let found = truth(&run, &claim);
            assert!(
                allowed.contains(&found),
                "seed {seed}: {claim} is {found:?}: {:?}\n{script}",
                run.expect(&claim)
            );
            let words = claim
                .split(' ')
                .filter(|it| !it.contains(char::is_numeric))
                .collect::<Vec<_>>()
                .join(" ");
            demanded.extend((allowed.len() == 1).then_some((words, found)));
        }
    }
    demanded
}

fn compare_all(seeds: Range<u64>) -> BTreeSet<(String, Is)> {
    seeds.flat_map(compare).collect()
}

#[test]
fn claims_agree_with_the_events() {
    assert!(compare_all(0..8).len() > 50);
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn claims_agree_with_the_events_of_a_thousand_runs() {
    let demanded = compare_all(0..1_000);
    let kinds = "reads, reads nothing, no answer, written at once, written late, stale read, leader, no leader, leaders, \
                 accepts, has entry, has entry of term, has committed entry, happened won on, writable, no outage, healthy, \
                 was down for s, survives the crash of, at most shards, at least voters, latency below ms";
    for kind in kinds.split(", ") {
        assert!(
            [Is::True, Is::False].iter().all(|it| demanded.contains(&(kind.into(), *it))),
            "{kind}"
        );
    }
}

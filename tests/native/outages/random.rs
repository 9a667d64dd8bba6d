//! Random scripts with overlapping faults, on one shard and on several.

use shardscope_core::runtime::{Rng, Runtime, WakeOrder};
use shardscope_sim::Options;
use shardscope_sim::view::Interruption;
use shardscope_tests::sentences::check_sentences;

use super::replays_itself;
use crate::run::try_run;

/// The starts of the scripts: one shard or several, under heavy or light load.
const STARTS: [&str; 6] = [
    "option write_percent = 100\nload on",
    "phase 1",
    "phase 4",
    "option initial_shards = 4\nload on",
    "option clients = 2\noption think_ns = 150 ms\noption initial_shards = 2\nload on",
    "option voters = 5\noption pre_vote = off\nload on\nwait 1700 ms\nsplit shard_a 90",
];

/// The commands that begin and end a fault.
fn fault(rng: &mut Rng) -> (String, String) {
    let node = 1 + rng.below(4).saturating_sub(1) + 2 * u64::from(rng.chance(1, 6));
    let other = (node + rng.below(2)) % 3 + 1;
    let other = if other == node { 4 } else { other };
    let (n, link) = (format!("n{node}"), format!("n{node} n{other}"));
    let pair = |begin: &str, end: &str, of: &str| (format!("{begin} {of}"), format!("{end} {of}"));
    match rng.below(12) {
        0 | 1 => pair("crash", "restart", &n),
        2 => pair("pause", "resume", &n),
        3 => pair("isolate", "heal_node", &n),
        4 => pair("cut", "heal_link", &link),
        5 => pair("hold_disk", "release_disk", &n),
        6 => pair("hold_apply", "release_apply", &format!("{n} shard_a")),
        7 => (format!("cut_off {n} from=clients"), format!("reconnect {n} to=clients")),
        8 => (
            format!("slow_link {link} by_ns={}ms", 50 + rng.below(400)),
            format!("heal_link {link}"),
        ),
        9 => {
            let flush = |ms| format!("slow_disk {n} flush_latency_ns={ms}ms");
            (flush(20 + rng.below(400)), flush(1))
        }
        10 => {
            let others = (1..=5).filter(|n| ![node, 5].contains(n)).map(|n| format!("n{n}"));
            let minority = if node == 5 { n } else { format!("{n},n5") };
            (
                format!("separate groups={minority}/{}", others.collect::<Vec<_>>().join(",")),
                "heal".into(),
            )
        }
        _ => (
            format!("lossy_link {link} loss_permille={}", 300 + rng.below(700)),
            format!("heal_link {link}"),
        ),
    }
}

fn random_script(seed: u64) -> String {
    let mut rng = Runtime::new(seed, WakeOrder::Fifo).rng("a script", &[]);
    let mut timed = Vec::new();
    for _ in 0..2 + rng.below(3) {
        let ((begin, end), at_ms) = (fault(&mut rng), 2_000 + rng.below(1_500));
        timed.push((at_ms, begin));
        timed.extend(rng.chance(4, 5).then(|| (at_ms + 200 + rng.below(3_500), end)));
    }
    timed.sort();
    let lines: String =
        timed.iter().map(|(ms, command)| format!("at {ms} ms {command}\n")).collect();
    format!("option seed = {seed}\n{}\n{lines}wait 3 s", STARTS[rng.index(STARTS.len())])
}

/// Runs 24 random scripts. `SEEDS` sets the number of scripts, and `FIRST_SEED` the first seed.
#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn random_faults_agree_with_the_oracle() {
    let number = |name, default| std::env::var(name).map_or(default, |n| n.parse().expect(name));
    let (runs, first) = (number("SEEDS", 24), number("FIRST_SEED", 1));
    let valid = (first..)
        .map(random_script)
        .filter_map(|script| Some((try_run(&Options::default(), &script).ok()?, script)));
    let (mut with_outage, mut wrong) = (0, Vec::new());
    for (run, script) in valid.take(runs as usize) {
        let failures = check_sentences(&run.recording(), 24).failures;
        wrong.extend(failures.first().map(|failure| format!("{script}\n{failure}\n")));
        wrong.extend((!replays_itself(&run)).then(|| format!("{script}\nits replay differs\n")));
        with_outage += u64::from(run.interruptions().iter().any(Interruption::is_measured));
    }
    assert!(wrong.is_empty(), "{} of {runs} runs:\n{}", wrong.len(), wrong.join("\n"));
    assert!(with_outage * 4 >= runs, "only {with_outage} of {runs} runs had an outage");
}

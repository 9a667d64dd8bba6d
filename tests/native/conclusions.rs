//! The sentences that conclude stay true after faults: the ending of the four phases, and who has ended an outage.

use std::ops::RangeInclusive;

use shardscope_sim::{Command, Key, NodeId, Options, ShardId};
use shardscope_tests::sentences::check_sentences;

use crate::reader::Reader;
use crate::run::run;

/// Plays all phases with this cut, and crashes a node during one of them. Returns the ending.
fn ending_after_crash(seed: u64, cut: u64, phase: u8, node: NodeId) -> String {
    let mut reader = Reader::after(0, seed);
    for next in 1..=4 {
        if next == 2 {
            assert!(reader.submit(Command::Split { shard: ShardId(1), key: Key(cut) }));
        }
        assert!(reader.submit(Command::NextPhase));
        if next == phase {
            reader.wait_ms(seed % 4 * if phase == 1 { 300 } else { 2 });
            assert!(reader.submit(Command::Crash { node }));
        }
        for waited in 0.. {
            if reader.run().phase() >= next {
                break;
            }
            // The phase may need that node.
            if waited == 50 {
                reader.submit(Command::Restart { node });
            }
            assert!(waited < 300, "seed {seed}: {}", reader.run().view().phase.waiting_for);
            reader.wait_ms(100);
        }
        reader.await_figures();
    }
    let name = format!("seed {seed}, cut {cut}, {node} in phase {phase}");
    reader.checker.check.assert_passed(15, &name);
    assert!(reader.checker.endings > 0, "{name}");
    check_sentences(&reader.run().recording(), 12).assert_passed(100, &name);
    reader.checker.told.iter().find(|it| it.topic == "won-back").expect(&name).text.clone()
}

fn crash_in_each_phase(seeds: RangeInclusive<u64>, nodes: &[u16]) {
    for (seed, phase) in seeds.flat_map(|seed| (1..=4).map(move |phase| (seed, phase))) {
        for &node in nodes {
            let (cut, words) =
                if seed % 3 == 0 { (30, "most of the requests") } else { (101, "share the load") };
            let ending = ending_after_crash(seed, cut, phase, NodeId(node));
            assert!(ending.contains(words), "seed {seed}, n{node} in phase {phase}: {ending}");
        }
    }
}

#[test]
fn the_ending_judges_the_cut_and_not_a_crash() {
    crash_in_each_phase(7..=7, &[1]);
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn the_ending_judges_the_cut_after_any_crash_in_any_phase() {
    crash_in_each_phase(1..=12, &[1, 2, 4]);
}

/// No fault comes between the two outages, so the headline counts them together.
#[test]
fn after_two_outages_the_headline_names_the_node_that_ended_the_longer_one() {
    let script = "phase 1; slow_disk n1 flush_latency_ns=100ms; crash n1; after 2500 ms restart n1; \
                  after 1500 ms transfer_leader shard_a n1; wait 1500 ms";
    let run = run(&Options::default(), script);
    check_sentences(&run.recording(), 1).assert_passed(30, script);
    let headline = run.view().captions.pop().expect("there is a headline").text;
    assert!(headline.contains("write outages") && !headline.contains("n1"), "{headline}");
}

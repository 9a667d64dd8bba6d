//! Exports for other tools.

use std::ops::RangeInclusive;
use std::time::Duration;

use serde_json::Value;
use shardscope_sim::{
    Budget, Command, Condition, Event, Export, NodeId, Options, Scenario, Simulation,
};

use crate::run::run;

const LIMIT: Duration = Duration::from_secs(10);

/// A run with a split, and the period of the split.
fn split() -> (Simulation, RangeInclusive<u64>) {
    let mut run = Simulation::new(&Options::seeded(7)).expect("the defaults are valid");
    for phase in 1..=2 {
        run.submit(Command::NextPhase).expect("the phases run in order");
        run.run_until(Condition::Phase(phase), LIMIT).expect("the phase completes");
    }
    let end = run.time().as_nanos();
    run.advance(Duration::from_millis(50), Budget::UNBOUNDED);
    (run, end - 20_000_000..=end)
}

#[test]
fn a_diagram_starts_with_its_participants_and_shows_the_split() {
    let (run, window) = split();
    let text = Export::Mermaid.render(&run, window);
    let lines: Vec<&str> = text.lines().map(str::trim).collect();
    assert_eq!(lines[0], "sequenceDiagram");
    let of = |begin: &str| lines.iter().filter(|line| line.starts_with(begin)).count();
    assert!(of("participant n") == 3 && of("Note over n1: ") > 0, "{text}");
    assert!(lines.contains(&"n1->>n2: append shard_a"), "{text}");
    assert!(lines.iter().all(|line| !line.contains([';', '#'])));
}

/// Given a run with more events than the simulation keeps, then an export has all of them.
#[test]
fn an_export_is_complete() {
    for seed in [7, 8] {
        let mut run = Simulation::new(&Options::seeded(seed)).expect("the defaults are valid");
        run.submit(Command::NextPhase).expect("it is the first phase");
        run.advance(Duration::from_secs(8), Budget::UNBOUNDED);
        run.submit(Command::Crash { node: NodeId(1) }).expect("it is up");
        run.advance(Duration::from_secs(1), Budget::UNBOUNDED);
        let end = run.time().as_nanos();
        assert!(run.events_since(0)[0].seq > 1, "the simulation has dropped some");
        let json = Export::Json.render(&run, 0..=end);
        let events: Vec<Event> = serde_json::from_str(&json).expect("the events as JSON");
        assert!((1..).zip(&events).all(|(seq, event)| event.seq == seq));
        assert_eq!(events.last().map(|event| event.seq), Some(run.moment().event));
        let text = Export::Text.render(&run, 1_000_000_000..=end);
        let done = events.iter().filter(|event| {
            event.time.as_nanos() >= 1_000_000_000 && event.kind.name() == "completed"
        });
        let listed = text.lines().filter(|line| line.contains("  c")).count();
        assert!(done.count() == listed && listed > 600, "{listed}");
        assert!(text.contains("n1 crashed"), "{text}");
        let diagram = Export::Mermaid.render(&run, 0..=end);
        assert!(diagram.contains("n1 crashed") && diagram.contains("left out: "), "{diagram}");
        assert!(diagram.lines().count() < 400, "{diagram}");
        assert!(!diagram.contains(": placement") && !diagram.contains(": heartbeat"), "{diagram}");
    }
}

/// Under load, appends are the most frequent messages. They are also what a reader of the diagram looks for.
#[test]
fn a_diagram_keeps_the_appends_and_leaves_out_reports_and_reads() {
    for wait in ["wait 1 s", "load on; wait 2 s"] {
        let run = run(&Options::seeded(7), &format!("write 3 10; {wait}"));
        let diagram = Export::Mermaid.render(&run, 0..=run.time().as_nanos());
        assert!(diagram.contains("n1->>n2: append shard_a"), "{diagram}");
        assert!(!diagram.contains(": placement") && !diagram.contains(": read"), "{diagram}");
    }
}

/// A thousand shards have thousands of major events. Mermaid renders no diagram of more than 50,000 characters.
#[test]
fn a_diagram_of_a_thousand_shards_is_small_enough_for_mermaid() {
    let scenario = Scenario::named("thousand-asleep").expect("it is built in");
    let run = run(&scenario.options(7), "wait 20 ms; crash n1");
    let diagram = Export::Mermaid.render(&run, 0..=run.time().as_nanos());
    assert!(diagram.len() <= 50_000, "{} bytes", diagram.len());
    assert!(diagram.contains("n1 crashed") && diagram.contains(" role_changed"), "{diagram}");
}

/// Perfetto ignores the end of a span that has no start, and reserves process 0.
#[test]
fn every_span_has_a_start() {
    let (run, window) = split();
    let trace = Export::Perfetto.render(&run, window);
    let trace: Value = serde_json::from_str(&trace).expect("JSON");
    let rows = trace["traceEvents"].as_array().expect("a list");
    let key = |row: &Value| (row["pid"].clone(), row["id"].clone(), row["name"].clone());
    let starts: Vec<_> = rows.iter().filter(|row| row["ph"] == "b").map(key).collect();
    assert!(rows.iter().filter(|row| row["ph"] == "e").all(|row| starts.contains(&key(row))));
    assert!(rows.iter().all(|row| row["pid"].as_u64() > Some(0)));
}

#[test]
fn every_span_is_on_a_named_track() {
    let (run, window) = split();
    let trace: Value = serde_json::from_str(&Export::Perfetto.render(&run, window)).expect("JSON");
    let rows = trace["traceEvents"].as_array().expect("a list");
    let with = |phase: &'static str| rows.iter().filter(move |row| row["ph"] == phase);
    let tracks: Vec<&Value> = with("M").map(|row| &row["pid"]).collect();
    assert!(with("b").chain(with("e")).all(|row| tracks.contains(&&row["pid"])));
    let sent = with("b").count();
    assert!(sent > 10 && with("e").count() > 10 && with("i").count() > 0, "{sent}");
}

#[test]
fn text_has_major_events_and_json_has_all_events() {
    let (run, window) = split();
    // Long enough for a dozen operations.
    let window = window.end() - 200_000_000..=*window.end();
    let text = Export::Text.render(&run, window.clone());
    assert!(text.contains("✂ shard_a split on n1") && !text.contains("heartbeat"), "{text}");
    assert!((1..=6).any(|client| text.contains(&format!("  c{client} write "))), "{text}");
    let events: Vec<Event> =
        serde_json::from_str(&Export::Json.render(&run, window)).expect("the events as JSON");
    assert!(events.len() > 100, "{}", events.len());
}

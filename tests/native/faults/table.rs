//! Tests each row of the fault table: its buttons, events, effects and sentences.

use std::fmt::Write as _;

use serde_json::json;
use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_sim::fault::{Button, Effect, Fault, Row};
use shardscope_sim::view::Milestone;
use shardscope_sim::{Command, NodeId, Options, Script, ShardId, Simulation};

use crate::golden::compare_with_golden;
use crate::run::run;

/// The faults that have a button, on a follower, each with that button and the one that ends it.
fn with_buttons() -> impl Iterator<Item = (Fault, Button, Option<Button>)> {
    Fault::all_at(NodeId(2), ShardId(1)).filter_map(|fault| {
        let Row { inject, repair, .. } = fault.row();
        Some((fault, inject?, repair))
    })
}

fn after(commands: &[&Command]) -> Simulation {
    let line = |command: &&Command| format!("{}\nwait 300 ms\n", Script::format_command(command));
    let lines: String = commands.iter().map(line).collect();
    run(&Options::seeded(7), &format!("load on\nwait 1 s\n{lines}"))
}

#[test]
fn the_buttons_of_a_fault_begin_and_end_it() {
    for (fault, inject, repair) in with_buttons() {
        let row = fault.row();
        let plain = |text: &str| text.replace("**", "");
        let headline =
            |run: &Simulation| plain(&run.view().captions.pop().expect("a headline").text);
        let begun = after(&[&inject.command]);
        assert!(begun.view().has_fault(&fault), "{} does not begin {fault:?}", inject.label);
        assert!(headline(&begun).starts_with(&plain(&row.active)), "{}", headline(&begun));
        let mark = Some(Milestone::Fault { effects: fault.effects().to_vec() });
        assert!(begun.log().marked_events_since(0).iter().any(|it| it.milestone == mark));

        let Some(repair) = repair else { continue };
        let ended = after(&[&inject.command, &repair.command]);
        assert_eq!(ended.view().faults, [], "{} does not end {fault:?}", repair.label);
        assert!(headline(&ended).starts_with(&plain(&row.over)), "{}", headline(&ended));
    }
}

#[test]
fn a_crash_ends_the_faults_that_do_not_survive_it() {
    let runs = |fault: &Fault| !fault.has(Effect::EndsProcess) && !fault.has(Effect::LosesData);
    for (fault, inject, _) in with_buttons().filter(|it| runs(&it.0)) {
        let node = fault.node().expect("it is a fault of a node");
        let mut run =
            after(&[&inject.command, &Command::Crash { node }, &Command::Restart { node }]);
        let survives = fault.has(Effect::SurvivesCrash);
        assert_eq!(run.view().has_fault(&fault), survives, "{fault:?}");
        // The cluster agrees: it has nothing to repair if the fault is over.
        if let Some(repair) = inject.command.inverse() {
            assert_eq!(run.submit(repair).is_ok(), survives, "{fault:?}");
        }
    }
}

#[test]
fn the_buttons_of_faults_are_up_to_date() {
    let mut text = String::from(
        "// The buttons of faults, for the replica of shard_a on n2. Generated from lib/engine/src/fault/mod.rs by\n\
         // tests/native/faults/table.rs; do not edit. To update it: cargo xtask renew\n\n\
         /** @typedef {{ label: string, title: string, command: import('./view.d.ts').Command }} FaultButton */\n\
         /** @type {{ name: string, of: 'node' | 'replica' | 'placement', effects: import('./view.d.ts').Effect[], inject: FaultButton, repair: FaultButton | null }[]} */\n\
         export const FAULTS = [\n",
    );
    let mut names = Vec::new();
    for (fault, inject, repair) in with_buttons() {
        let of = match (fault.node(), fault.shard()) {
            (None, _) => "placement",
            (_, None) => "node",
            _ => "replica",
        };
        let (name, effects) = (fault.row().name, fault.effects());
        assert!(!names.contains(&name), "two faults have the name {name}");
        names.push(name);
        let row = json!({ "name": name, "of": of, "effects": effects, "inject": inject, "repair": repair });
        writeln!(text, "  {row},").expect("text");
    }
    compare_with_golden("../../www/engine/faults.js", &(text + "];\n"));
}

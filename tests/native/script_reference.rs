//! `docs/scripts.md` lists all commands, and its example runs.

use std::fmt::Write as _;
use std::time::Duration;

use shardscope_sim::{Options, Script, ScriptFile, Simulation};

use crate::golden::compare_with_golden;

const DOCUMENT: &str = "../../docs/scripts.md";
/// The headings of the part with all commands, and of the part after it.
const PART: &str = "## All commands\n";
const NEXT_PART: &str = "## Keep and share\n";

fn document() -> String {
    let path = format!("{}/golden/{DOCUMENT}", env!("CARGO_MANIFEST_DIR"));
    std::fs::read_to_string(path).expect("the document is part of the repository")
}

/// To update the document: `cargo xtask renew`.
#[test]
fn the_list_of_commands_is_up_to_date() {
    let text = document();
    let (before, rest) = text.split_once(PART).expect("it has this heading");
    let (_, after) = rest.split_once(NEXT_PART).expect("it has this heading");
    let mut part = String::from(
        "\nEach line is an example. Some need an earlier one: `restart n1` needs `crash n1`.\n",
    );
    let mut topic = "";
    for line in Script::reference() {
        if line.topic != topic {
            topic = line.topic;
            write!(part, "\n| {} | |\n| --- | --- |\n", topic.to_lowercase()).expect("text");
        }
        writeln!(part, "| `{}` | {} |", line.example, line.does).expect("text");
    }
    compare_with_golden(DOCUMENT, &format!("{before}{PART}{part}\n{NEXT_PART}{after}"));
}

#[test]
fn the_scripts_of_the_documentation_run() {
    let text = document();
    let scripts: Vec<&str> = text.split("```text\n").skip(1).collect();
    assert!(scripts.len() >= 2, "{scripts:?}");
    for script in scripts {
        let script = script.split("```").next().expect("a script");
        let parsed = ScriptFile::parse(script).unwrap_or_else(|error| panic!("{script}: {error}"));
        let options = parsed.options_from(&Options::seeded(7)).expect("the options are valid");
        let mut run = Simulation::new(&options).expect("the options are valid");
        let ran = parsed.script.run(&mut run, Duration::from_secs(20));
        ran.unwrap_or_else(|error| panic!("{script}: {error}"));
    }
}

//! The reference has an example of every command, and each of them works.

use std::time::Duration;

use crate::{Command, Options, Script, Simulation};

/// The command of an example.
fn command_of(example: &str) -> Command {
    let script = Script::parse(example).unwrap_or_else(|error| panic!("{example}: {error}"));
    script.steps.last().and_then(|step| step.command.clone()).expect("it is a command")
}

/// The commands that must run before an example. For instance, `restart n1` needs a node that is down.
fn before(example: &str) -> &'static str {
    let command = command_of(example);
    let mut examples = Script::reference().iter().map(|line| line.example);
    match command.name() {
        "drop_message" | "duplicate_message" => "write 17 4",
        "release_message" => "hold n1 n2\nwrite 17 4",
        "merge" => "split shard_a 101\nwait 1 s",
        "restore_disk" | "restore_placement" => "back_up\nwrite 17 4\nwait 1 s",
        "pre_vote" => "isolate n3\nwait 2 s",
        "heal" => "cut n1 n2",
        _ => examples
            .find(|other| command_of(other).inverse() == Some(command.clone()))
            .unwrap_or(""),
    }
}

/// Otherwise a command would accept unknown nodes, and scripts could not say `crash the leader`.
#[test]
fn every_command_lists_the_nodes_of_its_example() {
    for line in
        Script::reference().iter().filter(|line| !["Messages", "Story"].contains(&line.topic))
    {
        let words = line.example.split([' ', ',', '/', '=']);
        let named: Vec<u16> =
            words.filter_map(|word| word.strip_prefix('n')?.parse().ok()).collect();
        let listed: Vec<u16> = command_of(line.example).nodes().iter().map(|node| node.0).collect();
        assert_eq!(listed, named, "add `{}` to `Command::nodes`", line.example);
    }
}

/// Given a shard with a leader, then the example of every command runs.
#[test]
fn every_command_has_an_example_that_runs() {
    let mut names = Vec::new();
    for line in Script::reference() {
        let elected = if line.topic == "Story" { "" } else { "wait 1 s" };
        let text = format!("{elected}\n{}\n{}", before(line.example), line.example);
        let script = Script::parse(&text).unwrap_or_else(|error| panic!("{text}: {error}"));
        let mut run = Simulation::new(&Options::seeded(7)).expect("the defaults are valid");
        let ran = script.run(&mut run, Duration::from_secs(20));
        ran.unwrap_or_else(|error| panic!("{text}: {error}"));
        names.push(line.example.split(' ').next().expect("it begins with the name"));
    }
    assert_eq!(names, Command::NAMES);
}

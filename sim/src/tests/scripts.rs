//! Scripts give their commands at the right moments.

use std::time::Duration;

use crate::{
    Budget, Command, Key, NodeId, Options, Recording, RoleSelector, Script, Session, ShardId,
    Simulation, StopConditions, Time,
};

#[test]
fn a_node_can_be_named_by_its_role() {
    let script =
        Script::parse("crash leader of shard_b\ntransfer_leader shard_a follower of shard_a");
    let steps = script.expect("the script is valid").steps;
    let roles: Vec<RoleSelector> =
        steps.iter().filter_map(|step| step.cast).map(|cast| cast.is).collect();
    assert_eq!(roles, [RoleSelector::Leads(ShardId(2)), RoleSelector::Follows(ShardId(1))]);
    let mut run = Simulation::new(&Options::seeded(7)).expect("the defaults are valid");
    let lines = "phase 1\ntransfer_leader shard_a follower of shard_a\nwait 1 s\n\
                 crash leader of shard_a\ncrash n1";
    let script = Script::parse(lines).expect("the script is valid");
    script.run(&mut run, Duration::from_secs(9)).expect("no command is refused");
    let crashed = run.recording().commands.into_iter().filter_map(|timed| match timed.command {
        Command::Crash { node } => Some(node),
        _ => None,
    });
    let crashed: Vec<NodeId> = crashed.collect();
    assert_eq!(crashed, [NodeId(2), NodeId(1)], "n2 became the leader, and n1 is still n1");
}

#[test]
fn a_recording_may_begin_with_a_byte_order_mark() {
    let run = Simulation::new(&Options::seeded(7)).expect("the defaults are valid");
    let text = format!("\u{feff}{}", run.recording().to_text());
    assert_eq!(Recording::from_text(&text), Ok(run.recording()));
}

/// Given a script with `crash leader`, then it works in a cluster with one shard, and names the choices in
/// one with two.
#[test]
fn the_leader_of_the_only_shard_needs_no_shard() {
    let run = |text: &str| {
        let mut run = Simulation::new(&Options::seeded(7)).expect("the defaults are valid");
        let script = Script::parse(text).expect("the script is valid");
        script.run(&mut run, Duration::from_secs(9)).map_err(|error| error.to_string())
    };
    assert_eq!(run("crash leader"), Ok(()));
    assert_eq!(run("pause leader for 1 s"), Ok(()));
    assert_eq!(run("phase 1\ncrash a follower"), Ok(()));
    let error = run("phase 1\nphase 2\ncrash leader").expect_err("there are two shards");
    assert_eq!(error, "line 3: say which leader: leader of shard_a, leader of shard_b");
    for line in ["crash n9", "cut n1 n9", "move shard_a n1 n9", "when role_changed on n9 heal"] {
        let error = run(line).expect_err("there are five nodes");
        assert_eq!(error, "line 1: there is no n9: this cluster has the nodes n1 to n5");
    }
}

#[test]
fn a_script_that_times_out_says_what_it_waited_for() {
    let missing_shard = "line 2 names shard_b, but a split that creates it";
    for (line, what) in [
        ("when split_applied heal", "split_applied (line 2)"),
        ("crash leader of shard_b", missing_shard),
        ("after 1 s pause follower of shard_b", missing_shard),
        ("when role_changed crash leader of shard_b", missing_shard),
        ("drop_message vote n4 n5", "the message that line 2 needs"),
        ("crash n2\ncrash leader", "the election that line 3 needs"),
    ] {
        let mut run = Simulation::new(&Options::seeded(7)).expect("the defaults are valid");
        let script = Script::parse(&format!("crash leader\n{line}")).expect("the script is valid");
        let error = script.run(&mut run, Duration::from_secs(5)).expect_err("it waits in vain");
        assert!(
            error.to_string().starts_with(&format!("{what} did not happen")),
            "{line}: {error}"
        );
    }
}

/// Given a run with commands between and during phases, then the script of its recording gives
/// the same run.
#[test]
fn the_script_of_a_recording_gives_the_same_run() {
    let script = "phase 1\nafter 50 ms crash n2\nafter 300 ms restart n2\nwrite 17 9";
    let limit = Duration::from_secs(20);
    let run = |text: &str| {
        let mut run = Simulation::new(&Options::seeded(7)).expect("the defaults are valid");
        let script = Script::parse(text).expect("the script is valid");
        script.run(&mut run, limit).expect("no command is refused");
        run
    };
    let mut first = run(script);
    first.submit(Command::NextPhase).expect("phase 1 is complete");
    first.advance(Duration::from_micros(3_100), Budget::UNBOUNDED);
    first.submit(Command::Read { key: Key(7) }).expect("the key is in the key space");
    let text = Script::format_recording(&first.recording());
    assert!(text.starts_with("phase 1\nat ") && text.ends_with(" read 7\n"), "{text}");
    assert_eq!(run(&text).recording(), first.recording(), "{text}");
    // The one for people has the same commands, at most a millisecond later.
    let recording = first.recording();
    let mut session = Session::open(&recording).expect("it was just made");
    session
        .advance(recording.end_target(), StopConditions::default(), || true)
        .expect("no command is refused");
    let text = session.script();
    assert!(text.contains(" s phase 2\n"), "{text}");
    let times = |run: &Simulation| {
        let commands = run.recording().commands.into_iter();
        commands.map(|timed| timed.time_ns).collect::<Vec<_>>()
    };
    let (before, after) = (times(&first), times(&run(&text)));
    assert_eq!(before.len(), after.len(), "{text}");
    let later = before.iter().zip(&after).map(|(before, after)| after - before);
    assert!(later.max() <= Some(1_000_000), "{text}");
}

/// Given `phase 4` at the start, then all phases up to it run, one after the other, and the next line
/// waits for the end of the last one.
#[test]
fn a_phase_runs_those_before_it() {
    let mut run = Simulation::new(&Options::seeded(7)).expect("the defaults are valid");
    let script = Script::parse("phase 4\ncrash n1").expect("the script is valid");
    script.run(&mut run, Duration::from_secs(20)).expect("no command is refused");
    assert_eq!(run.phase(), 4);
    let commands = run.recording().commands;
    let commands = commands.iter().map(|timed| Script::format_command(&timed.command));
    let commands: Vec<String> = commands.collect();
    assert_eq!(commands, ["phase 1", "phase 2", "phase 3", "phase 4", "crash n1"]);
}

/// Given a script that drops a message by its kind, then it waits for such a message.
#[test]
fn a_message_is_named_by_its_kind_and_its_link() {
    let mut run = Simulation::new(&Options::seeded(7)).expect("the defaults are valid");
    let text = "phase 1\ndrop_message append n1 n2\nwhen message_dropped";
    let script = Script::parse(text).expect("the script is valid");
    script.run(&mut run, Duration::from_secs(20)).expect("there is such a message");
    let error = Script::parse("drop_message letter n1 n2").expect_err("there is no such kind");
    assert!(error.to_string().contains("append, heartbeat"), "{error}");
}

/// Given a script with captions before, between and after all of its lines, then the run is the
/// same as without them.
#[test]
fn saying_something_never_changes_the_run() {
    let script = "phase 1\nsplit shard_a 101\nwhen split_proposed crash n1\nwhen node_crashed\n\
                  after 20 ms restart n1\nwhen role_changed on n2 cut n2 n3\nwait 300 ms\nheal";
    let run = |text: &str| {
        let mut run = Simulation::new(&Options::seeded(7)).expect("the defaults are valid");
        let script = Script::parse(text).expect("the script is valid");
        script.run(&mut run, Duration::from_secs(20)).expect("no command is refused");
        run.advance(Duration::from_secs(1), Budget::UNBOUNDED);
        let Recording { mut commands, checkpoints, end, .. } = run.recording();
        commands.retain(|timed| !timed.command.is_narration());
        (commands, checkpoints, end)
    };
    let said = format!("say \"a\"\n{}\ntitle B", script.replace('\n', "\nsay \"b\"\n"));
    assert_eq!(run(&said), run(script), "{said}");
}

/// Given a caption for an event of a phase, then it is shown during the phase, and the next
/// command still waits for its end.
#[test]
fn a_caption_can_belong_to_an_event_of_a_phase() {
    let text = "phase 1\nphase 2\nwhen split_applied say \"Two shards\"\ncrash n1";
    let mut run = Simulation::new(&Options::seeded(7)).expect("the defaults are valid");
    let script = Script::parse(text).expect("the script is valid");
    script.run(&mut run, Duration::from_secs(20)).expect("no command is refused");
    let events = run.major_events_since(0);
    let times_of = |name: &str| -> Vec<Time> {
        let events = events.iter().filter(|event| event.kind.name() == name);
        events.map(|event| event.time).collect()
    };
    let recorded = run.recording().commands;
    let [.., said, crashed] = &recorded[..] else { panic!("there are four commands") };
    assert_eq!(Time::from_nanos(said.time_ns), times_of("split_applied")[0]);
    assert_eq!(Time::from_nanos(crashed.time_ns), times_of("phase_completed")[1]);
}

#[test]
fn a_refused_command_is_reported_with_its_line() {
    let mut run = Simulation::new(&Options::seeded(7)).expect("the defaults are valid");
    let script = Script::parse("crash n1\n\nresume n2").expect("the script is valid");
    let error = script.run(&mut run, Duration::from_secs(1)).expect_err("n2 is not paused");
    assert_eq!(error.to_string(), "line 3: n2 is not paused");
}

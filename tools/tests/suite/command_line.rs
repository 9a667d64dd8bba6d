//! Tests the command line of the program `replay`.

use std::io;
use std::process::{Command, Stdio};

use shardscope_sim::{Options, Simulation};
use tempfile::TempDir;

/// A folder with one file, and the command that runs it.
fn replay(file: &[u8]) -> (TempDir, Command) {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("run.txt");
    std::fs::write(&path, file).expect("a writable folder");
    let mut command = Command::new(env!("CARGO_BIN_EXE_replay"));
    command.arg(path);
    (folder, command)
}

/// Runs the program. Returns its exit code, its output and its errors.
pub(crate) fn run(file: &[u8], options: &[&str]) -> (Option<i32>, String, String) {
    let (_folder, mut command) = replay(file);
    let output = command.args(options).output().expect("the program starts");
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("it prints UTF-8");
    (output.status.code(), text(output.stdout), text(output.stderr))
}

/// Given a script as PowerShell saves it, the program runs it and reports what happened.
#[test]
fn a_script_runs_from_a_file() {
    let script = "\u{feff}Phase 1\r\nCrash the leader\r\nWait 3s\r\nrestart n1\r\n";
    let utf16: Vec<u8> = script.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let (code, output, errors) = run(&utf16, &[]);
    assert_eq!((code, &*errors), (Some(0), ""), "{output}");
    assert!(output.contains("n1 crashed"), "{output}");
    assert!(output.contains("seed 7, digest "), "{output}");
    assert!(output.contains("phases: 1 of 4 complete"), "{output}");
    assert!(output.contains("violated properties: 0"), "{output}");

    let (code, other, _) = run(script.as_bytes(), &["--seed", "8", "--quiet"]);
    assert_eq!(code, Some(0));
    assert!(other.starts_with("the script has ended at ") && other.contains("seed 8"), "{other}");
}

#[test]
fn a_file_in_an_unknown_encoding_is_refused() {
    for file in [&b"phase 1\n# Gr\xf6\xdfe\n"[..], b"h\0e\0a\0l\0"] {
        let (code, _, errors) = run(file, &[]);
        assert!(code != Some(0) && errors.contains("save it as UTF-8"), "{errors}");
    }
}

#[test]
fn the_result_of_each_operation_in_a_script_is_printed_but_not_those_of_the_load() {
    let script =
        b"option write_percent = 0\nload on\nafter 100 ms write 7 42\nread 7\nscan 5 9\nwait 1 s";
    for options in [&[][..], &["--quiet"]] {
        let (_, output, _) = run(script, options);
        for result in ["c1 write 7: Ok, value 42", "c1 read 7: Ok, value 42", "1 pair, 7 = 42"] {
            assert!(output.contains(result), "{output}");
        }
        assert_eq!(output.matches("c1 read ").count(), 1, "{output}");
    }
}

#[test]
fn the_summary_names_the_operations_that_have_no_result() {
    for (script, open) in [
        ("write 7 42\nread 7\nscan 5 9\nwait 1 s", &[][..]),
        ("write 7 42\nwait 1 s\nread 7", &["read 7"]),
        ("crash n1\ncrash n2\nwrite 7 42\nscan 5 9\nwait 1 s", &["write 7 42", "scan 5 9"]),
    ] {
        let script = format!("phase 1\n{script}");
        let (code, output, errors) = run(script.as_bytes(), &["--quiet"]);
        assert_eq!(code, Some(0), "{errors}");
        let listed = output.lines().filter_map(|it| {
            Some(it.strip_prefix("  no result before the run ended: ")?.split_once(" s ")?.1)
        });
        assert!(listed.eq(open.iter().copied()), "{output}");
        let json: serde_json::Value =
            serde_json::from_str(&run(script.as_bytes(), &["--json"]).1).expect("it prints JSON");
        assert_eq!(json["withoutResult"].as_array().map(Vec::len), Some(open.len()), "{json}");
    }
}

#[test]
fn the_summary_names_the_commands_that_were_not_carried_out() {
    let done = "drain n5\nsplit shard_a 101\nafter 1 s move shard_b n2 n3 learners n4\ntransfer_leader shard_a n2\n\
                after 1 s merge shard_b shard_a";
    for (script, open) in [
        (done, None),
        ("drain n1\ncrash_placement\nrestart_placement", Some("drain n1: cancelled")),
        (
            "split shard_a 101\nlose_placement\nrestart_placement",
            Some("split shard_a 101: unknown"),
        ),
        ("crash n2\ntransfer_leader shard_a n2", Some("transfer_leader shard_a n2: refused")),
        ("crash n4\nmove shard_a n2 n3 n4", Some("move shard_a voters n2 n3 n4: replaced")),
        ("crash n4\ncrash n5\ndrain n1", Some("drain n1: no result yet")),
    ] {
        let script = format!("wait 3 s\n{script}\nwait 45 s");
        assert_eq!(run(script.as_bytes(), &["--quiet", "--allow-incomplete"]).0, Some(0));
        let (code, output, errors) = run(script.as_bytes(), &["--quiet"]);
        assert_eq!(code, Some(if open.is_some() { 2 } else { 0 }), "{errors}");
        assert!(errors.contains(open.unwrap_or_default()), "{errors}");
        let listed = output.lines().filter_map(|it| it.strip_prefix("  at ")?.split_once(" s "));
        assert!(listed.filter_map(|it| it.1.split(", because ").next()).eq(open), "{output}");
    }
}

#[test]
fn a_line_that_misses_its_time_fails_the_run() {
    for (script, error) in [
        (
            "wait 2 s\nat 1 s crash n1",
            "line 2: it cannot run at 1.000000 s, because the script gets",
        ),
        ("at 1 s pause n2 for 5 s\nat 2 s crash n1", "line 2: it cannot run at 2.000000 s"),
        (
            "at 1 s crash leader\nat 1100 ms crash leader",
            "line 2: it cannot run at 1.100000 s, because no node",
        ),
        ("at 1 s crash n1\nat 1 s crash n2\nat 500 ms say \"Late\"", ""),
    ] {
        for option in ["--quiet", "--json"] {
            let (code, _, errors) = run(script.as_bytes(), &[option]);
            assert_eq!(code, Some(if error.is_empty() { 0 } else { 2 }), "{script}: {errors}");
            assert!(errors.contains(error), "{errors}");
        }
    }
}

#[test]
fn oversized_input_is_refused_in_a_few_words() {
    let mut recording = Simulation::new(&Options::default()).expect("valid").recording();
    recording.end.time_ns = 1 << 63;
    let routes =
        "option clients = 8192\noption initial_shards = 1024\noption last_key = 9999\nload on";
    for (text, reason) in [
        ("x".repeat(40_000_000), "it has more than"),
        ("x".repeat(2_000_000), "a script has at most 1 MB"),
        ("x".repeat(900_000), "line 1: "),
        (format!("option read_policy = {}", "a b ".repeat(200_000)), "line 1: "),
        (recording.to_text(), "more than 100 days"),
        (routes.into(), "line 1: clients must be at most 2048"),
    ] {
        let (code, _, errors) = run(text.as_bytes(), &[]);
        assert!(code == Some(2) && errors.len() < 1_000, "{reason}: {} bytes", errors.len());
        assert!(errors.contains(reason), "{errors}");
    }
}

#[test]
fn a_recording_that_claims_too_many_timers_differs() {
    let mut recording = Simulation::new(&Options::default()).expect("valid").recording();
    (recording.end.fired, recording.end.time_ns) = (1 << 62, 1_000_000_000);
    assert_eq!(run(recording.to_text().as_bytes(), &["--quiet"]).0, Some(1));
}

#[test]
fn control_characters_do_not_reach_the_terminal() {
    for script in ["say \"a\u{1b}[2J\u{9b}b\"", "crash \u{1b}[2J"] {
        let (_, output, errors) = run(script.as_bytes(), &[]);
        let all = output + &errors;
        assert!(all.contains("\\u001b") && !all.contains(['\u{1b}', '\u{9b}']), "{all:?}");
    }
}

#[test]
fn spaces_and_blank_lines_in_a_trace_are_no_difference() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let trace = folder.path().join("trace").display().to_string();
    run(b"wait 300 ms", &["--keep", &trace]);
    let kept = std::fs::read_to_string(&trace).expect("it was written");
    std::fs::write(&trace, kept.replace('\n', " \t\r\n\n")).expect("a writable folder");
    let (code, output, _) = run(b"wait 300 ms", &["--quiet", "--compare", &trace]);
    assert_eq!(code, Some(0), "{output}");
}

#[test]
fn placement_that_has_just_started_blames_no_node_falsely() {
    let undrained = b"wait 3 s\ndrain n1\nwait 5 s\nback_up\nundrain n1\nwait 2 s\nrestore_placement\nrestart_placement\n\
                      move shard_a n1 n2 n3\nwait 9 s";
    let (code, output, errors) = run(undrained, &["--quiet"]);
    assert!(code == Some(0) && !output.contains("\n  at "), "{output}{errors}");
    let minority = b"wait 3 s\ncrash n3\ncrash n4\ncrash n5\ncrash_placement\nrestart_placement\nsplit shard_a 101";
    let errors = run(minority, &[]).2;
    assert!(errors.contains("no answer from n3, n4, n5"), "{errors}");
}

#[test]
fn a_mistake_in_a_script_is_named_with_its_line() {
    for (script, expected) in [
        ("phase 1\ncraash n1", "line 2: there is no command \"craash\": did you mean \"crash\"?"),
        ("phase 1\n\nrestart n1", "line 3: n1 is not down"),
        ("crash n9", "line 1: there is no n9"),
        ("# nothing\n", "it has neither a recording nor a command"),
        ("{\"build\":", "this recording cannot be read"),
        ("[Slides](a.html)\n\n```run\nheal\n```", "line 3: each run block needs a heading"),
    ] {
        let (code, output, errors) = run(script.as_bytes(), &[]);
        assert_eq!(code, Some(2), "{errors}");
        // Only the run shows that a command is refused, and its events up to there are printed.
        assert_eq!(output.is_empty(), !expected.contains("not down"), "{output}");
        assert!(errors.contains(expected), "{errors}");
        assert_eq!(errors.lines().count(), 1, "{errors}");
    }
}

/// Given a pipe whose reader has exited, as after `… | head`, the program exits without a message.
#[test]
fn a_closed_pipe_ends_the_program_quietly() {
    let (_folder, mut command) = replay(b"phase 1");
    let (reader, writer) = io::pipe().expect("the system has pipes");
    drop(reader);
    let output = command.arg("--all").stdout(writer).stderr(Stdio::piped()).output();
    let output = output.expect("the program starts");
    assert_eq!(output.status.code(), Some(shardscope_io::OUTPUT_CLOSED));
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
}

/// An input is protected under any of its names, such as another relative path or a hard link.
#[test]
fn no_output_replaces_an_input() {
    let (folder, _) = replay(b"phase 1");
    let path = |name: &str| folder.path().join(name);
    std::fs::hard_link(path("run.txt"), path("link.txt")).expect("the folder allows links");
    for options in [
        &["--report", "run.txt"][..],
        &["--keep", "./run.txt"],
        &["--report", "link.txt"],
        &["--keep", "new", "--report", "./new"],
        &["--report", "missing/report.md"],
    ] {
        let mut command = Command::new(env!("CARGO_BIN_EXE_replay"));
        let output = command.current_dir(folder.path()).arg("run.txt").args(options).output();
        let output = output.expect("the program starts");
        assert_eq!((output.status.code(), &*output.stdout), (Some(2), &b""[..]), "{options:?}");
        assert_eq!(std::fs::read(path("run.txt")).expect("it is there"), b"phase 1");
    }
}

#[test]
fn json_counts_all_clients_and_lists_the_outages() {
    let json = |script: &[u8]| -> serde_json::Value {
        serde_json::from_str(&run(script, &["--json"]).1).expect("it is JSON")
    };
    let busy = json(include_bytes!("../../../tests/native/outages/scripts/eighty-clients.txt"));
    let printed =
        run(include_bytes!("../../../tests/native/outages/scripts/eighty-clients.txt"), &["--all"])
            .1;
    assert_eq!(busy["operations"]["succeeded"], printed.matches(": Ok").count());
    let crashed = json(b"option write_percent = 100\nload on\nafter 1 s crash n1\nwait 5 s");
    let [outage] = &crashed["outages"].as_array().expect("a list")[..] else { panic!("{crashed}") };
    assert_eq!((&outage["first"], &outage["last"]), (&1.into(), &200.into()));
    assert!(outage["lengthNs"].as_u64() > Some(1_500_000_000), "{outage}");
}

#[test]
fn a_report_heeds_the_other_options_and_a_violation_fails_it() {
    let stale = include_bytes!("../../../tests/native/outages/scripts/clock-jump.txt");
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("report.md").display().to_string();
    let (code, output, _) =
        run(stale, &["--report", &path, "--times", "3", "--what-if", "heartbeat_ms = 77"]);
    assert_eq!(code, Some(1), "{output}");
    let report = std::fs::read_to_string(&path).expect("it is written");
    assert!(
        report.contains("same 3 seeds") && report.contains("| heartbeat_ms = 77 |"),
        "{report}"
    );
    let (code, output, _) = run(stale, &["--report", &path, "--times", "1", "--json"]);
    assert!(
        code == Some(1) && serde_json::from_str::<serde_json::Value>(&output).is_ok(),
        "{output}"
    );
    assert_eq!(run(stale, &["--causes"]).0, Some(1));
    let (code, output, errors) = run(stale, &["--what-if", "prevote = off"]);
    assert_eq!((code, &*output), (Some(2), ""), "{errors}");
    assert!(errors.contains("did you mean \"pre_vote\"?"), "{errors}");
}

#[test]
fn the_summary_names_a_cancelled_merge() {
    let script = b"phase 2\nhold_disk n3\nmerge shard_a shard_b\nwait 6 s";
    let (_, output, errors) = run(script, &["--quiet"]);
    let line = output.lines().find(|line| line.contains("last cancelled merge"));
    assert!(line.is_some_and(|line| line.ends_with("that n3 can take part")), "{output}{errors}");
}

/// Its end is eleven days away, but after ten timers.
#[test]
fn a_recording_whose_time_does_not_fit_its_timers_differs_at_once() {
    let end = r#"{"fired": 10, "time_ns": 1000000000000000, "digest": "0000000000000000"}"#;
    let file = format!(r#"{{"build": "x", "options": {{}}, "commands": [], "end": {end}}}"#);
    let (code, output, errors) = run(file.as_bytes(), &["--quiet"]);
    assert!(code == Some(1) && output.contains("the run differs"), "{output}{errors}");
}

/// The recording ends right after a crash, before its effect.
#[test]
fn a_recording_does_not_differ_from_a_run_with_its_own_seed() {
    let mut simulation = Simulation::new(&Options::seeded(7)).expect("valid options");
    let script =
        shardscope_sim::Script::parse("phase 1\nafter 1 s crash n1\nwait 1 ms").expect("valid");
    script.run(&mut simulation, std::time::Duration::from_secs(60)).expect("accepted");
    let recording = simulation.recording().to_text();
    for (seed, code) in [("7", 0), ("8", 1)] {
        let (exit, output, errors) = run(recording.as_bytes(), &["--seed", seed]);
        assert_eq!(exit, Some(code), "{output}{errors}");
    }
}

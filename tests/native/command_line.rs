//! The program `replay`, as people and other programs call it.

use std::io;
use std::process::{Command, Stdio};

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
fn run(file: &[u8], options: &[&str]) -> (Option<i32>, String, String) {
    let (_folder, mut command) = replay(file);
    let output = command.args(options).output().expect("the program starts");
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("it prints UTF-8");
    (output.status.code(), text(output.stdout), text(output.stderr))
}

/// Given a script as PowerShell saves it, then the program runs it and says what happened.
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
fn a_mistake_in_a_script_is_named_with_its_line() {
    for (script, expected) in [
        ("phase 1\ncraash n1", "line 2: there is no command \"craash\": did you mean \"crash\"?"),
        ("phase 1\n\nrestart n1", "line 3: n1 is not down"),
        ("crash n9", "line 1: there is no n9"),
        ("# nothing\n", "it has neither a recording nor a command"),
        ("{\"build\":", "this recording cannot be read"),
    ] {
        let (code, output, errors) = run(script.as_bytes(), &[]);
        assert_eq!((code, &*output), (Some(2), ""), "{errors}");
        assert!(errors.contains(expected), "{errors}");
        assert_eq!(errors.lines().count(), 1, "{errors}");
    }
}

/// Given a pipe whose reader has left, as after `… | head`, then the program ends without a message.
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

//! What `shardscope-live` prints when it cannot start.

use std::net::TcpListener;
use std::process::Command;

/// The error message is one sentence, which says what to do.
#[test]
fn a_port_in_use_is_reported_before_anything_is_started() {
    let taken = TcpListener::bind("127.0.0.1:0").expect("there is a free port");
    let port = taken.local_addr().expect("it listens").port();
    let folder = tempfile::tempdir().expect("a temporary folder");
    let data = folder.path().join("cluster");
    let output = Command::new(env!("CARGO_BIN_EXE_shardscope-live"))
        .args(["--server=no-such-program", "--www=.", &format!("--port={port}")])
        .arg(format!("--data={}", data.display()))
        .output()
        .expect("it runs");

    assert!(!output.status.success());
    let lines = String::from_utf8_lossy(&output.stderr);
    let lines: Vec<&str> = lines.lines().collect();
    assert_eq!(lines.len(), 1, "one sentence: {lines:?}");
    assert!(lines[0].starts_with(&format!("error: port {port} cannot be used")), "{lines:?}");
    assert!(lines[0].ends_with("choose another one with `--port`"), "{lines:?}");
    assert!(!data.exists(), "nothing was started");
}

//! Reads what a check prints.

/// Runs another test in a child process, and returns what it printed to the terminal.
pub(crate) fn printed_by(test: &str, variables: &[(&str, &str)]) -> String {
    let mut command =
        std::process::Command::new(std::env::current_exe().expect("this is a program"));
    let output = command
        .args(["--exact", "--include-ignored", test])
        .envs(variables.iter().copied())
        .output();
    let output = output.expect("it starts");
    assert!(String::from_utf8_lossy(&output.stdout).contains("1 passed"), "{output:?}");
    String::from_utf8_lossy(&output.stderr).into_owned()
}

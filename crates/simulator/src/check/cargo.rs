//! Builds the `cargo test` command that reruns this test binary. Other options would trigger a full rebuild.

use std::path::Path;

pub(super) fn cargo_test() -> String {
    let program = std::env::current_exe().unwrap_or_default();
    // It lists the sources, beginning with the root of the crate.
    let sources = std::fs::read_to_string(program.with_extension("d")).unwrap_or_default();
    let root = sources.split_once(": ").and_then(|(_, all)| all.split_whitespace().next());
    command_for(&program, Path::new(root.unwrap_or_default()))
}

/// Cargo's path of a test program is `PROFILE/deps/TARGET-HASH`.
fn command_for(program: &Path, root: &Path) -> String {
    let name = |path: &Path| path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
    let [file, deps, profile] =
        [0, 1, 2].map(|up| program.ancestors().nth(up).map(name).unwrap_or_default());
    let profile = match &*profile {
        _ if deps != "deps" => String::new(),
        "debug" => String::new(),
        "release" => " --release".to_owned(),
        other => format!(" --profile {other}"),
    };
    // The program's name has underscores where that of its target has hyphens.
    let is_target = |name: &String| {
        file.rsplit_once('-').is_some_and(|(target, _)| target == name.replace('-', "_"))
    };
    let is_in_tests = root.iter().any(|folder| folder == "tests");
    let target = match root.ancestors().take(2).map(name).find(is_target) {
        _ if root.ends_with("lib.rs") => " --lib".to_owned(),
        Some(test) if is_in_tests => format!(" --test {test}"),
        _ => String::new(),
    };
    format!("cargo test{profile}{target}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_names_the_profile_and_the_target() {
        for (program, root, command) in [
            ("release/deps/faults-1f", "kv/tests/faults.rs", "cargo test --release --test faults"),
            ("debug/deps/my_faults-1f", "tests/my-faults/main.rs", "cargo test --test my-faults"),
            ("quick/deps/kv-1f", "kv/src/lib.rs", "cargo test --profile quick --lib"),
            ("debug/deps/kv-1f", "kv/src/main.rs", "cargo test"),
            ("home/copied", "", "cargo test"),
        ] {
            assert_eq!(command_for(Path::new(program), Path::new(root)), command);
        }
    }
}

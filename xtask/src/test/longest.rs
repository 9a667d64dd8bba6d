//! Finds the tests that run only at night. A test says so itself, in the reason of its attribute `ignore`.

use std::fs;

use anyhow::Result;
use xtask::files::files_below;
use xtask::project::Project;

/// The folders with the workspace's native tests.
const FOLDERS: [&str; 7] = ["core", "crates", "lib", "sim", "tests", "tools", "xtask"];

/// How the attribute of such a test ends.
const NIGHTLY: &str = "runs with `cargo xtask test --all`\"]";

/// The names of their functions. No test runner can select tests by the reason.
pub(super) fn names(project: &Project) -> Result<Vec<String>> {
    let mut names = Vec::new();
    for folder in FOLDERS {
        for file in files_below(&project.root.join(folder))? {
            if file.extension().is_some_and(|end| end == "rs") {
                names.extend(names_in(&fs::read_to_string(file)?).map(String::from));
            }
        }
    }
    Ok(names)
}

fn names_in(source: &str) -> impl Iterator<Item = &str> {
    let rests = source.split(NIGHTLY).skip(1);
    rests.filter_map(|rest| Some(rest.split_once("fn ")?.1.split_once('(')?.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_reason_makes_a_test_nightly() {
        let source = "#[ignore = \"long: runs with `cargo xtask test --ci`\"]\nfn long() {}\n\
                      #[ignore = \"longest: runs with `cargo xtask test --all`\"]\n#[test]\n\
                      async fn longest() {}\n#[test]\nfn quick() {}\n";
        assert_eq!(names_in(source).collect::<Vec<_>>(), ["longest"]);
    }
}

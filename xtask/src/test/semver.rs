//! Compares the public API of the libraries with that of the last commit whose API is promised.

use anyhow::Result;
use duct::cmd;

use super::tally::Tally;
use super::{Context, history};
use crate::setup::cargo_tools;

const BASELINE: &str = "3cb0e7ef";

/// Each library, with the features that its users choose for the newest OpenRaft.
const LIBRARIES: [(&str, &[&str]); 4] = [
    ("shardscope-core", &[]),
    ("shardscope-sim", &[]),
    ("openraft-simulator", &["--features=openraft-0.10"]),
    ("openraft-recorder", &["--features=openraft-0.10"]),
];

pub(super) fn test(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    let program = cargo_tools::semver_checks(project)?;
    let baseline = format!("--baseline-root={}", history::sources(project, BASELINE)?.display());
    LIBRARIES.iter().try_fold(
        Tally { completed: true, ..Tally::default() },
        |tally, (name, features)| {
            // A new version number must not excuse a break.
            let fixed = [
                "semver-checks",
                "--release-type=minor",
                "--default-features",
                &baseline,
                "--package",
                name,
            ];
            let command = cmd(&program, [&fixed, *features].concat()).dir(&project.root);
            Ok(tally + Tally::of_program(&command, "cargo semver-checks")?)
        },
    )
}

//! The packages of the workspace's native tests, as cargo's arguments: all of them, and their two parts.
//!
//! Cargo compiles a crate again for each set of features. So both parts select the package `test-features`, which gives them
//! the features of the whole build.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use duct::cmd;
use xtask::project::Project;

/// What the page is made of, its tests, and their helpers.
const OF_THE_PAGE: [&str; 6] = [
    "shardscope-core",
    "shardscope-engine",
    "shardscope-runtime",
    "shardscope-sim",
    "shardscope-single-file",
    "shardscope-tests",
];

/// These have no native tests, or a build of their own.
const NEVER: [&str; 3] = ["openraft-simulator", "shardscope-web", "xtask-page"];

/// Planted bugs do nothing unless a run names one. The page's engine has none, and its runs are compared with those of this
/// build.
const PLANTS: &str = "--features=shardscope-tests/plants";

/// All packages.
pub(super) fn workspace() -> Vec<&'static str> {
    [all_except(&NEVER), vec![PLANTS]].concat()
}

/// The packages that `cargo xtask test` tests.
pub(super) fn page() -> Vec<&'static str> {
    let packages = OF_THE_PAGE.into_iter().chain(["test-features"]);
    packages.flat_map(|name| ["--package", name]).chain([PLANTS]).collect()
}

/// All other packages: the server, the recorder, the analysis of incidents, and the tools.
pub(super) fn others() -> Vec<&'static str> {
    all_except(&[&NEVER[..], &OF_THE_PAGE].concat())
}

/// All packages, and the one whose example writes the page's TypeScript declarations.
pub(super) fn with_web() -> Vec<&'static str> {
    let excluded: Vec<_> = NEVER.into_iter().filter(|name| *name != "shardscope-web").collect();
    [all_except(&excluded), vec![PLANTS]].concat()
}

fn all_except(names: &[&'static str]) -> Vec<&'static str> {
    let excluded = names.iter().flat_map(|name| ["--exclude", name]);
    ["--workspace"].into_iter().chain(excluded).collect()
}

/// Fails if the page's tests need a package of the other part, or if a part would build a crate that the whole build does not
/// share.
pub(crate) fn check(project: &Project) -> Result<()> {
    let whole = crates(project, &workspace())?;
    for part in [page(), others()] {
        let own: Vec<_> = crates(project, &part)?.difference(&whole).cloned().collect();
        ensure!(
            own.is_empty(),
            "the tests would build these crates twice; add their other features to xtask/test-features: {own:#?}"
        );
    }
    let tested: Vec<_> = OF_THE_PAGE.into_iter().flat_map(|name| ["--package", name]).collect();
    let needed = crates(project, &tested)?;
    for name in ["openraft-recorder", "shardscope-server", "xtask"] {
        let is_needed = needed.iter().any(|line| line.split(' ').next() == Some(name));
        ensure!(!is_needed, "`cargo xtask test` would build {name}: move that test to tools/tests");
    }
    Ok(())
}

/// Each crate that these packages and their tests need, with its version and its features.
fn crates(project: &Project, packages: &[&str]) -> Result<BTreeSet<String>> {
    let tree = ["tree", "--edges=normal,build,dev", "--prefix=none", "--format={p} [{f}]"];
    let tree = cmd("cargo", [&tree, packages].concat()).dir(&project.root);
    let tree = tree.read().context("cargo tree failed")?;
    Ok(tree.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect())
}

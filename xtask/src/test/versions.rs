//! Tests the recorder and the simulator with each version of OpenRaft that they support.
//!
//! A lockfile can have only one alpha, so each version gets a workspace of its own.
//!
//! All of the simulator's tests run on 0.10.2, on 0.9.26 with both storage interfaces, and on alphas 25 and 37. On the other
//! versions, they show only that correct stores pass and that a forgotten vote is found. Some tests check that
//! a report blames OpenRaft for a known defect. They need an older version, because 0.10.2 has fixed these defects.
//!
//! The recorder must change neither OpenRaft's version nor its features.

use std::fs;
use std::path::Path;

use anyhow::{Result, ensure};
use duct::{Expression, cmd};
use xtask::process;
use xtask::project::Project;

use super::Context;
use super::native::PROFILE;
use super::tally::{Runner, Tally};

/// These tests of the simulator run with every version. All of them run with those that are `is_tested_fully`.
const SIMULATOR_TESTS: [&str; 3] =
    ["the_usual_stores_pass", "stores_with_files_pass", "a_forgotten_vote_is_found"];

/// A version of OpenRaft, and the features that go with it.
struct Version {
    number: String,
    api: Api,
    of_openraft: &'static [&'static str],
    is_tested_fully: bool,
}

/// Which traits a version has. Newer ones are greater.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Api {
    V0_9,
    Alpha(u32),
    V0_10,
}

fn versions() -> Vec<Version> {
    let old: [(&str, &[&str], bool); 4] = [
        ("0.9.13", &["storage-v2", "single-term-leader"], false),
        ("0.9.26", &[], true),
        ("0.9.26", &["storage-v2"], true),
        ("0.9.26", &["storage-v2", "generic-snapshot-data"], false),
    ];
    let v0_9 = |(number, of_openraft, is_tested_fully): (&str, _, _)| Version {
        number: number.into(),
        api: Api::V0_9,
        of_openraft,
        is_tested_fully,
    };
    let alpha = |alpha| Version {
        number: format!("0.10.0-alpha.{alpha}"),
        api: Api::Alpha(alpha),
        of_openraft: &[],
        is_tested_fully: alpha == 25 || alpha == 37,
    };
    let release = Version {
        number: "0.10.2".into(),
        api: Api::V0_10,
        of_openraft: &[],
        is_tested_fully: true,
    };
    old.into_iter().map(v0_9).chain((25..=37).map(alpha)).chain([release]).collect()
}

impl Version {
    /// The features that choose this version in one of our crates, which has those of OpenRaft in `shared` too.
    fn features(&self, shared: &[&str]) -> Vec<String> {
        let own = match self.api {
            Api::V0_9 => "openraft-0.9".into(),
            Api::Alpha(alpha) => format!("alpha-{alpha}"),
            Api::V0_10 => "openraft-0.10".into(),
        };
        let shared = self.of_openraft.iter().filter(|name| shared.contains(name));
        [own].into_iter().chain(shared.map(ToString::to_string)).collect()
    }

    /// The table `[features]` of a test application, whose code asks for these alphas.
    fn features_of_application(&self, alphas: &[u32]) -> String {
        let names =
            alphas.iter().map(|alpha| (format!("alpha-{alpha}"), Api::Alpha(*alpha) <= self.api));
        let others = [
            ("v0-9", self.api == Api::V0_9),
            ("openraft-0.10", self.api == Api::V0_10),
            ("storage-v2", self.of_openraft.contains(&"storage-v2")),
            ("whole-snapshots", self.of_openraft.contains(&"generic-snapshot-data")),
        ];
        let unused = ["serde", "portable", "single-threaded"].map(|name| (name, false));
        let all: Vec<_> = names
            .chain(others.into_iter().chain(unused).map(|(name, is_on)| (name.into(), is_on)))
            .collect();
        let on: Vec<_> = all.iter().filter(|(_, is_on)| *is_on).map(|(name, _)| name).collect();
        format!(
            "[features]\ndefault = {on:?}\n{}",
            all.iter().map(|(name, _)| format!("{name:?} = []\n")).collect::<String>()
        )
    }

    /// The lines of `[dependencies]` for OpenRaft.
    fn dependencies(&self, more: &[&str]) -> String {
        let Self { number, of_openraft, .. } = self;
        // Cargo would choose newer versions of these helper crates, with which an alpha does not compile.
        let parts: &[&str] =
            if matches!(self.api, Api::Alpha(_)) { &["macros", "rt", "rt-tokio"] } else { &[] };
        let parts = parts.iter().map(|part| {
            format!("openraft-{part} = {{ version = \"={number}\", default-features = false }}\n")
        });
        let features = [of_openraft, more].concat();
        format!(
            "openraft = {{ version = \"={number}\", features = {features:?} }}\n{}",
            parts.collect::<String>()
        )
    }
}

fn recorder_manifest(version: &Version, root: &Path) -> String {
    let (source, recorder) = (root.join("tests/versions/main.rs"), root.join("crates/recorder"));
    format!(
        "[workspace]\n\n[package]\nname = \"application\"\nedition = \"2024\"\n\n[lib]\npath = {source:?}\ndoctest = false\n\n{}\n\
         [profile.dev]\ndebug = false\n# Older versions fail their own assertions.\ndebug-assertions = false\n\n\
         [dependencies]\nfutures = \"0.3\"\ntokio = {{ version = \"1\", features = [\"macros\", \"rt-multi-thread\", \"time\"] }}\n\
         openraft-recorder = {{ path = {recorder:?}, default-features = false, features = {:?}, optional = true }}\n{}",
        version.features_of_application(&[29, 32]),
        version.features(&["storage-v2"]),
        version.dependencies(&[])
    )
}

/// OpenRaft keeps its assertions, as in a plain `cargo test`.
fn simulator_manifest(version: &Version, root: &Path) -> String {
    let simulator = root.join("crates/simulator");
    // For a few tests, optimizing takes longer than it saves.
    let opt_level = if version.is_tested_fully { 2 } else { 0 };
    format!(
        "[workspace]\n\n[package]\nname = \"application\"\nedition = \"2024\"\n\n[[test]]\nname = \"suite\"\npath = {:?}\n\n{}\n\
         [profile.dev]\ndebug = false\nopt-level = {opt_level}\nincremental = false\ndebug-assertions = false\n\
         package.openraft.debug-assertions = true\n\n\
         [dependencies]\nbase64 = \"0.22\"\nflate2 = \"1\"\nfutures = \"0.3\"\nrand = \"0.10\"\nserde = \"1\"\nserde_json = \"1\"\ntokio = {{ version = \"1\", features = [\"fs\", \"io-util\", \"signal\"] }}\n\
         openraft-simulator = {{ path = {simulator:?}, default-features = false, features = {:?} }}\n{}",
        simulator.join("tests/suite/main.rs"),
        version.features_of_application(&[25, 29, 32, 33, 37]),
        version.features(&["storage-v2", "generic-snapshot-data"]),
        version.dependencies(&["serde"])
    )
}

/// Cargo, in the workspace of one version.
type Cargo<'a> = &'a dyn Fn(&[&str]) -> Expression;

/// Runs `test` in a workspace for each version. The variable `OPENRAFT` chooses the versions whose folder's name contains it.
fn for_each_version(
    project: &Project,
    name: &str,
    manifest: fn(&Version, &Path) -> String,
    test: impl Fn(&Version, Cargo<'_>) -> Result<Expression>,
) -> Result<Tally> {
    let (folder, wanted) =
        (project.target.join("versions").join(name), std::env::var("OPENRAFT").unwrap_or_default());
    let mut tally = Tally { completed: true, ..Tally::default() };
    for version in versions() {
        let name = [&[version.number.as_str()], version.of_openraft].concat().join("+");
        if !name.contains(&wanted) {
            continue;
        }
        let own = folder.join(name);
        println!("{}", own.display());
        fs::create_dir_all(&own)?;
        fs::write(own.join("Cargo.toml"), manifest(&version, &project.root))?;
        let cargo = |arguments: &[&str]| {
            cmd("cargo", arguments).dir(&own).env("CARGO_TARGET_DIR", folder.join("target"))
        };
        let own = Tally::of(&test(&version, &cargo)?, Runner::Libtest)?.settled();
        (tally.passed, tally.failed) = (tally.passed + own.passed, tally.failed + own.failed);
    }
    Ok(tally)
}

/// Builds and runs the application in `tests/versions`.
pub(super) fn recorder(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    for_each_version(project, "recorder", recorder_manifest, |_, cargo| {
        let tree = |features| {
            cargo(&["tree", "--invert=openraft", "--depth=0", "--format={p} {f}", features]).read()
        };
        let (without, with) = (tree("--features=")?, tree("--features=openraft-recorder")?);
        ensure!(with == without, "the recorder changes `{without}` to `{with}`");
        let clippy =
            ["clippy", "--quiet", "--tests", "--features=openraft-recorder", "--", "-Dwarnings"];
        process::run(&cargo(&clippy), "cargo clippy")?;
        let test = cargo(&["test", "--quiet", "--features=openraft-recorder"]);
        Ok(test.env("SHARDSCOPE", project.program(PROFILE, "shardscope")))
    })
}

/// Runs the simulator's own tests.
pub(super) fn simulator(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    for_each_version(project, "simulator", simulator_manifest, |version, cargo| {
        let chosen: &[&str] =
            if version.is_tested_fully { &["--include-ignored"] } else { &SIMULATOR_TESTS };
        Ok(cargo(&[&["test", "--quiet", "--"], chosen].concat()))
    })
}

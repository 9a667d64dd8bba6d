//! Builds and runs the application in `tests/versions` with each version of OpenRaft that the recorder supports.
//!
//! A lockfile can have only one alpha, so each version gets a workspace of its own.

use std::fs;
use std::path::Path;

use anyhow::{Result, ensure};
use duct::cmd;
use xtask::process;

use super::Context;
use super::native::PROFILE;
use super::tally::{Runner, Tally};

/// A version of OpenRaft, and the features that go with it.
struct Version {
    number: String,
    of_openraft: &'static [&'static str],
    of_recorder: Vec<String>,
    of_application: Vec<&'static str>,
}

fn versions() -> Vec<Version> {
    let v0_9 = |(number, of_openraft): (&str, &'static [&'static str])| {
        let has_v2 = of_openraft.contains(&"storage-v2").then_some("storage-v2");
        Version {
            number: number.into(),
            of_openraft,
            of_recorder: ["openraft-0.9"].into_iter().chain(has_v2).map(String::from).collect(),
            of_application: ["v0-9"].into_iter().chain(has_v2).collect(),
        }
    };
    let alpha = |number: u32| {
        let changes = [(29, "alpha-29"), (32, "alpha-32")].into_iter();
        Version {
            number: format!("0.10.0-alpha.{number}"),
            of_openraft: &[],
            of_recorder: vec![format!("alpha-{number}")],
            of_application: changes
                .filter(|(since, _)| *since <= number)
                .map(|(_, name)| name)
                .collect(),
        }
    };
    let old: [(&str, &[&str]); 3] = [
        ("0.9.13", &["storage-v2", "single-term-leader"]),
        ("0.9.26", &[]),
        ("0.9.26", &["storage-v2"]),
    ];
    old.into_iter().map(v0_9).chain((25..=37).map(alpha)).collect()
}

fn manifest(
    Version { number, of_openraft, of_recorder, of_application }: &Version,
    root: &Path,
) -> String {
    let (source, recorder) = (root.join("tests/versions/main.rs"), root.join("crates/recorder"));
    // Cargo would choose newer versions of these helper crates, with which an older alpha does not compile.
    let parts: &[&str] = if number.contains("alpha") { &["macros", "rt", "rt-tokio"] } else { &[] };
    let parts = parts.iter().map(|part| {
        format!("openraft-{part} = {{ version = \"={number}\", default-features = false }}\n")
    });
    format!(
        "[workspace]\n\n[package]\nname = \"application\"\nedition = \"2024\"\n\n[lib]\npath = {source:?}\ndoctest = false\n\n\
         [features]\ndefault = {of_application:?}\nserde = []\nv0-9 = []\nstorage-v2 = []\nalpha-29 = []\nalpha-32 = []\n\n\
         [profile.dev]\ndebug = false\n# Older versions fail their own assertions.\ndebug-assertions = false\n\n\
         [dependencies]\nfutures = \"0.3\"\ntokio = {{ version = \"1\", features = [\"macros\", \"rt-multi-thread\", \"time\"] }}\n\
         openraft = {{ version = \"={number}\", features = {of_openraft:?} }}\n\
         openraft-recorder = {{ path = {recorder:?}, default-features = false, features = {of_recorder:?}, optional = true }}\n{}",
        parts.collect::<String>()
    )
}

/// The variable `OPENRAFT` chooses the versions whose number contains it.
pub(super) fn test(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    let (folder, wanted) =
        (project.target.join("versions"), std::env::var("OPENRAFT").unwrap_or_default());
    let mut tally = Tally { completed: true, ..Tally::default() };
    for version in versions().iter().filter(|version| version.number.contains(&wanted)) {
        let own = folder.join([&[version.number.as_str()], version.of_openraft].concat().join("+"));
        println!("{}", own.display());
        fs::create_dir_all(&own)?;
        fs::write(own.join("Cargo.toml"), manifest(version, &project.root))?;
        let cargo = |arguments: &[&str]| {
            cmd("cargo", arguments).dir(&own).env("CARGO_TARGET_DIR", folder.join("target"))
        };
        let tree = |features| {
            cargo(&["tree", "--invert=openraft", "--depth=0", "--format={p} {f}", features]).read()
        };
        let (without, with) = (tree("--features=")?, tree("--features=openraft-recorder")?);
        ensure!(with == without, "the recorder changes `{without}` to `{with}`");
        process::run(
            &cargo(&[
                "clippy",
                "--quiet",
                "--tests",
                "--features=openraft-recorder",
                "--",
                "-Dwarnings",
            ]),
            "cargo clippy",
        )?;
        let test = cargo(&["test", "--quiet", "--features=openraft-recorder"]);
        let test = test.env("SHARDSCOPE", project.program(PROFILE, "shardscope"));
        let own = Tally::of(&test, Runner::Libtest)?.settled();
        (tally.passed, tally.failed) = (tally.passed + own.passed, tally.failed + own.failed);
    }
    Ok(tally)
}

//! Builds the simulator and the recorder with the oldest dependencies that their manifests allow.
//!
//! Cargo keeps the versions in an application's lockfile if it can, however old they are.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};
use duct::cmd;
use serde_json::Value;

/// The packages that become part of other people's builds.
const PACKAGES: [&str; 6] = [
    "openraft-recorder",
    "openraft-simulator",
    "shardscope-engine",
    "shardscope-page-server",
    "shardscope-runtime",
    "shardscope-single-file",
];

#[test]
#[ignore = "builds a workspace of its own: runs with `cargo xtask test --all`"]
fn the_oldest_dependencies_are_enough() -> Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let metadata = cmd!("cargo", "metadata", "--no-deps", "--format-version=1");
    let metadata: Value = serde_json::from_str(&metadata.dir(&root).read()?)?;
    let mut manifest =
        "[workspace]\n\n[package]\nname = \"application\"\nedition = \"2024\"\n\n[lib]\npath = \"lib.rs\"\n\n[dependencies]\n".to_owned();
    for (name, [major, minor, patch]) in oldest_versions(&metadata)? {
        manifest += &format!(
            "{name} = {{ version = \"={major}.{minor}.{patch}\", default-features = false }}\n"
        );
    }
    for name in ["recorder", "simulator"] {
        let path = root.join("crates").join(name);
        manifest += &format!(
            "openraft-{name} = {{ path = {path:?}, default-features = false, features = [\"openraft-0.9\"] }}\n"
        );
    }
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("oldest");
    fs::create_dir_all(&folder)?;
    fs::write(folder.join("Cargo.toml"), manifest)?;
    fs::write(folder.join("lib.rs"), "")?;
    cmd!("cargo", "check", "--quiet").dir(folder).run()?;
    Ok(())
}

/// The oldest version of each dependency that all these packages accept.
fn oldest_versions(metadata: &Value) -> Result<BTreeMap<&str, [u32; 3]>> {
    fn list(value: &Value) -> impl Iterator<Item = &Value> {
        value.as_array().into_iter().flatten()
    }
    let packages =
        list(&metadata["packages"]).filter(|one| PACKAGES.iter().any(|name| one["name"] == *name));
    let is_required = |one: &&Value| {
        one["kind"].is_null() && one["optional"] == false && !one["source"].is_null()
    };
    let mut oldest = BTreeMap::new();
    for dependency in
        packages.flat_map(|package| list(&package["dependencies"])).filter(is_required)
    {
        let name = dependency["name"].as_str().context("a dependency has no name")?;
        let numbers = dependency["req"].as_str().and_then(|text| text.strip_prefix('^'));
        let mut version = [0; 3];
        for (number, text) in
            version.iter_mut().zip(numbers.context("expected a plain version")?.split('.'))
        {
            *number = text.parse()?;
        }
        let known = oldest.entry(name).or_insert(version);
        *known = version.max(*known);
    }
    Ok(oldest)
}

//! Installs the program `shardscope` as people do, and runs the four phases on the page that it serves.
//!
//! Once from a git address, which builds the page, and once from the package, which contains it. Both start in a folder
//! outside the checkout. The builds are not optimized, to save time.

use std::io::{BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::{env, fs};

use anyhow::{Context, Result};
use duct::cmd;
use xtask::files::copy_file;
use xtask::project::Project;
use xtask::{process, step};

use super::browser::four_phases_at;
use super::tally::Tally;
use crate::package;

/// How the names of our own crates begin.
const OWN_CRATES: [&str; 3] = ["shardscope", "openraft-simulator", "openraft-recorder"];

pub(super) fn test(&super::Context { project, .. }: &super::Context<'_>) -> Result<Tally> {
    let folder = env::temp_dir().join(format!("shardscope-installation-{}", std::process::id()));
    fs::create_dir_all(&folder)?;
    let tested = test_in(project, &folder);
    match &tested {
        Ok(tally) if tally.settled().failed == 0 => step::remove_folder(&folder)?,
        _ => println!("The installed programs are kept in {}", folder.display()),
    }
    tested
}

fn test_in(project: &Project, folder: &Path) -> Result<Tally> {
    forget_program(project)?;
    let address = format!("file://{}", project.root.display());
    let from_git = install(project, folder, "git", &["--git", &address, "shardscope"])?;
    let tally = four_phases(project, &from_git)?;

    package_with_empty_cache(folder)?;
    let archive = format!("shardscope-{}", project.locked_version("shardscope")?);
    let unpack = cmd!("tar", "--extract", "--file", format!("{archive}.tar.gz"));
    process::run(&unpack.dir(folder), "tar")?;
    let path = format!("{archive}/{}", package::FOLDER);
    let from_package = install(project, folder, "package", &["--path", &path])?;
    Ok(tally + four_phases(project, &from_package)?)
}

/// Runs `cargo xtask package` as a release does: cargo has downloaded nothing yet.
fn package_with_empty_cache(folder: &Path) -> Result<()> {
    let (home, empty) = (env::var_os("CARGO_HOME"), folder.join("cargo-home"));
    // The user's settings can name a mirror of the registry.
    let settings = home.map(|home| Path::new(&home).join("config.toml"));
    if let Some(settings) = settings.filter(|file| file.is_file()) {
        copy_file(&settings, &empty.join("config.toml"))?;
    }
    let package = cmd!(env::current_exe()?, "package", "--out", folder);
    process::run(&package.env("CARGO_HOME", empty), "cargo xtask package")
}

/// Removes what earlier tests have built of our own crates. To cargo, those of the checkout, of the package and of other commits are the same,
/// so the program would contain what is gone.
fn forget_program(project: &Project) -> Result<()> {
    for folder in ["build", ".fingerprint"] {
        let folder = project.target.join("installation/debug").join(folder);
        let Ok(built) = fs::read_dir(folder) else { continue };
        for entry in built {
            let entry = entry?;
            let name = entry.file_name();
            if OWN_CRATES.iter().any(|own| name.to_string_lossy().starts_with(own)) {
                step::remove_folder(&entry.path())?;
            }
        }
    }
    Ok(())
}

/// Runs `cargo install` in `folder`, and returns the installed program.
fn install(project: &Project, folder: &Path, name: &str, source: &[&str]) -> Result<PathBuf> {
    let root = folder.join(name);
    let fixed = ["install", "--locked", "--debug", "--root", name];
    let command = cmd("cargo", [&fixed, source].concat())
        .dir(folder)
        .env("CARGO_TARGET_DIR", project.target.join("installation"))
        .env("CARGO_PROFILE_DEV_OPT_LEVEL", "0")
        .env("CARGO_INCREMENTAL", "0")
        // This process was started in the checkout, where the page is left out.
        .env_remove("SHARDSCOPE_WITHOUT_PAGE");
    step::step(&format!("cargo install {}", source.join(" ")), || {
        process::run(&command, "cargo install")
    })?;
    Ok(root.join("bin/shardscope").with_extension(env::consts::EXE_EXTENSION))
}

/// Starts the program and runs the four phases in a browser.
fn four_phases(project: &Project, program: &Path) -> Result<Tally> {
    let mut process = Command::new(program)
        .args(["--port", "0", "--no-open"])
        .stdout(Stdio::piped())
        .spawn()
        .with_context(|| format!("cannot start {}", program.display()))?;
    let tested = address_of(&mut process).and_then(|address| four_phases_at(project, address));
    process.kill()?;
    process.wait()?;
    tested
}

/// The address that the program prints in its first line.
fn address_of(process: &mut Child) -> Result<String> {
    let output = process.stdout.take().context("its output is read")?;
    let mut line = String::new();
    BufReader::new(output.take(1_000)).read_line(&mut line)?;
    let address = line.split_whitespace().find(|word| word.starts_with("http://"));
    let address = address.with_context(|| format!("no address in {line:?}"))?;
    Ok(address.trim_end_matches('.').to_owned())
}

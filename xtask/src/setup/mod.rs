//! Installs the tools that a command needs and that are missing.
//!
//! A tool on `PATH` is used. Others come from rustup, cargo, npm or Debian's packages. No step needs input. If a tool
//! cannot be installed, the error names the command that installs it.

pub(crate) mod apt;
pub(crate) mod browsers;
pub(crate) mod cargo_tools;
pub(crate) mod npm;
pub(crate) mod rust;
mod system;

use anyhow::Result;
use xtask::project::Project;

/// Installs the tools of all commands.
pub(crate) fn everything(project: &Project) -> Result<()> {
    rust::set_up_wasm()?;
    rust::set_up_clippy()?;
    npm::set_up(project)?;
    println!("chrome: {}", browsers::chrome(project)?.browser.display());
    println!("chrome for the page's tests: {}", browsers::fastest_chromium(project)?.display());
    println!("firefox: {}", browsers::firefox(project)?.browser.display());
    cargo_tools::for_wasm_tests(project)?;
    cargo_tools::cargo_deny(project)?;
    Ok(())
}

//! The paths of this checkout.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

/// The engine's wasm module, relative to the page's folder.
pub const ENGINE: &str = "pkg/shardscope_web_bg.wasm";
/// The module that finds submissions in files, without the ending `.js` of its bindings or `_bg.wasm`.
pub const SUBMISSIONS: &str = "pkg/submissions/shardscope_submissions";
/// The folder of the lessons' files in the checkout, and of their copies beside the engine.
pub const COURSE: &str = "course";

/// The paths of one checkout.
pub struct Project {
    /// The folder of the workspace's `Cargo.toml`.
    pub root: PathBuf,
    /// The build folder of cargo.
    pub target: PathBuf,
    /// The folder for tools that only this checkout uses: `.tools`, or the value of `SHARDSCOPE_TOOLS`.
    pub tools: PathBuf,
}

impl Project {
    /// Finds the checkout that this program was built from.
    ///
    /// # Errors
    /// If the program was copied out of its build folder.
    pub fn find() -> Result<Self> {
        let manifest = env::var_os("CARGO_MANIFEST_DIR").map(PathBuf::from);
        let manifest = manifest.unwrap_or_else(|| env!("CARGO_MANIFEST_DIR").into());
        let root = manifest.parent().context("xtask is not in a checkout")?.to_owned();
        // This program is `TARGET/PROFILE/xtask`.
        let program = env::current_exe()?;
        let target = program.ancestors().nth(2).map(Path::to_owned);
        let target = target.context("start this program with `cargo xtask`")?;
        let tools = match env::var_os("SHARDSCOPE_TOOLS") {
            Some(folder) => env::current_dir()?.join(folder),
            None => root.join(".tools"),
        };
        Ok(Self { root, target, tools })
    }

    /// The page's folder.
    #[must_use]
    pub fn www(&self) -> PathBuf {
        self.root.join("www")
    }

    /// The folder of the page's wasm module and its JavaScript bindings.
    #[must_use]
    pub fn www_pkg(&self) -> PathBuf {
        self.root.join("www/pkg")
    }

    /// A program that `cargo install` builds.
    #[must_use]
    pub fn tool(&self, name: &str) -> PathBuf {
        self.tools.join("bin").join(name).with_extension(env::consts::EXE_EXTENSION)
    }

    /// A program of the npm packages. Those for Windows are scripts that end in `.cmd`.
    #[must_use]
    pub fn npm_program(&self, name: &str) -> PathBuf {
        let extension = if cfg!(windows) { "cmd" } else { "" };
        self.root.join("node_modules/.bin").join(name).with_extension(extension)
    }

    /// The version of a crate in `Cargo.lock`.
    ///
    /// # Errors
    /// If the file or the crate is missing.
    pub fn locked_version(&self, name: &str) -> Result<String> {
        let lock = fs::read_to_string(self.root.join("Cargo.lock"))
            .context("Cargo.lock is missing: run `cargo generate-lockfile`")?;
        let version = locked_version(&lock, name).map(str::to_owned);
        version.with_context(|| format!("Cargo.lock has no {name}: run `cargo update --workspace`"))
    }

    /// The folder where cargo puts a build with `profile`, for this machine or for `target`.
    #[must_use]
    pub fn built_with(&self, profile: &str, target: Option<&str>) -> PathBuf {
        // The folder of the profile `dev` is called `debug`.
        let folder = if profile == "dev" { "debug" } else { profile };
        self.target.join(target.unwrap_or_default()).join(folder)
    }

    /// A program of this workspace, as built with `profile`.
    #[must_use]
    pub fn program(&self, profile: &str, name: &str) -> PathBuf {
        self.built_with(profile, None).join(name).with_extension(env::consts::EXE_EXTENSION)
    }
}

/// The version of the first crate called `name` in the text of a `Cargo.lock`.
fn locked_version<'a>(lock: &'a str, name: &str) -> Option<&'a str> {
    let mut lines = lock.lines().skip_while(|line| *line != format!("name = \"{name}\""));
    lines.nth(1)?.strip_prefix("version = \"")?.strip_suffix('"')
}

#[cfg(test)]
mod tests {
    use super::locked_version;

    #[test]
    fn finds_the_version_of_exactly_that_crate() {
        let lock = "[[package]]\nname = \"wasm-bindgen-shared\"\nversion = \"0.2.129\"\n
[[package]]\nname = \"wasm-bindgen\"\nversion = \"0.2.130\"\n";
        assert_eq!(locked_version(lock, "wasm-bindgen"), Some("0.2.130"));
        assert_eq!(locked_version(lock, "wasm"), None);
    }
}

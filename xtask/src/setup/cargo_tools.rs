//! Tools that `cargo install` builds if they are not on `PATH`. They go to the tools folder of this checkout.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use duct::cmd;
use xtask::project::Project;
use xtask::{process, step};

/// A program that `cargo install` can build.
struct Tool<'a> {
    package: &'a str,
    program: &'a str,
    version: &'a str,
    /// Whether the program must have exactly `version`.
    is_exact: bool,
}

/// wasm-bindgen's test runner, and `wasm-pack`, which starts it for a headless browser.
pub(crate) fn for_wasm_tests(project: &Project) -> Result<[PathBuf; 2]> {
    Ok([test_runner(project)?, Tool::any_version("wasm-pack", "0.15.1").find_or_install(project)?])
}

/// `geckodriver`, which lets a program control Firefox.
pub(crate) fn geckodriver(project: &Project) -> Result<PathBuf> {
    Tool::any_version("geckodriver", "0.37.1").find_or_install(project)
}

/// `cargo-deny`, which checks licences and advisories of the dependencies.
pub(crate) fn cargo_deny(project: &Project) -> Result<PathBuf> {
    Tool::any_version("cargo-deny", "0.20.2").find_or_install(project)
}

/// wasm-bindgen's test runner. Its version must be that of the `wasm-bindgen` in `Cargo.lock`.
fn test_runner(project: &Project) -> Result<PathBuf> {
    let version = &project.locked_version("wasm-bindgen")?;
    let (package, program) = ("wasm-bindgen-cli", "wasm-bindgen-test-runner");
    Tool { package, program, version, is_exact: true }.find_or_install(project)
}

impl<'a> Tool<'a> {
    fn any_version(package: &'a str, version: &'a str) -> Self {
        Self { package, program: package, version, is_exact: false }
    }

    fn find_or_install(&self, project: &Project) -> Result<PathBuf> {
        if let Some(path) = process::on_path(self.program)
            && (!self.is_exact || self.is_of_version(&path))
        {
            return Ok(path);
        }
        let program = project.tool(self.program);
        let stamp = project.tools.join(format!("{}.stamp", self.package));
        let done = || step::is_stamped(&stamp, self.version) && program.is_file();
        let name = format!("install {} {}", self.package, self.version);
        step::once(project, &name, done, || {
            self.install(project)?;
            step::write_stamp(&stamp, self.version)
        })?;
        Ok(program)
    }

    fn is_of_version(&self, program: &Path) -> bool {
        let text = process::read(&cmd!(program, "--version"));
        text.is_some_and(|text| text.split_whitespace().any(|word| word == self.version))
    }

    fn install(&self, project: &Project) -> Result<()> {
        let Self { package, version, .. } = self;
        // The tools run for seconds, so the build is optimized for build time. The build folder is kept, because the
        // tools share dependencies and an interrupted build can continue.
        let fixed = ["install", "--debug", "--force", "--version", version, package];
        // The lock file of wasm-bindgen-cli can contain versions that were removed from the registry.
        let locked: &[&str] = if self.is_exact { &[] } else { &["--locked"] };
        let install = cmd("cargo", [&fixed, locked].concat())
            .env("CARGO_INSTALL_ROOT", &project.tools)
            .env("CARGO_TARGET_DIR", project.tools.join("build"))
            .env("CARGO_PROFILE_DEV_DEBUG", "0")
            .env("CARGO_INCREMENTAL", "0")
            .env_remove("RUSTFLAGS")
            .env_remove("CARGO_ENCODED_RUSTFLAGS")
            .dir(&project.tools);
        process::run(&install, "cargo install").with_context(|| {
            let program = self.program;
            format!("{program} is missing: run `cargo install {package} --version {version}`")
        })
    }
}

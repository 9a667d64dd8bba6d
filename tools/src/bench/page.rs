//! The page as it is shipped. `cargo xtask dist` builds it when a benchmark needs it.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::de::DeserializeOwned;

use shardscope_tools::figures::Figure;

/// The path of the wasm module within the page's folder.
pub(crate) const WASM: &str = "pkg/shardscope_web_bg.wasm";

/// The folder of the page, or the reason why there is none.
pub(crate) struct Page {
    built: Option<Result<PathBuf, String>>,
}

impl Page {
    /// Uses the page in `given`. Without it, the page is built when it is first needed.
    pub(crate) fn new(given: Option<PathBuf>) -> Self {
        let check = |folder: PathBuf| {
            let has_page = folder.join(WASM).is_file();
            has_page
                .then_some(folder.clone())
                .ok_or(format!("{} contains no page", folder.display()))
        };
        Self { built: given.map(check) }
    }

    /// Measures the page, and builds it first if necessary.
    pub(crate) fn with(
        &mut self,
        measure: impl FnOnce(&Path) -> Result<Vec<Figure>, String>,
    ) -> Result<Vec<Figure>, String> {
        match self.built.get_or_insert_with(build) {
            Ok(folder) => measure(folder),
            Err(why) => Err(why.clone()),
        }
    }
}

/// Runs a script of this folder in node, on the page in `folder`. The script prints its result as JSON.
pub(crate) fn run_script<T: DeserializeOwned>(
    script: &str,
    folder: &Path,
    files: &[&Path],
) -> Result<T, String> {
    let output = Command::new("node")
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("src/bench").join(script))
        .arg(folder.join("shardscope.html"))
        .args(files)
        .output()
        .map_err(|e| format!("cannot start node: {e}"))?;
    let output_text = String::from_utf8_lossy(&output.stdout);
    serde_json::from_str(&output_text)
        .map_err(|e| format!("{e}: {}", String::from_utf8_lossy(&output.stderr)))
}

fn build() -> Result<PathBuf, String> {
    let program = env::current_exe().map_err(|e| e.to_string())?;
    // This program is target/release/bench.
    let target = program.ancestors().nth(2).ok_or("this program is not in a target folder")?;
    let folder = target.join("bench-page");
    if folder.exists() {
        fs::remove_dir_all(&folder).map_err(|e| format!("{}: {e}", folder.display()))?;
    }
    eprintln!("building the page ...");
    let status = Command::new("cargo")
        .args(["xtask", "dist", "--out"])
        .arg(&folder)
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/.."))
        .status()
        .map_err(|e| format!("cannot start cargo: {e}"))?;
    // `dist` fails if the page exceeds its size limits, but the page can still be measured.
    if folder.join(WASM).is_file() {
        return Ok(folder);
    }
    Err(format!("`cargo xtask dist` built no page ({status}); see its output above"))
}

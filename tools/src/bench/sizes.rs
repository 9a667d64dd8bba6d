//! Measures the download size of the page, gzipped.

use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use flate2::Compression;
use flate2::write::GzEncoder;

use shardscope_tools::figures::{Figure, Target};

/// The maximum size of the wasm module.
const WASM_KB_MAX: f64 = 1_300.0;
/// The maximum size of all other files that the page loads when it opens, each gzipped by itself.
const OPENING_KB_MAX: f64 = 120.0;
/// The maximum size of these files together with the scripts that it loads later.
const PAGE_KB_MAX: f64 = 210.0;

const KB: f64 = 1e3;

/// The page as a single file. Visitors of the folder do not load it.
const SINGLE_FILE: &str = "shardscope.html";
/// The folder with a copy of each version. Only a link to that version loads it.
const VERSIONS: &str = "v";

/// Measures the page in this folder.
pub(crate) fn measure(page: &Path) -> Result<Vec<Figure>, String> {
    let (mut wasm, mut opening, mut later) = (0, 0, 0);
    let index = fs::read_to_string(page.join("index.html")).map_err(|e| e.to_string())?;
    // The first scripts are named in `index.html`. All other scripts in its folder are loaded on demand.
    let is_later = |file: &Path| {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        file.parent() == Some(page) && name.ends_with(".js") && !index.contains(&*name)
    };
    let files = files_below(page).map_err(|e| e.to_string())?;
    let is_loaded =
        |file: &PathBuf| !file.ends_with(SINGLE_FILE) && !file.starts_with(page.join(VERSIONS));
    for file in files.into_iter().filter(is_loaded) {
        let bytes = fs::read(&file).and_then(|bytes| gzipped(&bytes));
        let bytes = bytes.map_err(|e| format!("{}: {e}", file.display()))?;
        if file.extension().is_some_and(|extension| extension == "wasm") {
            wasm += bytes;
        } else if is_later(&file) {
            later += bytes;
        } else {
            opening += bytes;
        }
    }
    let figure = |name: &str, bytes: usize, maximum| {
        Figure::new(name, "kB", vec![bytes as f64 / KB]).with_target(Target::AtMost(maximum))
    };
    Ok(vec![
        figure("wasm module", wasm, WASM_KB_MAX),
        figure("other files, loaded at the start", opening, OPENING_KB_MAX),
        figure("other files, including scripts loaded on demand", opening + later, PAGE_KB_MAX),
    ])
}

fn files_below(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    let mut folders = vec![folder.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder)? {
            let path = entry?.path();
            if path.is_dir() { &mut folders } else { &mut files }.push(path);
        }
    }
    Ok(files)
}

fn gzipped(bytes: &[u8]) -> io::Result<usize> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(bytes)?;
    Ok(encoder.finish()?.len())
}

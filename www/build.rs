//! Writes the table of the page's files.

use std::path::{Path, PathBuf};
use std::{env, fs};

/// What only the pages with a wasm module need, and this crate's own sources.
const LEFT_OUT: [&str; 5] = ["clients", "pkg", "pkg.partial", "src", "target"];
/// The types of files that a browser loads.
const EXTENSIONS: [&str; 4] = ["css", "html", "js", "svg"];

fn main() {
    let folder = |name: &str| PathBuf::from(env::var_os(name).expect("cargo sets it"));
    let mut rows = Vec::new();
    add_files(&folder("CARGO_MANIFEST_DIR"), "", &mut rows);
    rows.sort();
    fs::write(folder("OUT_DIR").join("files.rs"), format!("&[\n{}]\n", rows.concat()))
        .expect("cargo's folder is writable");
}

/// Adds a row for each file below `folder`, whose path in the page is `prefix`.
fn add_files(folder: &Path, prefix: &str, rows: &mut Vec<String>) {
    for entry in fs::read_dir(folder).expect("the page is readable") {
        let entry = entry.expect("the page is readable");
        let (file, path) = (entry.path(), format!("{prefix}{}", entry.file_name().display()));
        if file.is_dir() && !LEFT_OUT.contains(&path.as_str()) {
            add_files(&file, &format!("{path}/"), rows);
        } else if file.extension().is_some_and(|end| EXTENSIONS.iter().any(|one| end == *one)) {
            rows.push(format!("    ({path:?}, include_str!({file:?})),\n"));
        } else {
            continue;
        }
        // Watching all of `www` would rebuild the simulator after each build of the wasm module.
        println!("cargo::rerun-if-changed={path}");
    }
}

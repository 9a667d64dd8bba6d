//! A digest of the source code that determines the course of a run. It is part of the build's name, which every
//! recording contains, and the name of the folder where that version of the page stays.
//!
//! The build script and the tool that publishes the page include this file.

use std::fs;
use std::path::{Path, PathBuf};

use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Everything that determines the course of a run, relative to this crate's folder.
pub(crate) const SOURCES: [&str; 6] =
    ["../lib/runtime/src", "../lib/engine/src", "../core/src", "src", COURSE, "../Cargo.lock"];
pub(crate) const COURSE: &str = "../course";

/// The first digits of the digest. `sim` is this crate's folder.
pub(crate) fn source_digest(sim: &Path) -> String {
    let mut files = Vec::new();
    for source in SOURCES {
        collect(&sim.join(source), &mut files);
    }
    files.sort();
    let digest = files.iter().fold(0, |digest, file| {
        let text = fs::read_to_string(file).expect("source files are text");
        // Git may check the files out with CRLF line endings.
        xxh3_64_with_seed(text.replace('\r', "").as_bytes(), digest)
    });
    format!("{:08x}", digest >> 32)
}

pub(crate) fn collect(path: &Path, files: &mut Vec<PathBuf>) {
    match fs::read_dir(path) {
        Ok(entries) => entries.flatten().for_each(|entry| collect(&entry.path(), files)),
        Err(_) => files.push(path.to_owned()),
    }
}

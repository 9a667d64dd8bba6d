//! Names the build after its source code (see `source_digest.rs`), and lists the files of the course.

mod source_digest;

use std::path::Path;
use std::{env, fs};

use source_digest::{COURSE, SOURCES, collect, source_digest};

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-changed=source_digest.rs");
    for source in SOURCES {
        println!("cargo::rerun-if-changed={source}");
    }
    println!("cargo::rustc-env=SHARDSCOPE_SOURCE={}", source_digest(Path::new("")));
    let variable = |name| env::var(name).expect("cargo sets it");
    let (course, mut files) = (Path::new(&variable("CARGO_MANIFEST_DIR")).join(COURSE), Vec::new());
    // The page loads each file when it needs it.
    if variable("CARGO_CFG_TARGET_ARCH") != "wasm32" {
        collect(&course, &mut files);
    }
    let rows = files.iter().map(|file| {
        let path = file.strip_prefix(&course).expect("it is below").to_string_lossy();
        format!("({:?}, include_str!({file:?})),", path.replace('\\', "/"))
    });
    let table = format!("[{}]", rows.collect::<String>());
    fs::write(Path::new(&variable("OUT_DIR")).join("course.rs"), table).expect("it is writable");
}

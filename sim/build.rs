//! Names the build after its source code: see `source_digest.rs`.

mod source_digest;

use std::path::Path;

use source_digest::{SOURCES, source_digest};

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-changed=source_digest.rs");
    for source in SOURCES {
        println!("cargo::rerun-if-changed={source}");
    }
    println!("cargo::rustc-env=SHARDSCOPE_SOURCE={}", source_digest(Path::new("")));
}

//! The files of ShardScope's page, without its wasm engine. `openraft-simulator` shows its runs with them, so it needs no
//! clone of the repository at run time.

#![forbid(unsafe_code)]

/// The path of each file within the page, and its text.
pub static FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/files.rs"));

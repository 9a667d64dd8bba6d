//! `cargo xtask bench`: measures ShardScope, and writes the figures as tables and as JSON.
//!
//! This file contains the entry point and the counting allocator. The measurements are in `bench`.

#[cfg(not(target_arch = "wasm32"))]
#[macro_use(eprintln)]
extern crate shardscope_io;

use std::process::ExitCode;

#[cfg(not(target_arch = "wasm32"))]
#[path = "../bench/mod.rs"]
mod bench;

#[cfg(not(target_arch = "wasm32"))]
#[global_allocator]
static ALLOCATOR: bench::CountingAllocator = bench::CountingAllocator;

#[cfg(not(target_arch = "wasm32"))]
fn main() -> ExitCode {
    bench::main()
}

/// The tests of this package are also built for browsers, where this program does nothing.
#[cfg(target_arch = "wasm32")]
fn main() -> ExitCode {
    ExitCode::SUCCESS
}

//! `cargo xtask bench`: measures ShardScope, and writes the figures as tables and as JSON.
//!
//! This file contains the entry point and the counting allocator. The measurements are in `bench`.

#[macro_use(eprintln)]
extern crate shardscope_io;

use std::process::ExitCode;

#[path = "../bench/mod.rs"]
mod bench;

#[global_allocator]
static ALLOCATOR: bench::CountingAllocator = bench::CountingAllocator;

fn main() -> ExitCode {
    bench::main()
}

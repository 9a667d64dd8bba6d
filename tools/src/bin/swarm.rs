//! The entry point of `cargo xtask swarm`.

#![forbid(unsafe_code)]

use std::process::ExitCode;

fn main() -> ExitCode {
    shardscope_tools::swarm::main()
}

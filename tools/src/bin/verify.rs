//! The entry point of `cargo xtask verify`.

#![forbid(unsafe_code)]

use std::process::ExitCode;

fn main() -> ExitCode {
    shardscope_tools::verify::main()
}

//! The entry point of `cargo xtask torture`.

#![forbid(unsafe_code)]

use std::process::ExitCode;

fn main() -> ExitCode {
    shardscope_tools::torture::main()
}

//! The program `shardscope-server`.

#![forbid(unsafe_code)]

use std::process::ExitCode;

fn main() -> ExitCode {
    shardscope_server::command_line::main()
}

//! The program `shardscope-server`.

use std::process::ExitCode;

fn main() -> ExitCode {
    shardscope_server::command_line::main()
}

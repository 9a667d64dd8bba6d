//! The entry point of `cargo xtask replay`.

#![forbid(unsafe_code)]

use std::process::ExitCode;

fn main() -> ExitCode {
    use clap::Parser;
    use shardscope::replay::{self, ReplayArgs};

    /// Run a recording again and check that the run is the same, or run a script
    #[derive(Parser)]
    #[command(
        name = "replay",
        bin_name = "cargo xtask replay",
        after_help = replay::examples("cargo xtask replay")
    )]
    struct Cli {
        #[command(flatten)]
        args: ReplayArgs,
        /// The recording has a planted bug: build the program with all of them
        #[arg(long)]
        planted: bool,
    }

    // `cargo xtask` has read `planted`: it selects the build.
    let Cli { args, planted: _ } = Cli::parse();
    replay::main(&args)
}

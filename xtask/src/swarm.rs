//! `cargo xtask swarm`, `replay` and `verify`: build and run programs of `shardscope-tools`.
//!
//! Planted bugs are compiled in only if an argument is about them.

use std::process::ExitCode;

use anyhow::Result;
use duct::{Expression, cmd};

use crate::page;
use xtask::process;
use xtask::project::Project;

/// The beginnings of all arguments that are about planted bugs.
const PLANTED: [&str; 2] = ["--plant", "--list-plants"];

/// The profile in the root Cargo.toml for programs that must run fast but also build fast. It unwinds on a panic.
pub(crate) const PROFILE: &str = "swarm";

/// The profile to build a program with: `usual`, or the one that builds fastest if `args` only ask for help.
pub(crate) fn profile<'a>(args: &[String], usual: &'a str) -> &'a str {
    if asks_for_help(args) { page::TOOLS_PROFILE } else { usual }
}

pub(crate) fn asks_for_help(args: &[String]) -> bool {
    args.iter().any(|word| word == "--help" || word == "-h")
}

/// The cargo command that builds and runs `program` with `args`.
pub(crate) fn command(project: &Project, program: &str, args: &[String]) -> Expression {
    let fixed = ["run", "--profile", profile(args, PROFILE)];
    let fixed = [&fixed[..], &["--package", "shardscope-tools", "--bin"]].concat();
    let planted =
        program == "verify" || args.iter().any(|a| PLANTED.iter().any(|p| a.starts_with(p)));
    let features: &[&str] = if planted { &["--features", "plants"] } else { &[] };
    let words = fixed.into_iter().chain([program]).chain(features.iter().copied()).chain(["--"]);
    let words = words.map(str::to_owned);
    let command = cmd("cargo", words.chain(args.to_vec()));
    // The path of a recording is relative to the user's current folder.
    if program == "replay" { command } else { command.dir(&project.root) }
}

/// Runs `program` with `args` and returns its exit code.
pub(crate) fn run(project: &Project, program: &str, args: &[String]) -> Result<ExitCode> {
    process::exit_code(&command(project, program, args), program)
}

#[cfg(test)]
mod tests {
    use super::{Project, command};

    #[test]
    fn replay_finds_files_from_the_folder_in_which_the_user_is() {
        let [root, target, tools] = ["/checkout", "/checkout/target", "/tools"].map(Into::into);
        let project = Project { root, target, tools };
        let runs_in_root =
            |program| format!("{:?}", command(&project, program, &[])).contains("/checkout");
        assert!(!runs_in_root("replay"));
        assert!(runs_in_root("swarm"));
    }
}

//! The program `shardscope`.

#![forbid(unsafe_code)]

use std::process::ExitCode;

use clap::{Args, CommandFactory, FromArgMatches, Parser, Subcommand};
use shardscope::incident::{self, IncidentArgs};
use shardscope::mark::{self, MarkArgs};
use shardscope::replay::{self, ReplayArgs};
use shardscope::serve::{self, ServeArgs};
use shardscope_io::eprintln;
use shardscope_server::command_line::{self as processes, ClusterArgs};

/// Watch, break and replay a sharded OpenRaft cluster
///
/// Without a command, it opens the page: five simulated machines, which you can split, move, crash and rewind. The page
/// needs no network.
///
///   shardscope                     open the page
///   shardscope run script.txt      run a script or a recording without the page, and check what must hold
///   shardscope mark sheet.md in/   mark what students have handed in
///   shardscope incident n*.flight  show what your own OpenRaft nodes have recorded (crate `openraft-recorder`)
///   shardscope cluster data        start a cluster of real processes on this machine, with its data in a folder
///   shardscope put 300 7           … and use it; `status`, `split`, `merge` and `move` show and change where the keys are
#[derive(Parser)]
#[command(
    name = "shardscope",
    version,
    verbatim_doc_comment,
    args_conflicts_with_subcommands = true
)]
struct Cli {
    #[command(flatten)]
    serve: ServeArgs,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Subcommand)]
enum Command {
    /// Show the page in the browser; the same as without a command
    Serve(ServeArgs),
    /// Run a script, or a recording again, and check that all properties hold
    #[command(after_help = replay::examples("shardscope run"))]
    Run(ReplayArgs),
    /// Mark what students have handed in, against your own homework file
    Mark(MarkArgs),
    /// Show what your own OpenRaft nodes have recorded, such as an outage
    Incident(IncidentArgs),
    #[command(flatten)]
    Processes(processes::Command),
}

/// The command line. The commands for real processes also take the addresses and the secret of the cluster.
fn command_line() -> clap::Command {
    let of_processes = processes::Command::augment_subcommands(clap::Command::new(""));
    let names = of_processes.get_subcommands().map(|command| command.get_name().to_owned());
    names.fold(Cli::command(), |all, name| all.mut_subcommand(name, with_cluster_args))
}

fn with_cluster_args(command: clap::Command) -> clap::Command {
    // `augment_args` would replace the command's description with that of the arguments.
    let about = command.get_about().cloned().unwrap_or_default();
    let long_about = command.get_long_about().unwrap_or(&about).clone();
    ClusterArgs::augment_args(command).about(about).long_about(long_about)
}

fn main() -> ExitCode {
    let matches = command_line().get_matches();
    let Cli { serve, command } =
        Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let result = match command {
        None => serve::run(&serve),
        Some(Command::Serve(serve)) => serve::run(&serve),
        Some(Command::Run(args)) => return replay::main(&args),
        Some(Command::Mark(args)) => mark::run(&args),
        Some(Command::Incident(args)) => incident::run(&args),
        Some(Command::Processes(command)) => {
            let (_, matches) = matches.subcommand().expect("it has a command");
            let cluster =
                ClusterArgs::from_arg_matches(matches).unwrap_or_else(|error| error.exit());
            return processes::run(cluster, command);
        }
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::FromArgMatches;
    use shardscope_server::command_line::ClusterArgs;

    use super::command_line;

    #[test]
    fn the_command_line_is_consistent() {
        command_line().debug_assert();
    }

    #[test]
    fn commands_for_processes_take_the_addresses_of_the_cluster() {
        let words = ["shardscope", "get", "30", "--placement", "127.0.0.1:7200"];
        let matches = command_line().try_get_matches_from(words).expect("valid options");
        let (name, matches) = matches.subcommand().expect("a command");
        assert_eq!(name, "get");
        ClusterArgs::from_arg_matches(matches).expect("the addresses");
        let words = ["shardscope", "run", "script.txt", "--placement", "127.0.0.1:7200"];
        assert!(command_line().try_get_matches_from(words).is_err());
    }
}

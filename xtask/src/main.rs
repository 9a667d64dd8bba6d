//! The project's commands: `cargo xtask serve | cluster | test | renew | check | dist | package | bench | swarm | replay |
//! torture | verify | setup`.
//!
//! Parses the command line. Each command is a module of its own. [`setup`] installs the tools that a command needs.

#![forbid(unsafe_code)]

#[macro_use(println, eprintln)]
extern crate shardscope_io;

mod bench;
mod check;
mod cluster;
mod dist;
mod layers;
mod package;
mod page;
mod serve;
mod setup;
mod swarm;
mod test;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Result;
use clap::{Arg, ArgAction, ArgMatches, Command, value_parser};
use xtask::project::Project;

use crate::test::{Selection, Stress};

fn main() -> ExitCode {
    let outcome = test::unit_tests::compile().unwrap_or_else(|| {
        let (name, matches) =
            command_line().get_matches().remove_subcommand().expect("clap requires a subcommand");
        run(&name, &matches)
    });
    outcome.unwrap_or_else(|error| {
        eprintln!("error: {error:#}");
        ExitCode::FAILURE
    })
}

/// Built without clap's derive macros: they would double the time that the first `cargo xtask` needs to compile.
fn command_line() -> Command {
    let command = |name: &'static str, about: &'static str| Command::new(name).about(about);
    // A program that parses its own options, `--help` included.
    let program = |name, about| {
        let arguments = Arg::new("arguments").num_args(0..).value_parser(value_parser!(String));
        let arguments = arguments.trailing_var_arg(true).allow_hyphen_values(true);
        command(name, about)
            .disable_help_flag(true)
            .arg(arguments.help("Passed on to the program; `--help` lists its options"))
    };
    Command::new("cargo xtask")
        .bin_name("cargo xtask")
        .about("Build, serve, test and check ShardScope. Each command installs the tools that it needs.")
        .subcommand_required(true)
        .arg_required_else_help(true)
        .subcommand(
            command("serve", "Build the page, serve it on 127.0.0.1, and rebuild it when a source changes")
                .arg(
                    Arg::new("port")
                        .long("port")
                        .value_parser(value_parser!(u16))
                        .default_value("8080")
                        .help("The port to listen on; 0 selects a free port"),
                )
                .arg(
                    Arg::new("open")
                        .long("open")
                        .action(ArgAction::SetTrue)
                        .help("Open the page in the default browser"),
                ),
        )
        .subcommand(program(
            "cluster",
            "Start five nodes and the placement service as real processes on this machine, and a page that shows them",
        ))
        .subcommand(test_command())
        .subcommand(command("renew", "Write the generated files again: golden digests, types, thumbnails and reports"))
        .subcommand(command("check", "Check format, lints, types and imports; changes no file"))
        .subcommand(
            command("dist", "Write the page as a folder for any static host, and as one file that opens from disk").arg(
                Arg::new("out")
                    .long("out")
                    .value_parser(value_parser!(PathBuf))
                    .default_value("dist")
                    .help("The folder to write; replaces what an earlier `dist` wrote there"),
            ),
        )
        .subcommand(
            command("package", "Write the program `shardscope` with its page and sources as one archive to install").arg(
                Arg::new("out")
                    .long("out")
                    .value_parser(value_parser!(PathBuf))
                    .default_value("target/package")
                    .help("The folder of the archive"),
            ),
        )
        // The build script of `shardscope` calls this.
        .subcommand(
            command("page", "Write the page's files, compressed")
                .hide(true)
                .arg(Arg::new("out").long("out").required(true).value_parser(value_parser!(PathBuf))),
        )
        .subcommand(program("bench", "Run the benchmarks"))
        .subcommand(program("swarm", "Simulate many seeds with random faults, and shorten the runs that fail"))
        .subcommand(program("replay", "Run a recording again and check that it gives the same result, or run a script"))
        .subcommand(program("torture", "Kill, pause and isolate real processes, and check the replies that clients got"))
        .subcommand(program("verify", "Test whether the checkers find every planted bug, and write docs/verification.md"))
        .subcommand(command("setup", "Install the tools of all commands"))
}

fn test_command() -> Command {
    Command::new("test")
        .about("Test what the page is made of: the sharding layer, the simulation, the engine, and the four phases in a browser")
        .arg(
            Arg::new("part")
                .value_parser(["native", "wasm", "page"])
                .help("Run all tests of this part instead"),
        )
        .arg(
            Arg::new("all")
                .long("all")
                .action(ArgAction::SetTrue)
                .conflicts_with("part")
                .help("Run all tests of all parts, in Chrome and in Firefox"),
        )
        .arg(
            Arg::new("ci")
                .long("ci")
                .action(ArgAction::SetTrue)
                .conflicts_with_all(["part", "all"])
                .help("Run what CI adds: the server, the tools, long tests, wasm-pack and the whole page"),
        )
        .arg(
            Arg::new("only")
                .long("only")
                .value_name("NAME")
                .conflicts_with_all(["part", "all", "ci"])
                .help("Run only the native tests with this in their name, long ones too"),
        )
        .arg(
            Arg::new("suite")
                .long("suite")
                .value_name("NAME")
                .action(ArgAction::Append)
                .conflicts_with_all(["part", "all", "ci", "only"])
                .help("Run only the suites with this in their name"),
        )
        .arg(
            Arg::new("repeat")
                .long("repeat")
                .value_name("TIMES")
                .value_parser(value_parser!(u32).range(1..=1_000))
                .default_value("1")
                .help("Run each suite so many times, to find tests that fail only sometimes"),
        )
        .arg(
            Arg::new("busy")
                .long("busy")
                .action(ArgAction::SetTrue)
                .help("Keep all cores busy while the tests run"),
        )
}

fn run_tests(project: &Project, matches: &ArgMatches) -> Result<ExitCode> {
    let text = |name| matches.get_one::<String>(name);
    let selection = match (text("part"), text("only"), matches.get_many("suite")) {
        (Some(part), ..) => Selection::part(part),
        (_, Some(name), _) => Selection::Named(name.clone()),
        (.., Some(names)) => Selection::Suites(names.cloned().collect()),
        _ if matches.get_flag("all") => Selection::All,
        _ if matches.get_flag("ci") => Selection::Ci,
        _ => Selection::Usual,
    };
    let repeat = *matches.get_one("repeat").expect("it has a default");
    test::run(project, &selection, Stress { repeat, is_busy: matches.get_flag("busy") })
}

fn run(name: &str, matches: &ArgMatches) -> Result<ExitCode> {
    let project = Project::find()?;
    let arguments = || -> Vec<String> {
        matches.get_many::<String>("arguments").into_iter().flatten().cloned().collect()
    };
    match name {
        "serve" => {
            let port = *matches.get_one("port").expect("it has a default");
            serve::run(&project, port, matches.get_flag("open"))?;
        }
        "cluster" => return cluster::run(&project, &arguments()),
        "test" => return run_tests(&project, matches),
        "renew" => test::renew(&project)?,
        "check" => check::run(&project)?,
        "dist" => {
            let out: &PathBuf = matches.get_one("out").expect("it has a default");
            dist::run(&project, out)?;
        }
        "package" => {
            let out: &PathBuf = matches.get_one("out").expect("it has a default");
            package::run(&project, out)?;
        }
        "page" => {
            let out: &PathBuf = matches.get_one("out").expect("it is required");
            page::write_compressed(&project, out)?;
        }
        "bench" => bench::run(&project, &arguments())?,
        "torture" => return cluster::torture(&project, &arguments()),
        "setup" => setup::everything(&project)?,
        _ => return swarm::run(&project, name, &arguments()),
    }
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use super::command_line;

    #[test]
    fn the_command_line_is_consistent() {
        command_line().debug_assert();
    }

    #[test]
    fn help_is_passed_on_to_programs_that_parse_their_own_options() {
        for program in ["bench", "cluster", "swarm", "replay", "torture", "verify"] {
            for help in ["--help", "-h"] {
                let matches = command_line().try_get_matches_from(["cargo xtask", program, help]);
                let matches = matches.expect("xtask passes it on");
                let (name, matches) = matches.subcommand().expect("the program");
                assert_eq!(name, program);
                let arguments = matches.get_many::<String>("arguments").expect("one argument");
                assert_eq!(arguments.collect::<Vec<_>>(), [help]);
            }
        }
    }
}

//! The commands that run and use a cluster, shared by the programs `shardscope-server` and `shardscope`.

mod accept;
mod backup;
mod change;
mod drain;
mod parse;
mod status;
mod ticket;

use std::io::IsTerminal;
use std::path::PathBuf;
use std::pin::pin;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Parser, Subcommand};
use shardscope_core::id::NodeId;
use shardscope_core::key::Key;
use shardscope_core::operation::{Answer, Change, Operation, WriteAnswer};
use shardscope_io::{eprintln, println};
use tokio::task::LocalSet;
use tokio::time::timeout;
use tracing_subscriber::EnvFilter;

use crate::addresses::{Addresses, HostPort};
use crate::node::{NodeConfig, ProcessConfig};
use crate::placement::PlacementConfig;
use crate::secret::{Secret, SecretError};
use crate::{client, cluster, node, placement};

/// A sharded key-value store whose keys and values are integers from 0 to 2^64 - 2.
///
/// Each shard holds a range of keys and is replicated with Raft. Shards can be split, merged and moved while they
/// serve requests. A cluster has one process for each node, and one for placement, which decides where
/// shards go.
///
/// To start a whole cluster on this machine, run `shardscope-server cluster data`. To start it step by step:
///
///   shardscope-server create data
///   shardscope-server placement --data data/placement &
///   shardscope-server node --id 1 --data data/n1 &      (the same for nodes 2 to 5)
///   shardscope-server put 300 7
///   shardscope-server split 500
///   shardscope-server status
#[derive(Parser)]
#[command(name = "shardscope-server", version, verbatim_doc_comment)]
struct Cli {
    #[command(flatten)]
    cluster: ClusterArgs,
    #[command(subcommand)]
    command: Command,
}

/// The addresses and the secret of the cluster. All processes and commands must use the same ones.
#[derive(Args)]
pub struct ClusterArgs {
    /// The addresses of all nodes, n1 first
    #[arg(
        long,
        global = true,
        value_delimiter = ',',
        env = "SHARDSCOPE_PEERS",
        default_value = "127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103,127.0.0.1:7104,127.0.0.1:7105"
    )]
    peers: Vec<HostPort>,
    /// The address of placement
    #[arg(
        long,
        global = true,
        value_name = "ADDRESS",
        env = "SHARDSCOPE_PLACEMENT",
        default_value = "127.0.0.1:7100"
    )]
    placement: HostPort,
    /// A file with the secret that all processes of the cluster share [default: ~/.config/shardscope/secret]
    ///
    /// The secret authenticates and encrypts all connections. Anyone who can read the file can read and write all keys,
    /// and split, merge and move shards. The default file is created on first use; copy it to the cluster's other
    /// machines. A file of your own needs at least 16 random characters.
    #[arg(long, global = true, value_name = "FILE", env = "SHARDSCOPE_SECRET")]
    secret: Option<PathBuf>,
}

/// Where a process keeps its data and listens.
#[derive(Args)]
pub struct ProcessArgs {
    /// The folder for the process's data
    ///
    /// A node with an empty folder joins the existing cluster, and gets replicas from placement or from `move`.
    /// Placement with an empty folder learns the shards from the nodes.
    #[arg(long, value_name = "FOLDER")]
    data: PathBuf,
    /// The address to listen on, if it differs from the one in --peers or --placement
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<HostPort>,
    /// Allow --metrics on an address that other machines can reach. Anyone who can connect can then read the metrics
    #[arg(long)]
    trust_network: bool,
    /// Serve metrics for Prometheus on this address, such as 127.0.0.1:9464
    ///
    /// The path is /metrics, and the secret does not protect it. For each replica, a node reports whether it leads, its
    /// term, its log indexes, its number of keys, and how long its leader or its quorum has been silent. It also
    /// reports waiting and recently served client operations. Placement reports the number of shards that it is still
    /// changing. Both report the messages and bytes that they have sent, by kind.
    #[arg(long, value_name = "ADDRESS")]
    metrics: Option<HostPort>,
}

/// A command of a cluster of real processes.
#[derive(Subcommand)]
pub enum Command {
    /// Run a whole cluster on this machine until Ctrl-C
    Cluster {
        /// The folder of the cluster's data and logs. A missing or empty one gets a new cluster
        folder: PathBuf,
        /// What placement does by itself.
        #[command(flatten)]
        placement: PlacementConfig,
    },
    /// Run a node
    Node {
        /// The number of the node: its position in --peers, as `1` or `n1`
        #[arg(long, value_parser = parse::node_number)]
        id: u16,
        /// Settings of the node.
        #[command(flatten)]
        config: NodeConfig,
        /// Where it keeps its data and listens.
        #[command(flatten)]
        process: ProcessArgs,
    },
    /// Run placement
    Placement {
        /// What placement does by itself.
        #[command(flatten)]
        config: PlacementConfig,
        /// Where it keeps its data and listens.
        #[command(flatten)]
        process: ProcessArgs,
    },
    /// Print the value of a key
    Get {
        /// The key
        #[arg(value_parser = parse::integer)]
        key: u64,
    },
    /// Set the value of a key
    Put {
        /// The key
        #[arg(value_parser = parse::integer)]
        key: u64,
        /// The new value
        #[arg(value_parser = parse::integer)]
        value: u64,
    },
    /// Delete a key
    Delete {
        /// The key
        #[arg(value_parser = parse::integer)]
        key: u64,
    },
    /// Set the value of a key if it has the expected value (compare-and-set)
    Cas {
        /// The key
        #[arg(value_parser = parse::integer)]
        key: u64,
        /// The expected value, or `none` if the key must not exist
        #[arg(value_parser = parse_expected)]
        expected: Expected,
        /// The new value
        #[arg(value_parser = parse::integer)]
        value: u64,
    },
    /// Print the keys from FIRST to LAST with their values
    ///
    /// It reads one page after the other, so it may see a later write and miss an earlier one. `backup` saves one moment.
    Scan {
        /// The first key
        #[arg(value_parser = parse::integer, default_value_t = 0)]
        first: u64,
        /// The last key
        #[arg(value_parser = parse::integer, default_value_t = u64::MAX - 1)]
        last: u64,
    },
    /// Create the data folders of a new cluster, empty or from a backup
    Create(backup::CreateArgs),
    /// Save all keys and values in a file, while the cluster serves
    ///
    /// The file holds one moment of the cluster, with every write that was acknowledged before the command began. Writes
    /// wait while the leaders take their copies. The file appears only when it is complete. To restore it, run
    /// `create FOLDER --from FILE`.
    Backup(backup::BackupArgs),
    /// Show all shards, and what is wrong with the cluster; fail if anything is
    Status(status::StatusArgs),
    /// Changes a shard.
    #[command(flatten)]
    Change(change::ChangeCommand),
    /// Let stopped nodes use folders that they have rejected as old copies, or as one of two histories
    ///
    /// First stop all processes, and move aside placement's folder and all that are newer or from the other history.
    /// Otherwise the nodes reject their data again. The cluster continues without the writes that only those folders have.
    AcceptOldData {
        /// The folders of the nodes
        #[arg(required = true, value_name = "FOLDER")]
        folders: Vec<PathBuf>,
    },
}

/// The expected value of `cas`; `None` if the key must not exist.
#[derive(Clone, Copy)]
pub struct Expected(Option<u64>);

fn parse_expected(text: &str) -> Result<Expected, String> {
    match text.parse() {
        Ok(value) => Ok(Expected(Some(value))),
        Err(_) if text == "none" => Ok(Expected(None)),
        Err(_) => Err("expected an integer or `none`".into()),
    }
}

/// Runs the program `shardscope-server`.
#[must_use]
pub fn main() -> ExitCode {
    let Cli { cluster, command } = Cli::parse();
    run(cluster, command)
}

/// Runs a command. Prints its result or its error.
#[must_use]
pub fn run(cluster: ClusterArgs, command: Command) -> ExitCode {
    // Tokio catches panics in tasks. A process must not continue without one of its tasks, so a panic aborts it.
    let print_panic = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        if let Some(error) = crate::store::error_behind_panic() {
            eprintln!("error: {error}");
            std::process::exit(1);
        }
        print_panic(panic);
        std::process::abort();
    }));
    crate::private::restrict_new_files();
    start_logging(&command);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let result = match runtime {
        Ok(runtime) => {
            runtime.block_on(LocalSet::new().run_until(execute_command(command, cluster)))
        }
        Err(error) => Err(format!("cannot start the async runtime: {error}").into()),
    };
    match result {
        Ok(code) => code,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

/// Logs to stderr: servers from level `info`, other commands not at all. `RUST_LOG` overrides this.
fn start_logging(command: &Command) {
    let is_server = matches!(command, Command::Node { .. } | Command::Placement { .. });
    let default = if is_server { "info,openraft=error" } else { "off" };
    let filter = EnvFilter::try_from_default_env().unwrap_or_else(|_| EnvFilter::new(default));
    tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(std::io::stderr)
        .with_ansi(std::io::stderr().is_terminal())
        .with_target(false)
        .init();
}

/// If an operation takes longer, the command prints that it is still trying.
const SLOW_OPERATION: Duration = Duration::from_secs(3);

type CommandResult = Result<ExitCode, Box<dyn std::error::Error>>;

impl ClusterArgs {
    fn into_addresses(self) -> Result<Addresses, SecretError> {
        let secret = self.secret.as_deref().map_or_else(Secret::of_user, Secret::read)?;
        Ok(Addresses { nodes: self.peers, placement: self.placement, secret })
    }
}

async fn execute_command(command: Command, cluster: ClusterArgs) -> CommandResult {
    let addresses = &cluster.into_addresses()?;
    match command {
        Command::Cluster { folder, placement } => {
            cluster::run(addresses, &folder, placement).await?;
            Ok(ExitCode::SUCCESS)
        }
        Command::Create(create) => create.run(addresses).await.map(|()| ExitCode::SUCCESS),
        Command::Backup(backup) => backup.run(addresses).await.map(|()| ExitCode::SUCCESS),
        Command::Node { id, config, process } => {
            let id = NodeId(id);
            let own = addresses.node(id).ok_or_else(|| {
                format!(
                    "--peers has no address for {id}: it lists {} nodes",
                    addresses.node_count()
                )
            })?;
            let process = process_config(process, own)?;
            node::run(id, &process, addresses, config).await?;
            Ok(ExitCode::SUCCESS)
        }
        Command::Placement { config, process } => {
            let process = process_config(process, &addresses.placement)?;
            placement::run(&process, addresses, config).await?;
            Ok(ExitCode::SUCCESS)
        }
        Command::Get { key } => execute(addresses, key, Operation::Read).await,
        Command::Put { key, value } => write(addresses, key, Change::Put { value }).await,
        Command::Delete { key } => write(addresses, key, Change::Delete).await,
        Command::Cas { key, expected: Expected(expected), value } => {
            write(addresses, key, Change::CompareAndSet { expected, value }).await
        }
        Command::Scan { first, last } if last < first => {
            Err(format!("the first key must not be after the last one: try `scan {last} {first}`")
                .into())
        }
        Command::Scan { first, last } => {
            execute(addresses, first, Operation::Scan { end: Key(last + 1) }).await
        }
        Command::Status(status) => status.run(addresses).await,
        Command::AcceptOldData { folders } => {
            accept::run(folders).await.map(|()| ExitCode::SUCCESS)
        }
        Command::Change(change) => change.run(addresses).await.map(|()| ExitCode::SUCCESS),
    }
}

/// Refuses to serve metrics to other machines, unless the user trusts the network.
fn process_config(process: ProcessArgs, own: &HostPort) -> Result<ProcessConfig, String> {
    let ProcessArgs { data: folder, listen, trust_network, metrics } = process;
    if let Some(open) = metrics.as_ref().filter(|it| !it.is_loopback() && !trust_network) {
        return Err(format!(
            "other machines can reach {open}, and the secret does not protect metrics. Choose a loopback address, or \
             add --trust-network"
        ));
    }
    Ok(ProcessConfig { folder, listen: listen.unwrap_or_else(|| own.clone()), metrics })
}

async fn write(addresses: &Addresses, key: u64, change: Change) -> CommandResult {
    execute(addresses, key, Operation::Write(change)).await
}

async fn execute(addresses: &Addresses, key: u64, operation: Operation) -> CommandResult {
    let print_pair = |key, value| println!("{key} {value}");
    let mut execute = pin!(client::execute(addresses, Key(key), operation, print_pair));
    let answer = if let Ok(answer) = timeout(SLOW_OPERATION, &mut execute).await {
        answer?
    } else {
        eprintln!("no answer yet, still trying; run `status` to see what is wrong");
        execute.await?
    };
    match answer {
        Answer::Value(value) => println!("{}", value_or_none(value)),
        Answer::Written(WriteAnswer::Done) => println!("done"),
        Answer::Written(WriteAnswer::Unequal { found }) => {
            println!("not set: the value is {}", value_or_none(found));
            return Ok(ExitCode::FAILURE);
        }
        Answer::Scanned { .. } => {}
    }
    Ok(ExitCode::SUCCESS)
}

fn value_or_none(value: Option<u64>) -> String {
    value.map_or_else(|| "none".into(), |value| value.to_string())
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;
    use shardscope_core::id::ShardId;

    use super::*;

    #[test]
    fn the_command_line_is_valid() {
        Cli::command().debug_assert();
        assert_eq!(parse::shard("b"), Ok(ShardId(2)));
        assert_eq!(parse::shard("shard_27"), Ok(ShardId(27)));
        assert_eq!(parse::node("n3"), Ok(NodeId(3)));
        assert!(Cli::try_parse_from(["", "get", &u64::MAX.to_string()]).is_err());
    }

    #[test]
    fn the_help_begins_with_what_keys_and_values_are() {
        let help = Cli::command().render_long_help().to_string();
        assert!(help.lines().next().is_some_and(|line| line.contains("integers")), "{help}");
    }
}

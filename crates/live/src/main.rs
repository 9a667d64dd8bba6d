//! The command line of `shardscope-live`, which `cargo xtask cluster` runs.

#![forbid(unsafe_code)]

use std::error::Error;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Parser;
use shardscope_core::id::NodeId;
use shardscope_core::traffic::Endpoint;
use shardscope_io::{eprintln, println_if_read as println};
use shardscope_live::cluster::{LiveCluster, Settings};
use shardscope_live::page;
use shardscope_server::addresses::{Addresses, HostPort};
use shardscope_server::cluster::stop_signal;
use shardscope_server::secret::Secret;
use tokio::task::LocalSet;

/// The four phases need five nodes.
const NODES: u16 = 5;
/// Where the commands of `shardscope-server` look for placement by default. The nodes have the next ports.
const FIRST_PORT: u16 = 7100;

/// Run five nodes and placement as real processes on this machine, with the page attached to them
#[derive(Parser)]
#[command(name = "cargo xtask cluster", override_usage = "cargo xtask cluster [OPTIONS]")]
struct Cli {
    /// The program `shardscope-server`
    #[arg(long, hide = true)]
    server: PathBuf,
    /// The folder of the page
    #[arg(long, hide = true)]
    www: PathBuf,
    /// The folder of the cluster's data and logs. It is created if it does not exist
    #[arg(long, default_value = "cluster")]
    data: PathBuf,
    /// The port of the page; 0 chooses a free one
    #[arg(long, default_value_t = 8080)]
    port: u16,
    /// The first of six consecutive ports for placement and the nodes
    #[arg(long, default_value_t = FIRST_PORT)]
    first: u16,
}

fn main() -> ExitCode {
    let cli = Cli::parse();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let result = runtime
        .map_err(Into::into)
        .and_then(|runtime| runtime.block_on(LocalSet::new().run_until(run(&cli))));
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

async fn run(cli: &Cli) -> Result<(), Box<dyn Error>> {
    // Before the processes start, so that a port in use is reported at once.
    let listener = page::listen(cli.port).map_err(|error| {
        format!("port {} cannot be used ({error}): choose another one with `--port`", cli.port)
    })?;
    let key = format!("{:016x}{:016x}", getrandom::u64()?, getrandom::u64()?);
    let url = format!("http://{}/{key}/", listener.local_addr()?);
    let address = |port: u16| format!("127.0.0.1:{port}").parse::<HostPort>();
    let nodes = (1..=NODES).map(|n| address(cli.first + n)).collect::<Result<Vec<_>, _>>()?;
    let (placement, secret) = (address(cli.first)?, Secret::of_user()?);
    let addresses = Addresses { nodes, placement, secret };
    let (server, data) = (cli.server.clone(), cli.data.clone());
    let serve = async {
        let cluster = LiveCluster::start(Settings { server, data, addresses }).await?;
        print_instructions(&cluster, cli, &url);
        tokio::select! {
            served = page::serve(cluster.clone(), &cli.www, &key, listener) => match served? {},
            never = cluster.supervise() => match never {},
        }
    };
    tokio::select! {
        result = serve => result,
        stopped = stop_signal() => {
            stopped?;
            println!("\nThe cluster has stopped. Run the same command to continue with its data.");
            Ok(())
        }
    }
}

fn print_instructions(cluster: &LiveCluster, cli: &Cli, url: &str) {
    let n1 = cluster.pid(Endpoint::Node(NodeId(1))).unwrap_or_default();
    println!("Five nodes and placement are running. Open the page: {url}\n");
    println!("Their data and logs are in {}.", cli.data.display());
    println!("Try these commands in another terminal:\n");
    if cli.first != FIRST_PORT {
        let nodes: Vec<String> =
            (1..=NODES).map(|n| format!("127.0.0.1:{}", cli.first + n)).collect();
        println!(
            "    export SHARDSCOPE_PLACEMENT=127.0.0.1:{} SHARDSCOPE_PEERS={}",
            cli.first,
            nodes.join(",")
        );
    }
    println!("    alias shard={}", cli.server.display());
    for (command, effect) in [
        ("shard status", "show where the shards are and who leads them"),
        ("shard get 30", "read key 30; the keys are 1 to 200"),
        (&format!("kill -9 {n1}"), "kill n1; the page shows it and can restart it"),
    ] {
        println!("    {command:<22} {effect}");
    }
    println!("\nPress Ctrl-C to stop the cluster.");
}

//! `shardscope-server cluster`: runs a whole cluster on this machine until Ctrl-C, and restarts processes that exit.

use std::convert::Infallible;
use std::path::Path;
use std::time::Duration;

// This process must stop its children, so it keeps running if its output is closed.
use shardscope_core::id::NodeId;
use shardscope_core::key::Key;
use shardscope_core::operation::Operation;
use shardscope_core::traffic::Endpoint;
use shardscope_io::println_if_read as println;
use thiserror::Error;
use tokio::time::{Instant, sleep};

use crate::addresses::{Addresses, HostPort};
use crate::client::{OperationError, execute};
use crate::create::{ALL_KEYS, CreateError, create, is_unused};
pub use crate::host::stop_signal;
use crate::placement::PlacementConfig;
use crate::processes::Processes;
use crate::store::Store;

/// The number of replicas of the first shard.
const VOTERS: u16 = 3;

/// How long an exited process stays down: long enough to watch how the others take over.
const RESTART_DELAY: Duration = Duration::from_secs(10);

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Why a cluster cannot run.
#[derive(Debug, Error)]
pub enum ClusterError {
    /// Its folder cannot be created.
    #[error(transparent)]
    Create(#[from] CreateError),
    /// A process cannot be started.
    #[error("cannot start the processes: {0}")]
    Start(#[from] std::io::Error),
    /// The cluster does not serve requests.
    #[error("the cluster does not respond: {1}. Its logs are in {0}")]
    Unresponsive(String, OperationError),
    /// One of its addresses cannot be used.
    #[error(
        "cannot listen on {0}: {1}. Stop the cluster that runs there, or choose other addresses with --peers and --placement"
    )]
    Listen(HostPort, std::io::Error),
    /// The folder has other content.
    #[error("{0} is not empty, and contains no cluster: choose a new or empty folder")]
    NoCluster(String),
    /// A process has exited before the cluster was ready.
    #[error("{0} did not start. Its log ends with: {1}")]
    Exited(Endpoint, String),
}

/// Runs the cluster in `folder` until Ctrl-C. Creates the cluster if the folder is missing or empty.
///
/// # Errors
/// If it cannot be started.
pub async fn run(
    addresses: &Addresses,
    folder: &Path,
    placement: PlacementConfig,
) -> Result<(), ClusterError> {
    for (_, address) in addresses.all() {
        let listener = std::net::TcpListener::bind(address.as_str());
        listener.map_err(|error| ClusterError::Listen(address.clone(), error))?;
    }
    if is_unused(folder) {
        create(folder, 1, VOTERS.min(addresses.node_count()), ALL_KEYS).await?;
    } else if !addresses
        .all()
        .any(|(process, _)| Store::exists_in(&folder.join(process.to_string())))
    {
        return Err(ClusterError::NoCluster(folder.display().to_string()));
    }
    let (program, folder) = (std::env::current_exe()?, folder.canonicalize()?);
    let mut processes = Processes::new(program.clone(), folder, addresses.clone());
    processes.set_placement_config(placement);
    processes.start_all()?;
    tokio::select! {
        never = supervise(&mut processes, addresses, &program) => match never? {},
        stopped = stop_signal() => stopped?,
    }
    processes.stop_all();
    println!("\nThe cluster has stopped. Run the same command to continue with its data.");
    Ok(())
}

async fn supervise(
    processes: &mut Processes,
    addresses: &Addresses,
    program: &Path,
) -> Result<Infallible, ClusterError> {
    // The first read succeeds as soon as the first shard has a leader.
    let ready = tokio::select! {
        biased;
        error = first_exit(processes) => return Err(error),
        ready = execute(addresses, Key(0), Operation::Read, |_, _| ()) => ready,
    };
    let logs = processes.folder().display().to_string();
    ready.map_err(|error| ClusterError::Unresponsive(logs, error))?;
    print_instructions(processes, program);
    let mut down: Vec<(Endpoint, Instant)> = Vec::new();
    loop {
        for (process, status) in processes.take_exited() {
            println!(
                "{process} has exited ({status}); its log is {}",
                processes.log_file(process).display()
            );
            if process != Endpoint::Placement {
                let folder = processes.folder().display().to_string().replace('\'', r"'\''");
                println!(
                    "To see what that does to a shard: shardscope incident '{folder}'/n*/shard_a.flight"
                );
            }
            down.push((process, Instant::now()));
        }
        for (process, _) in down.extract_if(.., |(_, since)| since.elapsed() >= RESTART_DELAY) {
            processes.start(process)?;
            println!("{process} has been restarted");
        }
        sleep(POLL_INTERVAL).await;
    }
}

async fn first_exit(processes: &mut Processes) -> ClusterError {
    loop {
        if let Some(&(process, _)) = processes.take_exited().first() {
            let log = std::fs::read_to_string(processes.log_file(process)).unwrap_or_default();
            let last = log.lines().next_back().unwrap_or_default();
            return ClusterError::Exited(process, last.trim_start_matches("error: ").into());
        }
        sleep(POLL_INTERVAL).await;
    }
}

fn print_instructions(processes: &Processes, program: &Path) {
    let n1 = processes.pid(Endpoint::Node(NodeId(1))).unwrap_or_default();
    println!(
        "The nodes and placement are running. Their data and logs are in {}.",
        processes.folder().display()
    );
    println!("Try these commands in another terminal:\n");
    println!("    alias shard={}", program.display());
    for (command, effect) in [
        ("shard put 300 7", "set key 300 to 7; keys and values are integers"),
        ("shard get 300", "read it"),
        ("shard split 500", "create a second shard that begins at key 500"),
        ("shard move b 3,4,5", "move that shard to other nodes while it serves requests"),
        ("shard status", "show where the shards are and who leads them"),
        (&format!("kill -9 {n1}"), "kill n1; it restarts after 10 s"),
    ] {
        if !command.starts_with("shard move") || processes.addresses().node_count() >= 5 {
            println!("    {command:<22} {effect}");
        }
    }
    println!("\nPress Ctrl-C to stop the cluster.");
}

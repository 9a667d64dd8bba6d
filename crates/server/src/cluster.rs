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

use crate::addresses::Addresses;
use crate::client::{OperationError, execute};
use crate::create::{ALL_KEYS, CreateError, create};
pub use crate::host::stop_signal;
use crate::placement::PlacementConfig;
use crate::processes::Processes;

#[doc(hidden)]
pub use crate::deprecated::cluster::*;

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
}

/// Runs the cluster in `folder` until Ctrl-C. Creates the cluster if the folder does not exist.
///
/// # Errors
/// If it cannot be started.
pub async fn run(
    addresses: &Addresses,
    folder: &Path,
    placement: PlacementConfig,
) -> Result<(), ClusterError> {
    if !folder.exists() {
        create(folder, 1, VOTERS.min(addresses.node_count()), ALL_KEYS).await?;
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
    let ready = execute(addresses, Key(0), Operation::Read, |_, _| ()).await;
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
        println!("    {command:<22} {effect}");
    }
    println!("\nPress Ctrl-C to stop the cluster.");
}

//! Starts a process with a wrong folder, and then does what the manual says.

use std::path::Path;
use std::process::Command;
use std::time::Duration;
use std::{fs, io};

use serde_json::Value;
use shardscope_core::traffic::Endpoint;
use shardscope_server::processes::Processes;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};

use crate::real::VOTERS;
use crate::swarm::rng::SwarmRng;

const FILE: &str = "shardscope.redb";
/// How long a process runs with a folder before the next step.
const RUN_TIME: Duration = Duration::from_secs(3);
/// The test fails if the cluster takes longer to repair itself.
const REPAIR_TIMEOUT: Duration = Duration::from_secs(90);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Clone, Copy, Debug)]
pub(super) enum Mistake {
    OldFolder,
    EmptyFolder,
    /// An empty folder for a while, and then the right one again.
    MistypedFolder,
    /// The same with the folder of another cluster.
    ForeignFolder,
    FlippedBit,
}

impl Mistake {
    pub(super) const ALL: [Self; 5] = [
        Self::OldFolder,
        Self::EmptyFolder,
        Self::MistypedFolder,
        Self::ForeignFolder,
        Self::FlippedBit,
    ];

    /// Makes the mistake while all shards have their replicas, and waits until they have them again.
    pub(super) async fn make(
        self,
        process: Endpoint,
        processes: &mut Processes,
        rng: &mut SwarmRng,
    ) -> io::Result<()> {
        wait_until_healthy(processes).await?;
        stop(process, processes).await?;
        let file = processes.data_folder(process).join(FILE);
        let original = fs::read(&file)?;
        match self {
            Self::OldFolder => {}
            Self::EmptyFolder | Self::MistypedFolder => fs::remove_file(&file)?,
            Self::ForeignFolder => write_foreign_file(process, processes, &file)?,
            Self::FlippedBit => {
                let used: Vec<_> = (0..original.len()).filter(|at| original[*at] != 0).collect();
                let mut bytes = original.clone();
                bytes[rng.choose(&used)] ^= 1 << rng.below(8);
                fs::write(&file, bytes)?;
            }
        }
        processes.start(process)?;
        sleep(RUN_TIME).await;
        match self {
            Self::OldFolder | Self::MistypedFolder | Self::ForeignFolder => {
                processes.kill(process);
                fs::write(&file, original)?;
            }
            Self::FlippedBit if has_exited(process, processes) => {
                fs::remove_dir_all(processes.data_folder(process))?;
            }
            Self::FlippedBit | Self::EmptyFolder => {}
        }
        processes.start(process)?;
        wait_until_healthy(processes).await
    }
}

/// If another process has exited too, the cluster does not become healthy again.
fn has_exited(process: Endpoint, processes: &mut Processes) -> bool {
    processes.take_exited();
    processes.pid(process).is_none()
}

async fn stop(process: Endpoint, processes: &mut Processes) -> io::Result<()> {
    let Some(pid) = processes.pid(process) else { return Ok(()) };
    Command::new("kill").arg(pid.to_string()).status()?;
    while !has_exited(process, processes) {
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

fn write_foreign_file(process: Endpoint, processes: &Processes, file: &Path) -> io::Result<()> {
    let other = tempfile::tempdir()?;
    processes
        .command()
        .args(["create", "--voters", &super::NODES.to_string()])
        .arg(other.path())
        .output()?;
    fs::copy(other.path().join(process.to_string()).join(FILE), file).map(drop)
}

async fn wait_until_healthy(processes: &Processes) -> io::Result<()> {
    let started = Instant::now();
    loop {
        let mut command = processes.command();
        let output = spawn_blocking(move || command.args(["status", "--json"]).output()).await??;
        let status: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        let length = |list: &Value| list.as_array().map_or(0, Vec::len);
        let mut shards = status["shards"].as_array().into_iter().flatten();
        let is_complete = shards.all(|shard| length(&shard["voters"]) >= VOTERS.into());
        if output.status.success() && is_complete && length(&status["notResponding"]) == 0 {
            return Ok(());
        }
        if started.elapsed() > REPAIR_TIMEOUT {
            return Err(io::Error::other(format!("the cluster has not repaired itself: {status}")));
        }
        sleep(POLL_INTERVAL).await;
    }
}

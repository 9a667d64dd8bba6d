//! Copies, replaces and reads the folders of a cluster.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use shardscope_core::traffic::Endpoint::{self, Placement};

use super::{Cluster, node};

impl Cluster {
    /// A path beside the cluster's folder.
    pub(crate) fn path(&self, name: &str) -> String {
        self.processes.folder().with_file_name(name).display().to_string()
    }

    /// Stops all processes, continues with the data of these nodes, and gives all other processes empty folders.
    pub(crate) fn accept_only(&mut self, nodes: &[u16]) {
        self.processes.stop_all();
        for id in nodes {
            self.run(&["accept-old-data", &self.path(&format!("data/n{id}"))]);
        }
        let mut others = everyone();
        others.retain(|other| !nodes.iter().any(|id| node(*id) == *other));
        self.replace(&others, None);
        self.processes.start_all().expect("the processes start");
    }

    /// Stops all processes, copies their folders, and starts them again.
    pub(crate) fn back_up(&mut self, name: &str) -> PathBuf {
        self.wait_until_healthy();
        self.processes.stop_all();
        let backup = self.processes.folder().with_file_name(name);
        for process in everyone() {
            copy(&self.processes.data_folder(process), &backup.join(process.to_string()));
        }
        self.processes.start_all().expect("the processes start");
        backup
    }

    /// Restarts processes with their folders from `backup`, or with empty ones.
    pub(crate) fn replace(&mut self, processes: &[Endpoint], backup: Option<&Path>) {
        for process in processes {
            self.processes.kill(*process);
            let folder = self.processes.data_folder(*process);
            if folder.exists() {
                fs::remove_dir_all(&folder).expect("the folder is writable");
            }
            if let Some(backup) = backup {
                copy(&backup.join(process.to_string()), &folder);
            }
        }
        processes.iter().for_each(|it| self.processes.start(*it).expect("the process starts"));
    }
}

pub(crate) fn everyone() -> Vec<Endpoint> {
    (1..=5).map(node).chain([Placement]).collect()
}

pub(crate) fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a writable folder");
    for file in fs::read_dir(from).expect("the folder exists") {
        let name = file.expect("it is readable").file_name();
        fs::copy(from.join(&name), to.join(&name)).expect("the file exists");
    }
}

/// The pairs in a backup file.
pub(crate) fn pairs_in(backup: &str) -> BTreeMap<u64, u64> {
    let bytes = fs::read(backup).expect("the file exists");
    let numbers = bytes["ShardScope backup\n".len()..].as_chunks().0;
    let rows = numbers.as_chunks::<2>().0.iter().map(|row| row.map(u64::from_le_bytes).into());
    let ranges = usize::try_from(u64::from_le_bytes(numbers[1])).expect("there are few");
    rows.skip(1 + ranges).take_while(|(key, _)| *key < u64::MAX).collect()
}

//! Reads the folder of a stopped process into memory, and leaves it as it is.

use std::path::PathBuf;

use shardscope_core::guard::History;
use shardscope_core::placement::Placement;
use shardscope_core::raft::rows;
use shardscope_core::raft::salvage::StoppedNode;
use shardscope_core::raft::types::{NodeDisk, RowKey};
use shardscope_core::runtime::Owner;
use shardscope_core::traffic::Endpoint;

use crate::frame::identity::Identity;
use crate::histories;
use crate::host::Host;
use crate::store::{OpenedDisk, ReadError, Store};

pub(crate) struct StoppedFolder {
    pub(crate) folder: PathBuf,
    identity: Identity,
    pub(crate) history: History,
    /// `None` for placement, which has no keys, but is a witness.
    pub(crate) node: Option<StoppedNode>,
}

pub(crate) fn read(folder: PathBuf, host: &Host) -> Result<StoppedFolder, ReadError> {
    let ((store, owner), handle) = (Store::open_unchanged(&folder)?, host.handle.clone());
    let Endpoint::Node(node) = owner else {
        let disk = store.open_damaged_disk(handle, Owner::WORLD)?.disk;
        let identity = store.identity(disk.row_counts().0 > 0)?;
        return Ok(StoppedFolder {
            folder,
            identity,
            history: Placement::history_on(disk),
            node: None,
        });
    };
    let OpenedDisk { disk: stored, damaged, .. } = store.open_damaged_disk(handle, Owner::WORLD)?;
    let disk = NodeDisk::immediate();
    disk.format(stored.durable_rows());
    let (identity, history) =
        (store.identity(disk.row_counts().0 > 0)?, rows::history(node, &disk));
    let damaged = damaged.iter().map(|key: &RowKey| key.replica).collect();
    Ok(StoppedFolder { folder, identity, history, node: Some(StoppedNode { node, disk, damaged }) })
}

/// Refuses folders whose replicas cannot be compared or used together.
pub(crate) fn check_one_history(all: &[StoppedFolder]) -> Result<(), String> {
    for one in all {
        if let Some(other) = all.iter().find(|other| other.identity.conflicts_with(one.identity)) {
            return Err(format!(
                "{} belongs to {}, but {} to {}: name the folders of one cluster",
                one.folder.display(),
                one.identity,
                other.folder.display(),
                other.identity
            ));
        }
    }
    let nodes = all.iter().filter(|it| it.node.is_some());
    let named: Vec<_> = nodes.map(|it| (it.folder.display(), &it.history)).collect();
    match &histories::sides(&named)[..] {
        [] => Ok(()),
        sides => Err(format!(
            "these folders have different histories of the cluster, one in {}: name those of one history",
            sides.join(" and another in ")
        )),
    }
}

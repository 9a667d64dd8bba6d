//! The command `accept-old-data`.

use std::error::Error;
use std::path::{Path, PathBuf};

use shardscope_core::id::NodeId;
use shardscope_core::raft::rows;
use shardscope_core::raft::types::NodeDisk;
use shardscope_core::runtime::Owner;
use shardscope_core::traffic::Endpoint;
use shardscope_io::println;

use crate::host::Host;
use crate::stopped_folder::{StoppedFolder, check_one_history, read};
use crate::store::{Store, StoreError};

/// Checks all folders before it changes one.
pub(super) async fn run(folders: Vec<PathBuf>) -> Result<(), Box<dyn Error>> {
    let host = Host::new(Endpoint::Placement)?;
    let all =
        folders.into_iter().map(|folder| read(folder, &host)).collect::<Result<Vec<_>, _>>()?;
    check_one_history(&all)?;
    if let Some(mixed) =
        all.iter().find(|it| it.node.as_ref().is_some_and(|it| rows::has_rival_data(&it.disk)))
    {
        return Err(format!(
            "{} has since received newer data for the same keys: move it aside too, or use `backup --from-folders`",
            mixed.folder.display()
        )
        .into());
    }
    for StoppedFolder { folder, node, .. } in all {
        match node.map(|it| it.node) {
            Some(node) => println!("{node} {}", accept(&folder, node, &host).await?),
            None => println!("move placement's folder aside: it may have learned of later shards"),
        }
    }
    Ok(())
}

/// Makes a node use its data again. Returns the rest of a sentence about the node.
async fn accept(folder: &Path, node: NodeId, host: &Host) -> Result<String, StoreError> {
    let store = Store::open(folder, &Endpoint::Node(node).to_string())?;
    let (disk, failure): (NodeDisk, _) = store.open_disk(host.handle.clone(), Owner::WORLD)?;
    let trust = rows::trust(&disk);
    let result = match rows::distrusted_by(&disk) {
        Some(witness) => format!(
            "will use its data again, once all newer folders are gone, such as that of {witness}"
        ),
        None if trust.is_empty() => "needs no change".into(),
        None => "will use its data again, as long as no folder of the other history returns".into(),
    };
    tokio::select! {
        () = disk.write_durable(trust) => store.close().await.map(|()| result),
        error = failure.wait() => Err(error),
    }
}

//! Backs up the folders of stopped nodes, and changes none of them.

use std::error::Error;
use std::path::{Path, PathBuf};

use shardscope_core::guard::History;
use shardscope_core::placement::Placement;
use shardscope_core::raft::rows;
use shardscope_core::raft::salvage::{Salvaged, StoppedNode, salvage};
use shardscope_core::raft::types::{NodeDisk, RowKey};
use shardscope_core::runtime::Owner;
use shardscope_core::traffic::Endpoint;
use shardscope_io::eprintln;
use tokio::task::yield_now;

use super::file::{Coverage, Ranges, Writer};
use crate::frame::identity::Identity;
use crate::histories;
use crate::host::Host;
use crate::status::gaps;
use crate::store::{OpenedDisk, ReadError, Store};

/// The content of a folder.
struct Source {
    folder: PathBuf,
    identity: Identity,
    history: History,
    /// `None` for placement, which has no keys, but is a witness.
    node: Option<StoppedNode>,
}

pub(crate) async fn write(
    folders: &[PathBuf],
    writer: &mut Writer,
) -> Result<Ranges, Box<dyn Error>> {
    let (host, mut sources) = (Host::new(Endpoint::Placement)?, Vec::new());
    for folder in folders.iter().flat_map(|folder| folders_in(folder)) {
        sources.push(read(folder, &host)?);
        // Lets Ctrl-C take effect.
        yield_now().await;
    }
    let history = common_history(&sources)?;
    sources.iter().for_each(|source| warn_of(source, &history));
    let nodes: Vec<_> = sources.into_iter().filter_map(|source| source.node).collect();
    let salvaged = salvage(&nodes, &history);
    if salvaged.is_empty() {
        return Err(
            "these folders have no data of any shard: name those of the nodes, such as data/n1"
                .into(),
        );
    }
    let coverage =
        |it: &Salvaged| if it.is_complete { Coverage::Complete } else { Coverage::MayLackWrites };
    let mut ranges: Ranges = salvaged.iter().map(|it| (it.range, coverage(it))).collect();
    ranges.extend(
        gaps(salvaged.iter().map(|it| it.range)).into_iter().map(|gap| (gap, Coverage::Missing)),
    );
    ranges.sort_by_key(|(range, _)| *range);
    writer.begin(&ranges)?;
    for Salvaged { range, pairs, .. } in &salvaged {
        pairs.range(range.start..range.end).try_for_each(|(key, it)| writer.add(key, it.value))?;
    }
    Ok(ranges)
}

/// The folder of a whole cluster stands for those of its processes. `data/*` also names logs, which are skipped.
fn folders_in(path: &Path) -> Vec<PathBuf> {
    let entries = path.read_dir().into_iter().flatten().flatten().map(|entry| entry.path());
    let mut inner: Vec<_> = entries.filter(|it| Store::exists_in(it)).collect();
    inner.sort();
    let is_log = path.is_file() && path.extension().is_some_and(|it| it == "log");
    if Store::exists_in(path) || inner.is_empty() && !is_log {
        vec![path.to_owned()]
    } else {
        inner
    }
}

fn read(folder: PathBuf, host: &Host) -> Result<Source, ReadError> {
    let ((store, owner), handle) = (Store::open_unchanged(&folder)?, host.handle.clone());
    eprintln!("reading {}", folder.display());
    let Endpoint::Node(node) = owner else {
        let disk = store.open_damaged_disk(handle, Owner::WORLD)?.disk;
        let identity = store.identity(disk.row_counts().0 > 0)?;
        return Ok(Source { folder, identity, history: Placement::history_on(disk), node: None });
    };
    let OpenedDisk { disk: stored, damaged, .. } = store.open_damaged_disk(handle, Owner::WORLD)?;
    let disk = NodeDisk::immediate();
    disk.format(stored.durable_rows());
    let (identity, history) =
        (store.identity(disk.row_counts().0 > 0)?, rows::history(node, &disk));
    let damaged = damaged.iter().map(|key: &RowKey| key.replica).collect();
    Ok(Source { folder, identity, history, node: Some(StoppedNode { node, disk, damaged }) })
}

fn warn_of(Source { folder, node, .. }: &Source, history: &History) {
    let (folder, Some(node)) = (folder.display(), node) else { return };
    if !node.damaged.is_empty() {
        eprintln!("warning: parts of {folder} are damaged, and are left out");
    }
    if let Some((witness, is_unused)) = node.witness(history) {
        let risk = if is_unused {
            ""
        } else {
            ". If the copy has run since, back it up without the newer folders"
        };
        eprintln!("warning: {folder} is an old copy: {witness} has seen a later state{risk}");
    }
}

/// Refuses folders whose replicas cannot be compared.
fn common_history(sources: &[Source]) -> Result<History, String> {
    let mut common = History::default();
    for one in sources {
        if let Some(other) =
            sources.iter().find(|other| other.identity.conflicts_with(one.identity))
        {
            return Err(format!(
                "{} belongs to {}, but {} to {}: name the folders of one cluster",
                one.folder.display(),
                one.identity,
                other.folder.display(),
                other.identity
            ));
        }
        common.absorb(&one.history);
    }
    let named: Vec<_> = sources
        .iter()
        .filter(|it| it.node.is_some())
        .map(|it| (it.folder.display(), &it.history))
        .collect();
    match &histories::sides(&named)[..] {
        [] => Ok(common),
        sides => Err(format!(
            "these folders have different histories of the cluster: make one backup of {}",
            sides.join(" and another of ")
        )),
    }
}

//! Backs up the folders of stopped nodes, and changes none of them.

use std::error::Error;
use std::path::{Path, PathBuf};

use shardscope_core::guard::{History, OldCopy};
use shardscope_core::raft::salvage::{Salvaged, salvage};
use shardscope_core::traffic::Endpoint;
use shardscope_io::eprintln;
use tokio::task::yield_now;

use super::file::{Coverage, Ranges, Writer};
use crate::host::Host;
use crate::status::gaps;
use crate::stopped_folder::{StoppedFolder, check_one_history, read};
use crate::store::{ReadError, Store};

pub(crate) async fn write(
    folders: &[PathBuf],
    writer: &mut Writer,
) -> Result<Ranges, Box<dyn Error>> {
    let (host, mut sources) = (Host::new(Endpoint::Placement)?, Vec::new());
    for named in folders {
        for folder in folders_in(named) {
            eprintln!("reading {}", folder.display());
            match read(folder, &host) {
                // A process of the cluster has not stored anything yet.
                Err(ReadError::NoData(folder)) if folder != *named => {}
                source => sources.push(source?),
            }
            // Lets Ctrl-C take effect.
            yield_now().await;
        }
    }
    check_one_history(&sources)?;
    let mut history = History::default();
    sources.iter().for_each(|source| history.absorb(&source.history));
    sources.iter().for_each(|source| warn_of(source, &history));
    let nodes: Vec<_> = sources.into_iter().filter_map(|source| source.node).collect();
    let salvaged = salvage(&nodes, &history);
    if salvaged.is_empty() {
        return Err(
            "these folders have no data of any shard: name those of the nodes, such as data/n1"
                .into(),
        );
    }
    // Such a copy may have acknowledged writes of its own, for any key.
    let has_rival =
        nodes.iter().filter_map(|node| node.find_old_copy(&history)).any(|it| it.may_have_run);
    let coverage = |it: &Salvaged| {
        if it.is_complete && !has_rival { Coverage::Complete } else { Coverage::MayLackWrites }
    };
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

fn warn_of(StoppedFolder { folder, node, .. }: &StoppedFolder, history: &History) {
    let (folder, Some(node)) = (folder.display(), node) else { return };
    if !node.damaged.is_empty() {
        eprintln!("warning: parts of {folder} are damaged, and are left out");
    }
    if let Some(OldCopy { witness, may_have_run }) = node.find_old_copy(history) {
        let advice = ". If the copy has run since, back it up without the newer folders";
        let risk = if may_have_run { advice } else { "" };
        eprintln!("warning: {folder} is an old copy: {witness} has seen a later state{risk}");
    }
}

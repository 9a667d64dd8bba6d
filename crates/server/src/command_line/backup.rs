//! The commands `backup` and `create`.

use std::convert::Infallible;
use std::error::Error;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, value_parser};
use shardscope_io::{eprintln, println};

use crate::addresses::Addresses;
use crate::backup::file::{self, Coverage, Ranges, Writer};
use crate::backup::folders;
use crate::backup::online::{self, Progress};
use crate::backup::publish::Durability;
use crate::create::{ALL_KEYS, check_unused, create_with, empty_shards};
use crate::host::interruption;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

/// The arguments of `backup`.
#[derive(Args)]
pub struct BackupArgs {
    /// The new file
    file: PathBuf,
    /// Read the folders of stopped nodes instead, and change none of them
    ///
    /// The command copies the most advanced replica of each range. It fails if a range is missing or may lack
    /// acknowledged writes. The folder of a whole cluster stands for those of its nodes.
    #[arg(long, value_name = "FOLDER", num_args = 1..)]
    from_folders: Vec<PathBuf>,
    /// With --from-folders: save what is left, even if acknowledged writes are missing
    #[arg(long, requires = "from_folders")]
    accept_loss: bool,
}

/// The arguments of `create`.
#[derive(Args)]
pub struct CreateArgs {
    /// A new folder, which gets a subfolder for placement and one for each of the first nodes
    folder: PathBuf,
    /// The number of replicas of each shard; they are placed on n1, n2 and so on
    #[arg(long, default_value_t = 3, value_parser = value_parser!(u16).range(1..=9))]
    voters: u16,
    /// Spread the shards over this many nodes [default: as many as --voters]
    #[arg(long, value_parser = value_parser!(u16).range(1..=1_000))]
    nodes: Option<u16>,
    /// The number of shards, which divide the keys equally
    #[arg(long, default_value_t = 1, value_parser = value_parser!(u16).range(1..))]
    shards: u16,
    /// Begin with the shards, keys and values of this backup. The cluster refuses all folders of the earlier one
    #[arg(long, value_name = "FILE", conflicts_with = "shards")]
    from: Option<PathBuf>,
    /// With --from: restore a backup even if it lacks acknowledged writes
    #[arg(long, requires = "from")]
    accept_loss: bool,
}

impl BackupArgs {
    pub(super) async fn run(self, addresses: &Addresses) -> Result<(), Box<dyn Error>> {
        if self.file.as_os_str() == "-" {
            return Err("a backup cannot go to the standard output: name a file".into());
        }
        let (mut writer, progress) = (Writer::create(&self.file)?, Progress::default());
        let is_online = self.from_folders.is_empty();
        let ranges = tokio::select! {
            biased;
            Ok(()) = interruption() => return Err("interrupted: no backup was written".into()),
            never = show(&progress), if is_online => match never {},
            ranges = async {
                match is_online {
                    true => online::write(addresses, &mut writer, &progress).await,
                    false => folders::write(&self.from_folders, &mut writer).await,
                }
            } => ranges?,
        };
        let advice =
            "no backup was written. Name more folders, or add --accept-loss to save what is left";
        check_losses(&ranges, self.accept_loss, advice)?;
        let pairs = writer.pairs;
        if writer.finish()? == Durability::Unknown {
            eprintln!(
                "warning: this file system cannot flush the backup, so a power loss may undo it"
            );
        }
        println!("Saved {} in {}.", keys(pairs), self.file.display());
        Ok(())
    }
}

impl CreateArgs {
    pub(super) async fn run(self, addresses: &Addresses) -> Result<(), Box<dyn Error>> {
        let Self { folder, voters, nodes, shards, from, accept_loss } = self;
        if let Some(nodes) = nodes.filter(|nodes| *nodes > addresses.node_count()) {
            return Err(format!(
                "--peers has no address for n{nodes}: it lists {} nodes",
                addresses.node_count()
            )
            .into());
        }
        let nodes = nodes.unwrap_or(voters);
        if nodes < voters {
            return Err(format!("{voters} voters need {voters} nodes: add --voters {nodes}").into());
        }
        check_unused(&folder)?;
        if voters > addresses.node_count() {
            eprintln!(
                "warning: the shards get {voters} voters, but --peers has no address for n{voters}: list all nodes when you \
                 start the cluster, or create it with --voters {}",
                addresses.node_count()
            );
        }
        let all: Vec<_> = addresses.all().collect();
        for (at, (process, address)) in all.iter().enumerate() {
            if let Some((other, _)) = all[..at].iter().find(|it| it.1 == *address) {
                eprintln!("warning: {other} and {process} have the same address, {address}");
            }
        }
        let (shards, content) = match from {
            None => (empty_shards(shards, ALL_KEYS), String::new()),
            Some(path) => {
                let (ranges, shards) = file::read(&path)?;
                let advice = "no cluster was created. Add --accept-loss to restore what is left";
                check_losses(&ranges, accept_loss, advice)?;
                let pairs = shards.iter().map(|shard| shard.data.len() as u64).sum();
                (shards, format!(" with {} and {voters} voters for each shard", keys(pairs)))
            }
        };
        tokio::select! {
            biased;
            Ok(()) = interruption() => return Err("interrupted: no cluster was created".into()),
            created = create_with(&folder, &shards, voters, nodes) => created?,
        }
        println!(
            "Created a cluster{content} in {}. Now start placement and the nodes.",
            folder.display()
        );
        Ok(())
    }
}

async fn show(progress: &Progress) -> Infallible {
    loop {
        let before = progress.get();
        tokio::time::sleep(PROGRESS_INTERVAL).await;
        match progress.get() {
            now if now == before => eprintln!("waiting for the cluster after {}", keys(now.0)),
            (saved, total) => eprintln!("{saved} of {}", keys(total)),
        }
    }
}

/// Names the ranges that are incomplete. If there are any, it fails with `advice`, unless the loss is accepted.
fn check_losses(ranges: &Ranges, is_accepted: bool, advice: &str) -> Result<(), String> {
    let level = if is_accepted { "warning" } else { "error" };
    for alike in ranges.chunk_by(|one, next| one.1 == next.1) {
        let loss = match alike[0].1 {
            Coverage::Complete => continue,
            Coverage::MayLackWrites => {
                "may lack writes: the backup was made from too few up-to-date replicas"
            }
            Coverage::Missing => "are missing: the backup was made without any of their replicas",
        };
        eprintln!(
            "{level}: keys {} to {} {loss}",
            alike[0].0.start,
            alike[alike.len() - 1].0.last()
        );
    }
    let is_complete = ranges.iter().all(|(_, coverage)| *coverage == Coverage::Complete);
    if is_complete || is_accepted { Ok(()) } else { Err(advice.into()) }
}

fn keys(count: u64) -> String {
    format!("{count} key{}", if count == 1 { "" } else { "s" })
}

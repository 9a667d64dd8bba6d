//! The commands of an operator. Users cannot name this type, so unlike `Command` it can gain commands and options.

use std::process::ExitCode;

use clap::Subcommand;

use super::CommandResult;
use super::backup::{BackupArgs, CreateArgs};
use super::change::ChangeCommand;
use super::status::StatusArgs;
use crate::addresses::Addresses;

/// A command of an operator.
#[derive(Subcommand)]
pub enum OperatorCommand {
    /// Create the data folders of a new cluster, empty or from a backup
    Create(CreateArgs),
    /// Save all keys and values in a file, while the cluster serves
    ///
    /// The file contains every write that was acknowledged before the command began. It appears only when it is complete.
    /// To restore it, run `create FOLDER --from FILE`.
    Backup(BackupArgs),
    /// Show all shards, and what is wrong with the cluster; fail if anything is
    Status(StatusArgs),
    /// Changes a shard.
    #[command(flatten)]
    Change(ChangeCommand),
}

impl OperatorCommand {
    pub(super) async fn run(self, addresses: &Addresses) -> CommandResult {
        match self {
            Self::Create(create) => create.run(addresses).await?,
            Self::Backup(backup) => backup.run(addresses).await?,
            Self::Status(status) => return status.run(addresses).await,
            Self::Change(change) => change.run(addresses).await?,
        }
        Ok(ExitCode::SUCCESS)
    }
}

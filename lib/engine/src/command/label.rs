//! Commands in words, for the names of branches.

use super::Command;
use crate::words::list;

impl Command {
    /// The command as a short imperative, such as "Time out n2". It leaves out details such as delays.
    #[must_use]
    #[doc(hidden)]
    pub fn label(&self) -> String {
        let nodes: Vec<String> = self.nodes().iter().map(ToString::to_string).collect();
        let name = self.name().replace('_', " ");
        let verb = match self {
            Self::Split { key, .. } => return format!("Split at key {key}"),
            Self::Write { key, value } => return format!("Write {value} to key {key}"),
            Self::Read { key } => return format!("Read key {key}"),
            Self::Delete { key } => return format!("Delete key {key}"),
            Self::Separate { .. } => return "Build a wall".into(),
            Self::Cut(_) => "Cut the link between",
            Self::HealLink(_) => "Heal the link between",
            Self::SlowLink { .. } => "Delay messages between",
            Self::LossyLink { .. } => "Lose messages between",
            Self::Heal => "Heal all links",
            Self::HealNode { .. } => "Reconnect",
            Self::Elect { .. } => "Time out",
            Self::PreVote { .. } => "Pre-vote of",
            Self::Client { number } => return format!("Use client {number}"),
            Self::TransferLeader { .. } => "Hand the lead to",
            Self::Move { .. } => "Move a shard to",
            Self::Merge { .. } => "Merge two shards",
            Self::Luck { .. } => "Another seed",
            _ if name.ends_with(" disk") => &name.replacen(" disk", " the disk of", 1),
            _ => &name,
        };
        let mut label = format!("{verb} {}", list(&nodes, "and")).trim_end().to_owned();
        label[..1].make_ascii_uppercase();
        label
    }
}

//! Backups. They contain keys and values, but nothing of a cluster's identity, so a restore makes a new cluster.

pub(crate) mod file;
pub(crate) mod folders;
mod moment;
pub(crate) mod online;
pub(crate) mod publish;
mod source;

//! The cluster to which a data folder belongs.

use std::fmt;

use serde::{Deserialize, Serialize};

/// What a process says about its data in a handshake.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Identity {
    /// The folder is new, or the process is a client.
    #[default]
    Empty,
    /// The data are from a version in which clusters had no id.
    Legacy,
    /// The data belong to this cluster.
    Cluster {
        /// A random number.
        id: u64,
        /// Whether the cluster got its id in an upgrade, so that some of its folders may still lack it.
        is_upgraded: bool,
    },
}

impl Identity {
    /// Whether the two are certainly from different clusters.
    pub(crate) fn conflicts_with(self, other: Self) -> bool {
        match (self, other) {
            (Self::Cluster { id, .. }, Self::Cluster { id: other, .. }) => id != other,
            (Self::Cluster { is_upgraded, .. }, Self::Legacy)
            | (Self::Legacy, Self::Cluster { is_upgraded, .. }) => !is_upgraded,
            _ => false,
        }
    }

    pub(crate) fn has_id(self) -> bool {
        matches!(self, Self::Cluster { .. })
    }
}

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Empty => f.write_str("no cluster"),
            Self::Legacy => f.write_str("a cluster of an older version"),
            Self::Cluster { id, .. } => write!(f, "cluster {id:016x}"),
        }
    }
}

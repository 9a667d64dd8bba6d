//! The progress of a drain.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::id::NodeId;

/// How far the drain of a node has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DrainProgress {
    /// The node.
    pub node: NodeId,
    /// How many shards it leads.
    pub leaders: usize,
    /// How many shards have a replica on it.
    pub replicas: usize,
    /// For how many of these there is no other node.
    pub without_spare: usize,
    /// Whether one of those has other nodes, but would survive the loss of fewer sites there. Real processes have no
    /// sites, so their frames do not contain this.
    #[serde(skip)]
    pub is_held_by_sites: bool,
    /// Whether the cluster no longer needs the node.
    pub is_complete: bool,
}

impl fmt::Display for DrainProgress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { node, leaders, replicas, without_spare, is_held_by_sites, is_complete } = *self;
        let counted = |count, noun| format!("{count} {noun}{}", if count == 1 { "" } else { "s" });
        if is_complete {
            return write!(f, "{node} is drained, and can be switched off");
        } else if replicas == 0 {
            return write!(
                f,
                "{node} has left its shards, and placement waits for the nodes to confirm that"
            );
        }
        let (held, led) = (counted(replicas, "replica"), counted(leaders, "shard"));
        write!(f, "{node} is being drained: it has {held} and leads {led}")?;
        if without_spare > 0 {
            write!(f, ", and there is no spare node for {}", counted(without_spare, "replica"))?;
        }
        if is_held_by_sites {
            f.write_str(
                " in a suitable site: with the free nodes, a shard would depend on one more site, so move it \
                 yourself if you accept that",
            )?;
        }
        Ok(())
    }
}

//! What a script said about a command, beyond the command itself. Replays need it to do what the script says.

use serde::{Deserialize, Serialize};

use crate::id::{NodeId, ShardId};

/// How a script gave a command.
#[derive(Clone, Debug, Default)]
pub(crate) struct ScriptContext {
    /// The role by which it named the command's node.
    pub(crate) role: Option<RoleSelector>,
    /// The events for which it has waited since its previous command.
    pub(crate) waits: Vec<EventWait>,
}

/// A wait for an event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct EventWait {
    pub(crate) event: EventMatcher,
    pub(crate) from_ns: u64,
    pub(crate) to_ns: u64,
}

/// Selects a node by its current role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RoleSelector {
    /// The leader of this shard.
    Leads(ShardId),
    /// The first follower of this shard.
    Follows(ShardId),
}

/// Selects events by name and node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EventMatcher {
    /// The event's stable name, such as `split_applied`.
    pub name: String,
    /// The node on which it must happen; `None` means any.
    pub node: Option<NodeId>,
}

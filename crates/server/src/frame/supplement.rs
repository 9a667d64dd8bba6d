//! What a process sends right after certain frames, in postcard's format and without a version byte. These are not
//! variants of `Frame`, because that type is public and exhaustive.

use serde::{Deserialize, Serialize};
pub(crate) use shardscope_core::guard::Greeting;
use shardscope_core::id::ShardId;
use shardscope_core::placement::RequestRecord;

/// Follows placement's answer: the request that it has just accepted, or with its status all that it remembers.
pub(crate) type Records = Vec<RequestRecord>;

/// Follows an inspection.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Details {
    /// What the folder of the process says.
    pub(crate) own: Greeting,
    /// The number of nodes in its `--peers`.
    pub(crate) known_nodes: u16,
    /// The free bytes of its disk, if they are too few.
    pub(crate) scarce_bytes: Option<u64>,
    /// From placement: the number of voters in each target.
    pub(crate) wanted_voters: Vec<(ShardId, usize)>,
}

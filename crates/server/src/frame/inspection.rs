//! What a process tells the command `status` about itself.

use serde::{Deserialize, Serialize};
use shardscope_core::guard::Greeting;
use shardscope_core::id::{ReplicaId, ShardId};
use shardscope_core::replica::ReplicaStatus;
use shardscope_core::traffic::Endpoint;

use super::identity::Identity;

/// The state of a process. Placement has no replicas.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Inspection {
    pub(crate) identity: Identity,
    /// Why the process cannot do its work now, as a sentence.
    pub(crate) obstacle: Option<String>,
    pub(crate) replicas: Vec<ReplicaStatus>,
    /// The replicas whose rows are damaged or old.
    pub(crate) damaged: Vec<ReplicaId>,
    /// If they are old, the process that has seen a later state.
    pub(crate) distrusted_by: Option<Endpoint>,
    /// The shards that are frozen for a merge.
    pub(crate) frozen: Vec<ShardId>,
    /// What the folder of the process says about the cluster's history.
    pub(crate) greeting: Greeting,
    /// The number of nodes in its `--peers`.
    pub(crate) known_nodes: u16,
    /// The free bytes of its disk, if they are too few.
    pub(crate) scarce_bytes: Option<u64>,
    /// From placement: the number of voters in each target.
    pub(crate) wanted_voters: Vec<(ShardId, usize)>,
}

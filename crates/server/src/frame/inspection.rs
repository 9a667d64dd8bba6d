//! What a process tells the command `status` about itself.

use serde::{Deserialize, Serialize};
use shardscope_core::id::{ReplicaId, ShardId};
use shardscope_core::replica::ReplicaStatus;
use shardscope_core::traffic::Endpoint;

use super::identity::Identity;
use super::supplement::Details;

/// The state of a process. Placement has no replicas.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Inspection {
    /// `None` for an older version.
    pub(crate) process: Option<Endpoint>,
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
    /// Sent separately; `None` for an older version.
    #[serde(skip)]
    pub(crate) details: Option<Box<Details>>,
}

//! What the names of earlier versions need. They keep existing code working.

use shardscope_runtime::deprecated::StoresReplicas;

use crate::id::ReplicaAddress;
use crate::raft::types::NodeDisk;
use crate::replica::{ReplicaStatus, stored_status};

impl StoresReplicas for NodeDisk {
    fn stored_status(&self, address: ReplicaAddress) -> ReplicaStatus {
        stored_status(address, self)
    }
}

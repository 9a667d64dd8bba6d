//! Runs OpenRaft's own suites on the core's runtime and storage: natively, in Chrome, and nightly in Firefox.

use openraft::testing::log::{StoreBuilder, Suite};
use openraft::{AsyncRuntime, StorageError};
use shardscope_core::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use shardscope_core::key::{Epoch, KeyRange};
use shardscope_core::raft::log_store::LogStore;
use shardscope_core::raft::message::C;
use shardscope_core::raft::state::ShardState;
use shardscope_core::raft::state_machine::StateMachine;
use shardscope_core::raft::types::NodeDisk;
use shardscope_core::runtime::RaftRuntime;

/// Including the suite for deterministic simulation.
#[cfg_attr(target_arch = "wasm32", wasm_bindgen_test::wasm_bindgen_test)]
#[cfg_attr(not(target_arch = "wasm32"), test)]
fn the_runtime_passes_openrafts_suites() {
    openraft::testing::runtime::Suite::<RaftRuntime>::test_all();
    openraft::rt::testing::DetsimSuite::<RaftRuntime>::test_all();
}

#[cfg_attr(target_arch = "wasm32", wasm_bindgen_test::wasm_bindgen_test)]
#[cfg_attr(not(target_arch = "wasm32"), test)]
fn the_storage_passes_openrafts_suite() {
    RaftRuntime::run(Suite::test_all(Stores)).expect("every check of the suite passes");
}

struct Stores;

impl StoreBuilder<C, LogStore, StateMachine> for Stores {
    async fn build(&self) -> Result<((), LogStore, StateMachine), StorageError<C>> {
        let disk = NodeDisk::immediate();
        let address = ReplicaAddress { node: NodeId(1), shard: ShardId(1), replica: ReplicaId(1) };
        let range = KeyRange::inclusive(1, 200);
        let state = ShardState::empty(address.shard, range, Epoch { version: 1, conf_ver: 1 });
        let log = LogStore::new(disk.clone(), address.replica);
        Ok(((), log, StateMachine::detached(address, disk, state)))
    }
}

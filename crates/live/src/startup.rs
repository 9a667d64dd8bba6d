//! Prepares a new or restarted cluster for clients: n1 leads the first shard, as in the four phases.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use shardscope_core::event::EventKind;
use shardscope_core::id::NodeId;
use shardscope_server::addresses::Addresses;
use shardscope_server::admin::{AdminRequest, request};
use shardscope_sim::PhasePlan;
use tokio::time::{sleep, timeout};

use crate::state::ClusterState;

/// The node that leads the first shard when the four phases begin.
const FIRST_LEADER: NodeId = NodeId(1);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How long a leader transfer may take before it is requested again.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(2);

/// Returns when clients may use the cluster.
pub(crate) async fn prepare(state: &Rc<RefCell<ClusterState>>, addresses: &Addresses) {
    wait_until(state, ClusterState::is_settled).await;
    let phase = (1..=4).rev().find(|phase| state.borrow().misplaced(*phase).is_none());
    if phase.is_some() {
        transfer_leader(state, addresses).await;
    }
    match phase {
        Some(1) => state.borrow_mut().start_phase(1),
        Some(phase) => {
            let mut state = state.borrow_mut();
            state.phases.progress.completed = phase;
            state.record(EventKind::PhaseCompleted { phase });
        }
        None => state.borrow_mut().phases.can_continue = false,
    }
    state.borrow_mut().accepts_clients = true;
}

async fn transfer_leader(state: &Rc<RefCell<ClusterState>>, addresses: &Addresses) {
    let leads = |state: &ClusterState| state.leader(PhasePlan::PARENT) == Some(FIRST_LEADER);
    while !leads(&state.borrow()) {
        let transfer = AdminRequest::Transfer { shard: PhasePlan::PARENT, node: FIRST_LEADER };
        // Placement may reject the request while the shard changes. The loop repeats it.
        drop(request(addresses, transfer).await);
        drop(timeout(TRANSFER_TIMEOUT, wait_until(state, leads)).await);
    }
}

async fn wait_until(state: &Rc<RefCell<ClusterState>>, condition: impl Fn(&ClusterState) -> bool) {
    while !condition(&state.borrow()) {
        sleep(POLL_INTERVAL).await;
    }
}

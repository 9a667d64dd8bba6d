//! How a node starts, forms the cluster, and answers messages.

use std::collections::BTreeMap;
use std::error::Error;
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use openraft::BasicNode;
use openraft::raft::StreamAppendError;
use serde_json::{Value, json};
use tonic::Status;

use crate::network::{Message, Network};
use crate::store::{Snapshot, Store};
use crate::{ADDRESSES, Bug, TypeConfig, rpc};

#[cfg(not(test))]
pub(crate) type Raft = openraft::Raft<TypeConfig, Store>;
#[cfg(test)]
pub(crate) type Raft = openraft_simulator::SimulatedRaft<TypeConfig, Store>;

const PORT: u16 = 4000;

/// Runs a node until its server fails.
pub(crate) async fn start(id: u64, store: Store, network: Network) -> Result<(), Box<dyn Error>> {
    let (config, log) = (Arc::default(), store.clone());
    #[cfg(not(test))]
    let raft = Raft::new(id, config, network, log, store).await?;
    #[cfg(test)]
    let raft = openraft_simulator::new_raft(id, config, network, log, store).await?;
    tokio::spawn(form_cluster(id, raft.clone(), network));
    Ok(serve(raft).await?)
}

/// Every node may call `initialize`, as long as all name the same members.
async fn form_cluster(id: u64, raft: Raft, network: Network) {
    let mut members = BTreeMap::new();
    for (member, address) in (1..).zip(ADDRESSES) {
        let is_up = async || {
            network.peer(address).call::<()>(Message::Ping, Duration::from_secs(1)).await.is_ok()
        };
        if network.bug != Some(Bug::LeavesOutSilentNodes) || member == id || is_up().await {
            members.insert(member, BasicNode::new(address));
        }
    }
    // It fails if the node already belongs to the cluster.
    drop(raft.initialize(members).await);
}

pub(crate) async fn serve(raft: Raft) -> Result<(), tonic::transport::Error> {
    let server = Server { raft, transfers: Arc::default() };
    rpc::serve((Ipv4Addr::UNSPECIFIED, PORT).into(), move |message| server.clone().answer(message))
        .await
}

#[derive(Clone)]
struct Server {
    raft: Raft,
    /// The parts of snapshots that have arrived. A real server would limit their size and their age.
    transfers: Arc<Mutex<BTreeMap<u64, String>>>,
}

impl Server {
    async fn answer(self, message: Message) -> Result<Value, Status> {
        let transfers = || self.transfers.lock().expect("nothing panics with this lock");
        let restarted = || Status::aborted("the node has restarted during the transfer");
        Ok(match message {
            Message::Append(request) => {
                let result = self.raft.append_entries(request).await.map_err(status)?;
                json!(result.map_err(StreamAppendError::from))
            }
            Message::Vote(request) => json!(self.raft.vote(request).await.map_err(status)?),
            Message::SnapshotPart { transfer, is_first, data } => {
                let mut transfers = transfers();
                if is_first {
                    transfers.entry(transfer).or_default();
                }
                transfers.get_mut(&transfer).ok_or_else(restarted)?.push_str(&data);
                Value::Null
            }
            Message::Install { transfer, vote, meta } => {
                let snapshot = transfers().remove(&transfer).ok_or_else(restarted)?;
                let installed = self.raft.install_full_snapshot(vote, Snapshot { meta, snapshot });
                json!(installed.await.map_err(status)?)
            }
            Message::Write(request) => {
                json!(self.raft.client_write(request).await.map_err(status)?.data)
            }
            Message::Ping => Value::Null,
        })
    }
}

fn status(error: impl Error) -> Status {
    Status::unavailable(error.to_string())
}

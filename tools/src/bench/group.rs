//! One raft group of three replicas, on any async runtime. It uses the cluster's own log store, state machine and
//! types, with disks that are durable at once and a network that only adds latency.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::{AnyError, AsyncRuntime, Membership, OptionalSend, Raft, ServerState};
use shardscope_core::id::ReplicaAddress;
use shardscope_core::raft::bootstrap;
use shardscope_core::raft::config::raft_config;
use shardscope_core::raft::entry::{Proposal, Write};
use shardscope_core::raft::log_store::LogStore;
use shardscope_core::raft::state::ShardState;
use shardscope_core::raft::state_machine::StateMachine;
use shardscope_core::raft::types::{NodeBatch, NodeDisk, ReplicaNode, Snapshot, Types, Vote};
use shardscope_sim::{Change, ClientId, Epoch, Key, KeyRange, NodeId, Options, ReplicaId, ShardId};

/// The number of replicas.
const REPLICAS: u16 = 3;
/// The latency between replicas. It is the resolution of Tokio's timers.
const LATENCY: Duration = Duration::from_millis(1);
/// The time limit of the election, in virtual time.
const ELECTION_LIMIT: Duration = Duration::from_secs(10);
/// The number of keys.
const KEYS: u64 = 200;
/// OpenRaft's own defaults. The cluster's values are much lower to make compaction visible. Here, frequent snapshots
/// would dominate the measurement.
const SNAPSHOT_EVERY: u64 = 5_000;
/// The number of log entries that are kept after a snapshot. It is also OpenRaft's default.
const LOG_KEPT: u64 = 1_000;

type Replica<RT> = Raft<Types<RT>, StateMachine>;

/// All replicas of the group; empty after it has ended.
type Peers<RT> = Rc<RefCell<BTreeMap<ReplicaId, Replica<RT>>>>;

/// Runs `clients` clients against a new group, each with `writes` sequential writes. Returns the wall clock time.
pub(crate) async fn write_all<RT: AsyncRuntime>(clients: u16, writes: u64) -> Duration {
    let peers = start::<RT>().await;
    let leader = peers.borrow()[&ReplicaId(1)].clone();
    // A new leader may refuse the first writes. They also allocate memory that later ones reuse.
    warm_up::<RT>(&leader).await;

    let started = Instant::now();
    let client = |client| RT::spawn(write_in_turn(leader.clone(), ClientId(client), writes));
    let running: Vec<_> = (1..=clients.into()).map(client).collect();
    for client in running {
        client.await.expect("no client panics");
    }
    let took = started.elapsed();

    let replicas = std::mem::take(&mut *peers.borrow_mut());
    for replica in replicas.values() {
        replica.shutdown().await.expect("the replica is running");
    }
    took
}

async fn start<RT: AsyncRuntime>() -> Peers<RT> {
    let options =
        Options { snapshot_every: SNAPSHOT_EVERY, log_kept: LOG_KEPT, ..Options::default() };
    let config =
        raft_config(&options.raft()).expect("the options differ from the defaults only in size");
    let addresses: Vec<ReplicaAddress> = (1..=REPLICAS)
        .map(|n| ReplicaAddress {
            node: NodeId(n),
            shard: ShardId(1),
            replica: ReplicaId(u64::from(n)),
        })
        .collect();
    let nodes: BTreeMap<_, _> = addresses
        .iter()
        .map(|address| (address.replica, ReplicaNode { node: address.node }))
        .collect();
    let voters = nodes.keys().copied().collect();
    let membership = Membership::new(vec![voters], nodes).expect("every voter has a node");
    let peers = Peers::<RT>::default();
    for address in addresses {
        let range = KeyRange::inclusive(1, KEYS);
        let state = ShardState::empty(address.shard, range, Epoch { version: 1, conf_ver: 1 });
        let disk = NodeDisk::immediate();
        let mut batch = NodeBatch::default();
        let vote = bootstrap::first_vote(address.replica, None);
        bootstrap::put_first_rows(
            &mut batch,
            address.replica,
            state.clone(),
            membership.clone(),
            vote,
        );
        disk.format(batch);
        let log = LogStore::new(disk.clone(), address.replica);
        let machine = StateMachine::detached(address, disk, state);
        let network = LocalNetwork(peers.clone());
        let replica = Raft::new(address.replica, config.clone(), network, log, machine).await;
        let replica = replica.expect("its disk holds the first rows of a replica");
        peers.borrow_mut().insert(address.replica, replica);
    }
    let first = peers.borrow()[&ReplicaId(1)].clone();
    first.trigger().elect(false).await.expect("the replica is running");
    let elected = first.wait(Some(ELECTION_LIMIT)).state(ServerState::Leader, "campaigned").await;
    elected.expect("nobody else campaigns");
    peers
}

async fn warm_up<RT: AsyncRuntime>(leader: &Replica<RT>) {
    let write = |serial| write(ClientId(0), serial);
    while leader.client_write(write(1)).await.is_err() {
        RT::sleep(LATENCY).await;
    }
    for serial in 2..100 {
        leader
            .client_write(write(serial))
            .await
            .expect("the leader accepts writes since the loop above");
    }
}

async fn write_in_turn<RT: AsyncRuntime>(leader: Replica<RT>, client: ClientId, writes: u64) {
    for serial in 1..=writes {
        leader.client_write(write(client, serial)).await.expect("nothing fails here");
    }
}

fn write(client: ClientId, serial: u64) -> Proposal {
    let key = Key((serial * 7 + client.0 * 13) % KEYS + 1);
    let change = Change::Put { value: serial };
    Proposal::Write(Write { client, serial, key, change, version: 1 })
}

/// Connects the replicas within this process.
struct LocalNetwork<RT: AsyncRuntime>(Peers<RT>);

impl<RT: AsyncRuntime> RaftNetworkFactory<Types<RT>> for LocalNetwork<RT> {
    type Network = LocalConnection<RT>;

    async fn new_client(&mut self, target: ReplicaId, _: &ReplicaNode) -> LocalConnection<RT> {
        LocalConnection { peers: self.0.clone(), target }
    }
}

/// The connection to one replica: it adds latency and calls the replica directly.
struct LocalConnection<RT: AsyncRuntime> {
    peers: Peers<RT>,
    target: ReplicaId,
}

impl<RT: AsyncRuntime> LocalConnection<RT> {
    fn peer(&self) -> Result<Replica<RT>, RPCError<Types<RT>>> {
        let peer = self.peers.borrow().get(&self.target).cloned();
        peer.ok_or_else(|| stopped(&"the group has ended"))
    }
}

fn stopped<RT: AsyncRuntime>(why: &dyn std::fmt::Display) -> RPCError<Types<RT>> {
    RPCError::Unreachable(Unreachable::new(&AnyError::error(why)))
}

impl<RT: AsyncRuntime> RaftNetworkV2<Types<RT>> for LocalConnection<RT> {
    type SnapshotData = Arc<ShardState>;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types<RT>>,
        _: RPCOption,
    ) -> Result<AppendResult<Types<RT>>, RPCError<Types<RT>>> {
        RT::sleep(LATENCY).await;
        let response = self.peer()?.append_entries(rpc).await;
        RT::sleep(LATENCY).await;
        response.map_err(|e| stopped(&e))
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<Types<RT>>,
        _: RPCOption,
    ) -> Result<VoteResponse<Types<RT>>, RPCError<Types<RT>>> {
        RT::sleep(LATENCY).await;
        let response = self.peer()?.vote(rpc).await;
        RT::sleep(LATENCY).await;
        response.map_err(|e| stopped(&e))
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        _: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types<RT>>, StreamingError<Types<RT>>> {
        RT::sleep(LATENCY).await;
        let installed = self.peer()?.install_full_snapshot(vote, snapshot).await;
        RT::sleep(LATENCY).await;
        installed.map_err(|e| stopped(&e).into())
    }
}

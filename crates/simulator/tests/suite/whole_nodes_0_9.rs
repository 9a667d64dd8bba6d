//! Whole nodes on OpenRaft 0.9, with one TCP connection for each request. `tests/grpc` tests them on 0.10.
#![cfg(not(feature = "whole-snapshots"))]

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use openraft::error::{InstallSnapshotError, RPCError, RaftError, Unreachable};
use openraft::network::{RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::{BasicNode, Raft};
use openraft_simulator::{Simulation, new_raft};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::app::Add;
use crate::app::in_memory::{Disk, Variant};
use crate::app::version::{Opened, Types, values};

type Reply<T, E = openraft::error::Infallible> =
    Result<T, RPCError<u64, BasicNode, RaftError<u64, E>>>;

#[derive(Serialize, Deserialize)]
enum Message {
    Append(AppendEntriesRequest<Types>),
    Vote(VoteRequest<u64>),
    Snapshot(InstallSnapshotRequest<Types>),
}

/// The factory, and the connection to the node with this address.
struct Network(String);

impl RaftNetworkFactory<Types> for Network {
    type Network = Self;

    async fn new_client(&mut self, _: u64, node: &BasicNode) -> Self {
        Self(node.addr.clone())
    }
}

impl Network {
    async fn call<T: DeserializeOwned, E: std::error::Error>(
        &self,
        message: Message,
    ) -> Reply<T, E> {
        let call = async {
            let mut stream = TcpStream::connect(&self.0).await?;
            send(&mut stream, message).await?;
            receive(&mut stream).await
        };
        call.await.map_err(|error| Unreachable::new(&error).into())
    }
}

impl RaftNetwork<Types> for Network {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Reply<AppendEntriesResponse<u64>> {
        self.call(Message::Append(request)).await
    }

    async fn vote(&mut self, request: VoteRequest<u64>, _: RPCOption) -> Reply<VoteResponse<u64>> {
        self.call(Message::Vote(request)).await
    }

    async fn install_snapshot(
        &mut self,
        request: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Reply<InstallSnapshotResponse<u64>, InstallSnapshotError> {
        self.call(Message::Snapshot(request)).await
    }
}

async fn send(stream: &mut TcpStream, message: impl Serialize) -> io::Result<()> {
    stream.write_all(&serde_json::to_vec(&message)?).await?;
    stream.shutdown().await
}

async fn receive<T: DeserializeOwned>(stream: &mut TcpStream) -> io::Result<T> {
    let mut bytes = Vec::new();
    stream.read_to_end(&mut bytes).await?;
    Ok(serde_json::from_slice(&bytes)?)
}

async fn answer(raft: Raft<Types>, mut stream: TcpStream) -> Option<()> {
    let reply = match receive(&mut stream).await.ok()? {
        Message::Append(request) => serde_json::json!(raft.append_entries(request).await.ok()?),
        Message::Vote(request) => serde_json::json!(raft.vote(request).await.ok()?),
        Message::Snapshot(request) => serde_json::json!(raft.install_snapshot(request).await.ok()?),
    };
    send(&mut stream, reply).await.ok()
}

fn members() -> impl Iterator<Item = (u64, BasicNode)> {
    (1..=3).map(|id| (id, BasicNode::new(format!("10.0.0.{id}:4000"))))
}

fn nodes(listen_at: &'static str) -> Simulation<Types, Disk, Opened, Opened> {
    let start = async move |id, disk: &Disk| -> io::Result<()> {
        let (log, machine) = disk.open(Variant::Usual);
        let raft = new_raft(id, Arc::default(), Network(String::new()), log, machine).await;
        let (raft, listener) =
            (raft.map_err(io::Error::other)?, TcpListener::bind(listen_at).await?);
        drop(raft.initialize(members().collect::<BTreeMap<_, _>>()).await);
        loop {
            tokio::spawn(answer(raft.clone(), listener.accept().await?.0));
        }
    };
    Simulation::whole_nodes(members(), |node: &BasicNode| node.addr.clone(), start, Add::random)
        .same_state(values)
}

#[test]
fn whole_nodes_pass() {
    nodes("0.0.0.0:4000").power_loss().check(crate::right_seeds());
}

#[test]
fn a_server_on_the_loopback_address_is_found() {
    let report = crate::found_in!(nodes("127.0.0.1:4000"));
    assert!(
        report.contains("'s `vote` to n") && report.contains("Nothing listened at 10.0.0."),
        "{report}"
    );
}

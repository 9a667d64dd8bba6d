//! A second port for clients, with JSON behind a length. Unlike gRPC, it does its own framing.

use std::io::{Error, Result};
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::node::Raft;
use crate::runs::{Kv, members, request, spawn_node};
use crate::store::{Data, Store};
use crate::{Bug, Request, seeds};

const PORT: u16 = 4001;
const WRITE_TIMEOUT: Duration = Duration::from_millis(300);

pub(crate) fn framed(bug: Option<Bug>) -> Kv {
    let start = async move |id, disk: &Store| serve(spawn_node(id, disk.clone()).await, bug).await;
    let request = |id| Request { value: "x".repeat(200).into(), ..request(id) };
    Kv::whole_nodes(members(), |node| node.addr.clone(), start, move |rng| request(rng.next_u64()))
        .initialize()
        .client(|_| (), async move |(), request| write(&request, bug).await)
        .model(|data: &mut Data, request, _| data.apply(request))
}

async fn serve(raft: Raft, bug: Option<Bug>) -> Result<()> {
    let listener = TcpListener::bind(("0.0.0.0", PORT)).await?;
    loop {
        let ((mut stream, _), raft) = (listener.accept().await?, raft.clone());
        tokio::spawn(async move {
            let written = raft.client_write(receive(&mut stream, bug).await?).await;
            send(&mut stream, &written.map_err(Error::other)?.data, bug).await
        });
    }
}

async fn write(request: &Request, bug: Option<Bug>) -> Option<usize> {
    for node in 1..=3 {
        let call = async {
            let mut stream = TcpStream::connect((format!("node-{node}"), PORT)).await?;
            send(&mut stream, request, bug).await?;
            receive(&mut stream, bug).await
        };
        if let Ok(Ok(response)) = tokio::time::timeout(WRITE_TIMEOUT, call).await {
            return Some(response);
        }
    }
    None
}

async fn send(stream: &mut TcpStream, message: &impl Serialize, bug: Option<Bug>) -> Result<()> {
    let json = serde_json::to_vec(message)?;
    let frame = [&(json.len() as u32).to_be_bytes()[..], &json].concat();
    match bug {
        Some(Bug::WritesOnce) => stream.write(&frame).await.map(drop),
        _ => stream.write_all(&frame).await,
    }
}

async fn receive<T: DeserializeOwned>(stream: &mut TcpStream, bug: Option<Bug>) -> Result<T> {
    let mut json = vec![0; stream.read_u32().await? as usize];
    let count = match bug {
        Some(Bug::ReadsOnce) => stream.read(&mut json).await?,
        _ => stream.read_exact(&mut json).await?,
    };
    Ok(serde_json::from_slice(&json[..count])?)
}

#[test]
fn correct_framing_passes() {
    framed(None).world("segment_bytes=3 buffer_bytes=100").check(seeds());
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn only_small_sizes_show_the_bugs_of_framing() {
    for (bug, size) in
        [(Bug::ReadsOnce, "segment_bytes=100"), (Bug::WritesOnce, "buffer_bytes=100")]
    {
        let passes =
            |world| framed(Some(bug)).world("end_ms=500").world(world).repeat(1, &[]).is_ok();
        assert_eq!(["", size].map(passes), [true, false], "{size}");
    }
}

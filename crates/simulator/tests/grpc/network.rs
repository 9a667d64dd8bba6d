//! The network layer and the client.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

use futures::future::{Either, select};
use openraft::alias::{EntryOf, SnapshotMetaOf, VoteOf};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, StreamAppendResult, VoteRequest,
    VoteResponse,
};
use openraft::{BasicNode, EntryPayload};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tonic::transport::{Channel, Endpoint};

use crate::store::Snapshot;
use crate::{Bug, Request, TypeConfig as C, rpc};

/// How much data one message carries. The server accepts 4 MiB.
const MESSAGE_BYTES: usize = 1 << 20;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
const WRITE_TIMEOUT: Duration = Duration::from_millis(300);

#[derive(Serialize, Deserialize)]
pub(crate) enum Message {
    Append(AppendEntriesRequest<C>),
    Vote(VoteRequest<C>),
    /// The transfer has a random id, because a part of an earlier one can arrive late.
    SnapshotPart {
        transfer: u64,
        is_first: bool,
        data: String,
    },
    Install {
        transfer: u64,
        vote: VoteOf<C>,
        meta: SnapshotMetaOf<C>,
    },
    Write(Request),
    Ping,
}

/// It connects when it is first used, and again after a connection has broken.
fn channel(address: &str, keepalive: Option<Duration>) -> Channel {
    let endpoint = Endpoint::from_shared(format!("http://{address}")).expect("it is an address");
    endpoint.connect_timeout(CONNECT_TIMEOUT).tcp_keepalive(keepalive).connect_lazy()
}

#[derive(Clone, Copy, Default)]
pub(crate) struct Network {
    pub(crate) keepalive: Option<Duration>,
    pub(crate) bug: Option<Bug>,
}

/// The connection to another node.
pub(crate) struct Peer {
    channel: Channel,
    bug: Option<Bug>,
    has_failed: bool,
}

impl Network {
    pub(crate) fn peer(self, address: &str) -> Peer {
        Peer { channel: channel(address, self.keepalive), bug: self.bug, has_failed: false }
    }
}

impl RaftNetworkFactory<C> for Network {
    type Network = Peer;

    async fn new_client(&mut self, _: u64, node: &BasicNode) -> Peer {
        self.peer(&node.addr)
    }
}

impl Peer {
    pub(crate) async fn call<R: DeserializeOwned + Send + Sync + 'static>(
        &mut self,
        message: Message,
        timeout: Duration,
    ) -> Result<R, Unreachable<C>> {
        if self.has_failed && self.bug == Some(Bug::NeverReconnects) {
            return Err(Unreachable::from_string("the connection is closed"));
        }
        let reply = rpc::call(self.channel.clone(), message, timeout).await;
        self.has_failed |= reply.is_err();
        reply.map_err(|status| Unreachable::from_string(status.message()))
    }
}

impl RaftNetworkV2<C> for Peer {
    type SnapshotData = String;

    async fn append_entries(
        &mut self,
        mut request: AppendEntriesRequest<C>,
        option: RPCOption,
    ) -> Result<AppendResult<C>, RPCError<C>> {
        if self.bug != Some(Bug::UnlimitedBatches) {
            // The reply says how far the follower has got, and OpenRaft sends the rest.
            request.entries.truncate(fitting(&request.entries));
        }
        let last = request.entries.last().map(|entry| entry.log_id).or(request.prev_log_id);
        match self.call::<StreamAppendResult<C>>(Message::Append(request), option.soft_ttl()).await
        {
            Err(_) if self.bug == Some(Bug::AssumesDelivery) => Ok(Ok(last)),
            reply => Ok(reply?.map_err(Into::into)),
        }
    }

    async fn vote(
        &mut self,
        request: VoteRequest<C>,
        option: RPCOption,
    ) -> Result<VoteResponse<C>, RPCError<C>> {
        Ok(self.call(Message::Vote(request), option.soft_ttl()).await?)
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<C>,
        Snapshot { meta, snapshot }: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<C>, StreamingError<C>> {
        let (transfer, part_bytes, timeout) = match self.bug {
            Some(Bug::MixesTransfers) => (0, MESSAGE_BYTES, option.soft_ttl()),
            Some(Bug::SnapshotInOneMessage) => (rand::random(), usize::MAX, option.soft_ttl()),
            Some(Bug::NoSnapshotTimeout) => (rand::random(), MESSAGE_BYTES, Duration::MAX),
            _ => (rand::random(), MESSAGE_BYTES, option.soft_ttl()),
        };
        let send = async {
            let mut sent = 0;
            while sent < snapshot.len() {
                let data =
                    &snapshot[sent..snapshot.floor_char_boundary(sent.saturating_add(part_bytes))];
                let part =
                    Message::SnapshotPart { transfer, is_first: sent == 0, data: data.into() };
                self.call::<()>(part, timeout).await?;
                sent += data.len();
            }
            self.call(Message::Install { transfer, vote, meta }, timeout).await
        };
        match select(std::pin::pin!(cancel), std::pin::pin!(send)).await {
            Either::Left((closed, _)) => Err(closed.into()),
            Either::Right((reply, _)) => Ok(reply?),
        }
    }
}

/// How many of the entries fit into one message, at least one.
fn fitting(entries: &[EntryOf<C>]) -> usize {
    let mut bytes = 0;
    let fits = |entry: &&EntryOf<C>| {
        if let EntryPayload::Normal(request) = &entry.payload {
            bytes += request.value.len();
        }
        bytes <= MESSAGE_BYTES
    };
    entries.iter().take_while(fits).count().max(1)
}

/// Sends each request to one node after the other, beginning with the last that has answered.
pub(crate) struct Client {
    nodes: Vec<Channel>,
    leader: AtomicUsize,
}

impl Client {
    pub(crate) fn new(addresses: &[&str]) -> Self {
        Self {
            nodes: addresses.iter().map(|address| channel(address, None)).collect(),
            leader: 0.into(),
        }
    }

    pub(crate) async fn write(&self, request: Request) -> Option<usize> {
        let first = self.leader.load(Relaxed);
        for at in (first..).take(self.nodes.len()).map(|at| at % self.nodes.len()) {
            let message = Message::Write(request.clone());
            if let Ok(response) = rpc::call(self.nodes[at].clone(), message, WRITE_TIMEOUT).await {
                self.leader.store(at, Relaxed);
                return Some(response);
            }
        }
        None
    }
}

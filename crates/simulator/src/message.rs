//! The messages between nodes.

use std::cell::RefCell;
use std::rc::Rc;

use openraft::OptionalSend;
use openraft::alias::{SnapshotOf, VoteOf};
use openraft::entry::RaftEntry;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, ClientWriteResponse, SnapshotResponse,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use shardscope_runtime::network::{HEADER_BYTES, Payload};
use shardscope_runtime::traffic::MessageKind;

use crate::SimulatedConfig;

/// A request to a node, or its reply.
pub(crate) enum Message<C: SimulatedConfig, SD: OptionalSend + 'static> {
    Append(AppendEntriesRequest<C>),
    Vote(VoteRequest<C>),
    PreVote(VoteRequest<C>),
    Snapshot(VoteOf<C>, Once<SnapshotOf<C, SD>>),
    Transfer(TransferLeaderRequest<C>),
    Appended(AppendEntriesResponse<C>),
    Voted(VoteResponse<C>),
    SnapshotTaken(SnapshotResponse<C>),
    Transferred(TransferLeaderResponse<C>),
    /// A client's request.
    Write(C::D),
    /// The answer to it.
    Written(Once<ClientWriteResponse<C>>),
    /// A client has asked a node that cannot answer it.
    Refused,
    /// A request of the application's own network layer or client.
    Request(OwnRequest),
    /// The body of the answer to it.
    Response(MessageKind, Vec<u8>),
    /// The node's raft has stopped.
    Stopped,
}

/// A request of the application's own network layer or client, with its path and its body. It is never carried out
/// twice, because a connection delivers it once.
#[derive(Clone)]
pub(crate) struct OwnRequest {
    pub(crate) kind: MessageKind,
    pub(crate) bytes: u64,
    pub(crate) content: Once<(String, Vec<u8>)>,
}

/// A value that only one of its copies can give away. So snapshots need not be copied; a duplicate of one is lost.
pub(crate) struct Once<T>(Rc<RefCell<Option<T>>>);

impl<T> Once<T> {
    pub(crate) fn new(value: T) -> Self {
        Self(Rc::new(RefCell::new(Some(value))))
    }

    pub(crate) fn take(&self) -> Option<T> {
        self.0.borrow_mut().take()
    }
}

impl<T> Clone for Once<T> {
    fn clone(&self) -> Self {
        Self(Rc::clone(&self.0))
    }
}

impl<C: SimulatedConfig, SD: OptionalSend + 'static> Clone for Message<C, SD> {
    fn clone(&self) -> Self {
        match self {
            Self::Append(request) => Self::Append(request.clone()),
            Self::Vote(request) => Self::Vote(request.clone()),
            Self::PreVote(request) => Self::PreVote(request.clone()),
            Self::Snapshot(vote, snapshot) => Self::Snapshot(vote.clone(), snapshot.clone()),
            Self::Transfer(request) => Self::Transfer(request.clone()),
            Self::Appended(reply) => Self::Appended(reply.clone()),
            Self::Voted(reply) => Self::Voted(reply.clone()),
            Self::SnapshotTaken(reply) => Self::SnapshotTaken(reply.clone()),
            Self::Transferred(reply) => Self::Transferred(reply.clone()),
            Self::Write(request) => Self::Write(request.clone()),
            Self::Written(reply) => Self::Written(reply.clone()),
            Self::Refused => Self::Refused,
            Self::Request(request) => Self::Request(request.clone()),
            Self::Response(kind, body) => Self::Response(*kind, body.clone()),
            Self::Stopped => Self::Stopped,
        }
    }
}

impl<C: SimulatedConfig, SD: OptionalSend + 'static> Payload for Message<C, SD> {
    fn kind(&self) -> MessageKind {
        match self {
            Self::Append(request) if request.entries.is_empty() => MessageKind::Heartbeat,
            Self::Append(_) | Self::Appended(_) | Self::Stopped => MessageKind::Append,
            Self::Vote(_) | Self::Voted(_) => MessageKind::Vote,
            Self::PreVote(_) => MessageKind::PreVote,
            Self::Snapshot(..) | Self::SnapshotTaken(_) => MessageKind::Snapshot,
            Self::Transfer(_) | Self::Transferred(_) => MessageKind::Transfer,
            Self::Write(_) | Self::Written(_) | Self::Refused => MessageKind::Write,
            Self::Request(OwnRequest { kind, .. }) | Self::Response(kind, _) => *kind,
        }
    }

    fn bytes(&self) -> u64 {
        const ENTRY_BYTES: u64 = 64;
        let content = match self {
            Self::Append(request) => request.entries.len() as u64 * ENTRY_BYTES,
            Self::Write(_) | Self::Written(_) => ENTRY_BYTES,
            Self::Request(request) => request.bytes,
            Self::Response(_, body) => body.len() as u64,
            _ => 0,
        };
        HEADER_BYTES + content
    }

    fn summary(&self) -> String {
        match self {
            Self::Append(AppendEntriesRequest { entries, .. }) if !entries.is_empty() => {
                let index = |entry: Option<&C::Entry>| entry.map_or(0, RaftEntry::index);
                match (index(entries.first()), index(entries.last())) {
                    (first, last) if first == last => format!("entry {first}"),
                    (first, last) => format!("entries {first}..{last}"),
                }
            }
            Self::Write(request) => request.to_string(),
            _ => self.kind().to_string(),
        }
    }

    fn ok(&self) -> bool {
        !matches!(self, Self::Stopped | Self::Refused)
    }
}

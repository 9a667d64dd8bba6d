//! The envelope of a message, and the trait for its payload.

use serde::{Deserialize, Serialize};

use crate::id::ShardId;
use crate::runtime::Time;
use crate::traffic::{Endpoint, MessageKind, Traffic};

/// Size of a message without its payload: ids, version, checksum.
#[doc(hidden)]
pub const HEADER_BYTES: u64 = 48;

/// What the network needs to know about a payload.
pub trait Payload: Clone + 'static {
    /// The kind of message.
    fn kind(&self) -> MessageKind;
    /// The size on the link, header included.
    fn bytes(&self) -> u64;
    /// A short description, for the page.
    fn summary(&self) -> String;
    /// Whether a reply reports success. True for requests.
    fn ok(&self) -> bool;
    /// Whether views, counts and events leave the message out. Faults hit it like any other.
    #[doc(hidden)]
    fn is_background(&self) -> bool {
        false
    }
}

/// Identifies a request that waits for a reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct CallId(pub u64);

/// A message with its sender, receiver and times.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Envelope<P> {
    /// The message's id. The wire sets it, as well as `sent` and `due`.
    pub id: u64,
    /// The sender.
    pub from: Endpoint,
    /// The receiver.
    pub to: Endpoint,
    /// The shard that the message is about.
    pub shard: Option<ShardId>,
    /// When the message was sent.
    pub sent: Time,
    /// When the message is due to arrive.
    pub due: Time,
    /// On a request that waits for a reply: its id.
    pub call: Option<CallId>,
    /// On a reply: the id of the request.
    pub in_reply_to: Option<CallId>,
    /// The content.
    pub payload: P,
}

impl<P> Envelope<P> {
    /// A one-way message that has not been sent yet.
    pub fn new(from: Endpoint, to: Endpoint, shard: Option<ShardId>, payload: P) -> Self {
        Self {
            id: 0,
            from,
            to,
            shard,
            sent: Time::ZERO,
            due: Time::ZERO,
            call: None,
            in_reply_to: None,
            payload,
        }
    }

    /// Whether `traffic` covers this message.
    #[doc(hidden)]
    pub fn matches(&self, traffic: &Traffic) -> bool
    where
        P: Payload,
    {
        self.from == Endpoint::Node(traffic.from)
            && self.to == Endpoint::Node(traffic.to)
            && traffic.shard.is_none_or(|shard| self.shard == Some(shard))
            && traffic.kind.is_none_or(|kind| self.payload.kind() == kind)
    }

    pub(super) fn in_reply_to(self, call: Option<CallId>) -> Self {
        Self { in_reply_to: call, ..self }
    }
}

//! Endpoints, kinds of messages, and faults of links.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::id::{ClientId, NodeId, ShardId};

/// The sender or receiver of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Endpoint {
    /// A node.
    Node(NodeId),
    /// A client.
    Client(ClientId),
    /// Placement.
    Placement,
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(node) => node.fmt(f),
            Self::Client(client) => client.fmt(f),
            Self::Placement => f.write_str("placement"),
        }
    }
}

/// The kind of a message, with its letter on the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum MessageKind {
    /// `V`: a candidate asks for a vote.
    Vote,
    /// `P`: a follower asks whether it would get votes, before it becomes a candidate.
    PreVote,
    /// `A`: a leader sends log entries.
    Append,
    /// `H`: a leader sends an append without entries.
    Heartbeat,
    /// `S`: a leader sends a snapshot.
    Snapshot,
    /// `T`: a leader transfers its leadership.
    Transfer,
    /// `W`: a client writes.
    Write,
    /// `R`: a client reads.
    Read,
    /// `I`: a follower asks its leader for a read index.
    ReadIndex,
    /// `D`: an order from placement, or a report to it.
    Placement,
}

impl fmt::Display for MessageKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Vote => "vote",
            Self::PreVote => "pre-vote",
            Self::Append => "append",
            Self::Heartbeat => "heartbeat",
            Self::Snapshot => "snapshot",
            Self::Transfer => "transfer",
            Self::Write => "write",
            Self::Read => "read",
            Self::ReadIndex => "read index",
            Self::Placement => "placement",
        })
    }
}

/// The messages from one node to another, optionally only those of one shard or one kind.
///
/// A reply has the kind of its request, except that the reply to a heartbeat counts as an append.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "LinkTraffic"))]
#[serde(deny_unknown_fields)]
pub struct Traffic {
    /// The sending node.
    pub from: NodeId,
    /// The receiving node.
    pub to: NodeId,
    /// Only messages of this shard.
    #[serde(default)]
    pub shard: Option<ShardId>,
    /// Only messages of this kind.
    #[serde(default)]
    pub kind: Option<MessageKind>,
}

impl Traffic {
    /// All messages from one node to another.
    #[must_use]
    pub fn between(from: NodeId, to: NodeId) -> Self {
        Self { from, to, shard: None, kind: None }
    }

    /// Restricts the filter to `shard`.
    #[must_use]
    pub fn of_shard(self, shard: ShardId) -> Self {
        Self { shard: Some(shard), ..self }
    }

    /// Restricts the filter to `kind`.
    #[must_use]
    pub fn of_kind(self, kind: MessageKind) -> Self {
        Self { kind: Some(kind), ..self }
    }

    /// Whether it covers all messages on the link.
    #[must_use]
    pub fn is_whole(&self) -> bool {
        self.shard.is_none() && self.kind.is_none()
    }

    /// Whether it covers all messages that `other` covers.
    pub fn includes(&self, other: &Self) -> bool {
        (self.from, self.to) == (other.from, other.to)
            && self.shard.is_none_or(|shard| other.shard == Some(shard))
            && self.kind.is_none_or(|kind| other.kind == Some(kind))
    }
}

impl fmt::Display for Traffic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} → {}", self.from, self.to)?;
        if let Some(shard) = self.shard {
            write!(f, ", {shard}")?;
        }
        if let Some(kind) = self.kind {
            write!(f, ", {kind}")?;
        }
        Ok(())
    }
}

/// Message loss, duplication and reordering on a link, as with UDP. All zero means a reliable link.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct LinkFaults {
    /// Lost messages per thousand.
    pub loss_permille: u16,
    /// Duplicated messages per thousand.
    pub duplicate_permille: u16,
    /// Maximum extra delay, drawn for each message. Later messages may overtake earlier ones.
    pub reorder_ns: u64,
}

/// The clients or placement, as peers from which a node can be cut off.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ExternalPeer {
    /// All clients.
    Clients,
    /// Placement.
    Placement,
}

impl fmt::Display for ExternalPeer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Clients => "the clients",
            Self::Placement => "placement",
        })
    }
}

impl ExternalPeer {
    /// Whether `endpoint` is one of these peers.
    pub fn is(self, endpoint: Endpoint) -> bool {
        match self {
            Self::Clients => matches!(endpoint, Endpoint::Client(_)),
            Self::Placement => endpoint == Endpoint::Placement,
        }
    }
}

//! The messages in flight and the faults of links, as plain data.

use serde::{Deserialize, Serialize};

use super::{LinkFault, Payload, SimulatedWire};
use crate::network::Envelope;
use crate::traffic::MessageKind;

/// Maximum number of messages in flight that a view describes.
pub const MESSAGE_VIEWS_MAX: usize = 200;

/// One message in flight.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Message"))]
#[serde(rename_all = "camelCase")]
pub struct MessageView {
    /// Its id, which is never reused.
    pub id: u64,
    /// Its kind.
    pub kind: MessageKind,
    /// Whether it is a reply.
    pub reply: bool,
    /// For a reply: whether the request succeeded.
    pub ok: bool,
    /// The shard that it is about; `None` for messages of placement.
    pub shard: Option<u64>,
    /// The sender: `n1`, `c1` or `placement`.
    #[cfg_attr(feature = "types", ts(type = "`n${number}` | `c${number}` | 'placement'"))]
    pub from: String,
    /// The receiver: `n1`, `c1` or `placement`.
    #[cfg_attr(feature = "types", ts(type = "`n${number}` | `c${number}` | 'placement'"))]
    pub to: String,
    /// When it was sent.
    pub sent_ns: u64,
    /// When it will arrive; `None` while it is held.
    pub due_ns: Option<u64>,
    /// Its size in bytes.
    pub bytes: u64,
    /// Its content in a few words, such as `entries 207..210, commit 206`.
    pub summary: String,
}

/// The fault of a link in one direction, or of a part of its traffic.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Link"))]
#[serde(rename_all = "camelCase")]
pub struct LinkView {
    /// The sending node.
    pub from: u16,
    /// The receiving node.
    pub to: u16,
    /// Set if only messages of this shard are affected.
    pub shard: Option<u64>,
    /// Set if only messages of this kind are affected.
    pub kind: Option<MessageKind>,
    /// Whether messages are lost.
    pub cut: bool,
    /// Whether messages are held.
    pub held: bool,
    /// Extra latency.
    pub slow_ns: u64,
    /// Lost messages per thousand.
    pub loss_permille: u16,
    /// Duplicated messages per thousand.
    pub duplicate_permille: u16,
    /// Longest random delay of a message. Later messages can overtake it.
    pub reorder_ns: u64,
}

impl<P: Payload> SimulatedWire<P> {
    /// The oldest messages in flight, at most [`MESSAGE_VIEWS_MAX`], and the total number in flight.
    #[must_use]
    pub fn message_views(&self) -> (Vec<MessageView>, u64) {
        self.in_flight(|messages| {
            let total = messages.len() as u64;
            (messages.take(MESSAGE_VIEWS_MAX).map(message_view).collect(), total)
        })
    }

    /// The messages in flight that [`message_views`](Self::message_views) leaves out as background.
    #[must_use]
    pub fn background_views(&self) -> Vec<MessageView> {
        let state = self.0.state.borrow();
        let hidden = state.in_flight.values().filter(|f| f.envelope.payload.is_background());
        hidden
            .take(MESSAGE_VIEWS_MAX)
            .map(|f| message_view((&f.envelope, f.timer.is_none())))
            .collect()
    }

    /// The faults of all links.
    #[must_use]
    pub fn link_views(&self) -> Vec<LinkView> {
        self.link_faults().into_iter().map(link_view).collect()
    }
}

fn message_view<P: Payload>((e, held): (&Envelope<P>, bool)) -> MessageView {
    MessageView {
        id: e.id,
        kind: e.payload.kind(),
        reply: e.in_reply_to.is_some(),
        ok: e.payload.ok(),
        shard: e.shard.map(|s| s.0),
        from: e.from.to_string(),
        to: e.to.to_string(),
        sent_ns: e.sent.as_nanos(),
        due_ns: (!held).then_some(e.due.as_nanos()),
        bytes: e.payload.bytes(),
        summary: e.payload.summary(),
    }
}

fn link_view(LinkFault { traffic, cut, held, slow_ns, lossy }: LinkFault) -> LinkView {
    LinkView {
        from: traffic.from.0,
        to: traffic.to.0,
        shard: traffic.shard.map(|s| s.0),
        kind: traffic.kind,
        cut,
        held,
        slow_ns,
        loss_permille: lossy.loss_permille,
        duplicate_permille: lossy.duplicate_permille,
        reorder_ns: lossy.reorder_ns,
    }
}

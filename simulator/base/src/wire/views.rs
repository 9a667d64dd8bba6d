//! The messages in flight and the faults of links, as the page draws them.

use super::{LinkFault, Payload, SimulatedWire};
use crate::network::Envelope;
use crate::view::{LinkView, MessageView, View};

impl<P: Payload> SimulatedWire<P> {
    /// The oldest messages in flight, at most [`View::MESSAGES_MAX`], and the number of all.
    #[must_use]
    pub fn message_views(&self) -> (Vec<MessageView>, u64) {
        self.in_flight(|messages| {
            let total = messages.len() as u64;
            (messages.take(View::MESSAGES_MAX).map(message_view).collect(), total)
        })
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

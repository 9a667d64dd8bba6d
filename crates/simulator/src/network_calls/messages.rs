//! The requests and replies of calls, as messages for the page. They carry nothing: the bytes travel in sockets.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::time::Duration;

use shardscope_runtime::event::{DropReason, EventKind};
use shardscope_runtime::id::{NodeId, ShardId};
use shardscope_runtime::runtime::{Runtime, Time};
use shardscope_runtime::trace::Trace;
use shardscope_runtime::traffic::Endpoint;
use shardscope_runtime::wire::MessageView;

use super::Channel;
use crate::message::{Content, LATENCY_NS};

/// The ids of the clients' messages stay below it.
const FIRST_ID: u64 = 1_000_000_000;
const LOOPBACK: Duration = Duration::from_micros(20);
/// A message that is this late is shown as held.
const OVERDUE: Duration = Duration::from_millis(1);

/// The messages in flight.
pub(super) struct Messages {
    runtime: Runtime,
    trace: Trace,
    next_id: Cell<u64>,
    in_flight: RefCell<BTreeMap<u64, Message>>,
    latencies: RefCell<BTreeMap<(u16, u16), Duration>>,
}

struct Message {
    channel: Channel,
    content: Content,
    is_reply: bool,
    sent: Time,
}

impl Messages {
    pub(super) fn new(runtime: Runtime, trace: Trace) -> Self {
        Self {
            runtime,
            trace,
            next_id: Cell::new(FIRST_ID),
            in_flight: RefCell::default(),
            latencies: RefCell::default(),
        }
    }

    pub(super) fn latency(&self, from: u16, to: u16) -> Duration {
        *self.latencies.borrow_mut().entry((from, to)).or_insert_with(|| {
            let ((low, high), mut rng) =
                (LATENCY_NS, self.runtime.rng("latency", &[from.into(), to.into()]));
            if from == to { LOOPBACK } else { Duration::from_nanos(low + rng.below(high - low)) }
        })
    }

    pub(super) fn send(&self, channel: Channel, content: Content, is_reply: bool) -> u64 {
        let id = self.next_id.replace(self.next_id.get() + 1);
        let ([from, to], shard) = (ends(channel), Some(ShardId::GROUP));
        let (kind, bytes) = (channel.kind, content.bytes().try_into().unwrap_or(u32::MAX));
        self.trace.record(EventKind::MessageSent {
            id,
            kind,
            reply: is_reply,
            shard,
            from,
            to,
            bytes,
        });
        let message = Message { channel, content, is_reply, sent: self.runtime.now() };
        self.in_flight.borrow_mut().insert(id, message);
        id
    }

    pub(super) fn deliver(&self, id: u64) {
        if let Some(Message { channel, is_reply: reply, .. }) =
            self.in_flight.borrow_mut().remove(&id)
        {
            let ([from, to], kind, shard) = (ends(channel), channel.kind, Some(ShardId::GROUP));
            self.trace.record(EventKind::MessageDelivered { id, kind, reply, shard, from, to });
        }
    }

    pub(super) fn drop(&self, id: u64) {
        if let Some(Message { is_reply, .. }) = self.in_flight.borrow_mut().remove(&id) {
            let reason = if is_reply { DropReason::TooLate } else { DropReason::Lost };
            self.trace.record(EventKind::MessageDropped { id, reason });
        }
    }

    pub(super) fn views(&self) -> Vec<MessageView> {
        let view = |(id, Message { channel, content, is_reply, sent }): (&u64, &Message)| {
            let [from, to] = ends(*channel).map(|end| end.to_string());
            let due = *sent + self.latency(channel.from, channel.to);
            let now = self.runtime.now();
            MessageView {
                id: *id,
                kind: channel.kind,
                reply: *is_reply,
                ok: true,
                shard: Some(ShardId::GROUP.0),
                from,
                to,
                sent_ns: sent.as_nanos(),
                due_ns: (now < due + OVERDUE).then_some(due.max(now).as_nanos()),
                bytes: content.bytes(),
                summary: content.summary(),
            }
        };
        self.in_flight.borrow().iter().map(view).collect()
    }
}

fn ends(Channel { from, to, .. }: Channel) -> [Endpoint; 2] {
    [from, to].map(|node| Endpoint::Node(NodeId(node)))
}

//! The messages of a period, as a space-time diagram shows them: sender, receiver,
//! and both times.

use std::ops::RangeInclusive;

use litemap::LiteMap;

use super::RunLog;
use crate::event::{Event, EventKind};
use crate::history::Activities;
use crate::traffic::{Endpoint, MessageKind};
use crate::view::{EventView, MessageDiagram, SentMessageView};

/// Maximum number of messages and events in one diagram. The latest ones are kept.
const MESSAGES_MAX: usize = 600;
const EVENTS_MAX: usize = 300;
/// More messages than this cannot be told apart in a diagram, so routine ones are hidden.
const UNFOLDED_MAX: usize = 300;

/// The messages, in the order in which they were sent.
#[derive(Default)]
pub(crate) struct SentMessages {
    pub(crate) list: Vec<SentMessageView>,
    /// For each message in flight, its position in the list.
    in_flight: LiteMap<u64, usize>,
}

impl SentMessages {
    /// Adds the next event. Returns the position of the message that it adds or changes.
    pub(crate) fn note(&mut self, event: &Event) -> Option<usize> {
        let time_ns = event.time.as_nanos();
        let last = self.list.len();
        match event.kind {
            EventKind::MessageSent { id, kind, reply, shard, from, to, .. } => {
                let is_routine = match kind {
                    // A node's heartbeat is neither an order nor a lookup.
                    MessageKind::Placement => shard.is_none() && !has_client([from, to]),
                    MessageKind::Append | MessageKind::Heartbeat | MessageKind::ReadIndex => true,
                    _ => has_client([from, to]),
                };
                self.in_flight.insert(id, last);
                self.list.push(SentMessageView {
                    seq: event.seq,
                    kind,
                    reply,
                    shard: shard.map(|shard| shard.0),
                    from: from.to_string(),
                    to: to.to_string(),
                    is_routine,
                    sent_ns: time_ns,
                    ended_ns: None,
                    arrived: None,
                });
                Some(last)
            }
            EventKind::MessageDuplicated { id, copy } => {
                let original = self.list[*self.in_flight.get(&id)?].clone();
                self.in_flight.insert(copy, last);
                self.list.push(original);
                Some(last)
            }
            EventKind::MessageDelivered { id, .. } | EventKind::MessageDropped { id, .. } => {
                let at = self.in_flight.remove(&id)?;
                let is_delivered = matches!(event.kind, EventKind::MessageDelivered { .. });
                self.list[at].ended_ns = Some(time_ns);
                self.list[at].arrived = is_delivered.then_some(event.seq);
                Some(at)
            }
            _ => None,
        }
    }
}

impl RunLog {
    /// The messages of a period, in nanoseconds. If there are many, only the rare kinds are listed.
    /// `www/engine/film.js` does the same with a film.
    #[must_use]
    pub fn message_diagram(
        &self,
        period: &RangeInclusive<u64>,
        activities: &Activities,
    ) -> MessageDiagram {
        let mut sent = SentMessages::default();
        self.trace.for_each_since(0, |event| _ = sent.note(event));
        let mut messages = sent.list;
        messages.retain(|message| overlaps(period, message.sent_ns, message.ended_ns));
        let all = messages.len();
        if all > UNFOLDED_MAX {
            messages.retain(|message| !message.is_routine);
        }
        let folded = all - messages.len();
        let dropped = messages.drain(..messages.len().saturating_sub(MESSAGES_MAX)).next_back();
        let oldest = self.trace.since(0, 1).pop().filter(|oldest| oldest.seq > 1);
        let complete_from_ns =
            dropped.map(|last| last.sent_ns).or(oldest.map(|e| e.time.as_nanos())).unwrap_or(0);
        let activities =
            activities.iter().filter(|one| overlaps(period, one.from_ns, one.to_ns)).collect();
        let mut events = self.trace.major_since(0, usize::MAX);
        events
            .retain(|event| event.kind.node().is_some() && period.contains(&event.time.as_nanos()));
        let events =
            events[events.len().saturating_sub(EVENTS_MAX)..].iter().map(EventView::from).collect();
        let (from_ns, to_ns) = (*period.start(), *period.end());
        MessageDiagram { from_ns, to_ns, messages, events, folded, complete_from_ns, activities }
    }
}

pub(super) fn has_client(ends: [Endpoint; 2]) -> bool {
    ends.iter().any(|it| matches!(it, Endpoint::Client(_)))
}

fn overlaps(period: &RangeInclusive<u64>, from_ns: u64, to_ns: Option<u64>) -> bool {
    from_ns <= *period.end() && to_ns.is_none_or(|ns| ns >= *period.start())
}

//! Counts the messages sent, by kind.

use litemap::LiteMap;

use crate::event::{Event, EventKind};
use crate::traffic::MessageKind;
use crate::view::TrafficView;

/// Number of messages and bytes of each kind.
#[derive(Default)]
pub struct TrafficCounts(LiteMap<MessageKind, (u64, u64)>);

impl TrafficCounts {
    /// Adds the next event.
    pub fn note(&mut self, event: &Event) {
        if let EventKind::MessageSent { kind, bytes, .. } = event.kind {
            let (messages, sent) = self.0.entry(kind).or_default();
            *messages += 1;
            *sent += u64::from(bytes);
        }
    }

    /// What was sent, by kind.
    #[must_use]
    pub fn views(&self) -> Vec<TrafficView> {
        let view = |(kind, (messages, bytes)): (&MessageKind, &(u64, u64))| TrafficView {
            kind: *kind,
            messages: *messages,
            bytes: *bytes,
        };
        self.0.iter().map(view).collect()
    }
}

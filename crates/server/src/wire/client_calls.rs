//! Ends the calls of clients at once when their connection is down. Otherwise a client would wait for a timeout at a node
//! that has stopped, although the new leader is ready.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;

use shardscope_core::message::Message;
use shardscope_core::network::{CallId, Envelope};

/// How many calls a link remembers. Older ones have been answered, or time out.
const CALLS_MAX: usize = 1_024;

/// The latest calls that were sent over one link, by clients or for them.
#[derive(Default)]
pub(super) struct ClientCalls {
    recent: RefCell<VecDeque<CallId>>,
    is_down: Cell<bool>,
}

impl ClientCalls {
    /// Notes a message that is about to be sent. Returns its call if that must fail instead.
    pub(super) fn note(&self, envelope: &Envelope<Message>) -> Option<CallId> {
        let is_for_client = matches!(
            envelope.payload,
            Message::Request(_) | Message::Retry(_) | Message::Forward(_) | Message::Locate(_)
        );
        let call = envelope.call.filter(|_| is_for_client)?;
        if self.is_down.get() {
            return Some(call);
        }
        let mut recent = self.recent.borrow_mut();
        recent.truncate(CALLS_MAX - 1);
        recent.push_front(call);
        None
    }

    pub(super) fn connect(&self) {
        self.is_down.set(false);
    }

    /// Returns the calls that may still be waiting.
    pub(super) fn disconnect(&self) -> VecDeque<CallId> {
        self.is_down.set(true);
        self.recent.take()
    }
}

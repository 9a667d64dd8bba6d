//! Notes what no event says: whether a reply accepts its request, and which log entries are written.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

use futures::channel::oneshot;
use shardscope_core::disk::{FlushCallback, Medium, RowChange};
use shardscope_core::id::ReplicaId;
use shardscope_core::message::Message;
use shardscope_core::network::{Envelope, Wire};
use shardscope_core::raft::types::{LogId, Row, RowKey};
use shardscope_core::traffic::MessageKind;

/// A handle on what has passed since it was last read; cheap to clone. Its reader empties it after each step.
#[derive(Clone, Default)]
pub(crate) struct Tap(Rc<RefCell<Passed>>);

#[derive(Default)]
struct Passed {
    replies: VecDeque<bool>,
    entries: Vec<(ReplicaId, LogId)>,
}

/// A wire or a medium with a tap.
pub(super) struct Tapped<T>(pub(super) T, pub(super) Tap);

impl Tap {
    /// Whether the oldest unread reply to an AppendEntries or a RequestVote accepts it. Each has an event, in this order.
    pub(crate) fn next_reply(&self) -> Option<bool> {
        self.0.borrow_mut().replies.pop_front()
    }

    /// Passes on each entry that a replica has written since the last call.
    pub(crate) fn read_entries(&self, mut read: impl FnMut(ReplicaId, LogId)) {
        self.0.borrow_mut().entries.drain(..).for_each(|(replica, id)| read(replica, id));
    }
}

impl<T: Wire<Message>> Wire<Message> for Tapped<T> {
    fn carry(&self, envelope: Envelope<Message>) {
        if let Message::RaftReply(reply) = &envelope.payload
            && matches!(reply.kind(), MessageKind::Append | MessageKind::Vote)
        {
            self.1.0.borrow_mut().replies.push_back(reply.ok());
        }
        self.0.carry(envelope);
    }
}

impl<T: Medium<RowKey, Row>> Medium<RowKey, Row> for Tapped<T> {
    fn write(&self, changes: &[RowChange<RowKey, Row>]) {
        for change in changes {
            if let RowChange::Put(key, Row::Entry(entry)) = change {
                self.1.0.borrow_mut().entries.push((key.replica, entry.log_id));
            }
        }
        self.0.write(changes);
    }

    fn flush(&self, awaited: bool, done: FlushCallback) -> bool {
        self.0.flush(awaited, done)
    }

    fn crashed(&self) {
        self.0.crashed();
    }

    fn write_in_background(&self, key: &RowKey, row: &Row) -> Option<oneshot::Receiver<()>> {
        self.0.write_in_background(key, row)
    }
}

//! The queue of frames to one process. It fills while there is no connection, or while the other side reads slowly.

use std::cell::RefCell;
use std::collections::VecDeque;

use bytes::Bytes;
use tokio::sync::Notify;

use crate::frame::{FRAME_BYTES_MAX, Frame};

/// Maximum number of queued frames: about one second of a busy node's traffic to one peer. Older requests have timed
/// out.
const FRAMES_MAX: usize = 16_384;

/// Maximum size of the queue. A frame of the maximum length always fits.
const BYTES_MAX: usize = 2 * FRAME_BYTES_MAX;

/// A bounded queue of frames. When it is full, it drops the oldest ones.
#[derive(Default)]
pub(crate) struct Outbox {
    queue: RefCell<Queue>,
    not_empty: Notify,
}

#[derive(Default)]
struct Queue {
    short: VecDeque<Bytes>,
    /// Frames that are not encoded yet, and their lengths.
    long: VecDeque<(Frame, usize)>,
    /// The length of all frames.
    bytes: usize,
}

impl Outbox {
    /// Adds an encoded frame, and drops the oldest ones if there are too many.
    pub(crate) fn push(&self, frame: Bytes) {
        let queue = &mut *self.queue.borrow_mut();
        queue.bytes += frame.len();
        queue.short.push_back(frame);
        queue.limit();
        self.not_empty.notify_one();
    }

    /// Adds a long frame, such as a snapshot, which is encoded only while it is being sent. Until then, it shares
    /// memory with the shard, and keeps alive any data that the shard replaces.
    pub(super) fn push_long(&self, frame: Frame, length: usize) {
        let queue = &mut *self.queue.borrow_mut();
        queue.bytes += length;
        queue.long.push_back((frame, length));
        queue.limit();
        self.not_empty.notify_one();
    }

    /// Removes the next encoded frame.
    pub(super) fn pop(&self) -> Option<Bytes> {
        self.queue.borrow_mut().pop()
    }

    /// Removes the next long frame.
    pub(super) fn pop_long(&self) -> Option<Frame> {
        self.queue.borrow_mut().pop_long()
    }

    /// Whether everything has been handed to the connection.
    pub(crate) fn is_empty(&self) -> bool {
        let queue = self.queue.borrow();
        queue.short.is_empty() && queue.long.is_empty()
    }

    /// Waits until a frame has been added. The queue may be empty again by then.
    pub(super) async fn pushed(&self) {
        self.not_empty.notified().await;
    }
}

impl Queue {
    fn pop(&mut self) -> Option<Bytes> {
        let frame = self.short.pop_front()?;
        self.bytes -= frame.len();
        Some(frame)
    }

    fn pop_long(&mut self) -> Option<Frame> {
        let (frame, length) = self.long.pop_front()?;
        self.bytes -= length;
        Some(frame)
    }

    fn limit(&mut self) {
        while self.short.len() > FRAMES_MAX {
            self.pop();
        }
        while self.bytes > BYTES_MAX {
            if self.pop_long().is_none() {
                self.pop();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_full_outbox_drops_the_oldest_frames() {
        let outbox = Outbox::default();
        for i in 0..=FRAMES_MAX {
            outbox.push(Bytes::from(i.to_le_bytes().to_vec()));
        }
        assert_eq!(outbox.pop().expect("it is not empty"), 1_usize.to_le_bytes()[..]);
        let large = Bytes::from(vec![0; FRAME_BYTES_MAX]);
        (0..3).for_each(|_| outbox.push(large.clone()));
        assert_eq!(std::iter::from_fn(|| outbox.pop()).collect::<Vec<_>>(), [large.clone(), large]);
        for at in 0..3 {
            outbox.push_long(Frame::SlowDisk(Duration::from_secs(at)), FRAME_BYTES_MAX);
        }
        let left: Vec<Frame> = std::iter::from_fn(|| outbox.pop_long()).collect();
        assert!(matches!(left[..], [Frame::SlowDisk(first), _] if first.as_secs() == 1));
        assert!(outbox.is_empty());
    }
}

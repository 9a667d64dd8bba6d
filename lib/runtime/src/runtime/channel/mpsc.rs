//! A bounded channel with many senders and one receiver. Senders wait for room in order of arrival.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::fmt;
use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};

use super::semaphore::{Acquire, Semaphore};
use super::waker_slot::WakerSlot;

/// Sends messages. Dropping the last sender closes the channel.
pub struct Sender<T>(Rc<Channel<T>>);

/// A handle that can be upgraded to a [`Sender`] while another sender exists.
pub struct WeakSender<T>(Rc<Channel<T>>);

/// Receives messages.
pub struct Receiver<T>(Rc<Channel<T>>);

struct Channel<T> {
    messages: RefCell<VecDeque<T>>,
    /// One permit for each free place in the channel.
    room: Semaphore,
    senders: Cell<usize>,
    receiver: WakerSlot,
}

/// Why there was no message to receive.
#[derive(Copy, Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum TryRecvError {
    /// The channel is empty now.
    #[error("the channel is empty")]
    Empty,
    /// The channel is empty and all senders are gone.
    #[error("the channel is empty and has no senders")]
    Closed,
}

/// A channel with room for `capacity` messages, at least one.
pub fn channel<T>(capacity: usize) -> (Sender<T>, Receiver<T>) {
    assert!(capacity > 0, "a channel needs room for at least one message");
    let channel = Rc::new(Channel {
        messages: RefCell::default(),
        room: Semaphore::new(capacity),
        senders: Cell::new(1),
        receiver: WakerSlot::default(),
    });
    (Sender(channel.clone()), Receiver(channel))
}

impl<T> Sender<T> {
    /// Waits for room, then sends the message. Returns the message if the receiver is gone.
    pub fn send(&self, message: T) -> Sending<'_, T> {
        Sending { channel: &self.0, room: self.0.room.acquire(), message: Some(message) }
    }

    /// A handle that does not keep the channel open.
    pub fn downgrade(&self) -> WeakSender<T> {
        WeakSender(self.0.clone())
    }
}

/// The future of [`Sender::send`].
#[must_use = "nothing is sent before it is polled"]
pub struct Sending<'a, T> {
    channel: &'a Channel<T>,
    room: Acquire<'a>,
    message: Option<T>,
}

/// The message is never pinned.
impl<T> Unpin for Sending<'_, T> {}

impl<T> Future for Sending<'_, T> {
    type Output = Result<(), T>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<(), T>> {
        let Poll::Ready(has_room) = Pin::new(&mut self.room).poll(cx) else { return Poll::Pending };
        let message = self.message.take().expect("a future is not polled after it has completed");
        Poll::Ready(if has_room {
            self.channel.push(message);
            Ok(())
        } else {
            Err(message)
        })
    }
}

impl<T> Channel<T> {
    fn push(&self, message: T) {
        self.messages.borrow_mut().push_back(message);
        self.receiver.wake();
    }
}

impl<T> Clone for Sender<T> {
    fn clone(&self) -> Self {
        self.0.senders.set(self.0.senders.get() + 1);
        Sender(self.0.clone())
    }
}

impl<T> Drop for Sender<T> {
    fn drop(&mut self) {
        let senders = self.0.senders.get() - 1;
        self.0.senders.set(senders);
        if senders == 0 {
            self.0.receiver.wake();
        }
    }
}

impl<T> WeakSender<T> {
    /// A sender, unless all senders are gone.
    pub fn upgrade(&self) -> Option<Sender<T>> {
        let senders = self.0.senders.get();
        (senders > 0).then(|| {
            self.0.senders.set(senders + 1);
            Sender(self.0.clone())
        })
    }
}

impl<T> Clone for WeakSender<T> {
    fn clone(&self) -> Self {
        WeakSender(self.0.clone())
    }
}

impl<T> Receiver<T> {
    /// Waits for the next message. Returns `None` when the channel is empty and all senders are
    /// gone.
    pub fn recv(&mut self) -> impl Future<Output = Option<T>> {
        poll_fn(|cx| self.poll_recv(cx))
    }

    /// The next message, if there is one now.
    pub(crate) fn try_recv(&mut self) -> Result<T, TryRecvError> {
        let message = self.0.messages.borrow_mut().pop_front();
        match message {
            Some(message) => {
                self.0.room.release();
                Ok(message)
            }
            None if self.0.senders.get() == 0 => Err(TryRecvError::Closed),
            None => Err(TryRecvError::Empty),
        }
    }

    fn poll_recv(&mut self, cx: &mut Context<'_>) -> Poll<Option<T>> {
        match self.try_recv() {
            Ok(message) => Poll::Ready(Some(message)),
            Err(TryRecvError::Closed) => Poll::Ready(None),
            Err(TryRecvError::Empty) => {
                self.0.receiver.wait(cx.waker());
                Poll::Pending
            }
        }
    }
}

/// Rejects all waiting senders and drops the unread messages.
impl<T> Drop for Receiver<T> {
    fn drop(&mut self) {
        self.0.room.close();
        let unread = self.0.messages.take();
        drop(unread);
    }
}

impl<T> fmt::Debug for Sender<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("mpsc::Sender").finish_non_exhaustive()
    }
}

impl<T> fmt::Debug for Receiver<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("mpsc::Receiver").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::sync::Arc;

    use super::super::testing::{WakeCounter, poll};
    use super::*;

    /// Sends a message if there is room now.
    fn send_now<T>(sender: &Sender<T>, message: T) -> Poll<Result<(), T>> {
        poll(&mut pin!(sender.send(message)))
    }

    #[test]
    fn messages_arrive_in_order_and_wake_the_receiver_once_per_wait() {
        let counter = Arc::new(WakeCounter::default());
        let (sender, mut receiver) = channel(3);
        assert!(counter.poll(&mut pin!(receiver.recv())).is_pending());
        for message in [1, 2, 3] {
            assert_eq!(send_now(&sender, message), Poll::Ready(Ok(())));
        }
        assert_eq!(counter.take_count(), 1);
        assert!(send_now(&sender, 4).is_pending());
        for message in [1, 2, 3] {
            assert_eq!(poll(&mut pin!(receiver.recv())), Poll::Ready(Some(message)));
        }
        assert_eq!(receiver.try_recv(), Err(TryRecvError::Empty));
        drop(sender);
        assert_eq!(receiver.try_recv(), Err(TryRecvError::Closed));
    }

    #[test]
    fn senders_wait_for_room_in_order() {
        let counter = Arc::new(WakeCounter::default());
        let (sender, mut receiver) = channel(1);
        assert_eq!(send_now(&sender, "first"), Poll::Ready(Ok(())));
        let mut waiting = Box::pin(sender.send("second"));
        assert!(counter.poll(&mut waiting).is_pending());

        assert_eq!(receiver.try_recv(), Ok("first"));
        assert_eq!(counter.take_count(), 1);
        assert!(send_now(&sender, "third").is_pending());
        assert_eq!(counter.poll(&mut waiting), Poll::Ready(Ok(())));
        assert_eq!(receiver.try_recv(), Ok("second"));
    }

    #[test]
    fn a_cancelled_send_leaves_its_room_to_others() {
        let (sender, mut receiver) = channel(1);
        assert_eq!(send_now(&sender, 1), Poll::Ready(Ok(())));
        let mut given_up = Box::pin(sender.send(2));
        assert!(poll(&mut given_up).is_pending());
        assert_eq!(receiver.try_recv(), Ok(1));
        drop(given_up);
        assert_eq!(send_now(&sender, 3), Poll::Ready(Ok(())));
    }

    #[test]
    fn dropping_the_receiver_rejects_senders_and_drops_unread_messages() {
        let counter = Arc::new(WakeCounter::default());
        let (sender, receiver) = channel(1);
        let unread = Rc::new(());
        assert_eq!(send_now(&sender, unread.clone()), Poll::Ready(Ok(())));
        let mut waiting = Box::pin(sender.send(Rc::new(())));
        assert!(counter.poll(&mut waiting).is_pending());
        drop(receiver);
        assert_eq!(counter.take_count(), 1);
        assert!(matches!(poll(&mut waiting), Poll::Ready(Err(_))));
        assert!(matches!(send_now(&sender, Rc::new(())), Poll::Ready(Err(_))));
        assert_eq!(Rc::strong_count(&unread), 1);
    }

    #[test]
    fn a_weak_sender_can_be_upgraded_only_while_a_sender_exists() {
        let counter = Arc::new(WakeCounter::default());
        let (sender, mut receiver) = channel::<u32>(1);
        let weak = sender.downgrade().clone();
        drop(sender);
        assert!(weak.upgrade().is_none());
        assert_eq!(counter.poll(&mut pin!(receiver.recv())), Poll::Ready(None));

        let (sender, mut receiver) = channel::<u32>(1);
        assert!(counter.poll(&mut pin!(receiver.recv())).is_pending());
        let upgraded = sender.downgrade().upgrade().expect("there is a sender");
        drop(sender);
        assert_eq!(counter.take_count(), 0);
        drop(upgraded);
        assert_eq!(counter.take_count(), 1, "the last sender is gone");
    }
}

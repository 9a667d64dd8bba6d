//! A channel that holds only the latest value.
//!
//! Slow receivers skip intermediate values. Waiting receivers are woken in the order of their
//! slots. openraft publishes its metrics and progress through these channels.

use std::cell::{Cell, Ref, RefCell};
use std::fmt;
use std::future::Future;
use std::mem;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use super::Closed;
use super::waker_slot::WakerSlot;

/// Changes the value. Dropping the last sender tells the receivers that no change will follow.
pub struct Sender<T>(Rc<Channel<T>>);

/// Reads the value and waits for changes.
pub struct Receiver<T> {
    channel: Rc<Channel<T>>,
    /// The latest version that it has seen.
    seen: u64,
    /// Index of its slot. Set when it first has to wait.
    slot: Option<usize>,
}

struct Channel<T> {
    value: RefCell<T>,
    /// Number of changes so far.
    version: Cell<u64>,
    senders: Cell<usize>,
    receivers: Cell<usize>,
    slots: RefCell<Vec<ReceiverSlot>>,
}

/// The waker of one receiver.
#[derive(Default)]
struct ReceiverSlot {
    taken: bool,
    waiter: WakerSlot,
}

/// In tokio, this would deadlock.
const BORROWED: &str = "a reference to a watched value is held while the value is being changed";

/// A channel with an initial value, which counts as seen.
pub fn channel<T>(initial: T) -> (Sender<T>, Receiver<T>) {
    let channel = Rc::new(Channel {
        value: RefCell::new(initial),
        version: Cell::new(0),
        senders: Cell::new(1),
        receivers: Cell::new(1),
        slots: RefCell::default(),
    });
    let receiver = Receiver { channel: channel.clone(), seen: 0, slot: None };
    (Sender(channel), receiver)
}

impl<T> Sender<T> {
    /// Changes the value. Returns the new value if there are no receivers.
    pub fn send(&self, mut value: T) -> Result<(), T> {
        if self.0.receivers.get() == 0 {
            return Err(value);
        }
        mem::swap(&mut *self.0.value.try_borrow_mut().expect(BORROWED), &mut value);
        self.0.changed();
        Ok(())
    }

    /// Lets `modify` change the value in place. Notifies the receivers if `modify` returns true.
    pub fn send_if_modified(&self, modify: impl FnOnce(&mut T) -> bool) -> bool {
        let modified = modify(&mut *self.0.value.try_borrow_mut().expect(BORROWED));
        if modified {
            self.0.changed();
        }
        modified
    }

    /// Borrows the value. It must not change while it is borrowed.
    pub fn borrow(&self) -> Ref<'_, T> {
        self.0.value.borrow()
    }

    /// A receiver that has seen the current value.
    pub fn subscribe(&self) -> Receiver<T> {
        Receiver::new(&self.0, self.0.version.get())
    }
}

impl<T> Channel<T> {
    fn changed(&self) {
        self.version.set(self.version.get() + 1);
        self.wake_waiting();
    }

    fn wake_waiting(&self) {
        // The table must not be borrowed while a waker runs.
        let slots = self.slots.borrow().len();
        for slot in 0..slots {
            let waker = self.slots.borrow()[slot].waiter.take();
            if let Some(waker) = waker {
                waker.wake_by_ref();
                self.slots.borrow()[slot].waiter.keep(waker);
            }
        }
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
            self.0.wake_waiting();
        }
    }
}

impl<T> Receiver<T> {
    fn new(channel: &Rc<Channel<T>>, seen: u64) -> Receiver<T> {
        channel.receivers.set(channel.receivers.get() + 1);
        Receiver { channel: channel.clone(), seen, slot: None }
    }

    /// Waits for a value that this receiver has not seen, and marks it as seen. Fails when all
    /// senders are gone.
    pub fn changed(&mut self) -> Changed<'_, T> {
        Changed { receiver: self }
    }

    /// Borrows the value. It must not change while it is borrowed.
    pub fn borrow(&self) -> Ref<'_, T> {
        self.channel.value.borrow()
    }

    /// Borrows the value and marks it as seen.
    pub fn borrow_and_update(&mut self) -> Ref<'_, T> {
        self.seen = self.channel.version.get();
        self.channel.value.borrow()
    }

    fn wait(&mut self, waker: &Waker) {
        let mut slots = self.channel.slots.borrow_mut();
        let slot = *self.slot.get_or_insert_with(|| {
            slots.iter().position(|slot| !slot.taken).unwrap_or_else(|| {
                slots.push(ReceiverSlot::default());
                slots.len() - 1
            })
        });
        slots[slot].taken = true;
        slots[slot].waiter.wait(waker);
    }

    fn stop_waiting(&self) {
        if let Some(slot) = self.slot {
            self.channel.slots.borrow()[slot].waiter.stop();
        }
    }
}

/// The clone has seen what the original has seen.
impl<T> Clone for Receiver<T> {
    fn clone(&self) -> Self {
        Receiver::new(&self.channel, self.seen)
    }
}

impl<T> Drop for Receiver<T> {
    fn drop(&mut self) {
        self.channel.receivers.set(self.channel.receivers.get() - 1);
        if let Some(slot) = self.slot {
            let left = mem::take(&mut self.channel.slots.borrow_mut()[slot]);
            drop(left);
        }
    }
}

/// The future of [`Receiver::changed`].
#[must_use = "it only waits when it is polled"]
pub struct Changed<'a, T> {
    receiver: &'a mut Receiver<T>,
}

impl<T> Future for Changed<'_, T> {
    type Output = Result<(), Closed>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let receiver = &mut *self.receiver;
        let version = receiver.channel.version.get();
        if receiver.seen != version {
            receiver.seen = version;
            return Poll::Ready(Ok(()));
        }
        if receiver.channel.senders.get() == 0 {
            return Poll::Ready(Err(Closed));
        }
        receiver.wait(cx.waker());
        Poll::Pending
    }
}

impl<T> Drop for Changed<'_, T> {
    fn drop(&mut self) {
        self.receiver.stop_waiting();
    }
}

impl<T> fmt::Debug for Sender<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("watch::Sender").finish_non_exhaustive()
    }
}

impl<T> fmt::Debug for Receiver<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("watch::Receiver").field("seen", &self.seen).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::super::testing::{WakeCounter, poll};
    use super::*;

    #[test]
    fn a_receiver_sees_the_latest_value_once() {
        let (sender, mut receiver) = channel(0);
        assert!(poll(&mut receiver.changed()).is_pending(), "the initial value counts as seen");
        sender.send(1).expect("there is a receiver");
        sender.send(2).expect("there is a receiver");
        assert_eq!(poll(&mut receiver.changed()), Poll::Ready(Ok(())));
        assert_eq!(*receiver.borrow(), 2);
        assert!(poll(&mut receiver.changed()).is_pending());
        sender.send(3).expect("there is a receiver");
        assert_eq!(*receiver.borrow_and_update(), 3);
        assert!(poll(&mut receiver.changed()).is_pending());
    }

    #[test]
    fn every_waiting_receiver_is_woken_once() {
        let counters = [(); 3].map(|()| Arc::new(WakeCounter::default()));
        let (sender, first) = channel(0);
        let mut receivers = [first.clone(), sender.subscribe(), first];
        for (receiver, counter) in receivers.iter_mut().zip(&counters) {
            assert!(counter.poll(&mut receiver.changed()).is_pending());
        }
        sender.send(1).expect("there is a receiver");
        assert_eq!(
            counters.each_ref().map(|counter| counter.take_count()),
            [0, 0, 0],
            "none waits any more"
        );

        let [one, two, three] = &mut receivers;
        one.borrow_and_update();
        two.borrow_and_update();
        let (mut waiting, mut also_waiting) = (one.changed(), two.changed());
        assert!(counters[0].poll(&mut waiting).is_pending());
        assert!(counters[1].poll(&mut also_waiting).is_pending());
        assert!(sender.send_if_modified(|_| true));
        assert!(!sender.send_if_modified(|_| false));
        assert_eq!(counters.each_ref().map(|counter| counter.take_count()), [1, 1, 0]);
        assert!(poll(&mut three.changed()).is_ready());
    }

    #[test]
    fn the_last_sender_ends_the_wait_after_its_value_was_seen() {
        let counter = Arc::new(WakeCounter::default());
        let (sender, mut receiver) = channel(0);
        let mut unseen = receiver.clone();
        let other = sender.clone();
        sender.send(1).expect("there is a receiver");
        receiver.borrow_and_update();
        drop(sender);
        let mut waiting = receiver.changed();
        assert!(counter.poll(&mut waiting).is_pending());
        drop(other);
        assert_eq!(counter.take_count(), 1);
        assert_eq!(poll(&mut waiting), Poll::Ready(Err(Closed)));
        assert_eq!(poll(&mut unseen.changed()), Poll::Ready(Ok(())));
        assert_eq!(poll(&mut unseen.changed()), Poll::Ready(Err(Closed)));
    }

    #[test]
    fn send_without_receivers_returns_the_value() {
        let (sender, receiver) = channel(0);
        drop(receiver);
        assert_eq!(sender.send(1), Err(1));
        assert_eq!(*sender.borrow(), 0);
        let receiver = sender.subscribe();
        assert_eq!(sender.send(2), Ok(()));
        assert_eq!(*receiver.borrow(), 2);
    }

    #[test]
    fn slots_are_reused() {
        let (sender, receiver) = channel(0);
        for _ in 0..1_000 {
            let mut passing = receiver.clone();
            assert!(poll(&mut passing.changed()).is_pending());
        }
        assert_eq!(sender.0.slots.borrow().len(), 1);
    }

    #[test]
    #[should_panic(expected = "is held while the value is being changed")]
    fn changing_a_borrowed_value_panics() {
        let (sender, receiver) = channel(0);
        let _held = receiver.borrow();
        sender.send(1).expect("there is a receiver");
    }
}

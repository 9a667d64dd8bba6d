//! Connects a disk of the layer to a store.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use futures::channel::oneshot;
use shardscope_core::disk::{FlushCallback, Medium, RowChange};
use shardscope_core::runtime::Owner;
use tokio::task::spawn_local;
use tokio::time::sleep;

use super::files::Files;
use super::{DiskFailure, Store, Stored};
use crate::host::RuntimeHandle;

/// A checkpoint that is due starts after this time. A split makes one due at once, and the election of its new shard needs
/// the disk first.
const CHECKPOINT_DELAY: Duration = Duration::from_millis(200);

/// Writes the changes of one disk to the store.
pub(super) struct FileMedium<K, V> {
    writer: Rc<Writer>,
    /// Changes since the last flush began.
    unflushed: RefCell<Vec<RowChange<K, V>>>,
    /// The position of each change that is written in the background, and the channel that reports its end.
    in_background: RefCell<Vec<(usize, oneshot::Sender<()>)>>,
}

struct Writer {
    store: Store,
    handle: RuntimeHandle,
    owner: Owner,
    failure: DiskFailure,
    is_checkpointing: Cell<bool>,
    /// The tasks that wait for rows which only the next checkpoint writes.
    waiting: RefCell<Vec<oneshot::Sender<()>>>,
}

impl<K, V> FileMedium<K, V> {
    pub(super) fn new(
        store: Store,
        handle: RuntimeHandle,
        owner: Owner,
        failure: DiskFailure,
    ) -> Self {
        let (is_checkpointing, waiting) = Default::default();
        let writer = Rc::new(Writer { store, handle, owner, failure, is_checkpointing, waiting });
        Self { writer, unflushed: RefCell::default(), in_background: RefCell::default() }
    }
}

impl<K: Stored, V: Stored> Medium<K, V> for FileMedium<K, V> {
    fn write(&self, changes: &[RowChange<K, V>]) {
        self.unflushed.borrow_mut().extend_from_slice(changes);
    }

    fn write_in_background(&self, key: &K, row: &V) -> Option<oneshot::Receiver<()>> {
        let (mut unflushed, (done, written)) = (self.unflushed.borrow_mut(), oneshot::channel());
        self.in_background.borrow_mut().push((unflushed.len(), done));
        unflushed.push(RowChange::Put(key.clone(), row.clone()));
        Some(written)
    }

    fn flush(&self, awaited: bool, done: FlushCallback) -> bool {
        // An fsync is most of the cost of a write. Rows that no task awaits are written with the next flush.
        if !awaited {
            return false;
        }
        let (writer, changes) = (Rc::clone(&self.writer), self.unflushed.take());
        let (positions, waiting): (Vec<_>, Vec<_>) = self.in_background.take().into_iter().unzip();
        spawn_local(async move {
            let delay = writer.store.flush_delay.get();
            if !delay.is_zero() {
                sleep(delay).await;
            }
            match writer.store.run(move |files| files.append(changes, &positions)).await {
                Ok(is_due) => {
                    writer.handle.run_as(writer.owner, done);
                    if is_due || !waiting.is_empty() {
                        writer.checkpoint(waiting).await;
                    }
                }
                Err(error) => writer.failure.report(error),
            }
        });
        true
    }

    /// Does nothing: a real crash ends the process, and the medium with it.
    fn crashed(&self) {}
}

impl Writer {
    /// Runs a checkpoint, and further ones while tasks wait. Returns at once if another call is running them.
    async fn checkpoint(&self, waiting: Vec<oneshot::Sender<()>>) {
        self.waiting.borrow_mut().extend(waiting);
        let mut is_due = !self.is_checkpointing.replace(true);
        while is_due {
            sleep(CHECKPOINT_DELAY).await;
            let waiting = self.waiting.take();
            if let Err(error) = self.store.run(Files::checkpoint).await {
                return self.failure.report(error);
            }
            let wake = || waiting.into_iter().for_each(|done| _ = done.send(()));
            self.handle.run_as(self.owner, wake);
            is_due = !self.waiting.borrow().is_empty();
            self.is_checkpointing.set(is_due);
        }
    }
}

//! A node's disk: rows that are written in atomic batches and survive a crash.
//!
//! A [`Medium`] makes the batches durable, in order. Batches that are written during a flush wait
//! for the next one (group commit). So the durable state is always a prefix of the batches, never
//! half of one.
//!
//! Memory holds one map with all written rows. Each batch that is not durable yet keeps the rows
//! that it replaced, and a crash restores them.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::{Bound, RangeBounds, RangeInclusive};
use std::rc::Rc;

use derive_where::derive_where;
use futures::channel::oneshot;
use serde::{Deserialize, Serialize};

/// Rows to write and to delete, all or nothing.
#[derive_where(Default)]
pub struct Batch<K, V>(Vec<RowChange<K, V>>);

/// One operation of a batch.
#[derive(Clone, Serialize, Deserialize)]
pub enum RowChange<K, V> {
    /// Inserts or replaces a row.
    Put(K, V),
    /// Deletes all rows between two bounds.
    DeleteRange(Bound<K>, Bound<K>),
}

/// Makes batches durable, in order: a simulated disk, or a store on files.
pub trait Medium<K, V> {
    /// Writes the changes of one batch, after all earlier ones.
    fn write(&self, changes: &[RowChange<K, V>]);

    /// Makes everything written so far durable, then calls `done`. Returns false if no flush starts, for one
    /// of two reasons:
    ///
    /// * The medium cannot flush now. It calls [`Disk::flush`] as soon as it can.
    /// * No caller waits for these batches (`awaited` is false). They become durable with the next ones.
    fn flush(&self, awaited: bool, done: FlushCallback) -> bool;

    /// Called when the node crashes. A flush in progress must not complete.
    fn crashed(&self);

    /// Writes a large row after all earlier changes, but lets later ones become durable without it. It starts with the
    /// next flush, and the result completes when it is durable. By default, a medium cannot do that.
    #[doc(hidden)]
    fn write_in_background(&self, _key: &K, _row: &V) -> Option<oneshot::Receiver<()>> {
        None
    }
}

/// Called when a flush has completed.
pub type FlushCallback = Box<dyn FnOnce()>;

/// Observes what happens to batches. It must not access the disk.
#[doc(hidden)]
pub trait DiskObserver<K, V> {
    /// A batch was written. It is not durable yet.
    fn written(&self, changes: &[RowChange<K, V>]);
    /// The oldest `batches` that were not durable have become durable.
    fn durable(&self, batches: usize);
    /// A row has become durable in the background, perhaps before earlier batches.
    fn written_in_background(&self, _changes: &[RowChange<K, V>]) {}
    /// The node crashed: all batches that were not durable are lost.
    fn crashed(&self);
    /// The disk was erased.
    fn lost(&self);
    /// The range of rows that begins at this key can no longer be used.
    fn hidden(&self, _first: &K) {}
}

impl<K: Ord + Copy, V> Batch<K, V> {
    /// Inserts or replaces a row.
    pub fn put(&mut self, key: K, value: V) -> &mut Self {
        self.0.push(RowChange::Put(key, value));
        self
    }

    /// Deletes all rows in `range`.
    pub fn delete_range(&mut self, range: impl RangeBounds<K>) -> &mut Self {
        self.0
            .push(RowChange::DeleteRange(range.start_bound().cloned(), range.end_bound().cloned()));
        self
    }

    /// Whether the batch has no changes.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Applies the batch to `rows`. Calls `undo` with the old value of each changed row.
    fn apply_to(self, rows: &mut BTreeMap<K, V>, mut undo: impl FnMut(K, Option<V>)) {
        for change in self.0 {
            match change {
                RowChange::Put(key, value) => undo(key, rows.insert(key, value)),
                RowChange::DeleteRange(from, to) => {
                    let doomed = rows.extract_if((from, to), |_, _| true);
                    doomed.for_each(|(key, value)| undo(key, Some(value)));
                }
            }
        }
    }
}

/// A handle on one node's disk; cheap to clone.
#[derive_where(Clone)]
pub struct Disk<K, V>(Rc<RefCell<Inner<K, V>>>);

struct Inner<K, V> {
    /// All written rows, durable or not.
    rows: BTreeMap<K, V>,
    /// Number of rows that would survive a crash.
    durable_count: usize,
    flushing: Vec<PendingBatch<K, V>>,
    waiting: Vec<PendingBatch<K, V>>,
    /// Number of completed flushes.
    flushes: u64,
    /// Number of written batches.
    writes: u64,
    /// Without a medium, every write is durable at once.
    medium: Option<Rc<dyn Medium<K, V>>>,
    observer: Option<Rc<dyn DiskObserver<K, V>>>,
}

/// A batch that is written but not durable.
struct PendingBatch<K, V> {
    /// The rows that the batch replaced, in order; `None` if there was no row.
    undo: Vec<(K, Option<V>)>,
    /// Number of rows after the batch.
    count: usize,
    done: Option<FlushCallback>,
}

impl<K: Ord + Copy + 'static, V: 'static> Disk<K, V> {
    /// A disk on which every write is durable at once.
    #[must_use]
    pub fn immediate() -> Self {
        Self::new(None)
    }

    /// A disk that stores its batches on `medium`.
    #[must_use]
    pub fn with_medium(medium: Rc<dyn Medium<K, V>>) -> Self {
        Self::new(Some(medium))
    }

    fn new(medium: Option<Rc<dyn Medium<K, V>>>) -> Self {
        Self(Rc::new(RefCell::new(Inner {
            rows: BTreeMap::new(),
            durable_count: 0,
            flushing: Vec::new(),
            waiting: Vec::new(),
            flushes: 0,
            writes: 0,
            medium,
            observer: None,
        })))
    }

    /// Sets the observer of all later batches.
    #[doc(hidden)]
    pub fn set_observer(&self, observer: Rc<dyn DiskObserver<K, V>>) {
        self.0.borrow_mut().observer = Some(observer);
    }

    /// Writes a batch that is durable at once, such as the first rows of a new disk.
    pub fn format(&self, batch: Batch<K, V>) {
        self.0.borrow_mut().write_through(batch);
    }

    /// Writes a batch, which readers see at once. Calls `done` when the batch is durable, or never
    /// if the node crashes first.
    pub fn write(&self, batch: Batch<K, V>, done: Option<FlushCallback>) {
        let mut inner = self.0.borrow_mut();
        inner.writes += 1;
        let Some(medium) = inner.medium.clone() else {
            inner.write_through(batch);
            drop(inner);
            if let Some(done) = done {
                done();
            }
            return;
        };
        medium.write(&batch.0);
        inner.notify(|observer| observer.written(&batch.0));
        let mut undo = Vec::with_capacity(batch.0.len());
        batch.apply_to(&mut inner.rows, |key, row| undo.push((key, row)));
        let count = inner.rows.len();
        inner.waiting.push(PendingBatch { undo, count, done });
        drop(inner);
        self.flush();
    }

    /// Writes a batch, and starts its flush without waiting for it. Otherwise a medium may keep it back until the next one.
    pub(crate) fn write_and_flush(&self, batch: Batch<K, V>) {
        self.write(batch, Some(Box::new(|| ())));
    }

    /// Writes a batch at once. The returned future completes when the batch is durable.
    #[doc(hidden)]
    pub fn write_durable(&self, batch: Batch<K, V>) -> impl Future<Output = ()> + use<K, V> {
        self.write_durable_then(batch, || ())
    }

    /// Like [`Self::write_durable`], but also calls `durable` at that moment. These calls happen in
    /// the order of the writes, while the waiting tasks may resume in any order. If the node
    /// crashes or the future is dropped first, `durable` is not called.
    pub(crate) fn write_durable_then<F: FnOnce() + 'static>(
        &self,
        batch: Batch<K, V>,
        durable: F,
    ) -> impl Future<Output = ()> + use<K, V, F> {
        let (tx, rx) = oneshot::channel();
        let done = move || {
            if !tx.is_canceled() {
                durable();
                _ = tx.send(());
            }
        };
        self.write(batch, Some(Box::new(done)));
        async move {
            if rx.await.is_err() {
                // The node crashed before the flush, and this task is about to be dropped with it.
                std::future::pending::<()>().await;
            }
        }
    }

    /// Makes a large row durable [without holding up](Medium::write_in_background) later batches. Readers do not see it:
    /// unless its key has changed meanwhile, the caller must then [`publish`](Self::publish) it. Returns false if the
    /// medium has not written it.
    pub(crate) async fn write_in_background(&self, key: &K, row: &V) -> bool {
        let medium = self.0.borrow().medium.clone();
        let Some(written) = medium.and_then(|it| it.write_in_background(key, row)) else {
            return false;
        };
        drop(self.write_durable(Batch::default()));
        written.await.is_ok()
    }

    /// Lets readers see a row that was written in the background.
    pub(crate) fn publish(&self, batch: Batch<K, V>) {
        self.0.borrow().notify(|observer| observer.written_in_background(&batch.0));
        self.tamper(batch);
    }

    /// Starts a flush, unless one is in progress. Later batches wait for the next one.
    pub fn flush(&self) {
        let start = || {
            let inner = &mut *self.0.borrow_mut();
            let idle = inner.flushing.is_empty() && !inner.waiting.is_empty();
            let medium = inner.medium.clone().filter(|_| idle)?;
            std::mem::swap(&mut inner.flushing, &mut inner.waiting);
            let awaited = inner.flushing.iter().any(|batch| batch.done.is_some());
            Some((medium, awaited))
        };
        let Some((medium, awaited)) = start() else { return };
        let disk = self.clone();
        if !medium.flush(awaited, Box::new(move || disk.flushed())) {
            let inner = &mut *self.0.borrow_mut();
            std::mem::swap(&mut inner.flushing, &mut inner.waiting);
        }
    }

    fn flushed(&self) {
        let mut inner = self.0.borrow_mut();
        let flushed = std::mem::take(&mut inner.flushing);
        if let Some(last) = flushed.last() {
            inner.durable_count = last.count;
        }
        inner.flushes += 1;
        inner.notify(|observer| observer.durable(flushed.len()));
        drop(inner);
        flushed.into_iter().filter_map(|batch| batch.done).for_each(|done| done());
        self.flush();
    }

    /// Drops all batches that are not durable, as a crash does. Returns their number.
    #[doc(hidden)]
    pub fn crash(&self) -> u32 {
        let mut guard = self.0.borrow_mut();
        let inner = &mut *guard;
        if let Some(medium) = &inner.medium {
            medium.crashed();
        }
        let mut lost = std::mem::take(&mut inner.flushing);
        lost.append(&mut inner.waiting);
        plant!(HalfABatchSurvives => if let Some(torn) = lost.first_mut() {
            torn.undo.drain(..torn.undo.len() / 2);
        });
        inner.notify(|observer| observer.crashed());
        // Undo the newest change first.
        for (key, row) in lost.iter_mut().rev().flat_map(|batch| batch.undo.drain(..).rev()) {
            match row {
                Some(row) => inner.rows.insert(key, row),
                None => inner.rows.remove(&key),
            };
        }
        drop(guard);
        u32::try_from(lost.len()).unwrap_or(u32::MAX)
    }

    /// Erases the disk, as if it were replaced with a new one. Its faults stay.
    #[doc(hidden)]
    pub fn erase(&self) {
        self.crash();
        let mut inner = self.0.borrow_mut();
        inner.rows.clear();
        inner.durable_count = 0;
        inner.notify(|observer| observer.lost());
    }

    /// Replaces the rows in `range` by a single one at its start, in memory only.
    pub(crate) fn hide(&self, range: RangeInclusive<K>, marker: V) {
        let (first, mut batch) = (*range.start(), Batch::default());
        batch.delete_range(range).put(first, marker);
        self.tamper(batch);
        self.0.borrow().notify(|observer| observer.hidden(&first));
    }

    /// Changes rows behind the back of the medium and the observer. A crash does not undo it.
    #[doc(hidden)]
    pub fn tamper(&self, batch: Batch<K, V>) {
        let inner = &mut *self.0.borrow_mut();
        let is_changed = |key: &K| {
            batch.0.iter().any(|change| match change {
                RowChange::Put(changed, _) => changed == key,
                RowChange::DeleteRange(from, to) => (*from, *to).contains(key),
            })
        };
        for pending in inner.flushing.iter_mut().chain(&mut inner.waiting) {
            pending.undo.retain(|(key, _)| !is_changed(key));
        }
        batch.apply_to(&mut inner.rows, |_, _| {});
        inner.durable_count = inner.rows.len();
    }

    pub(crate) fn write_count(&self) -> u64 {
        self.0.borrow().writes
    }

    /// Calls `read` with the rows in `range`, in order.
    pub fn scan<T>(
        &self,
        range: impl RangeBounds<K>,
        read: impl FnOnce(&mut dyn DoubleEndedIterator<Item = (&K, &V)>) -> T,
    ) -> T {
        read(&mut self.0.borrow().rows.range(range))
    }

    /// Whether all written rows are durable.
    pub(crate) fn is_flushed(&self) -> bool {
        let inner = self.0.borrow();
        inner.flushing.is_empty() && inner.waiting.is_empty()
    }

    /// Whether all changes of the rows in `range` are durable.
    #[doc(hidden)]
    pub fn has_flushed(&self, range: &impl RangeBounds<K>) -> bool {
        let inner = self.0.borrow();
        let mut changed = inner.flushing.iter().chain(&inner.waiting).flat_map(|batch| &batch.undo);
        !changed.any(|(key, _)| range.contains(key))
    }

    /// The number of completed flushes, if a caller waits for another one.
    #[doc(hidden)]
    pub fn flush_backlog(&self) -> Option<u64> {
        let inner = self.0.borrow();
        let mut batches = inner.flushing.iter().chain(&inner.waiting);
        batches.any(|batch| batch.done.is_some()).then_some(inner.flushes)
    }

    /// The number of written rows, and of durable rows.
    #[doc(hidden)]
    pub fn row_counts(&self) -> (usize, usize) {
        let inner = self.0.borrow();
        (inner.rows.len(), inner.durable_count)
    }
}

impl<K: Ord + Copy + 'static, V: Clone + 'static> Disk<K, V> {
    /// A batch that gives an empty disk the rows that would survive a crash of this one.
    #[doc(hidden)]
    pub fn durable_rows(&self) -> Batch<K, V> {
        let (inner, mut batch) = (self.0.borrow(), Batch::default());
        for (key, row) in &inner.rows {
            batch.put(*key, row.clone());
        }
        for (key, row) in inner.flushing.iter().chain(&inner.waiting).flat_map(|it| &it.undo).rev()
        {
            match row {
                Some(row) => batch.put(*key, row.clone()),
                None => batch.delete_range(*key..=*key),
            };
        }
        batch
    }

    /// The row at `key`.
    #[must_use]
    pub fn get(&self, key: &K) -> Option<V> {
        self.0.borrow().rows.get(key).cloned()
    }
}

impl<K: Ord + Copy, V> Inner<K, V> {
    fn notify(&self, what: impl FnOnce(&dyn DiskObserver<K, V>)) {
        if let Some(observer) = &self.observer {
            what(&**observer);
        }
    }

    /// Writes a batch that is durable at once.
    fn write_through(&mut self, batch: Batch<K, V>) {
        self.notify(|observer| {
            observer.written(&batch.0);
            observer.durable(1);
        });
        batch.apply_to(&mut self.rows, |_, _| {});
        self.durable_count = self.rows.len();
    }
}

//! File operations that fail.

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

thread_local! {
    /// How many file operations of this thread succeed before one fails; `None` if all do.
    static LEFT: Cell<Option<u32>> = const { Cell::new(None) };
    /// Whether only reads count.
    static READS: Cell<bool> = const { Cell::new(false) };
    /// Whether this thread runs a part of the simulator, for which no disk is full.
    static IS_SIMULATOR: Cell<bool> = const { Cell::new(false) };
}

/// A file operation of a node that fails once.
#[derive(Default)]
pub(crate) struct FileFailure {
    /// 1 more than the number of operations before it; 0 if none fails.
    after: AtomicU32,
    /// Whether it is a read.
    is_read: AtomicBool,
    has_happened: AtomicBool,
    /// Whether the node's disk is full, so that all writes fail.
    is_disk_full: AtomicBool,
}

impl FileFailure {
    /// After this many others, one operation fails, or one read.
    pub(crate) fn plan(&self, after: u32, is_read: bool) {
        self.is_read.store(is_read, Ordering::Relaxed);
        self.after.store(after + 1, Ordering::Relaxed);
    }

    /// The node's disk is full, or has room again.
    pub(crate) fn set_disk_full(&self, is_full: bool) {
        self.is_disk_full.store(is_full, Ordering::Relaxed);
        self.has_happened.fetch_or(is_full, Ordering::Relaxed);
    }

    /// Whether an operation may have failed since the node started.
    pub(crate) fn has_happened(&self) -> bool {
        self.has_happened.load(Ordering::Relaxed)
    }

    /// The node starts again.
    pub(crate) fn reset(&self) {
        self.has_happened.store(self.is_disk_full.load(Ordering::Relaxed), Ordering::Relaxed);
    }

    /// Runs a part of the node. The operations of this thread count meanwhile, because those of others have no fixed
    /// order.
    pub(crate) fn during<T>(&self, run: impl FnOnce() -> T) -> T {
        struct Reset;
        impl Drop for Reset {
            fn drop(&mut self) {
                LEFT.set(None);
            }
        }
        let Some(left) = self.after.load(Ordering::Relaxed).checked_sub(1) else { return run() };
        let reset = Reset;
        LEFT.set(Some(left));
        READS.set(self.is_read.load(Ordering::Relaxed));
        // Even if it panics, the failure has happened.
        struct Record<'a>(&'a FileFailure);
        impl Drop for Record<'_> {
            fn drop(&mut self) {
                let left = LEFT.get();
                self.0.after.store(left.map_or(0, |left| left + 1), Ordering::Relaxed);
                if left.is_none() {
                    self.0.has_happened.store(true, Ordering::Relaxed);
                }
            }
        }
        let record = Record(self);
        let result = run();
        drop(record);
        drop(reset);
        result
    }
}

/// Whether this thread counts such an operation.
#[cfg(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos"))]
pub(super) fn counts(is_read: bool) -> bool {
    let is_counting = LEFT.try_with(|left| left.get().is_some()).unwrap_or(false);
    is_counting && (is_read || !READS.get())
}

/// Runs a part of the simulator, whose operations on files never fail.
pub(super) fn never<T>(run: impl FnOnce() -> T) -> T {
    let left = LEFT.take();
    let before = IS_SIMULATOR.replace(true);
    let result = run();
    IS_SIMULATOR.set(before);
    LEFT.set(left);
    result
}

/// Whether this thread runs a part of the simulator.
#[cfg(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos"))]
pub(super) fn is_simulator() -> bool {
    IS_SIMULATOR.try_with(Cell::get).unwrap_or(false)
}

/// Counts an operation on a file of a node. Returns whether it fails.
#[cfg(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos"))]
pub(super) fn fails() -> bool {
    let left = LEFT.get();
    LEFT.set(left.and_then(|left| left.checked_sub(1)));
    left == Some(0)
}

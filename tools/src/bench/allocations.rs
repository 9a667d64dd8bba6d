//! Counts the memory that is allocated and not yet freed.
//!
//! The allocator serves the whole program, so measure the difference between two moments. Counting adds a few
//! instructions to every allocation, on both sides of each comparison.

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::atomic::{AtomicUsize, Ordering};

static BLOCKS: AtomicUsize = AtomicUsize::new(0);
static BYTES: AtomicUsize = AtomicUsize::new(0);

/// The system's allocator, with counters.
pub(crate) struct CountingAllocator;

/// The memory in use at one moment.
#[derive(Clone, Copy)]
pub(crate) struct Live {
    pub(crate) blocks: usize,
    pub(crate) bytes: usize,
}

impl Live {
    /// Reads the counters.
    pub(crate) fn now() -> Self {
        let (blocks, bytes) = (BLOCKS.load(Ordering::Relaxed), BYTES.load(Ordering::Relaxed));
        Self { blocks, bytes }
    }

    /// The growth since an earlier moment; zero if it shrank.
    pub(crate) fn since(self, earlier: Self) -> Self {
        Self {
            blocks: self.blocks.saturating_sub(earlier.blocks),
            bytes: self.bytes.saturating_sub(earlier.bytes),
        }
    }
}

/// A load and a store, which is cheaper than `fetch_add`. All measured allocations are on one thread.
fn add(counter: &AtomicUsize, amount: usize) {
    counter.store(counter.load(Ordering::Relaxed).wrapping_add(amount), Ordering::Relaxed);
}

fn subtract(counter: &AtomicUsize, amount: usize) {
    counter.store(counter.load(Ordering::Relaxed).wrapping_sub(amount), Ordering::Relaxed);
}

// SAFETY: the system's allocator does all the work; counting does not touch the memory.
unsafe impl GlobalAlloc for CountingAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        add(&BLOCKS, 1);
        add(&BYTES, layout.size());
        // SAFETY: the caller upholds the contract of this method.
        unsafe { System.alloc(layout) }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        add(&BLOCKS, 1);
        add(&BYTES, layout.size());
        // SAFETY: the caller upholds the contract of this method.
        unsafe { System.alloc_zeroed(layout) }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        subtract(&BLOCKS, 1);
        subtract(&BYTES, layout.size());
        // SAFETY: the caller upholds the contract of this method.
        unsafe { System.dealloc(block, layout) }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        subtract(&BYTES, layout.size());
        add(&BYTES, size);
        // SAFETY: the caller upholds the contract of this method.
        unsafe { System.realloc(block, layout, size) }
    }
}

//! The engine's allocator, and the hashes by which keyframes find changed memory.
//!
//! The page may restore the whole memory from a keyframe. The module then has more memory than the allocator remembers,
//! because memory cannot shrink. The allocator uses that part before it grows the memory again.
//!
//! Most allocations are small and short. Freed blocks are kept in a list for each size, and used again from there.

use std::alloc::{GlobalAlloc, Layout};
use std::arch::wasm32::{memory_grow, memory_size};
use std::cell::UnsafeCell;
use std::ptr::{NonNull, null_mut, slice_from_raw_parts_mut};
use std::sync::{Mutex, PoisonError};

use rlsf::{FlexSource, FlexTlsf};

/// The unit in which memory grows.
const PAGE_BYTES: usize = 1 << 16;

/// Provides the module's memory to the pool, in pages.
struct Pages {
    /// The end of the memory that the pool has; 0 before the first allocation.
    end: usize,
}

// SAFETY: each block lies within the module's memory, after all blocks before it.
unsafe impl FlexSource for Pages {
    unsafe fn alloc(&mut self, min_size: usize) -> Option<NonNull<[u8]>> {
        let size = min_size.checked_next_multiple_of(PAGE_BYTES)?;
        let available = memory_size(0) * PAGE_BYTES;
        if self.end == 0 {
            self.end = available;
        }
        let end = self.end.checked_add(size)?;
        if end > available && memory_grow(0, (end - available) / PAGE_BYTES) == usize::MAX {
            return None;
        }
        let start = std::mem::replace(&mut self.end, end);
        NonNull::new(slice_from_raw_parts_mut(start as *mut u8, size))
    }

    fn min_align(&self) -> usize {
        PAGE_BYTES
    }
}

type Pool = FlexTlsf<Pages, usize, usize, { usize::BITS as usize }, { usize::BITS as usize }>;

/// Freed blocks of up to this many [`UNIT`]s are kept in lists.
const SIZES: usize = 64;
/// The pool rounds sizes up to this, after it has added its own [`HEADER`].
const UNIT: usize = 16;
const HEADER: usize = 8;
/// The alignment of all blocks of the pool.
const ALIGN: usize = 8;

/// A free block. It begins with the address of the next one in its list.
struct Free(*mut Free);

struct Allocator {
    pool: Pool,
    /// The lists of free blocks, by size in [`UNIT`]s.
    free: [*mut Free; SIZES + 1],
}

impl Allocator {
    /// The size in [`UNIT`]s; `None` if there is no free list for it.
    fn size_of(layout: Layout) -> Option<usize> {
        let size = (layout.size() + HEADER).div_ceil(UNIT);
        (size <= SIZES && layout.align() <= ALIGN).then_some(size)
    }

    fn take(&mut self, layout: Layout) -> *mut u8 {
        let Some(size) = Self::size_of(layout) else { return self.take_from_pool(layout) };
        let block = self.free[size];
        if block.is_null() {
            // SAFETY: the alignment is a power of two, and the size far below the largest.
            let whole = unsafe { Layout::from_size_align_unchecked(size * UNIT - HEADER, ALIGN) };
            return self.take_from_pool(whole);
        }
        // SAFETY: `free_block` wrote it, and the block has not been used since.
        self.free[size] = unsafe { (*block).0 };
        block.cast()
    }

    fn take_from_pool(&mut self, layout: Layout) -> *mut u8 {
        self.pool.allocate(layout).map_or(null_mut(), NonNull::as_ptr)
    }

    /// # Safety
    ///
    /// `at` came from [`take`](Self::take) with the same layout, and is not used any more.
    unsafe fn free_block(&mut self, at: *mut u8, layout: Layout) {
        if let Some(size) = Self::size_of(layout) {
            let free = at.cast::<Free>();
            // SAFETY: every block is aligned for a pointer and has room for one.
            unsafe { free.write(Free(self.free[size])) };
            self.free[size] = free;
        } else {
            // SAFETY: there is no list for its size, so it came from the pool.
            unsafe { self.pool.deallocate(NonNull::new_unchecked(at), layout.align()) }
        }
    }
}

/// The global allocator.
pub(crate) struct Memory(UnsafeCell<Allocator>);

// SAFETY: the module has one thread.
unsafe impl Sync for Memory {}

impl Memory {
    pub(crate) const fn new() -> Self {
        let pool = Pool::new(Pages { end: 0 });
        Self(UnsafeCell::new(Allocator { pool, free: [null_mut(); SIZES + 1] }))
    }
}

// SAFETY: every call is forwarded once; none calls another.
unsafe impl GlobalAlloc for Memory {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: one thread, and no call within a call.
        unsafe { (*self.0.get()).take(layout) }
    }

    unsafe fn dealloc(&self, at: *mut u8, layout: Layout) {
        // SAFETY: one thread; `at` came from `alloc` with the same layout.
        unsafe { (*self.0.get()).free_block(at, layout) }
    }
}

/// The size of a page of a keyframe, in words of 8 bytes. `www/engine/keyframes.js` has the same.
const KEYFRAME_PAGE_WORDS: usize = 512;

static HASHES: Mutex<Vec<u64>> = Mutex::new(Vec::new());

/// Computes a 64-bit hash of each keyframe page, and returns the address of the list. Pages with equal hashes are taken
/// to be equal; the chance of a collision is 1 in 2^64. An empty page has the hash 0.
pub(crate) fn page_hashes() -> *const u64 {
    let mut hashes = HASHES.lock().unwrap_or_else(PoisonError::into_inner);
    // The list itself may need more memory, which then needs hashes, too.
    while hashes.len() < memory_size(0) * (PAGE_BYTES / 8 / KEYFRAME_PAGE_WORDS) {
        hashes.resize(memory_size(0) * (PAGE_BYTES / 8 / KEYFRAME_PAGE_WORDS), 0);
    }
    for (page, hash) in hashes.iter_mut().enumerate() {
        *hash = hash_of(page);
    }
    hashes.as_ptr()
}

fn hash_of(page: usize) -> u64 {
    // Four independent lanes, because each step of a lane depends on the previous one.
    let mut lanes = [0; 4];
    // Rust may not read address 0, and never puts anything there.
    let first = (page * KEYFRAME_PAGE_WORDS).max(lanes.len());
    for at in (first..(page + 1) * KEYFRAME_PAGE_WORDS).step_by(lanes.len()) {
        for (i, lane) in lanes.iter_mut().enumerate() {
            let word = ((at + i) * 8) as *const u64;
            // SAFETY: the word lies within the module's memory, and every content is a valid number.
            *lane = mix(*lane, unsafe { word.read_volatile() });
        }
    }
    lanes.into_iter().fold(0, mix)
}

/// One step of the hash. After two more words, each bit of `word` has changed half of the bits.
fn mix(hash: u64, word: u64) -> u64 {
    (hash ^ word).wrapping_mul(0x9E37_79B9_7F4A_7C15).rotate_left(32)
}

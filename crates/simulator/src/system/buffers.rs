//! Turns the buffers that a caller passes to the C library into slices. Nothing is read before an iterator advances, so
//! a call that is not simulated keeps its errors.

use std::ffi::c_void;
use std::slice;

use libc::iovec;

pub(super) fn part(buffer: *const c_void, size: usize) -> iovec {
    iovec { iov_base: buffer.cast_mut(), iov_len: size }
}

/// An empty buffer may be null, so it is left out.
unsafe fn parts(first: *const iovec, count: usize) -> impl Iterator<Item = iovec> {
    // SAFETY: see `inputs`.
    (0..count).map(move |at| unsafe { first.add(at).read() }).filter(|part| part.iov_len > 0)
}

/// # Safety
/// `first` points to `count` parts, which stay valid, together with their bytes, while the result is used.
pub(super) unsafe fn inputs<'a>(
    first: *const iovec,
    count: usize,
) -> impl Iterator<Item = &'a [u8]> {
    // SAFETY: the caller promises that.
    unsafe {
        parts(first, count).map(|part| slice::from_raw_parts(part.iov_base.cast(), part.iov_len))
    }
}

/// # Safety
/// As for [`inputs`], and nothing else uses the bytes meanwhile.
pub(super) unsafe fn outputs<'a>(
    first: *const iovec,
    count: usize,
) -> impl Iterator<Item = &'a mut [u8]> {
    // SAFETY: the caller promises that.
    unsafe {
        parts(first, count)
            .map(|part| slice::from_raw_parts_mut(part.iov_base.cast(), part.iov_len))
    }
}

//! The C library's functions for time, random numbers, threads, sockets and waiting. They behave differently only on
//! the threads of a run.

mod clock;
mod events;
mod locks;
pub(super) mod sockets;
mod threads;

use std::ffi::{c_long, c_uint, c_void};

use super::scheduler::Simulated;

replace! {
    // It seeds `HashMap`, `uuid` and `rand`.
    fn getrandom(buffer: *mut c_void, size: usize, flags: c_uint) -> isize, with original {
        // SAFETY: the caller's buffer.
        fill(unsafe { slice_mut(buffer.cast(), size) }).unwrap_or_else(|| original(buffer, size, flags))
    }

    // Rust's locks wait with it, and `rand` 0.8 gets its seed from it.
    fn syscall(call: c_long, a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> isize, with original {
        // SAFETY: these are the arguments of the two system calls.
        let simulated = match call {
            libc::SYS_futex => unsafe { locks::futex(a, b as i32, c as u32, d as *const libc::timespec) },
            libc::SYS_getrandom => fill(unsafe { slice_mut(a as *mut u8, b) }),
            _ => None,
        };
        simulated.unwrap_or_else(|| original(call, a, b, c, d, e, f))
    }
}

/// Fills a buffer with the random numbers of the current process, if it is simulated.
fn fill(buffer: &mut [u8]) -> Option<isize> {
    let context = Simulated::with(|own| (!own.thread.is_real.get()).then(|| own.context()))??;
    buffer.fill_with(|| context.draw() as u8);
    Some(buffer.len().cast_signed())
}

/// # Safety
/// `first` is null, or points to `count` values that stay valid while the result is used.
unsafe fn slice<'a, T>(first: *const T, count: usize) -> &'a [T] {
    // SAFETY: the caller promises that.
    if first.is_null() { &[] } else { unsafe { std::slice::from_raw_parts(first, count) } }
}

/// # Safety
/// As for [`slice()`], and nothing else uses the values meanwhile.
unsafe fn slice_mut<'a, T>(first: *mut T, count: usize) -> &'a mut [T] {
    // SAFETY: the caller promises that.
    if first.is_null() { &mut [] } else { unsafe { std::slice::from_raw_parts_mut(first, count) } }
}

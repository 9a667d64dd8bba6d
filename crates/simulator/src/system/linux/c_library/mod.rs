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
        fill(buffer, size).unwrap_or_else(|| original(buffer, size, flags))
    }

    // Rust's locks wait with it, and `rand` 0.8 gets its seed from it.
    fn syscall(call: c_long, a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> isize, with original {
        let simulated = match call {
            libc::SYS_futex => locks::futex(a, b as i32, c as u32, d as *const libc::timespec),
            libc::SYS_getrandom => fill(a as *mut c_void, b),
            _ => None,
        };
        simulated.unwrap_or_else(|| original(call, a, b, c, d, e, f))
    }
}

/// Fills a buffer with the random numbers of the current process, if it is simulated.
fn fill(buffer: *mut c_void, size: usize) -> Option<isize> {
    let context = Simulated::with(|own| (!own.thread.is_real.get()).then(|| own.context()))??;
    for at in 0..size {
        // SAFETY: the caller's buffer has this size.
        unsafe { buffer.cast::<u8>().add(at).write(context.draw() as u8) };
    }
    Some(size.cast_signed())
}

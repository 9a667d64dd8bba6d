//! The functions for files that differ on macOS.

use std::ffi::{CStr, OsStr, c_int, c_void};
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use std::sync::atomic::AtomicUsize;

use super::{Operation, flushing, open_node_file};
use crate::system::replace::find;

/// Rust flushes files with this function. It has a variable number of arguments. On ARM, macOS passes those in memory,
/// after all that fit into registers.
#[unsafe(no_mangle)]
unsafe extern "C" fn fcntl(
    file: c_int,
    command: c_int,
    #[cfg(target_arch = "aarch64")] _x2: usize,
    #[cfg(target_arch = "aarch64")] _x3: usize,
    #[cfg(target_arch = "aarch64")] _x4: usize,
    #[cfg(target_arch = "aarch64")] _x5: usize,
    #[cfg(target_arch = "aarch64")] _x6: usize,
    #[cfg(target_arch = "aarch64")] _x7: usize,
    argument: usize,
) -> c_int {
    let is_flush = matches!(command, libc::F_FULLFSYNC | libc::F_BARRIERFSYNC);
    let flushed = is_flush.then(|| open_node_file(file)).flatten();
    flushing(flushed, &Operation::Flush, || original_fcntl(file, command, argument))
}

fn original_fcntl(file: c_int, command: c_int, argument: usize) -> c_int {
    type Function = unsafe extern "C" fn(c_int, c_int, ...) -> c_int;
    static FOUND: AtomicUsize = AtomicUsize::new(0);
    // The linker drops unreferenced symbols.
    std::hint::black_box(fcntl as *const ());
    // SAFETY: the C library declares it with this type. A command without an argument ignores it.
    unsafe {
        std::mem::transmute::<usize, Function>(find(&FOUND, "fcntl\0"))(file, command, argument)
    }
}

pub(super) fn path_of(file: c_int) -> Option<PathBuf> {
    let mut path = [0_u8; libc::PATH_MAX as usize];
    let result = original_fcntl(file, libc::F_GETPATH, path.as_mut_ptr() as usize);
    path_in(&path).filter(|_| result != -1)
}

/// The file that is mapped at this address. The offset in it is not known.
pub(super) fn mapped_file(address: *mut c_void) -> Option<(PathBuf, Option<u64>)> {
    let mut path = [0_u8; libc::PATH_MAX as usize];
    let size = libc::PATH_MAX as u32;
    // SAFETY: the buffer has this size.
    unsafe {
        libc::proc_regionfilename(libc::getpid(), address as u64, path.as_mut_ptr().cast(), size)
    };
    Some((path_in(&path)?, None))
}

fn path_in(buffer: &[u8]) -> Option<PathBuf> {
    let path = CStr::from_bytes_until_nul(buffer).ok()?.to_bytes();
    (!path.is_empty()).then(|| PathBuf::from(OsStr::from_bytes(path)))
}

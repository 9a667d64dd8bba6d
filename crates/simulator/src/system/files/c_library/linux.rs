//! The file functions that only Linux has, and those that reveal which pages change between two flushes.

use std::ffi::{c_char, c_int, c_uint, c_void};

use libc::{iovec, mode_t, off_t};

use super::{
    Operation, WriteMode, announce, is_current, named_file, node_file, open_node_file, path_at,
    reading, resizing, unless_failing, writing, writing_parts,
};
use crate::system::files::hints::Hints;
use crate::system::files::identity::identify_file;
use crate::system::replace::fail;
use crate::system::{bypass, platform};

replace! {
    fn pread64(file: c_int, buffer: *mut c_void, size: usize, at: off_t) -> isize, with original {
        reading(file, || original(file, buffer, size, at))
    }

    fn pwrite64(file: c_int, buffer: *const c_void, size: usize, at: off_t) -> isize, with original {
        writing(file, WriteMode::at(at), size, |size| original(file, buffer, size, at))
    }

    fn pwritev(file: c_int, parts: *const iovec, count: c_int, at: off_t) -> isize, with original {
        writing_parts(file, WriteMode::at(at), (parts, count), |parts, count| original(file, parts, count, at))
    }

    fn pwritev64(file: c_int, parts: *const iovec, count: c_int, at: off_t) -> isize, with original {
        writing_parts(file, WriteMode::at(at), (parts, count), |parts, count| original(file, parts, count, at))
    }

    fn pwritev2(file: c_int, parts: *const iovec, count: c_int, at: off_t, flags: c_int) -> isize, with original {
        writing_parts(file, write_mode(at, flags), (parts, count), |parts, count| original(file, parts, count, at, flags))
    }

    fn pwritev64v2(file: c_int, parts: *const iovec, count: c_int, at: off_t, flags: c_int) -> isize, with original {
        writing_parts(file, write_mode(at, flags), (parts, count), |parts, count| original(file, parts, count, at, flags))
    }

    fn truncate(path: *const c_char, length: off_t) -> c_int, with original {
        truncating(path, length, || original(path, length))
    }

    fn truncate64(path: *const c_char, length: off_t) -> c_int, with original {
        truncating(path, length, || original(path, length))
    }

    fn ftruncate64(file: c_int, length: off_t) -> c_int, with original {
        resizing(open_node_file(file), length, || original(file, length))
    }

    fn fallocate(file: c_int, mode: c_int, at: off_t, size: off_t) -> c_int, with original {
        allocating(file, mode, || original(file, mode, at, size))
    }

    fn fallocate64(file: c_int, mode: c_int, at: off_t, size: off_t) -> c_int, with original {
        allocating(file, mode, || original(file, mode, at, size))
    }

    // `fs::copy` and `io::copy` try these. When they are refused, the callers read and write instead.
    fn copy_file_range(from: c_int, from_at: *mut off_t, to: c_int, to_at: *mut off_t, size: usize, flags: c_uint) -> isize, with original {
        refusing(to, libc::EXDEV, || original(from, from_at, to, to_at, size, flags))
    }

    fn sendfile(to: c_int, from: c_int, from_at: *mut off_t, size: usize) -> isize, with original {
        refusing(to, libc::EINVAL, || original(to, from, from_at, size))
    }

    fn sendfile64(to: c_int, from: c_int, from_at: *mut off_t, size: usize) -> isize, with original {
        refusing(to, libc::EINVAL, || original(to, from, from_at, size))
    }

    fn sync_file_range(file: c_int, at: off_t, size: off_t, flags: c_uint) -> c_int, with original {
        let Some(own) = open_node_file(file) else { return original(file, at, size, flags) };
        // Without this flag it is only advice, as in RocksDB, and no store takes it for a flush.
        if flags & libc::SYNC_FILE_RANGE_WAIT_AFTER != 0 {
            bypass(|| own.files.with_hints(&own.name, Hints::written_back));
        }
        0
    }

    fn syncfs(file: c_int) -> c_int, with original {
        let Some(own) = open_node_file(file) else { return original(file) };
        platform::wait_for_flush();
        own.begin(&Operation::FlushAll).map_or_else(fail, |_| 0)
    }

    fn open(path: *const c_char, flags: c_int, mode: mode_t) -> c_int, with original {
        opening(libc::AT_FDCWD, path, flags);
        original(path, flags, mode)
    }

    fn open64(path: *const c_char, flags: c_int, mode: mode_t) -> c_int, with original {
        opening(libc::AT_FDCWD, path, flags);
        original(path, flags, mode)
    }

    fn openat(folder: c_int, path: *const c_char, flags: c_int, mode: mode_t) -> c_int, with original {
        opening(folder, path, flags);
        original(folder, path, flags, mode)
    }

    fn openat64(folder: c_int, path: *const c_char, flags: c_int, mode: mode_t) -> c_int, with original {
        opening(folder, path, flags);
        original(folder, path, flags, mode)
    }

    fn opendir(path: *const c_char) -> *mut libc::DIR, with original {
        looking_up(libc::AT_FDCWD, path);
        original(path)
    }

    fn mmap(address: *mut c_void, size: usize, access: c_int, flags: c_int, file: c_int, at: off_t) -> *mut c_void, with original {
        mapping(file, access, flags);
        original(address, size, access, flags, file, at)
    }

    fn mmap64(address: *mut c_void, size: usize, access: c_int, flags: c_int, file: c_int, at: off_t) -> *mut c_void, with original {
        mapping(file, access, flags);
        original(address, size, access, flags, file, at)
    }
}

/// Translates the arguments of `pwritev2`.
fn write_mode(at: off_t, flags: c_int) -> WriteMode {
    let flag = |of_call, of_open| if flags & of_call == 0 { 0 } else { of_open };
    WriteMode {
        at: (at >= 0).then_some(at),
        flags: flag(libc::RWF_APPEND, libc::O_APPEND)
            | flag(libc::RWF_DSYNC | libc::RWF_SYNC, libc::O_DSYNC),
    }
}

fn truncating(path: *const c_char, length: off_t, truncate: impl FnOnce() -> c_int) -> c_int {
    resizing(node_file(|| path_at(path).canonicalize().ok()), length, truncate)
}

/// Fails with this error if the file is a node's.
fn refusing(file: c_int, error: c_int, run: impl FnOnce() -> isize) -> isize {
    if open_node_file(file).is_some() { fail(error) } else { run() }
}

fn allocating(file: c_int, mode: c_int, allocate: impl FnOnce() -> c_int) -> c_int {
    match mode & !libc::FALLOC_FL_KEEP_SIZE {
        0 => unless_failing(open_node_file(file), &Operation::Allocate, allocate),
        // The other modes remove or move data.
        _ => unless_failing(open_node_file(file), &Operation::Erase, allocate),
    }
}

fn opening(folder: c_int, path: *const c_char, flags: c_int) {
    if flags & libc::O_TRUNC != 0 {
        announce(folder, path, &Operation::Empty);
    } else if flags & libc::O_ACCMODE != libc::O_WRONLY {
        looking_up(folder, path);
    }
}

fn records_reads() -> bool {
    is_current(|state| state.hints.reader.is_some())
}

/// Opening a file counts as reading it, because the reads of C's `fread` are not seen, and a store may look only at its
/// length.
fn looking_up(folder: c_int, path: *const c_char) {
    let Some(file) = records_reads().then(|| named_file(folder, path)).flatten() else { return };
    bypass(|| {
        let length = identify_file(&file.path).map(|(_, length)| length);
        file.files.with_hints(&file.name, |hints, name| match length {
            Some(length) => hints.read(name, length),
            None => hints.looked_up(name),
        });
    });
}

fn mapping(file: c_int, access: c_int, flags: c_int) {
    if let Some(file) = (file >= 0 && records_reads()).then(|| open_node_file(file)).flatten() {
        let length = || file.path.metadata().map_or(0, |found| found.len());
        bypass(|| file.files.with_hints(&file.name, |hints, name| hints.read(name, length())));
    }
    let writes = file >= 0 && access & libc::PROT_WRITE != 0 && flags & libc::MAP_SHARED != 0;
    if let Some(file) = writes.then(|| open_node_file(file)).flatten() {
        bypass(|| file.files.with_flushed(|flushed| flushed.map(&file.path)));
    }
}

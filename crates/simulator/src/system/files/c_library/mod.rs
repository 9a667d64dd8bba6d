//! The C library's functions that read, change and flush files. Some of them also work on sockets.

#[cfg(all(target_os = "linux", target_pointer_width = "64"))]
mod linux;
#[cfg(target_os = "macos")]
mod macos;

use std::ffi::{CStr, OsStr, c_char, c_int, c_void};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use libc::{iovec, off_t};

use super::flushed::Flushed;
use super::{Error, Files, Operation, State, current, folder_created, is_watching, owner_of};
use crate::system::buffers::{inputs, outputs, part};
use crate::system::replace::fail;
use crate::system::{IS_BYPASSED, bypass, platform};
#[cfg(target_os = "macos")]
use macos::{mapped_file, path_of};

replace! {
    fn read(file: c_int, buffer: *mut c_void, size: usize) -> isize, with original {
        let part = part(buffer, size);
        // SAFETY: the caller's buffer.
        let received = platform::receive(file, unsafe { outputs(&part, 1) }, 0);
        received.unwrap_or_else(|| reading(file, || original(file, buffer, size)))
    }

    fn pread(file: c_int, buffer: *mut c_void, size: usize, at: off_t) -> isize, with original {
        reading(file, || original(file, buffer, size, at))
    }

    fn readv(file: c_int, parts: *const iovec, count: c_int) -> isize, with original {
        // SAFETY: the caller's buffers.
        let received = platform::receive(file, unsafe { outputs(parts, count.try_into().unwrap_or(0)) }, 0);
        received.unwrap_or_else(|| reading(file, || original(file, parts, count)))
    }

    fn write(file: c_int, buffer: *const c_void, size: usize) -> isize, with original {
        let part = part(buffer, size);
        // SAFETY: the caller's buffer.
        let sent = platform::transmit(file, unsafe { inputs(&part, 1) }, 0);
        sent.unwrap_or_else(|| writing(file, WriteMode::default(), size, |size| original(file, buffer, size)))
    }

    fn pwrite(file: c_int, buffer: *const c_void, size: usize, at: off_t) -> isize, with original {
        writing(file, WriteMode::at(at), size, |size| original(file, buffer, size, at))
    }

    fn writev(file: c_int, parts: *const iovec, count: c_int) -> isize, with original {
        let write = || writing_parts(file, WriteMode::default(), (parts, count), |parts, count| original(file, parts, count));
        // SAFETY: the caller's buffers.
        platform::transmit(file, unsafe { inputs(parts, count.try_into().unwrap_or(0)) }, 0).unwrap_or_else(write)
    }

    fn ftruncate(file: c_int, length: off_t) -> c_int, with original {
        resizing(open_node_file(file), length, || original(file, length))
    }

    fn fsync(file: c_int) -> c_int, with original {
        flushing(open_node_file(file), &Operation::Flush, || original(file))
    }

    // macOS has this function too, without a declaration.
    fn fdatasync(file: c_int) -> c_int, with original {
        flushing(open_node_file(file), &Operation::Flush, || original(file))
    }

    fn msync(address: *mut c_void, length: usize, flags: c_int) -> c_int, with original {
        let mut operation = Operation::Flush;
        let file = node_file(|| {
            let (path, offset) = mapped_file(address).filter(|_| flags & libc::MS_ASYNC == 0)?;
            if let Some(offset) = offset {
                operation = Operation::FlushRange(offset..offset + length as u64);
            }
            Some(path)
        });
        flushing(file, &operation, || original(address, length, flags))
    }

    fn mkdir(path: *const c_char, mode: libc::mode_t) -> c_int, with original {
        let result = original(path, mode);
        if !IS_BYPASSED.get() {
            let error = std::io::Error::last_os_error().raw_os_error().unwrap_or_default();
            bypass(|| folder_created(path_at(path), result == 0));
            return if result == 0 { 0 } else { fail(error) };
        }
        result
    }

    fn rename(from: *const c_char, to: *const c_char) -> c_int, with original {
        if let Some(target) = named_file(libc::AT_FDCWD, to) {
            let source = bypass(|| resolve(libc::AT_FDCWD, from)).unwrap_or_default();
            let _ = target.begin(&Operation::RenameFrom(source));
        }
        original(from, to)
    }

    fn unlink(path: *const c_char) -> c_int, with original {
        announce(libc::AT_FDCWD, path, &Operation::Remove);
        original(path)
    }

    fn unlinkat(folder: c_int, path: *const c_char, flags: c_int) -> c_int, with original {
        announce(folder, path, &Operation::Remove);
        original(folder, path, flags)
    }
}

/// A file of a simulated node.
struct NodeFile {
    files: Arc<Files>,
    /// Its place in the node's folder. An open file may have no name there any more, or not yet (`O_TMPFILE`).
    name: PathBuf,
    /// A path that leads to its contents.
    path: PathBuf,
}

impl NodeFile {
    /// Returns how many bytes may be written, or an `errno`.
    fn begin(&self, operation: &Operation) -> Result<u64, c_int> {
        bypass(|| self.files.begin(&self.name, &self.path, operation)).map_err(
            |error| match error {
                Error::DiskFull => libc::ENOSPC,
                Error::Device => libc::EIO,
            },
        )
    }
}

/// `None` if the file belongs to no node, or if the simulator itself uses it.
fn node_file(path: impl FnOnce() -> Option<PathBuf>) -> Option<NodeFile> {
    if !is_watching() || IS_BYPASSED.get() {
        return None;
    }
    bypass(|| {
        let path = path()?;
        Some(NodeFile { files: owner_of(&path)?, name: path.clone(), path })
    })
}

fn open_node_file(file: c_int) -> Option<NodeFile> {
    let found = node_file(|| path_of(file))?;
    #[cfg(target_os = "linux")]
    let found = NodeFile { path: link_to(file), ..found };
    Some(found)
}

/// Performs an operation, unless a fault makes it fail.
fn unless_failing<T: From<i8>>(
    file: Option<NodeFile>,
    operation: &Operation,
    run: impl FnOnce() -> T,
) -> T {
    match file.map(|file| file.begin(operation)) {
        Some(Err(error)) => fail(error),
        _ => run(),
    }
}

/// Whether the files of the node whose code runs on this thread are in such a state.
fn is_current(holds: impl Fn(&State) -> bool) -> bool {
    let holds = || current().is_some_and(|files| holds(&files.state()));
    is_watching() && !IS_BYPASSED.get() && bypass(holds)
}

fn reading(file: c_int, read: impl FnOnce() -> isize) -> isize {
    // Finding the path of each read is slow.
    match is_current(|state| state.failure.is_some() || state.hints.reader.is_some()) {
        true => unless_failing(open_node_file(file), &Operation::Read, read),
        false => read(),
    }
}

fn resizing(file: Option<NodeFile>, length: off_t, resize: impl FnOnce() -> c_int) -> c_int {
    unless_failing(file, &Operation::Resize(length.try_into().unwrap_or(u64::MAX)), resize)
}

/// How a call writes. By default, it writes at the file's position, with the flags of the open file.
#[derive(Clone, Copy, Default)]
struct WriteMode {
    at: Option<off_t>,
    /// Flags of `open` that apply to this call too.
    flags: c_int,
}

impl WriteMode {
    fn at(offset: off_t) -> Self {
        Self { at: Some(offset), flags: 0 }
    }
}

/// `write` gets the number of bytes that fit on the disk.
fn writing(file: c_int, mode: WriteMode, size: usize, write: impl FnOnce(usize) -> isize) -> isize {
    let Some(own) = open_node_file(file) else {
        platform::wake_pollers(file);
        return write(size);
    };
    // SAFETY: these calls take no pointer.
    let (flags, at) = unsafe {
        let at = mode.at.unwrap_or_else(|| libc::lseek(file, 0, libc::SEEK_CUR));
        (libc::fcntl(file, libc::F_GETFL) | mode.flags, u64::try_from(at).unwrap_or_default())
    };
    let at = match flags & libc::O_APPEND {
        0 => at,
        _ => own.path.metadata().map_or(at, |found| found.len()),
    };
    let written = match own.begin(&Operation::Write(at..at + size as u64)) {
        Ok(fitting) => write(size.min(fitting.try_into().unwrap_or(usize::MAX))),
        Err(error) => return fail(error),
    };
    if let Ok(count @ 1..) = u64::try_from(written) {
        let record = |flushed: &mut Flushed| match flags & (libc::O_DSYNC | libc::O_SYNC) {
            0 => flushed.end_write(&own.path, at..at + count),
            _ => flushed.flush_range(&own.path, at..at + count),
        };
        bypass(|| own.files.with_flushed(record));
    }
    written
}

fn writing_parts(
    file: c_int,
    mode: WriteMode,
    (first, count): (*const iovec, c_int),
    write: impl FnOnce(*const iovec, c_int) -> isize,
) -> isize {
    let Ok(length @ 1..) = usize::try_from(count) else { return write(first, count) };
    // SAFETY: the caller passes this many parts.
    let parts = unsafe { std::slice::from_raw_parts(first, length) };
    let size = parts.iter().map(|part| part.iov_len).sum();
    writing(file, mode, size, |mut fitting| {
        if fitting == size {
            return write(first, count);
        }
        let shorten = |part: &iovec| {
            let iov_len = part.iov_len.min(fitting);
            fitting -= iov_len;
            iovec { iov_len, ..*part }
        };
        write(parts.iter().map(shorten).collect::<Vec<_>>().as_ptr(), count)
    })
}

/// The files of nodes are never really flushed.
fn flushing(file: Option<NodeFile>, operation: &Operation, flush: impl FnOnce() -> c_int) -> c_int {
    let Some(file) = file else { return flush() };
    platform::wait_for_flush();
    file.begin(operation).map_or_else(fail, |_| 0)
}

/// Tells the owner of a file about an operation that never fails. `path` is relative to `folder`.
fn announce(folder: c_int, path: *const c_char, operation: &Operation) {
    let _ = named_file(folder, path).map(|file| file.begin(operation));
}

/// The file need not exist.
fn named_file(folder: c_int, path: *const c_char) -> Option<NodeFile> {
    node_file(|| resolve(folder, path))
}

/// Resolves all links except the last part of the path.
fn resolve(folder: c_int, path: *const c_char) -> Option<PathBuf> {
    let path = match folder {
        libc::AT_FDCWD => Path::new(".").join(path_at(path)),
        _ => path_of(folder)?.join(path_at(path)),
    };
    Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?))
}

fn path_at<'a>(path: *const c_char) -> &'a Path {
    // SAFETY: the callers of the C library pass C strings, which live as long as the call.
    let path = if path.is_null() { c"" } else { unsafe { CStr::from_ptr(path) } };
    Path::new(OsStr::from_bytes(path.to_bytes()))
}

#[cfg(target_os = "linux")]
fn path_of(file: c_int) -> Option<PathBuf> {
    std::fs::read_link(link_to(file)).ok()
}

#[cfg(target_os = "linux")]
fn link_to(file: c_int) -> PathBuf {
    format!("/proc/self/fd/{file}").into()
}

/// The file that is mapped at this address, and the offset of that address in it.
#[cfg(target_os = "linux")]
fn mapped_file(address: *mut c_void) -> Option<(PathBuf, Option<u64>)> {
    let (maps, address) = (std::fs::read_to_string("/proc/self/maps").ok()?, address as u64);
    // A line is `FROM-TO PERMISSIONS OFFSET DEVICE INODE PATH`.
    maps.lines().find_map(|line| {
        let mut fields = line.split(' ');
        let ((from, to), offset) = (fields.next()?.split_once('-')?, fields.nth(1)?);
        let [from, to, offset] =
            [from, to, offset].map(|text| u64::from_str_radix(text, 16).unwrap_or_default());
        let path =
            line.find('/').filter(|_| (from..to).contains(&address)).map(|at| &line[at..])?;
        Some((path.into(), Some(offset + address - from)))
    })
}

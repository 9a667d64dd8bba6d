//! Functions of the C library that the test program calls here.

use std::ffi::{CStr, OsStr, c_char, c_int, c_void};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use super::{failures, files, threads};

/// The C library's own function with this name and type.
macro_rules! library {
    ($name:expr => $function:ty) => {{
        static FOUND: std::sync::OnceLock<usize> = std::sync::OnceLock::new();
        let name: &CStr = $name;
        // SAFETY: the name is a C string. The next definition after this program's is the library's.
        let found = *FOUND.get_or_init(|| unsafe { libc::dlsym(libc::RTLD_NEXT, name.as_ptr()) } as usize);
        assert!(found != 0, "the C library has the function {name:?}");
        // SAFETY: the C library declares it with this type.
        unsafe { std::mem::transmute::<usize, $function>(found) }
    }};
}

/// Makes sure that the linker uses the functions of this module. It leaves out modules that nothing refers to.
pub(crate) fn link() {
    let functions = [fsync as *const (), fdatasync as *const (), msync as *const ()];
    let more =
        [mkdir as *const (), pthread_create as *const (), read as *const (), write as *const ()];
    #[cfg(target_os = "linux")]
    std::hint::black_box([pread64 as *const (), pwrite64 as *const ()]);
    #[cfg(target_os = "macos")]
    std::hint::black_box([pread as *const (), pwrite as *const ()]);
    std::hint::black_box((functions, more));
    #[cfg(target_os = "macos")]
    std::hint::black_box(fcntl as *const ());
}

#[unsafe(no_mangle)]
unsafe extern "C" fn fsync(file: c_int) -> c_int {
    if let Some(result) = flush(file) {
        return result;
    }
    let original = library!(c"fsync" => unsafe extern "C" fn(c_int) -> c_int);
    // SAFETY: the caller's argument.
    unsafe { original(file) }
}

/// macOS has this function too, without a declaration.
#[unsafe(no_mangle)]
unsafe extern "C" fn fdatasync(file: c_int) -> c_int {
    if let Some(result) = flush(file) {
        return result;
    }
    let original = library!(c"fdatasync" => unsafe extern "C" fn(c_int) -> c_int);
    // SAFETY: the caller's argument.
    unsafe { original(file) }
}

/// Flushes files that are mapped into memory.
#[unsafe(no_mangle)]
unsafe extern "C" fn msync(address: *mut c_void, length: usize, flags: c_int) -> c_int {
    if flags & libc::MS_ASYNC == 0
        && files::is_watching()
        && let Some(path) = mapped_file(address)
        && files::flushed(&path)
    {
        return 0;
    }
    let original = library!(c"msync" => unsafe extern "C" fn(*mut c_void, usize, c_int) -> c_int);
    // SAFETY: the caller's arguments.
    unsafe { original(address, length, flags) }
}

/// Rust flushes files with this function on macOS. It has a variable number of arguments. On ARM, macOS passes
/// those in memory, after all that fit into registers.
#[cfg(target_os = "macos")]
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
    if matches!(command, libc::F_FULLFSYNC | libc::F_BARRIERFSYNC)
        && let Some(result) = flush(file)
    {
        return result;
    }
    original_fcntl(file, command, argument)
}

#[cfg(target_os = "macos")]
fn original_fcntl(file: c_int, command: c_int, argument: usize) -> c_int {
    let original = library!(c"fcntl" => unsafe extern "C" fn(c_int, c_int, ...) -> c_int);
    // SAFETY: the caller's arguments. A command without an argument ignores it.
    unsafe { original(file, command, argument) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn mkdir(path: *const c_char, mode: libc::mode_t) -> c_int {
    let original = library!(c"mkdir" => unsafe extern "C" fn(*const c_char, libc::mode_t) -> c_int);
    // SAFETY: the caller's arguments.
    let result = unsafe { original(path, mode) };
    if result == 0 {
        // SAFETY: the library has just read this path.
        let path = unsafe { CStr::from_ptr(path) };
        files::folder_created(Path::new(OsStr::from_bytes(path.to_bytes())));
    }
    result
}

type Start = extern "C-unwind" fn(*mut c_void) -> *mut c_void;
type CreateThread = unsafe extern "C" fn(
    *mut libc::pthread_t,
    *const libc::pthread_attr_t,
    Start,
    *mut c_void,
) -> c_int;

/// What a thread runs, and whose thread it is.
struct NewThread {
    owner: &'static threads::Threads,
    start: Start,
    argument: *mut c_void,
}

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_create(
    thread: *mut libc::pthread_t,
    attributes: *const libc::pthread_attr_t,
    start: Start,
    argument: *mut c_void,
) -> c_int {
    let original = library!(c"pthread_create" => CreateThread);
    let Some(owner) = threads::current() else {
        // SAFETY: the caller's arguments.
        return unsafe { original(thread, attributes, start, argument) };
    };
    owner.starts();
    let new = Box::into_raw(Box::new(NewThread { owner, start, argument })).cast();
    // SAFETY: the caller's arguments. The new thread takes the box over.
    let result = unsafe { original(thread, attributes, run_thread, new) };
    if result != 0 {
        owner.started(None);
        // SAFETY: there is no new thread that could have taken it.
        drop(unsafe { Box::from_raw(new.cast::<NewThread>()) });
    }
    result
}

extern "C-unwind" fn run_thread(new: *mut c_void) -> *mut c_void {
    // SAFETY: `pthread_create` made this box for this thread alone.
    let new = unsafe { Box::from_raw(new.cast::<NewThread>()) };
    let NewThread { owner, start, argument } = *new;
    owner.started(Some(threads::Thread::current()));
    threads::set_current(Some(owner));
    start(argument)
}

/// Defines functions that read or write files, which can fail.
macro_rules! file_functions {
    ($($name:ident($buffer:ident: $type:ty, $size:ident: usize $(, $at:ident: i64)?) or $error:ident;)*) => {$(
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name(file: c_int, $buffer: $type, $size: usize $(, $at: i64)?) -> isize {
            let is_read = libc::$error == libc::EIO;
            let room = if is_read { $size } else { room(file, $size) };
            if fails(file, is_read) || room < $size.min(1) {
                set_error(libc::$error);
                return -1;
            }
            type Function = unsafe extern "C" fn(c_int, $type, usize $(, replace_type!($at i64))?) -> isize;
            let name = const { CStr::from_bytes_with_nul(concat!(stringify!($name), "\0").as_bytes()) };
            let original = library!(name.expect("it has one zero byte, at its end") => Function);
            // SAFETY: the caller's arguments.
            unsafe { original(file, $buffer, room $(, $at)?) }
        }
    )*};
}

/// A type in place of a name.
macro_rules! replace_type {
    ($name:ident $type:ty) => {
        $type
    };
}

file_functions! {
    read(buffer: *mut c_void, size: usize) or EIO;
    write(buffer: *const c_void, size: usize) or ENOSPC;
}
#[cfg(target_os = "linux")]
file_functions! {
    pread64(buffer: *mut c_void, size: usize, at: i64) or EIO;
    pwrite64(buffer: *const c_void, size: usize, at: i64) or ENOSPC;
}
#[cfg(target_os = "macos")]
file_functions! {
    pread(buffer: *mut c_void, size: usize, at: i64) or EIO;
    pwrite(buffer: *const c_void, size: usize, at: i64) or ENOSPC;
}

/// How many of these bytes the disk with this file can take.
fn room(file: c_int, size: usize) -> usize {
    if !files::was_any_full() || failures::is_simulator() {
        return size;
    }
    let room = path_of(file).map(|path| files::take_room(&path, size as u64));
    room.and_then(|room| usize::try_from(room).ok()).unwrap_or(size)
}

/// Whether an operation on this file is to fail.
fn fails(file: c_int, is_read: bool) -> bool {
    failures::counts(is_read)
        && path_of(file).is_some_and(|path| files::is_known(&path))
        && failures::fails()
}

fn set_error(error: c_int) {
    #[cfg(target_os = "linux")]
    // SAFETY: it is this thread's error number.
    unsafe {
        *libc::__errno_location() = error;
    }
    #[cfg(target_os = "macos")]
    // SAFETY: it is this thread's error number.
    unsafe {
        *libc::__error() = error;
    }
}

/// Flushes a file of a simulated node. Returns `None` for other files.
fn flush(file: c_int) -> Option<c_int> {
    if fails(file, false) {
        set_error(libc::EIO);
        return Some(-1);
    }
    let is_ours = files::is_watching() && files::flushed(&path_of(file)?);
    is_ours.then_some(0)
}

#[cfg(target_os = "linux")]
fn path_of(file: c_int) -> Option<PathBuf> {
    std::fs::read_link(format!("/proc/self/fd/{file}")).ok()
}

#[cfg(target_os = "macos")]
fn path_of(file: c_int) -> Option<PathBuf> {
    let mut path = [0_u8; libc::PATH_MAX as usize];
    let result = original_fcntl(file, libc::F_GETPATH, path.as_mut_ptr() as usize);
    path_in(&path).filter(|_| result != -1)
}

/// The file that is mapped at this address.
#[cfg(target_os = "linux")]
fn mapped_file(address: *mut c_void) -> Option<PathBuf> {
    let maps = std::fs::read_to_string("/proc/self/maps").ok()?;
    let is_there = |line: &&str| {
        let range = line.split(' ').next().and_then(|range| range.split_once('-'));
        let number = |text| usize::from_str_radix(text, 16).unwrap_or_default();
        range.is_some_and(|(from, to)| (number(from)..number(to)).contains(&(address as usize)))
    };
    let line = maps.lines().find(is_there)?;
    Some(PathBuf::from(&line[line.find('/')?..]))
}

#[cfg(target_os = "macos")]
fn mapped_file(address: *mut c_void) -> Option<PathBuf> {
    let mut path = [0_u8; libc::PATH_MAX as usize];
    let size = libc::PATH_MAX as u32;
    // SAFETY: the buffer has this size.
    unsafe {
        libc::proc_regionfilename(libc::getpid(), address as u64, path.as_mut_ptr().cast(), size)
    };
    path_in(&path)
}

#[cfg(target_os = "macos")]
fn path_in(buffer: &[u8]) -> Option<PathBuf> {
    let path = CStr::from_bytes_until_nul(buffer).ok()?.to_bytes();
    (!path.is_empty()).then(|| PathBuf::from(OsStr::from_bytes(path)))
}

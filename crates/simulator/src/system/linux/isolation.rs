//! Runs a function in a forked copy of the test's process.
//!
//! Every run therefore starts with the same global variables, and its changes to them end with it. A store that hangs
//! or aborts ends only the copy.

use std::cell::Cell;
use std::ffi::{c_int, c_void};
use std::fs::{self, File};
use std::io::{self, Read, Seek, Write};
use std::os::fd::{AsRawFd, FromRawFd};
use std::os::unix::fs::FileTypeExt;
use std::os::unix::net::UnixDatagram;
use std::os::unix::process::ExitStatusExt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitStatus;
use std::sync::atomic::{AtomicBool, AtomicPtr, AtomicU8, AtomicU16, AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

use serde::Serialize;
use serde::de::DeserializeOwned;
use shardscope_runtime::runtime::Time;

use super::generators;
use crate::system::{AbortReason, Aborted, Isolated, Limit, STEP_MAX, bypass, panics, terminal};

/// How long a copy may take to start its run, or to clean up after it. It hangs at its start if another thread of the
/// test program held a lock during the fork.
const START_MAX_S: u32 = 5;
/// How much of the end of a run's output is kept.
const OUTPUT_BYTES_MAX: u64 = 4 << 20;

const CALL_BYTES_MAX: usize = 48;
const MILLISECOND_NS: u64 = 1_000_000;

/// Null except in a copy.
static PROGRESS: AtomicPtr<Progress> = AtomicPtr::new(std::ptr::null_mut());

/// The progress of a run, in memory that both processes share.
struct Progress {
    time_ns: AtomicU64,
    node: AtomicU16,
    /// The name of the store's call that is being polled, terminated by a zero byte.
    call: [AtomicU8; CALL_BYTES_MAX],
    is_deadlocked: AtomicBool,
    /// It is read after the copy has ended. Its texts have the same addresses in both processes.
    limit: Cell<Option<Limit>>,
}

fn progress() -> Option<&'static Progress> {
    // SAFETY: a copy never unmaps it.
    unsafe { PROGRESS.load(Relaxed).as_ref() }
}

pub(super) fn is_isolated() -> bool {
    progress().is_some()
}

pub(super) fn note_step(time: Time) {
    if let Some(progress) = progress() {
        let before_ns = progress.time_ns.swap(time.as_nanos(), Relaxed);
        // A system call in every step would cost 2 % of the run time.
        if before_ns == 0 || before_ns / MILLISECOND_NS != time.as_nanos() / MILLISECOND_NS {
            end_after(STEP_MAX.as_secs() as u32);
        }
    }
}

pub(super) fn note_node(node: u16) {
    progress().inspect(|progress| progress.node.store(node, Relaxed));
}

/// Runs a part of the call with this name. If the run ends meanwhile, [`Aborted`] has the name.
pub(crate) fn in_call<T>(name: &str, poll: impl FnOnce() -> T) -> T {
    struct Leave(&'static Progress);
    impl Drop for Leave {
        fn drop(&mut self) {
            self.0.call[0].store(0, Relaxed);
        }
    }
    let _leave = progress().map(|progress| {
        let bytes = name.bytes().chain([0]);
        progress.call.iter().zip(bytes).for_each(|(to, byte)| to.store(byte, Relaxed));
        Leave(progress)
    });
    poll()
}

/// Ends this process if it is a copy.
pub(super) fn end_in_deadlock() {
    if let Some(progress) = progress() {
        progress.is_deadlocked.store(true, Relaxed);
        exit(1);
    }
}

/// Ends this process if it is a copy.
pub(super) fn end_at_limit(node: u16, limit: Limit) {
    if let Some(progress) = progress() {
        note_node(node);
        progress.limit.set(Some(limit));
        exit(1);
    }
}

fn end_after(seconds: u32) {
    // SAFETY: all arguments are integers.
    unsafe { libc::alarm(seconds) };
}

fn exit(code: c_int) -> ! {
    // SAFETY: all arguments are integers. Unlike `exit`, it runs none of the test program's handlers.
    unsafe { libc::_exit(code) }
}

/// Calls `run` in a copy of this process. `run` passes its result to a function, and may clean up after that. `ended`
/// gets the id of the copy when it is gone.
pub(crate) fn isolated<T: Serialize + DeserializeOwned>(
    seed: u64,
    run: impl FnOnce(&mut dyn FnMut(T)) + Send,
    ended: impl FnOnce(u32),
) -> Isolated<T> {
    panics::install_hook();
    generators::locate();
    try_isolated(seed, run, ended).unwrap_or_else(|error| panic!("cannot start a process: {error}"))
}

fn try_isolated<T: Serialize + DeserializeOwned>(
    seed: u64,
    run: impl FnOnce(&mut dyn FnMut(T)) + Send,
    ended: impl FnOnce(u32),
) -> io::Result<Isolated<T>> {
    let (mut result, mut output, shared) = (memory_file()?, memory_file()?, Shared::new()?);
    // SAFETY: the copy never returns from this function.
    let copy = checked(unsafe { libc::fork() })?;
    if copy == 0 {
        PROGRESS.store(shared.0, Relaxed);
        prepare_copy(&result, &output);
        let mut report = |value: T| {
            let text = serde_json::to_vec(&value).expect("a result can be written as JSON");
            bypass(|| result.write_all(&text)).expect("there is memory for a result");
            end_after(START_MAX_S);
        };
        let mut run = Some(run);
        on_bare_thread(&mut || {
            let run = run.take().expect("it is called once");
            let has_panicked = catch_unwind(AssertUnwindSafe(|| run(&mut report))).is_err();
            exit(if has_panicked { 101 } else { 0 })
        });
    }
    let status = wait_for(copy, || terminal::break_silence(seed, shared.time()))?;
    ended(copy.cast_unsigned());
    let result = serde_json::from_slice(&read_end(&mut result, u64::MAX)?);
    let output = String::from_utf8_lossy(&read_end(&mut output, OUTPUT_BYTES_MAX)?).into_owned();
    Ok(Isolated { result: result.map_err(|_| shared.aborted(status)), output })
}

/// Separates the copy from the test program.
fn prepare_copy(result: &File, output: &File) {
    // SAFETY: these calls take no pointer.
    unsafe {
        libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL);
        // A handler of the test program, such as tokio's, would keep the copy alive.
        for signal in [libc::SIGALRM, libc::SIGINT, libc::SIGTERM] {
            libc::signal(signal, libc::SIG_DFL);
        }
        libc::dup2(output.as_raw_fd(), libc::STDOUT_FILENO);
        libc::dup2(output.as_raw_fd(), libc::STDERR_FILENO);
    }
    end_after(START_MAX_S);
    let open = fs::read_dir("/proc/self/fd").into_iter().flatten().flatten();
    let open: Vec<c_int> =
        open.filter_map(|file| file.file_name().to_str()?.parse().ok()).collect();
    for file in open.into_iter().filter(|file| *file > 2 && *file != result.as_raw_fd()) {
        drop(detach(file));
    }
}

/// Replaces an inherited file. Otherwise the copy would keep the locks, pipes and sockets of other tests open.
fn detach(file: c_int) -> io::Result<()> {
    let path = format!("/proc/self/fd/{file}");
    let kind = fs::metadata(&path)?.file_type();
    if kind.is_socket() {
        // tokio keeps one socket for signals, and each new runtime must be able to wait for it.
        let own = UnixDatagram::unbound()?;
        own.set_nonblocking(true)?;
        // SAFETY: all arguments are integers.
        return checked(unsafe { libc::dup2(own.as_raw_fd(), file) }).map(drop);
    }
    // SAFETY: these calls take no pointer.
    unsafe {
        let flags = checked(libc::fcntl(file, libc::F_GETFL))?;
        let mut options = File::options();
        options.read(flags & libc::O_ACCMODE != libc::O_WRONLY);
        // It may be a log that all runs write to.
        options.append(flags & libc::O_ACCMODE != libc::O_RDONLY);
        let own = options.open(if kind.is_file() { &path } else { "/dev/null" })?;
        libc::lseek(own.as_raw_fd(), libc::lseek(file, 0, libc::SEEK_CUR).max(0), libc::SEEK_SET);
        checked(libc::dup2(own.as_raw_fd(), file)).map(drop)
    }
}

/// Calls `run`, which ends the process. In threads that Rust starts, the test harness would capture what is printed.
fn on_bare_thread(mut run: &mut dyn FnMut()) -> ! {
    extern "C" fn start(run: *mut c_void) -> *mut c_void {
        // SAFETY: the first thread has passed this, and waits.
        unsafe { (*run.cast::<&mut dyn FnMut()>())() };
        std::ptr::null_mut()
    }
    let mut thread = 0;
    // SAFETY: the function lives until the thread is joined.
    unsafe {
        if libc::pthread_create(&mut thread, std::ptr::null(), start, (&raw mut run).cast()) == 0 {
            libc::pthread_join(thread, std::ptr::null_mut());
        }
    }
    exit(1)
}

/// `waitpid` has no timeout, so this polls. That adds about a hundredth to the time of a run.
fn wait_for(process: libc::pid_t, meanwhile: impl Fn()) -> io::Result<ExitStatus> {
    let (mut status, started) = (0, Instant::now());
    // SAFETY: the status is an integer.
    while checked(unsafe { libc::waitpid(process, &mut status, libc::WNOHANG) })? == 0 {
        meanwhile();
        std::thread::sleep(
            (started.elapsed() / 50).clamp(Duration::from_millis(1), Duration::from_millis(100)),
        );
    }
    Ok(ExitStatus::from_raw(status))
}

fn checked(result: c_int) -> io::Result<c_int> {
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(result) }
}

fn memory_file() -> io::Result<File> {
    // SAFETY: the name is a C string, and nothing else owns the new file.
    unsafe {
        let file = checked(libc::memfd_create(c"openraft-simulator".as_ptr(), libc::MFD_CLOEXEC))?;
        Ok(File::from_raw_fd(file))
    }
}

/// At most the last `bytes` of a file.
fn read_end(file: &mut File, bytes: u64) -> io::Result<Vec<u8>> {
    let mut end = Vec::new();
    file.seek(io::SeekFrom::Start(file.metadata()?.len().saturating_sub(bytes)))?;
    file.read_to_end(&mut end)?;
    Ok(end)
}

/// The mapping with a [`Progress`].
struct Shared(*mut Progress);

impl Shared {
    fn new() -> io::Result<Self> {
        let (access, flags) =
            (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_SHARED | libc::MAP_ANONYMOUS);
        // SAFETY: it maps new memory.
        match unsafe {
            libc::mmap(std::ptr::null_mut(), size_of::<Progress>(), access, flags, -1, 0)
        } {
            libc::MAP_FAILED => Err(io::Error::last_os_error()),
            start => {
                let progress = start.cast::<Progress>();
                // SAFETY: the mapping has this size. Its zeros are valid for the other fields.
                unsafe { (&raw mut (*progress).limit).write(Cell::new(None)) };
                Ok(Self(progress))
            }
        }
    }

    fn progress(&self) -> &Progress {
        // SAFETY: it is mapped and initialized.
        unsafe { &*self.0 }
    }

    fn time(&self) -> Time {
        Time::from_nanos(self.progress().time_ns.load(Relaxed))
    }

    fn aborted(&self, status: ExitStatus) -> Aborted {
        let Progress { node, call, is_deadlocked, limit, .. } = self.progress();
        let reason = match (limit.get(), status.signal()) {
            (Some(limit), _) => AbortReason::Limit(limit),
            _ if is_deadlocked.load(Relaxed) => AbortReason::Deadlock,
            (_, Some(libc::SIGALRM)) => AbortReason::Stalled,
            _ => AbortReason::Exited(status.to_string()),
        };
        let call = call.iter().map(|byte| char::from(byte.load(Relaxed)));
        let call = Some(call.take_while(|letter| *letter != '\0').collect::<String>());
        Aborted {
            time: self.time(),
            node: node.load(Relaxed),
            call: call.filter(|name| !name.is_empty()),
            reason,
        }
    }
}

impl Drop for Shared {
    fn drop(&mut self) {
        // SAFETY: nothing refers to it any more.
        unsafe { libc::munmap(self.0.cast(), size_of::<Progress>()) };
    }
}

//! Tracks the threads that stores start, and whether they are busy.
//!
//! Virtual time does not advance while one of them is busy. So a store can wait for its threads in every call, and a
//! run does not depend on how long they take.

use std::cell::RefCell;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// Whether the simulator sees each new thread, and can query its state.
const ARE_KNOWN: bool =
    cfg!(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos"));
/// Elsewhere, threads count as idle after this time.
const UNKNOWN_MAX: Duration = Duration::from_millis(50);

thread_local! {
    /// The threads that a new thread belongs to.
    pub(super) static CURRENT: RefCell<Option<Arc<Threads>>> = const { RefCell::new(None) };
}

/// The threads that a run has started, directly or through others.
pub(super) struct Threads {
    /// [`ARE_KNOWN`], except in tests of the other systems.
    are_known: bool,
    /// Threads that are created and not listed yet.
    starting: AtomicUsize,
    /// Their ids in the kernel.
    running: Mutex<Vec<u32>>,
}

/// Waits until the threads of the current run are idle.
///
/// A thread can keep working after it has answered, so `has_answer` ends the wait only where threads cannot be watched.
pub(super) fn wait(has_answer: impl Fn() -> bool) {
    let Some(threads) = CURRENT.with_borrow(Clone::clone) else { return };
    let start = Instant::now();
    let is_over = || match threads.are_known {
        // A thread can wake one that was just seen idle, and then block itself. So two passes are needed.
        true => threads.are_idle() && threads.are_idle(),
        false => has_answer() || start.elapsed() > UNKNOWN_MAX,
    };
    while !is_over() {
        std::thread::yield_now();
    }
}

impl Default for Threads {
    fn default() -> Self {
        Self::new(ARE_KNOWN)
    }
}

impl Threads {
    pub(super) fn new(are_known: bool) -> Self {
        Self { are_known, starting: AtomicUsize::new(0), running: Mutex::default() }
    }

    fn are_idle(&self) -> bool {
        let mut is_idle = self.starting.load(Ordering::SeqCst) == 0;
        let mut running = self.running.lock().expect("no thread panics with this lock");
        running.retain(|thread| is_waiting(*thread).inspect(|waits| is_idle &= waits).is_some());
        is_idle
    }
}

/// `None` if the thread has ended.
#[cfg(target_os = "macos")]
fn is_waiting(thread: libc::mach_port_t) -> Option<bool> {
    let mut info = std::mem::MaybeUninit::<libc::thread_basic_info>::zeroed();
    let mut size = libc::THREAD_BASIC_INFO_COUNT;
    let flavor = libc::THREAD_BASIC_INFO as libc::thread_flavor_t;
    // SAFETY: the buffer has the size that belongs to this flavor.
    let (result, info) = unsafe {
        let result = libc::thread_info(thread, flavor, info.as_mut_ptr().cast(), &mut size);
        (result, info.assume_init())
    };
    (result == libc::KERN_SUCCESS).then_some(info.run_state == libc::TH_STATE_WAITING)
}

/// `None` if the thread has ended.
#[cfg(not(target_os = "macos"))]
fn is_waiting(thread: u32) -> Option<bool> {
    let read = || std::fs::read(format!("/proc/self/task/{thread}/stat"));
    let fields = crate::system::bypass(read).ok()?;
    // The state follows the thread's name, which is in parentheses and can contain them too.
    let after_name = fields.rsplit(|byte| *byte == b')').next()?;
    Some(after_name.starts_with(b" S"))
}

#[cfg(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos"))]
mod c_library {
    use std::ffi::{c_int, c_void};

    use libc::{pthread_attr_t, pthread_t};

    use super::{Arc, CURRENT, Ordering, Threads};

    type Start = extern "C-unwind" fn(*mut c_void) -> *mut c_void;

    /// The owner of a new thread, and the function that it runs.
    struct NewThread(Arc<Threads>, Start, *mut c_void);

    replace! {
        fn pthread_create(handle: *mut pthread_t, attributes: *const pthread_attr_t, start: Start, argument: *mut c_void) -> c_int, with original {
            let Some(owner) = CURRENT.try_with(|own| own.borrow().clone()).ok().flatten() else {
                return original(handle, attributes, start, argument);
            };
            owner.starting.fetch_add(1, Ordering::SeqCst);
            let new = Box::into_raw(Box::new(NewThread(owner, start, argument)));
            let result = original(handle, attributes, run_thread, new.cast());
            if result != 0 {
                // SAFETY: there is no new thread that could have taken it.
                unsafe { Box::from_raw(new) }.0.starting.fetch_sub(1, Ordering::SeqCst);
            }
            result
        }
    }

    extern "C-unwind" fn run_thread(new: *mut c_void) -> *mut c_void {
        // SAFETY: `pthread_create` made this box for this thread alone.
        let NewThread(owner, start, argument) = *unsafe { Box::from_raw(new.cast::<NewThread>()) };
        owner.running.lock().expect("no thread panics with this lock").push(own_id());
        owner.starting.fetch_sub(1, Ordering::SeqCst);
        CURRENT.set(Some(owner));
        start(argument)
    }

    #[cfg(target_os = "macos")]
    fn own_id() -> u32 {
        // SAFETY: the thread asks about itself.
        unsafe { libc::pthread_mach_thread_np(libc::pthread_self()) }
    }

    #[cfg(target_os = "linux")]
    fn own_id() -> u32 {
        // SAFETY: this system call has no arguments, and cannot fail.
        unsafe { libc::syscall(libc::SYS_gettid) as u32 }
    }
}

//! Waiting for other threads: Rust does it with futexes, and C and C++ with the C library's locks.

use std::ffi::c_int;
use std::sync::atomic::{AtomicI32, AtomicU32, AtomicUsize, Ordering};
use std::time::Duration;

use libc::{clockid_t, pthread_cond_t, pthread_mutex_t, pthread_rwlock_t, sem_t, timespec};

use super::{Simulated, clock};
use crate::system::platform::isolation;
use crate::system::platform::scheduler::{Key, wait_on_futex};
use crate::system::replace::fail;

/// The value of one of Rust's mutexes while a thread waits for it.
const CONTENDED: u32 = 2;
/// How long another test may hold a global mutex.
const OTHER_TEST_MAX: Duration = Duration::from_secs(1);

/// The number of simulated threads that wait for a lock or a semaphore of the C library. Usually it is 0, and then an
/// unlock has nobody to wake.
static WAITING: AtomicUsize = AtomicUsize::new(0);

/// Performs a futex operation, if the calling thread is simulated.
///
/// # Safety
/// The arguments are valid for that system call.
pub(super) unsafe fn futex(
    address: usize,
    operation: c_int,
    value: u32,
    time: *const timespec,
) -> Option<isize> {
    Simulated::with(|own| {
        let key = Key::Futex(address, value);
        // SAFETY: a wait has a time or null.
        let time = || unsafe { time.as_ref() };
        let deadline_ns = match operation & libc::FUTEX_CMD_MASK {
            libc::FUTEX_WAIT => clock::after(own, time()),
            libc::FUTEX_WAIT_BITSET => clock::at(own, time()),
            // If no thread of the run is waiting, a thread outside the run may be.
            libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET => {
                return Some(own.wake(key, value as usize).cast_signed())
                    .filter(|woken| *woken > 0);
            }
            _ => return None,
        };
        // SAFETY: the caller waits on this futex.
        if unsafe { AtomicU32::from_ptr(address as *mut u32) }.load(Ordering::Relaxed) != value {
            return Some(fail(libc::EAGAIN));
        }
        // Another test may hold this lock, such as that of the standard output. That must not change whose turn it is.
        let is_shared = value == CONTENDED && is_global(address) && !isolation::is_isolated();
        if is_shared && wait_on_futex(address, value, Some(OTHER_TEST_MAX)) {
            return Some(0);
        }
        Some(if own.wait(key, deadline_ns) { 0 } else { fail(libc::ETIMEDOUT) })
    })?
}

/// Whether this is the address of a global variable of the program.
fn is_global(address: usize) -> bool {
    unsafe extern "C" {
        static __executable_start: u8;
        static _end: u8;
    }
    ((&raw const __executable_start).addr()..(&raw const _end).addr()).contains(&address)
}

replace! {
    fn pthread_mutex_lock(mutex: *mut pthread_mutex_t) -> c_int, with original {
        // SAFETY: glibc keeps the thread that holds a mutex in its third integer.
        let owner = || unsafe { AtomicI32::from_ptr(mutex.cast::<c_int>().add(2)) }.load(Ordering::Relaxed);
        // A thread outside the run does not notify the scheduler when it unlocks.
        let is_held_in_run = |own: Simulated| own.scheduler.has_thread(|thread| thread.id.get() == owner());
        // SAFETY: the caller's mutex.
        let try_lock = || unsafe { libc::pthread_mutex_trylock(mutex) };
        lock(mutex, try_lock, is_held_in_run).unwrap_or_else(|| original(mutex))
    }

    fn pthread_mutex_unlock(mutex: *mut pthread_mutex_t) -> c_int, with original {
        unlock(mutex, original)
    }

    fn pthread_rwlock_rdlock(shared: *mut pthread_rwlock_t) -> c_int, with original {
        // SAFETY: the caller's lock.
        lock(shared, || unsafe { libc::pthread_rwlock_tryrdlock(shared) }, |_| true).unwrap_or_else(|| original(shared))
    }

    fn pthread_rwlock_wrlock(shared: *mut pthread_rwlock_t) -> c_int, with original {
        // SAFETY: the caller's lock.
        lock(shared, || unsafe { libc::pthread_rwlock_trywrlock(shared) }, |_| true).unwrap_or_else(|| original(shared))
    }

    fn pthread_rwlock_unlock(shared: *mut pthread_rwlock_t) -> c_int, with original {
        unlock(shared, original)
    }

    fn sem_wait(semaphore: *mut sem_t) -> c_int, with original {
        // SAFETY: the caller's semaphore.
        let try_take = || if unsafe { libc::sem_trywait(semaphore) } == 0 { 0 } else { libc::EBUSY };
        lock(semaphore, try_take, |_| true).unwrap_or_else(|| original(semaphore))
    }

    fn sem_post(semaphore: *mut sem_t) -> c_int, with original {
        unlock(semaphore, original)
    }

    fn pthread_cond_wait(condition: *mut pthread_cond_t, mutex: *mut pthread_mutex_t) -> c_int, with original {
        // SAFETY: the caller's mutex.
        unsafe { wait_for(condition, mutex, None) }.unwrap_or_else(|| original(condition, mutex))
    }

    fn pthread_cond_timedwait(condition: *mut pthread_cond_t, mutex: *mut pthread_mutex_t, until: *const timespec) -> c_int, with original {
        // SAFETY: the caller's mutex and time.
        unsafe { wait_for(condition, mutex, until.as_ref()) }.unwrap_or_else(|| original(condition, mutex, until))
    }

    fn pthread_cond_clockwait(condition: *mut pthread_cond_t, mutex: *mut pthread_mutex_t, clock: clockid_t, until: *const timespec) -> c_int, with original {
        // SAFETY: the caller's mutex and time.
        unsafe { wait_for(condition, mutex, until.as_ref()) }.unwrap_or_else(|| original(condition, mutex, clock, until))
    }

    fn pthread_cond_signal(condition: *mut pthread_cond_t) -> c_int, with original {
        waking(condition, 1, original)
    }

    fn pthread_cond_broadcast(condition: *mut pthread_cond_t) -> c_int, with original {
        waking(condition, usize::MAX, original)
    }
}

/// Takes a lock, and lets other threads run while it is busy. `None` if the C library's own function must do it.
fn lock<T>(
    object: *mut T,
    try_lock: impl Fn() -> c_int,
    can_wait: impl Fn(Simulated) -> bool,
) -> Option<c_int> {
    loop {
        let result = try_lock();
        if result != libc::EBUSY {
            return Some(result);
        }
        let wait = |own: Simulated| {
            WAITING.fetch_add(1, Ordering::Relaxed);
            own.wait(Key::Object(object.addr()), None);
            WAITING.fetch_sub(1, Ordering::Relaxed);
        };
        Simulated::with(|own| can_wait(own).then(|| wait(own)))??;
    }
}

fn unlock<T>(object: *mut T, release: impl FnOnce(*mut T) -> c_int) -> c_int {
    match WAITING.load(Ordering::Relaxed) {
        0 => release(object),
        _ => waking(object, usize::MAX, release),
    }
}

fn waking<T>(object: *mut T, count: usize, release: impl FnOnce(*mut T) -> c_int) -> c_int {
    Simulated::with(|own| own.wake(Key::Object(object.addr()), count));
    release(object)
}

/// # Safety
/// The calling thread holds the mutex.
unsafe fn wait_for(
    condition: *mut pthread_cond_t,
    mutex: *mut pthread_mutex_t,
    until: Option<&timespec>,
) -> Option<c_int> {
    Simulated::with(drop)?;
    // SAFETY: the caller holds this mutex. No other thread of the run can signal before this one waits.
    unsafe { libc::pthread_mutex_unlock(mutex) };
    let is_woken =
        Simulated::with(|own| own.wait(Key::Object(condition.addr()), clock::at(own, until)));
    // SAFETY: the caller's mutex.
    unsafe { libc::pthread_mutex_lock(mutex) };
    Some(if is_woken == Some(false) { libc::ETIMEDOUT } else { 0 })
}

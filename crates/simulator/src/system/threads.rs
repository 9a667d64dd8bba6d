//! The threads that stores start, and whether they work.
//!
//! Virtual time stands still while one of them does. So a store can wait for its threads in every call, and each run
//! takes the same course however long they take.

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Mutex, OnceLock};
use std::time::{Duration, Instant};

use tokio::runtime::{EnterGuard, Runtime};

use super::link;

thread_local! {
    static CURRENT: Cell<Option<&'static Threads>> = const { Cell::new(None) };
    /// Made when this thread runs its first simulation.
    static OWN: Cell<Option<&'static Threads>> = const { Cell::new(None) };
}

/// After this time, a thread counts as idle if the system does not tell what it does.
const UNKNOWN_MAX: Duration = Duration::from_millis(50);

/// The threads that the simulations of one thread have started, directly or through others.
#[derive(Default)]
pub(crate) struct Threads {
    /// Threads that are created and not listed yet.
    starting: AtomicUsize,
    running: Mutex<Vec<Thread>>,
    /// For stores that call `tokio::task::spawn_blocking`.
    tokio: OnceLock<Runtime>,
    /// Whether the application has run since all threads were last idle, so that they may have got work.
    pub(crate) have_work: AtomicBool,
    /// Whether a thread has completed a call after it had seemed idle, for example because it waited for a lock.
    pub(crate) was_late: AtomicBool,
}

/// Whose threads a new thread belongs to.
pub(super) fn current() -> Option<&'static Threads> {
    CURRENT.get()
}

pub(super) fn set_current(threads: Option<&'static Threads>) {
    CURRENT.set(threads);
}

/// From now on, threads that this thread starts belong to its simulation. Ends with the guard.
pub(crate) struct Entered {
    /// Dropped first.
    _tokio: EnterGuard<'static>,
    before: Option<&'static Threads>,
    pub(crate) threads: &'static Threads,
}

/// Begins a simulation on this thread.
pub(crate) fn enter() -> Entered {
    link();
    let threads = OWN.get().unwrap_or_else(|| Box::leak(Box::default()));
    OWN.set(Some(threads));
    let before = CURRENT.replace(Some(threads));
    let make = || {
        let mut builder = tokio::runtime::Builder::new_multi_thread();
        builder.worker_threads(1).build().expect("the system can start a thread")
    };
    Entered { _tokio: threads.tokio.get_or_init(make).enter(), before, threads }
}

impl Drop for Entered {
    fn drop(&mut self) {
        CURRENT.set(self.before);
    }
}

impl Threads {
    /// A thread is about to start.
    pub(super) fn starts(&self) {
        self.starting.fetch_add(1, Ordering::SeqCst);
    }

    /// It has started, or could not.
    pub(super) fn started(&self, thread: Option<Thread>) {
        self.running.lock().expect("no thread panics with this lock").extend(thread);
        self.starting.fetch_sub(1, Ordering::SeqCst);
    }

    /// Whether all threads wait for something that is not time.
    pub(crate) fn are_idle(&self, waited: Duration) -> bool {
        if self.starting.load(Ordering::SeqCst) > 0 {
            return false;
        }
        let mut running = self.running.lock().expect("no thread panics with this lock");
        // A thread can wake one that was just seen idle, and then wait itself. So nothing may have run between two looks.
        let first = count_turns(&mut running, waited);
        first.is_some() && first == count_turns(&mut running, waited)
    }

    /// Waits until all threads are idle.
    pub(crate) fn wait(&self) {
        if !self.have_work.swap(false, Ordering::SeqCst) {
            return;
        }
        let start = Instant::now();
        while !self.are_idle(start.elapsed()) {
            std::thread::yield_now();
        }
    }
}

/// How often the threads have run so far, if all of them are idle.
fn count_turns(running: &mut Vec<Thread>, waited: Duration) -> Option<u64> {
    let mut is_idle = KNOWS_THREADS || waited > UNKNOWN_MAX;
    let mut turns = 0;
    running.retain(|thread| match thread.activity() {
        Activity::Ended => false,
        Activity::Idle => {
            turns += thread.turns();
            true
        }
        Activity::Working => {
            is_idle = false;
            true
        }
        Activity::Unknown => {
            is_idle &= waited > UNKNOWN_MAX;
            true
        }
    });
    is_idle.then_some(turns)
}

enum Activity {
    Working,
    Idle,
    Ended,
    #[cfg_attr(target_os = "macos", expect(dead_code, reason = "macOS always tells"))]
    Unknown,
}

#[cfg(all(target_os = "linux", target_env = "gnu"))]
use linux::{KNOWS_THREADS, Thread as SystemThread};
#[cfg(target_os = "macos")]
use macos::{KNOWS_THREADS, Thread as SystemThread};
#[cfg(not(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos")))]
use other::{KNOWS_THREADS, Thread as SystemThread};

/// A thread of the system.
pub(super) struct Thread(SystemThread);

impl Thread {
    #[cfg_attr(
        not(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos")),
        expect(dead_code, reason = "only known systems list threads")
    )]
    pub(super) fn current() -> Self {
        Self(SystemThread::current())
    }

    fn activity(&self) -> Activity {
        self.0.activity()
    }

    /// How often it has run so far; 0 if the system does not tell.
    fn turns(&self) -> u64 {
        self.0.turns()
    }
}

#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod linux {
    use std::fs::File;
    use std::os::unix::fs::FileExt;

    use super::Activity;

    pub(super) const KNOWS_THREADS: bool = true;

    /// What Linux tells of a thread.
    pub(super) struct Thread {
        /// In which system call it waits.
        call: Option<File>,
        /// Among others, whether it sleeps.
        stat: Option<File>,
        /// For how long it ran, for how long it waited for a processor, and how often it ran.
        turns: Option<File>,
    }

    impl Thread {
        pub(super) fn current() -> Self {
            let open = |name: &str| File::open(format!("/proc/thread-self/{name}")).ok();
            Self { call: open("syscall"), stat: open("stat"), turns: open("schedstat") }
        }

        pub(super) fn turns(&self) -> u64 {
            let mut text = [0; 64];
            let length = self.turns.as_ref().and_then(|file| file.read_at(&mut text, 0).ok());
            let text = std::str::from_utf8(&text[..length.unwrap_or(0)]).unwrap_or_default();
            text.split_whitespace().last().and_then(|turns| turns.parse().ok()).unwrap_or(0)
        }

        pub(super) fn activity(&self) -> Activity {
            let Some(file) = &self.call else { return Activity::Unknown };
            let mut text = [0; 8];
            match file.read_at(&mut text, 0) {
                Ok(0) | Err(_) => Activity::Ended,
                Ok(_) if is_wait(&text) && self.sleeps() => Activity::Idle,
                Ok(_) => Activity::Working,
            }
        }

        /// Whether nobody has woken it. A thread that is woken stays in its system call until a processor takes it over,
        /// which is slow if that processor was idle.
        fn sleeps(&self) -> bool {
            let mut text = [0; 64];
            let length = self.stat.as_ref().and_then(|file| file.read_at(&mut text, 0).ok());
            // The state follows the name, which is in brackets.
            let text = &text[..length.unwrap_or(0)];
            let end_of_name = text.iter().rposition(|byte| *byte == b')');
            end_of_name.is_none_or(|end| text.get(end + 2) == Some(&b'S'))
        }
    }

    /// Whether the text begins with the number of a call that waits for others. A call such as `mmap` waits too, but soon
    /// goes on by itself.
    fn is_wait(text: &[u8]) -> bool {
        const WAITS: &[i64] = &[
            libc::SYS_futex,
            libc::SYS_epoll_pwait,
            libc::SYS_ppoll,
            libc::SYS_pselect6,
            libc::SYS_accept4,
            libc::SYS_recvfrom,
            libc::SYS_recvmsg,
            libc::SYS_read,
            libc::SYS_rt_sigtimedwait,
            libc::SYS_restart_syscall,
            #[cfg(target_arch = "x86_64")]
            libc::SYS_epoll_wait,
            #[cfg(target_arch = "x86_64")]
            libc::SYS_poll,
        ];
        let digits = text.iter().take_while(|byte| byte.is_ascii_digit());
        let number = digits.fold(0, |number, digit| number * 10 + i64::from(digit - b'0'));
        // A thread that runs is in no call: the text is "running".
        text[0].is_ascii_digit() && WAITS.contains(&number)
    }
}

#[cfg(target_os = "macos")]
mod macos {
    use super::Activity;

    pub(super) const KNOWS_THREADS: bool = true;

    pub(super) struct Thread(libc::mach_port_t);

    impl Thread {
        pub(super) fn current() -> Self {
            // SAFETY: these functions take no pointer.
            Self(unsafe { libc::pthread_mach_thread_np(libc::pthread_self()) })
        }

        pub(super) fn turns(&self) -> u64 {
            0
        }

        pub(super) fn activity(&self) -> Activity {
            let mut info = std::mem::MaybeUninit::<libc::thread_basic_info>::zeroed();
            let mut size = libc::THREAD_BASIC_INFO_COUNT;
            let flavor = libc::THREAD_BASIC_INFO as libc::thread_flavor_t;
            // SAFETY: the buffer has the size that belongs to this flavor.
            let (result, info) = unsafe {
                let result = libc::thread_info(self.0, flavor, info.as_mut_ptr().cast(), &mut size);
                (result, info.assume_init())
            };
            match info.run_state {
                _ if result != libc::KERN_SUCCESS => Activity::Ended,
                libc::TH_STATE_WAITING => Activity::Idle,
                _ => Activity::Working,
            }
        }
    }
}

#[cfg(not(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos")))]
mod other {
    use super::Activity;

    pub(super) const KNOWS_THREADS: bool = false;

    pub(super) struct Thread;

    impl Thread {
        pub(super) fn current() -> Self {
            Self
        }

        pub(super) fn turns(&self) -> u64 {
            0
        }

        pub(super) fn activity(&self) -> Activity {
            Activity::Unknown
        }
    }
}

#[cfg(all(test, target_os = "linux", target_env = "gnu"))]
mod tests {
    use std::sync::Arc;
    use std::sync::mpsc::channel;

    use super::*;

    #[test]
    fn a_thread_that_is_woken_is_not_idle() {
        let entered = enter();
        let done = Arc::new(AtomicUsize::new(0));
        let (sender, receiver) = channel::<usize>();
        let of_thread = Arc::clone(&done);
        let thread = std::thread::spawn(move || {
            receiver.iter().for_each(|round| of_thread.store(round, Ordering::SeqCst));
        });
        for round in 1..=1_000 {
            // Meanwhile, its processor becomes idle.
            std::thread::sleep(Duration::from_micros(300));
            sender.send(round).expect("the thread listens");
            entered.threads.have_work.store(true, Ordering::SeqCst);
            entered.threads.wait();
            assert_eq!(done.load(Ordering::SeqCst), round);
        }
        drop(sender);
        thread.join().expect("it does not panic");
    }
}

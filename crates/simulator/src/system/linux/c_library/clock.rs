//! Reading the clock, and sleeping.

use std::ffi::{c_int, c_uint, c_void};

use libc::{clockid_t, time_t, timespec, timeval};
use shardscope_runtime::runtime::nanos;

use super::Simulated;
use crate::system::platform::scheduler::Key;

const SECOND_NS: u64 = 1_000_000_000;
/// The monotonic clock at the start of a run: large enough to subtract a month from it.
const UPTIME_NS: u64 = 3_000_000 * SECOND_NS;
/// A thread that reads the clock this often in one turn is busy-waiting. Each further reading takes a microsecond.
const READINGS_MAX: u32 = 100_000;
/// Workers read the clock between their tasks. After this many readings, one sleeps for `WORKER_PAUSE_NS`, so that tasks
/// that keep waking each other do not stop the run. The timestamps of a log stay far below that.
const WORKER_READINGS_MAX: u32 = 5_000;
const WORKER_PAUSE_NS: u64 = 500_000;
/// A thread that yields this often in one turn is waiting for another one, so it sleeps for `YIELD_NS`.
const YIELDS_MAX: u32 = 16;
const YIELD_NS: u64 = 20_000;

replace! {
    // `Instant`, `SystemTime` and tokio's timers read it.
    fn clock_gettime(clock: clockid_t, time: *mut timespec) -> c_int, with original {
        let Some((tv_sec, tv_nsec)) = now(clock) else { return original(clock, time) };
        // SAFETY: the caller's buffer.
        unsafe { time.write(timespec { tv_sec, tv_nsec }) };
        0
    }

    fn gettimeofday(time: *mut timeval, zone: *mut c_void) -> c_int, with original {
        let now = now(libc::CLOCK_REALTIME).filter(|_| !time.is_null());
        let Some((tv_sec, ns)) = now else { return original(time, zone) };
        // SAFETY: the caller's buffer.
        unsafe { time.write(timeval { tv_sec, tv_usec: ns / 1_000 }) };
        0
    }

    fn time(copy: *mut time_t) -> time_t, with original {
        let Some((seconds, _)) = now(libc::CLOCK_REALTIME) else { return original(copy) };
        // SAFETY: the caller's buffer, if there is one.
        if let Some(copy) = unsafe { copy.as_mut() } { *copy = seconds; }
        seconds
    }

    fn nanosleep(duration: *const timespec, left: *mut timespec) -> c_int, with original {
        // SAFETY: the caller's duration.
        sleep(|own| after(own, unsafe { duration.as_ref() })).unwrap_or_else(|| original(duration, left))
    }

    fn clock_nanosleep(clock: clockid_t, flags: c_int, time: *const timespec, left: *mut timespec) -> c_int, with original {
        // SAFETY: the caller's time.
        let given = unsafe { time.as_ref() };
        let deadline = |own| if flags & libc::TIMER_ABSTIME == 0 { after(own, given) } else { at(own, given) };
        sleep(deadline).unwrap_or_else(|| original(clock, flags, time, left))
    }

    fn usleep(microseconds: c_uint) -> c_int, with original {
        let deadline = |own: Simulated| Some(own.context().now_ns() + u64::from(microseconds) * 1_000);
        sleep(deadline).unwrap_or_else(|| original(microseconds))
    }

    fn sched_yield() -> c_int, with original {
        let yielded = Simulated::with(|own| {
            own.thread.spins.update(|spins| spins + 1);
            (own.thread.spins.get() > YIELDS_MAX).then(|| own.sleep(YIELD_NS));
        });
        yielded.map_or_else(original, |()| 0)
    }
}

/// The seconds and nanoseconds of a clock, if it is simulated.
fn now(clock: clockid_t) -> Option<(i64, i64)> {
    let is_wall_clock = match clock {
        libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI => true,
        libc::CLOCK_MONOTONIC
        | libc::CLOCK_MONOTONIC_COARSE
        | libc::CLOCK_MONOTONIC_RAW
        | libc::CLOCK_BOOTTIME => false,
        _ => return None,
    };
    let read = |own: Simulated| {
        let context = (!own.thread.is_real.get()).then(|| own.context())?;
        own.thread.spins.update(|spins| spins.saturating_add(1));
        if own.thread.spins.get() > WORKER_READINGS_MAX
            && own.scheduler.has_workers()
            && !own.is_main()
        {
            own.sleep(WORKER_PAUSE_NS);
        } else if own.thread.spins.get() > READINGS_MAX {
            context.skip_to(context.now_ns() + 1_000);
        }
        Some(if is_wall_clock { date_ns(own) } else { UPTIME_NS } + context.now_ns())
    };
    let now_ns = Simulated::with(read)??;
    Some(((now_ns / SECOND_NS).cast_signed(), (now_ns % SECOND_NS).cast_signed()))
}

fn sleep(deadline: impl FnOnce(Simulated) -> Option<u64>) -> Option<c_int> {
    Simulated::with(|own| own.wait(Key::Time, deadline(own))).map(|_| 0)
}

/// `None` if the time is too large ever to be reached.
fn nanoseconds(time: &timespec) -> Option<u64> {
    let seconds = u64::try_from(time.tv_sec).unwrap_or_default();
    seconds.checked_mul(SECOND_NS)?.checked_add(time.tv_nsec.unsigned_abs())
}

/// The time of the process after this duration.
pub(super) fn after(own: Simulated, duration: Option<&timespec>) -> Option<u64> {
    own.context().now_ns().checked_add(nanoseconds(duration?)?)
}

/// Converts a reading of either clock to the time of the process. The clocks are decades apart, so the value shows
/// which one is meant.
pub(super) fn at(own: Simulated, time: Option<&timespec>) -> Option<u64> {
    let (time_ns, date_ns) = (nanoseconds(time?)?, date_ns(own));
    Some(time_ns.saturating_sub(if time_ns > date_ns / 2 { date_ns } else { UPTIME_NS }))
}

fn date_ns(own: Simulated) -> u64 {
    nanos(own.scheduler.date.get())
}

//! Waiting for descriptors. The timeout of `epoll_wait` also reveals when tokio's next timer is due, for which tokio has
//! no API.

use std::ffi::c_int;

use libc::{epoll_event, nfds_t, pollfd};

use super::{Simulated, slice_mut, sockets};
use crate::system::Limit;
use crate::system::platform::context::{Context, TurnEnd};
use crate::system::platform::descriptors::{self, flags_of};
use crate::system::platform::scheduler::Key;
use crate::system::replace::fail;

/// A runtime that polls for events this often without sleeping is busy. It polls up to 61 tasks in each round.
const ROUNDS_MAX: u32 = 32;

replace! {
    fn epoll_wait(poll: c_int, events: *mut epoll_event, most: c_int, timeout_ms: c_int) -> c_int, with original {
        // SAFETY: the caller's buffer has room for this many.
        let buffer = || unsafe { slice_mut(events, most.try_into().unwrap_or(0)) };
        let is_node = |own: Simulated| own.is_main() && own.context().turn.borrow().is_some();
        if let Some(context) = Simulated::with(|own| is_node(own).then(|| own.context())).flatten() {
            return end_round(context, timeout_ms, || take_socket_events(poll, buffer()));
        }
        // This runtime has its own threads.
        let look = || match original(poll, events, most, 0) {
            ready @ 0.. => ready + take_socket_events(poll, &mut buffer()[ready as usize..]),
            error => error,
        };
        wait(timeout_ms, look).unwrap_or_else(|| original(poll, events, most, timeout_ms))
    }

    fn epoll_create1(flags: c_int) -> c_int, with original {
        Simulated::with(|own| own.scheduler.has_own_runtime.set(true));
        original(flags)
    }

    fn epoll_ctl(poll: c_int, operation: c_int, file: c_int, event: *mut epoll_event) -> c_int, with original {
        let watched = descriptors::with(|all, _| {
            let id = all.socket(file)?;
            // SAFETY: the other operations have an event.
            let event = (operation != libc::EPOLL_CTL_DEL).then(|| unsafe { event.read_unaligned() });
            all.watch(poll, file, id, event.map(|event| (event.events, event.u64)));
            Some(0)
        });
        watched.flatten().unwrap_or_else(|| {
            Simulated::with(|own| watch_real_file(own, file));
            original(poll, operation, file, event)
        })
    }

    fn poll(first: *mut pollfd, count: nfds_t, timeout_ms: c_int) -> c_int, with original {
        // SAFETY: the caller passes this many descriptors.
        let files = || (0..count as usize).map(|at| unsafe { &mut *first.add(at) });
        if descriptors::with(|all, _| files().any(|file| all.socket(file.fd).is_some())) != Some(true) {
            return original(first, count, timeout_ms);
        }
        let look = || match original(first, count, 0) {
            0.. => count_ready(files()),
            error => error,
        };
        // No segment can arrive while the run's own thread waits.
        if Simulated::with(Simulated::is_main) == Some(true) && timeout_ms != 0 && look() == 0 {
            return fail(sockets::refuse(Limit::Blocking("poll")));
        }
        wait(timeout_ms, look).unwrap_or_default()
    }
}

fn watch_real_file(own: Simulated, file: c_int) {
    own.scheduler.real_files.watchers.borrow_mut().insert(file, own.context());
    // SAFETY: `F_GETPIPE_SZ` takes no pointer, and fails for anything but a pipe.
    if unsafe { libc::fcntl(file, libc::F_GETPIPE_SZ) } >= 0 {
        own.refuse(Limit::Pipe);
    }
}

/// Calls `look` until it finds an event or the timeout ends. `None` unless the calling thread is simulated.
fn wait(timeout_ms: c_int, look: impl Fn() -> c_int) -> Option<c_int> {
    let now_ns = Simulated::with(|own| own.context().now_ns())?;
    let deadline_ns = u64::try_from(timeout_ms).ok().map(|ms| now_ns + ms * 1_000_000);
    loop {
        let ready = look();
        let wait = |own: Simulated| own.wait(Key::Readiness, deadline_ns);
        if ready != 0 || timeout_ms == 0 || Simulated::with(wait) != Some(true) {
            return Some(ready);
        }
    }
}

/// Fills the start of the buffer with events of simulated sockets, and returns their number.
fn take_socket_events(poll: c_int, buffer: &mut [epoll_event]) -> c_int {
    let taken = descriptors::with(|all, _| all.take_events(poll, buffer.len())).unwrap_or_default();
    for (event, &(flags, token)) in buffer.iter_mut().zip(&taken) {
        *event = epoll_event { events: flags, u64: token };
    }
    taken.len() as c_int
}

/// Replaces what the kernel has said about simulated sockets. Returns the number of descriptors that are ready.
fn count_ready<'a>(files: impl Iterator<Item = &'a mut pollfd>) -> c_int {
    let ready = descriptors::with(|all, _| {
        let is_ready = |file: &'a mut pollfd| {
            if let Some(id) = all.socket(file.fd) {
                file.revents = flags_of(all.tcp.readiness(id), file.events as u32) as i16;
            }
            c_int::from(file.revents != 0)
        };
        files.map(is_ready).sum()
    });
    ready.unwrap_or_default()
}

/// The runtime of a node would sleep for at most this long, unless `take_events` finds some. Returns their number.
fn end_round(context: &Context, timeout_ms: c_int, take_events: impl FnOnce() -> c_int) -> c_int {
    let mut turn = context.turn.borrow_mut();
    // After the end of a turn, events would wake tasks that nobody runs.
    let Some(turn) = turn.as_mut().filter(|turn| turn.end.is_none()) else { return 0 };
    let ready = take_events();
    turn.rounds += 1;
    turn.end = match ready > 0 || timeout_ms == 0 {
        true => (turn.rounds == ROUNDS_MAX).then_some(TurnEnd::Busy),
        false => Some(TurnEnd::Idle(u64::try_from(timeout_ms).ok())),
    };
    if turn.end.is_some() {
        turn.waker.wake_by_ref();
    }
    ready
}

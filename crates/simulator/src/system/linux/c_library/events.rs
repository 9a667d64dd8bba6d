//! Intercepts `epoll_wait`, whose timeout reveals when tokio's next timer is due. Tokio has no API for that.

use std::ffi::{c_int, c_void};

use super::Simulated;
use crate::system::platform::context::{Context, TurnEnd};
use crate::system::platform::scheduler::Key;

/// A runtime that polls for events this often without sleeping is busy. It polls up to 61 tasks in each round.
const ROUNDS_MAX: u32 = 32;

replace! {
    fn epoll_wait(poll: c_int, events: *mut c_void, most: c_int, timeout_ms: c_int) -> c_int, with original {
        let limit_ms = u64::try_from(timeout_ms).ok();
        let is_node = |own: Simulated| own.is_main() && own.context().turn.borrow().is_some();
        if let Some(context) = Simulated::with(|own| is_node(own).then(|| own.context())).flatten() {
            end_round(context, limit_ms);
            return 0;
        }
        // The application has built this runtime itself.
        let Some(now_ns) = Simulated::with(|own| own.context().now_ns()) else {
            return original(poll, events, most, timeout_ms);
        };
        let deadline_ns = limit_ms.map(|ms| now_ns + ms * 1_000_000);
        loop {
            let ready = original(poll, events, most, 0);
            let wait = |own: Simulated| own.wait(Key::Readiness, deadline_ns);
            if ready != 0 || timeout_ms == 0 || Simulated::with(wait) != Some(true) {
                return ready;
            }
        }
    }
}

/// The runtime of a node would sleep for at most this long.
fn end_round(context: &Context, limit_ms: Option<u64>) {
    let mut turn = context.turn.borrow_mut();
    let Some(turn) = turn.as_mut().filter(|turn| turn.end.is_none()) else { return };
    turn.rounds += 1;
    turn.end = match limit_ms {
        Some(0) => (turn.rounds == ROUNDS_MAX).then_some(TurnEnd::Busy),
        _ => Some(TurnEnd::Idle(limit_ms)),
    };
    if turn.end.is_some() {
        turn.waker.wake_by_ref();
    }
}

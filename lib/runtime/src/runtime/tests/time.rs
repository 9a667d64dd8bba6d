//! Tests of timers, sleeps and clocks.

use std::cell::Cell;
use std::task::{Context, Waker};

use openraft::rt::{AsyncRuntime, Instant};

use super::*;

#[test]
fn timers_fire_in_order_of_time_then_of_registration() {
    let (runtime, log) = (runtime(), Log::new());
    for (time, name) in [(30, "d"), (10, "a"), (20, "b"), (20, "c")] {
        runtime.at(at_ms(time), N1, log.adding(name));
    }
    assert_eq!(runtime.next_due(), Some(at_ms(10)));

    let mut fired = Vec::new();
    while let Some(time) = runtime.fire_next(at_ms(50)) {
        assert_eq!(runtime.now(), time);
        fired.push((time, log.take()));
    }

    let expected = [(10, "a"), (20, "b"), (20, "c"), (30, "d")];
    assert_eq!(fired, expected.map(|(time, name)| (at_ms(time), vec![name])));
    assert_eq!((runtime.now(), runtime.timer_count(1)), (at_ms(50), 0));
}

#[test]
fn the_clock_moves_to_the_limit_and_never_back() {
    let (runtime, log) = (runtime(), Log::new());
    runtime.at(at_ms(10), N1, log.adding("later"));
    assert_eq!(runtime.fire_next(at_ms(9)), None);
    assert_eq!(runtime.now(), at_ms(9));
    assert_eq!(runtime.fire_next(at_ms(3)), None);
    assert_eq!(runtime.now(), at_ms(9));

    runtime.at(at_ms(1), N1, log.adding("overdue"));
    assert_eq!(runtime.next_due(), Some(at_ms(9)));
    assert_eq!(runtime.fire_next(at_ms(9)), Some(at_ms(9)));
    assert_eq!(log.take(), ["overdue"]);
}

#[test]
fn a_cancelled_timer_does_not_fire_and_its_id_does_not_cancel_another() {
    let (runtime, log) = (runtime(), Log::new());
    let cancelled = runtime.at(at_ms(1), N1, log.adding("cancelled"));
    runtime.cancel(cancelled);
    runtime.at(at_ms(2), N1, log.adding("in its place"));
    runtime.cancel(cancelled);
    run(&runtime);
    assert_eq!(log.take(), ["in its place"]);
}

#[test]
fn a_sleep_of_zero_is_ready_at_once_and_others_wait() {
    let (runtime, log) = (runtime(), Log::new());
    let (world, sleeper) = (runtime.clone(), log.clone());
    runtime.spawn(N1, async move {
        for nanos in [0, 1, 999] {
            world.sleep(Duration::from_nanos(nanos)).await;
            sleeper.add(world.now().as_nanos());
        }
    });
    assert_eq!(runtime.run_ready(), 1);
    assert_eq!(log.take(), [0]);
    run(&runtime);
    assert_eq!(log.take(), [1, 1_000]);
}

#[test]
fn a_sleep_wakes_the_task_that_polled_it_last() {
    let (runtime, log) = (runtime(), Log::new());
    let mut sleep = Box::pin(runtime.sleep(ms(5)));
    let no_task = &mut Context::from_waker(Waker::noop());
    assert!(sleep.as_mut().poll(no_task).is_pending());
    let awaker = log.clone();
    runtime.spawn(N1, async move {
        sleep.await;
        awaker.add("woken");
    });
    run(&runtime);
    assert_eq!(log.take(), ["woken"]);
    assert_eq!(runtime.0.timers.borrow().registered, 1);
}

/// Sleeps 100 ms on its node's clock, then logs the global time.
fn sleeper(runtime: &Runtime, owner: Owner, log: &Log<(u16, Time)>) {
    let (world, log) = (runtime.clone(), log.clone());
    runtime.spawn(owner, async move {
        let before = LocalInstant::now();
        world.sleep(ms(100)).await;
        assert!(before.elapsed() >= ms(100), "never early by its own clock");
        log.add((owner.node, world.now()));
    });
}

#[test]
fn a_sleep_follows_the_clock_of_its_node() {
    let (runtime, log) = (runtime(), Log::new());
    runtime.set_clock(1, 0, 250_000);
    runtime.set_clock(2, 3_000_000, -200_000);
    runtime.set_clock(3, -50_000_000, 0);
    for node in [1, 2, 3, 4] {
        sleeper(&runtime, Owner { node, scope: 0 }, &log);
    }
    run(&runtime);
    let expected = [(1, at_ms(80)), (3, at_ms(100)), (4, at_ms(100)), (2, at_ms(125))];
    assert_eq!(log.take(), expected);
    assert_eq!(runtime.now(), at_ms(1_000_000));
    assert_eq!(runtime.node_now(1), at_ms(1_250_000));
    assert_eq!(runtime.node_now(2), at_ms(800_003));
    assert_eq!(runtime.node_now(3), at_ms(999_950));
}

#[test]
fn setting_a_clock_moves_its_nodes_sleeps_but_not_global_timers() {
    let (runtime, log) = (runtime(), Log::new());
    sleeper(&runtime, N1, &log);
    sleeper(&runtime, N2, &log);
    runtime.at(at_ms(60), N1, log.adding((0, at_ms(60))));
    assert_eq!(runtime.fire_next(at_ms(10)), None);

    runtime.set_clock(1, 70_000_000, 0);
    runtime.set_clock(2, -5_000_000, 0);
    assert_eq!((runtime.node_now(1), runtime.node_now(2)), (at_ms(80), at_ms(10)));

    run(&runtime);
    assert_eq!(log.take(), [(1, at_ms(30)), (0, at_ms(60)), (2, at_ms(100))]);
}

#[test]
fn dropped_timeouts_leave_nothing_behind() {
    let runtime = runtime();
    let world = runtime.clone();
    runtime.spawn(N1, async move {
        for _ in 0..100_000 {
            let mut yielded = false;
            let soon = std::future::poll_fn(move |cx| {
                if yielded {
                    return std::task::Poll::Ready(());
                }
                yielded = true;
                cx.waker().wake_by_ref();
                std::task::Poll::Pending
            });
            RaftRuntime::timeout(ms(500), soon).await.expect("it is ready at this instant");
            assert_eq!(world.timer_count(1), 0);
        }
    });
    runtime.run_ready();
    assert_eq!(runtime.0.timers.borrow().registered, 100_000);
    assert_eq!(runtime.0.timers.borrow().capacity(), (0, 1), "in the heap, and in all");
}

#[test]
fn a_timeout_fails_only_after_its_deadline() {
    let (runtime, log) = (runtime(), Log::new());
    let timed = log.clone();
    runtime.spawn(N1, async move {
        for (limit, needed) in [(10, 11), (10, 10), (10, 9)] {
            let waited = RaftRuntime::timeout(ms(limit), RaftRuntime::sleep(ms(needed))).await;
            timed.add(waited.is_ok());
        }
    });
    run(&runtime);
    assert_eq!(log.take(), [false, true, true]);
    assert_eq!(runtime.timer_count(1), 0);
}

/// Given a host's clock that advances with every reading, when a timer is due, then `run_due` fires
/// it.
#[test]
fn timers_fire_on_a_clock_that_advances_meanwhile() {
    struct Busy(Cell<u64>);
    impl Clock for Busy {
        fn now(&self) -> Time {
            self.0.set(self.0.get() + 1);
            Time::from_nanos(self.0.get())
        }
    }
    let (runtime, log) =
        (Runtime::with_clock(Box::new(Busy(Cell::new(at_ms(5).as_nanos()))), 7), Log::new());
    runtime.at(at_ms(1), N1, log.adding("overdue"));
    assert_eq!(runtime.run_due(), None);
    assert_eq!(log.take(), ["overdue"]);
}

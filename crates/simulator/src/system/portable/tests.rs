use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use futures::FutureExt as _;
use futures::channel::oneshot;
use futures::executor::LocalPool;
use futures::task::LocalSpawnExt as _;
use shardscope_runtime::runtime::{Runtime, WakeOrder};
use tokio::task::yield_now;

use super::threads::{self, CURRENT, Threads};
use super::{Processes, RunThread, complete, with_local};

/// Keeps a thread busy for much longer than a poll takes.
fn work() {
    let start = Instant::now();
    while start.elapsed() < Duration::from_millis(200) {
        std::hint::spin_loop();
    }
}

#[test]
#[cfg_attr(any(windows, target_env = "musl"), ignore = "threads cannot be watched here")]
fn a_call_ends_only_after_the_thread_that_answered_it_is_idle() {
    let is_written = Arc::new(AtomicBool::new(false));
    let (answer, answered) = oneshot::channel();
    let written = Arc::clone(&is_written);
    let answer_and_write = move || {
        answer.send(()).expect("the call waits");
        work();
        written.store(true, Ordering::SeqCst);
    };
    let call = async {
        thread::spawn(answer_and_write);
        answered.await
    };
    let result = RunThread::start(1, false).call(|| complete(call).now_or_never());
    assert_eq!(result, Some(Ok(())));
    assert!(is_written.load(Ordering::SeqCst), "a crash could overtake the write");
}

#[test]
#[cfg_attr(any(windows, target_env = "musl"), ignore = "threads cannot be watched here")]
fn nothing_else_runs_while_a_thread_works_for_a_call_that_has_yielded() {
    for yields in 1..=3 {
        let (answer, answered) = oneshot::channel();
        let call = async {
            for _ in 0..yields {
                yield_now().await;
            }
            thread::spawn(move || {
                work();
                answer.send(())
            });
            answered.await
        };
        let result = RunThread::start(1, false).call(|| complete(call).now_or_never());
        assert_eq!(result, Some(Ok(())), "after {yields} yields");
    }
}

#[test]
#[cfg_attr(any(windows, target_env = "musl"), ignore = "threads cannot be watched here")]
fn a_process_ends_only_after_the_threads_have_done_what_its_destructors_asked_for() {
    let is_written = Arc::new(AtomicBool::new(false));
    let written = Arc::clone(&is_written);
    let write = move || {
        work();
        written.store(true, Ordering::SeqCst);
    };
    let processes =
        Processes::new(&Runtime::new(1, WakeOrder::Fifo), crate::system::Environment::default());
    RunThread::start(1, false).call(|| processes.end(1, || drop(thread::spawn(write))));
    assert!(is_written.load(Ordering::SeqCst), "the write could survive the crash");
}

#[test]
fn a_call_that_yields_until_another_task_has_run_lets_it_run() {
    let is_set = Arc::new(AtomicBool::new(false));
    let (mut pool, set) = (LocalPool::new(), Arc::clone(&is_set));
    let call = async move {
        for _ in 0..100_000 {
            if is_set.load(Ordering::SeqCst) {
                return true;
            }
            yield_now().await;
        }
        false
    };
    let result = pool.spawner().spawn_local_with_handle(complete(call)).expect("the pool runs");
    pool.spawner()
        .spawn_local(async move { set.store(true, Ordering::SeqCst) })
        .expect("the pool runs");
    pool.run_until_stalled();
    assert_eq!(result.now_or_never(), Some(true));
}

#[test]
fn a_waiting_call_goes_on_when_a_thread_answers_later() {
    let (answer, answered) = oneshot::channel();
    let mut pool = LocalPool::new();
    let result = pool.spawner().spawn_local_with_handle(complete(answered)).expect("the pool runs");
    pool.run_until_stalled();
    assert!(matches!(thread::spawn(|| answer.send(7)).join(), Ok(Ok(()))));
    pool.run_until_stalled();
    assert_eq!(result.now_or_never(), Some(Ok(7)));
}

/// Calls `run` as on Windows and with musl.
fn with_unknown_threads<T>(run: impl FnOnce() -> T) -> T {
    with_local(&CURRENT, Arc::new(Threads::new(false)), run)
}

#[test]
fn unknown_threads_get_50_ms_to_answer_a_call() {
    let (_answer, answered) = oneshot::channel::<()>();
    let start = Instant::now();
    assert_eq!(with_unknown_threads(|| complete(answered).now_or_never()), None);
    assert!(start.elapsed() >= Duration::from_millis(50), "it waited {:?}", start.elapsed());
}

#[test]
fn an_answer_ends_the_wait_for_unknown_threads() {
    let looks = Cell::new(0);
    let has_answer = || {
        looks.set(looks.get() + 1);
        true
    };
    with_unknown_threads(|| threads::wait(has_answer));
    assert_eq!(looks.get(), 1);
}

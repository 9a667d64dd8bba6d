use std::cell::{Cell, UnsafeCell};
use std::rc::Rc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use shardscope_runtime::runtime::{Owner, Runtime, Time, WakeOrder};

use super::{Processes, RunThread};
use crate::system::{Environment, Host};

const HOUR: Duration = Duration::from_secs(3_600);

/// Runs `task` on a node, and returns its result.
fn on_node<T: 'static>(seed: u64, task: impl AsyncFnOnce() -> T + 'static) -> T {
    RunThread::start(seed, true).call(|| {
        let runtime = Runtime::new(seed, WakeOrder::Fifo);
        let (processes, result) =
            (Processes::new(&runtime, Environment::default()), Rc::new(Cell::new(None)));
        processes.start(1, Some(Host::new(None, runtime.rng("power loss", &[]))));
        let slot = Rc::clone(&result);
        runtime.spawn(Owner { node: 1, scope: 0 }, async move { slot.set(Some(task().await)) });
        while runtime.fire_next(Time::ZERO + 10 * HOUR).is_some() {}
        processes.end(1, || ());
        processes.end(0, || runtime.shutdown());
        result.take().expect("the task has ended")
    })
}

#[test]
fn tokio_and_threads_sleep_in_virtual_time() {
    let slept = on_node(1, async || {
        let start = Instant::now();
        tokio::time::sleep(HOUR).await;
        tokio::task::spawn_blocking(|| thread::sleep(HOUR)).await.expect("it does not panic");
        thread::sleep(HOUR);
        start.elapsed()
    });
    assert_eq!(slept, 3 * HOUR);
}

/// The order in which threads and the branches of `select!` run.
fn order(seed: u64) -> Vec<u8> {
    on_node(seed, async || {
        let order = Arc::new(Mutex::new(Vec::new()));
        let note =
            move |number| order.lock().map(|mut order| (order.push(number), order.clone()).1).ok();
        let threads: Vec<_> = (0..8)
            .map(|n| (n, note.clone()))
            .map(|(n, note)| thread::spawn(move || note(n)))
            .collect();
        threads.into_iter().for_each(|thread| drop(thread.join()));
        let select = async move {
            use futures::future::ready;
            for _ in 0..16 {
                note(tokio::select! { one = ready(0) => one, other = ready(1) => other });
                note(futures::select! { one = ready(0) => one, other = ready(1) => other });
            }
            note(0)
        };
        tokio::spawn(select).await.ok().flatten().expect("nothing panics")
    })
}

#[test]
fn a_seed_decides_the_order_of_threads_and_of_branches() {
    let (first, other) = (order(1), order(2));
    assert_eq!(order(1), first);
    assert!(first[..8] != other[..8] && first[8..] != other[8..], "{first:?} {other:?}");
}

#[test]
fn an_application_may_build_its_own_runtime() {
    let slept = on_node(1, async || {
        let own = || {
            let runtime = tokio::runtime::Builder::new_multi_thread()
                .enable_all()
                .build()
                .expect("it can be built");
            let start = Instant::now();
            runtime
                .block_on(runtime.spawn(async { tokio::time::sleep(HOUR).await }))
                .map(|()| start.elapsed())
        };
        tokio::task::spawn_blocking(own).await.ok().and_then(Result::ok)
    });
    assert_eq!(slept.map(|slept| slept.as_secs()), Some(3_600));
}

#[test]
fn a_task_or_a_thread_may_wait_in_a_loop() {
    on_node(1, async || {
        let done = Arc::new(AtomicUsize::new(0));
        let (of_thread, (sender, receiver)) = (Arc::clone(&done), mpsc::channel());
        thread::spawn(move || {
            let start = Instant::now();
            while start.elapsed() < Duration::from_millis(1) {}
            while receiver.try_recv().is_err() {
                thread::yield_now();
            }
            of_thread.store(1, Relaxed);
        });
        let wait = async move {
            tokio::time::sleep(Duration::from_millis(5)).await;
            sender.send(()).expect("the thread listens");
            while done.load(Relaxed) == 0 {
                tokio::task::yield_now().await;
            }
        };
        tokio::spawn(wait).await.expect("it does not panic");
    });
}

/// C and C++, and so RocksDB and SQLite, wait like this.
#[test]
fn threads_take_turns_at_the_locks_of_the_c_library() {
    struct Shared(UnsafeCell<libc::pthread_mutex_t>, UnsafeCell<libc::pthread_cond_t>, AtomicUsize);
    // SAFETY: the C library's locks are made for that.
    unsafe impl Sync for Shared {}
    static SHARED: Shared = Shared(
        UnsafeCell::new(libc::PTHREAD_MUTEX_INITIALIZER),
        UnsafeCell::new(libc::PTHREAD_COND_INITIALIZER),
        AtomicUsize::new(0),
    );
    // SAFETY: both threads use the mutex and the condition as POSIX says.
    let (waited, timed_out) = on_node(1, async || unsafe {
        let (start, Shared(mutex, condition, flag)) = (Instant::now(), &SHARED);
        libc::pthread_mutex_lock(mutex.get());
        thread::spawn(|| {
            libc::pthread_mutex_lock(SHARED.0.get());
            SHARED.2.store(1, Relaxed);
            libc::pthread_cond_signal(SHARED.1.get());
            libc::usleep(2_000_000);
            libc::pthread_mutex_unlock(SHARED.0.get());
        });
        while flag.load(Relaxed) == 0 {
            libc::pthread_cond_wait(condition.get(), mutex.get());
        }
        let until = libc::timespec { tv_sec: libc::time(std::ptr::null_mut()) + 5, tv_nsec: 0 };
        let result = libc::pthread_cond_timedwait(condition.get(), mutex.get(), &until);
        libc::pthread_mutex_unlock(mutex.get());
        (start.elapsed(), result == libc::ETIMEDOUT)
    });
    assert_eq!((waited, timed_out), (Duration::from_secs(7), true));
}

/// OpenSSL takes millions of locks to load its certificates. The borrow would make any use of the scheduler panic.
#[test]
fn an_uncontended_lock_does_not_involve_the_scheduler() {
    let run = |report: &mut dyn FnMut([i32; 2])| {
        report(on_node(1, async || {
            let mut lock = libc::PTHREAD_RWLOCK_INITIALIZER;
            let own = super::Simulated::even_if_bypassed().expect("it runs on a node");
            let _threads = own.scheduler.others.borrow_mut();
            // SAFETY: the lock is initialized, and does not move.
            unsafe {
                [libc::pthread_rwlock_wrlock(&mut lock), libc::pthread_rwlock_unlock(&mut lock)]
            }
        }));
    };
    assert_eq!(super::isolated(1, run, |_| ()).result.ok(), Some([0, 0]));
}

#[test]
fn a_planned_failure_hits_every_kind_of_change() {
    use std::io::{IoSlice, Write};
    use std::os::unix::fs::FileExt;
    let failed = on_node(1, async || {
        let host = super::current_node().flatten().expect("it runs on a node");
        let folder = host
            .files
            .make_disk(|| super::with_real_names(false, tempfile::tempdir))
            .expect("there is one");
        let file = std::fs::File::create(folder.path().join("file")).expect("it can be created");
        let changes: [&dyn Fn() -> bool; 4] = [
            &|| (&file).write_vectored(&[IoSlice::new(b"1")]).is_err(),
            &|| file.write_at(b"1", 7).is_err(),
            &|| file.set_len(3).is_err(),
            &|| file.sync_all().is_err(),
        ];
        changes.map(|fails| (host.files.plan_failure(1, false), [fails(), fails(), fails()]).1)
    });
    assert_eq!(failed, [[false, true, false]; 4]);
}

#[test]
fn rand_0_8_draws_the_same_numbers_after_other_runs() {
    let draw = || on_node(1, async || rand_0_8::random::<u64>());
    let first = draw();
    let in_copy = super::isolation::isolated(1, |report| report(draw()), |_| ()).result;
    assert_eq!((in_copy.ok(), draw()), (Some(first), first));
}

//! Tests of task order, random streams, contexts, livelocks and deadlocks.

use std::future::pending;

use openraft::rt::AsyncRuntime;

use super::*;

/// The order in which ten tasks run that yield twice each.
fn schedule(seed: u64, order: WakeOrder) -> Vec<u32> {
    let (runtime, log) = (Runtime::new(seed, order), Log::new());
    for task in 0..10 {
        let (world, log) = (runtime.clone(), log.clone());
        runtime.spawn(N1, async move {
            for _ in 0..3 {
                log.add(task);
                let (told, telling) = oneshot::channel();
                world.spawn(N1, async move { told.send(()).expect("the receiver exists") });
                telling.await.expect("it is sent");
            }
        });
    }
    runtime.run_ready();
    log.take()
}

#[test]
fn tasks_run_in_wake_order_or_in_a_seeded_order() {
    let fifo: Vec<u32> = (0..3).flat_map(|_| 0..10).collect();
    assert_eq!(schedule(1, WakeOrder::Fifo), fifo);
    assert_eq!(schedule(2, WakeOrder::Fifo), fifo);

    let drawn = schedule(1, WakeOrder::Seeded);
    assert_ne!(drawn, fifo);
    assert_ne!(drawn, schedule(2, WakeOrder::Seeded));
    assert_eq!(drawn, schedule(1, WakeOrder::Seeded), "the same seed gives the same order");
}

/// Three tasks that wait for a message each, and then log their names.
fn three_waiting_tasks() -> (Runtime, Log<&'static str>, Vec<oneshot::Sender<()>>) {
    let (runtime, log) = (runtime(), Log::new());
    let mut senders = Vec::new();
    for name in ["first", "second", "third"] {
        let (told, telling) = oneshot::channel::<()>();
        senders.push(told);
        let log = log.clone();
        runtime.spawn(N1, async move {
            telling.await.expect("it is sent");
            log.add(name);
        });
    }
    runtime.run_ready();
    (runtime, log, senders)
}

#[test]
fn held_wakes_run_in_the_order_of_their_tasks() {
    let (runtime, log, senders) = three_waiting_tasks();
    runtime.hold_wakes();
    senders.into_iter().rev().for_each(|sender| sender.send(()).expect("it listens"));
    runtime.run_ready();
    assert!(log.take().is_empty(), "they wait");
    assert!(runtime.admit_wakes());
    runtime.run_ready();
    assert_eq!(log.take(), ["first", "second", "third"]);
    assert!(!runtime.admit_wakes());
}

#[test]
fn a_wake_from_outside_keeps_its_place_in_the_order() {
    let (runtime, log, senders) = three_waiting_tasks();

    let mut senders = senders.into_iter();
    let mut send = || senders.next().expect("three").send(()).expect("it listens");
    send();
    runtime.enter(N2, &mut send);
    send();
    runtime.run_ready();
    assert_eq!(log.take(), ["first", "second", "third"]);
}

#[test]
fn a_replicas_election_timeouts_do_not_depend_on_other_replicas() {
    let waits = |others: u64| {
        let runtime = runtime();
        let draw = || RaftRuntime::thread_rng().next_u64();
        (0..others).for_each(|_| _ = runtime.enter(N2, draw));
        runtime.enter(N1, || (draw(), draw()))
    };
    assert_eq!(waits(0), waits(5));
    assert_ne!(waits(0).0, waits(0).1, "each campaign has its own timeout");
}

#[test]
fn a_livelock_panics_and_names_the_busiest_task() {
    let runtime = runtime();
    runtime.spawn(Owner { node: 3, scope: 12 }, async {
        std::future::poll_fn(|cx| {
            cx.waker().wake_by_ref();
            std::task::Poll::<()>::Pending
        })
        .await;
    });
    let message = panic_of(|| _ = runtime.run_ready());
    assert!(message.starts_with("livelock at 0.000000 s"), "{message}");
    assert!(message.contains("a_livelock_panics"), "{message}");
    assert!(message.contains("(node 3, scope 12)"), "{message}");
    runtime.shutdown();
}

#[test]
fn running_tasks_from_within_a_task_panics() {
    let runtime = runtime();
    let world = runtime.clone();
    runtime.spawn(N1, async move { _ = world.run_ready() });
    let message = panic_of(|| _ = runtime.run_ready());
    assert!(message.contains("not reentrant"), "{message}");

    // The panic has restored the context, and the runtime can go on.
    assert!(panic_of(|| drop(Runtime::current())).contains("no current runtime"));
    runtime.spawn(N1, async {});
    assert_eq!(runtime.run_ready(), 1);
    runtime.shutdown();
}

#[test]
fn blocking_on_a_future_that_nothing_can_wake_is_a_deadlock() {
    let message = panic_of(|| RaftRuntime::run(pending::<()>()));
    assert!(message.starts_with("deadlock"), "{message}");
}

#[test]
fn contexts_can_be_nested() {
    fn who() -> (u64, Owner) {
        (Runtime::current().0.seed.get(), context::owner())
    }
    let (outer, inner) = (Runtime::new(1, WakeOrder::Fifo), Runtime::new(2, WakeOrder::Fifo));
    outer.enter(N1, || {
        assert_eq!(inner.enter(N2, who), (2, N2));
        assert_eq!(who(), (1, N1));
    });
    assert!(context::runtime().is_none());
}

#[test]
fn openrafts_test_suites_pass_with_a_seeded_task_order() {
    for seed in 0..20 {
        let mut runtime = RaftRuntime::of(Runtime::new(seed, WakeOrder::Seeded));
        openraft::testing::runtime::Suite::<RaftRuntime>::test_all_on(&mut runtime);
    }
}

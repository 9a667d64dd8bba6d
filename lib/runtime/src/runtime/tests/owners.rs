//! Tests of ownership: killing, pausing and shutting down.

use std::cell::Cell;
use std::future::pending;

use openraft::rt::AsyncRuntime;

use super::*;

#[test]
fn a_callback_and_the_tasks_it_spawns_have_the_timers_owner() {
    let runtime = runtime();
    runtime.at(at_ms(1), N2, || drop(RaftRuntime::spawn(pending::<()>())));
    run(&runtime);
    assert_eq!((runtime.task_count(2), runtime.task_count(0)), (1, 0));
    runtime.shutdown();
}

#[test]
fn killing_a_node_drops_its_tasks_and_timers_and_no_others() {
    let (runtime, log) = (runtime(), Log::new());
    for owner in [N1, N2, Owner { node: 1, scope: 9 }] {
        let (outer, inner) = (log.clone(), log.clone());
        runtime.spawn(owner, async move {
            let _guard = OnDrop(move || outer.add((owner, "outer")));
            // Spawned through openraft's interface, which inherits the owner.
            let nested = RaftRuntime::spawn(on_thread(async move {
                let _guard = OnDrop(move || inner.add((owner, "nested")));
                RaftRuntime::sleep(ms(5)).await;
            }));
            nested.await.expect("the nested task was not killed");
            pending::<()>().await;
        });
        runtime.at(at_ms(5), owner, log.adding((owner, "timer")));
    }
    runtime.run_ready();
    assert_eq!((runtime.task_count(1), runtime.timer_count(1)), (4, 4));
    assert_eq!(runtime.scope_task_count(N1), 2);

    assert_eq!(runtime.kill_node(1), 4);

    assert_eq!((runtime.task_count(1), runtime.timer_count(1)), (0, 0));
    assert_eq!((runtime.task_count(2), runtime.timer_count(2)), (2, 2));
    let scope = Owner { node: 1, scope: 9 };
    let dropped = [(N1, "outer"), (scope, "outer"), (N1, "nested"), (scope, "nested")];
    assert_eq!(log.take(), dropped);

    run(&runtime);
    assert_eq!(log.take(), [(N2, "timer"), (N2, "nested")], "in order of registration");
    runtime.shutdown();
}

#[test]
fn killing_a_scope_spares_the_rest_of_its_node() {
    let runtime = runtime();
    let replica = Owner { node: 1, scope: 4 };
    for owner in [N1, replica, Owner { node: 2, scope: 4 }] {
        runtime.spawn(owner, pending());
        runtime.at(at_ms(1), owner, || ());
    }
    assert_eq!(runtime.kill_scope(replica), 1);
    assert_eq!((runtime.task_count(1), runtime.timer_count(1)), (1, 1));
    assert_eq!((runtime.scope_task_count(replica), runtime.task_count(2)), (0, 1));
    runtime.shutdown();
}

#[test]
fn a_task_may_kill_another_node_during_its_poll() {
    let (runtime, log) = (runtime(), Log::new());
    let guard = OnDrop({
        let log = log.clone();
        move || log.add("victim dropped")
    });
    runtime.spawn(N1, async move {
        let _guard = guard;
        pending::<()>().await;
    });
    let (world, killer) = (runtime.clone(), log.clone());
    runtime.spawn(N2, async move {
        killer.add("before");
        assert_eq!(world.kill_node(1), 1);
        killer.add("after");
    });
    runtime.run_ready();
    assert_eq!(log.take(), ["before", "victim dropped", "after"]);
}

#[test]
fn a_task_that_kills_its_own_node_is_dropped_when_its_poll_returns() {
    let (runtime, log) = (runtime(), Log::new());
    let (world, own) = (runtime.clone(), log.clone());
    runtime.spawn(N1, async move {
        let dropped = own.clone();
        let _guard = OnDrop(move || dropped.add("dropped"));
        world.kill_node(1);
        assert_eq!(world.task_count(1), 0);
        own.add("killed");
        world.sleep(ms(1)).await;
        own.add("went on");
    });
    run(&runtime);
    assert_eq!(log.take(), ["killed", "dropped"]);
    assert_eq!((runtime.task_count(1), runtime.timer_count(1)), (0, 0));
}

#[test]
fn a_task_that_killed_itself_does_not_return_in_a_reused_slot() {
    let (runtime, log) = (runtime(), Log::new());
    let (world, own, others) = (runtime.clone(), log.clone(), log.clone());
    runtime.spawn(N1, async move {
        world.kill_node(1);
        world.spawn(N2, async move { others.add("the next one ran") });
        world.sleep(ms(1)).await;
        own.add("went on");
    });
    run(&runtime);
    assert_eq!(log.take(), ["the next one ran"]);
    assert_eq!((runtime.task_count(1), runtime.task_count(2)), (0, 0));
}

#[test]
fn the_waker_of_a_dead_task_does_not_wake_the_next_one_in_its_slot() {
    let runtime = runtime();
    let kept = Rc::new(Cell::new(None));
    let keep = kept.clone();
    let keeping = std::future::poll_fn(move |cx| {
        keep.set(Some(cx.waker().clone()));
        std::task::Poll::Ready(())
    });
    runtime.spawn(N1, keeping);
    assert_eq!(runtime.run_ready(), 1);
    runtime.spawn(N1, pending());
    assert_eq!(runtime.run_ready(), 1);

    kept.take().expect("the first poll kept it").wake();
    assert_eq!(runtime.run_ready(), 0);
    runtime.shutdown();
}

#[test]
fn a_dying_task_can_reach_others_and_what_it_spawns_is_dropped() {
    let (runtime, log) = (runtime(), Log::new());
    let (told, telling) = oneshot::channel();
    let listener = log.clone();
    runtime.spawn(N2, async move { listener.add(telling.await) });
    runtime.run_ready();

    let timer = runtime.at(at_ms(1), N2, || panic!("it was cancelled"));
    let (world, last_will) = (runtime.clone(), Cell::new(Some(told)));
    let guard = OnDrop(move || {
        let told = last_will.take().expect("dropped once");
        told.send("bye").expect("the listener lives");
        world.cancel(timer);
        assert_eq!(world.kill_scope(Owner { node: 2, scope: 3 }), 1);
        drop(RaftRuntime::spawn(pending::<()>()));
    });
    runtime.spawn(Owner { node: 2, scope: 3 }, pending());
    runtime.spawn(N1, async move {
        let _guard = guard;
        pending::<()>().await;
    });
    runtime.run_ready();

    assert_eq!(runtime.kill_node(1), 2, "the task, and the one that its drop spawned");
    run(&runtime);
    assert_eq!(log.take(), [Ok("bye")]);
    assert_eq!((runtime.task_count(1), runtime.task_count(2), runtime.timer_count(2)), (0, 0, 0));
}

#[test]
fn a_paused_node_stands_still_and_catches_up_when_it_is_resumed() {
    let (runtime, log) = (runtime(), Log::new());
    for (owner, delay) in [(N1, 20), (N1, 10), (N2, 15)] {
        let (world, log) = (runtime.clone(), log.clone());
        runtime.spawn(owner, async move {
            world.sleep(ms(delay)).await;
            log.add((delay, world.now()));
        });
    }
    runtime.run_ready();
    let (told, telling) = oneshot::channel();
    let (world, listener) = (runtime.clone(), log.clone());
    runtime.spawn(N1, async move {
        telling.await.expect("it is sent below");
        listener.add((0, world.now()));
    });
    runtime.run_ready();

    runtime.pause_node(1);
    told.send(()).expect("the listener waits");
    runtime.at(at_ms(5), N1, log.adding((5, at_ms(5))));
    assert_eq!(runtime.next_due(), Some(at_ms(15)));
    while runtime.fire_next(at_ms(100)).is_some() {}
    assert_eq!(log.take(), [(15, at_ms(15))]);
    assert_eq!(runtime.timer_count(1), 3);

    runtime.resume_node(1);
    assert_eq!(runtime.next_due(), Some(at_ms(100)));
    while runtime.fire_next(at_ms(100)).is_some() {}
    let now = at_ms(100);
    assert_eq!(log.take(), [(0, now), (5, at_ms(5)), (10, now), (20, now)]);
}

#[test]
fn a_node_that_is_killed_while_paused_has_nothing_to_resume() {
    let runtime = runtime();
    runtime.spawn(N1, pending());
    runtime.pause_node(1);
    runtime.run_ready();
    assert_eq!(runtime.kill_node(1), 1);
    runtime.resume_node(1);
    assert_eq!(runtime.run_ready(), 0);
}

#[test]
fn a_shutdown_drops_everything() {
    let runtime = runtime();
    let (world, log) = (runtime.clone(), Log::new());
    let log_of_task = log.clone();
    runtime.spawn(N1, async move {
        let (successor, log) = (world.clone(), log_of_task);
        let _guard = OnDrop(move || {
            let log_of_successor = log.clone();
            let guard = OnDrop(move || log_of_successor.add("successor dropped"));
            successor.spawn(N1, async move {
                let _guard = guard;
                pending::<()>().await;
            });
        });
        world.sleep(ms(5)).await;
    });
    let world = runtime.clone();
    runtime.at(at_ms(9), N2, move || drop(world));
    runtime.run_ready();

    runtime.shutdown();

    assert_eq!(log.take(), ["successor dropped"], "spawned after the shutdown, so dropped at once");
    assert_eq!((runtime.task_count(1), runtime.timer_count(1), runtime.timer_count(2)), (0, 0, 0));
    runtime.at(at_ms(9), N2, || panic!("nothing is registered any more"));
    assert_eq!(runtime.fire_next(at_ms(20)), None);
    let left = Rc::downgrade(&runtime.0);
    drop(runtime);
    assert_eq!((left.strong_count(), left.weak_count()), (0, 0));
}

#[test]
fn a_dropped_handle_detaches_its_task_and_a_killed_task_is_a_join_error() {
    let (runtime, log) = (runtime(), Log::new());
    let detached = log.clone();
    let world = runtime.clone();
    let joined = log.clone();
    runtime.spawn(N2, async move {
        drop(RaftRuntime::spawn(on_thread(async move {
            detached.add("detached ran".to_string());
        })));
        let victim = world.enter(N1, || RaftRuntime::spawn(pending::<()>()));
        let error = victim.await.expect_err("it is killed");
        assert!(!RaftRuntime::is_panic(&error));
        joined.add(error.to_string());
    });
    runtime.run_ready();
    runtime.kill_node(1);
    runtime.run_ready();
    assert_eq!(log.take(), ["detached ran", "the task was killed before it was done"]);
}

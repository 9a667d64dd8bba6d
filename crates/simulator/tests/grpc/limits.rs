//! What is not simulated ends a check at once, and is no defect of the application.

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{LazyLock, Mutex, PoisonError};
use std::task::Context;

use openraft_simulator::Fault;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::runtime::{Builder, Runtime};
use tokio::time::{Interval, interval};

use crate::ADDRESSES;
use crate::runs::{Kv, SECOND, assert_fails, nodes, spawn_node, whole};

#[track_caller]
fn assert_limit(simulation: Kv, text: &str) {
    let check = || simulation.known_defect("unsupported").check(1_000_000);
    let panic = catch_unwind(AssertUnwindSafe(check)).expect_err(text);
    let report: &String = panic.downcast_ref().expect("it is a report");
    assert!(
        report.contains(text)
            && report.contains("a limit of the simulator")
            && report.lines().count() == 1,
        "{report}"
    );
}

#[test]
fn other_sockets_are_refused() {
    let with = |open: fn() -> std::io::Result<()>| {
        nodes(async move |_| Err(open().expect_err("it is refused").to_string()))
    };
    assert_fails(
        &with(|| std::net::UdpSocket::bind("127.0.0.1:0").map(drop)),
        &[],
        "n1 opened a UDP socket",
    );
    assert_fails(
        &with(|| std::os::unix::net::UnixDatagram::unbound().map(drop)),
        &[],
        "such as a Unix socket",
    );
    let blocking = with(|| std::net::TcpStream::connect(ADDRESSES[1]).map(drop));
    assert_fails(&blocking, &[], "n1 would block in `connect`");
}

#[test]
fn a_pair_of_sockets_is_a_limit() {
    let talks = whole(async |_, _| {
        let (mut one, mut other) = tokio::net::UnixStream::pair().expect("there are descriptors");
        one.write_u8(1).await.expect("it is open");
        other.read_u8().await.map_err(|error| error.to_string())
    });
    assert_limit(talks, "used a pair of Unix sockets");
}

#[test]
fn a_pipe_is_a_limit() {
    assert_limit(whole(async |_, _| Ok(tokio::net::unix::pipe::pipe())), "waits for a pipe");
}

#[test]
fn a_second_raft_is_a_limit() {
    let twice = whole(async |id, disk| {
        Ok([spawn_node(id, disk.clone()).await, spawn_node(id, disk.clone()).await])
    });
    assert_limit(twice, "called `new_raft` again");
}

#[test]
fn a_static_runtime_is_a_limit() {
    static SHARED: LazyLock<Runtime> = LazyLock::new(|| Runtime::new().expect("it can be built"));
    let sharing = whole(async |id, disk| {
        tokio::time::sleep(SECOND / 100 * id as u32).await;
        Ok(SHARED.spawn(spawn_node(id, disk.clone())).await)
    });
    assert_limit(sharing, "such as a static runtime");
}

#[test]
fn a_static_timer_that_outlives_its_node_is_a_limit() {
    static SHARED: Mutex<Option<Interval>> = Mutex::new(None);
    let tick = |task: &mut Context<'_>| {
        let mut shared = SHARED.lock().unwrap_or_else(PoisonError::into_inner);
        shared.get_or_insert_with(|| interval(SECOND / 10)).poll_tick(task)
    };
    let ticking = whole::<()>(async move |id, disk| {
        let _raft = spawn_node(id, disk.clone()).await;
        loop {
            poll_fn(tick).await;
        }
    });
    assert_limit(ticking.initialize(), "such as a static client");
}

#[test]
fn a_timer_of_a_runtime_that_the_node_has_shut_down_is_no_limit() {
    let late = whole::<()>(async |_, _| {
        let own = Builder::new_current_thread().enable_all().build().expect("it can be built");
        let sleep = (own.enter(), tokio::time::sleep(SECOND)).1;
        own.shutdown_background();
        tokio::time::sleep(SECOND / 2).await;
        sleep.await;
        Ok(())
    });
    assert_fails(&late, &[(100, Fault::Crash(2))], "but it is being shutdown");
}

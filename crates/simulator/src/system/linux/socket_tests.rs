//! The C library's functions on simulated sockets. The kernel's loopback device says what they should return.

use std::cell::Cell;
use std::io::{ErrorKind, IoSlice, Read, Result, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::os::fd::{AsRawFd, FromRawFd};
use std::rc::Rc;
use std::time::Duration;

use shardscope_runtime::runtime::{Owner, Runtime, Time, WakeOrder};
use socket2::{Domain, Socket, Type};

use super::{Processes, RunThread};
use crate::system::{Environment, Host};
use crate::tcp::{Addresses, Link, Sizes, Tcp, Underlay};

const WAIT: Duration = Duration::from_secs(60);

struct Loopback;

impl Underlay for Loopback {
    fn get(&self, _: u16, _: u16) -> Link {
        Link::default()
    }
}

/// Calls `run` in a thread of a node. Without simulated sockets, it may open real ones.
fn on_node<T: Send + 'static>(simulates_sockets: bool, run: fn() -> T) -> T {
    RunThread::start(1, true).call(|| {
        let runtime = Runtime::new(1, WakeOrder::Fifo);
        let addresses = Addresses::parse(&["node-1:80".into()]).expect("it is valid");
        let tcp = simulates_sockets
            .then(|| Tcp::new(runtime.clone(), addresses, Sizes::default(), Rc::new(Loopback)));
        let processes = Processes::new(
            &runtime,
            Environment { tcp, allows_real_sockets: true, ..Environment::default() },
        );
        processes.start(1, Some(Host::new(None, runtime.rng("power loss", &[]))));
        let result = Rc::new(Cell::new(None));
        let slot = Rc::clone(&result);
        let task = async move { slot.set(tokio::task::spawn_blocking(run).await.ok()) };
        runtime.spawn(Owner { node: 1, scope: 0 }, task);
        processes.settle();
        while runtime.fire_next(Time::ZERO + WAIT).is_some() {
            processes.settle();
        }
        processes.end(1, || ());
        processes.end(0, || runtime.shutdown());
        result.take().expect("the thread has ended without a panic")
    })
}

/// Waits until `poll` reports one of the events, and returns its `revents`.
fn poll(socket: &impl AsRawFd, events: i16) -> i16 {
    let mut file = libc::pollfd { fd: socket.as_raw_fd(), events, revents: 0 };
    // SAFETY: it gets one descriptor.
    assert_eq!(unsafe { libc::poll(&mut file, 1, WAIT.as_millis() as i32) }, 1);
    file.revents
}

fn connect(listener: &TcpListener) -> Result<(TcpStream, TcpStream)> {
    let client = TcpStream::connect_timeout(&listener.local_addr()?, WAIT)?;
    poll(listener, libc::POLLIN);
    // SAFETY: the address may be null, and nothing else owns the new descriptor.
    let server = unsafe {
        TcpStream::from_raw_fd(libc::accept(
            listener.as_raw_fd(),
            std::ptr::null_mut(),
            std::ptr::null_mut(),
        ))
    };
    [&client, &server].into_iter().try_for_each(|socket| socket.set_nonblocking(true))?;
    Ok((client, server))
}

/// What a series of calls returns.
fn transcript() -> Result<Vec<String>> {
    let mut lines = Vec::new();
    let mut note =
        |name: &str, value: &dyn std::fmt::Debug| lines.push(format!("{name}: {value:?}"));
    let kind = |result: Result<usize>| result.map_err(|error| error.kind());
    let (listener, mut buffer) = (TcpListener::bind("127.0.0.1:0")?, [0; 16]);
    let address = listener.local_addr()?;
    note("bind again", &kind(TcpListener::bind(address).map(|_| 0)));

    let (client, mut server) = connect(&listener)?;
    note("names", &(client.peer_addr()? == address, server.peer_addr()? == client.local_addr()?));
    note("option", &client.set_nodelay(true).and_then(|()| client.nodelay())?);
    note("read nothing", &kind(server.read(&mut buffer)));
    let mut copy = client.try_clone()?;
    drop(client);
    note(
        "write to a copy",
        &kind(copy.write_vectored(&[b"ab", b"cd"].map(|part| IoSlice::new(part)))),
    );
    note("poll data", &poll(&server, libc::POLLIN | libc::POLLRDHUP));
    note("peek", &kind(server.peek(&mut buffer[..3])));
    let mut part = libc::iovec { iov_base: buffer.as_mut_ptr().cast(), iov_len: buffer.len() };
    // SAFETY: zeros are valid for a message, and the buffers have these sizes.
    unsafe {
        let mut message =
            libc::msghdr { msg_iov: &raw mut part, msg_iovlen: 1, ..std::mem::zeroed() };
        note("recvmsg", &libc::recvmsg(server.as_raw_fd(), &mut message, 0));
        note(
            "sendto",
            &libc::sendto(server.as_raw_fd(), b"e".as_ptr().cast(), 1, 0, std::ptr::null(), 0),
        );
    }
    copy.shutdown(Shutdown::Write)?;
    note("poll the end", &poll(&server, libc::POLLIN | libc::POLLRDHUP));
    note("read the end", &(kind(server.read(&mut buffer)), buffer));
    note("write after the end", &kind(copy.write(b"f")));
    poll(&copy, libc::POLLIN);
    note("read after the end", &kind(copy.read(&mut buffer)));

    let (mut client, server) = connect(&listener)?;
    client.write_all(b"unread")?;
    poll(&server, libc::POLLIN);
    drop(server);
    note("poll a reset", &poll(&client, libc::POLLIN));
    note(
        "after a reset",
        &[client.read(&mut buffer), client.read(&mut buffer), client.write(b"g")].map(kind),
    );

    let (mut client, server) = connect(&listener)?;
    drop(server);
    poll(&client, libc::POLLIN);
    note("write after the peer's end", &kind(client.write(b"h")));
    poll(&client, 0);
    note("write after its reset", &[client.write(b"i"), client.read(&mut buffer)].map(kind));

    listener.set_nonblocking(true)?;
    note("accept nothing", &kind(listener.accept().map(|_| 0)));
    Ok(lines)
}

#[test]
fn simulated_sockets_answer_as_real_ones_do() {
    let real = transcript().expect("the loopback device works");
    let simulated = on_node(true, transcript);
    assert_eq!(simulated.expect("the same calls succeed"), real);
}

/// Listens with or without `SO_REUSEADDR`, which Rust's own listeners always set.
fn listen(port: u16, reuses: bool) -> Result<TcpListener> {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
    socket.set_reuse_address(reuses)?;
    socket.bind(&SocketAddr::from(([127, 0, 0, 1], port)).into())?;
    socket.listen(1)?;
    Ok(socket.into())
}

/// Whether a server can listen on its port again, after it has ended with an open connection.
fn restarts(reuses: [bool; 2], closes_first: bool, has_client_closed: bool) -> Result<bool> {
    let listener = listen(0, reuses[0])?;
    let (port, (client, server)) = (listener.local_addr()?.port(), connect(&listener)?);
    if !closes_first {
        client.shutdown(Shutdown::Write)?;
        poll(&server, libc::POLLIN);
    }
    drop((listener, server));
    poll(&client, libc::POLLIN);
    let _open = (!has_client_closed).then_some(client);
    std::thread::sleep(Duration::from_millis(50));
    Ok(listen(port, reuses[1]).is_ok())
}

#[test]
fn a_port_stays_taken_after_a_restart_as_a_real_one_does() {
    let all = || {
        let outcome = |bits: u8| {
            let has = |bit: u8| bits >> bit & 1 == 1;
            restarts([has(0), has(1)], has(2), has(3)).expect("the loopback device works")
        };
        Vec::from_iter((0..16).map(outcome))
    };
    let real = all();
    assert!(real.contains(&false) && real.contains(&true));
    assert_eq!(on_node(true, all), real);
}

#[test]
fn only_the_addresses_of_nodes_exist() {
    let errors = on_node(true, || {
        use std::net::ToSocketAddrs;
        let own = "node-1:80".to_socket_addrs().ok().and_then(|mut all| all.next());
        let others = [SocketAddr::from(([192, 0, 2, 99], 80)), own.expect("it is known")];
        others.map(|address| {
            TcpStream::connect_timeout(&address, WAIT).map_err(|error| error.kind()).err()
        })
    });
    assert_eq!(errors, [Some(ErrorKind::NetworkUnreachable), Some(ErrorKind::ConnectionRefused)]);
}

#[test]
fn the_kernel_refuses_a_socket_that_bypasses_the_c_library() {
    // SAFETY: it takes no pointer.
    let open =
        || unsafe { libc::syscall(libc::SYS_socket, libc::AF_INET, libc::SOCK_STREAM, 0) } >= 0;
    assert_eq!([true, false].map(|simulates| on_node(simulates, open)), [false, true]);
}

#[test]
fn the_proxies_of_the_machine_are_hidden() {
    let run = |report: &mut dyn FnMut([bool; 2])| {
        // SAFETY: no other thread of the forked process runs.
        unsafe { libc::setenv(c"HTTPS_PROXY".as_ptr(), c"http://proxy.invalid".as_ptr(), 1) };
        report(
            [true, false]
                .map(|simulates| on_node(simulates, || std::env::var("HTTPS_PROXY").is_ok())),
        );
    };
    assert_eq!(super::isolated(1, run, |_| ()).result.ok(), Some([false, true]));
}

//! Opening, connecting and closing sockets. These functions forward to the C library unless the run simulates sockets.

mod names;
mod options;
pub(in crate::system) mod transfer;

use std::ffi::c_int;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use libc::{sockaddr, socklen_t};

use super::{Simulated, slice};
use crate::system::Limit;
use crate::system::platform::context::Context;
use crate::system::platform::descriptors::{self, Descriptors};
use crate::system::replace::fail;
use crate::tcp::{Error, SocketId, Tcp};
use names::{AddressBuffer, read_address};

/// The bits of `socket`'s second argument that are not flags.
const KIND_MASK: c_int = 0xf;

replace! {
    fn socket(family: c_int, kind: c_int, protocol: c_int) -> c_int, with original {
        descriptors::with(|all, process| open(all, process, family, kind)).map_or_else(|| {
            let is_refused = || Simulated::with(|own| own.scheduler.refuses_real_sockets.get()) == Some(true);
            if matches!(family, libc::AF_INET | libc::AF_INET6) && is_refused() {
                return or_fail(Err(refuse(Limit::RealSocket)));
            }
            original(family, kind, protocol)
        }, or_fail)
    }

    fn socketpair(family: c_int, kind: c_int, protocol: c_int, files: *mut c_int) -> c_int, with original {
        let result = original(family, kind, protocol, files);
        // `Command::spawn` gets an error from the new process through a pair of that kind.
        if result == 0 && kind & KIND_MASK != libc::SOCK_SEQPACKET {
            // SAFETY: the call has written two descriptors.
            let files = unsafe { slice(files, 2) };
            Simulated::with(|own| own.scheduler.real_files.socket_pairs.borrow_mut().extend(files));
        }
        result
    }

    fn bind(file: c_int, at: *const sockaddr, size: socklen_t) -> c_int, with original {
        // SAFETY: the caller's address has this size.
        let address = unsafe { slice(at.cast(), size as usize) };
        let bound = with_socket(file, |socket| socket.call(|tcp, id| tcp.bind(id, read_address(address)?)));
        bound.map_or_else(|| original(file, at, size), status)
    }

    fn listen(file: c_int, backlog: c_int) -> c_int, with original {
        with_socket(file, |socket| socket.call(Tcp::listen)).map_or_else(|| original(file, backlog), status)
    }

    fn connect(file: c_int, to: *const sockaddr, size: socklen_t) -> c_int, with original {
        // SAFETY: the caller's address has this size.
        let address = unsafe { slice(to.cast(), size as usize) };
        let connect = |tcp: &Tcp, id| tcp.connect(id, read_address(address)?);
        let begun = with_socket(file, |socket| socket.waiting_call("connect", 0, connect));
        // A socket from before the run must not connect either.
        let begun = begun.or_else(|| descriptors::with(|_, _| Err(libc::ENETUNREACH)));
        begun.map_or_else(|| original(file, to, size), status)
    }

    fn accept(file: c_int, from: *mut sockaddr, size: *mut socklen_t) -> c_int, with original {
        // SAFETY: the caller's buffer.
        accepting(file, unsafe { AddressBuffer::new(from, size) }, 0).unwrap_or_else(|| original(file, from, size))
    }

    fn accept4(file: c_int, from: *mut sockaddr, size: *mut socklen_t, flags: c_int) -> c_int, with original {
        // SAFETY: the caller's buffer.
        accepting(file, unsafe { AddressBuffer::new(from, size) }, flags).unwrap_or_else(|| original(file, from, size, flags))
    }

    fn shutdown(file: c_int, how: c_int) -> c_int, with original {
        let shut_down = |tcp: &Tcp, id| if how == libc::SHUT_RD { Ok(()) } else { tcp.shut_down(id) };
        with_socket(file, |socket| socket.call(shut_down)).map_or_else(|| original(file, how), status)
    }

    fn close(file: c_int) -> c_int, with original {
        descriptors::with(|all, _| all.close(file));
        Simulated::with(|own| own.scheduler.real_files.close(file));
        original(file)
    }

    fn dup(file: c_int) -> c_int, with original {
        duplicated(file, original(file))
    }

    fn dup2(file: c_int, copy: c_int) -> c_int, with original {
        duplicated(file, original(file, copy))
    }

    fn dup3(file: c_int, copy: c_int, flags: c_int) -> c_int, with original {
        duplicated(file, original(file, copy, flags))
    }

    fn fcntl(file: c_int, command: c_int, argument: usize) -> c_int, with original {
        controlled(file, command, original(file, command, argument))
    }

    fn fcntl64(file: c_int, command: c_int, argument: usize) -> c_int, with original {
        controlled(file, command, original(file, command, argument))
    }
}

/// A value, or an `errno`.
type Outcome<T> = Result<T, c_int>;

/// A simulated socket, during a call of the application.
#[derive(Clone, Copy)]
struct Socket<'a> {
    all: &'a Descriptors,
    process: &'static Context,
    file: c_int,
    id: SocketId,
}

/// `None` unless this is a simulated socket.
fn with_socket<T>(file: c_int, run: impl FnOnce(Socket<'_>) -> T) -> Option<T> {
    descriptors::with(|all, process| {
        Some(run(Socket { all, process, file, id: all.socket(file)? }))
    })?
}

impl Socket<'_> {
    fn call<T>(self, call: impl FnOnce(&Tcp, SocketId) -> Result<T, Error>) -> Outcome<T> {
        match self.all.has_crashed(self.id) {
            true => Err(libc::EAGAIN),
            false => call(&self.all.tcp, self.id).map_err(number_of),
        }
    }

    /// Like `call`, for a function that a blocking socket waits in. `flags` can have `MSG_DONTWAIT`.
    fn waiting_call<T>(
        self,
        name: &'static str,
        flags: c_int,
        call: impl FnOnce(&Tcp, SocketId) -> Result<T, Error>,
    ) -> Outcome<T> {
        match self.call(call) {
            Err(libc::EAGAIN | libc::EINPROGRESS) if is_blocking(self.file, flags) => {
                Err(refuse(Limit::Blocking(name)))
            }
            outcome => outcome,
        }
    }
}

fn is_blocking(file: c_int, flags: c_int) -> bool {
    // SAFETY: `F_GETFL` takes no pointer.
    flags & libc::MSG_DONTWAIT == 0
        && unsafe { libc::fcntl(file, libc::F_GETFL) } & libc::O_NONBLOCK == 0
}

/// Ends the run. Returns the `errno` for the application.
pub(super) fn refuse(limit: Limit) -> c_int {
    crate::system::refuse(limit);
    libc::EOPNOTSUPP
}

fn open(
    all: &Descriptors,
    process: &'static Context,
    family: c_int,
    kind: c_int,
) -> Outcome<c_int> {
    let any: IpAddr = match family {
        libc::AF_INET => Ipv4Addr::UNSPECIFIED.into(),
        libc::AF_INET6 => Ipv6Addr::UNSPECIFIED.into(),
        _ => return Err(refuse(Limit::OtherProtocol)),
    };
    match kind & KIND_MASK {
        libc::SOCK_STREAM if process.has_crashed() => Err(libc::ENETDOWN),
        libc::SOCK_STREAM => {
            all.add(all.tcp.open(process.node, any), process, kind).ok_or(libc::EMFILE)
        }
        libc::SOCK_DGRAM => Err(refuse(Limit::Udp)),
        _ => Err(refuse(Limit::OtherProtocol)),
    }
}

fn accepting(file: c_int, from: AddressBuffer<'_>, flags: c_int) -> Option<c_int> {
    let accept = |socket: Socket<'_>| {
        let (id, peer) = socket.waiting_call("accept", 0, Tcp::accept)?;
        from.write(peer);
        socket.all.add(id, socket.process, flags).ok_or(libc::EMFILE)
    };
    with_socket(file, accept).map(or_fail)
}

/// `copy` is the result of the call.
fn duplicated(file: c_int, copy: c_int) -> c_int {
    if copy >= 0 && copy != file {
        descriptors::with(|all, _| all.duplicate(file, copy));
    }
    copy
}

fn controlled(file: c_int, command: c_int, result: c_int) -> c_int {
    match command {
        libc::F_DUPFD | libc::F_DUPFD_CLOEXEC => duplicated(file, result),
        _ => result,
    }
}

fn or_fail(outcome: Outcome<c_int>) -> c_int {
    outcome.unwrap_or_else(fail)
}

fn status(outcome: Outcome<()>) -> c_int {
    outcome.map_or_else(fail, |()| 0)
}

fn number_of(error: Error) -> c_int {
    match error {
        Error::WouldBlock => libc::EAGAIN,
        Error::InProgress => libc::EINPROGRESS,
        Error::AddressInUse => libc::EADDRINUSE,
        Error::AlreadyConnected => libc::EISCONN,
        Error::NotConnected => libc::ENOTCONN,
        Error::InvalidArgument => libc::EINVAL,
        Error::Unreachable => libc::ENETUNREACH,
        Error::Refused => libc::ECONNREFUSED,
        Error::Reset => libc::ECONNRESET,
        Error::TimedOut => libc::ETIMEDOUT,
        Error::BrokenPipe => libc::EPIPE,
    }
}

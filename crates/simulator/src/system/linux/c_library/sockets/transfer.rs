//! Sending and receiving. `read`, `write` and their vectored forms are with the functions for files.

use std::ffi::{c_int, c_void};

use libc::{msghdr, sockaddr, socklen_t};

use super::{Outcome, Simulated, is_blocking, refuse, with_socket};
use crate::system::Limit;
use crate::system::buffers::{inputs, outputs, part};
use crate::system::replace::fail;

replace! {
    fn recv(file: c_int, buffer: *mut c_void, size: usize, flags: c_int) -> isize, with original {
        let part = part(buffer, size);
        // SAFETY: the caller's buffer.
        receive(file, unsafe { outputs(&part, 1) }, flags).unwrap_or_else(|| original(file, buffer, size, flags))
    }

    // TCP names no sender.
    fn recvfrom(file: c_int, buffer: *mut c_void, size: usize, flags: c_int, from: *mut sockaddr, from_size: *mut socklen_t) -> isize, with original {
        let part = part(buffer, size);
        // SAFETY: the caller's buffer.
        let Some(count) = receive(file, unsafe { outputs(&part, 1) }, flags) else {
            return original(file, buffer, size, flags, from, from_size);
        };
        // SAFETY: the caller's number, if there is one.
        if let Some(from_size) = unsafe { from_size.as_mut() } { *from_size = 0; }
        count
    }

    fn recvmsg(file: c_int, message: *mut msghdr, flags: c_int) -> isize, with original {
        // SAFETY: the caller's message and its buffers.
        let received = unsafe { message.as_mut() }.and_then(|own| {
            let count = receive(file, unsafe { outputs(own.msg_iov, own.msg_iovlen) }, flags)?;
            (own.msg_namelen, own.msg_controllen, own.msg_flags) = (0, 0, 0);
            Some(count)
        });
        received.unwrap_or_else(|| original(file, message, flags))
    }

    fn send(file: c_int, buffer: *const c_void, size: usize, flags: c_int) -> isize, with original {
        let part = part(buffer, size);
        // SAFETY: the caller's buffer.
        transmit(file, unsafe { inputs(&part, 1) }, flags).unwrap_or_else(|| original(file, buffer, size, flags))
    }

    // TCP ignores the address.
    fn sendto(file: c_int, buffer: *const c_void, size: usize, flags: c_int, to: *const sockaddr, to_size: socklen_t) -> isize, with original {
        let part = part(buffer, size);
        // SAFETY: the caller's buffer.
        transmit(file, unsafe { inputs(&part, 1) }, flags).unwrap_or_else(|| original(file, buffer, size, flags, to, to_size))
    }

    fn sendmsg(file: c_int, message: *const msghdr, flags: c_int) -> isize, with original {
        // SAFETY: the caller's message and its buffers.
        let sent = unsafe { message.as_ref() }.and_then(|own| transmit(file, unsafe { inputs(own.msg_iov, own.msg_iovlen) }, flags));
        sent.unwrap_or_else(|| original(file, message, flags))
    }
}

/// `None` if the C library's own function must do it.
pub(in crate::system) fn receive<'a>(
    file: c_int,
    parts: impl Iterator<Item = &'a mut [u8]>,
    flags: c_int,
) -> Option<isize> {
    let received = with_socket(file, |socket| {
        let (mut parts, peeks) = (parts.collect::<Vec<_>>(), flags & libc::MSG_PEEK != 0);
        socket.waiting_call("read", flags, |tcp, id| tcp.read(id, &mut parts, peeks))
    });
    let refused =
        || (is_in_pair(file) && is_blocking(file, flags)).then(|| Err(refuse(Limit::SocketPair)));
    received.or_else(refused).map(count_of)
}

/// `None` if the C library's own function must do it.
pub(in crate::system) fn transmit<'a>(
    file: c_int,
    parts: impl Iterator<Item = &'a [u8]>,
    flags: c_int,
) -> Option<isize> {
    let sent = with_socket(file, |socket| {
        let parts: Vec<_> = parts.collect();
        socket.waiting_call("write", flags, |tcp, id| tcp.write(id, &parts))
    });
    sent.or_else(|| is_in_pair(file).then(|| Err(refuse(Limit::SocketPair)))).map(count_of)
}

fn is_in_pair(file: c_int) -> bool {
    Simulated::with(|own| own.scheduler.real_files.socket_pairs.borrow().contains(&file))
        == Some(true)
}

fn count_of(outcome: Outcome<usize>) -> isize {
    outcome.map_or_else(fail, usize::cast_signed)
}

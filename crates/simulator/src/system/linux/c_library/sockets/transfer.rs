//! Sending and receiving. `read`, `write` and their vectored forms are with the functions for files.

use std::ffi::{c_int, c_void};
use std::slice;

use libc::{iovec, msghdr, sockaddr, socklen_t};

use super::{Outcome, with_socket};
use crate::system::replace::fail;

replace! {
    fn recv(file: c_int, buffer: *mut c_void, size: usize, flags: c_int) -> isize, with original {
        receive(file, (&part(buffer, size), 1), flags).unwrap_or_else(|| original(file, buffer, size, flags))
    }

    // TCP names no sender.
    fn recvfrom(file: c_int, buffer: *mut c_void, size: usize, flags: c_int, from: *mut sockaddr, from_size: *mut socklen_t) -> isize, with original {
        let Some(count) = receive(file, (&part(buffer, size), 1), flags) else {
            return original(file, buffer, size, flags, from, from_size);
        };
        // SAFETY: the caller's number, if there is one.
        if let Some(from_size) = unsafe { from_size.as_mut() } { *from_size = 0; }
        count
    }

    fn recvmsg(file: c_int, message: *mut msghdr, flags: c_int) -> isize, with original {
        // SAFETY: the caller's message.
        let received = unsafe { message.as_mut() }.and_then(|own| {
            let count = receive(file, (own.msg_iov, own.msg_iovlen), flags)?;
            (own.msg_namelen, own.msg_controllen, own.msg_flags) = (0, 0, 0);
            Some(count)
        });
        received.unwrap_or_else(|| original(file, message, flags))
    }

    fn send(file: c_int, buffer: *const c_void, size: usize, flags: c_int) -> isize, with original {
        transmit(file, (&part(buffer, size), 1), flags).unwrap_or_else(|| original(file, buffer, size, flags))
    }

    // TCP ignores the address.
    fn sendto(file: c_int, buffer: *const c_void, size: usize, flags: c_int, to: *const sockaddr, to_size: socklen_t) -> isize, with original {
        transmit(file, (&part(buffer, size), 1), flags).unwrap_or_else(|| original(file, buffer, size, flags, to, to_size))
    }

    fn sendmsg(file: c_int, message: *const msghdr, flags: c_int) -> isize, with original {
        // SAFETY: the caller's message.
        let sent = unsafe { message.as_ref() }.and_then(|own| transmit(file, (own.msg_iov, own.msg_iovlen), flags));
        sent.unwrap_or_else(|| original(file, message, flags))
    }
}

/// The first of the caller's buffers, and their number.
type Parts = (*const iovec, usize);

fn part(buffer: *const c_void, size: usize) -> iovec {
    iovec { iov_base: buffer.cast_mut(), iov_len: size }
}

/// An empty buffer may be null.
fn buffers((first, count): Parts) -> impl Iterator<Item = (*mut u8, usize)> {
    // SAFETY: the caller passes this many parts.
    let parts = (0..count).map(move |at| unsafe { first.add(at).read() });
    parts.filter(|part| part.iov_len > 0).map(|part| (part.iov_base.cast(), part.iov_len))
}

/// `None` unless this is a simulated socket.
pub(in crate::system) fn receive(file: c_int, parts: Parts, flags: c_int) -> Option<isize> {
    let received = with_socket(file, |socket| {
        // SAFETY: the caller's buffers have these sizes.
        let buffer = |(start, size)| unsafe { slice::from_raw_parts_mut(start, size) };
        let (mut parts, peeks) =
            (buffers(parts).map(buffer).collect::<Vec<_>>(), flags & libc::MSG_PEEK != 0);
        socket.waiting_call("read", flags, |tcp, id| tcp.read(id, &mut parts, peeks))
    });
    received.map(count_of)
}

/// `None` unless this is a simulated socket.
pub(in crate::system) fn transmit(file: c_int, parts: Parts, flags: c_int) -> Option<isize> {
    let sent = with_socket(file, |socket| {
        // SAFETY: the caller's buffers have these sizes.
        let buffer = |(start, size): (*mut u8, _)| unsafe { slice::from_raw_parts(start, size) };
        let parts: Vec<_> = buffers(parts).map(buffer).collect();
        socket.waiting_call("write", flags, |tcp, id| tcp.write(id, &parts))
    });
    sent.map(count_of)
}

fn count_of(outcome: Outcome<usize>) -> isize {
    outcome.map_or_else(fail, usize::cast_signed)
}

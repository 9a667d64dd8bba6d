//! Addresses, host names and proxies.

use std::ffi::{CStr, CString, c_char, c_int};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

use libc::{addrinfo, sockaddr, socklen_t};

use super::{status, with_socket};
use crate::system::platform::c_library::slice_mut;
use crate::system::platform::descriptors;
use crate::tcp::{Error, SocketId, Tcp};

/// The machine's proxies do not exist in a run.
const PROXY_VARIABLES: [&[u8]; 4] = [b"http_proxy", b"https_proxy", b"all_proxy", b"grpc_proxy"];

replace! {
    fn getsockname(file: c_int, at: *mut sockaddr, size: *mut socklen_t) -> c_int, with original {
        // SAFETY: the caller's buffer.
        let buffer = unsafe { AddressBuffer::new(at, size) };
        let write = |tcp: &Tcp, id| tcp.names(id).map(|(own, _)| buffer.write(own));
        with_socket(file, |socket| socket.call(write)).map_or_else(|| original(file, at, size), status)
    }

    fn getpeername(file: c_int, at: *mut sockaddr, size: *mut socklen_t) -> c_int, with original {
        // SAFETY: the caller's buffer.
        let buffer = unsafe { AddressBuffer::new(at, size) };
        let write = |tcp: &Tcp, id| peer_of(tcp, id).map(|peer| buffer.write(peer));
        with_socket(file, |socket| socket.call(write)).map_or_else(|| original(file, at, size), status)
    }

    fn getaddrinfo(name: *const c_char, service: *const c_char, hints: *const addrinfo, found: *mut *mut addrinfo) -> c_int, with original {
        let resolved = (!name.is_null()).then(|| descriptors::with(|all, process| {
            // SAFETY: it is a C string.
            all.tcp.resolve(process.node, &unsafe { CStr::from_ptr(name) }.to_string_lossy())
        }));
        let Some(resolved) = resolved.flatten() else { return original(name, service, hints, found) };
        let Some(ip) = resolved.and_then(|ip| CString::new(ip.to_string()).ok()) else { return libc::EAI_NONAME };
        // SAFETY: zeros mean no hint.
        let none = unsafe { std::mem::zeroed() };
        // Given a number, the library asks nobody, and returns a list that it can free.
        original(ip.as_ptr(), service, &addrinfo { ai_flags: libc::AI_NUMERICHOST, ai_socktype: libc::SOCK_STREAM, ..none }, found)
    }

    fn getenv(name: *const c_char) -> *mut c_char, with original {
        let is_proxy = descriptors::with(|_, _| {
            // SAFETY: it is a C string.
            let name = unsafe { CStr::from_ptr(name) }.to_bytes();
            PROXY_VARIABLES.iter().any(|proxy| name.eq_ignore_ascii_case(proxy))
        });
        if is_proxy == Some(true) { std::ptr::null_mut() } else { original(name) }
    }
}

fn peer_of(tcp: &Tcp, id: SocketId) -> Result<SocketAddr, Error> {
    tcp.names(id)?.1.ok_or(Error::NotConnected)
}

/// Reads a `sockaddr_in` or a `sockaddr_in6`.
pub(super) fn read_address(bytes: &[u8]) -> Result<SocketAddr, Error> {
    let read = || {
        let (family, rest) = bytes.split_first_chunk()?;
        let (port, rest) = rest.split_first_chunk()?;
        let ip = match (u16::from_ne_bytes(*family).into(), rest.len()) {
            (libc::AF_INET, 12..) => Ipv4Addr::from(*rest.first_chunk::<4>()?).into(),
            (libc::AF_INET6, 24..) => Ipv6Addr::from(*rest[4..].first_chunk::<16>()?).into(),
            _ => return None,
        };
        Some(SocketAddr::new(ip, u16::from_be_bytes(*port)))
    };
    read().ok_or(Error::InvalidArgument)
}

/// Where a caller wants an address and its size, if it does.
pub(super) struct AddressBuffer<'a>(Option<(&'a mut [u8], &'a mut socklen_t)>);

impl AddressBuffer<'_> {
    /// # Safety
    /// One of the pointers is null, or `at` has room for `*size` bytes.
    pub(super) unsafe fn new(at: *mut sockaddr, size: *mut socklen_t) -> Self {
        // SAFETY: the caller promises that.
        let convert =
            || unsafe { size.as_mut().map(|size| (slice_mut(at.cast(), *size as usize), size)) };
        Self((!at.is_null()).then(convert).flatten())
    }

    pub(super) fn write(self, address: SocketAddr) {
        let (Some((buffer, size)), bytes) = (self.0, bytes_of(address)) else { return };
        buffer.iter_mut().zip(&bytes).for_each(|(to, byte)| *to = *byte);
        *size = bytes.len() as socklen_t;
    }
}

fn bytes_of(address: SocketAddr) -> Vec<u8> {
    // The zeros are padding, or the flow and the scope of IPv6.
    let (family, rest) = match address {
        SocketAddr::V4(own) => (libc::AF_INET, [&own.ip().octets()[..], &[0; 8]].concat()),
        SocketAddr::V6(own) => {
            (libc::AF_INET6, [&[0; 4], &own.ip().octets()[..], &[0; 4]].concat())
        }
    };
    [&(family as u16).to_ne_bytes()[..], &address.port().to_be_bytes(), &rest].concat()
}

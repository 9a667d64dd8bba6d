//! Addresses, host names and proxies.

use std::ffi::{CStr, CString, c_char, c_int};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

use libc::{addrinfo, sockaddr, sockaddr_in, sockaddr_in6, socklen_t};

use super::{status, with_socket};
use crate::system::platform::descriptors;
use crate::tcp::{Error, SocketId, Tcp};

/// The machine's proxies do not exist in a run.
const PROXY_VARIABLES: [&[u8]; 4] = [b"http_proxy", b"https_proxy", b"all_proxy", b"grpc_proxy"];

replace! {
    fn getsockname(file: c_int, at: *mut sockaddr, size: *mut socklen_t) -> c_int, with original {
        let write = |tcp: &Tcp, id| tcp.names(id).map(|(own, _)| write_address(own, at, size));
        with_socket(file, |socket| socket.call(write)).map_or_else(|| original(file, at, size), status)
    }

    fn getpeername(file: c_int, at: *mut sockaddr, size: *mut socklen_t) -> c_int, with original {
        let write = |tcp: &Tcp, id| peer_of(tcp, id).map(|peer| write_address(peer, at, size));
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

pub(super) fn read_address(at: *const sockaddr, size: socklen_t) -> Result<SocketAddr, Error> {
    let size = size as usize;
    // SAFETY: the caller's address has this size, and its family says which type it has.
    unsafe {
        match (size >= size_of::<sockaddr_in>()).then(|| at.read_unaligned().sa_family.into()) {
            Some(libc::AF_INET) => {
                let at = at.cast::<sockaddr_in>().read_unaligned();
                let ip = Ipv4Addr::from(u32::from_be(at.sin_addr.s_addr));
                Ok((ip, u16::from_be(at.sin_port)).into())
            }
            Some(libc::AF_INET6) if size >= size_of::<sockaddr_in6>() => {
                let at = at.cast::<sockaddr_in6>().read_unaligned();
                Ok((Ipv6Addr::from(at.sin6_addr.s6_addr), u16::from_be(at.sin6_port)).into())
            }
            _ => Err(Error::InvalidArgument),
        }
    }
}

/// `at` may be null. `size` has the size of its buffer, and gets that of the address.
pub(super) fn write_address(address: SocketAddr, at: *mut sockaddr, size: *mut socklen_t) {
    // The zeros are padding, or the flow and the scope of IPv6.
    let (family, rest) = match address {
        SocketAddr::V4(own) => (libc::AF_INET, [&own.ip().octets()[..], &[0; 8]].concat()),
        SocketAddr::V6(own) => {
            (libc::AF_INET6, [&[0; 4], &own.ip().octets()[..], &[0; 4]].concat())
        }
    };
    let bytes = [&(family as u16).to_ne_bytes()[..], &address.port().to_be_bytes(), &rest].concat();
    if !at.is_null() {
        // SAFETY: the caller's buffer has this size.
        unsafe {
            at.cast::<u8>().copy_from(bytes.as_ptr(), bytes.len().min(*size as usize));
            *size = bytes.len() as socklen_t;
        }
    }
}

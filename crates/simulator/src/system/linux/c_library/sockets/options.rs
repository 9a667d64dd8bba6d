//! Socket options. A node can set and read an option that is not in `tcp::Options`, but it has no effect.

use std::ffi::{c_int, c_void};
use std::time::Duration;

use libc::{IPPROTO_TCP, SOL_SOCKET, socklen_t};

use super::{Outcome, Socket, number_of, slice, status, with_socket};

replace! {
    fn setsockopt(file: c_int, level: c_int, name: c_int, value: *const c_void, size: socklen_t) -> c_int, with original {
        // SAFETY: the caller's value has this size.
        let bytes = unsafe { slice(value.cast(), size as usize) };
        with_socket(file, |socket| set(socket, (level, name), bytes))
            .map_or_else(|| original(file, level, name, value, size), status)
    }

    fn getsockopt(file: c_int, level: c_int, name: c_int, value: *mut c_void, size: *mut socklen_t) -> c_int, with original {
        let Some(bytes) = with_socket(file, |socket| get(socket, (level, name))) else {
            return original(file, level, name, value, size);
        };
        // SAFETY: the caller's buffer has this size.
        unsafe {
            value.cast::<u8>().write_bytes(0, *size as usize);
            value.cast::<u8>().copy_from(bytes.as_ptr(), bytes.len().min(*size as usize));
        }
        0
    }
}

fn set(Socket { all, id, .. }: Socket<'_>, name: (c_int, c_int), value: &[u8]) -> Outcome<()> {
    let (numbers, _) = value.as_chunks();
    let number = |at: usize| numbers.get(at).map_or(0, |bytes| u32::from_ne_bytes(*bytes));
    let (is_on, mut options) = (number(0) != 0, all.tcp.options(id));
    // The limits are those of Linux.
    let within = |most| Some(number(0)).filter(|own| (1..=most).contains(own)).ok_or(libc::EINVAL);
    let seconds = || within(32_767).map(|seconds| Duration::from_secs(seconds.into()));
    match name {
        (SOL_SOCKET, libc::SO_KEEPALIVE) => options.keeps_alive = is_on,
        (SOL_SOCKET, libc::SO_REUSEADDR) => options.reuses_address = is_on,
        (SOL_SOCKET, libc::SO_REUSEPORT) => options.shares_port = is_on,
        (SOL_SOCKET, libc::SO_LINGER) => options.resets_on_close = is_on && number(1) == 0,
        (IPPROTO_TCP, libc::TCP_NODELAY) => options.has_no_delay = is_on,
        (IPPROTO_TCP, libc::TCP_KEEPIDLE) => options.idle = seconds()?,
        (IPPROTO_TCP, libc::TCP_KEEPINTVL) => options.probe_interval = seconds()?,
        (IPPROTO_TCP, libc::TCP_KEEPCNT) => options.probes_max = within(127)?,
        (IPPROTO_TCP, libc::TCP_SYNCNT) => options.open_retries = within(127)?,
        (IPPROTO_TCP, libc::TCP_USER_TIMEOUT) => {
            options.user_timeout = is_on.then(|| Duration::from_millis(number(0).into()));
        }
        _ => {}
    }
    all.tcp.set_options(id, options);
    all.set_option(id, name, value);
    Ok(())
}

fn get(Socket { all, id, .. }: Socket<'_>, name: (c_int, c_int)) -> Vec<u8> {
    let options = all.tcp.options(id);
    let number = match name {
        (SOL_SOCKET, libc::SO_ERROR) => all.tcp.take_error(id).map_or(0, number_of),
        (SOL_SOCKET, libc::SO_TYPE) => libc::SOCK_STREAM,
        (SOL_SOCKET, libc::SO_KEEPALIVE) => options.keeps_alive.into(),
        (IPPROTO_TCP, libc::TCP_KEEPIDLE) => options.idle.as_secs() as c_int,
        (IPPROTO_TCP, libc::TCP_KEEPINTVL) => options.probe_interval.as_secs() as c_int,
        (IPPROTO_TCP, libc::TCP_KEEPCNT) => options.probes_max.cast_signed(),
        _ => return all.option(id, name).unwrap_or_default(),
    };
    number.to_ne_bytes().to_vec()
}

//! Keeps a run off the real network, also where the C library is not asked.

use libc::{BPF_ABS, BPF_JEQ, BPF_JMP, BPF_K, BPF_LD, BPF_RET, BPF_W, sock_filter, sock_fprog};

/// The offsets of a system call's number, and of the lower half of its first argument.
const NUMBER: u32 = 0;
const FAMILY: u32 = if cfg!(target_endian = "little") { 16 } else { 20 };

/// From now on, the kernel refuses new IP sockets to this thread, and to the threads and processes that it starts. If
/// `is_strict`, it also refuses Unix sockets, and io_uring, which can open sockets. `getifaddrs` still works, through
/// netlink.
///
/// Nothing changes on a system that does not allow seccomp.
pub(super) fn forbid_real_sockets(is_strict: bool) {
    let step = |code: u32, k, jt, jf| sock_filter { code: code as u16, jt, jf, k };
    let load = |offset| step(BPF_LD | BPF_W | BPF_ABS, offset, 0, 0);
    let skip =
        |if_equal_to, then, or_else| step(BPF_JMP | BPF_JEQ | BPF_K, if_equal_to, then, or_else);
    let end = |result| step(BPF_RET | BPF_K, result, 0, 0);
    let mut steps = [
        load(NUMBER),
        skip(libc::SYS_io_uring_setup as u32, if is_strict { 4 } else { 5 }, 0),
        skip(libc::SYS_socket as u32, 0, 4),
        load(FAMILY),
        skip(libc::AF_NETLINK as u32, 2, 0),
        skip(libc::AF_UNIX as u32, u8::from(!is_strict), 0),
        end(libc::SECCOMP_RET_ERRNO | libc::EPERM as u32),
        end(libc::SECCOMP_RET_ALLOW),
    ];
    let program = sock_fprog { len: steps.len() as u16, filter: steps.as_mut_ptr() };
    // Without this flag, older kernels slow the thread down to mitigate speculative execution.
    let flags = libc::SECCOMP_FILTER_FLAG_SPEC_ALLOW;
    // SAFETY: the kernel copies the program.
    unsafe {
        libc::prctl(libc::PR_SET_NO_NEW_PRIVS, 1usize, 0usize, 0usize, 0usize);
        let mode = libc::SECCOMP_SET_MODE_FILTER as usize;
        libc::syscall(libc::SYS_seccomp, mode, flags, &raw const program);
    }
}

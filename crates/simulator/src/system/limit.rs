//! What the simulator cannot simulate. A run that reaches a limit says nothing about the application.

use std::{fmt, fs};

use super::{bypass, platform};

/// Something that a node has done, and that is not simulated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(dead_code, reason = "only Linux detects most of these")]
pub(crate) enum Limit {
    /// The run can be repeated with worker threads.
    OneThread,
    /// The node has woken a task of this other node.
    SharedRuntime(u16),
    SecondRaft,
    /// RocksDB keeps its locks in a global variable, which only its destructor clears.
    HeldDatabase,
    /// A timer or a socket has outlived the runtime of a crashed process.
    EndedRuntime,
    /// The test neither simulates sockets nor allows real ones.
    RealSocket,
    Udp,
    /// Such as a Unix socket.
    OtherProtocol,
    SocketPair,
    Pipe,
    /// A call with this name would have had to wait.
    Blocking(&'static str),
    /// The random numbers of this crate cannot be seeded.
    Generator(&'static str),
}

impl Limit {
    /// The limit that a panic with this text shows, in a node without worker threads.
    #[allow(dead_code, reason = "only Linux has worker threads")]
    pub(super) fn of_panic(text: &str) -> Option<Self> {
        // Older versions of tokio use the second sentence.
        let signs = [
            "cannot call `block_in_place`",
            "can call blocking only when running on the multi-threaded",
        ];
        signs.iter().any(|sign| text.starts_with(sign)).then_some(Self::OneThread)
    }

    /// The limit that has caused an error or a panic with this text. Each of these needs an earlier crash.
    pub(crate) fn of_error(text: &str) -> Option<Self> {
        if text.contains("A Tokio 1.x context was found, but it is being shutdown") {
            // If the application creates runtimes, it may have shut this one down itself.
            return (!platform::has_own_runtime()).then_some(Self::EndedRuntime);
        }
        // An application that opens its database twice gets the same error, and that is its own defect.
        let (_, details) = text.split_once("lock hold by current process")?;
        bypass(|| names_replaced_file(details)).then_some(Self::HeldDatabase)
    }
}

/// Whether `text` names a file that is still open from before a crash, which replaces all files of its node.
fn names_replaced_file(text: &str) -> bool {
    let descriptors = fs::read_dir("/proc/self/fd").into_iter().flatten().flatten();
    let open: Vec<_> = descriptors.filter_map(|entry| fs::read_link(entry.path()).ok()).collect();
    text.split(": ").filter_map(|part| fs::canonicalize(part).ok()).any(|mut path| {
        path.as_mut_os_string().push(" (deleted)");
        open.contains(&path)
    })
}

/// The text follows the name of the node.
impl fmt::Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::OneThread => f.write_str(
                "needs a multi-threaded runtime. It gets one with `.world(\"worker_threads=2\")`, if OpenRaft runs on tokio",
            ),
            Self::SharedRuntime(other) => write!(
                f,
                "woke a task of n{other} through a global variable, such as a static runtime. All nodes share global \
                 variables, so create that value in the node's start"
            ),
            Self::SecondRaft => f.write_str(
                "called `new_raft` again, but a node can have only one `Raft` in each start of `Simulation::whole_nodes`",
            ),
            Self::HeldDatabase => f.write_str(
                "cannot reopen RocksDB, which a thread or a global variable from before a crash still holds. A crash drops \
                 only the tasks of the node's runtime, and what its start has kept",
            ),
            Self::EndedRuntime => f.write_str(
                "used a timer or a socket of a node that had crashed. A crash ends a node's runtime, but keeps global \
                 variables, such as a static client or connection pool. So create that value in the node's start",
            ),
            Self::RealSocket => f.write_str(
                "tried to open a real socket, which could reach your network and would get no faults. To simulate it, use \
                 `.sockets` or `Simulation::whole_nodes`. To allow it, add `.world(\"real_sockets=on\")`",
            ),
            Self::Udp => f.write_str("opened a UDP socket, but only TCP is simulated, and not UDP or QUIC"),
            Self::OtherProtocol => f.write_str(
                "opened a socket for another protocol than TCP, such as a Unix socket, but only TCP is simulated",
            ),
            Self::SocketPair => f.write_str("used a pair of Unix sockets, but only TCP is simulated"),
            Self::Pipe => f.write_str("waits for a pipe, as for the output of another process, which is not simulated"),
            Self::Blocking(call) => write!(
                f,
                "would block in `{call}` on a socket, but only non-blocking sockets such as tokio's are simulated"
            ),
            Self::Generator(name) => write!(
                f,
                "uses a version of {name} whose random numbers the simulator cannot seed, so a failure could not be repeated"
            ),
        }
    }
}

//! Which file descriptors are simulated sockets, and which `epoll` instances watch them.
//!
//! The descriptor of such a socket is an `eventfd`, so that no call on it can reach a network. The kernel never
//! watches it: its events come from here.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::ffi::c_int;
use std::rc::Rc;

use super::context::Context;
use super::scheduler::{Scheduler, Simulated};
use crate::tcp::{Readiness, SocketId, Tcp};

/// The descriptors of a run with simulated sockets.
pub(super) struct Descriptors {
    pub(super) tcp: Rc<Tcp>,
    scheduler: &'static Scheduler,
    state: RefCell<State>,
}

/// What a descriptor and its duplicates refer to.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Description {
    Socket(SocketId),
    /// It may be an `epoll` instance: tokio registers its sockets through a duplicate.
    Other(PollId),
}

type PollId = u64;

/// Nothing is ordered by descriptor, because their numbers differ between runs.
#[derive(Default)]
struct State {
    files: BTreeMap<c_int, Description>,
    last_poll: PollId,
    sockets: BTreeMap<SocketId, Socket>,
    /// For each instance, the watched descriptors that may be ready.
    queues: BTreeMap<PollId, VecDeque<(SocketId, c_int)>>,
}

struct Socket {
    process: &'static Context,
    file_count: usize,
    watches: Vec<Watch>,
    /// The values of `setsockopt`, by level and name.
    options: BTreeMap<(c_int, c_int), Vec<u8>>,
}

struct Watch {
    poll: PollId,
    file: c_int,
    /// `None` after the event of `EPOLLONESHOT`.
    interest: Option<u32>,
    token: u64,
    is_queued: bool,
}

/// `None` unless the calling thread belongs to a run with simulated sockets.
pub(super) fn with<T>(run: impl FnOnce(&Descriptors, &'static Context) -> T) -> Option<T> {
    Simulated::with(|own| Some(run(own.scheduler.descriptors.borrow().as_ref()?, own.context())))?
}

/// The flags of `epoll`, which has the same ones as `poll`.
pub(super) fn flags_of(readiness: Readiness, interest: u32) -> u32 {
    let flags = [
        (readiness.is_readable, libc::EPOLLIN),
        (readiness.is_writable, libc::EPOLLOUT),
        (readiness.has_peer_ended, libc::EPOLLRDHUP),
        (readiness.is_closed, libc::EPOLLHUP),
        (readiness.has_error, libc::EPOLLERR),
    ];
    let set: c_int = flags.iter().filter(|(is_set, _)| *is_set).map(|(_, flag)| flag).sum();
    set.cast_unsigned() & (interest | (libc::EPOLLHUP | libc::EPOLLERR).cast_unsigned())
}

impl Descriptors {
    pub(super) fn new(tcp: Rc<Tcp>, scheduler: &'static Scheduler) -> Self {
        Self { tcp, scheduler, state: RefCell::default() }
    }

    pub(super) fn socket(&self, file: c_int) -> Option<SocketId> {
        match self.state.borrow().files.get(&file)? {
            Description::Socket(id) => Some(*id),
            Description::Other(_) => None,
        }
    }

    /// Whether the socket's process has crashed. If so, its calls on the socket have no effect.
    pub(super) fn has_crashed(&self, id: SocketId) -> bool {
        self.state.borrow().sockets.get(&id).is_none_or(|socket| socket.process.has_crashed())
    }

    /// Gives a socket its first descriptor. `flags` can have `SOCK_NONBLOCK` and `SOCK_CLOEXEC`.
    pub(super) fn add(
        &self,
        id: SocketId,
        process: &'static Context,
        flags: c_int,
    ) -> Option<c_int> {
        // SAFETY: it takes no pointer. Its flags have the same values as those of a socket.
        let file = unsafe { libc::eventfd(0, flags & (libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC)) };
        if file < 0 {
            self.tcp.close(id);
            return None;
        }
        // A direct system call may have closed an earlier file with this number.
        self.close(file);
        let state = &mut *self.state.borrow_mut();
        let (watches, options) = Default::default();
        state.sockets.insert(id, Socket { process, file_count: 1, watches, options });
        state.files.insert(file, Description::Socket(id));
        Some(file)
    }

    pub(super) fn duplicate(&self, file: c_int, copy: c_int) {
        self.close(copy);
        let state = &mut *self.state.borrow_mut();
        let description = state.description(file);
        if let Description::Socket(id) = description {
            state.sockets.entry(id).and_modify(|socket| socket.file_count += 1);
        }
        state.files.insert(copy, description);
    }

    pub(super) fn close(&self, file: c_int) {
        let state = &mut *self.state.borrow_mut();
        let Some(Description::Socket(id)) = state.files.remove(&file) else { return };
        let socket = state.sockets.get_mut(&id).expect("a socket outlives its descriptors");
        socket.file_count -= 1;
        if socket.file_count == 0 {
            if !socket.process.has_crashed() {
                self.tcp.close(id);
            }
            state.sockets.remove(&id);
        }
    }

    pub(super) fn set_option(&self, id: SocketId, name: (c_int, c_int), value: &[u8]) {
        let mut state = self.state.borrow_mut();
        state.sockets.get_mut(&id).map(|socket| socket.options.insert(name, value.to_vec()));
    }

    pub(super) fn option(&self, id: SocketId, name: (c_int, c_int)) -> Option<Vec<u8>> {
        self.state.borrow().sockets.get(&id)?.options.get(&name).cloned()
    }

    /// Replaces what an instance watches a socket for. Without an interest and a token, it stops watching.
    pub(super) fn watch(&self, poll: c_int, file: c_int, id: SocketId, event: Option<(u32, u64)>) {
        let state = &mut *self.state.borrow_mut();
        let (Description::Other(poll), Some(socket)) =
            (state.description(poll), state.sockets.get_mut(&id))
        else {
            return;
        };
        socket.watches.retain(|watch| (watch.poll, watch.file) != (poll, file));
        socket.watches.extend(event.map(|(interest, token)| Watch {
            poll,
            file,
            interest: Some(interest),
            token,
            is_queued: false,
        }));
        let is_ready = |(interest, _)| flags_of(self.tcp.readiness(id), interest) != 0;
        if event.is_some_and(is_ready) {
            self.notify(state, id);
        }
    }

    /// Wakes the processes whose sockets have news.
    pub(super) fn notify_changed(&self) {
        for id in self.tcp.take_changed() {
            self.notify(&mut self.state.borrow_mut(), id);
        }
    }

    fn notify(&self, state: &mut State, id: SocketId) {
        let Some(socket) = state.sockets.get_mut(&id) else { return };
        for watch in socket.watches.iter_mut().filter(|watch| !watch.is_queued) {
            watch.is_queued = true;
            state.queues.entry(watch.poll).or_default().push_back((id, watch.file));
        }
        socket.process.wake_runtime();
        self.scheduler.wake_pollers_of(socket.process);
    }

    /// Takes at most `count` events of an instance: their flags and their tokens.
    pub(super) fn take_events(&self, poll: c_int, count: usize) -> Vec<(u32, u64)> {
        let state = &mut *self.state.borrow_mut();
        let Description::Other(poll) = state.description(poll) else { return Vec::new() };
        let Some(queue) = state.queues.get_mut(&poll) else { return Vec::new() };
        let (mut events, mut still_ready) = (Vec::new(), Vec::new());
        while events.len() < count
            && let Some((id, file)) = queue.pop_front()
        {
            let socket = state.sockets.get_mut(&id).filter(|own| !own.process.has_crashed());
            let mut watches = socket.into_iter().flat_map(|socket| &mut socket.watches);
            let is_it =
                |watch: &&mut Watch| watch.is_queued && (watch.poll, watch.file) == (poll, file);
            let Some(watch) = watches.find(is_it) else { continue };
            watch.is_queued = false;
            let Some(interest) = watch.interest else { continue };
            let flags @ 1.. = flags_of(self.tcp.readiness(id), interest) else { continue };
            events.push((flags, watch.token));
            if interest & libc::EPOLLONESHOT.cast_unsigned() != 0 {
                watch.interest = None;
            } else if interest & libc::EPOLLET.cast_unsigned() == 0 {
                watch.is_queued = true;
                still_ready.push((id, file));
            }
        }
        queue.extend(still_ready);
        events
    }
}

impl State {
    fn description(&mut self, file: c_int) -> Description {
        *self.files.entry(file).or_insert_with(|| {
            self.last_poll += 1;
            Description::Other(self.last_poll)
        })
    }
}

//! TCP between the nodes of a run and its clients, which are node 0. All bytes stay in memory.
//!
//! This file has the sockets and the calls on them. `system` connects these to the C library.
#![cfg_attr(
    not(all(
        target_os = "linux",
        target_env = "gnu",
        target_pointer_width = "64",
        not(feature = "portable")
    )),
    allow(dead_code, reason = "nothing opens a socket here")
)]

mod addresses;
mod connection;
#[cfg(test)]
mod tests;
mod transit;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::{IpAddr, SocketAddr};
use std::rc::Rc;
use std::time::Duration;

use shardscope_runtime::runtime::{Runtime, Time};

pub(crate) use addresses::Addresses;
use connection::Connection;
pub(crate) use connection::{BUFFER_BYTES, SEGMENT_BYTES};
use transit::Route;
pub(crate) use transit::{BYTE_NS, JITTER_NS};

/// The ports that Linux gives to sockets that do not choose one.
const EPHEMERAL_PORTS: std::ops::Range<u64> = 32_768..61_000;

/// The network below TCP.
pub(crate) trait Underlay {
    /// The current state of the link in this direction.
    fn get(&self, from: u16, to: u16) -> Link;

    /// A node begins to open a connection.
    fn on_connect(&self, _from: u16, _to: u16) {}

    /// Only a connection of an earlier listener has kept a node from binding this port.
    fn on_port_lingering(&self, _node: u16, _port: u16) {}

    /// A node has sent new bytes, on a connection that it has opened.
    fn on_sent(&self, _from: u16, _to: u16, _bytes: usize) {}

    /// Some of these bytes have arrived. They were sent at this time.
    fn on_delivered(&self, _from: u16, _to: u16, _sent: Time) {}

    /// The link has reset a connection.
    fn on_reset(&self, _from: u16, _to: u16) {}

    /// A node has tried to connect to an address at which nothing listens.
    fn on_refused(&self, _from: u16, _to: SocketAddr) {}

    /// A node has tried to reach a name or an address that no node has.
    fn on_unreachable(&self, _from: u16, _destination: &str) {}
}

#[derive(Clone, Copy, Default)]
pub(crate) struct Link {
    pub(crate) latency: Duration,
    pub(crate) is_cut: bool,
    pub(crate) loss_permille: u16,
    /// How many segments with data, of a thousand, reset their connection.
    pub(crate) reset_permille: u16,
}

/// The sizes that make reads and writes partial. `None` is the maximum.
#[derive(Clone, Copy, Default)]
pub(crate) struct Sizes {
    /// The first segment of the bytes that are sent together. One split shows a bug, and more would only cost time.
    pub(crate) first_segment: Option<usize>,
    /// The send buffer of a new connection. It grows whenever it was full, as on Linux.
    pub(crate) send_buffer: Option<usize>,
}

/// Why a call fails. Each has an `errno`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Error {
    WouldBlock,
    InProgress,
    AddressInUse,
    AlreadyConnected,
    NotConnected,
    InvalidArgument,
    Unreachable,
    Refused,
    Reset,
    TimedOut,
    BrokenPipe,
}

/// The socket options that have an effect.
#[derive(Clone, Copy)]
pub(crate) struct Options {
    pub(crate) keeps_alive: bool,
    /// How long a connection is silent before its first keepalive probe.
    pub(crate) idle: Duration,
    pub(crate) probe_interval: Duration,
    pub(crate) probes_max: u32,
    pub(crate) user_timeout: Option<Duration>,
    pub(crate) open_retries: u32,
    pub(crate) resets_on_close: bool,
    pub(crate) reuses_address: bool,
    pub(crate) shares_port: bool,
    /// It only decides a remark, because Nagle's algorithm is not simulated.
    pub(crate) has_no_delay: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            keeps_alive: false,
            idle: Duration::from_secs(7_200),
            probe_interval: Duration::from_secs(75),
            probes_max: 9,
            user_timeout: None,
            open_retries: 6,
            resets_on_close: false,
            reuses_address: false,
            shares_port: false,
            has_no_delay: false,
        }
    }
}

/// What `poll` says about a socket.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Readiness {
    pub(crate) is_readable: bool,
    pub(crate) is_writable: bool,
    pub(crate) has_peer_ended: bool,
    /// Neither side can write any more.
    pub(crate) is_closed: bool,
    pub(crate) has_error: bool,
}

/// It is never reused. A socket that a process opens has an even number, and the server's end of its connection has the
/// next one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SocketId(u64);

impl SocketId {
    fn is_caller(self) -> bool {
        self.0.is_multiple_of(2)
    }

    fn peer(self) -> Self {
        Self(self.0 ^ 1)
    }
}

/// The sockets of one run.
pub(crate) struct Tcp {
    runtime: Runtime,
    addresses: Addresses,
    underlay: Rc<dyn Underlay>,
    state: RefCell<State>,
    has_fired: Cell<bool>,
}

#[derive(Default)]
struct State {
    sockets: BTreeMap<SocketId, Socket>,
    opened: u64,
    sizes: Sizes,
    has_seen_tls: bool,
    first_delayed_write: Option<(u16, bool)>,
    /// The connections that may have something to send.
    touched: BTreeSet<SocketId>,
    /// The sockets with news for their applications.
    changed: Vec<SocketId>,
    /// The nodes that have lost power. They do not even refuse connections.
    powered_off: BTreeSet<u16>,
    /// The node and the address of servers that have closed a connection first, and until when that takes their port.
    time_waits: BTreeMap<(u16, SocketAddr), (Options, Time)>,
    /// The node that last listened on a port.
    port_owners: BTreeMap<u16, u16>,
    /// For each link: the number of its segments, and when the last one arrives.
    traffic: BTreeMap<(u16, u16), (u64, Time)>,
}

struct Socket {
    node: u16,
    kind: Kind,
    /// When its next timer fires.
    timer: Option<Time>,
}

enum Kind {
    /// The port is 0 until it is bound.
    New {
        address: SocketAddr,
        options: Options,
    },
    Listening {
        address: SocketAddr,
        options: Options,
        backlog: VecDeque<SocketId>,
    },
    Connected(Box<Connection>, Route),
}

impl Tcp {
    pub(crate) fn new(
        runtime: Runtime,
        addresses: Addresses,
        sizes: Sizes,
        underlay: Rc<dyn Underlay>,
    ) -> Rc<Self> {
        let (state, has_fired) =
            (RefCell::new(State { sizes, ..State::default() }), Cell::default());
        Rc::new(Self { runtime, addresses, underlay, state, has_fired })
    }

    pub(crate) fn resolve(&self, node: u16, name: &str) -> Option<IpAddr> {
        let found = self.addresses.resolve(name);
        found.is_none().then(|| self.underlay.on_unreachable(node, name));
        found
    }

    /// `any` is the unspecified address of its family.
    pub(crate) fn open(&self, node: u16, any: IpAddr) -> SocketId {
        let state = &mut *self.state.borrow_mut();
        let id = SocketId(state.opened * 2);
        state.opened += 1;
        let kind = Kind::New { address: SocketAddr::new(any, 0), options: Options::default() };
        state.sockets.insert(id, Socket { node, kind, timer: None });
        id
    }

    /// Each node has its own ports, and can bind any IP address.
    pub(crate) fn bind(&self, id: SocketId, wanted: SocketAddr) -> Result<(), Error> {
        let state = &mut *self.state.borrow_mut();
        let socket = state.sockets.get(&id).ok_or(Error::WouldBlock)?;
        let Kind::New { options, .. } = socket.kind else { return Err(Error::InvalidArgument) };
        let address = with_port(id, wanted);
        let overlaps = |other: SocketAddr, other_options: Options| {
            let is_any = address.ip().is_unspecified() || other.ip().is_unspecified();
            (other.port(), other.is_ipv4()) == (address.port(), address.is_ipv4())
                && (is_any || other.ip() == address.ip())
                && !(options.shares_port && other_options.shares_port)
        };
        if state.listeners(socket.node).any(|(_, at, own)| overlaps(at, own)) {
            return Err(Error::AddressInUse);
        }
        let lingers = |(at, own): (SocketAddr, Options)| {
            overlaps(at, own) && !(options.reuses_address && own.reuses_address)
        };
        if state.server_ends(socket.node, self.runtime.now()).any(lingers) {
            self.underlay.on_port_lingering(socket.node, address.port());
            return Err(Error::AddressInUse);
        }
        state.socket(id)?.kind = Kind::New { address, options };
        Ok(())
    }

    pub(crate) fn listen(&self, id: SocketId) -> Result<(), Error> {
        let state = &mut *self.state.borrow_mut();
        let socket = state.socket(id)?;
        match socket.kind {
            Kind::New { address, options } => {
                let (node, address) = (socket.node, with_port(id, address));
                socket.kind = Kind::Listening { address, options, backlog: VecDeque::new() };
                state.port_owners.insert(address.port(), node);
                Ok(())
            }
            Kind::Listening { .. } => Ok(()),
            Kind::Connected(..) => Err(Error::InvalidArgument),
        }
    }

    /// Returns the new socket, and the address of its peer.
    pub(crate) fn accept(&self, id: SocketId) -> Result<(SocketId, SocketAddr), Error> {
        let state = &mut *self.state.borrow_mut();
        let Kind::Listening { backlog, .. } = &mut state.socket(id)?.kind else {
            return Err(Error::InvalidArgument);
        };
        let accepted = backlog.pop_front().ok_or(Error::WouldBlock)?;
        let Kind::Connected(_, route) = &state.socket(accepted)?.kind else {
            unreachable!("a backlog has only connections")
        };
        Ok((accepted, route.to.1))
    }

    /// Begins the handshake, and so fails with `InProgress`.
    pub(crate) fn connect(&self, id: SocketId, to: SocketAddr) -> Result<(), Error> {
        let (state, to) = (&mut *self.state.borrow_mut(), addresses::destination(to));
        let socket = state.socket(id)?;
        let Kind::New { address, options } = socket.kind else {
            return Err(Error::AlreadyConnected);
        };
        let from = socket.node;
        let Some(node) = self.node_at(state, from, to) else {
            self.underlay.on_unreachable(from, &to.to_string());
            return Err(Error::Unreachable);
        };
        self.underlay.on_connect(from, node);
        let source = SocketAddr::new(self.addresses.source(from, to.ip()), address.port());
        let route = Route { from: (from, with_port(id, source)), to: (node, to) };
        state.socket(id)?.kind =
            Kind::Connected(Box::new(Connection::new(options, state.sizes)), route);
        state.touched.insert(id);
        Err(Error::InProgress)
    }

    /// The node that a connection to this address reaches. If several share its host, the port decides.
    fn node_at(&self, state: &State, from: u16, to: SocketAddr) -> Option<u16> {
        let on_host = || self.addresses.nodes().filter(|(_, address)| address.ip() == to.ip());
        let owner = state.port_owners.get(&to.port()).copied();
        let owner = owner.filter(|owner| on_host().any(|(node, _)| node == *owner));
        let is_local = to.ip().is_loopback() || on_host().any(|(node, _)| node == from);
        (on_host().find(|(_, address)| *address == to).map(|(node, _)| node))
            .or(is_local.then(|| state.listener_for((from, to)).map(|_| from)).flatten())
            .or(owner)
            .or(is_local.then_some(from))
            .or(on_host().next().map(|(node, _)| node))
    }

    /// The socket's own address, and that of its peer.
    pub(crate) fn names(&self, id: SocketId) -> Result<(SocketAddr, Option<SocketAddr>), Error> {
        Ok(match &self.state.borrow_mut().socket(id)?.kind {
            Kind::New { address, .. } | Kind::Listening { address, .. } => (*address, None),
            Kind::Connected(connection, route) => {
                (route.from.1, connection.is_open().then_some(route.to.1))
            }
        })
    }

    pub(crate) fn options(&self, id: SocketId) -> Options {
        self.state.borrow_mut().socket(id).map_or_else(|_| Options::default(), |own| *own.options())
    }

    pub(crate) fn set_options(&self, id: SocketId, options: Options) {
        let state = &mut *self.state.borrow_mut();
        if let Ok(socket) = state.socket(id) {
            *socket.options() = options;
            state.touched.insert(id);
        }
    }

    pub(crate) fn write(&self, id: SocketId, parts: &[&[u8]]) -> Result<usize, Error> {
        let is_hello = parts.first().is_some_and(|part| matches!(part, [0x16, 3, _, _, _, 1, ..]));
        let mut state = self.state.borrow_mut();
        state.has_seen_tls |= is_hello;
        let socket = state.socket(id)?;
        let delayed = (socket.node > 0 && !socket.options().has_no_delay)
            .then_some((socket.node, id.is_caller()));
        state.first_delayed_write = state.first_delayed_write.or(delayed);
        drop(state);
        self.with_connection(id, |connection| connection.write(parts))?
    }

    /// The first node that has written without `TCP_NODELAY`, and whether it had opened that connection.
    pub(crate) fn first_delayed_write(&self) -> Option<(u16, bool)> {
        self.state.borrow().first_delayed_write
    }

    /// Whether a socket has sent what looks like the first message of TLS.
    pub(crate) fn has_seen_tls(&self) -> bool {
        self.state.borrow().has_seen_tls
    }

    pub(crate) fn read(
        &self,
        id: SocketId,
        parts: &mut [&mut [u8]],
        peeks: bool,
    ) -> Result<usize, Error> {
        self.with_connection(id, |connection| connection.read(parts, peeks))?
    }

    pub(crate) fn shut_down(&self, id: SocketId) -> Result<(), Error> {
        let shut_down = |own: &mut Connection| own.is_open().then(|| own.shut_down());
        self.with_connection(id, shut_down)?.ok_or(Error::NotConnected)
    }

    pub(crate) fn take_error(&self, id: SocketId) -> Option<Error> {
        self.with_connection(id, Connection::take_error).ok()?
    }

    fn with_connection<T>(
        &self,
        id: SocketId,
        call: impl FnOnce(&mut Connection) -> T,
    ) -> Result<T, Error> {
        let state = &mut *self.state.borrow_mut();
        let Kind::Connected(connection, _) = &mut state.socket(id)?.kind else {
            return Err(Error::NotConnected);
        };
        let result = call(connection);
        state.touched.insert(id);
        Ok(result)
    }

    pub(crate) fn close(&self, id: SocketId) {
        self.state.borrow_mut().close(id, self.runtime.now());
    }

    pub(crate) fn readiness(&self, id: SocketId) -> Readiness {
        match self.state.borrow().sockets.get(&id).map(|socket| &socket.kind) {
            Some(Kind::Connected(connection, _)) => connection.readiness(),
            Some(Kind::Listening { backlog, .. }) => {
                Readiness { is_readable: !backlog.is_empty(), ..Readiness::default() }
            }
            Some(Kind::New { .. }) | None => Readiness::default(),
        }
    }

    /// The sockets with news for their applications, since the last call.
    pub(crate) fn take_changed(&self) -> Vec<SocketId> {
        std::mem::take(&mut self.state.borrow_mut().changed)
    }

    /// Whether a segment has arrived or a connection's timer has fired, since the last call.
    pub(crate) fn take_has_fired(&self) -> bool {
        self.has_fired.take()
    }

    /// The process of a node has ended. The kernel closes its sockets, unless the node has lost power.
    pub(crate) fn crash(&self, node: u16, loses_power: bool) {
        let state = &mut *self.state.borrow_mut();
        if loses_power {
            state.powered_off.insert(node);
            state.time_waits.retain(|(own, _), _| *own != node);
            return state.sockets.retain(|_, socket| socket.node != node);
        }
        let own = state.sockets.iter().filter(|(_, socket)| socket.node == node);
        for id in own.map(|(id, _)| *id).collect::<Vec<_>>() {
            state.close(id, self.runtime.now());
        }
    }

    pub(crate) fn power_on(&self, node: u16) {
        self.state.borrow_mut().powered_off.remove(&node);
    }

    /// Resets all connections between two nodes, whichever has opened them.
    pub(crate) fn reset_between(&self, one: u16, other: u16) {
        let state = &mut *self.state.borrow_mut();
        let links =
            |route: &Route| [(one, other), (other, one)].contains(&(route.from.0, route.to.0));
        let ends = state.connections().filter(|(_, _, route)| links(route));
        for (id, route) in ends.map(|(id, _, route)| (id, route)).collect::<Vec<_>>() {
            state.reset(id).then(|| self.underlay.on_reset(route.from.0, route.to.0));
        }
    }

    /// The times at which connections next try to get an acknowledgement, or probe for a peer that no longer exists.
    /// Until then, their applications cannot know that the links work again.
    pub(crate) fn next_attempts(&self) -> Vec<Time> {
        let state = self.state.borrow();
        let open: BTreeSet<SocketId> =
            state.connections().filter(|(_, own, _)| own.is_open()).map(|(id, ..)| id).collect();
        let all = state.connections();
        all.filter_map(|(id, own, _)| own.next_attempt(open.contains(&id.peer()))).collect()
    }
}

impl Socket {
    fn options(&mut self) -> &mut Options {
        match &mut self.kind {
            Kind::New { options, .. } | Kind::Listening { options, .. } => options,
            Kind::Connected(connection, _) => &mut connection.options,
        }
    }
}

impl State {
    /// A socket is gone only if its process has crashed. Its calls then wait forever.
    fn socket(&mut self, id: SocketId) -> Result<&mut Socket, Error> {
        self.sockets.get_mut(&id).ok_or(Error::WouldBlock)
    }

    fn connections(&self) -> impl Iterator<Item = (SocketId, &Connection, Route)> {
        self.sockets.iter().filter_map(|(id, socket)| match &socket.kind {
            Kind::Connected(connection, route) => Some((*id, &**connection, *route)),
            _ => None,
        })
    }

    fn listeners(&self, node: u16) -> impl Iterator<Item = (SocketId, SocketAddr, Options)> {
        self.sockets.iter().filter_map(move |(id, socket)| match socket.kind {
            Kind::Listening { address, options, .. } if socket.node == node => {
                Some((*id, address, options))
            }
            _ => None,
        })
    }

    /// The addresses of a node's accepted connections, including those in TIME_WAIT.
    fn server_ends(&self, node: u16, now: Time) -> impl Iterator<Item = (SocketAddr, Options)> {
        let open = self.connections().filter(|(id, own, _)| !id.is_caller() && own.is_open());
        let waiting = self.time_waits.iter().filter(move |(_, (_, until))| now < *until);
        (open.map(|(_, own, route)| (route.from, own.options)))
            .chain(waiting.map(|(at, (options, _))| (*at, *options)))
            .filter_map(move |((own, at), options)| (own == node).then_some((at, options)))
    }

    /// The socket that accepts connections to this address. `[::]` also accepts IPv4.
    fn listener_for(&self, (node, to): (u16, SocketAddr)) -> Option<SocketId> {
        let accepts = |own: SocketAddr| {
            let is_any = own.ip().is_unspecified() && (own.is_ipv6() || to.is_ipv4());
            own.port() == to.port() && (is_any || own.ip() == to.ip())
        };
        self.listeners(node).find(|(_, own, _)| accepts(*own)).map(|(id, ..)| id)
    }

    /// Changes a connection from outside of its application. `None` if it does not exist.
    fn update<T>(&mut self, id: SocketId, change: impl FnOnce(&mut Connection) -> T) -> Option<T> {
        let Kind::Connected(connection, _) = &mut self.sockets.get_mut(&id)?.kind else {
            return None;
        };
        let before = connection.progress();
        let result = change(connection);
        if connection.progress() != before {
            self.changed.push(id);
        }
        self.touched.insert(id);
        Some(result)
    }

    fn close(&mut self, id: SocketId, now: Time) {
        if self.update(id, |connection| connection.close(now)).is_none()
            && let Some(Socket { kind: Kind::Listening { backlog, .. }, .. }) =
                self.sockets.remove(&id)
        {
            backlog.into_iter().for_each(|waiting| self.reject(waiting, now));
        }
    }

    /// Resets a connection that no application will accept.
    fn reject(&mut self, id: SocketId, now: Time) {
        self.update(id, Connection::abort);
        self.close(id, now);
    }
}

/// Chooses a port if the address has none.
fn with_port(id: SocketId, mut address: SocketAddr) -> SocketAddr {
    if address.port() == 0 {
        let count = EPHEMERAL_PORTS.end - EPHEMERAL_PORTS.start;
        address.set_port((EPHEMERAL_PORTS.start + id.0 / 2 % count) as u16);
    }
    address
}

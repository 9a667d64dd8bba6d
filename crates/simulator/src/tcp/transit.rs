//! Carries segments between the hosts, and runs the timers of connections.

use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use shardscope_runtime::runtime::{Owner, Time};

use super::connection::{Body, Connection, Segment};
use super::{Error, Kind, Socket, SocketId, State, Tcp};

/// `somaxconn`: how many connections can wait for `accept`.
const BACKLOG_MAX: usize = 4_096;
/// The most by which a delivery takes longer than the latency of its link.
pub(crate) const JITTER_NS: u64 = 200_000;
/// A link carries 8 Gbit/s.
pub(crate) const BYTE_NS: u64 = 1;

/// Where the segments of one end go.
#[derive(Clone, Copy)]
pub(super) struct Route {
    pub(super) from: (u16, SocketAddr),
    pub(super) to: (u16, SocketAddr),
}

/// A segment in flight.
struct Packet {
    sender: SocketId,
    route: Route,
    sent: Time,
    segment: Segment,
}

impl Route {
    fn reversed(self) -> Self {
        Self { from: self.to, to: self.from }
    }
}

impl Tcp {
    /// Sends the pending segments of all connections. Only the run's own thread may call it.
    pub(crate) fn transmit(self: &Rc<Self>) {
        let (state, now) = (&mut *self.state.borrow_mut(), self.runtime.now());
        while let Some(id) = state.touched.pop_first() {
            let Some(Socket { kind: Kind::Connected(connection, route), timer, .. }) =
                state.sockets.get_mut(&id)
            else {
                continue;
            };
            let (route, (segments, new_bytes)) = (*route, connection.transmit(now));
            let deadline = connection.deadline().filter(|due| timer.is_none_or(|set| *due < set));
            if let Some(due) = deadline {
                *timer = Some(due);
                self.at(due, move |tcp, state| tcp.time_out(state, id, due));
            }
            if connection.is_finished() {
                if let Some(duration) = connection.time_wait().filter(|_| !id.is_caller()) {
                    state.time_waits.insert(route.from, (connection.options, now + duration));
                }
                state.sockets.remove(&id);
            }
            if new_bytes > 0 && id.is_caller() {
                self.underlay.on_sent(route.from.0, route.to.0, new_bytes);
            }
            for segment in segments {
                self.carry(state, Packet { sender: id, route, sent: now, segment });
            }
        }
    }

    fn at(self: &Rc<Self>, due: Time, act: impl FnOnce(&Rc<Self>, &mut State) + 'static) {
        let tcp = Rc::clone(self);
        self.runtime.at(due, Owner::WORLD, move || {
            tcp.has_fired.set(true);
            act(&tcp, &mut tcp.state.borrow_mut());
        });
    }

    /// A timer is not cancelled when its deadline moves, so it can come early.
    fn time_out(&self, state: &mut State, id: SocketId, due: Time) {
        let Some(socket) = state.sockets.get_mut(&id) else { return };
        if socket.timer.take_if(|set| *set == due).is_some() {
            let now = self.runtime.now();
            state.update(id, |connection| {
                if connection.deadline().is_some_and(|deadline| deadline <= now) {
                    connection.time_out(now);
                }
            });
        }
    }

    /// Segments keep their order on a link. Their numbers would hide duplicates and another order from the application.
    fn carry(self: &Rc<Self>, state: &mut State, packet: Packet) {
        let (from, to) = (packet.route.from.0, packet.route.to.0);
        let link = self.underlay.get(from, to);
        let (count, busy_until) = state.traffic.entry((from, to)).or_default();
        *count += 1;
        let mut rng = self.runtime.rng("segment", &[from.into(), to.into(), *count]);
        if link.is_cut || rng.chance(link.loss_permille.into(), 1_000) {
            return;
        }
        let size = packet.segment.body.size() as u64;
        let earliest = packet.sent + link.latency + Duration::from_nanos(rng.below(JITTER_NS));
        *busy_until = earliest.max(*busy_until) + Duration::from_nanos(size * BYTE_NS);
        let resets = size > 0 && rng.chance(link.reset_permille.into(), 1_000);
        self.at(*busy_until, move |tcp, state| {
            if resets && state.reset(packet.sender) {
                tcp.underlay.on_reset(from, to);
            } else if !tcp.underlay.get(from, to).is_cut && !state.powered_off.contains(&to) {
                tcp.arrive(state, packet);
            }
        });
    }

    fn arrive(self: &Rc<Self>, state: &mut State, packet: Packet) {
        let Packet { sender, route, sent, segment } = packet;
        let (id, now, back) = (sender.peer(), self.runtime.now(), route.reversed());
        if matches!(segment.body, Body::Open)
            && sender.is_caller()
            && !state.begin_accepting(id, back)
        {
            self.underlay.on_refused(route.from.0, route.to.1);
        }
        let (is_data, is_reset) = (segment.body.size() > 0, matches!(segment.body, Body::Reset));
        let receive = |connection: &mut Connection| {
            let (was_open, (before, _)) = (connection.is_open(), connection.progress());
            connection.receive(now, segment);
            (!was_open && connection.is_open(), connection.progress().0 > before)
        };
        match state.update(id, receive) {
            Some((has_opened, is_new)) if sender.is_caller() => {
                if has_opened {
                    state.finish_accepting(id, back, now);
                }
                if is_data && is_new {
                    self.underlay.on_delivered(route.from.0, route.to.0, sent);
                }
            }
            None if !is_reset => {
                let segment = Segment::RESET;
                self.carry(state, Packet { sender: id, route: back, sent: now, segment });
            }
            _ => {}
        }
    }
}

impl State {
    /// Creates the server's end of a connection, and returns whether a socket listens for it.
    fn begin_accepting(&mut self, id: SocketId, route: Route) -> bool {
        let listener = self.listener_for(route.from).and_then(|id| self.sockets.get(&id));
        let Some(Socket { kind: Kind::Listening { options, .. }, .. }) = listener else {
            return false;
        };
        let kind = Kind::Connected(Box::new(Connection::new(*options, self.sizes)), route);
        self.sockets.entry(id).or_insert(Socket { node: route.from.0, kind, timer: None });
        true
    }

    /// Hands a connection to its listener, after the handshake.
    fn finish_accepting(&mut self, id: SocketId, route: Route, now: Time) {
        if let Some(listener) = self.listener_for(route.from)
            && let Some(Socket { kind: Kind::Listening { backlog, .. }, .. }) =
                self.sockets.get_mut(&listener)
            && backlog.len() < BACKLOG_MAX
        {
            backlog.push_back(id);
            self.changed.push(listener);
        } else {
            self.reject(id, now);
        }
    }

    /// Breaks both ends of a connection, as a firewall or a proxy can. Returns whether this end was open.
    pub(super) fn reset(&mut self, id: SocketId) -> bool {
        let is_open = self.update(id, |connection| connection.is_open()) == Some(true);
        for end in [id, id.peer()].into_iter().filter(|_| is_open) {
            self.update(end, |connection| connection.break_off(Error::Reset));
        }
        is_open
    }
}

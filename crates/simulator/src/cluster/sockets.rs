//! Connects simulated sockets to the links and faults of a run, and reports what goes wrong with them.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use shardscope_runtime::event::EventKind;
use shardscope_runtime::id::NodeId;
use shardscope_runtime::runtime::Time;
use shardscope_runtime::traffic::ExternalPeer;
use shardscope_runtime::wire::{LinkFault, SimulatedWire};

use super::Group;
use crate::message::Message;
use crate::network_calls::{NetworkCalls, latency};
use crate::observer::Observer;
use crate::rule::{Call, DefectId, Rule};
use crate::stores::FLUSH;
use crate::tcp::{Addresses, Link, Tcp, Underlay, Unsupported};
use crate::world::{Setting, World};

/// A cluster gets the time until TCP's next attempt on top of its time to recover, up to this much.
const TCP_WAIT_MAX: Duration = Duration::from_secs(300);
/// What has happened within this time before a cluster fails to recover is no effect of the faults.
const RECENT: Duration = Duration::from_secs(10);

/// The sockets of a run.
pub(super) struct Sockets {
    pub(super) tcp: Rc<Tcp>,
    pub(super) calls: Rc<NetworkCalls>,
    links: Rc<SocketLinks>,
    /// The last error with which each node has exited.
    exits: RefCell<BTreeMap<u16, (Time, Call<'static>, String)>>,
    /// The first one that no file error explains.
    first_exit: RefCell<Option<String>>,
}

/// What a run has tested with its sockets.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct SocketsTested {
    pub(crate) largest_call_bytes: u64,
    pub(crate) resets: u64,
    /// An error with which a node has exited, although no file operation had failed.
    pub(crate) exit: Option<String>,
}

struct SocketLinks {
    observer: Rc<Observer>,
    wire: SimulatedWire<Message>,
    calls: Rc<NetworkCalls>,
    reset_permille: Cell<u16>,
    resets: Cell<u64>,
    /// The last connection that no socket has accepted: when, from whom, and to where.
    refused: Cell<Option<(Time, u16, SocketAddr)>>,
    /// Other threads set these two, and may not report problems.
    unreachable: RefCell<Option<(u16, String)>>,
    unsupported: Cell<Option<(u16, Unsupported)>>,
}

impl Sockets {
    pub(super) fn new(
        addresses: Addresses,
        world: &World,
        observer: &Rc<Observer>,
        wire: &SimulatedWire<Message>,
    ) -> Self {
        let calls = NetworkCalls::new(observer.runtime.clone(), observer.trace.clone());
        let links = Rc::new(SocketLinks {
            observer: Rc::clone(observer),
            wire: wire.clone(),
            calls: Rc::clone(&calls),
            reset_permille: Cell::new(world.number(Setting::ResetPermille).unwrap_or(0) as u16),
            resets: Cell::default(),
            refused: Cell::default(),
            unreachable: RefCell::default(),
            unsupported: Cell::default(),
        });
        let tcp =
            Tcp::new(observer.runtime.clone(), addresses, Rc::clone(&links) as Rc<dyn Underlay>);
        Self { tcp, calls, links, exits: RefCell::default(), first_exit: RefCell::default() }
    }

    pub(super) fn end_faults(&self) {
        self.links.reset_permille.set(0);
    }

    /// How long it takes until all connections have tried their links again.
    pub(super) fn time_to_reconnect(&self) -> Duration {
        let now = self.links.observer.runtime.now();
        let waits = self.tcp.next_attempts().into_iter().map(|attempt| attempt.since(now));
        let longest = waits.filter(|wait| *wait <= TCP_WAIT_MAX).max().unwrap_or_default();
        Duration::from_secs(longest.as_millis().div_ceil(1_000) as u64)
    }

    /// Whether the node has exited at this instant.
    pub(super) fn has_just_exited(&self, node: u16) -> bool {
        let now = self.links.observer.runtime.now();
        self.exits.borrow().get(&node).is_some_and(|(time, ..)| *time == now)
    }

    /// The likely reason why the cluster has not recovered, if the application has shown one.
    pub(super) fn obstacle(&self) -> Option<(DefectId, String)> {
        let (now, exits) = (self.links.observer.runtime.now(), self.exits.borrow());
        let exit = exits.iter().find(|(_, (time, ..))| now.since(*time) < RECENT);
        let exit = exit.map(|(node, (_, call, error))| {
            (
                Rule::Error.at(call.0),
                format!("n{node} keeps exiting, because {call} returns an error: {error}"),
            )
        });
        exit.or_else(|| self.calls.stuck())
    }

    /// Sentences about addresses at which nothing answers, each preceded by a full stop.
    pub(super) fn address_hints(&self) -> String {
        let unreachable = self.links.unreachable.borrow();
        let hint = |(node, to): &(u16, String)| {
            format!(
                ". A run has only the addresses of its nodes, but {} tried to reach {to:?}",
                name_of(*node)
            )
        };
        let now = self.links.observer.runtime.now();
        let refused = self.links.refused.get().filter(|(time, ..)| now.since(*time) < RECENT);
        let refused = refused.map(|(_, node, to)| {
            format!(". Nothing listened at {to} when {} last tried it", name_of(node))
        });
        refused.into_iter().chain(unreachable.as_ref().map(hint)).collect()
    }
}

impl Underlay for SocketLinks {
    fn get(&self, from: u16, to: u16) -> Link {
        let latency = latency(&self.observer.runtime, from, to);
        let link = Link { latency, reset_permille: self.reset_permille.get(), ..Link::default() };
        if from == to {
            return Link { latency, ..Link::default() };
        }
        if from == 0 || to == 0 {
            return Link {
                is_cut: !self.wire.is_connected(NodeId(from + to), ExternalPeer::Clients),
                ..link
            };
        }
        // The traffic of the one group is that of the whole link.
        let faults = self.wire.link_faults().into_iter();
        let own = faults.filter(|fault| (fault.traffic.from.0, fault.traffic.to.0) == (from, to));
        own.fold(link, |link, LinkFault { cut, held, slow_ns, lossy, .. }| Link {
            latency: link.latency + Duration::from_nanos(slow_ns + lossy.reorder_ns / 2),
            // TCP sends again what a link holds back, so that is the same as losing it.
            is_cut: link.is_cut || cut || held,
            loss_permille: link.loss_permille.max(lossy.loss_permille),
            ..link
        })
    }

    fn on_sent(&self, from: u16, to: u16, bytes: usize) {
        self.calls.on_sent(from, to, bytes as u64);
    }

    fn on_delivered(&self, from: u16, to: u16, sent: Time) {
        self.calls.on_delivered(from, to, sent);
    }

    fn on_reset(&self, from: u16, to: u16) {
        self.resets.update(|resets| resets + 1);
        self.calls.on_reset(from, to);
        let text = format!("a connection between {} and {} is reset", name_of(from), name_of(to));
        self.observer.trace.record(EventKind::Noted { text });
    }

    fn on_refused(&self, from: u16, to: SocketAddr) {
        self.refused.set(Some((self.observer.runtime.now(), from, to)));
    }

    fn on_unreachable(&self, from: u16, destination: &str) {
        self.unreachable.replace(Some((from, destination.to_owned())));
    }

    fn on_unsupported(&self, node: u16, what: Unsupported) {
        self.unsupported.update(|first| first.or(Some((node, what))));
    }
}

impl Group {
    /// Reports a socket that is not simulated, and calls that are retried in vain.
    pub(super) fn check_sockets(&self) {
        let Some(sockets) = &self.0.sockets else { return };
        if let Some((node, what)) = sockets.links.unsupported.take() {
            let (place, text) = match what {
                Unsupported::Udp => ("udp", "opened a UDP socket, but only TCP is simulated, and not UDP or QUIC".into()),
                Unsupported::OtherProtocol => {
                    ("protocol", "opened a socket for another protocol than TCP, such as a Unix socket, but only TCP is simulated".into())
                }
                Unsupported::Blocking(call) => {
                    ("blocking", format!("would block in `{call}` on a socket, but only non-blocking sockets such as tokio's are simulated"))
                }
            };
            self.observer()
                .report(Rule::Unsupported.at(place), format!("{} {text}", name_of(node)));
        }
        if let Some((id, text)) = sockets.calls.futile(|one, other| self.has_fault(one, other)) {
            self.observer().report(id, text);
        }
    }

    /// Whether a fault can explain why a call between these nodes fails.
    fn has_fault(&self, one: u16, other: u16) -> bool {
        let is_affected = |(from, to): (u16, u16)| {
            let Some((_, node)) = self.nodes().find(|(own, _)| *own == from) else { return false };
            let (disk, has_slow_builds) =
                (&node.stores.disk, self.0.world.get(Setting::BuildDelayMs).is_some());
            node.replica().is_none()
                || node.is_paused.get()
                || node.is_disk_full.get()
                || disk.is_held()
                || disk.latency.get().max(disk.backlog()) > 10 * FLUSH
                || has_slow_builds && node.stores.is_building_snapshot()
                || !self.0.wire.is_healthy(NodeId(from), NodeId(to))
        };
        [(one, other), (other, one)].into_iter().any(is_affected)
    }

    /// The function that starts a node or its server has returned an error. That ends the process, as in `main`.
    pub(super) fn exit_node(&self, node: u16, call: Call<'static>, error: String) {
        let (host, Some(sockets)) = (&self.node(node).stores.host, &self.0.sockets) else { return };
        if host.is_stopping() {
            return;
        }
        let error = match host.files.is_opening() {
            true => error + &host.files.hint_for_error(Call::OPEN.0, "it"),
            false => error,
        };
        let text = format!("n{node} exits, because {call} returns an error: {error}");
        if !host.files.has_failed() {
            sockets.first_exit.borrow_mut().get_or_insert_with(|| text.clone());
        }
        self.observer().trace.record(EventKind::Noted { text });
        sockets.exits.borrow_mut().insert(node, (self.runtime().now(), call, error));
        host.files.crash();
    }

    /// # Panics
    /// If the run has no simulated sockets.
    pub(crate) fn reset_connections(&self, one: u16, other: u16) {
        let sockets = self.0.sockets.as_ref();
        sockets
            .expect("only a test with `sockets` or `whole_nodes` has connections")
            .tcp
            .reset_between(one, other);
    }

    /// Whether the last step was one of TCP, whose causes are not recorded.
    pub(crate) fn take_tcp_step(&self) -> bool {
        self.0.sockets.as_ref().is_some_and(|sockets| sockets.tcp.take_has_fired())
    }

    pub(crate) fn sockets_tested(&self) -> Option<SocketsTested> {
        self.0.sockets.as_ref().map(|sockets| SocketsTested {
            largest_call_bytes: sockets.calls.largest_bytes.get(),
            resets: sockets.links.resets.get(),
            exit: sockets.first_exit.borrow().clone(),
        })
    }
}

fn name_of(node: u16) -> String {
    if node == 0 { "a client".to_owned() } else { NodeId(node).to_string() }
}

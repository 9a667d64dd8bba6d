//! Puts the links of a run and their faults below its simulated TCP.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use shardscope_engine::words::list;
use shardscope_runtime::event::EventKind;
use shardscope_runtime::id::NodeId;
use shardscope_runtime::runtime::Time;
use shardscope_runtime::traffic::ExternalPeer;
use shardscope_runtime::wire::{LinkFault, SimulatedWire};

use crate::message::Message;
use crate::network_calls::NetworkCalls;
use crate::observer::Observer;
use crate::tcp::{Link, Underlay};
use crate::world::{Setting, World};

/// If a cluster fails to recover, the faults do not explain what has happened within this time.
pub(super) const RECENT: Duration = Duration::from_secs(10);

pub(super) struct SocketLinks {
    pub(super) observer: Rc<Observer>,
    wire: SimulatedWire<Message>,
    calls: Rc<NetworkCalls>,
    pub(super) reset_permille: Cell<u16>,
    pub(super) resets: Cell<u64>,
    /// The last connection that no socket has accepted: when, from whom, and to where.
    refused: Cell<Option<(Time, u16, SocketAddr)>>,
    unreachable: RefCell<Option<(u16, String)>>,
    /// For each node, the last port that old connections have kept taken, and when.
    lingering: RefCell<BTreeMap<u16, (u16, Time)>>,
}

impl SocketLinks {
    pub(super) fn new(
        world: &World,
        observer: Rc<Observer>,
        wire: SimulatedWire<Message>,
        calls: Rc<NetworkCalls>,
    ) -> Self {
        let reset_permille = Cell::new(world.number(Setting::ResetPermille).unwrap_or(0) as u16);
        let (resets, refused, unreachable, lingering) = Default::default();
        Self { observer, wire, calls, reset_permille, resets, refused, unreachable, lingering }
    }

    /// Sentences about addresses at which nothing answers, each preceded by a full stop.
    pub(super) fn address_hints(&self) -> String {
        let now = self.observer.runtime.now();
        let refused = self.refused.get().filter(|(time, ..)| now.since(*time) < RECENT);
        let refused = refused.map(|(_, node, to)| {
            format!(". Nothing listened at {to} when {} last tried it", name_of(node))
        });
        let unreachable = self.unreachable.borrow().as_ref().map(|(node, to)| {
            format!(
                ". A run has only the addresses of its nodes, but {} tried to reach {to:?}",
                name_of(*node)
            )
        });
        let lingering = self.lingering.borrow();
        let recent = lingering.iter().filter(|(_, (_, time))| now.since(*time) < RECENT);
        let ports = recent.map(|(node, (port, _))| format!("port {port} of {}", name_of(*node)));
        let ports = Vec::from_iter(ports);
        let lingering = (!ports.is_empty()).then(|| {
            format!(
                ". Closed connections keep {} taken for a minute, unless the listeners set `SO_REUSEADDR`",
                list(&ports, "and")
            )
        });
        [lingering, refused, unreachable].into_iter().flatten().collect()
    }
}

impl Underlay for SocketLinks {
    fn get(&self, from: u16, to: u16) -> Link {
        let latency = self.calls.latency(from, to);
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

    fn on_connect(&self, from: u16, to: u16) {
        self.calls.on_attempt(from, to);
    }

    fn on_port_lingering(&self, node: u16, port: u16) {
        self.lingering.borrow_mut().insert(node, (port, self.observer.runtime.now()));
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
}

fn name_of(node: u16) -> String {
    if node == 0 { "a client".to_owned() } else { NodeId(node).to_string() }
}

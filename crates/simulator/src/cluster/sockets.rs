//! The simulated sockets of a run, and the reports about nodes that use them.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use shardscope_runtime::event::EventKind;
use shardscope_runtime::id::NodeId;
use shardscope_runtime::runtime::Time;
use shardscope_runtime::wire::SimulatedWire;

use super::socket_links::{RECENT, SocketLinks};
use super::{Group, Remark};
use crate::message::Message;
use crate::network_calls::NetworkCalls;
use crate::observer::Observer;
use crate::rule::{Call, DefectId};
use crate::stores::FLUSH;
use crate::tcp::{Addresses, Sizes, Tcp, Underlay};
use crate::world::{Setting, World};

/// A cluster gets the time until TCP's next attempt on top of its time to recover, up to this much.
const TCP_WAIT_MAX: Duration = Duration::from_secs(300);

/// The sockets of a run.
pub(super) struct Sockets {
    pub(super) tcp: Rc<Tcp>,
    pub(super) calls: Rc<NetworkCalls>,
    links: Rc<SocketLinks>,
    /// The last error with which each node has exited.
    exits: RefCell<BTreeMap<u16, (Time, DefectId, String)>>,
    /// The first one that no file error explains.
    pub(super) first_exit: RefCell<Option<String>>,
}

/// What a run has tested with its sockets.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct SocketsTested {
    pub(crate) largest_call_bytes: u64,
    pub(crate) resets: u64,
    pub(crate) remarks: BTreeMap<Remark, String>,
}

impl Sockets {
    pub(super) fn new(
        addresses: Addresses,
        world: &World,
        observer: &Rc<Observer>,
        wire: &SimulatedWire<Message>,
    ) -> Self {
        let calls = NetworkCalls::new(observer.runtime.clone(), observer.trace.clone());
        let links =
            Rc::new(SocketLinks::new(world, Rc::clone(observer), wire.clone(), Rc::clone(&calls)));
        let size = |setting| world.number(setting).map(|bytes| bytes as usize);
        let sizes = Sizes {
            first_segment: size(Setting::SegmentBytes),
            send_buffer: size(Setting::BufferBytes),
        };
        let tcp = Tcp::new(
            observer.runtime.clone(),
            addresses,
            sizes,
            Rc::clone(&links) as Rc<dyn Underlay>,
        );
        Self { tcp, calls, links, exits: RefCell::default(), first_exit: RefCell::default() }
    }

    pub(super) fn end_faults(&self) {
        self.links.reset_permille.set(0);
    }

    /// The longest wait until a connection retransmits, rounded up to seconds. Ignores waits above `TCP_WAIT_MAX`.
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
        let exit = exit.map(|(node, (_, id, reason))| {
            (id.clone(), format!("n{node} keeps exiting, because {}", reason.trim_end_matches('.')))
        });
        exit.or_else(|| self.calls.stuck())
    }

    /// Sentences about what may keep the nodes from reaching each other, each preceded by a full stop.
    pub(super) fn hints(&self) -> String {
        let tls = ". The nodes use TLS, and no call between them has succeeded. If their certificates are not valid at the \
                   simulated date, set that with `.date`";
        let has_no_success = self.calls.largest_bytes.get() == 0;
        self.links.address_hints()
            + if self.tcp.has_seen_tls() && has_no_success { tls } else { "" }
    }
}

impl Group {
    /// Reports calls that are retried in vain.
    pub(super) fn check_sockets(&self) {
        let Some(sockets) = &self.0.sockets else { return };
        let has_fault = |one, other| self.has_fault(one, other);
        let is_down = |node| self.nodes().any(|(own, state)| own == node && !state.is_up.get());
        sockets.calls.rates.borrow_mut().update(self.runtime().now(), is_down, has_fault);
        if let Some((id, text)) = sockets.calls.futile(has_fault) {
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
        let id = DefectId::of_exit(call, &error);
        let error = match host.files.is_opening() {
            true => error + &host.files.hint_for_error(Call::OPEN.0, "it"),
            false => error,
        };
        // The error may name a folder, which differs between two runs of a seed. Their events must not.
        let text = format!("n{node} exits, because {call} returns an error");
        if !host.files.has_failed() {
            sockets.first_exit.borrow_mut().get_or_insert_with(|| format!("{text}: {error}"));
        }
        self.observer().trace.record(EventKind::Noted { text });
        sockets
            .exits
            .borrow_mut()
            .insert(node, (self.runtime().now(), id, format!("{call} returns an error: {error}")));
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

    /// A failed run gets no remarks, because it has ended in the middle of its faults.
    pub(crate) fn sockets_tested(&self, has_passed: bool) -> Option<SocketsTested> {
        self.0.sockets.as_ref().map(|sockets| SocketsTested {
            largest_call_bytes: sockets.calls.largest_bytes.get(),
            resets: sockets.links.resets.get(),
            remarks: if has_passed { self.remarks(sockets) } else { BTreeMap::new() },
        })
    }
}

//! Faults of links and single messages. `cluster` injects them, after it has checked that the nodes
//! exist.
//!
//! A link keeps the order of its messages, like one connection, with two exceptions: a lossy link
//! that reorders, and a single message that is delayed.

use std::time::Duration;

use super::{Payload, SimulatedWire};
use crate::event::{DropReason, EventKind};
use crate::id::NodeId;
use crate::order::Order;
use crate::traffic::{Endpoint, ExternalPeer, LinkFaults, Traffic};

/// The faults of a link or of part of its traffic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkFault {
    /// The affected messages.
    pub traffic: Traffic,
    /// Whether they are lost.
    pub cut: bool,
    /// Whether they wait in flight.
    pub held: bool,
    /// Extra latency.
    pub slow_ns: u64,
    /// The rates at which they are lost, duplicated and reordered.
    pub lossy: LinkFaults,
}

impl<P: Payload> SimulatedWire<P> {
    /// Drops `traffic` from now on, including messages in flight. Returns false if exactly this
    /// traffic is cut already.
    pub fn cut(&self, traffic: Traffic) -> bool {
        if !self.0.state.borrow_mut().links.cuts.insert(traffic) {
            return false;
        }
        self.0.trace.record(EventKind::LinkCut { traffic });
        for id in self.messages_where(|flight| flight.envelope.matches(&traffic)) {
            self.drop_message(id, DropReason::LinkCut);
        }
        true
    }

    /// Drops all messages between a node and clients or placement, including those in flight.
    /// Returns false if they are cut off already.
    pub fn cut_off(&self, node: NodeId, from: ExternalPeer) -> bool {
        if !self.0.state.borrow_mut().links.cut_off.insert((node, from)) {
            return false;
        }
        self.0.trace.record(EventKind::NodeCutOff { node, from });
        let state = self.0.state.borrow();
        let dropped = state.in_flight.iter().filter(|(_, f)| state.links.drops(&f.envelope));
        let dropped: Vec<u64> = dropped.map(|(id, _)| *id).collect();
        drop(state);
        dropped.into_iter().for_each(|id| self.drop_message(id, DropReason::LinkCut));
        true
    }

    /// Reverts `cut_off`. Returns false if the node was not cut off.
    pub fn reconnect(&self, node: NodeId, to: ExternalPeer) -> bool {
        let ended = self.0.state.borrow_mut().links.cut_off.remove(&(node, to));
        if ended {
            self.0.trace.record(EventKind::NodeReconnected { node, to });
        }
        ended
    }

    /// Whether a node is connected to clients or placement.
    pub fn is_connected(&self, node: NodeId, to: ExternalPeer) -> bool {
        !self.0.state.borrow().links.cut_off.contains(&(node, to))
    }

    /// Whether all messages from one node to another arrive, and without much delay.
    pub fn is_healthy(&self, from: NodeId, to: NodeId) -> bool {
        self.0.state.borrow().links.is_healthy(from, to)
    }

    /// Holds `traffic` in flight from now on, including messages already sent. Returns false if
    /// exactly this traffic is held already.
    pub fn hold(&self, traffic: Traffic) -> bool {
        if !self.0.state.borrow_mut().links.holds.insert(traffic) {
            return false;
        }
        self.0.trace.record(EventKind::LinkHeld { traffic });
        for id in self.messages_where(|flight| flight.envelope.matches(&traffic)) {
            let mut state = self.0.state.borrow_mut();
            let timer = state.in_flight.get_mut(&id).and_then(|flight| flight.timer.take());
            drop(state);
            if let Some(timer) = timer {
                self.0.runtime.cancel(timer);
            }
        }
        true
    }

    /// Ends the hold of exactly this traffic. Returns false if there is none.
    pub fn release(&self, traffic: Traffic) -> bool {
        if !self.0.state.borrow_mut().links.holds.remove(&traffic) {
            return false;
        }
        self.0.trace.record(EventKind::LinkReleased { traffic });
        self.release_where(|message| traffic.includes(message));
        true
    }

    /// Removes the faults of a link, or of part of its traffic. Returns false if there were none.
    pub fn heal_link(&self, traffic: Traffic) -> bool {
        if !self.0.state.borrow_mut().links.heal(&traffic) {
            return false;
        }
        self.0.trace.record(EventKind::LinkHealed { traffic });
        self.release_where(|message| traffic.includes(message));
        true
    }

    /// Removes the faults of all links.
    pub fn heal(&self) {
        self.0.state.borrow_mut().links.heal_all();
        self.0.trace.record(EventKind::LinksHealed {});
        self.release_where(|_| true);
    }

    /// Sets the extra latency of all messages from `from` to `to`.
    pub fn slow(&self, from: NodeId, to: NodeId, by_ns: u64) {
        let mut state = self.0.state.borrow_mut();
        state.links.between(Endpoint::Node(from), Endpoint::Node(to)).slow_ns = by_ns;
        drop(state);
        self.0.trace.record(EventKind::LinkSlowed { from, to, by_ns });
    }

    /// Makes the link lose, duplicate and reorder messages.
    pub fn set_lossy(&self, from: NodeId, to: NodeId, lossy: LinkFaults) {
        let mut state = self.0.state.borrow_mut();
        state.links.between(Endpoint::Node(from), Endpoint::Node(to)).lossy = lossy;
        drop(state);
        self.0.trace.record(EventKind::LinkSpoiled { from, to, lossy });
    }

    /// Whether the message is held or delayed; `None` if it is not in flight.
    pub fn is_delayed(&self, id: u64) -> Option<bool> {
        let state = self.0.state.borrow();
        state.in_flight.get(&id).map(|f| f.timer.is_none() || f.envelope.due > f.on_time)
    }

    /// Drops the message, if it is in flight.
    pub fn drop_message(&self, id: u64, reason: DropReason) {
        let flight = self.0.state.borrow_mut().in_flight.remove(&id);
        let Some(flight) = flight else {
            return;
        };
        if let Some(timer) = flight.timer {
            self.0.runtime.cancel(timer);
        }
        self.record(&flight.envelope, EventKind::MessageDropped { id, reason });
    }

    /// Delays the message, if it is in flight. Others may overtake it.
    pub fn delay_message(&self, id: u64, by_ns: u64) {
        let mut state = self.0.state.borrow_mut();
        let Some(flight) = state.in_flight.get_mut(&id) else {
            return;
        };
        flight.envelope.due = flight.envelope.due + Duration::from_nanos(by_ns);
        if let Some(timer) = flight.timer.take() {
            self.0.runtime.cancel(timer);
            flight.timer = Some(self.due_timer(&flight.envelope));
        }
        drop(state);
        self.0.trace.record(EventKind::MessageDelayed { id, by_ns });
    }

    /// Duplicates the message, if it is in flight. The copy arrives right after it.
    pub fn duplicate_message(&self, id: u64) {
        let mut state = self.0.state.borrow_mut();
        let Some(flight) = state.in_flight.get(&id) else {
            return;
        };
        let (envelope, held) = (flight.envelope.clone(), flight.timer.is_none());
        self.launch_copy(&mut state, envelope, held);
    }

    /// Releases the message, if it is held or delayed, whatever the reason.
    pub fn release_message(&self, id: u64) {
        if self.is_delayed(id) == Some(true) {
            self.0.trace.record(EventKind::MessageReleased { id });
            self.resume_message(id);
        }
    }

    /// Resumes, in order, the held messages of the released traffic that no other hold applies to.
    fn release_where(&self, is_released: impl Fn(&Traffic) -> bool) {
        let state = self.0.state.borrow();
        let free = state.in_flight.iter().filter(|(_, flight)| {
            let envelope = &flight.envelope;
            let (Endpoint::Node(from), Endpoint::Node(to)) = (envelope.from, envelope.to) else {
                return false;
            };
            let (shard, kind) = (envelope.shard, Some(envelope.payload.kind()));
            flight.timer.is_none()
                && is_released(&Traffic { from, to, shard, kind })
                && !state.links.holds_back(envelope)
        });
        let free: Vec<u64> = free.map(|(id, _)| *id).collect();
        drop(state);
        free.into_iter().for_each(|id| self.resume_message(id));
    }

    /// Continues a held or delayed message. It arrives when it would have without the fault, or
    /// now.
    fn resume_message(&self, id: u64) {
        let mut state = self.0.state.borrow_mut();
        if let Some(flight) = state.in_flight.get_mut(&id) {
            flight.envelope.due = flight.on_time.max(self.0.runtime.now());
            if let Some(timer) = flight.timer.take() {
                self.0.runtime.cancel(timer);
            }
            flight.timer = Some(self.due_timer(&flight.envelope));
        }
    }

    /// The faults of all links, sorted by traffic.
    pub fn link_faults(&self) -> Vec<LinkFault> {
        let state = self.0.state.borrow();
        let links = &state.links;
        let without_fault = |traffic| {
            let lossy = LinkFaults::default();
            LinkFault { traffic, cut: false, held: false, slow_ns: 0, lossy }
        };
        let stopped = links.cuts.union(&links.holds).map(|traffic| LinkFault {
            cut: links.cuts.contains(traffic),
            held: links.holds.contains(traffic),
            ..without_fault(*traffic)
        });
        let mut faults: Vec<LinkFault> = stopped.collect();
        for (from, to, link) in links.faulty() {
            let whole = Traffic::between(from, to);
            let at = faults.iter().position(|fault| fault.traffic == whole);
            let at = at.unwrap_or_else(|| {
                faults.push(without_fault(whole));
                faults.len() - 1
            });
            (faults[at].slow_ns, faults[at].lossy) = (link.slow_ns, link.lossy);
        }
        faults.order_by_key(|fault| fault.traffic);
        faults
    }

    /// The ids of the messages in flight that match `is_wanted`, oldest first.
    fn messages_where(&self, is_wanted: impl Fn(&super::Flight<P>) -> bool) -> Vec<u64> {
        let state = self.0.state.borrow();
        state.in_flight.iter().filter(|(_, flight)| is_wanted(flight)).map(|(id, _)| *id).collect()
    }
}

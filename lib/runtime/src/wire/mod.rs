//! The simulated network between endpoints: directed links with latency and faults, and the
//! messages in flight.
//!
//! The simulated cluster owns it and injects its faults. The link from one node to another carries the messages
//! of all shards in order, like a TCP connection.

mod faults;
mod link;
mod locations;
#[cfg(test)]
mod tests;
mod views;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

pub use faults::LinkFault;
pub use locations::Locations;
pub use views::{LinkView, MESSAGE_VIEWS_MAX, MessageView};

use link::Links;

use crate::event::{DropReason, EventKind};
use crate::id::NodeId;
use crate::network::{Dispatcher, Envelope, Payload, Wire};
use crate::runtime::{Owner, Runtime, Time, TimerId};
use crate::trace::Trace;
use crate::traffic::{Endpoint, Traffic};

/// How links behave. Part of the simulation's options.
#[derive(Clone, Debug)]
pub struct LinkOptions {
    /// The seed from which each link's latency is drawn.
    pub seed: u64,
    /// The lowest and the highest latency between two nodes of one site.
    pub latency_ns: (u64, u64),
    /// The maximum random latency added to each message.
    pub jitter_ns: u64,
    /// The transmission time of a byte.
    pub ns_per_byte: u64,
    /// Where clients and nodes are.
    pub places: Locations,
}

/// A handle on the simulated network, cheap to clone.
pub struct SimulatedWire<P>(Rc<Inner<P>>);

impl<P> Clone for SimulatedWire<P> {
    fn clone(&self) -> Self {
        Self(Rc::clone(&self.0))
    }
}

struct Inner<P> {
    runtime: Runtime,
    trace: Trace,
    options: LinkOptions,
    arrivals: Rc<Dispatcher<P>>,
    state: RefCell<State<P>>,
    gate: RefCell<Option<Gate>>,
}

/// Decides whether a message from the first endpoint may reach the second.
type Gate = Box<dyn Fn(Endpoint, Endpoint) -> bool>;

struct State<P> {
    links: Links,
    /// By message id. Boxed, so that inserting and removing messages moves only pointers.
    in_flight: BTreeMap<u64, Box<Flight<P>>>,
    next_message: u64,
    sent: SentTotals,
}

/// A message in flight.
struct Flight<P> {
    envelope: Envelope<P>,
    /// The timer that delivers it; `None` while the message is held.
    timer: Option<TimerId>,
    /// When it would arrive without faults on the message itself.
    on_time: Time,
}

/// The number of messages and bytes sent so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SentTotals {
    /// The number of messages.
    pub messages: u64,
    /// The number of bytes, headers included.
    pub bytes: u64,
}

impl<P: Payload> SimulatedWire<P> {
    /// Creates a network that delivers its messages to `arrivals`.
    pub fn new(
        runtime: Runtime,
        trace: Trace,
        options: LinkOptions,
        arrivals: Rc<Dispatcher<P>>,
    ) -> Self {
        let links = Links::new(options.seed, options.latency_ns, options.places.clone());
        let state = RefCell::new(State {
            links,
            in_flight: BTreeMap::new(),
            next_message: 1,
            sent: SentTotals::default(),
        });
        Self(Rc::new(Inner { runtime, trace, options, arrivals, state, gate: RefCell::default() }))
    }

    /// Puts nodes into sites with these numbers, in place of [`Locations::far`]. Everything else is in site 1.
    ///
    /// # Panics
    /// If a message has been sent.
    #[doc(hidden)]
    pub fn set_sites(&self, of_nodes: Vec<(NodeId, u16)>) {
        self.0.state.borrow_mut().links.set_sites(of_nodes);
    }

    /// Asks `gate` before each delivery, as a real wire runs a handshake before the first one.
    pub fn set_gate(&self, gate: impl Fn(Endpoint, Endpoint) -> bool + 'static) {
        self.0.gate.replace(Some(Box::new(gate)));
    }

    fn record(&self, about: &Envelope<P>, event: EventKind) {
        if !about.payload.is_background() {
            self.0.trace.record(event);
        }
    }

    /// Drops all messages. They hold handles on the cluster, which would keep it alive.
    pub fn shutdown(&self) {
        let in_flight = std::mem::take(&mut self.0.state.borrow_mut().in_flight);
        drop((in_flight, self.0.gate.take()));
    }

    /// Puts a message in flight.
    fn launch(&self, state: &mut State<P>, envelope: Envelope<P>, held: bool) {
        let (id, on_time) = (envelope.id, envelope.due);
        let timer = (!held).then(|| self.due_timer(&envelope));
        state.in_flight.insert(id, Box::new(Flight { envelope, timer, on_time }));
    }

    /// Puts a copy of a message in flight.
    fn launch_copy(&self, state: &mut State<P>, original: Envelope<P>, held: bool) {
        let (id, copy) = (original.id, state.next_message);
        state.next_message += 1;
        self.record(&original, EventKind::MessageDuplicated { id, copy });
        self.launch(state, Envelope { id: copy, ..original }, held);
    }

    fn due_timer(&self, &Envelope { id, due, ref payload, .. }: &Envelope<P>) -> TimerId {
        let wire = self.clone();
        let deliver = move || wire.deliver(id);
        match payload.is_background() {
            true => self.0.runtime.after_wait(due, Owner::WORLD, deliver),
            false => self.0.runtime.at(due, Owner::WORLD, deliver),
        }
    }

    fn deliver(&self, id: u64) {
        let mut state = self.0.state.borrow_mut();
        let Some(flight) = state.in_flight.remove(&id) else {
            return;
        };
        drop(state);
        let envelope = flight.envelope;
        if self.0.gate.borrow().as_ref().is_some_and(|passes| !passes(envelope.from, envelope.to)) {
            return self.record(
                &envelope,
                EventKind::MessageDropped { id, reason: DropReason::NobodyThere },
            );
        }
        match self.0.arrivals.recipient(&envelope) {
            Ok(recipient) => {
                self.record_delivery(&envelope);
                recipient.deliver(envelope);
            }
            Err(reason) => self.record(&envelope, EventKind::MessageDropped { id, reason }),
        }
    }

    fn record_delivery(&self, envelope: &Envelope<P>) {
        self.record(
            envelope,
            EventKind::MessageDelivered {
                id: envelope.id,
                kind: envelope.payload.kind(),
                reply: envelope.in_reply_to.is_some(),
                shard: envelope.shard,
                from: envelope.from,
                to: envelope.to,
            },
        );
    }

    /// Whether `traffic` is neither fully cut nor fully held.
    pub fn passes(&self, traffic: &Traffic) -> bool {
        !self.0.state.borrow().links.is_stopped(traffic)
    }

    /// Whether all of `traffic` is lost.
    pub fn is_cut(&self, traffic: &Traffic) -> bool {
        self.0.state.borrow().links.is_cut(traffic)
    }

    /// The mean round trip over all pairs of the first `nodes` nodes, without jitter.
    pub fn mean_round_trip(&self, nodes: u16) -> Duration {
        self.0.state.borrow().links.mean_round_trip(nodes)
    }

    /// Calls `read` with the messages in flight, oldest first, each with whether it is held.
    /// Leaves out those in the background.
    pub fn in_flight<T>(
        &self,
        read: impl FnOnce(&mut dyn ExactSizeIterator<Item = (&Envelope<P>, bool)>) -> T,
    ) -> T {
        let state = self.0.state.borrow();
        let shown: Vec<_> =
            state.in_flight.values().filter(|f| !f.envelope.payload.is_background()).collect();
        read(&mut shown.iter().map(|f| (&f.envelope, f.timer.is_none())))
    }

    /// What was sent so far.
    pub fn sent(&self) -> SentTotals {
        self.0.state.borrow().sent
    }
}

impl<P: Payload> Wire<P> for SimulatedWire<P> {
    fn carry(&self, envelope: Envelope<P>) {
        let Inner { runtime, options, state, .. } = &*self.0;
        let mut state = state.borrow_mut();
        let bytes = envelope.payload.bytes();
        let id = state.next_message;
        state.next_message += 1;
        if !envelope.payload.is_background() {
            state.sent.messages += 1;
            state.sent.bytes += bytes;
        }
        self.record(
            &envelope,
            EventKind::MessageSent {
                id,
                kind: envelope.payload.kind(),
                reply: envelope.in_reply_to.is_some(),
                shard: envelope.shard,
                from: envelope.from,
                to: envelope.to,
                bytes: u32::try_from(bytes).unwrap_or(u32::MAX),
            },
        );
        let now = runtime.now();
        let (dropped, held) = (state.links.drops(&envelope), state.links.holds_back(&envelope));
        let link = state.links.between(envelope.from, envelope.to);
        let mut luck = runtime.rng("message", &link.name_next(&envelope));
        let variable_ns =
            luck.below(options.jitter_ns + 1) + bytes.saturating_mul(options.ns_per_byte);
        if dropped {
            self.record(&envelope, EventKind::MessageDropped { id, reason: DropReason::LinkCut });
            return;
        }
        let (latency_ns, lossy) = (link.latency_ns, link.lossy);
        if luck.chance(lossy.loss_permille.into(), 1_000) {
            self.record(&envelope, EventKind::MessageDropped { id, reason: DropReason::Lost });
            return;
        }
        let mut due = now + Duration::from_nanos(latency_ns + link.slow_ns + variable_ns);
        if lossy.reorder_ns > 0 {
            due = due + Duration::from_nanos(luck.below(lossy.reorder_ns + 1));
        } else {
            // In order, as on one connection.
            due = due.max(link.busy_until);
            link.busy_until = due;
        }
        let envelope = Envelope { id, sent: now, due, ..envelope };
        let copy_due = luck.chance(lossy.duplicate_permille.into(), 1_000).then(|| {
            // The copy never arrives before the original.
            due + Duration::from_nanos(luck.below(lossy.reorder_ns + 1))
        });
        let copy = copy_due.map(|due| Envelope { due, ..envelope.clone() });
        self.launch(&mut state, envelope, held);
        if let Some(copy) = copy {
            self.launch_copy(&mut state, copy, held);
        }
    }
}

//! Which messages arrive, when, and in which order, under all faults of links and messages.

use std::cell::RefCell;

use super::*;
use crate::id::{NodeId, ShardId};
use crate::network::{Network, ReplyTo};
use crate::runtime::WakeOrder;
use crate::traffic::{Endpoint, LinkFaults, MessageKind};

/// A message with a number and a kind.
#[derive(Clone, Debug)]
struct Note(u64, MessageKind);

impl Payload for Note {
    fn kind(&self) -> MessageKind {
        self.1
    }
    fn bytes(&self) -> u64 {
        1
    }
    fn summary(&self) -> String {
        self.0.to_string()
    }
    fn ok(&self) -> bool {
        true
    }
}

const A: ShardId = ShardId(1);
const B: ShardId = ShardId(2);
const ONE: NodeId = NodeId(1);
const TWO: NodeId = NodeId(2);
/// The exact latency of all links in these tests.
const LATENCY_NS: u64 = 1_000;

struct World {
    runtime: Runtime,
    network: Network<Note>,
    wire: SimulatedWire<Note>,
    trace: Trace,
    arrived: Rc<RefCell<Vec<(u64, u64)>>>,
}

impl World {
    /// Creates two nodes, and records what the second one receives.
    fn new() -> Self {
        let (runtime, trace) = (Runtime::new(7, WakeOrder::Fifo), Trace::default());
        let latency_ns = (LATENCY_NS, LATENCY_NS);
        let places = Locations::default();
        let options = LinkOptions { seed: 7, latency_ns, jitter_ns: 0, ns_per_byte: 0, places };
        let arrivals = Rc::new(Dispatcher::default());
        let wire =
            SimulatedWire::new(runtime.clone(), trace.clone(), options, Rc::clone(&arrivals));
        let network: Network<Note> = Network::new(Rc::new(wire.clone()), arrivals);
        let arrived = Rc::new(RefCell::new(Vec::new()));
        let (list, clock) = (Rc::clone(&arrived), runtime.clone());
        let port = move |e: Envelope<Note>| {
            list.borrow_mut().push((e.payload.0, clock.now().as_nanos()));
        };
        network.attach(Endpoint::Node(TWO), Rc::new(port));
        Self { runtime, network, wire, trace, arrived }
    }

    fn send(&self, note: u64, shard: ShardId, kind: MessageKind) {
        let (from, to) = (Endpoint::Node(ONE), Endpoint::Node(TWO));
        self.network.send(Envelope::new(from, to, Some(shard), Note(note, kind)));
    }

    fn append(&self, note: u64) {
        self.send(note, A, MessageKind::Append);
    }

    /// Runs for this long.
    fn pass(&self, ns: u64) {
        let limit = self.runtime.now() + Duration::from_nanos(ns);
        while self.runtime.fire_next(limit).is_some() {}
    }

    /// The messages received since the last call, each with its time.
    fn arrived(&self) -> Vec<(u64, u64)> {
        std::mem::take(&mut *self.arrived.borrow_mut())
    }

    /// Like `arrived`, without the times.
    fn notes(&self) -> Vec<u64> {
        self.arrived().into_iter().map(|(note, _)| note).collect()
    }

    fn dropped(&self) -> Vec<(u64, DropReason)> {
        let dropped = |e: crate::event::Event| match e.kind {
            EventKind::MessageDropped { id, reason } => Some((id, reason)),
            _ => None,
        };
        self.trace.since(0, usize::MAX).into_iter().filter_map(dropped).collect()
    }
}

impl Drop for World {
    fn drop(&mut self) {
        self.network.shutdown();
        self.wire.shutdown();
        self.runtime.shutdown();
    }
}

fn whole() -> Traffic {
    Traffic::between(ONE, TWO)
}

#[test]
fn a_cut_drops_messages_until_it_is_healed() {
    let world = World::new();
    world.append(1);
    assert!(world.wire.cut(whole()));
    assert!(!world.wire.cut(whole()), "it is cut already");
    world.append(2);
    world.pass(LATENCY_NS);
    assert!(world.wire.heal_link(whole()));
    assert!(!world.wire.heal_link(whole()), "it is clean already");
    world.append(3);
    world.pass(LATENCY_NS);
    assert_eq!(world.notes(), [3]);
    assert_eq!(world.dropped(), [(1, DropReason::LinkCut), (2, DropReason::LinkCut)]);
}

#[test]
fn a_fault_of_one_shard_or_kind_does_not_affect_others() {
    let parts: [(Traffic, &[u64]); 4] = [
        (whole(), &[]),
        (whole().of_shard(A), &[3, 4]),
        (whole().of_kind(MessageKind::Append), &[2, 4]),
        (whole().of_shard(A).of_kind(MessageKind::Append), &[2, 3, 4]),
    ];
    for (traffic, passing) in parts {
        for cut in [true, false] {
            let world = World::new();
            let stopped = if cut { world.wire.cut(traffic) } else { world.wire.hold(traffic) };
            assert!(stopped);
            world.send(1, A, MessageKind::Append);
            world.send(2, A, MessageKind::Vote);
            world.send(3, B, MessageKind::Append);
            world.send(4, B, MessageKind::Vote);
            world.pass(LATENCY_NS);
            assert_eq!(world.notes(), passing, "{traffic}");
            let back = Traffic::between(TWO, ONE);
            assert!(world.wire.passes(&back));
            assert!(!world.wire.passes(&traffic));
        }
    }
}

#[test]
fn held_messages_stay_in_flight_and_resume_in_order() {
    let world = World::new();
    world.append(1);
    assert!(world.wire.hold(whole()));
    world.append(2);
    world.pass(10 * LATENCY_NS);
    world.append(3);
    let held = |messages: &mut dyn ExactSizeIterator<Item = (&Envelope<Note>, bool)>| {
        messages.map(|(_, held)| held).collect::<Vec<bool>>()
    };
    assert_eq!(world.wire.in_flight(held), [true, true, true]);
    assert!(world.wire.release(whole()));
    world.append(4);
    world.pass(10 * LATENCY_NS);
    let now = 10 * LATENCY_NS;
    // Overdue messages arrive at once, the others when they are due.
    assert_eq!(world.arrived(), [(1, now), (2, now), (3, now + LATENCY_NS), (4, now + LATENCY_NS)]);
}

#[test]
fn a_message_under_two_holds_waits_for_both_to_end() {
    let world = World::new();
    assert!(world.wire.hold(whole()));
    assert!(world.wire.hold(whole().of_shard(A)));
    world.append(1);
    world.send(2, B, MessageKind::Append);
    assert!(world.wire.release(whole()));
    world.pass(LATENCY_NS);
    assert_eq!(world.notes(), [2]);
    assert!(!world.wire.release(whole()), "that hold has ended");
    world.wire.heal();
    world.pass(LATENCY_NS);
    assert_eq!(world.notes(), [1]);
}

#[test]
fn a_slow_link_delays_messages_and_keeps_their_order_when_healed() {
    let world = World::new();
    world.wire.slow(ONE, TWO, 5_000);
    world.append(1);
    world.wire.heal();
    world.append(2);
    world.pass(10 * LATENCY_NS);
    assert_eq!(world.arrived(), [(1, 6_000), (2, 6_000)]);
}

#[test]
fn a_lossy_link_loses_duplicates_and_reorders_at_the_configured_rates() {
    let world = World::new();
    let count = 2_000;
    let send_all = |lossy| {
        world.wire.set_lossy(ONE, TWO, lossy);
        (0..count).for_each(|note| world.append(note));
        world.pass(1_000_000);
        world.notes()
    };
    let lossy = LinkFaults { loss_permille: 250, ..LinkFaults::default() };
    let notes = send_all(lossy);
    assert!((1_350..1_650).contains(&notes.len()), "{}", notes.len());
    assert!(notes.is_sorted(), "in order");

    let notes = send_all(LinkFaults { duplicate_permille: 250, ..LinkFaults::default() });
    assert!((2_350..2_650).contains(&notes.len()), "{}", notes.len());
    assert!(notes.is_sorted(), "in order");
    let once: std::collections::BTreeSet<u64> = notes.iter().copied().collect();
    assert_eq!(once.len() as u64, count, "nothing is lost");

    let notes = send_all(LinkFaults { reorder_ns: 500, ..LinkFaults::default() });
    assert_eq!(notes.len() as u64, count);
    assert!(!notes.is_sorted(), "some overtake others");
}

/// Given a link that loses a third of all messages, when other messages are sent as well, then it
/// still loses the same ones.
#[test]
fn the_fate_of_a_message_does_not_depend_on_other_messages() {
    let lossy = LinkFaults { loss_permille: 333, reorder_ns: 500, ..LinkFaults::default() };
    let arrivals = |others: u64| {
        let world = World::new();
        world.wire.set_lossy(ONE, TWO, lossy);
        for note in 0..50 {
            (0..others).for_each(|_| world.send(u64::MAX, B, MessageKind::Append));
            world.append(note);
        }
        world.pass(1_000_000);
        world.notes().into_iter().filter(|note| *note < u64::MAX).collect::<Vec<_>>()
    };
    assert_eq!(arrivals(0), arrivals(3));
}

#[test]
fn faults_of_single_messages_do_not_affect_others() {
    let world = World::new();
    (1..=3).for_each(|note| world.append(note));
    world.wire.drop_message(1, DropReason::Taken);
    world.wire.delay_message(2, 500);
    world.pass(10 * LATENCY_NS);
    assert_eq!(world.arrived(), [(3, 1_000), (2, 1_500)]);
    assert_eq!(world.wire.is_delayed(2), None, "it has arrived");

    assert!(world.wire.hold(whole()));
    (4..=6).for_each(|note| world.append(note));
    world.wire.duplicate_message(5);
    world.wire.release_message(5);
    world.pass(LATENCY_NS);
    assert_eq!(world.notes(), [5]);
    // The copy of a held message is held too.
    assert!(world.wire.release(whole()));
    world.pass(LATENCY_NS);
    assert_eq!(world.notes(), [4, 6, 5]);
}

/// Given a duplicated request, when both replicas are answered, then the caller takes the first
/// answer, and the second one is dropped as too late, also while the caller waits for the next
/// answer.
#[test]
fn the_second_answer_to_a_duplicated_request_is_dropped() {
    let world = World::new();
    let (network, runtime) = (world.network.clone(), world.runtime.clone());
    let answering = network.clone();
    let count = Rc::new(RefCell::new(0));
    let port = move |e: Envelope<Note>| {
        *count.borrow_mut() += 1;
        let answer = Note(*count.borrow(), MessageKind::Vote);
        answering.reply(&ReplyTo::from(&e), answer);
    };
    network.attach(Endpoint::Node(TWO), Rc::new(port));
    let (asker, answers) = (network.clone(), Rc::new(RefCell::new(Vec::new())));
    let list = Rc::clone(&answers);
    runtime.spawn(Owner::WORLD, async move {
        for _ in 0..2 {
            let (from, to) = (Endpoint::Node(ONE), Endpoint::Node(TWO));
            let question = Note(0, MessageKind::Vote);
            let answer = asker.call(from, to, Some(A), question, Duration::from_secs(1)).await;
            list.borrow_mut().push(answer.map(|note| note.0));
        }
    });
    runtime.run_ready();
    world.wire.duplicate_message(1);
    world.pass(10 * LATENCY_NS);
    assert_eq!(*answers.borrow(), [Ok(1), Ok(3)]);
    assert_eq!(world.dropped(), [(4, DropReason::TooLate)]);
}

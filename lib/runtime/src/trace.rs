//! The log of all events of a run, and their digest.
//!
//! Nodes, clients and placement record events through a [`Trace`] handle. The newest [`EVENTS_KEPT`] events stay in
//! memory, as do all that the observer has not read yet. The digest covers every event.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::rc::Rc;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::event::{Event, EventKind};
use crate::time::Time;

/// Number of events kept in memory: the last few seconds of virtual time, in about 2 MB.
pub const EVENTS_KEPT: usize = 16_384;
/// Number of major events kept in addition. They reach further back.
pub(crate) const MAJOR_EVENTS_KEPT: usize = 4_096;

/// A hash over all events so far. Runs with equal digests are equal. Serialized as a hexadecimal
/// string, because many JSON tools cannot represent 64-bit integers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Digest(pub u64);

impl Serialize for Digest {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Digest {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        u64::from_str_radix(&text, 16).map(Self).map_err(serde::de::Error::custom)
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// A handle on the event log of one run. The default has no observer.
#[derive(Clone, Default)]
pub struct Trace(Rc<RefCell<Inner>>);

#[derive(Default)]
struct Inner {
    time: Time,
    seq: u64,
    digest: Digest,
    kept: VecDeque<Event>,
    major: VecDeque<Event>,
    /// Sequence number of the last event that the observer has read; `None` without an observer.
    observed: Option<u64>,
    /// A second reader still needs the events after this one.
    needed_after: Option<u64>,
    /// Whether only the observer reads the events. Then there is no digest, and no list of major events.
    only_observed: bool,
    bytes: LittleEndian,
}

impl Trace {
    /// A trace with an observer: no event is dropped before [`observe`](Self::observe) has read it.
    pub fn observed() -> Self {
        Self(Rc::new(RefCell::new(Inner { observed: Some(0), ..Inner::default() })))
    }

    /// A trace that only an observer reads. It is faster, because it keeps neither a digest nor a list of major events.
    pub fn only_observed() -> Self {
        let inner = Inner { observed: Some(0), only_observed: true, ..Inner::default() };
        Self(Rc::new(RefCell::new(inner)))
    }

    /// Sets the time of the events that are recorded next.
    pub fn set_time(&self, time: Time) {
        self.0.borrow_mut().time = time;
    }

    /// Appends an event.
    pub fn record(&self, kind: EventKind) {
        let mut inner = self.0.borrow_mut();
        let inner = &mut *inner;
        inner.seq += 1;
        let event = Event { seq: inner.seq, time: inner.time, kind };
        if !inner.only_observed {
            inner.bytes.0.clear();
            inner.time.as_nanos().hash(&mut inner.bytes);
            event.kind.hash(&mut inner.bytes);
            inner.digest = Digest(xxh3_64_with_seed(&inner.bytes.0, inner.digest.0));
            if event.kind.is_major() {
                keep(&mut inner.major, MAJOR_EVENTS_KEPT, u64::MAX, event.clone());
            }
        }
        let read = inner.observed.unwrap_or(u64::MAX).min(inner.needed_after.unwrap_or(u64::MAX));
        keep(&mut inner.kept, EVENTS_KEPT, read, event);
    }

    /// Keeps all events after `seq`, however many there are. The caller has to read them and call this again with a
    /// later number, or the trace grows without a bound.
    #[doc(hidden)]
    pub fn keep_after(&self, seq: u64) {
        self.0.borrow_mut().needed_after = Some(seq);
    }

    /// Calls `read` with each event since the last call, oldest first. `read` must not record
    /// events.
    pub fn observe(&self, read: impl FnMut(&Event)) {
        let from = self.0.borrow().observed.unwrap_or_default();
        self.for_each_since(from, read);
        let mut inner = self.0.borrow_mut();
        inner.observed = Some(inner.seq);
    }

    /// Calls `read` with each kept event after `seq`, oldest first. `read` must not record events.
    pub fn for_each_since(&self, seq: u64, read: impl FnMut(&Event)) {
        let inner = self.0.borrow();
        inner.kept.range(inner.first_after(seq)..).for_each(read);
    }

    /// The number of the first kept event after `seq` for which `is_it` holds.
    #[doc(hidden)]
    pub fn first_match(&self, seq: u64, is_it: &mut dyn FnMut(&Event) -> bool) -> Option<u64> {
        let inner = self.0.borrow();
        inner.kept.range(inner.first_after(seq)..).find(|event| is_it(event)).map(|event| event.seq)
    }

    /// The number of the last kept event before `seq` for which `is_it` holds. The search goes backwards.
    #[doc(hidden)]
    pub fn last_match(&self, seq: u64, is_it: &mut dyn FnMut(&Event) -> bool) -> Option<u64> {
        let inner = self.0.borrow();
        let earlier = inner.kept.range(..inner.first_after(seq.saturating_sub(1)));
        earlier.rev().find(|event| is_it(event)).map(|event| event.seq)
    }

    /// The last major event before `seq` for which `is_it` holds.
    #[doc(hidden)]
    pub fn last_major(&self, seq: u64, is_it: &dyn Fn(&EventKind) -> bool) -> Option<Event> {
        let inner = self.0.borrow();
        inner.major.iter().rfind(|event| event.seq < seq && is_it(&event.kind)).cloned()
    }

    /// The sequence number of the last event.
    pub fn seq(&self) -> u64 {
        self.0.borrow().seq
    }

    /// The digest of all events so far.
    pub fn digest(&self) -> Digest {
        self.0.borrow().digest
    }

    /// The kept events after `seq`, oldest first, at most `limit`.
    pub fn since(&self, seq: u64, limit: usize) -> Vec<Event> {
        let inner = self.0.borrow();
        inner.kept.range(inner.first_after(seq)..).take(limit).cloned().collect()
    }

    /// The newest major events after `seq`, oldest first, at most `limit`.
    pub fn major_since(&self, seq: u64, limit: usize) -> Vec<Event> {
        let inner = self.0.borrow();
        let from = inner.major.partition_point(|e| e.seq <= seq);
        let from = from.max(inner.major.len().saturating_sub(limit));
        inner.major.range(from..).cloned().collect()
    }
}

impl Inner {
    /// Index of the first kept event after `seq`. Sequence numbers have no gaps.
    fn first_after(&self, seq: u64) -> usize {
        let dropped = self.seq - self.kept.len() as u64;
        usize::try_from(seq.saturating_sub(dropped)).unwrap_or(usize::MAX).min(self.kept.len())
    }
}

/// Appends `event` and drops the oldest ones above `most`, but none after `observed`.
fn keep(kept: &mut VecDeque<Event>, most: usize, observed: u64, event: Event) {
    // Drop first: pushing onto a full deque would double its capacity.
    while kept.len() >= most && kept.front().is_some_and(|oldest| oldest.seq <= observed) {
        kept.pop_front();
    }
    kept.push_back(event);
}

/// A [`Hasher`] that collects the fixed-width little-endian bytes of what is hashed. With it, a
/// derived `Hash` writes the same bytes on every target. `isize` (an enum's discriminant) and
/// lengths take 64 bits.
#[derive(Default)]
#[doc(hidden)]
pub struct LittleEndian(pub Vec<u8>);

impl Hasher for LittleEndian {
    fn finish(&self) -> u64 {
        xxh3_64_with_seed(&self.0, 0)
    }
    fn write(&mut self, bytes: &[u8]) {
        self.0.extend_from_slice(bytes);
    }
    fn write_u8(&mut self, i: u8) {
        self.put([i]);
    }
    fn write_u16(&mut self, i: u16) {
        self.put(i.to_le_bytes());
    }
    fn write_u32(&mut self, i: u32) {
        self.put(i.to_le_bytes());
    }
    fn write_u64(&mut self, i: u64) {
        self.put(i.to_le_bytes());
    }
    fn write_usize(&mut self, i: usize) {
        self.write_u64(i as u64);
    }
    fn write_isize(&mut self, i: isize) {
        self.write_u64(i as i64 as u64);
    }
}

impl LittleEndian {
    /// Appends an array of known length, which is faster than a slice.
    fn put<const N: usize>(&mut self, bytes: [u8; N]) {
        self.0.extend_from_slice(&bytes);
    }
}

/// Initial buffer size, enough for most values.
const DIGESTED_BYTES: usize = 128;

/// A hash of `value` that is the same on every target.
#[doc(hidden)]
pub fn digest_of(value: &impl Hash) -> u64 {
    // Allocate once: this runs for every key and value that is applied.
    let mut bytes = LittleEndian(Vec::with_capacity(DIGESTED_BYTES));
    value.hash(&mut bytes);
    bytes.finish()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::NodeId;

    fn record(trace: &Trace, at: u64, node: u16) {
        trace.set_time(Time::from_nanos(at));
        trace.record(EventKind::NodePaused { node: NodeId(node) });
    }

    #[test]
    fn the_digest_depends_on_order_time_and_content() {
        let digest = |events: &[(u64, u16)]| {
            let trace = Trace::default();
            events.iter().for_each(|&(at, node)| record(&trace, at, node));
            trace.digest()
        };
        let base = digest(&[(1, 1), (2, 2)]);
        assert_eq!(base, digest(&[(1, 1), (2, 2)]));
        for other in [&[(2, 2), (1, 1)][..], &[(1, 1), (3, 2)], &[(1, 1), (2, 3)], &[(1, 1)]] {
            assert_ne!(base, digest(other), "{other:?}");
        }
    }

    #[test]
    fn hashed_values_have_the_same_width_on_every_target() {
        let mut bytes = LittleEndian::default();
        (7u16, Some(1u64), vec![3u8]).hash(&mut bytes);
        let expected = [
            &[7, 0][..],
            &[1, 0, 0, 0, 0, 0, 0, 0],
            &[1, 0, 0, 0, 0, 0, 0, 0],
            &[1, 0, 0, 0, 0, 0, 0, 0],
            &[3],
        ];
        assert_eq!(bytes.0, expected.concat());
    }

    #[test]
    fn the_trace_is_bounded_and_read_in_pages() {
        let trace = Trace::default();
        (0..EVENTS_KEPT as u64 + 10).for_each(|i| record(&trace, i, 1));
        assert_eq!(trace.since(0, usize::MAX).len(), EVENTS_KEPT);
        let seqs = |events: Vec<Event>| events.iter().map(|e| e.seq).collect::<Vec<_>>();
        assert_eq!(seqs(trace.since(0, 3)), [11, 12, 13], "the oldest kept");
        assert_eq!(seqs(trace.since(16_392, 3)), [16_393, 16_394]);
        assert_eq!(seqs(trace.major_since(0, 2)), [16_393, 16_394], "the newest");
        assert_eq!(trace.major_since(0, usize::MAX).len(), MAJOR_EVENTS_KEPT);
        assert!(trace.since(u64::MAX, 1).is_empty(), "no events yet");
    }

    /// Given a step with more events than are kept, when the observer reads them, then it misses
    /// none, and the next event shrinks the trace to its limit.
    #[test]
    fn the_observer_sees_every_event_once_however_many_a_step_has() {
        let trace = Trace::observed();
        let mut seen = 0;
        let mut observe = || {
            trace.observe(|event| {
                assert_eq!(event.seq, seen + 1);
                seen += 1;
            });
            seen
        };
        record(&trace, 1, 1);
        assert_eq!(observe(), 1);
        let many = EVENTS_KEPT as u64 + 10;
        (0..many).for_each(|i| record(&trace, i, 1));
        assert_eq!(observe(), many + 1);
        assert_eq!(observe(), many + 1, "nothing new");
        record(&trace, many, 1);
        assert_eq!(trace.since(0, usize::MAX).len(), EVENTS_KEPT);
        assert_eq!(observe(), many + 2);
    }
}

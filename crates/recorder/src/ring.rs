//! The content of a recording, in memory. Writing a record never waits for a file: another thread copies what has
//! changed.

use std::io;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};

use crate::format::{
    ALIVE, Ending, HEAD, Kind, MAGIC, MAGIC_1, NAME, NAMES_FROM, NAMES_MAX, NEWEST_AT,
    NEWEST_CHECK_AT, OPEN_CALLS, Outcome, Place, SIZES, SLOT, Slot, TEXT, TEXTS_MAX, newest_check,
    pack_name, places, short_name, to_words, unpack_name,
};

/// Changes are tracked in pages of this size. The first page is the head.
const PAGE: usize = HEAD;
/// While no state is recorded, a sign of life is recorded this often.
const ALIVE_NS: u64 = 200_000_000;
/// If the recorder's own thread has not run for this long, the whole process may have been paused.
const PAUSED_NS: u64 = 100_000_000;

/// Returns nanoseconds since the Unix epoch. It never jumps while the process runs.
pub(crate) type Clock = Box<dyn Fn() -> u64 + Send + Sync>;

/// The recording of a node, which one process writes at a time.
pub(crate) struct Ring {
    words: Box<[AtomicU64]>,
    /// For each page, whether it has changed since it was last copied.
    changed: Box<[AtomicBool]>,
    rings: [Place; 2],
    /// The number of the newest slot of each ring.
    newest: [AtomicU64; 2],
    /// A bit for each slot of [`OPEN_CALLS`] that is in use.
    open_calls: AtomicU32,
    /// Since when the process has run without a state or a sign of life; 0 before the first state.
    quiet_since_ns: AtomicU64,
    /// When [`note_alive`](Self::note_alive) was last called.
    checked_ns: AtomicU64,
    /// Counts the starts of the node's process.
    start: u16,
    clock: Clock,
    names: Mutex<Vec<String>>,
}

/// The location of a record whose ending is not written yet.
#[derive(Clone, Copy)]
pub(crate) struct Open {
    at: usize,
    number: u64,
    since_ns: u64,
}

/// A record without its position and its start.
pub(crate) struct Entry<'a> {
    pub(crate) kind: Kind,
    pub(crate) flag: u8,
    pub(crate) peer: u32,
    pub(crate) fields: [u64; 5],
    pub(crate) text: &'a str,
}

impl Entry<'_> {
    pub(crate) fn new(kind: Kind, fields: [u64; 5]) -> Self {
        Self { kind, flag: 0, peer: 0, fields, text: "" }
    }
}

pub(crate) fn invalid(text: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, text)
}

impl Ring {
    /// Continues the recording in `bytes`, or starts a new one if they are all zero.
    pub(crate) fn new(bytes: &[u8], node: &str, clock: Clock) -> io::Result<Self> {
        let read = |at: usize| to_words::<1>(&bytes[at..])[0];
        let is_recording = || [MAGIC, MAGIC_1].contains(&read(0)) && read(8) == bytes.len() as u64;
        // Its head is written before any record. Other files can begin with zeros too.
        let is_new = || bytes.chunks(PAGE).all(|page| *page == [0; PAGE][..page.len()]);
        if !SIZES.contains(&bytes.len()) || !(is_recording() || is_new()) {
            return Err(invalid("it is not a recording of this version".into()));
        }
        let name_at = |i: usize| unpack_name(&bytes[NAMES_FROM + i * NAME..][..NAME]);
        let names: Vec<String> = (0..NAMES_MAX).map_while(name_at).collect();
        if let Some(other) = names.first().filter(|own| *own != short_name(node)) {
            return Err(invalid(format!("it is the recording of node {other}, not of {node}")));
        }
        let words = bytes.as_chunks().0.iter().map(|word| u64::from_le_bytes(*word).into());
        let mut ring = Self {
            words: words.collect(),
            changed: bytes.chunks(PAGE).map(|_| false.into()).collect(),
            rings: places(bytes.len()),
            newest: Default::default(),
            open_calls: 0.into(),
            quiet_since_ns: 0.into(),
            checked_ns: 0.into(),
            start: 0,
            clock,
            names: Mutex::new(names),
        };
        ring.take_over();
        ring.store(0, &[MAGIC, bytes.len() as u64]);
        ring.name(node);
        ring.write(&Entry::new(Kind::Started, [std::process::id().into(), 0, 0, 0, 0]));
        Ok(ring)
    }

    /// Continues after the last record of the previous process, and keeps the calls that never returned in it.
    fn take_over(&mut self) {
        let newest = self.load(NEWEST_AT[0]);
        let is_known = self.load(NEWEST_CHECK_AT) == [newest_check(newest)];
        let mut starts = 0;
        for (ring, place) in self.rings.into_iter().enumerate() {
            for at in (1..=place.slots).map(|number| place.of(number)) {
                match self.slot(at) {
                    // The process ended while it wrote the file, so slots before this one can be missing.
                    Some(slot) if is_known && slot.number > newest[ring] => self.store(at, &[0]),
                    Some(slot) => {
                        self.newest[ring].fetch_max(slot.number, Ordering::Relaxed);
                        starts = starts.max(slot.start);
                    }
                    None => {}
                }
            }
        }
        for at in (1..=OPEN_CALLS.slots).map(|number| OPEN_CALLS.of(number)) {
            if let Some(call) = self.slot(at) {
                let number = self.newest[0].fetch_add(1, Ordering::Relaxed) + 1;
                self.fill(self.rings[0].of(number), &Slot { number, ..call });
                self.store(at, &[0]);
            }
        }
        self.start = starts.wrapping_add(1);
    }

    fn load<const N: usize>(&self, at: usize) -> [u64; N] {
        std::array::from_fn(|i| self.words[at / 8 + i].load(Ordering::Acquire))
    }

    /// Changes words of one page.
    fn store(&self, at: usize, words: &[u64]) {
        for (place, word) in self.words[at / 8..].iter().zip(words) {
            place.store(*word, Ordering::Release);
        }
        self.changed[at / PAGE].store(true, Ordering::Release);
    }

    fn slot(&self, at: usize) -> Option<Slot> {
        Slot::read(self.load(at))
    }

    fn fill(&self, at: usize, slot: &Slot) {
        self.store(at, &slot.words());
    }

    /// The number of a node's name. Names have a place of their own, so that nothing overwrites them.
    pub(crate) fn name(&self, name: &str) -> u32 {
        let name = short_name(name);
        let mut names = self.names.lock().unwrap_or_else(PoisonError::into_inner);
        let at = names.iter().position(|known| known == name).unwrap_or_else(|| {
            if names.len() < NAMES_MAX {
                self.store(NAMES_FROM + names.len() * NAME, &pack_name(name));
            }
            names.push(name.to_owned());
            names.len() - 1
        });
        at as u32
    }

    pub(crate) fn now_ns(&self) -> u64 {
        (self.clock)()
    }

    pub(crate) fn write(&self, entry: &Entry<'_>) -> Open {
        self.write_at(self.now_ns(), entry)
    }

    /// Writes a record of something that began at `time_ns`.
    pub(crate) fn write_at(&self, time_ns: u64, entry: &Entry<'_>) -> Open {
        let Entry { kind, flag, peer, fields, text } = *entry;
        if kind == Kind::State {
            self.quiet_since_ns.store(time_ns, Ordering::Relaxed);
        }
        let ring = usize::from(kind.is_frequent());
        let place = self.rings[ring];
        let texts = text.as_bytes().chunks(TEXT).take(TEXTS_MAX);
        let number = self.newest[ring].fetch_add(1 + texts.len() as u64, Ordering::Relaxed) + 1;
        let slot = Slot { number, time_ns, kind, flag, peer, start: self.start, fields };
        self.fill(place.of(number), &slot);
        for (i, text) in texts.enumerate() {
            let mut bytes = [0; TEXT];
            bytes[..text.len()].copy_from_slice(text);
            let (number, fields) = (number + 1 + i as u64, to_words(&bytes));
            let (kind, flag, peer) = (Kind::Text, text.len() as u8, i as u32);
            self.fill(place.of(number), &Slot { number, kind, flag, peer, fields, ..slot });
        }
        Open { at: place.of(number), number, since_ns: time_ns }
    }

    /// Adds the outcome and the duration to a record, so that a request and its response share one slot.
    pub(crate) fn end(&self, open: Open, outcome: Outcome) {
        // Meanwhile, another record may have taken its place.
        let Some(mut slot) = self.slot(open.at).filter(|slot| slot.number == open.number) else {
            return;
        };
        let took_ns = self.now_ns().saturating_sub(open.since_ns);
        slot.fields[3] = Ending { outcome, took_ns }.to_field();
        self.fill(open.at, &slot);
    }

    /// Notes in the head that a call of a store has begun. Returns the position of its slot; `None` if all are in use.
    pub(crate) fn open_call(&self, flag: u8, time_ns: u64) -> Option<u32> {
        let take = |used: u32| {
            (u64::from(used.trailing_ones()) < OPEN_CALLS.slots).then_some(used | (used + 1))
        };
        let used = self.open_calls.fetch_update(Ordering::AcqRel, Ordering::Acquire, take).ok()?;
        let (kind, start, position) = (Kind::SlowFlush, self.start, used.trailing_ones());
        let slot = Slot { number: 1, time_ns, kind, flag, peer: 0, start, fields: [0; 5] };
        self.fill(OPEN_CALLS.from + position as usize * SLOT, &slot);
        Some(position)
    }

    pub(crate) fn close_call(&self, position: u32) {
        self.store(OPEN_CALLS.from + position as usize * SLOT, &[0]);
        self.open_calls.fetch_and(!(1 << position), Ordering::Release);
    }

    /// Records a sign of life if raft has reported no state for a while. It is called many times a second, by a thread
    /// that raft cannot block.
    pub(crate) fn note_alive(&self) {
        let now_ns = self.now_ns();
        let was_paused = self.checked_ns.swap(now_ns, Ordering::Relaxed) + PAUSED_NS < now_ns;
        match self.quiet_since_ns.load(Ordering::Relaxed) {
            0 => {}
            _ if was_paused => self.quiet_since_ns.store(now_ns, Ordering::Relaxed),
            since_ns if since_ns + ALIVE_NS <= now_ns => {
                self.write(&Entry {
                    flag: ALIVE,
                    peer: u32::MAX,
                    ..Entry::new(Kind::State, [0; 5])
                });
            }
            _ => {}
        }
    }

    /// Passes the pages that have changed to `write`, each with its position, and the head last. If that fails, the
    /// next call tries again.
    pub(crate) fn copy_changes(&self, mut write: impl FnMut(usize, &[u8]) -> io::Result<()>) {
        let head = self.changed[0].swap(false, Ordering::Acquire);
        let (mut has_changed, head) = (head, self.head());
        for (page, changed) in self.changed.iter().enumerate().skip(1) {
            if !changed.load(Ordering::Relaxed) || !changed.swap(false, Ordering::Acquire) {
                continue;
            }
            has_changed = true;
            if write(page * PAGE, &self.page(page)).is_err() {
                changed.store(true, Ordering::Relaxed);
                return;
            }
        }
        // A record can be in a page, and not in the head that was made before.
        let newest = self.newest.each_ref().map(|number| number.load(Ordering::Relaxed));
        if has_changed && (write(0, &head).is_err() || to_words(&head[NEWEST_AT[0]..]) != newest) {
            self.changed[0].store(true, Ordering::Relaxed);
        }
    }

    /// The whole recording.
    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = self.head();
        (1..self.changed.len()).for_each(|page| bytes.extend(self.page(page)));
        bytes
    }

    fn page(&self, page: usize) -> Vec<u8> {
        let words = self.words[page * PAGE / 8..].iter().take(PAGE / 8);
        let words: Vec<_> = words.map(|word| word.load(Ordering::Acquire).to_le_bytes()).collect();
        words.into_flattened()
    }

    /// The head, which names the newest slots that are complete.
    fn head(&self) -> Vec<u8> {
        let newest = [0, 1].map(|ring| {
            let is_complete = |number: &u64| {
                self.slot(self.rings[ring].of(*number)).is_some_and(|slot| slot.number == *number)
            };
            let newest = self.newest[ring].load(Ordering::Relaxed);
            (1..=newest).rev().take(2 * TEXTS_MAX).find(is_complete).unwrap_or(newest)
        });
        let mut head = self.page(0);
        let words = [newest[0], newest[1], newest_check(newest)].map(u64::to_le_bytes);
        head[NEWEST_AT[0]..NEWEST_CHECK_AT + 8].copy_from_slice(words.as_flattened());
        head
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::{Content, Recording};

    const SIZE: usize = 1 << 16;

    fn ring(bytes: &[u8]) -> (Ring, Arc<AtomicU64>) {
        let now_ns = Arc::new(AtomicU64::new(1));
        let clock = Arc::clone(&now_ns);
        let ring = Ring::new(bytes, "n1", Box::new(move || clock.load(Ordering::Relaxed)));
        (ring.expect("it is a recording"), now_ns)
    }

    fn count(bytes: &[u8], is_it: impl Fn(Content<'_>) -> bool) -> usize {
        let recording = Recording::from_bytes(bytes).expect("it is a recording");
        assert_eq!(recording.gaps, []);
        recording.records.iter().filter(|record| is_it(record.content())).count()
    }

    /// While a write to the file is in progress, records are written. A write that fails is repeated later.
    #[test]
    fn records_do_not_depend_on_the_file() {
        let ((ring, _), mut file) = (ring(&[0; SIZE]), vec![0; SIZE]);
        let purge = || _ = ring.write(&Entry::new(Kind::Purged, [0; 5]));
        ring.copy_changes(|_, _| {
            (0..100).for_each(|_| purge());
            Err(io::ErrorKind::StorageFull.into())
        });
        ring.copy_changes(|at, bytes| {
            file[at..][..bytes.len()].copy_from_slice(bytes);
            Ok(())
        });
        assert_eq!(count(&file, |content| matches!(content, Content::Purged { .. })), 100);
    }

    #[test]
    fn a_call_that_never_returns_outlives_its_process() {
        let (first, _) = ring(&[0; SIZE]);
        let returned = first.open_call(crate::Call::Append as u8, 1).expect("there is room");
        first.open_call(crate::Call::SaveCommitted as u8, 1);
        first.close_call(returned);
        for bytes in [first.to_bytes(), ring(&first.to_bytes()).0.to_bytes()] {
            assert_eq!(count(&bytes, |content| matches!(content, Content::SlowCall(_))), 1);
            assert_eq!(
                count(&bytes, |content| content == Content::SlowCall(crate::Call::SaveCommitted)),
                1
            );
        }
    }

    /// The recorder's thread runs every `step_ms`. If that is long, the whole process was paused.
    #[test]
    fn only_a_process_that_runs_shows_signs_of_life() {
        for (step_ms, signs) in [(20, 5), (500, 0)] {
            let (ring, now_ns) = ring(&[0; SIZE]);
            ring.write(&Entry {
                flag: crate::State::Follower as u8,
                ..Entry::new(Kind::State, [0; 5])
            });
            for _ in 0..1_000 / step_ms {
                now_ns.fetch_add(step_ms * 1_000_000, Ordering::Relaxed);
                ring.note_alive();
            }
            assert_eq!(count(&ring.to_bytes(), |content| content == Content::Alive), signs);
        }
    }

    #[test]
    fn a_file_of_format_1_is_continued() {
        let mut bytes = ring(&[0; SIZE]).0.to_bytes();
        bytes[..8].copy_from_slice(&MAGIC_1.to_le_bytes());
        bytes[NEWEST_CHECK_AT..NAMES_FROM].fill(0);
        let bytes = ring(&bytes).0.to_bytes();
        assert_eq!(bytes[..8], MAGIC.to_le_bytes());
        assert_eq!(count(&bytes, |content| content == Content::Started), 2);
    }
}

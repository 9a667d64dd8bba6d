//! Reads a recording, even if its file is still being written, damaged or truncated.

use std::io::{self, Read as _};
use std::path::Path;

use crate::format::{
    Ending, HEAD, Kind, MAGIC, MAGIC_1, NAME, NAMES_FROM, NAMES_MAX, NEWEST_AT, NEWEST_CHECK_AT,
    OPEN_CALLS, SIZES, SLOT, Slot, TEXT, newest_check, places, to_words, unpack_name,
};

/// One event in a recording. [`content`](Self::content) decodes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// When the event began, in nanoseconds since the Unix epoch on the node's own clock.
    pub time_ns: u64,
    /// The raw type. [`content`](Self::content) decodes it together with the other fields.
    #[doc(hidden)]
    pub kind: Kind,
    /// The raw flag, whose meaning depends on the type.
    #[doc(hidden)]
    pub flag: u8,
    /// Which start of the node's process wrote the record, counted from 1. The clock never jumps within one start.
    pub start: u16,
    /// The node that the record refers to, as an index into [`Recording::names`]. It has no meaning if the record
    /// refers to none, and can be out of bounds.
    pub peer: usize,
    /// The raw fields `a` to `e`.
    #[doc(hidden)]
    pub fields: [u64; 5],
    /// The raw text, for the few types that have one.
    #[doc(hidden)]
    pub text: String,
}

impl Record {
    /// The outcome and the duration of a request or a call, or `None` if it had not ended. It has no meaning for other
    /// records.
    #[must_use]
    pub fn ending(&self) -> Option<Ending> {
        Ending::from_field(self.fields[3])
    }

    /// Removes the ending, as if the request or the call were still in progress.
    #[doc(hidden)]
    pub fn forget_ending(&mut self) {
        self.fields[3] = 0;
    }
}

/// A point in time on the clock of one process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timestamp {
    /// Which start of the node's process it belongs to, counted from 1.
    pub start: u16,
    /// Nanoseconds since the Unix epoch.
    pub time_ns: u64,
}

/// An interval whose records are damaged or overwritten.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Gap {
    /// The last record before it; `None` if the beginning is missing.
    pub from: Option<Timestamp>,
    /// The first record after it; `None` if the end is missing.
    pub to: Option<Timestamp>,
}

/// The decoded contents of one node's file.
#[derive(Clone, Debug, Default)]
pub struct Recording {
    /// The ids of all nodes that the file mentions, starting with the node that wrote it. A file has room for 48 ids
    /// over its lifetime.
    pub names: Vec<String>,
    /// All readable records, sorted by time.
    pub records: Vec<Record>,
    /// The time of the oldest remaining message or batch of entries, if older ones were overwritten.
    pub messages_since: Option<Timestamp>,
    /// The intervals in which other records are missing. A single missing record is not a gap, because a process can be
    /// killed while it writes one.
    pub gaps: Vec<Gap>,
}

impl Recording {
    /// Reads a file, which a running node may still be writing. Damaged records are skipped.
    ///
    /// # Errors
    /// If the file cannot be read, is not a recording, has a newer format, or has lost its header or the id of its
    /// node.
    pub fn read(path: impl AsRef<Path>) -> io::Result<Self> {
        // This process may record into the file.
        crate::writer::flush();
        let limit = *SIZES.end() as u64 + 1;
        let (file, mut bytes) = (std::fs::File::open(path)?, Vec::new());
        // Another file may be endless. The last byte of the magic number is the format.
        (&file).take(7).read_to_end(&mut bytes)?;
        if bytes == MAGIC.to_le_bytes()[..7] {
            file.take(limit).read_to_end(&mut bytes)?;
        }
        Self::from_bytes(&bytes).map_err(|text| io::Error::new(io::ErrorKind::InvalidData, text))
    }

    /// Decodes the contents of a file.
    ///
    /// # Errors
    /// As for [`read`](Self::read).
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, &'static str> {
        let magic = MAGIC.to_le_bytes();
        match bytes.get(..8) {
            Some(start) if start == magic || start == MAGIC_1.to_le_bytes() => {}
            Some(start) if start[..7] == magic[..7] && start[7].is_ascii_digit() => {
                return Err("a newer version has written this recording: update shardscope");
            }
            _ => return Err("this is not a recording"),
        }
        let word = |at: usize| bytes.get(at..at + 8).map_or(0, |word| to_words::<1>(word)[0]);
        // If its end is missing, the head still tells where the rings are.
        let size =
            Some(word(8) as usize).filter(|size| SIZES.contains(size)).unwrap_or(bytes.len());
        if bytes.len() < HEAD || !SIZES.contains(&size) {
            return Err("nearly all of this recording is missing");
        }
        let name = |i: usize| unpack_name(&bytes[NAMES_FROM + i * NAME..][..NAME]);
        let mut names: Vec<String> = vec![name(0).ok_or("the name of its node is damaged")?];
        let known = (1..NAMES_MAX).rev().find(|i| name(*i).is_some()).unwrap_or(0);
        names.extend((1..=known).map(|i| name(i).unwrap_or_default()));
        let mut recording = Self { names, ..Self::default() };
        let newest = NEWEST_AT.map(word);
        let is_newest_known = word(NEWEST_CHECK_AT) == newest_check(newest);
        for (ring, place) in places(size).into_iter().enumerate() {
            let slots = bytes.get(place.from..).unwrap_or_default().chunks_exact(SLOT);
            let slots = slots.take(place.slots as usize).enumerate();
            // A record is always in the slot of its number.
            let read = |(i, bytes)| {
                let slot = Slot::read(to_words(bytes));
                slot.filter(|slot| place.of(slot.number) == place.from + i * SLOT)
            };
            let mut found: Vec<Slot> = slots.filter_map(read).collect();
            found.retain(|slot| !is_newest_known || slot.number <= newest[ring]);
            found.sort_by_key(|slot| slot.number);
            recording.add_gaps(&found, newest[ring], ring == 1);
            recording.add(&found);
        }
        let open_calls = bytes[OPEN_CALLS.from..NAMES_FROM].chunks_exact(SLOT);
        let open_calls = open_calls.filter_map(|bytes| Slot::read(to_words(bytes)));
        recording.add(&open_calls.filter(|slot| slot.kind == Kind::SlowFlush).collect::<Vec<_>>());
        recording.records.sort_by_key(|record| record.time_ns);
        Ok(recording)
    }

    /// Adds the gaps of a ring, given the number of its newest slot.
    fn add_gaps(&mut self, slots: &[Slot], newest: u64, is_frequent: bool) {
        let (mut from, mut expected) = (None, 1);
        for slot in slots {
            let at = Some(Timestamp { start: slot.start, time_ns: slot.time_ns });
            match from {
                _ if slot.number <= expected + 1 => {}
                None if is_frequent => self.messages_since = at,
                _ => self.gaps.push(Gap { from, to: at }),
            }
            (from, expected) = (at, slot.number + 1);
        }
        if newest > expected {
            self.gaps.push(Gap { from, to: None });
        }
    }

    /// Adds the records of a ring, each with its text.
    fn add(&mut self, slots: &[Slot]) {
        // The text so far, and the number of the slot that continues it.
        let (mut text, mut next) = (Vec::new(), None);
        for slot in slots {
            if slot.kind != Kind::Text {
                (text, next) = (Vec::new(), Some(slot.number + 1));
                self.records.push(Record {
                    time_ns: slot.time_ns,
                    kind: slot.kind,
                    flag: slot.flag,
                    start: slot.start,
                    peer: slot.peer as usize,
                    fields: slot.fields,
                    text: String::new(),
                });
                continue;
            }
            // The record to which it belongs may be gone.
            next = next.filter(|next| *next == slot.number).map(|next| next + 1);
            if let Some(last) = self.records.last_mut().filter(|_| next.is_some()) {
                let bytes = slot.fields.map(u64::to_le_bytes).concat();
                text.extend_from_slice(&bytes[..usize::from(slot.flag).min(TEXT)]);
                last.text = String::from_utf8_lossy(&text).into_owned();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use rand::{RngExt as _, SeedableRng as _};
    use rand_xoshiro::Xoshiro256PlusPlus;
    use tempfile::TempDir;

    use super::*;
    use crate::Recorder;
    use crate::format::Outcome;

    const SIZE: usize = 1 << 16;

    fn file() -> (TempDir, PathBuf) {
        let folder = TempDir::new().expect("the system has a temporary folder");
        let path = folder.path().join("n1.flight");
        (folder, path)
    }

    fn open(path: &Path) -> Recorder {
        Recorder::with_size(path, "n1", SIZE).expect("it can be opened")
    }

    /// Records an election, and then many messages.
    fn record(recorder: &Recorder, messages: u64) {
        let peer = recorder.name(&"n2");
        recorder.record(Kind::Vote, 0, peer, [7, 0, 0, 0, 0], "").end(Outcome::Done);
        let text = "the log store could not append: no space left on device";
        recorder.record(Kind::Failed, 0, 0, [0; 5], text);
        for i in 0..messages {
            recorder
                .record(Kind::Exchange, 0, peer, [7, i, i + 1, 0, i], "")
                .end(Outcome::TimedOut);
        }
    }

    #[test]
    fn a_recording_goes_on_after_each_start() {
        let (_folder, path) = file();
        for _ in 0..2 {
            record(&open(&path), 3);
        }
        let recording = Recording::read(&path).expect("it is a recording");
        assert_eq!(recording.names, ["n1", "n2"]);
        assert_eq!((&recording.gaps[..], recording.messages_since), (&[][..], None));
        let kinds = |start: u16| -> Vec<Kind> {
            let of_start = recording.records.iter().filter(|record| record.start == start);
            of_start.map(|record| record.kind).collect()
        };
        let exchanges = [Kind::Exchange; 3];
        let expected = [&[Kind::Started, Kind::Vote, Kind::Failed], &exchanges[..]].concat();
        assert_eq!([kinds(1), kinds(2)], [expected.clone(), expected]);
        let failed = recording.records.iter().find(|record| record.kind == Kind::Failed);
        assert!(failed.is_some_and(|record| record.text.ends_with("no space left on device")));
        let outcome =
            recording.records.last().and_then(Record::ending).map(|ending| ending.outcome);
        assert_eq!(outcome, Some(Outcome::TimedOut));
    }

    #[test]
    fn many_messages_do_not_overwrite_an_election() {
        let (_folder, path) = file();
        record(&open(&path), 5_000);
        let recording = Recording::read(&path).expect("it is a recording");
        assert!(recording.records.iter().any(|record| record.kind == Kind::Vote));
        let last = recording.records.last().expect("there are records");
        assert_eq!(last.fields[1], 4_999);
        assert!(recording.messages_since.is_some_and(|since| since.time_ns <= last.time_ns));
        assert_eq!(recording.gaps, []);
    }

    #[test]
    fn missing_records_are_gaps() {
        let (_folder, path) = file();
        record(&open(&path), 100);
        let whole = std::fs::read(&path).expect("it can be read");
        let messages = places(SIZE)[1];
        let gaps_without = |first, last: u64| {
            let mut bytes = whole.clone();
            bytes[messages.of(first)..messages.of(last + 1)].fill(0);
            let gaps = Recording::from_bytes(&bytes).expect("it is a recording").gaps;
            gaps.iter().map(|gap| (gap.from.is_some(), gap.to.is_some())).collect::<Vec<_>>()
        };
        assert_eq!(gaps_without(50, 50), []);
        assert_eq!(gaps_without(100, 100), []);
        assert_eq!(gaps_without(50, 51), [(true, true)]);
        assert_eq!(gaps_without(99, 100), [(true, false)]);
        assert_eq!(gaps_without(1, 100), [(false, false)]);
    }

    #[test]
    fn a_slow_copy_shows_the_moment_of_its_head() {
        let (_folder, path) = file();
        let recorder = open(&path);
        record(&recorder, 3);
        let (early, whole) =
            (recorder.to_bytes(), Recording::read(&path).expect("it is a recording"));
        record(&recorder, 3);
        let copy = [&early[..HEAD], &recorder.to_bytes()[HEAD..]].concat();
        assert_eq!(Recording::from_bytes(&copy).expect("it is a recording").records, whole.records);
    }

    #[test]
    fn a_node_with_a_long_name_can_start_again() {
        let (_folder, path) = file();
        let (own, other) = ("a".repeat(100), "b".repeat(100));
        for _ in 0..2 {
            assert_eq!(
                Recorder::with_size(&path, &own, SIZE).expect("it is its file").name(&other),
                1
            );
        }
    }

    #[test]
    fn a_file_has_one_node_and_one_process() {
        let (_folder, path) = file();
        let first = open(&path);
        let second = Recorder::with_size(&path, "n1", SIZE).map(drop).expect_err("it is in use");
        assert!(second.to_string().contains("another process"), "{second}");
        drop(first);
        let other = Recorder::with_size(&path, "n2", SIZE).map(drop).expect_err("it belongs to n1");
        assert!(other.to_string().contains("of node n1"), "{other}");
        for other in [b"note".to_vec(), [&[0; SIZE][..], b"an image of a disk"].concat()] {
            std::fs::write(&path, &other).expect("it can be written");
            Recorder::with_size(&path, "n1", SIZE).map(drop).expect_err("it is something else");
            assert_eq!(Recording::from_bytes(&other).err(), Some("this is not a recording"));
            assert!(std::fs::read(&path).expect("it is still there") == other);
        }
    }

    /// Damage can remove records, but never creates one. The variable `DAMAGES` sets the number of damaged files.
    #[test]
    fn damage_invents_nothing() {
        let (_folder, path) = file();
        record(&open(&path), 5_000);
        let whole = std::fs::read(&path).expect("it can be read");
        let known = Recording::from_bytes(&whole).expect("it is a recording").records;
        let mut random = Xoshiro256PlusPlus::seed_from_u64(1);
        let files = std::env::var("DAMAGES").map_or(2_000, |n| n.parse().expect("a number"));
        let mut compared = 0;
        for _ in 0..files {
            let mut bytes = whole.clone();
            for _ in 0..random.random_range(1..200) {
                let at = random.random_range(0..bytes.len());
                bytes[at] = random.random();
            }
            bytes.truncate(random.random_range(0..2 * whole.len()));
            let Ok(recording) = Recording::from_bytes(&bytes) else { continue };
            let mut before = known.iter();
            for record in &recording.records {
                let is_known = |other: &&Record| {
                    // A text can have lost its end.
                    let texts = (record.text.as_str(), other.text.as_str());
                    texts.1.starts_with(texts.0)
                        && **other == Record { text: other.text.clone(), ..record.clone() }
                };
                assert!(before.any(|other| is_known(&other)), "{record:?}");
            }
            compared += recording.records.len();
        }
        assert!(compared > 10 * files, "only {compared} records were left in {files} files");
    }
}

//! Writes the file. It is mapped into memory, so what a process has written stays there when it dies, and no record needs a system
//! call.

use std::fs::{File, OpenOptions};
use std::io::{self, Write as _};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use memmap2::{MmapOptions, MmapRaw};

use crate::format::{
    Ending, HEAD, Kind, MAGIC, NAME, NAMES_FROM, NAMES_MAX, NEWEST_AT, Outcome, Place, SIZES, SLOT,
    Slot, TEXT, TEXTS_MAX, pack_name, places, short_name, to_words, unpack_name,
};

/// The file of a node, which one process writes at a time.
pub(crate) struct Ring {
    map: MmapRaw,
    rings: [Place; 2],
    /// The writes of clients that raft has refused since the last state.
    pub(crate) refused_writes: AtomicU64,
    /// How often the process has started.
    start: u16,
    began: Instant,
    /// The time in nanoseconds since 1970 when it began.
    began_ns: u64,
    names: Mutex<Vec<String>>,
    /// It keeps the lock.
    _file: File,
}

/// A record that waits for its ending.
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

fn wrong(text: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, text)
}

/// Opens the file for its owner alone. A new one gets this size.
fn open_file(path: &Path, size: usize) -> io::Result<File> {
    let mut options = OpenOptions::new();
    options.read(true).write(true).create(true).truncate(false);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut file = options.open(path)?;
    if let Err(error) = file.try_lock() {
        return Err(match error {
            std::fs::TryLockError::WouldBlock => wrong("another process records into it".into()),
            std::fs::TryLockError::Error(error) => error,
        });
    }
    if file.metadata()?.len() == 0 {
        // Real zeros: a process that writes to a hole in a file ends if the disk is full.
        let zeros = [0; 1 << 16];
        for at in (0..size).step_by(zeros.len()) {
            // Half a file would keep the space that a full disk needs.
            file.write_all(&zeros[..zeros.len().min(size - at)])
                .inspect_err(|_| drop(file.set_len(0)))?;
        }
    }
    Ok(file)
}

impl Ring {
    /// Goes on with the file of a node, or creates it with this size.
    pub(crate) fn open(path: &Path, size: usize, node: &str) -> io::Result<Self> {
        if !SIZES.contains(&size) {
            let (least, most) = (SIZES.start() >> 10, SIZES.end() >> 20);
            return Err(wrong(format!("a recording has from {least} KiB to {most} MiB")));
        }
        let file = open_file(path, size)?;
        let map = MmapOptions::new().map_raw(&file)?;
        let read = |at: usize| word(&map, at).load(Ordering::Relaxed);
        let is_recording = || read(0) == MAGIC && read(8) == map.len() as u64;
        // Its head is written before any record. Other files can begin with zeros too.
        let is_new = || read(0) == 0 && (HEAD..map.len() - 7).step_by(8).all(|at| read(at) == 0);
        if !SIZES.contains(&map.len()) || !(is_recording() || is_new()) {
            return Err(wrong("it is not a recording of this version".into()));
        }
        let name_at = |i: usize| -> Option<String> {
            let words: [u64; NAME / 8] =
                std::array::from_fn(|word| read(NAMES_FROM + i * NAME + word * 8));
            unpack_name(&words.map(u64::to_le_bytes).concat())
        };
        let names: Vec<String> = (0..NAMES_MAX).map_while(name_at).collect();
        if let Some(other) = names.first().filter(|own| *own != short_name(node)) {
            return Err(wrong(format!("it is the recording of node {other}, not of {node}")));
        }
        let mut starts = 0;
        let rings = places(map.len());
        for (place, newest_at) in rings.iter().zip(NEWEST_AT) {
            let mut last = 0;
            for i in 0..place.slots as usize {
                let words = std::array::from_fn(|word| read(place.from + i * SLOT + word * 8));
                if let Some(slot) = Slot::read(words) {
                    last = last.max(slot.number);
                    starts = starts.max(slot.start);
                }
            }
            word(&map, newest_at).store(last, Ordering::Relaxed);
        }
        let began_ns = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos();
        let ring = Self {
            map,
            rings,
            refused_writes: AtomicU64::new(0),
            start: starts.wrapping_add(1),
            began: Instant::now(),
            began_ns: began_ns as u64,
            names: Mutex::new(names),
            _file: file,
        };
        ring.word(8).store(ring.map.len() as u64, Ordering::Relaxed);
        ring.name(node);
        ring.word(0).store(MAGIC, Ordering::Release);
        ring.write(&Entry::new(Kind::Started, [std::process::id().into(), 0, 0, 0, 0]));
        Ok(ring)
    }

    fn word(&self, at: usize) -> &AtomicU64 {
        word(&self.map, at)
    }

    /// The number of a node's name. Names have a place of their own, so that nothing overwrites them.
    pub(crate) fn name(&self, name: &str) -> u32 {
        let name = short_name(name);
        let mut names = self.names.lock().unwrap_or_else(PoisonError::into_inner);
        let at = names.iter().position(|known| known == name).unwrap_or_else(|| {
            if names.len() < NAMES_MAX {
                for (i, word) in pack_name(name).into_iter().enumerate() {
                    let at = NAMES_FROM + names.len() * NAME + i * 8;
                    self.word(at).store(word, Ordering::Relaxed);
                }
            }
            names.push(name.to_owned());
            names.len() - 1
        });
        at as u32
    }

    /// The time in nanoseconds since 1970. It never jumps while the process runs.
    pub(crate) fn now_ns(&self) -> u64 {
        self.began_ns + self.began.elapsed().as_nanos() as u64
    }

    pub(crate) fn write(&self, entry: &Entry<'_>) -> Open {
        self.write_at(self.now_ns(), entry)
    }

    /// Writes a record of something that began at `time_ns`.
    pub(crate) fn write_at(&self, time_ns: u64, entry: &Entry<'_>) -> Open {
        let Entry { kind, flag, peer, fields, text } = *entry;
        let ring = usize::from(kind.is_frequent());
        let (place, newest) = (self.rings[ring], self.word(NEWEST_AT[ring]));
        let texts = text.as_bytes().chunks(TEXT).take(TEXTS_MAX);
        let number = newest.fetch_add(1 + texts.len() as u64, Ordering::Relaxed) + 1;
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

    fn fill(&self, at: usize, slot: &Slot) {
        let [first, words @ ..] = slot.words();
        self.word(at).store(0, Ordering::Release);
        for (i, word) in words.into_iter().enumerate() {
            self.word(at + 8 + i * 8).store(word, Ordering::Relaxed);
        }
        self.word(at).store(first, Ordering::Release);
    }

    /// Adds to a record how it ended. So a request and its answer need one slot only.
    pub(crate) fn end(&self, open: Open, outcome: Outcome) {
        let words = std::array::from_fn(|i| self.word(open.at + i * 8).load(Ordering::Acquire));
        // Meanwhile, another record may have taken its place.
        let Some(mut slot) = Slot::read(words).filter(|slot| slot.number == open.number) else {
            return;
        };
        let took_ns = self.now_ns().saturating_sub(open.since_ns);
        slot.fields[3] = Ending { outcome, took_ns }.to_field();
        let first = self.word(open.at);
        if first.compare_exchange(words[0], 0, Ordering::AcqRel, Ordering::Relaxed).is_ok() {
            self.fill(open.at, &slot);
        }
    }
}

fn word(map: &MmapRaw, at: usize) -> &AtomicU64 {
    assert!(at.is_multiple_of(8) && at + 8 <= map.len());
    // SAFETY: the eight bytes are in the map, which lives as long as the reference. They are aligned, because a map begins at a page, and
    // this process accesses them only through atomics.
    unsafe { AtomicU64::from_ptr(map.as_mut_ptr().add(at).cast()) }
}

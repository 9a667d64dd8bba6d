//! A flight recorder for [OpenRaft](https://docs.rs/openraft): each node keeps its last elections, messages and states in a small file.
//! After an outage, `shardscope incident` shows what happened, from the files of all nodes.
//!
//! ```text
//! let recorder = Recorder::open("n1.flight", &id)?;
//! let raft = Raft::new(id, config, recorder.network(network), recorder.log(log_store), state_machine).await?;
//! recorder.watch(&raft);
//! ```
//!
//! It works with every runtime, and changes nothing about the network and the stores. Records go to memory, and a thread of the recorder
//! copies them to the file every 20 ms, so raft never waits for that file. They contain ids of nodes, terms, positions of entries and
//! times, but no contents.
//!
//! A feature chooses the version of OpenRaft: `openraft-0.10`, `alpha-25` to `alpha-37` (the default), or `openraft-0.9`, with `storage-v2` if the
//! application has that feature of OpenRaft.

// Times and sizes fit: 64 bits of nanoseconds last until the year 2554.
#![allow(clippy::cast_possible_truncation)]
// Without a version of OpenRaft, nothing uses the wrappers.
#![cfg_attr(not(any(feature = "alpha-25", feature = "openraft-0.9")), allow(dead_code))]

mod calls;
mod content;
mod format;
mod recording;
mod ring;
mod states;
#[cfg(feature = "alpha-25")]
mod v0_10;
#[cfg(all(feature = "openraft-0.9", not(feature = "alpha-25")))]
mod v0_9;
#[cfg(feature = "alpha-25")]
mod waiting;
mod wrappers;
mod writer;

use std::fmt::Display;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

pub use content::{Content, Members, QuorumAck, RaftState};
pub use format::{ALIVE, ASLEEP, Call, Ending, Kind, NEVER_ANSWERED, Outcome, Request, State};
pub use recording::{Gap, Record, Recording, Timestamp};
pub use wrappers::{
    RecordedBuilder, RecordedConnection, RecordedLog, RecordedMachine, RecordedNetwork,
};

use ring::{Entry, Open, Ring};

/// The size of a new file: an hour of elections, and the last 200,000 messages and batches of entries.
pub const SIZE: usize = 16 << 20;

/// The longest time between two states in a recording, while its process runs.
pub const TICK: Duration = Duration::from_millis(100);

/// The members are recorded again after so many states.
pub const STATES_PER_MEMBERS: u64 = 600;

/// Records what a node does in one raft group. Clones write to the same file.
#[derive(Clone)]
pub struct Recorder {
    /// `None` if nothing is recorded.
    shared: Option<Arc<Shared>>,
    has_error_texts: bool,
    group: Option<Arc<str>>,
}

/// What the clones of a recorder share.
struct Shared {
    ring: Arc<Ring>,
    /// The writes of clients that raft has refused since the last state.
    refused_writes: AtomicU64,
    /// Whether a log store is wrapped.
    has_log: AtomicBool,
    /// The last entry that was appended; 0 after a truncation.
    appended: AtomicU64,
    /// The last committed entry. Only the wrappers for 0.9 need it, because the metrics of that version lack it.
    #[cfg_attr(feature = "alpha-25", allow(dead_code))]
    committed: AtomicU64,
    /// It comes after the ring, so that the file is closed when it is flushed. `None` without a file.
    file: Option<FlushOnDrop>,
}

struct FlushOnDrop;

impl Drop for FlushOnDrop {
    fn drop(&mut self) {
        writer::flush();
    }
}

impl Recorder {
    /// Records into a file, which has [`SIZE`] bytes if it is new. `node` is the id of the node.
    ///
    /// # Errors
    /// If the file cannot be opened, if it is not a recording of this node, or if another process records into it. The application can go
    /// on with [`Recorder::off`].
    pub fn open(path: impl AsRef<Path>, node: impl Display) -> io::Result<Self> {
        Self::with_size(path, node, SIZE)
    }

    /// Like [`open`](Self::open), but a new file gets this size, from 64 KiB to 1 GiB. The recorder needs as much memory.
    ///
    /// # Errors
    /// As for [`open`](Self::open), and if the size is out of range.
    pub fn with_size(path: impl AsRef<Path>, node: impl Display, size: usize) -> io::Result<Self> {
        let path = path.as_ref();
        let since_1970 = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let began = Instant::now();
        let clock = Box::new(move || (since_1970 + began.elapsed()).as_nanos() as u64);
        let ring = writer::open(path, size, &node.to_string(), clock).map_err(|error| {
            io::Error::new(error.kind(), format!("cannot record into {}: {error}", path.display()))
        })?;
        Ok(Self::new(ring, Some(FlushOnDrop)))
    }

    /// Records without a file or a thread, for simulations. `bytes` are those of an earlier recording, or zeros for a new one, and `clock`
    /// tells the nanoseconds since 1970. Call [`flush`](Self::flush) every 20 ms in place of the thread.
    ///
    /// # Errors
    /// If the bytes are not a recording of this node, or if their number is out of range.
    pub fn in_memory(
        bytes: &[u8],
        node: impl Display,
        clock: impl Fn() -> u64 + Send + Sync + 'static,
    ) -> io::Result<Self> {
        Ok(Self::new(Arc::new(Ring::new(bytes, &node.to_string(), Box::new(clock))?), None))
    }

    fn new(ring: Arc<Ring>, file: Option<FlushOnDrop>) -> Self {
        let shared = Shared {
            ring,
            refused_writes: 0.into(),
            has_log: false.into(),
            appended: 0.into(),
            committed: 0.into(),
            file,
        };
        Self { shared: Some(Arc::new(shared)), ..Self::off() }
    }

    /// Records nothing.
    #[must_use]
    pub fn off() -> Self {
        Self { shared: None, has_error_texts: false, group: None }
    }

    /// Also records the texts of errors. They can contain whatever your stores write into them.
    #[must_use]
    pub fn with_error_texts(self) -> Self {
        Self { has_error_texts: true, ..self }
    }

    /// Names the raft group, for a process with several. Each group needs a recorder and a file of its own. The first 59 bytes count.
    #[must_use]
    pub fn with_group(self, name: impl Display) -> Self {
        Self { group: Some(format::short_name(&name.to_string()).into()), ..self }
    }

    /// Waits until the file has all records so far, but at most 250 ms. So does dropping the last clone, and the exit of the process.
    pub fn flush(&self) {
        match self.shared.as_deref() {
            Some(Shared { file: Some(_), .. }) => writer::flush(),
            Some(Shared { ring, .. }) => ring.note_alive(),
            None => {}
        }
    }

    /// The recording as it is now, even if its disk hangs. The bytes are those of a file, and empty if nothing is recorded.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        self.ring().map(Ring::to_bytes).unwrap_or_default()
    }

    /// Writes a record, for hosts that cannot wrap their network and their stores. [`Kind`] says what the numbers mean, and
    /// [`name`](Self::name) gives that of a `peer`.
    pub fn record(
        &self,
        kind: Kind,
        flag: u8,
        peer: u32,
        fields: [u64; 5],
        text: &str,
    ) -> OpenRecord {
        let entry = Entry { kind, flag, peer, fields, text };
        OpenRecord(self.shared.as_ref().map(|own| (Arc::clone(own), own.ring.write(&entry))))
    }

    /// The number of a node in the file.
    pub fn name(&self, node: &impl Display) -> u32 {
        self.ring().map_or(0, |ring| ring.name(&node.to_string()))
    }

    fn ring(&self) -> Option<&Ring> {
        self.shared.as_ref().map(|shared| &*shared.ring)
    }
}

/// A record of [`Recorder::record`]. If it is of something that takes time, it can still get its [`Ending`].
pub struct OpenRecord(Option<(Arc<Shared>, Open)>);

impl OpenRecord {
    /// Records that it has ended now.
    pub fn end(self, outcome: Outcome) {
        if let Some((shared, open)) = self.0 {
            shared.ring.end(open, outcome);
        }
    }
}

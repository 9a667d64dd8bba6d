//! A flight recorder for [OpenRaft](https://docs.rs/openraft). Each node keeps its recent elections, messages and
//! states in a small file. After an outage, `shardscope incident` merges the files of all nodes and shows what
//! happened.
//!
//! # Recording a node
//!
//! Open a [`Recorder`], wrap your network and your stores, and let it watch your `Raft`:
//!
//! ```no_run
//! use openraft::Raft;
//! use openraft_recorder::Recorder;
//! # use openraft::network::{NetSnapshot, RaftNetworkFactory};
//! # use openraft::storage::{RaftLogStorage, RaftStateMachine};
//! # use openraft_recorder::RecordedMachine;
//! # async fn start<C, N, L, S>(
//! #     id: C::NodeId,
//! #     config: std::sync::Arc<openraft::Config>,
//! #     network: N,
//! #     log_store: L,
//! #     state_machine: S,
//! # ) -> Result<Raft<C, RecordedMachine<S>>, Box<dyn std::error::Error>>
//! # where
//! #     C: openraft::RaftTypeConfig,
//! #     N: RaftNetworkFactory<C>,
//! #     N::Network: NetSnapshot<C, SnapshotData = S::SnapshotData>,
//! #     L: RaftLogStorage<C>,
//! #     S: RaftStateMachine<C>,
//! # {
//!
//! let recorder = Recorder::open(format!("{id}.flight"), &id)?;
//! let (log_store, state_machine) = (recorder.log(log_store), recorder.machine(state_machine));
//! let raft = Raft::new(id, config, recorder.network(network), log_store, state_machine).await?;
//! recorder.watch(&raft);
//! # Ok(raft)
//! # }
//! ```
//!
//! # Reading a recording
//!
//! To explain an outage, copy the files of all nodes into a folder named `flights`, and run
//! `shardscope incident flights`. To get that program, run `cargo install --locked --path crates/shardscope` in a clone
//! of the ShardScope repository.
//!
//! Your own tools can read a file as a [`Recording`]. [`Content`] lists everything that it can contain.
//!
//! ```no_run
//! use openraft_recorder::{Content, Recording};
//!
//! let recording = Recording::read("1.flight")?;
//! for record in &recording.records {
//!     if let Content::Vote { term, is_elected: true } = record.content() {
//!         println!("{:?} was elected in term {term}", recording.names.get(record.peer));
//!     }
//! }
//! # Ok::<(), std::io::Error>(())
//! ```
//!
//! # Features
//!
//! | OpenRaft | Features |
//! | --- | --- |
//! | 0.10.2 | `openraft-0.10` |
//! | 0.10.0-alpha.37 | `alpha-37`, the default |
//! | 0.10.0-alpha.25 to alpha.36 | `alpha-25` to `alpha-36`, without default features |
//! | 0.9.13 or a later 0.9 | `openraft-0.9`, without default features; add `storage-v2` if you use it in OpenRaft |
//!
//! Without any feature, the crate can still read recordings, and does not depend on OpenRaft.
//!
//! The recorder changes neither your version of OpenRaft nor its features, so enable `type-alias` yourself if you use
//! `openraft::alias`. If you take OpenRaft from git or from a path, list it under `[patch.crates-io]`, so that the
//! recorder uses it too. Any async runtime works, single-threaded or multi-threaded.
//!
//! # Overhead and durability
//!
//! The wrappers forward every call and every error unchanged. An append costs one allocation. With OpenRaft 0.10, so do
//! the future and the stream that its network trait requires for each replication stream and heartbeat.
//!
//! Records go to memory, and one background thread copies them to the files every 20 ms. So Raft never waits for the
//! recorder, even if its disk is full or hangs. A file never grows, and the recorder needs as much memory as the file's
//! size, which is [`SIZE`] by default.
//!
//! A normal exit waits up to 250 ms for the last records to be written. `kill -9` loses the last 20 ms, or everything
//! since the recorder's disk stopped working. A power loss also loses what the operating system has not flushed.
//!
//! A file contains node ids, terms, log indexes and times, but no entry payloads, node addresses or client requests.
//! Its format is documented in this crate's `src/format.rs`.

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

/// The default size of a new file, in bytes. It holds about an hour of elections and states, and the last 200,000
/// messages and batches of entries.
pub const SIZE: usize = 16 << 20;

/// The interval at which the Raft state is sampled.
#[doc(hidden)]
pub const TICK: Duration = Duration::from_millis(100);

/// The number of states after which the membership is recorded again.
#[doc(hidden)]
pub const STATES_PER_MEMBERS: u64 = 600;

/// Records the activity of one node in one Raft group. Clones write to the same file.
///
/// See the [crate documentation](crate) for an example.
#[derive(Clone)]
pub struct Recorder {
    /// `None` if nothing is recorded.
    shared: Option<Arc<Shared>>,
    has_error_texts: bool,
    group: Option<Arc<str>>,
}

/// The state that all clones of a recorder share.
struct Shared {
    ring: Arc<Ring>,
    /// The number of client writes that Raft has refused since the last state.
    refused_writes: AtomicU64,
    /// Whether a log store is wrapped.
    has_log: AtomicBool,
    /// The last entry that was appended; 0 after a truncation.
    appended: AtomicU64,
    /// The last committed entry. Only the wrappers for 0.9 need it, because the metrics of that version lack it.
    #[cfg_attr(feature = "alpha-25", allow(dead_code))]
    committed: AtomicU64,
    /// Declared after the ring, so that the final flush also closes the file. `None` without a file.
    file: Option<FlushOnDrop>,
}

struct FlushOnDrop;

impl Drop for FlushOnDrop {
    fn drop(&mut self) {
        writer::flush();
    }
}

impl Recorder {
    /// Opens the recording of the node with the id `node`, or creates a file of [`SIZE`] bytes.
    ///
    /// Only one process can write to a file, but others can read and copy it at any time. On Unix, the file is locked
    /// and only its owner can read it. On Windows, which is not tested, it is opened for shared reading instead.
    ///
    /// # Errors
    /// If the file cannot be opened, is not a recording of this node, or is in use by another process. To start the
    /// node anyway, use `.unwrap_or_else(|_| Recorder::off())`.
    pub fn open(path: impl AsRef<Path>, node: impl Display) -> io::Result<Self> {
        Self::with_size(path, node, SIZE)
    }

    /// Like [`open`](Self::open), but a new file gets this size, from 64 KiB to 1 GiB. The recorder needs as much
    /// memory.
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

    /// Records without a file or a thread, for simulations. `bytes` holds an earlier recording, or zeros for a new one.
    /// `clock` returns nanoseconds since the Unix epoch. Call [`flush`](Self::flush) every 20 ms in place of the
    /// thread.
    ///
    /// # Errors
    /// If `bytes` is not a recording of this node, or if its length is out of range.
    #[doc(hidden)]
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

    /// Returns a recorder that records nothing. Its wrappers only forward calls.
    #[must_use]
    pub fn off() -> Self {
        Self { shared: None, has_error_texts: false, group: None }
    }

    /// Also records error messages, which may contain application data. By default, only the failed call and the
    /// operating system's error code are recorded.
    #[must_use]
    pub fn with_error_texts(self) -> Self {
        Self { has_error_texts: true, ..self }
    }

    /// Names the Raft group, for a process that runs several. Each group needs its own recorder and file, and
    /// `shardscope incident --group` selects one. The name is truncated to 59 bytes.
    ///
    /// `shardscope incident` refuses to merge files whose group names, members or messages do not match, unless you
    /// pass `--force`. A file does not identify its cluster, so short recordings of two clusters can be mixed up if the
    /// same nodes led in the same terms. To prevent that, include the cluster's name in the group's name.
    #[must_use]
    pub fn with_group(self, name: impl Display) -> Self {
        Self { group: Some(format::short_name(&name.to_string()).into()), ..self }
    }

    /// Blocks until all records so far are written to the file, for at most 250 ms. The same happens when the last
    /// clone is dropped, and when the process exits normally.
    pub fn flush(&self) {
        match self.shared.as_deref() {
            Some(Shared { file: Some(_), .. }) => writer::flush(),
            Some(Shared { ring, .. }) => ring.note_alive(),
            None => {}
        }
    }

    /// Returns the current contents of the file from memory, so it works even if the disk hangs. The result is empty
    /// for [`Recorder::off`].
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        self.ring().map(Ring::to_bytes).unwrap_or_default()
    }

    /// Writes a raw record, for hosts that cannot wrap their network and their stores, such as ShardScope's own server.
    /// [`Kind`] defines the fields, and [`name`](Self::name) returns the index to pass as `peer`.
    #[doc(hidden)]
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

    /// Returns the index of a node in the file's table of names, and adds the node if it is new.
    #[doc(hidden)]
    pub fn name(&self, node: &impl Display) -> u32 {
        self.ring().map_or(0, |ring| ring.name(&node.to_string()))
    }

    fn ring(&self) -> Option<&Ring> {
        self.shared.as_ref().map(|shared| &*shared.ring)
    }
}

/// A handle to a record from [`Recorder::record`]. If the record describes a call or a request, the handle adds its
/// [`Ending`].
#[doc(hidden)]
pub struct OpenRecord(Option<(Arc<Shared>, Open)>);

impl OpenRecord {
    /// Records the outcome, and the time since the record was written.
    pub fn end(self, outcome: Outcome) {
        if let Some((shared, open)) = self.0 {
            shared.ring.end(open, outcome);
        }
    }
}

//! A flight recorder for [OpenRaft](openraft): each node keeps its last elections, messages and states in a small file. After an outage,
//! `shardscope incident` shows what happened, from the files of all nodes.
//!
//! ```text
//! let recorder = Recorder::open("n1.flight", &id)?;
//! let raft = Raft::new(id, config, recorder.network(network), recorder.log(log_store), state_machine).await?;
//! recorder.watch(&raft);
//! ```
//!
//! It works with every runtime. It changes nothing about the network and the stores, and writes to memory that is mapped to the file: no
//! record needs a system call, and all of them survive the process. They contain ids of nodes, terms, positions of
//! entries and times, but no contents.

// Times and sizes fit: 64 bits of nanoseconds last until the year 2554.
#![allow(clippy::cast_possible_truncation)]

mod content;
mod format;
mod log;
mod machine;
mod network;
mod recording;
mod ring;
mod watch;

use std::fmt::Display;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use openraft::alias::{CommittedLeaderIdOf, LogIdOf};
use openraft::errors::{ClientWriteError, RaftError};
use openraft::raft::ClientWriteResponse;
use openraft::storage::RaftStateMachine;
use openraft::vote::{RaftLeaderId, RaftTerm, RaftVote};
use openraft::{Raft, RaftTypeConfig};

pub use content::{Content, Members, QuorumAck, RaftState};
pub use format::{ASLEEP, Ending, Kind, NEVER_ANSWERED, Outcome, Request, State};
pub use log::RecordedLog;
pub use machine::{RecordedBuilder, RecordedMachine};
pub use network::{RecordedConnection, RecordedNetwork};
pub use recording::{Gap, Record, Recording, Timestamp};
pub use watch::{STATES_PER_MEMBERS, TICK};

use ring::{Entry, Open, Ring};

/// The size of a new file: an hour of elections, and the last 200,000 messages and batches of entries.
pub const SIZE: usize = 16 << 20;

/// Records what a node does. Clones write to the same file.
#[derive(Clone)]
pub struct Recorder {
    /// `None` if nothing is recorded.
    ring: Option<Arc<Ring>>,
    has_error_texts: bool,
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

    /// Like [`open`](Self::open), but a new file gets this size, from 64 KiB to 1 GiB.
    ///
    /// # Errors
    /// As for [`open`](Self::open), and if the size is out of range.
    pub fn with_size(path: impl AsRef<Path>, node: impl Display, size: usize) -> io::Result<Self> {
        let path = path.as_ref();
        let ring = Ring::open(path, size, &node.to_string()).map_err(|error| {
            io::Error::new(error.kind(), format!("cannot record into {}: {error}", path.display()))
        })?;
        Ok(Self { ring: Some(Arc::new(ring)), has_error_texts: false })
    }

    /// Records nothing.
    #[must_use]
    pub fn off() -> Self {
        Self { ring: None, has_error_texts: false }
    }

    /// Also records the texts of errors. They can contain whatever your stores write into them.
    #[must_use]
    pub fn with_error_texts(self) -> Self {
        Self { has_error_texts: true, ..self }
    }

    /// Records requests to other nodes, and how they end.
    pub fn network<F>(&self, factory: F) -> RecordedNetwork<F> {
        RecordedNetwork { factory, recorder: self.clone() }
    }

    /// Records votes and entries that are stored.
    pub fn log<L>(&self, store: L) -> RecordedLog<L> {
        RecordedLog { store, recorder: self.clone() }
    }

    /// Records when entries are applied, and snapshots. This changes the type of your `Raft`, and an outage can be understood without it.
    pub fn machine<S>(&self, machine: S) -> RecordedMachine<S> {
        RecordedMachine { machine, recorder: self.clone() }
    }

    /// Calls [`Raft::client_write`], and counts the writes that raft refuses. [`watch`](Self::watch) records their number, so a flood of
    /// retries does not overwrite the messages.
    ///
    /// # Errors
    /// As for [`Raft::client_write`].
    pub async fn client_write<C: RaftTypeConfig, S: RaftStateMachine<C>>(
        &self,
        raft: &Raft<C, S>,
        request: C::D,
    ) -> Result<ClientWriteResponse<C>, RaftError<C, ClientWriteError<C>>> {
        let reply = raft.client_write(request).await;
        if let Some(ring) = self.ring.as_ref().filter(|_| reply.is_err()) {
            ring.refused_writes.fetch_add(1, Ordering::Relaxed);
        }
        reply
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
        OpenRecord(self.ring.as_ref().map(|ring| (Arc::clone(ring), ring.write(&entry))))
    }

    /// The number of a node in the file.
    pub fn name(&self, node: &impl Display) -> u32 {
        self.ring.as_ref().map_or(0, |ring| ring.name(&node.to_string()))
    }

    fn write(&self, entry: &Entry<'_>) -> Pending<'_> {
        Pending(self.ring.as_ref().map(|ring| (&**ring, ring.write(entry))))
    }

    /// Writes a record of something that began at `time_ns`.
    fn write_at(&self, time_ns: u64, entry: &Entry<'_>) -> Pending<'_> {
        Pending(self.ring.as_ref().map(|ring| (&**ring, ring.write_at(time_ns, entry))))
    }

    fn now_ns(&self) -> u64 {
        self.ring.as_ref().map_or(0, |ring| ring.now_ns())
    }

    /// Records that a call has failed.
    fn note_failure(&self, what: &str, error: &dyn Display) {
        let text = if self.has_error_texts { format!("{what}: {error}") } else { what.to_owned() };
        self.write(&Entry { text: &text, ..Entry::new(Kind::Failed, [0; 5]) });
    }
}

/// A record of [`Recorder::record`]. If it is of something that takes time, it can still get its [`Ending`].
pub struct OpenRecord(Option<(Arc<Ring>, Open)>);

impl OpenRecord {
    /// Records that it has ended now.
    pub fn end(self, outcome: Outcome) {
        Pending(self.0.as_ref().map(|(ring, open)| (&**ring, *open))).end(outcome);
    }
}

/// A record that waits for its ending.
struct Pending<'a>(Option<(&'a Ring, Open)>);

impl Pending<'_> {
    fn end(&self, outcome: Outcome) {
        if let Some((ring, open)) = self.0 {
            ring.end(open, outcome);
        }
    }

    /// The call of a store has returned.
    fn returned<T, E>(&self, result: &Result<T, E>) {
        self.end(if result.is_ok() { Outcome::Done } else { Outcome::Failed });
    }
}

fn term_of_vote<V: RaftVote>(vote: &V) -> u64 {
    vote.leader_id().term().as_u64().unwrap_or(0)
}

fn index_of<C: RaftTypeConfig>(log_id: Option<&LogIdOf<C>>) -> u64 {
    log_id.map_or(0, openraft::LogId::index)
}

/// The term of a leader whose entries are committed. OpenRaft has no method for it: such an id prints as its term, or as `T3-N1`.
fn term_of_leader<C: RaftTypeConfig>(leader: &CommittedLeaderIdOf<C>) -> u64 {
    #[derive(Default)]
    struct Digits {
        term: u64,
        is_over: bool,
    }
    impl std::fmt::Write for Digits {
        fn write_str(&mut self, text: &str) -> std::fmt::Result {
            for byte in text.bytes() {
                match byte {
                    b'0'..=b'9' if !self.is_over => {
                        let digit = u64::from(byte - b'0');
                        self.term = self.term.wrapping_mul(10).wrapping_add(digit);
                    }
                    b'-' => self.is_over = true,
                    _ => {}
                }
            }
            Ok(())
        }
    }
    let mut digits = Digits::default();
    // It cannot fail: `write_str` never does.
    let _ = std::fmt::Write::write_fmt(&mut digits, format_args!("{leader}"));
    digits.term
}

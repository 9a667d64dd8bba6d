//! The background load that clients generate, and the tasks that they can be given.

use serde::{Deserialize, Serialize};

use crate::id::ClientId;
use crate::key::{Key, KeyRange};
use crate::operation::{Operation, ReadFrom, ReadPolicy};
use crate::runtime::{Rng, Time};
use crate::timeouts::Timeouts;

/// Increasing keys cross the key space in this time, and then begin again.
const SWEEP_MS: u64 = 12_000;
/// 2^64 divided by the golden ratio. As a multiplicative hash, it spreads consecutive ids evenly.
const GOLDEN_RATIO: u64 = 0x9E37_79B9_7F4A_7C15;

/// The clients' background load, and how they read.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LoadOptions {
    /// The keys that the background load uses.
    pub key_space: KeyRange,
    /// Average pause between two background operations.
    pub think_ns: u64,
    /// Share of writes among all background operations.
    pub write_percent: u8,
    /// Share of deletes among the background writes.
    pub delete_percent: u8,
    /// Share of updates among the background writes. An update reads the value, then replaces it
    /// with a compare-and-set.
    pub update_percent: u8,
    /// Share of scans among the background reads.
    pub scan_percent: u8,
    /// Maximum number of keys in a background scan.
    pub scan_keys: u64,
    /// How replicas ensure that a read is linearizable.
    pub read_policy: ReadPolicy,
    /// Which replica serves reads.
    pub read_from: ReadFrom,
    /// Number of nodes in the cluster.
    pub nodes: u16,
    /// How long a client waits for a reply.
    pub timeouts: Timeouts,
}

/// How a client chooses the keys of its background load.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum KeyPattern {
    /// At random, mostly near the middle of the key space.
    #[default]
    Random,
    /// The key is a timestamp, so all clients use the newest keys.
    Increasing,
    /// The key is a hash of an id that only increases.
    Hashed,
}

impl KeyPattern {
    /// The key of a client's task with this number, which begins now; `None` if it is drawn at random.
    pub(super) fn key(
        self,
        space: KeyRange,
        client: ClientId,
        task: u64,
        now: Time,
    ) -> Option<Key> {
        let (part, whole) = match self {
            Self::Random => return None,
            Self::Increasing => (now.as_nanos() / 1_000_000 % SWEEP_MS, SWEEP_MS.into()),
            Self::Hashed => (((client.0 << 32) + task).wrapping_mul(GOLDEN_RATIO), 1 << 64),
        };
        let at = u128::from(part) * u128::from(space.width()) / whole;
        Some(Key(space.start.0 + u64::try_from(at).ok()?))
    }
}

/// A task for a client: an operation, or a write whose value the client chooses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientTask {
    /// The key; for a scan, the first one.
    pub key: Key,
    /// What to do with the key.
    pub kind: TaskKind,
}

/// What a client does with a task's key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskKind {
    /// Exactly this operation.
    Exactly(Operation),
    /// Write a value that no client has written before.
    FreshPut,
    /// Delete the key.
    Delete,
    /// Read the key, then replace its value with a compare-and-set.
    Update,
    /// Scan from the key up to, but not including, `end`.
    Scan { end: Key },
}

impl ClientTask {
    /// A task for exactly this operation.
    pub fn exactly(key: Key, operation: Operation) -> Self {
        Self { key, kind: TaskKind::Exactly(operation) }
    }

    /// A task that writes a value that no client has written before.
    #[doc(hidden)]
    pub fn put_unique(key: Key) -> Self {
        Self { key, kind: TaskKind::FreshPut }
    }
}

impl LoadOptions {
    /// Options for a client that generates no background load, and only runs the tasks in its queue.
    #[must_use]
    pub fn manual(nodes: u16, timeouts: Timeouts) -> Self {
        Self {
            key_space: KeyRange { start: Key(0), end: Key(u64::MAX) },
            think_ns: 0,
            write_percent: 0,
            delete_percent: 0,
            update_percent: 0,
            scan_percent: 0,
            scan_keys: 1,
            read_policy: ReadPolicy::ReadIndex,
            read_from: ReadFrom::Leader,
            nodes,
            timeouts,
        }
    }

    /// Draws a background task. One in four uses any key, the others use keys near the middle of
    /// the key space.
    pub(super) fn draw(&self, rng: &mut Rng) -> ClientTask {
        let space = self.key_space;
        let width = space.width();
        let at = if rng.chance(1, 4) {
            rng.below(width)
        } else {
            // The sum of three draws has a bell-shaped distribution.
            let fifth = (width / 5).max(1);
            (width / 5 + (0..3).map(|_| rng.below(fifth)).sum::<u64>()).min(width - 1)
        };
        self.draw_for(Key(space.start.0 + at), rng)
    }

    /// Draws what a background task does with this key.
    pub(super) fn draw_for(&self, key: Key, rng: &mut Rng) -> ClientTask {
        let writes = rng.chance(u64::from(self.write_percent), 100);
        ClientTask { key, kind: if writes { self.write(rng) } else { self.read(key, rng) } }
    }

    fn write(&self, rng: &mut Rng) -> TaskKind {
        let (deletes, updates) = (u64::from(self.delete_percent), u64::from(self.update_percent));
        let drawn = rng.below(100);
        if drawn < deletes {
            TaskKind::Delete
        } else if drawn < deletes + updates {
            TaskKind::Update
        } else {
            TaskKind::FreshPut
        }
    }

    fn read(&self, key: Key, rng: &mut Rng) -> TaskKind {
        let Self { key_space, scan_percent, scan_keys, .. } = *self;
        if !rng.chance(scan_percent.into(), 100) {
            return TaskKind::Exactly(Operation::Read);
        }
        let most = scan_keys.min(key_space.end.0 - key.0);
        TaskKind::Scan { end: Key(key.0 + 1 + rng.below(most)) }
    }
}

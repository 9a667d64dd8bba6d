//! The file format of a recording, version 2. This is the reference for programs that read or write such files in other
//! languages.
//!
//! All numbers are little-endian, and a word has eight bytes. The first 4,096 bytes are the head:
//!
//! | from byte | contents |
//! | --- | --- |
//! | 0 | five words: the magic number, the size of the file, for each ring the number of its newest slot, and the XXH3 of these two numbers |
//! | 64 | 15 slots for the calls of stores that have not returned yet, each a [`Kind::SlowFlush`] with the number 1 |
//! | 1,024 | up to 48 names of nodes, with 64 bytes each; the first is that of the node itself |
//!
//! A name has its length in the first byte, then its text, and a checksum in the last four bytes: the lower half of the
//! XXH3 of the other 60.
//!
//! Two rings of slots follow, with 64 bytes each: a sixth of the space for rare records, and the rest for messages and
//! entries. So a busy minute does not overwrite the last elections. See [`Slot`], and [`Ending::to_field`] for the
//! field `d`.
//!
//! The head is written last, and a reader ignores the slots that are newer. So a slow copy of a live file shows a
//! single moment.
//!
//! Format 1 lacks the fifth word, the calls of stores, the flag [`ALIVE`], the bar between old and new voters, and the
//! name of the group. So in such a file, a hanging call shows only as Raft being stuck, and the old and new voters of a
//! joint configuration appear as one set. ShardScope's own server also records them as one set.

use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The magic number at the start of the file. Its last byte is the format version.
pub(crate) const MAGIC: u64 = u64::from_le_bytes(*b"RAFTREC2");
pub(crate) const MAGIC_1: u64 = u64::from_le_bytes(*b"RAFTREC1");
/// The size of the head.
pub(crate) const HEAD: usize = 4096;
/// Where the head has the number of the newest slot of each ring. A reader sees from it whether the end of a ring is
/// missing.
pub(crate) const NEWEST_AT: [usize; 2] = [16, 24];
pub(crate) const NEWEST_CHECK_AT: usize = 32;
/// The slots of the calls that have not returned yet.
pub(crate) const OPEN_CALLS: Place = Place { from: 64, slots: 15 };
pub(crate) const SLOT: usize = 64;
pub(crate) const NAME: usize = 64;
pub(crate) const NAMES_FROM: usize = 1024;
pub(crate) const NAMES_MAX: usize = (HEAD - NAMES_FROM) / NAME;
/// Longest name, in bytes.
pub(crate) const NAME_MAX: usize = NAME - 5;
/// The text in one slot, in bytes.
pub(crate) const TEXT: usize = 40;
/// The maximum number of text slots that follow a record.
pub(crate) const TEXTS_MAX: usize = 8;
/// The range of valid file sizes, in bytes.
pub(crate) const SIZES: std::ops::RangeInclusive<usize> = 1 << 16..=1 << 30;

/// In a [`Kind::State`]: the node is not the leader, or no majority has answered it yet.
#[doc(hidden)]
pub const NEVER_ANSWERED: u32 = u32::MAX;
/// In a [`Kind::State`]: the leader sends nothing, because its group is idle.
#[doc(hidden)]
pub const ASLEEP: u32 = u32::MAX - 1;
/// The flag of a [`Kind::State`] that only shows that the process is alive. The recorder's own thread writes it while
/// no state is recorded.
#[doc(hidden)]
pub const ALIVE: u8 = 8;

/// Declares an enum that is stored as a number.
macro_rules! stored {
    ($(#[$about:meta])* $name:ident { $($(#[$doc:meta])* $value:ident = $number:literal,)+ }) => {
        $(#[$about])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[repr(u8)]
        pub enum $name {
            $($(#[$doc])* $value = $number,)+
        }

        impl $name {
            /// Decodes a stored number.
            #[doc(hidden)]
            #[must_use]
            pub fn from_number(number: u8) -> Option<Self> {
                match number {
                    $($number => Some(Self::$value),)+
                    _ => None,
                }
            }
        }
    };
}

stored! {
    /// The type of a raw record. `a` to `e` are its fields, `peer` is another node, and `flag` depends on the type.
    #[doc(hidden)]
    Kind {
        /// The process started. `a`: its id.
        Started = 1,
        /// Ten times a second, and at each change: the state of raft. `flag`: see [`State`]; `peer`: the leader that it
        /// knows; `a`: term; `b`: last entry; `c`: last committed entry; `d`: last applied entry; `e`: in the lower
        /// half, for a leader, how many microseconds ago a majority had answered it, and in the upper half, how many
        /// entries were not on the disk yet. The lower half is [`NEVER_ANSWERED`] or [`ASLEEP`] if there is no such
        /// time.
        State = 2,
        /// A vote is stored. `flag`: 1 if its leader was elected; `peer`: for whom; `a`: term; `d`: see [`Ending`].
        Vote = 3,
        /// Entries are appended. `flag`: 1 if the next record belongs to the same call, and tells how it ended; `a`:
        /// term; `b`: the first one; `c`: the last one; `d`: see [`Ending`].
        Append = 4,
        /// The log was truncated. `b`: the last entry that remains.
        Truncated = 5,
        /// The log was purged. `b`: the last entry that was removed.
        Purged = 6,
        /// Entries are applied. `a`: term; `b`: the first one; `c`: the last one; `d`: see [`Ending`].
        Applied = 7,
        /// A request to another node. `flag`: see [`Request`]; `peer`: the target; `a`: term; `b`: the entry before
        /// those that it carries; `c`: the last entry that it carries; `d`: see [`Ending`]; `e`: last committed entry.
        Exchange = 8,
        /// A snapshot was taken. `b`: its last entry; `d`: see [`Ending`].
        SnapshotBuilt = 9,
        /// A snapshot of the leader was installed. `b`: its last entry; `d`: see [`Ending`].
        SnapshotInstalled = 10,
        /// The membership. It is repeated once a minute, so that the ring always has it. `b`: a number that grows with
        /// each change, such as the index of its entry; `c`: the longest time in milliseconds that this node waits for
        /// its leader before it campaigns, or 0 if it never does; `d`: its heartbeat interval in milliseconds, or 0
        /// without heartbeats; `e`: 1 if the calls of the log store are recorded. Text: the positions of the voters'
        /// names, those of the learners' names, and the name of the group, if it has one: `0,1,2;3;accounts`. In a
        /// joint configuration, a bar separates the old voters from the new ones: `0,1,2|0,1,3`.
        Members = 11,
        /// A store call failed, or Raft stopped with an error. The text has the reason.
        Failed = 12,
        /// Continues the text of the previous slot. `flag`: its length; `peer`: its position.
        Text = 13,
        /// A call of a store took more than 50 ms, or has not returned. `flag`: see [`Call`], or 0 for a flush of the
        /// disk, which may be that of another group; `d`: see [`Ending`].
        SlowFlush = 14,
        /// Raft has refused client writes since the last state. `a`: their number.
        RefusedWrites = 15,
    }
}

impl Kind {
    /// Whether it is in the larger ring.
    pub(crate) fn is_frequent(self) -> bool {
        matches!(self, Self::Append | Self::Applied | Self::Exchange | Self::RefusedWrites)
    }
}

stored! {
    /// A node's Raft role, or the reason why it has none.
    State {
        /// Replicates the log, but does not vote.
        Learner = 1,
        /// Follows a leader.
        Follower = 2,
        /// Requests votes.
        Candidate = 3,
        /// Leads the group.
        Leader = 4,
        /// Raft was shut down, or has failed.
        Stopped = 5,
        /// The process is running, but has no replica of this group.
        Absent = 6,
        /// The process is running, and Raft is about to start.
        Starting = 7,
    }
}

stored! {
    /// A call to a log store or a state machine.
    #[non_exhaustive]
    Call {
        /// Appends entries to the log.
        Append = 1,
        /// Stores a vote.
        SaveVote = 2,
        /// Stores the id of the last committed entry.
        SaveCommitted = 3,
        /// Truncates the end of the log.
        Truncate = 4,
        /// Purges the beginning of the log.
        Purge = 5,
        /// Reads entries.
        ReadEntries = 6,
        /// Reads the vote, the committed entry or the bounds of the log, or creates a log reader.
        ReadLogState = 7,
        /// Applies entries.
        Apply = 8,
        /// Reads the id of the last applied entry.
        ReadAppliedState = 9,
        /// Builds a snapshot, in a separate task.
        BuildSnapshot = 10,
        /// Receives and installs a snapshot.
        InstallSnapshot = 11,
        /// Reads the current snapshot, or creates a snapshot builder.
        GetSnapshot = 12,
    }
}

impl Call {
    /// Whether the call goes to the log store rather than the state machine.
    #[doc(hidden)]
    #[must_use]
    pub fn is_of_log(self) -> bool {
        (self as u8) < Self::Apply as u8
    }

    /// Returns `the log store` or `the state machine`.
    #[doc(hidden)]
    #[must_use]
    pub fn store(self) -> &'static str {
        if self.is_of_log() { "the log store" } else { "the state machine" }
    }

    /// Describes the call as a verb phrase, such as `append entries`. Method names would not do, because they differ
    /// between versions of OpenRaft.
    #[doc(hidden)]
    #[must_use]
    pub fn action(self) -> &'static str {
        match self {
            Self::Append => "append entries",
            Self::SaveVote => "save a vote",
            Self::SaveCommitted => "save the committed index",
            Self::Truncate => "truncate the log",
            Self::Purge => "purge the log",
            Self::ReadEntries => "read entries",
            Self::ReadLogState | Self::ReadAppliedState => "read its state",
            Self::Apply => "apply entries",
            Self::BuildSnapshot => "build a snapshot",
            Self::InstallSnapshot => "install a snapshot",
            Self::GetSnapshot => "provide a snapshot",
        }
    }
}

stored! {
    /// The type of a request to another node.
    Request {
        /// Requests a vote.
        Vote = 1,
        /// Requests a pre-vote.
        PreVote = 2,
        /// Carries log entries. Without entries, it is a heartbeat.
        Append = 3,
        /// Carries a snapshot.
        Snapshot = 4,
        /// Transfers the leadership.
        Transfer = 5,
    }
}

/// The outcome and the duration of a request or a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ending {
    /// How it ended.
    pub outcome: Outcome,
    /// How long it took, in nanoseconds.
    pub took_ns: u64,
}

stored! {
    /// How a request or a call ended.
    Outcome {
        /// It succeeded.
        Done = 1,
        /// The peer rejected the request.
        Refused = 2,
        /// The request timed out, or the sender stopped waiting for it.
        TimedOut = 3,
        /// The peer was unreachable.
        Unreachable = 4,
        /// It failed for another reason.
        Failed = 5,
    }
}

impl Ending {
    const TIME: u64 = (1 << 56) - 1;

    /// Encodes the field `d` of a record: the outcome in the upper byte, and the duration in nanoseconds in the rest.
    /// The field is 0 until the request or the call has ended.
    pub(crate) fn to_field(self) -> u64 {
        self.took_ns.clamp(1, Self::TIME) | (self.outcome as u64) << 56
    }

    pub(crate) fn from_field(field: u64) -> Option<Self> {
        let outcome = Outcome::from_number((field >> 56) as u8)?;
        Some(Self { outcome, took_ns: field & Self::TIME })
    }
}

/// One slot, as eight words:
///
/// | word | from its lowest bits on |
/// | --- | --- |
/// | 0 | `start` (16 bits), and the upper 48 bits of the XXH3 of the other words, with `start` as its seed |
/// | 1 | the time in nanoseconds since 1970 |
/// | 2 | `kind`, `flag` and `peer` (8 bits each; the peer 255 is nobody), and `number` (40 bits) |
/// | 3 to 7 | the fields `a` to `e` |
///
/// A slot that is half written has a wrong checksum, and counts as empty.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Slot {
    /// The sequence number in its ring, starting at 1.
    pub(crate) number: u64,
    pub(crate) time_ns: u64,
    pub(crate) kind: Kind,
    pub(crate) flag: u8,
    /// Counts the starts of the node's process.
    pub(crate) start: u16,
    pub(crate) peer: u32,
    pub(crate) fields: [u64; 5],
}

/// The checksum bits of a slot's first word. There are enough of them to catch damage even among billions of slots.
const CHECKSUM: u64 = u64::MAX << 16;

impl Slot {
    /// The slot as it is stored.
    pub(crate) fn words(&self) -> [u64; 8] {
        let [a, b, c, d, e] = self.fields;
        let head = u64::from(self.kind as u8)
            | u64::from(self.flag) << 8
            | u64::from(self.peer.min(u8::MAX.into())) << 16
            | self.number << 24;
        let first = first_word(self.start, &[self.time_ns, head, a, b, c, d, e]);
        [first, self.time_ns, head, a, b, c, d, e]
    }

    /// The record in a slot; `None` if it is empty, damaged or half written.
    pub(crate) fn read([first, words @ ..]: [u64; 8]) -> Option<Self> {
        let [time_ns, head, fields @ ..] = words;
        let (number, start) = (head >> 24, first as u16);
        if number == 0 || first != first_word(start, &words) {
            return None;
        }
        Some(Self {
            number,
            time_ns,
            kind: Kind::from_number(head as u8)?,
            flag: (head >> 8) as u8,
            start,
            peer: u32::from((head >> 16) as u8),
            fields,
        })
    }
}

fn first_word(start: u16, words: &[u64; 7]) -> u64 {
    let bytes = words.map(u64::to_le_bytes);
    u64::from(start) | xxh3_64_with_seed(bytes.as_flattened(), start.into()) & CHECKSUM
}

/// The checksum of the numbers of the newest slots.
pub(crate) fn newest_check(newest: [u64; 2]) -> u64 {
    xxh3_64_with_seed(newest.map(u64::to_le_bytes).as_flattened(), 0)
}

/// Where a ring begins, and its number of slots.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Place {
    pub(crate) from: usize,
    pub(crate) slots: u64,
}

impl Place {
    /// The byte offset of the record with this number.
    pub(crate) fn of(self, number: u64) -> usize {
        self.from + ((number - 1) % self.slots) as usize * SLOT
    }
}

/// The two rings of a file with this size: that of rare records, and that of frequent ones.
pub(crate) fn places(size: usize) -> [Place; 2] {
    let slots = (size - HEAD) / SLOT;
    let rare = slots / 6;
    [
        Place { from: HEAD, slots: rare as u64 },
        Place { from: HEAD + rare * SLOT, slots: (slots - rare) as u64 },
    ]
}

/// Truncates a name to the length that the file can store.
pub(crate) fn short_name(name: &str) -> &str {
    &name[..name.floor_char_boundary(NAME_MAX)]
}

/// A name as it is stored.
pub(crate) fn pack_name(name: &str) -> [u64; NAME / 8] {
    let length = short_name(name).len();
    let mut bytes = [0; NAME];
    bytes[0] = length as u8;
    bytes[1..=length].copy_from_slice(&name.as_bytes()[..length]);
    let check = xxh3_64_with_seed(&bytes[..NAME - 4], 0) as u32;
    bytes[NAME - 4..].copy_from_slice(&check.to_le_bytes());
    to_words(&bytes)
}

/// The name in these bytes; `None` if there is none, or it is damaged.
pub(crate) fn unpack_name(bytes: &[u8]) -> Option<String> {
    let length = usize::from(*bytes.first()?);
    let name = std::str::from_utf8(bytes.get(1..=length)?).ok()?;
    let is_whole = length > 0 && length <= NAME_MAX && pack_name(name) == to_words(bytes);
    is_whole.then(|| name.to_owned())
}

/// Decodes little-endian words. Panics if `bytes` is too short.
pub(crate) fn to_words<const N: usize>(bytes: &[u8]) -> [u64; N] {
    std::array::from_fn(|i| {
        let mut word = [0; 8];
        word.copy_from_slice(&bytes[i * 8..i * 8 + 8]);
        u64::from_le_bytes(word)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn slot() -> Slot {
        let fields = [7, 100, 120, 0, 99];
        let (kind, flag) = (Kind::Exchange, Request::Append as u8);
        Slot {
            number: 5,
            time_ns: 1_700_000_000_000_000_000,
            kind,
            flag,
            start: 2,
            peer: 1,
            fields,
        }
    }

    #[test]
    fn a_slot_reads_as_it_was_written() {
        assert_eq!(Slot::read(slot().words()), Some(slot()));
        assert_eq!(Slot::read([0; 8]), None);
    }

    #[test]
    fn no_single_wrong_bit_passes() {
        for bit in 0..512 {
            let mut words = slot().words();
            words[bit / 64] ^= 1 << (bit % 64);
            assert_eq!(Slot::read(words), None, "bit {bit}");
        }
    }

    #[test]
    fn names_read_as_they_were_written() {
        let bytes = |name: &str| pack_name(name).map(u64::to_le_bytes).concat();
        assert_eq!(unpack_name(&bytes("frankfurt-1")).as_deref(), Some("frankfurt-1"));
        assert_eq!(unpack_name(&bytes(&"ü".repeat(40))), Some("ü".repeat(29)));
        assert_eq!(unpack_name(&[0; NAME]), None);
        let mut damaged = bytes("frankfurt-1");
        damaged[3] += 1;
        assert_eq!(unpack_name(&damaged), None);
    }
}

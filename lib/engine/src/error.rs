//! Errors as values. Each text tells people what is wrong and what to do.
//!
//! A bug is not an error: it panics with the reason why it cannot happen.

use crate::id::{NodeId, ShardId};
use crate::key::{Key, KeyRange};

/// Why a run cannot be started, replayed or advanced.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// An option is out of range.
    #[error("the options are invalid: {0}")]
    Options(String),
    /// A recording cannot be read.
    #[error("this recording cannot be read: {0}")]
    Recording(String),
    /// Another build made the recording, in a format that this build cannot read.
    #[error(
        "this recording was made with {recorded}, but this build is {ours}: open it with the build \
         that made it"
    )]
    Version {
        /// The build that made the recording.
        recorded: String,
        /// This build.
        ours: String,
    },
    /// A command of a recording was refused in the replay.
    #[error("command {position} of the recording, at {time_ns} ns, was refused: {reason}")]
    Replay {
        /// The command's number, from 1.
        position: usize,
        /// The command's time.
        time_ns: u64,
        /// Why it was refused.
        reason: CommandError,
    },
    /// The run has no branch with this id.
    #[error("branch {0} does not exist or was deleted")]
    NoSuchBranch(u32),
    /// A line of a script is invalid, or its command was refused.
    #[error("{0}")]
    Script(#[from] ScriptError),
    /// A condition did not become true in time.
    #[error("{what} did not happen within {limit_ms} ms of virtual time{}{state}", if state.is_empty() { "" } else { ": " })]
    TimedOut {
        /// The condition.
        what: String,
        /// The time limit.
        limit_ms: u64,
        /// The state of the cluster at the limit.
        state: String,
    },
}

/// Why a command was refused. A refused command changes nothing and is not recorded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CommandError {
    /// The node does not exist. The second id is the last node.
    #[error("there is no node {0}: the nodes are n1 to {1}")]
    NoSuchNode(NodeId, NodeId),
    /// A command in the past needs a new branch, and the run has the maximum number of branches.
    #[error(
        "a command in the past starts a new branch, and there are already {0}: delete a branch first"
    )]
    TooManyBranches(usize),
    /// The shard does not exist. The text lists the shards.
    #[error("there is no shard {0}: the shards are {1}")]
    NoSuchShard(ShardId, String),
    /// The node must be up for this command.
    #[error("{0} is not up: restart or resume it first")]
    NotUp(NodeId),
    /// The node must be down to be restarted.
    #[error("{0} is not down: only a crashed node can be restarted")]
    NotDown(NodeId),
    /// The node must be paused to be resumed.
    #[error("{0} is not paused")]
    NotPaused(NodeId),
    /// The message is not in flight.
    #[error("message {0} is not in flight: it was delivered or lost")]
    NoSuchMessage(u64),
    /// A value exceeds its limit.
    #[error("{what} must be at most {limit}, not {value}")]
    TooMuch {
        /// The name of the value.
        what: String,
        /// The value.
        value: u64,
        /// Its limit.
        limit: u64,
    },
    /// A title or a caption is too long.
    #[error("{what} can have at most {limit} characters, and this one has {length}")]
    TooLong {
        /// `a title` or `a caption`.
        what: &'static str,
        /// Its number of characters.
        length: usize,
        /// The limit.
        limit: usize,
    },
    /// A link needs two different nodes.
    #[error("{0} has no link to itself: name two nodes")]
    SameNode(NodeId),
    /// The split key would leave one of the two shards empty.
    #[error(
        "{key} cannot split {shard} {range}: choose a key from {} to {}",
        range.start.0 + 1,
        range.last()
    )]
    SplitKey {
        /// The split key.
        key: Key,
        /// The shard.
        shard: ShardId,
        /// The shard's range.
        range: KeyRange,
    },
    /// The shard has a single key.
    #[error("{0} holds a single key and cannot be split")]
    TooSmall(ShardId),
    /// The key is outside the key space.
    #[error("key {0} is outside the key space {1}")]
    KeyOutside(Key, KeyRange),
    /// The scan covers no key.
    #[error("a scan from {start} up to {end} holds no key: name an end above the start")]
    ScanBackwards {
        /// The first key.
        start: Key,
        /// The key after the last one.
        end: Key,
    },
    /// The target of a leader transfer has no voting replica.
    #[error("{1} holds no voting replica of {0}: only a voter can lead")]
    NotAVoter(ShardId, NodeId),
    /// The command needs placement, which is down.
    #[error("placement is down: restart it first")]
    PlacementDown,
    /// Placement must be down to be restarted.
    #[error("placement is not down: only after a crash can it be restarted")]
    PlacementUp,
    /// The move would leave the shard without a quorum.
    #[error(
        "{shard} would lose its quorum: of its {voters} new voters, {lost} cannot be reached: \
         restart or reconnect them first, or choose other nodes"
    )]
    NoQuorum {
        /// The shard.
        shard: ShardId,
        /// How many voters the shard would have.
        voters: usize,
        /// The voters that placement has not heard from lately.
        lost: String,
    },
    /// The target of a leader transfer is not live.
    #[error("placement has not heard from {1} lately: only a live node can lead {0}")]
    NotLive(ShardId, NodeId),
    /// The phase does not exist.
    #[error("there is no phase {0}: the phases are 1 to 4")]
    NoSuchPhase(u8),
    /// The phases run one after the other.
    #[error("phase {asked} cannot run now: {reason}")]
    PhaseOrder {
        /// The phase.
        asked: u8,
        /// Why it cannot run.
        reason: String,
    },
    /// The command is not possible in the cluster's current state. The text says why.
    #[error("{0}")]
    NotNow(String),
    /// The recording is full.
    #[error("this run has {0} commands, the most that a recording holds: start a new run")]
    TooManyCommands(usize),
}

impl CommandError {
    /// The error for a command that the application does not support.
    #[must_use]
    pub fn not_here() -> Self {
        Self::NotNow("this application has no such command".into())
    }

    /// Refuses a value above its limit. `what` is the name of the value.
    ///
    /// # Errors
    /// [`TooMuch`](Self::TooMuch).
    pub fn check(what: &str, value: u64, limit: u64) -> Result<(), Self> {
        if value <= limit { Ok(()) } else { Err(Self::TooMuch { what: what.into(), value, limit }) }
    }
}

/// A mistake in a script.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {reason}")]
pub struct ScriptError {
    /// The line number, from 1.
    pub line: u32,
    /// What is wrong and how to correct it.
    pub reason: String,
}

impl ScriptError {
    /// The command of this line was refused.
    #[must_use]
    pub fn refused(line: u32, why: &CommandError) -> Self {
        Self { line, reason: why.to_string() }
    }
}

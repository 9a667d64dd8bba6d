//! The faults that a run can have.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A fault, or the end of one.
///
/// Nodes are numbered from 1 in the order of their ids: first the initial members, then the joining nodes. The crate's
/// documentation says [how crashes affect files](crate#crashes-and-files).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fault {
    /// The node crashes, as with `kill -9`. With [`Simulation::power_loss`](crate::Simulation::power_loss), it also
    /// loses what it has not flushed.
    Crash(u16),
    /// The crashed node restarts from its disk.
    Restart(u16),
    /// All links between this node and the other nodes are cut.
    Isolate(u16),
    /// All messages from the first node to the second are lost.
    Cut(u16, u16),
    /// Each link between nodes loses this many messages per thousand. It duplicates the same share, and can reorder
    /// messages.
    LoseMessages(u16),
    /// The faults of all links end.
    HealLinks,
    /// `SlowDisk(node, ms)`: each flush on the node's disk takes `ms` milliseconds.
    SlowDisk(u16, u16),
    /// The node is paused, as with `SIGSTOP`. Its clock keeps running.
    Pause(u16),
    /// The paused node resumes.
    Resume(u16),
    /// `MoveClock(node, ms)`: the node's clock is set `ms` milliseconds ahead.
    MoveClock(u16, u16),
    /// The node becomes a learner, unless it is the last voter.
    Demote(u16),
    /// The node becomes a voter. A new node first starts and is added as a learner.
    Join(u16),
    /// The current leader is isolated from the other nodes. Clients still reach it, so it appends entries that are
    /// truncated later.
    IsolateLeader,
    /// The next node that truncates its log crashes during that call, or soon after it. It restarts by itself.
    CrashAtTruncation,
    /// One of the node's next file operations fails: a read, a write, a change of length or a flush.
    ///
    /// A write fails with `ENOSPC`, and a read or a flush with `EIO`. If the stores return the error or panic, the node
    /// restarts. A pending error survives a crash, so it can occur while the stores are reopened.
    ///
    /// In a [world](crate::Simulation::world) with `errors_in`, the error waits until the node makes that call.
    FailFile(u16),
    /// When a node with files next installs a snapshot, one of its next file operations fails.
    FailSnapshot,
    /// `FillDisk(node, bytes)`: the node's disk has room for only `bytes` more bytes, so the last write that fits may
    /// be partial.
    ///
    /// If the stores return the error or panic, the node keeps restarting until the disk has room again.
    FillDisk(u16, u16),
    /// The node's full disk has room again.
    FreeDisk(u16),
    /// `CrashIn(call, steps)`: the next node that makes this call crashes after `steps` steps of it, and restarts by
    /// itself.
    ///
    /// A step is a change or a flush of a file or, in a store without files, a wait. If the call has fewer steps, the
    /// node crashes as soon as the call completes.
    CrashIn(StoreCall, u16),
    /// The next node that makes this call crashes once its log store has acknowledged one more entry. It restarts by
    /// itself.
    CrashAfter(StoreCall),
}

/// A call that changes a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum StoreCall {
    /// The log store saves a vote.
    SaveVote,
    /// The log store appends entries. The call is complete when the store acknowledges them.
    Append,
    /// The log store removes the end of the log.
    Truncate,
    /// The log store removes the start of the log.
    Purge,
    /// The state machine applies entries.
    Apply,
    /// The state machine builds a snapshot.
    BuildSnapshot,
    /// The state machine installs a snapshot from the leader.
    InstallSnapshot,
    /// An [`Append`](Self::Append) whose entries include a membership.
    AppendMembership,
    /// An [`Apply`](Self::Apply) whose entries include a membership.
    ApplyMembership,
    /// A node that restarts opens its stores, and reads them. Its first start does not count.
    Open,
}

impl StoreCall {
    /// Describes this call in a report, as in "the next node that saves a vote".
    pub(crate) fn action(self) -> &'static str {
        match self {
            Self::SaveVote => "saves a vote",
            Self::Append => "appends entries",
            Self::Truncate => "truncates its log",
            Self::Purge => "purges its log",
            Self::Apply => "applies entries",
            Self::BuildSnapshot => "builds a snapshot",
            Self::InstallSnapshot => "installs a snapshot",
            Self::AppendMembership => "appends a membership",
            Self::ApplyMembership => "applies a membership",
            Self::Open => "reopens its stores",
        }
    }

    /// Maps a call with a membership to the plain `Append` or `Apply`.
    pub(crate) fn general(self) -> Self {
        match self {
            Self::AppendMembership => Self::Append,
            Self::ApplyMembership => Self::Apply,
            other => other,
        }
    }
}

impl Fault {
    /// The nodes that this fault names.
    pub(crate) fn nodes(&self) -> Vec<u16> {
        match *self {
            Self::Crash(node)
            | Self::Restart(node)
            | Self::Isolate(node)
            | Self::SlowDisk(node, _)
            | Self::Pause(node)
            | Self::Resume(node)
            | Self::MoveClock(node, _)
            | Self::Demote(node)
            | Self::Join(node)
            | Self::FailFile(node)
            | Self::FillDisk(node, _)
            | Self::FreeDisk(node) => vec![node],
            Self::Cut(from, to) => vec![from, to],
            Self::LoseMessages(_)
            | Self::HealLinks
            | Self::IsolateLeader
            | Self::CrashAtTruncation
            | Self::CrashIn(..)
            | Self::CrashAfter(_)
            | Self::FailSnapshot => Vec::new(),
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Crash(node) => write!(f, "crash node {node}"),
            Self::Restart(node) => write!(f, "restart node {node}"),
            Self::Isolate(node) => write!(f, "isolate node {node}"),
            Self::Cut(from, to) => write!(f, "cut the link from node {from} to node {to}"),
            Self::LoseMessages(permille) => {
                write!(f, "lose {permille} of 1,000 messages")
            }
            Self::HealLinks => f.write_str("heal all links"),
            Self::SlowDisk(node, ms) => write!(f, "let each flush of node {node} take {ms} ms"),
            Self::Pause(node) => write!(f, "pause node {node}"),
            Self::Resume(node) => write!(f, "resume node {node}"),
            Self::MoveClock(node, ms) => {
                write!(f, "set the clock of node {node} forward by {ms} ms")
            }
            Self::Demote(node) => write!(f, "make node {node} a learner"),
            Self::Join(node) => write!(f, "make node {node} a voter"),
            Self::IsolateLeader => f.write_str("isolate the leader"),
            Self::CrashAtTruncation => {
                f.write_str("crash the next node that removes entries from its log")
            }
            Self::FailFile(node) => write!(f, "let a file operation of node {node} fail"),
            Self::FailSnapshot => {
                f.write_str("let a file operation fail when a node installs a snapshot")
            }
            Self::FillDisk(node, bytes) => {
                write!(f, "fill the disk of node {node}, except for {bytes} bytes")
            }
            Self::FreeDisk(node) => write!(f, "free the disk of node {node}"),
            Self::CrashIn(call, 0) => write!(
                f,
                "crash the next node that {}, at the first step of that call or at its end",
                call.action()
            ),
            Self::CrashIn(call, steps) => {
                let (action, noun) = (call.action(), if *steps == 1 { "step" } else { "steps" });
                write!(
                    f,
                    "crash the next node that {action}, after {steps} {noun} of that call or at its end"
                )
            }
            Self::CrashAfter(call) => {
                write!(f, "crash the next node that {}, after its next append", call.action())
            }
        }
    }
}

/// A fault, and the time at which it is injected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimedFault {
    /// Milliseconds since the start of the run.
    pub at_ms: u64,
    /// The fault.
    pub fault: Fault,
}

impl fmt::Display for TimedFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "at {:>5} ms  {}", self.at_ms, self.fault)
    }
}

/// The latest time of a fault: an hour.
pub(crate) const FAULT_MAX_MS: u64 = 3_600_000;

//! Faults, and the random plan of a run.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use shardscope_runtime::runtime::{Rng, Runtime, WakeOrder};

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
}

impl StoreCall {
    /// Describes this call in a report, as in "the next node that saves a vote".
    fn action(self) -> &'static str {
        match self {
            Self::SaveVote => "saves a vote",
            Self::Append => "appends entries",
            Self::Truncate => "truncates its log",
            Self::Purge => "purges its log",
            Self::Apply => "applies entries",
            Self::BuildSnapshot => "builds a snapshot",
            Self::InstallSnapshot => "installs a snapshot",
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

/// The Rust source of a call to [`Simulation::repeat`](crate::Simulation::repeat) with these faults.
pub(crate) fn repeat_call(seed: u64, faults: &[TimedFault]) -> String {
    let pair = |TimedFault { at_ms, fault }: &TimedFault| match fault {
        Fault::CrashIn(call, steps) => {
            format!("({at_ms}, Fault::CrashIn(StoreCall::{call:?}, {steps}))")
        }
        Fault::CrashAfter(call) => format!("({at_ms}, Fault::CrashAfter(StoreCall::{call:?}))"),
        _ => format!("({at_ms}, Fault::{fault:?})"),
    };
    let pairs: Vec<String> = faults.iter().map(pair).collect();
    format!("repeat({seed}, &[{}]).unwrap()", pairs.join(", "))
}

/// The interval in which random faults begin, in milliseconds. They all end soon after it.
pub(crate) const FAULTS: std::ops::Range<u64> = 1_000..6_000;
const FAULTS_END_MS: u64 = 8_000;
/// The latest time of a fault: an hour.
pub(crate) const FAULT_MAX_MS: u64 = 3_600_000;

/// When all faults of a plan end. A fault after the usual end gets as much time as the last random one.
pub(crate) fn faults_end(plan: &[TimedFault]) -> Duration {
    let last_ms = plan.iter().map(|timed| timed.at_ms.min(FAULT_MAX_MS)).max();
    let late_ms = last_ms.filter(|ms| *ms > FAULTS_END_MS);
    Duration::from_millis(late_ms.map_or(FAULTS_END_MS, |ms| ms + FAULTS_END_MS - FAULTS.end))
}

/// The number of crashes per run that wait for one of these calls. Crashes at random times would seldom hit them.
const CRASHES_IN_CALLS: usize = 4;
const CRASHED_CALLS: [StoreCall; 8] = {
    use StoreCall::{Append, Apply, BuildSnapshot, InstallSnapshot, Purge, SaveVote};
    [
        SaveVote,
        Append,
        Purge,
        Apply,
        BuildSnapshot,
        InstallSnapshot,
        InstallSnapshot,
        InstallSnapshot,
    ]
};

/// The faults of a run, each followed by its end. The nodes after the first `members` join during the run.
pub(crate) fn random_plan(seed: u64, members: u16, nodes: u16) -> Vec<TimedFault> {
    let rng = &mut Runtime::new(seed, WakeOrder::Fifo).rng("faults", &[]);
    let join = |node| TimedFault {
        at_ms: FAULTS.start + rng.below(FAULTS.end - FAULTS.start),
        fault: Fault::Join(node),
    };
    let mut plan: Vec<TimedFault> = (members + 1..=nodes).map(join).collect();
    let mut at_ms = FAULTS.start;
    while at_ms < FAULTS.end {
        let mut node = || u16::try_from(rng.below(members.into())).unwrap_or(0) + 1;
        let (one, other) = (node(), node());
        // Half of the faults end before the nodes elect another leader.
        let lasts_ms = if rng.chance(1, 2) { 5 + rng.below(120) } else { 50 + rng.below(1_500) };
        let (fault, end) = match rng.below(26) {
            0..8 => (Fault::Crash(one), Some(Fault::Restart(one))),
            8..11 => (Fault::Isolate(one), Some(Fault::HealLinks)),
            11 | 12 if one != other => (Fault::Cut(one, other), Some(Fault::HealLinks)),
            11..15 => (Fault::LoseMessages(50), Some(Fault::HealLinks)),
            15..17 => (Fault::SlowDisk(one, 40), Some(Fault::SlowDisk(one, 1))),
            17 => (Fault::Pause(one), Some(Fault::Resume(one))),
            18 if members > 2 => (Fault::Demote(one), Some(Fault::Join(one))),
            24.. => {
                // Most stores read their files only when they start.
                plan.push(TimedFault { at_ms, fault: Fault::FailFile(one) });
                at_ms += 100;
                (Fault::Crash(one), Some(Fault::Restart(one)))
            }
            20.. => (Fault::IsolateLeader, Some(Fault::HealLinks)),
            _ => (Fault::MoveClock(one, 300), None),
        };
        plan.push(TimedFault { at_ms, fault });
        let mut ends_ms = at_ms + lasts_ms;
        if fault == Fault::IsolateLeader {
            // Until the others have elected another leader and it has got requests too.
            ends_ms += 600;
            plan.push(TimedFault { at_ms: ends_ms, fault: crash_at(rng, StoreCall::Truncate) });
            at_ms = ends_ms;
        }
        plan.extend(end.map(|fault| TimedFault { at_ms: ends_ms, fault }));
        at_ms += 20 + rng.below(700);
    }
    let mut time = || FAULTS.start + rng.below(FAULTS.end - FAULTS.start);
    plan.push(TimedFault { at_ms: time(), fault: Fault::FailSnapshot });
    let filled_ms = time();
    let node = u16::try_from(rng.below(members.into())).unwrap_or(0) + 1;
    // Often, the last record that fits is cut off.
    let bytes = u16::try_from(rng.below(2_000)).unwrap_or(0);
    let lasts_ms = 50 + rng.below(400);
    plan.push(TimedFault { at_ms: filled_ms, fault: Fault::FillDisk(node, bytes) });
    plan.push(TimedFault { at_ms: filled_ms + lasts_ms, fault: Fault::FreeDisk(node) });
    for _ in 0..CRASHES_IN_CALLS {
        let at_ms = FAULTS.start + rng.below(FAULTS.end - FAULTS.start);
        let call = CRASHED_CALLS[rng.index(CRASHED_CALLS.len())];
        plan.push(TimedFault { at_ms, fault: crash_at(rng, call) });
    }
    plan.sort_by_key(|timed| timed.at_ms);
    plan
}

/// A crash in this call, or soon after it.
pub(crate) fn crash_at(rng: &mut Rng, call: StoreCall) -> Fault {
    // Most calls have a few steps, and some have one for each entry.
    let steps = [4, 4, 12, 64][rng.index(4)];
    match rng.below(6) {
        0 => Fault::CrashAfter(call),
        1 | 2 if call == StoreCall::Truncate => Fault::CrashAfter(call),
        _ => Fault::CrashIn(call, rng.below(steps) as u16),
    }
}

//! Faults, and the random plan of a run.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use shardscope_runtime::runtime::{Rng, Runtime, WakeOrder};

/// A fault, or its end. Nodes are numbered from 1 in the order of their ids, the initial members first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fault {
    /// The node's process ends. With power loss, so does what was not flushed.
    Crash(u16),
    /// The node starts from its disk.
    Restart(u16),
    /// The node cannot reach the others, nor they it.
    Isolate(u16),
    /// All messages from one node to another are lost.
    Cut(u16, u16),
    /// So many of a thousand messages are lost on each link, and as many are duplicated or overtaken.
    LoseMessages(u16),
    /// All links work again.
    HealLinks,
    /// Each flush of the node's disk takes so many milliseconds.
    SlowDisk(u16, u16),
    /// The node stands still. Its clock goes on.
    Pause(u16),
    /// The node goes on.
    Resume(u16),
    /// The node's clock is set forward by so many milliseconds.
    MoveClock(u16, u16),
    /// The node becomes a learner.
    Demote(u16),
    /// The node becomes a voter. If it is new, it starts, and is a learner first.
    Join(u16),
    /// The current leader and the others cannot reach each other. It still gets requests, whose entries are removed later.
    IsolateLeader,
    /// The next node that removes the end of its log crashes meanwhile, or soon after. It restarts by itself.
    CrashAtTruncation,
    /// One of the next file operations of the node fails: a read, a write or a flush. If its stores return the error or
    /// panic, the node restarts.
    FailFile(u16),
    /// One of the next writes or flushes fails of the node that next installs a snapshot.
    FailSnapshot,
    /// The node's disk becomes full: it takes only so many more bytes. While its stores return the error or panic, the
    /// node restarts again and again.
    FillDisk(u16, u16),
    /// The node's disk has room again.
    FreeDisk(u16),
    /// The next node that makes this call crashes in it, after so many steps. A step is a change or a flush of a file; for stores
    /// without files, it is a wait. If the call has fewer steps, the node crashes as soon as the call is complete. It restarts by
    /// itself.
    CrashIn(StoreCall, u16),
    /// The next node that makes this call crashes when its log store has acknowledged one more entry. It restarts by itself.
    CrashAfter(StoreCall),
}

/// A call that changes a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum StoreCall {
    /// The log store saves a vote.
    SaveVote,
    /// It appends entries. The call is complete when it acknowledges them.
    Append,
    /// It removes the end of the log.
    Truncate,
    /// It removes the start of the log.
    Purge,
    /// The state machine applies entries.
    Apply,
    /// It builds a snapshot.
    BuildSnapshot,
    /// It installs a snapshot of the leader.
    InstallSnapshot,
}

impl StoreCall {
    /// What a node does that makes this call.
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
    /// The nodes that it names.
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

/// A fault at a time of the run.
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

/// The call of [`Simulation::repeat`](crate::Simulation::repeat) for these faults, as Rust.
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

/// During this part of a run, faults begin. All end soon after it.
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

/// So many crashes of a run wait for one of these calls. Random times would seldom hit them.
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

//! The random faults of a run, and how it is recorded. This is the truth against which the analysis is judged.

use shardscope_runtime::runtime::{Rng, Runtime, WakeOrder};

/// When the last files are copied.
pub(crate) const END_MS: u64 = 14_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Crash,
    /// A crash, after which the stores are empty.
    Wipe,
    Pause,
    /// Raft is shut down, and the process keeps running until the fault ends.
    Shutdown,
    /// `append` fails. The process is restarted when the fault ends.
    FullDisk,
    StuckAppend,
    StuckSaveCommitted,
    /// `append` returns, and its callback comes late.
    StuckFlush,
    SlowAppend,
    StuckApply,
    Isolate,
    /// Messages to this node are lost.
    Cut(u16),
    /// Messages to all nodes are delayed by this many milliseconds.
    Delay(u64),
    /// A third of the messages to all nodes are lost.
    Lose,
    /// The node is ordered to call an election.
    Elect,
    /// The leader hands over to the node.
    Transfer,
    /// The node is removed from the group, for good.
    Remove,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Fault {
    pub(crate) node: u16,
    pub(crate) kind: Kind,
    pub(crate) from_ms: u64,
    pub(crate) to_ms: u64,
}

impl Fault {
    pub(crate) fn is(&self, node: u16, kind: Kind, at_ms: u64) -> bool {
        (self.node, self.kind) == (node, kind) && (self.from_ms..self.to_ms).contains(&at_ms)
    }

    /// Whether it loses or delays messages from one node to another.
    pub(crate) fn hits_link(&self, from: u16, to: u16) -> bool {
        match self.kind {
            Kind::Isolate => [from, to].contains(&self.node),
            Kind::Cut(other) => (self.node, other) == (from, to),
            Kind::Delay(_) | Kind::Lose => self.node == from,
            _ => false,
        }
    }
}

/// When a node restarts at `to_ms`, it finds its file as it was at `from_ms`. At 0, the file is empty.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LostRecords {
    pub(crate) node: u16,
    pub(crate) from_ms: u64,
    pub(crate) to_ms: u64,
}

#[derive(Debug)]
pub(crate) struct Plan {
    pub(crate) seed: u64,
    pub(crate) nodes: u16,
    pub(crate) heartbeat_ms: u64,
    pub(crate) has_pre_vote: bool,
    pub(crate) has_writes: bool,
    pub(crate) writes_until_ms: u64,
    pub(crate) faults: Vec<Fault>,
    pub(crate) lost_records: Vec<LostRecords>,
    /// By how much the clock of each node is ahead.
    pub(crate) offsets_ms: Vec<u64>,
    /// By how much the clock of the second node is set back while it is down.
    pub(crate) set_back_ms: u64,
    /// When the file of each node is copied; `None` if it is missing.
    pub(crate) copied_ms: Vec<Option<u64>>,
    /// Whether the files keep only what format 1 has.
    pub(crate) is_format_1: bool,
    /// Whether they keep what `Recorder::machine` adds.
    pub(crate) has_machine: bool,
}

impl Plan {
    pub(crate) fn new(seed: u64) -> Self {
        let rng = &mut Runtime::new(seed, WakeOrder::Fifo).rng("plan", &[]);
        let nodes = if rng.chance(1, 4) { 5 } else { 3 };
        let mut faults: Vec<Fault> = Vec::new();
        for _ in 0..=rng.below(3) {
            let fault = random_fault(rng, nodes);
            // A process has at most one such fault at a time.
            let is_fate =
                |kind| matches!(kind, Kind::Crash | Kind::Pause | Kind::Shutdown | Kind::FullDisk);
            let collides = |other: &Fault| {
                other.node == fault.node
                    && is_fate(other.kind)
                    && other.from_ms < fault.to_ms + 500
                    && fault.from_ms < other.to_ms + 500
            };
            faults.extend((!is_fate(fault.kind) || !faults.iter().any(collides)).then_some(fault));
        }
        // A blackout.
        if rng.chance(1, 20) {
            let from_ms = 3_000 + rng.below(2_000);
            let crash = |node| Fault {
                node,
                kind: Kind::Crash,
                from_ms: from_ms + rng.below(60),
                to_ms: from_ms + 500 + rng.below(3_000),
            };
            faults = (1..=nodes).map(crash).collect();
        }
        // Together with other faults, it would lose committed entries, and OpenRaft would panic.
        if let Some(wipe) = faults.iter().find(|fault| fault.kind == Kind::Wipe) {
            faults = vec![*wipe];
        }
        let (mut skew_ms, apart_ms) = (rng.below(2) * 3_000, u64::from(rng.chance(1, 4)) * 3_000);
        let mut copied_ms: Vec<_> =
            (0..nodes).map(|_| Some(END_MS - rng.below(apart_ms + 50))).collect();
        if rng.chance(1, 10) {
            copied_ms[rng.index(nodes.into())] = None;
            // Clocks are aligned by the leader's requests. Without its file, the analysis says that times may be wrong.
            skew_ms = 0;
        }
        Self {
            seed,
            nodes,
            heartbeat_ms: [50, 100, 200][rng.index(3)],
            has_pre_vote: rng.chance(1, 2),
            has_writes: rng.chance(5, 6),
            writes_until_ms: END_MS,
            faults,
            lost_records: Vec::new(),
            offsets_ms: (0..nodes).map(|_| rng.below(skew_ms + 1)).collect(),
            set_back_ms: skew_ms * 5 * rng.below(2),
            copied_ms,
            is_format_1: rng.chance(1, 4),
            has_machine: rng.chance(1, 2),
        }
    }

    pub(crate) fn has(&self, node: u16, kind: Kind, at_ms: u64) -> bool {
        self.faults.iter().any(|fault| fault.is(node, kind, at_ms))
    }

    /// The faults that are active at some time between `from_ms` and `to_ms`.
    pub(crate) fn during(&self, from_ms: u64, to_ms: u64) -> impl Iterator<Item = &Fault> + Clone {
        self.faults.iter().filter(move |fault| fault.from_ms <= to_ms && from_ms < fault.to_ms)
    }
}

fn random_fault(rng: &mut Rng, nodes: u16) -> Fault {
    // The first node leads at first.
    let any =
        |rng: &mut Rng| 1 + u16::try_from(rng.below(nodes.into())).expect("there are few nodes");
    let node = if rng.chance(1, 3) { 1 } else { any(rng) };
    let kind = match rng.below(21) {
        0..3 => Kind::Crash,
        3 => Kind::Wipe,
        4 | 5 => Kind::Pause,
        6 => Kind::Shutdown,
        7 => Kind::FullDisk,
        8 => Kind::StuckAppend,
        9 => Kind::StuckSaveCommitted,
        10 => Kind::StuckFlush,
        11 => Kind::SlowAppend,
        12 => Kind::StuckApply,
        13 | 14 => Kind::Isolate,
        15 | 16 => Kind::Cut((node + any(rng) % (nodes - 1)) % nodes + 1),
        17 => Kind::Delay(30 + rng.below(500)),
        18 => Kind::Elect,
        19 => Kind::Lose,
        _ => Kind::Remove,
    };
    let from_ms = 2_000 + rng.below(6_000);
    let length_ms = match rng.below(6) {
        0 => 30 + rng.below(400),
        1 if kind != Kind::Wipe => END_MS,
        _ => 400 + rng.below(4_000),
    };
    Fault { node, kind, from_ms, to_ms: from_ms + length_ms }
}

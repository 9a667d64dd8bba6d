//! The faults of a run.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::ChangeMembers;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use shardscope_runtime::event::EventKind;
use shardscope_runtime::id::NodeId;
use shardscope_runtime::runtime::Owner;
use shardscope_runtime::traffic::{LinkFaults, Traffic};

use super::{Cluster, Node, Parts};
use crate::SimulatedConfig;
use crate::fault::Fault;
use shardscope_runtime::runtime::nanos;

/// One of so many file operations fails.
const FILE_OPERATIONS: u64 = 30;
const FILE_READS: u64 = 6;
/// How long a node is down after a crash that is part of another fault.
const DOWN: Duration = Duration::from_millis(100);
/// How long a run's own membership change waits for an answer before it asks again.
const CHANGE_MAX: Duration = Duration::from_secs(2);

impl<C, D, L, S> Cluster<C, D, L, S>
where
    C: SimulatedConfig,
    D: 'static,
    L: RaftLogStorage<C>,
    S: RaftStateMachine<C>,
{
    /// Carries out a fault, and records it.
    pub(crate) fn apply(&self, fault: Fault) {
        // All others have an event of their own.
        if let Fault::Demote(_)
        | Fault::Join(_)
        | Fault::FailFile(_)
        | Fault::FailSnapshot
        | Fault::CrashAtTruncation = fault
        {
            self.observer().trace.record(EventKind::Noted { text: fault.to_string() });
        }
        self.carry_out(fault);
    }

    pub(super) fn set_flush_latency(&self, node: &Node<C, D, S>, latency: Duration) {
        if node.records.flush_latency.replace(latency) != latency {
            let flush_latency_ns = nanos(latency);
            let node = node.records.node;
            self.observer().trace.record(EventKind::DiskSlowed { node, flush_latency_ns });
        }
    }

    pub(super) fn set_node_clock(&self, node: NodeId, offset_ns: i64, drift_ppm: i32) {
        self.observer().trace.record(EventKind::ClockSet { node, offset_ns, drift_ppm });
        self.runtime().set_clock(node.0, offset_ns, drift_ppm);
    }

    fn carry_out(&self, fault: Fault) {
        let Parts { wire, .. } = &self.0.parts;
        let (runtime, trace) = (self.runtime(), &self.observer().trace);
        let count = u16::try_from(self.0.nodes.len()).unwrap_or(u16::MAX);
        let pairs = (1..=count).flat_map(|a| (1..=count).map(move |b| (a, b)));
        let pairs = pairs.filter(|(a, b)| a != b);
        let cut = |from, to| wire.cut(Traffic::between(NodeId(from), NodeId(to)));
        match fault {
            Fault::Crash(node) => self.stop(node),
            Fault::Restart(node) if self.node(node).has_started.get() => self.start(node),
            // It has not joined yet.
            Fault::Restart(_) => {}
            Fault::Isolate(node) => {
                for (from, to) in pairs.filter(|(a, b)| *a == node || *b == node) {
                    cut(from, to);
                }
            }
            Fault::Cut(from, to) => {
                cut(from, to);
            }
            Fault::LoseMessages(permille) => {
                let lossy = LinkFaults {
                    loss_permille: permille,
                    duplicate_permille: permille,
                    reorder_ns: 5_000_000,
                };
                pairs.for_each(|(from, to)| wire.set_lossy(NodeId(from), NodeId(to), lossy));
            }
            Fault::HealLinks => wire.heal(),
            Fault::SlowDisk(node, ms) => {
                self.set_flush_latency(self.node(node), Duration::from_millis(ms.into()));
            }
            Fault::Pause(node) => {
                runtime.pause_node(node);
                if self.node(node).is_up.get() && !self.node(node).is_paused.replace(true) {
                    trace.record(EventKind::NodePaused { node: NodeId(node) });
                }
            }
            Fault::Resume(node) => {
                runtime.resume_node(node);
                if self.node(node).is_paused.replace(false) {
                    trace.record(EventKind::NodeResumed { node: NodeId(node) });
                }
            }
            Fault::MoveClock(node, ms) => {
                self.set_node_clock(NodeId(node), i64::from(ms) * 1_000_000, 0);
            }
            Fault::Demote(node) => self.change_voter(node, false),
            Fault::Join(node) => self.change_voter(node, true),
            Fault::IsolateLeader => {
                if let Some(leader) = self.current_leader() {
                    self.carry_out(Fault::Isolate(self.position(&leader)));
                }
            }
            Fault::FailFile(node) => {
                let mut rng = runtime.rng("file failure", &[runtime.now().as_nanos()]);
                // Most stores read only when they open, so a read fails in the next start.
                let is_read = rng.chance(1, 2);
                let count = if is_read { FILE_READS } else { FILE_OPERATIONS };
                let after = u32::try_from(rng.below(count)).unwrap_or_default();
                self.node(node).records.calls.failure.plan(after, is_read);
            }
            Fault::CrashAtTruncation => self.observer().crashes_at_truncation.set(true),
            Fault::FailSnapshot => self.observer().fails_at_install.set(true),
            Fault::FillDisk(node, bytes) => {
                let state = self.node(node);
                state.records.fill_disk(bytes.into());
                if state.records.files.exist() && !state.is_disk_full.replace(true) {
                    trace.record(EventKind::DiskFilled { node: NodeId(node) });
                }
            }
            Fault::FreeDisk(node) => {
                self.node(node).records.free_disk();
                if self.node(node).is_disk_full.replace(false) {
                    trace.record(EventKind::DiskFreed { node: NodeId(node) });
                }
            }
        }
    }

    /// Ends all faults.
    pub(crate) fn recover_all(&self) {
        self.observer().trace.record(EventKind::Noted { text: "all faults end".into() });
        self.observer().crashes_at_truncation.set(false);
        self.observer().fails_at_install.set(false);
        self.carry_out(Fault::HealLinks);
        for node in 1..=u16::try_from(self.0.nodes.len()).unwrap_or(u16::MAX) {
            self.carry_out(Fault::Resume(node));
            self.carry_out(Fault::SlowDisk(node, 1));
            self.node(node).records.hold_disk(false);
            self.carry_out(Fault::FreeDisk(node));
            self.carry_out(Fault::Restart(node));
        }
    }

    /// Crashes what is to crash after the last step.
    pub(crate) fn end_step(&self) {
        self.crash_at_truncation();
        for (node, state) in (1..).zip(&self.0.nodes) {
            let has_panicked = &state.records.calls.has_panicked;
            // A load is much faster than a swap, and this runs at every step.
            if has_panicked.load(Ordering::Relaxed) && has_panicked.swap(false, Ordering::Relaxed) {
                self.apply(Fault::Crash(node));
                let (cluster, runtime) = (self.clone(), self.runtime());
                let restart = move || cluster.apply(Fault::Restart(node));
                runtime.at(runtime.now() + DOWN, Owner::WORLD, restart);
            }
        }
    }

    /// Crashes a node that begins to remove the end of its log, if it is to crash then.
    fn crash_at_truncation(&self) {
        let Some(NodeId(node)) = self.observer().truncating.take() else { return };
        let runtime = self.runtime();
        let mut rng = runtime.rng("truncation", &[runtime.now().as_nanos()]);
        // Before the call returns, or when the log store has acknowledged the entries that follow.
        let after = if rng.chance(1, 2) { rng.below(1_000) } else { rng.below(20_000) };
        let crashes = runtime.now() + Duration::from_micros(after);
        let at = |time, fault| {
            let cluster = self.clone();
            runtime.at(time, Owner::WORLD, move || cluster.apply(fault));
        };
        at(crashes, Fault::Crash(node));
        at(crashes + DOWN, Fault::Restart(node));
    }

    /// Makes a node a voter or a learner, as soon as a leader can do it.
    fn change_voter(&self, node: u16, is_voter: bool) {
        self.0.changes.update(|changes| changes + 1);
        let cluster = self.clone();
        self.runtime().spawn(Owner::WORLD, async move {
            let id = cluster.0.parts.nodes[usize::from(node) - 1].0.clone();
            let is_new = usize::from(node) > cluster.0.parts.member_count;
            while is_new && cluster.add_learner(id.clone(), CHANGE_MAX).await.is_err() {}
            let ids = BTreeSet::from([id]);
            let change = match is_voter {
                true => ChangeMembers::AddVoterIds(ids),
                false => ChangeMembers::RemoveVoters(ids),
            };
            while cluster.change_members(change.clone(), CHANGE_MAX).await.is_err() {}
            cluster.0.changes.update(|changes| changes - 1);
        });
    }
}

//! The faults of a run.

use std::time::Duration;

use shardscope_runtime::event::EventKind;
use shardscope_runtime::id::NodeId;
use shardscope_runtime::runtime::{Owner, nanos};
use shardscope_runtime::traffic::{LinkFaults, Traffic};

use super::{Group, Sockets};
use crate::fault::{Fault, StoreCall};
use crate::message::MemberChange;
use crate::stores::FLUSH;

/// The number of upcoming file operations, or reads, from which the failing one is chosen.
const FILE_OPERATIONS: u64 = 30;
const FILE_READS: u64 = 6;
/// The timeout of each attempt at a membership change that is part of a run's faults.
const CHANGE_MAX: Duration = Duration::from_secs(2);

impl Group {
    /// Injects a fault, and records it.
    pub(crate) fn apply(&self, fault: Fault) {
        // All other faults record their own event.
        if let Fault::Demote(_)
        | Fault::Join(_)
        | Fault::FailFile(_)
        | Fault::FailSnapshot
        | Fault::CrashIn(..)
        | Fault::CrashAfter(_)
        | Fault::CrashAtTruncation = fault
        {
            self.observer().trace.record(EventKind::Noted { text: fault.to_string() });
        }
        self.carry_out(fault);
    }

    pub(crate) fn set_flush_latency(&self, node: u16, latency: Duration) {
        if self.node(node).stores.disk.latency.replace(latency) != latency {
            let (node, flush_latency_ns) = (NodeId(node), nanos(latency));
            self.observer().trace.record(EventKind::DiskSlowed { node, flush_latency_ns });
        }
    }

    /// Blocks or unblocks the flushes of a node. Returns whether anything changed.
    pub(crate) fn hold_disk(&self, node: u16, is_held: bool) -> bool {
        let (changes, node) = (self.node(node).stores.disk.hold(is_held), NodeId(node));
        match is_held {
            _ if !changes => {}
            true => self.observer().trace.record(EventKind::DiskHeld { node }),
            false => self.observer().trace.record(EventKind::DiskReleased { node }),
        }
        changes
    }

    pub(crate) fn set_node_clock(&self, node: NodeId, offset_ns: i64, drift_ppm: i32) {
        self.observer().trace.record(EventKind::ClockSet { node, offset_ns, drift_ppm });
        self.runtime().set_clock(node.0, offset_ns, drift_ppm);
    }

    fn carry_out(&self, fault: Fault) {
        let (wire, call_faults) = (&self.0.wire, &self.0.call_faults);
        let (runtime, trace) = (self.runtime(), &self.observer().trace);
        let count = self.setup().node_count();
        let pairs = (1..=count).flat_map(|a| (1..=count).map(move |b| (a, b)));
        let pairs = pairs.filter(|(a, b)| a != b);
        let cut = |from, to| wire.cut(Traffic::between(NodeId(from), NodeId(to)));
        match fault {
            Fault::Crash(node) => self.stop_node(node),
            Fault::Restart(node) if self.node(node).has_started() => self.start_node(node),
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
                self.set_flush_latency(node, Duration::from_millis(ms.into()));
            }
            Fault::Pause(node) => {
                if self.node(node).is_up.get() && !self.node(node).is_paused.replace(true) {
                    runtime.pause_node(node);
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
            Fault::Demote(node) => {
                self.node(node).was_demoted.set(true);
                self.change_voter(node, false);
            }
            Fault::Join(node) => self.change_voter(node, true),
            Fault::IsolateLeader => {
                if let Some(leader) = self.leader() {
                    self.carry_out(Fault::Isolate(leader));
                }
            }
            Fault::FailFile(node) if call_faults.errors_in.is_some() => {
                self.node(node).stores.await_error();
            }
            Fault::FailFile(node) => {
                let mut rng = runtime.rng("file failure", &[runtime.now().as_nanos()]);
                // Most stores read only when they open, so a read fails in the next start.
                let is_read = rng.chance(1, 2);
                let count = if is_read { FILE_READS } else { FILE_OPERATIONS };
                let after = u32::try_from(rng.below(count)).unwrap_or_default();
                self.node(node).stores.host.files.plan_failure(after, is_read);
            }
            Fault::CrashAtTruncation => {
                let mut rng = runtime.rng("truncation", &[runtime.now().as_nanos()]);
                let steps = [4, 4, 12, 64][rng.index(4)];
                self.carry_out(match rng.below(6) {
                    0..3 => Fault::CrashAfter(StoreCall::Truncate),
                    _ => Fault::CrashIn(StoreCall::Truncate, rng.below(steps) as u16),
                });
            }
            Fault::CrashIn(..) | Fault::CrashAfter(_) => {
                call_faults.crashes.borrow_mut().push(fault);
            }
            Fault::FailSnapshot => call_faults.fails_at_install.set(true),
            Fault::FillDisk(node, bytes) => {
                let (state, files) = (self.node(node), &self.node(node).stores.host.files);
                files.set_room(Some(bytes.into()));
                if files.exist() && !state.is_disk_full.replace(true) {
                    trace.record(EventKind::DiskFilled { node: NodeId(node) });
                }
            }
            Fault::FreeDisk(node) => {
                self.node(node).stores.host.files.set_room(None);
                if self.node(node).is_disk_full.replace(false) {
                    trace.record(EventKind::DiskFreed { node: NodeId(node) });
                }
            }
        }
    }

    /// Ends all faults.
    pub(crate) fn recover_all(&self) {
        self.observer().trace.record(EventKind::Noted { text: "all faults end".into() });
        self.0.call_faults.crashes.take();
        self.0.call_faults.fails_at_install.set(false);
        self.0.sockets.iter().for_each(Sockets::end_faults);
        self.carry_out(Fault::HealLinks);
        for node in 1..=self.setup().node_count() {
            self.carry_out(Fault::Resume(node));
            self.set_flush_latency(node, FLUSH);
            self.hold_disk(node, false);
            self.node(node).stores.end_faults();
            self.carry_out(Fault::FreeDisk(node));
            self.carry_out(Fault::Restart(node));
        }
    }

    /// Makes a node a voter or a learner, as soon as a leader can do it.
    fn change_voter(&self, node: u16, is_voter: bool) {
        self.0.changes.update(|changes| changes + 1);
        let group = self.clone();
        self.runtime().spawn(Owner::WORLD, async move {
            let change = async |change| group.change_members(change, CHANGE_MAX).await;
            let is_new = node > group.setup().member_count();
            while is_new && !change(MemberChange::AddLearner(node)).await {}
            let step =
                if is_voter { MemberChange::Promote(node) } else { MemberChange::Demote(node) };
            // The last voter is never demoted.
            let is_last = || {
                let status = group.leader().and_then(|leader| group.status(leader));
                status.is_some_and(|status| status.members.voters == [[node]])
            };
            while !is_last() && !change(step.clone()).await {}
            group.0.changes.update(|changes| changes - 1);
        });
    }
}

//! The commands that inject faults into nodes, disks and clocks.

use std::time::Duration;

use super::Cluster;
use super::operator::POSTPONED_MAX;
use crate::command::Command;
use crate::error::CommandError;
use crate::medium::Stall;
use shardscope_core::event::{EventKind, Origin, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::node::{FaultError, Node, NodeStatus};
use shardscope_core::traffic::Endpoint;
use shardscope_engine::link_commands;

/// Refuses a command that does not fit the current state.
pub(super) fn not_now(text: String) -> Result<(), CommandError> {
    Err(CommandError::NotNow(text))
}

impl Cluster {
    /// Begins or ends a fault. The network handles faults of links and messages.
    #[expect(clippy::too_many_lines, reason = "it names every command")]
    pub(super) fn inject(&self, command: &Command) -> Result<(), CommandError> {
        match *command {
            Command::Elect { node, shard }
            | Command::PreVote { node, shard }
            | Command::HoldApply { node, shard }
            | Command::ReleaseApply { node, shard }
                if self.can_postpone(node, shard) =>
            {
                self.postponed_faults.borrow_mut().push((node, command.clone()));
                Ok(())
            }
            Command::Crash { node } => self.crash(node),
            Command::Restart { node } => self.restart(node),
            Command::Pause { node } => self.running_node(node).map(Node::pause),
            Command::Resume { node } => self.resume(node),
            Command::Elect { shard, node } => self.elect(shard, node, false),
            Command::PreVote { shard, node } => self.elect(shard, node, true),
            Command::HoldTimers => self.hold_timers(true),
            Command::ReleaseTimers => self.hold_timers(false),
            Command::HoldApply { node, shard } => self.hold_apply(node, shard, true),
            Command::ReleaseApply { node, shard } => self.hold_apply(node, shard, false),
            Command::SlowDisk { node, flush_latency_ns } => self.slow_disk(node, flush_latency_ns),
            Command::HoldDisk { node } => self.hold_disk(node, true),
            Command::ReleaseDisk { node } => self.hold_disk(node, false),
            Command::FillDisk { node } => self.fill_disk(node, true),
            Command::FreeDisk { node } => self.fill_disk(node, false),
            Command::LoseDisk { node } => self.lose_disk(node),
            Command::BackUp => {
                self.back_up();
                Ok(())
            }
            Command::RestoreDisk { node } => self.restore_disk(node),
            Command::RestorePlacement => self.restore_placement(),
            Command::LosePlacement => {
                self.replace_placement_disk(None);
                Ok(())
            }
            Command::FlipBit { node, shard } => self.flip_bit(node, shard),
            Command::SetClock { node, offset_ns, drift_ppm } => {
                self.set_clock(node, offset_ns, drift_ppm)
            }
            Command::CrashPlacement => self.crash_placement(),
            Command::RestartPlacement => self.restart_placement(),
            Command::Isolate { .. }
            | Command::Separate { .. }
            | Command::Cut(_)
            | Command::Hold(_)
            | Command::Release(_)
            | Command::HealLink(_)
            | Command::SlowLink { .. }
            | Command::LossyLink { .. }
            | Command::CutOff { .. }
            | Command::Reconnect { .. }
            | Command::Heal
            | Command::HealNode { .. }
            | Command::DropMessage { .. }
            | Command::DelayMessage { .. }
            | Command::DuplicateMessage { .. }
            | Command::ReleaseMessage { .. } => {
                link_commands::carry_out(&self.wire, self.options.nodes, command)
                    .unwrap_or_else(|| Err(CommandError::not_here()))
            }
            // These are no faults. With a wildcard, a new fault would compile without any effect.
            Command::Drain { .. }
            | Command::Undrain { .. }
            | Command::Split { .. }
            | Command::Merge { .. }
            | Command::Move { .. }
            | Command::TransferLeader { .. }
            | Command::Write { .. }
            | Command::Read { .. }
            | Command::Delete { .. }
            | Command::CompareAndSet { .. }
            | Command::Scan { .. }
            | Command::Client { .. }
            | Command::Load { .. }
            | Command::Phase { .. }
            | Command::NextPhase
            | Command::Luck { .. }
            | Command::Title { .. }
            | Command::Say { .. }
            | Command::Mark => Err(CommandError::not_here()),
        }
    }

    /// Whether a fault of this replica can wait until its node has checked its disk.
    fn can_postpone(&self, id: NodeId, shard: ShardId) -> bool {
        let postponed = self.postponed_faults.borrow();
        let is_starting =
            |node: &Node| node.stored_replicas().iter().any(|it| it.address.shard == shard);
        postponed.len() < POSTPONED_MAX
            && (self.running_node(id).is_ok_and(is_starting)
                || postponed.iter().any(|it| it.0 == id))
    }

    /// Injects the postponed faults of the replicas that have started.
    pub(crate) fn inject_postponed(&self) {
        let is_due =
            |(id, _): &mut (NodeId, Command)| self.running_node(*id).is_ok_and(Node::has_started);
        let due: Vec<_> = self.postponed_faults.borrow_mut().extract_if(.., is_due).collect();
        // The replica may have turned out to be an old copy.
        due.iter().for_each(|(_, command)| drop(self.inject(command)));
    }

    fn crash(&self, id: NodeId) -> Result<(), CommandError> {
        let node = self.node(id)?;
        if node.status() == NodeStatus::Down {
            return Err(CommandError::NotUp(id));
        }
        if node.status() == NodeStatus::Paused {
            self.runtime.resume_node(id.0);
        }
        self.postponed_faults.borrow_mut().retain(|it| it.0 != id);
        node.crash();
        Ok(())
    }

    /// Crashes a node, unless it is down.
    pub(super) fn stop(&self, id: NodeId) {
        drop(self.crash(id));
    }

    fn restart(&self, id: NodeId) -> Result<(), CommandError> {
        let node = self.node(id)?;
        if node.status() != NodeStatus::Down {
            return Err(CommandError::NotDown(id));
        }
        self.connections.restart(Endpoint::Node(id));
        node.start(Origin::Restart, |_| false);
        Ok(())
    }

    fn resume(&self, id: NodeId) -> Result<(), CommandError> {
        let node = self.node(id)?;
        if node.status() != NodeStatus::Paused {
            return Err(CommandError::NotPaused(id));
        }
        node.resume();
        Ok(())
    }

    fn crash_placement(&self) -> Result<(), CommandError> {
        if !self.placement.is_up() {
            return Err(CommandError::PlacementDown);
        }
        self.placement.crash();
        Ok(())
    }

    fn restart_placement(&self) -> Result<(), CommandError> {
        if self.placement.is_up() {
            return Err(CommandError::PlacementUp);
        }
        self.connections.restart(Endpoint::Placement);
        self.placement.restart();
        self.end_interrupted_requests();
        Ok(())
    }

    /// Refuses a command that needs placement while it is down.
    pub(crate) fn check_placement_up(&self) -> Result<(), CommandError> {
        if self.placement.is_up() { Ok(()) } else { Err(CommandError::PlacementDown) }
    }

    fn check_not_absorbed(&self, shard: ShardId) -> Result<(), CommandError> {
        if self.placement.is_absorbed(shard) { self.shard(shard).map(drop) } else { Ok(()) }
    }

    fn elect(&self, shard: ShardId, node: NodeId, pre_vote: bool) -> Result<(), CommandError> {
        self.check_not_absorbed(shard)?;
        let lease_ms = self.options.election_timeout_ms.1;
        let lease = Duration::from_millis(lease_ms);
        let hears_leader = self.running_replica(node, shard).is_some_and(|it| {
            it.raft.is_some_and(|it| it.role == Role::Follower && it.leader.is_some())
                && it.since_leader_message.is_some_and(|silence| silence < lease)
        });
        if pre_vote && hears_leader {
            return not_now(format!(
                "{node} has heard from its leader within the lease, so OpenRaft holds no pre-vote: cut it off, and wait {lease_ms} ms"
            ));
        }
        self.running_node(node)?.elect(shard, pre_vote).map_err(|why| refusal(why, shard, node))
    }

    pub(crate) fn holds_timers(&self) -> bool {
        self.nodes.iter().any(Node::holds_timers)
    }

    fn hold_timers(&self, hold: bool) -> Result<(), CommandError> {
        if self.holds_timers() == hold {
            return not_now(format!(
                "the timers are {} held",
                if hold { "already" } else { "not" }
            ));
        }
        self.nodes.iter().for_each(|node| node.hold_timers(hold));
        self.trace.record(match hold {
            true => EventKind::TimersHeld {},
            false => EventKind::TimersReleased {},
        });
        Ok(())
    }

    fn hold_apply(&self, node: NodeId, shard: ShardId, hold: bool) -> Result<(), CommandError> {
        // A frozen copy outlives its shard on a node that lags.
        if hold {
            self.check_not_absorbed(shard)?;
        }
        self.running_node(node)?.hold_apply(shard, hold).map_err(|why| refusal(why, shard, node))
    }

    fn slow_disk(&self, id: NodeId, flush_latency_ns: u64) -> Result<(), CommandError> {
        let node = self.node(id)?;
        CommandError::check("flush_latency_ns", flush_latency_ns, Command::DELAY_MAX_NS)?;
        self.medium(node).set_latency(Duration::from_nanos(flush_latency_ns));
        self.trace.record(EventKind::DiskSlowed { node: id, flush_latency_ns });
        Ok(())
    }

    fn hold_disk(&self, id: NodeId, held: bool) -> Result<(), CommandError> {
        let node = self.node(id)?;
        let stall = self.medium(node).stall();
        if stall.held == held {
            let not = if held { "already" } else { "not" };
            return not_now(format!("{id}'s disk is {not} held"));
        }
        self.trace.record(if held {
            EventKind::DiskHeld { node: id }
        } else {
            EventKind::DiskReleased { node: id }
        });
        self.medium(node).set_stall(Stall { held, ..stall }, node.disk());
        Ok(())
    }

    fn fill_disk(&self, id: NodeId, full: bool) -> Result<(), CommandError> {
        let node = self.node(id)?;
        let stall = self.medium(node).stall();
        if stall.full == full {
            let not = if full { "already" } else { "not" };
            return not_now(format!("{id}'s disk is {not} full"));
        }
        self.trace.record(if full {
            EventKind::DiskFilled { node: id }
        } else {
            EventKind::DiskFreed { node: id }
        });
        self.medium(node).set_stall(Stall { full, ..stall }, node.disk());
        Ok(())
    }

    fn lose_disk(&self, id: NodeId) -> Result<(), CommandError> {
        let disk = self.node(id)?.disk();
        match self.node(id)?.status() {
            NodeStatus::Up | NodeStatus::Paused => self.crash(id)?,
            NodeStatus::Down if disk.row_counts().0 == 0 => {
                return not_now(format!("{id}'s disk is lost already: restart it"));
            }
            NodeStatus::Down => {}
        }
        self.erase(self.node(id)?);
        self.trace.record(EventKind::DiskLost { node: id });
        Ok(())
    }

    fn set_clock(&self, id: NodeId, offset_ns: i64, drift_ppm: i32) -> Result<(), CommandError> {
        self.node(id)?;
        CommandError::check(
            "offset_ns, either way,",
            offset_ns.unsigned_abs(),
            Command::CLOCK_OFFSET_MAX_NS,
        )?;
        let (drift, limit) = (drift_ppm.unsigned_abs(), Command::CLOCK_DRIFT_MAX_PPM);
        CommandError::check("drift_ppm, either way,", drift.into(), limit.into())?;
        self.trace.record(EventKind::ClockSet { node: id, offset_ns, drift_ppm });
        self.runtime.set_clock(id.0, offset_ns, drift_ppm);
        Ok(())
    }
}

/// Explains why a command for the replica of `shard` on `node` is refused.
fn refusal(why: FaultError, shard: ShardId, node: NodeId) -> CommandError {
    CommandError::NotNow(match why {
        FaultError::NotAVoter => return CommandError::NotAVoter(shard, node),
        FaultError::NoReplica => {
            format!("{node} runs no replica of {shard}: name a node that does")
        }
        FaultError::Asleep => {
            format!("{shard} is asleep on {node}: wake it with a read or a write")
        }
        FaultError::AlreadyLeads => {
            format!("{node} already leads {shard}: name another of its voters")
        }
        FaultError::ApplyAlreadyHeld => format!("{node} has already stopped applying {shard}"),
        FaultError::ApplyNotHeld => format!("{node} applies {shard}: there is nothing to release"),
    })
}

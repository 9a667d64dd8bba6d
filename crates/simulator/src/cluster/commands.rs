//! Executes the engine's commands. Tests inject the same faults through [`Fault`](crate::Fault).

use std::rc::Rc;
use std::time::Duration;

use shardscope_engine::command::Command;
use shardscope_engine::error::CommandError;
use shardscope_runtime::event::EventKind;
use shardscope_runtime::id::{NodeId, ShardId};
use shardscope_runtime::traffic::ExternalPeer;

use super::{Group, Node};
use crate::application::Setup;
use crate::fault::Fault;
use crate::message::Replica;

/// The commands that a group supports besides the network commands.
const OF_NODES: [&str; 16] = [
    "crash",
    "restart",
    "pause",
    "resume",
    "elect",
    "transfer_leader",
    "move",
    "slow_disk",
    "hold_disk",
    "release_disk",
    "fill_disk",
    "free_disk",
    "set_clock",
    "luck",
    "title",
    "say",
];

/// The names of the commands that this application supports.
pub(crate) fn names(setup: &Setup) -> Vec<&'static str> {
    let own =
        OF_NODES.into_iter().filter(|name| setup.can_transfer_leader || *name != "transfer_leader");
    let is_possible = |name: &&str| !(setup.bounds.has_sockets && name.ends_with("_message"));
    own.chain(Command::names_of_network().filter(is_possible)).collect()
}

/// Whether a command affects single messages, or those of one kind.
fn picks_messages(command: &Command) -> bool {
    match command {
        Command::Cut(traffic) | Command::Hold(traffic) => traffic.kind.is_some(),
        Command::DropMessage { .. }
        | Command::DelayMessage { .. }
        | Command::DuplicateMessage { .. }
        | Command::ReleaseMessage { .. } => true,
        _ => false,
    }
}

impl Group {
    fn known(&self, id: NodeId) -> Result<&Node, CommandError> {
        let count = self.setup().node_count();
        let is_known = (1..=count).contains(&id.0);
        is_known.then(|| self.node(id.0)).ok_or(CommandError::NoSuchNode(id, NodeId(count)))
    }

    fn running(&self, id: NodeId) -> Result<Rc<dyn Replica>, CommandError> {
        let node = self.known(id)?;
        let raft = node.replica().filter(|_| !node.is_paused.get());
        raft.ok_or(CommandError::NotUp(id))
    }

    /// Executes a command. A refused command changes nothing.
    pub(crate) fn carry_out_command(&self, command: &Command) -> Result<(), CommandError> {
        if self.setup().bounds.has_sockets && picks_messages(command) {
            let text =
                "a socket carries only bytes, so a fault cannot pick messages: name a whole link";
            return Err(CommandError::NotNow(text.into()));
        }
        match *command {
            Command::Crash { node } => match self.known(node)?.is_up.get() {
                true => self.apply(Fault::Crash(node.0)),
                false => return Err(CommandError::NotUp(node)),
            },
            Command::Restart { node } => self.restart_by_command(node)?,
            Command::Pause { node } => {
                self.running(node)?;
                self.apply(Fault::Pause(node.0));
            }
            Command::Resume { node } => match self.known(node)?.is_paused.get() {
                true => self.apply(Fault::Resume(node.0)),
                false => return Err(CommandError::NotPaused(node)),
            },
            Command::SlowDisk { node, flush_latency_ns } => {
                self.known(node)?;
                CommandError::check("flush_latency_ns", flush_latency_ns, Command::DELAY_MAX_NS)?;
                self.set_flush_latency(node.0, Duration::from_nanos(flush_latency_ns));
            }
            Command::HoldDisk { node } => self.hold_disk_by_command(node, true)?,
            Command::ReleaseDisk { node } => self.hold_disk_by_command(node, false)?,
            Command::FillDisk { node } => self.fill_disk_by_command(node, true)?,
            Command::FreeDisk { node } => self.fill_disk_by_command(node, false)?,
            Command::SetClock { node, offset_ns, drift_ppm } => {
                self.known(node)?;
                let (offset, limit) = (offset_ns.unsigned_abs(), Command::CLOCK_OFFSET_MAX_NS);
                CommandError::check("offset_ns, either way,", offset, limit)?;
                let (drift, limit) = (drift_ppm.unsigned_abs(), Command::CLOCK_DRIFT_MAX_PPM);
                CommandError::check("drift_ppm, either way,", drift.into(), limit.into())?;
                self.set_node_clock(node, offset_ns, drift_ppm);
            }
            // There is no placement here.
            Command::CutOff { from: ExternalPeer::Placement, .. }
            | Command::Reconnect { to: ExternalPeer::Placement, .. } => {
                return Err(CommandError::not_here());
            }
            Command::Elect { node, .. } => self.elect(node)?,
            Command::TransferLeader { node, .. } => self.transfer_leader(node)?,
            Command::Move { ref voters, ref learners, .. } => {
                self.change_voters(voters, learners)?;
            }
            _ => {
                let count = self.setup().node_count();
                let done =
                    shardscope_engine::link_commands::carry_out(&self.0.wire, count, command);
                return done.unwrap_or_else(|| Err(CommandError::not_here()));
            }
        }
        Ok(())
    }

    fn restart_by_command(&self, id: NodeId) -> Result<(), CommandError> {
        let node = self.known(id)?;
        if node.is_up.get() {
            return Err(CommandError::NotDown(id));
        }
        if !node.has_started() {
            let text = format!("{id} has not joined the group yet: move the group to it");
            return Err(CommandError::NotNow(text));
        }
        self.apply(Fault::Restart(id.0));
        Ok(())
    }

    fn hold_disk_by_command(&self, id: NodeId, is_held: bool) -> Result<(), CommandError> {
        self.known(id)?;
        if self.hold_disk(id.0, is_held) {
            return Ok(());
        }
        Err(CommandError::NotNow(format!(
            "{id}'s disk is {} held",
            if is_held { "already" } else { "not" }
        )))
    }

    fn fill_disk_by_command(&self, id: NodeId, is_full: bool) -> Result<(), CommandError> {
        let node = self.known(id)?;
        let refused = if !node.stores.host.files.exist() {
            format!("the stores of {id} keep no files")
        } else if node.is_disk_full.get() == is_full {
            format!("{id}'s disk is {} full", if is_full { "already" } else { "not" })
        } else {
            self.apply(if is_full { Fault::FillDisk(id.0, 0) } else { Fault::FreeDisk(id.0) });
            return Ok(());
        };
        Err(CommandError::NotNow(refused))
    }

    fn elect(&self, node: NodeId) -> Result<(), CommandError> {
        let raft = self.running(node)?;
        if self.newest_leader() == Some(node.0) {
            let text = format!("{node} already leads: name another voter");
            return Err(CommandError::NotNow(text));
        }
        let stores = &self.node(node.0).stores;
        let (shard, replica) = (ShardId::GROUP, stores.replica());
        self.observer().trace.record(EventKind::ElectionForced { node, shard, replica });
        self.runtime().spawn(stores.owner(), async move { raft.campaign().await });
        Ok(())
    }

    fn transfer_leader(&self, to: NodeId) -> Result<(), CommandError> {
        self.known(to)?;
        let Some(leader) = self.newest_leader().map(NodeId) else {
            let text = "no node leads now, so none can hand over";
            return Err(CommandError::NotNow(text.into()));
        };
        // A script can ask for a leader without knowing which node leads now.
        if leader == to {
            return Ok(());
        }
        if !self.setup().can_transfer_leader {
            let text = format!("OpenRaft {} cannot transfer the leadership", self.setup().version);
            return Err(CommandError::NotNow(text));
        }
        let raft = self.running(leader)?;
        self.observer().trace.record(EventKind::TransferStarted {
            node: leader,
            shard: ShardId::GROUP,
            to,
        });
        let transfer = async move { raft.transfer_leader(to.0).await };
        self.runtime().spawn(self.node(leader.0).stores.owner(), transfer);
        Ok(())
    }

    /// Makes these nodes the voters, and these the learners, as soon as a leader can do it.
    fn change_voters(&self, voters: &[NodeId], learners: &[NodeId]) -> Result<(), CommandError> {
        for node in voters.iter().chain(learners) {
            self.known(*node)?;
        }
        if voters.is_empty() {
            return Err(CommandError::NotNow("a group needs at least one voter".into()));
        }
        for node in self.0.nodes.iter().map(|node| node.stores.node) {
            let is_voter = voters.contains(&node);
            if is_voter || learners.contains(&node) || self.node(node.0).has_started() {
                self.apply(if is_voter { Fault::Join(node.0) } else { Fault::Demote(node.0) });
            }
        }
        Ok(())
    }
}

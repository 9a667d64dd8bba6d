//! Runs the four phases: what each one starts, when it is complete, and what it cost.
//!
//! Phase 1 loads one shard on three nodes, phase 2 splits it, in phase 3 two nodes join the new
//! shard as learners, and in phase 4 the new shard moves to them.

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use super::manual_changes::ManualChanges;
use super::{CourseUnit, Scenario};
use crate::cluster::Cluster;
use crate::command::Command;
use crate::course::narrator::{Narrator, Nodes, PhaseState};
use crate::error::CommandError;
use crate::observer::{Meters, Narration, Observer, PhaseProgress};
use crate::options::Options;
use crate::phase::{ObservedReplica, PhasePlan, PlacementMismatch};
use crate::view::{CaptionView, NextPhaseView, PhaseCostView};
use shardscope_core::client::Client;
use shardscope_core::event::EventKind;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::KeyRange;
use shardscope_core::node::NodeStatus;
use shardscope_core::placement::OperatorRequest;
use shardscope_core::runtime::{Time, nanos};
use shardscope_core::traffic::Traffic;

/// The progress of the phases.
#[derive(Default)]
pub(crate) struct Phases {
    progress: PhaseProgress,
    /// What the running phase waits for.
    unmet: Option<UnmetCondition>,
    /// Since when all keys can be read and written while phase 1 is running.
    served_since: Option<Time>,
    manual: ManualChanges,
    /// The phases that other commands have completed.
    done_by_hand: Vec<u8>,
    /// When the first such command since the last phase was given, and what had been sent by then.
    manual_start: Option<Meters>,
    /// The last event after which the running phase was checked.
    checked: u64,
    pub(crate) scenario: Option<Scenario>,
}

/// How long phase 1 waits for its shard to become hot after all keys are written. Six clients need one second. A
/// single client never makes it hot.
const HEATING: Duration = Duration::from_secs(3);

/// Phase 2 waits at most this long for its first requests, because the clients may only read, or only write.
const FIRST_REQUESTS_WAIT: Duration = Duration::from_millis(200);

impl Phases {
    /// # Errors
    /// Lists the built-in scenarios if the options name an unknown one.
    pub(crate) fn new(options: &Options) -> Result<Self, String> {
        let scenario = Scenario::of(options);
        // A replay needs no file, and the page's module has only those that it was given.
        let lacks_file =
            CourseUnit::of_run(&options.scenario).is_some_and(|it| it.text().is_none());
        if !options.scenario.is_empty() && scenario.is_none() && !lacks_file {
            let names: Vec<&str> =
                CourseUnit::listed().map(|it| it.name).filter(|name| !name.is_empty()).collect();
            let (unknown, names) = (&options.scenario, names.join(", "));
            return Err(format!(
                "there is no scenario \"{unknown:.80}\"; the scenarios are {names}"
            ));
        }
        Ok(Self { scenario, ..Self::default() })
    }

    pub(crate) fn is_running(&self) -> bool {
        self.progress.running.is_some()
    }

    pub(crate) fn view(
        &self,
        cluster: &Cluster,
        observer: &Observer,
        captions: Vec<CaptionView>,
    ) -> Narration {
        let (next, waiting_for) = (self.next_view(cluster), self.waiting_for());
        let phase = self.progress.view(next, waiting_for, &observer.history, cluster.runtime.now());
        Narration { phase, scenario: self.scenario.as_ref().map(Scenario::view), captions }
    }

    /// What the next phase does; `None` if the run's options or shards do not fit the phases.
    fn next_view(&self, cluster: &Cluster) -> Option<NextPhaseView> {
        let options = &cluster.options;
        let mut next =
            plan(options).next(self.progress.completed).filter(|_| has_phases(cluster))?;
        if self.progress.completed == 2
            && self.manual.has_own_layout
            && let Ok(child) = cluster.shard(PhasePlan::CHILD)
        {
            next.nodes.retain(|node| child.members.iter().all(|it| it.node.0 != *node));
            if let [node] = next.nodes[..] {
                next.about = format!("Add n{node} as a learner");
            }
        }
        Some(NextPhaseView {
            key: next.key.map(|key| self.manual.cut.map_or(key, |cut| cut.0)),
            ..next
        })
    }

    pub(crate) fn completed(&self) -> u8 {
        self.progress.completed
    }

    /// The running phase; 0 if none is running.
    pub(crate) fn running(&self) -> u8 {
        self.progress.running.map_or(0, |(phase, _)| phase)
    }

    fn next_phase(&self) -> u8 {
        self.progress.completed + 1
    }

    /// What the running phase waits for, in a sentence; empty if no phase is running.
    pub(crate) fn waiting_for(&self) -> String {
        self.unmet.as_ref().map(ToString::to_string).unwrap_or_default()
    }

    /// What the running phase waits for. `is_awaited` is whether a script waits for its end.
    pub(crate) fn state(&self, is_awaited: bool) -> PhaseState {
        PhaseState {
            awaited_since: self.progress.running.filter(|_| is_awaited).map(|(_, start)| start.0),
            awaits_placement: matches!(self.unmet, Some(UnmetCondition::Placement(_))),
            awaited_node: self.awaited_node(),
        }
    }

    pub(crate) fn awaited_node(&self) -> Option<NodeId> {
        let Some(UnmetCondition::Node(node, _)) = self.unmet else { return None };
        Some(node)
    }

    /// Notes a command that the cluster has accepted.
    pub(crate) fn note_command(
        &mut self,
        command: &Command,
        cluster: &Cluster,
        observer: &mut Observer,
    ) {
        self.manual.note(command, self.progress.completed.max(self.running()));
        if matches!(
            command,
            Command::Split { .. } | Command::Move { .. } | Command::TransferLeader { .. }
        ) {
            observer.history.expect_change(cluster.runtime.now());
            if !self.is_running() && self.manual_start.is_none() {
                self.manual_start = Some(meters(cluster));
                observer.history.forget_gaps();
            }
        }
    }

    /// Starts the next phase. A script may ask for four phases, even if its other commands have completed some.
    pub(crate) fn start_next(
        &mut self,
        cluster: &Cluster,
        observer: &mut Observer,
    ) -> Result<(), CommandError> {
        if self.progress.completed == 4 && self.done_by_hand.pop().is_some() {
            return Ok(());
        }
        self.start(self.next_phase(), cluster, observer)
    }

    /// Starts a phase. A refused phase changes nothing.
    pub(crate) fn start(
        &mut self,
        phase: u8,
        cluster: &Cluster,
        observer: &mut Observer,
    ) -> Result<(), CommandError> {
        let refuse = |reason: String| Err(CommandError::PhaseOrder { asked: phase, reason });
        if self.done_by_hand.contains(&phase) {
            return Ok(());
        }
        if self.is_running() {
            return refuse(format!("phase {} is still running", self.running()));
        }
        if self.progress.completed == 4 {
            return refuse("all four phases are complete: reset to see them again".into());
        }
        if !(1..=4).contains(&phase) {
            return Err(CommandError::NoSuchPhase(phase));
        }
        if phase != self.next_phase() {
            return refuse(format!("phase {} comes next", self.next_phase()));
        }
        if phase > 1 && is_child_gone(cluster) {
            return refuse(UnmetCondition::Merged.to_string());
        }
        self.submit(phase, cluster)?;
        observer.history.forget_gaps();
        self.progress.running = Some((phase, meters(cluster)));
        cluster.trace.record(EventKind::PhaseStarted { phase });
        Ok(())
    }

    fn submit(&self, phase: u8, cluster: &Cluster) -> Result<(), CommandError> {
        if phase > 1 {
            cluster.check_placement_up()?;
        }
        match phase {
            1 => {
                if cluster.options.shard_keys_max > 0 {
                    let reason =
                        "the four phases make their own split: remove the option shard_keys_max";
                    return Err(CommandError::NotNow(reason.into()));
                }
                if !cluster.options.supports_phases() {
                    let reason = "the four phases need five nodes, one shard with three voters, and \
                                  at least one client";
                    return Err(CommandError::NotNow(reason.into()));
                }
                let Cluster { clients, options, .. } = cluster;
                let free = clients.iter().enumerate().skip(options.client_keys.len());
                for (position, client) in free.filter(|_| clients.len() > 1) {
                    client.use_half_of_keys(position);
                }
                cluster.write_all_keys();
                cluster.set_load(true);
                Ok(())
            }
            2 if self.manual.cut.is_some() => Ok(()),
            2 => {
                let split_key = plan(&cluster.options).split_key();
                if let [first, .., last] = &cluster.shards()[..] {
                    return Err(CommandError::NotNow(format!(
                        "this phase splits {}, which placement has split already into {} and {}: reset to see \
                         the phases",
                        first.shard, first.shard, last.shard
                    )));
                }
                let child =
                    cluster.request(OperatorRequest::Split(PhasePlan::PARENT, split_key), None)?;
                if child.is_none_or(|child| child == PhasePlan::CHILD) {
                    return Ok(());
                }
                Err(CommandError::NotNow("shard_b exists already: reset to see the phases".into()))
            }
            _ => {
                let layout = self.manual.layout_for(phase, cluster);
                cluster.move_shard(PhasePlan::CHILD, &layout.voters, &layout.learners)
            }
        }
    }

    /// Checks whether a phase is complete, if an event happened since the last check.
    pub(crate) fn progress(&mut self, cluster: &Cluster, observer: &Observer, narrator: &Narrator) {
        if std::mem::replace(&mut self.checked, cluster.trace.seq()) == self.checked {
            return;
        }
        if self.is_running() {
            self.check_running(cluster, observer, narrator);
        }
        while !self.is_running()
            && self.manual.complete(self.next_phase(), cluster, &observer.history)
            && has_phases(cluster)
        {
            self.done_by_hand.push(self.next_phase());
            self.complete(self.manual_start.unwrap_or_else(|| meters(cluster)), cluster, observer);
        }
    }

    fn check_running(&mut self, cluster: &Cluster, observer: &Observer, narrator: &Narrator) {
        let now = cluster.runtime.now();
        let is_served = observer.history.unwritable().is_none() && unwritten_keys(cluster) == 0;
        self.served_since = self.served_since.or(Some(now)).filter(|_| is_served);
        let is_heated = self.served_since.is_some_and(|since| now >= since + HEATING);
        self.unmet = unmet_condition(self.running(), &self.manual, cluster, observer, is_heated);
        if self.unmet.is_none() && self.awaits_first_requests(cluster, narrator) {
            self.unmet = Some(UnmetCondition::FirstRequests);
        }
        if matches!(self.unmet, Some(UnmetCondition::Replica(_))) {
            restore_layout(self.running(), cluster);
        }
        if let Some((_, start)) = self.progress.running.filter(|_| self.unmet.is_none()) {
            self.complete(start, cluster, observer);
        }
    }

    /// Whether phase 2 still waits for the first requests after the split, which the story shows.
    fn awaits_first_requests(&self, cluster: &Cluster, narrator: &Narrator) -> bool {
        let Some((2, (began, ..))) = self.progress.running else { return false };
        !narrator.has_followed_split()
            && cluster.runtime.now() < began + FIRST_REQUESTS_WAIT
            && cluster.clients.iter().any(|client| client.activity().pending.is_some())
    }

    fn complete(&mut self, start: Meters, cluster: &Cluster, observer: &Observer) {
        cluster.trace.record(EventKind::PhaseCompleted { phase: self.next_phase() });
        let rest = PhaseCostView {
            round_trip_ns: nanos(cluster.wire.mean_round_trip(cluster.options.nodes)),
            digest: cluster.trace.digest().to_string(),
            ..PhaseCostView::default()
        };
        self.progress.complete(start, meters(cluster), &observer.history, rest);
        self.manual_start = None;
    }
}

fn meters(cluster: &Cluster) -> Meters {
    let sent = cluster.wire.sent();
    (cluster.runtime.now(), sent.messages, sent.bytes)
}

/// Moves the shards back to the nodes that the phase needs. Placement may have replaced some that were down.
fn restore_layout(phase: u8, cluster: &Cluster) {
    for descriptor in cluster.placement.shards().into_iter().map(|known| known.descriptor) {
        let (voters, learners) = PhasePlan::nodes_of(descriptor.shard, phase);
        let nodes = |voter| {
            let members = descriptor.members.iter().filter(move |m| m.voter == voter);
            members.map(|m| m.node).collect()
        };
        let has_nodes = |nodes: BTreeSet<NodeId>, wanted: &[NodeId]| nodes.iter().eq(wanted);
        let is_there = has_nodes(nodes(true), voters) && has_nodes(nodes(false), learners);
        if !is_there && cluster.is_reconciled(descriptor.shard) {
            // Refused only while placement is down: a later step tries again.
            drop(cluster.move_shard(descriptor.shard, voters, learners));
        }
    }
}

/// Whether the run's options and shards fit the phases.
fn has_phases(cluster: &Cluster) -> bool {
    cluster.options.scenario.is_empty()
        && cluster.options.supports_phases()
        && !is_child_gone(cluster)
}

/// Whether the shard that the phases create and move was absorbed in a merge.
fn is_child_gone(cluster: &Cluster) -> bool {
    cluster.placement.is_absorbed(PhasePlan::CHILD)
}

fn plan(options: &Options) -> PhasePlan {
    PhasePlan { space: options.key_space() }
}

/// What a phase waits for. It is checked after every step, so it becomes text only when the page
/// asks.
enum UnmetCondition {
    /// This node holds data, or will, and is not up.
    Node(NodeId, NodeStatus),
    /// This many keys are not written.
    UnwrittenKeys(usize),
    /// This shard is not hot.
    NotHot(ShardId),
    /// Placement has work left.
    Placement(Work),
    /// Placement is down.
    PlacementDown,
    /// Placement has split off this shard, so the phase cannot end.
    OtherSplit(ShardId),
    /// The second shard was absorbed in a merge, so the phase cannot end.
    Merged,
    /// A replica is not where it must be.
    Replica(PlacementMismatch),
    /// These keys cannot be written.
    Writes(KeyRange),
    /// The clients have not met the split yet.
    FirstRequests,
}

/// What placement is doing for a phase.
enum Work {
    Split,
    /// The new shard is copied to these learners.
    Copy(Nodes),
    /// The new shard moves to these voters.
    Move(Nodes),
    /// The replicas that the new shard has left are deleted.
    Delete,
}

impl Work {
    fn of(phase: u8, cluster: &Cluster) -> Self {
        match cluster.destination(PhasePlan::CHILD) {
            _ if phase == 2 => Self::Split,
            Some(to) if to.learners.is_empty() => Self::Move(Nodes::of(&to.voters)),
            Some(to) => Self::Copy(Nodes::of(&to.learners)),
            None => Self::Delete,
        }
    }
}

impl fmt::Display for UnmetCondition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(node, NodeStatus::Paused) => {
                write!(f, "{node} is paused and must be resumed")
            }
            Self::Node(node, _) => write!(f, "{node} is down and must be restarted"),
            Self::UnwrittenKeys(left) => {
                write!(f, "{left} of the keys up to last_key are not written yet")
            }
            Self::NotHot(shard) => write!(f, "{shard} is not hot yet"),
            Self::Placement(Work::Split) => f.write_str("shard_a is still being split"),
            Self::Placement(Work::Copy(to)) => write!(f, "shard_b is still being copied to {to}"),
            Self::Placement(Work::Move(to)) => write!(f, "shard_b is still moving to {to}"),
            Self::Placement(Work::Delete) => {
                f.write_str("the old replicas of shard_b are not deleted yet")
            }
            Self::PlacementDown => f.write_str("placement is down and must be restarted"),
            Self::Merged => f.write_str("shard_b was merged away: reset to see the phases"),
            Self::OtherSplit(shard) => {
                write!(f, "placement has split off {shard}: reset to see the phases")
            }
            Self::FirstRequests => f.write_str("the clients have not met the split yet"),
            Self::Replica(mismatch) => mismatch.fmt(f),
            Self::Writes(range) => {
                write!(f, "keys {}–{} cannot be written yet", range.start, range.last())
            }
        }
    }
}

/// The number of writes that clients still have to do.
fn unwritten_keys(cluster: &Cluster) -> usize {
    cluster.clients.iter().map(Client::queued).sum()
}

/// The one initial node that has failed, if the two others can complete a phase without it. They cannot once placement
/// has replaced it, because the phase ends with its own layout.
fn spared_node(cluster: &Cluster) -> Option<NodeId> {
    let all = PhasePlan::INITIAL_NODES;
    let is_cut_off = |node| {
        all.iter().all(|it| *it == node || !cluster.wire.passes(&Traffic::between(*it, node)))
    };
    let mut failed = all.into_iter().filter(|node| !cluster.is_up(*node) || is_cut_off(*node));
    let node = failed.next().filter(|_| failed.next().is_none())?;
    let target = cluster.placement.target(PhasePlan::PARENT);
    let is_member = cluster.shards().first()?.member_on(node).is_some_and(|member| member.voter);
    (is_member && target.is_none_or(|it| it.voters.contains(&node))).then_some(node)
}

/// The first condition for the end of a phase that is not met; `None` if the phase is complete. `is_heated` is
/// whether clients had enough time to make the first shard hot.
fn unmet_condition(
    phase: u8,
    manual: &ManualChanges,
    cluster: &Cluster,
    observer: &Observer,
    is_heated: bool,
) -> Option<UnmetCondition> {
    let follows_plan = !manual.has_own_layout && (phase > 1 || manual.cut.is_none());
    if phase > 1 && follows_plan && is_child_gone(cluster) {
        return Some(UnmetCondition::Merged);
    }
    let spared = spared_node(cluster);
    let is_needed = |node| Some(node) != spared && PhasePlan::nodes(phase).any(|it| it == node);
    let mut nodes = cluster.nodes.iter().filter(|node| is_needed(node.id()));
    if let Some(node) = nodes.find(|node| node.status() != NodeStatus::Up) {
        return Some(UnmetCondition::Node(node.id(), node.status()));
    }
    if phase == 1 {
        let left = unwritten_keys(cluster);
        if left > 0 {
            return Some(UnmetCondition::UnwrittenKeys(left));
        }
        if !is_heated && !observer.history.is_hot(PhasePlan::PARENT, cluster.runtime.now()) {
            return Some(UnmetCondition::NotHot(PhasePlan::PARENT));
        }
    } else {
        let shard = if phase == 2 { PhasePlan::PARENT } else { PhasePlan::CHILD };
        // A spared node deletes its replica when it is back.
        let is_done = if spared.is_some() { Cluster::is_reconciled } else { Cluster::is_settled };
        if !is_done(cluster, shard) {
            let is_up = cluster.placement.is_up();
            return Some(if is_up {
                UnmetCondition::Placement(Work::of(phase, cluster))
            } else {
                UnmetCondition::PlacementDown
            });
        }
    }
    let replicas = cluster.replicas();
    let replicas: Vec<ObservedReplica<'_>> = replicas.iter().map(Into::into).collect();
    let plan = plan(&cluster.options);
    let mismatch = plan.first_mismatch_without(
        spared,
        manual.cut.unwrap_or(plan.split_key()),
        phase,
        &replicas,
    );
    let mismatch = mismatch.filter(|_| follows_plan).map(|mismatch| {
        let last = if phase == 1 { PhasePlan::PARENT } else { PhasePlan::CHILD };
        let other =
            replicas.iter().map(|replica| replica.address.shard).find(|shard| *shard > last);
        other.map_or(UnmetCondition::Replica(mismatch), UnmetCondition::OtherSplit)
    });
    mismatch.or_else(|| observer.history.unwritable().map(UnmetCondition::Writes))
}

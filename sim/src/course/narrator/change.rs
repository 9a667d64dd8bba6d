//! Chooses the split, move or merge that the narrator follows, and notices the setbacks of all of them.
//!
//! A command replaces the followed change. The narrator follows placement's own changes only while it follows no other.

use std::time::Duration;

use super::merge::Merge;
use super::nodes::Nodes;
use super::relocation::{Relocation, will_delete};
use super::split::{Split, SplitEntry};
use super::step::{MoveStep, Setback, Step};
use super::write_path::leads;
use crate::cluster::Cluster;
use crate::command::Command;
use crate::observer::ClusterHistory;
use shardscope_core::event::{EventKind, PlacementStep};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::placement::RequestResult;
use shardscope_core::placement::changes::{Goal, Reason};
use shardscope_core::runtime::Time;

/// A change counts as stuck if nothing was told for this long. An election takes less time between its steps.
const STUCK_AFTER: Duration = Duration::from_secs(3);

#[derive(Default)]
pub(super) struct Changes {
    followed: Option<Followed>,
    is_in_phase: bool,
    /// Whether a command has asked for the change that was followed last.
    pub(super) is_commanded: bool,
    /// Placement retries, but the narrator does not report the same setback twice in a row.
    last_setback: Option<(ShardId, Setback)>,
    /// The newest split entry that a leader has proposed.
    pub(super) split_entry: Option<SplitEntry>,
}

struct Followed {
    shard: ShardId,
    change: Change,
    /// The number of the command that has asked for it, until its result is told.
    request: Option<usize>,
    is_stuck: bool,
}

enum Change {
    Split(Split),
    Move(Relocation),
    Transfer { to: NodeId },
    Merge(Merge),
}

impl Changes {
    pub(super) fn is_under_way(&self) -> bool {
        self.followed.as_ref().is_some_and(|followed| !followed.is_stuck)
    }

    /// After a repair, a change that was stuck owes an answer again.
    pub(super) fn expect_progress(&mut self) {
        if let Some(followed) = &mut self.followed {
            followed.is_stuck = false;
        }
    }

    pub(super) fn note_command(&mut self, command: &Command, cluster: &Cluster) -> Option<Step> {
        let (shard, change, step) = match *command {
            Command::Split { shard, key } => {
                (shard, Change::Split(Split::default()), Some(Step::SplitRequested(shard, key)))
            }
            Command::Move { shard, ref voters, ref learners } => {
                let (voters, learners) = (Nodes::of(voters), Nodes::of(learners));
                let step = Step::Move(shard, MoveStep::Requested { voters, learners });
                (shard, Change::Move(Relocation::new(shard, cluster)?), Some(step))
            }
            Command::TransferLeader { shard, node } => {
                let step = Step::Move(shard, MoveStep::TransferRequested(node));
                (shard, Change::Transfer { to: node }, Some(step))
            }
            Command::Merge { shard, .. } => (shard, Change::Merge(Merge::default()), None),
            _ => return None,
        };
        self.last_setback = None;
        self.followed =
            Some(Followed { shard, change, request: cluster.last_request(), is_stuck: false });
        self.is_commanded = true;
        step
    }

    pub(super) fn note(&mut self, event: &EventKind, cluster: &Cluster) -> Option<Step> {
        let setback = event
            .shard()
            .zip(self.setback_of(event, cluster))
            .or_else(|| Self::interruption_of(event, cluster));
        let opening = self.follow_placement(event, cluster);
        let step = self.followed.as_mut().and_then(|followed| followed.note(event, cluster));
        let Some(setback) = setback else {
            return opening.or(step);
        };
        self.followed.take_if(|followed| followed.is_ended_by(setback.0, &setback.1));
        let last = self.last_setback.replace(setback.clone());
        (last != self.last_setback).then_some(Step::Setback(setback.0, setback.1))
    }

    /// Ends the followed change if it is complete, or says that it is stuck.
    pub(super) fn update(
        &mut self,
        cluster: &Cluster,
        history: &ClusterHistory,
        last_told: Time,
    ) -> Option<Step> {
        let (followed, now) = (self.followed.as_mut()?, cluster.runtime.now());
        let shard = followed.shard;
        // Only the last step of an instant is a headline.
        if now == last_told {
            return None;
        }
        let result = followed.request.and_then(|number| cluster.result_of(number));
        if let Some(failure) = result.filter(|it| *it != RequestResult::Done) {
            followed.request = None;
            // A move that placement has redirected goes on.
            self.followed.take_if(|_| !matches!(failure, RequestResult::Replaced(_)));
            return Some(Step::Setback(shard, Setback::NotCarriedOut(failure)));
        }
        if let Some(ending) = followed.ending(cluster, history) {
            self.followed = None;
            return Some(ending);
        }
        // Placement takes a few seconds to cancel a merge, and that is the better answer.
        let factor = if matches!(followed.change, Change::Merge(_)) { 2 } else { 1 };
        if followed.is_stuck || now < last_told + STUCK_AFTER * factor {
            return None;
        }
        followed.is_stuck = true;
        if let Change::Transfer { to } = followed.change {
            self.followed = None;
            return Some(Step::Setback(shard, Setback::TransferFailed(to)));
        }
        if cluster.is_reconciled(shard) {
            self.followed = None;
            return None;
        }
        Some(Step::Setback(shard, Setback::Stuck(cluster.placement_note())))
    }

    fn follow(&mut self, shard: ShardId, change: Change) {
        self.is_commanded = false;
        self.followed = Some(Followed { shard, change, request: None, is_stuck: false });
    }

    /// Begins to follow a change that placement has started by itself. A phase follows its own change.
    fn follow_placement(&mut self, event: &EventKind, cluster: &Cluster) -> Option<Step> {
        match *event {
            EventKind::PhaseStarted { .. } => (self.is_in_phase, self.followed) = (true, None),
            // A change by hand that completes a phase has its own last step, unless it ends the story.
            EventKind::PhaseCompleted { phase } if self.is_in_phase || phase == 4 => {
                (self.is_in_phase, self.followed) = (false, None);
            }
            _ if self.is_in_phase || self.is_under_way() => {}
            EventKind::SplitProposed { shard, .. } => {
                self.follow(shard, Change::Split(Split::default()));
            }
            // Placement may only propose the split of a hot shard.
            EventKind::ShardHot { shard, .. } | EventKind::ShardLarge { shard, .. }
                if !cluster.is_reconciled(shard) =>
            {
                self.follow(shard, Change::Split(Split::default()));
                return Some(Step::Overloaded(shard, cluster.placement.reason(shard)?));
            }
            EventKind::TransferStarted { shard, to, .. } if self.followed.is_none() => {
                self.follow(shard, Change::Transfer { to });
            }
            EventKind::MergeStarted { left, .. } => {
                self.follow(left, Change::Merge(Merge::default()));
            }
            EventKind::BalanceMoves { shard, from, to, replica: is_replica } => {
                let change = match is_replica {
                    true => Change::Move(Relocation::new(shard, cluster)?),
                    false => Change::Transfer { to },
                };
                self.follow(shard, change);
                let reason = cluster.placement.reason(shard)?;
                return Some(Step::Move(
                    shard,
                    MoveStep::Balancing { from, to, is_replica, reason },
                ));
            }
            _ => {}
        }
        None
    }

    /// Placement's crash or restart, if its disk has an unfinished change.
    fn interruption_of(event: &EventKind, cluster: &Cluster) -> Option<(ShardId, Setback)> {
        let setback = match event {
            EventKind::PlacementCrashed { .. } => Setback::PlacementDown,
            EventKind::PlacementRestarted {} => Setback::PlacementBack,
            _ => return None,
        };
        let mut changes = cluster.placement.changes().into_iter();
        let change = changes.find(|it| matches!(it.goal, Goal::Move(_) | Goal::Split(_)))?;
        Some((change.known.descriptor.shard, setback))
    }

    fn setback_of(&mut self, event: &EventKind, cluster: &Cluster) -> Option<Setback> {
        Some(match *event {
            EventKind::SplitProposed { node, shard, child, .. } => {
                let mut entries = SplitEntry::all_in_log(node, shard, child, cluster);
                let first = std::mem::replace(&mut self.split_entry, entries.pop())?;
                let is_lost = first.child == child.to_string()
                    && first.proposer != node
                    && self.split_entry.is_some()
                    && entries.is_empty();
                return is_lost
                    .then_some(Setback::SplitLost { first: first.proposer, again: node });
            }
            EventKind::PlacementStep { shard, step: PlacementStep::AddLearner { node, .. } }
                if !self.is_under_way() =>
            {
                let relocation = Relocation::new(shard, cluster)?;
                let lost = relocation.replaced_node(shard, cluster);
                // A node that has lost its replica gets a new one only after the old one was removed.
                if lost.is_some() || !self.is_in_phase {
                    self.follow(shard, Change::Move(relocation));
                }
                let lost = lost?;
                Setback::Replacing {
                    reason: Reason::Unfit(lost, cluster.placement.node_state(lost)),
                    spare: node,
                }
            }
            EventKind::PlacementStep { step: PlacementStep::RollBack { node, .. }, .. } => {
                Setback::LearnerGivenUp(node)
            }
            EventKind::MergeCancelled { ref why, .. } => Setback::MergeCancelled(why.clone()),
            EventKind::StepRefused { ref step, why, .. } => Setback::Refused(step.clone(), why),
            // The node may have won an election instead.
            EventKind::TransferDropped { shard, to } if !leads(to, shard, cluster) => {
                Setback::TransferFailed(to)
            }
            _ => return None,
        })
    }
}

impl Followed {
    fn note(&mut self, event: &EventKind, cluster: &Cluster) -> Option<Step> {
        let shard = self.shard;
        let step = match (&mut self.change, event) {
            (Change::Split(split), _) => {
                split.note(shard, event, Some(cluster)).map(|(cut, step)| Step::Split(cut, step))?
            }
            (Change::Merge(merge), _) => merge.note(shard, event)?,
            _ if event.shard() != Some(shard) => return None,
            (Change::Transfer { .. }, &EventKind::TransferStarted { node: from, to, .. }) => {
                Step::Move(shard, MoveStep::Transferring { from, to })
            }
            (Change::Move(relocation), _) => Step::Move(
                shard,
                relocation.note(event, &|node| will_delete(node, shard, cluster))?,
            ),
            (Change::Transfer { .. }, _) => return None,
        };
        self.is_stuck = false;
        Some(step)
    }

    fn is_ended_by(&self, shard: ShardId, setback: &Setback) -> bool {
        match (&self.change, setback) {
            (Change::Merge(merge), Setback::MergeCancelled(_)) => merge.left() == Some(shard),
            (Change::Transfer { .. }, Setback::Refused(..) | Setback::TransferFailed(_)) => {
                shard == self.shard
            }
            _ => false,
        }
    }

    /// The last step, once the change is complete.
    fn ending(&self, cluster: &Cluster, history: &ClusterHistory) -> Option<Step> {
        let shard = self.shard;
        match &self.change {
            Change::Transfer { to } => (history.working_leader(shard) == Some(*to))
                .then_some(Step::Move(shard, MoveStep::Leads(*to))),
            _ if !cluster.is_reconciled(shard) => None,
            Change::Split(split) => split.ending(cluster, history),
            Change::Move(it) => Some(Step::Move(shard, it.ending(shard, cluster, history)?)),
            Change::Merge(merge) => merge.ending(cluster),
        }
    }
}

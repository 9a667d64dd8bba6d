//! Finds the step of placement that an event carries out, and the command that asked for that step.
//!
//! Orders overlap, and replicas apply their entries late. So the latest order is often the wrong one: an order must
//! name the same change as the event.

use super::{RunLog, StepStart, Trigger};
use crate::command::Command;
use crate::event::{Event, EventKind, PlacementStep, Role};
use crate::id::{NodeId, ShardId};
use crate::traffic::Endpoint;

impl RunLog {
    /// The placement event that led to `effect`.
    pub(super) fn order_for(&self, effect: &Event) -> Option<u64> {
        use EventKind as E;
        use PlacementStep as S;
        let last = |shard, is_it: &dyn Fn(&S) -> bool| self.last_step(shard, effect.seq, is_it);
        let is_open = |shard, at: &u64| self.is_open(shard, *at, effect.seq);
        match effect.kind {
            E::SplitProposed { shard, .. } | E::SplitDropped { shard, .. } => {
                last(shard, &|step| matches!(step, S::Split { .. }))
            }
            E::MergeProposed { shard, .. } | E::MergeDropped { shard, .. } => {
                last(shard, &|step| matches!(step, S::Merge { .. }))
            }
            E::MergeCompleted { left, right } | E::MergeCancelled { left, right, .. } => {
                let is_merge = |step: &S| matches!(step, S::Merge { .. });
                let step = last(left, &is_merge).max(last(right, &is_merge));
                step.max(
                    self.last_event(effect.seq, |kind| *kind == E::MergeStarted { left, right }),
                )
            }
            // The leader waits until the target has caught up, which can take longer than a move of the same shard.
            E::TransferStarted { shard, to, .. } => {
                last(shard, &|step| *step == S::Transfer { to })
                    .filter(|at| self.last_transfer_end(shard, None, effect.seq) < Some(*at))
            }
            E::MembershipApplied { ref descriptor, index, .. } => {
                self.membership_order(descriptor.shard, index)
            }
            E::RoleChanged { node, shard, role, .. } => {
                let before = self.role_before(effect);
                last(shard, &|step| match (before, role, step) {
                    (Some(Role::Learner), Role::Learner, _) => false,
                    (None, Role::Learner, S::AddLearner { node: added, .. }) => *added == node,
                    (Some(_), Role::Learner, S::Remove { nodes })
                    | (Some(Role::Learner), _, S::Promote { nodes }) => nodes.contains(&node),
                    _ => false,
                })
            }
            E::SnapshotInstalled { node, shard, .. } => last(
                shard,
                &|step| matches!(*step, S::AddLearner { node: added, .. } if added == node),
            )
            .filter(|at| is_open(shard, at)),
            E::MessageSent {
                reply: false,
                shard: Some(shard),
                from: Endpoint::Placement,
                to,
                ..
            } => {
                let is_for_other = |step: &S| matches!(*step, S::Destroy { node, .. } if to != Endpoint::Node(node));
                last(shard, &|step| !is_for_other(step)).filter(|at| is_open(shard, at))
            }
            E::PlacementStep { shard, .. } | E::PlacementReached { shard } => {
                let is_plan = |kind: &E| match *kind {
                    E::PlacementStep { step: S::Transfer { .. } | S::Destroy { .. }, .. } => false,
                    E::PlacementStep { step: S::Merge { other, .. }, .. } if other == shard => true,
                    E::PlacementStep { shard: of, .. }
                    | E::ShardHot { shard: of, .. }
                    | E::ShardLarge { shard: of, .. }
                    | E::BalanceMoves { shard: of, .. } => of == shard,
                    E::MergeStarted { left, right } => [left, right].contains(&shard),
                    _ => false,
                };
                self.last_event(effect.seq, is_plan).filter(|at| is_open(shard, at))
            }
            _ => None,
        }
    }

    /// The arrival of the order that a node answers with `effect`.
    pub(super) fn answered_order(&self, effect: &Event) -> Option<Event> {
        let EventKind::MessageSent { to: Endpoint::Placement, .. } = effect.kind else {
            return None;
        };
        self.kept_event(self.answered_request(effect)?)
    }

    /// The leader that starts an unordered transfer with `effect`. No event records its reason.
    pub(super) fn hands_over_by_itself(&self, effect: &Event, first: &Event) -> Option<NodeId> {
        let EventKind::TransferStarted { node, .. } = effect.kind else { return None };
        let follows_message = matches!(first.kind, EventKind::MessageDelivered { .. });
        (follows_message && self.order_for(effect).is_none()).then_some(node)
    }

    /// The index and the step of the latest unfinished command that requested the placement step in `effect`.
    pub(super) fn command_for(&self, effect: &Event) -> Option<(usize, StepStart)> {
        use EventKind as E;
        let E::PlacementStep { shard, ref step } = effect.kind else { return None };
        let end_of = |command: &Command| match command {
            Command::NextPhase | Command::Phase { .. } => {
                self.last_event(effect.seq, |kind| matches!(kind, E::PhaseCompleted { .. }))
            }
            Command::Merge { .. } => self.last_event(effect.seq, |kind| match *kind {
                E::MergeCompleted { left, right } | E::MergeCancelled { left, right, .. } => {
                    [left, right].contains(&shard)
                }
                _ => false,
            }),
            Command::TransferLeader { node, .. } => {
                self.last_transfer_end(shard, Some(*node), effect.seq)
            }
            _ => self.last_target_reached(shard, effect.seq),
        };
        self.starts.0.iter().rev().filter(|start| start.event <= effect.seq).find_map(|start| {
            let Trigger::Command(index) = start.trigger else { return None };
            let command = &self.commands.get(index)?.command;
            // If the trace has dropped that period, it may have dropped the command's end too.
            let is_it = asks_for(command, shard, step)
                && self.kept_event(start.event).is_some()
                && end_of(command) < Some(start.event);
            is_it.then_some((index, *start))
        })
    }

    /// The order for a membership entry: the last one before any replica applied it.
    fn membership_order(&self, shard: ShardId, index: u64) -> Option<u64> {
        let first = self.trace.first_match(0, &mut |event| {
            matches!(&event.kind, EventKind::MembershipApplied { descriptor, index: at, .. } if (descriptor.shard, *at) == (shard, index))
        });
        self.last_step(shard, first?, &changes_members)
    }

    /// The role that a replica had before `effect` changed it.
    fn role_before(&self, effect: &Event) -> Option<Role> {
        let role = |kind: &EventKind| match *kind {
            EventKind::RoleChanged { shard, replica, role, .. } => Some(((shard, replica), role)),
            _ => None,
        };
        let (own, _) = role(&effect.kind)?;
        let before =
            self.last_event(effect.seq, |kind| role(kind).is_some_and(|(of, _)| of == own));
        role(&self.kept_event(before?)?.kind).map(|(_, role)| role)
    }

    fn last_step(
        &self,
        shard: ShardId,
        before: u64,
        is_it: &dyn Fn(&PlacementStep) -> bool,
    ) -> Option<u64> {
        self.last_event(before, |kind| {
            matches!(kind, EventKind::PlacementStep { shard: of, step } if *of == shard && is_it(step))
        })
    }

    /// Whether placement is still working on what it began with the event `at`. A transfer ends with an election.
    fn is_open(&self, shard: ShardId, at: u64, before: u64) -> bool {
        let is_transfer = matches!(
            self.kept_event(at).map(|event| event.kind),
            Some(
                EventKind::PlacementStep { step: PlacementStep::Transfer { .. }, .. }
                    | EventKind::BalanceMoves { replica: false, .. }
            )
        );
        self.last_target_reached(shard, before) < Some(at)
            && (!is_transfer || self.last_transfer_end(shard, None, before) < Some(at))
    }

    /// When the last transfer to this node, or to any node, ended: it became the leader, or the transfer was refused or
    /// abandoned.
    fn last_transfer_end(&self, shard: ShardId, to: Option<NodeId>, before: u64) -> Option<u64> {
        self.last_event(before, |kind| match *kind {
            EventKind::RoleChanged { shard: of, node, role: Role::Leader, .. }
            | EventKind::StepRefused {
                shard: of,
                step: PlacementStep::Transfer { to: node },
                ..
            }
            | EventKind::TransferDropped { shard: of, to: node } => {
                of == shard && to.is_none_or(|to| to == node)
            }
            _ => false,
        })
    }

    /// When placement last finished its work on a shard.
    fn last_target_reached(&self, shard: ShardId, before: u64) -> Option<u64> {
        self.last_event(
            before,
            |kind| matches!(*kind, EventKind::PlacementReached { shard: of } if of == shard),
        )
    }
}

/// Whether placement takes this step in this shard to carry out the command.
fn asks_for(command: &Command, shard: ShardId, step: &PlacementStep) -> bool {
    use PlacementStep as S;
    match (command, step) {
        (Command::Split { shard: of, key }, S::Split { key: at, .. }) => (*of, key) == (shard, at),
        (Command::TransferLeader { shard: of, node }, S::Transfer { to }) => {
            (*of, node) == (shard, to)
        }
        (Command::NextPhase | Command::Phase { .. }, _) => !matches!(step, S::Merge { .. }),
        (_, S::Split { .. }) => false,
        (Command::Merge { shard: of, with }, _) => [*of, *with].contains(&shard),
        (Command::Move { shard: of, .. }, _) => *of == shard && !matches!(step, S::Merge { .. }),
        _ => false,
    }
}

fn changes_members(step: &PlacementStep) -> bool {
    use PlacementStep as S;
    matches!(
        step,
        S::AddLearner { .. }
            | S::RollBack { .. }
            | S::Promote { .. }
            | S::Remove { .. }
            | S::LeaveJoint {}
    )
}

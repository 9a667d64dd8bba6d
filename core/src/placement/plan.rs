//! Chooses the next step for a shard, from its leader's report and the target layout.
//!
//! Each step carries the epoch that it was planned for, so it is safe to repeat. The plan is
//! recomputed from a new report after every step. (PD keeps a list of steps, an operator. Here only
//! the target is stored.)

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::health::{Allowed, NodeState};
use super::{Layout, quorum};
use crate::event::PlacementStep;
use crate::id::{NodeId, ReplicaId};
use crate::key::{Descriptor, Member};
use crate::message::ShardReport;

/// A learner that lacks at most this many entries has caught up. A learner that lacks more has also caught up if all of
/// them are recent: under load, a distant replica always lacks the entries that are in flight.
pub const LEARNER_LAG_MAX: u64 = shardscope_runtime::status::LEARNER_LAG_MAX;

/// What a driver does next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum NextAction {
    /// Take this step. For a new learner, the replica id is not allocated yet.
    Do(PlacementStep),
    /// Wait, for this reason.
    Wait(String),
    /// Nothing: the shard has reached its target.
    Done,
}

/// What the plan must take into account besides the report.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Obstacles {
    /// The nodes of the members that do not count towards a quorum.
    pub(super) unavailable: BTreeSet<NodeId>,
    /// Learners that made no progress for too long.
    pub(super) overdue: BTreeSet<ReplicaId>,
    /// Members that were on a disk that their node has lost. Their nodes are also in `unavailable`.
    pub(super) lost_with_disk: BTreeSet<ReplicaId>,
    /// A node outside the target layout where a learner was ordered that may still be added.
    pub(super) unneeded_learner: Option<NodeId>,
    /// The states of the nodes in the target layout.
    pub(super) states: Vec<(NodeId, NodeState)>,
    /// The entry that every voter of the target must have confirmed before a working voter is removed
    /// (yugabyte-db#10014). `None` if an operator has chosen the voters.
    pub(super) proof_of_life: Option<u64>,
    /// The last index of the leader's log some time ago (`Policy::learner_lag_max`). Every replica that keeps
    /// up has this entry.
    pub(super) old_log: Option<u64>,
}

impl Obstacles {
    fn state(&self, node: NodeId) -> NodeState {
        self.states
            .iter()
            .find(|(known, _)| *known == node)
            .map_or(NodeState::Healthy, |(_, state)| *state)
    }
}

/// The next step for a shard. `leader` is the node that sent `report`.
pub(crate) fn next_step(
    report: &ShardReport,
    leader: NodeId,
    layout: &Layout,
    obstacles: &Obstacles,
) -> NextAction {
    match (step_towards(report, leader, layout, obstacles), obstacles.unneeded_learner) {
        // The ordered learner is no longer needed but could still be added, until the membership
        // changes. Add it, so that it can be removed and destroyed like any other member.
        (NextAction::Wait(_) | NextAction::Done, Some(node)) => {
            NextAction::Do(PlacementStep::AddLearner { node, replica: ReplicaId(0) })
        }
        (plan, _) => plan,
    }
}

fn step_towards(
    report: &ShardReport,
    leader: NodeId,
    layout: &Layout,
    obstacles: &Obstacles,
) -> NextAction {
    let members = &report.descriptor.members;
    if report.descriptor.joint {
        return NextAction::Do(PlacementStep::LeaveJoint {});
    }
    // These replicas cannot come back. A node can hold only one replica of a shard, so remove them
    // before adding new ones.
    let gone = members.iter().filter(|m| obstacles.lost_with_disk.contains(&m.replica));
    let nodes: Vec<NodeId> = gone.map(|m| m.node).collect();
    if !nodes.is_empty() {
        return NextAction::Do(PlacementStep::Remove { nodes });
    }
    if let Some(m) = members.iter().find(|m| obstacles.overdue.contains(&m.replica)) {
        return NextAction::Do(PlacementStep::RollBack { node: m.node, replica: m.replica });
    }
    if let Some(plan) =
        add(report, layout, obstacles).or_else(|| promote(report, layout, obstacles))
    {
        return plan;
    }
    if !layout.voters.contains(&leader) {
        return transfer(report, layout, obstacles);
    }
    remove(report, leader, layout, obstacles)
}

/// Removes the members that the target does not have.
fn remove(
    report: &ShardReport,
    leader: NodeId,
    layout: &Layout,
    obstacles: &Obstacles,
) -> NextAction {
    let Descriptor { shard, members, .. } = &report.descriptor;
    // A voter that is to become a learner is removed, then added again as a learner with a new id.
    let as_wanted = |m: &&Member| {
        layout.voters.contains(&m.node) || (!m.voter && layout.learners.contains(&m.node))
    };
    let is_doubtful = |m: &&Member| {
        obstacles.proof_of_life.is_some_and(|index| {
            obstacles.unavailable.contains(&m.node)
                || obstacles.state(m.node) == NodeState::Stuck
                || m.node != leader && matched(report, m.replica) < index
        })
    };
    let doubtful = members.iter().filter(|m| layout.voters.contains(&m.node)).find(is_doubtful);
    let is_needed =
        |m: &&Member| doubtful.is_some() && m.voter && !obstacles.unavailable.contains(&m.node);
    let mut others = members.iter().filter(|m| !as_wanted(m));
    let nodes: Vec<NodeId> = others.clone().filter(|m| !is_needed(m)).map(|m| m.node).collect();
    match others.next().zip(doubtful) {
        _ if !nodes.is_empty() => NextAction::Do(PlacementStep::Remove { nodes }),
        Some((kept, doubtful)) => NextAction::Wait(format!(
            "{shard} keeps its replica on {} until {} has caught up or is replaced",
            kept.node, doubtful.node
        )),
        None => NextAction::Done,
    }
}

/// Adds a missing replica as a learner, if its node may get one. Otherwise waits for the node.
fn add(report: &ShardReport, layout: &Layout, obstacles: &Obstacles) -> Option<NextAction> {
    let missing = layout.nodes().filter(|node| report.descriptor.member_on(*node).is_none());
    let must_wait = |node: &NodeId| obstacles.state(*node).rights().gets_replicas == Allowed::No;
    let (shard, node) = (report.descriptor.shard, missing.min_by_key(must_wait)?);
    Some(if must_wait(&node) {
        NextAction::Wait(format!("{shard} waits for {node}, which {}", obstacles.state(node)))
    } else {
        NextAction::Do(PlacementStep::AddLearner { node, replica: ReplicaId(0) })
    })
}

/// Waits until the learners have caught up, then promotes all future voters at once.
fn promote(report: &ShardReport, layout: &Layout, obstacles: &Obstacles) -> Option<NextAction> {
    if let Some((m, lag)) = behind(report, layout, obstacles.old_log).next() {
        let (node, shard) = (m.node, report.descriptor.shard);
        let next =
            if layout.voters.contains(&node) { "it becomes a voter" } else { "the move continues" };
        let reason = format!(
            "{node} has not confirmed {lag} entries of {shard} to its leader; {next} once it has caught up"
        );
        return Some(NextAction::Wait(reason));
    }
    let members = report.descriptor.members.iter();
    let mut learners = members.filter(|m| !m.voter && layout.voters.contains(&m.node)).peekable();
    learners.peek()?;
    let step = PlacementStep::Promote { nodes: learners.clone().map(|m| m.node).collect() };
    // The driver refuses a step that would cost the quorum, and records that reason.
    let keeps_quorum = quorum::check(&step, &report.descriptor, &obstacles.unavailable).is_none();
    // In an idle shard, even a dead learner lacks no entry.
    Some(match learners.find(|m| report.silent.contains(&m.replica)) {
        Some(Member { node, .. }) if keeps_quorum => NextAction::Wait(format!(
            "{} waits until {node} answers its leader",
            report.descriptor.shard
        )),
        _ => NextAction::Do(step),
    })
}

/// The learners in the target layout that have not caught up, with the number of missing entries.
pub(super) fn behind<'a>(
    report: &'a ShardReport,
    layout: &'a Layout,
    old_log: Option<u64>,
) -> impl Iterator<Item = (Member, u64)> + 'a {
    let wanted = |m: &Member| {
        !m.voter && (layout.voters.contains(&m.node) || layout.learners.contains(&m.node))
    };
    let members = report.descriptor.members.iter().copied();
    let lag = |m: Member| (m, report.last_log.saturating_sub(matched(report, m.replica)));
    members.filter(wanted).filter(move |m| !has_caught_up(report, m.replica, old_log)).map(lag)
}

/// Whether a replica is close enough to its leader to vote or to lead. Under constant load it may never be within a few
/// entries, so it is also enough that it has `old_log`, where the leader's log ended a moment ago.
pub(super) fn has_caught_up(
    report: &ShardReport,
    replica: ReplicaId,
    old_log: Option<u64>,
) -> bool {
    let matched = matched(report, replica);
    let has_old_entries = old_log.is_some_and(|old| matched >= old);
    // A replica that has never answered has not caught up, however short the log is.
    matched > 0 && (report.last_log.saturating_sub(matched) <= LEARNER_LAG_MAX || has_old_entries)
}

fn transfer(report: &ShardReport, layout: &Layout, obstacles: &Obstacles) -> NextAction {
    let voters = layout.voters.iter().filter_map(|node| report.descriptor.member_on(*node));
    let live = voters.filter(|m| {
        !obstacles.unavailable.contains(&m.node)
            && obstacles.state(m.node).rights().leads > Allowed::No
    });
    let best = live.max_by_key(|m| {
        let is_ready = has_caught_up(report, m.replica, obstacles.old_log);
        let first = layout.voters.first() == Some(&m.node);
        (is_ready, Reverse(obstacles.state(m.node)), first, matched(report, m.replica))
    });
    match best {
        Some(m) => NextAction::Do(PlacementStep::Transfer { to: m.node }),
        None => NextAction::Wait(format!(
            "{} has no live voter in its target layout that could lead it",
            report.descriptor.shard
        )),
    }
}

/// The index up to which a replica's log is known to match its leader's.
pub(super) fn matched(report: &ShardReport, replica: ReplicaId) -> u64 {
    report.matched.iter().find(|(r, _)| *r == replica).map_or(0, |(_, index)| *index)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::ShardId;
    use crate::key::{Descriptor, Epoch, KeyRange};

    fn report(voters: &[u16], learners: &[u16], matched: u64) -> ShardReport {
        let member = |voter| {
            move |n: &u16| Member { replica: ReplicaId(u64::from(*n)), node: NodeId(*n), voter }
        };
        let members: Vec<Member> =
            voters.iter().map(member(true)).chain(learners.iter().map(member(false))).collect();
        let matched = members.iter().map(|m| (m.replica, matched)).collect();
        let descriptor = Descriptor {
            shard: ShardId(2),
            range: KeyRange::inclusive(101, 200),
            epoch: Epoch::default(),
            members,
            joint: false,
        };
        ShardReport { descriptor, term: 6, last_log: 100, matched, silent: Vec::new() }
    }

    fn nodes(ids: &[u16]) -> Vec<NodeId> {
        ids.iter().map(|n| NodeId(*n)).collect()
    }

    fn plan(report: &ShardReport, leader: u16, voters: &[u16], learners: &[u16]) -> NextAction {
        plan_with(report, leader, (voters, learners), &Obstacles::default())
    }

    fn plan_with(
        report: &ShardReport,
        leader: u16,
        (voters, learners): (&[u16], &[u16]),
        obstacles: &Obstacles,
    ) -> NextAction {
        let layout = Layout { voters: nodes(voters), learners: nodes(learners) };
        next_step(report, NodeId(leader), &layout, obstacles)
    }

    fn unavailable(ids: &[u16]) -> Obstacles {
        let states = ids.iter().map(|id| (NodeId(*id), NodeState::Down)).collect();
        Obstacles { unavailable: nodes(ids).into_iter().collect(), states, ..Obstacles::default() }
    }

    #[test]
    fn a_node_that_is_down_does_not_block_other_nodes() {
        let on = report(&[1, 2, 3], &[], 0);
        let wanted: (&[u16], &[u16]) = (&[1, 2, 3], &[4, 5]);
        let add =
            NextAction::Do(PlacementStep::AddLearner { node: NodeId(5), replica: ReplicaId(0) });
        assert_eq!(plan_with(&on, 1, wanted, &unavailable(&[4])), add);
        let on = report(&[1, 2, 3], &[5], 95);
        assert!(
            matches!(plan_with(&on, 1, wanted, &unavailable(&[4])), NextAction::Wait(why) if why.contains("n4"))
        );
    }

    #[test]
    fn an_overdue_learner_is_removed() {
        let obstacles = Obstacles { overdue: [ReplicaId(4)].into(), ..Obstacles::default() };
        let give_up =
            NextAction::Do(PlacementStep::RollBack { node: NodeId(4), replica: ReplicaId(4) });
        let on = report(&[1, 2, 3], &[4], 10);
        assert_eq!(plan_with(&on, 1, (&[1, 2, 3], &[4]), &obstacles), give_up);
    }

    #[test]
    fn replicas_on_a_lost_disk_are_removed_before_they_are_replaced() {
        let lost_with_disk =
            Obstacles { lost_with_disk: [ReplicaId(3)].into(), ..unavailable(&[3]) };
        let wanted: (&[u16], &[u16]) = (&[1, 2, 3], &[]);
        let remove = NextAction::Do(PlacementStep::Remove { nodes: nodes(&[3]) });
        assert_eq!(plan_with(&report(&[1, 2, 3], &[], 95), 1, wanted, &lost_with_disk), remove);
        let add =
            NextAction::Do(PlacementStep::AddLearner { node: NodeId(3), replica: ReplicaId(0) });
        assert_eq!(plan(&report(&[1, 2], &[], 95), 1, wanted.0, wanted.1), add);
    }

    #[test]
    fn an_ordered_learner_that_is_no_longer_needed_is_added_and_removed() {
        let obstacles = Obstacles { unneeded_learner: Some(NodeId(4)), ..Obstacles::default() };
        let wanted: (&[u16], &[u16]) = (&[1, 2, 3], &[]);
        let add =
            NextAction::Do(PlacementStep::AddLearner { node: NodeId(4), replica: ReplicaId(0) });
        assert_eq!(plan_with(&report(&[1, 2, 3], &[], 95), 1, wanted, &obstacles), add);
        let waits_for_another: (&[u16], &[u16]) = (&[1, 2, 3], &[5]);
        let obstacles = Obstacles { unneeded_learner: Some(NodeId(4)), ..unavailable(&[5]) };
        assert_eq!(plan_with(&report(&[1, 2, 3], &[], 95), 1, waits_for_another, &obstacles), add);
        let remove = NextAction::Do(PlacementStep::Remove { nodes: nodes(&[4]) });
        assert_eq!(plan(&report(&[1, 2, 3], &[4], 0), 1, wanted.0, wanted.1), remove);
    }

    #[test]
    fn leadership_is_not_transferred_to_a_node_that_is_down() {
        let on = report(&[1, 2, 3, 4, 5], &[], 95);
        let to = |node| NextAction::Do(PlacementStep::Transfer { to: NodeId(node) });
        assert_eq!(plan_with(&on, 1, (&[4, 5], &[]), &unavailable(&[4])), to(5));
        let no_target = plan_with(&on, 1, (&[4, 5], &[]), &unavailable(&[4, 5]));
        assert!(matches!(no_target, NextAction::Wait(_)));
    }

    #[test]
    fn a_voter_becomes_a_learner_by_removal_and_addition() {
        let wanted: (&[u16], &[u16]) = (&[1, 2], &[3]);
        let remove = NextAction::Do(PlacementStep::Remove { nodes: nodes(&[3]) });
        assert_eq!(plan(&report(&[1, 2, 3], &[], 95), 1, wanted.0, wanted.1), remove);
        let add =
            NextAction::Do(PlacementStep::AddLearner { node: NodeId(3), replica: ReplicaId(0) });
        assert_eq!(plan(&report(&[1, 2], &[], 95), 1, wanted.0, wanted.1), add);
        assert_eq!(plan(&report(&[1, 2], &[3], 95), 1, wanted.0, wanted.1), NextAction::Done);
    }

    #[test]
    fn a_shard_moves_by_learner_promotion_transfer_and_removal() {
        let add = |n| {
            NextAction::Do(PlacementStep::AddLearner { node: NodeId(n), replica: ReplicaId(0) })
        };
        assert_eq!(plan(&report(&[1, 2, 3], &[], 0), 1, &[4, 5], &[]), add(4));
        assert_eq!(plan(&report(&[1, 2, 3], &[4], 0), 1, &[4, 5], &[]), add(5));
        assert!(matches!(
            plan(&report(&[1, 2, 3], &[4, 5], 50), 1, &[4, 5], &[]),
            NextAction::Wait(_)
        ));
        let caught_up = report(&[1, 2, 3], &[4, 5], 95);
        let promote = NextAction::Do(PlacementStep::Promote { nodes: nodes(&[4, 5]) });
        assert_eq!(plan(&caught_up, 1, &[4, 5], &[]), promote);
        let all = report(&[1, 2, 3, 4, 5], &[], 95);
        assert_eq!(
            plan(&all, 1, &[4, 5], &[]),
            NextAction::Do(PlacementStep::Transfer { to: NodeId(4) })
        );
        let remove = NextAction::Do(PlacementStep::Remove { nodes: nodes(&[1, 2, 3]) });
        assert_eq!(plan(&all, 4, &[4, 5], &[]), remove);
        assert_eq!(plan(&report(&[4, 5], &[], 95), 4, &[4, 5], &[]), NextAction::Done);
    }

    #[test]
    fn a_learner_that_has_never_answered_has_not_caught_up() {
        let mut new_learner = report(&[1, 2, 3], &[4], 0);
        new_learner.last_log = 7;
        assert!(matches!(plan(&new_learner, 1, &[1, 2, 4], &[]), NextAction::Wait(_)));
        new_learner.matched = vec![(ReplicaId(4), 1)];
        let promote = NextAction::Do(PlacementStep::Promote { nodes: nodes(&[4]) });
        assert_eq!(plan(&new_learner, 1, &[1, 2, 4], &[]), promote);
    }

    #[test]
    fn learners_in_the_layout_are_not_promoted() {
        let caught_up = report(&[1, 2, 3], &[4, 5], 95);
        assert_eq!(plan(&caught_up, 1, &[1, 2, 3], &[4, 5]), NextAction::Done);
        let behind = report(&[1, 2, 3], &[4, 5], 10);
        assert!(matches!(plan(&behind, 1, &[1, 2, 3], &[4, 5]), NextAction::Wait(_)));
    }

    #[test]
    fn an_unfinished_joint_configuration_is_left_first() {
        let mut joint = report(&[1, 2, 3], &[], 95);
        joint.descriptor.joint = true;
        assert_eq!(plan(&joint, 1, &[4, 5], &[]), NextAction::Do(PlacementStep::LeaveJoint {}));
    }
}

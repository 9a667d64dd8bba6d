//! Replaces the replicas that their nodes may not keep (PD: `replica_checker.go`), and redirects moves that a fault has
//! overtaken.

use std::cmp::Reverse;
use std::sync::Arc;

use super::Layout;
use super::changes::Reason;
use super::driver::Author;
use super::health::{Allowed, NodeState};
use super::view::{ClusterView, NodeView, ShardView};
use crate::id::{NodeId, ShardId};
use crate::order::Order;

/// No further shard is repaired while this many are changing, because each change copies data (PD:
/// `replica-schedule-limit`).
const CHANGING_MAX: usize = 16;

/// A better target for a shard.
pub(super) struct Repair {
    pub(super) shard: ShardId,
    pub(super) target: Layout,
    pub(super) author: Author,
    pub(super) reason: Reason,
    /// The replaced node, if it has failed to take its new replica.
    pub(super) failed: Option<NodeId>,
}

/// Puts a better node into each target that needs one. Each repair builds on those before it.
pub(super) fn repairs(view: &mut ClusterView) -> Vec<Repair> {
    let mut repairs = Vec::new();
    plant!(LostVotersStay => return repairs);
    // There may be too few spare nodes, so dead replicas come first.
    for is_urgent in [true, false] {
        for at in 0..view.shards.len() {
            for node in Arc::clone(&view.shards[at].target).nodes() {
                let state = view.state(node);
                let is_due = !state.is_sound() && (state >= NodeState::Stuck) == is_urgent;
                if is_due && let Some(repair) = replace(view, &view.shards[at], node) {
                    let shard = &mut view.shards[at];
                    shard.target = Arc::new(repair.target.clone());
                    (shard.author, shard.is_reconciled) = (Some(repair.author), false);
                    repairs.push(repair);
                }
            }
        }
    }
    repairs
}

fn replace(view: &ClusterView, shard: &ShardView, node: NodeId) -> Option<Repair> {
    candidates(view, shard, node).next()?;
    let changing = view.shards.iter().filter(|it| it.author.is_some() && !it.is_stuck);
    if shard.author.is_none() && changing.count() >= CHANGING_MAX {
        return None;
    }
    let is_own = matches!(shard.author, None | Some(Author::Balancer | Author::Repair));
    let cost = |spare: &&NodeView| {
        // A member needs no copy. But an operator may have wanted it to leave.
        let is_preferred = shard.descriptor.member_on(spare.id).is_some() == is_own;
        let survived = view.sites.survived_after(&shard.target.voters, node, spare.id);
        (
            Reverse(survived),
            !spare.state.is_sound(),
            !is_preferred,
            view.shards_on(spare.id).count(),
        )
    };
    let spare = spares(view, shard, node).min_by_key(cost)?.id;
    let mut target = Layout::clone(&shard.target);
    *target.voters.iter_mut().chain(&mut target.learners).find(|place| **place == node)? = spare;
    if shard.leader == Some(node) {
        // The first voter succeeds the leader, and nothing is known yet about the speed of the spare node.
        target.voters.order_by_key(|voter| *voter == spare);
    }
    let failed = (shard.is_newcomer(node) && shard.broken.contains(&node)).then_some(node);
    Some(Repair {
        shard: shard.descriptor.shard,
        target,
        author: shard.author.unwrap_or(Author::Repair),
        reason: Reason::Unfit(node, view.state(node)),
        failed,
    })
}

/// The nodes that may take the place of `node` in the shard's target now.
///
/// With each of them, the shard survives the loss of as many sites as it does now. A failed voter counts until it is due
/// to be replaced, and is then replaced even if only a worse site has room. A drain waits instead.
pub(super) fn spares<'a>(
    view: &'a ClusterView,
    shard: &'a ShardView,
    node: NodeId,
) -> impl Iterator<Item = &'a NodeView> {
    let has_failed =
        |it: &NodeId| shard.broken.contains(it) || view.state(*it) > NodeState::Draining;
    let lost: Vec<_> = shard.leaving.iter().copied().filter(has_failed).collect();
    let survived = |layout: &Layout| view.sites.survived(&layout.voters, &lost);
    // An operator may have chosen a worse target.
    let now = (shard.author != Some(Author::Operator)).then(|| Layout::of(&shard.descriptor));
    let least = survived(&shard.target).max(now.as_ref().map_or(0, survived));
    candidates(view, shard, node)
        .filter(move |it| view.sites.survived_after(&shard.target.voters, node, it.id) >= least)
}

/// The nodes that could take that place, in whichever site they are.
pub(super) fn candidates<'a>(
    view: &'a ClusterView,
    shard: &'a ShardView,
    node: NodeId,
) -> impl Iterator<Item = &'a NodeView> {
    let others = view.nodes.iter().filter(|spare| !shard.target.contains(spare.id));
    others.filter(move |spare| match shard.descriptor.member_on(spare.id) {
        None => spare.has_reported && is_worth_a_copy(shard, node, spare),
        // This member was about to be removed.
        Some(_) if shard.author == Some(Author::Operator) || shard.broken.contains(&spare.id) => {
            false
        }
        Some(member) => {
            is_worth_a_copy(shard, node, spare)
                || is_worth_keeping(shard, node, spare, member.voter)
        }
    })
}

/// Whether to replace `node` even if `spare` must first get the shard's data.
fn is_worth_a_copy(shard: &ShardView, node: NodeId, spare: &NodeView) -> bool {
    if shard.leaving.contains(&node) {
        return spare.state.rights().gets_replicas > Allowed::No && !spare.is_draining;
    }
    let is_being_repaired =
        shard.descriptor.members.iter().any(|it| shard.leaving.contains(&it.node));
    is_being_repaired && shard.is_newcomer(node) && spare.state.is_sound()
}

/// Whether a working member should stay instead of `node`.
fn is_worth_keeping(shard: &ShardView, node: NodeId, member: &NodeView, is_voter: bool) -> bool {
    let is_broken = shard.broken.contains(&node);
    // Even an unsound voter is better than a dead one.
    if is_voter && is_broken && shard.leaving.contains(&node) {
        return true;
    }
    let is_own_move = matches!(shard.author, Some(Author::Balancer | Author::Repair));
    let spoils_move = is_broken || shard.is_newcomer(node);
    is_own_move && spoils_move && member.state.is_sound()
}

/// The target in which `node` has its place back; `None` if its replacement is already a member in that role.
pub(super) fn cancellation(shard: &ShardView, node: NodeId) -> Option<Layout> {
    let may_stay = shard.author == Some(Author::Repair)
        && !shard.target.contains(node)
        && !shard.broken.contains(&node);
    let member = shard.descriptor.member_on(node).filter(|_| may_stay)?;
    let mut target = Layout::clone(&shard.target);
    let places = if member.voter { &mut target.voters } else { &mut target.learners };
    *places.iter_mut().find(|it| shard.is_newcomer(**it))? = node;
    Some(target)
}

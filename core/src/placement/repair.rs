//! Replaces the replicas that their nodes may not keep (PD: `replica_checker.go`), and redirects moves that a fault has
//! overtaken.

use std::sync::Arc;

use super::driver::Author;
use super::health::{Allowed, Evidence, NodeState};
use super::{Layout, Placement};
use crate::id::{NodeId, ShardId};
use crate::key::Descriptor;

/// No further shard is repaired while this many are changing, because each change copies data (PD:
/// `replica-schedule-limit`).
const CHANGING_MAX: usize = 16;

impl Placement {
    /// Puts a better node into each target that needs one.
    pub(super) fn repair(&self, shards: &[Arc<Descriptor>]) {
        plant!(LostVotersStay => return);
        let mut unsound = Vec::new();
        for shard in shards {
            for node in self.target_of(shard).nodes() {
                let state = self.node_state(node);
                unsound.extend((!state.is_sound()).then_some((state, shard, node)));
            }
        }
        // There may be too few spare nodes, so dead replicas come first.
        for is_urgent in [true, false] {
            for (_, shard, node) in
                unsound.iter().filter(|it| (it.0 >= NodeState::Stuck) == is_urgent)
            {
                self.replace(shard, *node, shards);
            }
        }
    }

    /// Gives `node` its place in the target back, unless its replacement is already a member in that role.
    pub(super) fn cancel_repair(&self, shard: &Descriptor, node: NodeId) {
        let (id, old) = (shard.shard, self.target_of(shard));
        let may_stay = self.author(id) == Some(Author::Repair)
            && !old.contains(node)
            && self.is_working(id, node);
        let Some(member) = shard.member_on(node).filter(|_| may_stay) else { return };
        let mut target = Layout::clone(&old);
        let places = if member.voter { &mut target.voters } else { &mut target.learners };
        if let Some(place) = places.iter_mut().find(|it| is_newcomer(shard, &old, **it)) {
            *place = node;
            self.set_target(id, target, Author::Repair);
        }
    }

    pub(super) fn target_of(&self, shard: &Descriptor) -> Arc<Layout> {
        self.0.store.layout(shard.shard).unwrap_or_else(|| Arc::new(Layout::of(shard)))
    }

    /// Whether the node's replica of `shard` is due to be replaced.
    #[doc(hidden)]
    pub fn must_leave(&self, shard: ShardId, node: NodeId) -> bool {
        let (health, now) = (self.0.health.borrow(), self.0.runtime.now());
        let is_kept = self.node_state(node).rights().keeps_replicas;
        let failing_for = (!is_kept).then(|| health.failing_for(node, now));
        let failing_for = failing_for.max(health.silence(node, shard, now));
        let is_overdue =
            self.0.policy.get().replace_after.is_some_and(|it| failing_for >= Some(it));
        // If placement was cut off itself, all members seem to have failed, and they return one after the other.
        self.is_draining(node) || is_overdue && self.is_in_contact(shard)
    }

    fn is_working(&self, shard: ShardId, node: NodeId) -> bool {
        self.node_state(node) < NodeState::Stuck
            && self.0.health.borrow().silence(node, shard, self.0.runtime.now()).is_none()
    }

    fn replace(&self, shard: &Descriptor, node: NodeId, shards: &[Arc<Descriptor>]) {
        let (author, spares) = (self.author(shard.shard), self.spares(shard, node));
        if spares.is_empty() || author.is_none() && self.changing_shards() >= CHANGING_MAX {
            return;
        }
        let is_own = matches!(author, None | Some(Author::Balancer | Author::Repair));
        let cost = |spare: &NodeId| {
            let is_member = shard.member_on(*spare).is_some();
            let replicas = shards.iter().filter(|other| self.is_or_will_be_on(other, *spare));
            // A member needs no copy. But an operator may have wanted it to leave.
            (!self.node_state(*spare).is_sound(), is_member != is_own, replicas.count())
        };
        let Some(spare) = spares.into_iter().min_by_key(cost) else { return };
        let mut target = Arc::unwrap_or_clone(self.target_of(shard));
        if is_newcomer(shard, &target, node) && !self.is_working(shard.shard, node) {
            self.record(node, Evidence::Failed);
        }
        let places = target.voters.iter_mut().chain(&mut target.learners);
        places.filter(|place| **place == node).for_each(|place| *place = spare);
        if self.leader(shard.shard) == Some(node) {
            // The first voter succeeds the leader, and nothing is known yet about the speed of the spare node.
            target.voters.sort_by_key(|voter| *voter == spare);
        }
        self.set_target(shard.shard, target, author.unwrap_or(Author::Repair));
    }

    /// The nodes that may take the place of `node` in the shard's target now.
    pub(super) fn spares(&self, shard: &Descriptor, node: NodeId) -> Vec<NodeId> {
        let (id, target, author) = (shard.shard, self.target_of(shard), self.author(shard.shard));
        let (must_leave, is_working) = (self.must_leave(id, node), self.is_working(id, node));
        let is_new = is_newcomer(shard, &target, node);
        let delays_repair = is_new && shard.members.iter().any(|m| self.must_leave(id, m.node));
        let spoils_move =
            matches!(author, Some(Author::Balancer | Author::Repair)) && (is_new || !is_working);
        let mut spares = self.0.health.borrow().nodes();
        // Placement may never have heard from a member.
        spares.extend(shard.members.iter().map(|member| member.node));
        spares.sort_unstable();
        spares.dedup();
        spares.retain(|spare| {
            let state = self.node_state(*spare);
            let is_usable = state.rights().gets_replicas > Allowed::No && !self.is_draining(*spare);
            let fits = must_leave && is_usable || delays_repair && state.is_sound();
            match shard.member_on(*spare) {
                _ if target.contains(*spare) => false,
                None => fits,
                // This member was about to be removed.
                Some(_) if author == Some(Author::Operator) || !self.is_working(id, *spare) => {
                    false
                }
                Some(member) => {
                    fits || spoils_move && state.is_sound()
                        || must_leave && !is_working && member.voter
                }
            }
        });
        spares
    }

    pub(super) fn is_or_will_be_on(&self, shard: &Descriptor, node: NodeId) -> bool {
        shard.member_on(node).is_some()
            || self.0.store.layout(shard.shard).is_some_and(|target| target.contains(node))
    }

    /// Number of shards that are changing towards their target. Stuck ones do not count.
    fn changing_shards(&self) -> usize {
        self.0.active.borrow().drivers.keys().filter(|shard| !self.is_stuck(**shard)).count()
    }
}

/// Whether the node has yet to get the role that the target gives it.
fn is_newcomer(shard: &Descriptor, target: &Layout, node: NodeId) -> bool {
    shard.member_on(node).is_none_or(|member| !member.voter && target.voters.contains(&node))
}

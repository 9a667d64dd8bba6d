//! Remembers what each follower has acknowledged, to notice when it no longer has it. OpenRaft assumes that this never
//! happens: it panics in a debug build, and otherwise never repairs that follower.

use std::cell::RefCell;
use std::rc::Rc;

use litemap::LiteMap;

use super::types::Vote;
use crate::id::ReplicaId;

/// Maximum number of followers that are remembered. Removed ones are never dropped otherwise.
const FOLLOWERS_MAX: usize = 32;

/// For each follower, the leader's term and the last index that the follower has stored in it.
#[derive(Clone, Default)]
pub(super) struct Acknowledged(Rc<RefCell<LiteMap<ReplicaId, (u64, u64)>>>);

impl Acknowledged {
    pub(super) fn record(&self, follower: ReplicaId, leader: &Vote, index: u64) {
        let mut all = self.0.borrow_mut();
        if all.len() > FOLLOWERS_MAX {
            all.clear();
        }
        let known = all.entry(follower).or_default();
        *known = (leader.leader_id.term, index).max(*known);
    }

    pub(super) fn contains(&self, follower: ReplicaId, leader: &Vote, index: u64) -> bool {
        let known = self.0.borrow().get(&follower).copied();
        known.is_some_and(|(term, last)| term == leader.leader_id.term && index <= last)
    }
}

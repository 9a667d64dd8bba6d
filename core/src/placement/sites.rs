//! The failure domains of the nodes (PD: `location-labels`; CockroachDB: localities).
//!
//! Placement never chooses a layout that survives the loss of fewer sites than the shard does now. An operator may.

use std::rc::Rc;

use crate::id::NodeId;
use crate::majority::is_majority;

/// The nodes of each site. Without sites, all layouts are equally good.
#[derive(Clone, Default)]
pub(super) struct Sites(pub(super) Rc<[Vec<NodeId>]>);

impl Sites {
    /// The number of sites whose loss leaves a majority of `voters`, not counting those that are `lost` already.
    pub(super) fn survived(&self, voters: &[NodeId], lost: &[NodeId]) -> usize {
        let is_survived = |site: &&Vec<NodeId>| {
            let left = voters.iter().filter(|it| !site.contains(it) && !lost.contains(it));
            is_majority(left.count(), voters.len())
        };
        self.0.iter().filter(is_survived).count()
    }

    /// The number of sites whose loss the voters survive once `to` has replaced `from`.
    pub(super) fn survived_after(&self, voters: &[NodeId], from: NodeId, to: NodeId) -> usize {
        let after: Vec<_> = voters.iter().map(|&it| if it == from { to } else { it }).collect();
        self.survived(&after, &[])
    }

    /// Whether the voters survive the loss of as many sites once `to` has replaced `from`.
    pub(super) fn allow_move(&self, voters: &[NodeId], from: NodeId, to: NodeId) -> bool {
        self.survived_after(voters, from, to) >= self.survived(voters, &[])
    }
}

//! Refuses steps that would leave a shard without a live quorum (TiKV: `check_conf_change` in
//! `components/raftstore/src/store/fsm/peer.rs`, tested by `test_conf_change_safe`).
//!
//! A membership change needs a majority of the old voters and, while joint, a majority of the new
//! ones. Both must be live before the change is proposed, because it cannot be undone once it is in
//! the log.

use std::collections::BTreeSet;

use crate::event::{PlacementStep, Refusal};
use crate::id::NodeId;
use crate::key::Descriptor;
use crate::majority::is_majority;

/// Checks `step` while the nodes in `unavailable` are down. Returns the reason if it must not be taken.
pub(super) fn check(
    step: &PlacementStep,
    descriptor: &Descriptor,
    unavailable: &BTreeSet<NodeId>,
) -> Option<Refusal> {
    let after = voters_after(step, descriptor)?;
    [voters(descriptor).collect(), after]
        .iter()
        .find_map(|voters| check_majority(voters, unavailable))
}

/// The voters after `step`; `None` if the step cannot cost a quorum.
pub fn voters_after(step: &PlacementStep, descriptor: &Descriptor) -> Option<Vec<NodeId>> {
    let now = voters(descriptor);
    match step {
        PlacementStep::AddLearner { .. } | PlacementStep::RollBack { .. } => Some(now.collect()),
        PlacementStep::Promote { nodes } => Some(now.chain(nodes.iter().copied()).collect()),
        PlacementStep::Remove { nodes } => Some(now.filter(|n| !nodes.contains(n)).collect()),
        // These steps do not change the voters, and leaving a joint configuration needs fewer votes
        // than staying in it.
        PlacementStep::Transfer { .. }
        | PlacementStep::Split { .. }
        | PlacementStep::Merge { .. }
        | PlacementStep::Destroy { .. }
        | PlacementStep::LeaveJoint {} => None,
    }
}

fn voters(descriptor: &Descriptor) -> impl Iterator<Item = NodeId> {
    descriptor.members.iter().filter(|m| m.voter).map(|m| m.node)
}

/// Returns a refusal if no majority of `voters` is live.
pub(super) fn check_majority(voters: &[NodeId], unavailable: &BTreeSet<NodeId>) -> Option<Refusal> {
    plant!(QuorumNotMinded => return None);
    let live = voters.iter().filter(|node| !unavailable.contains(node)).count();
    let count = |n: usize| u16::try_from(n).unwrap_or(u16::MAX);
    (!is_majority(live, voters.len()))
        .then_some(Refusal::NoQuorum { live: count(live), voters: count(voters.len()) })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::{ReplicaId, ShardId};
    use crate::key::{Epoch, KeyRange, Member};

    /// A shard with voters and learners on these nodes.
    fn shard(voters: &[u16], learners: &[u16]) -> Descriptor {
        let member = |voter| {
            move |n: &u16| Member { replica: ReplicaId(u64::from(*n)), node: NodeId(*n), voter }
        };
        let members = voters.iter().map(member(true)).chain(learners.iter().map(member(false)));
        Descriptor {
            shard: ShardId(1),
            range: KeyRange::inclusive(1, 9),
            epoch: Epoch::default(),
            members: members.collect(),
            joint: false,
        }
    }

    fn nodes(ids: &[u16]) -> Vec<NodeId> {
        ids.iter().map(|n| NodeId(*n)).collect()
    }

    fn refusal(step: &PlacementStep, on: &Descriptor, unavailable: &[u16]) -> Option<(u16, u16)> {
        match check(step, on, &nodes(unavailable).into_iter().collect()) {
            Some(Refusal::NoQuorum { live, voters }) => Some((live, voters)),
            None => None,
            Some(other) => panic!("{other}"),
        }
    }

    #[test]
    fn with_one_of_three_voters_down_only_that_one_may_be_removed() {
        let remove = |n| PlacementStep::Remove { nodes: nodes(&[n]) };
        assert_eq!(refusal(&remove(3), &shard(&[1, 2, 3], &[]), &[3]), None);
        assert_eq!(refusal(&remove(2), &shard(&[1, 2, 3], &[]), &[3]), Some((1, 2)));
        assert_eq!(refusal(&remove(2), &shard(&[1, 2, 3], &[]), &[]), None);
    }

    #[test]
    fn a_learner_is_promoted_only_if_a_live_quorum_remains() {
        let promote = |n: &[u16]| PlacementStep::Promote { nodes: nodes(n) };
        let on = shard(&[1, 2, 3], &[4, 5]);
        assert_eq!(refusal(&promote(&[4]), &on, &[3]), None);
        assert_eq!(refusal(&promote(&[4]), &on, &[3, 4]), Some((2, 4)));
        assert_eq!(refusal(&promote(&[4, 5]), &on, &[3, 4]), None);
        assert_eq!(refusal(&promote(&[4, 5]), &on, &[3, 4, 5]), Some((2, 5)));
    }

    #[test]
    fn without_a_quorum_only_a_joint_configuration_may_be_left() {
        let on = shard(&[1, 2, 3], &[4]);
        let learner = (NodeId(5), ReplicaId(9));
        let add = PlacementStep::AddLearner { node: learner.0, replica: learner.1 };
        assert_eq!(refusal(&add, &on, &[2, 3]), Some((1, 3)));
        assert_eq!(refusal(&add, &on, &[3]), None);
        assert_eq!(refusal(&PlacementStep::LeaveJoint {}, &on, &[2, 3]), None);
    }
}

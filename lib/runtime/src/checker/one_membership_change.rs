//! S17, one membership change at a time: voters change only through a joint configuration, a joint
//! configuration is followed by a uniform one, and each change increments `conf_ver` by one (Raft,
//! section 6; Ongaro's thesis, section 4.3; openraft's `Membership::next_coherent`; TiKV:
//! `conf_ver` and `check_conf_change`).
//!
//! Checks each membership when it is first applied. Whether a joint configuration is eventually
//! left is a liveness question and not checked here.

use litemap::LiteMap;

use super::{Property, PropertyInfo, Topic};
use crate::event::{Event, EventKind, Origin};
use crate::id::{ReplicaId, ShardId};
use crate::key::Descriptor;
use crate::order::Order as _;

/// The checker for `S17`.
#[derive(Default)]
pub struct OneMembershipChange {
    /// The newest membership of each shard.
    newest: LiteMap<ShardId, Membership>,
}

struct Membership {
    /// The index at which it was applied; 0 for the initial membership.
    index: u64,
    conf_ver: u64,
    joint: bool,
    /// Sorted by id; of both configurations if joint.
    voters: Vec<ReplicaId>,
}

impl Membership {
    fn new(index: u64, descriptor: &Descriptor) -> Self {
        let voters = descriptor.members.iter().filter(|m| m.voter).map(|m| m.replica);
        let mut voters: Vec<ReplicaId> = voters.collect();
        voters.order();
        Self { index, conf_ver: descriptor.epoch.conf_ver, joint: descriptor.joint, voters }
    }

    /// Checks that `next` may follow this membership.
    fn check_next(&self, next: &Self) -> Result<(), String> {
        let within = |some: &Self, all: &Self| some.voters.iter().all(|v| all.voters.contains(v));
        match (self.joint, next.joint) {
            _ if next.conf_ver != self.conf_ver + 1 => {
                Err(format!("conf_ver went from {} to {}", self.conf_ver, next.conf_ver))
            }
            (true, true) => Err("a joint configuration followed another one".into()),
            (true, false) if !within(next, self) => {
                Err("the new configuration has voters that the joint one did not have".into())
            }
            (false, true) if !within(self, next) => {
                Err("the joint configuration lacks voters of the previous one".into())
            }
            (false, false) if self.voters != next.voters => {
                Err("the voters changed without a joint configuration".into())
            }
            _ => Ok(()),
        }
    }
}

impl Property for OneMembershipChange {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S17",
            name: "one membership change at a time",
            topics: &[Topic::OtherEvent],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        match &event.kind {
            EventKind::ReplicaStarted {
                shard, replica, origin: Origin::Bootstrap, epoch, ..
            } => {
                // An initial shard has no learners, and each of its voters has its own start event.
                let (index, conf_ver, joint) = (0, epoch.conf_ver, false);
                let first = Membership { index, conf_ver, joint, voters: Vec::new() };
                let first = self.newest.entry(*shard).or_insert(first);
                first.voters.push(*replica);
                first.voters.order();
            }
            EventKind::SplitApplied { child, .. } => {
                self.newest.entry(child.shard).or_insert_with(|| Membership::new(0, child));
            }
            EventKind::MembershipApplied { descriptor, index, .. } => {
                let next = Membership::new(*index, descriptor);
                let Some(newest) = self.newest.get_mut(&descriptor.shard) else { return Ok(()) };
                if *index <= newest.index {
                    return Ok(());
                }
                *compared += 1;
                let last = std::mem::replace(newest, next);
                let shard = descriptor.shard;
                return last
                    .check_next(newest)
                    .map_err(|why| format!("{shard} at index {index}: {why} ({descriptor})"));
            }
            _ => {}
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, membership, started};
    use super::*;

    /// shard_a has the initial voters 1, 2 and 3.
    fn new_checker() -> CheckerTest<OneMembershipChange> {
        let mut checker = CheckerTest::new(OneMembershipChange::default());
        for replica in [2, 1, 3] {
            checker.accepts(started((1, 1, replica), Origin::Bootstrap, Some((1, 200))));
        }
        checker
    }

    #[test]
    fn accepts_changes_through_joint_configurations() {
        let mut checker = new_checker();
        checker.accepts(membership(7, 2, &[1, 2, 3], &[4], false));
        checker.accepts(membership(8, 3, &[1, 2, 3, 4], &[], true));
        checker.accepts(membership(7, 2, &[1, 2, 3], &[4], false));
        checker.accepts(membership(9, 4, &[1, 2, 3, 4], &[], false));
        checker.accepts(membership(10, 5, &[1, 2, 3, 4], &[], true));
        checker.accepts(membership(11, 6, &[2, 3, 4], &[], false));
        assert_eq!(checker.compared, 5, "one of them was applied twice");
    }

    #[test]
    fn rejects_each_way_to_skip_a_step() {
        new_checker()
            .rejects(membership(7, 3, &[1, 2, 3], &[4], false), "conf_ver went from 1 to 3");
        new_checker().rejects(membership(7, 2, &[1, 2, 4], &[], false), "without a joint");
        new_checker()
            .rejects(membership(7, 2, &[1, 4, 5], &[], true), "lacks voters of the previous one");
        let joint = || {
            let mut checker = new_checker();
            checker.accepts(membership(7, 2, &[1, 2, 3, 4], &[], true));
            checker
        };
        joint().rejects(membership(8, 3, &[1, 2, 4, 5], &[], true), "followed another one");
        joint()
            .rejects(membership(8, 3, &[1, 2, 9], &[], false), "that the joint one did not have");
    }
}

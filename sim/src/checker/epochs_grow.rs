//! S8, epochs only increase and shard ids are never reused (TiKV: `RegionEpoch`, "strictly
//! increasing" in `metapb.proto`; ids are PD's `alloc_id`).
//!
//! A replica's epoch increases with each entry that changes its shard, until a crash resets it to that of a snapshot.
//! Across all replicas, a shard's epochs form one chain: of any two, one is at least as high in both numbers.

use litemap::LiteMap;

use super::{Property, PropertyInfo, Topic};
use shardscope_core::event::{Event, EventKind, Origin};
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::key::{Descriptor, Epoch};

/// The checker for `S8`.
#[derive(Default)]
pub(crate) struct EpochsGrow {
    /// The last epoch of each live replica since it started.
    replicas: LiteMap<(NodeId, ReplicaId), Epoch>,
    /// Each shard's newest epoch, and the split that created the shard.
    shards: LiteMap<ShardId, (Epoch, Parentage)>,
}

/// The split that created a shard: the parent, and the parent's version after it. `None` for the
/// shards that exist from the start.
type Parentage = Option<(ShardId, u64)>;

impl EpochsGrow {
    /// Records a replica's new epoch. It must be higher than the one before; with `may_repeat`, it
    /// may also be the same.
    fn record(
        &mut self,
        at: (NodeId, ShardId, ReplicaId),
        epoch: Epoch,
        may_repeat: bool,
    ) -> Result<(), String> {
        let (node, shard, replica) = at;
        let before = self.replicas.insert((node, replica), epoch);
        if let Some(before) = before
            && !(is_at_least(epoch, before) && (may_repeat || epoch != before))
        {
            return Err(format!(
                "the epoch of {replica} of {shard} did not increase: it went from {before} to \
                 {epoch}"
            ));
        }
        let (newest, _) = self.shards.entry(shard).or_insert((epoch, None));
        if is_at_least(epoch, *newest) {
            *newest = epoch;
        } else if !is_at_least(*newest, epoch) {
            return Err(format!(
                "{shard} has two conflicting epochs: {newest} earlier, and {epoch} on {node}"
            ));
        }
        Ok(())
    }

    fn record_split(&mut self, parent: &Descriptor, child: &Descriptor) -> Result<(), String> {
        let parentage = Some((parent.shard, parent.epoch.version));
        let (_, first) = *self.shards.entry(child.shard).or_insert((child.epoch, parentage));
        if first == parentage {
            return Ok(());
        }
        Err(format!(
            "the split of {} to version {} reuses the shard id {}",
            parent.shard, parent.epoch.version, child.shard
        ))
    }
}

/// Whether both numbers of `epoch` are at least those of `other`.
fn is_at_least(epoch: Epoch, other: Epoch) -> bool {
    epoch.version >= other.version && epoch.conf_ver >= other.conf_ver
}

impl Property for EpochsGrow {
    fn info(&self) -> PropertyInfo {
        PropertyInfo { id: "S8", name: "epochs only increase", topics: &[Topic::OtherEvent] }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        match &event.kind {
            EventKind::ReplicaStarted { node, shard, replica, range: Some(_), epoch, origin } => {
                *compared += 1;
                let is_initial = *origin == Origin::Bootstrap;
                if is_initial && self.shards.get(shard).is_some_and(|(_, split)| split.is_some()) {
                    return Err(format!(
                        "the initial shard {shard} reuses the id of a split's child"
                    ));
                }
                self.record((*node, *shard, *replica), *epoch, true)
            }
            EventKind::SnapshotInstalled { node, shard, replica, epoch, .. } => {
                *compared += 1;
                self.record((*node, *shard, *replica), *epoch, true)
            }
            EventKind::MergeApplied { node, merged, absorbed, replica, .. } => {
                *compared += 1;
                if merged.epoch.version <= absorbed.epoch.version {
                    return Err(format!(
                        "the version of {merged} does not exceed that of the absorbed {absorbed}"
                    ));
                }
                self.record((*node, merged.shard, *replica), merged.epoch, false)
            }
            EventKind::MembershipApplied { node, descriptor, replica, .. }
            | EventKind::ShardFenced { node, descriptor, replica, .. }
            | EventKind::ShardThawed { node, descriptor, replica, .. } => {
                *compared += 1;
                self.record((*node, descriptor.shard, *replica), descriptor.epoch, false)
            }
            EventKind::SplitApplied { node, parent, child, replica, .. } => {
                *compared += 1;
                self.record((*node, parent.shard, *replica), parent.epoch, false)?;
                self.record_split(parent, child)
            }
            EventKind::SteppedDown { node, replica, .. }
            | EventKind::ReplicaWoke { node, replica, .. }
            | EventKind::ReplicaDestroyed { node, replica, .. } => {
                self.replicas.remove(&(*node, *replica));
                Ok(())
            }
            EventKind::NodeCrashed { node, .. } => {
                self.replicas.retain(|(on, _), _| on != node);
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::started;
    use super::super::test_events::{
        CheckerTest, crashed, descriptor, epoch, installed, membership, split,
    };
    use super::*;

    fn new_checker() -> CheckerTest<EpochsGrow> {
        let mut checker = CheckerTest::new(EpochsGrow::default());
        for node in 1..=3 {
            let at = (node, 1, u64::from(node));
            checker.accepts(started(at, Origin::Bootstrap, Some((1, 200))));
        }
        checker
    }

    #[test]
    fn accepts_the_same_epochs_on_all_replicas_and_after_a_crash() {
        let mut checker = new_checker();
        checker.accepts(membership(7, 2, &[1, 2, 3], &[9], false));
        checker.accepts(installed((3, 1, 3), 6, (1, 200), 0));
        checker.accepts(crashed(1));
        checker.accepts(membership(7, 2, &[1, 2, 3], &[9], false));
        assert_eq!(checker.compared, 6);
        let mut checker = new_checker();
        checker.accepts(split(1));
        checker.accepts(split(2));
        checker.accepts(crashed(1));
        checker.accepts(split(1));
        assert_eq!(checker.compared, 6);
    }

    #[test]
    fn rejects_repeated_lower_and_conflicting_epochs() {
        let mut checker = new_checker();
        checker.accepts(membership(7, 2, &[1, 2, 3], &[9], false));
        checker.rejects(
            membership(8, 2, &[1, 2, 3], &[], false),
            "it went from 1 (config 2) to 1 (config 2)",
        );
        let mut checker = new_checker();
        checker.accepts(membership(7, 2, &[1, 2, 3], &[9], false));
        checker.rejects(
            installed((1, 1, 1), 8, (1, 200), 0),
            "it went from 1 (config 2) to 1 (config 1)",
        );
        let mut checker = new_checker();
        checker.accepts(membership(7, 2, &[1, 2, 3], &[9], false));
        checker.rejects(
            split(2),
            "shard_a has two conflicting epochs: 1 (config 2) earlier, and 2 (config 1)",
        );
    }

    #[test]
    fn rejects_a_reused_shard_id() {
        let mut checker = new_checker();
        checker.accepts(split(1));
        let mut again = split(2);
        if let EventKind::SplitApplied { parent, .. } = &mut again {
            **parent = descriptor(1, (1, 50), epoch(3, 1), 1);
        }
        checker.rejects(again, "the split of shard_a to version 3 reuses the shard id shard_b");
    }
}

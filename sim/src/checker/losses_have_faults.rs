//! S28, only faults lose replicas: a node gives up a replica only if a fault has damaged its rows, has replaced them by an
//! old copy, or has taken the frozen neighbour that it must absorb (TigerBeetle: the simulator's record of injected
//! storage faults).
//!
//! `S13`, `S25` and the model of the disks expect nothing more of a lost replica, so they rely on this.

use super::{Property, PropertyInfo, Topic};
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::{NodeId, ReplicaId, ShardId};

/// The checker for `S28`.
#[derive(Default)]
pub(crate) struct LossesHaveFaults {
    damaged: Vec<ReplicaId>,
    /// The nodes that got an old disk, each with the first replica id that is not on it, once they have joined again.
    restored: Vec<(NodeId, Option<ReplicaId>)>,
    lost: Vec<(NodeId, ShardId)>,
    /// The left and the right shard of each freeze.
    merges: Vec<(ShardId, ShardId)>,
}

impl LossesHaveFaults {
    fn has_fault(&self, node: NodeId, shard: ShardId, replica: ReplicaId) -> bool {
        self.damaged.contains(&replica)
            || self
                .restored
                .iter()
                .any(|(at, new)| *at == node && new.is_none_or(|new| replica < new))
            || self
                .lost
                .iter()
                .any(|(at, right)| *at == node && self.merges.contains(&(shard, *right)))
    }
}

impl Property for LossesHaveFaults {
    fn info(&self) -> PropertyInfo {
        PropertyInfo { id: "S28", name: "only faults lose replicas", topics: &[Topic::OtherEvent] }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        match event.kind {
            EventKind::BitFlipped { replica, .. } => self.damaged.push(replica),
            EventKind::DiskRestored { node } => self.restored.push((node, None)),
            EventKind::NodeJoined { node, min_replica_id } => {
                for (_, new) in self.restored.iter_mut().filter(|it| it.0 == node) {
                    new.get_or_insert(min_replica_id);
                }
            }
            EventKind::ShardFrozen { shard, into, .. } if !self.merges.contains(&(into, shard)) => {
                self.merges.push((into, shard));
            }
            EventKind::OldDiskFound { node, .. } if self.restored.iter().all(|it| it.0 != node) => {
                return Err(format!(
                    "{node} treats its disk as an old copy, although no copy was restored"
                ));
            }
            EventKind::ReplicaLost { node, shard, replica } => {
                *compared += 1;
                if !self.has_fault(node, shard, replica) {
                    return Err(format!(
                        "{node} gives up {replica} of {shard}, although no fault has touched its rows"
                    ));
                }
                self.lost.push((node, shard));
            }
            _ => {}
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::CheckerTest;
    use super::*;

    #[test]
    fn a_fault_excuses_only_the_replicas_that_it_has_touched() {
        let (node, shard) = (NodeId(1), ShardId(1));
        let lost = |id| EventKind::ReplicaLost { node, shard, replica: ReplicaId(id) };
        let mut checker = CheckerTest::new(LossesHaveFaults::default());
        checker.accepts(EventKind::BitFlipped { node, shard, replica: ReplicaId(1) });
        checker.accepts(lost(1));
        checker.rejects(lost(4), "no fault has touched");
        checker.accepts(EventKind::DiskRestored { node });
        checker.accepts(EventKind::NodeJoined { node, min_replica_id: ReplicaId(9) });
        checker.accepts(lost(4));
        checker.rejects(lost(10), "no fault has touched");
    }
}

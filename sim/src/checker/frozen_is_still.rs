//! S24, a frozen shard does nothing: between its freeze and its thaw, no write, split or membership change takes
//! effect, and a replica that has applied the freeze answers no read (CockroachDB: the subsumed range of a merge).

use litemap::LiteMap;

use super::disks::Disks;
use super::{Property, PropertyInfo, Topic};
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::{NodeId, ReplicaAddress, ShardId};
use shardscope_core::probe::{Fact, ProofKind};

/// The checker for `S24`.
#[derive(Default)]
pub(crate) struct FrozenIsStill {
    /// The newest freeze of each shard.
    freezes: LiteMap<ShardId, Freeze>,
}

#[derive(Default)]
struct Freeze {
    index: u64,
    /// The frozen version. A thaw raises it.
    version: u64,
    /// The nodes that have applied the freeze since they last started.
    nodes: Vec<NodeId>,
}

impl Property for FrozenIsStill {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S24",
            name: "a frozen shard does nothing",
            topics: &[Topic::WriteApplied, Topic::OtherEvent, Topic::ClientAnswered],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        let (shard, index, version, what) = match event.kind {
            EventKind::ShardFrozen { node, shard, index, version, .. } => {
                let freeze = self.freezes.entry(shard).or_default();
                if freeze.index < index {
                    *freeze = Freeze { index, version, nodes: Vec::new() };
                }
                if freeze.index == index && !freeze.nodes.contains(&node) {
                    freeze.nodes.push(node);
                }
                return Ok(());
            }
            EventKind::NodeCrashed { node, .. } => {
                self.freezes
                    .iter_mut()
                    .for_each(|(_, freeze)| freeze.nodes.retain(|on| *on != node));
                return Ok(());
            }
            EventKind::WriteApplied { shard, index, version, .. } => {
                (shard, index, version, "write")
            }
            EventKind::SplitApplied { ref parent, index, .. } => {
                (parent.shard, index, parent.epoch.version - 1, "split")
            }
            EventKind::MembershipApplied { ref descriptor, index, .. } => {
                (descriptor.shard, index, descriptor.epoch.version, "membership change")
            }
            _ => return Ok(()),
        };
        let Some(freeze) = self.freezes.get(&shard) else { return Ok(()) };
        *compared += 1;
        if index > freeze.index && version == freeze.version {
            return Err(format!(
                "a {what} took effect at index {index} of {shard}, which is frozen since index {}",
                freeze.index
            ));
        }
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::Answered { address: ReplicaAddress { node, shard, .. }, answered } = fact else {
            return Ok(());
        };
        // A write from before the freeze may still be answered.
        let freeze =
            self.freezes.get(shard).filter(|_| answered.proof.kind != ProofKind::AppliedEntry);
        let Some(freeze) = freeze else { return Ok(()) };
        *compared += 1;
        if answered.version == freeze.version && freeze.nodes.contains(node) {
            return Err(format!(
                "{node} served {} of {shard} after it had frozen the shard",
                answered.keys
            ));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, frozen, wrote_at_version};
    use super::*;

    #[test]
    fn rejects_only_writes_between_the_freeze_and_the_thaw() {
        let mut checker = CheckerTest::new(FrozenIsStill::default());
        let write = |index, version| wrote_at_version(version, (2, 2, 5), index, (1, 1), (150, 7));
        checker.accepts(frozen(1));
        checker.accepts(write(9, 2));
        checker.rejects(write(11, 2), "frozen since index 10");
        checker.accepts(write(13, 3));
    }
}

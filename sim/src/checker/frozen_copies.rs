//! S25, every replica can absorb: when a merge is first applied, all replicas of the right shard are durably frozen. A
//! node keeps its copy until its replica of the left shard has passed the merge, or is gone (CockroachDB: a merge waits
//! until every replica has applied the subsume request).

use litemap::LiteMap;

use super::disks::Disks;
use super::{Property, PropertyInfo, Topic};
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::probe::{Fact, RowFact};

/// The checker for `S25`.
#[derive(Default)]
pub(crate) struct FrozenCopies {
    /// The newest freeze of each shard.
    freezes: LiteMap<ShardId, Freeze>,
}

#[derive(Default)]
struct Freeze {
    index: u64,
    /// The replicas that a restart would find frozen, with all their data in the snapshot.
    durable: Vec<ReplicaId>,
    /// Those of them whose rows were damaged later. There is nothing left to keep.
    lost: Vec<ReplicaId>,
    /// The left shard, and the index of the merge in its log.
    merge: Option<(ShardId, u64)>,
}

impl FrozenCopies {
    fn note_snapshot(&mut self, node: NodeId, replica: ReplicaId, disks: &Disks) {
        if let Some(rows) = disks.durable(node, replica)
            && let Some(freeze) = rows.shard.and_then(|shard| self.freezes.get_mut(&shard))
            && rows.covered_index() + 1 == freeze.index
            && rows.committed.index >= freeze.index
            && !freeze.durable.contains(&replica)
        {
            freeze.durable.push(replica);
        }
    }
}

impl Property for FrozenCopies {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S25",
            name: "every replica can absorb",
            topics: &[Topic::OtherEvent, Topic::OtherRowsWritten, Topic::OtherRowsDurable],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        match event.kind {
            EventKind::ShardFrozen { shard, index, .. } => {
                let freeze = self.freezes.entry(shard).or_default();
                if freeze.index < index {
                    *freeze = Freeze { index, ..Freeze::default() };
                }
            }
            EventKind::ReplicaLost { shard, replica, .. } => {
                if let Some(freeze) = self.freezes.get_mut(&shard) {
                    freeze.lost.push(replica);
                }
            }
            EventKind::MergeApplied { ref merged, ref absorbed, index, .. } => {
                let (left, right) = (merged.shard, absorbed.shard);
                let freeze = self.freezes.entry(right).or_default();
                freeze.merge = Some((left, index));
                *compared += 1;
                let has_copy = |node| {
                    absorbed.member_on(node).is_some_and(|m| freeze.durable.contains(&m.replica))
                };
                if let Some(lacking) =
                    merged.members.iter().chain(&absorbed.members).find(|m| !has_copy(m.node))
                {
                    return Err(format!(
                        "{left} absorbed {right}, which is not durably frozen on {}",
                        lacking.node
                    ));
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, compared: &mut u64) -> Result<(), String> {
        let (Fact::Written { node, rows, .. } | Fact::Durable { node, rows }) = fact else {
            return Ok(());
        };
        for row in rows.iter() {
            match *row {
                RowFact::Snapshot { replica, .. } => self.note_snapshot(*node, replica, disks),
                RowFact::Record { replica, shard, destroyed: true } => {
                    let freeze = self
                        .freezes
                        .get(&shard)
                        .filter(|f| f.durable.contains(&replica) && !f.lost.contains(&replica));
                    let Some((left, index)) = freeze.and_then(|freeze| freeze.merge) else {
                        continue;
                    };
                    *compared += 1;
                    let mut here = disks.written_on(*node).map(|(_, rows)| rows);
                    if here.any(|rows| {
                        rows.shard == Some(left)
                            && rows.is_initialized()
                            && rows.covered_index() < index
                    }) {
                        return Err(format!(
                            "{node} destroyed {shard} before {left} had absorbed it there"
                        ));
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, frozen, merged};
    use super::*;

    #[test]
    fn rejects_a_merge_after_a_freeze_that_is_only_in_memory() {
        let mut checker = CheckerTest::new(FrozenCopies::default());
        (1..=3).for_each(|node| checker.accepts(frozen(node)));
        checker.rejects(merged(1, 200, 4), "not durably frozen on n1");
    }
}

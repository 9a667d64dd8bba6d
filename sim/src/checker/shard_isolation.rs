//! S20, shards are isolated: a message reaches only the replica it is addressed to, comes from a
//! replica of the same shard, and the tasks of a replica write only that replica's rows (TiKV: one
//! peer an fsm, and `PeerMsg` routed by region id; CockroachDB: a store's `raftMu` a replica).
//!
//! A batch may touch a second replica only to create or destroy it, as with the child of a split or a tombstone.

use std::collections::{BTreeMap, BTreeSet};

use super::disks::Disks;
use super::{Property, PropertyInfo, Topic};
use shardscope_core::id::{ReplicaId, ShardId};
use shardscope_core::probe::{Fact, RowFact};
use shardscope_core::runtime::Owner;

/// How many replicas are remembered: the newest ones, because only they still send messages.
const REPLICAS_MAX: usize = 1 << 14;

/// The checker for `S20`.
#[derive(Default)]
pub(crate) struct ShardIsolation {
    /// The shard of each replica.
    shards: BTreeMap<ReplicaId, ShardId>,
}

impl ShardIsolation {
    fn remember_shards(&mut self, rows: &[RowFact]) {
        for row in rows {
            if let RowFact::Record { replica, shard, .. } = *row {
                self.shards.insert(replica, shard);
                if self.shards.len() > REPLICAS_MAX {
                    self.shards.pop_first();
                }
            }
        }
    }
}

/// Finds a replica that has rows in the batch although `by` must not write them.
fn foreign_replica(by: Owner, rows: &[RowFact]) -> Option<ReplicaId> {
    let others = || rows.iter().filter(|row| row.replica().0 != by.scope);
    others().next()?;
    let recorded = |row: &RowFact| matches!(row, RowFact::Record { .. }).then(|| row.replica());
    let in_catalog: BTreeSet<ReplicaId> = others().filter_map(recorded).collect();
    let is_deletion = |row: &&RowFact| matches!(row, RowFact::Deleted { .. });
    let is_allowed = |row: &&RowFact| is_deletion(row) || in_catalog.contains(&row.replica());
    others().find(|row| !is_allowed(row)).map(RowFact::replica)
}

impl Property for ShardIsolation {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S20",
            name: "shards are isolated",
            topics: &[Topic::LogRowsWritten, Topic::OtherRowsWritten, Topic::MessageRouted],
        }
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, compared: &mut u64) -> Result<(), String> {
        match fact {
            Fact::Written { node, by, rows } => {
                self.remember_shards(rows);
                *compared += 1;
                match foreign_replica(*by, rows) {
                    None => Ok(()),
                    Some(replica) if by.scope == 0 => {
                        Err(format!("the node task of {node} wrote rows of {replica}"))
                    }
                    Some(replica) => {
                        let by = ReplicaId(by.scope);
                        Err(format!("{by} on {node} wrote rows of {replica}"))
                    }
                }
            }
            Fact::MessageRouted { address, shard, to, from } => {
                *compared += 1;
                let from = from.and_then(|from| Some((from, *self.shards.get(&from)?)));
                if (address.shard, address.replica) != (*shard, *to) {
                    return Err(format!(
                        "a message for {to} of {shard} was delivered to {} of {} on {}",
                        address.replica, address.shard, address.node
                    ));
                }
                match from.filter(|(_, of)| of != shard) {
                    None => Ok(()),
                    Some((from, of)) => Err(format!(
                        "a message from {from} of {of} was delivered to {to} of {shard} on {}",
                        address.node
                    )),
                }
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, address};
    use super::super::test_facts::{
        config, entry, first_rows, record, snapshot, vote, written, written_by,
    };
    use super::*;

    /// r1 of shard_a and r4 of shard_b are on `n1`.
    fn new_checker() -> CheckerTest<ShardIsolation> {
        let mut checker = CheckerTest::new(ShardIsolation::default());
        checker.accepts_fact(&written(1, first_rows((1, 1, 1))));
        checker.accepts_fact(&written(1, first_rows((1, 2, 4))));
        checker
    }

    fn handed(at: (u16, u64, u64), shard: u64, to: u64, from: u64) -> Fact {
        let (shard, to, from) = (ShardId(shard), ReplicaId(to), Some(ReplicaId(from)));
        Fact::MessageRouted { address: address(at), shard, to, from }
    }

    #[test]
    fn accepts_own_rows_split_children_and_catalog_rows() {
        let mut checker = new_checker();
        checker.accepts_fact(&written_by(1, 1, vec![vote(1, 6, 2, false), entry(1, 6, 6)]));
        let mut born = first_rows((1, 3, 7));
        born.push(snapshot(1, 6, 9, config(&[&[1, 2, 3]], &[])));
        checker.accepts_fact(&written_by(1, 1, born));
        let gone = RowFact::Deleted { replica: ReplicaId(4) };
        checker.accepts_fact(&written(1, vec![gone, record((1, 2, 9), true)]));
        checker.accepts_fact(&handed((1, 1, 1), 1, 1, 2));
        assert_eq!(checker.compared, 6);
    }

    #[test]
    fn rejects_writes_to_rows_of_another_replica() {
        let other = written_by(1, 1, vec![entry(1, 6, 6), entry(4, 6, 6)]);
        new_checker().rejects_fact(&other, "r1 on n1 wrote rows of r4");
        new_checker().rejects_fact(
            &written(1, vec![vote(4, 6, 4, false)]),
            "the node task of n1 wrote rows of r4",
        );
    }

    #[test]
    fn rejects_messages_to_or_from_another_shard() {
        new_checker().rejects_fact(&handed((1, 2, 4), 1, 1, 2), "delivered to r4 of shard_b");
        new_checker().rejects_fact(&handed((1, 2, 4), 2, 4, 1), "a message from r1 of shard_a");
    }
}

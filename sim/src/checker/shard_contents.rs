//! S5, no data lost or duplicated: a replica holds exactly the keys and values that the entries up
//! to its applied index have left, and no key outside its range (TiKV: `ComputeHash` and
//! `VerifyHash` in `components/raftstore/src/store/worker/consistency_check.rs`; CockroachDB:
//! `replica_consistency.go`).
//!
//! The checker builds a model of every shard from the writes, splits and merges, in the order in which they
//! are first applied. It compares each replica with the model when the replica starts, installs a
//! snapshot or becomes leader. That covers a migration from the snapshot that carries the data to
//! the leader that serves it. `R5` compares the digests that replicas maintain; this property
//! counts the data itself.

use std::collections::BTreeMap;

use super::disks::Disks;
use super::log_history::LogHistory;
use super::{Property, PropertyInfo, Topic};
use shardscope_core::event::{Event, EventKind, Origin};
use shardscope_core::id::ShardId;
use shardscope_core::key::Key;
use shardscope_core::operation::WriteAnswer;
use shardscope_core::probe::{Fact, StateContents};
use shardscope_core::raft::bootstrap::INITIAL_INDEX;
use shardscope_core::raft::state::{Value, pair_digest};

/// The checker for `S5`.
#[derive(Default)]
pub(crate) struct ShardContents {
    /// The model of each shard. It is as large as one replica's data.
    shards: BTreeMap<ShardId, Model>,
    /// The size and digest of each shard's data after each index.
    sums: LogHistory<Sum>,
}

#[derive(Default)]
struct Model {
    data: BTreeMap<Key, Value>,
    digest: u64,
    /// The last index that any replica has applied.
    index: u64,
}

/// The number of keys, and the sum of the digests of their pairs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Sum {
    keys: u64,
    digest: u64,
}

impl Model {
    fn of(data: BTreeMap<Key, Value>, index: u64) -> Self {
        let digest = data
            .iter()
            .fold(0, |sum: u64, (key, value)| sum.wrapping_add(pair_digest(*key, *value)));
        Self { data, digest, index }
    }

    fn set(&mut self, key: Key, value: Option<Value>) {
        let old = match value {
            Some(value) => self.data.insert(key, value),
            None => self.data.remove(&key),
        };
        let digest = |value: Option<Value>| value.map_or(0, |value| pair_digest(key, value));
        self.digest = self.digest.wrapping_sub(digest(old)).wrapping_add(digest(value));
    }

    fn sum(&self) -> Sum {
        Sum { keys: self.data.len() as u64, digest: self.digest }
    }
}

impl ShardContents {
    fn begin(&mut self, shard: ShardId, data: BTreeMap<Key, Value>, index: u64) {
        let model = Model::of(data, index);
        self.sums.first_seen(shard, index, model.sum());
        self.shards.insert(shard, model);
    }
}

impl Property for ShardContents {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S5",
            name: "no data lost or duplicated",
            topics: &[
                Topic::EntryApplied,
                Topic::WriteApplied,
                Topic::OtherEvent,
                Topic::StateContents,
            ],
        }
    }

    fn check_event(&mut self, event: &Event, _: &mut u64) -> Result<(), String> {
        self.sums.on_event(&event.kind);
        match event.kind {
            EventKind::ReplicaStarted { shard, origin: Origin::Bootstrap, .. }
                if !self.shards.contains_key(&shard) =>
            {
                self.begin(shard, BTreeMap::new(), 0);
            }
            EventKind::WriteApplied { shard, index, key, change, answer, fresh, .. } => {
                let model = self.shards.entry(shard).or_default();
                if fresh && index > model.index && answer == WriteAnswer::Done {
                    let found = model.data.get(&key).map(|v| v.value);
                    let value = change.applied_to(found).0;
                    model.set(key, value.map(|value| Value { value, index }));
                }
            }
            EventKind::SplitApplied { ref parent, ref child, index, .. } => {
                let model = self.shards.entry(parent.shard).or_default();
                if index > model.index {
                    let moved = model.data.split_off(&child.range.start);
                    *model = Model::of(std::mem::take(&mut model.data), model.index);
                    self.begin(child.shard, moved, INITIAL_INDEX);
                }
            }
            EventKind::MergeApplied { ref merged, ref absorbed, index, .. } => {
                // Its last replicas may still apply blank entries. These get no sums.
                let gone = Model { index: u64::MAX, ..Model::default() };
                let right = self.shards.insert(absorbed.shard, gone).unwrap_or_default().data;
                let model = self.shards.entry(merged.shard).or_default();
                if index > model.index {
                    right.iter().for_each(|(key, value)| model.set(*key, Some(*value)));
                }
            }
            EventKind::Applied { shard, index, .. } => {
                let model = self.shards.entry(shard).or_default();
                if index > model.index {
                    model.index = index;
                    let sum = model.sum();
                    self.sums.first_seen(shard, index, sum);
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::StateContents { address, index, contents } = fact else { return Ok(()) };
        let StateContents { range, keys, outermost, digest } = *contents;
        let replica = format_args!("{} of {} on {}", address.replica, address.shard, address.node);
        if let Some((first, last)) = outermost
            && !(range.contains(first) && range.contains(last))
        {
            return Err(format!(
                "{replica} holds keys from {first} to {last}, but its range is {range}"
            ));
        }
        let empty = (*index == 0).then(|| Model::default().sum());
        let Some(model) = empty.or(self.sums.get(address.shard, *index)) else { return Ok(()) };
        *compared += 1;
        if model == (Sum { keys, digest }) {
            return Ok(());
        }
        Err(format!(
            "{replica} holds {keys} keys with digest {digest:016x} after index {index}, expected \
             {} keys with digest {:016x}",
            model.keys, model.digest
        ))
    }
}

#[cfg(test)]
mod tests {

    use super::super::test_events::{CheckerTest, address, applied, split, started, wrote};
    use super::*;
    use shardscope_core::key::KeyRange;

    /// Keys 50 and 150 are written at indices 6 and 8 of shard_a. It is split at index 9, at key
    /// 101.
    fn new_checker() -> CheckerTest<ShardContents> {
        let mut checker = CheckerTest::new(ShardContents::default());
        for n in 1..=2 {
            checker.accepts(started((n, 1, u64::from(n)), Origin::Bootstrap, Some((1, 200))));
        }
        checker.accepts(wrote((1, 1, 1), 6, (1, 1), (50, 500)));
        checker.accepts(applied((1, 1, 1), 6, 6, 0));
        checker.accepts(wrote((1, 1, 1), 8, (1, 2), (150, 7)));
        checker.accepts(wrote((2, 1, 2), 8, (1, 2), (150, 7)));
        checker.accepts(applied((1, 1, 1), 8, 6, 0));
        checker.accepts(split(1));
        checker.accepts(applied((1, 1, 1), 9, 6, 0));
        checker
    }

    fn holds(
        at: (u16, u64, u64),
        index: u64,
        range: (u64, u64),
        pairs: &[(u64, u64, u64)],
    ) -> Fact {
        let digest =
            pairs.iter().map(|&(key, value, index)| pair_digest(Key(key), Value { value, index }));
        let keys = pairs.iter().map(|(key, ..)| Key(*key));
        let contents = StateContents {
            range: KeyRange::inclusive(range.0, range.1),
            keys: pairs.len() as u64,
            outermost: keys.clone().min().zip(keys.max()),
            digest: digest.fold(0, u64::wrapping_add),
        };
        Fact::StateContents { address: address(at), index, contents }
    }

    #[test]
    fn accepts_the_data_that_the_entries_have_left() {
        let mut checker = new_checker();
        let both = [(50, 500, 6), (150, 7, 8)];
        checker.accepts_fact(&holds((2, 1, 2), 8, (1, 200), &both));
        checker.accepts_fact(&holds((2, 1, 2), 0, (1, 200), &[]));
        checker.accepts_fact(&holds((1, 1, 1), 9, (1, 100), &both[..1]));
        checker.accepts_fact(&holds((1, 2, 4), 5, (101, 200), &both[1..]));
        assert_eq!(checker.compared, 4);
    }

    #[test]
    fn rejects_lost_changed_and_foreign_keys() {
        new_checker().rejects_fact(&holds((1, 2, 4), 5, (101, 200), &[]), "holds 0 keys");
        let changed = [(150, 7, 9)];
        new_checker()
            .rejects_fact(&holds((1, 2, 4), 5, (101, 200), &changed), "holds 1 keys with digest");
        let foreign = [(50, 500, 6), (150, 7, 8)];
        new_checker()
            .rejects_fact(&holds((1, 1, 1), 9, (1, 100), &foreign), "its range is [1..100]");
    }
}

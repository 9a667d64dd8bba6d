//! The logs and votes of all replicas, as text.

use super::Simulation;
use crate::course::stage::voted_for;
use crate::options::{Given, GivenEntry};
use shardscope_core::id::{ReplicaAddress, ShardId};
use shardscope_core::key::Key;
use shardscope_core::operation::Change;
use shardscope_core::order::Order;
use shardscope_core::raft::entry::{Proposal, Write};
use shardscope_core::raft::log_store::LogStore;
use shardscope_core::raft::rows;
use shardscope_core::raft::types::{Entry, EntryPayload};
use shardscope_core::replica::stored_status;

impl Simulation {
    /// The log, term, vote and commit index on the disk of each replica, by shard and node, in the words of a [`Given`]:
    /// `n1 log 1 1 2:3=20 term 2 vote n1 commit 3`.
    ///
    /// If a snapshot has replaced the first entries, or if there are several shards, a comment says so:
    /// `# shard_b, after entry 5`.
    #[must_use]
    pub fn logs(&self) -> Vec<String> {
        let all = self.stored_states();
        let is_sharded = all.iter().any(|it| it.0 != all[0].0);
        let line = |(shard, purged, given): &(ShardId, u64, Given)| match purged {
            0 if !is_sharded => given.to_string(),
            purged => format!("{given} # {shard}, after entry {purged}"),
        };
        all.iter().map(line).collect()
    }

    /// The keys and values that the log of each replica writes. A retry counts once.
    pub(crate) fn logged_writes(&self) -> Vec<Vec<(Key, u64)>> {
        let writes = |(.., given): (ShardId, u64, Given)| {
            let mut writes: Vec<_> = given.log.iter().filter_map(|it| it.write).collect();
            writes.dedup();
            writes
        };
        self.stored_states().into_iter().map(writes).collect()
    }

    /// For each replica, its shard, the number of entries that a snapshot has replaced, and the rest of its state.
    fn stored_states(&self) -> Vec<(ShardId, u64, Given)> {
        let nodes = self.cluster.nodes.iter();
        let mut all: Vec<_> = nodes
            .flat_map(|node| {
                rows::live(node.id(), node.disk()).into_iter().map(|it| (it, node.disk()))
            })
            .collect();
        all.order_by_key(|(it, _)| it.shard);
        let mut states = Vec::new();
        for (address @ ReplicaAddress { node, shard, replica }, disk) in all {
            let log = LogStore::new(disk.clone(), replica);
            let raft = stored_status(address, disk).raft;
            let given = Given {
                node,
                log: log.tail(usize::MAX, entry),
                term: raft.as_ref().map(|it| it.term),
                vote: voted_for(node, replica, &self.cluster),
                commit: raft.map_or(0, |it| it.committed),
            };
            states.push((shard, log.purged(), given));
        }
        states
    }
}

fn entry(entry: &Entry) -> GivenEntry {
    let write = match entry.payload {
        EntryPayload::Normal(Proposal::Write(Write {
            key, change: Change::Put { value }, ..
        })) => Some((key, value)),
        _ => None,
    };
    GivenEntry { term: entry.log_id.leader_id.term, write }
}

//! Writes the given log and vote of a voter into its first rows.

use crate::options::Options;
use shardscope_core::id::{NodeId, ReplicaId};
use shardscope_core::raft::bootstrap::no_vote;
use shardscope_core::raft::entry::Proposal;
use shardscope_core::raft::types::{
    Entry, EntryPayload, NodeBatch, Part, ReplicaRows, Row, Vote, log_id,
};

/// No vote is stored as won, so no replica knows a leader, or waits for its lease.
pub(super) fn put(rows: &mut NodeBatch, node: NodeId, options: &Options) {
    let states = options.starting_states();
    let Some(state) = states.iter().find(|it| it.node == node) else { return };
    // The replicas of the first shard have the numbers of their nodes.
    let replica_on = |node: NodeId| ReplicaId(node.0.into());
    let replica = replica_on(node);
    let vote = state.vote.map_or(no_vote(state.term), |it| Vote::new(state.term, replica_on(it)));
    rows.put(replica.row(Part::Vote), Row::Vote(vote));
    for (index, entry) in (1..).zip(&state.log) {
        let write = entry.write_at(index).map(Proposal::Write);
        let payload = write.map_or(EntryPayload::Blank, EntryPayload::Normal);
        let log_id = log_id(entry.term, index);
        rows.put(replica.row(Part::Entry(index)), Row::Entry(Entry { log_id, payload }));
        if index == state.commit {
            rows.put(replica.row(Part::Committed), Row::LogId(Some(log_id)));
        }
    }
}

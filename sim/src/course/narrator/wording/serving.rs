//! The sentences about the way of one write or read through its shard.

use super::Sentence;
use crate::course::narrator::step::WriteStep;
use crate::course::stage::{Subject, Which};
use crate::course::topic::Topic;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::raft::types::Entry;

pub(super) fn write(shard: ShardId, entry: &Entry, step: WriteStep) -> Sentence {
    let subject = Subject::Entry(shard, Which::At(entry.log_id.index));
    let mut sentence = match step {
        WriteStep::Logged(node) => Sentence::new(
            Topic::Logged,
            format!("{node} adds the write to its **log**, and sends copies to the followers."),
            "The log is the list of all writes, in the order that the leader gives them. An entry in the log \
             changes no value yet.",
        )
        .with_names(("raft.client_write(operation)", "client_write"), "Propose")
        .shows_in_flight(subject),
        WriteStep::Copied(node) => Sentence::new(
            Topic::Copied,
            format!("{node} adds its **copy** to its own log, and writes it to disk."),
            "A follower accepts an entry only if its log has the same entry before it as the leader's. So all logs \
             have the same order. It confirms the entry once the disk has flushed it.",
        )
        .with_names(("RaftLogStorage::append", "RaftLogStorage::append"), "MsgAppend")
        .shows(subject),
        WriteStep::Majority { flushed, voters } => Sentence::new(
            Topic::Majority,
            format!("{flushed} of {voters} replicas have the entry on disk. That is a **majority**."),
            "The leader does not wait for the rest. An election needs a majority too, and any two majorities \
             share a replica.",
        )
        .in_tikv("MsgAppendResponse")
        .shows(subject),
        WriteStep::Minority { flushed, voters } => Sentence::new(
            Topic::Minority,
            format!("Only {flushed} of {voters} replicas have the entry on disk. That is **not a majority**."),
            "The entry is not committed, so the client waits. It keeps retrying, and each retry adds an entry.",
        )
        .shows(subject)
        .decisive(),
        WriteStep::Applied(node) => Sentence::new(
            Topic::Applied,
            format!("{node} learns that the entry is **committed**, applies it, and replies."),
            "A committed entry is never lost or replaced. Applying it changes the value that clients can read. \
             The followers apply it when the leader tells them of the commit.",
        )
        .with_names(("RaftStateMachine::apply(entries)", "RaftStateMachine::apply"), "Commit, Apply")
        .shows(subject),
    };
    sentence.entries.push(entry.clone());
    sentence
}

pub(super) fn confirming(shard: ShardId, node: NodeId) -> Sentence {
    Sentence::new(
        Topic::Confirming,
        format!("Before {node} answers a read, a majority must **confirm** that it still leads."),
        "A read needs no log entry, only one round of heartbeats. Without it, a leader could miss the writes of \
         its successor.",
    )
    .with_names(("raft.get_read_linearizer(ReadPolicy::ReadIndex)", "get_read_linearizer"), "ReadIndex")
    .shows(Subject::Voters(shard))
}

//! Finds entries in the logs of a cluster, and says what they contain.

use super::Wordings;
use crate::cluster::Cluster;
use crate::options::Given;
use shardscope_core::client::Client;
use shardscope_core::event::{EntryKind, MergeStep, Role};
use shardscope_core::id::{ClientId, NodeId, ReplicaId, ShardId};
use shardscope_core::operation::Change;
use shardscope_core::raft::entry::{Proposal, entry_kind};
use shardscope_core::raft::types::{Entry, EntryPayload, Part, ReplicaRows, Row};

/// How far back a log is searched for a proposal. Few entries follow one that is not applied yet.
pub(crate) const SEARCHED_ENTRIES: u64 = 256;

/// Selects an entry of a shard.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Which {
    /// The newest entry of this kind that a leader has appended, but not applied.
    Proposed(EntryKind),
    /// The committed entry with this index.
    At(u64),
}

impl Which {
    pub(super) fn find(self, shard: ShardId, cluster: &Cluster) -> Option<Entry> {
        let found = cluster.nodes.iter().filter_map(|node| {
            let replica = cluster.running_replica(node.id(), shard)?;
            let read = |index| read(cluster, node.id(), replica.address.replica, index);
            let raft = replica.raft?;
            match self {
                Self::At(index) => read(index).filter(|_| index <= raft.committed),
                Self::Proposed(_) if raft.role != Role::Leader => None,
                Self::Proposed(kind) => {
                    let from = raft.applied.max(raft.last_log.saturating_sub(SEARCHED_ENTRIES));
                    (from + 1..=raft.last_log).filter_map(read).rfind(|it| entry_kind(it) == kind)
                }
            }
        });
        found.max_by_key(|entry| entry.log_id)
    }
}

/// Whether a replica would still have this entry after a crash.
pub(crate) fn has_flushed_entry(
    node: NodeId,
    replica: ReplicaId,
    entry: &Entry,
    cluster: &Cluster,
) -> bool {
    let row = replica.row(Part::Entry(entry.log_id.index));
    // Two leaders of one term, which a lesson allows, give different entries the same id.
    read(cluster, node, replica, entry.log_id.index).is_some_and(|own| own == *entry)
        && cluster.node(node).is_ok_and(|it| it.disk().has_flushed(&(row..=row)))
}

pub(super) fn read(
    cluster: &Cluster,
    node: NodeId,
    replica: ReplicaId,
    index: u64,
) -> Option<Entry> {
    match cluster.node(node).ok()?.disk().get(&replica.row(Part::Entry(index)))? {
        Row::Entry(entry) => Some(entry),
        _ => None,
    }
}

/// The client and the number of a write.
pub(super) fn serial_of(entry: &Entry) -> Option<(ClientId, u64)> {
    let EntryPayload::Normal(Proposal::Write(write)) = &entry.payload else { return None };
    Some((write.client, write.serial))
}

/// Such as `#2`. Only a client after the first one is named: `c2#1`.
pub(super) fn request_number(client: ClientId, serial: u64) -> String {
    if client.0 == 1 { format!("#{serial}") } else { format!("{client}#{serial}") }
}

/// What an entry says. The variation selector keeps phones from drawing a symbol as an emoji.
pub(super) fn content(entry: &Entry) -> Wordings {
    let marked = |sign: &str, long: String, short: String| {
        vec![format!("{sign}\u{fe0e} {long}"), format!("{sign}\u{fe0e} {short}"), short]
    };
    match &entry.payload {
        EntryPayload::Blank => vec!["empty entry".into(), "(empty)".into(), "–".into()],
        EntryPayload::Membership(it) => {
            match (&it.get_joint_config()[..], it.nodes().count() - it.voter_ids().count()) {
                ([old, new], _) => {
                    let (old, new) = (old.len(), new.len());
                    marked("⚙", format!("{old} → {new} voters"), format!("{old}→{new}"))
                }
                (_, 0) => {
                    let voters = it.voter_ids().count();
                    marked("⚙", format!("{voters} voters"), voters.to_string())
                }
                (_, 1) => marked("⚙", "1 learner".into(), "+1".into()),
                (_, learners) => {
                    marked("⚙", format!("{learners} learners"), format!("+{learners}"))
                }
            }
        }
        EntryPayload::Normal(Proposal::Split(split)) => {
            marked("✂", format!("split at {}", split.key), split.key.to_string())
        }
        EntryPayload::Normal(Proposal::Merge(step, merge)) => match step {
            MergeStep::Freeze => marked("❄", "freeze".into(), "freeze".into()),
            MergeStep::Absorb => marked("⋈", format!("absorb {}", merge.right), "absorb".into()),
            MergeStep::Fence => marked("⊘", "fence".into(), "fence".into()),
            MergeStep::Thaw => marked("↺", "thaw".into(), "thaw".into()),
        },
        EntryPayload::Normal(Proposal::Write(write)) => match (write.key, write.change) {
            (key, Change::Put { value }) if Client::author_of(value).is_none() => vec![
                match write.client {
                    Given::CLIENT => format!("key {key} = {value}"),
                    client => {
                        format!("key {key} = {value} ({})", request_number(client, write.serial))
                    }
                },
                format!("key {key} = {value}"),
                format!("= {value}"),
            ],
            (key, Change::Delete) => vec![format!("delete key {key}"), format!("−{key}")],
            (key, _) => vec![format!("write key {key}"), format!("key {key}"), key.to_string()],
        },
    }
}

//! Follows one write from the leader's log, through the copies and their majority, to its apply.

use super::step::{Step, WriteStep};
use crate::cluster::{Cluster, log_of};
use crate::course::stage::{SEARCHED_ENTRIES, has_flushed_entry};
use shardscope_core::event::{EventKind, Role};
use shardscope_core::id::{ClientId, NodeId, ShardId};
use shardscope_core::majority::is_majority;
use shardscope_core::raft::entry::Proposal;
use shardscope_core::raft::types::{Entry, EntryPayload};
use shardscope_core::traffic::{Endpoint, MessageKind};

/// A retry has another entry, which is not followed.
pub(super) struct WritePath {
    /// The client and the number of the write.
    write: (ClientId, u64),
    /// The entry, its leader, and the last step.
    found: Option<(ShardId, Entry, NodeId, WriteStep)>,
}

impl WritePath {
    pub(super) fn new(client: ClientId, serial: u64) -> Self {
        Self { write: (client, serial), found: None }
    }

    pub(super) fn note(&mut self, event: &EventKind, cluster: &Cluster) -> Option<Step> {
        let Some((shard, entry, leader, last)) = &mut self.found else {
            let EventKind::MessageSent {
                kind: MessageKind::Append,
                reply: false,
                shard: Some(shard),
                from: Endpoint::Node(node),
                ..
            } = *event
            else {
                return None;
            };
            let entry = find(self.write, node, shard, cluster)?;
            self.found = Some((shard, entry.clone(), node, WriteStep::Logged(node)));
            return Some(Step::Write(shard, entry, WriteStep::Logged(node)));
        };
        *last = match (*last, event) {
            _ if event.shard() != Some(*shard) => return None,
            // Nobody counts the copies for a leader that is gone.
            _ if !leads(*leader, *shard, cluster) => return None,
            (
                WriteStep::Logged(_),
                &EventKind::MessageDelivered { to: Endpoint::Node(node), .. },
            ) if node != *leader
                && find(self.write, node, *shard, cluster)?.log_id == entry.log_id =>
            {
                WriteStep::Copied(node)
            }
            (WriteStep::Copied(_), EventKind::MessageSent { reply: true, .. }) => {
                match flushed_voters(*shard, entry, *leader, cluster)? {
                    (flushed, voters) if is_majority(flushed, voters) => {
                        WriteStep::Majority { flushed, voters }
                    }
                    (flushed, voters)
                        if cluster.holds_timers()
                            && flushed == cluster.reached_by(*leader, *shard) =>
                    {
                        WriteStep::Minority { flushed, voters }
                    }
                    _ => return None,
                }
            }
            (
                WriteStep::Majority { .. },
                &EventKind::WriteApplied { node, client, serial, index, .. },
            ) if (node, (client, serial), index) == (*leader, self.write, entry.log_id.index) => {
                WriteStep::Applied(node)
            }
            _ => return None,
        };
        Some(Step::Write(*shard, entry.clone(), *last))
    }
}

/// The first entry of a write that a node has in the end of its log.
fn find(id: (ClientId, u64), node: NodeId, shard: ShardId, cluster: &Cluster) -> Option<Entry> {
    let own = |entry: &Entry| {
        let EntryPayload::Normal(Proposal::Write(write)) = &entry.payload else { return None };
        ((write.client, write.serial) == id).then(|| entry.clone())
    };
    log_of(node, shard, cluster)?.tail(SEARCHED_ENTRIES as usize, own).into_iter().flatten().next()
}

pub(super) fn leads(node: NodeId, shard: ShardId, cluster: &Cluster) -> bool {
    cluster
        .running_replica(node, shard)
        .and_then(|it| it.raft)
        .is_some_and(|it| it.role == Role::Leader)
}

/// How many of a leader's voters have an entry on disk, and how many there are. `None` during a change of the voters,
/// when one count does not decide.
pub(super) fn flushed_voters(
    shard: ShardId,
    entry: &Entry,
    leader: NodeId,
    cluster: &Cluster,
) -> Option<(usize, usize)> {
    let membership = cluster.node(leader).ok()?.newest_membership(shard)?;
    let [voters] = &membership.get_joint_config()[..] else { return None };
    let flushed = voters.iter().filter(|voter| {
        membership
            .get_node(voter)
            .is_some_and(|at| has_flushed_entry(at.node, **voter, entry, cluster))
    });
    Some((flushed.count(), voters.len()))
}

//! Follows the entries that a deposed leader could not commit, until the new leader's log replaces them.

use super::step::Step;
use crate::cluster::{Cluster, log_of};
use shardscope_core::event::{EntryKind, EventKind};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::raft::types::Entry;
use shardscope_core::traffic::Endpoint;

/// A longer divergence is not told, because its entries are copied.
const ENTRIES_MAX: usize = 1_024;

#[derive(Default)]
pub(super) struct Divergences(Option<Divergence>);

struct Divergence {
    shard: ShardId,
    node: NodeId,
    /// The first committed entry of the new leader. No entry of an older term can be committed at or after its index.
    term: u64,
    index: u64,
    entries: Vec<Entry>,
}

impl Divergences {
    pub(super) fn note(&mut self, event: &EventKind, cluster: &Cluster) -> Option<Step> {
        let Some(followed) = &mut self.0 else {
            let EventKind::Applied { shard, index, term, kind: EntryKind::Blank, .. } = *event
            else {
                return None;
            };
            self.0 = cluster.nodes.iter().find_map(|node| {
                let mut found =
                    Divergence { shard, node: node.id(), term, index, entries: Vec::new() };
                found.read(cluster).filter(|_| !found.entries.is_empty()).map(|()| found)
            });
            return Some(self.0.as_ref()?.step(None));
        };
        match *event {
            EventKind::Applied { node, shard, index, .. }
            | EventKind::SnapshotInstalled { node, shard, index, .. }
                if (node, shard) == (followed.node, followed.shard) && index >= followed.index =>
            {
                let is_log = matches!(event, EventKind::Applied { .. });
                return Some(self.0.take()?.step(Some(if is_log { "log" } else { "snapshot" })));
            }
            EventKind::NodeCrashed { node, .. } if node == followed.node => self.0 = None,
            // A leader that has not learned of its successor keeps appending, and trying to send.
            EventKind::MessageSent { from, .. } if from == Endpoint::Node(followed.node) => {
                self.0.take_if(|it| it.read(cluster).is_none());
            }
            _ => {}
        }
        None
    }
}

impl Divergence {
    /// Copies the entries if there are new ones. `None` if they cannot be followed.
    fn read(&mut self, cluster: &Cluster) -> Option<()> {
        let log = log_of(self.node, self.shard, cluster)?;
        let last = log.last().filter(|id| id.leader_id.term < self.term && id.index >= self.index);
        let count = usize::try_from(last.map_or(0, |id| id.index - self.index + 1)).ok()?;
        if (self.entries.len() + 1..=ENTRIES_MAX).contains(&count) {
            self.entries = log.tail(count, Entry::clone);
        }
        (count <= ENTRIES_MAX).then_some(())
    }

    fn step(&self, overwritten_by: Option<&'static str>) -> Step {
        let Self { shard, node, .. } = *self;
        Step::Divergence { shard, node, entries: self.entries.clone(), overwritten_by }
    }
}

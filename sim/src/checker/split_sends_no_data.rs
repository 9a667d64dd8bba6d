//! S30, a split sends no data: a replica that has got its keys from a split needs no snapshot, as long as no other
//! replica of the new shard has purged an entry (TiKV: `snap-wait-split-duration`).
//!
//! A node that has recently installed another snapshot is not checked. It may have lacked the parent's keys when it
//! accepted the offer.

use std::time::Duration;

use litemap::LiteMap;

use super::disks::Disks;
use super::{Property, PropertyInfo, Topic};
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::probe::{Fact, RowFact};
use shardscope_core::raft::bootstrap::INITIAL_INDEX;
use shardscope_core::runtime::Time;

/// Longer than an offer and its snapshot take.
const RECENT: Duration = Duration::from_secs(8);

/// The checker for `S30`.
#[derive(Default)]
pub(crate) struct SplitSendsNoData {
    /// The replicas that a split has created, while their shards have their whole logs.
    born: Vec<(ShardId, ReplicaId, NodeId)>,
    /// For each shard, the replica that has purged an entry; `None` if there are several.
    purged: LiteMap<ShardId, Option<ReplicaId>>,
    installed_at: LiteMap<NodeId, Time>,
}

impl Property for SplitSendsNoData {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S30",
            name: "a split sends no data",
            topics: &[Topic::OtherEvent, Topic::OtherRowsWritten],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        match event.kind {
            EventKind::SplitApplied { node, ref child, born: true, .. }
                if self.installed_at.get(&node).is_none_or(|at| event.time.since(*at) > RECENT) =>
            {
                *compared += 1;
                self.born.extend(child.member_on(node).map(|it| (child.shard, it.replica, node)));
            }
            // The node may come back without the split, or with an old disk.
            EventKind::NodeCrashed { node, .. } => self.born.retain(|it| it.2 != node),
            EventKind::SnapshotInstalled { node, shard, replica, keys, .. } => {
                self.installed_at.insert(node, event.time);
                // The installation purges the replica's own log.
                if self.born.contains(&(shard, replica, node))
                    && self.purged.get(&shard).is_none_or(|by| *by == Some(replica))
                {
                    return Err(format!(
                        "{node} gets {keys} keys of {shard} as a snapshot, although it has applied the split, and the \
                         leader has its whole log"
                    ));
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, _: &mut u64) -> Result<(), String> {
        let Fact::Written { node, rows, .. } = fact else { return Ok(()) };
        for row in rows.iter() {
            if let RowFact::Purged { replica, at } = *row
                && at.index > INITIAL_INDEX
                && let Some(shard) = disks.written(*node, replica).and_then(|rows| rows.shard)
            {
                let by = self.purged.entry(shard).or_insert(Some(replica));
                if *by != Some(replica) {
                    *by = None;
                    self.born.retain(|it| it.0 != shard);
                }
            }
        }
        Ok(())
    }
}

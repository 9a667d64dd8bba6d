//! Elections, splits and snapshots, each from its first event to its last one.

use std::collections::VecDeque;

use crate::event::{Event, EventKind, Role};
use crate::id::{NodeId, ShardId};
use crate::traffic::{Endpoint, MessageKind};
use crate::view::{Activity, ActivityKind};

/// Maximum number of activities that are kept. It is more than a diagram can label.
const ACTIVITIES_MAX: usize = 256;
/// Messages about a snapshot that follow each other within this time belong to one activity: an offer, the data, and
/// retries.
const SNAPSHOT_GAP_NS: u64 = 1_000_000_000;

/// The last activities, in the order of their starts.
#[derive(Default)]
pub struct Activities(VecDeque<Activity>);

impl Activities {
    /// Adds the next event.
    pub fn note(&mut self, event: &Event) {
        use ActivityKind::{Election, Snapshot, Split};
        let now_ns = event.time.as_nanos();
        match event.kind {
            EventKind::RoleChanged { node, shard, role: Role::Candidate, .. } => {
                self.begin(Election, node, shard, now_ns);
            }
            EventKind::SplitProposed { node, shard, .. } => self.begin(Split, node, shard, now_ns),
            EventKind::MessageDelivered {
                kind: MessageKind::Snapshot,
                reply: false,
                shard: Some(shard),
                to: Endpoint::Node(node),
                ..
            } => self.begin(Snapshot, node, shard, now_ns),
            EventKind::MessageSent {
                kind: MessageKind::Snapshot,
                reply: true,
                shard: Some(shard),
                from: Endpoint::Node(node),
                ..
            } => {
                if let Some(answered) = self.last(Snapshot, node, shard) {
                    answered.to_ns = Some(now_ns);
                }
            }
            EventKind::SplitDropped { node, shard }
            | EventKind::StaleRefused { node, shard, .. } => {
                self.end(node, now_ns, |open| open.shard == shard.0 && open.kind == Split);
            }
            EventKind::SplitApplied { node, ref parent, .. } => {
                self.end(node, now_ns, |open| open.shard == parent.shard.0 && open.kind == Split);
            }
            EventKind::RoleChanged { node, shard, .. }
            | EventKind::ReplicaDestroyed { node, shard, .. } => {
                self.end(node, now_ns, |open| open.shard == shard.0);
            }
            EventKind::NodeCrashed { node, .. } | EventKind::ProcessEnded { node, .. } => {
                self.end(node, now_ns, |_| true);
            }
            _ => {}
        }
    }

    fn last(&mut self, kind: ActivityKind, node: NodeId, shard: ShardId) -> Option<&mut Activity> {
        self.0.iter_mut().rfind(|one| (one.kind, one.node, one.shard) == (kind, node.0, shard.0))
    }

    fn begin(&mut self, kind: ActivityKind, node: NodeId, shard: ShardId, now_ns: u64) {
        let last = self.last(kind, node, shard);
        // No event reports that a leader has abandoned a snapshot, so the activity ends with its last message.
        let (to_ns, gap_ns) = if kind == ActivityKind::Snapshot {
            (Some(now_ns), SNAPSHOT_GAP_NS)
        } else {
            (None, 0)
        };
        if let Some(last) = last.filter(|last| last.to_ns.is_none_or(|ns| now_ns < ns + gap_ns)) {
            last.to_ns = to_ns;
            return;
        }
        if self.0.len() == ACTIVITIES_MAX {
            self.0.pop_front();
        }
        self.0.push_back(Activity { kind, node: node.0, shard: shard.0, from_ns: now_ns, to_ns });
    }

    fn end(&mut self, node: NodeId, now_ns: u64, is_over: impl Fn(&Activity) -> bool) {
        for activity in self.0.iter_mut().filter(|one| one.node == node.0 && is_over(one)) {
            activity.to_ns.get_or_insert(now_ns);
        }
    }

    /// The activities that are kept.
    pub fn iter(&self) -> impl Iterator<Item = Activity> {
        self.0.iter().copied()
    }
}

//! Detects that the node's own disk or an apply loop is stuck.
//!
//! Such a node still sends heartbeats, so its followers would wait for it for ever. It therefore transfers the
//! leadership of the shards that it cannot serve, and reports the stall to placement. `placement/health.rs` says
//! what follows from that.

use std::time::Duration;

use futures::future::join_all;

use super::Node;
use crate::replica::Replica;

/// Maximum pause between two attempts to transfer leaderships.
const HAND_OVER_PAUSE_MAX: Duration = Duration::from_secs(30);

impl Node {
    /// Whether the disk or the apply loop of a replica is stuck: it had work, and finished none of it for the
    /// longest election timeout. A healthy machine takes milliseconds.
    #[doc(hidden)]
    pub fn is_stalled(&self) -> bool {
        let disk = self.is_disk_stalled();
        self.awake_replicas().iter().any(|replica| self.is_apply_stalled(replica)) || disk
    }

    fn is_disk_stalled(&self) -> bool {
        let context = &self.0.context;
        let progress = context.disk.flush_backlog();
        self.0.disk_stall.stalled_for(progress, context.runtime.now()) >= self.stall_limit()
    }

    fn is_apply_stalled(&self, replica: &Replica) -> bool {
        replica.apply_stalled_for() >= self.stall_limit()
    }

    fn stall_limit(&self) -> Duration {
        Duration::from_millis(self.0.context.raft.election_timeout_max)
    }

    /// Transfers the leadership of the shards whose disk or apply loop is stuck.
    pub(super) fn hand_over_if_stalled(&self) {
        plant!(StalledLeaderStays => return);
        let is_disk_stalled = self.is_disk_stalled();
        let mut stalled = self.awake_replicas();
        stalled.retain(|replica| {
            let is_apply_stalled = self.is_apply_stalled(replica);
            (is_disk_stalled || is_apply_stalled) && replica.is_leader()
        });
        let now = self.0.context.runtime.now();
        let (next, pause) = self.0.next_hand_over.get();
        if stalled.is_empty() {
            self.0.next_hand_over.set((now, self.stall_limit()));
        } else if now >= next {
            self.0.next_hand_over.set((now + pause, (pause * 2).min(HAND_OVER_PAUSE_MAX)));
            self.0.context.spawn(async move {
                join_all(stalled.iter().map(Replica::hand_over)).await;
            });
        }
    }
}

//! Heartbeats to placement: which replicas the node holds, and which shards it leads.

use std::time::Duration;

use super::Node;
use crate::id::NodeId;
use crate::key::Descriptor;
use crate::message::{Heartbeat, LedShard, Message};
use crate::network::Envelope;
use crate::raft::rows;
use crate::replica::Replica;
use crate::traffic::Endpoint;

/// Interval of the heartbeats.
const INTERVAL: Duration = Duration::from_millis(500);
/// A sleeping shard is only in every fourth heartbeat (TiKV: a region reports every minute, a store every ten
/// seconds).
const SLEEPING_SHARD_INTERVAL: u64 = 4;

impl Node {
    /// Sends heartbeats for ever.
    pub(super) async fn send_heartbeats(self) {
        let context = &self.0.context;
        for round in 0_u64.. {
            context.runtime.sleep(INTERVAL).await;
            let mut loads = self.0.load.borrow_mut().report(context.runtime.now());
            let replicas = self.0.replicas.filter(|replica| {
                let shard = replica.address().shard;
                replica.asleep().is_none()
                    || (shard.0 + round).is_multiple_of(SLEEPING_SHARD_INTERVAL)
            });
            let mut slow = Vec::new();
            let led = |replica: &Replica| {
                let (descriptor, term) = replica.leadership()?;
                let load = loads.remove(&replica.address().shard).unwrap_or_default();
                let silent = self.check_followers(replica, &descriptor, &mut slow);
                Some(LedShard { descriptor, term, load, silent })
            };
            let holds = |r: &Replica| (r.address().shard, r.address().replica);
            let leads = replicas.iter().filter_map(led).collect();
            let damaged = self.damaged();
            let fenced = damaged.iter().map(|id| (rows::shard_of(&context.disk, *id), *id));
            let heartbeat = Heartbeat {
                min_replica_id: rows::min_replica_id(&context.disk).unwrap_or_default(),
                holds: replicas.iter().map(holds).chain(fenced).collect(),
                leads,
                follows: loads.into_iter().collect(),
                stalled: self.is_stalled(),
                damaged,
            };
            self.send_to_placement(Message::Heartbeat(heartbeat));
            if !slow.is_empty() {
                self.send_to_placement(Message::SlowNodes(slow));
            }
        }
    }

    /// Returns the nodes that do not answer `leader`, and adds those that answer slowly to `slow`. A leader that is slow
    /// itself blames nobody. For a sleeping leader, the node's own contact with its neighbours counts.
    fn check_followers(
        &self,
        leader: &Replica,
        shard: &Descriptor,
        slow: &mut Vec<NodeId>,
    ) -> Vec<NodeId> {
        let (raft, mut neighbours, mut silent) =
            (leader.raft(), self.0.neighbours.borrow_mut(), Vec::new());
        for member in shard.members.iter().filter(|member| member.node != self.id()) {
            let (answers, is_slow) = match &raft {
                Some(raft) => (
                    raft.hears_from(member.replica),
                    raft.is_slow(member.replica) && !raft.is_slow_leader(),
                ),
                None => (!neighbours.is_missing(member.node), false),
            };
            if is_slow {
                neighbours.set_slow(member.node, true);
            }
            if !answers {
                silent.push(member.node);
            } else if (is_slow || neighbours.is_slow(member.node)) && !slow.contains(&member.node) {
                slow.push(member.node);
            }
        }
        silent
    }

    pub(super) fn send_to_placement(&self, message: Message) {
        let context = &self.0.context;
        let (from, to) = (Endpoint::Node(context.node), Endpoint::Placement);
        context.network.send(Envelope::new(from, to, None, message));
    }
}

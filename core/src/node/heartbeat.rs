//! Heartbeats to placement: which replicas the node holds, and which shards it leads.

use std::time::Duration;

use super::Node;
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
            let mut replicas = self.replicas();
            replicas.retain(|replica| {
                let shard = replica.address().shard;
                replica.asleep().is_none()
                    || (shard.0 + round).is_multiple_of(SLEEPING_SHARD_INTERVAL)
            });
            let led = |replica: &Replica| {
                let (descriptor, term) = replica.leadership()?;
                let load = loads.remove(&replica.address().shard).unwrap_or_default();
                let silent = replica.silent_nodes(&descriptor);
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
        }
    }

    pub(super) fn send_to_placement(&self, message: Message) {
        let context = &self.0.context;
        let (from, to) = (Endpoint::Node(context.node), Endpoint::Placement);
        context.network.send(Envelope::new(from, to, None, message));
    }
}

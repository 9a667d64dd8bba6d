//! Prepares a planned stop, so that no shard has to wait for an election.

use futures::future::join_all;

use super::Node;
use crate::replica::{Replica, WakeReason};

/// How many leaderships move at a time. Each transfer pauses a shard, and more of them would take longer.
const TRANSFERS_MAX: usize = 16;
/// The node gives up after this many rounds in which no leadership has moved.
const FUTILE_ROUNDS_MAX: u32 = 3;

impl Node {
    /// Hands over the shards that the node leads, and takes no leadership until it has restarted. Returns the number of
    /// shards for which it found no successor.
    pub async fn prepare_stop(&self) -> usize {
        self.0.context.is_stopping.set(true);
        let (mut leaders, mut futile_rounds) = (self.leaders(), 0);
        while !leaders.is_empty() && futile_rounds < FUTILE_ROUNDS_MAX {
            for batch in leaders.chunks(TRANSFERS_MAX) {
                batch.iter().for_each(|leader| self.wake(leader, WakeReason::Needed));
                join_all(batch.iter().map(Replica::hand_over_before_stop)).await;
            }
            let before = std::mem::replace(&mut leaders, self.leaders());
            futile_rounds += u32::from(leaders.len() >= before.len());
        }
        leaders.len()
    }

    fn leaders(&self) -> Vec<Replica> {
        let mut leaders = self.replicas();
        leaders.retain(Replica::leads_or_campaigns);
        leaders
    }
}

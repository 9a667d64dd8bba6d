//! Estimates of how long a read of each shard takes on each node, to find the fastest one.
//!
//! A follower asks the shard's leader before it serves a read, so the same node can be fast for one shard and
//! slow for another. An estimate is a moving average, as in TCP (RFC 6298). The estimates of nodes that are not
//! used decay slowly, so that the client tries each of them again from time to time.

use std::time::Duration;

use litemap::LiteMap;

use crate::id::{NodeId, ShardId};
use crate::order::Order;
use crate::runtime::Time;

/// Round-trip times, in nanoseconds.
#[derive(Clone, Debug, Default)]
pub(super) struct RoundTrips {
    /// The estimates by shard and node, each with the time of its last reply.
    reads: LiteMap<ShardId, LiteMap<NodeId, (u64, Time)>>,
    /// The network round trip to each node. A read takes at least as long.
    distances: LiteMap<NodeId, u64>,
}

/// A reply contributes one eighth to the estimate.
const REPLY_WEIGHT: u64 = 8;
/// Each reply lowers the shard's estimates of all other nodes by this fraction. A node that takes twice as
/// long is tried again after about a hundred replies.
const DECAY: u64 = 128;
/// While a client reads from a far node, the estimates of nodes at less than half that distance expire after this time.
/// Such a node was slow only because its leader was far away, and the leader can move long before the estimate has
/// decayed.
const NEAR_ESTIMATE_LIFETIME: Duration = Duration::from_secs(3);

impl RoundTrips {
    /// Records that `node` answered a read of `shard` after `took`.
    pub(super) fn record_reply(&mut self, shard: ShardId, node: NodeId, took: Duration, now: Time) {
        let estimates = self.reads.entry(shard).or_default();
        let half = self.distances.get(&node).map_or(0, |distance| distance / 2);
        let is_near =
            |other: &NodeId| self.distances.get(other).is_some_and(|distance| *distance < half);
        estimates
            .retain(|other, (_, at)| !is_near(other) || now.since(*at) < NEAR_ESTIMATE_LIFETIME);
        for (_, (estimate, _)) in estimates.iter_mut().filter(|(known, _)| **known != node) {
            *estimate -= *estimate / DECAY;
        }
        let took = nanoseconds(took);
        let last = estimates.get(&node).map_or(took, |(estimate, _)| *estimate);
        estimates.insert(node, (last - last / REPLY_WEIGHT + took / REPLY_WEIGHT, now));
    }

    /// Records the network round trip to a node.
    pub(super) fn record_distance(&mut self, node: NodeId, took: Duration) {
        self.distances.insert(node, nanoseconds(took));
    }

    /// Drops the estimates of a node that did not answer, because they are out of date.
    pub(super) fn forget(&mut self, node: NodeId) {
        for (_, estimates) in self.reads.iter_mut() {
            estimates.remove(&node);
        }
        self.distances.remove(&node);
    }

    /// Whether the distance of `node` is known.
    pub(super) fn has_distance(&self, node: NodeId) -> bool {
        self.distances.get(&node).is_some()
    }

    /// Sorts `nodes` by their estimates for `shard`, fastest first. Unknown nodes come last, until
    /// the client has measured their distance.
    pub(super) fn sort_fastest_first(&self, shard: ShardId, nodes: &mut [NodeId]) {
        let reads = self.reads.get(&shard);
        nodes.order_by_key(|node| {
            let read = reads.and_then(|estimates| estimates.get(node)).map(|(read, _)| read);
            (read.or(self.distances.get(node)).copied().unwrap_or(u64::MAX), *node)
        });
    }
}

fn nanoseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    const N: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
    const A: ShardId = ShardId(1);
    const B: ShardId = ShardId(2);

    fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    fn sorted(trips: &RoundTrips, shard: ShardId) -> [NodeId; 3] {
        let mut nodes = N;
        trips.sort_fastest_first(shard, &mut nodes);
        nodes
    }

    #[test]
    fn the_fastest_node_comes_first_once_all_have_been_tried() {
        let mut trips = RoundTrips::default();
        assert_eq!(sorted(&trips, A), N);
        for (node, took) in N.into_iter().zip([9, 3, 6]) {
            trips.record_reply(A, node, ms(took), Time::ZERO);
        }
        assert_eq!(sorted(&trips, A), [N[1], N[2], N[0]]);
    }

    /// Given distances: a node is tried only if it could be faster than the best one.
    #[test]
    fn a_distant_node_is_not_tried() {
        let mut trips = RoundTrips::default();
        N.into_iter()
            .zip([80, 3, 2])
            .for_each(|(node, took)| trips.record_distance(node, ms(took)));
        assert_eq!(sorted(&trips, A), [N[2], N[1], N[0]]);
        trips.record_reply(A, N[2], ms(6), Time::ZERO);
        assert_eq!(sorted(&trips, A), [N[1], N[2], N[0]]);
        trips.record_reply(A, N[1], ms(9), Time::ZERO);
        assert_eq!(sorted(&trips, A), [N[2], N[1], N[0]]);
    }

    #[test]
    fn each_shard_has_its_own_fastest_node() {
        let mut trips = RoundTrips::default();
        for (node, (a, b)) in N.into_iter().zip([(90, 90), (250, 80), (250, 170)]) {
            trips.record_reply(A, node, ms(a), Time::ZERO);
            trips.record_reply(B, node, ms(b), Time::ZERO);
        }
        assert_eq!([A, B].map(|shard| sorted(&trips, shard)[0]), [N[0], N[1]]);
    }

    #[test]
    fn a_node_that_did_not_answer_goes_last_until_it_is_measured() {
        let mut trips = RoundTrips::default();
        N.into_iter().for_each(|node| trips.record_reply(A, node, ms(3), Time::ZERO));
        trips.forget(N[0]);
        assert_eq!(sorted(&trips, A), [N[1], N[2], N[0]]);
        trips.record_distance(N[0], ms(1));
        assert_eq!(sorted(&trips, A)[0], N[0]);
    }
}

//! How long clients and nodes wait for each other, derived from the network's latency.
//!
//! OpenRaft's own timeouts are in the module `raft::config`.

use std::time::Duration;

use openraft::Config;
use openraft::network::RPCOption;
use serde::{Deserialize, Serialize};

/// Minimum value of [`Timeouts::serve`].
const SERVE_MIN: Duration = Duration::from_millis(200);
/// Number of one-way trips before a follower can answer a read: to the leader, from there to a quorum, back
/// to the leader, and back to the follower. One more is a margin.
const ONE_WAY_TRIPS: u32 = 5;

/// Timeouts of clients and nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timeouts {
    /// How long a client waits for a reply before it considers the node down or cut off.
    pub answer: Duration,
    /// Maximum response time of a node. If the outcome is still unknown, the node replies `NotYet`.
    /// No request waits longer, neither in a queue nor for other nodes.
    pub serve: Duration,
}

impl Timeouts {
    /// The timeouts for a network whose longest one-way latency is `latency_max`, and for nodes that need
    /// `operation_time` for an operation.
    pub fn of(latency_max: Duration, operation_time: Duration) -> Self {
        let serve = SERVE_MIN.max(latency_max * ONE_WAY_TRIPS).max(operation_time * 2);
        // Adds the client's own round trip.
        let answer = serve * 3 / 2;
        Self { answer, serve }
    }

    /// The longest round trip between two nodes without a fault. The heartbeat interval is chosen so that two thirds of
    /// it are enough.
    pub(crate) fn usual_round_trip_max(&self, raft: &Config) -> Duration {
        let heartbeat = Duration::from_millis(raft.heartbeat_interval);
        (self.serve * 2 / ONE_WAY_TRIPS).min(heartbeat * 2 / 3)
    }

    /// Beyond this round trip to a quorum, a leader is too slow: a write can take two of them, and a heartbeat must
    /// return within the timeout that OpenRaft gives it.
    pub(crate) fn slow_round_trip(&self, raft: &Config) -> Duration {
        let heartbeat = Duration::from_millis(raft.heartbeat_interval);
        (self.serve / 2).min(RPCOption::new(heartbeat).soft_ttl())
    }

    /// How long a node waits for the leader after forwarding a request to it. Longer than `answer`, because
    /// the node still hears from the leader: the leader is slow, not down.
    #[doc(hidden)]
    pub fn forwarded(&self) -> Duration {
        self.answer * 2
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timeouts_grow_with_latency() {
        let of = |ms| Timeouts::of(Duration::from_millis(ms), Duration::ZERO);
        assert_eq!(of(4).answer, Duration::from_millis(300));
        assert!(of(70).serve > Duration::from_millis(4 * 70));
    }
}

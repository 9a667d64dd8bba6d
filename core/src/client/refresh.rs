//! Keeps the members of shards up to date for clients that read from followers.
//!
//! Nodes refuse a request only if its shard was split. After a move, a client would keep reading from the remaining old
//! members, even if a new one is much nearer. So it asks for the members regularly, and measures the round trip to new
//! members and to those that had failed to answer.

use std::time::Duration;

use super::Client;
use crate::id::NodeId;
use crate::key::Key;
use crate::message::{Message, ShardLocation};
use crate::operation::ReadFrom;
use crate::router::Route;
use crate::traffic::Endpoint;

/// How long a client caches the members of a shard that it uses.
const INTERVAL: Duration = Duration::from_secs(1);

impl Client {
    /// Asks `node`, which has just served `key`, for the members of the shard, unless the client did so
    /// recently. The client does not wait for the reply.
    pub(super) fn refresh_members(&self, key: Key, node: NodeId) {
        plant!(OldMembersKept => return);
        if self.0.load.read_from == ReadFrom::Leader {
            return;
        }
        let now = self.0.runtime.now();
        let mut state = self.0.state.borrow_mut();
        let Some(shard) = state.router.locate(key).map(|route| route.descriptor.shard) else {
            return;
        };
        if state.refreshed.get(&shard).is_none_or(|at| now.since(*at) >= INTERVAL) {
            state.refreshed.insert(shard, now);
            drop(state);
            self.spawn(self.clone().ask_for_members(key, node));
        }
    }

    async fn ask_for_members(self, key: Key, node: NodeId) {
        if let Some(located) = self.locate_at(node, key).await {
            self.learn(key, located);
        }
        for node in self.nodes_to_measure(key) {
            self.locate_at(node, key).await;
        }
    }

    /// The nodes with a voter of the shard of `key` whose round trip the client has to measure.
    fn nodes_to_measure(&self, key: Key) -> Vec<NodeId> {
        let (state, now) = (self.0.state.borrow(), self.0.runtime.now());
        let voters = state.router.locate(key).into_iter().flat_map(Route::voters);
        voters.filter(|node| state.must_measure(*node, now)).collect()
    }

    /// Asks a node for the shard of `key`, and measures the round trip to the node if necessary.
    async fn locate_at(&self, node: NodeId, key: Key) -> Option<ShardLocation> {
        let (from, to) = (Endpoint::Client(self.0.id), Endpoint::Node(node));
        let (asked, ttl) = (self.0.runtime.now(), self.0.load.timeouts.answer);
        let measures = self.0.state.borrow().must_measure(node, asked);
        let answer = self.0.network.call(from, to, None, Message::Locate(key), ttl).await;
        let (now, mut state) = (self.0.runtime.now(), self.0.state.borrow_mut());
        let Ok(Message::LocateReply(located)) = answer else {
            if measures {
                state.silent.insert(node, now);
            }
            return None;
        };
        if measures {
            state.round_trips.record_distance(node, now.since(asked));
        }
        located
    }
}

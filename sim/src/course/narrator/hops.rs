//! Follows the messages by which a request finds its replica: refusals, lookups and retries.

use super::step::Hop;
use crate::cluster::Cluster;
use crate::course::stage::{Attempt, Attempts};
use crate::course::topic::Topic;
use shardscope_core::id::{ClientId, ShardId};
use shardscope_core::message::{Message, Reply};
use shardscope_core::network::Envelope;
use shardscope_core::traffic::Endpoint;

/// A request needs far fewer hops unless its shard is unavailable, and the outage is the news then.
const HOPS_MAX: usize = 24;

/// The kind of a hop, its peer, and the shard and epoch that it has named.
type ToldHop = (Topic, Endpoint, Option<(ShardId, u64)>);

#[derive(Default)]
pub(super) struct Hops {
    pub(super) attempts: Attempts,
    /// The hops that were told of the current request. A client repeats them until it succeeds.
    told: Vec<ToldHop>,
    /// The client whose current request has had an attempt.
    asking: Option<ClientId>,
}

impl Hops {
    /// Call this when a client begins a request.
    pub(super) fn begin(&mut self) {
        self.told.clear();
        self.asking = None;
    }

    /// Notes a message from or to a client.
    pub(super) fn note(
        &mut self,
        client: ClientId,
        message: &Envelope<Message>,
        cluster: &Cluster,
    ) -> Option<Hop> {
        let before = self.attempts.newest_of(client);
        let silent = before.filter(|it| it.response.is_none()).map(|it| it.node);
        let route = |it: &Attempt| Some((it.shard, it.request.version()));
        let (identity, hop) = match (&message.payload, self.attempts.note(message, cluster)) {
            (Message::Locate(_), _) => ((Topic::Lookup, message.to, None), Hop::Lookup(message.to)),
            (Message::LocateReply(found), _) => {
                ((Topic::Located, message.from, None), Hop::Located(message.from, found.clone()))
            }
            (Message::Reply { reply, .. }, Some(it)) if is_refusal(reply) => {
                ((Topic::Refusal, message.from, route(it)), Hop::Refusal(it.clone()))
            }
            (Message::Request(_) | Message::Retry(_), Some(it)) => {
                let identity = (Topic::Retry, message.to, route(it));
                if self.asking.replace(client) != Some(client) {
                    self.told.push(identity);
                    return None;
                }
                (identity, Hop::Retry { attempt: it.clone(), silent })
            }
            _ => return None,
        };
        // A client that reads from followers also asks for the members after its answer.
        let is_new =
            self.asking.is_some() && self.told.len() < HOPS_MAX && !self.told.contains(&identity);
        self.told.extend(is_new.then_some(identity));
        is_new.then_some(hop)
    }
}

/// Whether the request has certainly had no effect, and is worth another attempt.
fn is_refusal(reply: &Reply) -> bool {
    matches!(
        reply,
        Reply::EpochNotMatch(_)
            | Reply::NotLeader(_)
            | Reply::ShardNotFound
            | Reply::NotReady
            | Reply::Busy
    )
}

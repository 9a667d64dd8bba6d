//! The sentences about a request that looks for its replica.

use super::Sentence;
use crate::course::narrator::step::Hop;
use crate::course::stage::{Attempt, Held};
use crate::course::topic::Topic;
use shardscope_core::id::{ClientId, NodeId, ShardId};
use shardscope_core::key::Key;
use shardscope_core::message::{Reply, ShardLocation};
use shardscope_core::traffic::Endpoint;

const MAPS: &str = "A client caches a map of the shards, and nobody tells it of a change. An old map costs time, but never gives a wrong answer.";

pub(super) fn hop(ClientId(client): ClientId, key: Key, hop: &Hop) -> Sentence {
    match hop {
        Hop::Refusal(attempt) => refusal(attempt),
        Hop::Lookup(Endpoint::Placement) => Sentence::new(
            Topic::Lookup,
            format!("Client {client} has no working route, so it **asks placement** for key {key}."),
            "Placement knows all shards from the reports of their leaders. It serves no keys, so clients need it only \
             when their own map fails.",
        )
        .in_tikv("GetRegion"),
        Hop::Lookup(node) => Sentence::new(
            Topic::Lookup,
            format!("Client {client} **asks {node}** where key {key} is."),
            "If placement does not answer, a client asks the nodes in turn. A node knows only the shards that it holds.",
        ),
        Hop::Located(by, found) => {
            let by = if *by == Endpoint::Placement { "Placement".into() } else { by.to_string() };
            let text = match found {
                None => format!("{by} **does not know** where key {key} is."),
                Some(ShardLocation { descriptor, leader }) => {
                    let led = leader.map(|node| format!(", which {node} leads")).unwrap_or_default();
                    format!("{by} answers that key {key} is in **{}**{led}.", descriptor.shard)
                }
            };
            Sentence::new(Topic::Located, text, "This answer can be old too. The replica checks each request again.")
        }
        Hop::Retry { attempt: attempt @ Attempt { node, shard, .. }, silent } => {
            let epoch = attempt.request.version();
            let text = match silent {
                Some(silent) => format!("{silent} has not answered, so client {client} **tries {node}**."),
                None => format!("Client {client} **retries** on {node}, and names {shard} at epoch {epoch}."),
            };
            Sentence::new(Topic::Retry, text, MAPS).about(*shard).on([*node])
        }
    }
}

/// `node` refuses a request that names `shard` for a key that is no longer there.
pub(super) fn moved_key(
    node: NodeId,
    shard: ShardId,
    ClientId(client): ClientId,
    key: Key,
) -> Sentence {
    Sentence::new(
        Topic::Refusal,
        format!("{node} **refuses** client {client}: key {key} is no longer in {shard}."),
        format!("{MAPS} The refusal has the node's range of {shard}, and the new owner of the key if the node holds that shard too."),
    )
    .in_tikv("EpochNotMatch")
    .on([node])
}

fn refusal(attempt: &Attempt) -> Sentence {
    let (Attempt { node, shard, client, .. }, key, named) =
        (attempt, attempt.key(), attempt.request.version());
    let response = attempt.response.as_ref().expect("a refusal is a response");
    let (why, details, tikv) = match (&response.reply, response.held) {
        (Reply::EpochNotMatch(_), Held::Replica { range, version, .. })
            if version > named && !range.contains(key) =>
        {
            return moved_key(*node, *shard, *client, key).about(*shard);
        }
        (Reply::EpochNotMatch(_), Held::Replica { version, .. }) => (
            format!("its replica has epoch {version}, and not {named}"),
            "A split or a merge raises the epoch. If the replica is ahead, its refusal corrects the client's map. If it \
             lags, the client asks another node.",
            "EpochNotMatch",
        ),
        (Reply::EpochNotMatch(_) | Reply::ShardNotFound, Held::Tombstone) => (
            format!("it has only a tombstone of {shard}"),
            "The shard has left this node, and a tombstone does not say where it went.",
            "RegionNotFound",
        ),
        (Reply::EpochNotMatch(_) | Reply::ShardNotFound, _) => (
            format!("it has no data of {shard}"),
            "The client tries the other nodes in its route, and then asks placement.",
            "RegionNotFound",
        ),
        (Reply::NotLeader(leader), Held::Replica { is_leader: false, .. }) => (
            leader.map_or_else(
                || format!("it does not lead {shard}"),
                |it| format!("it follows {it} in {shard}"),
            ),
            "A follower names its leader if it knows one. A new leader does not raise the epoch.",
            "NotLeader",
        ),
        (Reply::Busy, _) => {
            ("its queue is full".into(), "The client waits, and tries again.", "ServerIsBusy")
        }
        _ => (
            format!("it cannot serve {shard} now"),
            "The replica has reached no majority, has only just become the leader, or is frozen for a merge.",
            "",
        ),
    };
    Sentence::new(
        Topic::Refusal,
        format!("{node} **refuses** client {}: {why}.", client.0),
        details,
    )
    .in_tikv(tikv)
    .about(*shard)
    .on([*node])
}

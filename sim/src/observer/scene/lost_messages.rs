//! The messages that links have lost a moment ago.

use std::time::Duration;

use serde::Serialize;

use crate::cluster::Cluster;
use shardscope_core::event::{DropReason, EventKind};
use shardscope_core::traffic::{Endpoint, MessageKind};

/// How long a lost message stays visible: until the next heartbeat is lost too.
const LOSS_SHOWN: Duration = Duration::from_millis(250);
/// The most events that are searched for lost messages, and the most links on which they are shown.
const EVENTS_MAX: u64 = 2000;
const LOSSES_MAX: usize = 24;

/// The last message that a link has lost.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct LostMessage {
    id: u64,
    shard: Option<u64>,
    #[cfg_attr(feature = "types", ts(type = "Message['from']"))]
    from: String,
    #[cfg_attr(feature = "types", ts(type = "Message['to']"))]
    to: String,
    /// Whether it has reached its node, which was down.
    has_arrived: bool,
    /// Whether its sender repeats it all the time.
    is_routine: bool,
    /// What it was; empty for a reply.
    label: &'static str,
}

/// The messages that were lost a moment ago: the newest one of each link and shard.
pub(super) fn lost_messages(cluster: &Cluster) -> Vec<LostMessage> {
    let (now, first) = (cluster.runtime.now(), cluster.trace.seq().saturating_sub(EVENTS_MAX));
    let (mut sent, mut lost) = (Vec::new(), Vec::<LostMessage>::new());
    cluster.trace.for_each_since(first, |event| match event.kind {
        EventKind::MessageSent { id, kind, reply, shard, from, to, .. } => {
            sent.push((id, kind, reply, shard, from, to));
        }
        EventKind::MessageDropped { id, reason }
            if reason != DropReason::TooLate && now.since(event.time) <= LOSS_SHOWN =>
        {
            let Some(&(_, kind, reply, shard, from, to)) = sent.iter().rfind(|it| it.0 == id)
            else {
                return;
            };
            let has_client = [from, to].iter().any(|it| matches!(it, Endpoint::Client(_)));
            let label = match kind {
                _ if reply => "",
                MessageKind::Placement if has_client => "lookup",
                MessageKind::Placement if shard.is_some() => "order",
                _ => label_of_kind(kind),
            };
            let (shard, from, to) = (shard.map(|it| it.0), from.to_string(), to.to_string());
            lost.retain(|it| (it.shard, &it.from, &it.to) != (shard, &from, &to));
            let has_arrived = reason == DropReason::NobodyThere;
            lost.push(LostMessage {
                id,
                shard,
                from,
                to,
                has_arrived,
                is_routine: matches!(kind, MessageKind::Heartbeat | MessageKind::Append),
                label,
            });
        }
        EventKind::LinkHealed { .. } | EventKind::LinksHealed {} => lost.clear(),
        _ => {}
    });
    lost.split_off(lost.len().saturating_sub(LOSSES_MAX))
}

pub(crate) fn label_of_kind(kind: MessageKind) -> &'static str {
    match kind {
        MessageKind::PreVote => "would you elect me?",
        MessageKind::Vote => "vote for me",
        MessageKind::Transfer => "take over",
        MessageKind::Heartbeat => "heartbeat",
        MessageKind::Append => "entries",
        MessageKind::Write => "write",
        MessageKind::Read => "read",
        MessageKind::Snapshot | MessageKind::ReadIndex | MessageKind::Placement => "",
    }
}

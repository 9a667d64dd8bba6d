//! Who may send which message.
//!
//! Every process that knows the secret can connect. These rules keep a client from giving orders, by mistake or because
//! it runs another version.
//!
//! A process that breaks them is disconnected, and the log says why. They are no security boundary: anyone who knows
//! the secret can still ask placement to split or move shards.

use shardscope_core::message::Message;
use shardscope_core::traffic::Endpoint;

use super::CloseReason;

/// Checks that `sender` may send `message`.
pub(super) fn check(sender: Endpoint, message: &Message) -> Result<(), CloseReason> {
    let (what, allowed, is_allowed): (_, _, fn(Endpoint) -> bool) = match message {
        Message::Request(_) | Message::Retry(_) => {
            ("a request to read or write", "clients and nodes", |s| is_client(s) || is_node(s))
        }
        Message::Forward(_) | Message::Locate(_) => ("a client's request", "clients", is_client),
        Message::Reply { .. } => ("a reply to a client", "nodes", is_node),
        Message::LocateReply(_) => {
            ("the place of a shard", "nodes and placement", |s| !is_client(s))
        }
        Message::Raft(_)
        | Message::RaftReply(_)
        | Message::ReadIndex { .. }
        | Message::ReadIndexReply(_)
        | Message::OrderReply(_)
        | Message::Heartbeat(_)
        | Message::Restarted
        | Message::SlowNodes(_)
        | Message::CancelMerge(_)
        | Message::Join
        | Message::Sleep(_)
        | Message::SleepReply(_)
        | Message::NodeUp { .. }
        | Message::Wake => ("a message of a node", "nodes", is_node),
        Message::Guard(message) => match message.senders() {
            (true, true) => ("evidence about a disk", "nodes and placement", |s| !is_client(s)),
            (true, false) => ("an order to a node", "placement", |s| s == Endpoint::Placement),
            (false, _) => ("a message of a node", "nodes", is_node),
        },
        Message::Order(_) | Message::DestroyReplicas(_) | Message::JoinReply(_) => {
            ("an order to a node", "placement", |s| s == Endpoint::Placement)
        }
    };
    let forbidden = CloseReason::Forbidden { sender, what, allowed };
    if is_allowed(sender) { Ok(()) } else { Err(forbidden) }
}

pub(super) fn is_client(endpoint: Endpoint) -> bool {
    matches!(endpoint, Endpoint::Client(_))
}

fn is_node(endpoint: Endpoint) -> bool {
    matches!(endpoint, Endpoint::Node(_))
}

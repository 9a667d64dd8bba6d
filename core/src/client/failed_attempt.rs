//! Why an attempt failed, with an explanation for the page.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::attempt::Target;
use crate::id::NodeId;
use crate::message::Reply;

/// An attempt that did not complete its operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedAttempt {
    target: Target,
    reason: FailureReason,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum FailureReason {
    NoReply(Duration),
    StaleEpoch,
    NotLeader(Option<NodeId>),
    ShardNotFound,
    NotReady,
    Busy,
    NotYet,
    Unknown,
    SessionExpired,
}

impl FailedAttempt {
    /// The failure that `reply` reports; `None` if it is a success. Without a reply, the attempt timed out after
    /// `after`.
    pub(super) fn new(target: Target, reply: Option<&Reply>, after: Duration) -> Option<Self> {
        let reason = match reply {
            Some(Reply::Written(_) | Reply::Value(_) | Reply::Page { .. }) => return None,
            None => FailureReason::NoReply(after),
            Some(Reply::EpochNotMatch(_)) => FailureReason::StaleEpoch,
            Some(Reply::NotLeader(leader)) => FailureReason::NotLeader(*leader),
            Some(Reply::ShardNotFound) => FailureReason::ShardNotFound,
            Some(Reply::NotReady) => FailureReason::NotReady,
            Some(Reply::Busy) => FailureReason::Busy,
            Some(Reply::NotYet) => FailureReason::NotYet,
            Some(Reply::Unknown) => FailureReason::Unknown,
            Some(Reply::SessionExpired) => FailureReason::SessionExpired,
        };
        Some(Self { target, reason })
    }
}

impl fmt::Display for FailedAttempt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { target: Target { shard, version, node, forward }, reason } = self;
        // A node passes on the reply to a request that it has forwarded.
        let is_passed_on = *forward && !matches!(reason, FailureReason::NoReply(_));
        let node =
            format!("{node}{}", if is_passed_on { " (or the leader that it asked)" } else { "" });
        match reason {
            FailureReason::NoReply(after) => write!(
                f,
                "{node} did not answer for {} ms. It is down, cut off, or cannot commit.",
                after.as_millis()
            ),
            FailureReason::StaleEpoch => write!(
                f,
                "The request named epoch {version} of {shard}, but {node} has another one. The \
                 request had no effect, and the reply carries the new descriptors."
            ),
            FailureReason::NotLeader(leader) => {
                write!(f, "{node} does not lead {shard}")?;
                match leader {
                    Some(leader) => write!(f, ". It named {leader} as the leader."),
                    None => write!(f, " and does not know the leader."),
                }
            }
            FailureReason::ShardNotFound => write!(f, "{node} holds no replica of {shard}."),
            FailureReason::NotReady => write!(
                f,
                "{node} could not serve {shard}: it reached no quorum, has just become the \
                 leader, or has frozen the shard for a merge."
            ),
            FailureReason::Busy => write!(
                f,
                "Too many operations are queued on {node}. It rejected this one, without effect."
            ),
            FailureReason::NotYet => write!(
                f,
                "{node} has proposed the write to {shard}, and still waits for a quorum or for its own apply loop."
            ),
            FailureReason::Unknown => write!(
                f,
                "{node} does not know whether the write took effect. The client retries it with the \
                 same serial, so it is applied only once."
            ),
            FailureReason::SessionExpired => write!(
                f,
                "{shard} has served so many newer clients that it has forgotten this one. The client must \
                 connect again before it can write."
            ),
        }
    }
}

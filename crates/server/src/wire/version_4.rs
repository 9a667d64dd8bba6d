//! Versions 4 to 10 of the protocol. Their frames are the current ones, with another version byte and without the newer
//! variants.
//!
//! A cluster with mixed versions is less available in two ways. A sleeping shard can take an election timeout to wake
//! while its leader is upgraded and its followers are not. And while a shard has nodes of version 2 or 4, its leader
//! does not transfer leadership when it is slow or when placement cannot reach it.

use bytes::Bytes;
use shardscope_core::event::{EntryKind, Refusal};
use shardscope_core::message::{Message, OrderReply, PlacementOrder};
use shardscope_core::network::Envelope;
use shardscope_core::placement::MergeError;
use shardscope_core::raft::entry::entry_kind;
use shardscope_core::raft::message::{RaftMessage, Rpc};

use crate::frame::admin::{AdminError, AdminRequest, AdminResponse};
use crate::frame::watch::{ProcessStatus, WatchUpdate};
use crate::frame::{Frame, FrameError};

/// The first version with messages about restarts, slow leaders and requests to lead.
const HAND_OVERS_SINCE: u8 = 5;
/// The first version with merges.
pub(crate) const MERGES_SINCE: u8 = 6;
/// The first version in which a retry carries its age.
pub(crate) const RETRIES_SINCE: u8 = 7;
/// The first version with cluster ids, and with guards against old disks.
pub(super) const GUARDS_SINCE: u8 = 8;
/// The first version with drains, states of nodes, and sizes of shards.
const DRAINS_SINCE: u8 = 9;
/// The first version with supplements.
pub(super) const SUPPLEMENTS_SINCE: u8 = 10;
/// The first version in which the records of requests follow placement's answer.
pub(super) const RESULTS_SINCE: u8 = 11;

/// Whether `frame` is newer than `version`. The sender of such a message gets no reply.
pub(super) fn lacks(version: u8, frame: &Frame) -> bool {
    (version < HAND_OVERS_SINCE && is_about_hand_overs(frame))
        || (version < MERGES_SINCE && is_about_merges(frame))
        || (version < GUARDS_SINCE && is_about_guards(frame))
        || (version < DRAINS_SINCE && is_about_drains(frame))
}

fn is_about_drains(frame: &Frame) -> bool {
    match frame {
        Frame::Message(envelope) => matches!(
            envelope.payload,
            Message::SlowNodes(_)
                | Message::Order(PlacementOrder::Measure)
                | Message::OrderReply(OrderReply::Measured { .. })
        ),
        Frame::AdminRequest(
            AdminRequest::Drain { .. } | AdminRequest::Undrain { .. } | AdminRequest::Nodes,
        )
        | Frame::AdminResponse(
            Ok(AdminResponse::Nodes { .. })
            | Err(
                AdminError::Draining(_)
                | AdminError::Merge(MergeError::WouldSplit(..) | MergeError::FewerVoters(..)),
            ),
        ) => true,
        _ => false,
    }
}

fn is_about_guards(frame: &Frame) -> bool {
    matches!(
        frame,
        Frame::Message(Envelope {
            payload: Message::Guard(_) | Message::OrderReply(OrderReply::Refused(Refusal::IdInUse)),
            ..
        }) | Frame::Identity(_)
            | Frame::Inspect
            | Frame::Inspection(_)
            | Frame::AdminRequest(AdminRequest::Progress { .. })
            | Frame::AdminResponse(
                Ok(AdminResponse::Progress { .. })
                    | Err(AdminError::Waiting(_) | AdminError::Unavailable(_))
            )
    )
}

/// The answer to assume from a process without guards, so that nobody waits for it.
pub(super) fn answer_for_peer(envelope: &Envelope<Message>) -> Option<Envelope<Message>> {
    let Message::Guard(question) = &envelope.payload else { return None };
    let answer = Message::Guard(question.answer_without_guards()?);
    Some(Envelope {
        in_reply_to: envelope.call,
        ..Envelope::new(envelope.to, envelope.from, envelope.shard, answer)
    })
}

fn is_about_hand_overs(frame: &Frame) -> bool {
    let Frame::Message(envelope) = frame else { return false };
    matches!(
        envelope.payload,
        Message::Restarted
            | Message::Raft(RaftMessage {
                rpc: Rpc::Ping | Rpc::SpeedCheck | Rpc::RequestTransfer,
                ..
            })
    )
}

fn is_about_merges(frame: &Frame) -> bool {
    let is_step = |kind| matches!(kind, EntryKind::Merge(_));
    match frame {
        Frame::Message(envelope) => match &envelope.payload {
            Message::Raft(RaftMessage { rpc: Rpc::Append(append), .. }) => {
                append.entries.iter().map(entry_kind).any(is_step)
            }
            Message::CancelMerge(_)
            | Message::Order(
                PlacementOrder::Merge(..)
                | PlacementOrder::Confirm { .. }
                | PlacementOrder::CountKeys,
            )
            | Message::OrderReply(OrderReply::Confirmed(_) | OrderReply::Keys(_)) => true,
            _ => false,
        },
        Frame::WatchUpdate(WatchUpdate { status: ProcessStatus::Node(report), .. }) => {
            report.logs.iter().flat_map(|log| &log.entries).any(|(_, _, kind)| is_step(*kind))
        }
        Frame::AdminRequest(AdminRequest::Merge { .. })
        | Frame::AdminResponse(Err(AdminError::Merge(_) | AdminError::NotUpgraded(_))) => true,
        _ => false,
    }
}

/// Translates an encoded frame. Returns `None` for a frame that `version` does not have.
///
/// # Errors
/// If the bytes are not a frame.
pub(crate) fn translate(version: u8, frame: &[u8]) -> Result<Option<Bytes>, FrameError> {
    let with_version = |bytes: &[u8]| [&[version], &bytes[1..]].concat().into();
    let mut decoded = Frame::from_bytes(frame)?;
    if version < RETRIES_SINCE
        && let Frame::Message(envelope) = &mut decoded
        && let Message::Retry(retry) = envelope.payload
    {
        envelope.payload = retry.plain();
        return Ok(Some(with_version(&decoded.to_bytes()?)));
    }
    Ok((!lacks(version, &decoded)).then(|| with_version(frame)))
}

//! Version 4 of the protocol. Its frames are those of today, with another version byte and without the newest messages.

use bytes::Bytes;
use shardscope_core::message::Message;
use shardscope_core::raft::message::{RaftMessage, Rpc};

use crate::frame::{Frame, FrameError, VERSION_4 as VERSION};

/// Whether `frame` is a message that this version and older ones lack. Their senders do without an answer.
pub(super) fn lacks(frame: &Frame) -> bool {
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

/// Translates an encoded frame. Returns `None` for a message that this version does not have.
///
/// # Errors
/// If the bytes are not a frame.
pub(crate) fn translate(frame: &[u8]) -> Result<Option<Bytes>, FrameError> {
    let is_known = !lacks(&Frame::from_bytes(frame)?);
    Ok(is_known.then(|| [&[VERSION], &frame[1..]].concat().into()))
}

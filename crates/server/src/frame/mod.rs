//! The format of everything that processes send each other over TCP.
//!
//! A frame is a length of four bytes, a version byte and a [`Frame`] in postcard's format. `wire/cipher.rs` encrypts
//! the stream of frames.
//!
//! An invalid frame closes its connection, and has no other effect.

pub mod admin;
pub(crate) mod backup;
pub(crate) mod identity;
pub(crate) mod inspection;
pub mod watch;

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use postcard::ser_flavors;
use serde::{Deserialize, Serialize};
use shardscope_core::guard::Greeting;
use shardscope_core::message::Message;
use shardscope_core::network::Envelope;
use shardscope_core::traffic::Endpoint;
use thiserror::Error;
use tokio_util::codec::LengthDelimitedCodec;

use self::admin::{AdminError, AdminRequest, AdminResponse};
use self::backup::{BackupRequest, BackupResponse};
use self::identity::Identity;
use self::inspection::Inspection;
use self::watch::{WatchCursor, WatchUpdate};
use crate::pieces;

/// The protocol version. Processes of different versions refuse each other.
pub const VERSION: u8 = 12;

/// Maximum length of a frame. A snapshot is one frame, so this limits a shard to about four million keys, or to under
/// three million if keys and values are near 2^64. A larger shard gets no new replicas, and `status` says so.
pub(crate) const FRAME_BYTES_MAX: usize = 64 << 20;

/// A shard with this many keys fits into a frame, whatever its keys, values and sessions.
pub(crate) const MOVABLE_KEYS_MAX: u64 = 2_500_000;

/// What a process sends. The order of the variants is part of the format.
#[derive(Debug, Serialize, Deserialize)]
pub enum Frame {
    /// Opens a connection that carries messages of the layer.
    Hello {
        /// The process that connects.
        from: Endpoint,
        /// The process that it expects at this address.
        to: Endpoint,
    },
    /// A message of the layer.
    Message(Envelope<Message>),
    /// Sent when a connection is idle, and as an acknowledgement of [`CutLinks`](Self::CutLinks).
    Heartbeat,
    /// Opens a connection for one request to placement.
    AdminRequest(AdminRequest),
    /// Placement's answer. The connection ends after it.
    AdminResponse(Result<AdminResponse, AdminError>),
    /// Opens a connection that streams the state of the process.
    Watch(WatchCursor),
    /// The next part of that stream.
    WatchUpdate(WatchUpdate),
    /// For fault tests: opens a connection that tells the process to drop its messages to exactly these endpoints.
    CutLinks(BTreeSet<Endpoint>),
    /// For fault tests: opens a connection that tells the process to delay each flush of its disk by this duration.
    /// Acknowledged like [`CutLinks`](Self::CutLinks).
    SlowDisk(Duration),
    /// A part of a long frame. The parts of one frame follow each other, with short frames between them.
    Part {
        /// A slice of the frame's encoded bytes.
        bytes: Bytes,
        /// Whether the frame is complete now.
        is_last: bool,
    },
    /// Both ends send this after [`Hello`](Self::Hello).
    Identity(Identity),
    /// Opens a connection that asks a process about itself.
    Inspect,
    /// The process that answers, and its state. The connection ends after it.
    Inspection(Endpoint, Box<Inspection>),
    /// Nodes and placement send this after [`Identity`](Self::Identity), to compare their histories.
    Greeting(Greeting),
    /// Opens the connection of a backup to a node.
    Backup,
    /// A request on that connection.
    BackupRequest(BackupRequest),
    /// What the node sends on it.
    BackupResponse(BackupResponse),
}

/// Why bytes are not a valid frame, or why a frame cannot be sent.
#[derive(Debug, Error)]
pub enum FrameError {
    /// The frame has no version byte.
    #[error("received an empty frame")]
    Empty,
    /// The other process has another version.
    #[error(
        "the other process uses version {0} of the protocol, and this one version {VERSION}: run the same release everywhere"
    )]
    Version(u8),
    /// The frame is too long to be sent.
    #[error(
        "a frame of {0} bytes exceeds the limit of {FRAME_BYTES_MAX}: the shard is too large to be sent, so split it"
    )]
    TooLong(usize),
    /// The bytes cannot be decoded.
    #[error("received a malformed frame: {0}")]
    Malformed(#[from] postcard::Error),
    /// Bytes are left after the frame's content.
    #[error("received a frame with {0} extra bytes")]
    TrailingBytes(usize),
}

impl Frame {
    /// Encodes the frame, without the length.
    ///
    /// # Errors
    /// If it exceeds [`FRAME_BYTES_MAX`].
    pub(crate) fn to_bytes(&self) -> Result<Bytes, FrameError> {
        let bytes = postcard::to_extend(self, vec![VERSION])?;
        if bytes.len() > FRAME_BYTES_MAX {
            return Err(FrameError::TooLong(bytes.len()));
        }
        Ok(bytes.into())
    }

    /// Computes the length of the encoded frame without allocating it.
    ///
    /// # Errors
    /// If it exceeds [`FRAME_BYTES_MAX`].
    pub(crate) fn encoded_length(&self) -> Result<usize, FrameError> {
        let length = 1 + postcard::serialize_with_flavor(self, ser_flavors::Size::default())?;
        if length > FRAME_BYTES_MAX { Err(FrameError::TooLong(length)) } else { Ok(length) }
    }

    /// Decodes a frame from its parts.
    pub(crate) fn from_parts(parts: impl Iterator<Item = Bytes>) -> Result<Self, FrameError> {
        match pieces::decode(parts)? {
            ((VERSION, frame), 0) => Ok(frame),
            ((VERSION, _), rest) => Err(FrameError::TrailingBytes(rest)),
            ((version, _), _) => Err(FrameError::Version(version)),
        }
    }

    /// Decodes a frame, without the length.
    ///
    /// # Errors
    /// If the bytes are not exactly one frame of this version.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, FrameError> {
        let (version, rest) = bytes.split_first().ok_or(FrameError::Empty)?;
        if *version != VERSION {
            return Err(FrameError::Version(*version));
        }
        match postcard::take_from_bytes(rest)? {
            (frame, []) => Ok(frame),
            (_, rest) => Err(FrameError::TrailingBytes(rest.len())),
        }
    }
}

/// Adds the length to frames that are sent, and splits received bytes into frames.
#[must_use]
pub(crate) fn codec() -> LengthDelimitedCodec {
    LengthDelimitedCodec::builder().max_frame_length(FRAME_BYTES_MAX).new_codec()
}

#[cfg(test)]
mod tests {
    use bytes::BytesMut;
    use shardscope_core::id::{ClientId, NodeId};
    use shardscope_core::key::Key;
    use tokio_util::codec::{Decoder, Encoder};

    use super::*;

    fn locate() -> Frame {
        let (from, to) = (Endpoint::Client(ClientId(7)), Endpoint::Node(NodeId(1)));
        Frame::Message(Envelope::new(from, to, None, Message::Locate(Key(300))))
    }

    #[test]
    fn a_frame_that_arrives_byte_by_byte_is_decoded() {
        let bytes = locate().to_bytes().expect("it is short");
        let (mut codec, mut sent) = (codec(), BytesMut::new());
        codec.encode(bytes, &mut sent).expect("it is short");
        let mut arrived = BytesMut::new();
        let mut frames = Vec::new();
        for byte in sent {
            arrived.extend([byte]);
            frames.extend(codec.decode(&mut arrived).expect("it is within the limit"));
        }
        let [frame] = &frames[..] else { panic!("{} frames", frames.len()) };
        let frame = Frame::from_bytes(frame).expect("it is complete");
        assert_eq!(format!("{frame:?}"), format!("{:?}", locate()));
    }

    #[test]
    fn truncated_extended_and_newer_frames_are_rejected() {
        let whole = locate().to_bytes().expect("it is short");
        for end in 0..whole.len() {
            assert!(Frame::from_bytes(&whole[..end]).is_err(), "truncated to {end} bytes");
        }
        let longer = [&whole[..], &[0]].concat();
        assert!(matches!(Frame::from_bytes(&longer), Err(FrameError::TrailingBytes(1))));
        let newer = [&[VERSION + 1], &whole[1..]].concat();
        assert!(matches!(Frame::from_bytes(&newer), Err(FrameError::Version(_))));
    }

    /// Changes each byte of a frame to every value, and decodes noise. Some results are valid frames; none may panic.
    #[test]
    fn malformed_frames_never_panic() {
        let whole = locate().to_bytes().expect("it is short");
        for at in 0..whole.len() {
            for value in 0..=u8::MAX {
                let mut changed = whole.to_vec();
                changed[at] = value;
                drop(Frame::from_bytes(&changed));
            }
        }
        for seed in 0..=u8::MAX {
            let noise = (0..200_u8).map(|i| i.wrapping_mul(seed | 1).wrapping_add(seed >> 1));
            drop(Frame::from_bytes(&[&[VERSION][..], &noise.collect::<Vec<_>>()].concat()));
        }
    }

    #[test]
    fn a_frame_that_claims_to_be_too_long_is_rejected_before_it_arrives() {
        let mut header = BytesMut::from(&u32::MAX.to_be_bytes()[..]);
        assert!(codec().decode(&mut header).is_err());
    }
}

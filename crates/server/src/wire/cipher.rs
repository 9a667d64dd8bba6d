//! Authenticates and encrypts a connection with the Noise protocol. The cluster's secret is its pre-shared key.
//!
//! Each end first sends one frame in the clear: the protocol version and its message of the handshake. Every release
//! begins with such a version, so that each can name that of the other. A responder refuses by sending the version alone.
//!
//! After that, the stream of frames is cut into encrypted records. A record that was changed, repeated or moved cannot be
//! decrypted, and ends the connection.

use std::cell::RefCell;
use std::io;
use std::rc::Rc;

use bytes::{Bytes, BytesMut};
use snow::TransportState;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_util::codec::{Decoder, Encoder, LengthDelimitedCodec};

use super::CloseReason;
use crate::frame::{FrameError, VERSION, codec};
use crate::secret::Secret;

const PROTOCOL: &str = "Noise_NNpsk0_25519_ChaChaPoly_SHA256";

/// Maximum length of the first frame, whose sender may be anyone.
const FIRST_FRAME_BYTES_MAX: usize = 64;
/// The length of the authentication tag at the end of a record.
const TAG_BYTES: usize = 16;
/// Maximum number of bytes that one record carries. Noise limits a message to 65,535 bytes.
pub(super) const RECORD_CONTENT_MAX: usize = u16::MAX as usize - TAG_BYTES;

/// The role of a process in a handshake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Side {
    /// The process that connects.
    Initiator,
    /// The process that accepts the connection.
    Responder,
}

/// Encodes bytes as records, and decodes records into frames. Clones share their keys, and each serves one direction.
#[derive(Clone)]
pub(super) struct Cipher {
    keys: Rc<RefCell<TransportState>>,
    records: LengthDelimitedCodec,
    frames: LengthDelimitedCodec,
    /// Decrypted bytes that are no whole frame yet.
    received: BytesMut,
}

impl Cipher {
    /// Runs the handshake, which takes one round trip.
    pub(super) async fn negotiate(
        stream: &mut TcpStream,
        secret: &Secret,
        side: Side,
    ) -> Result<Self, CloseReason> {
        let builder = snow::Builder::new(PROTOCOL.parse().map_err(failed)?);
        let builder = builder.prologue(&[VERSION]).and_then(|it| it.psk(0, secret.key()));
        let build = match side {
            Side::Initiator => snow::Builder::build_initiator,
            Side::Responder => snow::Builder::build_responder,
        };
        let mut handshake = builder.and_then(build).map_err(failed)?;
        let mut buffer = [0; 2 * FIRST_FRAME_BYTES_MAX];
        while !handshake.is_handshake_finished() {
            if handshake.is_my_turn() {
                let length = handshake.write_message(&[], &mut buffer).map_err(failed)?;
                send_first(stream, &buffer[..length]).await?;
                continue;
            }
            let refusal = match receive_first(stream).await?.split_first() {
                Some((&VERSION, message))
                    if handshake.read_message(message, &mut buffer).is_ok() =>
                {
                    continue;
                }
                Some((&VERSION, _)) => CloseReason::WrongSecret(secret.file().to_owned()),
                Some((&other, _)) => FrameError::Version(other).into(),
                None => FrameError::Empty.into(),
            };
            if side == Side::Responder {
                drop(send_first(stream, &[]).await);
            }
            return Err(refusal);
        }
        Ok(Self {
            keys: Rc::new(handshake.into_transport_mode().map_err(failed)?.into()),
            records: LengthDelimitedCodec::builder().length_field_type::<u16>().new_codec(),
            frames: codec(),
            received: BytesMut::new(),
        })
    }
}

async fn send_first(stream: &mut TcpStream, message: &[u8]) -> io::Result<()> {
    let mut frame = BytesMut::new();
    codec().encode(Bytes::from([&[VERSION], message].concat()), &mut frame)?;
    stream.write_all(&frame).await
}

/// Reads exactly one frame, so that all records remain in the stream.
async fn receive_first(stream: &mut TcpStream) -> Result<Vec<u8>, CloseReason> {
    let closed = |error: io::Error| match error.kind() {
        io::ErrorKind::UnexpectedEof => CloseReason::ClosedByPeer,
        _ => error.into(),
    };
    let length = stream.read_u32().await.map_err(closed)? as usize;
    if length > FIRST_FRAME_BYTES_MAX {
        return Err(CloseReason::UnexpectedFrame);
    }
    let mut frame = vec![0; length];
    stream.read_exact(&mut frame).await.map_err(closed)?;
    Ok(frame)
}

fn failed(error: snow::Error) -> io::Error {
    io::Error::other(error)
}

/// Takes frames that already have their lengths. Several of them share a record, which makes small ones cheap.
impl Encoder<BytesMut> for Cipher {
    type Error = io::Error;

    fn encode(&mut self, frames: BytesMut, output: &mut BytesMut) -> io::Result<()> {
        for content in frames.chunks(RECORD_CONTENT_MAX) {
            let mut record = vec![0; content.len() + TAG_BYTES];
            self.keys.borrow_mut().write_message(content, &mut record).map_err(failed)?;
            self.records.encode(Bytes::from(record), output)?;
        }
        Ok(())
    }
}

impl Decoder for Cipher {
    type Item = BytesMut;
    type Error = CloseReason;

    fn decode(&mut self, input: &mut BytesMut) -> Result<Option<BytesMut>, CloseReason> {
        loop {
            if let Some(frame) = self.frames.decode(&mut self.received)? {
                return Ok(Some(frame));
            }
            let Some(record) = self.records.decode(input)? else { return Ok(None) };
            let start = self.received.len();
            self.received.resize(start + record.len(), 0);
            let length = self.keys.borrow_mut().read_message(&record, &mut self.received[start..]);
            self.received.truncate(start + length.map_err(|_| CloseReason::Altered)?);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::secret::tests::secret;
    use crate::wire::tests::block_on;

    /// Returns a receiver, and the records of two frames for it.
    async fn two_records() -> (Cipher, [BytesMut; 2]) {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let address = listener.local_addr().expect("it is bound");
        let mut near = TcpStream::connect(address).await.expect("it listens");
        let ((mut far, _), secret) = (listener.accept().await.expect("a connection"), secret());
        let (mut sender, receiver) = tokio::try_join!(
            Cipher::negotiate(&mut near, &secret, Side::Initiator),
            Cipher::negotiate(&mut far, &secret, Side::Responder),
        )
        .expect("the secret is the same");
        let record = |content| {
            let mut record = BytesMut::new();
            sender.encode([0, 0, 0, 1, content][..].into(), &mut record).expect("it is short");
            record
        };
        (receiver, [1, 2].map(record))
    }

    #[test]
    fn a_record_counts_only_unchanged_in_order_and_on_its_own_connection() {
        block_on(async {
            let ((receiver, [first, second]), (_, [foreign, _])) =
                (two_records().await, two_records().await);
            let decode =
                |record: &BytesMut| receiver.clone().decode(&mut record.clone()).ok().flatten();
            for bit in 0..first.len() * 8 {
                let mut changed = first.clone();
                changed[bit / 8] ^= 1 << (bit % 8);
                assert_eq!(decode(&changed), None, "bit {bit}");
            }
            let decoded =
                [&foreign, &second, &first, &first, &second].map(|it| decode(it).map(|it| it[0]));
            assert_eq!(decoded, [None, None, Some(1), None, Some(2)]);
        });
    }
}

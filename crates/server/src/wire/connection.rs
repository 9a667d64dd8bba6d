//! One authenticated TCP connection that carries frames in both directions.

use std::convert::Infallible;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use futures::{SinkExt, StreamExt};
use serde::Serialize;
use serde::de::DeserializeOwned;
use shardscope_core::traffic::Endpoint;
use socket2::SockRef;
use thiserror::Error;
use tokio::io::{AsyncRead, ReadBuf};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, timeout, timeout_at};
use tokio_util::codec::{FramedRead, FramedWrite, LengthDelimitedCodec};

use super::AdminCall;
use super::outbox::Outbox;
use super::parts::{Arrivals, Departures};
use super::{version_2, version_4};
use crate::addresses::HostPort;
use crate::frame::admin::AdminRequest;
use crate::frame::identity::Identity;
use crate::frame::inspection::Inspection;
use crate::frame::supplement::Records;
use crate::frame::{
    FRAME_BYTES_MAX, Frame, FrameError, HANDSHAKE_FRAME_BYTES_MAX, VERSION, VERSION_4, codec,
};
use crate::secret::{Challenge, Secret, Side};

/// How often an idle connection sends a heartbeat.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);

/// A connection ends if not a single byte arrives for this long: the other process is gone or frozen. TCP alone would
/// wait for about 15 minutes.
const READ_TIMEOUT: Duration = Duration::from_secs(5);

/// An answer or an update must be sent within this time. The system's buffers hold most of them.
pub(crate) const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

/// A machine that is switched off does not refuse a connection, so connecting needs a timeout.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// The size of the socket's send buffer. A new frame waits behind everything in it: up to 100 ms at 20 Mbit/s.
const SEND_BUFFER_BYTES: usize = 256 << 10;

/// Why a connection ended.
#[derive(Debug, Error)]
pub enum CloseReason {
    /// The other process closed the connection.
    #[error("the other process closed the connection")]
    ClosedByPeer,
    /// Nothing arrived within `READ_TIMEOUT`.
    #[error("the other process sent nothing for {} s", READ_TIMEOUT.as_secs())]
    TimedOut,
    /// The system reports an error, or a received frame is too long.
    #[error("{0}")]
    Io(#[from] io::Error),
    /// A frame is invalid.
    #[error("{0}")]
    InvalidFrame(#[from] FrameError),
    /// A valid frame is not allowed at this point of the protocol.
    #[error("the other process sent an unexpected request or answer")]
    UnexpectedFrame,
    /// The other process may not send this.
    #[error("{sender} may not send {what}: only {allowed} may")]
    Forbidden {
        /// The identity that the other process claims.
        sender: Endpoint,
        /// What it sent.
        what: &'static str,
        /// Who may send that.
        allowed: &'static str,
    },
    /// The other process does not read what is sent to it.
    #[error("the other process has read nothing for {} s", WRITE_TIMEOUT.as_secs())]
    Stalled,
    /// The other process has opened a newer connection.
    #[error("a newer connection replaced this one")]
    Replaced,
    /// The other process did not prove that it knows the secret.
    #[error("the other process has a different secret: give both the same `--secret` file")]
    WrongSecret,
    /// The connection served one request, which has been answered.
    #[error("the request has been answered")]
    Answered,
    /// The data of the two processes belong to different clusters.
    #[error(
        "{peer} has the data of {other}, but this process belongs to {own}: check the folders and the addresses"
    )]
    OtherCluster {
        /// The other process.
        peer: Endpoint,
        /// Its cluster.
        other: Identity,
        /// The cluster of this process.
        own: Identity,
    },
    /// One of the processes has yet to learn to which cluster it belongs.
    #[error("one of the two processes does not know its cluster yet")]
    ClusterUnknown,
}

impl CloseReason {
    /// Whether another attempt would fail for the same reason.
    #[must_use]
    pub fn is_permanent(&self) -> bool {
        matches!(
            self,
            Self::WrongSecret
                | Self::OtherCluster { .. }
                | Self::InvalidFrame(FrameError::Version(_))
        )
    }

    /// Whether an operator has to correct something.
    pub(super) fn is_refusal(&self) -> bool {
        self.is_permanent() || matches!(self, Self::Forbidden { .. })
    }
}

/// A connection whose other end has proven that it knows the secret.
pub(crate) struct Connection {
    /// The version in which both ends send.
    version: u8,
    frames: Frames,
    sink: FramedWrite<OwnedWriteHalf, LengthDelimitedCodec>,
}

type Frames = FramedRead<WatchedReader, LengthDelimitedCodec>;

/// Remembers when the last bytes arrived. A frame can take many seconds on a slow link.
struct WatchedReader {
    stream: OwnedReadHalf,
    last_read: Instant,
}

impl AsyncRead for WatchedReader {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        let read = Pin::new(&mut self.stream).poll_read(cx, buffer);
        if buffer.filled().len() > before {
            self.last_read = Instant::now();
        }
        read
    }
}

impl Connection {
    /// Connects to a process.
    pub(crate) async fn connect(address: &HostPort, secret: &Secret) -> Result<Self, CloseReason> {
        match Self::connect_with(VERSION, address, secret).await {
            // A process of that version closes a connection that begins with another one.
            Err(CloseReason::InvalidFrame(FrameError::Version(
                old @ (version_2::VERSION | VERSION_4..VERSION),
            ))) => Self::connect_with(old, address, secret).await,
            result => result,
        }
    }

    async fn connect_with(
        version: u8,
        address: &HostPort,
        secret: &Secret,
    ) -> Result<Self, CloseReason> {
        let stream = timeout(CONNECT_TIMEOUT, TcpStream::connect(address.as_str())).await;
        let stream = stream.map_err(|_| io::Error::from(io::ErrorKind::TimedOut))??;
        Self::authenticate(stream, secret, Side::Initiator, version).await
    }

    /// Runs the handshake over `stream`. The initiator chooses the version. If the responder does not know it, the
    /// responder answers in `version`, so that both can name the two versions.
    pub(super) async fn authenticate(
        stream: TcpStream,
        secret: &Secret,
        side: Side,
        version: u8,
    ) -> Result<Self, CloseReason> {
        // Otherwise TCP may hold back a small frame until the previous one is acknowledged. Failure only costs time.
        drop(stream.set_nodelay(true));
        drop(SockRef::from(&stream).set_send_buffer_size(SEND_BUFFER_BYTES));
        let (stream, write) = stream.into_split();
        let read = WatchedReader { stream, last_read: Instant::now() };
        let (frames, sink) = (FramedRead::new(read, codec()), FramedWrite::new(write, codec()));
        let mut connection = Self { version, frames, sink };
        connection.frames.decoder_mut().set_max_frame_length(HANDSHAKE_FRAME_BYTES_MAX);
        connection.exchange_proofs(secret, side).await?;
        connection.frames.decoder_mut().set_max_frame_length(FRAME_BYTES_MAX);
        Ok(connection)
    }

    async fn exchange_proofs(&mut self, secret: &Secret, side: Side) -> Result<(), CloseReason> {
        let mut own = Challenge::default();
        getrandom::fill(&mut own).map_err(io::Error::other)?;
        let others = match side {
            Side::Initiator => {
                self.send(&Frame::Challenge(own)).await?;
                self.receive().await?
            }
            Side::Responder => {
                let first = receive_bytes(&mut self.frames).await?;
                if let Some(&old @ (version_2::VERSION | VERSION_4..VERSION)) = first.first() {
                    self.version = old;
                }
                self.send(&Frame::Challenge(own)).await?;
                decode(self.version, &first)?
            }
        };
        let Frame::Challenge(others) = others else { return Err(CloseReason::UnexpectedFrame) };
        self.send(&Frame::Proof(secret.proof(side, &own, &others))).await?;
        match self.receive().await? {
            Frame::Proof(proof) if secret.is_proof(&proof, side.other(), &others, &own) => Ok(()),
            _ => Err(CloseReason::WrongSecret),
        }
    }

    /// The version of the protocol that the other process speaks.
    pub(super) fn version(&self) -> u8 {
        self.version
    }

    /// Tells the other process the own identity, and returns that of the other one, if its version has any.
    pub(super) async fn exchange_identities(
        &mut self,
        own: Identity,
    ) -> Result<Option<Identity>, CloseReason> {
        if self.version < version_4::GUARDS_SINCE {
            return Ok(None);
        }
        self.send(&Frame::Identity(own)).await?;
        match self.receive().await? {
            Frame::Identity(other) => Ok(Some(other)),
            _ => Err(CloseReason::UnexpectedFrame),
        }
    }

    /// Sends a supplement, if the other process expects it.
    pub(super) async fn send_supplement(
        &mut self,
        supplement: &impl Serialize,
    ) -> Result<(), CloseReason> {
        if self.version < version_4::SUPPLEMENTS_SINCE {
            return Ok(());
        }
        self.send_bytes(postcard::to_stdvec(supplement).map_err(FrameError::from)?.into()).await
    }

    /// Receives a supplement, if the other process sends it.
    pub(crate) async fn receive_supplement<T: DeserializeOwned>(
        &mut self,
    ) -> Result<Option<T>, CloseReason> {
        if self.version < version_4::SUPPLEMENTS_SINCE {
            return Ok(None);
        }
        let bytes = receive_bytes(&mut self.frames).await?;
        Ok(Some(postcard::from_bytes(&bytes).map_err(FrameError::from)?))
    }

    /// Answers the command `status`.
    pub(super) async fn send_inspection(
        mut self,
        mut inspection: Inspection,
    ) -> Result<(), CloseReason> {
        let details = inspection.details.take().unwrap_or_default();
        self.send(&Frame::Inspection(inspection)).await?;
        self.send_supplement(&details).await
    }

    /// Sends a frame.
    pub(crate) async fn send(&mut self, frame: &Frame) -> Result<(), CloseReason> {
        let bytes = translate(self.version, frame.to_bytes()?)?
            .ok_or(FrameError::Unsupported(self.version))?;
        self.send_bytes(bytes).await
    }

    async fn send_bytes(&mut self, bytes: Bytes) -> Result<(), CloseReason> {
        let sent = timeout(WRITE_TIMEOUT, self.sink.send(bytes)).await;
        Ok(sent.map_err(|_| CloseReason::Stalled)??)
    }

    /// Receives the next frame.
    pub(crate) async fn receive(&mut self) -> Result<Frame, CloseReason> {
        receive(self.version, &mut self.frames).await
    }

    /// Acknowledges the only request of the connection.
    pub(super) async fn acknowledge(mut self) -> CloseReason {
        self.send(&Frame::Heartbeat).await.err().unwrap_or(CloseReason::Answered)
    }

    /// Sends the frames in `outbox` and passes received frames to `on_frame`, until the connection ends. Frames in
    /// parts are received only if `accepts_parts`.
    pub(crate) async fn run(
        self,
        outbox: &Outbox,
        accepts_parts: bool,
        on_frame: impl FnMut(Frame) -> Result<(), CloseReason>,
    ) -> CloseReason {
        let Self { version, frames, sink } = self;
        let receive = receive_all(version, frames, accepts_parts, on_frame);
        let Err(reason) = tokio::try_join!(send_all(version, sink, outbox), receive);
        reason
    }

    /// Passes a request to placement and sends its answer.
    pub(super) async fn answer(
        mut self,
        request: AdminRequest,
        placement: &mpsc::Sender<AdminCall>,
    ) -> CloseReason {
        let (reply, answer) = oneshot::channel();
        // Both channels close only when placement's process stops.
        if placement.send(AdminCall { request, reply }).await.is_err() {
            return CloseReason::ClosedByPeer;
        }
        let Ok((answer, records)) = answer.await else { return CloseReason::ClosedByPeer };
        let mut sent = self.send(&Frame::AdminResponse(answer)).await;
        if sent.is_ok() && self.version >= version_4::RESULTS_SINCE {
            sent = self.send_supplement(&records).await;
        }
        sent.err().unwrap_or(CloseReason::Answered)
    }

    /// Receives what follows placement's answer. An older placement keeps no records.
    pub(crate) async fn receive_records(&mut self) -> Result<Records, CloseReason> {
        if self.version < version_4::RESULTS_SINCE {
            return Ok(Records::new());
        }
        Ok(self.receive_supplement().await?.unwrap_or_default())
    }
}

/// Translates an encoded frame to the version of the other process. Returns `None` for a message that this version does
/// not have.
fn translate(version: u8, frame: Bytes) -> Result<Option<Bytes>, FrameError> {
    match version {
        version_2::VERSION => version_2::encode(Frame::from_bytes(&frame)?),
        VERSION_4..VERSION => version_4::translate(version, &frame),
        _ => Ok(Some(frame)),
    }
}

fn decode(version: u8, bytes: &[u8]) -> Result<Frame, FrameError> {
    match bytes {
        [version_2::VERSION, frame @ ..] if version == version_2::VERSION => {
            version_2::decode(frame)
        }
        [other, ..] if *other != version => Err(FrameError::Version(*other)),
        _ => Frame::from_bytes(bytes),
    }
}

async fn receive(version: u8, frames: &mut Frames) -> Result<Frame, CloseReason> {
    Ok(decode(version, &receive_bytes(frames).await?)?)
}

async fn receive_bytes(frames: &mut Frames) -> Result<BytesMut, CloseReason> {
    let started = Instant::now();
    loop {
        let last_read = frames.get_ref().last_read.max(started);
        match timeout_at(last_read + READ_TIMEOUT, frames.next()).await {
            Ok(bytes) => return Ok(bytes.ok_or(CloseReason::ClosedByPeer)??),
            Err(_) if frames.get_ref().last_read > last_read => {}
            Err(_) => return Err(CloseReason::TimedOut),
        }
    }
}

async fn receive_all(
    version: u8,
    mut frames: Frames,
    accepts_parts: bool,
    mut on_frame: impl FnMut(Frame) -> Result<(), CloseReason>,
) -> Result<Infallible, CloseReason> {
    let mut long = Arrivals::default();
    loop {
        let has_room = long.has_room();
        tokio::select! {
            received = receive(version, &mut frames), if has_room => match received? {
                Frame::Part { bytes, is_last } if accepts_parts => long.add(bytes, is_last).await?,
                frame => on_frame(frame)?,
            },
            Some(decoded) = long.decoded() => on_frame(decoded?)?,
        }
    }
}

async fn send_all(
    version: u8,
    mut sink: FramedWrite<OwnedWriteHalf, LengthDelimitedCodec>,
    outbox: &Outbox,
) -> Result<Infallible, CloseReason> {
    let mut departures =
        Departures::new(outbox, (version != version_2::VERSION).then_some(version));
    loop {
        while let Some(frame) = departures.next()? {
            if let Some(frame) = translate(version, frame)? {
                sink.feed(frame).await?;
            }
        }
        SinkExt::<Bytes>::flush(&mut sink).await?;
        if timeout(HEARTBEAT_INTERVAL, departures.wait()).await.is_err() {
            outbox.push(Frame::Heartbeat.to_bytes()?);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::num::NonZeroU64;

    use tokio::net::TcpListener;
    use tokio::task::spawn_local;
    use tokio::time::sleep;

    use super::*;
    use crate::slow_link::SlowLink;
    use crate::wire::tests::block_on;

    /// Given a link of 20 Mbit/s: a frame that takes longer than the read timeout arrives, and heartbeats arrive
    /// meanwhile.
    #[test]
    fn a_long_frame_arrives_over_a_slow_link_between_heartbeats() {
        block_on(async {
            let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
            let target = listener.local_addr().expect("it is bound");
            let link = SlowLink::start(([127, 0, 0, 1], 0).into(), target).expect("a free port");
            link.limit(NonZeroU64::new(2_500_000), None);
            let secret = Secret::default();
            let server = secret.clone();
            let accepted = spawn_local(async move {
                let (stream, _) = listener.accept().await.expect("a connection");
                Connection::authenticate(stream, &server, Side::Responder, VERSION).await
            });
            let address: HostPort = link.address().to_string().parse().expect("an address");
            let sender = Connection::connect(&address, &secret).await.expect("it accepts");
            let receiver = accepted.await.expect("no panic").expect("the secret is the same");

            let outbox = Outbox::default();
            let long = Frame::Part { bytes: vec![7; 15 << 20].into(), is_last: true };
            outbox.push_long(long, 15 << 20);
            let (started, last, longest) =
                (Instant::now(), Cell::new(Instant::now()), Cell::new(Duration::ZERO));
            let nothing = Outbox::default();
            let received = receiver.run(&nothing, true, |frame| {
                longest.set(longest.get().max(last.replace(Instant::now()).elapsed()));
                match frame {
                    Frame::Heartbeat => Ok(()),
                    _ => Err(CloseReason::Answered),
                }
            });
            let heartbeats = async {
                loop {
                    outbox.push(Frame::Heartbeat.to_bytes().expect("it is short"));
                    sleep(Duration::from_millis(50)).await;
                }
            };
            tokio::select! {
                reason = received => assert!(matches!(reason, CloseReason::Answered), "{reason}"),
                reason = sender.run(&outbox, true, |_| Ok(())) => panic!("{reason}"),
                () = heartbeats => {}
            }
            assert!(started.elapsed() > READ_TIMEOUT, "the link is too fast for this test");
            assert!(longest.get() < Duration::from_secs(2), "no heartbeat for {:?}", longest.get());
        });
    }
}

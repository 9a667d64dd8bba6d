//! One encrypted TCP connection that carries frames in both directions.

use std::convert::Infallible;
use std::io;
use std::path::PathBuf;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use futures::{SinkExt, StreamExt};
use shardscope_core::guard::Greeting;
use shardscope_core::traffic::Endpoint;
use socket2::SockRef;
use thiserror::Error;
use tokio::io::{AsyncRead, ReadBuf};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, timeout, timeout_at};
use tokio_util::codec::{Encoder, FramedRead, FramedWrite};

use super::AdminCall;
use super::cipher::{Cipher, RECORD_CONTENT_MAX, Side};
use super::outbox::Outbox;
use super::parts::{Arrivals, Departures};
use crate::addresses::HostPort;
use crate::frame::admin::AdminRequest;
use crate::frame::identity::Identity;
use crate::frame::{Frame, FrameError, codec};
use crate::secret::Secret;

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
    /// The other process does not know the secret in this file.
    #[error("the other process has a different secret than {0}: give both the same file")]
    WrongSecret(PathBuf),
    /// Bytes were changed on their way.
    #[error("received bytes that the other process has not sent")]
    Altered,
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
    pub(crate) fn is_permanent(&self) -> bool {
        matches!(
            self,
            Self::WrongSecret(_)
                | Self::OtherCluster { .. }
                | Self::InvalidFrame(FrameError::Version(_))
        )
    }

    /// Whether an operator has to correct something.
    pub(super) fn is_refusal(&self) -> bool {
        self.is_permanent() || matches!(self, Self::Forbidden { .. } | Self::Altered)
    }
}

/// A connection whose other end has proven that it knows the secret.
pub(crate) struct Connection {
    frames: Frames,
    sink: Sink,
}

type Frames = FramedRead<WatchedReader, Cipher>;
type Sink = FramedWrite<OwnedWriteHalf, Cipher>;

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
        let stream = timeout(CONNECT_TIMEOUT, TcpStream::connect(address.as_str())).await;
        let stream = stream.map_err(|_| io::Error::from(io::ErrorKind::TimedOut))??;
        Self::authenticate(stream, secret, Side::Initiator).await
    }

    /// Runs the handshake over `stream`.
    pub(super) async fn authenticate(
        mut stream: TcpStream,
        secret: &Secret,
        side: Side,
    ) -> Result<Self, CloseReason> {
        // Otherwise TCP may hold back a small frame until the previous one is acknowledged. Failure only costs time.
        drop(stream.set_nodelay(true));
        drop(SockRef::from(&stream).set_send_buffer_size(SEND_BUFFER_BYTES));
        let cipher = timeout(READ_TIMEOUT, Cipher::negotiate(&mut stream, secret, side)).await;
        let cipher = cipher.map_err(|_| CloseReason::TimedOut)??;
        let (stream, write) = stream.into_split();
        let read = WatchedReader { stream, last_read: Instant::now() };
        Ok(Self {
            frames: FramedRead::new(read, cipher.clone()),
            sink: FramedWrite::new(write, cipher),
        })
    }

    /// Tells the other process the own identity, and returns that of the other one.
    pub(super) async fn exchange_identities(
        &mut self,
        own: Identity,
    ) -> Result<Identity, CloseReason> {
        self.send(&Frame::Identity(own)).await?;
        match self.receive().await? {
            Frame::Identity(other) => Ok(other),
            _ => Err(CloseReason::UnexpectedFrame),
        }
    }

    /// Tells the other process the own greeting, and returns that of the other one.
    pub(super) async fn exchange_greetings(
        &mut self,
        own: Greeting,
    ) -> Result<Greeting, CloseReason> {
        self.send(&Frame::Greeting(own)).await?;
        match self.receive().await? {
            Frame::Greeting(other) => Ok(other),
            _ => Err(CloseReason::UnexpectedFrame),
        }
    }

    /// Sends a frame.
    pub(crate) async fn send(&mut self, frame: &Frame) -> Result<(), CloseReason> {
        let mut bytes = BytesMut::new();
        codec().encode(frame.to_bytes()?, &mut bytes)?;
        let sent = timeout(WRITE_TIMEOUT, self.sink.send(bytes)).await;
        Ok(sent.map_err(|_| CloseReason::Stalled)??)
    }

    /// Receives the next frame.
    pub(crate) async fn receive(&mut self) -> Result<Frame, CloseReason> {
        receive(&mut self.frames).await
    }

    /// Answers the only request of the connection.
    pub(super) async fn reply(mut self, answer: &Frame) -> CloseReason {
        self.send(answer).await.err().unwrap_or(CloseReason::Answered)
    }

    /// Sends the frames in `outbox` and passes received frames to `on_frame`, until the connection ends. Frames in
    /// parts are received only if `accepts_parts`.
    pub(crate) async fn run(
        self,
        outbox: &Outbox,
        accepts_parts: bool,
        on_frame: impl FnMut(Frame) -> Result<(), CloseReason>,
    ) -> CloseReason {
        let Self { frames, sink } = self;
        let receive = receive_all(frames, accepts_parts, on_frame);
        let Err(reason) = tokio::try_join!(send_all(sink, outbox), receive);
        reason
    }

    /// Passes a request to placement and sends its answer.
    pub(super) async fn answer(
        self,
        request: AdminRequest,
        placement: &mpsc::Sender<AdminCall>,
    ) -> CloseReason {
        let (reply, answer) = oneshot::channel();
        // Both channels close only when placement's process stops.
        if placement.send(AdminCall { request, reply }).await.is_err() {
            return CloseReason::ClosedByPeer;
        }
        let Ok(answer) = answer.await else { return CloseReason::ClosedByPeer };
        self.reply(&Frame::AdminResponse(answer)).await
    }
}

async fn receive(frames: &mut Frames) -> Result<Frame, CloseReason> {
    let started = Instant::now();
    loop {
        let last_read = frames.get_ref().last_read.max(started);
        match timeout_at(last_read + READ_TIMEOUT, frames.next()).await {
            Ok(bytes) => return Ok(Frame::from_bytes(&bytes.ok_or(CloseReason::ClosedByPeer)??)?),
            Err(_) if frames.get_ref().last_read > last_read => {}
            Err(_) => return Err(CloseReason::TimedOut),
        }
    }
}

async fn receive_all(
    mut frames: Frames,
    accepts_parts: bool,
    mut on_frame: impl FnMut(Frame) -> Result<(), CloseReason>,
) -> Result<Infallible, CloseReason> {
    let mut long = Arrivals::default();
    loop {
        let has_room = long.has_room();
        tokio::select! {
            received = receive(&mut frames), if has_room => match received? {
                Frame::Part { bytes, is_last } if accepts_parts => long.add(bytes, is_last).await?,
                frame => on_frame(frame)?,
            },
            Some(decoded) = long.decoded() => on_frame(decoded?)?,
        }
    }
}

async fn send_all(mut sink: Sink, outbox: &Outbox) -> Result<Infallible, CloseReason> {
    let (mut departures, mut lengths, mut batch) =
        (Departures::new(outbox), codec(), BytesMut::new());
    loop {
        while let Some(frame) = departures.next()? {
            Encoder::<Bytes>::encode(&mut lengths, frame, &mut batch)?;
            if batch.len() >= RECORD_CONTENT_MAX {
                sink.feed(batch.split()).await?;
            }
        }
        sink.send(batch.split()).await?;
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
            let secret = crate::secret::tests::secret();
            let server = secret.clone();
            let accepted = spawn_local(async move {
                let (stream, _) = listener.accept().await.expect("a connection");
                Connection::authenticate(stream, &server, Side::Responder).await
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

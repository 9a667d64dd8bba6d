//! Sends and receives a long frame, such as a snapshot, in parts.
//!
//! Short frames go between the parts: otherwise a snapshot that takes seconds would hold back the heartbeats of all
//! shards. Other threads encode and decode the frame while it is under way, so memory never holds all of its bytes.

use bytes::Bytes;
use futures::StreamExt;
use futures::future::LocalBoxFuture;
use futures::stream::FuturesUnordered;
use tokio::sync::mpsc::{self, error::TryRecvError};
use tokio::task::spawn_blocking;

use super::outbox::Outbox;
use crate::blocking::run_blocking;
use crate::frame::{FRAME_BYTES_MAX, Frame, FrameError, VERSION};
use crate::pieces;

/// The length of a part.
const PART_BYTES: usize = 16 << 10;

/// How many short frames can go between two parts. More would hold back a snapshot on a busy connection.
const SHORT_FRAMES_PER_PART: u32 = 64;

/// How many parts wait between the connection and the thread that encodes or decodes them.
const PARTS_WAITING: usize = 16;

/// Maximum number of long frames that are decoded at a time. A frame can still be decoded when the next one begins.
const DECODING_MAX: usize = 2;

/// Decides what a connection sends next: a short frame, or a part of a long one.
pub(super) struct Departures<'a> {
    outbox: &'a Outbox,
    /// The long frame that is being sent.
    long: Option<Departing>,
    /// How many short frames were sent since the last part.
    short_since_part: u32,
}

/// A frame that another thread encodes, until this is dropped.
struct Departing {
    parts: mpsc::Receiver<Part>,
    /// The next part, if it is encoded.
    next: Option<Part>,
}

/// A part, and whether it is the last one.
type Part = (Bytes, bool);

impl<'a> Departures<'a> {
    pub(super) fn new(outbox: &'a Outbox) -> Self {
        Self { outbox, long: None, short_since_part: 0 }
    }

    /// The next encoded frame; `None` if none is ready.
    ///
    /// # Errors
    /// None in practice: a part can always be encoded.
    pub(super) fn next(&mut self) -> Result<Option<Bytes>, FrameError> {
        if self.long.is_none() {
            self.long = self.outbox.pop_long().map(Departing::start);
        }
        let is_parts_turn = self.short_since_part >= SHORT_FRAMES_PER_PART;
        let has_part = self.long.as_mut().is_some_and(Departing::has_part);
        if !(is_parts_turn && has_part)
            && let Some(short) = self.outbox.pop()
        {
            self.short_since_part = self.short_since_part.saturating_add(1);
            return Ok(Some(short));
        }
        let part = self.long.as_mut().and_then(|long| long.next.take());
        let Some((bytes, is_last)) = part else { return Ok(None) };
        self.short_since_part = 0;
        if is_last {
            self.long = None;
        }
        Frame::Part { bytes, is_last }.to_bytes().map(Some)
    }

    /// Waits until there is another frame to send.
    pub(super) async fn wait(&mut self) {
        match &mut self.long {
            Some(long) => tokio::select! {
                () = self.outbox.pushed() => {}
                part = long.parts.recv() => long.next = part,
            },
            None => self.outbox.pushed().await,
        }
    }
}

impl Departing {
    fn start(frame: Frame) -> Self {
        let (sender, parts) = mpsc::channel(PARTS_WAITING);
        spawn_blocking(move || {
            let send =
                |part: Vec<u8>, is_last| sender.blocking_send((part.into(), is_last)).is_ok();
            let encoded = pieces::encode(&(VERSION, &frame), PART_BYTES, |part| send(part, false));
            // Fails if the connection has ended.
            drop(encoded.map(|rest| send(rest, true)));
        });
        Self { parts, next: None }
    }

    fn has_part(&mut self) -> bool {
        if self.next.is_none() {
            self.next = match self.parts.try_recv() {
                Ok(part) => Some(part),
                Err(TryRecvError::Empty) => None,
                Err(TryRecvError::Disconnected) => panic!("a frame in memory can be encoded"),
            };
        }
        self.next.is_some()
    }
}

/// Decodes the long frames that arrive on a connection.
#[derive(Default)]
pub(super) struct Arrivals {
    /// Takes the parts of the frame that is arriving.
    parts: Option<mpsc::Sender<Bytes>>,
    /// The length of these parts.
    bytes: usize,
    decoding: FuturesUnordered<LocalBoxFuture<'static, Result<Frame, FrameError>>>,
}

impl Arrivals {
    /// Whether the connection may receive: it waits while too many frames are being decoded.
    pub(super) fn has_room(&self) -> bool {
        self.parts.is_some() || self.decoding.len() < DECODING_MAX
    }

    /// Adds the next part.
    ///
    /// # Errors
    /// If the frame is too long.
    pub(super) async fn add(&mut self, part: Bytes, is_last: bool) -> Result<(), FrameError> {
        let parts = self.parts.get_or_insert_with(|| {
            let (sender, mut parts) = mpsc::channel(PARTS_WAITING);
            let decode = move || Frame::from_parts(std::iter::from_fn(|| parts.blocking_recv()));
            self.decoding.push(Box::pin(run_blocking(decode)));
            sender
        });
        self.bytes += part.len();
        if self.bytes > FRAME_BYTES_MAX {
            return Err(FrameError::TooLong(self.bytes));
        }
        // Fails if the frame is invalid. Then `decoded` returns the error.
        drop(parts.send(part).await);
        if is_last {
            (self.parts, self.bytes) = (None, 0);
        }
        Ok(())
    }

    /// Waits until a frame is decoded; `None` if there is none.
    pub(super) async fn decoded(&mut self) -> Option<Result<Frame, FrameError>> {
        self.decoding.next().await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn long_frame(bytes: usize) -> Frame {
        Frame::Part { bytes: vec![7; bytes].into(), is_last: false }
    }

    fn run(work: impl Future<Output = ()>) {
        let runtime = tokio::runtime::Builder::new_current_thread().build();
        runtime.expect("a tokio runtime").block_on(work);
    }

    /// Given a long frame and many short ones: a part comes after every few short frames, and the parts make the frame.
    #[test]
    fn short_frames_go_between_the_parts_of_a_long_one() {
        run(async {
            let outbox = Outbox::default();
            outbox.push_long(long_frame(40_000), 40_000);
            let heartbeat = Frame::Heartbeat.to_bytes().expect("it is short");
            (0..200).for_each(|_| outbox.push(heartbeat.clone()));
            let (mut departures, mut arrivals) = (Departures::new(&outbox), Arrivals::default());
            let mut parts = Vec::new();
            for at in 0..203 {
                if let Some(long) = departures.long.as_mut().filter(|long| long.next.is_none()) {
                    long.next = long.parts.recv().await;
                }
                let sent = departures.next().expect("it can be encoded").expect("one is ready");
                if let Ok(Frame::Part { bytes, is_last }) = Frame::from_bytes(&sent) {
                    parts.push(at);
                    arrivals.add(bytes, is_last).await.expect("it is short enough");
                }
            }
            assert_eq!(parts, [64, 129, 194]);
            assert!(departures.next().expect("it can be encoded").is_none());
            let received = arrivals.decoded().await.expect("a frame").expect("it is valid");
            assert_eq!(received.to_bytes().ok(), long_frame(40_000).to_bytes().ok());
        });
    }

    #[test]
    fn an_invalid_or_endless_frame_is_an_error() {
        run(async {
            let mut arrivals = Arrivals::default();
            // More parts than can wait.
            for _ in 0..=PARTS_WAITING {
                arrivals.add(vec![0xff; 100].into(), false).await.expect("it is short enough");
            }
            assert!(matches!(arrivals.decoded().await, Some(Err(_))));
            let mut arrivals = Arrivals::default();
            let part = long_frame(FRAME_BYTES_MAX / 2).to_bytes().expect("it is short");
            arrivals.add(part.clone(), false).await.expect("it is short enough");
            assert!(matches!(arrivals.add(part, false).await, Err(FrameError::TooLong(_))));
        });
    }
}

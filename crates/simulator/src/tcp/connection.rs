//! One end of a TCP connection, with the timeouts of Linux.
//!
//! It knows only what segments tell it, so it does not notice when its peer loses power. There is no congestion control
//! and no Nagle's algorithm. Segments are numbered instead of bytes, and a timeout resends all that are unacknowledged.

use std::collections::VecDeque;
use std::io::Read as _;
use std::rc::Rc;
use std::time::Duration;

use shardscope_runtime::runtime::Time;

use super::{Error, Options, Readiness, Sizes};

/// The size of the receive buffer, and the largest size of the send buffer.
pub(crate) const BUFFER_BYTES: usize = 1 << 20;
/// The kernel also hands over this much at once to a network card.
pub(crate) const SEGMENT_BYTES: usize = 64 << 10;

/// The first timeout of a handshake, and of data. Each further one is twice as long, up to the maximum.
const OPEN_TIMEOUT: Duration = Duration::from_secs(1);
const DATA_TIMEOUT: Duration = Duration::from_millis(200);
const TIMEOUT_MAX: Duration = Duration::from_secs(120);
/// `tcp_retries2`: a connection without acknowledgements breaks after about 15 minutes.
const DATA_RETRIES: u32 = 15;
/// `tcp_fin_timeout`: how long a closed socket waits for the end of its peer's data.
const ORPHAN_TIMEOUT: Duration = Duration::from_secs(60);
const TIME_WAIT: Duration = Duration::from_secs(60);

#[derive(Clone)]
pub(super) struct Segment {
    pub(super) body: Body,
    /// Only `Open`, `Data` and `End` are numbered and acknowledged.
    number: u64,
    /// How many numbered segments its sender has received.
    ack: u64,
    /// How many bytes its sender accepts in all.
    window_end: u64,
}

#[derive(Clone)]
pub(super) enum Body {
    /// SYN.
    Open,
    Data(Rc<[u8]>),
    /// FIN.
    End,
    Ack,
    /// Asks for an acknowledgement, to keep the connection alive or to learn of a new window.
    Probe,
    Reset,
}

impl Segment {
    pub(super) const RESET: Self = Self { body: Body::Reset, number: 0, ack: 0, window_end: 0 };
}

impl Body {
    pub(super) fn size(&self) -> usize {
        if let Self::Data(bytes) = self { bytes.len() } else { 0 }
    }
}

#[derive(Default)]
pub(super) struct Connection {
    pub(super) options: Options,
    is_broken: bool,
    /// The next call of the application gets it.
    error: Option<Error>,
    /// When the application closed the socket.
    closed: Option<Time>,
    /// An unnumbered segment that is waiting to be sent.
    signal: Option<Body>,

    unsent: VecDeque<u8>,
    has_shut_down: bool,
    has_sent_end: bool,
    /// Whether it has sent its `End` before it got that of its peer.
    has_ended_first: bool,
    /// The numbered segments from `acked` on.
    unacked: VecDeque<Body>,
    acked: u64,
    /// How many of them were sent since the last timeout.
    transmitted: usize,
    /// The bytes in `unsent` and `unacked`.
    buffered: usize,
    buffer_bytes: usize,
    first_segment_bytes: usize,
    sent_bytes: u64,
    window_end: u64,
    retry: Option<Retry>,

    received: u64,
    inbox: VecDeque<u8>,
    read_bytes: u64,
    /// The last `window_end` that the peer was told.
    advertised: u64,
    has_peer_ended: bool,
    last_heard: Time,
    /// The keepalive probes since then.
    probes: u32,
}

/// The wait for an acknowledgement, or for room in the peer's window.
#[derive(Clone, Copy)]
struct Retry {
    since: Time,
    due: Time,
    count: u32,
}

impl Connection {
    /// Both ends begin by sending `Open`.
    pub(super) fn new(options: Options, sizes: Sizes) -> Self {
        Self {
            options,
            buffer_bytes: sizes.send_buffer.unwrap_or(BUFFER_BYTES),
            first_segment_bytes: sizes.first_segment.unwrap_or(SEGMENT_BYTES),
            unacked: [Body::Open].into(),
            ..Self::default()
        }
    }

    /// Whether the handshake has been completed.
    pub(super) fn was_established(&self) -> bool {
        self.acked > 0 && self.received > 0
    }

    pub(super) fn is_open(&self) -> bool {
        self.was_established() && !self.is_broken
    }

    /// Whether nothing refers to this end any more, and it has nothing left to send.
    pub(super) fn is_finished(&self) -> bool {
        let is_done = self.has_sent_end && self.unacked.is_empty() && self.has_peer_ended;
        self.closed.is_some() && self.signal.is_none() && (self.is_broken || is_done)
    }

    /// How long its port stays taken once it is finished.
    pub(super) fn time_wait(&self) -> Option<Duration> {
        (self.has_ended_first && !self.is_broken).then_some(TIME_WAIT)
    }

    pub(super) fn readiness(&self) -> Readiness {
        let has_peer_ended = self.has_peer_ended || self.is_broken;
        Readiness {
            is_readable: !self.inbox.is_empty() || has_peer_ended,
            is_writable: self.is_broken || self.is_open() && self.buffered < self.buffer_bytes,
            has_peer_ended,
            is_closed: self.is_broken || has_peer_ended && self.has_shut_down,
            has_error: self.error.is_some(),
        }
    }

    /// It changes whenever the application has a reason to look at the socket.
    pub(super) fn progress(&self) -> (u64, Readiness) {
        (self.received, self.readiness())
    }

    pub(super) fn take_error(&mut self) -> Option<Error> {
        self.error.take()
    }

    pub(super) fn write(&mut self, parts: &[&[u8]]) -> Result<usize, Error> {
        if self.is_broken || self.has_shut_down {
            return Err(self.error.take().unwrap_or(Error::BrokenPipe));
        }
        if !self.readiness().is_writable {
            return Err(Error::WouldBlock);
        }
        let before = self.buffered;
        for part in parts {
            let part = &part[..part.len().min(self.buffer_bytes - self.buffered)];
            self.unsent.extend(part);
            self.buffered += part.len();
        }
        Ok(self.buffered - before)
    }

    /// With `peeks`, the bytes stay in the buffer.
    pub(super) fn read(&mut self, parts: &mut [&mut [u8]], peeks: bool) -> Result<usize, Error> {
        if self.inbox.is_empty() {
            return match self.error.take_if(|_| !self.has_peer_ended) {
                Some(error) => Err(error),
                None if self.has_peer_ended || self.is_broken => Ok(0),
                None => Err(Error::WouldBlock),
            };
        }
        let (mut count, total, (first, second)) = (0, self.inbox.len(), self.inbox.as_slices());
        let mut bytes = first.chain(second);
        for part in parts {
            let size = part.len().min(total - count);
            bytes.read_exact(&mut part[..size]).expect("the inbox has that many bytes");
            count += size;
        }
        if !peeks {
            self.inbox.drain(..count);
            self.read_bytes += count as u64;
            let has_room = self.own_window_end() - self.advertised >= BUFFER_BYTES as u64 / 2;
            if has_room && !self.is_broken {
                self.signal.get_or_insert(Body::Ack);
            }
        }
        Ok(count)
    }

    fn own_window_end(&self) -> u64 {
        self.read_bytes + BUFFER_BYTES as u64
    }

    /// The application will write no more.
    pub(super) fn shut_down(&mut self) {
        self.has_shut_down = true;
    }

    pub(super) fn close(&mut self, now: Time) {
        (self.closed, self.has_shut_down) = (Some(now), true);
        if !self.was_established() {
            self.break_off(Error::Reset);
        } else if !self.inbox.is_empty() || self.options.resets_on_close {
            self.abort();
        }
    }

    /// Breaks the connection, and tells the peer.
    pub(super) fn abort(&mut self) {
        if !self.is_broken {
            self.break_off(Error::Reset);
            self.signal = Some(Body::Reset);
        }
    }

    /// Breaks the connection without telling the peer. What has arrived can still be read.
    pub(super) fn break_off(&mut self, error: Error) {
        if !std::mem::replace(&mut self.is_broken, true) {
            let is_close_wait = self.has_peer_ended && !self.has_shut_down;
            let is_broken_pipe = error == Error::Reset && is_close_wait;
            self.error = Some(if is_broken_pipe { Error::BrokenPipe } else { error });
            (self.unsent, self.unacked, self.retry, self.signal) = Default::default();
        }
    }

    pub(super) fn receive(&mut self, now: Time, segment: Segment) {
        let Segment { body, number, ack, window_end } = segment;
        match body {
            Body::Reset if self.received == 0 => return self.break_off(Error::Refused),
            Body::Reset => return self.break_off(Error::Reset),
            _ if self.is_broken => return self.signal = Some(Body::Reset),
            // It belongs to an earlier connection, whose first segment has reached a restarted node late.
            _ if ack > self.acked + self.unacked.len() as u64 => return self.abort(),
            Body::Data(_) if self.closed.is_some() && number == self.received => {
                return self.abort();
            }
            _ => {}
        }
        (self.last_heard, self.probes) = (now, 0);
        self.acknowledge(now, ack, window_end);
        if !matches!(body, Body::Ack) {
            self.signal.get_or_insert(Body::Ack);
        }
        if number == self.received {
            match body {
                Body::Open => {}
                Body::Data(bytes) => self.inbox.extend(&*bytes),
                Body::End => self.has_peer_ended = true,
                Body::Ack | Body::Probe | Body::Reset => return,
            }
            self.received += 1;
        }
    }

    fn acknowledge(&mut self, now: Time, ack: u64, window_end: u64) {
        let count = ack.saturating_sub(self.acked) as usize;
        if count > 0 || window_end > self.window_end && self.unacked.is_empty() {
            if self.buffered == self.buffer_bytes {
                self.buffer_bytes = (self.buffer_bytes * 4).min(BUFFER_BYTES);
            }
            self.buffered -= self.unacked.drain(..count).map(|body| body.size()).sum::<usize>();
            self.acked += count as u64;
            self.transmitted = self.transmitted.saturating_sub(count);
            self.retry = None;
        } else if let Some(retry) = self.retry.as_mut().filter(|_| self.unacked.is_empty()) {
            // The peer is alive, although it does not read.
            (retry.due, retry.count) = (now + DATA_TIMEOUT, 0);
        }
        self.window_end = self.window_end.max(window_end);
    }

    /// Returns the segments to send now, and the number of bytes that are sent for the first time.
    pub(super) fn transmit(&mut self, now: Time) -> (Vec<Segment>, usize) {
        let new_bytes = if self.is_open() { self.cut_segments() } else { 0 };
        let (ack, window_end) = (self.received, self.own_window_end());
        let segment = |(number, body)| Segment { body, number, ack, window_end };
        let numbered = (self.acked..).zip(self.unacked.iter().cloned()).skip(self.transmitted);
        let mut segments: Vec<_> = numbered.map(segment).collect();
        // Every segment is an acknowledgement.
        let signal = self.signal.take().filter(|_| segments.is_empty());
        segments.extend(signal.map(|body| segment((0, body))));
        self.transmitted = self.unacked.len();
        if !segments.is_empty() {
            self.advertised = window_end;
        }
        if self.retry.is_none() && !(self.unacked.is_empty() && self.unsent.is_empty()) {
            self.retry = Some(Retry { since: now, due: now + self.timeout(0), count: 0 });
        }
        (segments, new_bytes)
    }

    /// Turns as many bytes into segments as the peer's window takes, and returns their number.
    fn cut_segments(&mut self) -> usize {
        let count = self.unsent.len().min((self.window_end - self.sent_bytes) as usize);
        if count > 0 {
            let (first, rest) = self.unsent.make_contiguous()[..count]
                .split_at(count.min(self.first_segment_bytes));
            let chunks = [first].into_iter().chain(rest.chunks(SEGMENT_BYTES));
            self.unacked.extend(chunks.map(|bytes| Body::Data(bytes.into())));
            self.unsent.drain(..count);
            self.sent_bytes += count as u64;
        }
        if self.has_shut_down && self.unsent.is_empty() && !self.has_sent_end {
            (self.has_sent_end, self.has_ended_first) = (true, !self.has_peer_ended);
            self.unacked.push_back(Body::End);
        }
        count
    }

    fn timeout(&self, retries: u32) -> Duration {
        let first = if self.was_established() { DATA_TIMEOUT } else { OPEN_TIMEOUT };
        first.saturating_mul(2u32.saturating_pow(retries)).min(TIMEOUT_MAX)
    }

    /// When [`time_out`](Self::time_out) has to be called.
    pub(super) fn deadline(&self) -> Option<Time> {
        let Options { keeps_alive, idle, probe_interval, user_timeout, .. } = self.options;
        match (self.retry, self.closed) {
            _ if self.is_broken => None,
            (Some(Retry { since, due, .. }), _) => {
                Some(user_timeout.map_or(due, |timeout| due.min(since + timeout)))
            }
            (None, Some(closed)) => Some(closed.max(self.last_heard) + ORPHAN_TIMEOUT),
            (None, None) => {
                keeps_alive.then(|| self.last_heard + idle + probe_interval * self.probes)
            }
        }
    }

    /// When it next tries to reach its peer, if that can make a difference to the application.
    pub(super) fn next_attempt(&self, has_peer: bool) -> Option<Time> {
        self.deadline().filter(|_| self.retry.is_some() || self.closed.is_none() && !has_peer)
    }

    pub(super) fn time_out(&mut self, now: Time) {
        let Options { open_retries, probes_max, user_timeout, .. } = self.options;
        let is_overdue = |since| user_timeout.map(|timeout| now.since(since) >= timeout);
        if let Some(Retry { since, count, .. }) = self.retry {
            let retries = if self.was_established() { DATA_RETRIES } else { open_retries };
            if is_overdue(since).unwrap_or(count >= retries) {
                return self.break_off(Error::TimedOut);
            }
            let count = count + 1;
            self.retry = Some(Retry { since, due: now + self.timeout(count), count });
            (self.transmitted, self.signal) = (0, Some(Body::Probe));
        } else if self.closed.is_some()
            || self.probes > 0 && is_overdue(self.last_heard).unwrap_or(self.probes >= probes_max)
        {
            self.break_off(Error::TimedOut);
        } else {
            self.probes += 1;
            self.signal = Some(Body::Probe);
        }
    }
}

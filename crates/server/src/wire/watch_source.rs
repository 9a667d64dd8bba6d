//! Streams the events and the status of a process to those who watch it, such as the live page.
//!
//! A watcher connects with the cluster's secret and sends a [`WatchCursor`]. The process sends a [`WatchUpdate`] as
//! soon as it has new events, and at least five times per second. It disconnects a watcher that reads nothing or sends
//! no heartbeats.

use std::rc::Rc;
use std::time::Duration;

use shardscope_core::trace::Trace;
use tokio::time::{Instant, sleep};

use super::{CloseReason, Connection, Outbox, WRITE_TIMEOUT};
use crate::frame::Frame;
use crate::frame::watch::{ProcessStatus, SentTotals, WatchCursor, WatchUpdate};

/// Maximum delay of an event.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Maximum time between two updates, even without new events.
const UPDATE_INTERVAL: Duration = Duration::from_millis(200);
/// Maximum number of events in one update: about 0.1 s of a busy node. The next update follows at once.
const EVENTS_MAX: usize = 4_096;

/// The watchable state of this process. Cheap to clone.
#[derive(Clone)]
pub(crate) struct WatchSource {
    process_run: u64,
    trace: Trace,
    status: Rc<dyn Fn() -> ProcessStatus>,
}

impl WatchSource {
    /// # Errors
    /// If the system provides no random numbers.
    pub(crate) fn new(
        trace: Trace,
        status: impl Fn() -> ProcessStatus + 'static,
    ) -> Result<Self, getrandom::Error> {
        Ok(Self { process_run: getrandom::u64()?, trace, status: Rc::new(status) })
    }

    /// The current state of the process.
    pub(crate) fn status(&self) -> ProcessStatus {
        (self.status)()
    }

    /// Sends updates to a watcher until the connection ends.
    pub(crate) async fn serve(
        &self,
        watcher: Connection,
        cursor: WatchCursor,
        sent: &dyn Fn() -> SentTotals,
    ) -> CloseReason {
        let outbox = Outbox::default();
        tokio::select! {
            reason = watcher.run(&outbox, false, |frame| expect_heartbeat(&frame)) => reason,
            reason = self.send_updates(&outbox, cursor, sent) => reason,
        }
    }

    /// Adds an update to `outbox` whenever the previous one has been sent. Returns when that takes too long.
    async fn send_updates(
        &self,
        outbox: &Outbox,
        cursor: WatchCursor,
        sent: &dyn Fn() -> SentTotals,
    ) -> CloseReason {
        let mut seq = if cursor.process_run == self.process_run { cursor.seq } else { 0 };
        loop {
            let events = self.trace.since(seq, EVENTS_MAX);
            seq = events.last().map_or(seq, |event| event.seq);
            let cursor = WatchCursor { process_run: self.process_run, seq };
            let update = WatchUpdate::new(cursor, &events, self.status(), sent());
            match Frame::WatchUpdate(update).to_bytes() {
                Ok(frame) => outbox.push(frame),
                Err(error) => return error.into(),
            }
            let updated = Instant::now();
            sleep(POLL_INTERVAL).await;
            let is_up_to_date = || self.trace.seq() == seq && updated.elapsed() < UPDATE_INTERVAL;
            while !outbox.is_empty() || is_up_to_date() {
                if updated.elapsed() > WRITE_TIMEOUT {
                    return CloseReason::Stalled;
                }
                sleep(POLL_INTERVAL).await;
            }
        }
    }
}

pub(crate) fn expect_heartbeat(frame: &Frame) -> Result<(), CloseReason> {
    if matches!(frame, Frame::Heartbeat) { Ok(()) } else { Err(CloseReason::UnexpectedFrame) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Given a watcher that sends heartbeats and reads nothing, so that its updates stay in the outbox: it is
    /// disconnected. The clock of this test is simulated.
    #[test]
    fn a_watcher_that_reads_nothing_is_disconnected() {
        let runtime =
            tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        let status = || ProcessStatus::Placement { note: String::new(), unsettled: Vec::new() };
        let source = WatchSource::new(Trace::observed(), status).expect("random numbers");
        let outbox = Outbox::default();
        let updates = source.send_updates(&outbox, WatchCursor::default(), &SentTotals::default);
        let reason = runtime.expect("a tokio runtime").block_on(updates);
        assert!(matches!(reason, CloseReason::Stalled), "{reason}");
    }
}

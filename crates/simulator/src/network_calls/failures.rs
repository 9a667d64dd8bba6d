//! The attempts of one kind of call since its last success, and when they are hopeless.

use std::fmt::Display;
use std::time::Duration;

use shardscope_runtime::runtime::Time;

/// No network fails this often within this time, so the calls do not even try it.
const SPIN: (u32, Duration) = (1_000, Duration::from_millis(100));
/// So many errors without a fault are not bad luck, if each call has sent this much. OpenRaft 0.9 needs up to nine
/// attempts to find a batch size that fits.
const REJECTIONS: (u64, u64) = (20, 32 << 10);
/// One call needs at most this many times the size of the cluster's data, plus this much. JSON takes four bytes for one.
const TRANSFER_MAX: (u64, u64) = (8, 32 << 20);
/// Errors of gRPC can quote whole messages.
const QUOTED_CHARS_MAX: usize = 400;

pub(super) struct Failures {
    since: Time,
    /// When a call last ended without a reply.
    last: Option<Time>,
    last_error: Option<String>,
    /// The bytes sent and the errors since the last fault.
    pub(super) bytes: u64,
    errors: u64,
    /// The number of errors in a short time, and when that began.
    burst: (u32, Time),
}

impl Failures {
    pub(super) fn new(now: Time) -> Self {
        Self { since: now, last: None, last_error: None, bytes: 0, errors: 0, burst: (0, now) }
    }

    /// A call has no error if OpenRaft has stopped waiting for it.
    pub(super) fn add(&mut self, now: Time, error: Option<&dyn Display>) {
        self.last = Some(now);
        if let Some(error) = error {
            self.last_error = Some(error.to_string());
            self.errors += 1;
            let (count, began) = self.burst;
            self.burst = if now.since(began) < SPIN.1 { (count + 1, began) } else { (1, now) };
        }
    }

    pub(super) fn excuse(&mut self) {
        (self.bytes, self.errors) = (0, 0);
    }

    pub(super) fn is_spinning(&self) -> bool {
        self.burst.0 >= SPIN.0
    }

    pub(super) fn is_futile(&self, data_bytes: u64) -> bool {
        self.errors >= REJECTIONS.0 && self.bytes >= self.errors * REJECTIONS.1
            || self.bytes > data_bytes * TRANSFER_MAX.0 + TRANSFER_MAX.1
    }

    pub(super) fn describe_if_futile(&self, data_bytes: u64) -> Option<String> {
        let ((count, time), error) = (SPIN, self.quote());
        if self.is_spinning() {
            let error = error.unwrap_or_default();
            return Some(format!("failed {count} times within {time:?}, without a pause. {error}"));
        }
        let unknown = "It has returned no error, so it may retry a part that the server rejects, as for a size limit";
        self.is_futile(data_bytes).then(|| {
            format!(
                "has been failing since {}, and has sent {} kB while no fault was in effect. {}",
                self.since,
                self.bytes / 1_000,
                error.as_deref().unwrap_or(unknown)
            )
        })
    }

    pub(super) fn describe_if_recent(&self, now: Time, within: Duration) -> Option<String> {
        self.last.filter(|last| now.since(*last) < within && now.since(self.since) > within)?;
        let error = self.quote().unwrap_or("OpenRaft stopped waiting for each attempt".to_owned());
        Some(format!("has been failing since {}. {error}", self.since))
    }

    fn quote(&self) -> Option<String> {
        let words: Vec<_> = self.last_error.as_ref()?.split_whitespace().collect();
        let mut text = words.join(" ");
        if let Some((end, _)) = text.char_indices().nth(QUOTED_CHARS_MAX) {
            text.replace_range(end.., "…");
        }
        Some(format!("Its last error: {}", text.trim_end_matches('.')))
    }
}

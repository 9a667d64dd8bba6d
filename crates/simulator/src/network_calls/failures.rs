//! The attempts of one kind of call since its last success, and when they are hopeless.

use std::fmt::Display;
use std::time::Duration;

use shardscope_runtime::runtime::Time;

/// No network fails this often within this time, so the calls do not even try it.
const SPIN: (u32, Duration) = (1_000, Duration::from_millis(100));
/// A server that rejects this many calls, for this long, is not just starting.
const REJECTIONS: (u32, Duration) = (500, Duration::from_secs(2));
/// Fewer are enough if each call has sent this much. OpenRaft 0.9 needs up to nine attempts to find a batch size that
/// fits.
const LARGE_REJECTIONS: (u32, u64) = (20, 32 << 10);
/// Even fewer are enough if such calls arrive, and get exactly the same error. Each can take seconds of real time.
const SAME_REJECTIONS: u32 = 6;
/// One call needs at most this many times the size of the cluster's data, plus this much. JSON takes four bytes for one.
const TRANSFER_MAX: (u64, u64) = (8, 32 << 20);
/// Errors of gRPC can quote whole messages.
const QUOTED_CHARS_MAX: usize = 400;

pub(super) struct Failures {
    since: Time,
    /// When a call last ended without a reply.
    last: Option<Time>,
    last_error: Option<String>,
    /// The number of errors in a short time, and when that began.
    burst: (u32, Time),
    pub(super) waste: Waste,
}

/// The attempts that no fault explains.
#[derive(Default)]
pub(super) struct Waste {
    pub(super) bytes: u64,
    /// The errors of calls that had sent something, and when the first one came.
    rejections: u32,
    large_rejections: u32,
    same_rejections: u32,
    since: Option<Time>,
}

impl Failures {
    pub(super) fn new(now: Time) -> Self {
        Self { since: now, last: None, last_error: None, burst: (0, now), waste: Waste::default() }
    }

    /// A call has ended without a reply, after sending these bytes. It has no error if OpenRaft has stopped waiting.
    pub(super) fn add(
        &mut self,
        now: Time,
        error: Option<&dyn Display>,
        bytes: u64,
        has_arrived: bool,
    ) {
        self.last = Some(now);
        let Some(error) = error else { return };
        if self.last_error.replace(error.to_string()) != self.last_error {
            self.waste.same_rejections = 0;
        }
        self.waste.same_rejections += u32::from(has_arrived && bytes >= LARGE_REJECTIONS.1);
        let (count, began) = self.burst;
        self.burst = if now.since(began) < SPIN.1 { (count + 1, began) } else { (1, now) };
        if bytes > 0 {
            self.waste.since.get_or_insert(now);
            self.waste.rejections += 1;
            self.waste.large_rejections += u32::from(bytes >= LARGE_REJECTIONS.1);
        }
    }

    pub(super) fn is_spinning(&self) -> bool {
        self.burst.0 >= SPIN.0
    }

    pub(super) fn describe_if_futile(&self, now: Time, data_bytes: u64) -> Option<String> {
        let Waste { bytes, rejections, large_rejections, same_rejections, since } = self.waste;
        let has_lasted = since.is_some_and(|since| now.since(since) >= REJECTIONS.1);
        let what = if self.is_spinning() {
            format!("failed {} times within {:?}, without a pause", SPIN.0, SPIN.1)
        } else if same_rejections >= SAME_REJECTIONS
            || large_rejections >= LARGE_REJECTIONS.0
            || rejections >= REJECTIONS.0 && has_lasted
        {
            format!(
                "has been failing since {}, the last {rejections} times without a fault",
                self.since
            )
        } else if bytes > data_bytes * TRANSFER_MAX.0 + TRANSFER_MAX.1 {
            format!(
                "has been failing since {}, and has sent {} MB without a fault",
                self.since,
                bytes / 1_000_000
            )
        } else {
            return None;
        };
        let unknown = "It has returned no error, so it may retry a part that the server rejects, as for a size limit";
        Some(format!("{what}. {}", self.quote().as_deref().unwrap_or(unknown)))
    }

    pub(super) fn describe_if_lasting(&self, now: Time, patience: Duration) -> Option<String> {
        self.last.filter(|last| now.since(*last) < patience && now.since(self.since) > patience)?;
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

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the number of errors after which the calls count as futile, or `None` if 5,000 are too few.
    fn errors_until_futile(interval: Duration, bytes: u64) -> Option<u32> {
        let mut failures = Failures::new(Time::ZERO);
        (1..=5_000).find(|count| {
            let now = Time::ZERO + interval * *count;
            failures.add(now, Some(&"no"), bytes, false);
            failures.describe_if_futile(now, 0).is_some()
        })
    }

    #[test]
    fn retries_are_futile_if_they_spin_or_if_a_server_keeps_rejecting_them() {
        let pause = Duration::from_millis(5);
        assert_eq!(errors_until_futile(Duration::ZERO, 0), Some(1_000));
        assert_eq!(errors_until_futile(pause, 1 << 20), Some(20));
        assert_eq!(errors_until_futile(pause, 100), Some(500));
        assert_eq!(errors_until_futile(pause / 5, 100), Some(2_001));
        // The server may not be listening yet.
        assert_eq!(errors_until_futile(pause, 0), None);
    }

    #[test]
    fn a_large_call_that_arrives_and_gets_the_same_error_is_soon_futile() {
        let attempts = |error: fn(u32) -> u32| {
            let mut failures = Failures::new(Time::ZERO);
            (1..).find(|count| {
                failures.add(Time::ZERO, Some(&error(*count)), 1 << 20, true);
                failures.describe_if_futile(Time::ZERO, 0).is_some()
            })
        };
        assert_eq!([attempts(|_| 413), attempts(|count| count)], [Some(6), Some(20)]);
    }

    #[test]
    fn a_transfer_may_be_several_times_as_large_as_the_data() {
        let mut failures = Failures::new(Time::ZERO);
        failures.waste.bytes = 100 << 20;
        let is_futile = |data_bytes| failures.describe_if_futile(Time::ZERO, data_bytes).is_some();
        assert_eq!([1 << 20, 20 << 20].map(is_futile), [true, false]);
    }
}

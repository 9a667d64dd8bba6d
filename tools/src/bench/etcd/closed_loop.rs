//! Measures clients that start the next operation as soon as the last one has ended.

use std::time::Duration;

use tokio::time::Instant;

/// The warm-up time. Afterwards all clients are connected and know the leader.
const WARM_UP: Duration = Duration::from_secs(1);
/// The duration of the measurement.
const RUN: Duration = Duration::from_secs(3);

/// Collects the latencies during the measurement.
pub(super) struct LatencyRecorder {
    start: Instant,
    latencies: Vec<Duration>,
}

impl LatencyRecorder {
    pub(super) fn start() -> Self {
        Self { start: Instant::now() + WARM_UP, latencies: Vec::new() }
    }

    /// The end of the measurement.
    pub(super) fn end(&self) -> Instant {
        self.start + RUN
    }

    /// Records an operation that started at `started` and ends now.
    pub(super) fn record(&mut self, started: Instant) {
        let now = Instant::now();
        if (self.start..self.end()).contains(&now) {
            self.latencies.push(now - started);
        }
    }

    pub(super) fn finish(mut self) -> LoadResult {
        self.latencies.sort_unstable();
        let p99 =
            self.latencies.get(self.latencies.len() * 99 / 100).copied().unwrap_or(Duration::MAX);
        LoadResult { operations: self.latencies.len(), p99 }
    }
}

/// The result of a measurement.
pub(super) struct LoadResult {
    operations: usize,
    p99: Duration,
}

impl LoadResult {
    pub(super) fn per_second(&self) -> f64 {
        self.operations as f64 / RUN.as_secs_f64()
    }

    /// The 99th percentile of the latency.
    pub(super) fn p99_ms(&self) -> f64 {
        self.p99.as_secs_f64() * 1_000.0
    }
}

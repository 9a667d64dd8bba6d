//! The browser's clock and timers.

use std::time::Duration;

use js_sys::Promise;
use shardscope_core::runtime::{Clock, Time};
use wasm_bindgen_futures::JsFuture;
use web_sys::{Performance, WorkerGlobalScope};

/// A clock that starts when it is created.
pub(crate) struct BrowserClock {
    performance: Performance,
    started_ms: f64,
}

impl BrowserClock {
    pub(crate) fn new(performance: Performance) -> Self {
        Self { started_ms: performance.now(), performance }
    }
}

impl Clock for BrowserClock {
    fn now(&self) -> Time {
        let ms = (self.performance.now() - self.started_ms).max(0.0);
        Time::ZERO + Duration::from_secs_f64(ms / 1_000.0)
    }
}

/// Sleeps for `duration`, rounded up to milliseconds as browsers count them.
pub(crate) async fn sleep(scope: &WorkerGlobalScope, duration: Duration) {
    let ms = i32::try_from(duration.as_micros().div_ceil(1_000)).unwrap_or(i32::MAX);
    let promise = Promise::new(&mut |resolve, _| {
        // Setting a timer cannot fail in a worker.
        drop(scope.set_timeout_with_callback_and_timeout_and_arguments_0(&resolve, ms));
    });
    drop(JsFuture::from(promise).await);
}

//! Runs blocking work on other threads.

use tokio::task::spawn_blocking;

/// Starts `work` on another thread, even if the result is never awaited. Use it for work that waits for the disk, or
/// that takes long enough to delay heartbeats.
pub(crate) fn run_blocking<T: Send + 'static, F: FnOnce() -> T + Send + 'static>(
    work: F,
) -> impl Future<Output = T> + use<T, F> {
    let task = spawn_blocking(work);
    async move {
        match task.await {
            Ok(result) => result,
            // The task is never aborted, so it has panicked.
            Err(panic) => std::panic::resume_unwind(panic.into_panic()),
        }
    }
}

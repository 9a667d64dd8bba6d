use std::time::{Duration, Instant};

use futures::FutureExt as _;
use futures::channel::oneshot;

use super::*;

#[test]
#[cfg_attr(any(windows, target_env = "musl"), ignore = "threads cannot be watched here")]
fn a_call_ends_only_after_the_thread_that_answered_it_is_idle() {
    let is_written = Arc::new(AtomicBool::new(false));
    let (answer, answered) = oneshot::channel();
    let written = Arc::clone(&is_written);
    let answer_and_write = move || {
        answer.send(()).expect("the call waits");
        let start = Instant::now();
        while start.elapsed() < Duration::from_millis(200) {
            std::hint::spin_loop();
        }
        written.store(true, Ordering::SeqCst);
    };
    let call = async {
        thread::spawn(answer_and_write);
        answered.await
    };
    let result = RunThread::start(1, false).call(|| complete(call).now_or_never());
    assert_eq!(result, Some(Ok(())));
    assert!(is_written.load(Ordering::SeqCst), "a crash could overtake the write");
}

//! Runs a simulation that may panic. A panic ends only that run, and its recording is kept.

use std::sync::{Arc, Mutex};
use std::{panic, thread};

use shardscope_sim::{Recording, Simulation};

use super::verdict::Verdict;

/// How many timers a replay fires after the last command of a run that panicked. The panic happens long before.
const PANICS_WITHIN_TIMERS: u64 = 10_000_000;

/// The recording of a run, which is still available after a panic.
#[derive(Clone)]
pub(super) struct SharedRecording(Arc<Mutex<Option<Recording>>>);

impl SharedRecording {
    fn empty() -> Self {
        Self(Arc::new(Mutex::new(None)))
    }

    fn take(&self) -> Recording {
        let recording = self.0.lock().expect("no thread panics while it holds the lock").take();
        recording.expect("a run sets it when it starts")
    }

    pub(super) fn update(&self, simulation: &Simulation) {
        let mut recording = self.0.lock().expect("no thread panics while it holds the lock");
        simulation.extend_recording(recording.get_or_insert_with(|| simulation.recording()));
    }
}

/// Runs `run` in its own thread, and returns its verdict and its recording. If it panics, the recording is extended
/// beyond its last command, so that a replay panics too.
pub(super) fn catch_panics(
    run: impl FnOnce(&SharedRecording) -> Verdict + Send + 'static,
) -> (Verdict, Recording) {
    let shared = SharedRecording::empty();
    let for_thread = shared.clone();
    let thread = thread::Builder::new().name("run".into()).spawn(move || run(&for_thread));
    let outcome = thread.expect("the system can start a thread").join();
    let mut recording = shared.take();
    match outcome {
        Ok(verdict) => (verdict, recording),
        Err(panicked) => {
            let text = panicked.downcast_ref::<String>().cloned();
            let text = text.or_else(|| panicked.downcast_ref::<&str>().map(ToString::to_string));
            let text = text.unwrap_or_else(|| "a panic without a message".into());
            recording.end.fired += PANICS_WITHIN_TIMERS;
            recording.end.time_ns += 60_000_000_000;
            (Verdict::Crash { text }, recording)
        }
    }
}

/// Does not print panics in runs, because their verdicts contain the message.
pub fn silence_panics_of_runs() {
    let default_hook = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        if thread::current().name() != Some("run") {
            default_hook(info);
        }
    }));
}

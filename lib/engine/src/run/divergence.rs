//! Checks whether a replay still matches its recording.
//!
//! Another build may diverge at some point. The recording's checkpoints detect that.

use std::collections::VecDeque;

use crate::cluster::{Checkpoint, Recording, RunLog, RunOptions};

/// Compares a replay with the checkpoints of its recording.
pub(super) struct DivergenceCheck {
    /// The checkpoints that the replay has not reached, and the end of the recording.
    ahead: VecDeque<Checkpoint>,
    /// How many commands come before the end. The last ones may be given at the very moment of the
    /// end.
    commands: usize,
    /// Whether this build made the recording. Then a refused command means that the recording is
    /// damaged.
    pub(super) is_same_build: bool,
    same_until_ns: u64,
    has_diverged: bool,
}

impl DivergenceCheck {
    pub(super) fn new(recording: &Recording<impl RunOptions>) -> Self {
        Self {
            ahead: recording.checkpoints.iter().copied().chain([recording.end]).collect(),
            commands: recording.commands.len(),
            is_same_build: recording.is_of_this_build(),
            same_until_ns: 0,
            has_diverged: false,
        }
    }

    /// Compares the replay's current moment.
    pub(super) fn update(&mut self, log: &RunLog) {
        let now = log.moment();
        while let Some(next) = self.ahead.front().filter(|next| next.fired <= now.fired) {
            let is_end = self.ahead.len() == 1;
            if is_end && (now.time_ns < next.time_ns || now.commands < self.commands) {
                return;
            }
            if next.fired == now.fired && next.digest == log.digest() {
                self.same_until_ns = next.time_ns;
                self.ahead.pop_front();
            } else {
                return self.set_diverged();
            }
        }
    }

    pub(super) fn set_diverged(&mut self) {
        self.has_diverged = true;
        self.ahead.clear();
    }

    /// The time of the last checkpoint that matched; `None` while the replay matches.
    pub(super) fn diverged_after_ns(&self) -> Option<u64> {
        self.has_diverged.then_some(self.same_until_ns)
    }
}

//! What every run keeps, whatever it simulates: its commands, events, steps and checkpoints.

use std::cell::Cell;

use super::causes::{StepStart, StepStarts, Trigger};
use super::recording::{COMMANDS_MAX, Checkpoints};
use super::script_context::ScriptContext;
use super::{Checkpoint, Recording, RunOptions, TimedCommand};
use crate::command::Command;
use crate::error::CommandError;
use crate::event::Event;
use crate::moment::Moment;
use crate::runtime::{Owner, Runtime, Time};
use crate::trace::{Digest, Trace};
use crate::view::{EventView, MarkedEvent};

/// Maximum number of events that one call returns.
pub const EVENTS_MAX: usize = 1_000;

/// The commands, events, steps and checkpoints of a run.
pub struct RunLog {
    pub(super) runtime: Runtime,
    pub(super) trace: Trace,
    pub(super) commands: Vec<TimedCommand>,
    /// For each command, how a script gave it.
    pub(crate) script_contexts: Vec<Option<ScriptContext>>,
    pub(crate) next_script_context: Cell<Option<ScriptContext>>,
    checkpoints: Checkpoints,
    /// Timers fired.
    fired: u64,
    /// Timers fired that recorded an event.
    steps: u64,
    /// The time of the last step or command.
    pub(crate) last_active: Time,
    pub(super) starts: StepStarts,
    /// Whether its events come from real processes. Some of their causes are then unknown.
    pub(super) is_recorded: bool,
}

impl RunLog {
    /// The log of a run whose cluster was just created. Runs the tasks of the cluster that are ready.
    #[must_use]
    pub fn start(runtime: Runtime, trace: Trace) -> Self {
        runtime.run_ready();
        let mut starts = StepStarts::default();
        starts.push(StepStart {
            event: 1,
            has_events: true,
            time: runtime.now(),
            trigger: Trigger::Start,
            created: (0, runtime.registered_timers()),
            serving_timer: runtime.last_serving_timer(),
        });
        let checkpoints = Checkpoints::default();
        Self {
            runtime,
            trace,
            script_contexts: Vec::new(),
            next_script_context: Cell::default(),
            commands: Vec::new(),
            checkpoints,
            fired: 0,
            steps: 0,
            last_active: Time::ZERO,
            starts,
            is_recorded: false,
        }
    }

    /// A log that replays the recorded events of real processes.
    #[must_use]
    pub fn start_recorded(runtime: Runtime, trace: Trace) -> Self {
        Self { is_recorded: true, ..Self::start(runtime, trace) }
    }

    /// Carries out a command with `apply`, records it, and runs everything that follows at this instant.
    ///
    /// # Errors
    /// [`CommandError::TooManyCommands`], or the error of `apply`, which must change nothing if it fails.
    pub fn submit(
        &mut self,
        command: Command,
        apply: impl FnOnce(&Command) -> Result<(), CommandError>,
    ) -> Result<(), CommandError> {
        let context = self.next_script_context.take();
        if self.commands.len() >= COMMANDS_MAX {
            return Err(CommandError::TooManyCommands(COMMANDS_MAX));
        }
        let now = self.runtime.now();
        self.trace.set_time(now);
        let first = self.trace.seq() + 1;
        let created_before = self.runtime.registered_timers();
        self.runtime.enter(Owner::WORLD, || apply(&command))?;
        self.last_active = now;
        self.script_contexts.push(context);
        self.commands.push(TimedCommand { fired: self.fired, time_ns: now.as_nanos(), command });
        self.runtime.run_ready();
        self.starts.push(StepStart {
            event: first,
            has_events: self.trace.seq() >= first,
            time: now,
            trigger: Trigger::Command(self.commands.len() - 1),
            created: (created_before, self.runtime.registered_timers()),
            serving_timer: self.runtime.last_serving_timer(),
        });
        Ok(())
    }

    /// Fires the next timer if it is due at or before `limit`, and calls `observe` if it recorded an event. Otherwise
    /// moves the clock to `limit` and returns `None`.
    pub fn fire(&mut self, limit: Time, observe: impl FnOnce()) -> Option<Time> {
        self.fire_and(limit, || (), observe)
    }

    /// Like [`fire`](Self::fire), but calls `complete` at the end of the step. Its effects are attributed to the same
    /// timer.
    pub fn fire_and(
        &mut self,
        limit: Time,
        complete: impl FnOnce(),
        observe: impl FnOnce(),
    ) -> Option<Time> {
        let seq = self.trace.seq();
        // The trace stamps events with this time, so it must be set before the timer fires.
        if let Some(due) = self.runtime.next_due().filter(|due| *due <= limit) {
            self.trace.set_time(due);
        }
        let (next, created_before) = (self.runtime.next_timer(), self.runtime.registered_timers());
        let fired = self.runtime.fire_next(limit)?;
        complete();
        self.fired += 1;
        let has_events = self.trace.seq() > seq;
        if let Some((timer, is_sleep)) = next {
            self.starts.push(StepStart {
                event: seq + 1,
                has_events,
                time: fired,
                trigger: if is_sleep { Trigger::Sleep(timer) } else { Trigger::Work(timer) },
                created: (created_before, self.runtime.registered_timers()),
                serving_timer: self.runtime.last_serving_timer(),
            });
        }
        if has_events {
            self.steps += 1;
            self.last_active = fired;
            observe();
        }
        if self.checkpoints.is_due(self.fired) {
            self.checkpoints.push(self.checkpoint());
        }
        Some(fired)
    }

    /// Marks the timer that has just fired as a stand-in for a timer of another runtime. Chains of causes end there.
    pub fn mark_foreign_timer(&mut self, timer: u64) {
        self.starts.mark_foreign(timer);
    }

    /// Virtual time now.
    #[must_use]
    pub fn time(&self) -> Time {
        self.runtime.now()
    }

    /// When the next timer fires.
    #[must_use]
    pub(crate) fn next_due(&self) -> Option<Time> {
        self.runtime.next_due()
    }

    /// Steps taken so far.
    #[must_use]
    pub fn steps(&self) -> u64 {
        self.steps
    }

    /// The current moment.
    #[must_use]
    pub fn moment(&self) -> Moment {
        Moment {
            fired: self.fired,
            time_ns: self.time().as_nanos(),
            commands: self.commands.len(),
            steps: self.steps,
            event: self.trace.seq(),
        }
    }

    /// The commands so far.
    #[must_use]
    pub fn commands(&self) -> &[TimedCommand] {
        &self.commands
    }

    /// The events so far.
    #[must_use]
    pub fn trace(&self) -> &Trace {
        &self.trace
    }

    /// The digest of all events so far.
    #[must_use]
    pub fn digest(&self) -> Digest {
        self.trace.digest()
    }

    /// Whether a major event has happened after number `seq`.
    #[must_use]
    pub fn has_major_event_since(&self, seq: u64) -> bool {
        let mut found = false;
        self.trace.for_each_since(seq, |event| found |= event.kind.is_major());
        found
    }

    /// The latest major events after number `seq`, oldest first, at most [`EVENTS_MAX`].
    #[must_use]
    pub fn major_events_since(&self, seq: u64) -> Vec<Event> {
        self.trace.major_since(seq, EVENTS_MAX)
    }

    /// The events of [`major_events_since`](Self::major_events_since) with their milestones.
    #[must_use]
    #[doc(hidden)]
    pub fn marked_events_since(&self, seq: u64) -> Vec<MarkedEvent> {
        self.major_events_since(seq).iter().map(MarkedEvent::from).collect()
    }

    /// The events of [`major_events_since`](Self::major_events_since) as the page lists them.
    #[must_use]
    pub(crate) fn event_views_since(&self, seq: u64) -> Vec<EventView> {
        self.major_events_since(seq).iter().map(EventView::from).collect()
    }

    /// The recording of this run.
    #[must_use]
    pub fn recording<O: RunOptions>(&self, options: &O) -> Recording<O> {
        let mut recording = Recording {
            build: O::build(),
            options: options.clone(),
            commands: Vec::new(),
            checkpoints: Vec::new(),
            end: Checkpoint::default(),
        };
        self.extend_recording(&mut recording);
        recording
    }

    /// Extends an earlier recording of this run up to now.
    pub fn extend_recording<O>(&self, recording: &mut Recording<O>) {
        recording.commands.extend_from_slice(&self.commands[recording.commands.len()..]);
        recording.checkpoints.clear();
        recording.checkpoints.extend_from_slice(self.checkpoints.as_slice());
        recording.end = self.checkpoint();
    }

    fn checkpoint(&self) -> Checkpoint {
        let time_ns = self.time().as_nanos();
        Checkpoint { fired: self.fired, time_ns, digest: self.digest() }
    }
}

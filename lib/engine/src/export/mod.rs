//! Exports a period of a run to the formats of other tools, and a whole run as a Rust test.

mod mermaid;

use std::ops::RangeInclusive;

use litemap::LiteMap;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::checker::Violation;
use crate::cluster::{Recording, RunOptions, SimulatedCluster};
use crate::error::Error;
use crate::event::{Event, EventKind};
use crate::id::ShardId;
use crate::moment::SeekTarget;
use crate::run::{Run, StopConditions};
use crate::runtime::Time;
use crate::traffic::{Endpoint, MessageKind};

/// An export format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub enum Export {
    /// The major events, completed client operations and violations, one per line.
    Text,
    /// Every event with all of its fields.
    Json,
    /// A trace for Perfetto or `chrome://tracing`: messages are spans, and each endpoint has a
    /// track.
    Perfetto,
    /// A Mermaid sequence diagram, for documents.
    Mermaid,
}

/// All events of a period, and the violations that the checkers found in them.
struct Period {
    window: RangeInclusive<u64>,
    /// The events that the trace retained at the start of the period. They show when the messages in flight were sent.
    before: Vec<Event>,
    events: Vec<Event>,
    violations: Vec<Violation>,
}

impl Export {
    /// Exports the events of a period, given in nanoseconds. If the simulation has dropped some of them, this replays
    /// its recording.
    #[must_use]
    pub fn render(self, simulation: &impl SimulatedCluster, window: RangeInclusive<u64>) -> String {
        let kept = simulation.log().trace().since(0, usize::MAX);
        let is_complete = kept
            .first()
            .is_none_or(|first| first.seq == 1 || first.time.as_nanos() < *window.start());
        let recording = simulation.recording();
        let period = if is_complete {
            Ok(Period::new(window, kept, simulation.violations()))
        } else {
            Period::replay(&recording, window)
        };
        self.write(&recording, &period.expect("the commands of this run were accepted before"))
    }

    /// Exports the events of a period of a recorded run.
    ///
    /// # Errors
    /// Those of [`Run::replay`].
    pub fn render_recording(
        self,
        recording: &Recording<impl RunOptions>,
        window: RangeInclusive<u64>,
    ) -> Result<String, Error> {
        Ok(self.write(recording, &Period::replay(recording, window)?))
    }

    fn write<O: RunOptions>(self, recording: &Recording<O>, period: &Period) -> String {
        let warning = recording.options.warning();
        match self {
            Self::Text => {
                warning.map(|it| it + "\n").unwrap_or_default() + &text(recording, period)
            }
            Self::Json => {
                // Programs expect a list of events, so the first one carries the warning.
                let mut events = json!(period.events);
                if let Some((first, warning)) = events.get_mut(0).zip(warning) {
                    first["warning"] = warning.into();
                }
                events.to_string()
            }
            Self::Perfetto => perfetto(period, warning),
            Self::Mermaid => mermaid::diagram(period, warning.as_deref()),
        }
    }
}

impl Period {
    fn new(window: RangeInclusive<u64>, kept: Vec<Event>, violations: Vec<Violation>) -> Self {
        let is_before = |event: &Event| event.time.as_nanos() < *window.start();
        let (before, mut events): (Vec<Event>, Vec<Event>) = kept.into_iter().partition(is_before);
        events.retain(|event| event.time.as_nanos() <= *window.end());
        Self { window, before, events, violations }
    }

    /// Runs a recording again, and collects the events of the period.
    fn replay<O: RunOptions>(
        recording: &Recording<O>,
        window: RangeInclusive<u64>,
    ) -> Result<Self, Error> {
        let mut run: Run<O::Cluster> = Run::from_recording(recording)?;
        let advance = |run: &mut Run<O::Cluster>, target| {
            run.advance(target, StopConditions::default(), || true)
        };
        let end = recording.end;
        if let Some(before_ns) = window.start().checked_sub(1).filter(|ns| *ns < end.time_ns) {
            advance(&mut run, SeekTarget::Time(before_ns))?;
        }
        let mut events = run.simulation().log().trace().since(0, usize::MAX);
        let mut seen = run.simulation().log().moment();
        while seen.fired < end.fired && seen.time_ns <= *window.end() {
            // Collect after each timer, because the simulation keeps only the latest events.
            advance(&mut run, SeekTarget::Timers(seen.fired + 1))?;
            run.simulation()
                .log()
                .trace()
                .for_each_since(seen.event, |event| events.push(event.clone()));
            seen = run.simulation().log().moment();
        }
        if seen.time_ns <= *window.end() {
            advance(&mut run, recording.end_target())?;
            run.simulation()
                .log()
                .trace()
                .for_each_since(seen.event, |event| events.push(event.clone()));
        }
        Ok(Self::new(window, events, run.simulation().violations()))
    }

    /// The messages that were in flight in this period, by their ids.
    fn messages(&self) -> LiteMap<u64, SentMessage> {
        let mut messages: LiteMap<u64, SentMessage> = LiteMap::new();
        for (is_before, event) in self
            .before
            .iter()
            .map(|event| (true, event))
            .chain(self.events.iter().map(|event| (false, event)))
        {
            match event.kind {
                EventKind::MessageSent { id, kind, reply, shard, from, to, .. } => {
                    messages
                        .insert(id, SentMessage { time: event.time, kind, reply, shard, from, to });
                }
                EventKind::MessageDuplicated { id, copy } => {
                    if let Some(original) = messages.get(&id).copied() {
                        messages.insert(copy, SentMessage { time: event.time, ..original });
                    }
                }
                EventKind::MessageDelivered { id, .. } | EventKind::MessageDropped { id, .. }
                    if is_before =>
                {
                    messages.remove(&id);
                }
                _ => {}
            }
        }
        messages
    }
}

/// A message and when it was sent.
#[derive(Clone, Copy)]
struct SentMessage {
    time: Time,
    kind: MessageKind,
    reply: bool,
    shard: Option<ShardId>,
    from: Endpoint,
    to: Endpoint,
}

impl SentMessage {
    fn name(&self) -> String {
        let Self { kind, reply, .. } = self;
        if *reply { format!("{kind} reply") } else { kind.to_string() }
    }
}

/// The major events, completed client operations and violations of a period, in their order.
fn text<O: RunOptions>(recording: &Recording<O>, period: &Period) -> String {
    let Recording { build, options, end, .. } = recording;
    let [from, to] = [period.window.start(), period.window.end()].map(|ns| Time::from_nanos(*ns));
    let mut text = format!(
        "{build}, seed {}, digest {}\nall events from {from} to {to}, without messages and single entries\n\n",
        options.seed(),
        end.digest
    );
    for Event { seq, time, kind } in &period.events {
        if kind.is_major() {
            text += &format!("{time}  {kind}\n");
        } else if let Some(operation) = O::Cluster::describe_completion(kind) {
            text += &format!("{time}  {operation}\n");
        }
        for found in period.violations.iter().filter(|found| found.event.seq == *seq) {
            let Violation { id, name, text: what, .. } = found;
            text += &format!("{time}  ✗ {id} {name} does not hold: {what}\n");
        }
    }
    text
}

/// Writes Chrome's trace event format: `b` and `e` start and end a span, `i` is an instant, `M`
/// names a track.
fn perfetto(period: &Period, warning: Option<String>) -> String {
    let mut tracks: Vec<String> = Vec::new();
    // Perfetto reserves process 0.
    let mut track = |name: String| {
        let known = tracks.iter().position(|known| *known == name);
        1 + known.unwrap_or_else(|| {
            tracks.push(name);
            tracks.len() - 1
        })
    };
    let micros = |time: Time| time.as_nanos() as f64 / 1_000.0;
    let mut rows: Vec<Value> = Vec::new();
    if let Some(warning) = warning {
        let start = micros(Time::from_nanos(*period.window.start()));
        rows.push(
            json!({ "ph": "i", "s": "p", "name": warning, "ts": start, "pid": track(warning) }),
        );
    }
    let messages = period.messages();
    for (id, message) in &messages {
        let mut args = json!({ "to": message.to.to_string() });
        if let Some(shard) = message.shard {
            args["shard"] = shard.to_string().into();
        }
        rows.push(json!({
            "ph": "b", "cat": "message", "id": id.to_string(), "name": message.name(),
            "ts": micros(message.time), "pid": track(message.from.to_string()), "args": args,
        }));
    }
    for event in &period.events {
        let (id, args) = match &event.kind {
            EventKind::MessageDelivered { id, .. } => (id, json!({})),
            EventKind::MessageDropped { id, reason } => (id, json!({ "lost": reason.to_string() })),
            kind if kind.is_major() => {
                let endpoint =
                    kind.node().map_or_else(|| "cluster".into(), |node| node.to_string());
                rows.push(json!({
                    "ph": "i", "s": "p", "name": kind.to_string(), "ts": micros(event.time),
                    "pid": track(endpoint),
                }));
                continue;
            }
            _ => continue,
        };
        // A message without a start was sent long before.
        if let Some(message) = messages.get(id) {
            rows.push(json!({
                "ph": "e", "cat": "message", "id": id.to_string(), "name": message.name(),
                "ts": micros(event.time), "pid": track(message.from.to_string()), "args": args,
            }));
        }
    }
    let names = tracks.iter().enumerate().map(|(at, name)| {
        json!({ "ph": "M", "name": "process_name", "pid": at + 1, "args": { "name": name } })
    });
    json!({ "traceEvents": names.chain(rows).collect::<Vec<_>>() }).to_string()
}

//! A film of a run: what the page draws at each moment. It lets the page seek back without replaying, and show a run
//! for which it has no engine.
//!
//! Consecutive frames differ little. So each object and each list of a view is stored once, as a numbered value that
//! others refer to. `www/engine/film.js` reads this format.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use serde::Serialize;
use serde_json::{Value, json};

use super::message_history::{SentMessages, has_client};
use super::{RunLog, SimulatedCluster};
use crate::event::{Event, EventKind};
use crate::history::OutageHistory;
use crate::moment::Moment;
use crate::runtime::{Time, nanos};
use crate::view::{
    Activity, EventView, Interruption, MarkedEvent, Milestone, OperationsView, View,
};

/// The initial interval between frames. It doubles after every `FRAMES` frames. Each major event also gets a frame.
/// Messages carry their own times, so the page interpolates them between frames.
const APART_NS: u64 = 5_000_000;
const FRAMES: usize = 20_000;

/// A run that can be filmed.
pub trait Filmed {
    /// Its events so far.
    fn log(&self) -> &RunLog;

    /// What the page draws now, with the logs of all replicas.
    fn view(&self) -> View;

    /// The outages so far, and the faults that caused them.
    fn history(&self) -> &OutageHistory;

    /// The interruptions that the timeline shows.
    fn shown_interruptions(&self) -> Vec<Interruption> {
        self.history().interruptions(self.log().time())
    }

    /// The page's description of a major event.
    fn describe(&self, event: &Event) -> EventView {
        EventView::from(event)
    }
}

impl<C: SimulatedCluster> Filmed for C {
    fn log(&self) -> &RunLog {
        self.log()
    }

    fn view(&self) -> View {
        self.view_with(true)
    }

    fn history(&self) -> &OutageHistory {
        self.history()
    }
}

/// Records the frames of a run from its start.
#[derive(Default)]
pub struct Film {
    /// Widens the frame interval of a long run by this multiple of [`APART_NS`].
    farther: u64,
    /// In this period, in nanoseconds, every step has a frame.
    details: Range<u64>,
    /// The number of each value, by its text.
    numbers: BTreeMap<String, usize>,
    frames: usize,
    /// The lists of the last view, and how they were placed, by name.
    view: View,
    lists: BTreeMap<&'static str, List>,
    /// The last moment that has a frame.
    last: Moment,
    messages: SentMessages,
    /// The number of the last event that was read.
    seen: u64,
    /// When [`take`](Film::take) was last called.
    taken_ns: u64,
    /// The activities and the interruptions at the last frame.
    activities: Vec<Activity>,
    interruptions: Vec<Interruption>,
    new: New,
}

/// The encoding of one list of a view, and of its items.
#[derive(Default)]
struct List {
    placed: String,
    items: Vec<String>,
}

/// What was added since the last call of `take`.
#[derive(Default)]
struct New {
    values: Vec<String>,
    frames: Vec<String>,
    marks: Vec<MarkedEvent>,
    /// The causes of each major event.
    causes: Vec<(u64, Value)>,
    /// Positions of new and changed messages.
    messages: BTreeSet<usize>,
}

impl Film {
    /// A film with a frame for every step in a period, such as the moments before a failure.
    #[must_use]
    pub fn with_details(details: Range<Time>) -> Self {
        let details = details.start.as_nanos()..details.end.as_nanos();
        Self { details, ..Self::default() }
    }

    /// A film whose frame interval suits a run of this length, which can be many minutes.
    #[must_use]
    pub fn of_length(length: Duration) -> Self {
        Self { farther: nanos(length) / (APART_NS * FRAMES as u64), ..Self::default() }
    }

    /// Reads the run's events since the last call, and adds a frame if one is due.
    pub fn follow(&mut self, run: &impl Filmed) {
        let mut majors = Vec::new();
        run.log().trace().for_each_since(self.seen, |event| {
            // The frames have the messages of clients.
            if !matches!(event.kind, EventKind::MessageSent { from, to, .. } if has_client([from, to])) {
                self.new.messages.extend(self.messages.note(event));
            }
            if event.kind.is_major() {
                majors.push((run.describe(event), Milestone::of(event)));
            }
            self.seen = event.seq;
        });
        let apart_ns = (APART_NS * (1 + self.farther)) << (self.frames / FRAMES).min(16);
        let now_ns = run.log().moment().time_ns;
        let is_due = now_ns >= self.last.time_ns + apart_ns || self.details.contains(&now_ns);
        if is_due || self.frames == 0 || !majors.is_empty() {
            self.add_frame(run);
        }
        for (event, milestone) in majors {
            self.new.causes.push((event.seq, json!(run.log().causes_of(event.seq))));
            self.new.marks.push(MarkedEvent { event, milestone });
        }
    }

    /// Adds a frame for the current moment, unless there already is one.
    pub fn add_frame(&mut self, run: &impl Filmed) {
        let now = run.log().moment();
        if self.frames > 0 && now.position() == self.last.position() {
            return;
        }
        (self.last, self.frames) = (now, self.frames + 1);
        self.activities = run.history().activities.iter().collect();
        self.interruptions = run.shown_interruptions();
        let view = self.place_view(run.view());
        let Moment { fired, time_ns, commands, steps, event } = now;
        self.new.frames.push(format!("[{fired},{time_ns},{commands},{steps},{event},{view}]"));
    }

    /// Encodes a view. Most list items are unchanged since the last view, so only the others are written.
    fn place_view(&mut self, mut view: View) -> String {
        let mut last = std::mem::take(&mut self.view);
        let mut lists = std::mem::take(&mut self.lists);
        macro_rules! place_lists {
            ($($field:ident: $name:literal,)*) => {$(
                let items = std::mem::take(&mut view.$field);
                self.place_list(&items, &last.$field, lists.entry($name).or_default());
                last.$field = items;
            )*};
        }
        place_lists! {
            captions: "captions",
            nodes: "nodes",
            shards: "shards",
            replicas: "replicas",
            messages: "messages",
            links: "links",
            clients: "clients",
            logs: "logs",
            placement: "placement",
            incidents: "incidents",
            traffic: "traffic",
            explanations: "explanations",
        }
        let Value::Object(fields) = json!(view) else { unreachable!("a view is an object") };
        let field = |(name, value): (&String, &Value)| {
            let placed = lists.get(name.as_str()).map(|list| list.placed.clone());
            format!("\"{name}\":{}", placed.unwrap_or_else(|| self.place(value)))
        };
        let text = fields.iter().map(field).collect::<Vec<_>>().join(",");
        (self.view, self.lists) = (last, lists);
        self.number(format!("{{{text}}}"))
    }

    /// Encodes a list of the view. `before` has its items in the last view, and `list` their encoding.
    fn place_list<T: Serialize + PartialEq>(&mut self, items: &[T], before: &[T], list: &mut List) {
        if items == before && !list.placed.is_empty() {
            return;
        }
        let place = |(i, item): (usize, &T)| {
            // Removing an item shifts the later ones.
            let known = before.iter().skip(i).position(|known| known == item);
            known.map_or_else(|| self.place(&json!(item)), |at| list.items[i + at].clone())
        };
        list.items = items.iter().enumerate().map(place).collect();
        list.placed = match &list.items[..] {
            [] => "[]".into(),
            items => self.number(format!("[{}]", items.join(","))),
        };
    }

    /// Encodes a value for use inside another one: a scalar as it is, anything else as a reference to its number.
    fn place(&mut self, value: &Value) -> String {
        let text = match value {
            Value::Object(fields) => {
                let field = |(name, value)| format!("{}:{}", json!(name), self.place(value));
                format!("{{{}}}", fields.iter().map(field).collect::<Vec<_>>().join(","))
            }
            Value::Array(items) if !items.is_empty() => {
                let items = items.iter().map(|item| self.place(item));
                format!("[{}]", items.collect::<Vec<_>>().join(","))
            }
            scalar => return scalar.to_string(),
        };
        self.number(text)
    }

    fn number(&mut self, text: String) -> String {
        let next = self.numbers.len();
        let number = *self.numbers.entry(text).or_insert_with_key(|text| {
            self.new.values.push(text.clone());
            next
        });
        format!("{{\"$\":{number}}}")
    }

    /// Returns what was added since the last call, as JSON text. `operations` returns the client operations in a span
    /// of nanoseconds up to now.
    pub fn take(&mut self, operations: impl FnOnce(u64) -> OperationsView) -> String {
        let New { values, frames, marks, causes, messages } = std::mem::take(&mut self.new);
        let messages = messages.into_iter().map(|at| (at, &self.messages.list[at]));
        let messages: Vec<_> = messages.collect();
        let to_ns = self.last.time_ns;
        let operations = operations(to_ns - std::mem::replace(&mut self.taken_ns, to_ns));
        format!(
            "{{\"values\":[{}],\"frames\":[{}],\"marks\":{},\"causes\":{},\"interruptions\":{},\"messages\":{},\
             \"operations\":{},\"activities\":{}}}",
            values.join(","),
            frames.join(","),
            text(&marks),
            text(&causes),
            text(&self.interruptions),
            text(&messages),
            text(&operations),
            text(&self.activities)
        )
    }
}

fn text(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("plain data has a JSON form")
}

//! Computes the data of the gallery's thumbnails: when which keys were writable, and which node led them, in
//! the run that each card opens. The page reads them from a file, so it need not run the scenarios.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use crate::run::gallery;
use serde_json::json;
use shardscope_sim::view::{Availability, View};
use shardscope_sim::{Options, SeekTarget, Session, StopConditions, StopReason};

use crate::golden::compare_with_golden;

/// The page's first seed.
const SEED: u64 = 7;
/// Interval between two samples of a figure, in milliseconds.
const EVERY_MS: u64 = 250;
/// The scenarios that show a figure before and after, and when the first one is taken, in
/// milliseconds.
const BEFORE: &[(&str, Figure, u64)] = &[
    ("horizontal-scaling", Figure::Rate, 1_500),
    ("load-balancing", Figure::Rate, 1_500),
    ("data-locality", Figure::Latency { client: 3 }, 3_000),
    ("resource-isolation", Figure::Latency { client: 1 }, 2_000),
];

/// The moments that a thumbnail names: its scenario, the caption of that moment, and a label.
const MARKS: &[(&str, &str, &str)] = &[
    ("leader-crash", "down", "n1 crashes"),
    ("split-under-load", "cut", "split"),
    ("stale-route", "split", "split"),
    ("stale-route", "repair", "route updated"),
    ("lagging-learner", "room", "n4 cut off"),
    ("lagging-learner", "snapshot", "snapshot"),
    ("lost-disk", "lost", "n3 loses its disk"),
    ("minority", "cut", "n1 cut off"),
    ("minority", "healed", "healed"),
    ("move-back", "gone", "moved away"),
    ("move-back", "back", "moved back"),
    ("crash-in-split", "crash", "n1 crashes"),
    ("crash-in-split", "applied", "split"),
    ("merge", "merge-absorb", "merged"),
    ("read-after-restart", "restart", "n1 restarts"),
    ("read-after-restart", "answer", "read served"),
    ("stale-lease-read", "cut", "n1 cut off"),
    ("stale-lease-read", "stale", "stale read"),
];

/// What a scenario improves.
#[derive(Clone, Copy)]
enum Figure {
    /// Throughput, in operations per second.
    Rate,
    /// The latency of one client, in milliseconds.
    Latency { client: u64 },
}

impl Figure {
    fn of(self, view: &View) -> u64 {
        match self {
            Self::Rate => view.shards.iter().map(|shard| u64::from(shard.ops_per_second)).sum(),
            Self::Latency { client } => {
                let client = view.clients.iter().find(|c| c.id == client).expect("it is shown");
                (client.latency_ns + 500_000) / 1_000_000
            }
        }
    }
}

/// A range of keys whose leader does not change for a while.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Piece {
    first: u64,
    last: u64,
    shard: u64,
    /// The leader's node; 0 while the keys could not be written.
    leader: u16,
}

/// The outcome of a run, as its card shows it.
#[derive(Default)]
struct Outcome {
    /// The current pieces by first key, each with its start in milliseconds.
    open: BTreeMap<u64, (Piece, u64)>,
    /// The earlier pieces, each with its start and end in milliseconds.
    closed: Vec<(u64, u64, Piece)>,
    phases: Vec<u64>,
}

impl Outcome {
    fn note(&mut self, view: &View) {
        let now = view.time_ns / 1_000_000;
        while self.phases.len() < usize::from(view.phase.completed) {
            self.phases.push(now);
        }
        let mut seen = BTreeMap::new();
        for shard in &view.shards {
            let is_open = shard.availability == Availability::Writable;
            let leader = shard.leader.filter(|_| is_open).unwrap_or(0);
            let piece = Piece { first: shard.first, last: shard.last, shard: shard.id, leader };
            // The change may be a little older than this view.
            let since = now.saturating_sub(shard.since_ns / 1_000_000);
            match self.open.remove(&shard.first) {
                Some((before, from)) if before == piece => {
                    seen.insert(shard.first, (piece, from));
                }
                Some((before, from)) => {
                    let changed =
                        if (before.leader == 0) == is_open { since.max(from) } else { now };
                    self.closed.push((from, changed, before));
                    seen.insert(shard.first, (piece, changed));
                }
                None => {
                    seen.insert(shard.first, (piece, now));
                }
            }
        }
        // Shards that are no longer in the view have fallen asleep.
        let asleep = std::mem::replace(&mut self.open, seen).into_values();
        self.closed.extend(asleep.map(|(piece, from)| (from, now, piece)));
    }

    fn pieces(mut self, end: u64) -> Vec<[u64; 6]> {
        self.closed.extend(self.open.into_values().map(|(piece, from)| (from, end, piece)));
        self.closed.sort_by_key(|(from, _, piece)| (*from, piece.first));
        let lasting = self.closed.into_iter().filter(|(from, to, _)| to > from);
        let row = |(from, to, p): (u64, u64, Piece)| {
            [from, to, p.first, p.last, p.shard, p.leader.into()]
        };
        lasting.map(row).collect()
    }
}

/// Runs the scenario of a card to its end.
fn outcome_of(name: &str, options: &Options, script: Option<&str>) -> serde_json::Value {
    let mut session = Session::new(options).expect(name);
    if let Some(script) = script {
        session.run_script(shardscope_sim::Script::parse(script).expect(name)).expect(name);
    }
    let stops = StopConditions { at_findings: true, at_events: true, ..StopConditions::default() };
    let figure = BEFORE.iter().find(|(scenario, ..)| *scenario == name);
    let (mut outcome, mut curve, mut next_ms) = (Outcome::default(), Vec::new(), 0);
    let view = |session: &Session| session.run().simulation().view();
    let found = loop {
        let target = SeekTarget::Time(next_ms * 1_000_000);
        let stop = session.advance(target, stops, || true).expect(name);
        let now = view(&session);
        outcome.note(&now);
        match stop {
            StopReason::Violation => break true,
            StopReason::ScriptEnd => break false,
            StopReason::TargetReached => {
                curve.extend(figure.map(|(_, figure, _)| figure.of(&now)));
                next_ms += EVERY_MS;
            }
            _ => {}
        }
    };
    let last = view(&session);
    let end = last.time_ns / 1_000_000;
    let figures = figure.map(|(_, figure, at)| {
        let before = curve[usize::try_from(at / EVERY_MS).expect("a few")];
        let unit = if matches!(figure, Figure::Rate) { "requests/s" } else { "ms" };
        json!({ "before": before, "after": figure.of(&last), "unit": unit, "curve": curve })
    });
    let phases = outcome.phases.clone();
    let mark = |(_, id, label): &(&str, &str, &str)| {
        let shown = last.captions.iter().find(|caption| caption.id == *id).and_then(|c| c.shown_ns);
        json!([shown.expect(id) / 1_000_000, label])
    };
    let marks: Vec<_> = MARKS.iter().filter(|mark| mark.0 == name).map(mark).collect();
    json!({
        "marks": marks, "endMs": end, "keys": last.key_space.last, "found": found, "phases": phases,
        "pieces": outcome.pieces(end), "figures": figures, "sleepingRanges": last.sleeping_ranges,
    })
}

#[test]
fn the_thumbnails_in_the_gallery_are_up_to_date() {
    let phases = "phase 1\nafter 1 s phase 2\nphase 3\nphase 4\nwait 1 s";
    let mut text = String::from(
        "// The outcome of each scenario, for its thumbnail. Generated from the runs by tests/native/outcomes.rs; do not edit.\n\
         // To update it: cargo xtask renew\n\n\
         /** @type {Record<string, import('../types.d.ts').ScenarioOutcome>} */\nexport const OUTCOMES = {\n",
    );
    let four = outcome_of("phases", &Options::seeded(SEED), Some(phases));
    let scenarios = gallery().map(|s| (s.name(), outcome_of(&s.name(), &s.options(SEED), None)));
    for (name, outcome) in [(String::new(), four)].into_iter().chain(scenarios) {
        writeln!(text, "  '{name}': {outcome},").expect("text");
    }
    text.push_str("};\n");
    compare_with_golden("../../www/view/outcomes.js", &text);
}

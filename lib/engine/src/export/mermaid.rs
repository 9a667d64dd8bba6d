//! Writes a period as a Mermaid sequence diagram: an arrow for each message, and a note for each major event.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::{Period, SentMessage};
use crate::event::EventKind;
use crate::traffic::{Endpoint, MessageKind};
use shardscope_runtime::order::Order as _;

/// Maximum number of arrows in a diagram, and of notes, to keep it readable.
const LINES_MAX: usize = 200;

/// Mermaid refuses a longer text. It counts characters, so a limit on bytes is on the safe side.
const BYTES_MAX: usize = 50_000;

/// An arrow or a note.
struct Line {
    is_note: bool,
    importance: Importance,
    /// The kind of its message or event.
    kind: String,
    ends: [Endpoint; 2],
    text: String,
}

/// How much a line tells about raft. A diagram that is too long loses the least important lines first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Importance {
    /// Placement's reports and orders. A diagram never has them.
    Placement,
    Heartbeat,
    Read,
    Write,
    Append,
    /// Votes, snapshots, transfers and all notes.
    Rare,
}

impl Importance {
    fn of(kind: MessageKind) -> Self {
        use MessageKind as M;
        match kind {
            M::Placement => Self::Placement,
            M::Heartbeat => Self::Heartbeat,
            M::Read | M::ReadIndex => Self::Read,
            M::Write => Self::Write,
            M::Append => Self::Append,
            M::Vote | M::PreVote | M::Snapshot | M::Transfer => Self::Rare,
        }
    }
}

pub(super) fn diagram(period: &Period, warning: Option<&str>) -> String {
    let lines = lines(period);
    let mut lines_max = LINES_MAX;
    loop {
        let text = write(lines.iter().collect(), lines_max, warning);
        if text.len() <= BYTES_MAX || lines_max == 0 {
            return text;
        }
        lines_max /= 2;
    }
}

fn lines(period: &Period) -> Vec<Line> {
    let messages = period.messages();
    let line = |event: &EventKind| {
        let (id, lost) = match event {
            EventKind::MessageDelivered { id, .. } => (id, None),
            EventKind::MessageDropped { id, reason } => (id, Some(reason)),
            _ => {
                let node = Endpoint::Node(event.node().filter(|_| event.is_major())?);
                let text = format!("Note over {node}: {event}");
                return Some(Line {
                    is_note: true,
                    importance: Importance::Rare,
                    kind: event.name().into(),
                    ends: [node; 2],
                    text,
                });
            }
        };
        let SentMessage { kind, reply, shard, from, to, .. } = *messages.get(id)?;
        let arrow = match (reply, lost) {
            (false, None) => "->>",
            (true, None) => "-->>",
            (false, Some(_)) => "-x",
            (true, Some(_)) => "--x",
        };
        let about = shard.map(|shard| format!(" {shard}")).unwrap_or_default();
        let lost = lost.map(|reason| format!(", lost: {reason}")).unwrap_or_default();
        let text = format!("{from}{arrow}{to}: {kind}{about}{lost}");
        let importance = Importance::of(kind);
        Some(Line { is_note: false, importance, kind: kind.to_string(), ends: [from, to], text })
    };
    period.events.iter().filter_map(|event| line(&event.kind)).collect()
}

/// Writes at most `lines_max` arrows and as many notes, and says what is missing.
fn write(mut lines: Vec<&Line>, lines_max: usize, warning: Option<&str>) -> String {
    let left_out = [(false, "messages"), (true, "events")]
        .map(|(is_note, noun)| (leave_out(&mut lines, is_note, lines_max), noun));
    let mut ends: Vec<Endpoint> = lines.iter().flat_map(|line| line.ends).collect();
    ends.order();
    ends.dedup();
    let mut text = String::from("sequenceDiagram\n");
    let mut write = |line: &str| {
        // In Mermaid, `;` ends a statement and `#` starts an entity.
        text += &format!("    {}\n", line.replace([';', '#'], ","));
    };
    if let Some(warning) = warning {
        write(&format!("title {warning}"));
    }
    for end in &ends {
        write(&format!("participant {end}"));
    }
    for (kinds, noun) in left_out {
        if let (Some(first), false) = (ends.first(), kinds.is_empty()) {
            let kinds = kinds.join(", ");
            write(&format!(
                "Note over {first}: left out: {kinds} {noun}, which the JSON export has"
            ));
        }
    }
    for line in lines {
        write(&line.text);
    }
    text
}

/// Omits kinds of arrows, or of notes, until at most `max` are left: the least important first, and among equals the most
/// frequent. Of appends and of the last kind, the latest lines stay. Returns the omitted kinds with their counts.
fn leave_out(lines: &mut Vec<&Line>, is_note: bool, max: usize) -> Vec<String> {
    let mut left_out = Vec::new();
    loop {
        let mut counts: BTreeMap<(Importance, String), usize> = BTreeMap::new();
        for line in lines.iter().filter(|line| line.is_note == is_note) {
            *counts.entry((line.importance, line.kind.clone())).or_default() += 1;
        }
        let excess = counts.values().sum::<usize>().saturating_sub(max);
        let least =
            counts.iter().max_by_key(|((importance, _), count)| (Reverse(*importance), **count));
        let Some(((importance, kind), &count)) = least else { return left_out };
        let omitted = match importance {
            Importance::Placement => count,
            _ if excess == 0 => return left_out,
            _ if *importance == Importance::Append || counts.len() == 1 => count.min(excess),
            _ => count,
        };
        left_out.push(format!("{omitted} {}{kind}", if omitted < count { "earlier " } else { "" }));
        let mut seen = 0;
        lines.retain(|line| {
            let is_of_kind = line.is_note == is_note && line.kind == *kind;
            seen += usize::from(is_of_kind);
            !is_of_kind || seen > omitted
        });
    }
}

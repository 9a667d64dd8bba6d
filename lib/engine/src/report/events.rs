//! The section of a report that lists faults, outages, violations and the cluster's own actions in the order of time.

use litemap::LiteMap;

use super::facts::Facts;
use super::text::{ROWS_MAX, VIOLATIONS_MAX, left_out, table};
use super::timeline::Timeline;
use super::{ReportSection, steps};
use crate::cluster::{EVENTS_MAX, SimulatedCluster};
use crate::event::{Event, EventKind, PlacementStep, Role};
use crate::fault::Effect;
use crate::runtime::Time;
use crate::time_text::clock;
use crate::view::Interruption;
use shardscope_runtime::order::Order;

/// All shards have their first leaders by this time.
const START_NS: u64 = 100_000_000;

impl Facts {
    pub(super) fn events(&self) -> Option<ReportSection> {
        let longest = Interruption::worst(&self.failures, self.now_ns);
        // Each event has a time and a rank. If there are too many, those with the lowest rank are kept.
        let first_ns = self.faults.first().map_or(0, |fault| fault.at_ns);
        let work =
            self.work.iter().map(|(ns, text)| (*ns, 4 + u8::from(*ns < first_ns), text.clone()));
        let mut events: Vec<(u64, u8, String)> = work.collect();
        for fault in &self.faults {
            let end = match fault.ended_ns {
                Some(ns) if fault.fault.has(Effect::LosesData) => {
                    format!(", for good; the node restarted empty at {}", clock(ns))
                }
                Some(ns) => format!(", until {}", clock(ns)),
                None => String::new(),
            };
            let rank = if fault.affected_keys.is_some() {
                1
            } else {
                2 + u8::from(fault.ended_ns.is_some())
            };
            events.push((fault.at_ns, rank, fault.text.clone() + &end));
        }
        let rank = |at_ns| if longest.is_some_and(|one| one.from_ns == at_ns) { 0 } else { 3 };
        events.extend(self.observations().into_iter().map(|(ns, text)| (ns, rank(ns), text)));
        let violations = self.violations.iter().take(VIOLATIONS_MAX).enumerate();
        events.extend(violations.map(|(i, (ns, text))| (*ns, 3 * u8::from(i > 0), text.clone())));
        let mut text = longest.map_or_else(Vec::new, |outage| steps::describe(outage, self));
        // The longest measured outage can be much shorter than an inferred interruption.
        let other = Interruption::longest(&self.failures, self.now_ns).zip(longest);
        let other = other
            .filter(|(one, worst)| one.lasted_ns(self.now_ns) > 2 * worst.lasted_ns(self.now_ns));
        text.extend(other.into_iter().flat_map(|(one, _)| steps::describe(one, self)));
        text.extend(self.remarks.clone());
        text.extend(left_out(events.len().saturating_sub(ROWS_MAX), "event"));
        for rank in (0..=5).rev() {
            let mut excess = events.len().saturating_sub(ROWS_MAX);
            while let Some(at) = events.iter().rposition(|event| event.1 == rank && excess > 0) {
                events.remove(at);
                excess -= 1;
            }
        }
        // What happened at the same time stays in this order: a fault comes before its effect.
        events.order_by_key(|event| event.0);
        let timeline = Timeline::new(self);
        text.extend(left_out(timeline.omitted_rows, "timeline row"));
        let rows = events.iter().map(|(at_ns, _, text)| vec![clock(*at_ns), text.clone()]);
        let has_failure = events.iter().any(|event| event.1 < 4);
        has_failure.then(|| ReportSection {
            heading: "What happened".into(),
            text,
            table: table(&["at", "what happened"], rows),
            picture: timeline.to_svg(),
            sketch: timeline.to_text(),
            ..ReportSection::default()
        })
    }
}

/// The actions of placement and leaders, each with its time. If the run has dropped earlier events, also returns the
/// time from which the list is complete.
pub(super) fn work(run: &impl SimulatedCluster) -> (Vec<(u64, String)>, Option<Time>) {
    let mut events = run.log().major_events_since(0);
    let first_kept = events.first().filter(|_| events.len() == EVENTS_MAX).map(|event| event.time);
    let is_spurious = |event: &Event| {
        Some(event.time) == run.history().availability.first_false_election()
            && matches!(event.kind, EventKind::RoleChanged { role: Role::Candidate, .. })
    };
    // The row of a fault has its end, but not the repair of only some of its links.
    let faults = run.history().incidents(run.log().time());
    let is_partial_repair = |event: &Event| {
        matches!(event.kind, EventKind::LinkReleased { .. } | EventKind::LinkHealed { .. })
            && faults.iter().all(|fault| fault.ended_ns != Some(event.time.as_nanos()))
    };
    // Each replica applies the entry that ends a freeze. The first one decides.
    let mut ends = Vec::new();
    events.retain(|event| match event.kind {
        EventKind::MergeApplied { index, .. } | EventKind::ShardThawed { index, .. } => {
            let entry = (event.kind.shard(), index);
            let is_first = !ends.contains(&entry);
            ends.push(entry);
            is_first
        }
        _ => true,
    });
    events.retain(|event| {
        event.time.as_nanos() >= START_NS && is_work(&event.kind)
            || is_spurious(event)
            || is_partial_repair(event)
    });
    // Placement repeats an order until it is carried out.
    events.dedup_by(|next, event| next.kind == event.kind && event.kind.node().is_none());
    let mut leaders = LiteMap::<_, _>::new();
    let tell = |event: &Event| {
        let kind = &event.kind;
        if let EventKind::RoleChanged { node, shard, role: Role::Leader, .. } = *kind {
            leaders.insert(shard, node);
        }
        let text = match *kind {
            EventKind::SteppedDown { node, shard, .. } => {
                let successor = leaders.get(&shard).filter(|leader| **leader != node);
                successor.map(|new| {
                    format!(
                        "{node} stepped down as leader of {shard}; {new} had already replaced it"
                    )
                })
            }
            _ => is_spurious(event).then(|| format!("{kind}, although a leader is working")),
        };
        (event.time.as_nanos(), text.unwrap_or_else(|| kind.to_string()))
    };
    (events.iter().map(tell).collect(), first_kept)
}

/// Whether an event is a step of an operator, of placement or of a leader that can matter to an outage.
fn is_work(event: &EventKind) -> bool {
    use PlacementStep::{AddLearner, Promote, Remove, RollBack, Split, Transfer};
    matches!(
        event,
        EventKind::SplitProposed { .. }
            | EventKind::MergeStarted { .. }
            | EventKind::MergeProposed { .. }
            | EventKind::MergeApplied { .. }
            | EventKind::ShardThawed { .. }
            | EventKind::MergeCompleted { .. }
            | EventKind::MergeCancelled { .. }
            | EventKind::StepRefused { .. }
            | EventKind::TransferDropped { .. }
            | EventKind::RoleChanged { role: Role::Leader, .. }
            | EventKind::ElectionForced { .. }
            | EventKind::SteppedDown { .. }
            | EventKind::TransferStarted { .. }
            | EventKind::BalanceMoves { .. }
            | EventKind::ShardLarge { .. }
            | EventKind::DrainStarted { .. }
            | EventKind::NodeDrained { .. }
            | EventKind::DrainEnded { .. }
            | EventKind::PlacementStep {
                step: Split { .. }
                    | Transfer { .. }
                    | AddLearner { .. }
                    | Promote { .. }
                    | Remove { .. }
                    | RollBack { .. },
                ..
            }
    )
}

//! Finds the splits, moves, merges and drains that a replay has requested but not completed. Such a replay may look better only
//! because it has done less.

use super::ReplayEvent;
use crate::cluster::{EVENTS_MAX, RunLog, TimedCommand};
use crate::command::Command;
use crate::event::{Event, EventKind};
use crate::script::command_text;

/// The commands of these changes, as far as the log still has the events since then.
pub(super) fn unfinished_changes(log: &RunLog) -> Vec<ReplayEvent> {
    let events = log.major_events_since(0);
    let known_from =
        events.first().filter(|_| events.len() == EVENTS_MAX).map(|event| event.time.as_nanos());
    let unfinished = |&TimedCommand { time_ns, ref command, .. }: &TimedCommand| {
        let later = &events[events.partition_point(|event| event.time.as_nanos() < time_ns)..];
        (known_from < Some(time_ns) && !is_completed(command, later))
            .then(|| ReplayEvent { time_ns, text: command_text(command, None) })
    };
    log.commands().iter().filter_map(unfinished).collect()
}

fn is_completed(command: &Command, later: &[Event]) -> bool {
    let mut later = later.iter().map(|event| &event.kind);
    match command {
        Command::Split { key, .. } => {
            later.any(|kind| matches!(kind, EventKind::SplitApplied { child, .. } if child.range.start == *key))
        }
        Command::Merge { shard, with } => later.any(|kind| {
            let EventKind::MergeApplied { merged, absorbed, .. } = kind else { return false };
            [merged, absorbed].iter().all(|it| [*shard, *with].contains(&it.shard))
        }),
        Command::Move { shard, voters, learners } => {
            let mut has_changed = false;
            later.filter(|kind| kind.shard() == Some(*shard)).any(|kind| match kind {
                EventKind::MembershipApplied { descriptor, .. } => {
                    has_changed = true;
                    let members = &descriptor.members;
                    members.len() == voters.len() + learners.len()
                        && members.iter().all(|m| if m.voter { voters } else { learners }.contains(&m.node))
                }
                // The shard was there already.
                EventKind::PlacementReached { .. } => !has_changed,
                _ => false,
            })
        }
        Command::Drain { node } => later.any(|kind| {
            matches!(kind, EventKind::NodeDrained { node: it } | EventKind::DrainEnded { node: it } if it == node)
        }),
        _ => true,
    }
}

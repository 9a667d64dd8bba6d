//! The section of a report about the system itself: its options, and what it did without a command.

use super::ReportSection;
use super::text::counted;
use crate::cluster::SimulatedCluster;
use crate::replay::BEHAVIOURS;
use crate::script::{changed_options, option_number};
use crate::words::list;

pub(super) fn section(run: &impl SimulatedCluster) -> Option<ReportSection> {
    let mut text = Vec::new();
    let (changed, view) = (changed_options(run.options()), run.view_with(false));
    let options: Vec<String> =
        changed.iter().map(|(name, value)| format!("{name} = {value}")).collect();
    if !options.is_empty() {
        text.push(format!("Options that differ from the default: {}.", options.join("; ")));
    }
    let names = changed.into_iter().map(|(name, _)| name);
    let kept: Vec<String> = names.filter(|name| !BEHAVIOURS.contains(&&**name)).collect();
    if !kept.is_empty() {
        text.push(format!("The search for causes does not test the option {}.", list(&kept, "or")));
    }
    let work = &run.history().work;
    let counts = [
        (work.campaigns, "election campaign"),
        (work.transfers, "leader transfer"),
        (work.balancer_moves, "balancer order"),
    ];
    let counts = counts.into_iter().filter(|(count, _)| *count > 0);
    let counts: Vec<String> = counts.map(|(count, noun)| counted(count, noun)).collect();
    if !counts.is_empty() {
        text.push(format!("The whole run had {}.", list(&counts, "and")));
    }
    let repeated = work.snapshots.iter().filter(|(_, count)| **count > 1);
    text.extend(repeated.map(|(node, count)| format!("{node} installed {count} snapshots.")));
    if let Some(capacity @ 1..) = option_number(run.options(), "node_capacity") {
        let busy =
            view.nodes.iter().filter(|node| u64::from(node.ops_per_second) * 100 >= capacity * 95);
        text.extend(busy.map(|node| {
            format!("At the end, {} works at its capacity of {capacity} requests/s.", node.name)
        }));
    }
    let note = &view.placement_note;
    text.extend((!note.is_empty()).then(|| format!("Placement at the end: {note}.")));
    let heading = "The system".into();
    (!text.is_empty()).then(|| ReportSection { heading, text, ..ReportSection::default() })
}

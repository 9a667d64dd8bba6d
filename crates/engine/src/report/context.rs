//! The section of a report about the system itself: its options, and what it did without a command.

use super::ReportSection;
use super::facts::counted;
use crate::cluster::SimulatedCluster;
use crate::replay::BEHAVIOURS;
use crate::script::{changed_options, option_text};
use crate::statements::list;

pub(super) fn section(run: &impl SimulatedCluster) -> Option<ReportSection> {
    let mut text = Vec::new();
    let options = changed_options(run.options()).into_iter();
    let options: Vec<String> = options.map(|(name, value)| format!("{name} = {value}")).collect();
    if !options.is_empty() {
        text.push(format!("Options that differ from the default: {}.", options.join("; ")));
    }
    let kept = changed_options(run.options()).into_iter().map(|(name, _)| name);
    let kept: Vec<String> =
        kept.filter(|name| name != "seed" && !BEHAVIOURS.contains(&&**name)).collect();
    if !kept.is_empty() {
        text.push(format!("The search for causes does not test {}.", list(&kept, "or")));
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
    let capacity = option_text(run.options(), "node_capacity").and_then(|text| text.parse().ok());
    if let Some(capacity @ 1_u64..) = capacity {
        let nodes = run.view_with(false).nodes.into_iter();
        let busy = nodes.filter(|node| u64::from(node.ops_per_second) * 100 >= capacity * 95);
        text.extend(busy.map(|node| {
            format!("At the end, {} works at its capacity of {capacity} requests/s.", node.name)
        }));
    }
    let note = run.view_with(false).placement_note;
    text.extend((!note.is_empty()).then(|| format!("Placement at the end: {note}.")));
    let heading = "The system".into();
    (!text.is_empty()).then(|| ReportSection { heading, text, ..ReportSection::default() })
}

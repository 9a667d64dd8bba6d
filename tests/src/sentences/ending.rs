//! Checks the conclusion of the four phases, once the page shows its figures: who gets the requests.

use std::collections::BTreeMap;

use shardscope_sim::Simulation;
use shardscope_sim::view::View;

use super::ledger::{Answered, Ledger};
use super::steps::nodes_in;

const SECOND_NS: u64 = 1_000_000_000;

/// Why the conclusion is false; `None` if it is true.
pub(crate) fn fault(text: &str, run: &Simulation, ledger: &Ledger) -> Option<String> {
    let view = run.view_with(false);
    let usual = ledger.answered.iter().filter(|it| it.from > ledger.filled);
    let last_second = usual.clone().filter(|it| it.to.as_nanos() + SECOND_NS >= view.time_ns);
    let of_cut = |node| percent_per_client(usual.clone(), node, &view);
    if text.contains("most of the requests") {
        let node = nodes_in(text).last()?;
        let (led, all) =
            (last_second.clone().filter(|it| leads(node, it, &view)).count(), last_second.count());
        // The sentence blames the cut, so it must hold without any fault.
        (of_cut(node) <= 66 || 2 * led <= all).then(|| {
            format!("the cut gives it {} %, and it has served {led} of {all}", of_cut(node))
        })
    } else if text.contains("share") {
        nodes_in(text)
            .find(|it| of_cut(*it) >= 75)
            .map(|it| format!("the cut gives n{it} {} %", of_cut(it)))
    } else {
        None
    }
}

fn leads(node: u16, operation: &Answered, view: &View) -> bool {
    view.shards
        .iter()
        .any(|it| it.leader == Some(node) && (it.first..=it.last).contains(&operation.key))
}

/// The mean share of a client's requests that are for the keys of a node. An outage changes how many requests a client
/// sends, but not its keys.
fn percent_per_client<'a>(all: impl Iterator<Item = &'a Answered>, node: u16, view: &View) -> u64 {
    let mut counts = BTreeMap::<_, (u64, u64)>::new();
    for operation in all {
        let (led, all) = counts.entry(operation.client).or_default();
        (*led, *all) = (*led + u64::from(leads(node, operation, view)), *all + 1);
    }
    counts.values().map(|(led, all)| led * 100 / all).sum::<u64>() / (counts.len() as u64).max(1)
}

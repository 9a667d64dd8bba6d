//! Finds the problems of whole processes: in their folders, their disks and their options.

use std::collections::BTreeMap;

use shardscope_core::traffic::Endpoint;

use crate::frame::inspection::Inspection;
use crate::histories;

/// The answers of the cluster's processes.
pub(super) type Inspections = BTreeMap<Endpoint, Inspection>;

const CHOOSE_HISTORY: &str = "\
Nothing was deleted, but you must choose which folders the cluster continues with. Stop all processes, save those
folders with `backup FILE --from-folders FOLDER...`, and make a new cluster with `create FOLDER --from FILE`.
Or move placement's folder and the unwanted ones aside, run `accept-old-data` on the rest, and start all processes.";

const REPLACE_FOLDER: &str = "\
The other nodes serve all keys. Move the folder of each node that has stopped serving aside, and start that node with an
empty one. `backup FILE --from-folders FOLDER` can save what is in the old folder.";

const WITHOUT_MAJORITY: &str = "\
If a shard's majority is lost for good, stop all processes, save what is left with
`backup FILE --from-folders FOLDER...`, and make a new cluster with `create FOLDER --from FILE`.";

pub(super) fn problems(all: &Inspections) -> Vec<String> {
    let (sides, mut problems) = (sides(all), Vec::new());
    if !sides.is_empty() {
        problems
            .push(format!("one history of the cluster is on {}", sides.join(" and another on ")));
    }
    for (process, inspection) in all {
        if let Some(free) = inspection.scarce_bytes {
            problems.push(format!(
                "the disk of {process} is nearly full: {} MB are free",
                free / 1_000_000
            ));
        }
        let Endpoint::Node(node) = process else { continue };
        let unaware = all.iter().filter(|(_, other)| other.known_nodes < node.0);
        let unaware: Vec<_> = unaware.map(|(other, _)| other.to_string()).collect();
        if !unaware.is_empty() {
            problems.push(format!(
                "{node} is unknown to {}: stop {node} until all processes have its address in --peers",
                unaware.join(", ")
            ));
        }
    }
    problems
}

/// What to do if the cluster cannot recover by itself.
pub(super) fn advice(all: &Inspections, has_dead_keys: bool) -> Option<&'static str> {
    match (all.values().any(|it| it.greeting.is_halted), has_dead_keys) {
        _ if !sides(all).is_empty() => Some(CHOOSE_HISTORY),
        (true, true) => Some(CHOOSE_HISTORY),
        (true, false) => Some(REPLACE_FOLDER),
        (false, true) => Some(WITHOUT_MAJORITY),
        (false, false) => None,
    }
}

fn sides(all: &Inspections) -> Vec<String> {
    histories::sides(
        &all.iter().map(|(process, it)| (process, &it.greeting.history)).collect::<Vec<_>>(),
    )
}

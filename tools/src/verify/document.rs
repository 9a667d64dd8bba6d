//! Writes `docs/verification.md`: the properties, the planted bugs that they detect, and how much was run.

use super::properties::Property;
use super::search::{Detection, PlantSearch};
use super::{CleanRuns, Cli, DocumentData, kinds};
use crate::date;

/// The whole document.
pub(super) fn text(data: &DocumentData<'_>, cli: &Cli) -> String {
    let Cli { seeds, minutes, seconds, .. } = cli;
    let detected = data.searches.iter().filter(|search| search.detection.is_some()).count();
    format!(
        "# Verification\n\n\
         The swarm injects random faults, and checks {} properties against the events of each run. Planted bugs show that these checks work:\n\n\
         ```sh\n\
         cargo xtask swarm --list-plants   # describes each bug\n\
         cargo xtask verify                # searches for each bug, and writes this page\n\
         ```\n\n\
         On {}, it detected {detected} of {} bugs. A search runs up to {seeds} seeds for up to {minutes} minutes, with {seconds} virtual\n\
         seconds of faults in each. [`seeds.txt`](../tools/src/verify/seeds.txt) has the seed and the options of each detection.\n\
         Except for those of the [lessons](lessons.md), only the cargo feature `plants` compiles the bugs.\n\n\
         {}\n{}\n\n\
         Each id links to its checker, which gives the exact rule and its source. *Checks* counts its comparisons in those {} runs.\n\n{}",
        data.properties.len(),
        date::today(),
        data.searches.len(),
        clean_runs(data.clean),
        lease_reads(data.lease_reads),
        data.clean.seeds,
        table(data),
    )
}

fn clean_runs(CleanRuns { batch, seeds }: &CleanRuns) -> String {
    let (safety, liveness, crashes) = kinds(batch);
    format!(
        "Without a planted bug, {seeds} runs in all modes acknowledged {} operations in {} virtual seconds, with {safety} violations,\n\
         {liveness} failures to recover and {crashes} panics.",
        batch.coverage.operations(),
        batch.virtual_ns / 1_000_000_000
    )
}

fn lease_reads((tried, detection): &(u64, Option<Detection>)) -> String {
    match detection {
        None => format!("With `--lease-reads`, {tried} more seeds found no violation."),
        Some(Detection { seed, verdict, .. }) => {
            format!("With `--lease-reads`, seed {seed} failed: {verdict}")
        }
    }
}

fn table(&DocumentData { searches, clean, properties, .. }: &DocumentData<'_>) -> String {
    let mut text = String::from("| property | checks | detects |\n|---|---:|---|\n");
    for Property { id, name, file } in properties {
        let checks = clean
            .batch
            .coverage
            .properties()
            .find(|(of, _)| of == id)
            .map_or(0, |(_, count)| count);
        let bugs = names(searches, |found| {
            found.is_some_and(|found| found.violated.contains(&id.as_str()))
        });
        text += &format!("| [{id}](../{file}) {name} | {checks} | {bugs} |\n");
    }
    let others = names(searches, |found| found.is_some_and(|found| found.violated.is_empty()));
    text += &format!("| the cluster recovers, and nothing panics | | {others} |\n");
    let missed = names(searches, |found| found.is_none());
    if missed.is_empty() { text } else { format!("{text}\nNot detected: {missed}.\n") }
}

fn names(searches: &[PlantSearch], is_wanted: impl Fn(Option<&Detection>) -> bool) -> String {
    let wanted = searches.iter().filter(|search| is_wanted(search.detection.as_ref()));
    wanted.map(|search| search.plant.name()).collect::<Vec<_>>().join(", ")
}

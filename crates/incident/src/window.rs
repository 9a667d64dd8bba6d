//! Chooses the interval to analyse: the longest one in which no recording has a gap.
//!
//! Missing records would look like a frozen process, a cut link or an outage. They are missing if a file is damaged, or
//! if its oldest states are overwritten. A fault that began before the interval is shown from the interval's start. A
//! single missing record is tolerated, but can move the start or the end of a fault to the next record.

use std::ops::RangeInclusive;

use openraft_recorder::{Kind, Record, Timestamp};

use crate::clocks::Clocks;
use crate::sources::{Source, Sources};

/// Removes all records outside that interval, as if the files had been started later and copied earlier. Returns notes
/// for the report.
///
/// # Errors
/// If there is no such time.
pub(crate) fn cut(sources: &mut Sources, clocks: &Clocks) -> Result<Vec<String>, String> {
    if sources.all.iter().all(|source| source.recording.gaps.is_empty()) {
        return Ok(Vec::new());
    }
    // A gap at the beginning only means that the ring is full.
    let is_damaged = |source: &&Source| {
        source.recording.gaps.iter().any(|gap| gap.from.is_some() || gap.to.is_none())
    };
    let damaged: Vec<String> =
        sources.all.iter().filter(is_damaged).map(|source| source.node.to_string()).collect();
    let damage = match &damaged[..] {
        [] => None,
        [one] => Some(format!("the recording of {one} is damaged")),
        more => Some(format!("the recordings of {} are damaged", more.join(", "))),
    };
    let advice = "leave damaged files out to see all that the others have";
    let Some(window) = longest_without_gaps(sources, clocks) else {
        return Err(format!("{}: {advice}", damage.as_deref().unwrap_or("too much is missing")));
    };
    let mut notes = vec![damage.map_or_else(
        || {
            "older records are overwritten, so only the interval that all files cover is shown"
                .into()
        },
        |damage| format!("{damage}, so only the longest time without a gap is shown; {advice}"),
    )];
    sources.all.retain_mut(|source| {
        keep(source, &window, clocks);
        let is_empty = source.recording.records.is_empty();
        notes.extend(
            is_empty
                .then(|| format!("the file of {} has no records of this interval", source.node)),
        );
        !is_empty
    });
    Ok(notes)
}

fn longest_without_gaps(sources: &Sources, clocks: &Clocks) -> Option<RangeInclusive<u64>> {
    let spans = sources.spans();
    let spans = spans.iter().map(|(process, (first, last))| {
        (clocks.time(*process, *first), clocks.time(*process, *last))
    });
    let (first, last) = spans.reduce(|all, one| (all.0.min(one.0), all.1.max(one.1)))?;
    let mut gaps = vec![(last, last)];
    for Source { node, recording, .. } in &sources.all {
        let time = |at: Timestamp| clocks.time((*node, at.start), at.time_ns);
        gaps.extend(
            recording
                .gaps
                .iter()
                .map(|gap| (gap.from.map_or(first, time), gap.to.map_or(last, time))),
        );
    }
    gaps.sort_unstable();
    let (mut from, mut windows) = (first, Vec::new());
    for (begin, end) in gaps {
        windows.extend((from < begin).then_some(from..=begin));
        from = from.max(end);
    }
    windows.into_iter().max_by_key(|window| window.end() - window.start())
}

/// Keeps the records of a window. It begins with the last state and members before it, so a node that was down then is
/// shown as down.
fn keep(source: &mut Source, window: &RangeInclusive<u64>, clocks: &Clocks) {
    let time = |record: &Record| clocks.time((source.node, record.start), record.time_ns);
    let records = &mut source.recording.records;
    let last_before = |kinds: &[Kind]| {
        let before = records.iter().filter(|record| time(record) < *window.start());
        before
            .filter(|record| kinds.contains(&record.kind))
            .max_by_key(|record| time(record))
            .cloned()
    };
    let (state, members) =
        (last_before(&[Kind::State, Kind::Started]), last_before(&[Kind::Members]));
    records.retain(|record| window.contains(&time(record)));
    for record in records.iter_mut() {
        if record.ending().is_some_and(|ending| ending.took_ns > window.end() - time(record)) {
            record.forget_ending();
        }
    }
    let Some(state) = state else { return };
    let (start, time_ns) =
        (state.start, state.time_ns.saturating_add(window.start() - time(&state)));
    let first = members.into_iter().chain([state]);
    records.splice(..0, first.map(|record| Record { time_ns, start, ..record }));
}

//! The section of a report that compares what could have prevented a failure.

use super::facts::Facts;
use super::text::{counted, unfinished, with_remarks};
use super::{Prevention, ReportSection};
use crate::replay::{
    CauseSearch, ConfidenceInterval, Countermeasure, MeasuredReplay, Question, ReplaySummary,
    Symptom,
};
use crate::time_text::{seconds, span};
use crate::view::OUTAGE_MIN_NS;
use crate::words::list;
use shardscope_runtime::order::Order;

const NOTHING: &str = "None of these changes clearly helps.";

const HEADS: [&str; 10] = [
    "change",
    "median outage",
    "longest outage",
    "longest wait",
    "latency",
    "failed operations",
    "stale reads",
    "violations",
    "spurious elections",
    "cost",
];

/// The same seeds without and with a change.
struct BeforeAndAfter {
    measure: Countermeasure,
    before: Runs,
    after: Runs,
    /// Why the first seed that does not count could not finish its script.
    refusal: Option<String>,
}

/// The aggregated results of many replays.
struct Runs {
    /// The requested changes of shards that were not completed, and in how many runs.
    unfinished: Vec<(String, u32)>,
    summary: ReplaySummary,
    /// How many had a stale read.
    stale: u32,
    with_false_election: u32,
    /// The medians over all replays.
    latency_ns: Option<u64>,
    longest_wait_ns: Option<u64>,
    /// Every outage that did not end had lasted at least this long.
    open_ns: u64,
}

impl BeforeAndAfter {
    /// A seed counts only if no command was refused on either side.
    fn of(Prevention { measure, before, after }: &Prevention) -> Self {
        let pairs = before
            .iter()
            .zip(after)
            .filter(|(a, b)| !a.outcome.is_refused && !b.outcome.is_refused);
        let counted: (Vec<_>, Vec<_>) = pairs.unzip();
        let refused = u32::try_from(before.len() - counted.0.len()).unwrap_or(u32::MAX);
        Self {
            measure: measure.clone(),
            before: Runs::of(&counted.0, refused),
            after: Runs::of(&counted.1, refused),
            refusal: after.iter().chain(before).find_map(|one| Some(one.refusal()?.to_owned())),
        }
    }
}

impl Runs {
    fn of(replays: &[&MeasuredReplay], refused: u32) -> Self {
        let median = |of: fn(&&MeasuredReplay) -> Option<u64>| {
            let mut values: Vec<u64> = replays.iter().filter_map(of).collect();
            values.sort_unstable();
            values.get(values.len() / 2).copied()
        };
        let open = replays.iter().filter(|one| !one.outcome.is_recovered);
        Self {
            summary: ReplaySummary {
                refused,
                ..ReplaySummary::of(replays.iter().map(|one| &one.outcome))
            },
            unfinished: MeasuredReplay::unfinished(replays),
            stale: replays.iter().map(|one| u32::from(one.has_stale_read)).sum(),
            with_false_election: replays.iter().map(|one| u32::from(one.has_false_election)).sum(),
            latency_ns: median(|one| one.latency_ns),
            longest_wait_ns: median(|one| Some(one.longest_wait_ns)),
            open_ns: open.map(|one| one.outcome.outage_ns).min().unwrap_or(0),
        }
    }
}

/// The table of changes that were tried, the best first. Without a search for causes, it only compares them.
pub(super) fn section(
    tried: &[Prevention],
    search: Option<&CauseSearch>,
    facts: &Facts,
) -> Option<ReportSection> {
    let tried: Vec<BeforeAndAfter> = tried.iter().map(BeforeAndAfter::of).collect();
    let before = tried.iter().map(|one| &one.before).max_by_key(|before| before.summary.counted)?;
    let mut sorted: Vec<&BeforeAndAfter> = tried.iter().collect();
    let mut text = Vec::new();
    if search.is_some_and(CauseSearch::is_too_rare) {
        text.push("The failure is so rare that a row without it can be chance.".into());
    } else if let Some(symptom) = search.map(CauseSearch::symptom) {
        // A change proves little if most seeds cannot run with it.
        let helps = |one: &BeforeAndAfter| {
            2 * one.after.summary.counted > before.summary.counted && helps(symptom, one)
        };
        sorted.order_by_key(|one| if helps(one) { harm(symptom, &one.after) } else { u64::MAX });
        text = advice(symptom, &sorted[..sorted.partition_point(|one| helps(one))]);
        let unsure = sorted.iter().filter(|one| !helps(one) && seems_to_help(symptom, one));
        let unsure: Vec<String> = unsure.map(|one| format!("\"{}\"", one.measure.name)).collect();
        text.extend(
            (!unsure.is_empty()).then(|| {
                format!("There are too few runs to be sure about {}.", list(&unsure, "and"))
            }),
        );
    }
    let is_about_violation =
        search.is_some_and(|s| s.symptom() == Symptom::Failure(Question::Violation));
    if !is_about_violation && tried.iter().any(|one| one.after.summary.violated > one.after.stale) {
        text.push(
            "A violation need not be damage to data: it can also be a missed time limit.".into(),
        );
    }
    if !facts.slowdowns.is_empty() {
        text.push("The runs are not compared by throughput: a change that shortens waits or outages can leave it low.".into());
    }
    text.extend(sorted.iter().filter_map(|BeforeAndAfter { measure, after, refusal, .. }| {
        let seeds = counted(after.summary.refused.into(), "seed");
        Some(format!(
            "With \"{}\", the script stopped in {seeds}, first with this error: {}.",
            measure.name,
            refusal.as_ref()?
        ))
    }));
    if before.stale > 0 {
        text.push("Only quorum reads rule out stale reads. Other changes can hide them.".into());
    }
    text.push(format!(
        "Each row replays the whole script with the same {} seeds. Its counts are numbers of runs. A run's outage is its longest one. If it had no working leader for longer, \
         and no write was waiting for part of that time, that time counts instead. Wait and latency are medians of the runs; a run's latency is the median of all its operations. An election \
         is spurious if the leader was still accepting writes.",
        before.summary.counted + before.summary.refused
    ));
    let mut table = vec![HEADS.map(Into::into).into(), row("unchanged", before, "")];
    table.extend(sorted.iter().map(|BeforeAndAfter { measure, after, .. }| {
        let only = if measure.needs_planned_work() { " (only for planned work)" } else { "" };
        row(&(measure.name.clone() + only), after, &measure.cost)
    }));
    Some(ReportSection {
        heading: "What would have helped".into(),
        text,
        table,
        ..ReportSection::default()
    })
}

/// The severity of the symptom: a median time in nanoseconds, or a share of the runs in thousandths. A run counts with
/// its longest outage, not with the sum of its outages. For a slow operation it counts with the longest wait of a
/// client, never with its throughput.
fn harm(symptom: Symptom, runs: &Runs) -> u64 {
    match (failures(symptom, runs), symptom) {
        (Some(count), _) => u64::from(count) * 1_000 / u64::from(runs.summary.counted.max(1)),
        (None, Symptom::Failure(_)) => runs.summary.median_ns.unwrap_or(u64::MAX),
        (None, Symptom::SlowOperation { .. }) => runs.longest_wait_ns.unwrap_or(u64::MAX),
    }
}

/// How many runs have the symptom; `None` if its length matters instead.
fn failures(symptom: Symptom, runs: &Runs) -> Option<u32> {
    match symptom {
        Symptom::Failure(Question::Violation) => Some(runs.summary.violated),
        Symptom::Failure(Question::Unrecovered) => Some(runs.summary.unrecovered),
        Symptom::Failure(Question::FaultError) => Some(runs.summary.failed),
        Symptom::Failure(Question::Outage { .. }) | Symptom::SlowOperation { .. } => None,
    }
}

/// Whether a change removes more than a quarter of the harm, causes nothing worse, and does not get there by
/// dropping a requested split, move, merge or drain.
fn seems_to_help(symptom: Symptom, BeforeAndAfter { before, after, .. }: &BeforeAndAfter) -> bool {
    let is_safe = (after.summary.violated, after.summary.unrecovered)
        <= (before.summary.violated, before.summary.unrecovered);
    let does_less = after.unfinished.iter().any(|(command, count)| {
        let usual = before
            .unfinished
            .iter()
            .find(|(other, _)| other == command)
            .map_or(0, |(_, count)| *count);
        4 * count.saturating_sub(usual) > after.summary.counted
    });
    after.summary.counted > 0
        && is_safe
        && !does_less
        && harm(symptom, after) < harm(symptom, before) / 4 * 3
}

fn helps(symptom: Symptom, one @ BeforeAndAfter { before, after, .. }: &BeforeAndAfter) -> bool {
    // With few seeds, a small difference in failures can be random.
    let interval =
        |runs: &Runs| Some(ConfidenceInterval::of(failures(symptom, runs)?, runs.summary.counted));
    let is_clear =
        interval(after).zip(interval(before)).is_none_or(|(after, before)| after.high < before.low);
    is_clear && seems_to_help(symptom, one)
}

/// `helpful` has the best change first.
fn advice(symptom: Symptom, helpful: &[&BeforeAndAfter]) -> Vec<String> {
    let describe = |one: &BeforeAndAfter| {
        format!("\"{}\" helps most: {}.", one.measure.name, effect(symptom, one))
    };
    if symptom == Symptom::Failure(Question::Violation) {
        // A violation needs a certain order of events. A change that only alters the order hides it, but does not fix
        // it. Only quorum reads fix stale reads.
        let is_cure =
            |one: &&BeforeAndAfter| one.measure.prevents_stale_reads() && one.before.stale > 0;
        let (cures, others): (Vec<&BeforeAndAfter>, Vec<&BeforeAndAfter>) =
            helpful.iter().copied().partition(is_cure);
        let names: Vec<String> =
            others.iter().map(|one| format!("\"{}\"", one.measure.name)).collect();
        let rarer = (!names.is_empty()).then(|| {
            let names = list(&names, "or");
            format!("The violation is rarer with {names}. That can be a cure, but other timing can also hide a violation.")
        });
        let all: Vec<String> =
            cures.first().map(|one| describe(one)).into_iter().chain(rarer).collect();
        return if all.is_empty() { vec![NOTHING.into()] } else { all };
    }
    let always =
        helpful.iter().find(|one| !one.measure.needs_planned_work()).map(|one| describe(one));
    match helpful.first().filter(|best| best.measure.needs_planned_work()) {
        Some(best) => vec![
            format!("If the nodes were stopped on purpose, {}", describe(best)),
            format!(
                "Otherwise, {}",
                always.as_deref().unwrap_or("none of these changes clearly helps.")
            ),
        ],
        None => vec![always.unwrap_or_else(|| NOTHING.into())],
    }
}

fn effect(symptom: Symptom, BeforeAndAfter { before, after, .. }: &BeforeAndAfter) -> String {
    let all = after.summary.counted;
    let runs = |what: &str, count: fn(&ReplaySummary) -> u32| {
        let [after, before] = [after, before].map(|runs| count(&runs.summary));
        format!("{after} of {all} runs {what}, compared with {before} of {all} without it")
    };
    match symptom {
        Symptom::Failure(Question::Violation) => runs("violate a property", |runs| runs.violated),
        Symptom::Failure(Question::Unrecovered) => {
            runs("recover", |runs| runs.counted - runs.unrecovered)
        }
        Symptom::Failure(Question::FaultError) => {
            runs("have failed operations", |runs| runs.failed)
        }
        Symptom::Failure(Question::Outage { .. })
            if matches!(after.summary.median_ns, Some(1..OUTAGE_MIN_NS)) =>
        {
            let [after, before] =
                [time(after.summary.median_ns), outage(before.summary.median_ns, before)];
            format!("the median run has a pause of {after} instead of an outage of {before}")
        }
        Symptom::Failure(Question::Outage { .. }) if after.summary.median_ns == Some(0) => {
            runs("have no outage", |runs| runs.counted - runs.with_outage)
        }
        Symptom::Failure(Question::Outage { .. }) => {
            let [after, before] = [after, before].map(|runs| outage(runs.summary.median_ns, runs));
            format!("the median outage is {after} instead of {before}")
        }
        Symptom::SlowOperation { .. } => {
            format!(
                "the longest wait is {} instead of {}",
                time(after.longest_wait_ns),
                time(before.longest_wait_ns)
            )
        }
    }
}

fn time(ns: Option<u64>) -> String {
    ns.map_or("–".into(), span)
}

/// The length of an outage of these runs; `None` stands for one that did not end.
fn outage(ns: Option<u64>, runs: &Runs) -> String {
    match ns {
        None => format!("over {}", seconds(runs.open_ns, 0)),
        Some(0) => "none".into(),
        Some(ns @ ..OUTAGE_MIN_NS) => format!("a pause of {}", span(ns)),
        Some(ns) => span(ns),
    }
}

fn row(name: &str, runs: &Runs, cost: &str) -> Vec<String> {
    let refused = Some(runs.summary.refused).filter(|count| *count > 0);
    let refused = refused.map(|count| format!("{} not counted", counted(count.into(), "seed")));
    let remarks: Vec<String> = refused
        .into_iter()
        .chain(runs.unfinished.iter().map(|(command, count)| unfinished(command, *count)))
        .collect();
    let mut cells = vec![with_remarks(name, &remarks)];
    if runs.summary.counted > 0 {
        let longest = match runs.summary.unrecovered {
            0 => outage(runs.summary.longest_ns, runs),
            open => format!("{open} did not end within {}", seconds(runs.open_ns, 0)),
        };
        cells.extend([
            outage(runs.summary.median_ns, runs),
            longest,
            time(runs.longest_wait_ns),
            time(runs.latency_ns),
        ]);
        cells.extend(
            [runs.summary.failed, runs.stale, runs.summary.violated, runs.with_false_election]
                .map(|count| count.to_string()),
        );
    }
    cells.resize(HEADS.len() - 1, "–".into());
    cells.push(cost.into());
    cells
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replay::{ReplayEvent, ReplayOutcome};

    #[test]
    fn a_change_helps_only_if_it_helps_much_and_breaks_nothing() {
        let runs = |outage_ns, violations| {
            let outcome =
                ReplayOutcome { outage_ns, violations, is_recovered: true, ..Default::default() };
            vec![MeasuredReplay { outcome, ..Default::default() }]
        };
        let helps = |after| {
            let tried =
                Prevention { measure: Countermeasure::default(), before: runs(2_000, 0), after };
            helps(
                Symptom::Failure(Question::Outage { least_ns: 1_000 }),
                &BeforeAndAfter::of(&tried),
            )
        };
        assert!(helps(runs(1_000, 0)));
        assert!(!helps(runs(1_950, 0)));
        assert!(!helps(runs(1_000, 1)));
        let mut without_merge = runs(0, 0);
        without_merge[0]
            .outcome
            .events
            .push(ReplayEvent { time_ns: 0, text: "merge shard_a shard_b".into() });
        assert!(!helps(without_merge));
    }
}

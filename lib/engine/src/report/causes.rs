//! The section of a report that names what caused a failure.

use super::ReportSection;
use super::text::{unfinished, with_remarks};
use crate::replay::{CauseSearch, Question, Removal, ReplayCount, Subject, Symptom};
use crate::time_text::{clock, span};
use crate::words::list;

/// Describes a symptom as the object of "had".
fn outcome(symptom: Symptom) -> String {
    match symptom {
        Symptom::Failure(Question::Outage { least_ns }) => {
            format!("an outage of {} or longer", span(least_ns))
        }
        Symptom::Failure(Question::Unrecovered) => "an outage that outlasted the replay".into(),
        Symptom::Failure(Question::Violation) => "a violated property".into(),
        Symptom::SlowOperation { least_ns } => format!("a wait of {} or longer", span(least_ns)),
        Symptom::Failure(Question::FaultError) => "failed operations".into(),
    }
}

fn of(ReplayCount { matching, counted, .. }: ReplayCount) -> String {
    match counted {
        0 => "not known: another command is refused then".into(),
        _ => format!("{matching} of {counted}"),
    }
}

fn name(removal: &Removal) -> String {
    match removal.time_ns {
        0 => format!("\"{}\"", removal.text),
        ns => format!("\"{}\" at {}", removal.text, clock(ns)),
    }
}

fn names(removals: &[&Removal]) -> String {
    list(&removals.iter().copied().map(name).collect::<Vec<_>>(), "and")
}

/// Names the commands that were left out together.
fn group(removals: &[&Removal]) -> String {
    match removals.len() {
        0..=4 => names(removals),
        count => format!("the {count} commands that are not needed"),
    }
}

impl ReportSection {
    /// The section that names the commands and options without which a failure is rarer. If more than a quarter of the
    /// replays still fail without one, the section says that it "makes it more likely".
    #[must_use]
    pub fn of_causes(search: &CauseSearch) -> Self {
        let found = outcome(search.symptom());
        let all = match search.later.len() {
            0 => "With nothing left out",
            _ => "Faults after its end are left out everywhere. With all earlier ones",
        };
        let likely = match search.unchanged() {
            ReplayCount { counted: 0, .. } => {
                "With other seeds, a command of this run is refused.".into()
            }
            count => format!("{all}, {} seeds had {found}.", of(count)),
        };
        let (heading, likely) = ("The cause".into(), subject(search) + &likely + &method(search));
        if search.is_too_rare() {
            let text = vec![likely, "That is too few to show which commands matter.".into()];
            return Self { heading, text, ..Self::default() };
        }
        let mut table = vec![vec!["without".to_owned(), format!("seeds with {found}")]];
        let tried = search.removals().iter().filter(|tried| tried.replays.all > 0);
        table.extend(tried.map(|tried| {
            vec![name(&tried.removal), cell(search, &tried.removal.change, tried.replays)]
        }));
        let (others, replays) = search.without_others();
        if others.len() > 1 {
            table.push(vec![group(&others) + " together", of(replays)]);
        }
        Self { heading, text: vec![answer(search), likely], table, ..Self::default() }
    }
}

fn cell(search: &CauseSearch, change: &str, replays: ReplayCount) -> String {
    let missing = search.unfinished.iter().filter(|(with, ..)| with == change);
    with_remarks(
        &of(replays),
        &missing.map(|(_, command, runs)| unfinished(command, *runs)).collect::<Vec<_>>(),
    )
}

/// Sentences that say where a replay can differ from the listed commands, each with a leading space.
fn method(search: &CauseSearch) -> String {
    let quoted: Vec<String> = search.by_role.iter().map(|text| format!("\"{text}\"")).collect();
    let mut text = match quoted.len() {
        0 => String::new(),
        1..=4 => format!(
            " A replay aims {} at the node that has the same role there.",
            list(&quoted, "and")
        ),
        count => {
            format!(" A replay aims {count} commands at the node that has the same role there.")
        }
    };
    if search.awaits_events {
        text += " If the event of a \"when\" line does not happen in a replay, the script continues some seconds later.";
    }
    text
}

/// A sentence that names the failure under investigation, with a trailing space.
fn subject(search: &CauseSearch) -> String {
    let keys = search.subject.and_then(|subject| subject.keys);
    let keys =
        keys.map(|(first, last)| format!("Only keys {first}–{last} count. ")).unwrap_or_default();
    match (search.subject, search.symptom()) {
        (_, Symptom::SlowOperation { .. }) => "This is about the longest wait of a client. ".into(),
        (None, _) => String::new(),
        (Some(Subject { from_ns, .. }), Symptom::Failure(Question::Violation)) => {
            format!("This is about the violation at {}. ", clock(from_ns))
        }
        (Some(Subject { from_ns, is_inferred: true, .. }), _) => format!(
            "This is about the time without a working leader that began at {}. Here, such a time counts as an outage. {keys}",
            clock(from_ns)
        ),
        (Some(Subject { from_ns, .. }), _) => {
            format!("This is about the outage that began at {}. {keys}", clock(from_ns))
        }
    }
}

fn answer(search: &CauseSearch) -> String {
    let needed: Vec<&Removal> = search.causes().into_iter().map(|cause| &cause.removal).collect();
    // Without such a command, the failure is rarer, but still common.
    let is_partial =
        search.causes().iter().any(|cause| 4 * cause.replays.matching > cause.replays.counted);
    let (enough, untested) = (search.enough(), search.untestable());
    // The commands are in the order of their times.
    let (enough, later) =
        enough.split_at(enough.partition_point(|it| !search.is_during_outage(it)));
    let are_needed = match &needed[..] {
        [] if untested.is_empty() && !enough.is_empty() => {
            "No single command is needed: several can lead to such a failure.".into()
        }
        [] => String::new(),
        [only] if is_partial => format!("{} makes it more likely.", name(only)),
        _ if is_partial => format!("{} each make it more likely.", names(&needed)),
        [only] if enough == needed => format!("The cause is {}.", name(only)),
        [only] => format!("{} is needed.", name(only)),
        [_, _] => format!("{} are both needed.", names(&needed)),
        _ => format!("{} are all needed.", names(&needed)),
    };
    let are_enough = match enough {
        [] if later.is_empty() => "It also happens if all of these commands are left out.".into(),
        [] => "It begins even without these commands.".into(),
        _ if enough == needed => String::new(),
        _ if !needed.iter().all(|one| enough.contains(one)) => {
            let others = group(&search.without_others().0);
            format!("But without {others}, this is enough: {}.", names(enough))
        }
        _ if later.is_empty() => {
            format!("This is enough for {}: {}.", outcome(search.symptom()), names(enough))
        }
        _ => format!("This is enough to start it: {}.", names(enough)),
    };
    let prolong = match later {
        [] => String::new(),
        _ => format!("{} came later, and prolonged the outage.", names(later)),
    };
    let are_unknown = match &untested[..] {
        [] => String::new(),
        _ => format!(
            "Not tested, because other commands are refused then: without {}.",
            names(&untested)
        ),
    };
    let sentences =
        [are_needed, are_enough, prolong, are_unknown].into_iter().filter(|s| !s.is_empty());
    sentences.collect::<Vec<_>>().join(" ")
}

//! The section of a report that names the commands that caused a failure.

use super::ReportSection;
use crate::replay::{CauseSearch, Question, Removal, ReplayCount, Symptom};
use crate::statements::list;
use crate::time_text::{clock, span};

/// A symptom, as it follows "had".
fn outcome(symptom: Symptom) -> String {
    match symptom {
        Symptom::Failure(Question::Outage { least_ns }) => {
            format!("an outage of {} or longer", span(least_ns))
        }
        Symptom::Failure(Question::Unrecovered) => "an outage that did not end".into(),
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
    format!("\"{}\" at {}", removal.text, clock(removal.time_ns))
}

fn names(removals: &[&Removal]) -> String {
    list(&removals.iter().copied().map(name).collect::<Vec<_>>(), "and")
}

/// The commands without which the failure stays away.
pub(super) fn section(search: &CauseSearch) -> ReportSection {
    let found = outcome(search.symptom());
    let likely = match search.unchanged() {
        ReplayCount { counted: 0, .. } => {
            "With other seeds, a command of this run is refused.".into()
        }
        count => format!(
            "The same commands were run again with other seeds: {} runs had {found}.",
            of(count)
        ),
    };
    let heading = "The cause".into();
    if search.is_too_rare() {
        let text = vec![likely, "So leaving out commands cannot show which of them matter.".into()];
        return ReportSection { heading, text, ..ReportSection::default() };
    }
    let mut table = vec![vec!["without".to_owned(), format!("runs with {found}")]];
    table.extend(
        search.removals().iter().map(|tried| vec![name(&tried.removal), of(tried.replays)]),
    );
    ReportSection { heading, text: vec![answer(search), likely], table, ..ReportSection::default() }
}

fn answer(search: &CauseSearch) -> String {
    let needed: Vec<&Removal> = search.causes().into_iter().map(|cause| &cause.removal).collect();
    let enough = search.enough();
    match (&needed[..], &enough[..]) {
        ([], []) => {
            "None of these commands is the cause: it also happens without all of them.".into()
        }
        ([], _) => {
            format!("No single command is needed for it. This much is enough: {}.", names(&enough))
        }
        ([only], _) if enough == needed => format!("The cause is {}.", name(only)),
        _ if enough == needed => format!("It took {} together.", names(&needed)),
        _ if needed.iter().all(|one| enough.contains(one)) => {
            format!(
                "It took {}, and some of the others. This much is enough: {}.",
                names(&needed),
                names(&enough)
            )
        }
        (_, []) => format!(
            "In this run, it took {}. But it also happens in a run without any commands.",
            names(&needed)
        ),
        _ => format!(
            "In this run, it took {}. A run with nothing but {} fails in the same way.",
            names(&needed),
            names(&enough)
        ),
    }
}

//! Checks the parts of a lesson that need the options and the stops of their run.

use super::facts::{Known, figures_in};
use super::task::{Item, at, split_word};
use super::{Claim, Goal, LessonRun, Prose, Question, Section, Stop, Words};
use crate::error::ScriptError;
use crate::options::Options;
use crate::script::{Script, ScriptStep};

/// The page plays a lesson before it shows it, so a long one would keep its reader waiting.
pub(crate) const RUN_MAX_NS: u64 = 300_000_000_000;
pub(crate) const TOO_LONG: &str =
    "a run takes at most five minutes with the lines of a question, and so does a solution";

/// Checks the nodes, the claims and the duration of a run's commands and of its goal.
pub(super) fn check_run(run: &LessonRun, options: &Options) -> Result<(), ScriptError> {
    let script = Script::parse(&run.script)?;
    script.check(options)?;
    let end_ns = planned_ns(&script.steps, 0, RUN_MAX_NS)?;
    if run.has_random_logs
        && (options.voters < 3 || options.initial_shards > 1 || !options.given.is_empty())
    {
        let reason =
            "random logs need one shard with at least three voters, and no other given line";
        return Err(at(run.stops[0].line)(reason.into()));
    }
    let Some(Goal { items, dead_ends, solution, text_lines, .. }) = &run.goal else {
        return Ok(());
    };
    let stops = Known { stops: &run.stops, facts: &[] };
    for item in items.iter().chain(dead_ends) {
        Claim::parse(&item.claim, options, stops).map_err(at(item.line))?;
    }
    check_text_lines(text_lines, options, stops)?;
    let solution = Script::parse(solution)?;
    planned_ns(&solution.steps, end_ns, end_ns + RUN_MAX_NS)?;
    solution.check(options)
}

/// When these steps end at the earliest, if they begin at `from_ns`.
fn planned_ns(steps: &[ScriptStep], from_ns: u64, limit_ns: u64) -> Result<u64, ScriptError> {
    steps.iter().try_fold(from_ns, |ns, step| {
        let ns = step.at_ns.unwrap_or(0).max(ns) + step.after_ns;
        if ns > limit_ns { Err(at(step.line)(TOO_LONG.into())) } else { Ok(ns) }
    })
}

/// Refuses a claim among the words that a reader sees: its author has meant it to decide something.
fn check_text_lines(
    lines: &[(u32, String)],
    options: &Options,
    known: Known<'_>,
) -> Result<(), ScriptError> {
    let is_claim = |text: &str| {
        let (word, rest) = split_word(text);
        word.eq_ignore_ascii_case("if")
            && Claim::parse(rest.trim_end_matches('.'), options, known).is_ok()
    };
    let reason = "this claim belongs to no answer: begin each answer with \"- \", and join two \
                  claims on one line with \"and\"";
    lines.iter().find(|it| is_claim(&it.1)).map_or(Ok(()), |it| Err(at(it.0)(reason.into())))
}

/// Gives a section's words to its stop, and checks its question.
pub(super) fn complete(
    section: &mut Section,
    run: &mut LessonRun,
    about: &str,
    options: &Options,
    is_homework: bool,
) -> Result<(), ScriptError> {
    let Some(index) = section.stop else { return Ok(()) };
    if section.is_stop {
        let details = Prose::caption(&section.body);
        let details = if details.is_empty() { about } else { details.trim() }.into();
        run.stops[index].words = Words::Own { text: Prose::caption(&section.heading), details };
    }
    let Some(question) = &mut section.question else { return Ok(()) };
    let stops = &run.stops;
    let deciding = match question.stop_name.as_str() {
        "" if question.script.is_empty() => Some((index + 1).min(stops.len() - 1)),
        "" => Some(index),
        id => (index..stops.len()).find(|at| stops[*at].id == id),
    };
    let missing = format!("no stop \"{}\" follows in this run", question.stop_name);
    question.deciding = deciding.ok_or_else(|| at(question.line)(missing))?;
    check_audience(question, is_homework)?;
    check_question(question, index, run, options)
}

fn check_audience(question: &Question, is_homework: bool) -> Result<(), ScriptError> {
    if question.takes_several && !is_homework {
        return Err(at(question.line)("only homework takes several answers".into()));
    }
    let answers = question.answers.iter().map(|it| (it.text_line, &it.text));
    let mut shown = [(question.line + 1, &question.text)].into_iter().chain(answers);
    let has_note = |text: &str| {
        let is_comment = |rest: &str| !rest.starts_with(|it: char| it.is_ascii_digit());
        text.to_lowercase().starts_with("[x]") || text.split(" #").skip(1).any(is_comment)
    };
    let reason =
        "students would see this [x], or the text after #: write a comment on a line of its own";
    let commented = shown.find(|it| is_homework && has_note(it.1));
    commented.map_or(Ok(()), |it| Err(at(it.0)(reason.into())))
}

/// `asked` is the index of the stop above the question.
fn check_question(
    question: &Question,
    asked: usize,
    run: &LessonRun,
    options: &Options,
) -> Result<(), ScriptError> {
    let Question { line, text, deciding, script, answers, text_lines, .. } = question;
    let (before, after) = (known(&run.stops, Some(asked)), known(&run.stops, Some(*deciding)));
    let what_if = Script::parse(script)?;
    what_if.check(options)?;
    let mut steps = Script::parse(&run.script)?.steps;
    steps.retain(|it| run.stops.get(deciding + 1).is_none_or(|next| it.line < next.line));
    steps.extend(what_if.steps);
    planned_ns(&steps, 0, RUN_MAX_NS)?;
    let check_figures = |text: &str, known: Known<'_>| {
        figures_in(text).try_for_each(|name| known.figure(name).map(drop))
    };
    check_figures(text, before).map_err(at(*line))?;
    check_text_lines(text_lines, options, after)?;
    for Item { line, text, claim, reason, .. } in answers {
        check_figures(text, before).and(check_figures(reason, after)).map_err(at(*line))?;
        // The students' copy has no claims.
        if !claim.is_empty() {
            Claim::parse(claim, options, after).map_err(at(*line))?;
        }
    }
    Ok(())
}

pub(super) fn known(stops: &[Stop], last: Option<usize>) -> Known<'_> {
    Known { stops: &stops[..last.map_or(0, |it| it + 1)], facts: &[] }
}

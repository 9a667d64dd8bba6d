//! What an answer says about a run, such as `reads 20` or `leader n2 and not n3 has entry 2`.

use super::cue::{find, node};
use super::facts::{Facts, Known};
use crate::view::OUTAGE_MIN_NS;
use shardscope_core::event::EventKind;
use shardscope_core::operation::Answer;

/// Whether a claim holds at the last of the known stops.
///
/// # Errors
/// Says how to write a claim, if this is none. That does not depend on the facts.
pub(crate) fn holds(claim: &str, known: Known<'_>) -> Result<bool, String> {
    let facts = known.at(None)?;
    claim.to_lowercase().split(" and ").try_fold(true, |all, part| {
        let one = match &part.split_whitespace().collect::<Vec<_>>()[..] {
            ["not", words @ ..] => !holds_one(words, &facts, known)?,
            words => holds_one(words, &facts, known)?,
        };
        Ok(all && one)
    })
}

fn holds_one(words: &[&str], facts: &Facts, known: Known<'_>) -> Result<bool, String> {
    let answer = facts.request.and_then(|it| it.answer);
    let is_written = matches!(answer, Some(Answer::Written(_)));
    let is_late = facts.request.is_some_and(|it| it.took_ns >= OUTAGE_MIN_NS);
    let compare = |way, figure, limit| if way == "above" { figure > limit } else { figure < limit };
    Ok(match *words {
        ["reads", "nothing"] => answer == Some(Answer::Value(None)),
        ["reads", value] => answer == Some(Answer::Value(Some(number(value)?))),
        ["no", "answer"] => answer.is_none(),
        ["written", "at", "once"] => is_written && !is_late,
        ["written", "late"] => is_written && is_late,
        ["no", "leader"] => facts.leaders.is_empty(),
        [count, "leader" | "leaders"] => facts.leaders.len() as u64 == number(count)?,
        [name, verb @ ("accepts" | "refuses")] => {
            facts.answers.get(&node(name)?) == Some(&(verb == "accepts"))
        }
        [name, "has", "entry", index, ref of @ ..] if matches!(of, [] | ["of", "term", _]) => {
            let nodes = if name == "leader" { facts.leaders.clone() } else { vec![node(name)?] };
            let (index, term) = (number(index)?, of.last().copied().map(number).transpose()?);
            let mut there = facts.entries.iter().filter(|it| nodes.contains(&it.0));
            there.any(|it| it.1 == index && term.is_none_or(|term| it.2 == term))
        }
        ["leader" | "leaders", ref names @ ..] if !names.is_empty() => {
            let nodes = names.iter().copied().map(node).collect::<Result<Vec<_>, _>>()?;
            nodes.len() == facts.leaders.len() && facts.leaders.iter().all(|it| nodes.contains(it))
        }
        ["happened", name, ref on @ ..] if matches!(on, [] | ["on", _]) => {
            let name = find(EventKind::NAMES, name)
                .ok_or_else(|| format!("there is no event \"{name}\""))?;
            let on = on.last().copied().map(node).transpose()?;
            facts.events.iter().any(|it| it.0 == name && (on.is_none() || it.1 == on))
        }
        ["writable"] => facts.is_writable,
        ["rate", way @ ("above" | "below"), limit] => compare(way, facts.rate, number(limit)?),
        ["rate", way @ ("above" | "below"), percent, "%", "of", stop] => {
            let before = known.at(Some(stop))?.rate;
            compare(way, facts.rate * 100, before.saturating_mul(number(percent)?))
        }
        ["latency", way @ ("above" | "below"), limit, "ms"] => {
            compare(way, facts.latency_ns(0), number(limit)?.saturating_mul(1_000_000))
        }
        _ => {
            return Err(format!(
                "\"{}\" is no claim; write, for example: reads 20, no answer, written at once, \
                 leader n2, n2 refuses, n3 has entry 2, or rate above 200",
                words.join(" ")
            ));
        }
    })
}

fn number(word: &str) -> Result<u64, String> {
    word.parse().map_err(|_| format!("\"{word}\" is not a number"))
}

//! What a file asks of its reader: the lines of an `ask` block, and those of a `goal` block.

use super::claim::number;
use super::cue::find;
use crate::command::Command;
use crate::error::ScriptError;

/// The keys 1 to 9 choose an answer.
const ANSWERS_MAX: usize = 9;
const ITEMS: &str = "each one is a line that begins with \"- \", and below it \"if\" and a claim, such as: if reads 20";
/// Commands that count as one tool, because each ends or extends the first.
const TOOLS: [&[&str]; 9] = [
    &["wall", "separate", "isolate", "heal", "heal_node", "heal_link"],
    &["crash", "restart"],
    &["pause", "resume"],
    &["cut", "heal_link"],
    &["hold", "release"],
    &["hold_disk", "release_disk"],
    &["hold_apply", "release_apply"],
    &["cut_off", "reconnect"],
    &["drain", "undrain"],
];
/// These would change the task itself, so a goal allows them only by name.
const NO_TOOLS: [&str; 4] = ["load", "luck", "phase", "next_phase"];

/// An answer or a goal.
#[derive(Debug, Default)]
pub(crate) struct Item {
    pub(super) line: u32,
    pub(crate) text: String,
    /// What must hold if it is right, or met.
    pub(crate) claim: String,
    pub(crate) reason: String,
    /// The lines of that reason.
    pub(super) reason_lines: Vec<u32>,
}

#[derive(Debug, Default)]
pub(crate) struct Question {
    pub(crate) line: u32,
    pub(crate) text: String,
    /// The id of the stop at which the run decides.
    pub(crate) decided_at: String,
    /// Commands that a copy of the run gets after that stop, on the same lines as in the file.
    pub(crate) script: String,
    /// Whether the reader ticks all right answers.
    pub(crate) takes_several: bool,
    pub(crate) answers: Vec<Item>,
}

/// What the reader must bring about after the last stop of a run, and with which means.
#[derive(Debug, Default)]
pub(crate) struct Goal {
    pub(crate) line: u32,
    pub(crate) items: Vec<Item>,
    /// What the reader is told if an attempt has gone wrong for good.
    pub(crate) dead_ends: Vec<Item>,
    /// The names of the commands that the reader may give.
    pub(crate) tools: Vec<&'static str>,
    pub(crate) moves_max: Option<u64>,
    pub(crate) hint: String,
    /// A script that meets it, on the same lines as in the file; may be empty.
    pub(crate) solution: String,
}

pub(super) type Lines<'a> = [(u32, &'a str)];

impl Question {
    pub(super) fn parse(line: u32, id: &str, lines: &Lines<'_>) -> Result<Self, ScriptError> {
        let mut question = Self { line, decided_at: id.into(), ..Self::default() };
        for &(line, text) in lines {
            if let Some(command) = text.strip_prefix('>') {
                put_line(&mut question.script, line, command);
            } else if text.eq_ignore_ascii_case("several") {
                question.takes_several = true;
            } else if !add_to_items(&mut question.answers, line, text) {
                question.text += &format!(" {text}");
            }
        }
        check_items(&question.answers)?;
        if question.text.is_empty() || !(2..=ANSWERS_MAX).contains(&question.answers.len()) {
            return Err(at(line)(format!("a question has a text and 2 to 9 answers; {ITEMS}")));
        }
        Ok(question)
    }
}

impl Goal {
    pub(super) fn parse(line: u32, lines: &Lines<'_>) -> Result<Self, ScriptError> {
        let (mut goal, mut is_in_hint) = (Self { line, ..Self::default() }, false);
        let mut is_in_dead_end = false;
        for &(line, text) in lines {
            let (word, rest) = split_word(text);
            let word = word.trim_end_matches(':').to_lowercase();
            is_in_hint = word == "hint"
                || is_in_hint && !["tools", "moves", "-", "dead-end"].contains(&&*word);
            is_in_dead_end = word == "dead-end" || is_in_dead_end && word == "if";
            let items = if is_in_dead_end { &mut goal.dead_ends } else { &mut goal.items };
            match &*word {
                "hint" => goal.hint = rest.into(),
                _ if is_in_hint => goal.hint += &format!(" {text}"),
                "moves" => goal.moves_max = Some(number(rest).map_err(at(line))?),
                "tools" => goal.tools = tools(&rest.to_lowercase()).map_err(at(line))?,
                "dead-end" => items.push(Item { line, text: rest.into(), ..Item::default() }),
                _ if add_to_items(items, line, text)
                    && items.iter().all(|it| it.reason.is_empty()) => {}
                _ => {
                    return Err(at(line)(
                        "a line of a goal begins with -, if, tools, moves, hint or dead-end".into(),
                    ));
                }
            }
        }
        check_items(&goal.items).and(check_items(&goal.dead_ends))?;
        if goal.items.is_empty() {
            return Err(at(line)(format!("name at least one goal; {ITEMS}")));
        }
        if goal.tools.is_empty() {
            goal.tools.extend(Command::NAMES.iter().filter(|it| !NO_TOOLS.contains(it)));
        }
        Ok(goal)
    }
}

fn tools(text: &str) -> Result<Vec<&'static str>, String> {
    let mut all = Vec::new();
    for name in text.split([',', ' ']).filter(|it| !it.is_empty()) {
        match TOOLS.iter().find(|it| find(&it[..1], name).is_some()) {
            Some(group) => all.extend(*group),
            None => all.push(find(Command::NAMES, name).ok_or_else(|| {
                format!(
                    "\"{name}\" is no tool: write wall, or a command such as crash, elect or write"
                )
            })?),
        }
    }
    Ok(all)
}

/// Returns false for a line that comes before the first item.
fn add_to_items(items: &mut Vec<Item>, line: u32, text: &str) -> bool {
    match (split_word(text), items.last_mut()) {
        (("-" | "*" | "–" | "—" | "•", text), _) => {
            items.push(Item { line, text: text.into(), ..Item::default() });
        }
        (("if" | "If", claim), Some(item)) if item.claim.is_empty() => {
            (item.line, item.claim) = (line, claim.trim_end_matches('.').into());
        }
        (_, Some(item)) => {
            item.reason += &format!(" {text}");
            item.reason_lines.push(line);
        }
        (_, None) => return false,
    }
    true
}

fn check_items(items: &[Item]) -> Result<(), ScriptError> {
    let without_claim = items.iter().find(|it| it.claim.is_empty());
    without_claim.map_or(Ok(()), |it| Err(at(it.line)(format!("a claim is missing; {ITEMS}"))))
}

/// Appends `text` to a script, padded with empty lines so that it is on line number `line`.
pub(super) fn put_line(script: &mut String, line: u32, text: &str) {
    let missing = (line as usize - 1).saturating_sub(script.matches('\n').count());
    *script += &"\n".repeat(missing);
    *script += text;
}

pub(super) fn at(line: u32) -> impl Fn(String) -> ScriptError {
    move |reason| ScriptError { line, reason }
}

pub(super) fn split_word(text: &str) -> (&str, &str) {
    text.split_once(char::is_whitespace).map_or((text, ""), |(word, rest)| (word, rest.trim()))
}

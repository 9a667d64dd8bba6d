//! What a file asks of its reader: the lines of an `ask` block, and those of a `goal` block.

use super::claim::number;
use super::cue::find;
use super::digest_of;
use crate::command::Command;
use crate::error::ScriptError;
use crate::fault::Fault;
use crate::script::Script;
use shardscope_core::order::Order as _;

/// The keys 1 to 9 choose an answer.
const ANSWERS_MAX: usize = 9;
const ITEMS: &str = "each one is a line that begins with \"- \", and below it \"if\" and a claim, such as: if reads 20";
const BULLETS: [&str; 6] = ["-", "*", "+", "–", "—", "•"];
/// No sentence begins with these words in lower case, so below a claim they continue it.
const CLAIM_WORDS: [&str; 10] =
    ["if", "and", "or", "not", "then", "of", "on", "can", "be", "after"];
/// Commands that count as one tool, because each ends or extends the first. So do the two commands of a fault.
const TOOLS: [&[&str]; 4] = [
    &["wall", "separate", "isolate", "heal", "heal_node", "heal_link"],
    &["cut", "heal_link"],
    &["hold", "release"],
    &["drain", "undrain"],
];
/// These would change the task itself, so a goal allows them only by name.
const NO_TOOLS: [&str; 4] = ["load", "luck", "phase", "next_phase"];

/// An answer or a goal.
#[derive(Debug, Default)]
pub(crate) struct Item {
    /// The line of its claim.
    pub(crate) line: u32,
    pub(super) text_line: u32,
    pub(crate) text: String,
    /// What must hold if it is right, or met.
    pub(crate) claim: String,
    pub(crate) reason: String,
}

#[derive(Debug, Default)]
pub(crate) struct Question {
    pub(crate) line: u32,
    pub(crate) text: String,
    /// The word after `ask`; may be empty.
    pub(super) stop_name: String,
    /// The index of the stop at which the run decides.
    pub(crate) deciding: usize,
    /// Commands that a copy of the run gets after that stop, on the same lines as in the file.
    pub(crate) script: String,
    /// A short digest of those commands; empty without any. The students' copy has only this, as part of the task's identity.
    pub(super) premise: String,
    /// Whether the reader ticks all right answers.
    pub(crate) takes_several: bool,
    pub(crate) answers: Vec<Item>,
    /// The lines that were taken for words: of the question, of a wrapped answer, or of a reason.
    pub(super) text_lines: Vec<(u32, String)>,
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
    /// The same, as the file names them; empty if it does not.
    pub(super) tool_names: String,
    pub(crate) moves_max: Option<u64>,
    pub(crate) hint: String,
    /// A script that meets it, on the same lines as in the file; may be empty.
    pub(crate) solution: String,
    /// The further lines of the hint and of wrapped items.
    pub(super) text_lines: Vec<(u32, String)>,
}

pub(super) type Lines<'a> = [(u32, &'a str)];

impl Question {
    /// The students' copy of a homework has no claims.
    pub(super) fn parse(
        line: u32,
        stop_name: &str,
        lines: &Lines<'_>,
        has_claims: bool,
    ) -> Result<Self, ScriptError> {
        let mut question = Self { line, stop_name: stop_name.into(), ..Self::default() };
        for (index, &(line, text)) in lines.iter().enumerate() {
            if let Some(premise) = text.strip_prefix('>').filter(|_| !has_claims) {
                question.premise = premise.trim().into();
            } else if let Some(command) = text.strip_prefix('>') {
                put_line(&mut question.script, line, command);
            } else if text.eq_ignore_ascii_case("several") {
                question.takes_several = true;
            } else {
                let next = lines.get(index + 1).map_or("", |it| it.1);
                match add_to_items(&mut question.answers, line, text, next).map_err(at(line))? {
                    Role::Item | Role::Claim => continue,
                    Role::Introduction if question.text.ends_with('?') && is_no_sentence(text) => {
                        let reason = "begin a command with >. Another line here is \"several\", or a sentence";
                        return Err(at(line)(reason.into()));
                    }
                    Role::Reason if text.ends_with('?') && lines[index - 1].0 + 1 < line => {
                        return Err(at(line)("each question needs an ask block of its own".into()));
                    }
                    Role::Introduction => append(&mut question.text, text),
                    Role::Wrapped | Role::Reason => {}
                }
                question.text_lines.push((line, text.into()));
            }
        }
        if has_claims {
            check_items(&question.answers)?;
            question.premise = premise_of(&question.script);
        }
        if question.text.is_empty() || !(2..=ANSWERS_MAX).contains(&question.answers.len()) {
            return Err(at(line)(format!("a question has a text and 2 to 9 answers; {ITEMS}")));
        }
        Ok(question)
    }

    /// The positions of its answers, in the order of their words. That order stays if the author swaps two.
    pub(crate) fn sorted(&self) -> Vec<usize> {
        let mut all: Vec<usize> = (0..self.answers.len()).collect();
        all.order_by_key(|at| self.answers[*at].text.clone());
        all
    }
}

impl Goal {
    pub(super) fn parse(line: u32, lines: &Lines<'_>) -> Result<Self, ScriptError> {
        let (mut goal, mut part) = (Self { line, ..Self::default() }, "-");
        for (index, &(line, text)) in lines.iter().enumerate() {
            let (word, rest) = split_word(text);
            let word = word.trim_end_matches(':').to_lowercase();
            let keyword = ["tools", "moves", "hint", "dead-end"].into_iter().find(|it| *it == word);
            part = keyword.unwrap_or(if BULLETS.contains(&&*word) { "-" } else { part });
            let (value, next) = (split_comment(rest).0, lines.get(index + 1).map_or("", |it| it.1));
            let items = if part == "dead-end" { &mut goal.dead_ends } else { &mut goal.items };
            match keyword {
                Some("moves") => goal.moves_max = Some(number(value).map_err(at(line))?),
                Some("tools") => {
                    goal.tool_names = value.to_lowercase();
                    goal.tools = tools(&goal.tool_names).map_err(at(line))?;
                }
                Some("hint") => append(&mut goal.hint, rest),
                Some(_) => items.push(Item::new(line, rest)),
                None if part == "hint" => {
                    append(&mut goal.hint, text);
                    goal.text_lines.push((line, text.into()));
                }
                None => match add_to_items(items, line, text, next).map_err(at(line))? {
                    Role::Item | Role::Claim => {}
                    Role::Wrapped => goal.text_lines.push((line, text.into())),
                    Role::Introduction | Role::Reason => {
                        let reason =
                            "a line of a goal begins with -, if, tools, moves, hint or dead-end";
                        return Err(at(line)(reason.into()));
                    }
                },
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

impl Item {
    fn new(line: u32, text: &str) -> Self {
        Self { line, text_line: line, text: text.into(), ..Self::default() }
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
    let rows = Fault::all_at(Default::default(), Default::default()).map(|fault| fault.row());
    for (inject, repair) in rows.filter_map(|row| row.inject.zip(row.repair)) {
        let (inject, repair) = (inject.command.name(), repair.command.name());
        if let Some(at) = all.iter().position(|it| *it == inject).filter(|_| !all.contains(&repair))
        {
            all.insert(at + 1, repair);
        }
    }
    Ok(all)
}

/// What a line is in a list of items.
enum Role {
    /// It comes before the first item.
    Introduction,
    Item,
    /// The rest of an item's words, above its claim.
    Wrapped,
    Claim,
    /// Words below the claim.
    Reason,
}

/// Refuses a line that could have two roles. `next` is the line after it.
fn add_to_items(items: &mut Vec<Item>, line: u32, text: &str, next: &str) -> Result<Role, String> {
    let (word, rest) = split_word(text);
    if BULLETS.contains(&word) {
        items.push(Item::new(line, rest));
        return Ok(Role::Item);
    }
    if word.starts_with('#') {
        return Err(
            "put a space after the # of a comment, or join this line to the one above".into()
        );
    }
    if BULLETS.iter().any(|it| word.starts_with(it)) && split_word(next).0 == "if" {
        return Err("put a space after the \"-\" of an answer or a goal".into());
    }
    let Some(item) = items.last_mut() else { return Ok(Role::Introduction) };
    if !item.claim.is_empty() {
        if item.reason.is_empty() && CLAIM_WORDS.contains(&word) {
            return Err("write the whole claim on one line, and join two claims with \"and\". \
                        A reason begins with a capital letter"
                .into());
        }
        append(&mut item.reason, text);
        Ok(Role::Reason)
    } else if word.eq_ignore_ascii_case("if") {
        (item.line, item.claim) = (line, split_comment(rest).0.trim_end_matches('.').into());
        Ok(Role::Claim)
    } else if text.starts_with(char::is_uppercase) {
        Err("if this continues the line above, join the two lines. A reason belongs below the claim"
            .into())
    } else {
        append(&mut item.text, text);
        Ok(Role::Wrapped)
    }
}

/// Whether a line begins in lower case, and not with the name of a node or a shard.
fn is_no_sentence(line: &str) -> bool {
    let word = split_word(line).0;
    word.starts_with(char::is_lowercase)
        && word.chars().all(|it| it.is_ascii_lowercase() || it == '_')
        && !word.starts_with("shard_")
}

fn premise_of(script: &str) -> String {
    let lines =
        script.lines().filter_map(|it| Script::bare_line(it).ok()).filter(|it| !it.is_empty());
    let text = lines.collect::<Vec<_>>().join(";").replace(' ', "_");
    if text.is_empty() { text } else { format!("{:05x}", digest_of(&text) % 1_000_003) }
}

fn append(text: &mut String, line: &str) {
    *text += if text.is_empty() { "" } else { " " };
    *text += line;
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

/// A line before its comment, and that comment.
pub(super) fn split_comment(text: &str) -> (&str, Option<&str>) {
    let start = [text.find('#'), text.find("//")].into_iter().flatten().min();
    (text[..start.unwrap_or(text.len())].trim(), start.map(|at| &text[at..]))
}

pub(super) fn split_word(text: &str) -> (&str, &str) {
    text.split_once(char::is_whitespace).map_or((text, ""), |(word, rest)| (word, rest.trim()))
}

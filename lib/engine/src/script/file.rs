//! A script as people save and share it: its commands, and the options that they depend on.
//!
//! ```text
//! option clients = 1
//! option read_policy = lease
//! option election_timeout_ms = 500, 2400
//! write 42 1
//! ```
//!
//! An option has the name of its field in the options of the application. Options that have their default value need no
//! line. The option `given` is a list of texts, and has a line for each: `given n1 log 1 1 2`.

use std::marker::PhantomData;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use super::{Script, words};
use crate::cluster::{Recording, RunOptions};
use crate::error::{Error, ScriptError};
use crate::typed_text::{shorten, to_plain};

/// The keywords that begin an option line.
const KEYWORDS: [&str; 3] = ["option", "options", GIVEN];
/// The option that describes the nodes at the start.
const GIVEN: &str = "given";
/// Options that list nodes.
const NODE_LISTS: [&str; 2] = ["client_homes", "far_nodes"];
/// For other options without a default, an error suggests the first of these values that fits.
const EXAMPLES: [&str; 4] = ["1, 1, 2, 2, 3", "0", "on", "[[1, 100], [101, 200]]"];
/// A scenario and its file are not written, because their captions would not fit another script.
const NOT_WRITTEN: [&str; 2] = ["scenario", "lesson"];

/// A script with the options that it depends on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScriptFile<O> {
    options: Vec<OptionLine>,
    /// The commands.
    pub script: Script,
    /// The options of the application, whose names the script can use.
    options_type: PhantomData<O>,
}

/// A line that sets an option.
#[derive(Clone, Debug, PartialEq, Eq)]
struct OptionLine {
    line: u32,
    name: String,
    /// As in the JSON form of the options.
    value: Value,
}

impl OptionLine {
    /// How an error names it, such as `clients` or `given n3`.
    fn label(&self) -> String {
        match self.value.as_str().filter(|_| self.name == GIVEN) {
            Some(text) => format!("{GIVEN} {}", text.split(' ').next().unwrap_or_default()),
            None => self.name.clone(),
        }
    }
}

/// Whether a text has the headings of Markdown, and this line of it begins like a sentence or a link.
fn is_prose(text: &str, line: u32) -> bool {
    let line = text.lines().nth(line as usize - 1).unwrap_or_default().trim();
    (text.starts_with("# ") || text.contains("\n## "))
        && (line.starts_with('[')
            || line.starts_with(char::is_uppercase) && line.split(' ').count() > 3)
}

impl<O: RunOptions> ScriptFile<O> {
    /// Parses a script.
    ///
    /// # Errors
    /// [`ScriptError`] names the first line with a mistake and says how to correct it.
    pub fn parse(text: &str) -> Result<Self, ScriptError> {
        super::check_size(text)?;
        let text = super::quoted_text::with_plain_line_ends(text);
        let mut options: Vec<OptionLine> = Vec::new();
        let mut mistake = None;
        // An empty line replaces each option, so that all other lines keep their numbers.
        let mut commands = String::with_capacity(text.len());
        for (line, raw) in (1..).zip(text.lines()) {
            match split_option(raw).filter(|_| mistake.is_none()) {
                Some((keyword, text)) => match parse_line::<O>(line, keyword, &text, &options) {
                    Ok(option) => options.push(option),
                    Err(reason) => mistake = Some(ScriptError { line, reason: shorten(&reason) }),
                },
                None => commands += raw,
            }
            commands.push('\n');
        }
        let script = Script::parse(&commands);
        match (script, mistake) {
            (Ok(script), None) => Ok(Self { options, script, options_type: PhantomData }),
            (Err(ScriptError { line, .. }), None) if is_prose(&text, line) => Err(ScriptError {
                line,
                reason: "this is not a command. A lesson needs a block that begins with ```run; in a script, a comment begins with #".into(),
            }),
            (Err(error), Some(mistake)) if error.line < mistake.line => Err(error),
            (_, Some(error)) | (Err(error), None) => Err(error),
        }
    }

    /// The options of a run that follows the script from its start: `options` with those that the
    /// script sets.
    ///
    /// # Errors
    /// [`ScriptError`] names the line of an option that is out of range, or of a node that the
    /// cluster does not have.
    pub fn options_from(&self, options: &O) -> Result<O, ScriptError> {
        let mut fields = fields_of(options);
        fields.extend(self.settings().map(|it| (it.name, it.value)));
        let changed = read_fields(&fields).and_then(|options: O| match options.validate() {
            Ok(()) => Ok(options),
            Err(Error::Options(reason)) => Err(reason),
            Err(other) => Err(other.to_string()),
        });
        let options = changed.map_err(|reason| {
            // The reason names the option that is out of range first.
            let place = |option: &&OptionLine| reason.find(&option.label()).unwrap_or(usize::MAX);
            let line = self.options.iter().min_by_key(place).map_or(1, |option| option.line);
            ScriptError { line, reason: shorten(&reason) }
        })?;
        self.script.check(&options)?;
        Ok(options)
    }

    /// Checks that the script can run in an existing run with these options.
    ///
    /// # Errors
    /// [`ScriptError`] names the first option that differs, or a node that the cluster does not have.
    pub fn check_run(&self, options: &O) -> Result<(), ScriptError> {
        let fields = fields_of(options);
        for OptionLine { line, name, value } in self.settings() {
            let mut changed = fields.clone();
            changed.insert(name.clone(), value.clone());
            if read_fields::<O>(&changed).as_ref() != Ok(options) {
                let own = option_text(options, &name).unwrap_or_else(|| "none".into());
                let needed = format_value(&name, &value);
                let reason = format!(
                    "the script needs {name} = {needed}, and this run has {own}: run the script from the \
                     start"
                );
                return Err(ScriptError { line, reason });
            }
        }
        self.script.check(options)
    }

    /// The options that the script sets. All lines with `given` together are one of them.
    fn settings(&self) -> impl Iterator<Item = OptionLine> {
        let given = || self.options.iter().filter(|it| it.name == GIVEN);
        let value = given().map(|it| it.value.clone()).collect();
        let joined = given().next().map(|first| OptionLine { value, ..first.clone() });
        self.options.iter().filter(|it| it.name != GIVEN).cloned().chain(joined)
    }

    /// Whether the script sets an option.
    pub(crate) fn has_options(&self) -> bool {
        !self.options.is_empty()
    }

    /// The text of a script, completed by lines for the `options` that differ from the default and
    /// that it does not set itself.
    ///
    /// # Errors
    /// See [`parse`](Self::parse).
    pub fn complete(text: &str, options: &O) -> Result<String, ScriptError> {
        let known = Self::parse(text)?.options;
        let is_new = |name: &str| !known.iter().any(|option| option.name == name);
        Ok(format_options(options, is_new) + text)
    }

    /// The title and the first caption of a script, or the title and the first paragraph of a lesson. Each may be empty.
    ///
    /// # Errors
    /// See [`parse`](Self::parse).
    #[doc(hidden)]
    pub fn title_and_caption(text: &str) -> Result<(String, String), ScriptError> {
        if let Some(lesson) = O::default().of_lesson(text).transpose()?.and_then(|it| it.scenario())
        {
            return Ok((lesson.title, lesson.about));
        }
        let script = Self::parse(text)?.script;
        Ok((
            script.title().unwrap_or_default().into(),
            script.first_caption().unwrap_or_default().into(),
        ))
    }

    /// The text of a script that repeats a run: its options, and its commands at the same times.
    #[must_use]
    pub fn format_recording(recording: &Recording<O>) -> String {
        Self::with_options(&recording.options, &Script::format_recording(recording))
    }

    /// A script with lines for the options of its run.
    pub(crate) fn with_options(options: &O, script: &str) -> String {
        format_options(options, |_| true) + script
    }
}

/// Lines for the options that differ from the default.
fn format_options<O: RunOptions>(options: &O, is_written: impl Fn(&str) -> bool) -> String {
    let written = differences(options).into_iter().filter(|(name, _)| is_written(name));
    let lines = |(name, value): (String, String)| match name.as_str() {
        GIVEN => value.split(", ").map(|node| format!("{GIVEN} {node}\n")).collect(),
        _ => format!("option {name} = {value}\n"),
    };
    written.map(lines).collect()
}

/// The name and the value of each option that differs from the default.
fn differences<O: RunOptions>(options: &O) -> Vec<(String, String)> {
    let (fields, defaults) = (fields_of(options), fields_of(&O::default()));
    let difference = |name: String| {
        let value = fields.get(&name).filter(|value| defaults.get(&name) != Some(*value))?;
        let value = format_value(&name, value);
        (!NOT_WRITTEN.contains(&name.as_str())).then_some((name, value))
    };
    names::<O>().into_iter().filter_map(difference).collect()
}

/// Likewise, without the seed and the planned faults.
pub(crate) fn changed_options(options: &impl RunOptions) -> Vec<(String, String)> {
    let mut all = differences(options);
    all.retain(|(name, _)| !["seed", "faults"].contains(&name.as_str()));
    all
}

/// The value of an option that is a number.
pub(crate) fn option_number(options: &impl RunOptions, name: &str) -> Option<u64> {
    option_text(options, name)?.parse().ok()
}

/// Refuses an option that does not exist, and names the closest one.
pub(crate) fn check_option_name<O: RunOptions>(name: &str) -> Result<(), String> {
    let names = names::<O>();
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    if names.contains(&name) {
        return Ok(());
    }
    let meant = words::closest(name, &names)
        .or_else(|| names.iter().find(|known| known.starts_with(name)).copied());
    Err(match meant {
        Some(meant) => format!("there is no option \"{name}\": did you mean \"{meant}\"?"),
        None => format!("there is no option \"{name}\"; the options are {}", names.join(", ")),
    })
}

/// The JSON form of the options, by name. Empty options are left out.
fn fields_of(options: &impl Serialize) -> Map<String, Value> {
    serde_json::to_value(options).and_then(serde_json::from_value).expect("options are a struct")
}

fn read_fields<O: DeserializeOwned>(fields: &Map<String, Value>) -> Result<O, String> {
    serde_json::from_value(Value::Object(fields.clone())).map_err(|error| error.to_string())
}

/// The names of all options, in their order.
fn names<O: DeserializeOwned>() -> Vec<String> {
    // Serde lists them in its error for an unknown one.
    let error =
        serde_json::from_str::<O>("{\"\":0}").map_or_else(|e| e.to_string(), |_| String::new());
    error.split('`').skip(3).step_by(2).map(Into::into).collect()
}

/// The value of an option in script syntax; `None` if it has no value.
pub(crate) fn option_text(options: &impl RunOptions, name: &str) -> Option<String> {
    let mut fields = fields_of(options);
    // The JSON form can leave these out.
    fields.extend(options.elections().iter().flat_map(fields_of));
    fields.get(name).map(|value| format_value(name, value))
}

/// The keyword and the text after it, if the line sets an option.
fn split_option(line: &str) -> Option<(&'static str, String)> {
    let line = to_plain(line).to_ascii_lowercase();
    let line = line.trim_start_matches(|c: char| c.is_whitespace() || c == '-');
    let end = line.find(|c: char| !c.is_alphabetic()).unwrap_or(line.len());
    let (keyword, rest) = line.split_at(end);
    let comment = [rest.find('#'), rest.find("//")].into_iter().flatten().min();
    let keyword = KEYWORDS.into_iter().find(|it| *it == keyword)?;
    Some((keyword, rest[..comment.unwrap_or(rest.len())].trim().into()))
}

fn parse_line<O: RunOptions>(
    line: u32,
    keyword: &str,
    text: &str,
    earlier: &[OptionLine],
) -> Result<OptionLine, String> {
    if keyword != GIVEN {
        return parse_option::<O>(line, text, earlier);
    }
    check_option_name::<O>(GIVEN).map_err(|_| "this application cannot start from given logs")?;
    let options: O = read_fields(&Map::from_iter([(GIVEN.into(), vec![text].into())]))?;
    // In its standard form, which begins with the node.
    let given =
        OptionLine { line, name: GIVEN.into(), value: fields_of(&options)[GIVEN][0].clone() };
    match earlier.iter().find(|other| other.label() == given.label()) {
        Some(other) => Err(format!("line {} begins with \"{}\" too", other.line, given.label())),
        None => Ok(given),
    }
}

fn parse_option<O: RunOptions>(
    line: u32,
    setting: &str,
    earlier: &[OptionLine],
) -> Result<OptionLine, String> {
    let is_name = |c: char| c.is_alphanumeric() || c == '_' || c == '-';
    let (name, rest) = setting.split_at(setting.find(|c| !is_name(c)).unwrap_or(setting.len()));
    let name = name.replace('-', "_");
    if name.is_empty() {
        return Err("the option is missing, for example: option clients = 1".into());
    }
    if NOT_WRITTEN.contains(&name.as_str()) {
        return Err("a script is a scenario of its own: remove this line".into());
    }
    check_option_name::<O>(&name)?;
    if name == GIVEN {
        return Err("write one line for each node, for example: given n1 log 1 1 2".into());
    }
    if let Some(other) = earlier.iter().find(|other| other.name == name) {
        return Err(format!("line {} sets {name} already", other.line));
    }
    let text = rest.trim_start_matches(|c: char| c.is_whitespace() || c == '=' || c == ':').trim();
    let value = parse_value::<O>(&name, text)?;
    Ok(OptionLine { line, name, value })
}

/// Reads a value as people write it: `lease`, `on`, `5 ms`, `500, 2400` or `[500, 2400]`, `n4, n5`.
pub(crate) fn parse_value<O: RunOptions>(name: &str, text: &str) -> Result<Value, String> {
    let example = || {
        let node_list = NODE_LISTS.contains(&name).then(|| "n4, n5".to_owned());
        let default = option_text(&O::default(), name).or(node_list);
        let is_valid = |text: &String| {
            let fields = |value| Map::from_iter([(name.to_owned(), value)]);
            possible_values(name, text)
                .into_iter()
                .any(|value| read_fields::<O>(&fields(value)).is_ok())
        };
        let example = default.or_else(|| EXAMPLES.map(String::from).into_iter().find(is_valid));
        example.map_or_else(String::new, |text| {
            format!("; write, for example: option {name} = {text}")
        })
    };
    if text.is_empty() {
        return Err(format!("{name} has no value{}", example()));
    }
    let (mut reason, mut own_reason) = (String::new(), None);
    for value in possible_values(name, text) {
        match read_fields::<O>(&Map::from_iter([(name.to_owned(), value.clone())])) {
            Ok(_) => return Ok(value),
            Err(error) if error.starts_with("unknown variant") => reason = error,
            Err(error) if value.is_string() && !error.starts_with("invalid ") => {
                own_reason = Some(error);
            }
            Err(_) => {}
        }
    }
    // Serde lists the words that it knows.
    let known = reason.split_once("expected ").map(|(_, known)| known);
    Err(match known {
        Some(known) => format!("{name} cannot be \"{text}\": write {}", known.replace('`', "\"")),
        None => own_reason
            .filter(|_| example().is_empty())
            .unwrap_or_else(|| format!("{name} cannot be \"{text}\"{}", example())),
    })
}

/// The values that a text can stand for, the likeliest first.
fn possible_values(name: &str, text: &str) -> Vec<Value> {
    if let Ok(list @ Value::Array(_)) = serde_json::from_str(text) {
        return vec![list];
    }
    let text = text.replace(" to ", " ").replace(['[', ']', '(', ')', ',', '"'], " ");
    let words: Vec<String> = words::split(&text);
    let is_unit = |word: &String| words::scale(word).is_some();
    // In `1 to 3 ms`, both are milliseconds.
    let unit = words.iter().rfind(|word| is_unit(word)).and_then(|unit| words::scale(unit));
    let mut values = Vec::new();
    for (at, word) in words.iter().enumerate().filter(|(_, word)| !is_unit(word)) {
        let own = words.get(at + 1).and_then(|next| words::scale(next)).or(unit);
        values.push(match own.map(|scale| words::nanoseconds(word, scale)) {
            Some(Ok(ns)) if name.ends_with("_ms") => (ns / 1_000_000).into(),
            Some(Ok(ns)) if name.ends_with("_ns") => ns.into(),
            Some(_) => Value::Null,
            None => parse_word(word),
        });
    }
    let switch = match text.trim() {
        "on" | "true" => Some(true),
        "off" | "false" => Some(false),
        _ => None,
    };
    let single = values.first().cloned().filter(|_| values.len() == 1);
    single.into_iter().chain(switch.map(Value::from)).chain([Value::Array(values)]).collect()
}

/// A number, the number of a node, or a word such as `read_index`.
fn parse_word(word: &str) -> Value {
    let node = || word.strip_prefix('n').and_then(|number| number.parse::<u64>().ok());
    word.parse().ok().or_else(node).map_or_else(|| word.into(), Value::from)
}

fn is_composite(value: &Value) -> bool {
    value.is_array() || value.is_object()
}

/// Writes a value so that [`parse_value`] reads it back.
fn format_value(name: &str, value: &Value) -> String {
    let is_time = name.ends_with("_ns");
    match value {
        Value::Bool(on) => if *on { "on" } else { "off" }.into(),
        Value::String(text) => text.clone(),
        Value::Array(list) if !list.is_empty() && !list.iter().any(is_composite) => {
            let parts: Vec<String> = list.iter().map(|value| format_value(name, value)).collect();
            parts.join(", ")
        }
        Value::Number(number) => match number.as_u64().unwrap_or_default() {
            0 => number.to_string(),
            node if NODE_LISTS.contains(&name) => format!("n{node}"),
            ns if is_time && ns % 1_000_000 == 0 => format!("{} ms", ns / 1_000_000),
            ns if is_time && ns % 1_000 == 0 => format!("{} us", ns / 1_000),
            _ => number.to_string(),
        },
        other => other.to_string(),
    }
}

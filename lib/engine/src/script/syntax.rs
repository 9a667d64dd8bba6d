//! How a command is written in a script: common commands by position, such as `crash n1`, and any
//! command by field names, such as `slow_link from=n1 to=n2 by_ns=5ms`.
//!
//! Both go through the command's JSON form, so a new command can be written here at once, and serde
//! reports missing fields.

use serde_json::{Map, Value, json};

use super::words::{self, closest, is_time};
use super::{MessageMatcher, quoted_text};
use crate::command::Command;
use crate::id::{ClientId, NodeId, ShardId};
use crate::traffic::{Endpoint, MessageKind};

/// The type of a field that is written by position.
#[derive(Clone, Copy)]
enum FieldType {
    /// `n1`.
    Node,
    /// `shard_a`.
    Shard,
    /// A whole number.
    Number,
    /// `on` or `off`.
    Switch,
    /// Any text in quotation marks, as one word.
    Text,
    /// Nodes, up to the next word that is not one. The field's name precedes them; `voters` may be left out.
    Nodes,
}

/// A command's name, an example, and its fields in the order in which they are written. All others are read by their
/// example in the table of commands.
type Syntax = (&'static str, &'static str, &'static [(&'static str, FieldType)]);

const COMMANDS: &[Syntax] = &[
    ("phase", "phase 1", &[("phase", FieldType::Number)]),
    ("next_phase", "next_phase", &[]),
    ("crash", "crash n1", &[("node", FieldType::Node)]),
    ("restart", "restart n1", &[("node", FieldType::Node)]),
    ("pause", "pause n1", &[("node", FieldType::Node)]),
    ("resume", "resume n1", &[("node", FieldType::Node)]),
    ("isolate", "isolate n1", &[("node", FieldType::Node)]),
    ("cut", "cut n1 n2", &[("from", FieldType::Node), ("to", FieldType::Node)]),
    ("heal", "heal", &[]),
    ("heal_node", "heal_node n1", &[("node", FieldType::Node)]),
    ("crash_placement", "crash_placement", &[]),
    ("restart_placement", "restart_placement", &[]),
    ("split", "split shard_a 101", &[("shard", FieldType::Shard), ("key", FieldType::Number)]),
    ("merge", "merge shard_a shard_b", &[("shard", FieldType::Shard), ("with", FieldType::Shard)]),
    (
        "transfer_leader",
        "transfer_leader shard_a n2",
        &[("shard", FieldType::Shard), ("node", FieldType::Node)],
    ),
    (
        "move",
        "move shard_a n1 n2 n4 learners n5",
        &[
            ("shard", FieldType::Shard),
            ("voters", FieldType::Nodes),
            ("learners", FieldType::Nodes),
        ],
    ),
    ("write", "write 17 4", &[("key", FieldType::Number), ("value", FieldType::Number)]),
    ("read", "read 17", &[("key", FieldType::Number)]),
    ("delete", "delete 17", &[("key", FieldType::Number)]),
    ("scan", "scan 10 20", &[("start", FieldType::Number), ("end", FieldType::Number)]),
    ("client", "client 2", &[("number", FieldType::Number)]),
    ("load", "load on", &[("on", FieldType::Switch)]),
    ("luck", "luck 17", &[("salt", FieldType::Number)]),
    ("title", "title \"A crash\"", &[("text", FieldType::Text)]),
    ("say", "say \"n1 is down\"", &[("text", FieldType::Text)]),
];

/// Other names for commands, as on the buttons of the page and in the command line of the server.
const ALIASES: &[(&str, &str)] = &[
    ("next", "next_phase"),
    ("kill", "crash"),
    ("switch_off", "crash"),
    ("start", "restart"),
    ("reboot", "restart"),
    ("switch_on", "restart"),
    ("freeze", "pause"),
    ("unpause", "resume"),
    ("disconnect", "isolate"),
    ("partition", "separate"),
    ("block", "cut"),
    ("delay", "slow_link"),
    ("campaign", "elect"),
    ("transfer", "transfer_leader"),
    ("put", "write"),
    ("set", "write"),
    ("get", "read"),
    ("name", "title"),
    ("caption", "say"),
];

/// The words besides commands with which a line can begin.
const KEYWORDS: [&str; 6] = ["wait", "after", "at", "when", "option", "given"];

/// Words that can mean several commands.
const AMBIGUOUS: &[(&str, &str)] = &[
    ("stop", "\"crash\" or \"pause\""),
    ("slow", "\"slow_link\" or \"slow_disk\""),
    ("drop", "\"cut\" or \"drop_message\""),
    ("add", "\"move\""),
    ("remove", "\"move\""),
];

/// Filler words that may precede a value, as in `split shard_a at 101`.
const FILLERS: [&str; 3] = ["at", "of", "to"];

/// Stands for a node that is named by its role. Nobody can type it, as it contains a space.
pub(super) const ROLE: &str = "a role";

/// Parses a command.
pub(super) fn parse(words: &[&str]) -> Result<Command, String> {
    let words = match words {
        ["start", "load"] => &["load", "on"],
        ["stop", "load"] => &["load", "off"],
        words => words,
    };
    let Some((verb, _)) = words.split_first() else {
        return Err("the command is missing, for example: crash n1".into());
    };
    let (name, mut rest) = parse_name(words).ok_or_else(|| no_command(verb))?;
    let name = match (name, rest) {
        ("heal", ["all"]) => {
            rest = &[];
            name
        }
        // Without a peer, this undoes `isolate`.
        ("heal" | "reconnect", [_]) => "heal_node",
        // This undoes `cut n1 n2`.
        ("heal", [_, _]) => "heal_link",
        _ => name,
    };
    let mut command = Map::from_iter([("type".to_string(), json!(name))]);
    let Some((_, example, fields)) = COMMANDS.iter().find(|(known, ..)| *known == name) else {
        return parse_by_example(name, rest, command);
    };
    for (field, field_type) in *fields {
        let is_list = matches!(field_type, FieldType::Nodes);
        // In `load on`, the word is the value.
        let has_name = !is_list && !matches!(field_type, FieldType::Switch);
        let is_filler = |word: &str| FILLERS.contains(&word) || (has_name && word == *field);
        while let [word, tail @ ..] = rest
            && is_filler(word)
        {
            rest = tail;
        }
        let value = if is_list {
            parse_nodes(field, &mut rest)
        } else {
            let Some((word, tail)) = rest.split_first() else {
                let missing = type_name(*field_type);
                let is_second = fields[0].0 != *field && type_name(fields[0].1) == missing;
                let second = if is_second { "second " } else { "" };
                return Err(format!("{name} needs a {second}{missing}, for example: {example}"));
            };
            rest = tail;
            let value = word.strip_prefix(field).and_then(|word| word.strip_prefix('='));
            parse_value(*field_type, value.unwrap_or(word))
        };
        let value = value.map_err(|error| format!("{error}; write, for example: {example}"))?;
        command.insert((*field).to_string(), value);
    }
    let mut unexpected = None;
    parse_named_fields(rest.iter().copied(), &mut command, |word| {
        unexpected.get_or_insert(word);
    });
    match unexpected {
        Some(word) => {
            Err(format!("unexpected \"{word}\"; write one command a line, for example: {example}"))
        }
        None => from_json(command),
    }
}

/// Reads the name of a command, and returns the words after it. People also write a name as several
/// words, such as `crash placement`.
fn parse_name<'a, 'b>(words: &'a [&'b str]) -> Option<(&'static str, &'a [&'b str])> {
    (1..=words.len().min(3)).rev().find_map(|count| {
        let typed = words[..count].join("_");
        let alias = ALIASES.iter().find(|(alias, _)| *alias == typed);
        let name = alias.map_or(&*typed, |(_, name)| name);
        let name = Command::NAMES.iter().find(|known| **known == name)?;
        Some((*name, &words[count..]))
    })
}

/// The kinds of messages that a command can name, as [`MessageKind`] writes them, with `_` for `-`.
const MESSAGE_KINDS: &[(&str, MessageKind)] = &[
    ("append", MessageKind::Append),
    ("heartbeat", MessageKind::Heartbeat),
    ("vote", MessageKind::Vote),
    ("pre_vote", MessageKind::PreVote),
    ("snapshot", MessageKind::Snapshot),
    ("transfer", MessageKind::Transfer),
    ("write", MessageKind::Write),
    ("read", MessageKind::Read),
];

/// Reads `drop_message append n1 n2`: returns the command with an id that stands for the message, and its description.
/// Other commands stay as they are.
pub(super) fn parse_message<'a>(
    words: &[&'a str],
) -> Result<(Vec<&'a str>, Option<MessageMatcher>), String> {
    let unchanged = Ok((words.to_vec(), None));
    let [verb, rest @ ..] = words else { return unchanged };
    let Some((name, [])) = parse_name(&[verb]) else { return unchanged };
    let is_about_message = name.ends_with("_message");
    if !is_about_message || rest.iter().any(|word| word.starts_with("id=")) {
        return unchanged;
    }
    let [kind, from, to, rest @ ..] = rest else {
        return Err(format!("{name} needs a message, for example: {name} append n1 n2"));
    };
    let Some((_, kind)) = MESSAGE_KINDS.iter().find(|(known, _)| known == kind) else {
        let kinds: Vec<&str> = MESSAGE_KINDS.iter().map(|(name, _)| *name).collect();
        return Err(format!("there is no message \"{kind}\"; it can be {}", kinds.join(", ")));
    };
    let node = |word: &str| parse_node(word).map(|id| Endpoint::Node(NodeId(id)));
    let client = from.strip_prefix('c').and_then(|id| id.parse().ok());
    let client = client.filter(|_| matches!(kind, MessageKind::Write | MessageKind::Read));
    let (from, to) =
        (client.map_or_else(|| node(from), |id| Ok(Endpoint::Client(ClientId(id)))), node(to));
    let message = MessageMatcher { kind: *kind, reply: false, from: from?, to: to?, before: 0 };
    Ok(([&[*verb, "id=0"], rest].concat(), Some(message)))
}

/// Replaces the message id in a command by a description that [`parse_message`] reads. Replies and the messages of
/// placement have no such description.
pub(super) fn with_message(text: &str, message: &MessageMatcher) -> Option<String> {
    let (kind, _) = MESSAGE_KINDS.iter().find(|(_, kind)| *kind == message.kind)?;
    let (from @ (Endpoint::Node(_) | Endpoint::Client(_)), Endpoint::Node(to), false) =
        (message.from, message.to, message.reply)
    else {
        return None;
    };
    let (verb, fields) = text.split_once(' ')?;
    let fields = fields.split(' ').filter(|field| !field.starts_with("id="));
    let fields: String = fields.map(|field| format!(" {field}")).collect();
    Some(format!("{verb} {kind} {from} {to}{fields}"))
}

/// The error text for an unknown command.
fn no_command(word: &str) -> String {
    if word == "option" {
        return "an option is not a command: read this script with `ScriptFile::parse`".into();
    }
    if word == "given" {
        return "\"given\" describes the start of a run, so it begins its line, without a time"
            .into();
    }
    let ambiguous = AMBIGUOUS.iter().find(|(name, _)| *name == word);
    if let Some((_, meant)) = ambiguous {
        return format!("there is no command \"{word}\": did you mean {meant}?");
    }
    if word.starts_with(|c: char| c.is_ascii_digit()) {
        return format!(
            "write \"at\" or \"after\" before \"{word}\", for example: at 2 s crash n1"
        );
    }
    let mut first_words = [Command::NAMES, &KEYWORDS].concat();
    first_words.extend(ALIASES.iter().map(|(alias, _)| alias));
    if let Some(close) = closest(word, &first_words) {
        return format!("there is no command \"{word}\": did you mean \"{close}\"?");
    }
    let known = Command::NAMES.join(", ");
    format!("there is no command \"{word}\"; the commands are {known}")
}

/// Parses a command whose fields have names, such as `slow_link from=n1 to=n2 by_ns=5ms`. The names can
/// be left out: `slow_link n1 n2 5 ms`.
fn parse_by_example(
    name: &str,
    words: &[&str],
    mut command: Map<String, Value>,
) -> Result<Command, String> {
    let mut all = Command::NAMES.iter().zip(Command::REFERENCE);
    let example = all.find(|(known, _)| **known == name).map_or("", |(_, line)| line.example);
    let mut unnamed = Vec::new();
    let add_example = |error: String| format!("{error}; write, for example: {example}");
    let words = name_fields(words, example);
    parse_named_fields(words.iter().map(String::as_str), &mut command, |word| {
        unnamed.push(word.to_owned());
    });
    if name == "separate" {
        // A single group is separated from all other nodes.
        let is_group =
            |groups: &Value| groups.as_array().is_some_and(|g| !g.iter().any(Value::is_array));
        if let Some(groups) = command.get_mut("groups").filter(|groups| is_group(groups)) {
            *groups = json!([groups]);
        }
        if let [nodes @ .., last] = &unnamed[..]
            && let Some((first, _)) = nodes.split_first()
            && unnamed.iter().all(|word| parse_node(word).is_ok())
        {
            let all = unnamed.join(",");
            return Err(format!(
                "this can mean two things: to cut {first} off from {last}, write \"cut {first} {last}\" and \
                 \"cut {last} {first}\"; to cut {} off from all others, write \"separate groups={all}\"",
                unnamed.join(" and ")
            ));
        }
    }
    if let Some(word) = unnamed.first() {
        return Err(add_example(format!("unexpected \"{word}\"")));
    }
    from_json(command).map_err(|error| match error.strip_prefix("missing field ") {
        Some(field) => add_example(format!("{name} needs {}", field.replace('`', "\""))),
        None => add_example(error),
    })
}

/// Adds the field names that the line omits. The `example` lists the names of the other fields in order.
fn name_fields(words: &[&str], example: &str) -> Vec<String> {
    let is_node = |word: &str| word == ROLE || (word.starts_with('n') && parse_node(word).is_ok());
    let takes =
        |is_field: &dyn Fn(&str) -> bool| example.split(' ').filter(|word| is_field(word)).count();
    let mut nodes = match takes(&is_node) {
        0 => [].iter(),
        1 => ["node"].iter(),
        _ => ["from", "to"].iter(),
    };
    let named = |word: &str| words.iter().any(|typed| typed.starts_with(&format!("{word}=")));
    let others = example.split(' ').filter_map(|word| Some(word.split_once('=')?.0));
    let mut others = others.filter(|field| *field != "groups" && !named(field));
    let mut result: Vec<String> = Vec::new();
    let mut words = words.iter().copied().peekable();
    while let Some(word) = words.next() {
        let is_value = word.contains('=');
        let is_filler = FILLERS.contains(&word) || ["from", "by", "in", "shard"].contains(&word);
        if is_filler && words.peek().is_some() {
            continue;
        }
        let field = match word {
            _ if is_value => None,
            word if is_node(word) => nodes.next().copied(),
            word if parse_shard(word).is_ok() => Some("shard"),
            _ => others.next(),
        };
        // `20 ms` is two words: the number and its unit.
        let unit = words.next_if(|unit| is_time(&[word, unit])).unwrap_or_default();
        result.push(match field {
            Some(field) => format!("{field}={word}{unit}"),
            None => format!("{word}{unit}"),
        });
    }
    result
}

fn from_json(command: Map<String, Value>) -> Result<Command, String> {
    serde_json::from_value(Value::Object(command)).map_err(|error| error.to_string())
}

/// Adds fields that are written with their names, such as `by_ns=5ms`. Calls `other` with all other words.
fn parse_named_fields<'a>(
    words: impl Iterator<Item = &'a str>,
    command: &mut Map<String, Value>,
    mut other: impl FnMut(&'a str),
) {
    for word in words {
        match word.split_once('=') {
            Some((field, text)) => drop(command.insert(field.to_string(), infer_value(text))),
            None => other(word),
        }
    }
}

/// Parses a value of unknown type by its form. In a list of lists, `/` ends each of them.
fn infer_value(text: &str) -> Value {
    let list = |text: &str| -> Value {
        text.split(',').filter(|part| !part.is_empty()).map(infer_value).collect()
    };
    if text.contains('/') {
        return text.split('/').filter(|part| !part.is_empty()).map(list).collect();
    }
    if text.contains(',') {
        return list(text);
    }
    let time = || {
        let (sign, text) = text.strip_prefix('-').map_or((1, text), |text| (-1, text));
        let (number, unit) = text.split_at(text.find(char::is_alphabetic)?);
        let ns = words::nanoseconds(number, words::scale(unit)?).ok()?;
        Some(Value::from(sign * i64::try_from(ns).ok()?))
    };
    let number = || text.parse::<i64>().map(Value::from).ok();
    parse_value(FieldType::Switch, text)
        .or_else(|_| parse_value(FieldType::Node, text))
        .or_else(|_| parse_value(FieldType::Shard, text))
        .ok()
        .or_else(number)
        .or_else(time)
        .unwrap_or_else(|| text.into())
}

/// Writes a value so that [`infer_value`] reads it back.
fn format_value(value: &Value) -> String {
    match value {
        Value::Array(lists) if lists.iter().all(Value::is_array) => {
            lists.iter().map(|list| format_value(list) + "/").collect()
        }
        Value::Array(list) => list.iter().map(|v| format_value(v) + ",").collect(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// Writes a command so that [`parse`] reads it back.
pub(super) fn format(command: &Command) -> String {
    let value = serde_json::to_value(command).unwrap_or_default();
    let verb = value["type"].as_str().unwrap_or_default();
    let mut text = verb.to_string();
    let fields = COMMANDS.iter().find(|(name, ..)| *name == verb).map_or(&[][..], |(_, _, f)| *f);
    for (field, field_type) in fields {
        let number = |v: &Value| v.as_u64().unwrap_or_default();
        let value = &value[*field];
        match field_type {
            FieldType::Node => text += &format!(" n{}", number(value)),
            FieldType::Shard => text += &format!(" {}", ShardId(number(value))),
            FieldType::Number => text += &format!(" {}", number(value)),
            FieldType::Switch => {
                text += if *value == Value::Bool(true) { " on" } else { " off" };
            }
            FieldType::Text => {
                text += &format!(" {}", quoted_text::quote(value.as_str().unwrap_or_default()));
            }
            FieldType::Nodes => {
                let list = value.as_array().map_or(&[][..], Vec::as_slice);
                if !list.is_empty() {
                    text += &format!(" {field}");
                }
                for node in list {
                    text += &format!(" n{}", number(node));
                }
            }
        }
    }
    let mut written: Vec<&str> = fields.iter().map(|(field, _)| *field).chain(["type"]).collect();
    if fields.is_empty() {
        // Nodes and shards are unambiguous without field names.
        let is_election = ["elect", "pre_vote"].contains(&verb);
        let last = if is_election { ["shard", "node"] } else { ["node", "shard"] };
        for name in ["from", "to"].into_iter().chain(last) {
            let Some(id) = value[name].as_u64() else { continue };
            text += &if name == "shard" { format!(" {}", ShardId(id)) } else { format!(" n{id}") };
            written.push(name);
        }
    }
    if let Command::Separate { groups, one_way } = command
        && groups.len() > 1
        && groups.iter().all(|group| !group.is_empty())
    {
        let group = |nodes: &Vec<NodeId>| {
            nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
        };
        text += &format!(" groups={}", groups.iter().map(group).collect::<Vec<_>>().join("/"));
        written.extend(["groups"].into_iter().chain((!one_way).then_some("one_way")));
    }
    for (name, value) in value.as_object().into_iter().flatten() {
        if !written.contains(&name.as_str()) && !value.is_null() {
            let time = value.as_i64().filter(|_| name.ends_with("_ns")).and_then(whole_time);
            text += &format!(" {name}={}", time.unwrap_or_else(|| format_value(value)));
        }
    }
    text
}

/// A time in the largest unit that needs no fraction, such as `20ms`.
fn whole_time(ns: i64) -> Option<String> {
    let units = [(1_000_000_000, "s"), (1_000_000, "ms"), (1_000, "us")];
    let (scale, unit) = units.into_iter().find(|(scale, _)| ns != 0 && ns % scale == 0)?;
    Some(format!("{}{unit}", ns / scale))
}

/// Parses a node's number, such as `n4` or `4`.
pub(super) fn parse_node(word: &str) -> Result<u16, String> {
    if word == ROLE {
        return Ok(0);
    }
    let id = word.strip_prefix('n').unwrap_or(word).parse().ok().filter(|id| *id > 0);
    id.ok_or_else(|| format!("\"{word}\" is not a node, such as n1"))
}

fn parse_nodes(field: &str, rest: &mut &[&str]) -> Result<Value, String> {
    if rest.first() == Some(&field) {
        *rest = &rest[1..];
    } else if field != "voters" {
        return Ok(json!([]));
    }
    // The list ends at the word "learners" or "voters".
    let is_node = |word: &&&str| !word.starts_with('l') && !word.starts_with('v');
    let (nodes, tail) = rest.split_at(rest.iter().take_while(is_node).count());
    *rest = tail;
    let nodes = nodes.iter().filter(|word| **word != "and").map(|word| parse_node(word));
    nodes.collect::<Result<Vec<u16>, String>>().map(|list| json!(list))
}

fn parse_value(field_type: FieldType, word: &str) -> Result<Value, String> {
    match field_type {
        FieldType::Node | FieldType::Nodes => parse_node(word).map(Value::from),
        FieldType::Shard => parse_shard(word).map(Value::from),
        FieldType::Number => {
            let number = word.parse::<u64>().map_err(|_| format!("\"{word}\" is not a number"))?;
            Ok(number.into())
        }
        FieldType::Switch => match word {
            "on" | "true" => Ok(true.into()),
            "off" | "false" => Ok(false.into()),
            _ => Err(format!("\"{word}\" must be on or off")),
        },
        FieldType::Text => {
            let text = quoted_text::unquote(word);
            text.map(Value::from).ok_or_else(|| format!("\"{word}\" has no quotation marks"))
        }
    }
}

/// Parses a shard's name, such as `shard_a`, and returns its number.
pub(super) fn parse_shard(word: &str) -> Result<u64, String> {
    let error = || format!("\"{word}\" is not a shard, such as shard_a");
    if word == "group" {
        return Ok(ShardId::GROUP.0);
    }
    // A single letter also names a shard, because the field's type is known.
    let is_letter = word.len() == 1 && word.starts_with(|c: char| c.is_ascii_lowercase());
    let name = if is_letter { word } else { word.strip_prefix("shard_").ok_or_else(error)? };
    match name.as_bytes() {
        [letter @ b'a'..=b'z'] => Ok(u64::from(letter - b'a') + 1),
        _ => name.parse().map_err(|_| error()),
    }
}

fn type_name(field_type: FieldType) -> &'static str {
    match field_type {
        FieldType::Node | FieldType::Nodes => "node",
        FieldType::Shard => "shard",
        FieldType::Number => "number",
        FieldType::Switch => "switch",
        FieldType::Text => "text",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_example_is_parsed_and_formatted_back() {
        for (_, example, _) in COMMANDS {
            let words = quoted_text::split_line(example).expect(example);
            let words: Vec<&str> = words.iter().map(String::as_str).collect();
            let command = parse(&words).expect(example);
            let written = format(&command).replace(" voters", "");
            assert_eq!(&written, example);
        }
    }

    #[test]
    fn any_command_can_be_written_with_field_names() {
        let parse = |text: &str| parse(&text.split(' ').collect::<Vec<_>>());
        let split = Command::Split { shard: ShardId(2), key: crate::key::Key(150) };
        let mut command = Map::from_iter([("type".to_string(), json!("split"))]);
        parse_named_fields(["shard=shard_b", "key=150"].into_iter(), &mut command, |word| {
            panic!("{word} has a name");
        });
        assert_eq!(from_json(command), Ok(split));
        assert_eq!(infer_value("n1,n4,"), json!([1, 4]));
        assert_eq!(infer_value("n1/n2,n3"), json!([[1], [2, 3]]));
        for text in [
            "separate groups=n1/n2,n3 one_way=true",
            "separate groups=n1/n2",
            "cut_off n1 from=clients",
            "slow_link n1 n2 by_ns=5ms",
            "hold_apply n2 shard_a",
        ] {
            assert_eq!(format(&parse(text).expect(text)), text);
        }
        assert_eq!(parse("separate groups=1,/2,/ one_way=false"), parse("separate groups=n1/n2"));
        assert_eq!(parse("crash node=n1"), parse("crash n1"));
        assert_eq!(parse("lose_disk n1"), parse("lose_disk node=n1"));
        assert_eq!(parse("slow_link n1 n2 by_ns=5ms"), parse("slow_link from=1 to=2 by_ns=5ms"));
        assert_eq!(
            (infer_value("5ms"), infer_value("-3"), infer_value("on")),
            (json!(5_000_000), json!(-3), json!(true))
        );
        let error = parse("crash n1 harder=on").expect_err("crash has no such field");
        assert!(error.contains("harder"), "{error}");
        let error = parse("explode n1").expect_err("there is no such command");
        assert!(error.contains("the commands are crash, restart"), "{error}");
    }
}

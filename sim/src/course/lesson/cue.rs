//! What a stop waits for: the words after `show` or `tell`.

use crate::command::Command;
use crate::course::run_history::Kind;
use crate::course::topic::Topic;
use crate::script::Script;
use shardscope_core::event::EventKind;
use shardscope_core::id::NodeId;

/// Two more names for the step `balancing`: if it moves a leadership, and if it moves a replica.
pub(crate) const BALANCING: [&str; 2] = ["balancing-leader", "balancing-replica"];
const MESSAGES: [&str; 7] =
    ["append", "heartbeat", "vote", "pre-vote", "snapshot", "write", "read"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Cue {
    /// The last of the commands that come before the stop.
    Mark,
    Command(Command),
    /// An event with this name, and the node or the shard on which it must happen.
    Event(&'static str, Option<String>),
    /// Likewise for a step of the narrator.
    Step(&'static str, Option<String>),
    Message {
        node: NodeId,
        is_received: bool,
        kind: &'static str,
        is_reply: bool,
    },
    /// A node answers an AppendEntries or a RequestVote.
    Answer {
        node: NodeId,
        accepts: bool,
    },
}

impl Cue {
    /// Reads `write 3 20, then completed`.
    pub(super) fn parse_all(text: &str) -> Result<Vec<Self>, String> {
        text.split(" then ").map(|it| Self::parse(it.trim_end_matches(','))).collect()
    }

    fn parse(text: &str) -> Result<Self, String> {
        let words: Vec<&str> = text.split_whitespace().collect();
        if let [name, verb @ ("accepts" | "refuses")] = words[..] {
            return Ok(Self::Answer { node: node(name)?, accepts: verb == "accepts" });
        }
        if let [name, verb @ ("sends" | "receives"), kind, ref reply @ ..] = words[..]
            && matches!(reply, [] | ["reply"])
        {
            let kind = find(&MESSAGES, kind).ok_or_else(|| {
                format!("there is no message \"{kind}\"; it can be {}", MESSAGES.join(", "))
            })?;
            let (is_received, is_reply) = (verb == "receives", !reply.is_empty());
            return Ok(Self::Message { node: node(name)?, is_received, kind, is_reply });
        }
        let event = named(text).and_then(|(name, on)| Some((find(EventKind::NAMES, name)?, on)));
        let command = || Script::parse(text).ok()?.steps.pop()?.command.map(Self::Command);
        let cue = event.map(|(name, on)| Self::Event(name, on));
        cue.or_else(|| Self::parse_step(text).ok()).or_else(command).ok_or_else(|| {
            format!(
                "\"{text}\" is no event, step or command; write, for example: completed, won on n2, \
                 n2 refuses, n1 receives write, or crash n1"
            )
        })
    }

    pub(super) fn parse_step(text: &str) -> Result<Self, String> {
        let step = named(text).and_then(|(name, on)| {
            Some(Self::Step(find(Topic::NAMES, name).or(find(&BALANCING, name))?, on))
        });
        step.ok_or_else(|| format!("there is no step \"{text}\"; write, for example: won on n2"))
    }
}

/// The event with this name, or else the step.
pub(super) fn event_or_step(typed: &str) -> Result<Kind, String> {
    let event = EventKind::NAMES.iter().position(|it| is_named(it, typed)).map(Kind::Event);
    let step = || Topic::ALL.iter().find(|it| is_named(it.name(), typed)).copied().map(Kind::Step);
    event.or_else(step).ok_or_else(|| {
        format!(
            "there is no event or step \"{typed}\"; write, for example: split-vote, or won on n2"
        )
    })
}

/// Reads `won` or `won on n2`.
fn named(text: &str) -> Option<(&str, Option<String>)> {
    match text.split_whitespace().collect::<Vec<_>>()[..] {
        [name] => Some((name, None)),
        [name, "on", place] => Some((name, Some(place.into()))),
        _ => None,
    }
}

pub(super) fn find(names: &[&'static str], typed: &str) -> Option<&'static str> {
    names.iter().copied().find(|name| is_named(name, typed))
}

/// People write a name with hyphens or with underscores.
fn is_named(name: &str, typed: &str) -> bool {
    name.replace('_', "-") == typed.replace('_', "-")
}

pub(super) fn node(word: &str) -> Result<NodeId, String> {
    let id = word.strip_prefix('n').and_then(|it| it.parse().ok());
    id.map(NodeId).ok_or_else(|| format!("\"{word}\" is not a node, such as n1"))
}

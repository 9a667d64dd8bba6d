//! Scripts: commands as text, one a line, each with what it waits for.
//!
//! People write them on the page, and the built-in scenarios consist of them. Page, native tools
//! and tests all read them here. [`Script::parse`] rejects a script with a mistake before any of it
//! runs, and names the line. This module must not know how commands are carried out.
//!
//! ```text
//! # a comment
//! phase 1                       runs the phases up to this one; the next line waits for the end
//! after 20 ms crash n1          waits 20 ms after the previous line
//! at 2240 ms crash n1           waits for this time of the run, even if a phase is running
//! when split_proposed cut n1 n2 waits for the next event with this name
//! when applied on n3 heal       … on this node
//! when split_applied after 1 ms crash n1
//! crash leader of shard_a       the current leader; "follower of" means the first follower
//! pause n2 for 500 ms           resumes it 500 ms later; the next line comes after that
//! wait 2 s                      only waits
//! title "A crash"               names the script
//! drop_message append n1 n2     waits for such a message, and drops it
//! say "n1 is down"              shows a caption; it changes nothing in the run
//! when split_applied say "Two"  … even if a phase is running
//! expect leader n2              fails the script unless this claim holds
//! ```
//!
//! The options that a script depends on are in its [`ScriptFile`].
//!
//! People type the same in other ways, such as `Crash node 1`, `wait 0.5s` or `heal n1 at 2 s`. If
//! a line can mean several things, the error names them.

mod file;
mod format;
mod quoted_text;
mod runner;
mod syntax;
mod words;

use std::time::Duration;

pub use crate::command::CommandReference;
pub use file::ScriptFile;
pub(crate) use file::{
    changed_options, check_option_name, option_number, option_text, parse_value,
};
pub(crate) use format::ScriptWriter;
pub(crate) use runner::{CAUGHT_UP, HANDS_OVER, NextStep, PHASE_END, ScriptRunner};
use serde::{Deserialize, Serialize};

pub use crate::cluster::script_context::{EventMatcher, RoleSelector};
use crate::cluster::{Recording, RunOptions, SimulatedCluster};
use crate::command::Command;
use crate::error::{Error, ScriptError};
use crate::event::EventKind;
use crate::id::{NodeId, ShardId};
use crate::traffic::{Endpoint, MessageKind};
use crate::typed_text::shorten;

/// Maximum number of lines in a script.
const LINES_MAX: usize = 1_000;
/// Maximum size of a script. The keys of 8,192 clients take a fifth of it.
const BYTES_MAX: usize = 1 << 20;
/// Longest wait in one line, one hour: a typing error must not make a run endless.
const WAIT_MAX_NS: u64 = 3_600_000_000_000;

/// Commands in order, each with what it waits for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Script {
    /// The steps, in order.
    pub steps: Vec<ScriptStep>,
}

/// One line of a script.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ScriptStep {
    /// The line number, from 1.
    pub line: u32,
    /// The delay after the previous step, in virtual time.
    pub after_ns: u64,
    /// The virtual time of the run at which the step runs. It then does not wait for the end of a
    /// phase.
    #[serde(default)]
    pub at_ns: Option<u64>,
    /// The event that must happen after the previous step.
    pub when: Option<EventMatcher>,
    /// The role that selects the command's node. Later steps that use the same name refer to the same node.
    #[serde(default)]
    pub cast: Option<NodeBinding>,
    /// The message that the command is about. Its id differs from run to run.
    #[serde(default)]
    pub message: Option<MessageMatcher>,
    /// The command; `None` if the line only waits.
    pub command: Option<Command>,
    /// The claim of an `expect` line, which has no command.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub claim: Option<String>,
}

/// Describes a message in flight by its kind, link and order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageMatcher {
    /// The kind of message.
    pub kind: MessageKind,
    /// Whether it is a reply.
    pub reply: bool,
    /// The sender.
    pub from: Endpoint,
    /// The receiver.
    pub to: Endpoint,
    /// The number of matching messages in flight that were sent before this one.
    pub before: usize,
}

/// Binds a node's name to the node that has a role. For the rest of the script, the names of the two nodes are swapped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeBinding {
    /// The node that the script names.
    pub node: NodeId,
    /// The role of the node that it stands for.
    pub is: RoleSelector,
}

impl ScriptStep {
    /// Whether the step is only a title or a caption.
    pub(crate) fn is_narration(&self) -> bool {
        self.command.as_ref().is_some_and(Command::is_narration)
    }
}

/// How far a replay with another seed may deviate from its script.
#[derive(Clone, Copy, Default)]
pub(crate) struct Tolerance {
    /// A line may miss its `at` time.
    pub(crate) allows_late: bool,
    /// A refused command that ends a fault is ignored.
    pub(crate) skips_repairs: bool,
    /// The script continues without an event that takes longer.
    pub(crate) patience: Option<Duration>,
}

impl EventMatcher {
    /// Whether this event is selected.
    #[must_use]
    pub fn matches(&self, event: &EventKind) -> bool {
        event.name() == self.name && self.node.is_none_or(|node| event.node() == Some(node))
    }
}

impl Script {
    /// Parses a script.
    ///
    /// # Errors
    /// [`ScriptError`] names the first line with a mistake and says how to correct it.
    pub fn parse(text: &str) -> Result<Self, ScriptError> {
        check_size(text)?;
        let mut steps = Vec::new();
        for (line, raw) in (1..).zip(quoted_text::with_plain_line_ends(text).lines()) {
            let error = |reason: String| ScriptError { line, reason: shorten(&reason) };
            if line as usize > LINES_MAX {
                return Err(error(format!("a script has at most {LINES_MAX} lines")));
            }
            let words = quoted_text::split_line(raw).map_err(error)?;
            let words: Vec<&str> = words.iter().map(String::as_str).collect();
            if !words.is_empty() {
                steps.extend(parse_line(line, &words).map_err(error)?);
            }
        }
        put_title_first(&mut steps)?;
        Ok(Self { steps })
    }

    /// The title; `None` if the script names none.
    #[must_use]
    pub fn title(&self) -> Option<&str> {
        match &self.steps.first()?.command {
            Some(Command::Title { text }) => Some(text),
            _ => None,
        }
    }

    /// The first caption, if the script has any.
    #[must_use]
    pub fn first_caption(&self) -> Option<&str> {
        self.steps.iter().find_map(|step| match &step.command {
            Some(Command::Say { text }) => Some(text.as_str()),
            _ => None,
        })
    }

    /// Checks that a cluster with `nodes` nodes has all nodes that the script names.
    ///
    /// # Errors
    /// [`ScriptError`] names the first line with another node.
    pub fn check_nodes(&self, nodes: u16) -> Result<(), ScriptError> {
        for ScriptStep { line, command, when, .. } in &self.steps {
            let in_command = command.iter().flat_map(Command::nodes);
            let mut named = in_command.chain(when.as_ref().and_then(|event| event.node));
            if let Some(node) = named.find(|node| node.0 > nodes) {
                let reason =
                    format!("there is no {node}: this cluster has the nodes n1 to n{nodes}");
                return Err(ScriptError { line: *line, reason });
            }
        }
        Ok(())
    }

    /// Checks that a run with these options has all nodes that the script names, and understands its claims.
    ///
    /// # Errors
    /// [`ScriptError`] names a line with another node or claim.
    #[doc(hidden)]
    pub fn check(&self, options: &impl RunOptions) -> Result<(), ScriptError> {
        for ScriptStep { line, claim, .. } in &self.steps {
            let checked = claim.as_ref().map_or(Ok(()), |claim| options.check_claim(claim));
            checked.map_err(|reason| ScriptError { line: *line, reason })?;
        }
        self.check_nodes(options.nodes())
    }

    /// A line with the same effect on a run, but without its comment and its claim; empty if nothing is left.
    ///
    /// # Errors
    /// Says how to correct the line.
    #[doc(hidden)]
    pub fn bare_line(line: &str) -> Result<String, String> {
        let words = quoted_text::split_line(line)?;
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let Some(at) = words.iter().position(|word| *word == "expect") else {
            return Ok(words.join(" "));
        };
        let wait = |word: &&str| if *word == "after" { "wait" } else { word }.to_owned();
        Ok(words[..at].iter().map(wait).collect::<Vec<_>>().join(" "))
    }

    /// The names of all commands.
    #[must_use]
    pub fn command_names() -> &'static [&'static str] {
        Command::NAMES
    }

    /// A command as a line of a script.
    #[must_use]
    pub fn format_command(command: &Command) -> String {
        syntax::format(command)
    }

    /// An example of every command, by topic.
    #[must_use]
    pub fn reference() -> &'static [CommandReference] {
        Command::REFERENCE
    }

    /// The text of a script that issues a run's commands at the same times. If several things happen at one instant,
    /// the command comes last.
    #[must_use]
    pub fn format_recording<O>(recording: &Recording<O>) -> String {
        let mut writer = ScriptWriter::exact();
        for timed in &recording.commands {
            writer.add(timed, None);
        }
        writer.finish("")
    }

    /// Runs the whole script in `simulation`. A wait for an event or a phase takes at most `limit`.
    ///
    /// # Errors
    /// [`Error::Script`] names the line whose command is refused, whose claim is false, or that misses its `at` time;
    /// [`Error::TimedOut`] names the event that did not happen.
    pub fn run<C: SimulatedCluster>(
        &self,
        simulation: &mut C,
        limit: Duration,
    ) -> Result<(), Error> {
        self.run_with(simulation, limit, Tolerance::default())
    }

    /// Like [`run`](Self::run), but tolerates some deviations.
    pub(crate) fn run_with<C: SimulatedCluster>(
        &self,
        simulation: &mut C,
        limit: Duration,
        Tolerance { allows_late, skips_repairs, patience }: Tolerance,
    ) -> Result<(), Error> {
        self.check(simulation.options())?;
        let mut runner = ScriptRunner::new(self.clone(), simulation);
        let mut since = simulation.log().time();
        loop {
            match runner.next_step(simulation) {
                NextStep::Finished => return Ok(()),
                NextStep::WaitUntil(time) => {
                    simulation.advance_to(time);
                }
                NextStep::WaitForEvent
                    if let Some(until) = patience.and_then(|it| runner.event_deadline(it)) =>
                {
                    if simulation.fire(until).is_none() {
                        runner.skip_event(until);
                    }
                }
                NextStep::WaitForEvent if simulation.log().time() >= since + limit => {
                    let limit_ms = u64::try_from(limit.as_millis()).unwrap_or(u64::MAX);
                    let view = simulation.view_with(false);
                    let mut reasons = vec![view.phase.waiting_for, view.placement_note];
                    reasons.retain(|it| !it.is_empty());
                    let state = reasons.join("; ");
                    let what = runner.waiting_for(simulation);
                    return Err(Error::TimedOut { what, limit_ms, state });
                }
                NextStep::WaitForEvent => {
                    simulation.fire(since + limit);
                    continue;
                }
                NextStep::Late(_) if allows_late => {}
                NextStep::Late(error) | NextStep::Refuse(error) => return Err(error.into()),
                NextStep::Run(ScriptStep { line, command, .. }) => {
                    let is_optional =
                        skips_repairs && command.as_ref().is_some_and(Command::is_repair);
                    let result = command.map_or(Ok(()), |command| simulation.submit(command));
                    if let Some(refused) = result.err().filter(|_| !is_optional) {
                        return Err(ScriptError::refused(line, &refused).into());
                    }
                }
            }
            since = simulation.log().time();
        }
    }
}

fn check_size(text: &str) -> Result<(), ScriptError> {
    if text.len() <= BYTES_MAX {
        return Ok(());
    }
    let line = text.bytes().take(BYTES_MAX).fold(1, |line, byte| line + u32::from(byte == b'\n'));
    Err(ScriptError { line, reason: "a script has at most 1 MB".into() })
}

/// A command as a line of a script. `message` describes the message that it is about.
pub(crate) fn command_text(command: &Command, message: Option<&MessageMatcher>) -> String {
    let text = syntax::format(command);
    message.and_then(|message| syntax::with_message(&text, message)).unwrap_or(text)
}

/// Moves the title to the beginning: the page shows it until the first caption.
fn put_title_first(steps: &mut [ScriptStep]) -> Result<(), ScriptError> {
    let is_title = |step: &ScriptStep| matches!(step.command, Some(Command::Title { .. }));
    let Some(first) = steps.iter().position(is_title) else { return Ok(()) };
    let error = |line, reason: String| Err(ScriptError { line, reason });
    let title = &steps[first];
    if title.after_ns > 0 || title.at_ns.is_some() || title.when.is_some() {
        return error(
            title.line,
            "a title is for the whole script: write it without a time".into(),
        );
    }
    if let Some(second) = steps[first + 1..].iter().find(|step| is_title(step)) {
        return error(second.line, format!("line {} has the title already", title.line));
    }
    steps[..=first].rotate_right(1);
    Ok(())
}

fn parse_line(line: u32, words: &[&str]) -> Result<Vec<ScriptStep>, String> {
    if let Some(at) = words.iter().position(|word| *word == "expect") {
        let claim = words.get(at + 1).and_then(|text| quoted_text::unquote(text));
        let claim = claim.ok_or("expect needs a claim, for example: expect leader n2")?;
        let step = parse_step(line, &[&words[..at], &["mark"], &words[at + 2..]].concat())?;
        return Ok(vec![ScriptStep { command: None, claim: Some(claim), ..step }]);
    }
    let words: &[&str] = &put_condition_first(words);
    let (words, lasts_ns) = match words.iter().position(|word| *word == "for") {
        Some(at) => match parse_duration(&words[at + 1..])? {
            (ns, []) => (&words[..at], Some(ns)),
            (_, [word, ..]) => return Err(format!("unexpected \"{word}\" after the time")),
        },
        None => (words, None),
    };
    let step = parse_step(line, words)?;
    let Some(after_ns) = lasts_ns else { return Ok(vec![step]) };
    let end = step.command.as_ref().and_then(Command::inverse);
    let end =
        end.ok_or("\"for\" can follow only a fault that has an end, such as: pause n2 for 1 s")?;
    // Without a binding of its own, a node that was named by its role is the same one as in `step`.
    let end = ScriptStep { line, after_ns, command: Some(end), ..ScriptStep::default() };
    Ok(vec![step, end])
}

/// Puts the time or the event at the beginning, where this module reads it: people also write `crash
/// n1 at 2 s`, `wait for split_applied` and `wait 2 s, then crash n1`.
fn put_condition_first<'a>(words: &[&'a str]) -> Vec<&'a str> {
    let is_number = |words: &[&str]| words.iter().take(1).any(|word| words::is_number(word));
    let join = |start: &[&'a str], rest: &[&'a str]| [start, rest].concat();
    match words {
        ["then" | "and", rest @ ..] => rest.to_vec(),
        ["wait", "for", rest @ ..] | ["sleep", rest @ ..] if is_number(rest) => {
            join(&["wait"], rest)
        }
        ["wait", "until", rest @ ..] if is_number(rest) => join(&["at"], rest),
        ["wait", "for" | "until", rest @ ..] => join(&["when"], rest),
        ["wait", number, unit, "then" | "and", rest @ ..] => join(&["after", number, unit], rest),
        ["at" | "after" | "wait" | "when", ..] => words.to_vec(),
        _ => {
            let is_condition = |at: &usize| match words[*at] {
                "when" => true,
                "at" | "after" => words::is_time(&words[at + 1..]),
                _ => false,
            };
            let Some(start) = (0..words.len()).find(is_condition) else { return words.to_vec() };
            let end = match words[start] {
                "when" => words[start..].iter().position(|word| *word == "for"),
                _ => Some(3),
            };
            let (condition, rest) = words[start..].split_at(end.unwrap_or(words.len() - start));
            [condition, &words[..start], rest].concat()
        }
    }
}

fn parse_step(line: u32, words: &[&str]) -> Result<ScriptStep, String> {
    let mut rest = words;
    let mut when = None;
    if let ["when", tail @ ..] = rest {
        let [name, tail @ ..] = tail else {
            return Err("the event is missing, for example: when split_applied crash n1".into());
        };
        let mut matcher = EventMatcher { name: parse_event_name(name)?, node: None };
        rest = tail;
        if let ["on", node, tail @ ..] = rest {
            matcher.node = Some(NodeId(syntax::parse_node(node)?));
            rest = tail;
        }
        when = Some(matcher);
    }
    let (mut after_ns, mut at_ns) = (0, None);
    if let ["at", tail @ ..] = rest {
        if when.is_some() {
            return Err("a line can have \"when\" or \"at\", not both".into());
        }
        let (ns, tail) = parse_duration(tail)?;
        (at_ns, rest) = (Some(ns), tail);
    }
    let mut has_command = (when.is_none() && at_ns.is_none()) || !rest.is_empty();
    if let [word @ ("after" | "wait"), tail @ ..] = rest {
        (after_ns, rest) = parse_duration(tail)?;
        has_command = *word == "after";
        if let (false, [word, ..]) = (has_command, rest) {
            return Err(format!("unexpected \"{word}\": put the command on the next line"));
        }
    }
    let (rest, message) = syntax::parse_message(rest)?;
    let (rest, cast) = parse_role(&rest)?;
    const NO_ROLE: &str = "this command does not take a leader or a follower";
    let mut command = match has_command.then(|| syntax::parse(&rest)).transpose() {
        // The role stands where the command has a key or a shard.
        Err(error) if cast.is_some() && error.contains(syntax::ROLE) => return Err(NO_ROLE.into()),
        command => command?,
    };
    if cast.is_some() && command.as_mut().and_then(Command::node_mut).is_none() {
        return Err(NO_ROLE.into());
    }
    if let Some(command) = &command {
        command.check_text().map_err(|error| error.to_string())?;
    }
    Ok(ScriptStep { line, after_ns, at_ns, when, cast, message, command, claim: None })
}

/// Parses `crash leader of shard_b`: returns the command with [`ROLE_ONLY`] in place of the node,
/// and the binding.
fn parse_role<'a>(words: &[&'a str]) -> Result<(Vec<&'a str>, Option<NodeBinding>), String> {
    let Some(at) = words.iter().position(|word| words::is_role(word)) else {
        return Ok((words.to_vec(), None));
    };
    let (shard, rest) = match &words[at + 1..] {
        ["of", shard, rest @ ..] => (ShardId(syntax::parse_shard(shard)?), rest),
        ["of"] => return Err("the shard is missing, for example: crash leader of shard_a".into()),
        rest => (ONLY_SHARD, rest),
    };
    let is = match words[at] {
        "leader" => RoleSelector::Leads(shard),
        _ => RoleSelector::Follows(shard),
    };
    let cast = NodeBinding { node: ROLE_ONLY, is };
    Ok(([&words[..at], &[syntax::ROLE], rest].concat(), Some(cast)))
}

/// Stands for a node that the script names by its role alone. No node has this number.
const ROLE_ONLY: NodeId = NodeId(0);

/// Stands for the only shard of the cluster, in `crash leader`. No shard has this number.
const ONLY_SHARD: ShardId = ShardId(0);

/// Parses a duration such as `20 ms`, and returns the words after it.
fn parse_duration<'a, 'b>(words: &'a [&'b str]) -> Result<(u64, &'a [&'b str]), String> {
    const EXAMPLES: &str = "write a time such as 20 ms, 500 us or 2 s";
    let [number, unit, rest @ ..] = words else {
        let number = words.first().filter(|word| word.starts_with(|c: char| c.is_ascii_digit()));
        let missing = |number| format!("\"{number}\" has no unit; {EXAMPLES}");
        return Err(number.map_or_else(|| EXAMPLES.into(), missing));
    };
    let scale = words::scale(unit);
    let scale = scale.ok_or_else(|| format!("\"{unit}\" is not a unit of time; {EXAMPLES}"))?;
    let ns = words::nanoseconds(number, scale).map_err(|error| format!("{error}; {EXAMPLES}"))?;
    if ns > WAIT_MAX_NS {
        return Err("a wait can take at most one hour".into());
    }
    Ok((ns, rest))
}

fn parse_event_name(name: &str) -> Result<String, String> {
    if EventKind::NAMES.contains(&name) {
        return Ok(name.into());
    }
    if let Some(close) = words::closest(name, EventKind::NAMES) {
        return Err(format!("there is no event \"{name}\": did you mean \"{close}\"?"));
    }
    Err(format!(
        "there is no event \"{name}\"; common events are split_proposed, split_applied, role_changed, \
         snapshot_installed, membership_applied and replica_destroyed"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::ShardId;
    use crate::key::Key;

    #[test]
    fn a_script_is_parsed_into_steps() {
        let text = "# a crash during a split\nphase 1\n\nafter 20 ms split shard_a 51\n\
                    when split_proposed on n1 crash n1 # immediately\nwait 2 s\nmove shard_b n4 n5 \
                    learners n1";
        let steps = Script::parse(text).expect("the script is valid").steps;
        let lines: Vec<u32> = steps.iter().map(|s| s.line).collect();
        assert_eq!(lines, [2, 4, 5, 6, 7]);
        assert_eq!(steps[1].after_ns, 20_000_000);
        let split = Command::Split { shard: ShardId(1), key: Key(51) };
        assert_eq!(steps[1].command, Some(split));
        let proposed = EventMatcher { name: "split_proposed".into(), node: Some(NodeId(1)) };
        assert_eq!(steps[2].when, Some(proposed));
        assert_eq!((steps[3].after_ns, &steps[3].command), (2_000_000_000, &None));
        let moved = Command::Move {
            shard: ShardId(2),
            voters: vec![NodeId(4), NodeId(5)],
            learners: vec![NodeId(1)],
        };
        assert_eq!(steps[4].command, Some(moved));
    }

    #[test]
    fn scripts_can_be_typed_in_many_ways() {
        let cases = [
            ("\u{feff}Phase 1\r\nCrash node 1\rWait 0.5 seconds", "phase 1\ncrash n1\nwait 500 ms"),
            ("Crash N1", "crash n1"),
            ("crash 1", "crash n1"),
            ("crash the leader", "crash leader"),
            ("crash a follower", "crash follower"),
            ("crash leader of shard a", "crash leader of shard_a"),
            ("switch off machine 1", "crash n1"),
            ("wait 3s", "wait 3 s"),
            ("wait 500ms", "wait 500 ms"),
            ("wait for 3 seconds.", "wait 3 s"),
            ("wait 0,5 s", "wait 500 ms"),
            ("wait\u{a0}0.5\u{a0}s", "wait 500 ms"),
            ("at 2.5s crash N1", "at 2500 ms crash n1"),
            ("crash n1 at 2.5 s", "at 2500 ms crash n1"),
            ("pause n1 at 2 s for 1 s", "at 2 s pause n1 for 1 s"),
            ("pause n1 for 1 s at 2 s", "at 2 s pause n1 for 1 s"),
            ("pause n1 when split_applied for 1 s", "when split_applied pause n1 for 1 s"),
            ("wait 2 s, then crash n1", "after 2 s crash n1"),
            ("crash n1 when split-applied on n3", "when split_applied on n3 crash n1"),
            ("wait until split_applied", "when split_applied"),
            ("split a 101\ntransfer shard_a n2", "split shard_a 101\ntransfer_leader shard_a n2"),
            ("split shard_a at key 101", "split shard_a 101"),
            ("transfer leadership of shard_a to n2", "transfer_leader shard_a n2"),
            ("move shard_a to n3, n4 and n5", "move shard_a n3 n4 n5"),
            ("cut n1 → n2", "cut n1 n2"),
            ("put 17 4\nget 17", "write 17 4\nread 17"),
            ("heal n1", "heal_node n1"),
            ("reconnect n1", "heal_node n1"),
            ("heal all", "heal"),
            ("next phase\ncrash placement", "next_phase\ncrash_placement"),
            ("Say: “n1 is down”", "say \"n1 is down\""),
            ("caption n1 is down # a comment", "say \"n1 is down\""),
            ("say \"n1 is down\" at 2 s", "at 2 s say \"n1 is down\""),
            ("wait 2 s, then say 'n1 is down'", "after 2 s say \"n1 is down\""),
            ("name: A crash", "title \"A crash\""),
        ];
        for (typed, meant) in cases {
            assert_eq!(Script::parse(typed), Script::parse(meant), "{typed}");
            assert!(Script::parse(meant).is_ok(), "{meant}");
        }
        let script = Script::parse("isolate n1 for 3 s").expect("it has an end");
        let steps = Script::parse("isolate n1\nafter 3 s heal_node n1").expect("it is valid");
        let commands = |script: Script| {
            let steps = script.steps.into_iter();
            steps.map(|step| (step.after_ns, step.command)).collect::<Vec<_>>()
        };
        assert_eq!(commands(script), commands(steps));
    }

    #[test]
    fn an_error_names_the_line_and_the_correction() {
        const LONG: &str = "say \"---------------------------------------------------------------\
                            ----------------------------------------------------------\"";
        let cases = [
            (
                "heal\nexplode",
                "line 2: there is no command \"explode\"; the commands are crash, restart",
            ),
            ("craash n1", "line 1: there is no command \"craash\": did you mean \"crash\"?"),
            ("when split_aplied heal", "line 1: there is no event \"split_aplied\": did you mean"),
            (
                "stop n1",
                "line 1: there is no command \"stop\": did you mean \"crash\" or \"pause\"?",
            ),
            (
                "restart all",
                "line 1: \"all\" is not a node, such as n1; write, for example: restart n1",
            ),
            ("crash n0", "line 1: \"n0\" is not a node"),
            ("2 s crash n1", "line 1: write \"at\" or \"after\" before \"2\""),
            ("wait 3", "line 1: \"3\" has no unit; write a time such as 20 ms"),
            ("cut n1 from n2", "line 1: \"from\" is not a node"),
            ("write 1 2 for 3 s", "line 1: \"for\" can follow only a fault that has an end"),
            ("pause n1 for 3 s please", "line 1: unexpected \"please\" after the time"),
            ("crash", "line 1: crash needs a node, for example: crash n1"),
            ("crash one", "line 1: \"one\" is not a node"),
            ("crash n1 n2", "line 1: unexpected \"n2\""),
            ("crash leader of", "line 1: the shard is missing"),
            (
                "write leader of shard_a 7",
                "line 1: this command does not take a leader or a follower",
            ),
            ("split shard_a many", "line 1: \"many\" is not a number"),
            ("load maybe", "line 1: \"maybe\" must be on or off"),
            ("after soon", "line 1: write a time such as 20 ms"),
            ("after soon ms heal", "line 1: \"soon\" is not a number"),
            ("after 3 weeks heal", "line 1: \"weeks\" is not a unit of time"),
            ("wait 2 h", "line 1: \"h\" is not a unit of time"),
            ("wait 7200 s", "line 1: a wait can take at most one hour"),
            ("when pigs_fly heal", "line 1: there is no event \"pigs_fly\""),
            ("when", "line 1: the event is missing"),
            ("say", "line 1: say needs a text, for example: say \"n1 is down\""),
            ("say \"n1 is down", "line 1: the quotation mark at the end of the text is missing"),
            ("crash n1 say \"n1 is down\"", "line 1: unexpected \"say\""),
            (LONG, "line 1: a caption can have at most 120 characters, and this one has 121"),
            ("heal\nat 2 s title A", "line 2: a title is for the whole script: write it without"),
            ("title A\nheal\ntitle B", "line 3: line 1 has the title already"),
        ];
        for (text, expected) in cases {
            let error = Script::parse(text).expect_err(text).to_string();
            assert!(error.starts_with(expected), "{text}: {error}");
        }
    }
}

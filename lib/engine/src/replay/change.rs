//! Changes of a replay plan. A change is text, with one option, command or action a line.
//!
//! ```text
//! election_timeout_ms = 300, 600
//! transfer_leader shard_a follower of shard_a
//! ```

use serde_json::Value;

use super::plan::PlannedCommand;
use super::{ReplayPlan, removal};
use crate::cluster::RunOptions;
use crate::command::Command;
use crate::error::{Error, ScriptError};
use crate::id::NodeId;
use crate::script::{Script, ScriptStep, check_option_name, option_text, parse_value};

/// How long before a fault the commands of a change are given.
const LEAD_TIME_NS: u64 = 1_000_000_000;
/// How long the commands of a change wait after a split, because they may name the new shard.
const SPLIT_NS: u64 = 200_000_000;
/// How long they wait after the start of a run, if they are to precede the fault of a leader.
const FIRST_ELECTION_NS: u64 = 200_000_000;

/// Before a leader stops, it hands over the shards that it leads.
pub(super) const DRAIN: &str = "drain";
/// Before another node stops, all replicas catch up.
pub(super) const CATCH_UP: &str = "catch_up";
/// The prefix of a time in nanoseconds. Outages that end before that time do not count.
pub(super) const SINCE: &str = "since ";
/// The prefix of a time in nanoseconds. Outages that begin after that time do not count.
pub(super) const UNTIL: &str = "until ";
/// Only outages on the keys of the run's worst outage count.
pub(super) const SAME_KEYS: &str = "same_keys";
/// The prefix of a command that is given before all faults.
pub(super) const FIRST: &str = "first ";

impl<O: RunOptions> ReplayPlan<O> {
    /// The same plan with a change. Each of its lines, which may also end with `;`, is one of these:
    ///
    /// * `heartbeat_ms = 100` sets an option.
    /// * A command is given one second before the last fault, or before the first of several faults
    ///   that follow each other within a second. After the word `first`, it comes before all faults.
    /// * `drain`: each leader hands over its shards one second before it is stopped.
    /// * `catch_up`: after a crash or a move, no node is stopped until all replicas have caught up.
    /// * `since 5000000000`: outages that end before this time of the run, in nanoseconds, do not count.
    /// * `until 5000000000`: outages that begin after this time do not count.
    /// * `same_keys`: only outages on the keys of the run's worst outage count.
    /// * `without 3 5` leaves out commands of the run: see [`removals`](Self::removals).
    ///
    /// # Errors
    /// [`Error::Script`] names the line that is wrong, [`Error::Options`] an option that is out of
    /// range.
    pub fn with_change(&self, change: &str) -> Result<Self, Error> {
        let change = Change::parse(change, &self.options)?;
        let mut changed = self.clone();
        changed.options = change.options;
        changed.since_ns = change.since_ns.max(self.since_ns);
        changed.until_ns = change.until_ns.or(self.until_ns);
        changed.has_same_keys |= change.has_same_keys;
        changed.leave_out(&change.left_out)?;
        if let Some(at) = self.last_faults() {
            changed.insert_before(at, planned(change.commands));
        }
        if let Some(at) = self.first_fault() {
            // A drained node would refuse them.
            let is_drain = |it: &PlannedCommand| matches!(it.command, Some(Command::Drain { .. }));
            let at = changed.commands[..at].iter().position(is_drain).unwrap_or(at);
            changed.insert_before(at, planned(change.first_commands));
        }
        if change.catches_up {
            changed.wait_before_crashes();
        }
        if change.drains {
            changed.hand_over_before_stops();
        }
        Ok(changed)
    }

    /// The position of the first command that breaks something.
    pub(super) fn first_fault(&self) -> Option<usize> {
        self.commands
            .iter()
            .position(|planned| planned.command.as_ref().is_some_and(Command::is_fault))
    }

    /// The position at which the last faults of nodes begin; that of the last command if there are none.
    fn last_faults(&self) -> Option<usize> {
        let is_fault = |planned: &PlannedCommand| {
            planned.command.as_ref().is_some_and(|command| command.harmed_node().is_some())
        };
        let last =
            self.commands.iter().rposition(is_fault).or(self.commands.len().checked_sub(1))?;
        let since_ns = self.commands[last].time_ns.saturating_sub(LEAD_TIME_NS);
        let mut earlier = self.commands[..last].iter();
        earlier.position(|planned| planned.time_ns >= since_ns && is_fault(planned)).or(Some(last))
    }

    /// A node may lead other shards than in the run, because it has taken them over from a node that stopped before.
    fn hand_over_before_stops(&mut self) {
        let Some(first) = self.commands.iter().position(|planned| !planned.led.is_empty()) else {
            return;
        };
        let is_due = |planned: &PlannedCommand| {
            let stops =
                matches!(planned.command, Some(Command::Crash { .. } | Command::Pause { .. }));
            planned.command.as_ref()?.harmed_node().filter(|_| stops || !planned.led.is_empty())
        };
        // From the last one on. An insertion can shift earlier commands too, so each is looked up again.
        for later in 0..self.commands[first..].iter().filter_map(is_due).count() {
            let mut due =
                (0..self.commands.len()).rev().filter(|at| is_due(&self.commands[*at]).is_some());
            if let Some(at) = due.nth(later) {
                let hands_over = is_due(&self.commands[at]);
                self.insert_before(at, vec![PlannedCommand { hands_over, ..Default::default() }]);
            }
        }
    }

    fn wait_before_crashes(&mut self) {
        let all = std::mem::take(&mut self.commands);
        let (mut can_lag, mut down) = (false, Vec::new());
        for (at, mut planned) in all.iter().cloned().enumerate() {
            // A wait would also delay the restart that it waits for.
            let returns = |node: &NodeId| {
                all[at..]
                    .iter()
                    .any(|later| later.command == Some(Command::Restart { node: *node }))
            };
            let is_crash = matches!(planned.command, Some(Command::Crash { .. }));
            if is_crash && can_lag && !down.iter().any(returns) {
                let (time_ns, events) = (planned.time_ns, std::mem::take(&mut planned.events));
                self.commands.push(PlannedCommand {
                    time_ns,
                    waits: true,
                    events,
                    ..Default::default()
                });
                self.skips_repairs = true;
            }
            match planned.command {
                Some(Command::Crash { node }) => down.push(node),
                Some(Command::Restart { node }) => down.retain(|other| *other != node),
                _ => {}
            }
            can_lag |= is_crash || matches!(planned.command, Some(Command::Move { .. }));
            self.commands.push(planned);
        }
    }

    /// Inserts commands one second before another one, or before a merge that closely precedes it. If there is less
    /// room, that one and all later ones are delayed.
    fn insert_before(&mut self, at: usize, added: Vec<PlannedCommand>) {
        if added.is_empty() {
            return;
        }
        // Bind the node before the added commands: the fault must hit that node even if it no
        // longer leads.
        let binding = self.commands[at].binding.take();
        // A binding waits for the leader by itself.
        let needs_leader = binding.is_none() && !self.commands[at].led.is_empty();
        // A delayed fault would miss a merge that it has hit, and the change would get the credit for that.
        let since_ns = self.commands[at].time_ns.saturating_sub(LEAD_TIME_NS);
        let is_recent_merge = |planned: &PlannedCommand| {
            planned.time_ns > since_ns && matches!(planned.command, Some(Command::Merge { .. }))
        };
        let at = self.commands[..at].iter().rposition(is_recent_merge).unwrap_or(at);
        // The same holds for a fault that waits for an event.
        let first = (0..=at).rev().take_while(|it| self.commands[*it].time_ns > since_ns);
        let awaits = first.filter(|it| !self.commands[*it].events.is_empty()).last();
        let cause = awaits
            .map(|it| self.commands[..it].iter().rposition(|planned| planned.events.is_empty()));
        let at = cause.flatten().unwrap_or(at);
        let due_ns = self.commands[at].time_ns;
        let done_ns = |planned: &PlannedCommand| match planned.command {
            Some(Command::Split { .. }) => planned.time_ns + SPLIT_NS,
            _ => planned.time_ns,
        };
        let phase_ends = self.phase_ends.iter().copied().filter(|end| *end <= due_ns);
        let busy = self.commands[..at].iter().map(done_ns).chain(phase_ends);
        let busy = busy.chain(needs_leader.then_some(FIRST_ELECTION_NS));
        let time_ns = busy.fold(due_ns.saturating_sub(LEAD_TIME_NS), u64::max);
        let delay_ns = time_ns + LEAD_TIME_NS - due_ns;
        let binding = PlannedCommand { time_ns, binding, ..Default::default() };
        let later = self.commands[at..].iter_mut().flat_map(|planned| {
            let waits =
                planned.events.iter_mut().flat_map(|wait| [&mut wait.from_ns, &mut wait.to_ns]);
            waits.chain([&mut planned.time_ns])
        });
        let ends = self.phase_ends.iter_mut().filter(|end| **end > due_ns);
        later.chain(ends).for_each(|time_ns| *time_ns += delay_ns);
        let added = added.into_iter().map(|planned| PlannedCommand { time_ns, ..planned });
        self.commands.splice(at..at, std::iter::once(binding).chain(added));
    }
}

fn planned(steps: Vec<ScriptStep>) -> Vec<PlannedCommand> {
    let plan = |ScriptStep { cast: binding, message, command, .. }| PlannedCommand {
        binding,
        message,
        command,
        ..Default::default()
    };
    steps.into_iter().map(plan).collect()
}

/// The lines of a change.
#[derive(Default)]
struct Change<O> {
    /// The options with the change.
    options: O,
    /// Commands to give before the last faults.
    commands: Vec<ScriptStep>,
    /// Commands to give before all faults.
    first_commands: Vec<ScriptStep>,
    since_ns: u64,
    until_ns: Option<u64>,
    has_same_keys: bool,
    drains: bool,
    catches_up: bool,
    /// The numbers of commands to leave out, each with its line.
    left_out: Vec<(u32, u32)>,
}

impl<O: RunOptions> Change<O> {
    /// Reads a change of these options.
    fn parse(text: &str, options: &O) -> Result<Self, Error> {
        let mut change = Self::default();
        let mut fields = serde_json::to_value(options).expect("options are plain data");
        for (line, text) in (1..).zip(text.split(['\n', ';']).map(str::trim)) {
            change.add(line, text, &mut fields).map_err(|reason| ScriptError { line, reason })?;
        }
        change.options =
            serde_json::from_value(fields).map_err(|e| Error::Options(e.to_string()))?;
        change.options.validate()?;
        Ok(change)
    }

    fn add(&mut self, line: u32, text: &str, options: &mut Value) -> Result<(), String> {
        // In a command such as `slow_link from=n1`, the command's name comes before the field's.
        let option = text.split_once('=').map(|(name, value)| (name.trim(), value.trim()));
        let option = option.map(|(name, value)| (name.trim_start_matches("option "), value));
        if let Some((name, value)) = option.filter(|(name, _)| !name.contains(' ')) {
            check_option_name::<O>(name)?;
            options[name] = parse_value::<O>(name, value).map_err(|_| {
                let example = option_text(&self.options, name);
                let example = example.map(|text| format!(": {name} can be {text}, for example"));
                format!("\"{value}\" is not a valid option value{}", example.unwrap_or_default())
            })?;
        } else if let Some(ns) = text.strip_prefix(SINCE).and_then(|ns| ns.parse().ok()) {
            self.since_ns = ns;
        } else if let Some(ns) = text.strip_prefix(UNTIL).and_then(|ns| ns.parse().ok()) {
            self.until_ns = Some(ns);
        } else if text == SAME_KEYS {
            self.has_same_keys = true;
        } else if text == DRAIN {
            self.drains = true;
        } else if text == CATCH_UP {
            self.catches_up = true;
        } else if let Some(numbers) = removal::parse(text) {
            self.left_out.extend(numbers?.into_iter().map(|number| (number, line)));
        } else if let Some(command) = text.strip_prefix(FIRST) {
            self.first_commands.extend(parse_command(command)?);
        } else {
            self.commands.extend(parse_command(text)?);
        }
        Ok(())
    }
}

fn parse_command(text: &str) -> Result<Vec<ScriptStep>, String> {
    let steps = Script::parse(text).map_err(|error| error.reason)?.steps;
    if steps.iter().any(|step| step.after_ns > 0 || step.at_ns.is_some() || step.when.is_some()) {
        return Err("a change cannot wait: remove \"after\", \"at\", \"when\" or \"wait\"".into());
    }
    Ok(steps)
}

//! Commands and options that a replay can leave out.

use serde::{Deserialize, Serialize};

use super::ReplayPlan;
use crate::cluster::RunOptions;
use crate::command::Command;
use crate::error::{Error, ScriptError};
use crate::script::{changed_options, command_text, option_text};
use shardscope_runtime::order::Order;

/// The options that change the cluster's behaviour or speed. The others describe its size or its load: the search for
/// causes does not test those, and the report names them.
pub(crate) const BEHAVIOURS: [&str; 18] = [
    "link_latency_ns",
    "far_latency_ns",
    "flush_latency_ns",
    "heartbeat_ms",
    "election_timeout_ms",
    "pre_vote",
    "paper_rules",
    "read_policy",
    "read_from",
    "replace_after_ms",
    "node_capacity",
    "snapshot_every",
    "log_kept",
    "sleep_after_ms",
    "balance",
    "auto_split",
    "auto_merge",
    "shard_keys_max",
];

/// A command that a replay can leave out, or an option that it can reset.
///
/// A fault is left out together with the command that ends it. Later commands keep their times. If one of them is then
/// refused, that replay does not count.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct Removal {
    /// Its number among the commands of the run, from 1. Planned faults, and then options, have the numbers after
    /// these.
    pub command: u32,
    /// When it was given.
    pub time_ns: u64,
    /// The command, in script syntax.
    pub text: String,
    /// The change that leaves it out, as [`ReplayPlan::with_change`] reads it.
    pub change: String,
}

impl Removal {
    /// Whether it resets an option.
    pub(super) fn is_option(&self) -> bool {
        self.text.starts_with(OPTION)
    }

    /// The change that leaves out these commands.
    #[must_use]
    pub(crate) fn change_for<'a>(commands: impl IntoIterator<Item = &'a u32>) -> String {
        let numbers: Vec<String> = commands.into_iter().map(ToString::to_string).collect();
        format!("{WITHOUT}{}", numbers.join(" "))
    }
}

/// A line of a change that leaves out commands begins with this.
const WITHOUT: &str = "without ";
/// A line of a script that sets an option begins with this.
const OPTION: &str = "option ";

/// The numbers of the commands that a line of a change leaves out; `None` if it is another line.
pub(super) fn parse(line: &str) -> Option<Result<Vec<u32>, String>> {
    let numbers = line.strip_prefix(WITHOUT)?;
    let number =
        |word: &str| word.parse().map_err(|_| format!("\"{word}\" is not the number of a command"));
    Some(numbers.split_whitespace().map(number).collect())
}

impl<O: RunOptions> ReplayPlan<O> {
    /// Whether a command can have caused something. Phases and captions belong to the story, and the end of a fault to
    /// that fault. Clients only observe an outage, but a violation can depend on their operations.
    fn can_be_cause(&self, command: &Command) -> bool {
        use Command as C;
        match command {
            C::NextPhase | C::Phase { .. } | C::Luck { .. } | C::Load { .. } => false,
            C::Client { .. } => false,
            C::Write { .. } | C::Read { .. } | C::Delete { .. } => self.has_violation,
            C::CompareAndSet { .. } | C::Scan { .. } => self.has_violation,
            _ => !command.is_narration() && !command.is_repair(),
        }
    }

    /// Each option that can be reset, with its current value and with its default.
    fn resettable_options(&self) -> Vec<[String; 2]> {
        let reset = |(name, value): (String, String)| {
            // The JSON form of the options leaves out some switches that are off, and some numbers that are zero.
            let unset = || if value.starts_with(char::is_numeric) { "0" } else { "off" }.into();
            let default = option_text(&O::default(), &name).unwrap_or_else(unset);
            let default = format!("{name} = {default}");
            let fits = BEHAVIOURS.contains(&&*name) && self.with_change(&default).is_ok();
            fits.then(|| [format!("{OPTION}{name} = {value}"), default])
        };
        changed_options(&self.options).into_iter().filter_map(reset).collect()
    }

    /// The options, planned faults and commands that a replay can leave out, in their order.
    #[must_use]
    pub fn removals(&self) -> Vec<Removal> {
        let commands = self.commands.iter().map(|planned| {
            let command = planned.command.as_ref().filter(|command| self.can_be_cause(command))?;
            Some((planned.time_ns, command_text(command, planned.message.as_ref())))
        });
        let faults = self.options.planned_faults().into_iter().map(Some);
        let options = self.resettable_options().into_iter().map(|[text, _]| Some((0, text)));
        let removal = |(command, found): (u32, Option<(u64, String)>)| {
            let (time_ns, text) = found?;
            Some(Removal { command, time_ns, text, change: Removal::change_for([&command]) })
        };
        let numbered = (1..).zip(commands.chain(faults).chain(options));
        let mut all: Vec<Removal> = numbered.filter_map(removal).collect();
        all.order_by_key(|removal| removal.time_ns);
        all
    }

    /// Leaves out the commands, planned faults and options with these numbers. Each number comes with the line that
    /// names it.
    pub(super) fn leave_out(&mut self, numbers: &[(u32, u32)]) -> Result<(), Error> {
        if numbers.is_empty() {
            return Ok(());
        }
        let (commands, faults) = (self.commands.len(), self.options.planned_faults().len());
        let options = self.resettable_options();
        let known = 1..=commands + faults + options.len();
        if let Some(&(number, line)) = numbers.iter().find(|(n, _)| !known.contains(&(*n as usize)))
        {
            let reason = format!("the run has no command {number}");
            return Err(ScriptError { line, reason }.into());
        }
        let is_named =
            |index: usize| numbers.iter().any(|(number, _)| *number as usize == index + 1);
        // Their times stay, because later commands count from them.
        for index in (0..commands).filter(|index| is_named(*index)) {
            self.commands[index].command = None;
        }
        // From the last one on, so that the positions of the others stay.
        for position in (0..faults).rev().filter(|position| is_named(commands + position)) {
            self.options.remove_planned_fault(position);
        }
        let reset = (commands + faults..).zip(options).filter(|(index, _)| is_named(*index));
        let defaults: Vec<String> = reset.map(|(_, [_, default])| default).collect();
        self.options = self.with_change(&defaults.join("\n"))?.options;
        self.skips_repairs = true;
        Ok(())
    }
}

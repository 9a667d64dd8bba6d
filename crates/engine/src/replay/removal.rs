//! Commands that a replay can leave out.

use serde::{Deserialize, Serialize};

use super::ReplayPlan;
use super::plan::PlannedCommand;
use crate::cluster::RunOptions;
use crate::command::Command;
use crate::error::ScriptError;
use crate::script::command_text;

/// Most commands of a run that are left out in turn: each needs many replays.
const REMOVALS_MAX: usize = 24;

/// A command that a replay can leave out, and with it the command that ends the same fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct Removal {
    /// Its number among the commands of the run, from 1. The faults that the options plan have the numbers after these.
    pub command: u32,
    /// When it was given.
    pub time_ns: u64,
    /// The command, as in a script.
    pub text: String,
    /// The change that leaves it out, as [`ReplayPlan::with_change`] reads it.
    pub change: String,
}

impl Removal {
    /// The change that leaves out these commands.
    #[must_use]
    pub fn change_for<'a>(commands: impl IntoIterator<Item = &'a u32>) -> String {
        let numbers: Vec<String> = commands.into_iter().map(ToString::to_string).collect();
        format!("{WITHOUT}{}", numbers.join(" "))
    }
}

/// A line of a change that leaves out commands begins with this.
const WITHOUT: &str = "without ";

/// The numbers of the commands that a line of a change leaves out; `None` if it is another line.
pub(super) fn parse(line: &str) -> Option<Result<Vec<u32>, String>> {
    let numbers = line.strip_prefix(WITHOUT)?;
    let number =
        |word: &str| word.parse().map_err(|_| format!("\"{word}\" is not the number of a command"));
    Some(numbers.split_whitespace().map(number).collect())
}

/// Whether a command can have caused something. Phases and captions belong to the story.
fn can_be_cause(command: &Command) -> bool {
    !command.is_narration()
        && !matches!(command, Command::NextPhase | Command::Phase { .. } | Command::Luck { .. })
}

/// Whether clients carry out the command.
fn is_operation(command: &Command) -> bool {
    matches!(
        command,
        Command::Write { .. }
            | Command::Read { .. }
            | Command::Delete { .. }
            | Command::CompareAndSet { .. }
            | Command::Scan { .. }
            | Command::Load { .. }
    )
}

impl<O: RunOptions> ReplayPlan<O> {
    /// The commands that a replay can leave out, in their order. Of many, the operations of clients and the earliest are missing.
    #[must_use]
    pub fn removals(&self) -> Vec<Removal> {
        let commands = (1..).zip(&self.commands);
        let mut found: Vec<(u32, &PlannedCommand, &Command)> = commands
            .filter_map(|(number, planned)| Some((number, planned, planned.command.as_ref()?)))
            .filter(|(_, _, command)| can_be_cause(command))
            .collect();
        if found.len() > REMOVALS_MAX {
            found.retain(|(_, _, command)| !is_operation(command));
        }
        let removal = |(number, planned, command): (u32, &PlannedCommand, &Command)| Removal {
            command: number,
            time_ns: planned.time_ns,
            text: command_text(command, planned.message.as_ref()),
            change: Removal::change_for([&number]),
        };
        let planned = (1..).skip(self.commands.len()).zip(self.options.planned_faults());
        let planned = planned.map(|(command, (time_ns, text))| Removal {
            command,
            time_ns,
            text,
            change: Removal::change_for([&command]),
        });
        let mut all: Vec<Removal> = planned.chain(found.into_iter().map(removal)).collect();
        all.split_off(all.len().saturating_sub(REMOVALS_MAX))
    }

    /// Leaves out the commands and planned faults with these numbers. Each number comes with the line that names it.
    pub(super) fn leave_out(&mut self, numbers: &[(u32, u32)]) -> Result<(), ScriptError> {
        let (commands, faults) = (self.commands.len(), self.options.planned_faults().len());
        let is_known = |number: u32| (1..=commands + faults).contains(&(number as usize));
        if let Some(&(number, line)) = numbers.iter().find(|(number, _)| !is_known(*number)) {
            return Err(ScriptError { line, reason: format!("the run has no command {number}") });
        }
        let is_named =
            |index: usize| numbers.iter().any(|(number, _)| *number as usize == index + 1);
        (0..commands).filter(|index| is_named(*index)).for_each(|index| self.remove_command(index));
        // From the last one on, so that the positions of the others stay.
        for position in (0..faults).rev().filter(|position| is_named(commands + position)) {
            self.options.remove_planned_fault(position);
        }
        Ok(())
    }

    /// Removes a command, and the one that ends the same fault. Their times stay, because later commands count from them.
    fn remove_command(&mut self, index: usize) {
        let Some(command) = self.commands[index].command.take() else { return };
        let Some(end) = command.inverse() else { return };
        let mut later = self.commands[index + 1..].iter_mut().map(|planned| &mut planned.command);
        // If the same fault begins again first, the end that follows belongs to that one.
        let next = later.find(|next| next.as_ref().is_some_and(|c| [&end, &command].contains(&c)));
        if let Some(next) = next.filter(|next| next.as_ref() == Some(&end)) {
            *next = None;
        }
    }
}

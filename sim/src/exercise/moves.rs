//! Groups a reader's commands into moves, and puts each into the words of its click.

use crate::command::Command;
use crate::lesson::names;
use crate::script::Script;
use shardscope_engine::cluster::TimedCommand;

pub(super) struct Move {
    /// The position of its last command.
    pub(super) last: usize,
    pub(super) label: String,
}

pub(super) fn moves_in(attempt: &[TimedCommand]) -> Vec<Move> {
    let mut end = 0;
    let of_click = |click: &[TimedCommand]| {
        end += click.len();
        (!click[0].command.is_narration()).then(|| Move { last: end - 1, label: label(click) })
    };
    attempt.chunk_by(|before, next| next.continues(before)).filter_map(of_click).collect()
}

/// The moves of a solution, in words.
pub(crate) fn moves_of(solution: &str) -> Vec<String> {
    let (mut attempt, mut time_ns) = (Vec::new(), 0);
    for step in Script::parse(solution).unwrap_or_default().steps {
        time_ns += step.after_ns + u64::from(step.at_ns.is_some() || step.when.is_some());
        attempt.extend(step.command.map(|command| TimedCommand { fired: 0, time_ns, command }));
    }
    moves_in(&attempt).into_iter().map(|it| it.label).collect()
}

fn label(click: &[TimedCommand]) -> String {
    let last = &click[click.len() - 1].command;
    let Command::Separate { groups, .. } = last else { return last.label() };
    let sides = groups.iter().map(|it| names(it)).collect::<Vec<_>>().join(" | ");
    match click[0].command {
        Command::HealNode { node } => format!("Let {node} cross the wall"),
        Command::Heal => format!("Change the walls: {sides}"),
        _ => format!("Build a wall: {sides}"),
    }
}

//! Groups a reader's commands into moves, and puts each into the words of its click.

use crate::command::Command;
use crate::course::scenario::Scenario;
use crate::script::Script;
use crate::simulation::Simulation;
use shardscope_engine::cluster::TimedCommand;
use shardscope_engine::words::names;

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

impl Scenario {
    /// The moves of its solution, in words.
    pub(crate) fn solution_moves(&self, seed: u64) -> Vec<String> {
        let (mut attempt, mut time_ns) = (Vec::new(), 0);
        let solution = self.goal().and_then(|it| Script::parse(&it.solution).ok());
        for step in solution.unwrap_or_default().steps {
            time_ns += step.after_ns + u64::from(step.at_ns.is_some() || step.when.is_some());
            attempt.extend(step.command.map(|command| TimedCommand { fired: 0, time_ns, command }));
        }
        // Playing a solution under load would delay the page, and only its requests need that.
        let has_request = attempt.iter().any(|it| it.command.operation().is_some());
        let played = has_request.then(|| self.played_moves(seed)).flatten();
        played.unwrap_or_else(|| moves_in(&attempt).into_iter().map(|it| it.label).collect())
    }

    /// The page can pause in the middle of a request, so the reader must know if the solution waits for its answer.
    fn played_moves(&self, seed: u64) -> Option<Vec<String>> {
        let attempt = self.after_solution(seed).ok()??.attempt();
        let (mut run, mut given) = (Simulation::at_turn(&self.options(seed)).ok()?, 0);
        let play = |Move { last, label }| {
            let next = next_move(&attempt, last);
            run.repeat(&attempt[given..=next]);
            given = next;
            let is_answered = run.facts().request.is_some_and(|it| it.answer.is_some());
            match attempt[last].command.operation().is_some() && is_answered {
                true => format!("{label}, and continue until it is answered"),
                false => label,
            }
        };
        Some(moves_in(&attempt).into_iter().map(play).collect())
    }
}

/// The position of the first command of the move after `last`, or else of the mark that ends the attempt.
pub(super) fn next_move(attempt: &[TimedCommand], last: usize) -> usize {
    (last + 1..attempt.len())
        .find(|at| !attempt[*at].command.is_narration())
        .unwrap_or(attempt.len() - 1)
}

fn label(click: &[TimedCommand]) -> String {
    let last = &click[click.len() - 1].command;
    let Command::Separate { groups, .. } = last else { return last.label() };
    let sides = groups.iter().map(names).collect::<Vec<_>>().join(" | ");
    match click[0].command {
        Command::HealNode { node } => format!("Let {node} cross the wall"),
        Command::Heal => format!("Change the walls: {sides}"),
        _ => format!("Build a wall: {sides}"),
    }
}

//! Reduces a failing script to what causes the failure.
//!
//! It first removes commands, keeping the start and end of a fault together. Then it shortens the pauses between them,
//! and simplifies the options. Its budget is a number of runs rather than a time, so the result is deterministic.

use std::collections::BTreeSet;

use shardscope_engine::shrink::remove_parts;
use shardscope_sim::{Command, Options, Recording, WakeOrder};

use super::fault::end_of;
use super::guard::catch_panics;
use super::script::RunScript;
use super::verdict::Verdict;

/// Reduces `script`, which fails with `verdict`, to a smaller one that fails in the same way. Takes at most `runs`
/// runs, and returns the recording of the last failing one. Returns `None` if the script does not fail again.
#[must_use]
pub fn minimise(
    script: &RunScript,
    verdict: &Verdict,
    runs: u32,
) -> Option<(RunScript, Recording)> {
    let mut search = Search { verdict, runs, best: script.clone(), recording: None };
    let whole = script.clone();
    if !search.fails(whole) {
        return None;
    }
    loop {
        let before = search.best.clone();
        search.cut_commands();
        search.cut_time();
        search.cut_options();
        if search.best == before || search.runs == 0 {
            break;
        }
    }
    search.recording.map(|recording| (search.best, recording))
}

struct Search<'a> {
    verdict: &'a Verdict,
    /// The number of runs left.
    runs: u32,
    /// The smallest failing script so far.
    best: RunScript,
    recording: Option<Recording>,
}

/// The result of running a script.
struct ScriptResult {
    verdict: Verdict,
    recording: Recording,
    /// The virtual time at the end.
    end_ns: u64,
    /// The commands that were carried out.
    commands: Vec<(u64, Command)>,
}

/// Runs a script. A panic becomes a verdict.
fn run_script(script: &RunScript) -> ScriptResult {
    let copy = script.clone();
    let (verdict, recording) = catch_panics(move |recording| copy.run(recording));
    let placed = recording.commands.iter().filter(|c| c.time_ns <= script.end_ns);
    let mut commands: Vec<_> = placed.map(|c| (c.time_ns, c.command.clone())).collect();
    // The commands of the liveness phase follow at the very end. They are not part of the script.
    commands.truncate(script.commands.len());
    ScriptResult { verdict, end_ns: recording.end.time_ns, recording, commands }
}

impl Search<'_> {
    /// Whether `candidate` fails in the same way. If so, it becomes the best script.
    fn fails(&mut self, candidate: RunScript) -> bool {
        // A simplified option may contradict the others.
        if self.runs == 0 || candidate.options.validate().is_err() {
            return false;
        }
        self.runs -= 1;
        let ScriptResult { verdict, recording, end_ns, commands } = run_script(&candidate);
        if !verdict.is_like(self.verdict) {
            return false;
        }
        let end_ns = match verdict {
            Verdict::Safety { .. } => end_ns.min(candidate.end_ns),
            _ => candidate.end_ns,
        };
        // Drops refused commands. With a liveness phase the recording cannot tell them apart, so all are kept.
        let mut commands = if candidate.ending.is_some() { candidate.commands } else { commands };
        // Drops commands after the end.
        commands.retain(|(time_ns, _)| *time_ns <= end_ns);
        self.best = RunScript { commands, end_ns, ..candidate };
        self.recording = Some(recording);
        true
    }

    /// Removes commands, in smaller and smaller groups.
    fn cut_commands(&mut self) {
        let mut grouped = groups(&self.best.commands, &self.best.options);
        remove_parts(grouped.len(), |part| {
            if self.runs == 0 {
                return None;
            }
            let removed: BTreeSet<usize> = grouped[part].iter().flatten().copied().collect();
            let kept = self.best.commands.iter().enumerate();
            let kept = kept.filter(|(i, _)| !removed.contains(i)).map(|(_, c)| c.clone());
            let fewer = RunScript { commands: kept.collect(), ..self.best.clone() };
            self.fails(fewer).then(|| {
                grouped = groups(&self.best.commands, &self.best.options);
                grouped.len()
            })
        });
    }

    /// Shortens the pauses between commands.
    fn cut_time(&mut self) {
        for divisor in [100, 8, 2] {
            for at in 0..=self.best.commands.len() {
                let time = |script: &RunScript, i: usize| {
                    script.commands.get(i).map_or(script.end_ns, |(time_ns, _)| *time_ns)
                };
                if self.runs == 0 || at > self.best.commands.len() {
                    break;
                }
                let before = if at == 0 { 0 } else { time(&self.best, at - 1) };
                let gap = time(&self.best, at).saturating_sub(before);
                let sooner = gap - gap / divisor;
                if sooner < 1_000_000 {
                    continue;
                }
                let mut candidate = self.best.clone();
                candidate.commands.iter_mut().skip(at).for_each(|(time_ns, _)| *time_ns -= sooner);
                candidate.end_ns -= sooner;
                self.fails(candidate);
            }
        }
    }

    /// Simplifies the options.
    fn cut_options(&mut self) {
        type Simpler = fn(&mut RunScript);
        let simpler: [Simpler; 7] = [
            |s| (s.options.clients, s.options.client_keys) = (1, Vec::new()),
            |s| s.options.initial_shards = 1,
            |s| s.options.last_key = s.options.first_key + 3,
            |s| s.options.nodes = s.options.nodes.saturating_sub(1).max(s.options.voters),
            |s| s.options.wake_order = WakeOrder::Fifo,
            |s| s.options.link_jitter_ns = 0,
            |s| s.options.voters = 3.min(s.options.voters),
        ];
        for simplify in simpler {
            let mut candidate = self.best.clone();
            simplify(&mut candidate);
            if candidate != self.best {
                self.fails(candidate);
            }
        }
    }
}

/// The indexes of the commands, grouped so that the start and the end of a fault are together.
fn groups(commands: &[(u64, Command)], options: &Options) -> Vec<Vec<usize>> {
    let mut groups: Vec<Vec<usize>> = Vec::new();
    for (i, (_, command)) in commands.iter().enumerate() {
        let start = groups.iter_mut().rev().find(|group| {
            group.len() == 1 && end_of(&commands[group[0]].1, options).as_ref() == Some(command)
        });
        match start {
            Some(group) => group.push(i),
            None => groups.push(vec![i]),
        }
    }
    groups
}

#[cfg(test)]
mod tests {
    use super::*;
    use shardscope_sim::NodeId;

    #[test]
    fn the_start_and_the_end_of_a_fault_stay_together() {
        let (one, two) = (NodeId(1), NodeId(2));
        let commands = [
            Command::Crash { node: one },
            Command::Isolate { node: two },
            Command::Crash { node: two },
            Command::Restart { node: one },
            Command::HealNode { node: two },
            Command::Heal,
            Command::Crash { node: one },
        ];
        let commands: Vec<(u64, Command)> = (0..).zip(commands).collect();
        let expected: [&[usize]; 5] = [&[0, 3], &[1, 4], &[2], &[5], &[6]];
        assert_eq!(groups(&commands, &Options::default()), expected);
    }
}

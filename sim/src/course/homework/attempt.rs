//! Marks a student's moves, in a time that does not depend on how long they have let the cluster run.

use super::marking::Mark;
use crate::course::exercise::Verdict;
use crate::course::scenario::Scenario;
use crate::simulation::{Futures, Simulation};
use shardscope_engine::cluster::TimedCommand;

/// Each trial of a goal repeats the whole attempt. Under load, five minutes of it would take minutes to mark.
const TRIED_MAX_NS: u64 = 30_000_000_000;

impl Scenario {
    /// Marks an [attempt](Verdict::attempt) at the goal of this run.
    pub(super) fn mark_attempt(&self, seed: u64, attempt: &str) -> Mark {
        if attempt.is_empty() {
            return Mark::new(false, "No moves.".into());
        }
        self.judge_attempt(seed, attempt).unwrap_or_else(|reason| Mark::new(false, reason))
    }

    fn judge_attempt(&self, seed: u64, attempt: &str) -> Result<Mark, String> {
        let mut run = Simulation::at_turn(&self.options(seed)).map_err(|it| it.to_string())?;
        let mut attempt = run.read_attempt(attempt)?;
        let is_costly = run.facts().rate > 0
            && Verdict::of_goals(&mut Futures::with_outcomes(&run, Vec::new()))?.needs_trial;
        let is_shortened = is_costly && shorten(&mut attempt, run.time().as_nanos());
        let mark = if run.repeat(&attempt) {
            let verdict = Verdict::of_goals(&mut Futures::by_replays(&run))?;
            let result = verdict.failure().unwrap_or_else(|| "Solved.".into());
            Mark::new(verdict.is_solved, format!("{result} Moves: {}.", verdict.moves.join(", ")))
        } else {
            Mark::new(false, "The cluster refuses one of the moves.".into())
        };
        Ok(match is_shortened && mark.is_right == Some(false) {
            true => mark.withheld(
                "the attempt takes more than 30 s under load, and fails with shorter pauses",
            ),
            false => mark,
        })
    }
}

/// Cuts the longest pauses of an attempt that begins at `from_ns`, until it fits the limit. Returns whether any was cut.
fn shorten(attempt: &mut [TimedCommand], from_ns: u64) -> bool {
    let times = || [from_ns].into_iter().chain(attempt.iter().map(|it| it.time_ns));
    let pauses: Vec<u64> = times().zip(times().skip(1)).map(|(a, b)| b.saturating_sub(a)).collect();
    let total_ns = |most_ns: u64| pauses.iter().map(|it| most_ns.min(*it)).sum::<u64>();
    if total_ns(u64::MAX) <= TRIED_MAX_NS {
        return false;
    }
    let mut most_ns = TRIED_MAX_NS / 2;
    while total_ns(most_ns) > TRIED_MAX_NS {
        most_ns -= most_ns / 4;
    }
    let (mut time_ns, mut is_moved) = (from_ns, false);
    for (timed, pause_ns) in attempt.iter_mut().zip(pauses) {
        time_ns += pause_ns.min(most_ns);
        is_moved |= pause_ns > most_ns;
        if is_moved {
            (timed.time_ns, timed.fired) = (time_ns, 0);
        }
    }
    true
}

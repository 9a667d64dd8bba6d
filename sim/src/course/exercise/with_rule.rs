//! Repeats a reader's moves with the rule that their exercise lacks, and finds the move at which that rule stops them.
//!
//! A run with the rule is often only slower. So wherever it is behind, it gets time to catch up, and its later moves come
//! that much later. A difference that a later move undoes is not what has stopped the reader either.

use serde::Serialize;

use super::moves::{moves_in, next_move};
use crate::course::lesson::Facts;
use crate::error::Error;
use crate::options::Options;
use crate::simulation::Simulation;

/// How long the run with the rule may take to catch up: enough for an election, and for the client to find its winner.
const PATIENCE_NS: u64 = 5_000_000_000;
/// The waits in that time double, from the first of these to the second.
const WAITS_NS: (u64, u64) = (1_000_000, 128_000_000);

/// The moves of a reader, repeated with the rule that their exercise lacks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct WithRule {
    /// That run.
    pub recording: String,
    /// The moment at which a move has had another effect for good, or else the end.
    pub at_ns: u64,
    /// What is different then.
    pub text: String,
}

/// What a move has brought about without the rule, and what with it.
struct Difference {
    without: String,
    with: String,
    /// Whether more time could end it.
    may_end: bool,
}

impl Simulation {
    /// Repeats the reader's moves so far without the run's planted bug.
    ///
    /// # Errors
    /// Says that the reader's turn has not begun.
    #[doc(hidden)]
    pub fn with_rule(&self) -> Result<WithRule, String> {
        self.goal()?;
        let start = |plant| {
            Self::at_turn(&Options { plant, ..self.options().clone() })
                .map_err(|it: Error| it.to_string())
        };
        let (mut without, mut with) = (start(self.options().plant)?, start(None)?);
        let attempt = self.attempt();
        let (mut delay_ns, mut given, mut stop) = (0, 0, None);
        for (number, current) in (1..).zip(moves_in(&attempt)) {
            let mut is_accepted = true;
            for timed in &attempt[given..=current.last] {
                without.advance_to(timed);
                with.wait_until_ns(timed.time_ns + delay_ns);
                drop(without.submit(timed.command.clone()));
                is_accepted &= with.submit(timed.command.clone()).is_ok();
            }
            given = current.last + 1;
            let began_ns = with.time().as_nanos();
            let next = &attempt[next_move(&attempt, current.last)];
            without.advance_to(next);
            with.wait_until_ns(next.time_ns + delay_ns);
            let (difference, waited_ns) = with.catch_up(&without.facts());
            delay_ns += waited_ns;
            match difference
                .filter(|_| is_accepted)
                .or_else(|| (!is_accepted).then(Difference::refusal))
            {
                Some(Difference { without, with: instead, .. }) => {
                    let label = current.label;
                    let text = format!(
                        "Raft stops you at move {number}, “{label}”.\nWithout the rule: {without}\nWith it: {instead}"
                    );
                    stop.get_or_insert((
                        with.time().as_nanos().saturating_sub(1).max(began_ns),
                        text,
                    ));
                }
                None if with.logged_writes() == without.logged_writes() => stop = None,
                None => {}
            }
        }
        let (at_ns, text) = match stop {
            Some((at_ns, text)) => {
                (at_ns, format!("{text}\nAfter all moves: {}", with.facts().describe_request()))
            }
            None => {
                (with.time().as_nanos(), "These moves have the same effect with the rule.".into())
            }
        };
        Ok(WithRule { recording: with.recording().to_text(), at_ns, text })
    }

    fn wait_until_ns(&mut self, time_ns: u64) {
        self.wait(time_ns.saturating_sub(self.time().as_nanos()));
    }

    /// Waits until this run has what the other one has. Returns what is still different, and how long it has waited.
    fn catch_up(&mut self, other: &Facts) -> (Option<Difference>, u64) {
        let mut waited_ns = 0;
        loop {
            let difference = Difference::between(other, &self.facts());
            if waited_ns >= PATIENCE_NS || difference.as_ref().is_none_or(|it| !it.may_end) {
                return (difference, waited_ns);
            }
            let wait_ns = waited_ns.clamp(WAITS_NS.0, WAITS_NS.1);
            self.wait(wait_ns);
            waited_ns += wait_ns;
        }
    }
}

impl Difference {
    /// Only what the reader has achieved counts: the result of a request, or a leader.
    fn between(without: &Facts, with: &Facts) -> Option<Self> {
        let has_result = |facts: &Facts| facts.request.is_some_and(|it| it.ended.is_some());
        let results = [without, with].map(Facts::describe_request);
        let ([without, instead], may_end) = if has_result(without) && results[0] != results[1] {
            (results, !has_result(with))
        } else if without.leaders.iter().any(|it| !with.leaders.contains(it)) {
            ([without, with].map(Facts::describe_leaders), true)
        } else {
            return None;
        };
        Some(Self { without, with: instead, may_end })
    }

    fn refusal() -> Self {
        let (without, with) =
            ("The move is possible.".into(), "The cluster refuses this move.".into());
        Self { without, with, may_end: false }
    }
}

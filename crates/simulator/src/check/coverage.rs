//! Adds up what the runs of a check have tested, and says what they have not.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::tally::count_of;
use crate::application::{Setup, TestOption};
use crate::cluster::{Remark, SocketsTested};
use crate::observer::Comparisons;
use crate::situation::Situation;
use crate::system::PowerLoss;

/// A situation is rare until runs have reached it this often. A bug often needs the fault at one step of a call.
const RARE_BELOW: u64 = 5;
/// How many missing situations a summary names.
const NAMED_MAX: usize = 4;

/// What one run has tested.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Tested {
    /// Each as often as it was reached.
    pub(super) situations: Vec<Situation>,
    pub(super) entries: u64,
    pub(super) has_files: bool,
    /// Whether the value of `same_state` has changed.
    pub(super) has_changed_state: bool,
    pub(super) answers: Comparisons,
    pub(super) sockets: Option<SocketsTested>,
    /// Whether its world has made crashes discard what was not flushed.
    pub(super) has_power_loss: bool,
}

/// What several runs have tested.
#[derive(Default)]
pub(super) struct Coverage {
    situations: BTreeMap<Situation, u64>,
    entries: u64,
    /// `None` before the first run.
    has_files: Option<bool>,
    has_changed_state: bool,
    has_power_loss: bool,
    /// By seed.
    answers: BTreeMap<u64, Comparisons>,
    /// By seed.
    sockets: BTreeMap<u64, SocketsTested>,
}

impl Coverage {
    pub(super) fn add(&mut self, seed: u64, tested: Tested) {
        for situation in tested.situations {
            *self.situations.entry(situation).or_default() += 1;
        }
        self.entries += tested.entries;
        self.has_files = self.has_files.max(Some(tested.has_files));
        self.has_changed_state |= tested.has_changed_state;
        self.has_power_loss |= tested.has_power_loss;
        self.answers.insert(seed, tested.answers);
        self.sockets.extend(tested.sockets.map(|sockets| (seed, sockets)));
    }

    fn count(&self, situation: Situation) -> u64 {
        self.situations.get(&situation).copied().unwrap_or_default()
    }

    /// The situations that the application can get into, the rarest first.
    fn possible(&self, setup: &Setup) -> Vec<Situation> {
        let mut all = Situation::ALL.to_vec();
        all.retain(|one| self.has_files != Some(false) || !one.needs_files());
        all.retain(|one| setup.takes_snapshots || !one.needs_snapshots());
        all.sort_by_key(|one| self.count(*one));
        all
    }

    /// The rarest first.
    pub(super) fn rare(&self, setup: &Setup) -> Vec<Situation> {
        self.possible(setup).into_iter().filter(|one| self.count(*one) < RARE_BELOW).collect()
    }

    pub(super) fn has_compared_answers(&self) -> bool {
        self.answers.values().any(|answers| answers.made > 0)
    }

    /// Describes how many responses were not compared with the model, and why.
    pub(super) fn missed_answers(&self) -> Option<String> {
        let example = self.answers.values().find_map(|answers| answers.example.as_ref())?;
        let missed: u64 = self.answers.values().map(|answers| answers.missed).sum();
        let made: u64 = self.answers.values().map(|answers| answers.made).sum();
        Some(format!(
            "{missed} of {} answers were not compared with the model, because no node had applied their request by then. The first \
             was that to \"{example}\". This is normal for a read that bypasses the log, and for a request that the client or the server \
             changes. Otherwise it can mean that a write is answered too early, or is lost.",
            made + missed
        ))
    }

    /// Two lines about what the runs have covered, and one for each gap.
    pub(super) fn summary(&self, setup: &Setup) -> Vec<String> {
        let possible = self.possible(setup);
        let (missing, reached) =
            possible.split_at(possible.partition_point(|one| self.count(*one) == 0));
        let restarts =
            self.situations.iter().filter(|(one, _)| matches!(one, Situation::Restart(_)));
        let restarts = count_of(restarts.map(|(_, count)| count).sum(), "restart");
        let kind = match setup.power_loss {
            Some(_) => "power losses",
            None if self.has_power_loss && self.has_files == Some(true) => {
                "crashes and power losses"
            }
            None => "crashes",
        };
        let mut checks = vec![
            format!("Raft's guarantees over {} entries", self.entries),
            format!("your stores in {restarts} after {kind}"),
        ];
        let own = [
            (setup.has(TestOption::SameState) && self.has_changed_state, "equal data on all nodes"),
            (setup.has(TestOption::Invariant), "your invariants"),
            (setup.has(TestOption::Model), "responses against your model"),
        ];
        checks.extend(own.iter().filter(|(is_on, _)| *is_on).map(|(_, text)| (*text).to_owned()));
        if let Some(largest) = self.largest_call_bytes() {
            let resets =
                count_of(self.sockets.values().map(|own| own.resets).sum(), "connection reset");
            checks.push(format!(
                "your network layer with calls of up to {} kB and {resets}",
                largest.div_ceil(1_000)
            ));
        }
        let rarest = reached.first().filter(|_| missing.is_empty()).map(|rarest| {
            format!(" The rarest, {}: {rarest}.", count_of(self.count(*rarest), "time"))
        });
        let mut lines = vec![
            format!("Checked: {}.", checks.join(", ")),
            format!(
                "Reached: {} of {} situations.{}",
                reached.len(),
                possible.len(),
                rarest.unwrap_or_default()
            ),
        ];
        if !missing.is_empty() {
            let mut names: Vec<_> =
                missing.iter().take(NAMED_MAX).map(ToString::to_string).collect();
            names.extend(
                missing
                    .len()
                    .checked_sub(NAMED_MAX + 1)
                    .map(|more| format!("and {} more", more + 1)),
            );
            lines.push(format!("Not reached: {}.", names.join("; ")));
        }
        lines.extend(self.remarks());
        lines.extend(self.gaps(setup).map(str::to_owned));
        lines
    }

    fn remarks(&self) -> impl Iterator<Item = String> {
        let mut all: BTreeMap<Remark, (u64, u64, &String)> = BTreeMap::new();
        for (seed, tested) in &self.sockets {
            for (remark, example) in &tested.remarks {
                all.entry(*remark).or_insert((0, *seed, example)).0 += 1;
            }
        }
        all.into_iter().map(|(remark, (count, seed, example))| {
            format!("{remark} in {}. In seed {seed}, {example}.", count_of(count, "seed"))
        })
    }

    /// `None` without sockets.
    fn largest_call_bytes(&self) -> Option<u64> {
        self.sockets.values().map(|own| own.largest_call_bytes).max()
    }

    /// What the test's options keep it from finding.
    fn gaps(&self, setup: &Setup) -> impl Iterator<Item = &'static str> {
        let (has_files, compares) =
            (self.has_files == Some(true), setup.has(TestOption::SameState));
        let power_loss =
            setup.power_loss.or(self.has_power_loss.then(PowerLoss::default)).filter(|_| has_files);
        let sizes = self.largest_call_bytes().zip(setup.bounds.state_bytes);
        let gaps = [
            (!compares, "Your data were not compared, only responses: add `.same_state`."),
            (
                compares && !self.has_changed_state,
                "Your data were not compared: the value of `.same_state` never changed.",
            ),
            (
                !setup.takes_snapshots,
                "Snapshots and purges were not tested: your `Config` or `.world` turns them off.",
            ),
            (!has_files, "Flushes and file errors were not tested: your stores keep no files."),
            (
                has_files && power_loss.is_none(),
                "Flushes were not tested: no seed with power losses ran to its end.",
            ),
            (
                power_loss.is_some_and(|loss| !loss.strict_directories),
                "Flushes of directories were not tested: add `.strict_directories()`.",
            ),
            (
                power_loss.is_some_and(|loss| !loss.torn_writes),
                "Torn and reordered writes were not tested: add `.torn_writes()`.",
            ),
            (
                setup.bounds.has_sockets && setup.bounds.state_bytes.is_none(),
                "The size limits of your server were not tested: add `.large_state`.",
            ),
            (
                sizes.is_some_and(|(call, state)| call < state / 2),
                "The size limits of your server were not tested: no call carried even half of the large state. It needs seed 2, \
                 snapshots, distinct keys, and data that your application cannot compress.",
            ),
            (
                setup.bounds.has_sockets && setup.power_loss.is_none(),
                "Peers that vanish without closing their connections were not tested: run another check with `.power_loss()`.",
            ),
            (!setup.bounds.left_out.is_empty(), "Some faults were left out by `.without`."),
        ];
        gaps.into_iter().filter(|(is_gap, _)| *is_gap).map(|(_, text)| text)
    }
}

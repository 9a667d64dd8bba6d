//! Experiments: what if one thing had been different? Each is a change that fits the options and the faults of a run.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use super::ReplayPlan;
use super::change::{CATCH_UP, DRAIN, FIRST};
use crate::cluster::{ElectionSettings, RunOptions};
use crate::command::Command;
use crate::script::option_number;

const TRANSFER: &str = "a leader transfer first";
const CAPACITY: &str = "twice the capacity";
const NEW_COPIES: &str = "replacement after 3 s";
const SPREAD: &str = "; this row also has more time between the faults, which can help by itself";
const READ_INDEX: &str = "read_policy = read_index";

/// A change that the page offers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct Experiment {
    /// Its short name.
    pub name: Cow<'static, str>,
    /// The question that it answers. It continues "What if".
    pub question: Cow<'static, str>,
    /// The change, as [`ReplayPlan::with_change`](super::ReplayPlan::with_change) reads it.
    pub change: Cow<'static, str>,
}

/// A change that can prevent a failure.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct Countermeasure {
    /// Its short name.
    pub name: String,
    /// The change, as [`ReplayPlan::with_change`] reads it.
    pub change: String,
    /// The drawback of the change, in words.
    pub cost: String,
}

impl Countermeasure {
    /// Whether it applies only if the node is stopped on purpose.
    pub(crate) fn needs_planned_work(&self) -> bool {
        [DRAIN, CATCH_UP].contains(&self.change.as_str())
    }

    /// Whether it rules out stale reads, whatever the timing of a run.
    pub(crate) fn prevents_stale_reads(&self) -> bool {
        self.change.contains(READ_INDEX)
    }
}

/// Experiments, each with the cost of adopting it. The cost is empty if the experiment prevents nothing.
#[derive(Default)]
struct Candidates(Vec<(Experiment, &'static str)>);

impl Candidates {
    fn add(&mut self, name: &'static str, question: &str, change: &str, cost: &'static str) {
        let [question, change] = [question, change].map(|text| Cow::Owned(text.to_owned()));
        self.0.push((Experiment { name: name.into(), question, change }, cost));
    }
}

impl<O: RunOptions> ReplayPlan<O> {
    /// The experiments that fit this run, each with its change.
    #[must_use]
    pub fn experiments(&self) -> Vec<Experiment> {
        self.candidates().map(|(experiment, _)| experiment).collect()
    }

    /// The changes that could have prevented a failure of this run.
    ///
    /// Depending on the run, these are pre-vote, quorum reads, other timeouts, five replicas, faster replacement of
    /// lost replicas, and more capacity. For planned work, they also include a leader transfer, and waiting until all
    /// replicas have caught up. If a change leaves more time between two faults, its cost says so.
    #[must_use]
    pub fn countermeasures(&self) -> Vec<Countermeasure> {
        // Nobody plans a partition or a stuck disk.
        let stops_leader = self.commands.iter().any(|planned| {
            let stops =
                matches!(planned.command, Some(Command::Crash { .. } | Command::Pause { .. }));
            stops && !planned.led.is_empty()
        });
        let can_help = |tried: &Experiment| match &*tried.name {
            TRANSFER => stops_leader,
            CAPACITY => {
                let capacity = |options: &O| option_number(options, "node_capacity");
                !self.has_lost_leader || capacity(&self.options) < capacity(&O::default())
            }
            NEW_COPIES => {
                !matches!(option_number(&self.options, "replace_after_ms"), Some(1..=3_000))
            }
            _ => true,
        };
        self.candidates()
            .filter(|(tried, cost)| !cost.is_empty() && can_help(tried))
            .map(|(Experiment { name, change, .. }, cost)| {
                let spreads = self
                    .with_change(&change)
                    .is_ok_and(|changed| changed.fault_span_ns() > self.fault_span_ns());
                let cost = [cost, if spreads { SPREAD } else { "" }].concat();
                Countermeasure { name: name.into(), change: change.into(), cost }
            })
            .collect()
    }

    /// The time from the first fault to the last command.
    fn fault_span_ns(&self) -> Option<u64> {
        Some(self.commands.last()?.time_ns - self.commands[self.first_fault()?].time_ns)
    }

    /// Changes that remove a cause come before those that only change the timing.
    fn candidates(&self) -> impl Iterator<Item = (Experiment, &'static str)> {
        let mut all = Candidates::default();
        all.add(
            "quorum reads",
            "each read had been confirmed by a quorum first?",
            READ_INDEX,
            "a round trip for each read",
        );
        if let Some(settings) = self.options.elections() {
            add_elections(&mut all, settings);
        }
        self.add_machines(&mut all);
        all.add(
            TRANSFER,
            "each leader had handed over its shards one second before it stopped?",
            DRAIN,
            "a short pause each time, and it helps only before planned work",
        );
        all.add(
            "waiting for all replicas",
            "no further node had been stopped until all replicas had caught up?",
            CATCH_UP,
            "planned work takes longer, and is abandoned if a replica does not catch up",
        );
        if let Some([a, b, ..]) = self.failed_leader.as_ref().map(|failed| &failed.followers[..]) {
            all.add(
                "a slow link",
                &format!("the link between {a} and {b} were 40 ms slower?"),
                &format!(
                    "slow_link from={a} to={b} by_ns=40ms; slow_link from={b} to={a} by_ns=40ms"
                ),
                "",
            );
        }
        all.0.into_iter().filter(|(experiment, _)| {
            self.with_change(&experiment.change).is_ok_and(|changed| changed != *self)
        })
    }

    fn add_machines(&self, all: &mut Candidates) {
        if self.options.nodes() >= 5 {
            let moves =
                self.small_shards.iter().map(|shard| format!("{FIRST}move {shard} n1 n2 n3 n4 n5"));
            // With splits by size, each replay has other shards.
            let change = match option_number(&self.options, "shard_keys_max") {
                Some(1..) => "voters = 5".into(),
                _ => moves.collect::<Vec<_>>().join("; "),
            };
            all.add(
                "five replicas",
                "there had been five replicas before the first fault?",
                &change,
                "more network traffic and storage; the replicas are added before the first fault",
            );
        }
        all.add(
            NEW_COPIES,
            "placement replaced the replicas of a dead node after three seconds?",
            "replace_after_ms = 3000",
            "a short restart can cause a full copy of the node's data",
        );
        if let Some(capacity) = option_number(&self.options, "node_capacity") {
            all.add(
                CAPACITY,
                "each node could serve twice as many operations?",
                &format!("node_capacity = {}", 2 * capacity),
                "larger machines",
            );
        }
    }
}

fn add_elections(all: &mut Candidates, settings: ElectionSettings) {
    let ElectionSettings { heartbeat_ms, election_timeout_ms: (low, high), pre_vote } = settings;
    if !pre_vote {
        all.add(
            "pre-vote",
            "each node had asked whether it could win, before it started an election?",
            "pre_vote = on",
            "one more round trip in each election",
        );
    }
    let scaled = |scale: fn(u64) -> u64| {
        let [heartbeat_ms, low, high] = [heartbeat_ms, low, high].map(scale);
        format!("heartbeat_ms = {heartbeat_ms}; election_timeout_ms = {low}, {high}")
    };
    all.add(
        "shorter timeouts",
        "all timeouts were half as long?",
        &scaled(|ms| ms / 2),
        "twice as many heartbeats, and elections when a node or a link is merely slow",
    );
    all.add(
        "longer timeouts",
        "all timeouts were twice as long?",
        &scaled(|ms| ms.saturating_mul(2)),
        "a dead leader is replaced later",
    );
}

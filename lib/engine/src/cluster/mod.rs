//! A simulated cluster: what a run needs of it, and what every run keeps.
//!
//! An application implements [`RunOptions`] for the options of its runs, and [`SimulatedCluster`] for its cluster.
//! Runs with scripts, branches, recordings, replays with other seeds, comparisons and exports then work with it.
//! `tests/other_application.rs` is a small example.

mod causes;
mod film;
mod log;
mod message_history;
mod recording;
pub(crate) mod script_context;

use std::fmt::Debug;

use serde::Serialize;
use serde::de::DeserializeOwned;

pub use causes::CAUSES_MAX;
pub use film::{Film, Filmed};
pub use log::{EVENTS_MAX, RunLog};
pub use recording::{Checkpoint, Recording, TimedCommand};
pub(crate) use recording::{DURATION_MAX_NS, damage, read_json};

use crate::checker::Violation;
use crate::command::Command;
use crate::error::{CommandError, Error};
use crate::event::EventKind;
use crate::history::OutageHistory;
use crate::id::{NodeId, ShardId};
use crate::moment::RunOutcome;
use crate::runtime::Time;
use crate::traffic::{Endpoint, MessageKind};
use crate::view::{Interruption, OperationsView, OutcomeView, ScenarioView, View};

/// The options of a run. The same options and commands always give the same run.
pub trait RunOptions:
    Clone + Debug + Default + PartialEq + Serialize + DeserializeOwned + 'static
{
    /// The cluster that they start.
    type Cluster: SimulatedCluster<Options = Self>;

    /// The crate that exports this application's `Recording` and `Run`, and its dependency line for a test's
    /// `Cargo.toml`.
    const LIBRARY: (&'static str, &'static str);

    /// The name of this build, for recordings. It must change whenever the same commands can give a different run.
    fn build() -> String;

    /// Starts a run.
    ///
    /// # Errors
    /// [`Error::Options`] names the option that is out of range.
    fn start(&self) -> Result<Self::Cluster, Error>;

    /// Checks all limits.
    ///
    /// # Errors
    /// [`Error::Options`] names the first option that is out of range.
    fn validate(&self) -> Result<(), Error>;

    /// The seed of all random choices.
    fn seed(&self) -> u64;

    /// The same options with another seed.
    #[must_use]
    fn with_seed(&self, seed: u64) -> Self;

    /// The number of nodes.
    fn nodes(&self) -> u16;

    /// The options of the first run of a lesson's file, with this seed; `None` if the text is a plain script.
    fn of_lesson(&self, _text: &str) -> Option<Result<Self, crate::error::ScriptError>> {
        None
    }

    /// Checks the words of a script's `expect` line.
    ///
    /// # Errors
    /// Says how to write a claim.
    fn check_claim(&self, _claim: &str) -> Result<(), String> {
        Err("this application has no claims to expect".into())
    }

    /// The scenario whose script the run follows.
    fn scenario(&self) -> Option<ScenarioView> {
        None
    }

    /// A sentence that every export of the run must carry, such as that a rule is switched off.
    fn warning(&self) -> Option<String> {
        None
    }

    /// The election settings; `None` if the options cannot change them.
    fn elections(&self) -> Option<ElectionSettings> {
        None
    }

    /// The faults that happen without a command: the time of each in nanoseconds, and its text.
    fn planned_faults(&self) -> Vec<(u64, String)> {
        Vec::new()
    }

    /// Removes the fault at this position of [`planned_faults`](Self::planned_faults).
    fn remove_planned_fault(&mut self, _position: usize) {}

    /// The source of a test that repeats the planned faults; `None` if there are none.
    fn test_of_planned_faults(&self) -> Option<String> {
        None
    }
}

/// The election settings. The fields are named after the options that set them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct ElectionSettings {
    /// Interval between a leader's heartbeats.
    pub heartbeat_ms: u64,
    /// Shortest and longest election timeout.
    pub election_timeout_ms: (u64, u64),
    /// Whether a node checks that it could win before it raises its term.
    pub pre_vote: bool,
}

impl ElectionSettings {
    /// How long a follower refuses to vote after a message from its leader. In OpenRaft, this is the longest election
    /// timeout.
    #[must_use]
    pub(crate) fn lease_ns(&self) -> u64 {
        self.election_timeout_ms.1.saturating_mul(1_000_000)
    }
}

/// A cluster at a moment of a run. It takes commands, advances, and describes the moment.
pub trait SimulatedCluster: Sized {
    /// The options of its runs.
    type Options: RunOptions<Cluster = Self>;

    /// The options of this run.
    fn options(&self) -> &Self::Options;

    /// Carries out a command with [`RunLog::submit`].
    ///
    /// # Errors
    /// [`CommandError`] says why the command is refused. Nothing has changed then.
    fn submit(&mut self, command: Command) -> Result<(), CommandError>;

    /// Fires the next timer with [`RunLog::fire`] if it is due at or before `limit`. Otherwise moves the clock to
    /// `limit` and returns `None`.
    fn fire(&mut self, limit: Time) -> Option<Time>;

    /// The commands and events so far.
    fn log(&self) -> &RunLog;

    /// What the page draws, with the replicas' logs or without.
    fn view_with(&self, logs: bool) -> View;

    /// The outages so far, and the faults that caused them.
    fn history(&self) -> &OutageHistory;

    /// The outcome so far: the outages in the [`history`](Self::history), and the results of clients and checkers.
    fn outcome_view(&self) -> OutcomeView;

    /// What the checkers have found.
    fn violations(&self) -> Vec<Violation>;

    /// The ids of the messages of one kind that are in flight between two endpoints, in the order in which they were
    /// sent.
    fn in_flight(&self, kind: MessageKind, reply: bool, from: Endpoint, to: Endpoint) -> Vec<u64>;

    /// The shards, by range. An application without shards counts as one shard.
    fn shards(&self) -> Vec<ShardId>;

    /// The node that leads a shard now.
    fn leader_of(&self, shard: ShardId) -> Option<NodeId>;

    /// The first node that is up and is currently a follower in a shard.
    fn follower_of(&self, shard: ShardId) -> Option<NodeId>;

    /// The last complete phase; 0 before the first one, and in an application without phases.
    fn phase(&self) -> u8 {
        0
    }

    /// Whether a phase is running.
    fn is_in_phase(&self) -> bool {
        false
    }

    /// The clients' operations in the last `span_ns` nanoseconds.
    fn operations(&self, span_ns: u64) -> OperationsView {
        let to_ns = self.log().time().as_nanos();
        let from_ns = to_ns.saturating_sub(span_ns);
        OperationsView { from_ns, to_ns, clients: 0, operations: Vec::new() }
    }

    /// The longest time that a client has waited for an operation, including those still pending.
    fn longest_wait_ns(&self) -> u64 {
        self.history().clients.longest_wait_ns(self.log().time().as_nanos())
    }

    /// Judges a claim that [`RunOptions::check_claim`] has accepted.
    ///
    /// # Errors
    /// Says what is the case instead.
    fn expect(&self, claim: &str) -> Result<(), String> {
        self.options().check_claim(claim)
    }

    /// Notifies the cluster that a script has just ended.
    fn end_script(&mut self) {}

    /// The number of the newest event at which the page has a new sentence; 0 if only major events have one.
    #[doc(hidden)]
    fn last_told_event(&self) -> u64 {
        0
    }

    /// Describes the client operation that completed with this event.
    #[must_use]
    fn describe_completion(_event: &EventKind) -> Option<String> {
        None
    }

    /// Advances virtual time to `time`.
    fn advance_to(&mut self, time: Time) {
        while self.fire(time).is_some() {}
    }

    /// The outages so far, and the inferred interruptions that these do not cover.
    fn interruptions(&self) -> Vec<Interruption> {
        self.history().interruptions(self.log().time())
    }

    /// The outcome so far.
    fn outcome(&self) -> RunOutcome {
        let OutcomeView { failed_operations, violations, .. } = self.outcome_view();
        let (all, now_ns) = (self.interruptions(), self.log().time().as_nanos());
        let outage_ns = Interruption::worst(&all, now_ns).map_or(0, |one| one.lasted_ns(now_ns));
        RunOutcome { outage_ns, not_done: failed_operations, violations }
    }

    /// The recording of this run.
    fn recording(&self) -> Recording<Self::Options> {
        self.log().recording(self.options())
    }
}

//! Implements the engine's traits, so that runs, branches, replays and exports work with the sharded cluster.

use shardscope_core::event::{EventKind, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::message::Message;
use shardscope_core::network::{Envelope, Payload};
use shardscope_core::replica::ReplicaStatus;
use shardscope_core::runtime::Time;
use shardscope_core::traffic::{Endpoint, MessageKind};
use shardscope_engine::cluster::{ElectionSettings, RunLog, RunOptions, SimulatedCluster};
use shardscope_engine::history::OutageHistory;

use super::operations::describe_completion;
use super::{Futures, Simulation, observe};
use crate::command::Command;
use crate::course::lesson::{Claim, Known, Lesson, Truth};
use crate::course::scenario::Scenario;
use crate::error::{CommandError, Error, ScriptError};
use crate::observer::Violation;
use crate::options::Options;
use crate::version;
use crate::view::{OperationsView, OutcomeView, ScenarioView, View};

#[doc(hidden)]
impl RunOptions for Options {
    type Cluster = Simulation;

    const LIBRARY: (&'static str, &'static str) =
        ("shardscope_sim", r#"shardscope-sim = { path = "../shardscope/sim" }"#);

    fn build() -> String {
        version::this_build()
    }

    fn start(&self) -> Result<Simulation, Error> {
        Simulation::new(self)
    }

    fn validate(&self) -> Result<(), Error> {
        self.validate()
    }

    fn seed(&self) -> u64 {
        self.seed
    }

    fn with_seed(&self, seed: u64) -> Self {
        Self { seed, ..self.clone() }
    }

    fn nodes(&self) -> u16 {
        self.nodes
    }

    fn elections(&self) -> Option<ElectionSettings> {
        let Self { heartbeat_ms, election_timeout_ms, .. } = *self;
        Some(ElectionSettings { heartbeat_ms, election_timeout_ms, pre_vote: self.raft().pre_vote })
    }

    fn warning(&self) -> Option<String> {
        let rule = Scenario::rule_off(Scenario::of(self).as_ref(), self)?;
        Some(format!("In this run, the rule “{rule}” is switched off."))
    }

    fn check_claim(&self, claim: &str) -> Result<(), String> {
        Claim::parse(claim, self, Known::NOTHING).map(drop)
    }

    fn scenario(&self) -> Option<ScenarioView> {
        Scenario::of(self).map(|it| it.view())
    }

    fn of_lesson(&self, text: &str) -> Option<Result<Self, ScriptError>> {
        Lesson::is_lesson(text).then(|| Ok(Scenario::parse(text)?.options(self.seed)))
    }
}

#[doc(hidden)]
impl SimulatedCluster for Simulation {
    type Options = Options;

    fn options(&self) -> &Options {
        self.options()
    }

    fn submit(&mut self, command: Command) -> Result<(), CommandError> {
        self.submit(command)
    }

    fn fire(&mut self, limit: Time) -> Option<Time> {
        let Self { cluster, observer, history, phases, narrator, log, listener } = self;
        log.fire(limit, || observe(cluster, observer, history, phases, narrator, listener.as_ref()))
    }

    fn log(&self) -> &RunLog {
        &self.log
    }

    fn view_with(&self, logs: bool) -> View {
        self.view_with(logs)
    }

    fn history(&self) -> &OutageHistory {
        &self.observer.history.outages
    }

    fn outcome_view(&self) -> OutcomeView {
        self.outcome_view()
    }

    fn violations(&self) -> Vec<Violation> {
        self.violations()
    }

    fn in_flight(&self, kind: MessageKind, reply: bool, from: Endpoint, to: Endpoint) -> Vec<u64> {
        self.cluster.wire.in_flight(|messages| {
            let matches = |(e, _): &(&Envelope<Message>, bool)| {
                (e.payload.kind(), e.in_reply_to.is_some(), e.from, e.to) == (kind, reply, from, to)
            };
            messages.filter(matches).map(|(envelope, _)| envelope.id).collect()
        })
    }

    fn shards(&self) -> Vec<ShardId> {
        self.descriptors().into_iter().map(|d| d.shard).collect()
    }

    fn leader_of(&self, shard: ShardId) -> Option<NodeId> {
        self.cluster.leader_among(&self.cluster.replicas(), shard)
    }

    fn follower_of(&self, shard: ShardId) -> Option<NodeId> {
        let is_follower = |r: &ReplicaStatus| {
            let role = r.raft.as_ref().map(|raft| raft.role);
            r.address.shard == shard && role == Some(Role::Follower)
        };
        let followers = self.cluster.replicas().into_iter().filter(is_follower);
        followers.map(|replica| replica.address.node).find(|node| self.cluster.is_up(*node))
    }

    fn describe_completion(event: &EventKind) -> Option<String> {
        describe_completion(event)
    }

    fn phase(&self) -> u8 {
        self.phase()
    }

    fn is_in_phase(&self) -> bool {
        self.phases.is_running()
    }

    fn operations(&self, span_ns: u64) -> OperationsView {
        self.operations(span_ns)
    }

    fn expect(&self, claim: &str) -> Result<(), String> {
        let found = Futures::by_replays(self).judge(claim)?;
        let verdict = match found.truth {
            Truth::True => return Ok(()),
            Truth::False => "false",
            Truth::Undecided => "undecided",
        };
        let reason = found.reason();
        Err(format!(
            "\"{claim}\" is {verdict} at {}. {}",
            self.time(),
            reason.trim_end_matches('.')
        ))
    }

    fn end_script(&mut self) {
        let now = self.time();
        self.observer.history.end_script(now);
    }

    fn last_told_event(&self) -> u64 {
        self.narrator.last_told_event()
    }
}

//! Replays a run's commands with other random choices.
//!
//! A [`ReplayPlan`] holds the commands of a run relative to what happened in it: a command that
//! came 200 ms after a phase ended comes 200 ms after that phase ends in the replay. A command from a script
//! names its node and waits for its events as the script does. Any other fault of a leader hits whichever node leads in
//! the replay. A replay with another seed is a run like any other: it can be recorded, shared and replayed natively.

use std::time::Duration;

use litemap::LiteMap;
use serde::{Deserialize, Serialize};

use super::subject::Subject;
use super::{MeasuredReplay, ReplayEvent, ReplayOutcome};
use crate::cluster::script_context::{EventWait, ScriptContext};
use crate::cluster::{RunOptions, SimulatedCluster, TimedCommand};
use crate::command::Command;
use crate::difference::RunSummary;
use crate::error::{CommandError, Error};
use crate::event::{Event, EventKind, Role};
use crate::id::{NodeId, ShardId};
use crate::moment::Moment;
use crate::runtime::Time;
use crate::script::{
    CAUGHT_UP, EventMatcher, HANDS_OVER, MessageMatcher, NodeBinding, PHASE_END, RoleSelector,
    Script, ScriptStep, Tolerance,
};
use crate::view::{Effect, IncidentView, Interruption};

/// How long a replay waits for a phase or an event.
const WAIT_LIMIT: Duration = Duration::from_secs(30);
/// How long a comparison runs after its last command. With the default timeouts, a shard recovers from a
/// crash within two to four seconds.
const RUN_ON: Duration = Duration::from_secs(5);
/// A replay continues after its last command for as long as the run did, within these bounds.
const SPAN_NS: (u64, u64) = (1_000_000_000, 60_000_000_000);
/// How long a replay then waits for the end of an outage, unless four leases take longer.
const PATIENCE_NS: u64 = 10_000_000_000;
/// The cluster has settled if its last interruption ended this long ago: waiting clients have been answered by then.
const SETTLED_NS: u64 = 500_000_000;
/// A fault counts as harmless if it has no effect for this long, or for three leases if that is longer.
const HARMLESS_NS: u64 = 3_000_000_000;
/// How often a replay checks whether the cluster has recovered.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// A replay waits for an event twice as long as the run did, plus this time. It may lack the command that caused it.
const EVENT_SLACK: Duration = Duration::from_secs(3);

/// The commands of a run, to be replayed with other random choices.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplayPlan<O> {
    pub(super) options: O,
    #[serde(rename = "acts")]
    pub(super) commands: Vec<PlannedCommand>,
    /// When phases ended.
    pub(super) phase_ends: Vec<u64>,
    /// How long the run continued after its last command.
    #[serde(rename = "rest_ns")]
    run_on_ns: u64,
    /// How long after the last command the run still had an outage or a violation.
    #[serde(default)]
    eventful_ns: u64,
    /// The leader that the last fault hit.
    #[serde(rename = "hit")]
    pub(super) failed_leader: Option<FailedLeader>,
    /// The shards that had fewer than five voters at the first fault.
    #[serde(default)]
    pub(super) small_shards: Vec<ShardId>,
    /// Whether the run violated a property, and whether it lost a leader.
    #[serde(default)]
    pub(super) has_violation: bool,
    #[serde(default)]
    pub(super) has_lost_leader: bool,
    /// The failure that a search for causes is about.
    #[serde(default)]
    pub(super) subject: Option<Subject>,
    /// Outages that end before this time of the run do not count.
    #[serde(default)]
    pub(super) since_ns: u64,
    /// Outages that begin after this time of the run do not count.
    pub(super) until_ns: Option<u64>,
    /// Whether only the outages of the subject's keys count.
    #[serde(default)]
    pub(super) has_same_keys: bool,
    /// Whether faults were left out, so that some commands have nothing to repair.
    #[serde(default)]
    pub(super) skips_repairs: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct PlannedCommand {
    pub(super) time_ns: u64,
    /// The role of the node that the command is about, if a replay must find it by that.
    #[serde(rename = "cast")]
    pub(super) binding: Option<NodeBinding>,
    /// The message that the command is about.
    pub(super) message: Option<MessageMatcher>,
    /// `None` if only the binding and the time count.
    pub(super) command: Option<Command>,
    /// The shards that the node led, if the command harmed a leader.
    #[serde(default)]
    pub(super) led: Vec<ShardId>,
    /// Whether the next command waits until all replicas have caught up.
    #[serde(default)]
    pub(super) waits: bool,
    /// The node that then hands over the shards that it leads.
    #[serde(default)]
    pub(super) hands_over: Option<NodeId>,
    /// The events for which the script has waited since the previous command.
    #[serde(default)]
    pub(super) events: Vec<EventWait>,
}

/// A leader that a fault hit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct FailedLeader {
    node: NodeId,
    /// The shards that it led.
    led: Vec<ShardId>,
    /// Its followers in the first of these shards.
    pub(super) followers: Vec<NodeId>,
}

/// Why a replay's script has stopped, with the command that was refused.
fn describe_refusal(error: Error, script: &Script) -> String {
    let Error::Script(error) = error else { return error.to_string() };
    let mut steps = script.steps.iter().filter(|step| step.line == error.line);
    match steps.find_map(|step| step.command.as_ref()) {
        Some(command) => format!("{} (at “{}”)", error.reason, Script::format_command(command)),
        None => error.reason,
    }
}

impl<O: RunOptions> ReplayPlan<O> {
    /// The plan of a run so far.
    #[must_use]
    pub fn from_run(run: &O::Cluster) -> Self {
        let events = run.log().major_events_since(0);
        let phase_ends = phase_ends(&events);
        let mut failed_leader = None;
        let plan = |(timed, context): (&TimedCommand, &Option<ScriptContext>)| {
            let failed = leader_hit_by(&timed.command, timed.time_ns, &events);
            let leads = || Some(RoleSelector::Leads(*failed.as_ref()?.led.first()?));
            let role = context.as_ref().map_or_else(leads, |context| context.role);
            let binding = timed
                .command
                .clone()
                .node_mut()
                .zip(role)
                .map(|(node, is)| NodeBinding { node: *node, is });
            let led = failed.as_ref().map_or_else(Vec::new, |failed| failed.led.clone());
            failed_leader = failed.or(failed_leader.take());
            let (time_ns, mut command) = (timed.time_ns, timed.command.clone());
            let message = command.message_mut().and_then(|id| message_by_id(run, *id, time_ns));
            PlannedCommand {
                time_ns,
                binding,
                message,
                command: Some(command),
                led,
                events: context.iter().flat_map(|context| context.waits.clone()).collect(),
                ..Default::default()
            }
        };
        let commands: Vec<PlannedCommand> =
            run.log().commands().iter().zip(&run.log().script_contexts).map(plan).collect();
        let last = commands.last().map_or(0, |command| command.time_ns);
        let run_on_ns = run.log().time().as_nanos() - last;
        let eventful_ns = last_finding_ns(run).saturating_sub(last);
        let options = run.options().clone();
        let first_fault = run.log().commands().iter().find(|timed| timed.command.is_fault());
        let small_shards =
            first_fault.map_or_else(Vec::new, |fault| small_shards(fault.time_ns, &events));
        let has_lost_leader = |one: &Interruption| one.is_failure() && one.explanation.is_some();
        Self {
            options,
            commands,
            phase_ends,
            run_on_ns,
            eventful_ns,
            failed_leader,
            small_shards,
            has_violation: !run.violations().is_empty(),
            has_lost_leader: run.interruptions().iter().any(has_lost_leader),
            subject: Subject::of(run),
            since_ns: 0,
            until_ns: None,
            has_same_keys: false,
            skips_repairs: false,
        }
    }

    /// The plan as text, on one line.
    #[must_use]
    pub fn to_text(&self) -> String {
        serde_json::to_string(self).expect("plain data without maps always has a JSON form")
    }

    /// Reads the text of [`to_text`](Self::to_text).
    ///
    /// # Errors
    /// [`Error::Recording`] says where the text is damaged.
    pub fn from_text(text: &str) -> Result<Self, Error> {
        serde_json::from_str(text).map_err(|e| Error::Recording(e.to_string()))
    }

    /// The commands after a moment of the run, as a script that starts there.
    #[must_use]
    pub(crate) fn remaining_script(&self, moment: &Moment) -> Script {
        let mut before = moment.time_ns;
        let mut is_phase = false;
        // The last end of a phase that the script need not wait for any more: it was before the moment, or the script
        // has waited for it already.
        let mut done = (moment.commands > 0).then_some(before);
        let (mut steps, blank) = (Vec::new(), &PlannedCommand::default());
        let all = (1..).zip(&self.commands).skip(moment.commands).flat_map(|(line, planned)| {
            let waits = planned.events.iter().filter(|wait| wait.to_ns > moment.time_ns);
            waits
                .map(Some)
                .chain([None])
                .map(move |wait| (line, if wait.is_some() { blank } else { planned }, wait))
        });
        for (line, planned, wait) in all {
            // Its author wrote a caption about this run. With another seed, it may be wrong.
            if planned.command.as_ref().is_some_and(Command::is_narration) {
                continue;
            }
            let now = wait.map_or(planned.time_ns, |wait| wait.from_ns).max(before);
            // The last phase that ended since the command before.
            let is_new = |end: &u64| *end >= before && done.is_none_or(|done| *end > done);
            let mut ends = self.phase_ends.iter().copied().filter(|end| *end <= now && *end > 0);
            let end = ends.rfind(is_new);
            let mut step = ScriptStep {
                line,
                after_ns: now - end.unwrap_or(before),
                at_ns: None,
                when: None,
                cast: planned.binding,
                message: planned.message,
                command: planned.command.clone(),
                claim: None,
            };
            match end {
                // A script waits for the end of its own phase anyway.
                Some(_) if is_phase => {}
                Some(_) => step.when = Some(EventMatcher { name: PHASE_END.into(), node: None }),
                // The command was given during a phase: a fixed time keeps the script from waiting
                // for its end.
                None if is_phase => (step.at_ns, step.after_ns) = (Some(now), 0),
                None => {}
            }
            is_phase = matches!(planned.command, Some(Command::NextPhase | Command::Phase { .. }));
            done = end.or(done);
            // An empty step would hide the events that the previous command has already caused.
            if wait.is_none() || step.after_ns > 0 || end.is_some() {
                steps.push(step.clone());
            }
            before = wait.map_or(now, |wait| wait.to_ns.max(now));
            let own = planned
                .waits
                .then_some((CAUGHT_UP, None))
                .or(planned.hands_over.map(|n| (HANDS_OVER, Some(n))));
            let own = own.map(|(name, node)| EventMatcher { name: name.into(), node });
            if let when @ Some(_) = own.or(wait.map(|wait| wait.event.clone())) {
                steps.push(ScriptStep { after_ns: 0, at_ns: None, when, cast: None, ..step });
            }
        }
        Script { steps }
    }

    /// How long a replay waits for an event of the script before it continues without.
    pub(super) fn event_patience(&self) -> Option<Duration> {
        let waits = self.commands.iter().flat_map(|planned| &planned.events);
        let longest_ns = waits.map(|wait| wait.to_ns.saturating_sub(wait.from_ns)).max()?;
        Some(Duration::from_nanos(longest_ns) * 2 + EVENT_SLACK)
    }

    /// The options and the script of a replay with another seed.
    #[must_use]
    pub fn for_seed(&self, seed: u64) -> (O, Script) {
        (self.options.with_seed(seed), self.remaining_script(&Moment::default()))
    }

    /// Replays the plan with another seed, for at least as long as the run itself, and summarizes
    /// it. A refused command ends the script.
    ///
    /// # Errors
    /// Those of [`RunOptions::start`]; none if this build made the plan.
    pub fn summary(&self, seed: u64) -> Result<RunSummary, Error> {
        let (options, script) = self.for_seed(seed);
        let mut run = options.start()?;
        drop(script.run_with(
            &mut run,
            WAIT_LIMIT,
            Tolerance { allows_late: true, ..Tolerance::default() },
        ));
        let run_on = RUN_ON.max(Duration::from_nanos(self.run_on_ns));
        run.advance_to(run.log().time() + run_on);
        Ok(RunSummary::of(&run))
    }

    /// Replays the plan with another seed.
    ///
    /// # Errors
    /// Those of [`RunOptions::start`]; none if this build made the plan.
    pub fn replay(&self, seed: u64) -> Result<ReplayOutcome, Error> {
        let (options, script) = self.for_seed(seed);
        Ok(self.finish(&mut options.start()?, &script, Moment::default()))
    }

    /// Like [`replay`](Self::replay), but also measures the impact on clients.
    ///
    /// # Errors
    /// Those of [`RunOptions::start`]; none if this build made the plan.
    pub fn measure(&self, seed: u64) -> Result<MeasuredReplay, Error> {
        let (options, script) = self.for_seed(seed);
        let mut run = options.start()?;
        let outcome = self.finish(&mut run, &script, Moment::default());
        Ok(MeasuredReplay::of(&run, outcome))
    }

    /// Why a command is refused in a replay with this seed; `None` if all are accepted.
    #[must_use]
    pub fn refusal(&self, seed: u64) -> Option<String> {
        Some(self.measure(seed).ok()?.refusal()?.to_owned())
    }

    /// Replays the rest of the plan in `run`, which must be at a moment of the original run. Each `salt` gives other
    /// random choices from there on; 0 keeps the original ones.
    ///
    /// # Errors
    /// [`CommandError::TooManyCommands`].
    pub fn replay_from(
        &self,
        run: &mut O::Cluster,
        salt: u64,
    ) -> Result<ReplayOutcome, CommandError> {
        let from = run.log().moment();
        let script = self.remaining_script(&from);
        if salt > 0 {
            run.submit(Command::Luck { salt })?;
        }
        Ok(self.finish(run, &script, from))
    }

    /// Runs the script, continues for as long as the original run did, and waits for the cluster to recover. It stops
    /// earlier once the cluster has settled. Returns the outcome since `from`.
    fn finish(&self, run: &mut O::Cluster, script: &Script, from: Moment) -> ReplayOutcome {
        // A lease has to end, and then a few election timeouts may pass.
        let lease_ns = self.options.elections().map_or(0, |settings| settings.lease_ns());
        let patience_ns = PATIENCE_NS.max(lease_ns.saturating_mul(4));
        let limit = WAIT_LIMIT.max(Duration::from_nanos(patience_ns));
        let now_ns = |run: &O::Cluster| run.log().time().as_nanos();
        let tolerance = Tolerance {
            allows_late: true,
            skips_repairs: self.skips_repairs,
            patience: self.event_patience(),
        };
        let refusal = script.run_with(run, limit, tolerance).err().map(|error| {
            let text = describe_refusal(error, script);
            ReplayEvent { time_ns: now_ns(run), text }
        });
        let advance = |run: &mut O::Cluster, until_ns| {
            run.advance_to(Time::from_nanos(until_ns).min(run.log().time() + CHECK_INTERVAL));
        };
        let last_ns = now_ns(run);
        let end_ns = last_ns + self.run_on_ns.clamp(SPAN_NS.0, SPAN_NS.1);
        let planned = self.options.planned_faults().into_iter().map(|(at_ns, _)| at_ns);
        let changed_ns = planned.fold(last_ns, u64::max);
        let least_ns = changed_ns.max(last_ns + self.eventful_ns) + SETTLED_NS;
        let harmless_ns = changed_ns + HARMLESS_NS.max(lease_ns.saturating_mul(3));
        while now_ns(run) < end_ns
            && (now_ns(run) < least_ns || !has_settled(run, changed_ns, harmless_ns))
        {
            advance(run, end_ns);
        }
        let end_ns = now_ns(run);
        let lasts = |one: &Interruption| one.is_open() && one.from_ns <= end_ns;
        while now_ns(run) < end_ns + patience_ns && run.interruptions().iter().any(lasts) {
            advance(run, end_ns + patience_ns);
        }
        let from = Moment { time_ns: from.time_ns.max(self.time_in(run, self.since_ns)), ..from };
        let until_ns = self.until_ns.map_or(end_ns, |ns| end_ns.min(self.time_in(run, ns)));
        let keys = self.subject.and_then(|subject| subject.keys).filter(|_| self.has_same_keys);
        let mut outcome = ReplayOutcome::between(run, from, until_ns, keys);
        outcome.is_refused = refusal.is_some();
        outcome.events.extend(refusal);
        outcome
    }

    /// The time in a replay that corresponds to a time of the run. Phases have other durations there.
    fn time_in(&self, replay: &O::Cluster, time_ns: u64) -> u64 {
        let Some(last) = self.phase_ends.iter().rposition(|end| *end < time_ns) else {
            return time_ns;
        };
        let own = phase_ends(&replay.log().major_events_since(0)).get(last).copied();
        own.map_or(time_ns, |end_ns| end_ns + time_ns - self.phase_ends[last])
    }
}

/// The ends of the phases that were started. Other commands can complete a phase too, but a replay may lack those.
fn phase_ends(events: &[Event]) -> Vec<u64> {
    let was_started = |phase| events.iter().any(|it| it.kind == EventKind::PhaseStarted { phase });
    let ends = events
        .iter()
        .filter(|it| matches!(it.kind, EventKind::PhaseCompleted { phase } if was_started(phase)));
    ends.map(|event| event.time.as_nanos()).collect()
}

/// When the last failure ended, or the last violation was found; now if a failure lasts.
fn last_finding_ns(run: &impl SimulatedCluster) -> u64 {
    let now_ns = run.log().time().as_nanos();
    let failures = run.interruptions().into_iter().filter(Interruption::is_failure);
    let found = run.violations().into_iter().map(|found| found.event.time.as_nanos());
    failures.map(|one| one.to_ns.unwrap_or(now_ns)).chain(found).max().unwrap_or(0)
}

/// Whether the cluster has recovered since the last fault began or ended, or that fault had no effect until
/// `harmless_ns`. Only crashes and pauses may still be active, because a faulty link, disk or clock can stop writes
/// again at any time.
fn has_settled(run: &impl SimulatedCluster, changed_ns: u64, harmless_ns: u64) -> bool {
    let now = run.log().time();
    let is_steady = |incident: &IncidentView| {
        incident.fault.has(Effect::StopsTasks) || incident.ended_ns.is_some()
    };
    let failures = run.interruptions().into_iter().filter(Interruption::is_failure);
    let recovered_ns = failures.map(|one| one.to_ns.unwrap_or(now.as_nanos())).max();
    let settled_ns = recovered_ns.filter(|ns| *ns >= changed_ns).map(|ns| ns + SETTLED_NS);
    now.as_nanos() >= settled_ns.unwrap_or(harmless_ns)
        && run.history().incidents(now).iter().all(is_steady)
}

/// Describes the message that had this id and was in flight at that time. `None` if its events are
/// no longer kept.
pub(crate) fn message_by_id(
    run: &impl SimulatedCluster,
    id: u64,
    time_ns: u64,
) -> Option<MessageMatcher> {
    let mut in_flight: Vec<(u64, MessageMatcher)> = Vec::new();
    run.log().trace().for_each_since(0, |event| match event.kind {
        EventKind::MessageSent { id, kind, reply, from, to, .. } => {
            in_flight.push((id, MessageMatcher { kind, reply, from, to, before: 0 }));
        }
        EventKind::MessageDelivered { id: ended, .. }
        | EventKind::MessageDropped { id: ended, .. }
            if event.time.as_nanos() < time_ns =>
        {
            in_flight.retain(|(id, _)| *id != ended);
        }
        _ => {}
    });
    let (_, found) = in_flight.iter().find(|(sent, _)| *sent == id).copied()?;
    let is_earlier = |(sent, message): &&(u64, MessageMatcher)| *sent < id && *message == found;
    let before = in_flight.iter().filter(is_earlier).count();
    Some(MessageMatcher { before, ..found })
}

/// The role of each running replica before this time.
fn roles_before(time_ns: u64, events: &[Event]) -> LiteMap<(ShardId, NodeId), Role> {
    let mut roles: LiteMap<(ShardId, NodeId), Role> = LiteMap::new();
    for event in events.iter().take_while(|event| event.time.as_nanos() < time_ns) {
        match event.kind {
            // A replica starts as a follower. Only a change of its role is an event.
            EventKind::ReplicaStarted { node, shard, .. } => {
                roles.insert((shard, node), Role::Follower);
            }
            EventKind::RoleChanged { node, shard, role, .. } => {
                // A leader that is stuck or cut off does not notice its successor.
                for ((other, _), old) in roles.iter_mut() {
                    if (*other, *old, role) == (shard, Role::Leader, Role::Leader) {
                        *old = Role::Follower;
                    }
                }
                roles.insert((shard, node), role);
            }
            EventKind::ReplicaDestroyed { node, shard, .. } => {
                roles.remove(&(shard, node));
            }
            EventKind::NodeCrashed { node, .. } => roles.retain(|(_, other), _| *other != node),
            _ => {}
        }
    }
    roles
}

/// The shards with fewer than five voters before this time.
fn small_shards(time_ns: u64, events: &[Event]) -> Vec<ShardId> {
    let roles = roles_before(time_ns, events);
    let voters = roles.iter().filter(|(_, role)| **role != Role::Learner);
    let shards: Vec<ShardId> = voters.map(|((shard, _), _)| *shard).collect();
    shards.chunk_by(ShardId::eq).filter(|voters| voters.len() < 5).map(|voters| voters[0]).collect()
}

/// The leader that a command harmed, if it harmed one. A replay looks for it among the nodes that run, so a paused one
/// does not count.
fn leader_hit_by(command: &Command, time_ns: u64, events: &[Event]) -> Option<FailedLeader> {
    let is_paused = |harmed: &NodeId| {
        let earlier = events.iter().rev().filter(|event| event.time.as_nanos() <= time_ns);
        let mut pauses = earlier.filter_map(|event| match event.kind {
            EventKind::NodePaused { node } if node == *harmed => {
                Some(event.time.as_nanos() < time_ns)
            }
            EventKind::NodeResumed { node } | EventKind::NodeStarted { node, .. }
                if node == *harmed =>
            {
                Some(false)
            }
            _ => None,
        });
        pauses.next() == Some(true)
    };
    let harmed = command.harmed_node().filter(|node| !is_paused(node))?;
    let roles = roles_before(time_ns, events);
    let with_role = |role: Role| {
        let found = roles.iter().filter(move |(_, is)| **is == role);
        found.map(|((shard, node), _)| (*shard, *node))
    };
    let led = with_role(Role::Leader).filter(|(_, node)| *node == harmed);
    let led: Vec<ShardId> = led.map(|(shard, _)| shard).collect();
    let first = *led.first()?;
    let followers = with_role(Role::Follower).filter(|(shard, _)| *shard == first);
    let followers = followers.map(|(_, node)| node).collect();
    Some(FailedLeader { node: harmed, led, followers })
}

//! Runs a script: determines the next step and what it waits for.

use std::collections::VecDeque;
use std::time::Duration;

use super::{MessageMatcher, NodeBinding, ONLY_SHARD, ROLE_ONLY, RoleSelector, Script, ScriptStep};
use crate::cluster::SimulatedCluster;
use crate::cluster::script_context::{EventWait, ScriptContext};
use crate::command::Command;
use crate::error::ScriptError;
use crate::id::NodeId;
use crate::runtime::Time;
use crate::traffic::Endpoint;
use crate::view::View;

/// A pseudo-event: the step waits until every replica of every shard has caught up. If that takes longer than
/// [`CATCH_UP_MAX`], the script crashes no more nodes, as an operator would stop the maintenance.
pub(crate) const CAUGHT_UP: &str = "caught_up";
/// A pseudo-event: the node transfers the leadership of each shard that it leads, if the shard has a healthy follower.
pub(crate) const HANDS_OVER: &str = "hands_over";
/// The name of the event that ends a phase.
pub(crate) const PHASE_END: &str = "phase_completed";
const CATCH_UP_MAX: Duration = Duration::from_secs(10);
const CATCH_UP_INTERVAL: Duration = Duration::from_millis(100);
/// A replica has caught up if it lags by at most this many entries. Under load, some are always in flight.
const LAG_MAX: u64 = 16;

/// A script that is running. The caller asks for the next step after each simulation step, so a
/// command always comes at the same moment, however the caller slices time.
pub(crate) struct ScriptRunner {
    steps: VecDeque<ScriptStep>,
    /// When the last step ran, or when the event of the next step happened. Delays count from here.
    since: Time,
    /// The last event that was compared with the next step's matcher.
    seen: u64,
    /// Whether the event of the next step has happened.
    has_matched: bool,
    /// How long the next step has waited for replicas to catch up.
    waited: Duration,
    /// The line of the last step, if that was a phase. The next step waits for its end.
    phase_line: Option<u32>,
    /// Pairs of nodes that were exchanged by a [`NodeBinding`], in order.
    exchanged: Vec<(NodeId, NodeId)>,
    /// The waits for events since the last command.
    waits: Vec<EventWait>,
    /// Whether [`NextStep::Late`] has been returned for the next step.
    is_known_late: bool,
}

/// What a script does next.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum NextStep {
    /// Run this step now. It is removed from the script.
    Run(ScriptStep),
    /// Wait until this time.
    WaitUntil(Time),
    /// Wait for an event, a leader or a message.
    WaitForEvent,
    /// The next step has missed the time that it names. If the caller asks again, the step runs anyway.
    Late(ScriptError),
    /// Stop: the script cannot continue.
    Refuse(ScriptError),
    /// Stop: the script has ended.
    Finished,
}

impl ScriptRunner {
    pub(crate) fn new(script: Script, simulation: &impl SimulatedCluster) -> Self {
        Self {
            steps: script.steps.into(),
            since: simulation.log().time(),
            seen: simulation.log().moment().event,
            has_matched: false,
            waited: Duration::ZERO,
            phase_line: None,
            exchanged: Vec::new(),
            waits: Vec::new(),
            is_known_late: false,
        }
    }

    /// What the next step waits for, in words.
    pub(crate) fn waiting_for(&self, simulation: &impl SimulatedCluster) -> String {
        let Some(step) = self.steps.front().filter(|_| !self.awaits_phase()) else {
            return format!("the end of the phase in line {}", self.phase_line.unwrap_or(0));
        };
        let line = step.line;
        if let Some(event) = step.when.as_ref().filter(|_| !self.has_matched) {
            return format!("{} (line {line})", event.name);
        }
        let is_missing = |shard| shard != ONLY_SHARD && !simulation.shards().contains(&shard);
        match step.cast.map(|cast| cast.is) {
            Some(RoleSelector::Leads(shard) | RoleSelector::Follows(shard))
                if is_missing(shard) =>
            {
                format!("line {line} names {shard}, but a split that creates it")
            }
            Some(_) => format!("the election that line {line} needs"),
            None => format!("the message that line {line} needs"),
        }
    }

    /// Whether the next step follows the end of a phase that the script has started.
    pub(crate) fn awaits_phase(&self) -> bool {
        // A caption may belong to an event of the phase itself.
        let is_independent =
            |step: &ScriptStep| step.at_ns.is_some() || step.when.is_some() && step.is_narration();
        self.phase_line.is_some() && !self.steps.front().is_some_and(is_independent)
    }

    /// When the next step will have waited for its event for `patience`. `None` if it waits for something else.
    pub(super) fn event_deadline(&self, patience: Duration) -> Option<Time> {
        let event = self.steps.front()?.when.as_ref()?;
        (!self.has_matched && self.phase_line.is_none() && event.name != PHASE_END)
            .then(|| self.since + patience)
    }

    pub(super) fn skip_event(&mut self, now: Time) {
        (self.has_matched, self.since) = (true, now);
    }

    /// Whether the script has no command left, and has finished waiting.
    pub(crate) fn is_over(&mut self, simulation: &impl SimulatedCluster) -> bool {
        let only_waits = |step: &ScriptStep| {
            step.command.is_none()
                && step.claim.is_none()
                && step.when.as_ref().is_none_or(|it| it.name != HANDS_OVER)
        };
        while self.steps.iter().all(only_waits) {
            match self.find_next_step(simulation) {
                NextStep::Run(_) => {}
                NextStep::Late(_) => {
                    // `next_step` has to report it.
                    self.is_known_late = false;
                    return false;
                }
                next => return next == NextStep::Finished,
            }
        }
        false
    }

    /// The caller must submit the command of a step at once.
    pub(crate) fn next_step(&mut self, simulation: &impl SimulatedCluster) -> NextStep {
        let next = self.find_next_step(simulation);
        if let NextStep::Run(ScriptStep { command: Some(_), cast, .. }) = &next {
            let context = ScriptContext {
                role: cast.map(|cast| cast.is),
                waits: std::mem::take(&mut self.waits),
            };
            simulation.log().next_script_context.set(Some(context));
        }
        next
    }

    fn find_next_step(&mut self, simulation: &impl SimulatedCluster) -> NextStep {
        let at_ns = self.steps.front().and_then(|step| step.at_ns);
        if self.awaits_phase() {
            if simulation.is_in_phase() {
                return NextStep::WaitForEvent;
            }
            (self.phase_line, self.since) = (None, simulation.log().time());
        }
        if let Some(waits) = self.wait_for_copies(simulation) {
            return waits;
        }
        self.hand_over(simulation);
        if self.awaits_event(simulation) {
            return NextStep::WaitForEvent;
        }
        let Some(step) = self.steps.front() else { return NextStep::Finished };
        let since = at_ns.map_or(self.since, Time::from_nanos);
        let due = since + Duration::from_nanos(step.after_ns);
        let at = due.max(self.since);
        // After a delay, everything else that is due at the same instant runs first.
        let is_more_due =
            || at > self.since && simulation.log().next_due().is_some_and(|due| due <= at);
        if simulation.log().time() < at || is_more_due() {
            return NextStep::WaitUntil(at);
        }
        if let Some(reason) = self.find_delay(due, simulation) {
            self.is_known_late = true;
            return NextStep::Late(ScriptError { line: self.steps[0].line, reason });
        }
        let step = &self.steps[0];
        let message = step.message.map(|message| self.find_message(message, simulation));
        if message == Some(None) {
            return NextStep::WaitForEvent;
        }
        let (binding, line) = (step.cast, step.line);
        if let Some(waits) = binding.and_then(|binding| self.bind(binding, line, simulation)) {
            return waits;
        }
        let step = &self.steps[0];
        self.is_known_late = false;
        if let Some(phase) = missing_phase(step, simulation) {
            let earlier = ScriptStep { command: Some(Command::Phase { phase }), ..step.clone() };
            // The step itself comes after the end of the earlier phase.
            let rest = ScriptStep { after_ns: 0, at_ns: None, when: None, ..step.clone() };
            self.steps[0] = rest;
            (self.since, self.seen, self.has_matched) =
                (at, simulation.log().moment().event, false);
            self.phase_line = Some(earlier.line);
            return NextStep::Run(earlier);
        }
        let mut step = self.steps.pop_front().expect("it was just seen");
        if let Some(id) = step.command.as_mut().and_then(Command::message_mut) {
            *id = message.flatten().unwrap_or(*id);
        }
        if let Some(node) = step.command.as_mut().and_then(Command::node_mut) {
            *node = self.resolve(*node);
        }
        self.has_matched = false;
        if let Some(Err(reason)) = step.claim.as_ref().map(|claim| simulation.expect(claim)) {
            return NextStep::Refuse(ScriptError { line, reason });
        }
        if step.is_narration() || step.claim.is_some() {
            // A caption or a claim does not affect the next step's wait, so one between a command and its event changes nothing.
            if step.when.is_some() || at > self.since {
                (self.since, self.seen) = (at, simulation.log().moment().event);
            }
            return NextStep::Run(step);
        }
        // A step that waited for a leader or a message ran later than `at`.
        let has_waited = binding.is_some() || message.is_some();
        self.since = if has_waited { simulation.log().time() } else { at };
        self.seen = simulation.log().moment().event;
        let is_phase = matches!(step.command, Some(Command::NextPhase | Command::Phase { .. }));
        self.phase_line = is_phase.then_some(line);
        NextStep::Run(step)
    }

    /// Says why the next step cannot run at its `at` time. A caption may come late, because it changes nothing.
    fn find_delay(&self, due: Time, simulation: &impl SimulatedCluster) -> Option<String> {
        let step = &self.steps[0];
        if step.at_ns.is_none() || step.is_narration() || self.is_known_late {
            return None;
        }
        if due < self.since {
            return Some(format!(
                "it cannot run at {due}, because the script gets to it only at {}. Lines run in order, so each \
                 `wait` or `for` delays all later ones",
                self.since
            ));
        }
        let is_unfilled = step.cast.is_some_and(|cast| find_node(cast.is, simulation).is_none());
        is_unfilled.then(|| format!("it cannot run at {due}, because no node has that role then"))
    }

    /// Looks at the new events. Returns whether the next step still waits for its own.
    fn awaits_event(&mut self, simulation: &impl SimulatedCluster) -> bool {
        let matcher = self.steps.front().and_then(|step| step.when.as_ref());
        let Some(matcher) = matcher.filter(|_| !self.has_matched) else { return false };
        let log = simulation.log();
        log.trace()
            .for_each_since(self.seen, |event| self.has_matched |= matcher.matches(&event.kind));
        self.seen = log.moment().event;
        if self.has_matched {
            let (from_ns, to_ns) = (self.since.as_nanos(), log.time().as_nanos());
            // Replays follow the phases by themselves.
            if from_ns < to_ns && self.phase_line.is_none() && matcher.name != PHASE_END {
                self.waits.push(EventWait { event: matcher.clone(), from_ns, to_ns });
            }
            self.since = log.time();
        }
        !self.has_matched
    }

    /// What to do while the next step waits for [`CAUGHT_UP`].
    fn wait_for_copies(&mut self, simulation: &impl SimulatedCluster) -> Option<NextStep> {
        let step = self.steps.front_mut()?;
        step.when.as_ref().filter(|event| event.name == CAUGHT_UP)?;
        while self.waited <= CATCH_UP_MAX {
            let (at, log) = (self.since + self.waited, simulation.log());
            if log.time() < at || log.next_due().is_some_and(|due| due <= at) {
                return Some(NextStep::WaitUntil(at));
            }
            if have_caught_up(&simulation.view_with(false)) {
                (step.when, self.since, self.waited) = (None, at, Duration::ZERO);
                return None;
            }
            self.waited += CATCH_UP_INTERVAL;
        }
        for step in &mut self.steps {
            step.command.take_if(|command| matches!(command, Command::Crash { .. }));
            step.when.take_if(|event| event.name == CAUGHT_UP);
        }
        (self.since, self.waited) = (simulation.log().time(), Duration::ZERO);
        None
    }

    /// Replaces a next step that names [`HANDS_OVER`] by leader transfers.
    fn hand_over(&mut self, simulation: &impl SimulatedCluster) {
        let event = self.steps.front().and_then(|step| step.when.as_ref());
        let Some(node) = event.filter(|event| event.name == HANDS_OVER).and_then(|e| e.node) else {
            return;
        };
        let (node, blank) = (self.resolve(node), self.steps.pop_front().expect("it was just seen"));
        for shard in simulation.shards() {
            let is = RoleSelector::Follows(shard);
            if find_node(RoleSelector::Leads(shard), simulation) == Some(node)
                && healthy_follower(is, simulation).is_some()
            {
                let command = Some(Command::TransferLeader { shard, node: ROLE_ONLY });
                let cast = Some(NodeBinding { node: ROLE_ONLY, is });
                self.steps.push_front(ScriptStep { command, cast, when: None, ..blank.clone() });
            }
        }
    }

    /// Finds the node that currently has a role, and swaps it with the one that the script names. If there is none,
    /// returns what to do instead.
    fn bind(
        &mut self,
        binding: NodeBinding,
        line: u32,
        simulation: &impl SimulatedCluster,
    ) -> Option<NextStep> {
        let shards = simulation.shards();
        let (role, shard) = match binding.is {
            RoleSelector::Leads(shard) => ("leader", shard),
            RoleSelector::Follows(shard) => ("follower", shard),
        };
        if shard == ONLY_SHARD && shards.len() != 1 {
            let names = shards.iter().map(|shard| format!("{role} of {shard}"));
            let names = names.collect::<Vec<_>>().join(", ");
            let reason = format!("say which {role}: {names}");
            return Some(NextStep::Refuse(ScriptError { line, reason }));
        }
        if !shards.contains(&shard) && simulation.history().availability.is_frozen(shard) {
            let reason = format!("{shard} has no {role}, because its neighbour has absorbed it");
            // A replay also knows the node that had the role in its run.
            return (binding.node == ROLE_ONLY)
                .then_some(NextStep::Refuse(ScriptError { line, reason }));
        }
        let is_transfer = matches!(self.steps[0].command, Some(Command::TransferLeader { .. }));
        let healthy = is_transfer.then(|| healthy_follower(binding.is, simulation)).flatten();
        let Some(found) = healthy.or_else(|| find_node(binding.is, simulation)) else {
            return Some(NextStep::WaitForEvent);
        };
        let named = self.resolve(binding.node);
        // A node that was named by its role alone is exchanged for one step only.
        self.exchanged.retain(|(name, _)| *name != ROLE_ONLY);
        self.exchanged.push((if binding.node == ROLE_ONLY { ROLE_ONLY } else { named }, found));
        None
    }

    /// The id of the matching message in this run. If fewer such messages are in flight than in the
    /// original run, the last one counts.
    fn find_message(
        &self,
        message: MessageMatcher,
        simulation: &impl SimulatedCluster,
    ) -> Option<u64> {
        let resolve = |endpoint: Endpoint| match endpoint {
            Endpoint::Node(node) => Endpoint::Node(self.resolve(node)),
            other => other,
        };
        let MessageMatcher { kind, reply, from, to, before } = message;
        let found = simulation.in_flight(kind, reply, resolve(from), resolve(to));
        found.get(before).or(found.last()).copied()
    }

    /// The node that a name in the script now stands for.
    fn resolve(&self, named: NodeId) -> NodeId {
        self.exchanged.iter().fold(named, |node, (a, b)| match node {
            node if node == *a => *b,
            node if node == *b && *a != ROLE_ONLY => *a,
            node => node,
        })
    }
}

/// Whether each shard has a leader, and all its members are up and have applied what the leader has committed.
fn have_caught_up(view: &View) -> bool {
    view.shards.iter().all(|shard| {
        let on = |node: u16| {
            view.nodes.iter().find(|other| other.id == node && other.is_up())?;
            view.replicas.iter().find(|replica| (replica.shard, replica.node) == (shard.id, node))
        };
        shard.leader.and_then(on).is_some_and(|leader| {
            let mut copies = shard.voters.iter().chain(&shard.learners).map(|node| on(*node));
            copies.all(|copy| copy.is_some_and(|copy| copy.applied + LAG_MAX >= leader.committed))
        })
    })
}

/// The phase that must run before the phase of this step; `None` if there is none.
fn missing_phase(step: &ScriptStep, simulation: &impl SimulatedCluster) -> Option<u8> {
    let Some(Command::Phase { phase: wanted @ 1..=4 }) = step.command else { return None };
    let next = simulation.phase() + 1;
    (next < wanted && !simulation.is_in_phase()).then_some(next)
}

impl Script {
    /// Whether a run of this script can give this command. The run chooses messages, the nodes that have roles, and the
    /// phases that the script leaves out.
    pub(crate) fn can_give(&self, given: &Command) -> bool {
        let has_roles = self.steps.iter().any(|step| step.cast.is_some());
        let without_choices = |command: &Command| {
            let mut command = command.clone();
            if let Some(id) = command.message_mut() {
                *id = 0;
            }
            if let Some(node) = command.node_mut().filter(|_| has_roles) {
                *node = ROLE_ONLY;
            }
            command
        };
        let given = without_choices(given);
        let mut written = self.steps.iter().filter_map(|step| step.command.as_ref());
        written.any(|written| match (written, &given) {
            (Command::Phase { phase: last }, Command::Phase { phase }) => phase <= last,
            _ => without_choices(written) == given,
        })
    }
}

/// The first follower without an active fault, preferably one that has caught up. An operator would choose the same
/// target.
fn healthy_follower(role: RoleSelector, simulation: &impl SimulatedCluster) -> Option<NodeId> {
    let RoleSelector::Follows(id) = role else { return None };
    let view = simulation.view_with(false);
    let shard = view.shards.iter().find(|shard| id == ONLY_SHARD || shard.id == id.0)?;
    let lasting = || view.incidents.iter().filter(|incident| incident.ended_ns.is_none());
    let is_sick =
        |node| lasting().any(|fault| fault.node == Some(node) || fault.fault.is_at(NodeId(node)));
    let leader = shard.leader?;
    let on = |node| view.replicas.iter().find(|one| (one.shard, one.node) == (shard.id, node));
    let is_behind = |node: &u16| {
        on(*node)
            .zip(on(leader))
            .is_none_or(|(own, leader)| own.applied + LAG_MAX < leader.committed)
    };
    let healthy = shard.voters.iter().copied().filter(|node| *node != leader && !is_sick(*node));
    healthy.min_by_key(is_behind).map(NodeId)
}

/// The node that has this role now.
fn find_node(role: RoleSelector, simulation: &impl SimulatedCluster) -> Option<NodeId> {
    let named = |shard| match shard {
        ONLY_SHARD => simulation.shards().first().copied(),
        shard => Some(shard),
    };
    match role {
        RoleSelector::Leads(shard) => simulation.leader_of(named(shard)?),
        RoleSelector::Follows(shard) => simulation.follower_of(named(shard)?),
    }
}

//! Carries out one run. Each command is drawn from the current state of the cluster.

use std::collections::BTreeMap;
use std::time::Duration;

use shardscope_sim::{Command, Event, Recording, ShardId, Simulation};

use super::action::Action;
use super::change;
use super::coverage::Coverage;
use super::ending::Ending;
use super::fault::FaultKind;
use super::guard::{SharedRecording, catch_panics};
use super::modes;
use super::plan::RunPlan;
use super::race::{Race, RaceStep};
use super::rng::SwarmRng;
use super::script::{self, RunScript};
use super::settings::RunSettings;
use super::targets::{Focus, Targets, nodes};
use super::verdict::Verdict;

/// The result of a run.
pub struct SwarmRun {
    /// The seed.
    pub seed: u64,
    /// Whether the run passed, or why it failed.
    pub verdict: Verdict,
    /// The events, faults and checks that the run covered.
    pub coverage: Coverage,
    /// The ids of all violated properties.
    pub violated: Vec<&'static str>,
    /// The recording of the run.
    pub recording: Recording,
    /// The script that repeats the run.
    pub script: RunScript,
}

/// The minimum and the maximum duration of a fault.
const FAULT_DURATION_NS: (u64, u64) = (2_000_000, 3_000_000_000);
/// Bounds of the duration of each step of a race. Waiting nodes and clients must not time out before the race is over.
const RACE_STEP_NS: (u64, u64) = (10_000_000, 200_000_000);
/// How long the cluster is idle after its faults have ended, if the plan says so.
const IDLE_TIME: Duration = Duration::from_secs(2);
/// Bounds of the pause between commands that are meant to coincide.
const COINCIDENT_PAUSE_US: (u64, u64) = (10, 10_000);
/// The maximum delay between a triggering event and the command that it triggers.
const TRIGGER_DELAY_NS: u64 = 2_000_000;

/// Runs `seed` with faults for `length` of virtual time.
#[must_use]
pub fn run_seed(seed: u64, length: Duration) -> SwarmRun {
    run(seed, &RunSettings::of(length))
}

/// Runs `seed` with these settings.
#[must_use]
pub fn run(seed: u64, settings: &RunSettings) -> SwarmRun {
    let plan = RunPlan::draw(seed, settings);
    let options = plan.options.clone();
    let (sender, report) = std::sync::mpsc::channel();
    let (verdict, recording) = catch_panics(move |recording| {
        let mut runner = Runner::new(plan, seed, recording.clone());
        let verdict = runner.run();
        runner.coverage.record_end(&runner.simulation);
        recording.update(&runner.simulation);
        // Fails if the receiver is gone, which does not happen.
        drop(sender.send((runner.coverage, runner.ending, violated_ids(&runner.simulation))));
        verdict
    });
    // After a panic there is no report.
    let (mut coverage, ending, violated): (Coverage, _, _) = report.try_recv().unwrap_or_default();
    modes::draw(seed, settings).for_each(|mode| coverage.record_mode(mode));
    // A violation during the faults has no liveness phase.
    let ending = ending.filter(|_| !matches!(verdict, Verdict::Passed | Verdict::Crash { .. }));
    let end_ns = ending.as_ref().map_or(recording.end.time_ns, |(started_ns, _)| *started_ns);
    // Scripts do not contain the commands of the liveness phase.
    let before = recording.commands.iter().filter(|c| c.time_ns < end_ns || ending.is_none());
    let commands = before.map(|c| (c.time_ns, c.command.clone())).collect();
    let ending = ending.map(|(_, ending)| ending);
    let script = RunScript { options, commands, end_ns, ending };
    SwarmRun { seed, verdict, coverage, violated, recording, script }
}

/// The ids of the violated properties, without duplicates.
fn violated_ids(simulation: &Simulation) -> Vec<&'static str> {
    let mut ids: Vec<_> = simulation.violations().iter().map(|v| v.id).collect();
    ids.sort_unstable();
    ids.dedup();
    ids
}

/// Commands that are carried out later, for example to end a fault.
struct ScheduledCommands {
    commands: Vec<Command>,
    /// The commands that undo these ones.
    undo: Vec<Command>,
    /// How many more times the commands and their undo alternate, so that links flap and nodes crash repeatedly.
    left: u8,
    /// The event that triggers the commands early.
    trigger: Option<Trigger>,
}

/// An event that triggers commands. Many bugs need a change at the very moment at which something else happens.
pub(super) struct Trigger {
    pub(super) event: &'static str,
    /// The shard of the event; `None` for any.
    pub(super) shard: Option<ShardId>,
}

/// The events that can trigger commands.
const TRIGGERS: &[&str] = &[
    "role_changed",
    "membership_applied",
    "split_applied",
    "replica_started",
    "replica_destroyed",
    "snapshot_installed",
];

/// The events that can trigger commands if shards sleep.
const SLEEP_TRIGGERS: &[&str] =
    &["replica_slept", "replica_woke", "role_changed", "replica_started"];

impl Trigger {
    fn is(&self, event: &Event) -> bool {
        let shard = self.shard.is_none_or(|shard| event.kind.shard() == Some(shard));
        shard && event.kind.name() == self.event
    }
}

pub(super) struct Runner {
    pub(super) seed: u64,
    pub(super) plan: RunPlan,
    pub(super) rng: SwarmRng,
    pub(super) simulation: Simulation,
    coverage: Coverage,
    /// The number of the last counted event.
    seen: u64,
    /// Whether a disk has been lost.
    pub(super) disk_lost: bool,
    /// The scheduled commands, by their latest time and a unique number.
    scheduled: BTreeMap<(u64, u64), ScheduledCommands>,
    /// The number of commands scheduled so far.
    schedule_count: u64,
    /// The start of the liveness phase, and the state in which the run ends.
    ending: Option<(u64, Ending)>,
    recording: SharedRecording,
}

impl Runner {
    fn new(plan: RunPlan, seed: u64, recording: SharedRecording) -> Self {
        let simulation = Simulation::new(&plan.options)
            .unwrap_or_else(|e| panic!("a plan draws valid options: {e}"));
        recording.update(&simulation);
        Self {
            seed,
            plan,
            rng: SwarmRng::new(seed.wrapping_mul(0x2545_f491_4f6c_dd1d)),
            simulation,
            coverage: Coverage::default(),
            seen: 0,
            disk_lost: false,
            scheduled: BTreeMap::new(),
            schedule_count: 0,
            ending: None,
            recording,
        }
    }

    pub(super) fn now_ns(&self) -> u64 {
        self.simulation.time().as_nanos()
    }

    /// Carries out a command. Returns false if it is refused, because it does not apply now.
    pub(super) fn submit(&mut self, command: Command) -> bool {
        let submitted = command.clone();
        if self.simulation.submit(command).is_err() {
            return false;
        }
        self.coverage.record_command(&submitted);
        self.recording.update(&self.simulation);
        true
    }

    pub(super) fn advance(&mut self, until_ns: u64) -> Option<Verdict> {
        let found = script::advance(&mut self.simulation, until_ns);
        self.seen = self.coverage.record_events(&self.simulation, self.seen);
        found
    }

    /// Runs until `trigger` happens, or until `until_ns`.
    pub(super) fn advance_to_trigger(
        &mut self,
        until_ns: u64,
        trigger: Option<&Trigger>,
    ) -> Option<Verdict> {
        while self.now_ns() < until_ns {
            let before = self.seen;
            let found = self.advance(until_ns.min(self.now_ns() + TRIGGER_DELAY_NS));
            let events = self.simulation.major_events_since(before);
            if found.is_some()
                || events.iter().any(|event| trigger.is_some_and(|trigger| trigger.is(event)))
            {
                return found;
            }
        }
        None
    }

    /// Runs until `until_ns`, and carries out scheduled commands when their triggers happen.
    fn advance_with_triggers(&mut self, until_ns: u64) -> Option<Verdict> {
        while self.now_ns() < until_ns {
            let waits = self.scheduled.values().any(|next| next.trigger.is_some());
            let soon_ns = self.now_ns() + TRIGGER_DELAY_NS;
            let before = self.seen;
            let found = self.advance(if waits { until_ns.min(soon_ns) } else { until_ns });
            if found.is_some() {
                return found;
            }
            let events = self.simulation.major_events_since(before);
            let happens = |trigger: &Trigger| events.iter().any(|event| trigger.is(event));
            let triggered =
                self.scheduled.extract_if(.., |_, next| next.trigger.as_ref().is_some_and(happens));
            let triggered = triggered.map(|(_, next)| next).collect();
            self.carry_out_scheduled(triggered);
        }
        None
    }

    /// Carries out scheduled commands, and schedules what undoes them.
    fn carry_out_scheduled(&mut self, scheduled: Vec<ScheduledCommands>) {
        for next in scheduled {
            for command in &next.commands {
                self.submit(command.clone());
            }
            if let Some(left) = next.left.checked_sub(1) {
                self.schedule(next.undo, next.commands, left);
            }
        }
    }

    /// Schedules `commands` for a random time or event. Afterwards they are undone and repeated `left` times.
    pub(super) fn schedule(&mut self, commands: Vec<Command>, undo: Vec<Command>, left: u8) {
        let (shortest, longest) = FAULT_DURATION_NS;
        let sleeps = self.plan.options.sleep_after_ms > 0;
        // Shards need time to fall asleep.
        let any_ns = |rng: &mut SwarmRng| rng.log_uniform(shortest, longest);
        let duration_ns = if sleeps { self.rng.below(longest) } else { any_ns(&mut self.rng) };
        let trigger = self.rng.chance(3, 4).then(|| Trigger {
            event: self.rng.choose(if sleeps { SLEEP_TRIGGERS } else { TRIGGERS }),
            shard: self.plan.focus.map(|(_, shard)| shard),
        });
        self.schedule_after(duration_ns, ScheduledCommands { commands, undo, left, trigger });
    }

    fn schedule_after(&mut self, duration_ns: u64, commands: ScheduledCommands) {
        // The number makes the key unique.
        self.schedule_count += 1;
        self.scheduled.insert((self.now_ns() + duration_ns, self.schedule_count), commands);
    }

    fn run(&mut self) -> Verdict {
        let found = match &self.plan {
            RunPlan { rests: true, .. } => self.rest_phase(),
            RunPlan { sick: true, .. } => self.sick_phase(),
            _ => self.safety_phase().or_else(|| self.abandon_merge()),
        };
        let found = found.or_else(|| self.finish_drains()).or_else(|| self.liveness_phase());
        found.unwrap_or(Verdict::Passed)
    }

    /// The safety phase.
    fn safety_phase(&mut self) -> Option<Verdict> {
        let first = if self.plan.phases { Command::NextPhase } else { Command::Load { on: true } };
        self.submit(first);
        if let Some(found) = self.back_up() {
            return Some(found);
        }
        let end_ns = self
            .now_ns()
            .saturating_add(u64::try_from(self.plan.length.as_nanos()).unwrap_or(u64::MAX));
        while self.now_ns() < end_ns {
            // Half of the commands follow the previous one almost at once.
            let at_once = self.rng.chance(1, 2);
            let (low, high) = if at_once { COINCIDENT_PAUSE_US } else { self.plan.pause_us };
            let next_ns = self.now_ns() + self.rng.log_uniform(low, high) * 1_000;
            while let Some(next) = self.scheduled.first_entry().filter(|t| t.key().0 <= next_ns) {
                let time_ns = next.key().0;
                let found = self.advance_with_triggers(time_ns);
                if found.is_some() {
                    return found;
                }
                // An event may have triggered the first commands already.
                let due = self.scheduled.extract_if(..=(time_ns, u64::MAX), |_, _| true);
                let due = due.map(|(_, next)| next).collect();
                self.carry_out_scheduled(due);
            }
            let found = self.advance_with_triggers(next_ns);
            if found.is_some() {
                return found;
            }
            let found = self.draw();
            if found.is_some() {
                return found;
            }
        }
        None
    }

    /// Whether a fault may happen. If it loses a disk, the other disks must still hold a quorum of every shard. A run
    /// loses at most one disk, because the lost replicas may not have been replaced yet.
    pub(super) fn may_happen(&mut self, fault: &Action) -> bool {
        let [
            Command::LoseDisk { node }
            | Command::RestoreDisk { node }
            | Command::FlipBit { node, .. },
        ] = fault.begin[..]
        else {
            return true;
        };
        let others: Vec<_> = nodes(&self.simulation.view());
        let others: Vec<_> = others.into_iter().filter(|other| *other != node).collect();
        let is_allowed = !self.disk_lost && self.simulation.shard_without_quorum(&others).is_none();
        self.disk_lost |= is_allowed;
        is_allowed
    }

    /// Draws the next command and carries it out.
    fn draw(&mut self) -> Option<Verdict> {
        if self.clients_are_paused() {
            return None;
        }
        if let Some(drain) = self.draw_drain(12) {
            self.submit(drain);
            return None;
        }
        if self.plan.wrong_disks && self.rng.chance(1, 12) {
            let restart = self.use_wrong_disk();
            self.schedule(restart, Vec::new(), 0);
            return None;
        }
        if self.plan.merges && self.rng.chance(1, 3) {
            return self.merge_shards();
        }
        let view = self.simulation.view_of_all_messages();
        if self.plan.splits_twice
            && view.shards.len() < self.plan.shards_max
            && self.rng.chance(1, 3)
        {
            let mut targets = Targets { rng: &mut self.rng, view: &view, focus: None };
            return Race::two_splits(&mut targets).and_then(|race| self.carry_out_race(race));
        }
        if self.plan.holds_idle_disks && self.rng.chance(1, 8) {
            return self.move_to_idle_disk(&view);
        }
        if self.plan.races && self.rng.chance(3, 4) {
            let mut targets = Targets { rng: &mut self.rng, view: &view, focus: self.plan.focus };
            return Race::draw(&mut targets).and_then(|race| self.carry_out_race(race));
        }
        let is_lasting = self.plan.lasting_faults_ns.last().is_some_and(|at| self.now_ns() >= *at);
        let is_fault = is_lasting || self.rng.chance(self.plan.fault_percent, 100);
        let mut targets = Targets { rng: &mut self.rng, view: &view, focus: self.plan.focus };
        if is_fault && !self.plan.faults.is_empty() {
            let kind = targets.rng.choose(&self.plan.faults);
            let fault = kind.draw(&mut targets, &self.plan.options)?;
            if kind == FaultKind::PauseClients {
                // A leader is still awake when its followers fall asleep, so that is the best moment to hit it.
                targets.focus = targets.leader();
                let other = targets.rng.choose(&self.plan.faults);
                let second_fault = other.draw(&mut targets, &self.plan.options);
                self.pause_clients(fault, second_fault.filter(|_| other != FaultKind::LoseDisk));
                return None;
            }
            if !self.may_happen(&fault) {
                return None;
            }
            if self.carry_out(fault, !is_lasting) && is_lasting {
                self.plan.lasting_faults_ns.pop();
            }
        } else if self.plan.phases && targets.rng.chance(1, 3) {
            // Refused while a phase is running, and after the last one.
            self.submit(Command::NextPhase);
        } else {
            let change = change::draw(&mut targets, self.plan.shards_max);
            if let [command] = &change.begin[..]
                && !self.plan.faults.is_empty()
                && targets.rng.chance(1, 2)
                && let Some(race) = Race::during_split(command, &mut targets)
            {
                return self.carry_out_race(race);
            }
            self.carry_out(change, true);
        }
        None
    }

    /// Carries out a race. Nothing else is drawn meanwhile.
    fn carry_out_race(&mut self, Race { begin, then }: Race) -> Option<Verdict> {
        for command in begin {
            self.submit(command);
        }
        for RaceStep { command, trigger } in then {
            let (soon_ns, late_ns) = RACE_STEP_NS;
            let latest_ns = self.now_ns() + self.rng.log_uniform(soon_ns, late_ns);
            let found = self.advance_to_trigger(latest_ns, trigger.as_ref());
            if found.is_some() {
                return found;
            }
            self.submit(command);
        }
        None
    }

    /// Pauses all clients, and starts a fault at the moment when a shard falls asleep. Half of the time, the clients
    /// return at that same moment.
    fn pause_clients(&mut self, pause: Action, fault: Option<Action>) {
        let when_asleep = |commands, undo, left| {
            let trigger = Some(Trigger { event: "replica_slept", shard: None });
            ScheduledCommands { commands, undo, left, trigger }
        };
        if let Some(Action { begin, end }) = fault {
            self.schedule_after(FAULT_DURATION_NS.1, when_asleep(begin, end, 1));
        }
        if self.rng.chance(1, 2) {
            self.schedule_after(FAULT_DURATION_NS.1, when_asleep(pause.end.clone(), Vec::new(), 0));
            self.carry_out(pause, false);
        } else {
            self.carry_out(pause, true);
        }
    }

    /// Starts one of the plan's faults for a fixed time.
    pub(super) fn start_fault(&mut self, focus: Focus, duration_ns: u64) {
        if self.plan.faults.is_empty() {
            return;
        }
        let (view, kind) =
            (self.simulation.view_of_all_messages(), self.rng.choose(&self.plan.faults));
        let mut targets = Targets { rng: &mut self.rng, view: &view, focus };
        let Some(fault) = kind.draw(&mut targets, &self.plan.options) else { return };
        let end = ScheduledCommands {
            commands: fault.end.clone(),
            undo: Vec::new(),
            left: 0,
            trigger: None,
        };
        if self.may_happen(&fault) && self.carry_out(fault, false) {
            self.schedule_after(duration_ns, end);
        }
    }

    /// Whether all clients are paused.
    fn clients_are_paused(&self) -> bool {
        let resume = Command::Load { on: true };
        self.scheduled.values().any(|next| next.commands.contains(&resume))
    }

    /// Carries out an action, and schedules the commands that undo it if `ends` is set. Returns whether there is
    /// anything to undo.
    fn carry_out(&mut self, action: Action, ends: bool) -> bool {
        let accepted =
            action.begin.iter().filter(|command| self.submit((*command).clone())).count();
        let can_be_undone = accepted > 0 && !action.end.is_empty();
        if can_be_undone && ends {
            // An even number, so that the fault is over in the end. A disk is lost only once.
            let can_repeat = !matches!(action.begin[..], [Command::LoseDisk { .. }]);
            let left = if can_repeat { self.rng.choose(&[0, 0, 0, 2, 6]) } else { 0 };
            self.schedule(action.end, action.begin, left);
        }
        can_be_undone
    }

    /// The liveness phase.
    fn liveness_phase(&mut self) -> Option<Verdict> {
        if self.plan.healed_first {
            self.end_faults();
            let idle_until_ns = self.now_ns() + u64::try_from(IDLE_TIME.as_nanos()).unwrap_or(0);
            let found = self.advance(idle_until_ns);
            if found.is_some() {
                return found;
            }
        }
        let ending = Ending::draw(&mut self.rng, &self.simulation, self.plan.faults_stay);
        self.ending = Some((self.now_ns(), ending.clone()));
        let options = &self.plan.options;
        let found = script::check_progress(&mut self.simulation, &ending, options, &self.recording);
        self.seen = self.coverage.record_events(&self.simulation, self.seen);
        found
    }

    pub(super) fn end_faults(&mut self) {
        self.submit(Command::Load { on: false });
        for command in Ending::default().commands(&self.simulation) {
            self.submit(command);
        }
    }
}

//! Counts the events, faults and checks that runs have covered. A batch must fail if an important event never happened.

use std::collections::BTreeMap;

use shardscope_sim::{Command, EventKind, Simulation};

use super::fault::FaultKind;
use super::modes::{MODES, Mode};
use super::rescue::Rescues;

/// The events that every full batch must reach.
const EVENTS: [&str; 17] = [
    "role_changed",
    "split_applied",
    "merge_applied",
    "shard_thawed",
    "membership_applied",
    "snapshot_installed",
    "replica_destroyed",
    "replica_started",
    "transfer_started",
    "node_started",
    "placement_step",
    "placement_reached",
    "placement_restarted",
    "stale_refused",
    "route_repaired",
    "leader_transferred_by_command",
    "learner_added",
];

/// How often each mode, event, command and property check occurred.
#[derive(Clone, Debug, Default)]
pub struct Coverage {
    events: BTreeMap<&'static str, u64>,
    commands: BTreeMap<String, u64>,
    properties: BTreeMap<&'static str, u64>,
    /// The number of successful operations, and of all that have ended.
    operations: u64,
    ended: u64,
    /// The number of the page's claims that were compared with events.
    claims: u64,
    /// The rescues from its disks that were checked.
    pub rescues: Rescues,
}

/// The stable name of a command.
pub(super) fn command_name(command: &Command) -> String {
    let value = serde_json::to_value(command).expect("plain data always has a JSON form");
    value["type"].as_str().unwrap_or_default().to_owned()
}

impl Coverage {
    /// Counts a command that was carried out.
    pub(super) fn record_command(&mut self, command: &Command) {
        *self.commands.entry(command_name(command)).or_default() += 1;
        if matches!(command, Command::TransferLeader { .. }) {
            *self.events.entry("leader_transferred_by_command").or_default() += 1;
        }
    }

    pub(super) fn record_mode(&mut self, mode: &Mode) {
        *self.events.entry(mode.name).or_default() += 1;
    }

    /// Counts the events after number `seen`, and returns the number of the last one.
    pub(super) fn record_events(&mut self, simulation: &Simulation, mut seen: u64) -> u64 {
        for event in simulation.major_events_since(seen) {
            seen = event.seq;
            *self.events.entry(event.kind.name()).or_default() += 1;
            if let EventKind::PlacementStep { step, .. } = &event.kind
                && matches!(step, shardscope_sim::PlacementStep::AddLearner { .. })
            {
                *self.events.entry("learner_added").or_default() += 1;
            }
        }
        seen
    }

    /// Counts the comparisons of the properties and the operations of the clients, at the end of a run.
    pub(super) fn record_end(&mut self, simulation: &Simulation) {
        for (id, _, compared) in simulation.property_counts() {
            *self.properties.entry(id).or_default() += compared;
        }
        let view = simulation.view();
        self.operations += view.clients.iter().map(|c| c.ok).sum::<u64>();
        self.ended += simulation.operations_ended();
    }

    /// Counts the page's claims that were compared with events.
    pub(super) fn record_claims(&mut self, compared: u64) {
        self.claims += compared;
    }

    /// Adds the counts of another run.
    pub fn add(&mut self, other: &Self) {
        fn add<K: Ord + Clone>(to: &mut BTreeMap<K, u64>, from: &BTreeMap<K, u64>) {
            from.iter().for_each(|(key, count)| *to.entry(key.clone()).or_default() += count);
        }
        add(&mut self.events, &other.events);
        add(&mut self.commands, &other.commands);
        add(&mut self.properties, &other.properties);
        self.operations += other.operations;
        self.ended += other.ended;
        self.claims += other.claims;
        self.rescues.add(other.rescues);
    }

    /// How many of the required events, faults and checks were reached, and how many there are.
    #[must_use]
    pub fn reached(&self) -> (usize, usize) {
        let all = EVENTS.len() + MODES.len() + FaultKind::ALL.len() + self.properties.len() + 2;
        (all - self.missing().len(), all)
    }

    /// The required coverage that is missing, as messages for the user.
    #[must_use]
    pub fn missing(&self) -> Vec<String> {
        let events = EVENTS.into_iter().chain(MODES.map(|mode| mode.name));
        let events = events.filter(|name| !self.events.contains_key(name));
        let idle = self.properties.iter().filter(|(_, compared)| **compared == 0);
        events
            .map(|e| format!("{e} never happened"))
            .chain(
                self.unused_faults().iter().map(|fault| format!("{fault} was never carried out")),
            )
            .chain(idle.map(|(id, _)| format!("{id} was never checked")))
            .chain((self.operations == 0).then(|| "no operation succeeded".to_owned()))
            .chain((self.timed_percent() < 50).then(|| {
                format!("only {} % of the operations had a time limit", self.timed_percent())
            }))
            .collect()
    }

    /// The faults that were not used, by name.
    #[must_use]
    pub(crate) fn unused_faults(&self) -> Vec<&'static str> {
        let names = FaultKind::ALL.iter().map(|fault| fault.name());
        names.filter(|name| !self.commands.contains_key(*name)).collect()
    }

    /// The percentage of operations with a time limit: those that had a quorum from start to end.
    #[must_use]
    pub(crate) fn timed_percent(&self) -> u64 {
        let timed = self.properties.get("T1").copied().unwrap_or(0);
        (timed * 100).checked_div(self.ended).unwrap_or(0)
    }

    /// The number of operations that have ended, successfully or not.
    #[must_use]
    pub fn ended(&self) -> u64 {
        self.ended
    }

    /// The number of comparisons of each property, by id.
    pub fn properties(&self) -> impl Iterator<Item = (&'static str, u64)> + '_ {
        self.properties.iter().map(|(id, compared)| (*id, *compared))
    }

    /// The number of the page's claims that were compared with events.
    #[must_use]
    pub fn claims(&self) -> u64 {
        self.claims
    }

    /// The number of operations that were acknowledged.
    #[must_use]
    pub fn operations(&self) -> u64 {
        self.operations
    }

    /// All counts, one per line.
    #[must_use]
    pub fn table(&self) -> String {
        let line = |name: &dyn std::fmt::Display, count: &u64| format!("{count:>12} {name}\n");
        let commands = self.commands.iter().map(|(name, count)| line(name, count));
        let events = self.events.iter().map(|(name, count)| line(name, count));
        let properties = self.properties.iter().map(|(id, count)| line(id, count));
        let operations = line(&"operations acknowledged", &self.operations);
        commands.chain(events).chain(properties).chain([operations]).collect()
    }
}

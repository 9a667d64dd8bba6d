//! Drives a run under load: clients write, faults begin and end, and all nodes have to recover.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use shardscope_runtime::event::Role;
use shardscope_runtime::id::{ClientId, NodeId};
use shardscope_runtime::runtime::{Owner, Time};
use shardscope_runtime::traffic::Endpoint;

use super::view::names_of;
use super::{Group, Sockets};
use crate::application::TestOption;
use crate::fault::TimedFault;
use crate::plan::Plan;
use crate::rule::{DefectId, Rule};
use crate::world::Setting;

/// The interval at which a run polls for a leader, or for the recovery of all nodes.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The clients of a run, and its nodes.
#[derive(Clone)]
pub(crate) struct Load {
    group: Group,
    /// The number of clients that got a response after the last fault, and have stopped.
    stopped: Rc<Cell<u64>>,
    /// Whether a large state remains to be written.
    is_filling: Rc<Cell<bool>>,
    /// Whether all nodes have recovered from all faults.
    is_over: Rc<Cell<bool>>,
    /// When the last fault ends.
    faults_end: Rc<Cell<Time>>,
}

impl Load {
    /// Starts the clients, which write until all faults end. With `goes_on`, they resume once all nodes have recovered.
    pub(crate) fn start(group: &Group, goes_on: bool) -> Self {
        let faults_end = Rc::new(Cell::new(Time::MAX));
        let load = Self {
            group: group.clone(),
            stopped: Rc::default(),
            is_filling: Rc::default(),
            is_over: Rc::default(),
            faults_end,
        };
        for client in 1..=load.client_count() {
            group.runtime().spawn(Owner::WORLD, load.clone().run_client(client, goes_on));
        }
        if let Some(bytes) = group.0.world.number(Setting::StateBytes) {
            load.is_filling.set(true);
            group.runtime().spawn(Owner::WORLD, load.clone().fill(bytes));
        }
        load
    }

    async fn fill(self, bytes: u64) {
        self.group.sleep(Duration::from_millis(self.group.0.world.end_ms() / 4)).await;
        self.group.write_large_state(bytes).await;
        self.is_filling.set(false);
    }

    /// A world without clients has one that writes only after the faults, to show that the cluster recovers.
    fn client_count(&self) -> u64 {
        self.group.0.world.clients().max(1)
    }

    /// Schedules the faults of a plan, their end, and the check that the cluster recovers.
    pub(crate) fn plan_faults(&self, plan: &Plan) {
        let end = Time::ZERO + plan.end();
        for &TimedFault { at_ms, fault } in &plan.faults {
            let time = Time::from_nanos(at_ms.saturating_mul(1_000_000));
            self.at(time, move |load| load.group.apply(fault));
        }
        self.end_faults_at(end);
    }

    /// Ends all faults at this time, and then checks that the cluster recovers.
    pub(crate) fn end_faults_at(&self, end: Time) {
        self.faults_end.set(end);
        self.at(end, Self::end_faults);
    }

    fn end_faults(&self) {
        let build_delay = self.group.0.call_faults.build_delay.take();
        self.group.recover_all();
        // A disk that was slow first has to drain its backlog of flushes.
        let backlog = self.group.nodes().map(|(_, node)| node.stores.disk.backlog()).max();
        let elections = Duration::from_millis(self.group.0.elections.election_timeout_ms.1) * 10;
        let tcp = self.group.0.sockets.as_ref().map(Sockets::time_to_reconnect);
        let recovery_max = Duration::from_millis(self.group.0.world.recovery_ms()).max(elections)
            + tcp.unwrap_or_default()
            + backlog.unwrap_or_default()
            + build_delay.unwrap_or_default();
        self.at(self.faults_end.get() + recovery_max, move |load| {
            load.check_recovery(recovery_max);
        });
    }

    fn at(&self, time: Time, act: impl FnOnce(&Self) + 'static) {
        let load = self.clone();
        self.group.runtime().at(time, Owner::WORLD, move || act(&load));
    }

    async fn run_client(self, client: u64, goes_on: bool) {
        let group = &self.group;
        let own_client = group.instance().client(group.links(Endpoint::Client(ClientId(client))));
        let has_faults = || group.runtime().now() < self.faults_end.get();
        while group.0.world.clients() == 0 && has_faults() {
            group.sleep(POLL_INTERVAL).await;
        }
        group.run_client(&[client], own_client.as_ref(), has_faults).await;
        self.stopped.update(|stopped| stopped + 1);
        // Checking all nodes after every step would dominate the run time.
        while !self.is_over() {
            group.sleep(POLL_INTERVAL).await;
            self.is_over.update(|is_over| {
                is_over || self.stopped.get() == self.client_count() && self.is_settled()
            });
        }
        if goes_on {
            group.run_client(&[client, 1], own_client.as_ref(), || true).await;
        }
    }

    /// Whether the clients have stopped, and all nodes have recovered.
    pub(crate) fn is_over(&self) -> bool {
        self.is_over.get()
    }

    /// Whether all nodes that have joined are running, have applied the same entries, and have finished their
    /// snapshots.
    fn is_settled(&self) -> bool {
        self.group.0.changes.get() == 0
            && !self.is_filling.get()
            && !self.is_building_snapshot()
            && self.are_level_except(&[])
    }

    fn are_level_except(&self, left_out: &[NodeId]) -> bool {
        let joined = self.group.nodes().filter(|(_, state)| state.has_started());
        let counted =
            joined.map(|(node, _)| node).filter(|node| !left_out.contains(&NodeId(*node)));
        let reached = |node| {
            self.group.status(node).and_then(|status| Some((status.applied?, status.last_index)))
        };
        let reached: Vec<_> = counted.map(reached).collect();
        reached.iter().all(|one| one.is_some() && *one == reached[0])
    }

    fn is_building_snapshot(&self) -> bool {
        self.group.nodes().any(|(_, node)| node.stores.is_building_snapshot())
    }

    /// Reports a cluster that has not recovered in time.
    fn check_recovery(&self, waited: Duration) {
        if self.is_over() {
            return;
        }
        let (group, clients) = (&self.group, self.client_count());
        let problem = match clients - self.stopped.get() {
            0 if group.0.changes.get() > 0 => "a membership change is not complete".to_owned(),
            0 if self.is_filling.get() => "the large state is not written yet".to_owned(),
            0 if self.is_building_snapshot() => "a snapshot is still being built".to_owned(),
            0 => "the nodes have not applied the same entries".to_owned(),
            waiting => format!("there is still no answer for {waiting} of {clients} clients"),
        };
        let joined = group.nodes().filter(|(_, state)| state.has_started());
        let nodes: Vec<_> = joined.map(|(node, _)| self.describe(node)).collect();
        let text = format!(
            "{} s after the end of all faults, {problem}: {}",
            waited.as_secs(),
            nodes.join("; ")
        );
        // If a call hangs, OpenRaft is waiting for the application, so the application is at fault.
        let call = group.nodes().find_map(|(_, state)| state.stores.hanging_call());
        let cause = self.blocked_election().or_else(|| self.removal()).or_else(|| self.obstacle());
        let (id, text) = match (call, cause) {
            (Some(call), _) => (Rule::Hang.at(call.0), text),
            (None, Some((id, reason))) => (id, format!("{reason}. Now, {text}")),
            (None, None)
                if self.stopped.get() < clients && group.setup().has(TestOption::Client) =>
            {
                (Rule::NoRecovery.into(), text + &group.own_client_hint())
            }
            (None, None) => (Rule::NoRecovery.into(), text),
        };
        let hint = group.0.sockets.as_ref().map(Sockets::hints);
        group.observer().report(id, text + &hint.unwrap_or_default());
    }

    /// The reason, if every voter needs the vote of a former voter whose removal it lacks.
    fn blocked_election(&self) -> Option<(DefectId, String)> {
        let group = &self.group;
        let joined = group.nodes().filter(|(_, state)| state.has_started());
        let all: Vec<_> =
            joined.map(|(node, _)| Some((node, group.status(node)?))).collect::<Option<_>>()?;
        let (learners, voters): (Vec<_>, Vec<_>) =
            all.iter().partition(|(_, own)| own.role == Some(Role::Learner));
        let is_blocked = voters.iter().all(|(_, voter)| {
            let refuses = |node| {
                learners.iter().any(|(id, own)| *id == node && own.membership > voter.membership)
            };
            !voter.members.has_quorum(|node| !refuses(node))
        });
        let reason = "no voter can win an election, because a removed one has a longer log and does not campaign";
        (is_blocked && !voters.is_empty())
            .then(|| (DefectId::of_removed_voter(), reason.to_owned()))
    }

    /// The reason, if only removed nodes have not recovered. No fault removes a node: a demoted voter stays a learner.
    fn removal(&self) -> Option<(DefectId, String)> {
        let removed = self.group.observer().removed_nodes();
        let is_all = self.stopped.get() == self.client_count() && self.are_level_except(&removed);
        // An obstacle may be why the application removed the node.
        let obstacle = self.obstacle().map(|(_, reason)| format!(". Also, {reason}"));
        let reason = format!(
            "your application has removed {} from the membership, and only members get entries{}",
            names_of(&removed),
            obstacle.unwrap_or_default()
        );
        (is_all && !removed.is_empty()).then(|| (DefectId::of_removed_node(), reason))
    }

    /// What an application with sockets has shown about why it does not recover.
    fn obstacle(&self) -> Option<(DefectId, String)> {
        let group = &self.group;
        let no_cluster = || {
            let reason = match group.nodes().find(|(_, node)| node.is_up.get() && node.replica().is_none()) {
                _ if group.observer().has_cluster() => return None,
                Some((node, _)) => format!("n{node} has not called `new_raft`"),
                None if group.nodes().any(|(_, node)| node.starts.get() > 1) => {
                    "none of them has called `Raft::initialize` since it last started".to_owned()
                }
                None => "none of them has called `Raft::initialize`. If an operator does that, add `.initialize()` to the test".to_owned(),
            };
            Some((Rule::NoCluster.into(), format!("the nodes have not formed a cluster: {reason}")))
        };
        let is_whole = group.setup().has(TestOption::WholeNodes);
        group.0.sockets.as_ref()?.obstacle().or_else(|| is_whole.then(no_cluster)?)
    }

    /// A short description of a node's progress.
    fn describe(&self, node: u16) -> String {
        let state = self.group.node(node);
        match (state.stores.hanging_call(), self.group.status(node)) {
            (Some(call), _) => format!("n{node} waits for {call}"),
            _ if self.group.observer().removed_nodes().contains(&NodeId(node)) => {
                format!("n{node} was removed from the membership")
            }
            (None, None) if state.is_up.get() => format!("n{node} is starting"),
            (None, None) => format!("n{node} is down"),
            (None, Some(status)) => {
                let role = status.role.map_or("has stopped".to_owned(), |role| {
                    format!("is a {role:?}").to_lowercase()
                });
                let applied = status.applied.map_or(0, |applied| applied.index);
                format!(
                    "n{node} {role} and has applied {applied} of {}",
                    status.last_index.unwrap_or_default()
                )
            }
        }
    }
}

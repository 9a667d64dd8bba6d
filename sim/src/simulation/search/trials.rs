//! Tries futures in copies of the run, so that a yes of the search comes with a script.
//!
//! Each trial first stops all leaders, so that the logs stay as they are, and repairs links and disks. Then a candidate
//! times out. It may need several timeouts, because OpenRaft's voters keep their term when they refuse, vote only in a
//! later term than one that they were given, and wait for their leader's lease.

use super::paper::conflict;
use crate::command::Command;
use crate::course::run_history::StoredLog;
use crate::fault::Effect;
use crate::phase::PhasePlan;
use crate::script::Script;
use crate::simulation::{Futures, Outcome, Simulation};
use shardscope_core::event::Role;
use shardscope_core::id::NodeId;
use shardscope_core::message::Message;
use shardscope_core::network::Envelope;
use shardscope_core::node::{Node, NodeStatus};
use shardscope_core::traffic::Endpoint;

/// One timeout learns the highest term from a refusal, and one passes it. The others cover a reply that comes late.
const TIMEOUTS_MAX: usize = 4;
/// A leader finds the end of the common log in fewer messages than this.
const PROBES_MAX: usize = 16;
/// With one entry in each message, a long log takes several waits to reach a majority.
const REPAIR_WAITS_MAX: usize = 12;

/// Stands in a plan for the wait until all nodes have started, and no voter expects its leader any more.
const LEASE: &str = "wait";
/// A node that starts repeats its question about its disk after a second.
const START_MAX_MS: u64 = 5_000;

/// One future.
#[derive(Clone)]
pub(super) struct Plan {
    /// The lines that come before the first election.
    pub(super) preparation: Vec<String>,
    /// A leader that comes first, and only deletes the entries that conflict with its own log.
    pub(super) cleaner: Option<NodeId>,
    pub(super) candidate: NodeId,
    /// The index and the term of the entry that must be lost.
    pub(super) entry: Option<(u64, u64)>,
}

impl Futures<'_> {
    /// The winner and the script of a plan that succeeds.
    pub(super) fn search(&mut self, plans: &[Plan]) -> Option<(NodeId, String)> {
        let (plan, mut shortest) = plans.iter().find_map(|it| Some((it, self.try_plan(it)?)))?;
        let mut plan = plan.clone();
        // The first line holds the timers, and a wait is no move. Without one line, another can become needless.
        let mut lines = if self.shows { usize::MAX } else { 0 };
        while plan.preparation.len() < lines {
            lines = plan.preparation.len();
            for at in (1..lines).rev() {
                let mut shorter = plan.clone();
                if shorter.preparation.remove(at) != LEASE
                    && let Some(found) = self.try_plan(&shorter).filter(|it| it.1 <= shortest.1)
                {
                    (plan, shortest) = (shorter, found);
                }
            }
        }
        Some((plan.candidate, shortest.0))
    }

    /// The script of a plan that succeeds, and its number of commands.
    fn try_plan(&mut self, plan: &Plan) -> Option<(String, usize)> {
        let Plan { preparation, cleaner, candidate, entry } = plan;
        let (first, (index, term)) = (cleaner.map_or(0, |it| it.0), entry.unwrap_or_default());
        let name = format!("{} {first} {candidate} {index} {term}", preparation.join(";"));
        let plan = plan.clone();
        let trial = move |run: &mut Simulation| {
            let mut script = String::new();
            let succeeds = plan.run(run, &mut script);
            Outcome::from((script, u64::from(succeeds), 0))
        };
        let (script, succeeds, _) = self.trial(name, Box::new(trial));
        let commands =
            script.lines().filter(|it| !it.is_empty() && !it.starts_with("wait")).count();
        (succeeds == 1).then(|| (script.trim_start().into(), commands))
    }
}

impl Plan {
    fn run(&self, run: &mut Simulation, script: &mut String) -> bool {
        run.prepare(&self.preparation, script);
        let entry = self.entry.unwrap_or_default();
        let is_prepared = self.cleaner.is_none_or(|leader| run.clean(leader, entry, script));
        if !is_prepared || !run.elect(self.candidate, script) {
            return false;
        }
        let Some((index, term)) = self.entry else { return true };
        // Once the winner has committed an entry of its term, every later leader has its log.
        let has_committed = |it: &StoredLog| it.commit == it.last_index();
        let log = (0..REPAIR_WAITS_MAX).find_map(|_| {
            run.follow(&run.pause(10), script);
            run.stored_log(self.candidate).filter(has_committed)
        });
        log.is_some_and(|it| !run.has_entry(&it, index, term))
    }
}

impl Simulation {
    fn stored_log(&self, node: NodeId) -> Option<StoredLog> {
        StoredLog::on(self.cluster.node(node).ok()?)
    }

    fn role(&self, node: NodeId) -> Option<Role> {
        Some(self.cluster.node(node).ok()?.replica_status(PhasePlan::PARENT)?.raft?.role)
    }

    fn has_entry(&self, log: &StoredLog, index: u64, term: u64) -> bool {
        self.history.entries.term_in(log, index) == Some(term)
    }

    /// The lines that stop all leaders and campaigns, crash the nodes in `crashed`, and repair the rest. Only with
    /// `restarts` does that include the nodes that are down.
    pub(super) fn preparation(&self, crashed: &[NodeId], restarts: bool) -> Vec<String> {
        let cluster = &self.cluster;
        let mut lines = vec![String::from(if cluster.holds_timers() { "" } else { "hold_timers" })];
        let mut add = |verb: &str, is_it: &dyn Fn(&Node) -> bool| {
            lines.extend(
                cluster.nodes.iter().filter(|it| is_it(it)).map(|it| format!("{verb} {}", it.id())),
            );
        };
        // A paused node would read the messages that have waited for it.
        let crashes = |node: &Node| {
            self.role(node.id()) == Some(Role::Leader)
                || node.status() == NodeStatus::Paused
                || crashed.contains(&node.id())
        };
        let has_sent = |node: &Node| {
            let is_own = |it: &Envelope<Message>| {
                it.from == Endpoint::Node(node.id()) && matches!(it.payload, Message::Raft(_))
            };
            cluster.wire.in_flight(|mut all| (&mut all).any(|it| is_own(it.0)))
        };
        // This drops the messages that are in flight or held.
        add("isolate", &|it| {
            crashes(it) || has_sent(it) || self.role(it.id()) == Some(Role::Candidate)
        });
        add("crash", &crashes);
        for fault in cluster.faults().iter() {
            let hinders = fault.has(Effect::SlowsFlushes) || fault.has(Effect::StopsFlushes);
            let mut repair = fault.row().repair.filter(|_| hinders).map(|it| it.command);
            if let Some(Command::SlowDisk { flush_latency_ns, .. }) = &mut repair {
                *flush_latency_ns = self.options().flush_latency_ns;
            }
            lines.extend(repair.as_ref().map(Script::format_command));
        }
        // A node that starts first asks the others about its disk.
        lines.push("heal".into());
        let down = cluster
            .nodes
            .iter()
            .filter(|it| restarts && it.status() == NodeStatus::Down || crashes(it));
        lines.extend(down.map(|it| format!("restart {}", it.id())).chain([LEASE.into()]));
        lines
    }

    /// A line is refused if it has nothing to do, such as isolating the last node.
    fn prepare(&mut self, lines: &[String], script: &mut String) {
        for line in lines {
            match line.as_str() {
                LEASE => self.outlast_leases(script),
                line => drop(self.follow(line, script)),
            }
        }
    }

    fn outlast_leases(&mut self, script: &mut String) {
        let mut waited_ms = 0;
        while waited_ms < START_MAX_MS && self.cluster.nodes.iter().any(Node::is_checking_disk) {
            self.wait(100_000_000);
            waited_ms += 100;
        }
        let lease_ms = self.options().election_timeout_ms.1 + 100;
        self.wait(lease_ms * 1_000_000);
        *script += &format!("wait {} ms\n", waited_ms + lease_ms);
    }

    /// A line that waits for so many round trips with their flushes.
    fn pause(&self, round_trips: u64) -> String {
        let one_way_ns = self.options().max_latency_ns() + self.options().flush_latency_ns;
        format!("wait {} ms", (2 * round_trips * one_way_ns).div_ceil(1_000_000))
    }

    /// Times a node out until it leads.
    fn elect(&mut self, node: NodeId, script: &mut String) -> bool {
        (0..TIMEOUTS_MAX).any(|_| {
            self.follow(&format!("elect shard_a {node}"), script)
                && self.follow(&self.pause(3), script)
                && self.role(node) == Some(Role::Leader)
        })
    }

    /// Elects `leader`, lets it delete the conflicting entry from the nodes that have it, and then crashes it.
    fn clean(&mut self, leader: NodeId, (index, term): (u64, u64), script: &mut String) -> bool {
        let mut logs = StoredLog::all(&self.cluster);
        let Some(own) = logs.extract_if(.., |it| it.node == leader).next() else { return false };
        for log in &logs {
            self.follow(&format!("hold {leader} {} kind=append", log.node), script);
            self.follow(&format!("cut {leader} {} kind=heartbeat", log.node), script);
        }
        if !self.elect(leader, script) {
            return false;
        }
        logs.retain(|it| self.has_entry(it, index, term));
        for log in logs {
            for _ in 0..PROBES_MAX {
                if self
                    .stored_log(log.node)
                    .is_some_and(|it| conflict(&self.terms(&own), &self.terms(&it)).is_some())
                {
                    self.follow(&format!("release_message append {leader} {}", log.node), script);
                    self.follow(&self.pause(2), script);
                }
            }
        }
        let restart = ["isolate #", "crash #", "heal", "restart #", LEASE];
        self.prepare(&restart.map(|it| it.replace('#', &leader.to_string())), script);
        true
    }
}

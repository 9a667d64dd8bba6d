//! Searches the futures of a small cluster: who can win the next election, and can an entry be lost?
//!
//! Both questions have the same futures. The messages in flight are lost, and the leaders send no more entries. From then
//! on, any message can arrive or not, and any node can time out, or crash and lose what it has not flushed. A node that is
//! down takes part only if the question restarts it.
//!
//! The rules of the Raft paper give the answer. Trials then find a run for a yes. They also find the losses that only
//! OpenRaft allows, so the paper's no to a loss stands only if they fail. No trial elects a node that lacks a committed
//! entry, because OpenRaft would panic.

mod paper;
mod trials;

use super::{Futures, Simulation};
use crate::cluster::copy_of;
use crate::course::lesson::{Facts, Finding, Truth};
use crate::course::run_history::StoredLog;
use paper::{Loss, Server, conflict, find_loss};
use shardscope_core::id::NodeId;
use shardscope_core::node::{Node, NodeStatus};
use shardscope_core::plant::Plant;
use shardscope_core::raft::log_store::LogStore;
use shardscope_core::raft::rows;
use shardscope_core::raft::types::{Entry, EntryPayload};
use shardscope_engine::words::{list, names};
use trials::Plan;

impl Futures<'_> {
    pub(super) fn can_win(&mut self, candidate: NodeId, restarts: bool) -> Finding {
        if let Err(text) = self.now.check_small() {
            return Finding::new(None, text);
        }
        let all = self.now.servers(restarts);
        let assumed = self.now.assumptions(&all, restarts);
        let Some(own) = all.iter().find(|it| it.node == candidate && it.is_voter()) else {
            let is_down = !restarts && self.now.down_nodes().contains(&candidate);
            let text = format!("{candidate} is {}.", if is_down { "down" } else { "no voter" });
            return Finding { assumed, ..Finding::new(false, text) };
        };
        let holds = own.can_win(&all);
        let is_tried = holds && self.shows && own.has_all_committed(&all);
        let plans = if is_tried { self.now.plans_to_win(own, &all, restarts) } else { Vec::new() };
        let script = self.search(&plans).map(|it| it.1);
        let text = if holds { format!("{candidate} can win.") } else { describe_defeat(own, &all) };
        Finding { assumed, script: script.unwrap_or_default(), ..Finding::new(holds, text) }
    }

    pub(super) fn can_lose(&mut self, index: u64, term: u64, facts: &Facts) -> Finding {
        let (now, is_lost) = (self.now, facts.is_lost(index, term));
        if is_lost.truth != Truth::False {
            return is_lost;
        }
        let name = format!("Entry {index} of term {term}");
        if now.options().plant.is_none() && now.history.entries.applied_term(index) == Some(term) {
            return Finding::new(
                false,
                format!("{name} is committed, so every later leader has it."),
            );
        }
        if let Err(text) = now.check_small() {
            return Finding::new(None, text);
        }
        let (all, at) = (now.servers(true), usize::try_from(index).expect("a log has it"));
        let has = |log: &Vec<u64>| log.get(at - 1) == Some(&term);
        let (holders, others): (Vec<_>, Vec<_>) =
            all.iter().filter(|it| it.is_voter()).partition(|it| it.logs.iter().all(has));
        let loss = find_loss(&all, at, term);
        let mut plans = now.plans_to_lose((index, term), &holders, &others);
        plans.retain(|plan| {
            let is_safe =
                all.iter().any(|it| it.node == plan.candidate && it.has_all_committed(&all));
            is_safe && (loss.is_none() || self.shows)
        });
        let (shown, script) = self.search(&plans).unzip();
        let is_changing = others.iter().any(|one| {
            holders.iter().chain(&others).any(|it| it.voter_sets != one.voter_sets[..1])
        });
        let (holds, text) = match (shown, loss) {
            (Some(winner), Some(_)) | (None, Some(Loss { winner, needs_others: false })) => {
                (Some(true), format!("can be lost: {winner} wins without it."))
            }
            (Some(winner), None) => (
                Some(true),
                format!(
                    "can be lost here, although not under the paper's rules: {winner} wins without it."
                ),
            ),
            (None, Some(Loss { winner, needs_others: true })) => (
                Some(true),
                format!(
                    "can be lost: another leader replaces only a part of some logs, and then {winner} wins without it."
                ),
            ),
            (None, None) if others.is_empty() => {
                (Some(false), "is on the disk of every voter, so every leader has it.".into())
            }
            (None, None) if is_changing => (
                None,
                "was not lost in any run that was tried, but the voters are changing.".into(),
            ),
            (None, None) => {
                let others = names(others.iter().map(|it| it.node));
                (
                    Some(false),
                    format!(
                        "cannot be lost: {others} cannot win without it, even after other elections."
                    ),
                )
            }
        };
        let (assumed, script) = (now.assumptions(&all, true), script.unwrap_or_default());
        Finding { assumed, script, ..Finding::new(holds, format!("{name} {text}")) }
    }
}

/// Names the voters whose votes a candidate lacks.
fn describe_defeat(candidate: &Server, all: &[Server]) -> String {
    let (mut newer, mut absent) = (Vec::new(), Vec::new());
    for &(replica, node) in candidate.voter_sets.iter().flatten() {
        let nodes = match all.iter().find(|it| it.replica == replica) {
            Some(voter) if candidate.logs.iter().any(|it| voter.votes_for(it)) => continue,
            Some(_) => &mut newer,
            None => &mut absent,
        };
        nodes.extend(Some(node).filter(|it| !nodes.contains(it)));
    }
    let have = if newer.len() == 1 { "has a newer log" } else { "have newer logs" };
    let reasons =
        [(newer, have), (absent, "cannot vote")].into_iter().filter(|it| !it.0.is_empty());
    let reasons: Vec<_> =
        reasons.map(|(nodes, what)| format!("{} {what}", names(&nodes))).collect();
    format!("{} gets no majority: {}.", candidate.node, reasons.join(", and "))
}

impl Simulation {
    /// The logs of a cluster whose futures can be searched.
    ///
    /// # Errors
    /// Says that it has several shards, or a load.
    #[doc(hidden)]
    pub fn small_cluster_logs(&self) -> Result<Vec<StoredLog>, String> {
        self.check_small().map(|()| StoredLog::all(&self.cluster))
    }

    fn check_small(&self) -> Result<(), String> {
        match self.history.has_load || self.descriptors().len() > 1 {
            true => Err("The search needs a cluster with one shard and no load.".into()),
            false => Ok(()),
        }
    }

    fn compares_logs(&self) -> bool {
        self.options().plant != Some(Plant::VoteIgnoresLog)
    }

    fn down_nodes(&self) -> Vec<NodeId> {
        self.cluster
            .nodes
            .iter()
            .filter(|it| it.status() == NodeStatus::Down)
            .map(Node::id)
            .collect()
    }

    /// The terms of all entries in a log and in its snapshot.
    fn terms(&self, log: &StoredLog) -> Vec<u64> {
        (1..=log.last_index())
            .map(|it| self.history.entries.term_in(log, it).unwrap_or(0))
            .collect()
    }

    fn servers(&self, restarts: bool) -> Vec<Server> {
        let takes_part = |it: &&Node| {
            (restarts || it.status() != NodeStatus::Down) && !self.cluster.has_wrong_disk(it)
        };
        let server = |node: &Node| {
            let log = StoredLog::on(node)?;
            let flushed = StoredLog::read(node, &copy_of(node));
            let mut logs: Vec<_> =
                [&log].into_iter().chain(&flushed).map(|it| self.terms(it)).collect();
            logs.dedup();
            let of_entry = |entry: &Entry| match &entry.payload {
                EntryPayload::Membership(membership) => Some(membership.clone()),
                _ => None,
            };
            let newest = LogStore::new(node.disk().clone(), log.replica)
                .tail(usize::MAX, of_entry)
                .into_iter()
                .flatten()
                .next_back();
            let stored = || {
                Some(
                    rows::snapshot(node.disk(), log.replica)?
                        .meta
                        .last_membership
                        .membership()
                        .clone(),
                )
            };
            let voter_sets = newest.or_else(stored).map_or_else(Vec::new, |membership| {
                let located = |id: &_| Some((*id, membership.get_node(id)?.node));
                membership
                    .get_joint_config()
                    .iter()
                    .map(|set| set.iter().filter_map(located).collect())
                    .collect()
            });
            let (commit, compares_logs) = (usize::try_from(log.commit).ok()?, self.compares_logs());
            Some(Server {
                node: node.id(),
                replica: log.replica,
                logs,
                commit,
                compares_logs,
                voter_sets,
            })
        };
        self.cluster.nodes.iter().filter(takes_part).filter_map(server).collect()
    }

    /// Says where the futures differ from what would happen if nobody did anything; empty if they do not.
    fn assumptions(&self, all: &[Server], restarts: bool) -> String {
        let nodes = |is: &dyn Fn(&Node) -> bool| {
            self.cluster.nodes.iter().filter(|it| is(it)).map(Node::id).collect()
        };
        let unflushed = all.iter().filter(|it| it.logs.len() > 1).map(|it| it.node).collect();
        let about: [(Vec<NodeId>, [&str; 2]); 4] = [
            (self.facts().leaders, ["sends no more entries", "send no more entries"]),
            (
                self.down_nodes(),
                if restarts { ["can restart"; 2] } else { ["stays down", "stay down"] },
            ),
            (nodes(&|it| it.status() == NodeStatus::Paused), ["can resume"; 2]),
            (unflushed, ["can crash before its flush", "can crash before their flushes"]),
        ];
        let about = about.into_iter().filter(|it| !it.0.is_empty());
        let mut parts: Vec<_> = about
            .map(|(nodes, verbs)| {
                format!("that {} {}", names(&nodes), verbs[usize::from(nodes.len() > 1)])
            })
            .collect();
        parts.extend(
            (!self.cluster.wire.link_views().is_empty())
                .then(|| "that all links can work again".into()),
        );
        parts.extend(
            (!self.compares_logs())
                .then(|| "that voters compare no logs, because that rule is off".into()),
        );
        if parts.is_empty() {
            String::new()
        } else {
            format!("This assumes {}.", list(&parts, "and"))
        }
    }

    /// The candidate reaches all voters, or only one of the majorities.
    fn plans_to_win(&self, own: &Server, all: &[Server], restarts: bool) -> Vec<Plan> {
        let (candidate, others) = (own.node, all.iter().filter(|it| it.node != own.node));
        let crashed: Vec<NodeId> =
            others.clone().filter(|it| it.logs.len() > 1).map(|it| it.node).collect();
        let open = Plan {
            preparation: self.preparation(&crashed, restarts),
            cleaner: None,
            candidate,
            entry: None,
        };
        let others: Vec<NodeId> = others.filter(|it| it.is_voter()).map(|it| it.node).collect();
        let halves = (0..1_u32 << others.len())
            .filter(|it| it.count_ones() as usize == own.voter_sets[0].len() / 2);
        let with_wall = |reached: u32| {
            let group = others.iter().enumerate().filter(|it| reached >> it.0 & 1 == 1);
            let group: String = group.map(|it| format!(",{}", it.1)).collect();
            let mut plan = open.clone();
            plan.preparation.push(format!("separate groups={candidate}{group}"));
            plan
        };
        [open.clone()].into_iter().chain(halves.map(with_wall)).collect()
    }

    /// Each of the `others` tries to win, at once or after a holder whose log conflicts with that of another.
    fn plans_to_lose(
        &self,
        entry: (u64, u64),
        holders: &[&Server],
        others: &[&Server],
    ) -> Vec<Plan> {
        let crashed = holders.iter().chain(others).filter(|it| it.logs.len() > 1);
        let preparation = self.preparation(&crashed.map(|it| it.node).collect::<Vec<_>>(), true);
        let cleaners = holders
            .iter()
            .filter(|one| holders.iter().any(|it| conflict(&one.logs[0], &it.logs[0]).is_some()));
        let cleaners = [None].into_iter().chain(cleaners.map(|it| Some(it.node)));
        let plan = |cleaner, it: &Server| Plan {
            preparation: preparation.clone(),
            cleaner,
            candidate: it.node,
            entry: Some(entry),
        };
        cleaners.flat_map(|cleaner| others.iter().map(move |it| plan(cleaner, it))).collect()
    }
}

//! Drains and undrains nodes amid the faults. Once the faults have ended, each drain must get as far as it can.

use shardscope_sim::view::RoleView;
use shardscope_sim::{Command, NodeId};

use super::plan::RunPlan;
use super::rng::SwarmRng;
use super::run::Runner;
use super::targets::nodes;
use super::verdict::Verdict;

const SECOND_NS: u64 = 1_000_000_000;
/// The time limit for drains in a healed cluster. Placement may avoid a spare node for a minute.
const LIMIT_SECONDS: u64 = 100;
/// How long placement gets to count the undrained nodes again, one after the other.
const RETURN_NS: u64 = 6 * SECOND_NS;

impl RunPlan {
    pub(super) fn drain_nodes(&mut self, rng: &mut SwarmRng) {
        (self.drains, self.phases) = (true, false);
        self.options.shard_keys_max = rng.choose(&[0, 0, self.options.last_key / 3]);
    }
}

impl Runner {
    /// With a probability of one in `one_in`, draws a drain or its end. At most two nodes are out of service.
    pub(super) fn draw_drain(&mut self, one_in: u64) -> Option<Command> {
        if !self.plan.drains || !self.simulation.has_recovered() || !self.rng.chance(1, one_in) {
            return None;
        }
        let draining = self.draining();
        let all = if draining.len() < 2 {
            nodes(&self.simulation.view_with(false))
        } else {
            draining.clone()
        };
        let node = self.rng.choose(&all);
        Some(if draining.contains(&node) {
            Command::Undrain { node }
        } else {
            Command::Drain { node }
        })
    }

    fn draining(&self) -> Vec<NodeId> {
        self.simulation.scene_details().draining.into_iter().map(NodeId).collect()
    }

    /// Ends all faults, waits for the drains, and returns their nodes to service.
    pub(super) fn finish_drains(&mut self) -> Option<Verdict> {
        if !self.plan.drains {
            return None;
        }
        self.end_faults();
        for seconds in 1.. {
            if let Some(found) = self.advance(self.now_ns() + SECOND_NS) {
                return Some(found);
            }
            match self.unfinished_drain() {
                Some(text) if seconds >= LIMIT_SECONDS => return Some(Verdict::Liveness { text }),
                Some(_) => {}
                None => break,
            }
        }
        for node in self.draining() {
            self.submit(Command::Undrain { node });
        }
        self.advance(self.now_ns() + RETURN_NS)
    }

    /// The number of sites that have at least half of these voters.
    fn fatal_sites(&self, voters: &[u16]) -> usize {
        let sites = self.simulation.scene_details().sites;
        let held = |nodes: &[u16]| nodes.iter().filter(|node| voters.contains(node)).count();
        sites.iter().filter(|site| 2 * held(&site.nodes) >= voters.len()).count()
    }

    /// Judges by the replicas on the nodes, not by placement's records.
    fn unfinished_drain(&self) -> Option<String> {
        if !self.simulation.has_recovered() {
            return Some("placement or a node is still starting".into());
        }
        let (view, details) = (self.simulation.view_with(false), self.simulation.scene_details());
        let serves = |node: &u16| !details.draining.contains(node);
        let problem = |node: &u16| {
            let mut held =
                view.replicas.iter().filter(|r| r.node == *node && r.role != RoleView::Tombstone);
            let is_empty = held.clone().count() == 0
                && view.nodes[usize::from(*node) - 1].sleeping_replicas == 0;
            if is_empty != details.drained.contains(node) {
                return Some("is empty but not drained, or the reverse".to_owned());
            }
            held.find_map(|replica| {
                let shard = view.shards.iter().find(|shard| shard.id == replica.shard)?;
                let is_free = |id: &u16| !shard.voters.contains(id) && !shard.learners.contains(id);
                let is_as_good = |id: u16| {
                    let after: Vec<_> =
                        shard.voters.iter().map(|it| if it == node { id } else { *it }).collect();
                    self.fatal_sites(&after) <= self.fatal_sites(&shard.voters)
                };
                let has_spare = view
                    .nodes
                    .iter()
                    .any(|other| serves(&other.id) && is_free(&other.id) && is_as_good(other.id));
                let could_hand_over =
                    shard.leader == Some(*node) && shard.voters.iter().any(serves);
                (has_spare || could_hand_over)
                    .then(|| format!("still holds or leads {}", shard.name))
            })
        };
        details
            .draining
            .iter()
            .find_map(|node| Some(format!("n{node} {}: {}", problem(node)?, view.placement_note)))
    }
}

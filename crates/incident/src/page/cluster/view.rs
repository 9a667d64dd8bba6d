//! What the page draws of the recorded cluster.

use shardscope_engine::fault::{Effect, Health};
use shardscope_engine::group::{GroupState, Load};
use shardscope_engine::view::{Fault, LinkView, NodeView, SafetyView, View};
use shardscope_runtime::id::NodeId;

use super::{Cluster, Node};

/// The number of safety properties that recordings can check.
const PROPERTIES: u32 = 2;

impl Cluster<'_> {
    /// The faults that are active now.
    pub(crate) fn lasting(&self) -> impl Iterator<Item = &Fault> {
        self.lasting.iter().map(|at| &self.faults[*at].fault)
    }

    pub(crate) fn state(&self) -> GroupState {
        let leader = self.leader();
        let served = |node: &Node| {
            let (Some((_, first)), Some((_, last))) = (node.progress.first(), node.progress.last())
            else {
                return 0;
            };
            u32::try_from(last.saturating_sub(*first)).unwrap_or(u32::MAX)
        };
        let per_second = self.nodes.iter().find(|node| Some(node.id) == leader).map_or(0, served);
        let link = |(from, to)| LinkView { from, to, cut: true, ..LinkView::default() };
        let nodes = self.nodes.iter().map(|node| NodeView {
            name: match self
                .analysis
                .early_ends
                .iter()
                .any(|(of, at)| *of == node.id && *at < self.now)
            {
                true => format!("{}, no recording", node.name),
                false => node.name.clone(),
            },
            isolated: self.lasting().any(|fault| *fault == Fault::Isolation { node: node.id.0 }),
            ops_per_second: if Some(node.id) == leader { per_second } else { 0 },
            ..NodeView::new(node.id, node.status, node.starts)
        });
        let replica = |node: &Node| {
            let own = self.lasting().filter(|fault| fault.node() == Some(node.id));
            node.replica(Health::of(own).has(Effect::StopsApply))
        };
        let members = self.timeline.members(self.now).filter(|members| members.at <= self.now);
        let (voters, learners) =
            members.map_or((&[][..], &[][..]), |members| (&members.voters, &members.learners));
        let recorded = || {
            self.nodes
                .iter()
                .filter(|node| node.role.is_some() || node.last > 0 || voters.contains(&node.id))
        };
        let numbers = |nodes: &[NodeId]| nodes.iter().map(|node| node.0).collect();
        let violation = self.violation.clone();
        GroupState {
            nodes: nodes.collect(),
            replicas: recorded().map(replica).collect(),
            logs: recorded().map(Node::log).collect(),
            messages: self.in_flight.values().take(View::MESSAGES_MAX).cloned().collect(),
            messages_total: self.in_flight.len() as u64,
            links: self.lasting().flat_map(|fault| self.links_of(fault)).map(link).collect(),
            leader: leader.map(|node| node.0),
            voters: numbers(voters),
            learners: numbers(learners),
            is_joint: members.is_some_and(|members| members.sets.len() > 1),
            load: Load { per_second, ..Load::default() },
            safety: SafetyView {
                holds: violation.is_none(),
                properties: PROPERTIES,
                checks: self.analysis.checks.restarts.saturating_add(self.analysis.checks.entries),
                violation,
            },
            ..GroupState::default()
        }
    }
}

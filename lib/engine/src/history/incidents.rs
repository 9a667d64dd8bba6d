//! The faults of a run: what failed, whether the fault is still active, and which outages it is suspected of causing.
//!
//! This is a guess from times and nodes; only replays prove a cause. If an outage began with the loss of a leader, it
//! is attributed to the last earlier fault that can have caused it: one of the node that led these keys, or else of a
//! node with a replica. Otherwise it is attributed to all faults of its shard that were active when it began. If
//! several faults together leave a shard without a majority, it is attributed to all of them, even if the last one came
//! during the outage.

use std::collections::{BTreeSet, VecDeque};

use litemap::LiteMap;

use super::Availability;
use crate::event::{Event, EventKind, MergeStep, PlacementStep};
use crate::id::{NodeId, ShardId};
use crate::majority::has_majority;
use crate::runtime::Time;
use crate::traffic::{LinkFaults, Traffic};
use crate::view::{
    Effect, Fault, HANDOVER_MAX_NS, IncidentView, Interruption, OUTAGE_MIN_NS, Outage,
};
use shardscope_runtime::order::Order as _;

/// Beyond this many incidents, a new one replaces the oldest that has ended. Active ones are always kept, and the
/// report says how many were dropped.
const INCIDENTS_MAX: usize = 100;

/// How long after its end a fault can still cause an outage: a node that returns may ask for votes.
const AFTERMATH_NS: u64 = 5_000_000_000;

/// The last incidents, oldest first.
#[derive(Default)]
pub struct Incidents {
    last: VecDeque<Incident>,
    /// How many are no longer kept.
    pub(crate) omitted: u64,
    /// All nodes.
    nodes: BTreeSet<NodeId>,
    /// The nodes with a replica of each shard.
    copies: LiteMap<(ShardId, NodeId), ()>,
    /// The links that are slow, and those that lose, repeat or reorder messages. The incident of a link ends when the
    /// link is in neither set.
    slow: BTreeSet<Traffic>,
    lossy: BTreeSet<Traffic>,
    /// The left and the right shard of each merge whose freeze is ordered, and neither absorbed nor thawed.
    merges: Vec<(ShardId, ShardId)>,
}

struct Incident {
    what: String,
    fault: Fault,
    /// The links that it affects.
    links: Vec<Traffic>,
    at: Time,
    ended: Option<Time>,
    /// The shards with a replica on the affected nodes. The fault can stop only their writes.
    shards: Vec<ShardId>,
    /// Those of them that the fault left without a majority.
    stranded: Vec<ShardId>,
}

impl Incidents {
    /// Adds the next event.
    pub fn note(&mut self, event: &Event) {
        self.note_places(event);
        self.note_bad_links(event);
        self.note_merge(&event.kind);
        if let Some(fault) = Fault::of(&event.kind) {
            self.begin(fault, event);
            let stranded = self.stranded();
            if let Some(last) = self.last.back_mut() {
                last.stranded = stranded;
                // A frozen shard also waits for placement, and for its left neighbour.
                let hits_placement = last.fault.has(Effect::BlocksPlacement);
                for (left, right) in &self.merges {
                    if hits_placement || last.shards.contains(left) {
                        last.shards.push(*right);
                    }
                }
            }
        }
    }

    fn note_merge(&mut self, event: &EventKind) {
        let ended = match event {
            EventKind::PlacementStep {
                shard,
                step: PlacementStep::Merge { step: MergeStep::Freeze, other },
            } => {
                return self.merges.push((*other, *shard));
            }
            EventKind::MergeApplied { absorbed, .. } => absorbed.shard,
            EventKind::ShardThawed { descriptor, .. }
            | EventKind::ShardFenced { descriptor, .. } => descriptor.shard,
            _ => return,
        };
        self.merges.retain(|(_, right)| *right != ended);
    }

    /// Ends the incidents of the faults that this event ends, other than those of links.
    pub(super) fn end_faults(&mut self, event: &Event) {
        self.end(event.time, |fault| fault.is_ended_by(&event.kind));
    }

    /// Follows the nodes, the replicas, and the repairs of broken links.
    fn note_places(&mut self, event: &Event) {
        let at = event.time;
        match event.kind {
            EventKind::NodeStarted { node, .. } | EventKind::ProcessStarted { node } => {
                self.nodes.insert(node);
            }
            EventKind::LinkReleased { traffic } => self.heal(at, |link| *link == traffic),
            EventKind::LinkHealed { traffic } => {
                let is_whole = traffic.is_whole();
                self.heal(at, |link| *link == traffic || is_whole && traffic.includes(link));
            }
            EventKind::LinksHealed {} => self.heal(at, |_| true),
            EventKind::ReplicaStarted { node, shard, .. }
            | EventKind::RoleChanged { node, shard, .. } => {
                self.copies.insert((shard, node), ());
            }
            EventKind::ReplicaDestroyed { node, shard, .. } => {
                self.copies.remove(&(shard, node));
            }
            _ => {}
        }
    }

    /// Ends the faults of links that are neither slow nor lossy after this event.
    fn note_bad_links(&mut self, event: &Event) {
        let set = |links: &mut BTreeSet<Traffic>, link: Traffic, is_bad: bool| {
            _ = if is_bad { links.insert(link) } else { links.remove(&link) };
        };
        match event.kind {
            EventKind::LinkSlowed { from, to, by_ns } => {
                set(&mut self.slow, Traffic::between(from, to), by_ns > 0);
            }
            EventKind::LinkSpoiled { from, to, lossy } => {
                set(&mut self.lossy, Traffic::between(from, to), lossy != LinkFaults::default());
            }
            EventKind::LinkHealed { traffic } => {
                self.slow.remove(&traffic);
                self.lossy.remove(&traffic);
            }
            EventKind::LinksHealed {} => {
                self.slow.clear();
                self.lossy.clear();
            }
            _ => return,
        }
        for incident in &mut self.last {
            let Fault::SlowLink { from, to } = incident.fault else { continue };
            let link = Traffic::between(NodeId(from), NodeId(to));
            if !self.slow.contains(&link) && !self.lossy.contains(&link) {
                incident.ended.get_or_insert(event.time);
            }
        }
    }

    /// The shards that the last fault, together with other active ones, has left without a majority.
    fn stranded(&self) -> Vec<ShardId> {
        let Some(last) = self.last.back().filter(|last| last.fault.stops_node()) else {
            return Vec::new();
        };
        let is_stopped =
            |node: &NodeId| self.last.iter().any(|i| i.stops_at(last.at) && i.fault.is_at(*node));
        let is_stranded = |shard: &&ShardId| {
            let copies = || self.copies.keys().filter(|(of, _)| of == *shard).map(|(_, node)| node);
            !has_majority(copies(), |node| !is_stopped(node))
        };
        last.shards.iter().filter(is_stranded).copied().collect()
    }

    fn begin(&mut self, fault: Fault, event: &Event) {
        let link = event.kind.traffic();
        if let Some(last) = self.last.back_mut().filter(|last| last.at == event.time) {
            if let Some(link) = link.filter(|_| !last.links.is_empty()) {
                last.links.push(link);
                last.fault = link_fault(&last.links, &self.nodes);
                last.shards = shards_hit(&last.fault, &self.copies);
                last.what = last.describe(&event.kind);
                return;
            }
            // A lost disk takes its node down with it, which counts as one fault.
            let node = fault.node();
            if fault.has(Effect::LosesData)
                && Some(&last.fault) == node.map(|node| Fault::Crash { node: node.0 }).as_ref()
            {
                last.fault = fault;
                last.what = event.kind.to_string();
                return;
            }
        }
        // The same fault with other values replaces the earlier one.
        self.end(event.time, |earlier| *earlier == fault);
        // A lost disk explains missing data for the rest of the run.
        let is_over = |incident: &Incident| {
            incident.ended.is_some() && !incident.fault.has(Effect::LosesData)
        };
        if self.last.len() >= INCIDENTS_MAX
            && let Some(oldest) = self.last.iter().position(is_over)
        {
            self.last.remove(oldest);
            self.omitted += 1;
        }
        let links: Vec<Traffic> = link.into_iter().collect();
        let fault = if links.is_empty() { fault } else { link_fault(&links, &self.nodes) };
        let what = event.kind.to_string();
        let shards = shards_hit(&fault, &self.copies);
        let (at, ended, stranded) = (event.time, None, Vec::new());
        self.last.push_back(Incident { what, fault, links, at, ended, shards, stranded });
    }

    fn end(&mut self, at: Time, is_over: impl Fn(&Fault) -> bool) {
        for incident in self.last.iter_mut().filter(|i| i.links.is_empty() && is_over(&i.fault)) {
            incident.ended.get_or_insert(at);
        }
    }

    /// Ends the incidents whose links have all healed.
    fn heal(&mut self, at: Time, is_healed: impl Fn(&Traffic) -> bool) {
        for incident in self.last.iter_mut().filter(|i| i.ended.is_none() && !i.links.is_empty()) {
            // The fault keeps its list of links, because it is still the same fault.
            incident.links.retain(|link| !is_healed(link));
            if incident.links.is_empty() {
                incident.ended = Some(at);
            }
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.last.is_empty()
    }

    pub(super) fn with_effects(
        &self,
        all: &[Interruption],
        keys: &Availability,
    ) -> Vec<IncidentView> {
        self.attribute(all, &|key| keys.shard_of(key))
    }

    fn attribute(
        &self,
        all: &[Interruption],
        shard_of: &dyn Fn(u64) -> Option<u64>,
    ) -> Vec<IncidentView> {
        let mut caused: Vec<Vec<&Interruption>> = vec![Vec::new(); self.last.len()];
        for one in all.iter().filter(|one| one.is_failure()) {
            let shard = one.explanation.and_then(|state| state.shard).or(shard_of(one.first));
            let causes = self.causes(one, ShardId(shard.unwrap_or_default()));
            causes.into_iter().for_each(|cause| caused[cause].push(one));
        }
        self.last.iter().zip(caused).map(|(incident, caused)| incident.view(&caused)).collect()
    }

    /// The incidents that caused an outage.
    fn causes(&self, outage: &Interruption, shard: ShardId) -> Vec<usize> {
        let lasts = |(_, incident): &(usize, &Incident)| {
            incident.at.as_nanos() <= outage.from_ns + OUTAGE_MIN_NS
                && incident.ended.is_none_or(|ended| ended.as_nanos() > outage.from_ns)
                && incident.shards.contains(&shard)
        };
        let mut first = match outage.onset() {
            Some(state) => self.first_causes(&state),
            None => self.last.iter().enumerate().filter(lasts).map(|(i, _)| i).collect(),
        };
        let during = outage.from_ns..outage.to_ns.unwrap_or(u64::MAX);
        first.retain(|at| self.last[*at].at.as_nanos() < during.end);
        let strands = |(i, incident): &(usize, &Incident)| {
            let is_cause = first.contains(i) || during.contains(&incident.at.as_nanos());
            is_cause && incident.stranded.contains(&shard)
        };
        let stranded_at: Vec<Time> =
            self.last.iter().enumerate().filter(strands).map(|(_, i)| i.at).collect();
        let has_part = |(i, incident): &(usize, &Incident)| {
            let helps = |at: &Time| incident.stops_at(*at) && incident.shards.contains(&shard);
            first.contains(i) || stranded_at.iter().any(helps)
        };
        self.last.iter().enumerate().filter(has_part).map(|(i, _)| i).collect()
    }

    /// The incident that started an outage. There are several only if they happened at the same moment.
    fn first_causes(&self, outage: &Outage) -> Vec<usize> {
        let can_cause = |(_, incident): &(usize, &Incident)| incident.can_cause(outage);
        let mut possible: Vec<(usize, &Incident)> =
            self.last.iter().enumerate().filter(can_cause).collect();
        // A node deposes its leader because of a fault of its own, however many others came later.
        let hits_rival = |(_, one): &(usize, &Incident)| {
            outage.deposed_by.is_some_and(|node| one.fault.is_at(NodeId(node)))
        };
        if possible.iter().any(hits_rival) {
            possible.retain(hits_rival);
        }
        let last_at = possible.iter().map(|(_, incident)| incident.at).max();
        let last = possible.into_iter().filter(|(_, incident)| Some(incident.at) == last_at);
        let hits_leader = |(_, incident): &(usize, &Incident)| {
            outage.leader_before.is_some_and(|leader| incident.fault.is_at(NodeId(leader)))
        };
        let (leaders, others): (Vec<_>, Vec<_>) = last.partition(hits_leader);
        let causes = if leaders.is_empty() { others } else { leaders };
        causes.into_iter().map(|(i, _)| i).collect()
    }
}

impl Incident {
    /// The text of the event list for the first link, or for all links together.
    fn describe(&self, event: &EventKind) -> String {
        let verb = if matches!(event, EventKind::LinkHeld { .. }) { "held" } else { "cut" };
        match &self.fault {
            Fault::Isolation { node } => format!("all links of n{node} {verb}"),
            Fault::Links { links } => match &links[..] {
                [(a, b), (c, d)] if (a, b) == (d, c) => format!("links n{a} ↔ n{b} {verb}"),
                _ => format!("{} links {verb}", links.len()),
            },
            _ => self.what.clone(),
        }
    }

    /// Whether it stops a node at that time.
    fn stops_at(&self, at: Time) -> bool {
        self.fault.stops_node() && self.at <= at && self.ended.is_none_or(|ended| ended > at)
    }

    fn can_cause(&self, outage: &Outage) -> bool {
        let ended_ns = self.ended.map_or(u64::MAX, Time::as_nanos);
        // Only a fault that is active at the time can delay an ordered election, and a wrong clock cannot.
        let is_clock = self.fault.has(Effect::SkewsClock);
        if outage.ordered_ns.is_some_and(|ordered_ns| is_clock || ended_ns < ordered_ns) {
            return false;
        }
        // A split or a leader transfer pauses writes briefly. A fault during that pause turns it into an outage.
        let moment_ns = if outage.handover.is_some() { HANDOVER_MAX_NS } else { 0 };
        let until_ns = outage.from_ns + moment_ns;
        self.at.as_nanos() <= until_ns
            && !self.fault.has(Effect::BlocksClients)
            && outage.from_ns <= ended_ns.saturating_add(AFTERMATH_NS)
            && outage.shard.is_none_or(|shard| self.shards.contains(&ShardId(shard)))
    }

    /// `caused` are the outages that are attributed to this incident.
    fn view(&self, caused: &[&Interruption]) -> IncidentView {
        let at_ns = self.at.as_nanos();
        let is_over = !caused.is_empty() && caused.iter().all(|outage| outage.to_ns.is_some());
        let last = caused.iter().filter_map(|outage| outage.to_ns).max().filter(|_| is_over);
        let worst = Interruption::worst(caused.iter().copied(), 0).filter(|_| is_over);
        let states = caused.iter().filter_map(|outage| outage.explanation);
        let mut elected: Vec<u16> = states.clone().filter_map(|state| state.leader_after).collect();
        elected.order();
        elected.dedup();
        IncidentView {
            text: self.what.clone(),
            fault: self.fault.clone(),
            node: self.fault.node().map(|node| node.0),
            at_ns,
            ended_ns: self.ended.map(Time::as_nanos),
            affected_keys: caused.first().map(|outage| (outage.first, outage.last)),
            // With several shards, this comes from the outage whose length is shown.
            noticed_after_ns: states
                .filter(|state| worst.is_none_or(|worst| worst.touches(state.first, state.last)))
                .filter(|state| at_ns <= state.from_ns)
                .find_map(|state| state.campaign_ns?.checked_sub(at_ns)),
            recovered_after_ns: last.map(|ns| ns.saturating_sub(at_ns)),
            outage_ns: worst.map(|outage| outage.lasted_ns(0)),
            elected,
        }
    }
}

/// The shards whose writes a fault can stop.
fn shards_hit(fault: &Fault, copies: &LiteMap<(ShardId, NodeId), ()>) -> Vec<ShardId> {
    let has_copy = |shard: ShardId, node: NodeId| copies.contains_key(&(shard, node));
    let is_hit = |shard: ShardId, node: NodeId| match fault {
        // A link matters to a shard with replicas at both ends.
        Fault::Links { links } => {
            links.iter().any(|(from, to)| *from == node.0 && has_copy(shard, NodeId(*to)))
        }
        Fault::SlowLink { from, to } => *from == node.0 && has_copy(shard, NodeId(*to)),
        _ if fault.has(Effect::BlocksClients) => fault.node() == Some(node),
        _ => fault.is_at(node) && fault.shard().is_none_or(|only| only == shard),
    };
    let hit = copies.keys().filter(|(shard, node)| is_hit(*shard, *node));
    let mut shards: Vec<ShardId> = hit.map(|(shard, _)| *shard).collect();
    shards.dedup();
    shards
}

/// The fault for a set of broken links. It is an isolation if they are all the links of one node.
fn link_fault(links: &[Traffic], nodes: &BTreeSet<NodeId>) -> Fault {
    let is_broken = |from: NodeId, to: NodeId| links.contains(&Traffic::between(from, to));
    let is_alone = |node: &&NodeId| {
        let mut others = nodes.iter().filter(|other| other != node);
        nodes.len() > 2
            && others.all(|other| is_broken(**node, *other) && is_broken(*other, **node))
    };
    match nodes.iter().find(is_alone) {
        // Also if some of its links lead to nodes that have not started yet.
        Some(node) if links.iter().all(|link| [link.from, link.to].contains(node)) => {
            Fault::Isolation { node: node.0 }
        }
        _ => Fault::Links { links: links.iter().map(|link| (link.from.0, link.to.0)).collect() },
    }
}

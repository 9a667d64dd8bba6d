//! Builds the page's [`View`] from a snapshot of a cluster and its history, for the simulated one and for
//! real processes.

mod maps;
mod replicas;
mod sleeping_ranges;

use maps::{Truth, mark_outdated_replicas};
use replicas::{log_views, placement_row, replica_views};

use super::history::ClusterHistory;
use crate::checker::Violation;
use crate::cluster::Cluster;
use crate::phase::PhasePlan;
use crate::version::OPENRAFT_VERSION;
use crate::view::{
    Availability, CaptionView, ClientView, Handover, Interruption, KeySpaceView, LinkView,
    MessageView, NodeView, OriginView, PhaseView, ReplicaView, RoleView, SafetyView, ScenarioView,
    ShardView, Statement, TrafficView, View,
};
use shardscope_core::client::ClientStatus;
use shardscope_core::id::{ClientId, NodeId, ReplicaAddress, ShardId};
use shardscope_core::key::{Descriptor, KeyRange};
use shardscope_core::node::status;
use shardscope_core::raft::bootstrap::INITIAL_INDEX;
use shardscope_core::replica::{LogTail, ReplicaStatus};
use shardscope_core::runtime::{Time, nanos};
use shardscope_engine::statements::{Story, current_state, explanations, set_headline};

/// The state of a cluster at one moment.
pub struct ClusterSnapshot {
    /// The time, on the clock of the events.
    pub time: Time,
    /// Steps taken so far.
    pub steps: u64,
    /// Number of the last event.
    pub event_seq: u64,
    /// Digest of all events so far.
    pub digest: String,
    /// The seed in decimal.
    pub seed: String,
    /// All keys.
    pub key_space: KeyRange,
    /// Shortest and longest election timeout.
    pub election_timeout_ms: (u64, u64),
    /// All nodes, by id. [`ClusterHistory::view`] sets their field `guest`.
    pub nodes: Vec<NodeView>,
    /// All shards, by range.
    pub shards: Vec<Descriptor>,
    /// All live replicas.
    pub replicas: Vec<ReplicaStatus>,
    /// The replicas on the disks of nodes that are down.
    pub asleep: Vec<ReplicaView>,
    /// The replicas that were destroyed less than a second ago.
    pub destroyed: Vec<ReplicaAddress>,
    /// The ends of the logs; empty if the page does not show them.
    pub logs: Vec<LogTail>,
    /// The messages in flight, at most [`View::MESSAGES_MAX`].
    pub messages: Vec<MessageView>,
    /// Number of all messages in flight.
    pub messages_total: u64,
    /// The faults of links.
    pub links: Vec<LinkView>,
    /// The clients that are shown.
    pub clients: Vec<ClientSnapshot>,
    /// What placement is doing or waiting for, in a sentence.
    pub placement_note: String,
    /// Whether placement is down.
    pub placement_down: bool,
    /// The splits of hot shards that placement proposes, in a sentence each.
    pub proposals: Vec<String>,
    /// What was sent since the start, by kind.
    pub traffic: Vec<TrafficView>,
}

/// A client's status, and what only the cluster knows about it.
pub struct ClientSnapshot {
    /// The client's id in events.
    pub id: ClientId,
    /// The client's own status.
    pub client: ClientStatus,
    /// The position of its request in a node's queue; 0 while the request is served, `None` while it is in
    /// flight.
    pub queue_position: Option<u32>,
    /// The node next to the client, if any.
    pub home: Option<NodeId>,
}

/// The phases, captions and scenario of a view.
pub struct Narration {
    /// The state of the four phases.
    pub phase: PhaseView,
    /// The built-in scenario, if the run follows one.
    pub scenario: Option<ScenarioView>,
    /// The captions of the scenario or of the phases so far, oldest first.
    pub captions: Vec<CaptionView>,
}

/// The results of the checkers.
pub struct CheckerSummary(SafetyView);

impl CheckerSummary {
    /// From the number of comparisons of each property, and the first violation.
    #[must_use]
    pub fn new(compared: impl Iterator<Item = u64>, violation: Option<&Violation>) -> Self {
        let (properties, checks) = compared.fold((0, 0), |(n, sum), more| (n + 1, sum + more));
        Self(SafetyView::new(properties, checks, violation))
    }
}

impl ClusterHistory {
    /// The page's view.
    #[must_use]
    pub fn view(
        &self,
        snapshot: ClusterSnapshot,
        narration: Narration,
        summary: CheckerSummary,
    ) -> View {
        let running = narration.phase.running;
        let is_missing = |id: &NodeId| snapshot.nodes.iter().any(|it| it.id == id.0 && !it.is_up());
        let awaited = PhasePlan::nodes(running).filter(|_| running > 0).find(is_missing);
        self.view_with(snapshot, narration, awaited, summary, None)
    }

    /// The same with the facts that only a `simulated` cluster has. The running phase waits for the node `awaited`.
    pub(super) fn view_with(
        &self,
        mut snapshot: ClusterSnapshot,
        narration: Narration,
        awaited: Option<NodeId>,
        summary: CheckerSummary,
        simulated: Option<&Cluster>,
    ) -> View {
        snapshot.shards = self.all_shards(snapshot.shards);
        self.hide_absorbed(&mut snapshot);
        let sleeping = sleeping_ranges::summarize(&mut snapshot);
        let (now, shards, replicas) = (snapshot.time, &snapshot.shards, &snapshot.replicas);
        let is_up = |id: NodeId| snapshot.nodes.iter().any(|it| it.id == id.0 && it.is_up());
        let of = |shard| {
            let replicas = replicas.iter().map(|r| (r.address, r.raft.as_ref()));
            status::leader(replicas, shard, is_up)
        };
        let leaders: Vec<(ShardId, NodeId)> =
            shards.iter().filter_map(|d| Some((d.shard, of(d.shard)?))).collect();
        let leader = |shard: ShardId| leaders.iter().find(|(s, _)| *s == shard).map(|(_, n)| *n);
        let interruptions = self.interruptions(now);
        let shard_view = |d: &Descriptor| ShardView {
            stuck_snapshots: nodes_of(d, |node, shard| {
                simulated.is_some_and(|it| it.has_stuck_snapshot(node, shard))
            }),
            ..self.shard_view(d, leader(d.shard), &interruptions, now)
        };
        let mut view = View {
            time_ns: now.as_nanos(),
            steps: snapshot.steps,
            event_seq: snapshot.event_seq,
            openraft: OPENRAFT_VERSION.into(),
            phase: narration.phase,
            scenario: narration.scenario,
            captions: narration.captions,
            key_space: KeySpaceView {
                first: snapshot.key_space.start.0,
                last: snapshot.key_space.last().0,
                heat: self.load.buckets(now),
            },
            shards: shards.iter().map(shard_view).collect(),
            replicas: replica_views(&snapshot, &self.votes, simulated),
            placement: shards.iter().map(|d| placement_row(d, &snapshot)).collect(),
            sleeping_ranges: sleeping,
            digest: snapshot.digest,
            seed: snapshot.seed,
            messages: snapshot.messages,
            messages_total: snapshot.messages_total,
            links: snapshot.links,
            logs: log_views(snapshot.logs),
            placement_note: snapshot.placement_note,
            placement_down: snapshot.placement_down,
            proposals: snapshot.proposals,
            incidents: self.outages.incidents(now),
            traffic: snapshot.traffic,
            safety: summary.0,
            ..View::default()
        };
        view.nodes = snapshot.nodes;
        for node in &mut view.nodes {
            node.has_no_voter = is_guest(NodeId(node.id), &snapshot.replicas);
        }
        view.set_faults(self.outages.active_faults.iter());
        let client = |it: &ClientSnapshot| ClientView {
            routes: Truth(&view).of_client(&it.client.routes),
            ..self.client_view(it, now)
        };
        view.clients = snapshot.clients.iter().map(client).collect();
        view.placement_map =
            simulated.map_or_else(Vec::new, |it| Truth(&view).of_placement(&it.placement));
        mark_outdated_replicas(&mut view, &snapshot.shards, &self.ranges);
        mark_awaited_splits(&mut view);
        mark_starved_shards(&mut view, &snapshot.clients, &snapshot.shards);
        let story = self.story(&view, &interruptions, awaited);
        set_headline(&mut view, &self.outages, &interruptions, story);
        view.explanations = explanations(&view);
        view
    }

    fn story(&self, view: &View, interruptions: &[Interruption], awaited: Option<NodeId>) -> Story {
        Story {
            script_ended: self.script_ended,
            is_caption_outdated: self.is_caption_outdated(view, interruptions),
            awaited: awaited.map(|node| node.0),
        }
    }

    /// Whether the newest caption has ended a phase or a script, and the cluster has changed since.
    fn is_caption_outdated(&self, view: &View, interruptions: &[Interruption]) -> bool {
        let Some(CaptionView { phase, shown_ns: Some(ns), .. }) = view.captions.last() else {
            return false;
        };
        let told = Time::from_nanos(*ns);
        if *phase == 0 {
            return self.script_ended.is_some_and(|ended| self.moved > Some(ended.max(told)));
        }
        let is_serving = || matches!(current_state(view, interruptions), Statement::Leaders { .. });
        view.phase.completed >= *phase && (self.moved > Some(told) || !is_serving())
    }

    /// Removes the remaining replicas of shards that were absorbed in a merge, because the view has no row for them.
    fn hide_absorbed(&self, snapshot: &mut ClusterSnapshot) {
        let exists = |shard| !self.ranges.is_absorbed(shard);
        snapshot.replicas.retain(|replica| exists(replica.address.shard));
        snapshot.asleep.retain(|replica| exists(ShardId(replica.shard)));
        snapshot.destroyed.retain(|address| exists(address.shard));
        snapshot.logs.retain(|log| exists(log.address.shard));
    }

    fn shard_view(
        &self,
        d: &Descriptor,
        leader: Option<NodeId>,
        interruptions: &[Interruption],
        now: Time,
    ) -> ShardView {
        let latency = self.load.latency(d.range, now);
        let origin = self.origins.get(&d.shard).map(|(parent, index)| OriginView {
            parent: parent.0,
            index: *index,
            first: INITIAL_INDEX,
        });
        let availability = self.outages.shard_view(interruptions, d.range, now);
        let frozen = self.outages.availability.is_frozen(d.shard).then_some(Handover::Frozen);
        ShardView {
            id: d.shard.0,
            name: d.shard.to_string(),
            version: d.epoch.version,
            conf_ver: d.epoch.conf_ver,
            leader: leader.map(|n| n.0),
            voters: d.members.iter().filter(|m| m.voter).map(|m| m.node.0).collect(),
            learners: d.members.iter().filter(|m| !m.voter).map(|m| m.node.0).collect(),
            origin,
            ops_per_second: self.load.operations(d.range, now),
            latency_ns: latency.median_ns,
            latency_p99_ns: latency.p99_ns,
            hot: self.load.is_hot(d.range, now),
            is_joint: d.joint,
            handover: frozen.or(availability.handover),
            range_since_ns: self.ranges.since_ns(d.shard),
            former_ranges: self.ranges.former_in(d.range),
            ..availability
        }
    }

    /// A client without its routes.
    fn client_view(&self, client: &ClientSnapshot, now: Time) -> ClientView {
        let ClientSnapshot { id, client, queue_position, home } = client;
        let activity = &client.activity;
        let pending = activity.pending.map(|p| format!("{} {}", p.operation.verb(), p.key));
        ClientView {
            id: id.0,
            routes: Vec::new(),
            target: activity.asked_node.filter(|_| pending.is_some()).map(|node| node.0),
            queue_position: *queue_position,
            pending: pending.unwrap_or_default(),
            attempts: activity.attempts,
            last_error: activity.last_failure.map(|failed| failed.to_string()).unwrap_or_default(),
            last_route_update: activity.last_repair.as_ref().map_or_else(String::new, |(_, r)| {
                match r.from {
                    0 => format!("{} found at epoch {}", r.shard, r.to),
                    from if from == r.to => format!("new members or leader of {}", r.shard),
                    from => format!("from epoch {from} to {} at epoch {}", r.shard, r.to),
                }
            }),
            since_route_update_ns: activity.last_repair.map(|(at, _)| nanos(client.now.since(at))),
            home: home.map(|node| node.0),
            latency_ns: self.load.latency_of(&[*id], now).median_ns,
            ok: activity.ok,
            failed: activity.failed,
            unknown: activity.unknown,
        }
    }
}

/// Marks the empty replicas whose node still has their data in the shard that was split.
fn mark_awaited_splits(view: &mut View) {
    let is_empty = |replica: &ReplicaView| replica.role == RoleView::Uninitialized;
    let awaits = |replica: &ReplicaView| {
        let shard = view.shards.iter().find(|shard| shard.id == replica.shard)?;
        let parent = shard.origin?.parent;
        let whole = view.replicas.iter().find(|r| (r.shard, r.node) == (parent, replica.node))?;
        whole.range.filter(|(first, last)| *first <= shard.first && shard.last <= *last)
    };
    let waiting: Vec<u64> = view
        .replicas
        .iter()
        .filter(|replica| is_empty(replica) && awaits(replica).is_some())
        .map(|replica| replica.id)
        .collect();
    for replica in view.replicas.iter_mut().filter(|replica| waiting.contains(&replica.id)) {
        replica.awaits_split = true;
    }
}

/// The nodes of a shard's members that are `chosen`.
fn nodes_of(shard: &Descriptor, chosen: impl Fn(NodeId, ShardId) -> bool) -> Vec<u16> {
    shard.members.iter().filter(|m| chosen(m.node, shard.shard)).map(|m| m.node.0).collect()
}

/// Marks the shards that get no requests because all clients wait for another one.
fn mark_starved_shards(view: &mut View, clients: &[ClientSnapshot], shards: &[Descriptor]) {
    // A shard that serves its clients holds nobody up. They just have no use for the other ones.
    let is_stuck = |name: &String| {
        view.shards.iter().any(|it| {
            it.name == *name
                && (it.ops_per_second == 0 || it.availability != Availability::Writable)
        })
    };
    let awaited = awaited_shard(clients, shards).filter(is_stuck);
    for shard in view.shards.iter_mut().filter(|shard| shard.ops_per_second == 0) {
        shard.starved_by = awaited.clone().filter(|name| *name != shard.name);
    }
}

/// The shard for which all clients wait, if it is a single one.
fn awaited_shard(clients: &[ClientSnapshot], shards: &[Descriptor]) -> Option<String> {
    let awaited = clients.iter().map(|c| {
        let key = c.client.activity.pending?.key;
        shards.iter().find(|d| d.range.contains(key)).map(|d| d.shard)
    });
    let mut awaited: Vec<Option<ShardId>> = awaited.collect();
    awaited.dedup();
    match awaited[..] {
        [Some(shard)] => Some(shard.to_string()),
        _ => None,
    }
}

/// Whether a node holds replicas, and none of them is a voter.
fn is_guest(id: NodeId, replicas: &[ReplicaStatus]) -> bool {
    let mut here = replicas.iter().filter(|r| r.address.node == id).peekable();
    let votes = |r: &ReplicaStatus| {
        let member = r.descriptor.as_ref().and_then(|d| d.member_on(id));
        member.is_some_and(|m| m.voter)
    };
    here.peek().is_some() && !here.any(votes)
}

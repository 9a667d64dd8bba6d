//! What the page draws of an application that is a single raft group, without ranges of keys: a simulated one, or one
//! that was recorded.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::cluster::RunLog;
use crate::event::{EntryKind, Event, EventKind};
use crate::history::{OutageHistory, TrafficCounts, VoteCounts};
use crate::id::{NodeId, ShardId};
use crate::key::{Key, KeyRange};
use crate::runtime::{Time, nanos};
use crate::statements::{Story, add_own_captions, explanations, set_headline};
use crate::traffic::{Endpoint, MessageKind};
use crate::view::{
    ClientView, Interruption, KeySpaceView, LinkView, LogView, MessageView, NodeView, PlacementRow,
    ReplicaView, RoleView, SafetyView, ShardView, View,
};

/// Stands for everything that the application stores.
pub const ALL: KeyRange = KeyRange { start: Key(1), end: Key(2) };

/// The resolution of election timeouts and of a learner's progress on the page.
const STEP_PERMILLE: u64 = 20;
/// The resolution of the time since a leader's last message.
const HEARD_NS: u64 = 10_000_000;

/// The state of all nodes at one moment.
#[derive(Default)]
pub struct GroupState {
    /// All nodes.
    pub nodes: Vec<NodeView>,
    /// Their replicas.
    pub replicas: Vec<GroupReplica>,
    /// The ends of their logs.
    pub logs: Vec<LogView>,
    /// Messages in flight.
    pub messages: Vec<MessageView>,
    /// The total number of messages in flight.
    pub messages_total: u64,
    /// The faults of links.
    pub links: Vec<LinkView>,
    /// The leader with the highest term.
    pub leader: Option<u16>,
    /// The voters. During a membership change, these include both the old and the new ones.
    pub voters: Vec<u16>,
    /// The learners.
    pub learners: Vec<u16>,
    /// Whether the group is in a joint configuration.
    pub is_joint: bool,
    /// Shortest and longest election timeout, if they are known.
    pub election_timeout: (Duration, Duration),
    /// Throughput and latency in the last second.
    pub load: Load,
    /// The clients.
    pub clients: Vec<ClientView>,
    /// What the checkers have found.
    pub safety: SafetyView,
}

/// A replica's own state, without the fields that are derived from events.
pub struct GroupReplica {
    /// What the page draws.
    pub view: ReplicaView,
    /// For a leader: the time since a majority last confirmed it.
    pub since_quorum_ack: Option<Duration>,
}

/// Throughput and latency in the last second.
#[derive(Clone, Copy, Default)]
pub struct Load {
    /// The number of operations.
    pub per_second: u32,
    /// Their median latency.
    pub median_ns: u64,
    /// Their 99th percentile latency.
    pub p99_ns: u64,
}

/// The state of a group that is derived from its events.
pub struct GroupHistory {
    /// The write outages, and the faults that caused them.
    pub outages: OutageHistory,
    votes: VoteCounts,
    traffic: TrafficCounts,
    /// When each node last got a message from a leader.
    heard: BTreeMap<NodeId, Time>,
    /// The number of the last event that was read.
    seen: u64,
}

impl Default for GroupHistory {
    fn default() -> Self {
        Self {
            outages: OutageHistory::new(ALL, None),
            votes: VoteCounts::default(),
            traffic: TrafficCounts::default(),
            heard: BTreeMap::new(),
            seen: 0,
        }
    }
}

impl GroupHistory {
    /// Reads the events since the last call. `reaches_majority` tells whether the leader on a node can commit entries
    /// now.
    pub fn update(&mut self, log: &RunLog, reaches_majority: impl Fn(NodeId) -> bool) {
        log.trace().for_each_since(self.seen, |event| self.note(event));
        self.seen = log.trace().seq();
        let range = |node, _| reaches_majority(node).then_some(ALL);
        self.outages.update(log.time(), range);
    }

    fn note(&mut self, event: &Event) {
        self.outages.note(event);
        self.votes.note(event);
        self.traffic.note(event);
        match event.kind {
            EventKind::MessageDelivered {
                kind: MessageKind::Append | MessageKind::Heartbeat | MessageKind::Snapshot,
                reply: false,
                to: Endpoint::Node(to),
                ..
            } => _ = self.heard.insert(to, event.time),
            EventKind::Applied { kind: EntryKind::Membership, .. } => {
                self.outages.availability.invalidate();
            }
            _ => {}
        }
    }

    /// Builds the view that the page draws. `seed` and `openraft` identify the run and the version of OpenRaft.
    #[must_use]
    pub fn view(&self, log: &RunLog, seed: String, openraft: &str, state: GroupState) -> View {
        let (now, moment) = (log.time(), log.moment());
        let interruptions = self.outages.interruptions(now);
        let shard = self.shard(&state, &interruptions, now);
        let GroupState { election_timeout, replicas, .. } = state;
        let replicas = self.replicas(replicas, election_timeout, now);
        let cell = |node: &NodeView| {
            let replica = replicas.iter().find(|replica| replica.node == node.id);
            replica.map_or("–", |replica| letter(replica.role)).to_owned()
        };
        let cells = state.nodes.iter().map(cell).collect();
        let placement = PlacementRow { shard: shard.id, name: shard.name.clone(), cells };
        let mut view = View {
            time_ns: moment.time_ns,
            steps: moment.steps,
            event_seq: moment.event,
            digest: log.digest().to_string(),
            seed,
            openraft: openraft.into(),
            key_space: KeySpaceView { first: ALL.start.0, last: ALL.last().0, heat: Vec::new() },
            placement: vec![placement],
            nodes: state.nodes,
            shards: vec![shard],
            replicas,
            messages: state.messages,
            messages_total: state.messages_total,
            links: state.links,
            clients: state.clients,
            logs: state.logs,
            incidents: self.outages.incidents(now),
            traffic: self.traffic.views(),
            safety: state.safety,
            ..View::default()
        };
        view.set_faults(self.outages.active_faults.iter());
        let View { phase, scenario, captions, .. } = &mut view;
        add_own_captions(phase, scenario, captions, log.commands());
        set_headline(&mut view, &self.outages, &interruptions, Story::default());
        view.explanations = explanations(&view);
        view
    }

    fn shard(&self, state: &GroupState, interruptions: &[Interruption], now: Time) -> ShardView {
        let known = self.outages.shard_view(interruptions, ALL, now);
        ShardView {
            id: ShardId::GROUP.0,
            name: ShardId::GROUP.to_string(),
            leader: state.leader,
            voters: state.voters.clone(),
            learners: state.learners.clone(),
            ops_per_second: state.load.per_second,
            latency_ns: state.load.median_ns,
            latency_p99_ns: state.load.p99_ns,
            since_ns: known.since_ns / HEARD_NS * HEARD_NS,
            is_joint: state.is_joint,
            ..known
        }
    }

    /// Adds the fields that are derived from events: when each node heard from a leader, who answered a candidate, and
    /// how far a learner has caught up.
    fn replicas(
        &self,
        replicas: Vec<GroupReplica>,
        (low, high): (Duration, Duration),
        now: Time,
    ) -> Vec<ReplicaView> {
        let longest_log = replicas.iter().map(|replica| replica.view.last_log).max().unwrap_or(0);
        let complete = |GroupReplica { mut view, since_quorum_ack }: GroupReplica| {
            let node = NodeId(view.node);
            let heard = self.heard.get(&node).map(|at| now.since(*at));
            // A leader's lease is the longest election timeout. A follower waits for the lease, and then for its own
            // timeout.
            let (whole, passed) = match view.role {
                RoleView::Leader => (high, since_quorum_ack),
                RoleView::Follower | RoleView::Candidate => (high + low, heard),
                RoleView::Learner => {
                    view.catch_up_permille = permille(view.last_log, longest_log);
                    return view;
                }
                _ => return view,
            };
            view.leader_heard_ns = heard.map(|heard| nanos(heard) / HEARD_NS * HEARD_NS);
            view.votes_heard = self.votes.voters(node, ShardId::GROUP);
            if whole.is_zero() {
                return view;
            }
            let left = passed.map_or(Duration::ZERO, |passed| whole.saturating_sub(passed));
            view.election_left_permille = permille(nanos(left), nanos(whole));
            view
        };
        replicas.into_iter().map(complete).collect()
    }
}

/// Rounds up to [`STEP_PERMILLE`]. Smaller steps are invisible, and each would take space in the film of the run.
fn permille(part: u64, whole: u64) -> Option<u32> {
    let permille = (part.saturating_mul(1_000) / whole.max(1)).min(1_000);
    u32::try_from(permille.next_multiple_of(STEP_PERMILLE)).ok()
}

/// The letter of a role in the placement table.
fn letter(role: RoleView) -> &'static str {
    match role {
        RoleView::Leader => "L",
        RoleView::Follower => "F",
        RoleView::Candidate => "C",
        RoleView::Learner => "N",
        RoleView::Uninitialized | RoleView::Asleep | RoleView::Tombstone => "–",
    }
}

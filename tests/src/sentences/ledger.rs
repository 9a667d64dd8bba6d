//! Derives the state of a cluster from its events. It shares no code with the module that writes the page's sentences,
//! so that each can check the other.

use std::collections::{BTreeMap, BTreeSet};

use shardscope_sim::{
    ClientId, Endpoint, Epoch, Event, EventKind, ExternalPeer, MergeStep, MessageKind, NodeId,
    Operation, OperationOutcome, PlacementStep, ReplicaId, Role, ShardId, Time, Traffic,
};

use super::oracle::Oracle;

/// The state of a cluster, from its events.
#[derive(Default)]
pub(crate) struct Ledger {
    pub(crate) nodes: BTreeMap<u16, NodeFacts>,
    /// The links whose messages are lost.
    cut: BTreeSet<Traffic>,
    /// The links whose messages are held.
    held: BTreeSet<Traffic>,
    /// Role, term and id of each replica.
    roles: BTreeMap<(NodeId, ShardId), (Role, u64, ReplicaId)>,
    /// When a replica of each shard last stopped applying entries, or became its leader in that state.
    stuck_apply: BTreeMap<ShardId, Time>,
    /// The replicas that apply no entries.
    held_apply: BTreeSet<(NodeId, ShardId)>,
    /// The replicas that have been sent or offered a snapshot since they last installed one.
    sent_snapshot: BTreeSet<(NodeId, ShardId)>,
    /// When a command last started or ended a fault.
    disturbed: Time,
    pending: BTreeMap<ClientId, (Time, u64, bool)>,
    /// The operations that succeeded, in the order of their answers.
    pub(crate) answered: Vec<Answered>,
    /// The nodes that have lost their disk.
    pub(crate) emptied: BTreeSet<u16>,
    pub(crate) oracle: Oracle,
    /// The shards and versions that some replica has frozen, and that some replica has thawed.
    frozen: BTreeSet<(u64, u64)>,
    thawed: BTreeSet<(u64, u64)>,
    /// The right shard of each merge, and the time from the order to freeze it until the end of the merge.
    merges: Vec<(ShardId, Time, Time)>,
    /// The term of each entry that a replica has applied, by shard and index.
    applied: BTreeMap<(u64, u64), u64>,
    /// The index at which the newest write of each client took effect.
    written: BTreeMap<ClientId, u64>,
    /// That index for the last write whose answer has reached the first client.
    pub(crate) last_answered_index: Option<u64>,
    /// The newest epoch of each shard.
    epochs: BTreeMap<ShardId, Epoch>,
    /// When a shard got another range or membership.
    pub(crate) layout_changes_ns: Vec<u64>,
    /// When a node has won an election, or got more keys in a merge.
    pub(crate) wins_ns: Vec<(u16, u64)>,
    /// When phase 1 ended. It writes all keys in their order, which is not the usual load.
    pub(crate) filled: Time,
    pub(crate) first_split_ns: Option<u64>,
}

/// The faults of a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct NodeFacts {
    pub(crate) is_down: bool,
    pub(crate) is_paused: bool,
    pub(crate) has_full_disk: bool,
    pub(crate) has_stuck_disk: bool,
    pub(crate) is_hidden: bool,
}

/// A client's operation that succeeded.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Answered {
    pub(crate) client: ClientId,
    pub(crate) from: Time,
    pub(crate) to: Time,
    pub(crate) key: u64,
    pub(crate) is_write: bool,
    /// Whether a command started or ended a fault during the operation.
    pub(crate) is_disturbed: bool,
}

impl Ledger {
    /// Whether a merge was in progress at that time, so that a shard was frozen or about to be.
    pub(crate) fn awaited_placement(&self, at: Time) -> bool {
        self.merges.iter().any(|(_, from, to)| (*from..=*to).contains(&at))
    }

    fn note_merge(&mut self, event: &Event) {
        match event.kind {
            EventKind::ShardFrozen { shard, version, .. } => {
                _ = self.frozen.insert((shard.0, version));
            }
            EventKind::ShardThawed { descriptor: ref d, .. } => {
                _ = self.thawed.insert((d.shard.0, d.epoch.version - 1));
            }
            EventKind::PlacementStep {
                shard,
                step: PlacementStep::Merge { step: MergeStep::Freeze, .. },
            } => self.merges.push((shard, event.time, Time::MAX)),
            EventKind::MergeCompleted { right, .. } | EventKind::MergeCancelled { right, .. } => {
                for (_, _, to) in self.merges.iter_mut().filter(|merge| merge.0 == right) {
                    *to = event.time.min(*to);
                }
            }
            _ => {}
        }
    }

    fn note_snapshot(&mut self, kind: &EventKind) {
        match *kind {
            EventKind::ApplyHeld { node, shard, .. } => _ = self.held_apply.insert((node, shard)),
            EventKind::ApplyReleased { node, shard, .. }
            | EventKind::ReplicaStarted { node, shard, .. } => {
                self.held_apply.remove(&(node, shard));
            }
            EventKind::MessageDelivered {
                kind: MessageKind::Snapshot,
                reply: false,
                shard: Some(shard),
                to: Endpoint::Node(node),
                ..
            } => _ = self.sent_snapshot.insert((node, shard)),
            EventKind::SnapshotInstalled { node, shard, .. } => {
                self.sent_snapshot.remove(&(node, shard));
            }
            _ => {}
        }
    }

    fn note_entry(&mut self, event: &Event) {
        let descriptor = match event.kind {
            EventKind::Applied { shard, index, term, .. } => {
                self.applied.insert((shard.0, index), term);
                return;
            }
            EventKind::WriteApplied { client, index, fresh: true, .. } => {
                let newest = self.written.entry(client).or_default();
                *newest = index.max(*newest);
                return;
            }
            EventKind::Completed { client: client @ ClientId(1), .. } => {
                self.last_answered_index = self.written.get(&client).copied();
                return;
            }
            EventKind::MembershipApplied { ref descriptor, .. } => descriptor,
            EventKind::SplitApplied { ref parent, .. } => parent,
            _ => return,
        };
        if self.epochs.get(&descriptor.shard).is_none_or(|known| *known < descriptor.epoch) {
            self.epochs.insert(descriptor.shard, descriptor.epoch);
            self.layout_changes_ns.push(event.time.as_nanos());
        }
    }

    /// Whether an entry is committed, or never will be; `None` while that is open.
    pub(crate) fn is_committed(&self, shard: u64, index: u64, term: u64) -> Option<bool> {
        let (&(_, at), &applied) = self.applied.range((shard, 0)..=(shard, index)).next_back()?;
        // The terms in a log never decrease.
        (at == index || applied > term).then_some(applied == term)
    }

    /// The number and the median latency of the operations that succeeded in the second up to this time.
    pub(crate) fn performance_until(&self, end_ns: u64) -> (u64, u64) {
        let second = end_ns.saturating_sub(1_000_000_000)..=end_ns;
        let answered = self.answered.iter().filter(|it| second.contains(&it.to.as_nanos()));
        let mut took: Vec<u64> = answered.map(|it| it.to.as_nanos() - it.from.as_nanos()).collect();
        took.sort_unstable();
        let median = took.get(took.len().saturating_sub(1) / 2);
        (took.len() as u64, median.copied().unwrap_or(0))
    }

    /// The term and the node of the newest replica that believes it leads a shard.
    pub(crate) fn leader_of(&self, shard: u64) -> Option<(u64, u16)> {
        let leaders = self.roles.iter().filter(|(at, it)| (at.1.0, it.0) == (shard, Role::Leader));
        leaders.map(|((node, _), (_, term, _))| (*term, node.0)).max()
    }

    /// These nodes, for all shards.
    pub(crate) fn leaders(&self) -> BTreeSet<u16> {
        self.roles.keys().filter_map(|(_, shard)| Some(self.leader_of(shard.0)?.1)).collect()
    }

    /// Whether a replica applies no entries, and has not installed the last snapshot that it was sent.
    pub(crate) fn has_stuck_snapshot(&self, node: u16, shard: u64) -> bool {
        let replica = (NodeId(node), ShardId(shard));
        self.held_apply.contains(&replica) && self.sent_snapshot.contains(&replica)
    }

    pub(crate) fn is_frozen(&self, shard: u64) -> bool {
        self.frozen.difference(&self.thawed).any(|(frozen, _)| *frozen == shard)
    }

    pub(crate) fn note(&mut self, event: &Event) {
        self.oracle.note(event);
        self.note_merge(event);
        self.note_entry(event);
        self.note_snapshot(&event.kind);
        if is_disturbance(&event.kind) {
            self.disturbed = event.time;
        }
        match event.kind {
            EventKind::NodeStarted { node, .. } | EventKind::ProcessStarted { node } => {
                self.node(node).is_down = false;
            }
            EventKind::NodeCrashed { node, .. } | EventKind::ProcessEnded { node, .. } => {
                let facts = self.node(node);
                (facts.is_down, facts.is_paused) = (true, false);
                self.roles.retain(|(on, _), _| *on != node);
            }
            EventKind::NodePaused { node } => self.node(node).is_paused = true,
            EventKind::NodeResumed { node } => self.node(node).is_paused = false,
            EventKind::DiskFilled { node } => self.node(node).has_full_disk = true,
            EventKind::DiskLost { node } | EventKind::DiskRestored { node } => {
                self.emptied.insert(node.0);
            }
            EventKind::DiskFreed { node } => self.node(node).has_full_disk = false,
            EventKind::DiskHeld { node } | EventKind::StoreStuck { node } => {
                self.node(node).has_stuck_disk = true;
            }
            EventKind::DiskReleased { node } | EventKind::StoreReleased { node } => {
                self.node(node).has_stuck_disk = false;
            }
            EventKind::NodeCutOff { node, from: ExternalPeer::Clients } => {
                self.node(node).is_hidden = true;
            }
            EventKind::NodeReconnected { node, to: ExternalPeer::Clients } => {
                self.node(node).is_hidden = false;
            }
            EventKind::LinkCut { traffic } => _ = self.cut.insert(traffic),
            EventKind::LinkHeld { traffic } => _ = self.held.insert(traffic),
            EventKind::LinkReleased { traffic } => _ = self.held.remove(&traffic),
            // Only a command for the whole link heals its parts as well.
            EventKind::LinkHealed { traffic } => {
                let is_healed = |link: &Traffic| {
                    *link == traffic || traffic.is_whole() && traffic.includes(link)
                };
                self.cut.retain(|link| !is_healed(link));
                self.held.retain(|link| !is_healed(link));
            }
            EventKind::LinksHealed {} => {
                self.cut.clear();
                self.held.clear();
                self.nodes.values_mut().for_each(|node| node.is_hidden = false);
            }
            EventKind::RoleChanged { node, shard, role, term, replica } => {
                self.roles.insert((node, shard), (role, term, replica));
                self.wins_ns
                    .extend((role == Role::Leader).then_some((node.0, event.time.as_nanos())));
                if role == Role::Leader && self.held_apply.contains(&(node, shard)) {
                    self.stuck_apply.insert(shard, event.time);
                }
            }
            // A node can also destroy a replica that it never had, and keep its older one.
            EventKind::SteppedDown { node, shard, replica }
            | EventKind::ReplicaDestroyed { node, shard, replica, .. } => {
                self.roles.retain(|at, (.., id)| (*at, *id) != ((node, shard), replica));
            }
            EventKind::SplitProposed { .. } => {
                self.first_split_ns.get_or_insert(event.time.as_nanos());
            }
            EventKind::MergeApplied { node, .. } => {
                self.wins_ns.push((node.0, event.time.as_nanos()));
            }
            EventKind::PhaseCompleted { phase: 1 } => self.filled = event.time,
            EventKind::ApplyHeld { shard, .. } => _ = self.stuck_apply.insert(shard, event.time),
            EventKind::Invoked { client, key, ref operation, .. } => {
                let is_write = matches!(operation, Operation::Write(_));
                self.pending.insert(client, (event.time, key.0, is_write));
            }
            EventKind::Completed { client, outcome, .. } => {
                let Some((from, key, is_write)) = self.pending.remove(&client) else { return };
                if outcome == OperationOutcome::Ok {
                    let (to, is_disturbed) = (event.time, self.disturbed >= from);
                    self.answered.push(Answered { client, from, to, key, is_write, is_disturbed });
                }
            }
            _ => {}
        }
    }

    fn node(&mut self, node: NodeId) -> &mut NodeFacts {
        self.nodes.entry(node.0).or_default()
    }

    pub(crate) fn facts(&self, node: u16) -> NodeFacts {
        self.nodes.get(&node).copied().unwrap_or_default()
    }

    /// Whether no message passes between a node and all others.
    pub(crate) fn is_cut_off(&self, node: u16) -> bool {
        let mut others = self.nodes.keys().filter(|other| **other != node);
        let is_cut =
            |from: u16, to: u16| self.cut.contains(&Traffic::between(NodeId(from), NodeId(to)));
        others.all(|other| is_cut(node, *other) && is_cut(*other, node))
    }

    /// Whether messages of a shard are lost or held between two nodes, in one direction or the other.
    pub(crate) fn is_apart(&self, one: u16, other: u16, shard: u64) -> bool {
        self.stopped_between(one, other, shard).next().is_some()
    }

    /// Whether two nodes cannot exchange the votes of a shard.
    pub(crate) fn stops_votes(&self, one: u16, other: u16, shard: u64) -> bool {
        self.stopped_between(one, other, shard)
            .any(|link| matches!(link.kind, None | Some(MessageKind::PreVote | MessageKind::Vote)))
    }

    fn stopped_between(&self, one: u16, other: u16, shard: u64) -> impl Iterator<Item = &Traffic> {
        let (one, other) = (NodeId(one), NodeId(other));
        let is_between = move |link: &&Traffic| {
            let ends = (link.from, link.to);
            (ends == (one, other) || ends == (other, one))
                && link.shard.is_none_or(|only| only.0 == shard)
        };
        self.cut.iter().chain(&self.held).filter(is_between)
    }

    /// Whether a running node believes that it leads a shard.
    pub(crate) fn leads(&self, node: u16, shard: Option<u64>) -> bool {
        !self.facts(node).is_down
            && self.roles.iter().any(|((on, of), (role, ..))| {
                on.0 == node && *role == Role::Leader && shard.is_none_or(|shard| of.0 == shard)
            })
    }

    pub(crate) fn last_stuck_apply(&self, shard: u64) -> Option<Time> {
        self.stuck_apply.get(&ShardId(shard)).copied()
    }

    pub(crate) fn role(&self, node: u16, shard: u64) -> Option<(Role, u64)> {
        self.roles.get(&(NodeId(node), ShardId(shard))).map(|&(role, term, _)| (role, term))
    }
}

/// Whether the event starts or ends a fault.
fn is_disturbance(event: &EventKind) -> bool {
    matches!(
        event,
        EventKind::NodeStarted { .. }
            | EventKind::NodeCrashed { .. }
            | EventKind::NodePaused { .. }
            | EventKind::NodeResumed { .. }
            | EventKind::LinkCut { .. }
            | EventKind::LinkHeld { .. }
            | EventKind::LinkHealed { .. }
            | EventKind::LinkReleased { .. }
            | EventKind::MessageReleased { .. }
            | EventKind::LinksHealed {}
            | EventKind::DiskHeld { .. }
            | EventKind::DiskReleased { .. }
            | EventKind::DiskFilled { .. }
            | EventKind::DiskFreed { .. }
            | EventKind::DiskSlowed { .. }
            | EventKind::ClockSet { .. }
    )
}

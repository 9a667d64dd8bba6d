//! Follows what an election does to the old leader and to the logs, in a run that shows every entry.

use std::time::Duration;

use litemap::LiteMap;

use super::step::{Step, TakeoverStep};
use super::write_path::flushed_voters;
use crate::cluster::{Cluster, log_of};
use crate::course::stage::Mismatch;
use shardscope_core::event::{EntryKind, EventKind, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::majority::is_majority;
use shardscope_core::raft::types::{Entry, EntryPayload, LogId};
use shardscope_core::traffic::{Endpoint, MessageKind};

/// More entries than a run without load leaves uncommitted.
const ENTRIES_MAX: usize = 32;

#[derive(Default)]
pub(super) struct Takeovers {
    /// The term of each replica that believes it leads.
    leaders: LiteMap<(ShardId, NodeId), u64>,
    newcomer: Option<Newcomer>,
    /// The end of each log at the last append that its replica has sent or received.
    tails: LiteMap<(ShardId, NodeId), Vec<Entry>>,
    /// The term in which an overwritten entry was told last. Other followers lose theirs without a word.
    overwritten_in: u64,
    /// The last term whose leader was told to refuse a write.
    refused_in: u64,
    /// The last term in which a refusal was told: for a missing entry, and for one of another term.
    mismatched_in: [u64; 2],
    /// The last entry of an older term that has reached a majority.
    on_majority: Option<LogId>,
}

/// A new leader, until it has committed its first entry.
struct Newcomer {
    shard: ShardId,
    node: NodeId,
    /// Its first write of an older term that is not known to be committed, until a majority has it.
    old_entry: Option<Entry>,
}

impl Takeovers {
    /// `mismatch` is that of the call to which the event belongs.
    pub(super) fn note(
        &mut self,
        event: &EventKind,
        mismatch: Option<Mismatch>,
        cluster: &Cluster,
    ) -> Option<Step> {
        let step = match *event {
            EventKind::ReplicaStarted { node, shard, .. } => {
                let log = log_of(node, shard, cluster)?.tail(ENTRIES_MAX, Entry::clone);
                self.tails.entry((shard, node)).or_insert(log);
                return None;
            }
            EventKind::NodeCrashed { node, .. } => {
                self.leaders.retain(|at, _| at.1 != node);
                self.newcomer.take_if(|it| it.node == node);
                return None;
            }
            EventKind::SteppedDown { node, shard, .. } => {
                self.leaders.remove(&(shard, node));
                TakeoverStep::SteppedDown(node)
            }
            EventKind::RoleChanged { node, shard, role: Role::Leader, term, .. } => {
                self.leaders.insert((shard, node), term);
                self.newcomer = Some(Newcomer {
                    shard,
                    node,
                    old_entry: old_entry(node, shard, term, cluster),
                });
                return None;
            }
            EventKind::RoleChanged { node, shard, term, .. } => {
                self.leaders.remove(&(shard, node)).filter(|led| *led < term)?;
                TakeoverStep::Deposed(node, term)
            }
            EventKind::Applied { node, shard, index, term, kind: EntryKind::Blank, .. }
                if cluster.holds_timers() && self.leaders.get(&(shard, node)) == Some(&term) =>
            {
                self.newcomer.take_if(|it| (it.shard, it.node) == (shard, node))?;
                TakeoverStep::FirstCommit(node, index)
            }
            EventKind::MessageSent {
                kind: MessageKind::Append,
                shard: Some(shard),
                from: Endpoint::Node(node),
                ..
            } => self
                .overwritten(node, shard, cluster)
                .or_else(|| self.first_mismatch(mismatch?))
                .or_else(|| self.old_majority(shard, cluster))?,
            EventKind::MessageDelivered {
                kind: MessageKind::Append,
                shard: Some(shard),
                to: Endpoint::Node(node),
                ..
            } => self.overwritten(node, shard, cluster)?,
            EventKind::MessageDelivered {
                kind: MessageKind::Write,
                shard: Some(shard),
                to: Endpoint::Node(node),
                reply: false,
                ..
            } if cluster.holds_timers() => self.refusal(node, shard, cluster)?,
            _ => return None,
        };
        Some(Step::Takeover(event.shard()?, step))
    }

    fn first_mismatch(&mut self, mismatch: Mismatch) -> Option<TakeoverStep> {
        let told_in = &mut self.mismatched_in[usize::from(mismatch.has_other)];
        (std::mem::replace(told_in, mismatch.term) != mismatch.term)
            .then_some(TakeoverStep::Mismatch(mismatch))
    }

    /// The first write that reaches a leader after its lease has ended.
    fn refusal(&mut self, node: NodeId, shard: ShardId, cluster: &Cluster) -> Option<TakeoverStep> {
        let term = *self.leaders.get(&(shard, node))?;
        let lease = Duration::from_millis(cluster.options.election_timeout_ms.1);
        let has_ended = cluster.running_replica(node, shard)?.since_quorum_ack? >= lease;
        (has_ended && std::mem::replace(&mut self.refused_in, term) != term)
            .then_some(TakeoverStep::LeaseEnded(node))
    }

    /// Reads a log again, and returns the first entry that another one has replaced.
    fn overwritten(
        &mut self,
        node: NodeId,
        shard: ShardId,
        cluster: &Cluster,
    ) -> Option<TakeoverStep> {
        let now = log_of(node, shard, cluster)?.tail(ENTRIES_MAX, Entry::clone);
        let before = self.tails.entry((shard, node)).or_default();
        let is_replaced = |old: &Entry| {
            now.iter().any(|it| it.log_id.index == old.log_id.index && it.log_id != old.log_id)
        };
        let lost = before.iter().find(|it| is_replaced(it)).cloned();
        // A follower may cut its log a round trip before it gets the leader's entries.
        if lost.is_some() || now.len() >= before.len() {
            *before = now;
        }
        let (lost, term) = (lost?, cluster.running_replica(node, shard)?.raft?.term);
        let had_majority = self.on_majority == Some(lost.log_id);
        (std::mem::replace(&mut self.overwritten_in, term) < term)
            .then_some(TakeoverStep::Overwritten(node, lost, had_majority))
    }

    /// The situation of figure 8 in the Raft paper: a majority has an old entry, but not the leader's own.
    fn old_majority(&mut self, shard: ShardId, cluster: &Cluster) -> Option<TakeoverStep> {
        let Newcomer { node, old_entry, .. } =
            self.newcomer.as_mut().filter(|it| it.shard == shard)?;
        let term = *self.leaders.get(&(shard, *node))?;
        let log = log_of(*node, shard, cluster)?.tail(ENTRIES_MAX, Entry::clone);
        let own = log.iter().find(|it| it.log_id.leader_id.term == term)?;
        let majority = |entry| {
            flushed_voters(shard, entry, *node, cluster)
                .filter(|(flushed, voters)| is_majority(*flushed, *voters))
        };
        let (flushed, voters) =
            majority(old_entry.as_ref()?).filter(|_| majority(own).is_none())?;
        let entry = old_entry.take()?;
        self.on_majority = Some(entry.log_id);
        Some(TakeoverStep::OldEntry { entry, flushed, voters })
    }
}

/// A new leader's first write from an older term that no majority has yet.
fn old_entry(node: NodeId, shard: ShardId, term: u64, cluster: &Cluster) -> Option<Entry> {
    log_of(node, shard, cluster)?.tail(ENTRIES_MAX, Entry::clone).into_iter().find(|entry| {
        matches!(entry.payload, EntryPayload::Normal(_))
            && entry.log_id.leader_id.term < term
            && flushed_voters(shard, entry, node, cluster)
                .is_some_and(|(flushed, voters)| !is_majority(flushed, voters))
    })
}

//! The one line of words that a sentence adds to a replica.

use serde::Serialize;

use super::entries::content;
use super::past::Unflushed;
use super::{NoVote, Source, Subject, Wordings};
use crate::checker::display_value;
use crate::view::{ReplicaView, RoleView};
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::key::Key;
use shardscope_core::raft::types::{Part, ReplicaRows};
use shardscope_runtime::time_text::span;

/// A fact about a replica that its picture does not show.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Remark {
    /// The replica's id.
    pub replica: u64,
    /// The fact.
    pub words: Wordings,
    /// Whether something is broken.
    pub is_bad: bool,
    /// Whether it matters more than a timer that runs out.
    pub is_urgent: bool,
}

impl Source<'_> {
    pub(super) fn remark(&self, replica: &ReplicaView) -> Option<Remark> {
        let harm = self.harm(replica);
        let is_bad = harm.is_some();
        let vote = self.vote(replica);
        let is_urgent = is_bad || vote.is_some();
        let words = harm
            .or(vote)
            .or_else(|| self.of_lesson(replica))
            .or_else(|| self.of_subject(replica))?;
        Some(Remark { replica: replica.id, words: words.into(), is_bad, is_urgent })
    }

    /// How a replica has answered the candidate that is the subject.
    fn vote(&self, replica: &ReplicaView) -> Option<[String; 2]> {
        let (Subject::Votes(shard, candidate), voter) = (self.subject, NodeId(replica.node)) else {
            return None;
        };
        if shard.0 != replica.shard || replica.role != RoleView::Follower {
            return None;
        }
        if self.has_voted_for(candidate, replica) {
            return Some([format!("voted for {candidate}"), format!("for {candidate}")]);
        }
        let asker = self.replicas(shard).find(|it| it.node == candidate.0)?;
        let has_answered = asker.votes_heard.contains(&voter.0)
            || self.carriers.iter().any(|it| it.is_reply_of(voter));
        let why = match self.past {
            Some(past) => past.refusal(voter, candidate, asker.term),
            None => {
                NoVote::of(voter, candidate, shard, self.cluster, None).filter(|_| has_answered)
            }
        };
        // It is a follower now.
        let [_, long, short] = why.filter(|it| *it != NoVote::Leads)?.words();
        Some([format!("no: {long}"), short])
    }

    fn of_subject(&self, replica: &ReplicaView) -> Option<[String; 2]> {
        let node = &self.cluster.nodes[usize::from(replica.node) - 1];
        let is_of_shard = self.subject.shard().is_some_and(|it| it.0 == replica.shard);
        match self.subject {
            Subject::Voters(_) if is_of_shard && replica.role == RoleView::Learner => {
                Some(["has no vote".into(), "no vote".into()])
            }
            Subject::Clocks(_) => {
                let offset_ns = self.view.nodes[usize::from(replica.node) - 1].clock_offset_ns?;
                let (size, way) = (
                    span(offset_ns.unsigned_abs()),
                    if offset_ns > 0 { "ahead" } else { "behind" },
                );
                (offset_ns.unsigned_abs() > self.cluster.options.clock_offset_ns)
                    .then(|| [format!("clock {size} {way}"), format!("{size} off")])
            }
            Subject::Key(key) if self.past.is_none() && holds(replica, key) => {
                let (_, state) =
                    node.shard_states().into_iter().find(|(id, _)| id.0 == replica.id)?;
                let value = display_value(state.data.get(&key).map(|stored| stored.value));
                Some([format!("key {key} = {value}"), format!("= {value}")])
            }
            _ => None,
        }
    }

    /// What the missing rule of a lesson has broken.
    fn harm(&self, replica: &ReplicaView) -> Option<[String; 2]> {
        let node = &self.cluster.nodes[usize::from(replica.node) - 1];
        match &self.past?.nodes.get(&node.id())?.lost {
            Some(Unflushed::Replica(shard)) => {
                Some([format!("{shard} was never saved"), format!("{shard} lost")])
            }
            Some(Unflushed::Entry(entry)) => {
                let words = content(entry).swap_remove(1);
                Some([format!("crash lost {words}"), "entry lost".into()])
            }
            None if self.view.replicas.iter().any(|it| is_rival(replica, it)) => {
                Some([format!("two leaders in term {}", replica.term), "2 leaders".into()])
            }
            None => {
                let (_, state) =
                    node.shard_states().into_iter().find(|(id, _)| id.0 == replica.id)?;
                let stray = state.data.iter().map(|it| it.0).find(|key| !holds(replica, *key))?;
                Some([format!("key {stray}: wrong shard"), "wrong shard".into()])
            }
        }
    }

    fn of_lesson(&self, replica: &ReplicaView) -> Option<[String; 2]> {
        let past = self.past?.nodes.get(&NodeId(replica.node))?;
        let disk = self.cluster.nodes[usize::from(replica.node) - 1].disk();
        let row = ReplicaId(replica.id).row(Part::Snapshot);
        Some(match past.deposed_by.filter(|term| *term == replica.term) {
            _ if replica.apply_held => ["slow to apply".into(), "slow".into()],
            _ if !disk.has_flushed(&(row..=row)) => ["not on disk yet".into(), "in memory".into()],
            _ if past.campaigns > 1 => [
                format!("{} failed elections", past.campaigns),
                format!("{} tries", past.campaigns),
            ],
            Some(term) => [format!("deposed by term {term}"), "deposed".into()],
            None => return self.stored_vote(replica).or_else(|| self.timeout(replica)),
        })
    }

    /// Whom a follower without a leader has voted for in its term.
    fn stored_vote(&self, replica: &ReplicaView) -> Option<[String; 2]> {
        let others = self
            .replicas(ShardId(replica.shard))
            .filter(|it| it.id != replica.id && it.term == replica.term);
        let chosen =
            others.map(|it| NodeId(it.node)).find(|node| self.has_voted_for(*node, replica))?;
        (replica.role == RoleView::Follower && replica.leader.is_none())
            .then(|| [format!("voted for {chosen}"), format!("for {chosen}")])
    }

    /// After its leader's crash, when a follower will time out, counted from the last heartbeat.
    fn timeout(&self, replica: &ReplicaView) -> Option<[String; 2]> {
        let has_leader = self
            .replicas(ShardId(replica.shard))
            .any(|it| it.role != RoleView::Follower && it.role != RoleView::Asleep);
        let drawn_ms =
            self.cluster.drawn_timeout_ms(NodeId(replica.node), ReplicaId(replica.id))?;
        let time = span((self.cluster.options.election_timeout_ms.1 + drawn_ms) * 1_000_000);
        (replica.role == RoleView::Follower && !has_leader && !self.cluster.holds_timers())
            .then(|| [format!("timeout: {time}"), time])
    }
}

fn holds(replica: &ReplicaView, key: Key) -> bool {
    replica.range.is_some_and(|(first, last)| (first..=last).contains(&key.0))
}

fn is_rival(one: &ReplicaView, other: &ReplicaView) -> bool {
    let lead = |it: &ReplicaView| (it.role == RoleView::Leader).then_some((it.shard, it.term));
    one.id != other.id && lead(one).is_some() && lead(one) == lead(other)
}

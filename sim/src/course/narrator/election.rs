//! Follows an election, from the followers' timeouts to the winner.

use std::time::Duration;

use super::nodes::Nodes;
use super::step::{ElectionStep, Step};
use crate::cluster::Cluster;
use crate::course::run_history::{SplitVote, passes_votes, voters_of};
use crate::course::stage::{NoVote, Past};
use crate::observer::ClusterHistory;
use shardscope_core::event::{EventKind, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::majority::is_majority;
use shardscope_core::node::NodeStatus;
use shardscope_core::placement::Layout;
use shardscope_core::runtime::Time;
use shardscope_core::traffic::{Endpoint, MessageKind};

/// The interval at which followers are checked for missing heartbeats.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// Maximum number of unavailable shards that one check looks at. A crash can affect hundreds.
const CHECKED_SHARDS_MAX: usize = 4;
/// An election that keeps failing is told only up to this many steps, and then its end.
const STEPS_MAX: usize = 12;
/// An ordered election takes a few round trips. After this time, it has failed.
const ORDERED_MAX: Duration = Duration::from_millis(500);
/// If it has deposed the leader, its result is the election that follows, which takes less than this.
const AFTERMATH_MAX: Duration = Duration::from_secs(6);

#[derive(Default)]
pub(super) struct Elections {
    followed: Option<Election>,
    /// The campaign that a command has started, until its result is told.
    ordered: Option<(ShardId, NodeId, Time)>,
    next_check: Time,
    /// When the last election began to be followed. The other shards that lacked a leader then are not told.
    last_began: Time,
}

struct Election {
    shard: ShardId,
    told: Vec<ElectionStep>,
}

impl Elections {
    pub(super) fn is_under_way(&self) -> bool {
        self.followed.is_some()
    }

    pub(super) fn is_ordered(&self) -> bool {
        self.ordered.is_some()
    }

    pub(super) fn note(
        &mut self,
        event: &EventKind,
        split_vote: Option<&SplitVote>,
        cluster: &Cluster,
        past: Option<&Past>,
    ) -> Option<Step> {
        if let EventKind::ElectionForced { shard, node, .. } = *event {
            self.follow(shard, cluster.runtime.now());
            self.ordered = Some((shard, node, self.last_began));
        }
        let election = self.followed.as_mut().filter(|it| event.shard() == Some(it.shard))?;
        let split_vote =
            split_vote.map(|it| ElectionStep::SplitVote(Nodes::of(&it.candidates), it.term));
        let shard = election.shard;
        let step = split_vote.or_else(|| step_of(event, shard, cluster, past))?;
        match step {
            ElectionStep::Won(_) => (self.followed, self.ordered) = (None, None),
            _ if election.told.len() == STEPS_MAX
                || election.told.iter().any(|it| repeats(&step, it)) =>
            {
                return None;
            }
            ElectionStep::SplitVote(..) => {
                self.ordered = None;
                election.told.push(step.clone());
            }
            _ => election.told.push(step.clone()),
        }
        Some(Step::Election(shard, step))
    }

    pub(super) fn update(&mut self, cluster: &Cluster, history: &ClusterHistory) -> Option<Step> {
        let now = cluster.runtime.now();
        if now < self.next_check || self.ordered.is_some_and(|(.., at)| now < at + ORDERED_MAX) {
            return None;
        }
        self.next_check = now + CHECK_INTERVAL;
        let leaderless = history.leaderless_shards();
        let has_leader = |shard| leaderless.iter().all(|(other, _)| *other != shard);
        // The old leader may be back.
        self.followed.take_if(|it| has_leader(it.shard));
        let failed = self.ordered.take_if(|(shard, _, at)| {
            has_leader(*shard) || cluster.holds_timers() || *at + AFTERMATH_MAX <= now
        });
        if let Some((shard, node, _)) = failed {
            return Some(Step::Election(
                shard,
                ElectionStep::NotWon {
                    node,
                    is_held: cluster.holds_timers() && !has_leader(shard),
                },
            ));
        }
        let silence = 2 * Duration::from_millis(cluster.options.heartbeat_ms);
        let (shard, step) = leaderless
            .into_iter()
            .filter(|(_, since)| self.last_began <= *since && *since + silence <= now)
            .take(CHECKED_SHARDS_MAX)
            .find_map(|(shard, _)| {
                let step =
                    if cluster.holds_timers() { ElectionStep::Held } else { ElectionStep::Silence };
                let silent = silent_majority(shard, silence, cluster).map(step);
                Some((
                    shard,
                    silent.or_else(|| lost_half(shard, cluster).map(ElectionStep::HalfLost))?,
                ))
            })?;
        self.follow(shard, now);
        Some(Step::Election(shard, step))
    }

    fn follow(&mut self, shard: ShardId, now: Time) {
        self.followed = Some(Election { shard, told: Vec::new() });
        self.last_began = now;
    }
}

/// Whether a step says nothing new. Of the votes that a candidate gets, or is refused for one reason, one is told.
fn repeats(step: &ElectionStep, told: &ElectionStep) -> bool {
    match (step, told) {
        (
            ElectionStep::Vote { candidate, refusal, .. },
            ElectionStep::Vote { candidate: same, refusal: reason, .. },
        ) => (candidate, refusal) == (same, reason),
        _ => step == told,
    }
}

fn step_of(
    event: &EventKind,
    shard: ShardId,
    cluster: &Cluster,
    past: Option<&Past>,
) -> Option<ElectionStep> {
    let (kind, is_reply, from, to) = match *event {
        EventKind::RoleChanged { node, role: Role::Leader, .. } => {
            return Some(ElectionStep::Won(node));
        }
        EventKind::MessageSent {
            kind: kind @ (MessageKind::PreVote | MessageKind::Vote),
            reply,
            from: Endpoint::Node(from),
            to: Endpoint::Node(to),
            ..
        } if passes_votes(from, to, shard, cluster) || !reply && cluster.holds_timers() => {
            (kind, reply, from, to)
        }
        _ => return None,
    };
    if kind == MessageKind::PreVote {
        return (!is_reply).then_some(ElectionStep::PreVote(from));
    }
    let candidate = cluster.running_replica(if is_reply { to } else { from }, shard)?;
    let term = candidate.raft.filter(|raft| raft.role == Role::Candidate)?.term;
    if !is_reply {
        return Some(ElectionStep::Campaign { node: from, term });
    }
    let refusal = NoVote::of(from, to, shard, cluster, past);
    // This can be the answer to an earlier request, while the vote is not on disk yet.
    (refusal.is_some() || past.is_none_or(|it| it.has_granted(from, to, term)))
        .then_some(ElectionStep::Vote { voter: from, candidate: to, refusal })
}

/// The followers that have heard from no leader for `silence`, if they reach each other and are a majority.
fn silent_majority(shard: ShardId, silence: Duration, cluster: &Cluster) -> Option<Nodes> {
    let replicas =
        cluster.nodes.iter().filter_map(|node| cluster.running_replica(node.id(), shard));
    let silent: Vec<_> = replicas
        .filter(|r| !r.is_asleep && r.raft.as_ref().is_some_and(|it| it.role == Role::Follower))
        .filter(|r| r.since_leader_message.is_none_or(|since| since >= silence))
        .collect();
    silent.iter().find_map(|replica| {
        let voters = replica.descriptor.is_some().then(|| voters_of(replica))?;
        let own = replica.address.node;
        let is_reached = |node: &NodeId| {
            passes_votes(own, *node, shard, cluster) && passes_votes(*node, own, shard, cluster)
        };
        let reached: Nodes = silent.iter().map(|r| r.address.node).filter(is_reached).collect();
        is_majority(reached.len(), voters).then_some(reached)
    })
}

/// If a shard has two voters, the one that is down.
fn lost_half(shard: ShardId, cluster: &Cluster) -> Option<NodeId> {
    let known = cluster.nodes.iter().filter_map(|node| node.replica_status(shard)?.descriptor);
    let [first, second] = Layout::of(&known.max_by_key(|it| it.epoch)?).voters[..] else {
        return None;
    };
    let is_down = |node| cluster.node(node).is_ok_and(|it| it.status() == NodeStatus::Down);
    (is_down(first) != is_down(second)).then_some(if is_down(first) { first } else { second })
}

//! Judges one shard by what its nodes say.

use std::time::Duration;

use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Descriptor, Member};
use shardscope_core::majority::{is_majority, majority_of};
use shardscope_core::replica::ReplicaStatus;

use super::{Answer, Answers};
use crate::frame::MOVABLE_KEYS_MAX;
use crate::frame::inspection::Inspection;
use crate::node::ELECTION_TIMEOUT_MS;

/// After this time without contact, a leader has lost its quorum, or a follower its leader.
const SILENCE_MAX: Duration = Duration::from_millis(ELECTION_TIMEOUT_MS.1);

pub(crate) struct ShardHealth {
    pub(crate) descriptor: Descriptor,
    pub(crate) leader: Option<NodeId>,
    /// The number of keys on its leader.
    pub(crate) keys: Option<u64>,
    /// Why the shard cannot be written.
    pub(crate) obstacle: Option<String>,
    /// For each member, how many of its leader's entries it has not confirmed.
    pub(crate) lags: Vec<Option<u64>>,
    /// For each member, what is wrong with it.
    pub(crate) faults: Vec<Option<String>>,
    /// Whether a majority of its voters work.
    pub(super) has_majority: bool,
    /// The end of its leader's log.
    pub(super) last_log: u64,
}

impl ShardHealth {
    pub(super) fn of(descriptor: Descriptor, answers: &Answers) -> Self {
        let Descriptor { shard, members, .. } = &descriptor;
        let running = |member: &Member| match answers.get(&member.node)? {
            Answer::Report(it) => {
                it.replicas.iter().find(|it| it.address.replica == member.replica)
            }
            _ => None,
        };
        let term = |replica: &&ReplicaStatus| replica.raft.as_ref().map(|raft| raft.term);
        let leader = members.iter().filter_map(running).filter(|it| it.leads()).max_by_key(term);
        let fault = |member: &Member| {
            fault_of(*member, *shard, answers.get(&member.node), running(member), leader)
        };
        let faults: Vec<_> = members.iter().map(fault).collect();
        let voters = members.iter().filter(|member| member.voter).count();
        let working =
            members.iter().zip(&faults).filter(|(it, fault)| it.voter && fault.is_none()).count();
        let is_frozen = |node| matches!(answers.get(&node), Some(Answer::Report(it)) if it.frozen.contains(shard));
        let obstacle = match leader {
            _ if (voters, working) == (1, 0) => Some("its only voter is unavailable".into()),
            _ if !is_majority(working, voters) => Some(format!(
                "it needs {} of its {voters} voters, and has {working}",
                majority_of(voters)
            )),
            None => Some("it has no leader".into()),
            Some(it) if it.descriptor.as_ref().is_some_and(|own| own.range != descriptor.range) => {
                Some("its leader has not applied its last split or merge".into())
            }
            Some(it) if is_frozen(it.address.node) => Some("it is frozen for a merge".into()),
            Some(it) => (voters > 1 && !it.is_asleep && !is_recent(it.since_quorum_ack))
                .then(|| "no majority answers its leader".into()),
        };
        let lag = |member: &Member| {
            let (raft, own) = (leader?.raft.as_ref()?, running(member)?.raft.as_ref()?);
            let matched = raft.matched.iter().find(|(replica, _)| *replica == member.replica);
            Some(raft.last_log.saturating_sub(matched.map_or(own.last_log, |(_, index)| *index)))
        };
        let lags = members.iter().map(lag).collect();
        let keys = leader.map(|it| it.keys);
        let last_log = leader.and_then(|it| it.raft.as_ref()).map_or(0, |raft| raft.last_log);
        let leader = leader.map(|it| it.address.node);
        Self {
            descriptor,
            leader,
            keys,
            obstacle,
            lags,
            faults,
            has_majority: is_majority(working, voters),
            last_log,
        }
    }

    /// Whether the shard is writable and all its members are healthy, except those on the `absent` nodes.
    pub(crate) fn is_settled(&self, absent: &[NodeId]) -> bool {
        let mut members = self.descriptor.members.iter().zip(&self.faults);
        self.obstacle.is_none()
            && members.all(|(member, fault)| fault.is_none() || absent.contains(&member.node))
    }

    /// A sentence for each voter that works, but has not confirmed the entries up to `index`.
    pub(super) fn voters_behind(&self, index: u64) -> impl Iterator<Item = String> {
        let Descriptor { shard, members, .. } = &self.descriptor;
        members.iter().zip(&self.lags).zip(&self.faults).filter_map(
            move |((member, lag), fault)| {
                let is_behind = self.last_log - (*lag)? < index.min(self.last_log);
                (member.voter && fault.is_none() && is_behind)
                    .then(|| format!("{} has not caught up with {shard}", member.node))
            },
        )
    }

    pub(super) fn problems(&self, wanted_voters: usize) -> impl Iterator<Item = String> {
        let Descriptor { shard: name, members, joint, .. } = &self.descriptor;
        let voters = members.iter().filter(|member| member.voter).count();
        let membership = if *joint {
            Some(format!("{name} is changing its voters"))
        } else {
            (voters < wanted_voters)
                .then(|| format!("{name} has only {voters} of its {wanted_voters} voters"))
        };
        let too_many = self.keys.filter(|keys| *keys > MOVABLE_KEYS_MAX);
        let size = too_many.map(|keys| {
            format!("{name} has {keys} keys, and may be too large to get new replicas: split it")
        });
        self.obstacle
            .iter()
            .map(move |why| format!("{name} cannot be written: {why}"))
            .chain(membership)
            .chain(size)
    }
}

fn is_recent(since: Option<Duration>) -> bool {
    since.is_some_and(|since| since <= SILENCE_MAX)
}

/// What is wrong with a member, as a sentence.
fn fault_of(
    member: Member,
    shard: ShardId,
    answer: Option<&Answer>,
    replica: Option<&ReplicaStatus>,
    leader: Option<&ReplicaStatus>,
) -> Option<String> {
    let is_predecessor = |it: &ReplicaStatus| {
        it.address.shard == shard && it.address.replica < member.replica && it.descriptor.is_some()
    };
    let what = match (answer, replica.filter(|it| it.descriptor.is_some())) {
        (None, _) => "does not respond".into(),
        (Some(Answer::Report(Inspection { obstacle: Some(why), .. })), _) => {
            return Some(why.clone());
        }
        (Some(Answer::Report(it)), None) if it.damaged.contains(&member.replica) => {
            match it.distrusted_by {
                Some(witness) => {
                    format!("has only an old copy of {shard}: {witness} has seen a later state")
                }
                None => format!("has no usable copy of {shard}"),
            }
        }
        (Some(Answer::Report(it)), None)
            if member.voter && it.replicas.iter().any(is_predecessor) =>
        {
            format!(
                "has an earlier replica of {shard}: the current one may be in another folder of this node"
            )
        }
        // A new learner begins without data.
        (_, None) => member.voter.then(|| format!("lacks the data of {shard}"))?,
        (_, Some(it)) => {
            let expects_heartbeats = !it.is_asleep && !it.leads() && !leader?.is_asleep;
            (expects_heartbeats && !is_recent(it.since_leader_message))
                .then(|| format!("does not hear from the leader of {shard}"))?
        }
    };
    Some(format!("{} {what}", member.node))
}

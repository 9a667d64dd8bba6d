//! The health of a cluster, from what its processes say about themselves. Placement's own view can be seconds old.

use std::collections::BTreeMap;
use std::error::Error;
use std::time::Duration;

use futures::future::join_all;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Descriptor, KeyRange, Member};
use shardscope_core::node::status::shards as newest_shards;
use shardscope_core::placement::{DrainProgress, NodeState};
use shardscope_core::replica::ReplicaStatus;
use shardscope_core::traffic::Endpoint;
use tokio::time::timeout;

use crate::addresses::{Addresses, HostPort};
use crate::admin::{self, AdminRequest, AdminResponse, ClusterStatus, RequestError};
use crate::create::ALL_KEYS;
use crate::frame::identity::Identity;
use crate::frame::inspection::Inspection;
use crate::frame::watch::{ProcessStatus, WatchCursor, WatchUpdate};
use crate::frame::{Frame, FrameError, MOVABLE_KEYS_MAX};
use crate::node::ELECTION_TIMEOUT_MS;
use crate::secret::Secret;
use crate::wire::{CloseReason, Connection};

/// A process that takes longer to answer counts as not responding.
const ANSWER_WITHIN: Duration = Duration::from_secs(2);
/// After this time without contact, a leader has lost its quorum, or a follower its leader.
const SILENCE_MAX: Duration = Duration::from_millis(ELECTION_TIMEOUT_MS.1);

pub(crate) struct Health {
    pub(crate) identity: Identity,
    pub(crate) shards: Vec<ShardHealth>,
    pub(crate) keys_without_shard: Vec<KeyRange>,
    pub(crate) not_responding: Vec<NodeId>,
    /// Placement's view of the nodes; empty if it does not answer or is older.
    pub(crate) states: Vec<(NodeId, NodeState)>,
    pub(crate) drains: Vec<DrainProgress>,
    /// What placement is doing or waiting for; empty if it is idle.
    pub(crate) note: String,
    /// Everything that is wrong, as sentences. A spare node that does not respond is no problem.
    pub(crate) problems: Vec<String>,
}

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
}

/// What a node has answered.
enum Answer {
    Report(Inspection),
    /// Its version can only say that it runs.
    Alive,
    Stranger,
}

type Answers = BTreeMap<NodeId, Answer>;

impl Health {
    /// Asks all processes.
    ///
    /// # Errors
    /// If placement refuses the connection, no process answers, or the addresses are not those of the cluster.
    pub(crate) async fn read(addresses: &Addresses) -> Result<Self, Box<dyn Error>> {
        let ask = async |(process, address)| {
            Some((
                process,
                timeout(ANSWER_WITHIN, inspect(address, &addresses.secret)).await.ok()?.ok()?,
            ))
        };
        let listing =
            match timeout(ANSWER_WITHIN, admin::request(addresses, AdminRequest::Status)).await {
                Ok(Ok(AdminResponse::Status(status))) => Ok(status),
                Ok(Err(error @ RequestError::Refused(..))) => return Err(error.into()),
                Ok(Err(error)) => Err(error),
                _ => Err(RequestError::Unreachable(
                    addresses.placement.clone(),
                    std::io::Error::from(std::io::ErrorKind::TimedOut).into(),
                )),
            };
        let all: BTreeMap<_, _> =
            join_all(addresses.all().map(ask)).await.into_iter().flatten().collect();
        for (expected, inspection) in &all {
            if let Some(found) =
                inspection.as_ref().and_then(|it| it.process).filter(|it| it != expected)
            {
                return Err(format!(
                    "{found} answers at the address of {expected}: check the order of --peers"
                )
                .into());
            }
        }
        let has_placement = listing.is_ok();
        let mut health = match listing {
            Err(error) if all.is_empty() => return Err(error.into()),
            listing => Self::of(listing.ok(), all, addresses.node_count()),
        };
        if has_placement {
            health.add_nodes(addresses).await;
        }
        let members = health.shards.iter().flat_map(|shard| &shard.descriptor.members);
        match members.map(|member| member.node).max().filter(|node| addresses.node(*node).is_none())
        {
            Some(node) => {
                Err(format!("--peers has no address for {node}, which has replicas").into())
            }
            None => Ok(health),
        }
    }

    async fn add_nodes(&mut self, addresses: &Addresses) {
        let answer = timeout(ANSWER_WITHIN, admin::request(addresses, AdminRequest::Nodes)).await;
        if let Ok(Ok(AdminResponse::Nodes { states, drains })) = answer {
            self.not_responding
                .retain(|node| !drains.iter().any(|it| it.node == *node && it.is_complete));
            (self.states, self.drains) = (states, drains);
        }
    }

    fn of(
        listing: Option<ClusterStatus>,
        all: BTreeMap<Endpoint, Option<Inspection>>,
        nodes: u16,
    ) -> Self {
        let claimed =
            || all.values().flatten().map(|it| it.identity).filter(|it| *it != Identity::Empty);
        // In a tie, the last one wins, which is placement.
        let identity = claimed()
            .max_by_key(|one| claimed().filter(|other| other == one).count())
            .unwrap_or_default();
        let placement = all.get(&Endpoint::Placement).and_then(Option::as_ref);
        let is_placement_ready = placement.is_none_or(|it| it.obstacle.is_none());
        let (mut answers, mut problems) = (Answers::new(), Vec::new());
        for (process, inspection) in all {
            let answer = match inspection {
                Some(it) if it.identity.conflicts_with(identity) => {
                    problems.push(format!(
                        "{process} has the data of {}, but this is {identity}",
                        it.identity
                    ));
                    Answer::Stranger
                }
                Some(it) => {
                    problems.extend(it.obstacle.clone());
                    Answer::Report(it)
                }
                None => Answer::Alive,
            };
            if let Endpoint::Node(node) = process {
                answers.insert(node, answer);
            }
        }
        let ClusterStatus { shards: listed, silent_nodes, note } = listing.unwrap_or_else(|| {
            problems.push("placement does not respond, so no new client can write".into());
            ClusterStatus {
                shards: Vec::new(),
                silent_nodes: Vec::new(),
                note: "not responding".into(),
            }
        });
        let applied =
            reports(&answers).flat_map(|it| &it.replicas).filter_map(|it| it.descriptor.clone());
        let judge = |descriptor: Descriptor| {
            let listed = listed.iter().find(|it| it.descriptor.shard == descriptor.shard);
            ShardHealth::of(descriptor, &answers, listed.and_then(|it| it.leader))
        };
        let known = newest_shards(applied.chain(listed.iter().map(|it| it.descriptor.clone())));
        let shards: Vec<_> = known.into_iter().map(judge).collect();
        let keys_without_shard = gaps(shards.iter().map(|shard| shard.descriptor.range));
        for gap in &keys_without_shard {
            problems.push(format!("keys {} to {} belong to no known shard", gap.start, gap.last()));
        }
        let writable = shards.iter().filter(|shard| shard.obstacle.is_none());
        problems.extend(overlaps(writable.map(|shard| &shard.descriptor)));
        problems.extend(shards.iter().flat_map(ShardHealth::problems));
        for fault in shards.iter().flat_map(|shard| shard.faults.iter().flatten()) {
            if !problems.contains(fault) {
                problems.push(fault.clone());
            }
        }
        let is_silent = |node: &NodeId| {
            !answers.contains_key(node) || is_placement_ready && silent_nodes.contains(node)
        };
        let not_responding = (1..=nodes).map(NodeId).filter(is_silent).collect();
        let (states, drains) = Default::default();
        Self {
            identity,
            shards,
            states,
            drains,
            keys_without_shard,
            not_responding,
            note,
            problems,
        }
    }
}

impl ShardHealth {
    fn of(descriptor: Descriptor, answers: &Answers, listed_leader: Option<NodeId>) -> Self {
        let Descriptor { shard, members, .. } = &descriptor;
        let running = |member: &Member| match answers.get(&member.node)? {
            Answer::Report(it) => {
                it.replicas.iter().find(|it| it.address.replica == member.replica)
            }
            _ => None,
        };
        let term = |replica: &&ReplicaStatus| replica.raft.as_ref().map(|raft| raft.term);
        let leader = members.iter().filter_map(running).filter(|it| it.leads()).max_by_key(term);
        let unseen_leader =
            listed_leader.filter(|node| matches!(answers.get(node), Some(Answer::Alive)));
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
            _ if 2 * working <= voters => Some(format!(
                "it needs {} of its {voters} voters, and has {working}",
                voters / 2 + 1
            )),
            None => unseen_leader.is_none().then(|| "it has no leader".into()),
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
        let leader = leader.map(|it| it.address.node).or(unseen_leader);
        Self { descriptor, leader, keys, obstacle, lags, faults }
    }

    fn problems(&self) -> impl Iterator<Item = String> {
        let name = self.descriptor.shard;
        let too_many = self.keys.filter(|keys| *keys > MOVABLE_KEYS_MAX);
        let size = too_many.map(|keys| {
            format!("{name} has {keys} keys, and may be too large to get new replicas: split it")
        });
        self.obstacle.iter().map(move |why| format!("{name} cannot be written: {why}")).chain(size)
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
    let what = match (answer, replica.filter(|it| it.descriptor.is_some())) {
        (None, _) => "does not respond".into(),
        (Some(Answer::Alive), _) => return None,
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

fn reports(answers: &Answers) -> impl Iterator<Item = &Inspection> {
    answers
        .values()
        .filter_map(|answer| if let Answer::Report(it) = answer { Some(it) } else { None })
}

/// The keys outside of these ranges, which are sorted.
fn gaps(ranges: impl Iterator<Item = KeyRange>) -> Vec<KeyRange> {
    let (mut gaps, mut start) = (Vec::new(), ALL_KEYS.start);
    for range in ranges.chain([KeyRange { start: ALL_KEYS.end, ..ALL_KEYS }]) {
        if start < range.start {
            gaps.push(KeyRange { start, end: range.start });
        }
        start = start.max(range.end);
    }
    gaps
}

/// A sentence for each shard that shares keys with an earlier one. They must be ordered by their first keys.
fn overlaps<'a>(shards: impl Iterator<Item = &'a Descriptor>) -> Vec<String> {
    let (mut found, mut widest) = (Vec::new(), None::<&Descriptor>);
    for next in shards {
        if let Some(Descriptor { shard, .. }) = widest.filter(|it| it.range.overlaps(&next.range)) {
            found.push(format!(
                "{shard} and {} both serve key {}: restore all folders from one backup",
                next.shard, next.range.start
            ));
        }
        widest = widest.filter(|it| it.range.end >= next.range.end).or(Some(next));
    }
    found
}

/// Asks a process about itself. An older version is watched for a moment instead, and the oldest says nothing.
async fn inspect(address: &HostPort, secret: &Secret) -> Result<Option<Inspection>, CloseReason> {
    let mut connection = Connection::connect(address, secret).await?;
    for question in [Frame::Inspect, Frame::Watch(WatchCursor::default())] {
        match connection.send(&question).await {
            Err(CloseReason::InvalidFrame(FrameError::Unsupported(_))) => continue,
            sent => sent?,
        }
        return Ok(match connection.receive().await? {
            Frame::Inspection(inspection) => Some(inspection),
            Frame::WatchUpdate(WatchUpdate { status: ProcessStatus::Node(report), .. }) => {
                Some(Inspection {
                    identity: Identity::Legacy,
                    replicas: report.replicas,
                    ..Inspection::default()
                })
            }
            _ => None,
        });
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shards_that_serve_the_same_keys_are_named() {
        let shards =
            [(1, 0, 99), (2, 10, 19), (3, 20, 120), (4, 121, 130)].map(|(id, first, last)| {
                let (range, epoch, members) =
                    (KeyRange::inclusive(first, last), Default::default(), Vec::new());
                Descriptor { shard: ShardId(id), range, epoch, members, joint: false }
            });
        let found = overlaps(shards.iter());
        let found: Vec<_> = found.iter().filter_map(|text| text.split(':').next()).collect();
        assert_eq!(
            found,
            ["shard_a and shard_b both serve key 10", "shard_a and shard_c both serve key 20"]
        );
    }
}
